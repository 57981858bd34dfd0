// Keeps each feed subscribed. After an interruption it goes on where it was, without a gap or a duplicate.
import { ConnectionError, RpcError, Status, statusName } from './errors.js';
import { ChannelWatch, expandMessage, Subscription } from './feeds.js';
import { backoffMs, now } from './timing.js';

/**
 * @typedef {import('./errors.js').RaftogramError} RaftogramError
 * @typedef {import('./feeds.js').AnyFeed} Feed
 * @typedef {{subscription: string} & Record<string, any>} Notification
 */

const FINAL = [
  Status.INVALID_ARGUMENT,
  Status.NOT_FOUND,
  Status.FAILED_PRECONDITION,
  Status.OUT_OF_RANGE,
  Status.UNIMPLEMENTED,
  Status.PERMISSION_DENIED,
];

/**
 * A feed ends permanently only for errors that a new attempt cannot change.
 * @param {RaftogramError} error
 */
const isFinal = ({ code }) => FINAL.includes(code) || code < 0;

export class Subscriptions {
  /** @type {Set<Feed>} */
  #feeds = new Set();
  /** @type {Map<string | null, Feed>} the live ones */
  #byId = new Map();
  #connection;

  /** @param {import('./connection.js').Connection} connection */
  constructor(connection) {
    this.#connection = connection;
  }

  get size() {
    return this.#feeds.size;
  }

  /** @template {Feed} T @param {T} feed */
  add(feed) {
    this.#feeds.add(feed);
    if (this.#connection.is('open')) this.#ask(feed);
    return feed;
  }

  /** @param {Feed} feed */
  remove(feed) {
    if (feed.state === 'ended') return;
    if (feed.id !== null) this.#unsubscribe(feed.id);
    this.#end(feed);
  }

  askAll() {
    for (const feed of [...this.#feeds]) this.#ask(feed);
  }

  pauseAll() {
    for (const feed of this.#feeds) this.#pause(feed);
  }

  /** @param {RaftogramError} [error] */
  endAll(error) {
    for (const feed of [...this.#feeds]) this.#end(feed, error);
  }

  // Ids are valid on one connection only.
  forgetIds() {
    this.#byId.clear();
  }

  /** @param {Notification | [string, any[]]} params an object if the node does not know `sparse` */
  onMessages(params) {
    const [id, messages = []] = Array.isArray(params)
      ? [params[0], params[1].map(expandMessage)]
      : [params.subscription, params.messages];
    const feed = this.#byId.get(id);
    if (!(feed instanceof Subscription)) {
      this.#unsubscribe(id); // the response to its request came too late
      return;
    }
    const { fresh, missing } = feed.advance(messages);
    this.#connection.events.emit('received', { channelId: feed.channelId, result: { messages: fresh } });
    if (fresh.length > 0) feed.tell('onMessages', fresh);
    if (missing && feed.id === id) {
      this.#unsubscribe(id);
      this.#interrupted(feed, new ConnectionError(`message ${missing} is missing`, Status.INTERNAL, 'GAP'));
    }
  }

  /** @param {Notification} notification */
  onChannels({ subscription: id, ...page }) {
    const feed = this.#byId.get(id);
    if (feed instanceof ChannelWatch) feed.tell('onChanges', feed.advance(page));
    else this.#unsubscribe(id);
  }

  /** @param {Notification} notification */
  onPresence({ subscription: id, channelId, ...presence }) {
    const feed = this.#byId.get(id);
    if (!(feed instanceof Subscription)) return;
    const isFirst = !feed.hasPresence;
    feed.hasPresence = true;
    feed.tell('onPresence', { ...presence, isFirst });
  }

  /** @param {Notification} notification */
  onSignal({ subscription: id, channelId, ...signal }) {
    this.#byId.get(id)?.tell('onSignal', signal);
  }

  /** @param {Notification} notification */
  onReads({ subscription: id, reads }) {
    this.#byId.get(id)?.tell('onReads', reads);
  }

  /** @param {Notification} notification */
  onEnded({ subscription: id, code, data }) {
    const feed = this.#byId.get(id);
    const status = data?.status ?? statusName(code);
    if (feed) this.#interrupted(feed, new RpcError(`the subscription ended: ${status}`, { code, data }));
  }

  /** @param {Feed} feed */
  #ask(feed) {
    if (feed.state !== 'waiting' || feed.isAsking) return;
    const { calls, clusterId, options } = this.#connection;
    clearTimeout(feed.timer);
    feed.isAsking = true;
    // Plain callbacks, not a promise: messages may follow in the very frame of the response.
    calls.enqueue({
      ...feed.request(clusterId),
      timeoutMs: options.attemptTimeoutMs,
      isRepeatable: true,
      isBound: true,
      resolve: (result) => this.#granted(feed, result),
      reject: (error) => this.#refused(feed, error),
    });
  }

  /** @param {Feed} feed @param {{subscription: string, clusterId?: string, lastSequence?: string}} result */
  #granted(feed, result) {
    feed.isAsking = false;
    if (feed.state === 'ended') {
      this.#unsubscribe(result.subscription);
      return;
    }
    this.#connection.clusterId ||= result.clusterId ?? ''; // hello has none before the first election
    feed.id = result.subscription;
    feed.liveSince = now();
    feed.begin(result);
    this.#byId.set(feed.id, feed);
    feed.setState('live');
  }

  /** @param {Feed} feed @param {RaftogramError} error */
  #refused(feed, error) {
    feed.isAsking = false;
    if (feed.state === 'ended') return;
    if (error.reason === 'CONNECTION_LOST' || error.reason === 'CLOSED') return;
    this.#interrupted(feed, error);
  }

  /** @param {Feed} feed @param {RaftogramError} error */
  #interrupted(feed, error) {
    const connection = this.#connection;
    this.#pause(feed);
    if (error.reason === 'SECOND_FACTOR_REQUIRED') connection.events.emit('secondFactorRequired', error);
    if (error.reason === 'PASSWORDS_DISABLED') connection.events.emit('signOnRequired', error);
    if (feed.state === 'ended') return; // by a handler
    if (isFinal(error)) {
      this.#end(feed, error);
      if (error.reason === 'CLUSTER_CHANGED') {
        connection.events.emit('clusterChanged', { previous: connection.clusterId, current: '' });
      }
    } else if (error.code === Status.DATA_LOSS && connection.hasOtherNodes) {
      connection.leave(); // the disk of this node is damaged; another node has the messages
    } else {
      const askAgain = () => connection.is('open') && this.#ask(feed);
      feed.timer = setTimeout(askAgain, backoffMs(feed.attempt, connection.options));
      feed.attempt += 1;
    }
  }

  /** @param {Feed} feed */
  #pause(feed) {
    const wasStable = feed.state === 'live' && now() - feed.liveSince >= this.#connection.options.stableMs;
    if (wasStable) feed.attempt = 0;
    this.#release(feed);
    feed.setState('waiting');
  }

  /** @param {Feed} feed @param {RaftogramError} [error] */
  #end(feed, error) {
    this.#release(feed);
    this.#feeds.delete(feed);
    feed.setState('ended');
    if (error) feed.tell('onEnd', error);
  }

  /** @param {Feed} feed */
  #release(feed) {
    clearTimeout(feed.timer);
    this.#byId.delete(feed.id);
    feed.id = null;
  }

  /** @param {string} id */
  #unsubscribe(id) {
    if (!this.#connection.is('open')) return;
    this.#connection.wire.write(
      JSON.stringify({ jsonrpc: '2.0', method: 'Unsubscribe', params: { subscription: id } }),
    );
  }
}
