// Repeats the HTTP request of an upload or download. It goes to the node of the WebSocket, which finds out which
// nodes work.
import {
  ConnectionError,
  RaftogramError,
  Status,
  cancelledError,
  closedError,
  clusterChangedError,
  isWorthRepeating,
} from './errors.js';
import { guarded } from './events.js';
import { deadlineTimer, now, repeatPauseMs, sleep } from './timing.js';

/**
 * @typedef {import('./connection.js').Connection} Connection
 *
 * @typedef {object} HttpRequest what one attempt gets
 * @property {string} url
 * @property {Record<string, string>} headers
 * @property {AbortSignal} signal
 * @property {typeof fetch} fetch
 * @property {(loaded: number, total: number, isSent?: boolean) => void} progress `isSent`: only the response is missing
 */

/**
 * @template T
 * @param {Connection} connection
 * @param {string} path
 * @param {import('../raftogram.js').TransferOptions} given
 * @param {(request: HttpRequest) => Promise<T>} run
 */
export async function transfer(connection, path, given, run) {
  const { options, speed, nodes, login } = connection;
  const { timeoutMs = options.sendTimeoutMs, signal, onProgress } = given;
  let deadline = now() + timeoutMs + speed.extraMs;
  let furthest = 0;
  /** @type {HttpRequest['progress']} */
  const progress = (loaded, total) => {
    if (loaded > furthest) deadline = now() + timeoutMs + speed.extraMs;
    furthest = Math.max(furthest, loaded);
    guarded(onProgress, { loaded, total });
  };
  let { clusterId } = connection;
  for (let attempt = 0, losses = 0; ; attempt += 1) {
    await untilOpen(connection, deadline, signal);
    clusterId ||= connection.clusterId;
    if (connection.clusterId !== clusterId) throw clusterChangedError(clusterId, connection.clusterId);
    const { token } = login;
    const url = new URL(path, nodes.after(losses).url.replace(/^ws/, 'http')).href;
    try {
      return await tryOnce(connection, { url, signal, progress }, run);
    } catch (/** @type {any} */ error) {
      const isDamaged = error.code === Status.DATA_LOSS && losses < nodes.all.length - 1;
      const isRenewed = error.code === Status.UNAUTHENTICATED && login.token !== token;
      const isRepeated = isDamaged || isRenewed || isWorthRepeating(error, true);
      const pauseMs = repeatPauseMs(attempt, options);
      if (timeoutMs === 0 || now() + pauseMs >= deadline || !isRepeated) throw error;
      losses = isDamaged ? losses + 1 : 0;
      await sleep(pauseMs);
    }
  }
}

/**
 * @param {Connection} connection
 * @param {number} deadline
 * @param {AbortSignal} [signal]
 * @returns {Promise<void>}
 */
function untilOpen(connection, deadline, signal) {
  return new Promise((resolve, reject) => {
    /** @param {Error} [error] */
    const end = (error) => {
      clearTimeout(timer);
      stopListening();
      signal?.removeEventListener('abort', check);
      if (error) reject(error);
      else resolve();
    };
    const check = () => {
      if (signal?.aborted) end(cancelledError());
      else if (connection.is('closed')) end(closedError());
      else if (connection.is('open')) end();
      else if (connection.is('login') && connection.login.error) end(connection.login.error);
    };
    const timer = deadlineTimer(() => end(connection.notConnectedError()), deadline - now());
    const stopListening = connection.events.on('state', check);
    signal?.addEventListener('abort', check);
    check();
  });
}

/**
 * An attempt ends when it stalls, and when the WebSocket has moved to another node.
 * @template T
 * @param {Connection} connection
 * @param {Pick<HttpRequest, 'url' | 'progress'> & {signal?: AbortSignal}} request
 * @param {(request: HttpRequest) => Promise<T>} run
 */
async function tryOnce(connection, { url, signal, progress }, run) {
  const { options, speed, login } = connection;
  const controller = new AbortController();
  const lost = new ConnectionError('the connection was lost', Status.ABORTED, 'CONNECTION_LOST');
  const stalled = new ConnectionError('the transfer has stalled', Status.DEADLINE_EXCEEDED, 'TIMEOUT');
  /** @type {import('./timing.js').Timer} */
  let timer;
  const expectProgress = (moreMs = 0) => {
    clearTimeout(timer);
    timer = setTimeout(() => controller.abort(stalled), options.stallMs + speed.extraMs + moreMs);
  };
  const cancel = () => controller.abort(cancelledError());
  const socketUrlAtStart = connection.url;
  const stopListening = connection.events.on('state', ({ state }) => {
    if (state === 'closed') controller.abort(closedError());
    else if (state === 'open' && connection.url !== socketUrlAtStart) controller.abort(lost);
  });
  signal?.addEventListener('abort', cancel);
  expectProgress();
  try {
    if (signal?.aborted) throw cancelledError();
    return await run({
      url,
      headers: login.token ? { authorization: `Bearer ${login.token}` } : {},
      signal: controller.signal,
      fetch: options.fetch ?? globalThis.fetch,
      progress: (loaded, total, isSent) => {
        if (controller.signal.aborted) return;
        expectProgress(isSent ? options.finishMs : 0);
        progress(loaded, total);
      },
    });
  } catch (error) {
    if (controller.signal.aborted) throw controller.signal.reason;
    throw error instanceof RaftogramError ? error : Object.assign(lost, { cause: error });
  } finally {
    clearTimeout(timer);
    stopListening();
    signal?.removeEventListener('abort', cancel);
    controller.abort(); // a rejected upload may still be sending
  }
}
