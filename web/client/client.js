// The client's public face: checks the arguments, and passes each request to the part that serves it.
// raftogram.d.ts describes the methods.
import { Connection } from './connection.js';
import { closedError } from './errors.js';
import { ChannelWatch, Subscription } from './feeds.js';
import { download, exchange, upload } from './files.js';
import { ALSO_WITHOUT_TOKEN, READS, WITHOUT_TOKEN } from './methods.js';
import { withDefaults } from './options.js';
import { callRepeatedly } from './repeats.js';
import { checkMessages, requireObject } from './requests.js';
import { deadlineTimer } from './timing.js';

/**
 * @typedef {import('../raftogram.js').Address} Address
 * @typedef {import('../raftogram.js').CallOptions} CallOptions
 * @typedef {import('./feeds.js').Handlers} Handlers
 */

const HELD_TAG = Symbol('an option of a call: it is conditional');

export class Client {
  #connection;

  /** @param {Address | Address[]} addresses @param {import('../raftogram.js').Options} [options] */
  constructor(addresses, options = {}) {
    requireObject(options, 'connect(address, {getToken})');
    this.#connection = new Connection([addresses].flat(), withDefaults(options));
  }

  get state() {
    return this.#connection.state;
  }

  get hello() {
    return this.#connection.hello;
  }

  get leader() {
    return this.#connection.leader;
  }

  get clusterId() {
    return this.#connection.clusterId;
  }

  get url() {
    return this.#connection.url;
  }

  get slackMs() {
    return this.#connection.speed.slackMs;
  }

  get nodes() {
    return this.#connection.nodes.all.map(({ url, nodeId }) => ({ url, nodeId }));
  }

  get isProxied() {
    return this.#connection.isProxied;
  }

  // For clients/js and the web UI. It is not part of the API.
  [Symbol.for('raftogram.link')]() {
    const connection = this.#connection;
    const { wire, calls, subscriptions, nodes } = connection;
    return {
      lastHeard: () => wire.lastHeard,
      isBusy: () => calls.size + subscriptions.size > 0,
      pendingUnits: () => calls.units,
      /** @param {import('./options.js').Peer[]} peers @param {string} clusterId */
      learn: (peers, clusterId) => {
        nodes.learnPeers(Object.assign(connection.hello ?? {}, { peers }));
        connection.checkCluster(clusterId);
      },
      /** @param {number} ms @param {(error: Error) => void} fail */
      afterTimeout: (ms, fail) => deadlineTimer(() => fail(connection.notConnectedError()), ms),
      request: exchange.bind(null, connection),
      leave: () => connection.leave(),
      wantsReplica: () => nodes.wantsReplica,
      /** @param {string} url */
      moveTo: (url) => {
        connection.wantedUrl = url;
      },
    };
  }

  /** @type {import('./events.js').Events['on']} */
  on(name, handler) {
    return this.#connection.events.on(name, handler);
  }

  /** @param {string} method @param {any} [params] @param {CallOptions & {[HELD_TAG]?: string}} [options] */
  async call(method, params = {}, options = {}) {
    const connection = this.#connection;
    if (typeof method !== 'string') throw new TypeError('call() needs the name of a method');
    requireObject(options, 'call(method, params, {timeoutMs})');
    const { timeoutMs = connection.options.callTimeoutMs, retry = false, signal, [HELD_TAG]: tag } = options;
    checkMessages(method, params);
    if (method === 'Subscribe' || method === 'Unsubscribe')
      throw new TypeError(`use client.subscribe() in place of ${method}`);
    if (method === 'WatchChannels') throw new TypeError('use client.watchChannels() in place of WatchChannels');
    const request = { method, params, timeoutMs, retry, signal, tag };
    if (method === 'GetOrganization' && !connection.is('open')) await connection.anonymous.awaitLogin(request); // it adds the links
    const isAnonymous = WITHOUT_TOKEN.has(method) || (ALSO_WITHOUT_TOKEN.has(method) && !connection.is('open'));
    if (isAnonymous && !connection.is('closed')) return connection.anonymous.call(request);
    return await callRepeatedly(connection, request);
  }

  /** @param {string} method @param {any} params @param {string} tag @param {CallOptions} [options] */
  async readIfChanged(method, params, tag, options = {}) {
    if (!READS.has(method) || WITHOUT_TOKEN.has(method))
      throw new TypeError('readIfChanged() needs a method that only reads');
    requireObject(options, 'readIfChanged(method, params, tag, {timeoutMs})');
    return this.call(method, params, { ...options, [HELD_TAG]: String(tag ?? '') });
  }

  /** @param {object} params @param {CallOptions} [options] */
  async login(params, options) {
    return this.#connection.login.useSession(await this.call('Login', params, { retry: true, ...options }));
  }

  /** @param {object} params @param {CallOptions} [options] */
  async register(params, options) {
    return this.#connection.login.useSession(await this.call('Register', params, { retry: true, ...options }));
  }

  refreshIdentity() {
    const { login } = this.#connection;
    if (this.#connection.is('open') && login.token) login.authenticate();
  }

  refreshToken() {
    if (this.#connection.is('open')) this.#connection.login.renew();
  }

  /**
   * @param {import('../raftogram.js').NewMessage} message
   * @param {CallOptions} [options]
   * @param {unknown} [mapped] as the callback of map(), this gets an index and the array
   */
  send(message, options = {}, mapped = undefined) {
    return new Promise((resolve, reject) => {
      requireObject(message, 'send({channelId, text})');
      if (!Array.isArray(mapped)) requireObject(options, 'send(message, {timeoutMs})');
      const { timeoutMs = this.#connection.options.sendTimeoutMs, signal } = options;
      this.#connection.sends.add(message, { timeoutMs, signal, resolve, reject });
    });
  }

  /** @type {import('../raftogram.js').Client['upload']} */
  upload(file, options = {}) {
    return upload(this.#connection, file, options);
  }

  /** @type {import('../raftogram.js').Client['download']} */
  download(fileId, options = {}) {
    return download(this.#connection, fileId, options);
  }

  /** @param {import('../raftogram.js').SearchParams} params @param {CallOptions} [options] */
  async *search(params, options) {
    requireObject(params, 'search({query})');
    let { pageToken } = params;
    do {
      const page = await this.call('SearchMessages', { ...params, pageToken }, { retry: true, ...options });
      pageToken = page.nextPageToken;
      yield page;
    } while (pageToken);
  }

  /**
   * @param {string} channelId
   * @param {import('../raftogram.js').SubscribeOptions} [options]
   * @param {Handlers} [handlers]
   */
  subscribe(channelId, options = {}, handlers = {}) {
    for (const each of [options, handlers]) requireObject(each, 'subscribe(channelId, {afterSequence}, {onMessages})');
    if (this.#connection.is('closed')) throw closedError();
    return this.#connection.subscriptions.add(new Subscription(this, channelId, options, handlers));
  }

  /** @param {Record<string, unknown>} [options] @param {Handlers} [handlers] */
  watchChannels(options = {}, handlers = {}) {
    for (const each of [options, handlers]) requireObject(each, 'watchChannels({prefix}, {onChanges})');
    if (this.#connection.is('closed')) throw closedError();
    return this.#connection.subscriptions.add(new ChannelWatch(this, options, handlers));
  }

  /** @param {import('./feeds.js').AnyFeed} feed */
  unsubscribe(feed) {
    this.#connection.subscriptions.remove(feed);
  }

  wake() {
    this.#connection.wake();
  }

  close() {
    this.#connection.close();
  }
}

/**
 * Connects to a node, or to the first one that responds: 'http://127.0.0.1:8080', a list of addresses, or nothing in a
 * page that a node served. Returns a Client at once; calls wait for the connection.
 * @param {Address | Address[]} [addresses]
 * @param {import('../raftogram.js').Options} [options]
 */
export function connect(addresses = globalThis.location, options = {}) {
  return new Client(addresses, options);
}
