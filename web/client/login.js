// Who the client is: gets a token from the application, presents it with Authenticate, and renews it.
import { ConnectionError, RpcError, Status } from './errors.js';
import { backoffMs, now } from './timing.js';

export const LOGIN_ID = 'login'; // of the calls of Authenticate; the others have numbers
export const TOKEN_WAIT_MS = 4000; // a node waits 5 s for Authenticate
const NO_TOKEN = 'the node wants a token, and connect() was given none';

export class Login {
  token = '';
  tokensTried = 0; // since the last stable connection
  /** @type {ConnectionError | null} why nothing waits for the token that is being asked for */
  error = null;
  #hasHadToken = false;
  #rejections = 0; // of tokens, in a row
  #round = 0; // counts the changes of the token: a late result of getToken() is dropped
  #renewedAt = -Infinity;
  /** @type {import('./timing.js').Timer} */
  #renewTimer;
  #connection;

  /** @param {import('./connection.js').Connection} connection */
  constructor(connection) {
    this.#connection = connection;
  }

  // A node serves nothing behind Authenticate before it has responded to that, nor after it has refused the token.
  present() {
    const { options, subscriptions, calls } = this.#connection;
    this.authenticate();
    if (!options.readsEarly) return;
    subscriptions.askAll();
    calls.transmitLeadingReads();
  }

  authenticate() {
    const request = { jsonrpc: '2.0', id: LOGIN_ID, method: 'Authenticate', params: { token: this.token } };
    this.#connection.wire.write(JSON.stringify(request));
  }

  /** @param {import('./calls.js').Response} response */
  onResponse({ result, error }) {
    const connection = this.#connection;
    if (!error) {
      this.#rejections = 0;
      connection.events.emit('identity', result);
      if (connection.is('connecting')) connection.enter();
    } else if (error.code === Status.UNAUTHENTICATED) {
      const rejectedToken = this.token;
      this.token = '';
      this.#rejections += 1;
      this.askForToken(error.data?.reason ?? 'TOKEN_INVALID', { rejectedToken, why: error.message });
    } else {
      connection.refusal = ` (earlier, one refused the login: ${error.message})`;
      connection.failure = '';
      connection.leave(new RpcError(error.message ?? 'error', error));
    }
  }

  onLoggedOut() {
    this.token = '';
    this.askForToken('TOKEN_EXPIRED');
  }

  /** @param {import('../raftogram.js').LoginResult} session */
  useSession(session) {
    if (this.#connection.is('closed')) return session;
    this.token = session.token;
    this.#round += 1;
    this.#connection.restart();
    return session;
  }

  /**
   * Each further token is tried after a longer pause, of which the time in getToken() is a part.
   * @param {string} reason
   * @param {{rejectedToken?: string, keepsSocket?: boolean, why?: string}} [details]
   */
  async askForToken(reason, { rejectedToken, keepsSocket = false, why = NO_TOKEN } = {}) {
    const connection = this.#connection;
    const { getToken, rejectionsMax, failsWithoutToken } = connection.options;
    connection.resetBackoffIfStable();
    const dueAt = this.tokensTried === 0 ? 0 : now() + backoffMs(this.tokensTried, connection.options);
    const tokenUrl = connection.hello?.tokenUrl ?? '';
    this.#suspend(keepsSocket && dueAt === 0);
    const isHopeless = !getToken || (rejectedToken && this.#rejections >= rejectionsMax);
    this.error = isHopeless ? new ConnectionError(why, Status.UNAUTHENTICATED, reason) : null;
    if (this.error) connection.rejectAll(this.error, rejectionsMax < Infinity);
    if (connection.is('closed')) return; // by a handler
    connection.announce('login', { reason });
    const round = this.#round;
    let token = '';
    let failure = '';
    try {
      token = (await getToken?.({ reason, tokenUrl }, rejectedToken)) ?? '';
    } catch (/** @type {any} */ error) {
      failure = `the token function failed: ${error?.message}`; // it is asked for again after a pause
      connection.failure = `: ${failure}`;
    }
    if (!connection.is('login') || round !== this.#round) return;
    if (failure && failsWithoutToken && !this.#hasHadToken) {
      this.error = new ConnectionError(failure, Status.UNAUTHENTICATED, 'TOKEN_UNAVAILABLE');
      connection.rejectAll(this.error, true);
      if (connection.is('login')) connection.announce('login', { reason }); // ends the transfers that wait
    }
    this.#resume(token, dueAt);
  }

  /**
   * Looking for a token may take longer than a node waits, so a new connection is kept only that long.
   * @param {boolean} keepsSocket
   */
  #suspend(keepsSocket) {
    const connection = this.#connection;
    connection.state = 'login';
    connection.openedAt = 0;
    if (keepsSocket) {
      connection.patience.limit(TOKEN_WAIT_MS, () => connection.hangUp());
      connection.calls.requeue();
    } else {
      connection.hangUp();
    }
    connection.subscriptions.pauseAll();
  }

  /** @param {string} token @param {number} dueAt the earliest time for a new connection */
  #resume(token, dueAt) {
    const connection = this.#connection;
    this.token = token;
    if (!token) {
      connection.reconnect();
      return;
    }
    this.#hasHadToken = true;
    this.tokensTried += 1;
    if (!connection.wire.socket) {
      connection.openAfter(Math.max(0, dueAt - now()));
      return;
    }
    connection.openedAt = now();
    connection.patience.expectHeartbeats();
    connection.announce('connecting');
    if (connection.is('connecting')) this.present();
  }

  /**
   * If the new token also ends within a minute, the node reports that again at once.
   * @param {number} leftMs
   */
  planRenewal(leftMs) {
    const dueAt = this.#renewedAt + Math.max(this.#connection.options.backoffMaxMs, leftMs / 2);
    this.stopRenewal();
    this.#renewTimer = setTimeout(() => this.renew(), Math.max(0, dueAt - now()));
  }

  stopRenewal() {
    clearTimeout(this.#renewTimer);
  }

  async renew() {
    const { options, hello, wire } = this.#connection;
    const { socket } = wire;
    this.#renewedAt = now();
    let token;
    try {
      token = await options.getToken?.({ reason: 'TOKEN_EXPIRING', tokenUrl: hello?.tokenUrl ?? '' });
    } catch {
      return; // the old one is used to its end
    }
    if (!token || wire.socket !== socket || !this.#connection.is('open')) return;
    this.token = token;
    this.authenticate();
  }
}
