// A dialog that searches and lists all emoji. The focus stays in its search field, where the arrows move the selection.
import { isOfInputMethod } from '../lib/composition.js';
import { icon, make, setText } from '../lib/dom.js';
import { catalog } from './emoji.js';
import { customEmoji, withCustomEmoji } from './emoji_element.js';
import { isRightToLeft, t } from '../languages/translate.js';
import { STORAGE_NAME } from '../lib/storage_name.js';

/** @typedef {import('./emoji.js').Emoji} Emoji */

const COLUMNS = 8; // as in emoji_dialog.css
const RECENT_MAX = 16;
const CUSTOM_STEP = 64;
const CUSTOM_MAX = 960; // the others are found by their names
const MORE = '…';
const MARGIN_PX = 8;
const USUAL = ['👍', '❤️', '😂', '🎉', '😮', '😢', '👀', '✅'];
const TONES = ['✋', '✋🏻', '✋🏼', '✋🏽', '✋🏾', '✋🏿'];
const TONE_NAMES = [
  t('Default|skin tone'),
  t('Light|skin tone'),
  t('Medium-light|skin tone'),
  t('Medium|skin tone'),
  t('Medium-dark|skin tone'),
  t('Dark|skin tone'),
];
/** @type {Record<string, string>} by their names in emoji.json */
const GROUP_NAMES = {
  'Smileys & emotion': t('Smileys & emotion|emoji'),
  'People & body': t('People & body|emoji'),
  'Animals & nature': t('Animals & nature|emoji'),
  'Food & drink': t('Food & drink|emoji'),
  'Travel & places': t('Travel & places|emoji'),
  Activities: t('Activities|emoji'),
  Objects: t('Objects|emoji'),
  Symbols: t('Symbols|emoji'),
  Flags: t('Flags|emoji'),
};
const STORED = `${STORAGE_NAME}.emoji`;

/** @returns {{recent: string[], tone: number}} */
function readChoices() {
  try {
    const { recent, tone } = JSON.parse(localStorage.getItem(STORED) ?? '');
    return { recent: recent.map(String), tone: TONES[tone] ? tone : 0 };
  } catch {
    return { recent: USUAL, tone: 0 };
  }
}

/** @param {{recent?: string[], tone?: number}} change */
function keepChoices(change) {
  try {
    localStorage.setItem(STORED, JSON.stringify({ ...readChoices(), ...change }));
  } catch {
    // full or forbidden: the picker starts with the usual ones
  }
}

// A font draws an emoji that it lacks as a box, or as its parts. One sample stands for each version of Unicode.
/** @returns {(emoji: Emoji) => boolean} */
function fontTest() {
  const context = document.createElement('canvas').getContext('2d');
  if (!context) return () => true;
  context.font = `16px ${getComputedStyle(document.body).fontFamily}`;
  const widthOf = (/** @type {string} */ text) => context.measureText(text).width;
  const usual = widthOf('😀');
  /** @type {Map<number, boolean>} */
  const versions = new Map();
  return ({ text, version }) => {
    if (version < 13) return true;
    if (!versions.has(version)) versions.set(version, Math.abs(widthOf(text) - usual) < 1);
    return versions.get(version) === true;
  };
}

/** @param {string} text */
const labelOf = (text) => (text === MORE ? t('Show more') : text[0] === ':' ? text : catalog.get(text)?.label);

export class Picker {
  #field = make('input', {
    type: 'text',
    'aria-label': t('Search emoji'),
    placeholder: t('Search emoji'),
    'aria-controls': 'emoji-list',
    autocomplete: 'off',
    autocapitalize: 'none',
    spellcheck: 'false',
    maxlength: '64',
  });
  #tone = make(
    'select',
    { 'aria-label': t('Skin tone'), title: t('Skin tone') },
    ...TONES.map((text, i) => make('option', { 'aria-label': TONE_NAMES[i] }, text)),
  );
  #close = make('button', { type: 'button', class: 'icon-button', 'aria-label': t('Close') }, icon('close'));
  #tabs = make('div', { class: 'emoji-tabs', role: 'group', 'aria-label': t('Categories') });
  #list = make('div', {
    class: 'emoji-list',
    id: 'emoji-list',
    role: 'group',
    'aria-label': t('Emoji'),
    tabindex: '0',
  });
  #note = make('p', { class: 'emoji-note', dir: 'auto' });
  #manage = make(
    'button',
    { type: 'button', class: 'text-button', title: t('Add or delete custom emoji'), hidden: '' },
    t('Add or delete'),
  );
  #status = make('p', { class: 'emoji-status', role: 'status' });
  /** @type {HTMLDialogElement} */
  #dialog = make(
    'dialog',
    { id: 'emoji-dialog', class: 'emoji-dialog', 'aria-label': t('Choose an emoji') },
    make('div', { class: 'emoji-head' }, this.#field, this.#tone, this.#close),
    this.#tabs,
    this.#status,
    this.#list,
    make('div', { class: 'emoji-foot' }, this.#note, this.#manage),
  );
  /** @type {HTMLElement[][]} the options as they are laid out */
  #rows = [];
  /** @type {HTMLElement | undefined} */
  #chosen;
  #isDrawn = fontTest();
  #onDone;
  /** @type {import('./emoji_element.js').CustomEmoji | undefined} */
  #custom;
  /** @type {import('../emoji/custom_emoji.js').Finder | undefined} */
  #finder;
  #customCount = CUSTOM_STEP;
  #shown = ''; // the sections

  /**
   * @param {Element} anchor
   * @param {(emoji: string | null) => void} onDone
   */
  constructor(anchor, onDone) {
    this.#onDone = onDone;
    this.#tone.selectedIndex = readChoices().tone;
    this.#field.addEventListener('input', () => this.#render());
    for (const part of [this.#field, this.#list])
      part.addEventListener('keydown', (/** @type {KeyboardEvent} */ event) => this.#pressed(event));
    this.#tone.addEventListener('change', () => {
      keepChoices({ tone: this.#tone.selectedIndex });
      this.#render();
    });
    this.#close.addEventListener('click', () => this.#end(null));
    this.#list.addEventListener('click', (/** @type {Event} */ event) => this.#take(optionOf(event)));
    this.#list.addEventListener('pointermove', (/** @type {Event} */ event) =>
      this.#choose(optionOf(event) ?? this.#chosen),
    );
    this.#dialog.addEventListener('click', ({ target }) => {
      if (target === this.#dialog) this.#end(null);
    });
    this.#dialog.addEventListener('close', () => this.#end(null));
    this.#show(anchor.getBoundingClientRect());
    this.#manage.addEventListener('click', () => {
      this.#end(null);
      this.#custom?.openManager();
    });
    customEmoji.use?.((custom) => {
      this.#custom = custom;
      this.#finder = new custom.Finder(() => this.#refresh());
      this.#refresh();
    });
  }

  /** @param {DOMRect} anchor */
  async #show({ top, bottom, left, right }) {
    document.body.append(this.#dialog);
    // On a touch screen, a focused field would cover the emoji with the keyboard.
    (window.matchMedia('(pointer: coarse)').matches ? this.#list : this.#field).autofocus = true;
    this.#dialog.showModal();
    const { offsetWidth: width, offsetHeight: height, style } = this.#dialog;
    const within = (/** @type {number} */ at, /** @type {number} */ max) =>
      `${Math.max(MARGIN_PX, Math.min(at, max - MARGIN_PX))}px`;
    style.setProperty('--left', within(isRightToLeft ? right - width : left, window.innerWidth - width));
    style.setProperty(
      '--top',
      within(top > height + MARGIN_PX ? top - height - MARGIN_PX : bottom + MARGIN_PX, window.innerHeight - height),
    );
    this.#render();
    if (catalog.groups.size > 0) return;
    setText(this.#status, t('Loading…'));
    if (!(await catalog.load())) {
      setText(this.#status, t('The other emoji could not be loaded. Try again later.'));
      return;
    }
    this.#shown = '';
    this.#refresh();
  }

  // More has become known. The selection stays, since Enter may be on its way.
  #refresh() {
    this.#manage.hidden = !this.#finder?.mayManage;
    if (!this.#dialog.open || String(this.#sections()) === this.#shown) return;
    const keyOf = (/** @type {HTMLElement | undefined} */ option) =>
      `${option?.parentElement?.getAttribute('aria-label')} ${option?.dataset.text}`;
    const [key, { scrollTop }] = [keyOf(this.#chosen), this.#list];
    this.#render();
    this.#choose(this.#rows.flat().find((option) => keyOf(option) === key) ?? this.#chosen);
    this.#list.scrollTop = scrollTop;
  }

  /** @param {KeyboardEvent[]} keys that were pressed before the picker was there */
  replay(keys) {
    for (const event of keys) {
      if (!this.#dialog.open) return;
      if (event.key === 'Escape') this.#end(null);
      else if (event.key.length > 1) this.#pressed(event);
      else {
        this.#field.value += event.key;
        this.#render();
      }
    }
  }

  /** @returns {[name: string, texts: string[]][]} */
  #sections() {
    const textsOf = (/** @type {Emoji[]} */ all) =>
      all.map(({ text, tones }) => tones[this.#tone.selectedIndex - 1] ?? text);
    const query = this.#field.value.trim();
    const custom = this.#finder?.find(query, this.#customCount + 1) ?? [];
    if (custom.length > this.#customCount)
      custom.splice(this.#customCount - 1, 2, ...(this.#customCount < CUSTOM_MAX ? [MORE] : []));
    if (query !== '')
      return [
        [
          t('Results'),
          [
            ...new Set([
              ...custom.filter((code) => code === `:${query}:`),
              ...textsOf(catalog.search(query)),
              ...custom,
            ]),
          ],
        ],
      ];
    /** @type {[string, string[]][]} */
    const groups = [...catalog.groups].map(([name, all]) => [
      GROUP_NAMES[name] ?? name,
      textsOf(all.filter(this.#isDrawn)),
    ]);
    const recent = readChoices().recent.filter(
      (text) => text[0] !== ':' || this.#custom?.known(text.slice(1, -1)) !== null,
    );
    return [[t('Recently used'), recent.length > 0 ? recent : USUAL], [t('Custom|emoji'), custom], ...groups];
  }

  #render() {
    const all = this.#sections();
    this.#shown = String(all);
    const sections = all.filter(([, texts]) => texts.length > 0);
    this.#rows = [];
    this.#list.replaceChildren(
      ...sections.map(([name, texts], section) => {
        // The first section repeats emoji of the others, so its buttons have other names: the emoji themselves.
        const naming = section === 0 ? 'title' : 'aria-label';
        const options = texts.map((text, i) =>
          make(
            'button',
            {
              type: 'button',
              tabindex: '-1',
              id: `emoji-${section}-${i}`,
              'data-text': text,
              [text === MORE ? 'aria-label' : naming]: labelOf(text),
            },
            ...withCustomEmoji(text),
          ),
        );
        for (let i = 0; i < options.length; i += COLUMNS) this.#rows.push(options.slice(i, i + COLUMNS));
        const group = make('div', { role: 'group', 'aria-label': name }, ...options);
        group.style.setProperty('--rows', String(Math.ceil(options.length / COLUMNS)));
        return group;
      }),
    );
    this.#tabs.replaceChildren(
      ...(sections.length < 2
        ? []
        : sections.map(([name, [first]], i) =>
            this.#tab(name, i === 0 ? icon('clock') : first[0] === ':' ? icon('star') : first, i),
          )),
    );
    this.#list.hidden = sections.length === 0;
    this.#list.scrollTop = 0;
    if (catalog.groups.size > 0) setText(this.#status, sections.length === 0 ? t('No emoji matches.') : '');
    this.#choose(this.#rows[0]?.[0]);
  }

  /**
   * @param {string} name
   * @param {Node | string} sign
   * @param {number} index
   */
  #tab(name, sign, index) {
    const tab = make('button', { type: 'button', 'aria-label': name, title: name }, sign);
    tab.addEventListener('click', (/** @type {MouseEvent} */ { detail }) => {
      const group = this.#list.children[index];
      this.#list.scrollTop = group.offsetTop;
      this.#choose(group.firstElementChild);
      if (detail === 0) this.#field.focus(); // by keyboard: the arrows continue there
    });
    return tab;
  }

  /** @param {HTMLElement | undefined} option */
  #choose(option) {
    if (option === this.#chosen) return;
    this.#chosen?.removeAttribute('aria-current');
    this.#chosen = option;
    option?.setAttribute('aria-current', 'true');
    for (const part of [this.#field, this.#list]) {
      if (option) part.setAttribute('aria-activedescendant', option.id);
      else part.removeAttribute('aria-activedescendant');
    }
    const text = option?.dataset.text ?? '';
    const emoji = catalog.get(text);
    this.#note.replaceChildren(make('b', {}, labelOf(text)), emoji ? ` :${emoji.codes[0]}:` : '');
  }

  /** @param {KeyboardEvent} event */
  #pressed(event) {
    const chosen = this.#chosen;
    if (!chosen || isOfInputMethod(event) || event.shiftKey || event.ctrlKey || event.altKey || event.metaKey) return;
    const y = this.#rows.findIndex((row) => row.includes(chosen));
    const x = this.#rows[y].indexOf(chosen);
    const inRow = (/** @type {number} */ step) => this.#rows[y + step]?.slice(0, x + 1).at(-1);
    const isInText = this.#field.selectionStart < this.#field.value.length;
    /** @type {Record<string, HTMLElement | undefined>} */
    const moves = {
      ArrowUp: inRow(-1),
      ArrowDown: inRow(1),
      [isRightToLeft ? 'ArrowRight' : 'ArrowLeft']: this.#rows[y][x - 1] ?? this.#rows[y - 1]?.at(-1),
      [isRightToLeft ? 'ArrowLeft' : 'ArrowRight']: isInText
        ? undefined
        : (this.#rows[y][x + 1] ?? this.#rows[y + 1]?.[0]),
    };
    const next = moves[event.key];
    if (event.key !== 'Enter' && !next) return;
    event.preventDefault();
    if (next) this.#choose(next);
    else this.#take(chosen);
    next?.scrollIntoView({ block: 'nearest' });
  }

  /** @param {HTMLElement | null} option */
  #take(option) {
    const text = option?.dataset.text;
    if (!text) return;
    if (text === MORE) {
      this.#customCount += CUSTOM_STEP;
      this.#choose(/** @type {HTMLElement} */ (option.previousElementSibling));
      this.#list.focus();
      this.#refresh();
      return;
    }
    keepChoices({ recent: [...new Set([text, ...readChoices().recent])].slice(0, RECENT_MAX) });
    this.#end(text);
  }

  /** @param {string | null} emoji */
  #end(emoji) {
    this.#dialog.close();
    this.#dialog.remove();
    this.#onDone(emoji);
  }
}

/**
 * @param {Event} event
 * @returns {HTMLElement | null}
 */
const optionOf = ({ target }) => /** @type {Element} */ (target).closest('button');
