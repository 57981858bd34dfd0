// Reads the direct channels for a consumer of the inbox. They take turns, a page at a time.
import { Status } from '../../../web/raftogram.js';
import { stands, withEdits } from './current.js';
import { AccessLostError, CursorTrimmedError, typed } from './errors.js';
import { readMark, storeMarks } from './sources.js';
import { persist } from './waiting.js';

/** @typedef {import('./index.js').Channel} Channel */

const PAGE_MESSAGES = 100;

export class Directs {
  /** @type {Set<string>} */
  due = new Set();
  /** @type {Map<string, string>} */
  #cursors = new Map();
  #reader;
  #pageMessages;

  /** @param {import('./sources.js').Reader} reader */
  constructor(reader, pageMessages = PAGE_MESSAGES) {
    this.#reader = reader;
    this.#pageMessages = pageMessages;
  }

  /** @param {import('./index.js').UnreadRow | null | undefined} row */
  isBehind(row) {
    return row?.unread !== '0';
  }

  /** Commands and presses are not chat. @param {import('./index.js').StoredMessage} message */
  wants(message) {
    return !message.interaction;
  }

  /** @param {string} channelId */
  schedule(channelId) {
    this.due.add(channelId);
  }

  /** @param {string} channelId */
  cursorOf(channelId) {
    return this.#cursors.get(channelId);
  }

  /** @type {import('./sources.js').Reader['call']} */
  #call = (method, params) => persist(() => this.#reader.call(method, params));

  /** Marks all direct channels as read. */
  async skip() {
    for (let afterChannelId = ''; ;) {
      /** @type {{channels: Channel[], hasMore: boolean}} */
      const { channels, hasMore } = await this.#call('ListChannels', { afterChannelId, limit: 1000 });
      await storeMarks(
        this.#reader,
        channels
          .filter(({ isDirect }) => isDirect)
          .map(({ channelId, lastSequence }) => ({ channelId, sequence: lastSequence })),
      );
      if (!hasMore) return;
      afterChannelId = channels[channels.length - 1].channelId;
    }
  }

  /** @param {ReadonlyArray<import('./index.js').ChannelChange>} changes */
  note(changes) {
    for (const { channel, unread } of changes) {
      if ('isDirect' in channel && channel.isDirect && this.isBehind(unread)) this.schedule(channel.channelId);
    }
  }

  /**
   * Returns those of the channels that are direct.
   * @param {string[]} channelIds
   */
  async among(channelIds) {
    const found = new Set();
    for (const prefix of new Set(channelIds)) {
      const {
        channels: [channel],
      } = await this.#call('ListChannels', { prefix, limit: 1 });
      if (channel?.isDirect && channel.channelId === prefix) found.add(prefix);
    }
    return found;
  }

  /**
   * Yields what is new in a page of the next channel that is due.
   * @returns {import('./sources.js').Source}
   */
  async *next() {
    const [channelId] = this.due;
    if (!this.due.delete(channelId)) return;
    for (const message of await this.read(channelId)) yield [{ channelId }, message];
  }

  /**
   * Returns what is new in the channel's next page, and schedules the channel if it has more.
   * @param {string} channelId
   */
  read(channelId) {
    return this.#read(channelId).catch((cause) => {
      const error = typed(cause, channelId, true);
      if (error instanceof CursorTrimmedError) {
        this.#cursors.set(channelId, String(BigInt(error.firstSequence) - 1n));
        this.schedule(channelId);
      } else if (error instanceof AccessLostError && error.code !== Status.UNAUTHENTICATED) {
        this.#cursors.delete(channelId);
      } else {
        throw error;
      }
      return [];
    });
  }

  /** @param {string} channelId */
  async #read(channelId) {
    const { name, encoding } = this.#reader;
    const afterSequence = this.#cursors.get(channelId) ?? (await readMark(this.#reader, channelId));
    /** @type {{messages: import('./index.js').StoredMessage[], hasMore: boolean}} */
    const page = await this.#call('ReadHistory', { channelId, afterSequence, limit: this.#pageMessages });
    const news = page.messages.filter(
      (each) => each.authorId !== name && !each.isThreadOnly && !each.isImported && this.wants(each),
    );
    const messages = await withEdits(this.#call, channelId, news, encoding);
    this.#cursors.set(channelId, page.messages.at(-1)?.sequence ?? afterSequence);
    if (page.hasMore) this.schedule(channelId);
    return messages.filter(stands).map((message) => ({
      ...message,
      isDirect: true,
      reason: message.mentioned?.userIds.includes(name) ? 'MENTION' : undefined,
    }));
  }
}
