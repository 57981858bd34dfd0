// The messages of the open channel: a window of at most WINDOW_MAX messages, from a history of any
// length. Edits, deletions and reactions are messages too; they are not shown, but change others.
// Scrolling near an edge reads the next page. Live messages are added while the window reaches the end of
// the channel; otherwise they are only counted. Failed reads are reported at the edge where the messages
// are missing, and repeated on request.
import { Status } from '../raftogram.js';
import { Asides } from './asides.js';
import { isGuest } from '../guests/guests.js';
import { isPrivateId } from '../people/channel_names.js';
import { isAttended, onReturn } from '../lib/attendance.js';
import { byId, make, perFrame, setText } from '../lib/dom.js';
import { dayNumber, explain } from '../lib/format.js';
import { movedTo } from '../make_private/moves.js';
import { MessageRows, placeOf, scrollUpFor, messageBox, threadInAddress } from './message_rows.js';
import { excerptText } from '../markup/excerpt.js';
import { messageExcerpt } from './excerpts.js';
import { arrange } from './message_view.js';
import { nameText } from '../people/names.js';
import { viewerClosed } from '../files/attachments.js';
import { onDemand } from '../lib/on_demand.js';
import { outage } from '../lib/outage.js';
import { continues, entriesOf, firstOf, lastOf, leadsTo } from '../offline/tail.js';
import { Reading } from './reading.js';
import { authorOf, hasRow, isPlain, staysInThread } from '../lib/story.js';
import { TimelineBar } from './timeline_bar.js';
import { Transcript } from './transcript.js';
import { placeFocus } from '../lib/typing_focus.js';
import { threadCovers } from '../lib/panel.js';
import { isEqual, watch } from '../store/effects.js';
import { place as open, tab } from '../store/state.js';
import { redirect } from '../lib/trail.js';
import { isProvisional } from '../people/new_directs.js';
import { showTopDay } from './top_day.js';
import { sentences, t, tn } from '../languages/translate.js';

const withReceipts = onDemand(() => import('./receipts.js'), { isOptional: true });

const PAGE = 50;
const STEP = 20; // messages read at once while one scrolls: they are laid out in one frame
const WINDOW_MAX = 300;
const NEAR_PX = 800; // distance to an edge at which the next page is read
const BOTTOM_PX = 48; // distance that counts as the end
const UNREAD_OFFSET_PX = 120; // position of the first unread message
const SAVE_MS = 250;
const ANNOUNCED_MAX = 5;
const ANNOUNCED_MS = 1000;
// By the reason for which the cluster refuses a channel. Another attempt would change nothing.
const ABSENCES = {
  CHANNEL_NOT_FOUND: t('There is no such channel. The link may be wrong, or the channel was deleted.'),
  CHANNEL_DELETED: t('This channel was deleted.'),
  REMOVED_FROM_CHANNEL: t('You are no longer a member of this conversation.'),
};
const NO_PERMISSION = t('You do not have permission to read this channel.');
const OVERDUE_MS = 3000;
const EARLY_MAX = 1000; // live messages that wait for the opening

// Events: `messages`, with the live ones as its detail; `change`, when a message may read differently or the channel
// has closed; `redraw`, when the user's permissions have changed; `marks`, when read marks may have moved; `thread`, with
// {channelId, root}, when the user has read or followed one; `erased`, with messages that were read again as deleted; `botthread`, with
// {root, box}, when the open thread involves a bot.
export class Timeline extends EventTarget {
  rows; // creates and fills them, also for a thread
  retentionText = ''; // how long the open channel keeps messages
  threadRows = () => []; // those of the open thread
  asides = new Asides(byId('messages'));
  asidesOf = /** @type {() => import('./asides.js').Aside[]} */ (() => []); // of the open channel
  visit = /** @type {import('../offline/visit.js').Visit | null} */ (null); // the open channel's part of the offline copy
  #copy;
  #isRestart = false;
  #kept = null; // {tail, target, spot, isReloaded, isOverdue} while the rows are from the copy, and not confirmed
  #early = null; // the live messages since the subscription began, until the visit is current
  #client;
  #memory;
  #onRead;
  #onMarked;
  #onEnded;
  #onMoved; // (oldId, newId): the channel was made private
  #person;
  #people;
  #marks;
  #visibleFrom;
  #channelOf;
  #region = byId('timeline');
  #list = byId('messages');
  #edge = byId('timeline-edge');
  #error = byId('timeline-error');
  #jump = byId('jump-button');
  #announcer = byId('announcer');
  #notice = new TimelineBar('timeline-notice', this.#region, [t('Close'), () => this.#notice.show('')]);
  #unreadBar = new TimelineBar('unread-bar', this.#region, [t('Go to the first|unread message'), () => this.toUnread()], [t('Mark as read'), () => this.#readAll()]);
  #missingBar = new TimelineBar('missing-bar', this.#region);
  #scrolls = 0; // by the user
  #moves = 0; // counts the windows: responses for an earlier one are discarded
  #subscription = null;
  #transcript = null;
  #reading = null;
  #receipts = null; // in a channel that shares its read marks
  #items = []; // the rows that are shown
  #range = { first: 1, last: 0 }; // the sequences of the window, with those that are not shown
  #marked = 0; // the message that a link has led to
  #linked = 0; // the same, until the channel has opened
  #latest = 0; // the channel's last sequence, as far as known
  #divided; // the row below the line "New"
  #keptDivider = 0; // its sequence before a reload: a line elsewhere would move the messages
  #today = 0; // the day from which the dividers are named
  #isReloaded = performance.getEntriesByType('navigation')[0]?.type === 'reload'; // until a channel has opened
  #firstChannelId; // in the address when the page loaded
  #hasBegun = false; // the channel's end and the read mark are known
  #isReady = false;
  #isAtBottom = true;
  #hasAsideBelow = false; // one has arrived since the user was at the end
  #settledHeight = 0;
  #settledTop = 0; // where the region was scrolled to when it was last looked at
  #anchor = null; // {element, offset, width}: the first row in view at that time
  #isLoading = { older: false, newer: false };
  #hasFailed = { older: false, newer: false }; // until the user asks for another attempt
  #again = null; // that attempt
  #saveTimer = null;

  // allows(right): whether the user has it in the open channel. visibleFrom(): the first sequence that they
  // may read there.
  constructor({ client, copy, memory, person, people, marks, allows, visibleFrom, channelOf, firstChannelId, onRead, onMarked, onDelivered, onEnded, onMoved }) {
    super();
    this.#copy = copy;
    this.#onMoved = onMoved;
    this.#firstChannelId = firstChannelId;
    this.rows = new MessageRows({ memory, person, allows, channelOf });
    this.#marks = marks;
    this.#visibleFrom = visibleFrom;
    this.#channelOf = channelOf;
    this.#person = person;
    this.#people = people;
    this.#client = client;
    this.#memory = memory;
    this.#onRead = onRead;
    this.#onMarked = onMarked;
    this.#onEnded = onEnded;
    this.onDelivered = onDelivered;
    const settle = perFrame(() => this.#settle());
    this.scheduleSettle = settle;
    this.#region.addEventListener('scroll', () => this.#scrolled(), { passive: true });
    for (const type of ['wheel', 'pointerdown', 'keydown']) this.#region.addEventListener(type, () => { this.#scrolls += 1; }, { passive: true });
    new ResizeObserver(settle).observe(this.#region);
    new ResizeObserver(settle).observe(byId('outbox'));
    // A name that arrives may wrap a row. A long text that is unfolded must stay in view.
    new ResizeObserver(() => {
      if (this.#isAtBottom && this.#distanceToBottom >= 1 && this.#distanceToBottom < this.#region.clientHeight) settle();
    }).observe(byId('messages'));
    new MutationObserver(settle).observe(byId('conversation'), { attributeFilter: ['inert'] });
    this.#jump.addEventListener('click', () => this.showLatest());
    byId('timeline-retry').addEventListener('click', () => {
      this.#region.focus(); // the button goes
      this.retry();
    });
    document.addEventListener('visibilitychange', settle);
    onReturn(settle);
    showTopDay(this.#region, byId('timeline-stale'));
    outage.addEventListener('change', settle);
    window.addEventListener('pagehide', () => this.#savePlace());
    window.addEventListener('storage', settle); // another tab may have read further
    watch(() => [channelOf(open.channelId), tab.polls], settle);
    watch(() => [channelOf(open.channelId)?.marks?.read, tab.inboxChanges], perFrame(() => this.#followMarks()));
  }

  get #channelId() { return /** @type {any} */ (open.channelId); }

  get isCovered() { return byId('conversation').inert || this.#region.inert; }

  get channelId() { return this.#channelId; }

  get latest() { return this.#latest; }

  get isMissing() { return open.isMissing; }

  // Whether the `messages` event reports everything after `latest`.
  get isLive() { return this.#hasBegun; }

  get isCurrent() { return this.#hasBegun && !this.#kept; }

  // The cluster is late in confirming the kept rows. In a tunnel, the connection still seems open.
  get isOverdue() { return this.#kept?.isOverdue === true; }

  // The channel opens anew, because its rows cannot be continued.
  get isRestarting() { return this.#isRestart && !this.#hasBegun; }

  get firstKept() { return this.#transcript?.firstKept ?? 1; }

  get readUpTo() { return this.#memory.markIn(this.#channelId); }

  get hasUnread() { return this.#reading?.hasDivider ?? false; }

  // `sequence`: of the message to begin with, as a link names it.
  open(channelId, sequence = 0, isRestart = false) {
    this.close(isRestart);
    open.channelId = channelId;
    if (isProvisional(channelId)) {
      this.#edge.textContent = t('This conversation has not started yet. You can already write.');
      return;
    }
    this.#linked = sequence;
    this.#edge.textContent = t('Loading…');
    this.#region.setAttribute('aria-busy', 'true');
    this.#people.show(channelId);
    const visit = this.#copy.visit(channelId, (tail, deleted) => this.#reread(tail, deleted));
    this.visit = visit;
    this.#early = visit && [];
    if (!isRestart) visit?.kept.then((tail) => { if (tail && isOpen() && !this.#hasBegun) this.#beginKept(tail); });
    this.scheduleSettle();
    let wasLive = false;
    const transcript = new Transcript({ client: this.#client, channelId, visit, shown: () => this.#items, onChange: this.scheduleSettle });
    const isOpen = () => this.#transcript === transcript;
    this.#transcript = transcript;
    this.#reading = new Reading({
      channelId, memory: this.#memory, person: this.#person, channelOf: this.#channelOf, onRead: this.#onRead, onMarked: this.#onMarked,
    });
    const counting = this.#marks.rowIn(channelId); // another device may have read further
    const options = { liveOnly: true, encoding: 'text', presence: true, userId: this.#person.name };
    this.#subscription = this.#client.subscribe(channelId, options, {
      onPresence: (presence) => { if (isOpen()) this.#people.changed(presence); },
      onSignal: (signal) => { if (isOpen()) this.#people.signalled(signal); },
      onReads: (reads) => { if (isOpen()) this.#receipts?.moved(reads); },
      onMessages: (messages) => { if (isOpen()) this.#arrived(messages); },
      onState: async (state, subscription) => {
        if (state !== 'live' || !isOpen()) return;
        this.#receipts = null; // marks may have moved in the meantime
        this.scheduleSettle();
        if (visit) {
          if (!wasLive) this.#catchUp(visit, Number(subscription.lastSequence), counting);
          wasLive = true;
          return;
        }
        this.#latest = Math.max(this.#latest, Number(subscription.lastSequence));
        const counted = await counting;
        if (isOpen() && !this.#hasBegun) this.#begin(counted);
      },
      onEnd: (error) => {
        if (!isOpen() || error.reason === 'CLUSTER_CHANGED') return; // the page starts again
        if (error.reason === 'CURSOR_TRIMMED') {
          this.open(channelId, 0, true); // what comes next is not kept any more
          return;
        }
        if (movedTo(error)) {
          this.#onMoved(channelId, movedTo(error));
          return;
        }
        // A guest's permission is their membership.
        const reason = error.reason === 'FORBIDDEN' && isGuest() ? 'REMOVED_FROM_CHANNEL' : error.reason;
        const isMissing = Object.hasOwn(ABSENCES, reason);
        const isDenied = !isMissing && error.code === Status.PERMISSION_DENIED;
        const linked = this.#linked;
        if (isMissing || isDenied) this.#empty(channelId);
        open.isMissing = isDenied ? isPrivateId(channelId) : isMissing; // a holder of `manage` may be no member
        this.#fail('newer', error, () => this.open(channelId, linked), isMissing ? ABSENCES[reason] : isDenied ? NO_PERMISSION : '');
        this.#onEnded(isMissing || isDenied);
      },
    });
  }

  close(isRestart = false) {
    this.#isRestart = isRestart;
    if (this.#channelId !== null) this.#savePlace();
    this.#subscription?.close();
    this.#transcript?.close();
    this.visit?.close();
    this.visit = null;
    this.#kept = null;
    byId('timeline-stale').hidden = true;
    this.#subscription = null;
    this.#transcript = null;
    this.#reading = null;
    this.#receipts = null;
    open.channelId = null;
    open.isMissing = false;
    this.#latest = 0;
    this.#marked = 0;
    this.#keptDivider = 0;
    this.#hasAsideBelow = false;
    this.#people.show(null);
    this.#hasBegun = false;
    this.#isAtBottom = true;
    this.#leaveWindow();
    this.#clear();
    this.#placeAsides();
    this.#edge.textContent = '';
    this.#region.setAttribute('aria-busy', 'false');
    this.#jump.hidden = true;
    this.#unreadBar.show('');
    this.#missingBar.show('');
    this.dispatchEvent(new Event('change'));
  }

  // Takes the text of private channels off the screen that the user can no longer read.
  lose(isLost) {
    this.rows.forgetErased(isLost);
    const channelId = this.#channelId;
    if (channelId === null || !isLost(channelId)) return;
    this.#empty(channelId);
    open.isMissing = true;
    this.#again = () => this.open(channelId);
    this.#edge.textContent = t('You are not a member of this conversation, or it was deleted.');
  }

  #empty(channelId) {
    this.close();
    open.channelId = channelId;
    this.#announcer.replaceChildren();
  }

  // After a change of what the user may do.
  redraw() {
    this.keepingPlace(() => this.#items.forEach((item) => this.rows.fill(item)));
    this.dispatchEvent(new Event('redraw'));
    this.scheduleSettle();
  }

  // After the user has sent a message. A reply in a thread leaves the channel where it is.
  toEnd() { if (!messageBox.thread) this.showLatest(); }

  async showLatest() {
    if (this.#hasBegun && !(this.#isReady && this.#reachesEnd)) {
      const reading = this.#reading;
      if (await this.#load(null)) reading.skip();
    } else {
      this.#isAtBottom = true;
      this.#reading?.skip();
    }
    this.scheduleSettle();
  }

  toUnread() {
    this.#keptDivider = 0;
    const sequence = this.#hasBegun ? this.#reading.divide(this.#latest) : 0;
    if (sequence > 0) this.#load({ sequence, offset: UNREAD_OFFSET_PX, isUnread: true, takesFocus: true });
  }

  async toTime(timeUnixMs) {
    if (!this.#hasBegun) return;
    try {
      const sequence = await this.#transcript.history.firstFrom(timeUnixMs);
      const isShown = await this.#load(sequence > 0 ? { sequence, offset: 0, takesFocus: true } : null);
      if (isShown && sequence === 0) this.#notice.show(t('There are no messages from that day on.'));
    } catch (error) {
      this.#notice.show(sentences(t('That day could not be found.'), explain(error)));
    }
  }

  async markUnread(row) {
    this.#keptDivider = 0;
    const counting = this.#reading.markUnread(row, this.#latest);
    this.scheduleSettle();
    await counting.catch((error) => this.#notice.show(sentences(t('The unread messages could not be counted.'), explain(error))));
  }

  #readAll() {
    this.#reading.readTo(this.#latest);
    this.scheduleSettle();
  }

  // Repeats the read that failed last.
  retry() {
    const again = this.#again;
    this.#forgive();
    again?.();
  }

  // How any message reads now. It is loaded if necessary. Returns a Quote of transcript.js.
  quoteOf(sequence) { return this.#hasBegun ? this.#transcript.quoteOf(sequence) : { isGone: false }; }

  // After the user has read or followed it.
  refreshThread(root, channelId = this.#channelId ?? '') {
    if (channelId === this.#channelId) this.#transcript?.refreshThreads([root]);
    this.dispatchEvent(new CustomEvent('thread', { detail: { channelId, root } }));
  }

  // The newest message that the user can edit: {sequence, text, hasFiles, version}. In a thread, one of its replies.
  get lastOwn() {
    const { thread } = messageBox;
    const item = (thread ? this.threadRows() : this.#items).findLast((row) => isPlain(row.message) && this.rows.isByUser(row) &&
      !row.message.interaction && !row.transcript.isDeleted(row.message) && row.sequence !== thread);
    if (!item || !(thread || this.#reachesEnd)) return null;
    const { message: { text = '', files, linkPreviews }, version } = item.transcript.viewOf(item.message);
    return { sequence: item.sequence, text, hasFiles: files?.length > 0, version, linkPreviews };
  }

  // After a change of the user's name: another person is here, and has other messages. whileClosed() is called
  // once the previous one's place is stored.
  personChanged(whileClosed) {
    const [channelId, linked] = [this.#channelId, this.#hasBegun ? 0 : this.#linked];
    this.rows.forgetErased(() => true);
    this.close();
    whileClosed();
    if (channelId !== null) this.open(channelId, linked);
  }

  // Moves the focus from the whole region to the lowest message in view.
  focusMessage() {
    const index = this.#indexAt(this.#region.scrollTop + this.#region.clientHeight);
    this.#items[Math.min(index, this.#items.length - 1)]?.element.focus({ preventScroll: true });
  }

  // Shows a message: scrolls to it, or loads the messages around it.
  goTo(sequence) {
    if (threadInAddress() && this.#hasBegun) return;
    if (this.#kept && sequence > this.#latest) {
      Object.assign(this.#kept, { target: this.#linkTarget(sequence), spot: this.#spot });
      return;
    }
    const item = this.#isReady && this.#items.find((other) => other.sequence === sequence);
    if (item) {
      this.#reading.mayMiss();
      item.element.scrollIntoView({ block: 'center' });
      this.#isAtBottom = false;
      this.#mark(item);
      this.#scrolled();
    } else if (this.#hasBegun) {
      this.#load(this.#linkTarget(sequence));
    } else {
      this.#linked = sequence;
    }
  }

  #linkTarget(sequence) { return { sequence, offset: this.#region.clientHeight / 3, isLink: true }; }

  #mark(item) {
    this.#marked = item.sequence;
    for (const other of this.#items) other.element.classList.toggle('is-marked', other === item);
    if (!threadInAddress()) placeFocus(item.element);
  }

  get #reachesEnd() { return this.#range.last >= this.#latest; }

  // ---- reading ----------------------------------------------------------------------------------

  // Opens at the message that a link names, the first unread message, the place where one was, or the end. A reload
  // stays at its place.
  #begin(counted) { return this.#load(this.#firstTarget(counted)); }

  #firstTarget(counted) {
    this.#hasBegun = true;
    const unread = this.#reading.begin(counted, this.#latest, this.#isReloaded && this.#channelId === this.#firstChannelId);
    const place = this.#memory.unreadMarkIn(this.#channelId) ? undefined : this.#memory.placeIn(this.#channelId);
    const hasNews = unread > 0 && (counted?.unread > 0 || place?.latest < this.#latest) && !this.#isReloaded;
    const isPlaceKnown = place?.sequence >= 1 && place.sequence <= this.#latest && !hasNews;
    if (this.#isReloaded && isPlaceKnown) this.#keptDivider = place.divider ?? 0;
    this.#isReloaded = false;
    if (this.#linked > 0) return this.#linkTarget(this.#linked);
    return isPlaceKnown ? place : this.#unreadTarget(unread);
  }

  #unreadTarget(sequence) { return sequence > 0 ? { sequence, offset: UNREAD_OFFSET_PX, isUnread: true } : null; }

  // Opens with what the copy has. A target beyond that waits for the cluster.
  #beginKept(tail) {
    this.visit.opening = tail;
    this.#latest = lastOf(tail);
    const isReloaded = this.#isReloaded;
    const target = this.#firstTarget(this.#channelOf(this.#channelId)?.marks);
    const isKept = !target || (leadsTo(tail, target.sequence) && target.sequence <= this.#latest);
    const kept = { tail, isReloaded, target: isKept ? null : target, isOverdue: false };
    this.#kept = kept;
    setTimeout(() => {
      kept.isOverdue = true;
      if (this.#kept === kept) this.scheduleSettle();
    }, OVERDUE_MS);
    if (isKept) this.#drawKept(target && { ...target, isSought: true });
    this.scheduleSettle();
  }

  async #drawKept(target) {
    const kept = this.#kept;
    kept.spot = '';
    if (await this.#load(target)) kept.spot = this.#spot;
  }

  // Changes when the user scrolls or jumps.
  get #spot() { return `${this.#moves} ${this.#scrolls}`; }

  // `start`: the subscription brings what follows it.
  async #catchUp(visit, start, counting) {
    const [tail, counted] = await Promise.all([visit.current(start), counting.then((row) => row ?? this.#marks.rowIn(visit.channelId))]);
    if (this.visit !== visit) return;
    const [kept, early] = [this.#kept, this.#early];
    const isContinued = !kept || (tail && continues(tail, kept.tail));
    if (!isContinued || early.length > EARLY_MAX) {
      if (tail) await viewerClosed(); // its photos are those of the kept rows
      if (this.visit === visit) this.open(visit.channelId, kept?.spot && kept.spot !== this.#spot ? 0 : this.#linked, true);
      return;
    }
    this.#kept = null;
    this.#early = null;
    visit.opening = tail;
    if (!kept) this.#latest = tail ? lastOf(tail) : start;
    const loading = kept ? this.#confirm(kept, tail, counted) : this.#begin(counted);
    this.#arrived(early);
    await loading;
    visit.opening = null;
  }

  // Brings the kept rows up to date where they are. Unless the user has moved, the view goes to what is new.
  #confirm(kept, tail, counted) {
    const [isUnmoved, hasNews] = [!kept.spot || kept.spot === this.#spot, lastOf(tail) > this.#latest];
    this.#reread(tail, entriesOf(tail).filter(({ isDeleted }) => isDeleted));
    this.#transcript.takeThreads([], tail.summaries.threads.filter((thread) => !isEqual(thread, this.#transcript.threadOf(Number(thread.rootSequence)))));
    const unread = this.#unreadTarget(this.#reading.resume(counted, lastOf(tail)));
    const hadDivider = this.#divided !== undefined;
    this.#arrived(entriesOf(tail));
    const staysInPlace = this.#linked > 0 || kept.target?.isLink || (kept.isReloaded && this.#memory.placeIn(this.#channelId));
    const goesToUnread = kept.target?.isUnread || (!staysInPlace && (unread ? hasNews || !hadDivider : hadDivider && !this.#reading.hasDivider));
    this.#region.setAttribute('aria-busy', String(!this.#isReady));
    this.scheduleSettle();
    if (!isUnmoved || !(goesToUnread || kept.target)) return null;
    return this.#load(goesToUnread ? unread : kept.target);
  }

  #reread(tail, deleted) {
    this.#transcript.erase(deleted);
    if (!tail.base.hasMore) this.#transcript.trimTo(firstOf(tail));
    this.dispatchEvent(new CustomEvent('erased', { detail: deleted }));
  }

  // The tail and the subscription may overlap.
  #arrived(messages) {
    if (this.#early) {
      if (this.#kept) this.#transcript.take(messages.filter(({ kind }) => kind === 'DELETE'));
      if (this.#early.length <= EARLY_MAX) this.#early.push(...messages);
      return;
    }
    const news = messages.filter(({ sequence }) => Number(sequence) > this.#latest);
    if (news.length === 0) return;
    this.visit?.receive(news);
    this.#receive(news);
  }

  // Says what is not current, and what is missing.
  #showStaleness() {
    const kept = this.#kept;
    if (kept && kept.spot === undefined && outage.isOn) this.#drawKept(null);
    byId('timeline-stale').hidden = !kept || !this.#isReady;
    byId('timeline-stale').classList.toggle('is-brief', this.#client.state === 'open');
    if (kept) this.#region.setAttribute('aria-busy', String(!outage.isOn));
    if (!this.#isReady && this.#error.hidden && this.#items.length === 0) setText(this.#edge, outage.isOn ? t('These messages are not kept on this device. They will load when the connection is back.') : t('Loading…'));
    const isWaiting = this.#items.length > 0 && (!this.#isReady || this.#isLoading.newer || (kept?.target?.isLink && !threadInAddress()));
    this.#missingBar.show(isWaiting && outage.isOn ? t('Some messages are not kept on this device. They will load when the connection is back.') : '');
  }

  // Replaces the window. `target`: {sequence, offset, isLink, isUnread, isSought, takesFocus}, or null for the end.
  // Resolves to whether it did.
  async #load(target) {
    const hadWindow = this.#range.last > 0;
    const move = this.#leaveWindow();
    const sequence = Math.min(target?.sequence ?? Infinity, this.#latest + 1);
    const latest = this.#latest;
    this.#region.setAttribute('aria-busy', 'true');
    if (outage.isOn) this.scheduleSettle();
    let messages;
    try {
      messages = await this.#transcript.around(sequence, sequence > latest ? { before: PAGE, after: 0 } : { before: PAGE / 2, after: PAGE / 2 });
      if (this.#moves !== move) return false;
      const isFurther = target?.isUnread && !target.isSought && Number(messages.at(-1)?.sequence) < latest && !this.#reading.hasUnreadIn(messages, this.#transcript);
      const unread = isFurther ? await this.#reading.seek(this.#transcript, latest) : 0;
      if (unread > 0) return this.#moves === move && this.#load({ ...target, sequence: unread, isSought: true });
    } catch (error) {
      if (this.#moves !== move) return false;
      this.#isReady = hadWindow;
      this.#isAtBottom = false;
      this.#fail(hadWindow ? 'newer' : 'older', error, () => (target ? this.#load(target) : this.showLatest()));
      this.#region.scrollTop = this.#region.scrollHeight; // place of the reason
      return false;
    }
    if (this.#moves !== move) return false;
    const reply = target?.isLink && messages.find((message) => Number(message.sequence) === sequence && staysInThread(message) && isPlain(message));
    if (reply && !threadInAddress()) {
      redirect(placeOf(this.#channelId, reply));
      return this.#load(this.#linkTarget(Number(reply.threadSequence)));
    }
    this.onDelivered(messages);
    this.#clear(Number(messages[0]?.sequence ?? latest + 1));
    if (messages.length === 0) this.#transcript.trimTo(latest + 1);
    this.#append(messages);
    this.#divide();
    this.#isReady = true;
    this.#placeAsides();
    if (target) this.#reading.mayMiss();
    this.#place(target);
    this.#region.setAttribute('aria-busy', String(this.#kept !== null));
    this.scheduleSettle();
    return true;
  }

  #place(target) {
    const item = target && ((target.isUnread && this.#divided) || this.#items.find((other) => other.sequence >= target.sequence));
    this.#region.scrollTop = this.#region.scrollHeight;
    if (item) this.#region.scrollTop += this.#offsetOf(item.element) - target.offset;
    if (item && target.isLink && this.#divided) this.#region.scrollTop -= scrollUpFor(this.#divided.element, item.element, this.#region);
    this.#settledTop = this.#region.scrollTop;
    this.#isAtBottom = !target || (this.#distanceToBottom < BOTTOM_PX && this.#reachesEnd);
    if (target?.takesFocus) placeFocus(item?.element);
    if (!target?.isLink) return;
    if (item?.sequence === target.sequence) this.#mark(item);
    else if (threadInAddress() !== target.sequence) this.#notice.show(t('That message is not available. It may have been deleted.')); // a thread says so itself
  }

  // Ends the reads for the window. Returns the number of the next one.
  #leaveWindow() {
    this.#isReady = false;
    this.#isLoading = { older: false, newer: false };
    this.#forgive();
    this.#notice.show('');
    this.#moves += 1;
    return this.#moves;
  }

  // `side`: 'older' or 'newer'.
  async #loadMore(side) {
    if (this.#isLoading[side] || this.#hasFailed[side]) return;
    this.#isLoading[side] = true;
    const move = this.#moves;
    const latest = this.#latest;
    const { first, last } = this.#range;
    const messages = await (side === 'older' ? this.#transcript.before(first, STEP) : this.#transcript.after(last, STEP))
      .catch((error) => { if (this.#moves === move) this.#fail(side, error, this.scheduleSettle); });
    if (this.#moves !== move) return;
    this.#isLoading[side] = false;
    if (!messages) return;
    if (side === 'newer' && messages.length === 0) this.#transcript.trimTo(latest + 1); // a purge has removed them all
    this.keepingPlace(() => {
      this.#dropTrimmed();
      if (side === 'older') this.#prepend(messages);
      else this.#append(messages);
    });
    this.scheduleSettle();
  }

  // Says it at the upper edge or below the messages. Only `again`, for which there is a button, tries
  // once more. `absence`: the text for a channel that is not there for the user, which has no button.
  #fail(where, error, again, absence = '') {
    this.#hasFailed[where] = true;
    this.#again = again;
    this.keepingPlace(() => {
      if (where === 'older') this.#list.before(this.#error);
      else this.#list.after(this.#error);
      this.#error.hidden = false;
      this.#error.classList.toggle('is-absence', absence !== '');
      byId('timeline-retry').hidden = absence !== '';
      setText(byId('timeline-error-text'), absence || sentences(t('The messages could not be loaded.'), explain(error)));
      this.#edge.textContent = '';
    });
    this.#region.setAttribute('aria-busy', 'false');
    this.scheduleSettle();
  }

  #forgive() {
    this.#hasFailed = { older: false, newer: false };
    this.#again = null;
    this.#error.hidden = true;
    setText(byId('timeline-error-text'), '');
  }

  #receive(messages) {
    this.onDelivered(messages);
    // What shrinks, as the outbox does, pulls the region up. Once it has grown again, that would look like scrolling.
    if (this.#isAtBottom && this.#distanceToBottom < 1) this.#settledTop = this.#region.scrollTop;
    const wasAtEnd = this.#isReady && this.#reachesEnd;
    this.#latest = Math.max(this.#latest, Number(messages.at(-1).sequence));
    const written = messages.filter(isPlain);
    for (const authorId of new Set(written.filter(({ isFromHook, isImported }) => !isFromHook && !isImported).map((message) => message.authorId))) this.#people.spoke(authorId);
    this.#transcript.receive(messages);
    if (written.some(hasRow)) this.#reading.mayMiss();
    if (wasAtEnd && (this.#isAtBottom || this.#items.length + written.length <= WINDOW_MAX)) {
      this.#append(messages);
      if (this.#isAtBottom) this.#announce(messages.filter((message) => (message.isStreamEnd ? !message.isThreadOnly || threadInAddress()
        : isPlain(message) && !message.isStreaming && (hasRow(message) || Number(message.threadSequence) === threadInAddress()))));
    }
    this.dispatchEvent(new CustomEvent('messages', { detail: messages }));
    this.scheduleSettle();
  }

  #announce(messages) {
    for (const message of messages.filter(({ isImported }) => !isImported).slice(-ANNOUNCED_MAX)) {
      this.#say(make('bdi', {}, nameText(authorOf(message))), ': ', make('bdi', {}, excerptText(messageExcerpt({ message }, Infinity))));
    }
  }

  #say(...words) {
    const line = make('p', {}, ...words);
    this.#announcer.append(line);
    setTimeout(() => line.remove(), ANNOUNCED_MS); // a screen reader has it by then
  }

  // ---- the window -------------------------------------------------------------------------------

  // Leaves an empty window before `first`.
  #clear(first = 1) {
    this.#items = [];
    this.#divided = undefined;
    this.#anchor = null;
    this.#range = { first, last: first - 1 };
    this.#list.replaceChildren();
  }

  #arrange(index) {
    const item = this.#items[index];
    if (!item) return;
    arrange(item.element, item.message, this.#items[index - 1]?.message, { isUnreadStart: item === this.#divided });
    if (this.asides.has(item.element.previousElementSibling)) item.element.classList.remove('is-continued');
  }

  #placeAsides() {
    const asides = this.#isReady ? this.asidesOf() : [];
    if (asides.length === 0 && this.asides.isEmpty) return;
    this.keepingPlace(() => {
      const isChanged = this.asides.place(asides, { rows: this.#items, hasFirst: this.#range.first <= this.firstKept, hasLast: this.#reachesEnd });
      if (isChanged) this.#items.forEach((_, i) => this.#arrange(i));
    });
    const fresh = this.asides.takeNew(asides);
    for (const { words } of fresh.slice(-ANNOUNCED_MAX)) this.#say(words);
    this.#hasAsideBelow ||= fresh.some(({ element }) => element.parentElement !== this.asides.threadList);
  }

  // Moves the line "New", and renames the days after midnight.
  #divide() {
    const before = this.#divided;
    const isNewDay = this.#today !== dayNumber(new Date());
    this.#divided = this.#keptDivider > 0 ? this.#items.find(({ sequence }) => sequence === this.#keptDivider)
      : this.#reading.dividedRow({ rows: this.#items, first: this.#range.first, firstKept: this.firstKept });
    this.#today = dayNumber(new Date());
    if (before === this.#divided && !isNewDay) return;
    this.keepingPlace(() => this.#items.forEach((item, i) => {
      if (isNewDay || item === before || item === this.#divided) this.#arrange(i);
    }));
  }

  #withRows(messages) { return messages.filter((message) => hasRow(message) && this.rows.isShown(message, this.#transcript)); }

  // Inserts rows before the one at `index`.
  #insert(index, messages) {
    const items = messages.map((message) => this.rows.create(message, this.#transcript));
    if (items.length === 0) return;
    this.#items.splice(index, 0, ...items);
    for (const item of items) {
      this.rows.fill(item);
      item.element.classList.toggle('is-marked', item.sequence === this.#marked);
    }
    this.#list[index === 0 ? 'prepend' : 'append'](...items.map(({ element }) => element));
    for (let i = index; i <= index + items.length; i += 1) this.#arrange(i);
  }

  #remove(index, count) {
    for (const { element } of this.#items.splice(index, count)) {
      if (element.contains(document.activeElement)) this.#region.focus({ preventScroll: true });
      element.remove();
    }
    this.#arrange(index);
  }

  // Only messages that follow the window are added: a late or repeated answer changes nothing.
  #append(messages) {
    const start = messages.findIndex(({ sequence }) => Number(sequence) === this.#range.last + 1);
    if (start < 0) return;
    const fresh = this.#withRows(messages.slice(start));
    const excess = this.#items.length + fresh.length - WINDOW_MAX;
    if (excess > 0) this.#remove(0, excess);
    this.#insert(this.#items.length, fresh.slice(-WINDOW_MAX));
    this.#range = { first: excess > 0 ? this.#items[0].sequence : this.#range.first, last: Number(messages.at(-1).sequence) };
  }

  #prepend(messages) {
    if (Number(messages.at(-1)?.sequence) !== this.#range.first - 1) return;
    this.#range.first = Number(messages[0].sequence);
    this.#insert(0, this.#withRows(messages));
    if (this.#items.length <= WINDOW_MAX) return;
    this.#remove(WINDOW_MAX, Infinity);
    this.#range.last = this.#items.at(-1).sequence;
  }

  #dropTrimmed() {
    const first = this.firstKept;
    if (this.#range.first >= first) return;
    const gone = this.#items.filter(({ sequence }) => sequence < first);
    for (const item of gone) this.rows.discard(item);
    this.#remove(0, gone.length);
    this.#range = { first, last: Math.max(this.#range.last, first - 1) };
  }

  // Draws the edits, deletions and reactions since the last frame, and removes what the channel no longer has.
  #update() {
    this.#transcript.trimTo(this.#channelOf(this.#channelId)?.firstSequence ?? 1); // by retention or a purge
    const changed = this.#transcript.takeChanged();
    if (changed.size === 0 && this.#range.first >= this.firstKept) return;
    this.keepingPlace(() => {
      this.#dropTrimmed();
      this.rows.update(this.#items, changed);
      this.rows.dropDeleted(this.#items, (index) => this.#remove(index, 1));
    });
  }

  // Replies are also read in the channel, from the inbox, and on other devices.
  #followMarks() {
    this.#transcript?.refreshUnread();
    this.dispatchEvent(new Event('marks'));
  }

  // ---- the place --------------------------------------------------------------------------------

  get #distanceToBottom() {
    return this.#region.scrollHeight - this.#region.scrollTop - this.#region.clientHeight;
  }

  // The index of the first item that ends below `y`, in the region's own coordinates.
  #indexAt(y) {
    let low = 0;
    let high = this.#items.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      const { element } = this.#items[middle];
      if (element.offsetTop + element.offsetHeight > y) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  // Where an element stands below the upper edge of the region, with its fractions: rounded ones
  // would add up to a drift.
  #offsetOf(element) {
    return element.getBoundingClientRect().top - this.#region.getBoundingClientRect().top;
  }

  // Makes a change of the rows without moving the first one in view that stays.
  keepingPlace(change) {
    const top = this.#indexAt(this.#region.scrollTop);
    const item = this.#items.find((other, i) => i >= top && this.rows.isShown(other.message, other.transcript));
    const before = item ? this.#offsetOf(item.element) : 0;
    change();
    if (item?.element.isConnected) this.#region.scrollTop += this.#offsetOf(item.element) - before;
  }

  // Another width, as beside a panel, wraps the texts differently.
  #keepPlaceOnResize() {
    const { element, offset, width } = this.#anchor ?? {};
    if (element?.isConnected && width !== this.#region.clientWidth && !this.#isAtBottom) {
      this.#region.scrollTop += this.#offsetOf(element) - offset;
    }
  }

  // Who is at the end stays there until he scrolls up: the event may come after more messages, and before the
  // page has followed them.
  #scrolled() {
    if (!this.#isReady) return;
    const { scrollTop, clientHeight } = this.#region;
    // The browser itself scrolls up when the message box shrinks, and a note may have taken that space since.
    const slack = clientHeight === this.#settledHeight ? 1 : window.innerHeight - this.#settledHeight;
    const isUp = scrollTop < this.#settledTop - slack && this.#distanceToBottom >= 1;
    if (!this.#isAtBottom || isUp) this.#isAtBottom = this.#reachesEnd && this.#distanceToBottom < BOTTOM_PX;
    this.scheduleSettle();
  }

  // After any change: stays at the end, reads the next page, marks visible messages as read, stores
  // the position.
  #settle() {
    this.#keepPlaceOnResize();
    if (this.#transcript) this.#update();
    if (this.#transcript) this.#showStaleness();
    this.dispatchEvent(new Event('change'));
    if (!this.#isReady) return;
    this.#divide();
    this.#placeAsides();
    if (this.#channelOf(this.#channelId)?.sharesReads) withReceipts((module) => this.#showReceipts(module));
    this.#isAtBottom ||= this.#reachesEnd && this.#region.clientHeight > 0 && this.#distanceToBottom < 1; // rows may have gone
    this.#jump.hidden = this.#isAtBottom && this.#reachesEnd;
    this.#hasAsideBelow &&= !this.#jump.hidden;
    if (this.#edge.textContent !== this.#edgeText()) this.keepingPlace(() => setText(this.#edge, this.#edgeText()));
    if (this.#isAtBottom) this.#region.scrollTop = this.#region.scrollHeight;
    this.#markRead();
    this.#settledTop = this.#region.scrollTop;
    this.#settledHeight = this.#region.clientHeight;
    const { element } = this.#items[this.#indexAt(this.#settledTop)] ?? {};
    this.#anchor = element && { element, offset: this.#offsetOf(element), width: this.#region.clientWidth };
    if (this.#region.scrollTop < NEAR_PX && this.#range.first > this.firstKept) this.#loadMore('older');
    if (this.#distanceToBottom < NEAR_PX && !this.#reachesEnd) this.#loadMore('newer');
    this.#saveTimer ??= setTimeout(() => this.#savePlace(), SAVE_MS);
  }

  #showReceipts({ Receipts }) {
    if (!this.#isReady) return;
    this.#receipts ??= new Receipts({ client: this.#client, channelId: this.#channelId, readerId: this.#person.name, onChange: this.scheduleSettle });
    this.keepingPlace(() => this.#receipts.show(this.#items));
  }

  #edgeText() {
    if (this.#hasFailed.older) return '';
    if (this.#range.first > this.firstKept) return outage.isOn ? t('Earlier messages are not kept on this device. They will load when the connection is back.') : t('Loading earlier messages…');
    const from = this.#visibleFrom();
    if (from > 1 && from >= this.firstKept) return t('Messages from before you joined are not visible to you.');
    if (this.#items.length === 0 && !this.#reachesEnd) return t('Loading…');
    if (this.firstKept > 1) return sentences(t('Earlier messages are no longer kept.'), this.retentionText);
    if (this.#items.length === 0) return t('No message yet.');
    return this.#channelOf(this.#channelId)?.isDirect ? t('This is where the conversation begins.') : t('This is where the channel begins.');
  }

  // A message is read once it was on the screen of an attended tab.
  #markRead() {
    const { scrollTop, clientHeight } = this.#region;
    const last = this.#items.at(-1);
    // An answer that still grows is not read yet, so whoever leaves is notified of its end.
    const growing = last?.message.isStreaming && last.element.querySelector('.stream') && last;
    const next = this.#items[this.#isAtBottom ? this.#items.length : this.#indexAt(scrollTop + clientHeight)] ?? growing;
    const isBelowThread = threadCovers() && threadInAddress() > 0; // also before its panel has loaded
    const { isHeld, unread, below } = this.#reading.look({
      rows: this.#items,
      top: this.#indexAt(scrollTop),
      seen: next ? next.sequence - 1 : this.#range.last,
      first: this.#range.first,
      firstKept: this.firstKept,
      reachesEnd: this.#reachesEnd,
      isWatched: isAttended() && clientHeight > 0 && !this.isCovered && !isBelowThread,
    });
    setText(byId('jump-text'), this.#hasAsideBelow ? t('New private answer') : below > 0 ? tn('{count} new message', '{count} new messages', below) : t('Latest messages'));
    this.#unreadBar.show(!isHeld ? '' : unread > 0 ? tn('{count} unread message', '{count} unread messages', unread) : t('Unread messages'));
  }

  #savePlace() {
    clearTimeout(this.#saveTimer);
    this.#saveTimer = null;
    if (!this.#isReady || this.#channelId === null) return;
    const item = this.#items[this.#indexAt(this.#region.scrollTop)];
    const place = this.#isAtBottom || !item ? undefined
      : { sequence: item.sequence, offset: this.#offsetOf(item.element), latest: this.#latest, divider: this.#divided?.sequence };
    this.#memory.setPlaceIn(this.#channelId, place);
  }
}
