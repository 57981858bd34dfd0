// Keeps one connection to the cluster, and makes a new one when it is lost: with jittered backoff, and to whichever
// node responds. It owns the client's other parts, which reach each other through it.
//
// Each event calls the application's handlers, and those may close or wake the client. That is why the state is
// checked again after them.
import { Anonymous } from './anonymous.js';
import { Calls } from './calls.js';
import { ConnectionError, Status, closedError, clusterChangedError } from './errors.js';
import { Events } from './events.js';
import { receiveFrame } from './frames.js';
import { LinkSpeed } from './link_speed.js';
import { Login } from './login.js';
import { Nodes } from './nodes.js';
import { Patience } from './patience.js';
import { Sends } from './sends.js';
import { Subscriptions } from './subscriptions.js';
import { backoffMs, now } from './timing.js';
import { CLOSE_NORMAL, Wire, settleCertificate } from './wire.js';

const CLOSE_GOING_AWAY = 1001;
const CLOSE_OVERLOADED = 1013;
const CLOSE_LOGGED_OUT = 4401;

/**
 * @typedef {import('../raftogram.js').Events['state']['state']} State
 * @typedef {import('../raftogram.js').Events['leader']} Leader
 * @typedef {import('./errors.js').RaftogramError} RaftogramError
 *
 * @typedef {object} Greeting what the client reads of a node's first message
 * @property {string} [nodeId]
 * @property {string} [clusterId] empty before the cluster's first election
 * @property {import('./options.js').Peer[]} [peers]
 * @property {string} [publicUrl]
 * @property {boolean} [hasTls]
 * @property {boolean} [wantsToken]
 * @property {string} [tokenUrl]
 * @property {number} [heartbeatMs]
 * @property {number} [maxFrameBytes]
 * @property {number} [maxFileBytes]
 *
 * @typedef {Greeting & Partial<Leader>} Hello
 */

export class Connection {
  /** @type {State} */
  state = 'connecting';
  /** @type {Hello | null} */
  hello = null;
  /** @type {Leader | null} */
  leader = null;
  openedAt = 0; // when the node greeted; 0 while there is no connection to use
  failure = ''; // why the last attempt to connect has failed, if that is known
  refusal = ''; // why a node has last put off the login, which a node that is down must not hide
  wantedUrl = ''; // where to move between two batches
  events = new Events();
  /** @type {LinkSpeed} */
  speed = new LinkSpeed(this);
  /** @type {Patience} */
  patience = new Patience(this);
  /** @type {Login} */
  login = new Login(this);
  /** @type {Anonymous} */
  anonymous = new Anonymous(this);
  /** @type {Calls} */
  calls = new Calls(this);
  /** @type {Sends} */
  sends = new Sends(this);
  /** @type {Subscriptions} */
  subscriptions = new Subscriptions(this);
  #attempt = 0;
  /** @type {import('./timing.js').Timer} */
  #retryTimer;

  /**
   * @param {import('../raftogram.js').Address[]} addresses
   * @param {import('./options.js').Options} options
   * @param {boolean} [isAnonymous] it makes its calls without Authenticate
   */
  constructor(addresses, options, isAnonymous = false) {
    this.options = options;
    this.isAnonymous = isAnonymous;
    this.clusterId = options.clusterId;
    this.nodes = new Nodes(addresses, options);
    this.wire = new Wire(options.compress, {
      onFrame: (text) => receiveFrame(this, text),
      onClose: (code) => this.#onClose(code),
      onError: (message) => {
        this.failure = message ? `: ${message}` : '';
      },
    });
    this.openAfter(0);
  }

  get url() {
    return this.nodes.current.url;
  }

  get isProxied() {
    return this.hello !== null && this.nodes.isProxied(this.hello);
  }

  // A load balancer may give a new connection to another node.
  get hasOtherNodes() {
    return this.nodes.all.length > 1 || (this.isProxied && (this.hello?.peers ?? []).length > 1);
  }

  /** @param {State} state */
  is(state) {
    return this.state === state;
  }

  /** @param {State} state @param {object} [details] */
  announce(state, details = {}) {
    this.state = state;
    this.events.emit('state', { state, url: this.url, nodeId: this.hello?.nodeId ?? '', ...details });
  }

  notConnectedError() {
    const message = this.is('open')
      ? 'it could not be sent in time'
      : `no node can be reached${this.refusal}${this.failure}`;
    return new ConnectionError(message, Status.UNAVAILABLE, 'NOT_CONNECTED');
  }

  /**
   * Returns a second connection to the same cluster, which presents no token.
   * @param {string[]} urls
   * @returns {Connection}
   */
  openAnonymous(urls) {
    const other = new Connection(urls, { ...this.options, clusterId: this.clusterId }, true);
    other.speed.dialMs = this.speed.dialMs;
    return other;
  }

  /** @param {number} ms */
  openAfter(ms) {
    this.#retryTimer = setTimeout(() => this.#open(), ms);
  }

  #open() {
    this.announce('connecting');
    if (this.is('closed')) return;
    let socket;
    try {
      socket = new this.options.WebSocket(this.url, ['raftogram.v1.json']);
    } catch {
      this.leave(); // the policy of a browser may forbid an address, which is then like a dead node
      return;
    }
    this.wire.attach(socket);
    this.openedAt = 0;
    this.speed.noteDial();
    this.patience.expectHello();
  }

  /** @param {Hello} hello */
  onHello(hello) {
    // A restored or wiped node has no id before its first election. It may become another cluster.
    if (this.clusterId && hello.clusterId === '') {
      this.leave();
      return;
    }
    this.hello = hello;
    this.openedAt = now();
    this.speed.noteHello();
    const isExpected = !this.clusterId || this.clusterId === hello.clusterId;
    this.nodes.current.nodeId = hello.nodeId ?? '';
    this.nodes.learnPeers(hello);
    this.checkCluster(hello.clusterId);
    if (this.is('closed')) return;
    this.patience.expectHeartbeats();
    if (!hello.wantsToken || this.isAnonymous) this.enter();
    else if (this.login.token) this.login.present();
    else this.login.askForToken('TOKEN_MISSING', { keepsSocket: isExpected });
  }

  // The node has greeted, and accepted the token if it wants one.
  enter() {
    const hello = /** @type {Hello} */ (this.hello);
    this.state = 'open';
    this.failure = '';
    this.refusal = '';
    this.calls.transmitWaiting();
    this.subscriptions.askAll();
    if (this.is('open')) this.announce('open');
    if (this.is('open')) this.events.emit('hello', hello);
    if (this.is('open')) this.onLeader(hello);
  }

  /** @param {Partial<Leader>} leader */
  onLeader({ role = '', leaderId = '', hasQuorum = false }) {
    const hadQuorum = this.leader?.hasQuorum;
    this.leader = { role, leaderId, hasQuorum };
    this.patience.expectQuorum();
    this.sends.onLeader(hasQuorum);
    this.events.emit('leader', this.leader);
    if (hasQuorum && hadQuorum === false) this.subscriptions.askAll();
  }

  /** @param {string | undefined} current the id that a node has reported; none before the first election */
  checkCluster(current) {
    if (!current) return;
    const previous = this.clusterId;
    this.clusterId = current;
    if (!previous || previous === current) return;
    this.rejectAll(clusterChangedError(previous, current), true);
    this.events.emit('clusterChanged', { previous, current });
  }

  /** @param {number} code */
  #onClose(code) {
    if (this.is('login')) {
      this.hangUp();
    } else if (code === CLOSE_LOGGED_OUT && this.login.token) {
      this.login.onLoggedOut();
    } else {
      if (this.openedAt === 0) settleCertificate(this.nodes.current);
      this.reconnect({ avoid: code === CLOSE_GOING_AWAY || code === CLOSE_OVERLOADED });
    }
  }

  /** @param {number} [code] */
  #detach(code) {
    this.login.stopRenewal();
    this.patience.stop();
    this.anonymous.stopLearning();
    this.calls.forgetOverdue();
    this.subscriptions.forgetIds();
    this.wire.abandon(code);
  }

  // Ends the connection that waits for a token.
  hangUp() {
    this.#detach(CLOSE_NORMAL);
    this.calls.requeue();
  }

  resetBackoffIfStable() {
    if (this.openedAt === 0 || now() - this.openedAt < this.options.stableMs) return;
    this.#attempt = 0;
    this.login.tokensTried = 0;
  }

  /**
   * Gives up the current node for the next one.
   * @param {RaftogramError} [error]
   */
  leave(error) {
    this.reconnect({ avoid: true, error });
  }

  /** @param {{avoid?: boolean, error?: RaftogramError}} [why] */
  reconnect({ avoid, error } = {}) {
    if (this.is('closed')) return;
    this.resetBackoffIfStable();
    const wasOpen = this.openedAt > 0;
    this.openedAt = 0;
    this.state = 'waiting'; // the handlers that are called below may make calls
    this.#detach();
    // A lost connection may be an accident: the same node is tried first, then the others.
    if (!wasOpen || avoid) this.nodes.advance();
    this.calls.requeue();
    this.subscriptions.pauseAll();
    if (!this.is('waiting')) return;
    const { backoffMinMs, random } = this.options;
    const round = Math.floor(this.#attempt / this.nodes.all.length);
    const retryInMs = this.#attempt === 0 ? backoffMinMs * random() : backoffMs(round, this.options);
    this.#attempt += 1;
    this.openAfter(retryInMs);
    this.announce('waiting', { retryInMs, ...(error && { error }), ...(error?.reason && { reason: error.reason }) });
  }

  // Connects anew, at once and with no backoff left from earlier attempts.
  restart() {
    this.#attempt = 0;
    clearTimeout(this.#retryTimer);
    this.reconnect();
    this.wake();
  }

  moveIfWanted() {
    if (!this.wantedUrl || !this.is('open') || this.calls.isCommitted) return;
    const hasChanged = this.nodes.choose(this.wantedUrl);
    this.wantedUrl = '';
    if (!hasChanged) return;
    this.reconnect();
    this.wake();
  }

  // Connects at once instead of after the pause.
  wake() {
    const isDialing = this.is('connecting') && this.wire.socket && this.openedAt === 0;
    if (isDialing && this.speed.isDialLate) this.leave();
    if (!this.is('waiting')) return;
    clearTimeout(this.#retryTimer);
    this.#open();
  }

  /** @param {RaftogramError} error @param {boolean} [withSubscriptions] */
  rejectAll(error, withSubscriptions = false) {
    this.calls.rejectAll(error);
    this.sends.rejectAll(error);
    if (withSubscriptions) this.subscriptions.endAll(error);
  }

  close() {
    this.sends.sendDue(); // for callers that do not wait for their sends
    if (this.is('closed')) return;
    clearTimeout(this.#retryTimer);
    this.sends.stop();
    this.state = 'closed';
    this.#detach(CLOSE_NORMAL);
    this.anonymous.close();
    this.subscriptions.endAll();
    this.rejectAll(closedError());
    this.announce('closed');
  }
}
