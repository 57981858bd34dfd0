// Calls the application's handlers.

/**
 * An exception in a handler must neither break the client nor be lost.
 * @template {unknown[]} Values
 * @param {((...values: Values) => unknown) | undefined} handler
 * @param {Values} values
 */
export function guarded(handler, ...values) {
  if (!handler) return;
  try {
    handler(...values);
  } catch (error) {
    if (typeof globalThis.reportError === 'function') globalThis.reportError(error);
    else
      setTimeout(() => {
        throw error;
      });
  }
}

/** @typedef {import('../raftogram.js').Events} Values */

export class Events {
  /** @type {Map<string, Set<(value: any) => void>>} */
  #handlers = new Map();

  /**
   * Returns a function that removes the handler.
   * @template {keyof Values} Name
   * @param {Name} name
   * @param {(value: Values[Name]) => void} handler
   */
  on(name, handler) {
    const handlers = this.#handlers.get(name) ?? new Set();
    this.#handlers.set(name, handlers.add(handler));
    return () => handlers.delete(handler);
  }

  /**
   * @template {keyof Values} Name
   * @param {Name} name
   * @param {Values[Name]} value
   */
  emit(name, value) {
    for (const handler of [...(this.#handlers.get(name) ?? [])]) guarded(handler, value);
  }
}
