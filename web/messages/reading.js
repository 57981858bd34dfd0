// How far the user has read the open channel. The read mark follows what is on the screen. It stays behind unread
// messages that went by unseen, and behind a message that the user has marked as unread.
// The cluster's mark only grows, so "Mark as unread" is a second mark: see store/overrides.js.
import { hasRow, isKnownTo, isPlain } from '../lib/story.js';

/** @typedef {import('./message_rows.js').Row} Row */
/** @typedef {import('../store/overrides.js').Mark} Mark */
/**
 * @typedef {object} Screen
 * @property {Row[]} rows the window of the timeline
 * @property {number} top the index of the first row in view
 * @property {number} seen the last sequence in view
 * @property {number} first the sequence with which the window begins
 * @property {number} firstKept
 * @property {boolean} reachesEnd
 * @property {boolean} isWatched the user can be assumed to look at it
 */

const BACKLOG_MAX = 1000; // somebody who has never read a channel with more unread messages starts at its end
const MARKED_COUNT_MAX = 1000; // messages that "Mark as unread" counts

export class Reading {
  #channelId;
  #memory;
  #person;
  #channelOf;
  #onRead;
  #onMarked;
  /** @type {{read: number, last: number, unread: number} | undefined} when the channel was opened */
  #counted;
  #upTo = 0;
  #reported = 0;
  #mayHaveMissed = true;
  /** @type {Set<number>} replies that were read in their threads; the channel forgets them once its mark has passed */
  #seenReplies = new Set();
  #isPinned = false; // marked as unread during this visit
  #markedFrom = Infinity; // of the mark that this visit knows
  /** The line "New" goes before the first unread message in this range, or any message if `isExact`. */
  #divider = { from: 0, to: 0, isExact: false };

  /**
   * @param {object} options
   * @param {string} options.channelId
   * @param {typeof import('../lib/memory.js').memory} options.memory
   * @param {import('../people/person.js').Person} options.person
   * @param {(channelId: string) => any} options.channelOf
   * @param {(channelId: string, sequence: number) => void} options.onRead
   * @param {(channelId: string) => void} options.onMarked the mark "unread" was set or removed
   */
  constructor({ channelId, memory, person, channelOf, onRead, onMarked }) {
    this.#channelId = channelId;
    this.#memory = memory;
    this.#person = person;
    this.#channelOf = channelOf;
    this.#onRead = onRead;
    this.#onMarked = onMarked;
  }

  /**
   * @param {{read: number, last: number, unread: number} | undefined} counted by the cluster
   * @param {number} latest
   * @param {boolean} isResumed the page was reloaded with this channel open, so the visit goes on
   * @returns {number} the sequence at which the channel opens; 0: its end
   */
  begin(counted, latest, isResumed) {
    this.#isPinned = isResumed && this.#mark !== undefined;
    this.#counted = counted;
    this.#markedFrom = this.#mark?.sequence ?? Infinity;
    const row = counted ?? this.#channel?.marks;
    // This also replaces the browser's assumption that what it first listed was read.
    if (row) this.#memory.setRead(this.#channelId, row.read);
    this.#reported = this.#memory.markIn(this.#channelId);
    this.#upTo = Math.max(
      this.#memory.readIn(this.#channelId) ?? latest,
      row?.unread === 0 && !this.#channel?.unreadInThreads ? row.last : 0,
    );
    if (this.#mark) this.#upTo = Math.min(this.#upTo, this.#mark.sequence - 1);
    const from = this.divide(latest);
    return !this.#mark && this.#reported === 0 && row?.unread > BACKLOG_MAX ? 0 : from;
  }

  /**
   * The visit has begun with the offline copy, and the cluster has now responded.
   * @param {{read: number, last: number, unread: number} | undefined} counted
   * @param {number} latest
   * @returns {number} the sequence from which messages are still unread; 0: none are
   */
  resume(counted, latest) {
    this.#counted = counted;
    const read = (counted?.unread === 0 && !this.#channel?.unreadInThreads ? counted.last : counted?.read) ?? 0;
    if (!this.#mark && read > this.#upTo) {
      if (Number(counted?.read) > this.#upTo) this.#divider.from = 0; // another device has read further
      this.#upTo = read;
    }
    if (counted && counted.unread > 0 && counted.read < this.#reported) this.#onRead(this.#channelId, this.#reported);
    if (counted) this.#memory.setRead(this.#channelId, counted.read);
    if (this.hasDivider) this.#divider.to = latest;
    else this.divide(latest);
    return this.#upTo < latest && (this.#reported > 0 || !(Number(counted?.unread) > BACKLOG_MAX)) ? this.#upTo + 1 : 0;
  }

  /**
   * Moves the line "New" to what is unread now, if anything is.
   * @param {number} latest
   * @returns {number} from where the line applies; 0: there is none
   */
  divide(latest) {
    if (this.#upTo < latest)
      this.#divider = { from: this.#upTo + 1, to: latest, isExact: this.#mark !== undefined && !this.#mark.last };
    return this.#divider.from;
  }

  /**
   * Moves the line "New" past what is never unread, such as imported history or deleted messages.
   * @param {Row['transcript']} transcript
   * @param {number} latest
   * @returns {Promise<number>} no message before this one is unread; 0: the search gave up
   */
  async seek(transcript, latest) {
    // A count holds up to the end that the cluster knew then.
    const marks = (
      this.#mark ? [{ last: this.#mark.last, unread: this.#mark.count }] : [this.#channel?.marks, this.#counted]
    ).find((row) => row?.unread > 0 && row.last > this.#upTo && !this.#channel?.unreadInThreads);
    const range = { after: this.#upTo, last: marks?.last ?? latest, count: marks?.unread ?? Infinity };
    const first = await transcript.history.firstOf(
      range,
      (message) => hasRow(message) && this.#counts(message, transcript),
    );
    if (first > 0) this.#passTo(first - 1);
    return first;
  }

  /**
   * Whether the line "New" belongs before one of these messages.
   * @param {Row['message'][]} messages
   * @param {Row['transcript']} transcript
   */
  hasUnreadIn(messages, transcript) {
    const { from, isExact } = this.#divider;
    return (
      isExact ||
      messages.some(
        (message) => Number(message.sequence) >= from && hasRow(message) && this.#counts(message, transcript),
      )
    );
  }

  /** @param {number} sequence nothing up to it is unread */
  #passTo(sequence) {
    if (sequence <= this.#upTo) return;
    if (this.#divider.from === this.#upTo + 1) this.#divider.from = sequence + 1;
    this.#upTo = sequence;
  }

  /**
   * Whether these rows are all that the cluster counts.
   * @param {Row[]} rows
   */
  #areAllUnread(rows) {
    const marks = this.#channel?.marks;
    if (!marks || this.#mark || this.#channel.unreadInThreads) return false;
    const counted = rows.filter(
      ({ sequence, message, transcript }) =>
        sequence > marks.read && sequence <= marks.last && !message.isThreadOnly && this.#counts(message, transcript),
    );
    return counted.length >= marks.unread - (this.#channel.seenReplies?.size ?? 0) && rows[0]?.sequence <= marks.last;
  }

  get hasDivider() {
    return this.#divider.from > 0;
  }

  /**
   * The row that gets the line "New", if the window has it.
   * @param {Pick<Screen, 'rows' | 'first' | 'firstKept'>} screen
   */
  dividedRow({ rows, first, firstKept }) {
    const { from, to, isExact } = this.#divider;
    if (first > Math.max(from, firstKept)) return undefined;
    return rows.find(
      (row) => row.sequence >= from && row.sequence <= to && (isExact || this.#counts(row.message, row.transcript)),
    );
  }

  /** Messages have arrived, or the timeline has jumped. */
  mayMiss() {
    this.#mayHaveMissed = true;
  }

  /** The user has chosen to skip what is unread. */
  skip() {
    this.#mayHaveMissed = false;
    this.#isPinned = false;
  }

  /**
   * Marks what is on the screen as read. A count is null if it is not known.
   * @param {Screen} screen
   * @returns {{isHeld: boolean, unread: number | null, below: number | null}}
   */
  look(screen) {
    const { rows, top, seen, first, firstKept, reachesEnd, isWatched } = screen;
    const markedFrom = this.#mark?.sequence ?? Infinity;
    if (markedFrom < this.#markedFrom) this.#pin(markedFrom, this.#channel?.lastSequence ?? seen); // on another device, or by an undo
    this.#markedFrom = markedFrom;
    if (!this.#mark) {
      // another tab or device may have read further
      this.#isPinned = false;
      this.#upTo = Math.max(this.#upTo, this.#memory.markIn(this.#channelId), this.#channel?.marks?.read ?? 0);
    }
    if (first > this.#upTo + 1 && this.#areAllUnread(rows)) this.#passTo(first - 1);
    const unread = rows.filter((row) => row.sequence > this.#upTo && this.#counts(row.message, row.transcript));
    const mayBeUnread = this.#channel?.unread !== 0 || this.#channel.marks?.last < first - 1; // a kept count may be old
    const isBeforeWindow = first > Math.max(this.#upTo + 1, firstKept) && mayBeUnread;
    const isAbove = isBeforeWindow || unread[0]?.sequence < (rows[top]?.sequence ?? 0);
    if (!isWatched || !isAbove) this.#mayHaveMissed = !isWatched;
    const isHeld = this.#isPinned || (this.#mayHaveMissed && isAbove);
    const below = unread.filter((row) => row.sequence > seen).length;
    if (isWatched && !isHeld) this.readTo(seen, unread.length - below);
    // Without the cluster's count, the list of channels only knows sequences, which include reactions.
    const total = this.#channel?.marks ? this.#channel.unread : null;
    return {
      isHeld,
      unread: reachesEnd && !isBeforeWindow ? unread.length : total,
      below: reachesEnd ? below : isHeld ? null : total,
    };
  }

  /**
   * @param {number} sequence
   * @param {number} passed how many unread messages that covers
   */
  readTo(sequence, passed = Infinity) {
    const mark = this.#mark;
    if (mark && sequence >= mark.sequence) {
      const count = mark.count - passed;
      this.#setMark(count > 0 && sequence < this.#reported ? { ...mark, sequence: sequence + 1, count } : undefined);
    }
    this.#upTo = Math.max(this.#upTo, sequence);
    if (sequence <= this.#reported) return;
    this.#reported = sequence;
    this.#onRead(this.#channelId, sequence);
  }

  /**
   * Makes a message and the later ones unread, until the channel is opened again.
   * @param {Row} row
   * @param {number} latest
   */
  async markUnread({ sequence, transcript, message: { timestampUnixMs } }, latest) {
    const sinceMs = Number(timestampUnixMs);
    const readUpTo = this.#memory.markIn(this.#channelId); // the cluster counts the messages after it
    this.#setMark({ sequence, count: sequence <= readUpTo ? 1 : 0, sinceMs });
    this.#pin(sequence, latest);
    if (sequence >= readUpTo) return;
    const { messages } = await transcript.history.after(sequence, Math.min(MARKED_COUNT_MAX - 1, readUpTo - sequence));
    const later = messages.filter(
      (message) => Number(message.sequence) <= readUpTo && this.#counts(message, transcript),
    );
    if (this.#mark?.sequence === sequence) this.#setMark({ sequence, count: 1 + later.length, sinceMs });
  }

  /** @type {(sequence: number, latest: number) => void} */
  #pin(sequence, latest) {
    this.#upTo = Math.min(this.#upTo, sequence - 1);
    this.#reported = Math.max(this.#reported, this.#memory.markIn(this.#channelId));
    this.#isPinned = true;
    this.#seenReplies.clear();
    this.divide(latest);
  }

  get #channel() {
    return this.#channelOf(this.#channelId);
  }

  /** @returns {Mark | undefined} */
  get #mark() {
    return this.#memory.unreadMarkIn(this.#channelId);
  }

  /** @param {Mark | undefined} mark */
  #setMark(mark) {
    this.#markedFrom = mark?.sequence ?? Infinity;
    this.#memory.setUnreadMarkIn(this.#channelId, mark);
    this.#onMarked(this.#channelId);
  }

  /**
   * @param {Row['message']} message
   * @param {Row['transcript']} transcript
   */
  #counts(message, transcript) {
    const sequence = Number(message.sequence);
    if (message.threadSequence && this.#channel?.seenReplies?.has(sequence)) this.#seenReplies.add(sequence);
    if (this.#seenReplies.has(sequence)) return false;
    const isByUser = this.#person.name !== '' && isKnownTo(message, this.#person.name);
    return isPlain(message) && !isByUser && !message.isImported && !transcript.isDeleted(message);
  }
}
