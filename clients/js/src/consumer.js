// A named reader that continues at its read marks.
import { cancelledError } from '../../../web/client/errors.js';
import { ConnectionError, RpcError, Status, payloadBytes } from '../../../web/raftogram.js';
import { isMentioned } from '../../../web/references.js';
import { ClusterChangedError } from './errors.js';
import { inbox } from './inbox.js';
import { Marks } from './marks.js';
import { allChannels, oneChannel } from './sources.js';
import { Steps } from './steps.js';
import { persist } from './waiting.js';

/**
 * @typedef {import('./index.js').StoredMessage} StoredMessage
 *
 * @typedef {object} Host
 * @property {import('./index.js').Client} client
 * @property {() => string} subject
 * @property {import('./client.js').Platform['sha256']} sha256
 * @property {Set<Consumer>} consumers those that the client must flush before it closes
 *
 * @typedef {object} AppParts
 * @property {import('./lanes.js').Lanes} lanes handle the direct channels, whose messages the consumer then does not yield
 * @property {boolean} readsInbox
 */

const REPLY_ID_BYTES = 16;
const PRIVATE_ID = /^pv[0-9a-f]{32}$/;
const SERVED_KEY = 'raftogram.serve'; // a preference, whose value is the bot's id
const FIRST_IDS_MAX = 1024;
// What GetUsers responds where there are no accounts, or none for this caller.
const NO_ACCOUNTS = [Status.FAILED_PRECONDITION, Status.INVALID_ARGUMENT, Status.PERMISSION_DENIED];

/** @param {import('./errors.js').CursorTrimmedError} gap */
const warnOfGap = ({ channelId, message }) => console.warn(`raftogram: skipping a gap in ${channelId}: ${message}`);

/** @param {string} message */
const invalidError = (message) => new ConnectionError(message, Status.INVALID_ARGUMENT, 'INVALID_FIELD');

/** What is not an object counts as text, so that send() rejects it unless it is a string. @param {any} content */
export function fieldsOf(content) {
  if (content instanceof Uint8Array) return { payload: content };
  return typeof content === 'object' && content !== null ? content : { text: content };
}

export class Consumer {
  #host;
  #options;
  #clusterId = '';
  #hasAccount = false;
  /** @type {Map<string, string>} by the ids of private channels */
  #firstIds = new Map();
  #controller = new AbortController();
  #marks;
  #openApp;
  /** @type {{error: unknown} | null} */
  #failure = null;
  #iterator = this.#iterate();

  /**
   * @param {Host} host
   * @param {import('./index.js').ConsumeOptions} options
   * @param {(reader: import('./sources.js').Reader) => Promise<AppParts>} [openApp]
   */
  constructor(host, options, openApp) {
    this.#openApp = openApp;
    this.#host = host;
    this.#options = options;
    const readerId = options.name ?? '';
    this.#marks = new Marks((mark, signal) => this.#call('MarkRead', { ...mark, readerId }, signal));
  }

  [Symbol.asyncIterator]() {
    return this.#iterator;
  }

  close() {
    this.#controller.abort();
    return this.#marks.flush();
  }

  /** Throws what has ended it, unless that was close(). */
  throwIfEnded() {
    if (this.#failure) throw this.#failure.error;
    if (this.#options.signal?.aborted) throw cancelledError();
  }

  get #name() {
    return this.#options.name || this.#host.subject();
  }

  // The sequences of one cluster must not become marks or reply ids in another.
  #checkCluster() {
    this.#clusterId ||= this.#host.client.clusterId;
    if (this.#clusterId !== this.#host.client.clusterId) throw new ClusterChangedError();
    return this.#clusterId;
  }

  /** @param {string} method @param {object} params @param {AbortSignal} signal */
  async #call(method, params, signal) {
    this.#checkCluster();
    const result = await this.#host.client.call(method, params, { signal });
    this.#checkCluster();
    return result;
  }

  // Stored mentions name only accounts.
  async #findAccount() {
    try {
      const { users } = await persist(() => this.#call('GetUsers', { userIds: [this.#name] }, this.#controller.signal));
      this.#hasAccount = users.length > 0;
    } catch (error) {
      if (!(error instanceof RpcError && NO_ACCOUNTS.includes(error.code))) throw error;
    }
    if (this.#options.inbox && !this.#hasAccount) throw invalidError(`"${this.#name}" has no account, and so no inbox`);
  }

  // An app keeps its position in the bot's read marks. It may run in another process, or be down.
  async #refuseIfServed() {
    if (this.#openApp || !this.#hasAccount) return;
    const { preferences = [] } = await persist(() => this.#call('ListPreferences', {}, this.#controller.signal)).catch(
      (error) => {
        if (!(error instanceof RpcError && NO_ACCOUNTS.includes(error.code))) throw error;
        return { preferences: [] };
      },
    );
    if (
      preferences.some(
        (/** @type {{key: string, value: string}} */ { key, value }) => key === SERVED_KEY && value === this.#name,
      )
    ) {
      throw new ConnectionError(
        `"${this.#name}" is run by serve, and this consumer would mark its commands as read: give the app a handler of messages instead`,
        Status.FAILED_PRECONDITION,
        'SERVED_BY_APP',
      );
    }
  }

  /**
   * Reply ids are made of the id that a channel has had first, so that they stay the same when it is made private.
   * @param {string} channelId of a private channel
   */
  async #findFirstId(channelId) {
    /** @type {import('./index.js').Methods['ListChannels'][1]['channels']} */
    let channels = [];
    try {
      ({ channels } = await persist(() =>
        this.#call('ListChannels', { prefix: channelId, limit: 1 }, this.#controller.signal),
      ));
    } catch (error) {
      if (!(error instanceof RpcError && error.code === Status.PERMISSION_DENIED)) throw error;
    }
    if (this.#firstIds.size === FIRST_IDS_MAX) this.#firstIds.clear();
    if (channels[0]?.channelId === channelId) this.#firstIds.set(channelId, channels[0].formerId ?? channelId);
  }

  async #source() {
    const { name = '', channelId, encoding = 'text', fromNow = false, direct = false, onGap } = this.#options;
    const { signal } = this.#controller;
    /** @type {import('./sources.js').Reader} */
    const reader = {
      client: this.#host.client,
      readerId: name,
      name: this.#name,
      direct,
      encoding,
      fromNow,
      signal,
      call: (method, params) => this.#call(method, params, signal),
      clusterId: () => this.#checkCluster(),
      drop: async (error) => {
        await onGap?.(error);
      },
      delivery: (place, message) => this.#delivery(place, message),
      finish: (place, sequence) => this.#marks.advance(place, sequence),
      fail: (error) => {
        if (!signal.aborted) this.#failure = { error };
        this.#controller.abort();
      },
      replyId: (text) => this.#replyId(text),
      skip: async (error) => {
        if (!onGap && channelId !== undefined) throw error;
        await (onGap ?? warnOfGap)(error);
        const cursor = String(BigInt(error.firstSequence) - 1n);
        this.#marks.advance({ channelId: error.channelId }, cursor);
        return cursor;
      },
    };
    const app = await this.#openApp?.(reader);
    if (app) await persist(() => reader.call('SetPreference', { key: SERVED_KEY, value: reader.name }));
    if (this.#options.inbox) return inbox(reader, app);
    return channelId === undefined ? allChannels(reader) : oneChannel(reader, channelId);
  }

  async *#iterate() {
    const { signal, timeoutMs } = this.#options;
    const stop = () => this.#controller.abort();
    const isStopped = () => this.#controller.signal.aborted;
    if (signal?.aborted) throw cancelledError();
    if (this.#options.inbox && this.#options.channelId !== undefined)
      throw invalidError('a consumer reads the inbox or a channel, not both');
    if (this.#options.direct && !this.#options.inbox) throw invalidError('direct is an option of the inbox');
    signal?.addEventListener('abort', stop);
    this.#host.consumers.add(this);
    let hasFailed = false;
    try {
      // Only this has a deadline. Once a node has responded, the consumer outlasts any outage.
      await this.#host.client.call('Discover', {}, { timeoutMs, signal: this.#controller.signal });
      await this.#findAccount();
      if (this.#options.channelId === undefined) await this.#refuseIfServed();
      for await (const [place, message] of await this.#source()) {
        if (PRIVATE_ID.test(place.channelId) && !this.#firstIds.has(place.channelId))
          await this.#findFirstId(place.channelId);
        if (message.interaction || (this.#options.inbox && PRIVATE_ID.test(place.channelId)))
          await this.#refuseIfServed();
        if (isStopped()) break;
        // A loop that ends with break or an exception does not return here, so its message comes again.
        yield this.#delivery(place, message);
        this.#marks.advance(place, message.sequence);
      }
    } catch (error) {
      hasFailed = true;
      if (!isStopped()) throw error;
    } finally {
      signal?.removeEventListener('abort', stop);
      // A lost mark must not hide the error that has ended the loop, and the caller of close() learns of it there.
      const isQuiet = hasFailed || isStopped();
      await this.close()
        .catch((error) => {
          if (!isQuiet) throw error;
        })
        .finally(() => this.#host.consumers.delete(this));
    }
    this.throwIfEnded();
  }

  /**
   * @param {import('./marks.js').Place} place
   * @param {StoredMessage} message
   * @returns {import('./index.js').Delivery}
   */
  #delivery(place, message) {
    const { channelId } = place;
    const firstId = this.#firstIds.get(channelId) ?? channelId;
    const name = this.#name;
    const { kind, isDeleted, isImported, authorId, sequence, mentioned } = message;
    const mentions =
      kind === 'MESSAGE' &&
      !isDeleted &&
      !isImported &&
      !message.interaction &&
      authorId !== name &&
      (mentioned && this.#hasAccount
        ? mentioned.userIds.includes(name)
        : isMentioned(message.text ?? new TextDecoder().decode(payloadBytes(message)), name));
    const replies = new Steps();
    let previous = Promise.resolve('');
    return {
      ...message,
      channelId,
      mentions,
      ack: () => this.#marks.advance(place, sequence),
      reply: (content, options) =>
        replies.take(fieldsOf(content), async (number, fields) => {
          const text = [name, firstId, sequence, number].join('\n');
          // Digests may complete in any order, and replies must keep theirs.
          previous = previous.then(() => this.#replyId(text));
          const clientMessageId = await previous;
          this.#checkCluster();
          return this.#host.client
            .send(
              {
                authorId: this.#options.name,
                targetSequence: kind === 'MESSAGE' ? sequence : undefined,
                ...fields,
                channelId,
                clientMessageId,
              },
              options,
            )
            .catch((error) => {
              // Such a message would otherwise come first again, and stop the bot at every start.
              const isClosed = error.reason === 'CHANNEL_ARCHIVED' || error.reason === 'CHANNEL_RESTRICTED';
              if (isClosed || (error.reason === 'FORBIDDEN' && this.#options.inbox))
                this.#marks.advance(place, sequence);
              throw error;
            });
        }),
    };
  }

  /** @param {string} text */
  async #replyId(text) {
    const digest = await this.#host.sha256(new TextEncoder().encode(text));
    return `re-${Array.from(digest.subarray(0, REPLY_ID_BYTES), (byte) => byte.toString(16).padStart(2, '0')).join('')}`;
  }
}
