// The order in which parts load, without a browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { loadAllWhenActive, onDemand } from '../../../web/lib/on_demand.js';
import { until } from '../../integration/lib/cluster.mjs';

test('the first tap loads a few parts at a time, so the one that it asks for does not wait for all', async () => {
  globalThis.document = Object.assign(new EventTarget(), { getElementById: () => ({}) });
  const begun = [];
  const load = (number) => {
    begun.push(number);
    return setImmediate({});
  };
  const parts = Array.from({ length: 10 }, (_, number) => onDemand(() => load(number), { isOptional: true }));
  loadAllWhenActive();
  document.dispatchEvent(Object.assign(new Event('pointerdown'), { pointerType: 'touch' }));
  await parts[9](() => {});
  assert.deepEqual(begun.slice(0, 4), [0, 1, 2, 9]);
  await until('all parts', () => new Set(begun).size === 10);
});
