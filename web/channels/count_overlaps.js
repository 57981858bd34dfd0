// Corrects the cluster's counts where one message stands in two places. A reply that was also sent to the channel counts
// there although it was read in its thread, and a direct message that is an item of the inbox counts in both.
// The newest items of the inbox tell of either, on any device. A thread that the user does not follow has no items, so
// the browser remembers which of its replies were read.
import { isPassing } from '../raftogram.js';
import { isAddressed } from '../references.js';
import { session } from '../store/state.js';

/** @typedef {import('../raftogram.js').StoredMessage} StoredMessage */
/** @typedef {{read: number, last: number, unread: number}} Marks */
/** @typedef {{channelId: string, isDirect: boolean, marks: Marks}} Unread a channel in which the cluster counts something */
/** @typedef {Map<number, boolean>} Replies by sequence: whether it mentions the user */

const ITEMS_MAX = 50; // of the inbox: the newest, and the newest unread ones
const LOOK_UPS_MAX = 20; // remembered replies, in one round
const PAUSE_MS = 1000; // between two rounds
const RETRY_MS = 10_000;

export class CountOverlaps {
  #client;
  #memory;
  #recount;
  #onRead;
  /** @type {Map<string, Replies>} */
  #replies = new Map();
  #state = ''; // of the last round
  #isBusy = false;
  /** @type {(() => void) | null} repeats the latest call of follow() */
  #due = null;

  /**
   * @param {object} options
   * @param {Pick<import('../raftogram.js').Client, 'call'>} options.client
   * @param {Pick<typeof import('../lib/memory.js').memory, 'subject' | 'seenRepliesIn'>} options.memory
   * @param {(channelId: string) => void} options.recount
   * @param {(channelId: string, sequence: number) => void} options.onRead nothing else is unread up to that reply
   */
  constructor({ client, memory, recount, onRead }) {
    this.#client = client;
    this.#memory = memory;
    this.#recount = recount;
    this.#onRead = onRead;
  }

  /**
   * The replies in a range that were read in their threads.
   * @param {string} channelId
   * @param {number} after
   * @param {number} last
   * @returns {Replies}
   */
  seenIn(channelId, after, last) {
    return new Map(
      [...(this.#replies.get(channelId) ?? [])].filter(([sequence]) => sequence > after && sequence <= last),
    );
  }

  /**
   * Begins a round if the overlaps may have changed.
   * @param {Unread[]} channels
   * @param {{unread: number, changes: number}} inbox
   */
  async follow(channels, inbox) {
    this.#due = () => this.follow(channels, inbox);
    const directs = inbox.unread > 0 ? channels.filter(({ isDirect }) => isDirect).length : 0;
    const state = [inbox.changes, directs, ...channels.flatMap((channel) => this.#stateOf(channel))].join();
    if (this.#isBusy || channels.length === 0 || state === this.#state) return;
    this.#isBusy = true;
    this.#state = state;
    const before = [...this.#replies.keys()];
    await this.#read(new Map(channels.map((channel) => [channel.channelId, channel])), inbox.unread).catch((error) => {
      if (isPassing(error)) this.#state = '';
    }); // meanwhile the cluster's counts stand
    setTimeout(
      () => {
        this.#isBusy = false;
        this.#due?.();
      },
      this.#state === '' ? RETRY_MS : PAUSE_MS,
    );
    for (const channelId of [...before, ...this.#replies.keys()]) this.#recount(channelId);
  }

  /**
   * Ordinary new messages change nothing of this, but a deletion does.
   * @param {Unread} channel
   */
  #stateOf({ channelId, marks: { read, last, unread } }) {
    const remembered = this.#memory.seenRepliesIn(channelId).filter((sequence) => sequence > read);
    const seen = this.seenIn(channelId, read, last).size;
    return remembered.length + seen === 0 ? [] : [channelId, last - unread, seen >= unread, ...remembered];
  }

  /**
   * @param {Map<string, Unread>} channels as they were before the calls, so that their counts include all that is found
   * @param {number} inboxUnread
   */
  async #read(channels, inboxUnread) {
    const { items } = await this.#client.call('ListInbox', { limit: ITEMS_MAX });
    const isCut =
      items.filter(({ isRead }) => !isRead).length < inboxUnread &&
      [...channels.values()].some(({ isDirect }) => isDirect);
    const unread = isCut ? (await this.#client.call('ListInbox', { unreadOnly: true, limit: ITEMS_MAX })).items : items;
    const inDirects = unread.filter(
      ({ channelId, message, isRead }) => !isRead && !message.isThreadOnly && channels.get(channelId)?.isDirect,
    );
    /** @type {Map<string, Replies>} */
    const replies = new Map();
    /** @type {(channelId: string, message: StoredMessage, isMention: boolean) => void} */
    const take = (channelId, { sequence, threadSequence, isThreadOnly, isDeleted }, isMention) => {
      if (
        !threadSequence ||
        isThreadOnly ||
        isDeleted ||
        !(Number(sequence) > Number(channels.get(channelId)?.marks.read))
      )
        return;
      replies.set(channelId, (replies.get(channelId) ?? new Map()).set(Number(sequence), isMention));
    };
    for (const { channelId, message, reason, isRead } of items)
      if (isRead) take(channelId, message, reason !== 'REPLY');
    const remembered = [...channels.values()].flatMap(({ channelId, marks }) =>
      this.#memory
        .seenRepliesIn(channelId)
        .filter((sequence) => sequence > marks.read && !replies.get(channelId)?.has(sequence))
        .map((sequence) => ({ channelId, sequence })),
    );
    for (const { channelId, sequence } of remembered.slice(0, LOOK_UPS_MAX)) {
      // it may have been deleted since
      const {
        messages: [message],
      } = await this.#client
        .call('ReadHistory', { channelId, beforeSequence: sequence + 1, limit: 1, encoding: 'text' })
        .catch((error) => (isPassing(error) ? Promise.reject(error) : { messages: [] }));
      if (Number(message?.sequence) === sequence)
        take(
          channelId,
          message,
          isAddressed({ text: message.text, mentioned: message.mentioned }, this.#memory.subject),
        );
    }
    this.#replies = replies;
    session.inboxBesideDirects = Math.max(0, inboxUnread - inDirects.length);
    for (const {
      channelId,
      marks: { read, last, unread: count },
    } of channels.values()) {
      const seen = [...this.seenIn(channelId, read, last).keys()];
      if (seen.length >= count) this.#onRead(channelId, Math.max(...seen));
    }
  }
}
