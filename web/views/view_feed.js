// Follows a stack of modals or a Home, with reads that wait.
import { Status } from '../raftogram.js';
import { whenConnected } from '../lib/connection.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { sleep } from '../client/timing.js';

/** @typedef {import('../raftogram.js').Methods['GetViews']} GetViews */
/** @typedef {GetViews[1]['views'][number]} View */

const WAIT_MS = 20000;
const PAUSE_MS = 1000; // times the number of failures in a row
const PAUSE_MAX_MS = 10000;
const FINAL = [Status.INVALID_ARGUMENT, Status.NOT_FOUND, Status.PERMISSION_DENIED];

/**
 * Yields the views at first and after each wait, changed or not. Throws once they cannot be read any more.
 * @param {import('../raftogram.js').Client} client
 * @param {GetViews[0]} subject
 * @param {AbortSignal} signal
 */
export async function* viewFeed(client, subject, signal) {
  let cursor = {};
  for (let failures = 0; !signal.aborted;) {
    try {
      const request = { ...subject, ...cursor };
      const { views, version } = await whenConnected(null, () =>
        client.call('GetViews', request, { timeoutMs: WAIT_MS + CALL_OPTIONS.timeoutMs, signal }),
      );
      cursor = { afterVersion: version, waitMs: WAIT_MS };
      failures = 0;
      if (!signal.aborted) yield { views, version: Number(version) };
    } catch (/** @type {any} */ error) {
      if (signal.aborted) return;
      if (FINAL.includes(error.code)) throw error;
      failures += 1;
      const pauseMs = Math.min(failures * PAUSE_MS, PAUSE_MAX_MS);
      await sleep(pauseMs);
    }
  }
}
