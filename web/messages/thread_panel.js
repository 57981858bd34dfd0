// The panel of the thread that the address names, as in #general/123/thread. It holds the message box and the messages
// on their way, unless the user writes in the channel beside it.
// It opens at the reply that the address names, or else at what is new.
import { isAttended, onReturn } from '../lib/attendance.js';
import { icon, make, part, setText } from '../lib/dom.js';
import { setExcerpt } from '../markup/excerpt.js';
import { explain } from '../lib/format.js';
import { messageBox, replyInAddress, scrollUpFor, threadInAddress } from './message_rows.js';
import { messageExcerpt } from './excerpts.js';
import { Thread } from './thread.js';
import { ThreadReading } from './thread_reading.js';
import { TimelineBar } from './timeline_bar.js';
import { labelOf } from '../people/channel_names.js';
import { directory } from '../people/directory.js';
import { refusalOf } from '../policy/rules.js';
import { isInField, placeFocus } from '../lib/typing_focus.js';
import { Panel, isPhone, threadCovers } from '../lib/panel.js';
import { actions, followThread, markRead } from '../store/actions.js';
import { dropRepeat, replaceAddress } from '../lib/trail.js';
import { outage } from '../lib/outage.js';
import { WAITING } from '../lib/connection.js';
import { isKey } from '../lib/shortcuts.js';
import { tab } from '../store/state.js';
import { afterChange, watch } from '../store/effects.js';
import { overrides } from '../store/overrides.js';
import { showTopDay } from './top_day.js';
import { sentences, t, tn } from '../languages/translate.js';

/** @typedef {'link' | 'new' | 'top' | 'end'} Start `link`: the reply that the address names */

const BOTTOM_PX = 48; // distance that counts as the end
const UNREAD_OFFSET_PX = 80; // position of the first unread reply

/**
 * @param {object} attributes
 * @param {Node | string} content
 * @param {() => void} action
 * @returns {HTMLElement}
 */
function button(attributes, content, action) {
  const element = make('button', { type: 'button', ...attributes }, content);
  element.addEventListener('click', action);
  return element;
}

/** @returns {Start} */
const startInAddress = () => (replyInAddress() > 0 ? 'link' : 'new');

export class ThreadPanel {
  /** @type {Thread | null} */
  #thread = null;
  #client;
  #channels;
  #timeline;
  #composer;
  #attention;
  #isAtBottom = false;
  #height = 0; // of the scroller, at its last resize
  #isKept = false; // the thread is from the offline copy, which lacks its read mark
  #hasGap = false; // the timeline has restarted, so replies may be missing
  #reply = 0; // the one that the address names
  /** @type {Start | null} where the list is yet to be scrolled to */
  #start = null;
  /** @type {ThreadReading | null} without an account, threads have no marks */
  #reading = null;
  #person;
  #onSave;
  #follow = button({ class: 'text-button', id: 'thread-follow' }, '', () => this.#toggleFollow());
  #save = button(
    { class: 'icon-button', id: 'thread-save', 'aria-label': t('Save as Markdown'), title: t('Save as Markdown') },
    icon('file'),
    () => this.#saveThread(),
  );
  /** @type {HTMLInputElement} */
  #alsoInChannel = make('input', { type: 'checkbox', id: 'thread-also' });
  #alsoNote = make('small');
  #also = make(
    'label',
    { class: 'thread-also' },
    this.#alsoInChannel,
    make('span', {}, `${t('Also send to the channel')} `, this.#alsoNote),
  );
  #outbox = part('outbox');
  #count = make('span', { id: 'thread-count', role: 'status' });
  #channel = make('bdi', { id: 'thread-channel' }); // the panel may cover the channel's header
  #subject = make('bdi'); // the first message is often out of view
  #gone = make('p', { class: 'thread-note' }, t('The message that began this thread is no longer available.'));
  #earlier = button({ class: 'text-button thread-button' }, t('Show the first replies'), () => this.#restart('top'));
  #note = make('p', { class: 'thread-note', role: 'status' });
  #more = button({ class: 'text-button thread-button', 'data-repeats': '' }, '', () => this.#readMore());
  #content = make('div', { class: 'thread-content' });
  #scroller = make(
    'div',
    { class: 'thread-scroller', id: 'thread', tabindex: '0', role: 'group', 'aria-label': t('Messages of the thread') },
    this.#content,
  );
  #standIn = button({ class: 'compose-stand-in', id: 'thread-stand-in' }, t('Reply in this thread'), () =>
    this.#write(),
  );
  #box = make('div', { class: 'thread-box' }, this.#also);
  #outage = make('div', { class: 'banner thread-outage', role: 'status' });
  #panel = new Panel({
    name: 'thread',
    kind: 'thread',
    title: [`${t('Thread')} `, this.#channel],
    subtitle: make('p', {}, this.#count, this.#subject),
    actions: [this.#follow, this.#save],
    content: [this.#outage, this.#scroller, this.#box],
    onDismiss: () => this.#leave(),
  });

  #notice = new TimelineBar('thread-notice', this.#scroller, [t('Close'), () => this.#notice.show('')]);
  #unreadBar = new TimelineBar(
    'thread-unread-bar',
    this.#scroller,
    [t('Go to the first|unread message'), () => this.#restart('new')],
    [t('Mark as read'), () => this.#readAll()],
  );

  /**
   * @param {object} options
   * @param {import('../raftogram.js').Client} options.client
   * @param {import('../channels/channels.js').Channels} options.channels
   * @param {import('./timeline.js').Timeline} options.timeline
   * @param {import('../compose/composer.js').Composer} options.composer
   * @param {import('../attention/attention.js').Attention} options.attention
   * @param {import('../people/person.js').Person} options.person
   * @param {typeof import('../export/export.js').saveAsMarkdown} onSave
   */
  constructor({ client, channels, timeline, composer, attention, person }, onSave) {
    this.#onSave = onSave;
    this.#person = person;
    this.#attention = attention;
    timeline.threadRows = () => /** @type {any} */ (this.#thread?.rows ?? []);
    onReturn(() => this.#markRead());
    showTopDay(this.#scroller);
    const copyBanner = () => setText(this.#outage, part('banner').hidden ? '' : part('banner-text').textContent);
    new MutationObserver(copyBanner).observe(part('banner'), {
      attributeFilter: ['hidden'],
      childList: true,
      characterData: true,
      subtree: true,
    });
    copyBanner();
    this.#client = client;
    this.#channels = channels;
    this.#timeline = timeline;
    this.#composer = composer;
    timeline.addEventListener('change', () => this.follow());
    timeline.addEventListener('erased', (event) => this.#thread?.erase(/** @type {CustomEvent} */ (event).detail));
    timeline.addEventListener('redraw', () => this.#thread?.redraw());
    timeline.addEventListener('marks', () => {
      if (Number(this.#thread?.summary?.unread) > 0) this.#thread?.refresh();
    });
    timeline.addEventListener('messages', (event) => {
      const last = this.#thread?.rows.at(-1);
      this.#thread?.receive(/** @type {CustomEvent} */ (event).detail);
      if (this.#thread?.rows.at(-1) !== last) this.#reading?.mayMiss();
    });
    afterChange(
      () => [tab.isConnected, directory.version],
      () => this.follow(),
    );
    watch(
      () => actions.all('follow'),
      async (pending, before = []) => {
        if (pending.length < before.length) await this.#thread?.refresh();
        this.follow();
      },
      [],
    );
    // A link to the address that is open makes an event of its own, without URLs.
    window.addEventListener('hashchange', ({ newURL }) => {
      if (newURL || !threadInAddress()) return;
      this.#restart(startInAddress());
      if (messageBox.isBesideThread) this.#takeBox();
    });
    timeline.addEventListener('reply', () => this.#write());
    const observer = new ResizeObserver(() => {
      this.#height = this.#scroller.clientHeight;
      this.#stayAtBottom();
    });
    for (const element of [this.#content, this.#scroller]) observer.observe(element);
    this.#scroller.addEventListener(
      'scroll',
      () => {
        // When the message box changes its height, the browser scrolls and not the user.
        if (!this.#isAtBottom || this.#scroller.clientHeight === this.#height) this.#measure();
        this.#markRead();
      },
      { passive: true },
    );
    this.#scroller.addEventListener('keydown', (/** @type {KeyboardEvent} */ event) => this.#pressed(event));
    this.follow();
  }

  #saveThread() {
    const [{ channelId }, root] = [this.#timeline, this.#thread?.sequence];
    const title = this.#channel.textContent;
    if (channelId && root) this.#onSave({ client: this.#client, channelId, title, root });
  }

  /** @param {KeyboardEvent} event */
  #pressed(event) {
    // What is typed after a click in the thread is meant for the thread.
    const isTyped =
      /^(\S|Dead|Process)$/u.test(event.key) &&
      (isKey(event, 'v') || event.altKey || !(event.ctrlKey || event.metaKey));
    if (isTyped && messageBox.isBesideThread && !isInField(event.target)) this.#takeBox();
    if (event.defaultPrevented || event.key !== 'ArrowUp' || event.target !== this.#scroller || event.altKey) return;
    event.preventDefault();
    /** @type {HTMLElement | undefined} */ (this.#thread?.list.lastElementChild)?.focus();
  }

  /** Opens, draws or closes the thread, as the address and the timeline require. */
  follow() {
    const { isLive, isCurrent, isOverdue, isRestarting } = this.#timeline;
    // If the panel closed meanwhile, the rest of a sentence would be typed into the channel.
    if (isRestarting && threadInAddress() === this.#thread?.sequence) {
      this.#hasGap = true;
      return;
    }
    // The copy does not know where a thread's unread replies begin, so the address of a start waits for the cluster.
    const isAskedOffline =
      (this.#client.state !== 'open' || isOverdue) &&
      performance.getEntriesByType('navigation')[0]?.name !== window.location.href;
    const sequence = isLive && (isCurrent || outage.isOn || isAskedOffline || this.#thread) ? threadInAddress() : 0;
    if (sequence === (this.#thread?.sequence ?? 0)) {
      if (sequence > 0) this.#followOutage(sequence);
      if (sequence > 0 && replyInAddress() !== this.#reply) this.#restart(startInAddress());
      this.#draw();
      return;
    }
    if (this.#thread) this.#close();
    if (sequence > 0) this.#open(sequence);
  }

  /**
   * An outage makes a thread that is still loading come from the copy. Afterwards it is read again, unless the
   * timeline has confirmed it.
   * @param {number} sequence
   */
  #followOutage(sequence) {
    const isDue = this.#isKept ? !this.#needsCopy : this.#needsCopy && this.#start !== null;
    const thread = this.#thread;
    if (!(isDue || this.#hasGap) || !thread) return;
    if (this.#hasGap || !this.#isKept || this.#start || !this.#timeline.visit?.reaches(sequence)) {
      thread.close();
      this.#begin(sequence);
      return;
    }
    this.#isKept = false;
    thread.refresh();
  }

  get #needsCopy() {
    return this.#timeline.visit !== null && (outage.isOn || !this.#timeline.isCurrent);
  }

  /** @param {number} sequence */
  #begin(sequence) {
    this.#isKept = this.#needsCopy;
    this.#hasGap = false;
    this.#reading = this.#attention.isOn ? this.#readingOf(sequence) : null;
    this.#read(sequence, startInAddress());
  }

  #leave() {
    replaceAddress(`#${encodeURIComponent(this.#timeline.channelId ?? '')}`);
    this.follow();
    if (isPhone.matches) dropRepeat();
  }

  /** @param {number} sequence */
  #open(sequence) {
    this.#panel.open();
    this.#begin(sequence);
    this.#scroller.focus();
    this.#takeBox();
    this.#offerAlso(false);
  }

  #write() {
    if (messageBox.isBesideThread) this.#takeBox();
    this.#composer.focus();
  }

  #takeBox() {
    // Without an inbox nobody would learn of a reply that stays in its thread.
    const placing = () => (this.#attention.isOn ? { inThread: true, alsoInChannel: this.#alsoInChannel.checked } : {});
    const onLeave = () => (threadCovers() ? this.#leave() : this.#placeBox(true));
    this.#composer.enterThread({
      sequence: this.#thread?.sequence,
      host: this.#box,
      placing,
      onSent: () => this.#offerAlso(false),
      onLeave,
      onClose: () => this.#leave(),
    });
    this.#placeBox(false);
  }

  /** @param {boolean} isBeside whether the box is in the channel */
  #placeBox(isBeside) {
    messageBox.isBesideThread = isBeside;
    this.#standIn.dataset.draft = this.#composer.drafts?.previewOf(this.#thread?.sequence ?? 0) ?? '';
    if (isBeside) this.#box.append(this.#standIn);
    else this.#standIn.remove();
    (isBeside ? part('timeline') : this.#content).append(this.#outbox);
    this.#offerAlso();
    this.#timeline.scheduleSettle();
  }

  /** The channel's policy may leave only one kind of reply. */
  #offerAlso(isChosen = this.#alsoInChannel.checked && !this.#alsoInChannel.disabled) {
    const channel = this.#channels.get(this.#timeline.channelId);
    const [posting, replying] = /** @type {const} */ (['posting', 'replying']).map((rule) => refusalOf(channel, rule));
    this.#also.hidden = !this.#attention.isOn || !this.#composer.isAllowed || messageBox.isBesideThread;
    this.#alsoInChannel.disabled = Boolean(posting || replying);
    this.#alsoInChannel.checked = !posting && (Boolean(replying) || isChosen);
    setText(this.#alsoNote, posting || (replying && t('Here your replies always show in the channel.')));
  }

  /** @param {number} root */
  #readingOf(root) {
    const channelId = this.#timeline.channelId ?? '';
    return new ThreadReading({
      mark: (sequence) =>
        sequence > 0
          ? markRead({ channelId, rootSequence: root, sequence }).then(() => ({ sequence: String(sequence) }))
          : this.#isKept
            ? Promise.resolve({ sequence: '0' })
            : this.#client.call('MarkRead', { channelId, rootSequence: root, sequence }, { retry: true }),
      unreadFrom: overrides.markIn(channelId, root)?.sequence,
      me: this.#person.name,
      channelMark: () => this.#timeline.readUpTo,
      onStored: (sequence) => {
        overrides.readThread(channelId, root, sequence);
        this.#timeline.refreshThread(root, channelId);
        this.#thread?.refresh();
      },
    });
  }

  /**
   * @param {number} sequence
   * @param {Start} start
   */
  #read(sequence, start) {
    this.#reply = replyInAddress();
    this.#start = start;
    const seek = (/** @type {Thread} */ thread) => this.#seek(thread);
    this.#thread = new Thread({
      client: this.#client,
      timeline: this.#timeline,
      sequence,
      seek,
      onChange: () => this.#draw(),
    });
    this.#isAtBottom = false;
    for (const bar of [this.#notice, this.#unreadBar]) bar.show('');
    this.#content.replaceChildren(
      this.#gone,
      this.#earlier,
      this.#thread.list,
      this.#note,
      this.#more,
      this.#timeline.asides.threadList,
    );
    if (!messageBox.isBesideThread) this.#content.append(this.#outbox);
    this.#timeline.scheduleSettle();
    this.#draw();
  }

  /**
   * A thread that the user has neither read nor follows opens at its top, and one without anything new at its end.
   * @param {Thread} thread
   * @returns {Promise<import('./thread.js').Sought | null>}
   */
  async #seek(thread) {
    const reading = this.#reading;
    await reading?.loaded;
    const { summary } = thread;
    if (thread !== this.#thread || this.#start === 'top') return null;
    if (this.#start === 'link') return { after: this.#reply - 1 };
    if (!reading || !summary || (!summary.isFollowed && reading.upTo === 0)) {
      this.#start = 'top';
      return null;
    }
    if (Number(summary.unread) > 0) return { after: reading.upTo, matches: (message) => reading.isUnread(message) };
    this.#start = 'end';
    return { after: Number(summary.lastSequence) - 1 };
  }

  /** @param {Start} start */
  #restart(start) {
    if (!this.#thread) return;
    this.#thread.close();
    this.#scroller.focus(); // the button goes
    this.#read(this.#thread.sequence, start);
  }

  /**
   * Draws the line "New", and scrolls to the start.
   * @param {Thread} thread has listed its first page
   */
  #place(thread) {
    const [start, reading, scroller] = [this.#start, this.#reading, this.#scroller];
    this.#start = null;
    reading?.mayMiss();
    const isTracked = reading && (thread.isFollowed || reading.upTo > 0);
    const unread =
      isTracked && !(this.#isKept && start === 'end')
        ? thread.rows.find(({ message }) => reading.isUnread(message))
        : undefined;
    if (unread && start === 'new') reading?.passTo(unread.sequence - 1);
    if (unread && !this.#isKept && thread.listedAfter <= (reading?.upTo ?? 0)) thread.divideAt(unread);
    if (start === 'link') {
      const linked = thread.rows.find(({ sequence }) => sequence >= this.#reply);
      if (linked?.sequence === this.#reply) linked.element.classList.add('is-marked');
      else this.#notice.show(t('That reply is not available. It may have been deleted.'));
      scroller.scrollTop = linked ? linked.element.offsetTop - scroller.clientHeight / 3 : scroller.scrollHeight;
      if (linked && unread) scroller.scrollTop -= scrollUpFor(unread.element, linked.element, scroller);
    } else if (start === 'top') {
      scroller.scrollTop = 0;
    } else {
      scroller.scrollTop = unread ? unread.element.offsetTop - UNREAD_OFFSET_PX : scroller.scrollHeight;
    }
  }

  #toggleFollow() {
    const thread = this.#thread;
    if (!thread) return;
    const failure = thread.isFollowed
      ? t('You are still following the thread.')
      : t('You are not following the thread yet.');
    this.#attention.attempt(failure, () =>
      followThread(this.#timeline.channelId ?? '', thread.sequence, !thread.isFollowed),
    );
  }

  /** A reply is read once it was on the screen of an attended tab. */
  #markRead() {
    const thread = this.#thread;
    if (!thread || !this.#reading || this.#start || this.#hasGap) return;
    const { scrollTop, clientHeight } = this.#scroller;
    const { rows, listedAfter, summary } = thread;
    const endOf = (/** @type {HTMLElement} */ element) => element.offsetTop + element.offsetHeight;
    const inChannel = rows.filter(({ message }) => !message.isThreadOnly && this.#reading?.isUnread(message));
    const isHeld = this.#reading.look({
      rows,
      listedAfter,
      top: rows.find(({ element }) => endOf(element) > scrollTop)?.sequence ?? Infinity,
      // Whoever leaves while an answer grows is notified of its end.
      seen:
        rows.findLast(
          ({ message, element }) =>
            message.threadSequence &&
            !(message.isStreaming && element.querySelector('.stream')) &&
            endOf(element) <= scrollTop + clientHeight,
        )?.sequence ?? 0,
      summary,
      isWatched: isAttended() && clientHeight > 0,
    });
    const seen = inChannel.map(({ sequence }) => sequence).filter((sequence) => sequence <= (this.#reading?.upTo ?? 0));
    if (seen.length > 0) this.#channels.sawReplies(this.#timeline.channelId, seen);
    const unread = Number(summary?.unread ?? 0);
    this.#unreadBar.show(
      !isHeld ? '' : unread > 0 ? tn('{count} unread reply', '{count} unread replies', unread) : t('Unread replies'),
    );
  }

  #readAll() {
    this.#reading?.readTo(
      Math.max(Number(this.#thread?.summary?.lastSequence ?? 0), this.#thread?.rows.at(-1)?.sequence ?? 0),
    );
    this.#markRead();
  }

  #readMore() {
    this.#isAtBottom = false;
    this.#scroller.focus();
    this.#thread?.readMore();
  }

  #close() {
    const hadFocus = this.#panel.element.contains(document.activeElement);
    const first = part('messages').querySelector(`[data-sequence="${this.#thread?.sequence}"]`);
    this.#thread?.close();
    this.#thread = null;
    this.#reading = null;
    this.#panel.close();
    messageBox.isBesideThread = false;
    this.#standIn.remove();
    part('timeline').append(this.#outbox);
    this.#content.replaceChildren();
    this.#timeline.scheduleSettle(); // it takes its asides back
    setText(this.#channel, '');
    setExcerpt(this.#subject, []);
    this.#composer.leaveThread();
    if (hadFocus) placeFocus(first instanceof HTMLElement ? first : part('timeline'));
  }

  #draw() {
    const thread = this.#thread;
    if (!thread) return;
    thread.update();
    const { state, count, summary } = thread;
    const hasEarlier = thread.listedAfter > 0;
    const isWhole = state === 'live' && !hasEarlier;
    const total = isWhole ? count : Math.max(count, Number(summary?.replyCount ?? 0));
    const counted =
      isWhole || total > count
        ? tn('{count} reply', '{count} replies', total)
        : tn('{count}+ replies', '{count}+ replies', count);
    setText(this.#count, count > 0 ? counted : isWhole ? t('No replies yet') : '');
    const { channelId } = this.#timeline;
    setText(
      this.#channel,
      labelOf({ name: this.#channels.nameOf(channelId), isPrivate: this.#channels.isPrivate(channelId) }),
    );
    const [first] = thread.rows;
    const title = thread.hasFirst && this.#timeline.rows.titleOf(first.sequence);
    const runs = thread.hasFirst ? messageExcerpt(first.transcript.viewOf(first.message)) : [];
    setExcerpt(this.#subject, title ? [{ text: title }] : runs);
    this.#lookForBots(thread);
    setText(
      this.#note,
      state === 'loading'
        ? tab.isConnected
          ? t('Loading…')
          : WAITING
        : state === 'failed'
          ? sentences(t('The replies could not be loaded.'), explain(/** @type {any} */ (thread.error)))
          : this.#isKept
            ? t('Not up to date')
            : '',
    );
    setText(this.#more, state === 'failed' ? t('Retry') : t('Show later replies'));
    this.#gone.hidden = thread.hasFirst || state === 'loading' || state === 'failed';
    this.#earlier.hidden = !hasEarlier;
    this.#more.hidden = state === 'loading' || state === 'live';
    this.#scroller.setAttribute('aria-busy', String(state === 'loading'));
    this.#follow.hidden = !this.#attention.isOn;
    this.#offerAlso();
    setText(this.#follow, thread.isFollowed ? t('Unfollow') : t('Follow'));
    this.#follow.title = thread.isFollowed
      ? t('Stop getting new replies in your inbox')
      : t('Get new replies in your inbox');
    if (this.#start && (state === 'live' || state === 'partial')) this.#place(thread);
    if (this.#isAtBottom) this.#stayAtBottom();
    else this.#measure();
    this.#markRead();
  }

  /** @param {Thread} thread A bot may show its status above the message box. */
  #lookForBots({ rows, sequence }) {
    const { isDirect, memberIds } = this.#channels.get(this.#timeline.channelId) ?? {};
    const ids = isDirect
      ? memberIds
      : rows.flatMap(({ message }) => [
          ...(message.isFromHook ? [] : [message.authorId]),
          ...(message.mentioned?.userIds ?? []),
        ]);
    if ([...new Set(ids)].some((id) => directory.appearance(id).isBot))
      this.#timeline.dispatchEvent(new CustomEvent('botthread', { detail: { root: sequence, box: this.#box } }));
  }

  #measure() {
    const { scrollHeight, scrollTop, clientHeight } = this.#scroller;
    this.#isAtBottom = this.#thread?.state === 'live' && scrollHeight - scrollTop - clientHeight < BOTTOM_PX;
  }

  /** Sending a reply also leads to the end. */
  #stayAtBottom() {
    const isSending = this.#content.querySelector('#outbox .is-sending') !== null;
    if (isSending) this.#reading?.mayMiss();
    if (this.#thread && (this.#isAtBottom || isSending)) this.#scroller.scrollTop = this.#scroller.scrollHeight;
  }
}
