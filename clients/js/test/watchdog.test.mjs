// The watchdog against a scripted connection. The tests make its ticks.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Watchdog } from '../src/watchdog.js';

const WITHIN_TICKS = 12; // 3 s

function silentNode(t, { seesProgress = true, pendingUnits = 0, witness = null } = {}) {
  const node = { heard: -1e6, probes: 0, left: 0, witnesses: 0 };
  const client = {
    state: 'open',
    url: 'ws://a/ws',
    hello: { nodeId: 'a' },
    on() {},
    call: () =>
      new Promise(() => {
        node.probes += 1;
      }),
  };
  const link = {
    lastHeard: () => node.heard,
    isBusy: () => true,
    pendingUnits: () => pendingUnits,
    leave() {
      node.left += 1;
      node.heard += 1; // the next node's hello
    },
  };
  const greet = async () => {
    node.witnesses += 1;
    return witness && { nodeId: witness };
  };
  const original = globalThis.setInterval;
  let tick;
  globalThis.setInterval = (callback) => {
    tick = callback;
  };
  new Watchdog(client, link, { seesProgress, probeAfterMs: 1000 }, greet);
  globalThis.setInterval = original;
  t.after(() => {
    delete globalThis.document;
  });
  node.tick = async (count, each) => {
    for (let i = 0; i < count; i += 1) {
      each?.();
      tick();
      await new Promise(setImmediate);
    }
    return node.left;
  };
  return node;
}

test('a silent node gets one probe and is left, but not by a timer that is merely late', async (t) => {
  const node = silentNode(t);
  assert.equal(await node.tick(4), 0);
  assert.equal(await node.tick(WITHIN_TICKS - 4), 1);
  assert.deepEqual([node.probes, node.witnesses], [1, 0]);
});

test('a node is kept while bytes arrive', async (t) => {
  const node = silentNode(t);
  assert.equal(
    await node.tick(100, () => {
      node.heard += 1;
    }),
    0,
  );
});

for (const [pendingUnits, probes] of [
  [0, 0],
  [100, 1],
]) {
  test(`a hidden page ${probes ? 'probes during a call' : 'that is idle sends nothing'}`, async (t) => {
    globalThis.document = { hidden: true };
    const node = silentNode(t, { pendingUnits });
    await node.tick(WITHIN_TICKS);
    assert.equal(node.probes, probes);
  });
}

for (const [name, options] of [
  ['in a page', { seesProgress: false }],
  ['behind a large request', { pendingUnits: 1e6 }],
]) {
  test(`${name}, only the same node on a second connection excuses the silence`, async (t) => {
    for (const [witness, left] of [
      ['a', 0],
      ['b', 1],
      [null, 1],
    ]) {
      assert.equal(await silentNode(t, { ...options, witness }).tick(WITHIN_TICKS), left, witness);
    }
  });
}

test('patience grows when one connection after another is left', async (t) => {
  const node = silentNode(t);
  assert.equal(await node.tick(2 * WITHIN_TICKS), 2);
  assert.equal(await node.tick(8), 2);
  assert.equal(await node.tick(WITHIN_TICKS), 3);
});
