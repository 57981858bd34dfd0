// What a restore and finalizing are meant to change in the contents that the tests compare.
import assert from 'node:assert/strict';
import { DAY_MS } from '../../integration/lib/clock.mjs';

const TRASH_MS = 30 * DAY_MS;

/**
 * A restore starts the trash's days again. Checks the new deadlines in `actual`, and returns `expected` with them.
 * @param {any} expected
 * @param {any} actual
 * @param {{fromMs: number, toMs: number}} restored
 * @returns {any}
 */
export function withRenewedTrash(expected, actual, restored) {
  if (typeof expected !== 'object' || expected === null) return expected;
  if (Array.isArray(expected)) return expected.map((item, i) => withRenewedTrash(item, actual?.[i], restored));
  const renew = (/** @type {[string, any]} */ [key, value]) => {
    if (key !== 'deleteUnixMs' || Number(value) === 0) return [key, withRenewedTrash(value, actual?.[key], restored)];
    const startMs = Number(actual?.[key]) - TRASH_MS;
    assert.ok(startMs >= restored.fromMs && startMs <= restored.toMs, `the trash's days start at ${startMs}`);
    return [key, actual[key]];
  };
  return Object.fromEntries(Object.entries(expected).map(renew));
}

/**
 * Finalizing erases the edits and reactions of messages that were trimmed or purged before.
 * @param {Record<string, any>} reads those of readAll()
 */
export function withoutLeftovers(reads) {
  const result = structuredClone(reads);
  for (const { channel, messages = [] } of Object.values(result)) {
    for (const message of messages) {
      const isTargetGone = Number(message.targetSequence) < Number(channel.firstSequence);
      if (isTargetGone && ['EDIT', 'REACTION'].includes(message.kind))
        Object.assign(message, { payload: '', isDeleted: true });
    }
  }
  return result;
}
