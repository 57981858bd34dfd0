// The organization's retention policy.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { DAY_MS } from '../lib/clock.mjs';
import { until } from '../lib/cluster.mjs';
import { base64, textOf } from '../lib/conversations.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

let ann;

const { team } = sharedTeam({ size: 1, auth: '    maker: {conversations: [create]}' }, async () => {
  ann = await team.join('ann');
});

const set = (request) => team.call(team.root, 'SetRetentionPolicy', request);
const agesOf = (policy) => policy && [policy.publicMaxAgeMs, policy.privateMaxAgeMs, policy.directMaxAgeMs].map(Number);

test('what deletes more waits, and can be taken back; what deletes less does not', async () => {
  const begun = Date.now();
  await set({ publicMaxAgeMs: DAY_MS });
  const { policy, pending, effectiveUnixMs } = await team.call(ann, 'GetRetentionPolicy');
  assert.deepEqual([...agesOf(policy), ...agesOf(pending)], [0, 0, 0, DAY_MS, 0, 0]);
  assert.ok(effectiveUnixMs >= begun + 7 * DAY_MS && effectiveUnixMs <= Date.now() + 7 * DAY_MS);
  assert.ok(!(await set({})).pending);

  await set({ publicMaxAgeMs: DAY_MS, delayMs: 1 });
  await until('the policy', async () => !(await team.call(ann, 'GetRetentionPolicy')).pending);
  const mixed = await set({ publicMaxAgeMs: 2 * DAY_MS, directMaxAgeMs: DAY_MS });
  assert.deepEqual([...agesOf(mixed.policy), ...agesOf(mixed.pending)], [2 * DAY_MS, 0, 0, 2 * DAY_MS, 0, DAY_MS]);
  assert.equal(await outcomeOf(team.call(ann, 'SetRetentionPolicy', {})), 'PERMISSION_DENIED FORBIDDEN');
  assert.equal(await outcomeOf(set({ directMaxAgeMs: 40000 * DAY_MS })), 'INVALID_ARGUMENT INVALID_FIELD');
  await set({});
});

test('each kind has its age, which takes the newest message too, as the preview says', async () => {
  const ida = await team.join('ida', ['admin', 'maker']);
  const call = (method, request) => team.call(ida, method, request);
  const ids = [
    (await call('CreateChannel', { channelId: 'open' })).channelId,
    (await call('CreatePrivateChannel', { name: 'closed' })).channel.channelId,
    (await call('OpenDirect', { userIds: ['ann'] })).channel.channelId,
    (await call('OpenDirect', {})).channel.channelId,
  ];
  for (const channelId of [...ids, ...ids]) await call('SendMessage', { channelId, payload: base64('hello') });
  const count = async (channelId) =>
    (await call('ReadHistory', { channelId, beforeSequence: 100 })).messages.filter((m) => textOf(m) === 'hello')
      .length;
  await call('SendMessage', { channelId: ids[3], kind: 'REACTION', targetSequence: 1, payload: base64('+1') });
  await call('SendMessage', { channelId: ids[3], kind: 'EDIT', targetSequence: 1, payload: base64('edited') });
  await call('SetPinned', { channelId: ids[3], sequence: 2, isPinned: true });
  await call('SetHold', { holdId: 'case', userIds: ['ann'] });
  const hold = () => call('GetHold', { holdId: 'case' });
  await until('the hold to be complete', async () => (await hold()).isComplete);

  const preview = await call('PreviewRetentionPolicy', { directMaxAgeMs: DAY_MS, privateMaxAgeMs: 8 * DAY_MS });
  assert.deepEqual(
    [preview.conversationCount, preview.messageCount, preview.pinCount, preview.heldConversationCount].map(Number),
    [2, 4, 1, 1],
  );
  await set({ directMaxAgeMs: 1, privateMaxAgeMs: DAY_MS, delayMs: 1 });
  await until('the direct messages to go', async () => (await count(ids[2])) + (await count(ids[3])) === 0);
  assert.deepEqual(await Promise.all(ids.map(count)), [2, 2, 0, 0]);
  assert.equal(Number((await hold()).keptMessageCount), 2);
});
