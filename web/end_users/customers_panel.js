// The list "Customers", in the order of ListConversations. It stays open beside the conversation that a row leads to, and
// loads what it shows again when the watch reports a change.
import { t, tn } from '../languages/translate.js';
import { whenConnected } from '../lib/connection.js';
import { icon, make, setText } from '../lib/dom.js';
import { CALL_OPTIONS, describe, moreButton } from '../lib/forms.js';
import { memory } from '../lib/memory.js';
import { paced } from '../lib/paced.js';
import { Panel } from '../lib/panel.js';
import { inPlace, watchPointer } from '../lib/pointer_watch.js';
import { authorOf } from '../lib/story.js';
import { excerptNodes } from '../markup/excerpt.js';
import { currentOf } from '../messages/content.js';
import { messageExcerpt } from '../messages/excerpts.js';
import { titleOf } from '../people/channel_names.js';
import { nameElement } from '../people/names.js';
import { shortTime } from '../search/search_hit.js';
import { afterChange, follow, signal } from '../store/effects.js';
import { place, tab } from '../store/state.js';

/** @typedef {import('../raftogram.js').Methods['ListConversations'][1]['conversations'][number]} Conversation */

const PAGE = 30;
const ROWS_MAX = 990; // whole pages that one call returns; the quick switcher finds older conversations
const PAUSE_MS = 1000; // between two loads that the user has not asked for
const PAUSE_PER_ROW_MS = 20; // so that a long list costs the node no more than a short one
const EXCERPT_MAX = 200; // characters

/** @param {Conversation} conversation */
const idOf = ({ channel }) => channel.channelId;

/** @param {Conversation} conversation */
function contentOf({ channel, lastMessage }) {
  const message = lastMessage?.message;
  const words = lastMessage
    ? excerptNodes(messageExcerpt({ message: currentOf(lastMessage), editorId: lastMessage.editorId }, EXCERPT_MAX))
    : [t('No messages yet.')];
  return [
    make('bdi', { class: 'customer-title' }, titleOf(channel, tab.name)),
    ' ',
    message ? shortTime(message) : make('span'),
    ' ',
    make(
      'span',
      { class: 'customer-last' },
      message ? nameElement(authorOf(message)) : null,
      ' ',
      make('bdi', {}, ...words),
    ),
  ];
}

export class CustomersPanel {
  #parts;
  #opener;
  /** @type {{value: Conversation[]}} */
  #loaded = signal([]);
  /** @type {Conversation[]} under the pointer, the rows keep their order */
  #shown = [];
  #count = PAGE; // of the rows that the user has asked for
  #pageToken = '';
  #round = 0; // responses for an earlier one are discarded
  #isAsked = false; // the user waits for a load
  /** @type {Map<string, {link: HTMLElement, state: HTMLElement, drawn: string}>} by channel id */
  #rows = new Map();
  #isPointedAt = watchPointer('#customers-list', () => {
    this.#loaded.value = [...this.#loaded.value];
  });
  /** @type {HTMLInputElement} */
  #unreadOnly = make('input', { type: 'checkbox', id: 'customers-unread' });
  #status = make('p', { class: 'panel-status', id: 'customers-status', role: 'status' });
  #list = make('ul', { id: 'customers-list' });
  #more = moreButton(t('Show more'), () => this.#showMore());
  #body = make('div', { class: 'panel-body', tabindex: '-1' }, this.#status, this.#list, this.#more);
  #panel = new Panel({
    name: 'customers',
    kind: 'list',
    title: [t('Customers')],
    actions: [make('label', { class: 'list-filter' }, this.#unreadOnly, t('Only unread'))],
    content: [this.#body],
    onDismiss: () => this.#close(),
  });

  #refresh = paced(
    () => this.#panel.isOpen && (this.#isAsked ? this.#refresh() : this.#load('', this.#count)),
    () => Math.max(PAUSE_MS, this.#loaded.value.length * PAUSE_PER_ROW_MS),
  );

  /**
   * @param {import('../app.js').Parts} parts
   * @param {HTMLElement} opener
   */
  constructor(parts, opener) {
    this.#parts = parts;
    this.#opener = opener;
    this.#unreadOnly.addEventListener('change', () => this.#restart());
    this.#list.addEventListener('keydown', (/** @type {KeyboardEvent} */ event) => this.#pressed(event));
    follow(() => this.#draw());
    afterChange(
      () => [parts.channels.customerChanges, tab.isListed],
      () => this.#refresh(),
    );
    afterChange(
      () => tab.isLocked,
      () => this.#close(),
    );
  }

  toggle() {
    if (this.#panel.isOpen && !this.#panel.isAside) {
      this.#close();
      return;
    }
    this.#panel.open();
    this.#opener.setAttribute('aria-expanded', 'true');
    this.#body.focus();
    this.#restart();
  }

  #close() {
    this.#round += 1;
    this.#isAsked = false;
    this.#panel.close();
    this.#opener.setAttribute('aria-expanded', 'false');
    this.#loaded.value = [];
  }

  #restart() {
    const { channels } = this.#parts;
    const known = tab.isConnected ? [] : channels.sorted.filter(({ hasEndUsers }) => hasEndUsers);
    this.#shown = [];
    this.#count = PAGE;
    this.#loaded.value = known
      .filter(({ channelId }) => !this.#unreadOnly.checked || channels.get(channelId).unread > 0)
      .map((channel) => /** @type {Conversation} */ ({ channel }));
    this.#more.hidden = true;
    setText(this.#status, t('Loading…'));
    this.#isAsked = true;
    this.#load('', PAGE);
  }

  async #showMore() {
    if (this.#isAsked) return;
    const count = this.#loaded.value.length;
    this.#isAsked = true;
    this.#count += PAGE;
    await this.#load(this.#pageToken, PAGE);
    const first = this.#loaded.value[count];
    if (first && this.#more.hidden) this.#rows.get(idOf(first))?.link.focus();
  }

  /**
   * @param {string} from a page token; empty: the rows are replaced
   * @param {number} count
   */
  async #load(from, count) {
    this.#round += 1;
    const round = this.#round;
    const query = { endUsersOnly: true, unreadOnly: this.#unreadOnly.checked };
    /** @type {Conversation[]} */
    const found = [];
    let pageToken = from;
    try {
      do {
        const params = { ...query, pageToken, limit: count - found.length };
        const page = await whenConnected(this.#status, () =>
          this.#parts.client.call('ListConversations', params, CALL_OPTIONS),
        );
        if (round !== this.#round) return;
        found.push(...page.conversations);
        pageToken = page.nextPageToken;
      } while (pageToken && found.length < count);
      this.#take(from ? [...this.#loaded.value, ...found] : found, pageToken);
    } catch (error) {
      if (round !== this.#round) return;
      setText(this.#status, describe(error));
    }
    this.#isAsked = false;
  }

  /**
   * @param {Conversation[]} rows one that has moved between two pages may be there twice
   * @param {string} pageToken
   */
  #take(rows, pageToken) {
    const byId = new Map(rows.map((row) => [idOf(row), row]));
    const loaded = [...byId.values()];
    // The conversation that the user is reading is no longer unread, but keeps its row.
    const openAt = this.#shown.findIndex((row) => idOf(row) === place.channelId);
    const isKept = this.#unreadOnly.checked && openAt >= 0 && this.#parts.channels.isListed(place.channelId);
    if (isKept && !byId.has(place.channelId ?? '')) loaded.splice(openAt, 0, this.#shown[openAt]);
    this.#loaded.value = loaded;
    this.#pageToken = pageToken;
    const isFull = pageToken !== '' && this.#count >= ROWS_MAX;
    this.#more.hidden = pageToken === '' || isFull;
    const empty = this.#unreadOnly.checked
      ? t('Nothing here is unread.')
      : t('You have no conversation with a customer.');
    const full = tn('The newest {count} is listed.', 'The newest {count} are listed.', loaded.length);
    setText(this.#status, isFull ? full : loaded.length === 0 ? empty : '');
  }

  /** A row stays the same element, so that it keeps the focus. */
  #draw() {
    const focused = this.#list.contains(document.activeElement) ? document.activeElement : null;
    this.#shown = inPlace(this.#loaded.value, this.#isPointedAt() ? this.#shown : [], idOf);
    const ids = new Set(this.#shown.map(idOf));
    for (const [channelId, { link }] of this.#rows) {
      if (ids.has(channelId)) continue;
      link.parentElement?.remove();
      this.#rows.delete(channelId);
    }
    this.#shown.forEach((conversation, i) => {
      const item = this.#drawRow(conversation).parentElement;
      if (item && this.#list.children[i] !== item) this.#list.insertBefore(item, this.#list.children[i] ?? null);
    });
    if (focused instanceof HTMLElement && focused !== document.activeElement)
      (focused.isConnected ? focused : this.#body).focus({ preventScroll: true });
  }

  /** @param {Conversation} conversation */
  #drawRow(conversation) {
    const { channel, lastMessage, unread } = conversation;
    const { channelId } = channel;
    const { channels } = this.#parts;
    const row = this.#rows.get(channelId) ?? this.#addRow(channel);
    const drawn = JSON.stringify([channel.name, lastMessage, unread !== undefined]);
    if (drawn !== row.drawn) {
      const content = contentOf(conversation);
      // A row from the offline copy has no `unread`, and its last message is not known.
      row.link.replaceChildren(...(unread || lastMessage ? content : content.slice(0, 1)), ' ', row.state);
      row.drawn = drawn;
    }
    const isListed = channels.isListed(channelId);
    const count = isListed ? channels.get(channelId).unread : Number(unread?.unread ?? 0);
    const isMuted = isListed ? memory.isMuted(channelId) : unread?.notify === 'NONE';
    if (row.state.dataset.shows !== `${count} ${isMuted}`) {
      const badge = make(
        'span',
        {
          class: isMuted ? 'count' : 'count is-urgent',
          role: 'img',
          'aria-label': tn('{count} unread message', '{count} unread messages', count),
        },
        count > 99 ? '99+' : String(count),
      );
      row.state.replaceChildren(isMuted ? icon('mute', t('Muted')) : '', count > 0 ? badge : '');
      row.state.dataset.shows = `${count} ${isMuted}`;
    }
    row.link.classList.toggle('is-unread', count > 0 && !isMuted);
    if (channelId === place.channelId) row.link.setAttribute('aria-current', 'true');
    else row.link.removeAttribute('aria-current');
    return row.link;
  }

  /** @param {import('../raftogram.js').Channel} channel */
  #addRow(channel) {
    const { channels } = this.#parts;
    const link = make('a', { class: 'hit customer', href: `#${encodeURIComponent(channel.channelId)}` });
    // The header then has the name and the warning at once.
    link.addEventListener('click', () => channels.about(channel.channelId) || channels.add(channel));
    make('li', {}, link);
    const row = { link, state: make('span', { class: 'customer-state' }), drawn: '' };
    this.#rows.set(channel.channelId, row);
    return row;
  }

  /** @param {KeyboardEvent} event */
  #pressed(event) {
    const { key, altKey, target } = event;
    const item = target instanceof Element && !altKey ? target.closest('li') : null;
    const next = { ArrowDown: item?.nextElementSibling, ArrowUp: item?.previousElementSibling }[key];
    if (!next) return;
    event.preventDefault();
    next.querySelector('a')?.focus();
  }
}
