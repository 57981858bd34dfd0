// What subscribe() and watchChannels() return: each feed knows its request, and how far it has come.
import { guarded } from './events.js';

/**
 * @typedef {import('../raftogram.js').StoredMessage} StoredMessage
 * @typedef {{unsubscribe(feed: Feed): void}} Owner
 * @typedef {Partial<Record<string, (value: any, feed: Feed) => void>>} Handlers
 * @typedef {Subscription | ChannelWatch} AnyFeed
 */

export class Feed {
  /** @type {string | null} its id at the node, on the current connection */
  id = null;
  /** @type {'waiting' | 'live' | 'ended'} */
  state = 'waiting';
  attempt = 0;
  liveSince = 0;
  /** @type {import('./timing.js').Timer} */
  timer;
  isAsking = false;

  /** @param {Owner} client @param {Handlers} handlers */
  constructor(client, handlers) {
    this.client = client;
    this.handlers = handlers;
  }

  close() {
    this.client.unsubscribe(this);
  }

  /** @param {string} handler @param {unknown} value */
  tell(handler, value) {
    guarded(this.handlers[handler], value, this);
  }

  /** @param {Feed['state']} state */
  setState(state) {
    if (this.state === state) return;
    this.state = state;
    this.tell('onState', state);
  }
}

/**
 * Returns a message of a sparse subscription as a read returns it, with its fields in the same order.
 * @param {[string, string, string, Partial<StoredMessage>]} sparse
 * @returns {StoredMessage}
 */
export function expandMessage([sequence, authorId, timestampUnixMs, fields]) {
  const shape = { sequence, authorId, ['text' in fields ? 'text' : 'payload']: '', clientMessageId: '' };
  const rest = { timestampUnixMs, kind: 'MESSAGE', targetSequence: '0', isDeleted: false, files: [] };
  const full = Object.assign(shape, rest, fields);
  if (full.mentioned)
    full.mentioned = Object.assign({ userIds: [], isEveryone: false, isHere: false, groupIds: [] }, full.mentioned);
  return full;
}

// The messages of one channel.
export class Subscription extends Feed {
  /** @type {string | undefined} the channel's last sequence when this last became live */
  endSequence;
  hasPresence = false; // on this connection

  /**
   * @param {Owner} client
   * @param {string} channelId
   * @param {import('../raftogram.js').SubscribeOptions} options
   * @param {Handlers} handlers
   */
  constructor(client, channelId, { afterSequence, liveOnly, encoding = '', presence, userId }, handlers) {
    super(client, handlers);
    this.channelId = channelId;
    this.encoding = encoding;
    this.userId = presence ? (userId ?? '') : null; // null: without presence
    // The last sequence received; null until a live-only subscription knows where it begins.
    this.cursor = liveOnly ? null : BigInt(afterSequence ?? 0);
  }

  // The last sequence received, as the messages have it.
  get lastSequence() {
    return this.cursor === null ? null : String(this.cursor);
  }

  /** @param {string} clusterId */
  request(clusterId) {
    const { channelId, encoding, cursor, userId } = this;
    /** @type {Record<string, unknown>} */
    const params = { channelId, sparse: true };
    if (cursor === null) params.liveOnly = true;
    else params.afterSequence = String(cursor);
    if (encoding) params.encoding = encoding;
    if (clusterId) params.clusterId = clusterId;
    if (userId !== null) params.presence = true;
    if (userId) params.userId = userId;
    return { method: 'Subscribe', params };
  }

  /** @param {{lastSequence?: string}} result of the request */
  begin({ lastSequence }) {
    this.hasPresence = false;
    this.endSequence = String(lastSequence ?? 0);
    this.cursor ??= BigInt(this.endSequence);
  }

  /**
   * Moves the cursor past the messages that are new, up to a gap. `missing` is then the first sequence of that gap.
   * @param {StoredMessage[]} messages
   */
  advance(messages) {
    const fresh = [];
    let cursor = this.cursor ?? 0n;
    for (const message of messages) {
      const sequence = BigInt(message.sequence);
      if (sequence <= cursor) continue;
      // From the beginning means from the oldest message that the cluster still has.
      if (sequence !== cursor + 1n && cursor !== 0n) break;
      fresh.push(message);
      cursor = sequence;
    }
    this.cursor = cursor;
    const hasGap = BigInt(messages.at(-1)?.sequence ?? 0) > cursor;
    return { fresh, missing: hasGap ? cursor + 1n : null };
  }
}

// The channels that a reader may read.
export class ChannelWatch extends Feed {
  /** @type {Map<string, {channel: {hasEndUsers?: boolean}, unread?: object}>} by channel id */
  channels = new Map();
  inboxUnread = 0;
  hasRetentionChanged = false; // according to the latest response
  isComplete = false; // the current subscription has listed every channel
  hasDeferred = false; // except for some that have end users
  /** @type {Set<string>} ids from an earlier subscription that the current one has not listed yet */
  #unconfirmed = new Set();
  /** @type {ChannelWatch['channels']} those with end users, until it is known whether the watch resumes */
  #setAside = new Map();
  #cursor = ''; // of the latest response
  mayResume = false; // the current subscription has offered a cursor, and is not complete yet
  /** @type {{hasInboxChanged: boolean, hasRestChanged: boolean} | undefined} if the node has used it */
  resumed;

  /** @param {Owner} client @param {Record<string, unknown>} options @param {Handlers} handlers */
  constructor(client, options, handlers) {
    super(client, handlers);
    const {
      readerId = '',
      prefix = '',
      joinedOnly,
      badgesOnly,
      withHidden,
      withPermissions,
      defersEndUsers,
      withCursor,
    } = options;
    this.params = { readerId, prefix, joinedOnly, badgesOnly, withHidden, withPermissions, defersEndUsers, withCursor };
  }

  request() {
    this.mayResume = this.#cursor !== '';
    return { method: 'WatchChannels', params: { ...this.params, cursor: this.#cursor || undefined } };
  }

  begin() {
    this.isComplete = false;
    // The new list will lack the deferred channels, which does not mean that they are gone.
    for (const [id, row] of this.params.defersEndUsers ? this.channels : [])
      if (row.channel.hasEndUsers && this.channels.delete(id)) this.#setAside.set(id, row);
    this.#unconfirmed = new Set(this.channels.keys());
  }

  /**
   * Returns the changes, with one more for each channel that a complete list no longer has.
   * @typedef {{channel: {channelId: string, hasEndUsers?: boolean}, unread?: object, isGone?: boolean, isHidden?: boolean}} Change
   * @param {{changes?: Change[], isComplete?: boolean, inboxUnread?: number, hasRetentionChanged?: boolean, hasDeferred?: boolean, cursor?: string, resumed?: Partial<ChannelWatch['resumed']>}} page
   */
  advance(page) {
    const {
      changes = [],
      isComplete = false,
      inboxUnread = 0,
      hasRetentionChanged = false,
      hasDeferred = false,
    } = page;
    for (const { channel } of changes)
      for (const ids of [this.#unconfirmed, this.#setAside]) ids.delete(channel.channelId);
    const missing = isComplete && !page.resumed ? [...this.#unconfirmed] : [];
    this.#cursor = page.cursor ?? '';
    /** @type {Change[]} */
    const all = [...changes, ...missing.map((channelId) => ({ channel: { channelId }, isGone: true }))];
    for (const { channel, unread, isGone, isHidden } of all) {
      if (isGone || isHidden) this.channels.delete(channel.channelId);
      else this.channels.set(channel.channelId, { channel, unread });
    }
    if (isComplete) {
      this.resumed = page.resumed && { hasInboxChanged: false, hasRestChanged: false, ...page.resumed };
      for (const [id, row] of page.resumed ? this.#setAside : []) this.channels.set(id, row);
      this.#setAside.clear();
      this.#unconfirmed.clear();
      this.mayResume = false;
      this.hasDeferred = hasDeferred;
    }
    this.isComplete ||= isComplete;
    this.inboxUnread = inboxUnread;
    this.hasRetentionChanged = hasRetentionChanged;
    return all;
  }
}
