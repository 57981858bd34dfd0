// Reads the messages of a thread or of a range of days, with their current texts and reactions. It delivers all of them, or fails.
import { Story, isPlain } from '../lib/story.js';
import { withText } from '../messages/content.js';
import { t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').StoredMessage} StoredMessage */
/** @typedef {import('../messages/transcript.js').View} Entry */

export const MESSAGES_MAX = 20000;
const CHARACTERS_MAX = 32 * 1024 * 1024;
const CALLS_MAX = 2000;
const PAGE = 1000; // the limit of ReadHistory, ReadThread and ReadReplies
const RELATED_TARGETS_MAX = 100;

const tooMuch = () => new Error(t('This is too much for one file. Choose fewer days, or ask an admin for an export.'));

export class Collector {
  #options;
  /** @type {Map<string, Entry>} by sequence */
  #entries = new Map();
  #characters = 0;
  #calls = 0;

  /**
   * @param {object} options
   * @param {Pick<import('../raftogram.js').Client, 'call'>} options.client
   * @param {string} options.channelId
   * @param {AbortSignal} options.signal
   * @param {(count: number) => void} options.onProgress
   */
  constructor(options) {
    this.#options = options;
  }

  /**
   * @param {number} sinceMs inclusive
   * @param {number} beforeMs exclusive
   */
  async range(sinceMs, beforeMs) {
    /** @type {object} */
    let cursor = { fromTimeUnixMs: String(Math.max(1, sinceMs)) };
    for (;;) {
      const { messages, hasMore } = await this.#call('ReadHistory', {
        ...cursor,
        limit: PAGE,
        withoutPreviewImages: true,
      });
      const within = messages.filter(({ timestampUnixMs }) => Number(timestampUnixMs) < beforeMs);
      await this.#take(within);
      if (!hasMore || within.length < messages.length) return this.#sorted;
      cursor = { afterSequence: messages.at(-1)?.sequence };
    }
  }

  /**
   * As in the thread's panel, the replies that only quote the root belong to it too.
   * @param {number} root
   */
  async thread(root) {
    const first = await this.#call('ReadHistory', { beforeSequence: String(root + 1), limit: 1 });
    await this.#take(first.messages.filter(({ sequence }) => Number(sequence) === root));
    await this.#takePages('ReadThread', { rootSequence: String(root) });
    await this.#takePages('ReadReplies', { targetSequences: [String(root)] });
    return this.#sorted;
  }

  get #sorted() {
    return [...this.#entries.values()].sort((a, b) => Number(a.message.sequence) - Number(b.message.sequence));
  }

  /**
   * @param {'ReadThread' | 'ReadReplies'} method
   * @param {object} params
   */
  async #takePages(method, params) {
    for (let afterSequence = '0', hasMore = true; hasMore;) {
      const page = await this.#call(method, { ...params, afterSequence, limit: PAGE });
      await this.#take(page.messages);
      afterSequence = page.scannedSequence ?? page.messages.at(-1)?.sequence ?? afterSequence;
      ({ hasMore } = page);
    }
  }

  /** @param {StoredMessage[]} messages An interaction with a type is only for its app. */
  async #take(messages) {
    const fresh = messages.filter(
      (message) => isPlain(message) && !message.interaction?.type && !this.#entries.has(message.sequence),
    );
    while (fresh.length > 0) {
      const batch = fresh.splice(0, RELATED_TARGETS_MAX);
      const story = await this.#storyOf(batch.map(({ sequence }) => sequence));
      for (const stored of batch) {
        const entry = story.of(withText(stored));
        const texts = [entry.message, ...entry.versions].map(
          ({ text, payload, layout = '' }) => (text ?? payload ?? '') + layout,
        );
        this.#entries.set(stored.sequence, entry);
        this.#characters += texts.reduce((sum, { length }) => sum + length, 0);
      }
      if (this.#entries.size > MESSAGES_MAX || this.#characters > CHARACTERS_MAX) throw tooMuch();
      this.#options.onProgress(this.#entries.size);
    }
  }

  /** @param {string[]} targetSequences An edit may be much later than its message. */
  async #storyOf(targetSequences) {
    const story = new Story();
    for (let pageToken = '', hasMore = true; hasMore;) {
      const page = await this.#call('ReadRelated', { targetSequences, pageToken });
      for (const message of page.messages) story.take(withText(message), new Set());
      ({ hasMore, nextPageToken: pageToken = '' } = page);
    }
    return story;
  }

  /**
   * @param {any} method
   * @param {object} params
   * @returns {Promise<{messages: StoredMessage[], hasMore: boolean, scannedSequence?: string, nextPageToken?: string}>}
   */
  #call(method, params) {
    const { client, channelId, signal } = this.#options;
    this.#calls += 1;
    if (this.#calls > CALLS_MAX) throw tooMuch();
    return client.call(method, { channelId, ...params }, { retry: true, timeoutMs: 30000, signal });
  }
}
