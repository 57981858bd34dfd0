// No guest owns a channel, and a guest who becomes a member keeps theirs.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';

const outcome = (...args) => outcomeOf(call(...args));
const setGuest = (userId, isGuest = true) => call('root', 'SetGuest', { userId, isGuest });
const create = async (who, ...memberIds) => (await call(who, 'CreatePrivateChannel', { memberIds })).channel.channelId;
const ownerOf = async (channelId) =>
  (await call('boss', 'ListChannelMembers', { channelId })).members.find(({ isOwner }) => isOwner)?.userId;

const { team, call } = sharedTeam(
  {
    size: 1,
    auth: `    staff: {channels: {"*": [read, send]}, conversations: [create]}
    boss: {channels: {"*": [read, send, create, manage, send_as]}, conversations: [create, manage], cluster: [users]}
    narrow: {channels: {"open-*": [read, send]}}`,
  },
  async () => {
    await team.join('boss', ['boss']);
    for (const who of ['ann', 'bob', 'gia']) await team.join(who, ['staff']);
    await setGuest('gia');
  },
);

test('succession, a hand-over and the heir of a disabled owner skip guests', async () => {
  const channelId = await create('ann', 'gia', 'bob');
  const { channels } = await call('boss', 'ListHandovers', { userId: 'ann' });
  assert.equal(channels[0].successorId, 'bob');
  await call('root', 'SetDisabled', { userId: 'ann', isDisabled: true });
  assert.equal(await outcome('gia', 'SetChannelOwner', { channelId, userId: 'bob' }), FORBIDDEN);
  await call('bob', 'SetChannelOwner', { channelId, userId: 'bob' });
  await call('root', 'SetDisabled', { userId: 'ann', isDisabled: false });
  await call('bob', 'RemoveChannelMember', { channelId });
  assert.equal(await ownerOf(channelId), 'ann');
});

test('a channel with only guests has no owner until an admin names one', async () => {
  const channelId = await create('bob', 'gia');
  await call('bob', 'RemoveChannelMember', { channelId });
  assert.equal(await outcome('gia', 'DeleteChannel', { channelId }), FORBIDDEN);
  await call('boss', 'AddChannelMembers', { channelId, userIds: ['bob'] });
  assert.equal(await ownerOf(channelId), undefined);
  await call('boss', 'SetChannelOwner', { channelId, userId: 'bob' });
  assert.equal(await ownerOf(channelId), 'bob');
});

test('an erasure passes a channel to no guest', async () => {
  await team.join('eve', ['staff']);
  const channelId = await create('eve', 'gia', 'bob');
  await call('root', 'SetDisabled', { userId: 'eve', isDisabled: true });
  await call('root', 'EraseUser', { userId: 'eve' });
  await until('a new owner', async () => (await ownerOf(channelId)) !== 'eve');
  assert.equal(await ownerOf(channelId), 'bob');
});

test('an import makes no guest the owner', async () => {
  for (const [memberIds, owner] of [
    [['gia', 'bob'], 'bob'],
    [['gia'], undefined],
  ]) {
    const source = { sourceKey: memberIds.join(), kind: 'PRIVATE', name: 'imported', memberIds };
    assert.equal(await ownerOf((await call('boss', 'ImportChannel', source)).channelId), owner);
  }
});

test('an owner who becomes a guest stays a member, but is never the owner again', async () => {
  await team.join('sam', ['staff']);
  const channelId = await create('sam', 'gia', 'bob');
  await setGuest('sam');
  assert.equal(await outcome('sam', 'RemoveChannelMember', { channelId, userId: 'bob' }), FORBIDDEN);
  await setGuest('sam', false);
  assert.equal(await ownerOf(channelId), 'bob');
  await call('sam', 'ReadHistory', { channelId });
});

test('a guest who becomes a member keeps their channels', async () => {
  await call('boss', 'AddChannelMembers', { channelId: 'a', userIds: ['gia'] });
  await call('root', 'SetRoles', { userId: 'gia', roles: ['narrow'] });
  assert.equal(await outcomeOf(setGuest('gia', false)), 'FAILED_PRECONDITION CANNOT_READ');
  await call('root', 'SetRoles', { userId: 'gia', roles: [] });
  assert.deepEqual((await setGuest('gia', false)).user.roles, ['member']);
  await call('gia', 'SendMessage', { channelId: 'a' });
});
