// The sidebar's list: its sections in one scroller, the keys that move through them, and the hints that lead to unread
// conversations out of view. The layout is read only when the list scrolls or changes its height.
import { group } from './arrangement.js';
import { Arranger } from './arranger.js';
import { part, perFrame, setText } from '../lib/dom.js';
import { explain, explainRefusal } from '../lib/errors.js';
import { memory } from '../lib/memory.js';
import { onDemand } from '../lib/on_demand.js';
import { holdShifts, inPlace, watchPointer } from '../lib/pointer_watch.js';
import { RecentDirects } from './recent_directs.js';
import { SidebarSection, makeSectionElement } from './sidebar_section.js';
import { computed, derive, flush, follow, signal, untracked, watch } from '../store/effects.js';
import { place as open, session, tab } from '../store/state.js';
import { actions } from '../store/actions.js';
import { isRightToLeft, t } from '../languages/translate.js';

/** @typedef {import('./sidebar_section.js').Listed} Listed */
/** @typedef {{section: SidebarSection, index: number}} Place of a row */

const withMenus = onDemand(() => import('./sidebar_menus.js'), {
  sheet: new URL('../lib/dialogs.css', import.meta.url),
});

/** @type {Record<string, string>} */
const NAMES = {
  starred: t('Starred|conversations'),
  channels: t('Channels'),
  directs: t('Direct messages'),
};
const MARGIN = 1; // in rows, beside one that is scrolled to: a hint may yet shorten the list

/** @param {Listed} channel */
const idOf = ({ channelId }) => channelId;

export class Sidebar {
  #channels;
  #attention;
  arranger;
  #conversations;
  #recent = new RecentDirects(memory);
  #scroller = part('channels');
  /** @type {Map<string, SidebarSection>} in the order of the document */
  #sections = new Map();
  /** @type {{value: Map<string, Listed[]>}} */
  #groups = computed(() =>
    tab.isLocked
      ? new Map([
          ['channels', []],
          ['directs', []],
        ])
      : group(
          this.#channels.sorted.filter(({ hasEndUsers }) => !(hasEndUsers && session.isJoinedOnly)),
          this.arrangement,
        ),
  );
  /** @type {{value: Listed[]}} */
  #directs = derive(() => this.#chooseDirects());
  /** @type {{value: Map<string, boolean>}} the conversations that want attention, and whether they mention the user */
  #unread = derive(
    () =>
      new Map(
        this.#channels.unread
          .filter(({ channelId, mentions }) => mentions > 0 || !memory.isMuted(channelId))
          .map(({ channelId, mentions }) => [channelId, mentions > 0]),
      ),
  );

  /** @type {{value: string[]}} direct messages first, then mentions, then the rest */
  #ranked = derive(() => {
    const unread = this.#unread.value;
    const rankOf = (/** @type {Listed} */ { channelId, isDirect }) => (isDirect ? 0 : unread.get(channelId) ? 1 : 2);
    return this.#channels.sorted
      .filter(({ channelId, isDirect }) => unread.has(channelId) && !(isDirect && memory.isMuted(channelId)))
      .sort((a, b) => rankOf(a) - rankOf(b))
      .map(({ channelId }) => channelId);
  });

  #releases = signal(0); // how often the held rows were let go
  #isRevealing = false; // the open channel must be visible, until the user scrolls
  #release = () => {
    this.#releases.value += 1;
  };

  #isPointedAt = watchPointer('#channels', this.#release);
  #mustWait = holdShifts(this.#isPointedAt, this.#release);
  /** @type {Set<string> | undefined} the conversations that have got their places, once all are listed */
  #placed;
  /** @type {{above?: Place, below?: Place}} where the hints lead */
  #hinted = {};
  /** @type {(() => void) | undefined} */
  #undo;

  /**
   * @param {object} options
   * @param {import('../raftogram.js').Client} options.client
   * @param {import('./channels.js').Channels} options.channels
   * @param {import('../attention/attention.js').Attention} options.attention
   * @param {import('./conversations.js').Conversations} options.conversations
   */
  constructor({ client, channels, attention, conversations }) {
    this.#conversations = conversations;
    this.#channels = channels;
    this.#attention = attention;
    this.arranger = new Arranger({ client, attention, actions, isListed: this.isListed });
    for (const id of ['channels', 'directs']) this.#sections.set(id, new SidebarSection(id, part(`${id}-part`), this));
    const soon = perFrame(() => this.#draw(true));
    this.#scroller.addEventListener('scroll', soon, { passive: true });
    const observer = new ResizeObserver(soon);
    for (const id of ['channels', 'sections', 'places']) observer.observe(part(id));
    for (const type of ['wheel', 'pointerdown', 'keydown']) {
      this.#scroller.addEventListener(
        type,
        () => {
          this.#isRevealing = false;
        },
        { passive: true },
      );
    }
    this.#scroller.addEventListener('click', (event) => this.#clicked(event));
    this.#scroller.addEventListener('contextmenu', (event) => this.#clicked(event));
    for (const id of ['channels', 'switcher-button'])
      part(id).addEventListener('keydown', (event) => this.#pressed(event));
    for (const side of /** @type {const} */ (['above', 'below']))
      part(`unread-${side}`).addEventListener('click', () => this.#focus(this.#hinted[side]));
    part('sidebar-note-close').addEventListener('click', () => this.tell(''));
    part('sidebar-undo').addEventListener('click', () => this.#undo?.());
    watch(
      () => open.channelId,
      () => {
        this.#isRevealing = true;
      },
    );
    watch(
      () => [...this.#groups.value.keys()],
      (ids) => this.#keepSections(ids),
    );
    follow(() => [this.#releases.value, this.#render()]);
    watch(
      () => this.arrangement,
      () => this.#draw(true),
    );
  }

  /** Whether there is an account to keep stars, sections and folding. */
  get canArrange() {
    return this.#attention.isOn;
  }

  get arrangement() {
    return this.arranger.arrangement;
  }

  /** The conversations that want attention, the most urgent first. */
  get unreadIds() {
    return this.#ranked.value;
  }

  /** Whether a conversation may be in the sidebar. */
  isListed = (/** @type {string} */ channelId) => !this.#channels.hasListedJoined || this.#channels.isListed(channelId);

  /** @param {string} channelId */
  isStarred(channelId) {
    return this.arrangement.starred.has(channelId);
  }

  /**
   * @param {string} channelId
   * @param {boolean} isStarred
   */
  setStarred(channelId, isStarred) {
    return this.change(['star', channelId, isStarred]);
  }

  /**
   * Shows the changes at once. If they cannot be stored, it takes them back and says so.
   * @param {import('./arranger.js').Step[]} changes
   */
  async change(...changes) {
    try {
      await this.arranger.change(...changes);
    } catch (/** @type {any} */ error) {
      this.tell(explainRefusal(t('Your sidebar was not changed.'), explain(error), error.outcomeUnknown));
    }
  }

  /**
   * @param {string} text empty: takes the note away
   * @param {() => void} [undo]
   */
  tell(text, undo) {
    if (text === '' && part('sidebar-note').contains(document.activeElement)) this.#scroller.focus();
    this.#undo = undo;
    part('sidebar-note').hidden = text === '';
    part('sidebar-undo').hidden = !undo;
    setText(part('sidebar-note-text'), text);
  }

  /**
   * The conversation above or below the open one, as they are shown, or the nearest unread one.
   * @param {number} step
   */
  neighbour(step, isUnread = false) {
    const shown = this.#shown.map(({ channelId }) => channelId);
    const unread = new Set(this.unreadIds);
    const ids = isUnread
      ? [...new Set([...shown, ...unread])].filter((id) => unread.has(id) || id === open.channelId)
      : shown;
    const index = ids.indexOf(open.channelId ?? '');
    return ids.at(index < 0 ? Math.min(step, 0) : (index + step) % ids.length) ?? null;
  }

  /** @param {string} channelId */
  focusOn(channelId) {
    flush();
    this.#focus(this.#placeOf(channelId));
  }

  /** @param {string} id */
  focusOnSection(id) {
    flush();
    this.#sections.get(id)?.element.querySelector('button')?.focus();
  }

  /** @param {(channelId: string) => boolean} isGone closes the menu of such a conversation, which shows its name */
  forget(isGone) {
    const menu = document.getElementById('sidebar-menu');
    if (menu instanceof HTMLDialogElement && menu.dataset.channelId && isGone(menu.dataset.channelId)) menu.close();
  }

  #chooseDirects() {
    const current = open.channelId;
    const all = (this.#groups.value.get('directs') ?? []).map(({ channelId }) => this.#channels.get(channelId));
    // Not at every keystroke of a draft.
    return untracked(() =>
      this.#recent
        .choose(all, ({ channelId, unread }) => unread > 0 || channelId === current)
        .map(({ channelId }) => this.#channels.about(channelId)),
    );
  }

  /** @type {(id: string) => Listed[]} */
  #channelsOf(id) {
    return id === 'directs' ? this.#directs.value : (this.#groups.value.get(id) ?? []);
  }

  // Places the rows, each of which draws itself.
  #render() {
    const { arrangement } = this;
    const { sorted, isLoaded, isSwept } = this.#channels;
    let hasMoved = false;
    const isHeld = this.#isPointedAt();
    const focused = this.#scroller.querySelector('li:focus-within');
    // A new direct conversation comes last, where it shifts nothing.
    const isNew = (/** @type {Listed} */ { channelId, isDirect }) =>
      !isDirect && channelId !== open.channelId && this.#placed?.has(channelId) === false;
    const isWaiting = this.#mustWait(isHeld && sorted.some(isNew));
    if (!isWaiting) this.#placed = isSwept ? new Set(sorted.map(idOf)) : undefined;
    for (const [id, section] of this.#sections) {
      const before = section.rows.items;
      let channels = this.#channelsOf(id);
      if (isWaiting) channels = channels.filter((channel) => !isNew(channel));
      if (isHeld && id === 'directs') {
        const kept = new Set([...channels, ...before].map(idOf)); // also those that are no longer recent
        channels = (this.#groups.value.get(id) ?? []).filter((channel) => kept.has(idOf(channel)));
      }
      if (isHeld && channels.some(({ isDirect }) => isDirect)) channels = inPlace(channels, before, idOf);
      const name = arrangement.sections.find((own) => own.id === id)?.name ?? NAMES[id];
      const isUnused =
        channels.length === 0 && (id === 'starred' || (id === 'directs' && !this.#conversations.mayCreate));
      section.element.toggleAttribute('hidden', isUnused);
      hasMoved =
        section.show(channels, {
          name,
          isFolded: arrangement.folded.has(id),
          isHeld,
          unread: this.#unread.value,
        }) || hasMoved;
    }
    part('directs-empty').toggleAttribute('hidden', sorted[0]?.isDirect === true);
    part('channels-empty').toggleAttribute('hidden', !isLoaded || sorted.at(-1)?.isDirect === false);
    this.#draw(hasMoved);
    if (focused?.isConnected === false) this.#focus(this.#placeOf(focused.getAttribute('data-channel-id') ?? ''));
    if (!this.#isRevealing) return;
    this.#reveal(this.#placeOf(open.channelId ?? ''));
    this.#isRevealing = !isSwept; // while the list is growing, the open channel moves down
  }

  get #shown() {
    return [...this.#sections.values()].flatMap(({ rows }) => rows.items);
  }

  /** @param {string[]} ids in order */
  #keepSections(ids) {
    for (const [id, { element, rows }] of this.#sections) {
      if (ids.includes(id)) continue;
      rows.take([]);
      rows.render(); // ends their views
      element.remove();
    }
    this.#sections = new Map(
      ids.map((id) => [
        id,
        this.#sections.get(id) ?? new SidebarSection(id, makeSectionElement(!Object.hasOwn(NAMES, id)), this),
      ]),
    );
    const holder = part('sections');
    [...this.#sections.values()].forEach(({ element }, i) => {
      if (holder.children[i] !== element) holder.insertBefore(element, holder.children[i]);
    });
  }

  /** @param {boolean} hasMoved */
  #draw(hasMoved) {
    if (hasMoved) for (const { rows } of this.#sections.values()) rows.measure();
    for (const { rows } of this.#sections.values()) rows.render();
    this.#hint();
  }

  // Each hint leads to the nearest mention or direct message on its side, or else to the nearest unread conversation.
  #hint() {
    /** @type {Record<'above' | 'below', (Place & {isUrgent: boolean})[]>} */
    const unseen = { above: [], below: [] };
    const [unread, current] = [this.#unread.value, open.channelId];
    for (const section of this.#sections.values()) {
      section.rows.items.forEach(({ channelId }, index) => {
        const distance = unread.has(channelId) && channelId !== current ? section.rows.distanceTo(index, -0.4) : 0;
        if (distance !== 0)
          unseen[distance < 0 ? 'above' : 'below'].push({ section, index, isUrgent: unread.get(channelId) === true });
      });
    }
    unseen.above.reverse();
    for (const side of /** @type {const} */ (['above', 'below'])) {
      const place = unseen[side].find(({ isUrgent }) => isUrgent) ?? unseen[side].at(0);
      const hint = part(`unread-${side}`);
      this.#hinted[side] = place;
      hint.toggleAttribute('hidden', !place);
      hint.classList.toggle('is-urgent', place?.isUrgent === true);
      setText(hint.querySelector('b'), place?.isUrgent ? t('New for you') : t('More unread'));
    }
  }

  /**
   * @param {string | undefined} channelId
   * @returns {Place | undefined}
   */
  #placeOf(channelId) {
    return [...this.#sections.values()]
      .map((section) => ({
        section,
        index: section.rows.items.findIndex((channel) => channel.channelId === channelId),
      }))
      .find(({ index }) => index >= 0);
  }

  /** @param {Place | undefined} place */
  #reveal(place) {
    if (!place || place.section.rows.distanceTo(place.index) === 0) return;
    place.section.rows.measure();
    this.#scroller.scrollTop += place.section.rows.distanceTo(place.index, MARGIN);
    this.#draw(true);
  }

  /** @param {Place | undefined} place */
  #focus(place) {
    if (!place) return;
    const { rows } = place.section;
    this.#isRevealing = false;
    this.#draw(true);
    this.#reveal(place);
    rows.rowOf(rows.items[place.index])?.querySelector('a')?.focus({ preventScroll: true });
  }

  /** @param {KeyboardEvent} event */
  #pressed(event) {
    const { target, key, altKey } = event;
    if (altKey || !(target instanceof HTMLElement)) return;
    const row = target.closest('li');
    const step = { ArrowDown: 1, ArrowUp: -1 }[key];
    if (step && (row || target.id === 'switcher-button')) {
      const shown = this.#shown;
      this.focusOn(shown[shown.findIndex(({ channelId }) => channelId === row?.dataset.channelId) + step]?.channelId);
    } else if (row && (key === 'ArrowRight' || key === 'ArrowLeft')) {
      row.querySelector(key === (isRightToLeft ? 'ArrowLeft' : 'ArrowRight') ? 'button' : 'a')?.focus();
    } else {
      return;
    }
    event.preventDefault();
  }

  /** @param {MouseEvent} event a click, or the request for a context menu */
  #clicked(event) {
    const { target, type } = event;
    if (!(target instanceof Element)) return;
    const id = target.closest('.section')?.getAttribute('data-section') ?? '';
    const opener =
      type === 'click'
        ? target.closest('.menu-button')
        : target.closest('li, .channels-head')?.querySelector('.menu-button');
    if (opener instanceof HTMLElement) {
      const channel = this.#channels.get(opener.closest('li')?.dataset.channelId);
      event.preventDefault();
      withMenus((menus) =>
        channel ? menus.openConversationMenu(this, opener, channel) : menus.openSectionMenu(this, opener, id),
      );
    } else if (type === 'click' && target.closest('.fold-button')) {
      this.change(['fold', id, !this.arrangement.folded.has(id)]);
    }
  }
}
