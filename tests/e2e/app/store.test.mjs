// The observable store, without a browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { afterChange, derive, flush, follow, scope, watch } from '../../../web/store/effects.js';
import { Slice, Store } from '../../../web/store/store.js';

test('a change of one of 5000 entries runs only its view, and an equal value runs none', () => {
  const channels = new Slice();
  const seen = [];
  for (let i = 0; i < 5000; i += 1) {
    channels.set(`c${i}`, { unread: 0 });
    follow(() => seen.push(channels.get(`c${i}`)?.unread));
  }
  for (const value of [{ unread: 0 }, { unread: 1 }, { unread: 1 }, undefined, { unread: 2 }]) {
    channels.set('c7', value);
    flush();
  }
  assert.deepEqual(seen.slice(5000), [1, undefined, 2]);
});

test('views run in order once a change is whole, and not after their scope has ended', async () => {
  const state = new Store().record({ name: 'state', isPersisted: false }, { a: 0, b: 0 });
  const sum = derive(() => [state.a + state.b]);
  const seen = [];
  const { stop } = scope(() => {
    watch(
      () => sum.value,
      ([value]) => seen.push(value),
    );
    afterChange(
      () => state.a,
      () => seen.push('a'),
    );
  });
  for (const change of [{}, { a: 1, b: -1 }, { a: 2, b: 2 }]) await Object.assign(state, change);
  state.a = 9;
  stop();
  flush();
  assert.deepEqual(seen, [0, 'a', 4, 'a']);
});

test('a view that throws is reported, stops no other, and runs again', (t) => {
  const tasks = t.mock.method(globalThis, 'queueMicrotask', () => {});
  const users = new Slice();
  const seen = [];
  follow(() => seen.push(users.get('ann').name));
  follow(() => seen.push('other'));
  flush();
  assert.throws(tasks.mock.calls.at(-1).arguments[0], TypeError);
  users.set('ann', { name: 'Ann' });
  flush();
  tasks.mock.restore();
  assert.deepEqual(seen, ['other', 'Ann']);
});

test('only persisted slices are restored, and a complete response removes stale entries', () => {
  const [before, after] = [new Store(), new Store()].map((store) => ({
    store,
    channels: store.map({ name: 'channels', isPersisted: true }),
    tab: store.record({ name: 'tab', isPersisted: false }, { isOpen: false }),
  }));
  const changes = [];
  before.channels.set('old', 1);
  before.tab.isOpen = true;
  after.store.observe((...change) => {
    changes.push(change);
  });
  after.store.restore(structuredClone(before.store.snapshot()));
  after.channels.replace([['new', 2]]);
  assert.equal(after.tab.isOpen, false);
  assert.deepEqual(changes, [
    ['channels', 'old', 1],
    ['channels', 'old', undefined],
    ['channels', 'new', 2],
  ]);
});
