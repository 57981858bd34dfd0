// Observable data in named slices. Entries are plain, structured-cloneable values: replace them, never mutate them.
import { batch, signal, untracked } from '../vendor/signals/signals.js';

/** @typedef {(slice: string, key: string, value: any) => void} Observer `value` is undefined after a deletion. */

/** A map whose readers depend only on the entries that they read. */
class Slice {
  #cells = new Map();
  #keysVersion = signal(0);
  #report;

  /** @param {(key: string, value: any) => void} report */
  constructor(report) { this.#report = report; }

  /** @param {string} key A reader of a missing entry depends on the set of keys. */
  get(key) { return (this.#cells.get(key) ?? this.#trackedCells().get(key))?.value; }

  /** @returns {string[]} */
  keys() { return [...this.#trackedCells().keys()]; }

  /**
   * @param {string} key
   * @param {any} value undefined deletes the entry
   */
  set(key, value) {
    const cell = this.#cells.get(key);
    if (cell?.peek() === value) return;
    batch(() => {
      if (cell) cell.value = value;
      else this.#cells.set(key, signal(value));
      if (value === undefined) this.#cells.delete(key);
      if (!cell || value === undefined) this.#keysVersion.value = this.#keysVersion.peek() + 1;
      untracked(() => this.#report(key, value));
    });
  }

  /** @param {Map<string, any>} entries A complete response: other entries are deleted. */
  replace(entries) {
    batch(() => {
      for (const key of new Set([...this.#cells.keys(), ...entries.keys()])) this.set(key, entries.get(key));
    });
  }

  #trackedCells() {
    this.#keysVersion.valueOf(); // subscribes the running effect
    return this.#cells;
  }
}

export class Store {
  /** @type {Record<string, Slice>} */
  slices = {};
  #persisted;
  #observers = new Set();

  /** @param {{name: string, isPersisted: boolean}[]} rows */
  constructor(rows) {
    this.#persisted = rows.filter((row) => row.isPersisted).map((row) => row.name);
    for (const { name, isPersisted } of rows) {
      this.slices[name] = new Slice((key, value) => {
        if (isPersisted) for (const observer of this.#observers) observer(name, key, value);
      });
    }
  }

  /** @param {Observer} observer Called for each change of a persisted entry, until the result is called. */
  observe(observer) {
    this.#observers.add(observer);
    return () => this.#observers.delete(observer);
  }

  /** @returns {Record<string, Map<string, any>>} The persisted slices. */
  snapshot() {
    const copy = (/** @type {Slice} */ slice) => new Map(slice.keys().map((key) => [key, slice.get(key)]));
    return Object.fromEntries(this.#persisted.map((name) => [name, copy(this.slices[name])]));
  }

  /** @param {Record<string, Map<string, any>>} snapshot Replaces the persisted slices, so call it before any loader. */
  restore(snapshot) {
    batch(() => {
      for (const name of this.#persisted) this.slices[name].replace(snapshot[name] ?? new Map());
    });
  }
}
