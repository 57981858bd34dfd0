// Numbers the replies to a message, which gives them their ids.

/** @param {unknown} content */
const fingerprint = (content) => JSON.stringify([content], (_, value) => (typeof value === 'bigint' ? `${value}` : value));

/** A call that repeats a failed one keeps its number, because that one may be stored. */
export class Steps {
  #count = 0;
  /** @type {{ content: string, number: number }[]} since the last new number */
  #failed = [];

  /**
   * @template T
   * @param {unknown} content
   * @param {(number: number) => Promise<T>} call
   */
  async take(content, call) {
    const number = this.#begin(content);
    try {
      return await call(number);
    } catch (error) {
      this.#failed.push({ content: fingerprint(content), number });
      throw error;
    }
  }

  /** @param {unknown} content */
  #begin(content) {
    const text = this.#failed.length > 0 ? fingerprint(content) : '';
    const at = this.#failed.findIndex((each) => each.content === text);
    if (at >= 0) return this.#failed.splice(at, 1)[0].number;
    this.#failed = [];
    return ++this.#count;
  }
}
