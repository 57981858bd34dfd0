// Numbers the replies to a message, which gives them their ids.

const FAILED_MAX = 100;

/** Sorts keys. @param {string} _ @param {unknown} value */
function asText(_, value) {
  if (value instanceof Uint8Array) return value.join();
  if (typeof value === 'bigint') return `${value}`;
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** @param {unknown} value */
function copyOf(value) {
  if (value instanceof Uint8Array) return new Uint8Array(value);
  return typeof value === 'object' ? JSON.parse(JSON.stringify({ value })).value : value;
}

/** @param {object} content */
function snapshotOf(content) {
  try {
    const fields = Object.fromEntries(Object.entries(content).map(([key, value]) => [key, copyOf(value)]));
    return { fields, text: JSON.stringify(fields, asText) };
  } catch {
    return { fields: content, text: '' }; // It is not JSON, which the call reports like any other.
  }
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
   * `call` gets a copy of the content, because the caller may change its own before it is sent.
   * @template T
   * @param {object} content
   * @param {(number: number, fields: any) => Promise<T>} call
   */
  async take(content, call) {
    const { fields, text } = snapshotOf(content);
    const number = this.#begin(text);
    try {
      return await call(number, fields);
    } catch (error) {
      if (!this.#replaces || number === this.#count)
        this.#failed = [...this.#failed, { text, number }].slice(-FAILED_MAX);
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
