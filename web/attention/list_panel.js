// The panel that shows one of lists.js. It stays open while its cards lead to channels and threads. It loads its list
// again when that, or a channel in it, has changed.
import { t, tn } from '../languages/translate.js';
import { make, part, setText } from '../lib/dom.js';
import { describe, moreButton } from '../lib/forms.js';
import { Panel } from '../lib/panel.js';
import { ChannelCache } from './channel_cache.js';
import { rowOf } from './list_row.js';
import { LISTS } from './lists.js';
import { whenConnected } from '../lib/connection.js';
import { holdShifts, inPlace, watchPointer } from '../lib/pointer_watch.js';

/** @typedef {keyof typeof LISTS} Name */
/** @typedef {import('./lists.js').Item} Item */

const STEP = 30;
const ITEMS_MAX = 300;
const PAUSE_MS = 1000; // between two loads that the user has not asked for

export class ListPanel {
  #attention;
  /** @type {Name} */
  #name = 'inbox';
  #current = ''; // the key of the card that was opened last
  #limit = STEP;
  #round = 0; // responses for an earlier one are discarded
  #state = ''; // for which the rows were loaded
  #isBusy = false;
  /** @type {import('./lists.js').Cache} */
  #cache = new ChannelCache();
  /** @type {Map<string, {key: string, item: Item, channelId: string, element: HTMLElement}>} by all that a row shows */
  #rows = new Map();
  /** @type {Item[]} as they were loaded; under the pointer, the rows keep their order */
  #loaded = [];
  #release = () => this.#show(this.#loaded.filter((item) => this.#rows.get(JSON.stringify(item))?.element.isConnected));
  #isPointedAt = watchPointer('#list-items', this.#release);
  #mustWait = holdShifts(this.#isPointedAt, this.#release);
  #isAsked = false; // the user waits for the next load
  #title = make('span');
  /** @type {HTMLInputElement} */
  #unreadOnly = make('input', { type: 'checkbox' });
  #filter = make('label', { class: 'list-filter' }, this.#unreadOnly, t('Only unread'));
  #status = make('p', { class: 'panel-status', id: 'list-status', role: 'status' });
  #items = make('ul', { id: 'list-items' });
  #more = moreButton(t('Show more'), () => {
    this.#limit += STEP;
    this.#load();
  });

  #body = make('div', { class: 'panel-body', tabindex: '-1' }, this.#status, this.#items, this.#more);
  #panel = new Panel({
    name: 'list',
    kind: 'list',
    title: [this.#title],
    actions: [this.#filter],
    content: [this.#body],
    onDismiss: () => this.clear(),
  });

  /** @param {import('./attention.js').Attention} attention */
  constructor(attention) {
    this.#attention = attention;
    this.#unreadOnly.addEventListener('change', () => this.#load());
    this.#panel.element.addEventListener('click', () => {
      this.#current =
        [...this.#rows.values()].find(({ element }) => element.querySelector('[aria-current]'))?.key ?? this.#current;
    });
  }

  get #list() {
    return LISTS[this.#name];
  }

  /** @param {Name} name */
  toggle(name) {
    if (this.#panel.isOpen && name === this.#name) this.clear();
    else this.#open(name);
  }

  /** @param {Name} name */
  #open(name) {
    this.#name = name;
    this.#current = '';
    this.#limit = STEP;
    this.#cache = new ChannelCache();
    this.#show([], true);
    this.#setOpen(true);
    setText(this.#title, this.#list.title);
    setText(this.#status, t('Loading…'));
    this.#filter.hidden = !this.#list.hasUnread;
    this.#more.hidden = true;
    this.#body.focus();
    this.#load();
    if (name === 'saved') this.#attention.refresh(); // another device may have saved more
  }

  clear() {
    this.#round += 1;
    this.#cache = new ChannelCache();
    this.#setOpen(false);
    this.#show([], true);
  }

  /** @param {boolean} isOpen */
  #setOpen(isOpen) {
    if (isOpen) this.#panel.open();
    else this.#panel.close();
    for (const name of Object.keys(LISTS))
      part(`${name}-button`).setAttribute('aria-expanded', String(isOpen && name === this.#name));
  }

  /** @param {(channelId: string) => boolean} isGone */
  forget(isGone) {
    this.#cache.forget(isGone);
    for (const [key, { channelId, element }] of this.#rows) {
      if (!channelId || !isGone(channelId)) continue;
      element.remove();
      this.#rows.delete(key);
      this.#state = ''; // the channel may only have been left
    }
  }

  async follow() {
    if (!this.#panel.isOpen || this.#isBusy || this.#state === this.#stateNow) return;
    this.#isBusy = true;
    await this.#load(false);
    setTimeout(() => {
      this.#isBusy = false;
      this.follow();
    }, PAUSE_MS);
  }

  get #stateNow() {
    const channelIds = new Set([...this.#rows.values()].map(({ channelId }) => channelId).filter(Boolean));
    return `${this.#list.stateOf(this.#attention)} ${this.#attention.parts.channels.stateOf(channelIds)}`;
  }

  async #load(isAsked = true) {
    this.#isAsked ||= isAsked;
    this.#round += 1;
    const round = this.#round;
    this.#state = this.#stateNow;
    try {
      const options = { limit: this.#limit, unreadOnly: this.#unreadOnly.checked, cache: this.#cache };
      const { items, hasMore, isStale, remark } = await whenConnected(this.#status, async () =>
        round === this.#round
          ? this.#list.load(this.#attention, options)
          : { items: [], hasMore: false, isStale: false, remark: '' },
      );
      await this.#attention.parts.channels.learn(items.flatMap(({ hit }) => hit?.channelId ?? []));
      if (round !== this.#round) return;
      if (isStale) this.#state = '';
      this.#show(items, this.#isAsked);
      this.#isAsked = false;
      const isFull = hasMore && this.#limit >= ITEMS_MAX;
      const empty = this.#list.hasUnread && options.unreadOnly ? t('Nothing here is unread.') : this.#list.empty;
      setText(
        this.#status,
        remark ||
          (isFull
            ? tn('The newest {count} is listed.', 'The newest {count} are listed.', ITEMS_MAX)
            : items.length === 0 && !hasMore
              ? empty
              : ''),
      );
      this.#more.hidden = !hasMore || isFull;
      this.follow();
    } catch (error) {
      if (round === this.#round) setText(this.#status, describe(error));
    }
  }

  /**
   * A row that has not changed stays, with its focus.
   * @param {Item[]} items
   */
  #show(items, isAsked = false) {
    const hadFocus = this.#items.contains(document.activeElement);
    const before = this.#rows;
    this.#loaded = items;
    const earlier = [...before.values()].filter(({ element }) => element.isConnected).map(({ item }) => item);
    const leaving = earlier.filter(({ key }) => !items.some((item) => item.key === key));
    const shown = this.#mustWait(!isAsked && leaving.length > 0) ? [...items, ...leaving] : items;
    this.#rows = new Map(
      inPlace(shown, this.#isPointedAt() ? earlier : [], ({ key }) => key).map((item) => {
        const key = JSON.stringify(item);
        return [
          key,
          before.get(key) ?? { key: item.key, item, channelId: item.hit?.channelId ?? '', element: this.#rowOf(item) },
        ];
      }),
    );
    for (const [key, { element }] of before) if (!this.#rows.has(key)) element.remove();
    [...this.#rows.values()].forEach(({ element }, i) => {
      if (this.#items.children[i] !== element) this.#items.insertBefore(element, this.#items.children[i] ?? null);
    });
    this.#markCurrent();
    if (hadFocus && !this.#items.contains(document.activeElement)) this.#body.focus({ preventScroll: true });
  }

  #markCurrent() {
    for (const { key, element } of this.#rows.values()) {
      if (key === this.#current) element.querySelector('a')?.setAttribute('aria-current', 'true');
      else element.querySelector('a')?.removeAttribute('aria-current');
    }
  }

  /** @param {Item} item */
  #rowOf(item) {
    const row = rowOf(item, this.#attention.parts.channels, (action) => {
      action().then(
        (isStored) => {
          if (isStored) return this.#load();
          this.#body.focus({ preventScroll: true });
          return row.remove(); // until the list is loaded again
        },
        (error) => setText(this.#status, describe(error)),
      );
    });
    return row;
  }
}
