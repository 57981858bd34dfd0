// The photos that the viewer steps through: those of the rows that are drawn, which need no network, and then those of
// the channel's history.
import { photoAt } from './attachments.js';
import { isImage } from './image_cache.js';
import { hasRow } from '../lib/story.js';

/** @typedef {import('../raftogram.js').StoredFile} StoredFile */
/** @typedef {import('../raftogram.js').StoredMessage} StoredMessage */
/** @typedef {{cursor: number, isComplete: boolean, pages: number, reading?: Promise<void>}} End */

const PAGE_ROWS = 200;
const PAGES_MAX = 10; // in each direction

/** @param {StoredMessage} message */
const photosOf = (message) => (message.files ?? []).filter(isImage).map((file) => ({ file, message }));

export class Album {
  /** @type {{file: StoredFile, message?: StoredMessage}[]} the oldest first */
  #photos;
  /** @type {Map<number, End>} by step */
  #ends = new Map();
  #transcript;
  #signal;

  /**
   * @param {HTMLElement} box the image that was opened
   * @param {import('../messages/timeline.js').Timeline | undefined} timeline
   * @param {AbortSignal} signal
   */
  constructor(box, timeline, signal) {
    /** @type {import('../messages/message_rows.js').Row | undefined} */
    const row = timeline?.rows.rowOf(box);
    this.#signal = signal;
    this.#transcript = row?.transcript;
    if (!timeline || !row) {
      // an unsent message, or a bot's private answer
      this.#photos = [...(box.parentElement?.children ?? [])]
        .flatMap((other) => photoAt(other) ?? [])
        .map((file) => ({ file }));
      return;
    }
    const rows = [...(row.element.parentElement?.children ?? [])].flatMap(
      (element) => timeline.rows.rowOf(element) ?? [],
    );
    const [first, last] = [rows[0].sequence, rows[rows.length - 1].sequence];
    this.#photos = rows.flatMap(({ message }) => (this.#isGone(message) ? [] : photosOf(message)));
    const pages = row.thread ? PAGES_MAX : 0; // the history's rows are not a thread's
    this.#ends.set(-1, { cursor: first, isComplete: first <= (row.thread || row.transcript.firstKept), pages });
    this.#ends.set(1, {
      cursor: last,
      isComplete: last >= Number(row.transcript.threadOf(row.thread)?.lastSequence ?? timeline.latest),
      pages,
    });
  }

  /**
   * @param {StoredFile} file
   * @param {number} step -1 or 1
   * @returns {StoredFile | undefined}
   */
  beside({ fileId }, step) {
    return this.#photos[this.#photos.findIndex(({ file }) => file.fileId === fileId) + step]?.file;
  }

  /** @param {string} fileId */
  has(fileId) {
    return this.#photos.some(({ file, message }) => message && file.fileId === fileId);
  }

  /** @param {number} step */
  isComplete(step) {
    return this.#ends.get(step)?.isComplete ?? true;
  }

  /**
   * Reads on until a page has a photo. Without a connection it waits.
   * @param {number} step
   */
  async extend(step) {
    const end = this.#ends.get(step);
    if (end)
      await (end.reading ??= this.#read(end, step).finally(() => {
        end.reading = undefined;
      }));
  }

  /** Removes and returns the photos whose messages were deleted or trimmed. */
  takeGone() {
    const gone = this.#photos.filter(({ message }) => this.#isGone(message));
    if (gone.length > 0) this.#photos = this.#photos.filter(({ message }) => !this.#isGone(message));
    return gone.map(({ file }) => file);
  }

  /** @param {StoredMessage} [message] */
  #isGone(message) {
    return (
      message &&
      this.#transcript &&
      (this.#transcript.isDeleted(message) || Number(message.sequence) < this.#transcript.firstKept)
    );
  }

  /**
   * @param {End} end
   * @param {number} step
   */
  async #read(end, step) {
    while (this.#transcript && !end.isComplete && end.pages < PAGES_MAX && !this.#signal.aborted) {
      const { messages, hasMore } = await this.#transcript.history[step < 0 ? 'before' : 'after'](
        end.cursor,
        PAGE_ROWS,
      );
      const cursor = Number(messages.at(step < 0 ? 0 : -1)?.sequence ?? end.cursor);
      Object.assign(end, { cursor, isComplete: !hasMore, pages: end.pages + 1 });
      const found = messages.filter((message) => hasRow(message) && !this.#isGone(message)).flatMap(photosOf);
      this.#photos[step < 0 ? 'unshift' : 'push'](...found);
      if (found.length > 0) return;
    }
  }
}
