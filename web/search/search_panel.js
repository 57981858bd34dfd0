// The panel with the results of a search, and its filters. The words are typed into the search box.
import { labelOf } from '../people/channel_names.js';
import { icon, make, setText } from '../lib/dom.js';
import { Panel } from '../lib/panel.js';
import { authorIdOf, channelIdOf, withWholeName } from './search_filters.js';
import { phrasesOf } from './search_marks.js';
import { parseQuery, QueryError, timeBounds } from './search_query.js';
import { SearchResults } from './search_results.js';
import { byteLength, wellFormed } from '../lib/text.js';
import { afterChange } from '../store/effects.js';
import { numberText, t, tParts } from '../languages/translate.js';
import { spokenAround } from '../lib/spoken.js';

const QUERY_BYTES_MAX = 1024;
const TYPE_BYTES_MAX = 32;
const EXAMPLE = t('release notes|two words to search for');
const TIPS = [
  [EXAMPLE, t('both words, in any form')],
  [`"${EXAMPLE}"`, t('exactly this')],
  [`${t('deploy|the start of a word to search for')}*`, t('words that begin so')],
  [`${t('plan|a word to search for')} -${t('draft|a word to leave out of a search')}`, t('without this word')],
  [`${t('plan|a word to search for')} OR ${t('draft|a word to leave out of a search')}`, t('either word')],
  ['has:file', t('with a file or picture')],
  ['type:pdf', t('with such a file, or {filter}', { filter: 'type:image' })],
  ['has:link', t('with a link')],
  ['from:ann', t('by a person, or {filter}', { filter: 'from:me' })],
  ['in:general', t('in a channel, or {filter}', { filter: 'in:@ann' })],
  ['with:ann', t('in direct messages and threads with a person')],
  ['is:thread', t('in a thread|a search filter')],
  ['during:2026-03', t('in a month, or {filter}', { filter: 'during:2026' })],
  ['on:2025-12-31', t('also {before} and {after}|search filters', { before: 'before:', after: 'after:' })],
];

/** @type {(label: string, control: HTMLElement) => HTMLElement} */
const labelled = (label, control) => make('div', {}, make('label', { for: control.id }, label), control);

export class SearchPanel {
  #parts;
  /** @type {SearchResults | null} */
  #results = null;
  #round = 0; // a search whose filters are still being looked up is dropped
  words = '';
  #title = make('bdi');
  #scope = make('select', { id: 'search-scope' });
  #since = make('input', { type: 'date', id: 'search-since', max: '9999-12-31' });
  #until = make('input', { type: 'date', id: 'search-until', max: '9999-12-31' });
  #filters = [this.#scope, this.#since, this.#until];
  #form = make(
    'div',
    { class: 'search-form', id: 'search-filters', hidden: '' },
    labelled(t('Where'), this.#scope),
    labelled(t('Since'), this.#since),
    labelled(t('Until'), this.#until),
    make(
      'dl',
      { class: 'search-tips' },
      ...TIPS.flatMap(([typed, meaning]) => [make('dt', { dir: 'auto' }, typed), make('dd', {}, meaning)]),
    ),
  );

  #fold = make('button', {
    type: 'button',
    class: 'text-button',
    id: 'search-fold',
    'aria-controls': 'search-filters',
    'aria-expanded': 'false',
  });
  #widen = make('button', { type: 'button', class: 'text-button', id: 'search-widen' }, t('Expand|a panel'));
  #status = make('p', { class: 'panel-status', id: 'search-status', role: 'status' });
  #body = make(
    'div',
    { class: 'panel-body', tabindex: '-1' },
    make('div', { class: 'search-bar' }, this.#status, this.#widen, this.#fold),
    this.#form,
  );
  #panel;

  /** @param {import('./search_controls.js').Parts} parts */
  constructor(parts) {
    this.#parts = parts;
    const change = make(
      'button',
      {
        type: 'button',
        class: 'icon-button',
        id: 'search-change',
        'aria-haspopup': 'dialog',
        'aria-label': t('Change the search'),
        title: t('Change the search'),
      },
      icon('search'),
    );
    this.#panel = new Panel({
      name: 'search',
      kind: 'list',
      title: spokenAround(
        (text) => tParts('Search for {text}', { text }),
        ...tParts('“{text}”', { text: this.#title }),
      ),
      actions: [change],
      content: [this.#body],
      onReturn: () => this.#results?.recheckNow(),
      onWidth: (isWide) => setText(this.#widen, isWide ? t('Shrink|a panel') : t('Expand|a panel')),
    });
    this.#widen.addEventListener('click', () => this.#panel.setWide(!this.#panel.isWide));
    change.addEventListener('click', () => parts.ask(this.words));
    this.#fold.addEventListener('click', () => this.#showFilters(this.#form.hidden));
    this.#form.addEventListener('change', () => this.#search());
    this.#body.addEventListener('keydown', (/** @type {KeyboardEvent} */ event) => this.#keyed(event));
    afterChange(
      () => parts.channels.statesVersion,
      () => {
        if (this.#panel.isOpen) this.#results?.recheckSoon();
      },
    );
  }

  /** @param {(channelId: string) => boolean} isLost */
  forget(isLost) {
    this.#results?.forget(isLost);
    this.offerScopes(isLost);
  }

  clear() {
    this.#panel.close();
    this.#scope.replaceChildren();
    this.words = '';
    this.#search();
  }

  /** @param {string} words empty: shows the last results again. Other words keep the filters while the panel is open. */
  open(words) {
    const { isOpen, isAside } = this.#panel;
    this.#panel.open();
    this.offerScopes();
    if (words && (!isOpen || isAside)) {
      for (const filter of this.#filters) filter.value = '';
      this.#showFilters(false);
    }
    this.words = words || this.words;
    if (words) this.#search();
    else this.#results?.recheckNow();
    this.#panel.focus();
  }

  /** @param {boolean} isShown */
  #showFilters(isShown) {
    this.#form.hidden = !isShown;
    this.#fold.setAttribute('aria-expanded', String(isShown));
    if (isShown) this.#body.scrollTop = 0;
  }

  /**
   * All channels, the open one, and the one that is chosen.
   * @param {(channelId: string) => boolean} [isLost]
   */
  offerScopes(isLost = () => false) {
    const { channels, timeline } = this.#parts;
    const chosen = this.#scope.value;
    const channelIds = [...new Set([chosen, timeline.channelId])].filter((id) => id && channels.get(id) && !isLost(id));
    this.#scope.replaceChildren(
      make('option', { value: '' }, t('All channels')),
      ...channelIds.map((id) =>
        make('option', { value: id }, labelOf({ name: channels.nameOf(id), isPrivate: channels.isPrivate(id) })),
      ),
    );
    this.#scope.value = channelIds.includes(chosen) ? chosen : '';
  }

  async #params() {
    const typed = parseQuery(await withWholeName(wellFormed(this.words)));
    const wantsAll =
      typed.query === '' && (typed.from || typed.has || typed.link || typed.type || typed.is || typed.with);
    if (!wantsAll && phrasesOf(typed.query).length === 0) throw new QueryError(t('Add a word to search for.'));
    const hasLongWords = [typed.query, typed.excluded].some((words) => byteLength(words) > QUERY_BYTES_MAX);
    if (hasLongWords || byteLength(typed.type) > TYPE_BYTES_MAX) {
      throw new QueryError(t('This is too long to search for. Use fewer words.'));
    }
    return {
      query: typed.query,
      excluded: typed.excluded ?? '',
      hasFile: typed.has !== undefined,
      hasLink: typed.link !== undefined,
      fileType: typed.type ?? '',
      inThread: typed.is !== undefined,
      withUserId: typed.with ? await authorIdOf(typed.with, this.#parts) : '',
      matchForms: true,
      ...timeBounds({ ...typed, since: this.#since.value, until: this.#until.value }),
      channelId: typed.in ? await channelIdOf(typed.in, this.#parts) : this.#scope.value,
      authorId: typed.from ? await authorIdOf(typed.from, this.#parts) : '',
    };
  }

  async #search() {
    this.#round += 1;
    const round = this.#round;
    this.#results?.close();
    this.#results = null;
    const count = this.#filters.filter(({ value }) => value).length;
    setText(this.#fold, count > 0 ? t('Filters ({count})', { count: numberText(count) }) : t('Filters'));
    setText(this.#title, this.words);
    setText(this.#status, '');
    if (this.words === '') return;
    try {
      const params = await this.#params();
      if (round !== this.#round) return;
      this.#results = new SearchResults(params, this.#status, this.#parts);
      this.#body.append(this.#results.element);
    } catch (error) {
      if (!(error instanceof QueryError)) throw error;
      if (round === this.#round) setText(this.#status, error.message);
    }
  }

  /** @param {KeyboardEvent} event */
  #keyed(event) {
    const { key, target, altKey, ctrlKey, metaKey } = event;
    if (altKey || ctrlKey || metaKey || this.#form.contains(target)) return;
    if (/^(\S|Dead|Process|Backspace)$/u.test(key)) {
      event.stopPropagation(); // whoever types on means the search box, not the message box
      this.#parts.ask(this.words);
    }
    const step = { ArrowDown: 1, ArrowUp: -1 }[key];
    if (!step) return;
    event.preventDefault();
    /** @type {any[]} */
    const stops = [...(this.#results?.element.querySelectorAll('a, button:not([hidden], [inert] *)') ?? [])];
    stops[stops.indexOf(target) + step]?.focus();
  }
}
