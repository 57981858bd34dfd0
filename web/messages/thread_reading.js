// How far the user has read the open thread. As in a channel, the mark follows what is on the screen, and stays behind
// unread replies that went by unseen: the inbox takes everything before the mark for read.
import { authorOf } from '../lib/story.js';

/** @typedef {import('./message_rows.js').Row} Row */
/** @typedef {import('./transcript.js').Summary} Summary */
/**
 * @typedef {object} Screen
 * @property {Row[]} rows the list
 * @property {number} listedAfter earlier replies are not in the list
 * @property {number} top the first sequence in view
 * @property {number} seen the last reply that is in view to its end; 0: none
 * @property {Summary | undefined} summary
 * @property {boolean} isWatched the user can be assumed to look at it
 */

export class ThreadReading {
  /** Resolves once the cluster has said how far the user had read. */
  loaded;
  #mark;
  #me;
  #channelMark;
  #upTo = 0;
  #stored = 0; // as far as it was sent
  #due = 0;
  #isStoring = false;
  #mayHaveMissed = true;
  #onStored;

  /**
   * @param {object} options
   * @param {(sequence: number) => Promise<{sequence: string}>} options.mark calls MarkRead for the thread
   * @param {string} options.me
   * @param {() => number} options.channelMark a reply that is also in the channel may have been read there
   * @param {(sequence: number) => void} options.onStored
   * @param {number} [options.unreadFrom] replies from here on are unread again
   */
  constructor({ mark, me, channelMark, onStored, unreadFrom = Infinity }) {
    this.#mark = mark;
    this.#me = me;
    this.#channelMark = channelMark;
    this.#onStored = onStored;
    // No method reads a thread's mark. MarkRead returns it, and a mark only grows.
    this.loaded = mark(0).then(
      ({ sequence }) => {
        this.#upTo = Math.min(Number(sequence), unreadFrom - 1);
        this.#stored = this.#upTo;
      },
      () => {},
    ); // then all replies count as unread
  }

  get upTo() {
    return this.#upTo;
  }

  /**
   * By the cluster's rule for `unread`.
   * @param {Row['message']} message
   */
  isUnread(message) {
    const sequence = Number(message.sequence);
    return (
      sequence > this.#upTo &&
      Boolean(message.threadSequence) &&
      !message.isImported &&
      !message.isDeleted &&
      authorOf(message) !== this.#me &&
      (Boolean(message.isThreadOnly) || sequence > this.#channelMark())
    );
  }

  /**
   * The caller has found that nothing up to here is unread.
   * @param {number} sequence
   */
  passTo(sequence) {
    this.#upTo = Math.max(this.#upTo, sequence);
  }

  /** Replies have arrived, or the list has jumped. */
  mayMiss() {
    this.#mayHaveMissed = true;
  }

  /**
   * Marks what is on the screen as read, unless unread replies lie above it. Returns whether they do.
   * @param {Screen} screen
   */
  look({ rows, listedAfter, top, seen, summary, isWatched }) {
    if (summary && Number(summary.unread) === 0) this.passTo(Number(summary.lastSequence)); // perhaps on another device
    const unread = rows.filter(({ message }) => this.isUnread(message));
    const isBeforeList =
      listedAfter > this.#upTo &&
      Number(summary?.unread) > unread.filter(({ sequence }) => sequence <= Number(summary?.lastSequence)).length;
    // A thread that is not followed has no count, but may mention the user.
    const missed = unread.filter(
      ({ sequence, element }) => sequence < top && (summary?.isFollowed || element.classList.contains('is-mention')),
    );
    const isAbove = isBeforeList || missed.length > 0;
    if (!isWatched || !isAbove) this.#mayHaveMissed = !isWatched;
    const isHeld = this.#mayHaveMissed && isAbove;
    if (isWatched && !isHeld) this.readTo(seen);
    return isHeld;
  }

  /**
   * One call at a time.
   * @param {number} sequence
   */
  async readTo(sequence) {
    this.passTo(sequence);
    this.#due = Math.max(this.#due, sequence);
    if (this.#isStoring) return;
    this.#isStoring = true;
    while (this.#due > this.#stored) {
      this.#stored = this.#due;
      await this.#mark(this.#due).catch(() => {}); // the next mark covers this one
      this.#onStored(this.#stored);
    }
    this.#isStoring = false;
  }
}
