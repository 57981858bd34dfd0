// The overrides of the read marks, without a browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PREFIX, entriesOf, overrides } from '../../../web/store/overrides.js';
import { session, slices } from '../../../web/store/state.js';
import { checkOverrides } from '../../../web/unread/inbox_scan.js';

const item = (sequence) => ({
  channelId: 'a',
  reason: 'MENTION',
  isRead: false,
  message: { sequence, timestampUnixMs: sequence },
});

// Resolves to the fields that a check removes, and its number of calls.
async function check(fields, respond) {
  const result = { removed: [], calls: 0 };
  slices.preferences.set(`${PREFIX}0`, JSON.stringify([['a', fields]]));
  overrides.change = (entries) => result.removed.push(...entries.map(([, field]) => field));
  await checkOverrides({ call: async () => respond((result.calls += 1)) }, () => true);
  return result;
}

test('a malformed preference counts as none', () => {
  for (const text of [
    '',
    '{}',
    '[1]',
    '[["a",null]]',
    '[["a",{"u0":"xx"}]]',
    '[["a",{"u0":[1]}]]',
    '[["a",{"u0":[1,"2"],"__proto__":[1]}]]',
  ])
    assert.deepEqual(entriesOf(text), [], text);
});

test('a check removes what concerns no item, and reads no further back than it must', async () => {
  assert.deepEqual(
    await check({ o5: [5], o6: [6], u0: [9, 1, 9], u3: [7, 1, 7] }, () => ({
      items: [item(6), item(4)],
      nextPageToken: 'more',
    })),
    { removed: ['o5', 'u3'], calls: 2 },
  );
  assert.deepEqual(
    [0, 6].map((read) => overrides.correction(session.overridden[0], read)),
    [-1, 0],
  );
});

test('a flooded inbox limits the scan, and removes nothing', async () => {
  assert.deepEqual(await check({ o5: [5] }, (calls) => ({ items: [item(100 - calls)], nextPageToken: 'more' })), {
    removed: [],
    calls: 6,
  });
});
