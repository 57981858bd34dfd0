// Puts rows that are no messages of the channel, such as a bot's private answers, between the messages by their time.
import { make } from '../lib/dom.js';
import { threadInAddress } from './message_rows.js';
import { placeFocus } from '../lib/typing_focus.js';

/**
 * @typedef {object} Aside
 * @property {HTMLElement} element
 * @property {number} unixMs
 * @property {number} thread while this one is open, it is shown there instead; 0: none
 * @property {string} words for a screen reader, when it arrives
 */

const FRESH_MS = 10000;

export class Asides {
  /** @type {HTMLElement} the thread's panel shows it after the replies */
  threadList = make('ol', { class: 'messages', id: 'thread-asides', role: 'list' });
  #list;
  /** @type {Set<HTMLElement>} */
  #shown = new Set();
  /** @type {WeakSet<HTMLElement>} */
  #known = new WeakSet();

  /** @param {HTMLElement} list */
  constructor(list) {
    this.#list = list;
  }

  get isEmpty() {
    return this.#shown.size === 0;
  }

  /** @param {Element | null} element */
  has(element) {
    return this.#shown.has(/** @type {HTMLElement} */ (element));
  }

  /**
   * Those that have just arrived. Each is returned once.
   * @param {Aside[]} asides
   */
  takeNew(asides) {
    const fresh = asides.filter(
      ({ element, words, unixMs }) => words && !this.#known.has(element) && Date.now() - unixMs < FRESH_MS,
    );
    for (const { element } of fresh) this.#known.add(element);
    return fresh;
  }

  /**
   * Moves only what is out of place, so that the focus and a selection stay.
   * @param {Aside[]} asides
   * @param {{rows: import('./message_rows.js').Row[], hasFirst: boolean, hasLast: boolean}} window the last two say
   *   whether it reaches the ends of the channel
   * @returns {boolean} whether anything has moved
   */
  place(asides, { rows, hasFirst, hasLast }) {
    const thread = this.threadList.isConnected ? threadInAddress() : 0;
    /** @type {Array<{aside: Aside, list: HTMLElement, row: HTMLElement | null}>} newest first */
    const places = [];
    for (const aside of [...asides].sort((a, b) => a.unixMs - b.unixMs).reverse()) {
      const index = rows.findLastIndex(({ message }) => Number(message.timestampUnixMs) <= aside.unixMs) + 1;
      if (thread > 0 && aside.thread === thread) places.push({ aside, list: this.threadList, row: null });
      else if ((index > 0 || hasFirst) && (index < rows.length || hasLast))
        places.push({ aside, list: this.#list, row: rows[index]?.element ?? null });
    }
    const before = this.#shown;
    this.#shown = new Set(places.map(({ aside }) => aside.element));
    const gone = [...before].filter((element) => !this.#shown.has(element));
    for (const element of gone) {
      const neighbour =
        element.nextElementSibling ?? element.previousElementSibling ?? element.closest('[tabindex="0"]');
      if (element.contains(document.activeElement) && neighbour instanceof HTMLElement) placeFocus(neighbour);
      element.remove();
    }
    let isChanged = gone.length > 0;
    /** @type {Map<HTMLElement, HTMLElement>} by a row, or by a list for its end: the aside that was put before it last */
    const later = new Map();
    for (const {
      aside: { element },
      list,
      row,
    } of places) {
      const next = later.get(row ?? list) ?? row;
      later.set(row ?? list, element);
      if (element.parentElement === list && element.nextElementSibling === next) continue;
      const focused = element.contains(document.activeElement) ? document.activeElement : null;
      element.tabIndex = -1;
      list.insertBefore(element, next);
      if (focused instanceof HTMLElement) focused.focus({ preventScroll: true });
      isChanged = true;
    }
    return isChanged;
  }
}
