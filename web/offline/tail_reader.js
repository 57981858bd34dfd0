// Reads a tail from the cluster again. The reads are conditional and go out together, so an unchanged tail costs one
// round trip and a few hundred bytes.
import { ENTRIES, NO_PAGE, firstOf, lastOf, rootsOf } from './tail.js';

/** @typedef {import('./tail.js').Tail} Tail */
/** @typedef {import('./tail.js').Page} Page */
/** @typedef {Pick<import('../raftogram.js').Client, 'readIfChanged'>} Source */

export class TailReader {
  #client;
  #old;
  /** @type {import('./tail.js').StoredMessage[]} all deleted messages that were read, also outside the new tail */
  deleted = [];

  /**
   * @param {Source} client
   * @param {Tail} old
   */
  constructor(client, old) {
    this.#client = client;
    this.#old = old;
  }

  /**
   * @param {number} listedLast the channel's last sequence according to the sidebar; 0: not known
   * @param {boolean} isAwaited somebody waits for it, so round trips count more than bytes
   * @returns {Promise<Tail>}
   */
  async read(listedLast, isAwaited) {
    const old = this.#old;
    const unknown = Math.min(ENTRIES, listedLast - lastOf(old)); // any of these may be a root
    const guessed = isAwaited
      ? [...rootsOf(old), ...Array.from({ length: unknown }, (_, i) => listedLast - unknown + 1 + i)]
      : [];
    const isOlder = (/** @type {number} */ root) => old.base.hasMore && root < firstOf(old);
    const [pages, summaries, threads] = await Promise.all([
      this.#pages(listedLast),
      this.#summaries(guessed),
      Promise.all(
        old.threads.map((thread) =>
          !isAwaited && (isOlder(thread.root) || thread.pages.length > 0) ? this.#thread(thread) : thread,
        ),
      ),
    ]);
    const tail = { ...old, ...pages, summaries, threads: threads.filter(({ root }) => root > 0) };
    if (!isAwaited) delete tail.presumedUpTo; // only then are its older threads read too
    const isSummed = isAwaited
      ? rootsOf(tail).every((root) => guessed.includes(root) || root < firstOf(tail))
      : tail.base === old.base &&
        tail.rest === old.rest &&
        threads.every(({ pages: [, replies] }, i) => replies === old.threads[i].pages[1]);
    return isSummed ? tail : { ...tail, summaries: await this.#summaries(rootsOf(tail)) };
  }

  /** @param {number} listedLast */
  async #pages(listedLast) {
    const { base, rest } = this.#old;
    const end = Number(base.messages.at(-1)?.sequence ?? 0);
    /** @type {(params: object, page: Page) => Promise<Page>} */
    const read = (params, page) =>
      this.#page('ReadHistory', { encoding: 'text', withoutPreviewImages: true, limit: ENTRIES, ...params }, page);
    const pages =
      end > 0 &&
      (await Promise.all([
        read({ beforeSequence: String(end + 1), limit: base.messages.length }, base),
        listedLast === end && rest.messages.length === 0 ? rest : read({ afterSequence: String(end) }, rest),
      ]).catch((error) => {
        if (error.reason !== 'CURSOR_TRIMMED') throw error;
      }));
    if (pages && pages[0].messages.length > 0 && !pages[1].hasMore) return { base: pages[0], rest: pages[1] };
    return {
      base: await read({ beforeSequence: String(Number.MAX_SAFE_INTEGER) }, end > 0 ? NO_PAGE : base),
      rest: NO_PAGE,
    };
  }

  /** @param {Tail['threads'][number]} thread */
  async #thread({ root, pages }) {
    const first = await this.#page(
      'ReadHistory',
      { encoding: 'text', beforeSequence: String(root + 1), limit: 1 },
      pages[0],
    );
    const replies = await this.#page('ReadThread', { rootSequence: String(root), limit: ENTRIES }, pages[1]);
    const targetSequences = [...first.messages, ...replies.messages].map(({ sequence }) => sequence);
    if (targetSequences.length === 0) return { root: 0, pages: [] }; // all of it was trimmed
    return { root, pages: [first, replies, await this.#page('ReadRelated', { targetSequences }, pages[2])] };
  }

  /** @param {number[]} roots */
  async #summaries(roots) {
    const { summaries } = this.#old;
    const response =
      roots.length > 0
        ? await this.#call('GetThreads', { rootSequences: [...roots].sort((a, b) => a - b) }, summaries.tag)
        : null;
    return response?.isChanged ? { threads: response.result.threads, tag: response.tag } : summaries;
  }

  /**
   * @param {string} method
   * @param {object} params
   * @returns {Promise<Page>}
   */
  async #page(method, params, page = NO_PAGE) {
    const response = await this.#call(method, params, page.tag);
    if (!response.isChanged) return page;
    const { messages, hasMore } = /** @type {Page} */ (response.result);
    this.deleted.push(...messages.filter(({ isDeleted }) => isDeleted));
    return { messages, hasMore, tag: response.tag };
  }

  /**
   * @param {any} method
   * @param {object} params
   * @param {string} tag
   * @returns {Promise<any>}
   */
  #call(method, params, tag) {
    return this.#client.readIfChanged(method, { channelId: this.#old.channelId, ...params }, tag, { retry: true });
  }
}
