// The package's client: web/raftogram.js, plus what programs need and the web UI does not.
import { requireObject } from '../../../web/client/requests.js';
import { Client as Core, newClientMessageId } from '../../../web/raftogram.js';
import { AddressPolicy, urlOf } from './addresses.js';
import { streamAnswer } from './answer.js';
import { serve } from './app.js';
import { jsonOf, listOf } from './arguments.js';
import { Consumer } from './consumer.js';
import { stands, withEdits } from './current.js';
import { typed } from './errors.js';
import { greeterWith } from './greeting.js';
import { KeyValue } from './kv.js';
import { LeaderSeeker } from './leader.js';
import { paged } from './paged.js';
import { MessageStream } from './stream.js';
import { Watchdog } from './watchdog.js';

/**
 * @typedef {import('./index.js').CallOptions} CallOptions
 * @typedef {import('./index.js').Options} Options
 * @typedef {{nodeId: string, httpAddr: string}} Peer
 *
 * @typedef {object} Link the core's connection
 * @property {() => number} lastHeard
 * @property {() => boolean} isBusy a call or a subscription waits for the node
 * @property {() => number} pendingUnits the size of the calls that wait
 * @property {(peers: Peer[], clusterId: string) => void} learn
 * @property {() => boolean} wantsReplica
 * @property {(ms: number, fail: (error: Error) => void) => any} afterTimeout returns the timer
 * @property {() => void} leave
 * @property {(url: string) => void} moveTo takes effect between two batches
 *
 * @typedef {object} Platform
 * @property {boolean} seesProgress the WebSocket reports the bytes of an unfinished frame
 * @property {number} probeAfterMs
 * @property {Map<string, string>} [remotes] the IP address and port to which each URL has led
 * @property {(bytes: Uint8Array) => Promise<Uint8Array>} sha256
 */

const SEQUENCE_MAX = 2n ** 63n - 1n;

const DEFAULTS = Object.freeze({
  preferLeader: true,
  callTimeoutMs: 30000,
  backoffMinMs: 10,
  backoffMaxMs: 1000,
  quorumPatienceMs: 1500,
  rejectionsMax: 2,
  failsWithoutToken: true,
  callsMax: 100000,
  queueBytesMax: 64 * 1024 * 1024,
});

/** @param {unknown} error @returns {never} */
const throwTyped = (error) => {
  throw typed(error);
};

/** @param {AsyncIterable<import('./index.js').CurrentMessage>} messages */
async function* standing(messages) {
  for await (const message of messages) if (stands(message)) yield message;
}

/** @param {Options} options */
function withDefaults({ token, ...options }) {
  const given = Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
  const source = (typeof token === 'string' ? token && (() => token) : token) || options.getToken;
  // A token that was read from a file may have a line break and a byte order mark.
  /** @type {Options['getToken']} */
  const getToken = source && (async (...args) => (await source(...args))?.trim());
  return { ...DEFAULTS, ...given, getToken };
}

export class Client extends Core {
  #platform;
  #watchdog;
  #seeker;
  #closing = new AbortController();
  /** @type {Set<Consumer>} */
  #consumers = new Set();
  #subject = '';
  #transfers = 0;
  #policy;
  #link;
  #timeoutMs;

  /**
   * @param {import('./index.js').Address | import('./index.js').Address[]} addresses
   * @param {Options} options
   * @param {Platform} platform
   */
  constructor(addresses, options, platform) {
    const urls = [addresses ?? []].flat().map((address) => urlOf(address, Boolean(options.tls)));
    const settings = withDefaults(options);
    const policy = new AddressPolicy(urls, options, platform.remotes);
    if (settings.getToken) policy.requireSecrecy(urls);
    super(urls, { ...settings, acceptsPeer: policy.accepts.bind(policy) });
    /** @type {Link} */
    const link = /** @type {any} */ (this)[Symbol.for('raftogram.link')]();
    const greet = greeterWith(options.WebSocket ?? /** @type {any} */ (globalThis).WebSocket, this.#closing.signal);
    this.#platform = platform;
    this.#policy = policy;
    this.#link = link;
    this.#timeoutMs = settings.callTimeoutMs;
    this.#watchdog = new Watchdog(this, link, platform, greet);
    this.#seeker = settings.preferLeader ? new LeaderSeeker(this, link, greet) : null;
    /** @type {import('./index.js').KeyValue} */
    this.kv = new KeyValue(this, settings.callTimeoutMs);
    this.on('identity', ({ subject }) => {
      this.#subject = subject;
    });
  }

  /** @param {string} method @param {any} [params] @param {CallOptions} [options] @returns {Promise<any>} */
  async call(method, params, options) {
    requireObject(options, 'call(method, params, {timeoutMs})');
    if (method === 'Login' || method === 'Register') this.#policy.requireSecrecy(this.nodes.map(({ url }) => url));
    try {
      return await super.call(method, params, { ...options, retry: options?.retry ?? true });
    } catch (error) {
      throw typed(error, params?.channelId);
    }
  }

  /** @type {import('./index.js').Client['send']} */
  send(message, ...rest) {
    if (this.#transfers === 0) this.#seeker?.consider(); // a move would restart them
    // The core calls toJSON(), and rejects the send if that throws.
    const fields = message?.layout ? { ...message, layout: { toJSON: () => jsonOf(message.layout) } } : message;
    return super.send(/** @type {any} */ (fields), ...rest).catch(throwTyped);
  }

  /** @type {Core['upload']} */
  upload(file, options) {
    return this.#transfer(super.upload(file, options));
  }

  /** @type {Core['download']} */
  download(fileId, options) {
    return this.#transfer(super.download(fileId, options));
  }

  /** @template T @param {Promise<T>} transfer */
  #transfer(transfer) {
    this.#transfers += 1;
    return transfer.catch(throwTyped).finally(() => {
      this.#transfers -= 1;
    });
  }

  /**
   * @param {string} channelId
   * @param {import('./index.js').StreamOptions} [options]
   * @param {import('./index.js').SubscriptionHandlers} [handlers]
   * @returns {any}
   */
  subscribe(channelId, options = {}, handlers = undefined) {
    if (handlers)
      return super.subscribe(channelId, /** @type {import('./index.js').SubscribeOptions} */ (options), handlers);
    requireObject(options, 'subscribe(channelId, {afterSequence})');
    return new MessageStream(this, channelId, options, (fail) =>
      this.#link.afterTimeout(options.timeoutMs ?? this.#timeoutMs, fail),
    );
  }

  /** @param {import('./index.js').ConsumeOptions} [options] @returns {import('./index.js').Consumer} */
  consume(options = {}) {
    requireObject(options, 'consume({name, channelId})');
    // Without a channel it reads all, so a misspelt option would mark messages as read that it was never meant to see.
    const unknown =
      options.channelId === undefined &&
      Object.keys(options).find((key) => /^channel/i.test(key) && key !== 'channelId');
    if (unknown) throw new TypeError(`consume() has no option ${unknown}: it is called channelId`);
    return new Consumer(this.#host, options);
  }

  /** @returns {import('./consumer.js').Host} */
  get #host() {
    return { client: this, subject: () => this.#subject, sha256: this.#platform.sha256, consumers: this.#consumers };
  }

  /** @type {import('./index.js').Client['serve']} */
  async serve(app) {
    await serve(this.#host, requireObject(app, 'serve({commands, onPress})'));
  }

  /** @type {import('./index.js').Client['runCommand']} */
  async runCommand(channelId, name, text = '', given = {}) {
    const { clientMessageId, ...options } = requireObject(given, 'runCommand(channelId, name, text, {timeoutMs})');
    return this.call(
      'RunCommand',
      { channelId, name, text, clientMessageId: clientMessageId || newClientMessageId() },
      options,
    );
  }

  /** @type {import('./index.js').Client['pressButton']} */
  async pressButton(channelId, sequence, actionId, given = {}) {
    const { clientMessageId, ...options } = requireObject(
      given,
      'pressButton(channelId, sequence, actionId, {timeoutMs})',
    );
    return this.call(
      'PressButton',
      { channelId, sequence: String(sequence), actionId, clientMessageId: clientMessageId || newClientMessageId() },
      options,
    );
  }

  /** @type {import('./index.js').Client['streamAnswer']} */
  async streamAnswer(channelId, sequence, pieces, options = {}) {
    return streamAnswer(
      this,
      { channelId, sequence: String(sequence) },
      pieces,
      requireObject(options, 'streamAnswer(channelId, sequence, pieces, {layout})'),
    );
  }

  /** @type {import('./index.js').Client['publishHome']} */
  async publishHome(userId, view, options) {
    return (
      await this.call(
        'SetView',
        { operation: 'PUBLISH', userId, content: jsonOf(view), requestId: newClientMessageId() },
        options,
      )
    ).view;
  }

  /** @type {import('./index.js').Client['history']} */
  history(channelId, given = {}) {
    const {
      afterSequence,
      fromTimeUnixMs,
      encoding = 'text',
      current,
      ...options
    } = requireObject(given, 'history(channelId, {afterSequence})');
    const start = { afterSequence: afterSequence?.toString(), fromTimeUnixMs };
    const after = (/** @type {any} */ { sequence }) => ({ afterSequence: sequence, fromTimeUnixMs: undefined });
    if (!current)
      return paged(this, 'ReadHistory', (page) => page.messages, { channelId, encoding, ...start }, after, options);
    return standing(
      paged(
        this,
        'ReadHistory',
        (page) => this.#withEdits(channelId, page.messages, encoding, options),
        { channelId, ...start },
        after,
        options,
      ),
    );
  }

  /** @type {import('./index.js').Client['historyBefore']} */
  historyBefore(channelId, given = {}) {
    const {
      beforeSequence = SEQUENCE_MAX,
      encoding = 'text',
      current,
      ...options
    } = requireObject(given, 'historyBefore(channelId, {beforeSequence})');
    // To the server, 0 means that there is no such limit, and it would start at the oldest message.
    const start = String(BigInt(beforeSequence) || 1n);
    const after = (/** @type {any} */ { sequence }) => ({ beforeSequence: sequence });
    if (!current)
      return paged(
        this,
        'ReadHistory',
        (page) => page.messages.reverse(),
        { channelId, encoding, beforeSequence: start },
        after,
        options,
      );
    return standing(
      paged(
        this,
        'ReadHistory',
        (page) => this.#withEdits(channelId, page.messages.reverse(), encoding, options),
        { channelId, beforeSequence: start },
        after,
        options,
      ),
    );
  }

  /** @param {string} channelId @param {import('./index.js').StoredMessage[]} messages @param {string} encoding @param {CallOptions} options */
  #withEdits(channelId, messages, encoding, options) {
    return withEdits((method, params) => this.call(method, params, options), channelId, messages, encoding);
  }

  /** @type {import('./index.js').Client['thread']} */
  thread(channelId, rootSequence, given = {}) {
    const { encoding = 'text', ...options } = requireObject(given, 'thread(channelId, rootSequence, {encoding})');
    return paged(
      this,
      'ReadThread',
      (page) => this.#withEdits(channelId, page.messages, encoding, options),
      { channelId, rootSequence: String(rootSequence) },
      ({ sequence }) => ({ afterSequence: sequence }),
      options,
    );
  }

  /** @type {import('./index.js').Client['channels']} */
  channels(given = {}) {
    const { prefix, query, joinedOnly, withPermissions, ...options } = requireObject(given, 'channels({prefix})');
    return paged(
      this,
      'ListChannels',
      (page) => page.channels,
      { prefix, query, joinedOnly, withPermissions },
      ({ channelId }) => ({ afterChannelId: channelId }),
      options,
    );
  }

  /** @type {import('./index.js').Client['members']} */
  members(channelId, options = {}) {
    return paged(
      this,
      'ListChannelMembers',
      (page) => page.members,
      { channelId },
      ({ userId }) => ({ afterUserId: userId }),
      options,
    );
  }

  /** @type {import('./index.js').Client['createChannel']} */
  async createChannel(channelId, given = {}, mapped = undefined) {
    const {
      name = channelId,
      retention,
      ...options
    } = requireObject(Array.isArray(mapped) ? {} : given, 'createChannel(channelId, {name})');
    return this.call('CreateChannel', { channelId, name, retention }, options);
  }

  /** @type {import('./index.js').Client['deleteChannel']} */
  async deleteChannel(channelId, options) {
    await this.call('DeleteChannel', { channelId }, options);
  }

  /** @type {import('./index.js').Client['setArchived']} */
  async setArchived(channelId, isArchived = true, options = undefined) {
    await this.call('ArchiveChannel', { channelId, isArchived }, options);
  }

  /** @type {import('./index.js').Client['joinChannel']} */
  async joinChannel(channelId, options) {
    await this.call('JoinChannel', { channelId }, options);
  }

  /** @type {import('./index.js').Client['leaveChannel']} */
  async leaveChannel(channelId, options) {
    await this.call('LeaveChannel', { channelId }, options);
  }

  /** @type {import('./index.js').Client['createPrivateChannel']} */
  async createPrivateChannel(params, options) {
    const requestId = params?.requestId || newClientMessageId();
    return (await this.call('CreatePrivateChannel', { ...params, requestId }, options)).channel;
  }

  /** @type {import('./index.js').Client['openDirect']} */
  async openDirect(userIds, options) {
    return (await this.call('OpenDirect', { userIds: listOf(userIds) }, options)).channel;
  }

  /** @type {import('./index.js').Client['addMembers']} */
  async addMembers(channelId, userIds, options) {
    await this.call('AddChannelMembers', { channelId, userIds: listOf(userIds) }, options);
  }

  /** @type {import('./index.js').Client['removeMember']} */
  async removeMember(channelId, userId, options) {
    await this.call('RemoveChannelMember', { channelId, userId }, options);
  }

  /** @type {import('./index.js').Client['setEndUser']} */
  async setEndUser(params, options) {
    return (await this.call('SetEndUser', requireObject(params, 'setEndUser({subject, displayName})'), options)).user;
  }

  /** @type {import('./index.js').Client['getEndUser']} */
  async getEndUser(subject, options) {
    return (await this.call('GetEndUser', { subject }, options)).user;
  }

  /** @type {import('./index.js').Client['setChannelMetadata']} */
  async setChannelMetadata(channelId, metadata, options) {
    return (await this.call('SetChannelMetadata', { channelId, metadata }, options)).channel;
  }

  /** @type {import('./index.js').Client['conversations']} */
  conversations(given = {}) {
    const { unreadOnly, endUsersOnly, metadata, readerId, ...options } = requireObject(
      given,
      'conversations({unreadOnly})',
    );
    const params = { unreadOnly, endUsersOnly, metadata, readerId };
    return paged(this, 'ListConversations', (page) => page.conversations, params, null, options);
  }

  /** @type {import('./index.js').Client['createConversationsHook']} */
  createConversationsHook(name, url, options) {
    return this.call('CreateOutgoingHook', { name, url, allConversations: true }, options);
  }

  async close() {
    if (this.#consumers.size > 0) await Promise.allSettled([...this.#consumers].map((consumer) => consumer.close()));
    this.#closing.abort();
    this.#watchdog.close();
    super.close();
  }
}
