// The limits and the races of the offline copy's tails, without a browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyTail, entriesOf, extended, fitted, lastOf, respond } from '../../../web/offline/tail.js';
import { Tails } from '../../../web/offline/tails.js';

globalThis.window = globalThis;
const messages = (length, text = 'x') =>
  Array.from({ length }, (_, i) => ({ sequence: String(i + 1), kind: 'MESSAGE', text }));

function start() {
  const rows = new Map();
  const client = {
    state: 'open',
    readIfChanged: async () => ({ isChanged: true, tag: '', result: { messages: messages(3), hasMore: false } }),
  };
  return {
    rows,
    tails: new Tails(client, { put: (_, name, value) => (value ? rows.set(name, value) : rows.delete(name)) }),
  };
}

test('a tail keeps its newest entries within its limits, and does not respond for the others', () => {
  const long = extended(emptyTail('a'), messages(1000, 'x'.repeat(4000)));
  const tail = fitted(long);
  assert.deepEqual([entriesOf(long).length, entriesOf(tail).length, lastOf(tail)], [200, 100, 1000]);
  assert.equal(respond(tail, 'ReadHistory', { beforeSequence: '901', limit: 20 }), undefined);
  assert.equal(respond(tail, 'ReadHistory', { afterSequence: '899', limit: 20 }), undefined);
  assert.equal(respond(tail, 'ReadRelated', { targetSequences: ['900', '901'] }), undefined);
  assert.equal(extended(tail, [{ sequence: '1002' }]), tail);
  assert.equal(fitted(extended(emptyTail('a'), messages(1, 'x'.repeat(600000)))), null);
});

test('at most 40 conversations are kept', async () => {
  const { rows, tails } = start();
  for (let i = 0; i < 50; i += 1) await tails.read(`c${i}`, 0, true).then(() => tails.save());
  assert.equal(rows.size, 40);
});

test('a response that was on its way does not bring a lost conversation back', async () => {
  const { rows, tails } = start();
  const reading = tails.read('lost', 0, false);
  tails.drop(() => true);
  await reading;
  tails.save();
  assert.deepEqual([rows.size, tails.all], [0, []]);
});
