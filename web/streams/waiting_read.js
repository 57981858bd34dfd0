// Repeats a read that waits, for as long as its subject stays the same.
import { Status } from '../raftogram.js';
import { whenConnected } from '../lib/connection.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { sleep } from '../client/timing.js';

const WAIT_MS = 20000;
const PACE_MS = 80; // what arrives meanwhile is read together
const PACE_FACTOR = 4; // of the time that a response took to draw
const PAUSE_MS = 1000; // times the number of failures in a row
const PAUSE_MAX_MS = 10000;
const FINAL = [Status.INVALID_ARGUMENT, Status.NOT_FOUND, Status.PERMISSION_DENIED];

/** @template {'ReadStreams' | 'GetAssistantThreads'} Method */
export class WaitingRead {
  #options;
  #subject = '';
  #running = new AbortController();

  /**
   * @param {object} options
   * @param {import('../raftogram.js').Client} options.client
   * @param {Method} options.method
   * @param {() => import('../raftogram.js').Methods[Method][0]} options.request
   * @param {(response: import('../raftogram.js').Methods[Method][1]) => void} options.take
   */
  constructor(options) {
    this.#options = options;
  }

  /** @param {string} subject empty: nothing is read */
  follow(subject) {
    if (subject === this.#subject) return;
    this.#subject = subject;
    this.#running.abort();
    this.#running = new AbortController();
    if (subject) this.#repeat(this.#running.signal);
  }

  /** @param {AbortSignal} signal */
  async #repeat(signal) {
    const { client, method, request, take } = this.#options;
    const read = () =>
      client.call(method, /** @type {any} */ ({ ...request(), waitMs: WAIT_MS }), {
        timeoutMs: WAIT_MS + CALL_OPTIONS.timeoutMs,
        signal,
      });
    for (let failures = 0; !signal.aborted;) {
      let pauseMs = PACE_MS;
      try {
        const response = await whenConnected(null, read);
        const beginMs = performance.now();
        if (!signal.aborted) take(response);
        pauseMs += (performance.now() - beginMs) * PACE_FACTOR;
        failures = 0;
      } catch (/** @type {any} */ error) {
        if (FINAL.includes(error.code)) return;
        failures += 1;
        pauseMs = Math.min(failures * PAUSE_MS, PAUSE_MAX_MS);
      }
      await sleep(pauseMs);
    }
  }
}
