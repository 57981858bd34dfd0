// Corrects the unread count of a channel that the cluster does not count, as for a visitor without a name. That
// count is a difference of sequences, so it includes reactions, edits and deleted messages until they are looked up.
// It also counts the replies that the cluster leaves out, for a reader who has no inbox to find them in.
import { scanHistory } from '../messages/history_scan.js';
import { staysInThread } from '../lib/story.js';

/** @typedef {import('../raftogram.js').StoredMessage} StoredMessage */
/** @typedef {{sequence: number, isThreadOnly: boolean, isMention: boolean}} Counted */

const RANGE_MAX = 500; // entries to look up at a time; a longer backlog shows as 99+ anyway
const KEPT_MAX = 1000; // messages of a channel

export class MessageCounts {
  #client;
  #isOwn;
  #isMention;
  #onChange;
  /** @type {Map<string, {after: number, last: number, messages: Counted[]}>} the others' messages in a range */
  #known = new Map();
  /** @type {Map<string, {after: number, last: number}>} */
  #due = new Map();
  #isBusy = false;

  /**
   * @param {object} options
   * @param {import('../raftogram.js').Client} options.client
   * @param {(message: StoredMessage) => boolean} options.isOwn
   * @param {(message: StoredMessage) => boolean} [options.isMention]
   * @param {(channelId: string) => void} options.onChange
   */
  constructor({ client, isOwn, isMention = () => false, onChange }) {
    this.#client = client;
    this.#isOwn = isOwn;
    this.#isMention = isMention;
    this.#onChange = onChange;
  }

  /**
   * The number of messages after `after` and up to `last`, as far as they are known. onChange() follows if more is.
   * @param {string} channelId
   * @param {number} after
   * @param {number} last
   */
  count(channelId, after, last) {
    const { messages, skipped } = this.#range(channelId, after, last);
    return messages.length + skipped;
  }

  /**
   * The same for the thread-only messages among the newest entries.
   * @param {string} channelId
   * @param {number} after
   * @param {number} last
   */
  inThreads(channelId, after, last) {
    const replies = this.#range(channelId, Math.max(after, last - RANGE_MAX), last).messages.filter(
      ({ isThreadOnly }) => isThreadOnly,
    );
    return { unread: replies.length, mentions: replies.filter(({ isMention }) => isMention).length };
  }

  /**
   * @param {string} channelId
   * @param {number} after
   * @param {number} last
   * @returns {{messages: Counted[], skipped: number}} `skipped` entries are not going to be looked up
   */
  #range(channelId, after, last) {
    let known = this.#known.get(channelId);
    if (!known || after < known.after || after >= known.last) known = { after, last: after, messages: [] };
    const messages = known.messages.filter(({ sequence }) => sequence > after);
    if (last - known.last > RANGE_MAX || messages.length >= KEPT_MAX) return { messages, skipped: last - known.last };
    this.#known.set(channelId, known);
    if (known.last < last) {
      this.#due.set(channelId, { after: known.last, last });
      this.#lookUp();
    }
    return { messages, skipped: 0 };
  }

  async #lookUp() {
    if (this.#isBusy) return;
    this.#isBusy = true;
    for (const [channelId, { after, last }] of this.#due) {
      this.#due.delete(channelId);
      const scan = await scanHistory(this.#client, channelId, after, last).catch(() => null);
      const known = this.#known.get(channelId);
      if (!scan || !known) continue; // the next change asks again
      if (known.last === after) {
        const news = scan.messages
          .filter((message) => !staysInThread(message) && !message.isImported && !this.#isOwn(message))
          .map((message) => ({
            sequence: Number(message.sequence),
            isThreadOnly: Boolean(message.isThreadOnly),
            isMention: this.#isMention(message),
          }));
        known.messages = [...news, ...known.messages].slice(0, KEPT_MAX);
        known.last = last;
      }
      this.#onChange(channelId);
    }
    this.#isBusy = false;
  }
}
