// The parts of the web UI's frame that need no browser: words for errors, counts, and the switcher's order.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { explain } from '../../../web/lib/errors.js';
import { countText, scanHistory } from '../../../web/messages/history_scan.js';
import { MessageCounts } from '../../../web/channels/message_counts.js';
import { Status } from '../../../web/raftogram.js';
import { ranked } from '../../../web/channels/switcher_rank.js';
import { until } from '../../integration/lib/cluster.mjs';

test('no documented error is explained by a code', () => {
  const rows = [
    ...readFileSync(new URL('../../../docs/reference/errors.md', import.meta.url), 'utf8').matchAll(
      /^\| `([A-Z_]+)` \| ([A-Z_]+) /gm,
    ),
  ];
  assert.ok(rows.length > 50);
  for (const [, reason, status] of rows) {
    for (const message of [reason, `the subscription ended: ${status}`]) {
      assert.doesNotMatch(explain({ reason, code: Status[status], message }), /[A-Z]{4}/, reason);
    }
  }
  assert.equal(explain({ reason: 'INVALID_FIELD', code: 3, message: 'name is too long' }), 'Name is too long.');
});

function clientWith(entries) {
  const stored = entries.map((entry, i) => ({ ...entry, sequence: String(i + 1) }));
  return {
    async call(_, { beforeSequence, limit }) {
      const end = Number(beforeSequence) - 1;
      return { messages: stored.slice(Math.max(0, end - limit), end), hasMore: end > limit };
    },
  };
}

const REACTION = { kind: 'REACTION', targetSequence: '1', text: '👍' };

test('a scan finds a message behind many reactions, with its newest text', async () => {
  const edits = ['second', 'third'].map((text) => ({ kind: 'EDIT', targetSequence: '1', text }));
  const entries = [{ text: 'first' }, { isDeleted: true }, { kind: 'JOINED' }, ...edits, ...Array(4000).fill(REACTION)];
  const scan = await scanHistory(clientWith(entries), 'a', 0, entries.length);
  assert.deepEqual([scan.messages.map(({ text }) => text), countText(scan)], [['third'], '1 message']);
});

test('a scan of a long channel says that it is not whole', async () => {
  assert.match(
    countText(await scanHistory(clientWith(Array(9000).fill({ text: 'x' })), 'a', 0, 9000)),
    /^at least 5.?000 /,
  );
});

test('without counts from the cluster, only the messages of others are unread', async () => {
  let changes = 0;
  const client = clientWith([{ text: 'a' }, REACTION, { text: 'own' }, { text: 'b' }, REACTION]);
  const counts = new MessageCounts({
    client,
    isOwn: ({ text }) => text === 'own',
    onChange: () => {
      changes += 1;
    },
  });
  counts.count('a', 0, 5);
  await until('the look-up', () => changes > 0);
  assert.deepEqual(
    [0, 1, 4].map((after) => counts.count('a', after, 5)),
    [2, 1, 0],
  );
});

test('the switcher prefers whole names, then beginnings, then words, and ignores accents', () => {
  const candidates = ['develops', 'team-ops', 'ops-log', 'Öps', 'other'].map((name) => ({
    names: [name],
    weight: Number(name === 'other'),
  }));
  const order = (text) => ranked(candidates, text).map(({ names }) => names[0]);
  assert.deepEqual(order('ops'), ['Öps', 'ops-log', 'team-ops', 'develops']);
  assert.deepEqual(order('ops team'), ['team-ops']);
  assert.equal(order('')[0], 'other');
  assert.deepEqual(order('?!'), []);
});
