// Reads the stored messages of one channel. A call is repeated for as long as that may help.
// After close() no promise settles, so a caller never sees a response for a channel that the user has left.
import { isPassing } from '../raftogram.js';
import { outage } from '../lib/outage.js';
import { hasRow, staysInThread } from '../lib/story.js';
import { overrides } from '../store/overrides.js';
import { withText } from './content.js';
import { sleep } from '../client/timing.js';

/** @typedef {import('../raftogram.js').StoredMessage} StoredMessage */
/** @typedef {{messages: StoredMessage[], hasMore: boolean}} Page */

const RETRY_MS = 2000;
const PAGE_MAX = 1000; // the limit of ReadHistory and ReadReplies
const PAGE_CALLS_MAX = 8; // for one page of rows
const PAGE_GROWTH = 4; // of the limit, while a page consists of reactions and edits
const SKIP_AFTER_CALLS = 2; // from then on the node leaves out the replies of threads
const THREAD_ROOTS_MAX = 1000; // the limit of GetThreads
const SEEK_CALLS_MAX = 8; // to find the first unread message, or a reply
const SEEK_FIRST = 50; // the limit of the first of these calls
const RELATED_TARGETS_MAX = 100; // in one call
const RELATED_CALLS_MAX = 200; // for one page of rows

/** @returns {Promise<never>} */
const never = () => new Promise(() => {});

export class History {
  #client;
  #channelId;
  #visit;
  #isClosed = false;

  /**
   * @param {import('../raftogram.js').Client} client
   * @param {string} channelId
   * @param {import('../offline/visit.js').Visit | null} [visit] may respond in the cluster's place
   */
  constructor(client, channelId, visit) {
    this.#visit = visit;
    this.#client = client;
    this.#channelId = channelId;
  }

  close() {
    this.#isClosed = true;
  }

  /**
   * The messages before a sequence, of which `rows` have a row and are not deleted. Long runs of others may make them fewer.
   * @param {number} sequence
   * @param {number} rows
   */
  async before(sequence, rows) {
    const page = await this.#rows('beforeSequence', sequence, rows);
    page.messages.reverse();
    return page;
  }

  /**
   * The same after a sequence. If the next message was trimmed, the page begins with the oldest one.
   * @param {number} sequence
   * @param {number} rows
   */
  after(sequence, rows) {
    return this.#rows('afterSequence', sequence, rows).catch((error) => {
      if (error.reason !== 'CURSOR_TRIMMED') throw error;
      return this.#rows('afterSequence', 0, rows);
    });
  }

  /**
   * @param {number} sequence
   * @returns {Promise<StoredMessage | null>} null if the channel does not have it
   */
  async message(sequence) {
    const {
      messages: [message],
    } = await this.#read({ beforeSequence: String(sequence + 1), limit: 1 });
    return Number(message?.sequence) === sequence ? message : null;
  }

  /**
   * @param {number} timeUnixMs
   * @returns {Promise<number>} the sequence of the first message from then on; 0: none
   */
  async firstFrom(timeUnixMs) {
    const {
      messages: [message],
    } = await this.#read({ fromTimeUnixMs: String(Math.max(1, timeUnixMs)), limit: 1 });
    return Number(message?.sequence ?? 0);
  }

  /**
   * Yields the edits of these messages and the reactions to them, a response at a time.
   * @param {string[]} targets
   */
  async *related(targets) {
    let pageToken;
    for (let i = 0, calls = 0; i < targets.length && calls < RELATED_CALLS_MAX; calls += 1) {
      const page = await this.#call('ReadRelated', {
        targetSequences: targets.slice(i, i + RELATED_TARGETS_MAX),
        pageToken,
      });
      yield /** @type {StoredMessage[]} */ (page.messages).map(withText);
      pageToken = page.nextPageToken || undefined;
      if (!page.hasMore) i += RELATED_TARGETS_MAX;
    }
  }

  /**
   * One step of a scan for replies.
   * @param {number[]} targets
   * @param {number} after
   * @returns {Promise<Page & {scanned: number}>}
   */
  async replies(targets, after, limit = PAGE_MAX) {
    const page = await this.#call('ReadReplies', {
      targetSequences: targets.map(String),
      afterSequence: String(after),
      limit,
    });
    return { messages: page.messages.map(withText), hasMore: page.hasMore, scanned: Number(page.scannedSequence) };
  }

  /**
   * The replies in a thread's index.
   * @param {number} root
   * @param {number} after
   * @param {number} limit
   * @returns {Promise<Page>}
   */
  async thread(root, after, limit) {
    const page = await this.#call('ReadThread', {
      rootSequence: String(root),
      afterSequence: String(after),
      limit,
    });
    return { messages: page.messages.map(withText), hasMore: page.hasMore };
  }

  /**
   * @param {number[]} roots
   * @returns {Promise<import('./transcript.js').Summary[]>}
   */
  async threads(roots) {
    const threads = [];
    for (let i = 0; i < roots.length; i += THREAD_ROOTS_MAX) {
      const page = await this.#call('GetThreads', {
        rootSequences: roots.slice(i, i + THREAD_ROOTS_MAX).map(String),
      });
      threads.push(...page.threads);
    }
    return threads.map((thread) => overrides.thread(this.#channelId, thread));
  }

  /**
   * Goes back from the end of a range, since any number of other messages may precede those that are sought.
   * @param {{after: number, last: number, count: number}} range `count` of its messages match; Infinity if that is not known
   * @param {(message: StoredMessage) => boolean} matches
   * @returns {Promise<number>} the sequence of the first match; `last` + 1: there is none; 0: it is too far back
   */
  async firstOf({ after, last, count }, matches) {
    let first = last + 1;
    let missing = count;
    for (let calls = 0, cursor = last + 1; calls < SEEK_CALLS_MAX; calls += 1) {
      const limit = Math.min(PAGE_MAX, SEEK_FIRST * PAGE_GROWTH ** calls);
      const page = await this.#read({ beforeSequence: String(cursor), limit });
      const found = page.messages.filter((message) => Number(message.sequence) > after && matches(message));
      first = Number(found[0]?.sequence ?? first);
      missing -= found.length;
      cursor = Number(page.messages[0]?.sequence ?? 0);
      if (missing <= 0 || !page.hasMore || cursor <= after + 1) return first;
    }
    return 0;
  }

  /**
   * Where to begin reading a thread so that the first match comes after some other replies. Its index is only read forwards.
   * @param {number} root
   * @param {(message: StoredMessage) => boolean} matches
   * @param {number} context how many replies are to precede it
   * @returns {Promise<number>} the sequence after which to read; 0: no match was found
   */
  async leadUpTo(root, matches, context) {
    const earlier = [root];
    for (let calls = 0, cursor = root, hasMore = true; hasMore && calls < SEEK_CALLS_MAX; calls += 1) {
      const page = await this.thread(root, cursor, PAGE_MAX);
      for (const message of page.messages) {
        if (matches(message)) return earlier.at(-context - 1) ?? root;
        cursor = Number(message.sequence);
        if (!message.isDeleted) earlier.push(cursor);
      }
      ({ hasMore } = page);
    }
    return 0;
  }

  /**
   * @param {'beforeSequence' | 'afterSequence'} direction
   * @param {number} cursor
   * @param {number} rows
   * @returns {Promise<Page>} in the order of reading
   */
  async #rows(direction, cursor, rows) {
    /** @type {StoredMessage[]} */
    const messages = [];
    let missing = rows;
    let isKept = false;
    for (let calls = 0; calls < PAGE_CALLS_MAX && missing > 0; calls += 1) {
      const limit = Math.min(PAGE_MAX, rows * PAGE_GROWTH ** calls);
      const from = messages.at(-1)?.sequence ?? String(cursor);
      /** @type {boolean} */
      const skips = !isKept && calls >= SKIP_AFTER_CALLS && staysInThread(messages.at(-1) ?? {});
      /** @type {Page & {isKept?: boolean, isEdge?: boolean}} */
      const page = await (skips ? this.#skipThreads(direction, from, limit) : this.#read({ [direction]: from, limit }));
      if (direction === 'beforeSequence') page.messages.reverse();
      for (const message of page.messages) {
        if (hasRow(message) && !message.isDeleted && (missing -= 1) < 0) return { messages, hasMore: true };
        messages.push(message);
      }
      if (!page.hasMore || page.isEdge) return { messages, hasMore: page.hasMore };
      isKept = page.isKept ?? false;
    }
    return { messages, hasMore: true };
  }

  /**
   * Callers take a page's last message for the end of what it covers, so a stand-in follows what was left out.
   * @param {'beforeSequence' | 'afterSequence'} direction
   * @param {string} from
   * @param {number} limit
   */
  async #skipThreads(direction, from, limit) {
    const isBack = direction === 'beforeSequence';
    const {
      messages: [edge],
    } = await this.#read({
      [isBack ? 'afterSequence' : 'beforeSequence']: isBack ? '0' : String(Number.MAX_SAFE_INTEGER),
      limit: 1,
    });
    const page = await this.#read({ [direction]: from, limit, skipThreads: true });
    const sequence = page.hasMore ? page.scannedSequence : edge?.sequence;
    const beyond = Number(sequence) - Number(page.messages.at(isBack ? 0 : -1)?.sequence ?? from);
    if (isBack ? beyond < 0 : beyond > 0)
      page.messages[isBack ? 'unshift' : 'push'](
        /** @type {any} */ ({ sequence, kind: 'SKIPPED', isThreadOnly: true }),
      );
    return page;
  }

  /**
   * @param {object} cursor
   * @returns {Promise<Page & {scannedSequence?: string}>}
   */
  #read(cursor) {
    return this.#call('ReadHistory', { encoding: 'text', withoutPreviewImages: true, ...cursor });
  }

  /**
   * @param {string} method
   * @param {object} params
   * @returns {Promise<any>}
   */
  async #call(method, params) {
    while (!this.#isClosed) {
      const signal = this.#visit ? outage.signal : undefined; // the copy may then have the response
      try {
        const kept = this.#visit?.respond(method, params);
        /** @type {any} */
        const response = await (kept ??
          this.#client.call(method, { channelId: this.#channelId, ...params }, { retry: true, signal }));
        if (this.#isClosed) break;
        if (!kept && response.threads) this.#visit?.takeSummaries(response.threads);
        return response;
      } catch (/** @type {any} */ error) {
        if (this.#isClosed || error.reason === 'CLUSTER_CHANGED') break; // the page reloads
        if (!isPassing(error)) throw error;
        if (!signal?.aborted) await sleep(RETRY_MS);
      }
    }
    return never();
  }
}
