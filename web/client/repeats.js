// Makes a call, and repeats it after errors as long as that is safe and there is time.
import {
  RpcError,
  Status,
  cancelledError,
  clusterChangedError,
  copyError,
  isWorthRepeating,
  mayHaveRun,
} from './errors.js';
import { READS, isRepeatable, waitOf } from './methods.js';
import { now, repeatPauseMs, sleep } from './timing.js';

/**
 * @typedef {import('./connection.js').Connection} Connection
 *
 * @typedef {object} Request
 * @property {string} method
 * @property {any} params
 * @property {number} timeoutMs
 * @property {boolean} retry
 * @property {AbortSignal} [signal]
 * @property {string} [tag] of a conditional read
 * @property {boolean} [isBeforeLogin] it uses the connection that waits for a token
 *
 * @typedef {{call?: import('./calls.js').Call, isInDoubt: boolean}} Tried the latest attempt, and whether any may have run
 */

/** @param {Connection} connection @param {Request} request */
export async function callRepeatedly(connection, request) {
  const { method, signal } = request;
  /** @type {Tried} */
  const tried = { isInDoubt: false };
  const cancel = () => tried.call && connection.calls.reject(tried.call, cancelledError());
  signal?.addEventListener('abort', cancel);
  try {
    return await repeat(connection, request, tried);
  } catch (/** @type {any} */ error) {
    throw tried.isInDoubt && !READS.has(method) ? copyError(error, { outcomeUnknown: true }) : error;
  } finally {
    signal?.removeEventListener('abort', cancel);
  }
}

/** @param {Connection} connection @param {Request} request @param {Tried} tried */
async function repeat(connection, { method, params, timeoutMs, retry, signal, tag, isBeforeLogin }, tried) {
  const { options, calls, nodes } = connection;
  const mayRepeat = isRepeatable(method, params);
  const attemptMaxMs = retry && mayRepeat ? options.attemptTimeoutMs + waitOf(params) : Infinity;
  const deadline = now() + timeoutMs;
  let clusterId = '';
  for (let attempt = 0, losses = 0; ; attempt += 1) {
    if (signal?.aborted) throw cancelledError();
    const isMovable = retry && READS.has(method) && losses < nodes.all.length - 1;
    try {
      return await new Promise((resolve, reject) => {
        tried.call = calls.enqueue({
          method,
          params,
          tag,
          timeoutMs: Math.min(deadline - now(), attemptMaxMs),
          isRepeatable: mayRepeat,
          isBound: isBeforeLogin,
          isMovable,
          resolve,
          reject,
        });
        if (isBeforeLogin) calls.transmit(tried.call);
      });
    } catch (/** @type {any} */ error) {
      tried.isInDoubt ||= mayHaveRun(tried.call ?? {}, error);
      const pauseMs = repeatPauseMs(attempt, options);
      // An attempt that the deadline cuts off would turn a node's refusal into an unknown outcome.
      const tookMs = error instanceof RpcError && tried.call ? now() - tried.call.sentAt : 0;
      const isLate = now() + pauseMs + Math.min(options.repeatMaxMs, 2 * tookMs) >= deadline;
      const hasMoved = isMovable && error.code === Status.DATA_LOSS;
      const isRepeated = hasMoved || (retry && isWorthRepeating(error, mayRepeat));
      if (isLate || !isRepeated) throw error;
      if (hasMoved) losses += 1;
      clusterId ||= connection.clusterId;
      await sleep(pauseMs);
      if (clusterId && connection.clusterId !== clusterId) throw clusterChangedError(clusterId, connection.clusterId);
    }
  }
}
