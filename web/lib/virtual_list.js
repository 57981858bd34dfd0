// A long list in a scroller that it may share with others. Only the visible rows, and some around them, are in the
// document; a row with the focus stays. All rows have the height `--row`. Only measure() reads the layout.
import { scope } from '../store/effects.js';

const AROUND = 12; // rows above and below the visible ones
const WHOLE_MAX = 30; // rows of a list that is in the document wherever the view is
const HIDDEN_VIEW = { top: 0, height: 600, rowHeight: 44 }; // for a list that is not shown

/** @template Item */
export class VirtualList {
  #list;
  #scroller;
  #keyOf;
  #makeRow;
  /** @type {Item[]} */
  items = [];
  /** @type {Map<string, {row: HTMLElement, place: string, stop: () => void}>} */
  #rows = new Map();
  #view = HIDDEN_VIEW; // `top` counts from the list's own

  /**
   * @param {object} options
   * @param {HTMLElement} options.list
   * @param {HTMLElement} options.scroller
   * @param {(item: Item) => string} options.keyOf
   * @param {(item: Item) => HTMLElement} options.makeRow the views that it creates end with the row
   */
  constructor({ list, scroller, keyOf, makeRow }) {
    this.#list = list;
    this.#scroller = scroller;
    this.#keyOf = keyOf;
    this.#makeRow = makeRow;
  }

  /**
   * @param {Item[]} items
   * @returns {boolean} whether the height has changed, so that all lists of the scroller need measure()
   */
  take(items) {
    const isResized = items.length !== this.items.length;
    this.items = items;
    if (isResized) this.#list.style.height = `calc(${items.length} * var(--row))`;
    return isResized;
  }

  measure() {
    const view = this.#scroller.getBoundingClientRect();
    const { top, height } = this.#list.getBoundingClientRect();
    this.#view =
      height === 0 ? HIDDEN_VIEW : { top: view.top - top, height: view.height, rowHeight: height / this.items.length };
  }

  /**
   * How far to scroll until a row is in view: negative for up, 0 if it is.
   * @param {number} index
   * @param {number} margin in rows, to keep from the edge; a negative one accepts a part of the row
   */
  distanceTo(index, margin = 0) {
    const { top, height, rowHeight } = this.#view;
    return (
      Math.min(0, (index - margin) * rowHeight - top) || Math.max(0, (index + 1 + margin) * rowHeight - top - height)
    );
  }

  /** @param {Item} item */
  rowOf(item) {
    return this.#rows.get(this.#keyOf(item))?.row;
  }

  render() {
    const wanted = this.#wanted();
    for (const [key, { row, stop }] of this.#rows) {
      if (wanted.has(key)) continue;
      stop();
      row.remove();
      this.#rows.delete(key);
    }
    [...wanted].sort((a, b) => a[1] - b[1]).forEach(([key, index], position) => this.#put(key, index, position));
  }

  /** @returns {Map<string, number>} the index for each key */
  #wanted() {
    const { top, height, rowHeight } = this.#view;
    const count = this.items.length;
    const first = count <= WHOLE_MAX ? 0 : Math.max(0, Math.floor(top / rowHeight) - AROUND);
    const end = count <= WHOLE_MAX ? count : Math.min(count, Math.ceil((top + height) / rowHeight) + AROUND);
    const wanted = new Map();
    for (let i = first; i < end; i += 1) wanted.set(this.#keyOf(this.items[i]), i);
    for (const [key, { row }] of this.#rows) {
      if (wanted.has(key) || !row.contains(document.activeElement)) continue;
      const index = this.items.findIndex((item) => this.#keyOf(item) === key);
      if (index >= 0) wanted.set(key, index);
    }
    return wanted;
  }

  /**
   * @param {string} key
   * @param {number} index among the items
   * @param {number} position among the rows in the document
   */
  #put(key, index, position) {
    const item = this.items[index];
    const drawn = this.#rows.get(key) ?? scope(() => ({ row: this.#makeRow(item), place: '' }));
    const { row } = drawn;
    const place = `${index}/${this.items.length}`;
    this.#rows.set(key, drawn);
    if (drawn.place !== place) {
      drawn.place = place;
      row.style.transform = `translateY(${index}00%)`;
      row.setAttribute('aria-setsize', String(this.items.length));
      row.setAttribute('aria-posinset', String(index + 1));
    }
    const there = this.#list.children[position];
    if (there === row) return;
    const focused = document.activeElement;
    this.#list.insertBefore(row, there ?? null);
    if (focused instanceof HTMLElement && row.contains(focused)) focused.focus({ preventScroll: true });
  }
}
