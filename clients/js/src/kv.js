// The key-value service, which reports most failures in the field `error` of a successful response.
import { requireObject } from '../../../web/client/requests.js';
import { RpcError, Status, base64FromBytes } from '../../../web/raftogram.js';
import { paged } from './paged.js';
import { sleep } from '../../../web/client/timing.js';

/** @typedef {import('./index.js').CallOptions} CallOptions */

const RETRY_PAUSE_MS = 100;

/** @param {string} message */
function errorOf(message) {
  if (message.startsWith('outcome unknown')) {
    return Object.assign(new RpcError(message, { code: Status.ABORTED, data: { reason: 'COMMIT_UNKNOWN' } }), {
      outcomeUnknown: true,
    });
  }
  if (/^(bad command|key must)/.test(message))
    return new RpcError(message, { code: Status.INVALID_ARGUMENT, data: { reason: 'INVALID_FIELD' } });
  return new RpcError(message, { code: Status.UNAVAILABLE, data: { reason: 'NO_QUORUM' } });
}

export class KeyValue {
  #client;
  #timeoutMs;

  /** @param {import('./index.js').Client} client @param {number} timeoutMs */
  constructor(client, timeoutMs) {
    this.#client = client;
    this.#timeoutMs = timeoutMs;
  }

  /** @param {string} key @param {CallOptions} [options] @returns {Promise<string | undefined>} */
  async get(key, options) {
    const { found, value } = await this.#call('Read', { key }, options);
    return found ? (value ?? '') : undefined;
  }

  /** @param {string} key @param {string} value @param {CallOptions} [options] */
  async set(key, value, options) {
    if (typeof value !== 'string') throw new TypeError('kv.set() needs a string as the value');
    await this.#propose({ op: 'SET', key, value }, options);
  }

  /** @param {string} key @param {CallOptions} [options] */
  async delete(key, options) {
    await this.#propose({ op: 'DELETE', key }, options);
  }

  /** @param {{prefix?: string} & CallOptions} [given] @returns {AsyncGenerator<string, void>} */
  keys(given = {}) {
    const { prefix, ...options } = requireObject(given, 'kv.keys({prefix})');
    return paged(
      this.#client,
      'ListKeys',
      (page) => page.keys,
      { prefix },
      (afterKey) => ({ afterKey }),
      options,
    );
  }

  /** @param {object} command @param {CallOptions} [options] */
  #propose(command, options) {
    return this.#call('Propose', { data: base64FromBytes(new TextEncoder().encode(JSON.stringify(command))) }, options);
  }

  /**
   * A write with an unknown outcome is not repeated: it could undo a later write of someone else.
   * @param {string} method
   * @param {object} params
   * @param {CallOptions} [options]
   */
  async #call(method, params, { timeoutMs = this.#timeoutMs, retry = true, signal } = {}) {
    const deadline = performance.now() + timeoutMs;
    for (;;) {
      const response = await this.#client.call(method, params, {
        timeoutMs: deadline - performance.now(),
        retry,
        signal,
      });
      if (!response.error) return response;
      const error = errorOf(response.error);
      if (!retry || error.code !== Status.UNAVAILABLE || performance.now() + RETRY_PAUSE_MS >= deadline) throw error;
      await sleep(RETRY_PAUSE_MS);
    }
  }
}
