// The order in which parts load, without a browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { loadAllWhenActive, onDemand } from '../../../web/lib/on_demand.js';

test('the first tap loads a few parts at a time, so the one that it asks for does not wait for all', async () => {
  globalThis.document = new EventTarget();
  const finishes = [];
  for (let i = 0; i < 10; i += 1)
    onDemand(
      () =>
        new Promise((done) => {
          finishes.push(done);
        }),
    );
  loadAllWhenActive();
  document.dispatchEvent(Object.assign(new Event('pointerdown'), { pointerType: 'touch' }));
  assert.equal(finishes.length, 3);
  for (const finish of finishes) await setImmediate(finish({}));
  assert.equal(finishes.length, 10);
});
