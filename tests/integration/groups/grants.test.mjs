// A group takes away only what it gave, and keeps its channels through the archive, the trash and making private.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

let groupCount = 0;

const { team, call } = sharedTeam(
  { size: 1, auth: '    maker: {channels: {"*": [read, send, create, manage]}, conversations: [create, manage]}' },
  async () => {
    await team.join('ida', ['admin', 'maker']);
    for (const who of ['ann', 'bob', 'cy', 'dee', 'eve']) await team.join(who, ['maker']);
  },
);

const createPrivate = async (more) =>
  (await call('ida', 'CreatePrivateChannel', { name: 'x', ...more })).channel.channelId;
const setMembers = (groupId, ...memberIds) => call('ida', 'SetGroup', { groupId, memberIds });
const membersOf = async (channelId) =>
  (await call('ida', 'ListChannelMembers', { channelId })).members.map(({ userId }) => userId).sort();
const becomes = (channelId, ...expected) =>
  until(`${expected} in ${channelId}`, async () => `${await membersOf(channelId)}` === `${expected}`);

async function createGroup(channelIds, ...memberIds) {
  const groupId = `group${++groupCount}`;
  await setMembers(groupId, ...memberIds);
  await call('ida', 'SetGroupChannels', { groupId, channelIds });
  return groupId;
}

// Removals come before additions, and additions in their order.
async function settle() {
  const channelId = await createPrivate();
  await createGroup([channelId], 'ann');
  await becomes(channelId, 'ann', 'ida');
}

test('the owner stays, and so does whoever was there before or was added by somebody else since', async () => {
  const channelId = await createPrivate({ memberIds: ['ann'] });
  const groupId = await createGroup([channelId], 'ann', 'bob', 'cy', 'dee', 'eve');
  await becomes(channelId, 'ann', 'bob', 'cy', 'dee', 'eve', 'ida');
  await call('ida', 'AddChannelMembers', { channelId, userIds: ['bob'] });
  await call('dee', 'AddChannelMembers', { channelId, userIds: ['dee'] });
  await call('ida', 'SetChannelOwner', { channelId, userId: 'cy' });
  await setMembers(groupId);
  await becomes(channelId, 'ann', 'bob', 'cy', 'ida');
});

test('who returns through a group regains their history, unless the channel or a person has decided otherwise', async () => {
  const [whole, sinceJoin, byHand] = [
    await createPrivate(),
    await createPrivate({ history: 'SINCE_JOIN' }),
    await createPrivate(),
  ];
  const channelIds = [whole, sinceJoin, byHand];
  const all = async (...expected) => Promise.all(channelIds.map((channelId) => becomes(channelId, ...expected)));
  const firsts = async () => {
    const { channels } = await call('ann', 'ListChannels', {});
    return channelIds.map((id) => channels.find(({ channelId }) => channelId === id).firstSequence);
  };
  for (const channelId of channelIds) await call('ida', 'SendMessage', { channelId, payload: btoa('before') });
  const groupId = await createGroup(channelIds, 'ann');
  await all('ann', 'ida');
  assert.deepEqual((await firsts()).map(Number), [2, 2, 2]);
  await call('ida', 'RemoveChannelMember', { channelId: byHand, userId: 'ann' });
  await setMembers(groupId);
  await all('ida');
  await setMembers(groupId, 'ann');
  await all('ann', 'ida');
  assert.deepEqual((await firsts()).map(Number), [2, 4, 4]);
});

for (const [close, open] of [
  [
    ['ArchiveChannel', { isArchived: true }],
    ['ArchiveChannel', { isArchived: false }],
  ],
  [['TrashChannel'], ['RestoreChannel']],
]) {
  test(`who enters a group after ${close[0]} is added when the channel returns`, async () => {
    const channelId = await createPrivate();
    const groupId = await createGroup([channelId], 'ann');
    await becomes(channelId, 'ann', 'ida');
    await call('ida', 'RemoveChannelMember', { channelId, userId: 'ann' });
    await call('ida', close[0], { channelId, ...close[1] });
    await setMembers(groupId, 'ann', 'bob', 'cy');
    await settle();
    await setMembers(groupId, 'ann', 'bob');
    assert.match(await outcomeOf(call('bob', 'ReadHistory', { channelId })), /FORBIDDEN|CHANNEL_NOT_FOUND/);
    await call('ida', open[0], { channelId, ...open[1] });
    await becomes(channelId, 'bob', 'ida');
  });
}

test('a group can be given an archived channel', async () => {
  const channelId = await createPrivate();
  await call('ida', 'ArchiveChannel', { channelId, isArchived: true });
  await createGroup([channelId], 'ann');
  await settle();
  assert.deepEqual(await membersOf(channelId), ['ida']);
  await call('ida', 'ArchiveChannel', { channelId, isArchived: false });
  await becomes(channelId, 'ann', 'ida');
});

test('a group keeps a channel that is made private only if all its members stay', async () => {
  await call('ida', 'CreateChannel', { channelId: 'plans' });
  const [keeps, loses] = [await createGroup(['plans'], 'ann', 'bob'), await createGroup(['plans'], 'bob', 'cy')];
  const channelsOf = async (who) =>
    (await call(who, 'ListGroups', {})).groups
      .filter(({ groupId }) => [keeps, loses].includes(groupId))
      .map(({ channelIds }) => channelIds);
  await settle();
  assert.deepEqual(await channelsOf('dee'), [['plans'], ['plans']]);
  const { channelId } = (await call('ida', 'MakeChannelPrivate', { channelId: 'plans', memberIds: ['ann', 'bob'] }))
    .channel;
  assert.deepEqual((await channelsOf('ida')).flat(), [channelId]);
  assert.deepEqual(await channelsOf('dee'), [[], []]);
  await setMembers(loses, 'bob', 'cy', 'eve');
  await setMembers(keeps, 'bob', 'dee');
  await becomes(channelId, 'bob', 'dee', 'ida');
});
