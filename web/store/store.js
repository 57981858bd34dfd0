// Observable data in named slices. Entries are plain, structured-cloneable values: replace them, never mutate them.
import { batch, isEqual, signal, untracked } from './effects.js';

/** @typedef {{name: string, isPersisted: boolean}} Row */
/** @typedef {Record<string, Map<string, any>>} Snapshot */

/**
 * A map. Reading an entry depends on that entry, or on the keys while it is missing. Iterating depends on all of them.
 * @template Value
 */
export class Slice {
  /** @type {Map<string, Value>} */
  #values = new Map();
  #cells = new Map();
  #writes = 0;
  #version = signal(0);
  #keysVersion = signal(0);
  #observers = new Set();

  /** @returns {number} Grows with every change. */
  get version() {
    return this.#version.value;
  }

  get size() {
    return this.#read(this.#keysVersion).size;
  }

  get(/** @type {string} */ key) {
    return this.#read(this.#cells.get(key) ?? this.#keysVersion).get(key);
  }

  has(/** @type {string} */ key) {
    return this.#read(this.#keysVersion).has(key);
  }

  keys() {
    return [...this.#read(this.#keysVersion).keys()];
  }

  values() {
    return [...this.#read(this.#version).values()];
  }

  [Symbol.iterator]() {
    return this.#read(this.#version).entries();
  }

  /**
   * @param {string} key
   * @param {Value | undefined} value An equal one changes nothing, and undefined deletes the entry.
   */
  set(key, value) {
    if (isEqual(this.#values.get(key), value)) return;
    const cell = this.#cells.get(key);
    if (value === undefined) for (const map of [this.#values, this.#cells]) map.delete(key);
    else this.#values.set(key, value);
    this.#writes += 1;
    batch(() => {
      if (cell) cell.value = this.#writes;
      else this.#cells.set(key, signal(0));
      if (!cell || value === undefined) this.#keysVersion.value = this.#writes;
      this.#version.value = this.#writes;
      for (const observer of this.#observers) untracked(() => observer(key, value));
    });
  }

  delete(/** @type {string} */ key) {
    this.set(key, undefined);
  }

  /**
   * @param {Iterable<[string, Value]>} entries A complete response: other entries are deleted.
   * @param {(key: string) => boolean} isCovered if it is complete only for some keys
   */
  replace(entries, isCovered = () => true) {
    const next = new Map(entries);
    batch(() => {
      for (const key of this.#values.keys()) if (!next.has(key) && isCovered(key)) this.delete(key);
      for (const [key, value] of next) this.set(key, value);
    });
  }

  /** @param {(key: string, value: Value | undefined) => void} observer Called within each change, until the result is called. */
  observe(observer) {
    this.#observers.add(observer);
    return () => this.#observers.delete(observer);
  }

  /** @param {object} dependency a signal, to which the running view subscribes */
  #read(dependency) {
    dependency.valueOf();
    return this.#values;
  }
}

export class Store {
  /** @type {[string, Slice<any>][]} */
  #persisted = [];

  /** @type {(row: Row) => Slice<any>} Adds a slice. */
  map({ name, isPersisted }) {
    const slice = new Slice();
    if (isPersisted) this.#persisted.push([name, slice]);
    return slice;
  }

  /** @type {<Fields extends object>(row: Row, defaults: Fields) => Fields} Adds a slice whose entries are properties. */
  record(row, defaults) {
    const slice = this.map(row);
    const fields = { ...defaults };
    for (const [key, fallback] of Object.entries(defaults)) {
      slice.set(key, fallback);
      Object.defineProperty(fields, key, {
        get: () => slice.get(key) ?? fallback,
        set: (value) => {
          slice.set(key, value);
        },
      });
    }
    return Object.seal(fields);
  }

  /** @param {(slice: string, key: string, value: any) => void} observer As Slice.observe(), for all persisted slices. */
  observe(observer) {
    const stops = this.#persisted.map(([name, slice]) => slice.observe((key, value) => observer(name, key, value)));
    return () => stops.forEach((stop) => stop());
  }

  /** @returns {Snapshot} The persisted slices. */
  snapshot() {
    return Object.fromEntries(this.#persisted.map(([name, slice]) => [name, new Map(slice)]));
  }

  /** @param {Snapshot} snapshot Replaces the persisted slices. */
  restore(snapshot) {
    batch(() => this.#persisted.forEach(([name, slice]) => slice.replace(snapshot[name] ?? [])));
  }
}
