// A message and its replies, as a live list. Long threads are read a page at a time, and the list keeps at most
// REPLIES_MAX of them.
import { make, perFrame } from '../lib/dom.js';
import { threadHash } from './message_rows.js';
import { arrange } from './message_view.js';
import { readReplies } from './replies.js';
import { isPlain } from '../lib/story.js';
import { Transcript } from './transcript.js';
import { actions } from '../store/actions.js';
import { redirect } from '../lib/trail.js';

/** @typedef {import('./message_rows.js').Row} Row */
/** @typedef {import('../raftogram.js').StoredMessage} StoredMessage */
/**
 * @typedef {object} Sought the reply at which a thread opens: the first after `after` that matches
 * @property {number} after
 * @property {(message: StoredMessage) => boolean} [matches]
 */

const PAGE = 100;
const CONTEXT = 30; // replies before the sought one, if it is not in the first page
const PAGES_MAX = 10; // read at once, while their replies are deleted
const REPLIES_MAX = 300;

export class Thread {
  /** @type {HTMLElement} */
  list = make('ol', { class: 'messages', id: 'thread-messages', role: 'list' });
  sequence;
  /** @type {'loading' | 'live' | 'partial' | 'failed'} `partial`: more replies may follow the listed ones */
  state = 'loading';
  /** @type {unknown} why the state is `failed` */
  error;
  /** Replies up to this sequence are left out at the beginning of the list. */
  listedAfter = 0;
  #timeline;
  #transcript;
  #onChange;
  /** @type {Row[]} the first message, unless it is gone, and the replies */
  #rows = [];
  #scanned = 0; // the list is complete up to this sequence
  #newestReply = 0; // among the live messages
  /** @type {((thread: Thread) => Promise<Sought | null>) | null} until the first page is listed */
  #seek;
  #unreadStart = 0; // the reply below the line "New"

  /**
   * @param {object} options
   * @param {import('../raftogram.js').Client} options.client
   * @param {import('./timeline.js').Timeline} options.timeline
   * @param {number} options.sequence
   * @param {(thread: Thread) => Promise<Sought | null>} options.seek is called once the summary is known; null: the top
   * @param {() => void} options.onChange asks for update()
   */
  constructor({ client, timeline, sequence, seek, onChange }) {
    this.#seek = seek;
    this.sequence = sequence;
    this.#timeline = timeline;
    this.#onChange = perFrame(onChange);
    this.#transcript = new Transcript({
      client,
      channelId: timeline.channelId ?? '',
      visit: timeline.visit,
      shown: () => this.#rows,
      onChange: this.#onChange,
    });
    timeline.visit?.keepThread(sequence);
    this.readMore();
  }

  close() {
    this.#transcript.close();
  }

  get rows() {
    return this.#rows;
  }

  get summary() {
    return this.#transcript.threadOf(this.sequence);
  }

  /** @returns {boolean} */
  get isFollowed() {
    return (
      actions.get('follow', `${this.sequence}/${this.#transcript.channelId}`)?.args.isFollowed ??
      this.summary?.isFollowed ??
      false
    );
  }

  refresh() {
    return this.#transcript.refreshThreads([this.sequence]);
  }

  get hasFirst() {
    return this.#rows[0]?.sequence === this.sequence;
  }

  /** The replies that are listed and not deleted. */
  get count() {
    return this.#rows.filter(
      ({ sequence, message }) => sequence !== this.sequence && !this.#transcript.isDeleted(message),
    ).length;
  }

  async readMore() {
    this.state = 'loading';
    this.#onChange();
    try {
      if (this.#scanned === 0) {
        const first = await this.#transcript.message(this.sequence);
        if (first?.threadSequence)
          redirect(`${threadHash(this.#transcript.channelId, Number(first.threadSequence))}/${this.sequence}`);
        if (first && isPlain(first)) this.#append([first]);
        else await this.refresh();
        this.#scanned = this.sequence;
      }
      const wanted = this.#rows.length + PAGE / 2;
      let page;
      let pages = 0;
      do {
        // a reply may arrive between the scan and its response
        page = await (this.#seek ? this.#firstPage() : this.#page(this.#scanned));
        this.#seek = null;
        this.#append(page.messages);
        this.#scanned = Math.max(this.#scanned, page.scanned);
        pages += 1;
      } while (
        page.hasMore
          ? page.messages.some(({ isDeleted }) => isDeleted) &&
            this.#rows.length < Math.min(wanted, REPLIES_MAX) &&
            pages < PAGES_MAX
          : this.#newestReply > this.#scanned && this.#rows.length < REPLIES_MAX
      );
      this.state = page.hasMore || this.#newestReply > this.#scanned ? 'partial' : 'live';
    } catch (error) {
      this.state = 'failed';
      this.error = error;
    }
    this.#onChange();
  }

  /** The first page, or the one with the sought reply. */
  async #firstPage() {
    const [page, sought] = await Promise.all([this.#page(this.sequence), this.#seek?.(this)]);
    if (!sought || !page.hasMore) return page;
    const matches = (/** @type {StoredMessage} */ message) =>
      Number(message.sequence) > sought.after && (sought.matches?.(message) ?? true);
    if (page.messages.some(matches)) return page;
    const after = (await this.#transcript.history.leadUpTo(this.sequence, matches, CONTEXT)) || sought.after;
    if (after <= this.sequence) return page;
    this.listedAfter = after;
    return this.#page(after);
  }

  /**
   * Draws the line "New" above a reply.
   * @param {Row} row
   */
  divideAt(row) {
    this.#unreadStart = row.sequence;
    this.#arrange(this.#rows.indexOf(row));
  }

  /** @param {number} after */
  async #page(after) {
    const page = await readReplies(this.#transcript.history, this.sequence, after, PAGE);
    await this.#transcript.reading(async () => page.messages);
    return page;
  }

  /** @param {StoredMessage[]} messages live ones */
  receive(messages) {
    this.#transcript.takeLive(messages);
    const replies = messages.filter(
      (message) => isPlain(message) && Number(message.threadSequence ?? message.targetSequence) === this.sequence,
    );
    if (replies.length > 0) this.refresh(); // a reply or a mention makes the user follow it
    this.#newestReply = Number(replies.at(-1)?.sequence ?? this.#newestReply);
    if (this.state === 'live') this.#append(replies);
  }

  /** @param {StoredMessage[]} messages that were read again as deleted */
  erase(messages) {
    this.#transcript.erase(messages);
  }

  /** Draws the changes since the last call. */
  update() {
    this.#transcript.trimTo(this.#timeline.firstKept);
    const gone = this.#rows.filter(({ sequence }) => sequence < this.#transcript.firstKept);
    for (const row of gone) this.#timeline.rows.discard(row);
    this.#remove(0, gone.length);
    this.#timeline.rows.update(this.#rows, this.#transcript.takeChanged());
    this.#timeline.rows.dropDeleted(this.#rows, (index) => this.#remove(index, 1));
  }

  redraw() {
    for (const row of this.#rows) this.#timeline.rows.fill(row);
  }

  /** @param {StoredMessage[]} messages */
  #append(messages) {
    const last = this.#rows.at(-1)?.sequence ?? 0;
    const isShown = (/** @type {StoredMessage} */ message) =>
      Number(message.sequence) === this.sequence || this.#timeline.rows.isShown(message, this.#transcript);
    const fresh = messages.filter((message) => Number(message.sequence) > last && isShown(message));
    const start = this.hasFirst ? 1 : 0;
    const excess = this.#rows.length - start + fresh.length - REPLIES_MAX;
    this.#remove(start, excess);
    for (const message of fresh.slice(-REPLIES_MAX)) {
      const row = this.#timeline.rows.create(message, this.#transcript, this.sequence);
      this.#rows.push(row);
      this.#timeline.rows.fill(row);
      this.#arrange(this.#rows.length - 1);
      this.list.append(row.element);
    }
    if (excess > 0) this.listedAfter = this.#rows[start].sequence - 1;
    this.#onChange();
  }

  /**
   * @param {number} index
   * @param {number} count
   */
  #remove(index, count) {
    if (count <= 0) return;
    for (const { element } of this.#rows.splice(index, count)) element.remove();
    this.#arrange(index);
  }

  /** @param {number} index */
  #arrange(index) {
    const row = this.#rows[index];
    const previous = this.#rows[index - 1];
    if (!row) return;
    arrange(row.element, row.message, previous?.message, {
      isInThread: true,
      isUnreadStart: row.sequence === this.#unreadStart,
    });
    row.element.classList.toggle('is-thread-first', row.sequence === this.sequence);
    if (previous?.sequence === this.sequence) row.element.classList.remove('is-continued');
  }
}
