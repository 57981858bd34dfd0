// Short connections without a token, beside the client's own: for calls such as Login, and to learn the cluster's id.
import { isWorthRepeating } from './errors.js';
import { TOKEN_WAIT_MS } from './login.js';
import { READS } from './methods.js';
import { callRepeatedly } from './repeats.js';
import { deadlineTimer, now } from './timing.js';

/** @typedef {import('./connection.js').Connection} Connection */

export class Anonymous {
  /** @type {Set<Connection>} */
  #others = new Set();
  /** @type {WebSocket | null} the socket whose hello had no cluster id */
  #learningFor = null;
  /** @type {import('./timing.js').Timer} */
  #learnTimer;
  #connection;

  /** @param {Connection} connection */
  constructor(connection) {
    this.#connection = connection;
  }

  /**
   * Waits while the client connects with a token that is at hand, but not for a user to log in. The time is taken from
   * the request's.
   * @param {import('./repeats.js').Request} request
   */
  async awaitLogin(request) {
    const connection = this.#connection;
    const deadline = now() + request.timeoutMs;
    while (connection.is('connecting') && connection.options.getToken && request.timeoutMs > 0) {
      await new Promise((done) => {
        const timer = deadlineTimer(end, request.timeoutMs);
        const stop = connection.events.on('state', end);
        function end() {
          clearTimeout(timer);
          stop();
          setTimeout(done);
        }
      });
      request.timeoutMs = deadline - now();
    }
  }

  /**
   * A connection that waits for a token may end at any moment, so only reads try it. Other calls get a new one.
   * @param {import('./repeats.js').Request} request
   */
  async call(request) {
    const connection = this.#connection;
    const { readsEarly } = connection.options;
    const deadline = now() + request.timeoutMs;
    const waitsForToken = connection.is('login') && connection.wire.socket;
    if (readsEarly && waitsForToken && READS.has(request.method)) {
      try {
        return await callRepeatedly(connection, { ...request, retry: false, isBeforeLogin: true });
      } catch (/** @type {any} */ error) {
        if (connection.is('closed') || now() >= deadline || !isWorthRepeating(error, true)) throw error;
      }
    }
    const other = connection.openAnonymous([connection.url, ...connection.nodes.all.map(({ url }) => url)]);
    this.#others.add(other);
    try {
      const result = await callRepeatedly(other, { ...request, timeoutMs: deadline - now() });
      if (readsEarly) this.#takeOver(other);
      return result;
    } finally {
      this.#others.delete(other);
      other.close();
    }
  }

  /**
   * The token that Login has returned can then be presented without another handshake.
   * @param {Connection} other
   */
  #takeOver(other) {
    const connection = this.#connection;
    const leftMs = other.openedAt + TOKEN_WAIT_MS - now();
    const isWanted = connection.is('login') && connection.login.tokensTried === 0;
    const isSame = other.url === connection.url && other.clusterId === connection.clusterId;
    const isUsable = other.is('open') && leftMs > 0;
    if (!isWanted || !isSame || !isUsable) return;
    connection.hangUp();
    connection.hello = other.hello;
    connection.wire.takeFrom(other.wire);
    connection.patience.limit(leftMs, () => connection.hangUp());
  }

  // A connection from before the first election has results now, which a restore would outdate. Only hello has the id.
  learnClusterOnce() {
    if (this.#learningFor !== this.#connection.wire.socket) this.#learnCluster();
  }

  #learnCluster() {
    const connection = this.#connection;
    if (connection.isAnonymous || connection.clusterId) return;
    const { socket } = connection.wire;
    this.#learningFor = socket;
    const other = connection.openAnonymous([connection.url]);
    this.#others.add(other);
    other.events.on('state', ({ state }) => {
      if (state === 'connecting' || !this.#others.delete(other)) return;
      other.close();
      if (connection.wire.socket !== socket) return;
      connection.checkCluster(other.clusterId);
      if (connection.clusterId) return;
      this.#learnTimer = setTimeout(() => this.#learnCluster(), connection.options.backoffMaxMs);
    });
  }

  stopLearning() {
    clearTimeout(this.#learnTimer);
  }

  close() {
    for (const other of this.#others) other.close();
  }
}
