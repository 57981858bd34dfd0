// The clock, timers and backoff.

/** @typedef {ReturnType<typeof setTimeout> | undefined} Timer */

// Durations are measured by a monotonic clock.
export const now = () => performance.now();

/**
 * Runs after the code that is ready to run, without the delay of a timer.
 * @type {(run: () => void) => void}
 */
export const soon = /** @type {any} */ (globalThis).setImmediate ?? globalThis.queueMicrotask;

/** @param {number} ms */
export const sleep = (ms) => new Promise((done) => setTimeout(done, ms));

/**
 * setTimeout() takes a longer delay, such as Infinity, for none.
 * @param {() => void} expire
 * @param {number} ms
 */
export const deadlineTimer = (expire, ms) => setTimeout(expire, Math.min(Math.max(0, ms), 2 ** 31 - 1));

/**
 * Returns the pause before the next connection or subscription.
 * @param {number} attempt
 * @param {{backoffMinMs: number, backoffMaxMs: number, random: () => number}} options
 */
export function backoffMs(attempt, { backoffMinMs, backoffMaxMs, random }) {
  const ceiling = Math.min(backoffMaxMs, backoffMinMs * 2 ** Math.min(attempt, 30));
  return ceiling * (0.5 + random() / 2);
}

/**
 * Returns the pause before the next attempt of a call.
 * @param {number} attempt
 * @param {{backoffMinMs: number, repeatMaxMs: number, random: () => number}} options
 */
export const repeatPauseMs = (attempt, { backoffMinMs, repeatMaxMs, random }) =>
  backoffMs(attempt, { backoffMinMs, backoffMaxMs: repeatMaxMs, random });
