// How the messages of one view of a channel read now: with their edits, reactions, quotes and numbers of replies.
// The view passes in every live message, and reads its pages through this class.
import { History } from './history.js';
import { withPending } from './pending_changes.js';
import { Story, isPlain } from '../lib/story.js';
import { sleep } from '../client/timing.js';

/** @typedef {import('../raftogram.js').StoredMessage} StoredMessage */
/**
 * @typedef {object} View
 * @property {StoredMessage} message with its current text
 * @property {StoredMessage[]} versions the original and its edits, as far as they still exist; empty if that is only one
 * @property {boolean} isEdited
 * @property {number} editedUnixMs 0 if the edit is not known
 * @property {number} rewrittenAt the sequence of the edit that has destroyed the earlier versions, or 0
 * @property {number} [version] the sequence of its latest edit, or else its own
 * @property {string} editorId who wrote the current text, if not the author
 * @property {boolean} isDeleted
 * @property {Array<{text: string, people: Array<{authorId: string, senderId?: string, sequence: number}>}>} reactions
 * @property {{count: number, hasMore: boolean, authorIds: string[], lastUnixMs: number, unread?: number}} replies
 * @property {import('./pending_changes.js').Pending} [pending] what the user has changed and is not stored yet
 */
/** @typedef {import('../raftogram.js').Methods['GetThreads'][1]['threads'][number]} Summary */
/** @typedef {{view?: View, isGone: boolean}} Quote neither is set while the message loads */

const QUOTES_MAX = 500; // quoted messages that are not shown themselves
const THREADS_MAX = 1000; // summaries that are due, or kept without being shown
const COUNT_PAUSE_MS = 150; // replies are counted when scrolling rests
export const SCAN_CALLS_MAX = 20; // each scans up to 50,000 messages

export class Transcript {
  channelId;
  history;
  /** Earlier messages were trimmed or purged, or are not visible to the user. */
  firstKept = 1;
  #shown;
  #onChange;
  #story = new Story();
  #isWhole = false; // every message after the shown ones has passed through the story
  #reads = 0;
  #moves = 0;
  /** @type {Map<number, StoredMessage | null | undefined>} undefined while it loads, null if it is gone */
  #quotes = new Map();
  /** @type {Set<number>} */
  #changed = new Set();
  /** @type {Set<number>} messages whose replies are yet to be counted */
  #uncounted = new Set();
  /** @type {Set<number>} messages for which the scan did not reach the end of the channel */
  #partlyCounted = new Set();
  /** @type {Set<number>} messages that were edited live, and are yet to be read again */
  #edited = new Set();
  #countTimer = 0;
  #isCounting = false;
  /** @type {Map<number, Summary>} by root: the cluster counts the replies in threads, and the story counts plain ones */
  #threads = new Map();
  /** @type {Set<number>} */
  #dueThreads = new Set();
  #isSumming = false;

  /**
   * @param {object} options
   * @param {import('../raftogram.js').Client} options.client
   * @param {string} options.channelId
   * @param {() => Array<{sequence: number, message: StoredMessage}>} options.shown
   * @param {() => void} options.onChange takeChanged() has something
   * @param {import('../offline/visit.js').Visit | null} [options.visit]
   */
  constructor({ client, channelId, shown, onChange, visit }) {
    this.channelId = channelId;
    this.history = new History(client, channelId, visit);
    this.#shown = shown;
    this.#onChange = onChange;
  }

  close() {
    this.history.close();
  }

  /** @param {StoredMessage[]} messages in any order, also repeated */
  take(messages) {
    const changed = new Set();
    for (const message of messages) this.#story.take(message, changed);
    if (changed.size === 0) return;
    // Filtered, since a hidden tab may not draw for hours.
    for (const sequence of this.#needed()) if (changed.has(sequence)) this.#changed.add(sequence);
    this.#trimStory();
    this.#onChange();
  }

  /** @param {StoredMessage[]} messages live ones */
  takeLive(messages) {
    for (const { kind, targetSequence, isStreamEnd } of messages)
      if (kind === 'EDIT' && !isStreamEnd) this.#edited.add(Number(targetSequence));
    if (this.#edited.size > QUOTES_MAX) {
      const needed = this.#needed();
      for (const sequence of this.#edited) if (!needed.has(sequence)) this.#edited.delete(sequence);
    }
    this.take(messages);
  }

  /** @param {StoredMessage[]} messages live ones, whose threads are counted again */
  receive(messages) {
    this.takeLive(messages);
    const roots = messages.filter(isPlain).map(({ threadSequence }) => Number(threadSequence));
    this.refreshThreads(messages.some(({ kind }) => kind === 'DELETE') ? [...roots, ...this.#threads.keys()] : roots);
  }

  /** @param {StoredMessage[]} messages that were read again as deleted. An erasure sends no DELETE for most. */
  erase(messages) {
    const news = messages.filter((message) => !this.isDeleted({ ...message, isDeleted: false }));
    this.take(news.map(({ sequence }) => /** @type {StoredMessage} */ ({ kind: 'DELETE', targetSequence: sequence })));
  }

  /** After read marks have moved, perhaps on another device. */
  refreshUnread() {
    this.refreshThreads(
      [...this.#threads].filter(([, { isFollowed, unread }]) => isFollowed && Number(unread) > 0).map(([root]) => root),
    );
  }

  /** @param {number} root */
  threadOf(root) {
    return this.#threads.get(root);
  }

  /**
   * One call at a time, however busy the threads are.
   * @param {number[]} roots
   */
  async refreshThreads(roots) {
    for (const root of roots) if (root > 0 && this.#dueThreads.size < THREADS_MAX) this.#dueThreads.add(root);
    if (this.#isSumming) return;
    this.#isSumming = true;
    while (this.#dueThreads.size > 0) {
      const due = [...this.#dueThreads];
      this.#dueThreads.clear();
      await this.#readThreads(due);
      await sleep(COUNT_PAUSE_MS);
    }
    this.#isSumming = false;
  }

  /** @param {number[]} roots */
  async #readThreads(roots) {
    const threads = roots.length > 0 && (await this.history.threads(roots).catch(() => null)); // opening a thread shows the error
    if (threads) this.takeThreads(roots, threads);
  }

  /**
   * @param {number[]} roots
   * @param {Summary[]} threads of those of them that have one
   */
  takeThreads(roots, threads) {
    if (this.#threads.size > THREADS_MAX) {
      const needed = this.#needed();
      for (const root of this.#threads.keys()) if (!needed.has(root)) this.#threads.delete(root);
    }
    for (const root of roots) if (this.#threads.delete(root)) this.#changed.add(root);
    for (const thread of threads) {
      this.#threads.set(Number(thread.rootSequence), thread);
      this.#changed.add(Number(thread.rootSequence));
    }
    if (this.#changed.size > 0) this.#onChange();
  }

  /** The messages that read differently since the last call. */
  takeChanged() {
    this.#trimStory();
    const changed = this.#changed;
    this.#changed = new Set();
    return changed;
  }

  /** @param {number} firstKept */
  trimTo(firstKept) {
    if (!(firstKept > this.firstKept)) return;
    for (const sequence of this.#needed()) if (sequence < firstKept) this.#changed.add(sequence);
    for (const sequence of this.#quotes.keys()) if (sequence < firstKept) this.#quotes.delete(sequence);
    this.firstKept = firstKept;
    this.#onChange();
  }

  /**
   * @param {StoredMessage} message
   * @returns {View}
   */
  viewOf(message) {
    if (this.#edited.delete(Number(message.sequence))) this.#readAgain(Number(message.sequence));
    const view = withPending(this.#story.of(message), this.channelId);
    const { replies } = view;
    const thread = this.#threads.get(Number(message.sequence));
    replies.hasMore ||= this.#partlyCounted.has(Number(message.sequence)) && (!thread || replies.count > 0);
    if (!thread) return view;
    replies.count += Number(thread.replyCount);
    replies.authorIds = [...new Set([...thread.authorIds, ...replies.authorIds])].slice(0, 3);
    replies.lastUnixMs = Math.max(replies.lastUnixMs, Number(thread.lastUnixMs));
    replies.unread = thread.isFollowed ? Number(thread.unread) : 0;
    return view;
  }

  /** @param {StoredMessage} message */
  isDeleted(message) {
    return this.#story.isDeleted(message);
  }

  /**
   * Any message of the channel. One that is not known is loaded, and then reported as changed.
   * @param {number} sequence
   * @returns {Quote}
   */
  quoteOf(sequence) {
    if (sequence < this.firstKept) return { isGone: true };
    const deleted = /** @type {StoredMessage} */ ({ sequence: String(sequence) }); // its row may be gone
    if (this.isDeleted(deleted)) return { view: this.viewOf(deleted), isGone: false };
    const shown = this.#shown().find((row) => row.sequence === sequence)?.message;
    if (!shown && !this.#quotes.has(sequence)) this.#loadQuote(sequence);
    const message = shown ?? this.#quotes.get(sequence);
    return message ? { view: this.viewOf(message), isGone: false } : { isGone: message === null };
  }

  /**
   * The messages on both sides of a sequence, which replace all that are shown.
   * @param {number} sequence
   * @param {{before: number, after: number}} rows `after` is 0 at the end of the channel
   */
  around(sequence, rows) {
    this.#moves += 1;
    const move = this.#moves;
    return this.reading(async () => {
      const [older, newer] = await Promise.all([
        this.#before(sequence, rows.before),
        rows.after > 0 ? this.#after(sequence - 1, rows.after) : { messages: [], hasMore: false },
      ]);
      if (move === this.#moves) this.#isWhole = !newer.hasMore;
      return [...older.messages, ...newer.messages].filter((message) => Number(message.sequence) >= this.firstKept);
    });
  }

  /**
   * @param {number} sequence
   * @param {number} rows
   */
  before(sequence, rows) {
    return this.reading(async () => (await this.#before(sequence, rows)).messages);
  }

  /**
   * @param {number} sequence
   * @param {number} rows
   */
  after(sequence, rows) {
    return this.reading(async () => (await this.#after(sequence, rows)).messages);
  }

  /** @param {number} sequence */
  async message(sequence) {
    const [message] = await this.reading(async () =>
      [await this.history.message(sequence)].filter((found) => found !== null),
    );
    return message ?? null;
  }

  /**
   * @param {number} sequence
   * @param {number} rows
   */
  async #before(sequence, rows) {
    const page = await this.history.before(sequence, rows);
    if (!page.hasMore) this.trimTo(Number(page.messages[0]?.sequence ?? sequence));
    return page;
  }

  /**
   * @param {number} sequence
   * @param {number} rows
   */
  async #after(sequence, rows) {
    const page = await this.history.after(sequence, rows);
    const first = Number(page.messages[0]?.sequence);
    if (first > sequence + 1) this.trimTo(first);
    return page;
  }

  /**
   * Completes a page with what came after it.
   * @param {() => Promise<StoredMessage[]>} read
   */
  async reading(read) {
    this.#reads += 1;
    try {
      const messages = await read();
      this.take(messages);
      const roots = messages
        .filter((message) => isPlain(message) && !message.threadSequence)
        .map(({ sequence }) => Number(sequence));
      const isWhole = this.#isWhole;
      await Promise.all([this.#readThreads(roots), isWhole || this.#readRelated(messages)]);
      if (isWhole) return messages;
      for (const message of messages.filter(isPlain)) this.#uncounted.add(Number(message.sequence));
      this.#countSoon();
      return messages;
    } finally {
      this.#reads -= 1;
    }
  }

  /** @param {StoredMessage[]} messages */
  async #readRelated(messages) {
    const targets = messages
      .filter((message) => isPlain(message) && !message.isDeleted)
      .map(({ sequence }) => sequence);
    for await (const related of this.history.related(targets)) this.take(related);
  }

  /**
   * Its edits may precede the shown messages, so they are always read.
   * @param {number} sequence
   */
  async #loadQuote(sequence) {
    if (this.#quotes.size >= QUOTES_MAX) this.#quotes.clear();
    this.#quotes.set(sequence, undefined);
    try {
      const message = await this.history.message(sequence);
      if (message) await this.#readRelated([message]);
      if (!this.#quotes.has(sequence)) return;
      this.#quotes.set(sequence, message);
      this.#changed.add(sequence);
      this.#onChange();
    } catch {
      // The quote stays a link without text, and following it shows the error.
    }
  }

  /**
   * An edit does not say whether it has destroyed the earlier texts. Only its message does.
   * @param {number} sequence
   */
  async #readAgain(sequence) {
    const message = await this.history.message(sequence).catch(() => null);
    if (message?.isRewritten) this.take([message]);
  }

  /** What the story forgets is read again with its message. A page that is being read relies on it. */
  #trimStory() {
    if (this.#reads === 0 && this.#story.trim(() => this.#needed())) this.#isWhole = false;
  }

  /** The messages that are shown or quoted. */
  #needed() {
    const shown = this.#shown().flatMap(({ sequence, message }) => [sequence, Number(message.targetSequence ?? 0)]);
    return new Set([...shown, ...this.#quotes.keys()]);
  }

  #countSoon() {
    clearTimeout(this.#countTimer);
    this.#countTimer = setTimeout(() => this.#countReplies(), COUNT_PAUSE_MS);
  }

  /** One scan at a time, for all shown messages together. */
  async #countReplies() {
    if (this.#isCounting) return;
    const shown = this.#shown().map(({ sequence }) => sequence);
    const targets = shown.filter((sequence) => this.#uncounted.has(sequence));
    this.#uncounted.clear();
    if (targets.length === 0) return;
    this.#isCounting = true;
    let step = { scanned: 0, hasMore: true };
    try {
      for (let calls = 0; step.hasMore && calls < SCAN_CALLS_MAX; calls += 1) {
        const { messages, ...next } = await this.history.replies(targets, step.scanned);
        this.take(messages);
        step = next;
      }
    } catch {
      // The counts are shown as lower limits. Opening a thread shows the error.
    }
    const isPartly = (/** @type {number} */ sequence) =>
      targets.includes(sequence) ? step.hasMore : this.#partlyCounted.has(sequence);
    this.#partlyCounted = new Set(shown.filter(isPartly));
    for (const sequence of this.#partlyCounted) this.#changed.add(sequence);
    this.#isCounting = false;
    this.#onChange();
    this.#countSoon();
  }
}
