// Small tools for loops that wait.
import { Status, isPassing } from '../../../web/raftogram.js';
import { sleep } from '../../../web/client/timing.js';

const RETRY_PAUSE_MS = 250;

// Lets one loop sleep until something has changed.
export class Wakeup {
  wake = () => {};

  /** @returns {Promise<void>} */
  wait() {
    return new Promise((resolve) => {
      this.wake = resolve;
    });
  }
}

/**
 * Repeats an idempotent call for as long as an outage lasts. It ends when the call's own signal does.
 * @template T
 * @param {() => Promise<T>} call
 */
export async function persist(call) {
  for (;;) {
    try {
      return await call();
    } catch (/** @type {any} */ error) {
      if (error.code === Status.CANCELLED || !isPassing(error)) throw error;
      await sleep(RETRY_PAUSE_MS);
    }
  }
}
