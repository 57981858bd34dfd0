// A group's channels follow its members, and groups of more than 1,000.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { base64, textOf } from '../lib/conversations.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { Provider } from '../provisioning/provider.mjs';

let provider;

const { team, call } = sharedTeam(
  { auth: '    maker: {channels: {"*": [read, send, create, manage]}, conversations: [create]}' },
  async () => {
    provider = await Provider.create(team);
    await team.join('ida', ['admin', 'maker']);
    for (const who of ['ann', 'bob', 'cy']) await team.join(who, ['maker']);
  },
);

const createPrivate = async (name, who = 'ida') =>
  (await call(who, 'CreatePrivateChannel', { name })).channel.channelId;
const setChannels = (groupId, ...channelIds) => call('ida', 'SetGroupChannels', { groupId, channelIds });
const membersOf = async (channelId, who = 'ida') =>
  (await call(who, 'ListChannelMembers', { channelId, limit: 1000 })).members.map(({ userId }) => userId).sort();
const becomes = (channelId, ...expected) =>
  until(`${expected} in ${channelId}`, async () => `${await membersOf(channelId)}` === `${expected}`);

test('who enters a group gets its channels, and who leaves loses the private ones', async () => {
  const [sales, shared] = [await createPrivate('sales'), await createPrivate('shared')];
  await call('ida', 'CreateChannel', { channelId: 'lobby' });
  await call('ida', 'JoinChannel', { channelId: 'lobby' });
  await call('ida', 'SendMessage', { channelId: sales, payload: base64('earlier') });
  const { groupId } = await provider.group({ displayName: 'Sales & Co', added: ['ann'] });
  await call('ida', 'SetGroup', { groupId: 'leads', memberIds: ['bob'] });
  assert.deepEqual((await setChannels(groupId, sales, shared, 'lobby')).group.channelIds.length, 3);
  await setChannels('leads', shared);
  await provider.group({ groupId, added: ['bob'] });
  for (const channelId of [sales, shared, 'lobby']) await becomes(channelId, 'ann', 'bob', 'ida');
  await call('ida', 'SendMessage', { channelId: sales, payload: base64('later') });
  const texts = (await call('bob', 'ReadHistory', { channelId: sales })).messages.map(textOf);
  assert.deepEqual([texts.includes('earlier'), texts.includes('later')], [false, true]);
  assert.deepEqual(
    (await call('cy', 'ListGroups', {})).groups.flatMap(({ channelIds }) => channelIds),
    ['lobby'],
  );

  await provider.group({ groupId, memberIds: [] });
  await becomes(sales, 'ida');
  await becomes(shared, 'bob', 'ida');
  assert.deepEqual(await membersOf('lobby'), ['ann', 'bob', 'ida']);
  assert.equal(await outcomeOf(call('ann', 'ReadHistory', { channelId: sales })), 'NOT_FOUND CHANNEL_NOT_FOUND');

  await call('ida', 'DeleteGroup', { groupId: 'leads' });
  await provider.group({ groupId, added: ['cy'] });
  await becomes(shared, 'bob', 'cy', 'ida');
  await provider.call('DeprovisionUser', { userId: 'cy' });
  await becomes(shared, 'bob', 'ida');
});

test('a group is no way into a private channel for the admin who changes it', async () => {
  const theirs = await createPrivate('theirs', 'ann');
  await call('ida', 'SetGroup', { groupId: 'way-in', memberIds: ['ida'] });
  assert.equal(await outcomeOf(setChannels('way-in', theirs)), 'NOT_FOUND CHANNEL_NOT_FOUND');

  const closed = await createPrivate('closed');
  await setChannels('way-in', closed);
  await team.call(team.root, 'SetGroup', { groupId: 'way-in', memberIds: ['bob', 'ida', 'root'] });
  await becomes(closed, 'bob', 'ida');
});

test('a group of more than 1,000 is listed by its count, and its mention notifies nobody', async () => {
  await call('ann', 'JoinChannel', { channelId: 'a' });
  const ids = ['ann'];
  for (let batch = 0; batch < 20; batch++) {
    const created = Array.from({ length: 50 }, (_, i) => provider.user({ userName: `crowd-${batch}-${i}` }));
    ids.push(...(await Promise.all(created)).map(({ userId }) => userId));
  }
  const { groupId } = await provider.group({ displayName: 'All staff', memberIds: ids });
  const listed = async () => (await call('bob', 'ListGroups', {})).groups.find((group) => group.groupId === groupId);
  const mentioned = async () => {
    await call('bob', 'SendMessage', { channelId: 'a', payload: base64(`@${groupId}`) });
    const { rows } = await call('ann', 'ListUnread', {});
    return Number(rows.find(({ channelId }) => channelId === 'a').mentions) > 0;
  };
  assert.deepEqual([(await listed()).memberCount, (await listed()).memberIds, await mentioned()], [1001, [], false]);
  assert.equal(await outcomeOf(call('ida', 'SetGroup', { groupId })), 'FAILED_PRECONDITION GROUP_TOO_LARGE');
  await provider.group({ groupId, removed: [ids.at(-1)] });
  assert.deepEqual([(await listed()).memberIds.length, await mentioned()], [1000, true]);
});
