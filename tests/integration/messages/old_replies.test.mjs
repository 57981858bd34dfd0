// ReadReplies for old messages. A call reads at most 16 MiB, so the number of calls shows what the node reads.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { base64 } from '../lib/conversations.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const FILLER = base64('x'.repeat(4000));
const FILLER_COUNT = 10_000; // 40 MB
const BATCH = 200;

const { team } = sharedTeam({ size: 1 });

const call = (method, request) => team.call(team.root, method, request);
const say = async (channelId, more) => Number((await call('SendMessage', { channelId, text: 'x', ...more })).sequence);

async function fill(channelId, count, payload) {
  for (let sent = 0; sent < count; sent += BATCH)
    await call('SendMessages', { messages: Array(BATCH).fill({ channelId, payload }) });
}

async function repliesTo(channelId, targetSequences, limit = 1000) {
  const sequences = [];
  let calls = 0;
  for (let page = { hasMore: true }; page.hasMore; calls += 1) {
    page = await call('ReadReplies', { channelId, targetSequences, limit, afterSequence: page.scannedSequence });
    sequences.push(...page.messages.map(({ sequence }) => Number(sequence)));
  }
  return { sequences, calls };
}

test('later messages are read once, and replies that come or go afterwards are noticed', async () => {
  const { channelId } = await call('CreateChannel', { channelId: 'own' });
  const root = await say(channelId);
  const sequences = [];
  for (const inThread of [false, true, false, true]) {
    await fill(channelId, FILLER_COUNT / 4, FILLER);
    sequences.push(await say(channelId, { targetSequence: root, inThread }));
  }
  assert.deepEqual((await repliesTo(channelId, [root])).sequences, sequences);
  assert.deepEqual(await repliesTo(channelId, [root]), { sequences, calls: 1 });
  await call('SendMessage', { channelId, kind: 'DELETE', targetSequence: sequences.shift() });
  sequences.push(await say(channelId, { targetSequence: root }));
  await fill(channelId, 2 * BATCH, '');
  assert.deepEqual(await repliesTo(channelId, [root]), { sequences, calls: 1 });
});

test('imported messages are never scanned, and no reply among them is missed', async () => {
  const channelId = 'imported';
  await call('ImportChannel', { sourceKey: 'C1', kind: 'PUBLIC', channelId, oldestUnixMs: 1000 });
  let count = 0;
  const bring = async (parts) => {
    const messages = parts.map((part) => ({
      sourceKey: `m${(count += 1)}`,
      authorId: 'bot',
      timestampUnixMs: 1000 + count,
      payload: FILLER,
      ...part,
    }));
    await call('ImportMessages', { channelId, messages });
  };
  while (count < FILLER_COUNT / 2) await bring(Array(BATCH).fill({}));
  const reply = count + 1;
  await bring([{ parentKey: 'm1' }, { parentKey: `m${reply}` }]);
  while (count < FILLER_COUNT) await bring(Array(BATCH).fill({}));
  assert.deepEqual(await repliesTo(channelId, [1]), { sequences: [reply], calls: 1 });
  assert.deepEqual(await repliesTo(channelId, [reply]), { sequences: [reply + 1], calls: 1 });
  const quote = await say(channelId, { targetSequence: 1 });
  for (let i = 0; i < 3; i += 1) await bring(Array(BATCH).fill({}));
  assert.deepEqual(await repliesTo(channelId, [1]), { sequences: [reply, quote], calls: 1 });
});

test('the replies are those that the history has, with any targets and limit, also after a purge', async () => {
  const { channelId } = await call('CreateChannel', { channelId: 'mixed' });
  let seed = 1;
  const random = (end) => (seed = (seed * 48271) % 0x7fffffff) % end;
  const targetOf = [undefined];
  await fill(channelId, BATCH, '');
  targetOf.push(...Array(BATCH).fill(0));
  while (targetOf.length < 3000) {
    const messages = Array.from({ length: BATCH }, () => {
      const targetSequence = [0, 1 + random(5), 1 + random(targetOf.length - 1)][random(3)];
      return { channelId, targetSequence, inThread: targetSequence > 0 && random(2) === 0 };
    });
    await call('SendMessages', { messages });
    targetOf.push(...messages.map(({ targetSequence }) => targetSequence));
  }
  for (const first of [1, 301]) {
    if (first > 1) await call('PurgeChannel', { channelId, upToSequence: first - 1 });
    for (const [count, from, limit] of [
      [1, 1, 50],
      [50, 1, 1000],
      [50, 400, 7],
      [1000, 1, 1000],
      [1000, 400, 100],
    ]) {
      const targets = [from, ...Array.from({ length: count - 1 }, () => from + random(3000))];
      const expected = [...targetOf.keys()].filter((at) => at >= first && targets.includes(targetOf[at]));
      assert.deepEqual((await repliesTo(channelId, targets, limit)).sequences, expected);
    }
  }
});
