// The observable store, without a browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Store } from '../../../web/store/store.js';
import { effect } from '../../../web/vendor/signals/signals.js';

const ROWS = [{ name: 'channels', isPersisted: true }, { name: 'connection', isPersisted: false }];

test('a change of one of 5000 entries runs only its effect', () => {
  const { channels } = new Store(ROWS).slices;
  const seen = [];
  for (let i = 0; i < 5000; i += 1) {
    channels.set(`c${i}`, 0);
    effect(() => { seen.push(channels.get(`c${i}`)); });
  }
  for (const value of [1, undefined, 2]) channels.set('c7', value);
  assert.deepEqual(seen.slice(5000), [1, undefined, 2]);
});

test('only persisted slices are restored, and a complete response removes stale entries', () => {
  const [before, after] = [new Store(ROWS), new Store(ROWS)];
  const changes = [];
  before.slices.channels.set('old', 1);
  before.slices.connection.set('state', 'open');
  after.observe((...change) => { changes.push(change); });
  after.restore(structuredClone(before.snapshot()));
  after.slices.channels.replace(new Map([['new', 2]]));
  assert.deepEqual(after.slices.connection.keys(), []);
  assert.deepEqual(changes, [['channels', 'old', 1], ['channels', 'old', undefined], ['channels', 'new', 2]]);
});
