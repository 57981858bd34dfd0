// Numbers the replies to a message, which gives them their ids.

const FAILED_MAX = 100;

/**
 * Sorts keys. For bytes it looks at the member itself, because `value` is the result of a Buffer's toJSON.
 * @this {any}
 * @param {string} key
 * @param {unknown} value
 */
function asText(key, value) {
  if (this[key] instanceof Uint8Array) return this[key].join();
  if (typeof value === 'bigint') return `${value}`;
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** A call that repeats a failed one keeps its number, because that one may be stored. */
export class Steps {
  #replaces;
  #count = 0;
  /** @type {{ text: string, number: number }[]} */
  #failed = [];

  /** With `replaces`, a call may undo earlier ones, so only the last can be repeated. */
  constructor({ replaces = false } = {}) {
    this.#replaces = replaces;
  }

  /**
   * @template T
   * @param {object} content
   * @param {(number: number) => Promise<T>} call
   */
  async take(content, call) {
    const text = JSON.stringify(content, asText);
    const number = this.#begin(text);
    try {
      return await call(number);
    } catch (error) {
      if (!this.#replaces || number === this.#count) this.#failed = [...this.#failed, { text, number }].slice(-FAILED_MAX);
      throw error;
    }
  }

  /** @param {string} text */
  #begin(text) {
    const at = this.#failed.findIndex((each) => each.text === text);
    if (at >= 0) return this.#failed.splice(at, 1)[0].number;
    if (this.#replaces) this.#failed = [];
    return ++this.#count;
  }
}
