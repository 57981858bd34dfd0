// A list that loads a page at a time, with an optional search box.
import { icon, make, setText } from './dom.js';
import { describe, moreButton } from './forms.js';
import { promptly, whenConnected } from './connection.js';
import { sentences, t } from '../languages/translate.js';

/**
 * @template Item
 * @typedef {{items: Item[], next: string}} Page `next` is the cursor of the following page, and empty after the last
 */
/**
 * @template Item
 * @typedef {object} Options
 * @property {string} [id] of the list
 * @property {(cursor: string, text: string) => Promise<Page<Item>>} load may return few items, or none, before the end
 * @property {(text: string) => Item[]} [known] are shown while the first page waits
 * @property {(item: Item) => HTMLElement} rowOf
 * @property {(count: number, isPartial: boolean) => string} countText such as "12 channels" or "The first 50 channels"
 * @property {(text: string) => string} emptyText
 * @property {{label: string, placeholder: string}} [search]
 * @property {HTMLElement} [filter] stands below the search box. A change in it reloads the list.
 */

export const ROWS_PER_STEP = 50;
const PAGES_PER_STEP_MAX = 25;
const TYPING_PAUSE_MS = 150;

/** @template Item */
export class PagedList {
  #options;
  /** @type {HTMLInputElement} */
  #box = make('input', {
    type: 'search',
    dir: 'auto',
    autocomplete: 'off',
    autocapitalize: 'off',
    spellcheck: 'false',
    maxlength: '128',
  });
  /** @type {HTMLElement} */
  #list;
  #status = make('p', { class: 'part-note', role: 'status' }, t('Loading…'));
  #more = moreButton(t('Show more'), async () => this.#focusOn(await this.#step(false)));
  /** @type {Item[]} loaded, and not yet shown */
  #waiting = [];
  #next = '';
  #round = 0; // the response to an earlier search is dropped
  /** @type {HTMLElement} */
  element;

  /** @param {Options<Item>} options */
  constructor(options) {
    const { id, search, filter } = options;
    this.#options = options;
    this.#list = make('ul', { class: 'rows', id });
    this.#more.hidden = true;
    this.#box.placeholder = search?.placeholder ?? '';
    this.element = make(
      'div',
      { class: 'people-search', tabindex: '-1' },
      search &&
        make(
          'label',
          { class: 'filter' },
          icon('search'),
          make('span', { class: 'visually-hidden' }, search.label),
          this.#box,
        ),
      filter,
      this.#list,
      this.#status,
      this.#more,
    );
    let timer = 0;
    this.#box.addEventListener('input', () => {
      clearTimeout(timer);
      timer = window.setTimeout(() => this.reload(), TYPING_PAUSE_MS);
    });
    filter?.addEventListener('change', () => this.reload());
    this.reload();
  }

  get text() {
    return this.#box.value.trim();
  }

  async reload() {
    await this.#step(true);
  }

  /**
   * Focuses a row, or else the search box.
   * @param {string} key the row's `data-key`
   * @param {Item} [item] redraws the row
   */
  focus(key, item) {
    let row = /** @type {HTMLElement[]} */ ([...this.#list.children]).find(({ dataset }) => dataset.key === key);
    if (row && item) row.replaceWith((row = this.#options.rowOf(item)));
    this.#focusOn(row);
  }

  /** @param {string} key */
  remove(key) {
    /** @type {HTMLElement[]} */ ([...this.#list.children]).find(({ dataset }) => dataset.key === key)?.remove();
    this.#showCount();
  }

  /** @param {HTMLElement | undefined} row */
  #focusOn(row) {
    if (row && !row.querySelector('button')) row.tabIndex = -1;
    const shown = row?.offsetParent ? row : undefined;
    (shown?.querySelector('button') ?? shown ?? (this.#options.search ? this.#box : this.element)).focus();
  }

  /**
   * @param {boolean} isFirst
   * @returns {Promise<HTMLElement | undefined>} the first new row
   */
  async #step(isFirst) {
    this.#round += 1;
    const round = this.#round;
    let [items, next] = isFirst ? [[], ''] : [this.#waiting, this.#next];
    if (isFirst) this.#more.hidden = true; // its cursor is that of the previous search
    try {
      for (
        let pages = 0;
        (next || (isFirst && pages === 0)) && pages < PAGES_PER_STEP_MAX && items.length < ROWS_PER_STEP;
        pages += 1
      ) {
        const { load, known, rowOf } = this.#options;
        const loading = whenConnected(this.#status, () => load(next, this.text));
        if (known && isFirst && !(await promptly(() => loading)) && round === this.#round)
          this.#list.replaceChildren(...known(this.text).slice(0, ROWS_PER_STEP).map(rowOf));
        const page = await loading;
        if (round !== this.#round) return undefined;
        items = [...items, ...page.items];
        ({ next } = page);
      }
    } catch (error) {
      if (round !== this.#round) return undefined;
      if (isFirst) this.#list.replaceChildren();
      setText(this.#status, sentences(t('The list could not be loaded.'), describe(error)));
      return undefined;
    }
    const rows = items.slice(0, ROWS_PER_STEP).map(this.#options.rowOf);
    if (isFirst) this.#list.replaceChildren();
    this.#list.append(...rows);
    this.#waiting = items.slice(ROWS_PER_STEP);
    this.#next = next;
    this.#more.hidden = next === '' && this.#waiting.length === 0;
    this.#showCount();
    return rows[0];
  }

  #showCount() {
    const count = this.#list.childElementCount;
    const { countText, emptyText } = this.#options;
    const isPartial = !this.#more.hidden;
    setText(
      this.#status,
      count > 0 ? countText(count, isPartial) : isPartial ? t('None so far.') : emptyText(this.text),
    );
  }
}

/**
 * Radio buttons in a row, as the `filter` of a list. The first is chosen.
 * @param {string} name
 * @param {Record<string, string>} choices the label of each value
 * @returns {{element: HTMLElement, read: () => string}}
 */
export function filterChoice(name, choices) {
  /** @type {HTMLInputElement[]} */
  const radios = Object.keys(choices).map((value, i) =>
    make('input', { type: 'radio', name, value, checked: i === 0 ? '' : null }),
  );
  return {
    element: make(
      'div',
      { class: 'filter-choice', role: 'radiogroup', 'aria-label': t('Show|filter') },
      ...radios.map((radio) => make('label', {}, radio, choices[radio.value])),
    ),
    read: () => radios.find(({ checked }) => checked)?.value ?? radios[0].value,
  };
}
