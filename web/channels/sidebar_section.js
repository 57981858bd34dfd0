// One section of the sidebar: its heading, which may fold it, and its rows of conversations.
import { showTitle, signOf } from '../people/channel_names.js';
import { icon, make, part, setText } from '../lib/dom.js';
import { memory } from '../lib/memory.js';
import { VirtualList } from '../lib/virtual_list.js';
import { watch } from '../store/effects.js';
import { place, slices } from '../store/state.js';
import { numberText, t, tn } from '../languages/translate.js';

/** @typedef {import('../people/channel_names.js').Named & {channelId: string, callVersion?: string}} Listed */
/** @typedef {{canArrange: boolean}} State of the sidebar */

const UNREAD_MAX = 99; // larger numbers are shown as 99+

/** @param {number} count */
const capped = (count) => (count > UNREAD_MAX ? `${numberText(UNREAD_MAX)}+` : numberText(count));

/** @param {string} label */
const menuButton = (label) =>
  make(
    'button',
    { type: 'button', class: 'icon-button menu-button', 'aria-haspopup': 'dialog', 'aria-label': label, title: label },
    icon('more'),
  );

/** @type {(channel: Listed, state: State) => HTMLElement} */
function makeRow(channel, state) {
  const { channelId } = channel;
  const row = make(
    'li',
    { 'data-channel-id': channelId },
    make(
      'a',
      { class: 'channel', href: `#${encodeURIComponent(channelId)}` },
      signOf(channel, memory.subject),
      make('span', { class: 'channel-name', dir: 'auto' }),
      make('span', { class: 'draft', hidden: '' }),
      make('span', { class: 'mentions' }),
      make('span', { class: 'unread' }),
    ),
  );
  watch(
    () => lookOf(slices.channels.get(channelId) ?? channel, state),
    (look) => fillRow(row, look),
  );
  return row;
}

/**
 * @param {Element} mark
 * @param {number} count
 * @param {string} text
 * @param {() => string} label
 */
function showCount(mark, count, text, label) {
  setText(mark, count === 0 ? '' : text);
  if (count > 0) mark.setAttribute('aria-label', label());
  else mark.removeAttribute('aria-label');
}

/**
 * @param {Listed} channel
 * @param {State} state
 */
function lookOf(channel, { canArrange }) {
  const { channelId } = channel;
  const { unread = 0, mentions = 0 } = slices.counts.get(channelId) ?? {};
  const isCurrent = channelId === place.channelId;
  const hasDraft = !isCurrent && (memory.draftIn(channelId) !== '' || Boolean(memory.workIn(channelId)));
  return { channel, unread, mentions, isCurrent, isMuted: memory.isMuted(channelId), hasDraft, canArrange };
}

/** @type {(row: HTMLElement, look: ReturnType<typeof lookOf>) => void} */
function fillRow(row, { channel, unread, mentions, isCurrent, isMuted, hasDraft, canArrange }) {
  const { channelId, name, isPrivate, isDirect } = channel;
  const [link, more] = row.children;
  const [, label, draft, mentionMark, mark] = link.querySelectorAll(':scope > :not(.icon-phone)');
  showTitle(/** @type {HTMLElement} */ (label), channel, name || channelId, memory.subject);
  showCount(mark, unread, capped(unread), () => tn('{count} unread message', '{count} unread messages', unread));
  showCount(mentionMark, isDirect ? 0 : mentions, '@', () => tn('{count} mention', '{count} mentions', mentions));
  draft.toggleAttribute('hidden', !hasDraft);
  if (hasDraft && !draft.firstChild) draft.append(icon('edit', t('Draft|noun'))); // icons make rows slow to scroll in
  link.querySelector('.icon-phone')?.remove();
  if (channel.callVersion) label.after(icon('phone', t('Call in progress')));
  link.setAttribute('title', isPrivate ? name : name && channelId);
  link.classList.toggle('is-direct', isDirect);
  link.classList.toggle('has-unread', unread > 0);
  link.classList.toggle('is-muted', isMuted);
  if (isCurrent) link.setAttribute('aria-current', 'page');
  else link.removeAttribute('aria-current');
  // Tab stops at one of these buttons. The arrow key leads to the others.
  if (canArrange)
    (more ?? row.appendChild(menuButton(t('Star or move')))).setAttribute('tabindex', isCurrent ? '0' : '-1');
  else more?.remove();
}

/**
 * The element of a section that index.html does not have.
 * @param {boolean} isOwn it can be renamed and deleted
 * @returns {HTMLElement}
 */
export const makeSectionElement = (isOwn) =>
  make(
    'div',
    { class: 'section' },
    make('div', { class: 'channels-head' }, make('h2'), isOwn ? menuButton(t('Rename or delete this section')) : null),
    make('ul'),
  );

export class SidebarSection {
  element;
  /** @type {VirtualList<Listed>} */
  rows;
  isFolded = false;
  #state;
  #heading;
  #list;
  #name = make('span', { dir: 'auto' });
  #fold = make('button', { type: 'button', class: 'fold-button' }, icon('back'));

  /**
   * @param {string} id
   * @param {HTMLElement} element has an <h2> and a <ul>
   * @param {State} state
   */
  constructor(id, element, state) {
    this.element = element;
    element.dataset.section = id;
    this.#state = state;
    this.#heading = element.getElementsByTagName('h2')[0];
    this.#list = element.getElementsByTagName('ul')[0];
    this.rows = new VirtualList({
      list: this.#list,
      scroller: part('channels'),
      keyOf: ({ channelId }) => channelId,
      makeRow: (channel) => makeRow(channel, state),
    });
  }

  /**
   * A folded section keeps the open conversation and the unread ones.
   * @param {Listed[]} channels
   * @param {{name: string, isFolded: boolean, isHeld: boolean, unread: Map<string, boolean>}} options `isHeld`: somebody points at the sidebar, so
   *   reading and new messages must not move its rows
   * @returns {boolean} whether the height has changed
   */
  show(channels, { name, isFolded, isHeld, unread }) {
    const { canArrange } = this.#state;
    const held =
      isHeld && isFolded && this.isFolded ? new Set(this.rows.items.map(({ channelId }) => channelId)) : null;
    const shown = !isFolded
      ? channels
      : channels.filter(({ channelId }) => channelId === place.channelId || (held ?? unread).has(channelId));
    this.isFolded = isFolded;
    if (this.#name.textContent !== name) this.#list.setAttribute('aria-label', name);
    setText(this.#name, name);
    if (this.#name.parentElement !== (canArrange ? this.#fold : this.#heading)) {
      if (canArrange) this.#fold.append(this.#name);
      this.#heading.replaceChildren(canArrange ? this.#fold : this.#name);
    }
    if (this.#fold.getAttribute('aria-expanded') !== String(!isFolded))
      this.#fold.setAttribute('aria-expanded', String(!isFolded));
    this.element.classList.toggle('is-folded', isFolded);
    this.element.classList.toggle(
      'holds-unread',
      held !== null && channels.some((channel) => unread.has(channel.channelId) && !shown.includes(channel)),
    );
    return this.rows.take(shown);
  }
}
