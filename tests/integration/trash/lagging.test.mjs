// Before an upgrade is finalized, a follower that lags must not misjudge who is the last member.
import { test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { putProxiesBetween } from '../lib/proxies.mjs';

test('leaving through a follower that has missed a change of members', async (t) => {
  const team = await Team.create({
    maxFormat: 12,
    extra: 'raft: {election_timeout: 1500ms}',
    auth: '    maker: {channels: {"*": [read, send]}, conversations: [create]}',
  });
  let follower = null;
  let held = null; // the writes to the follower that wait
  const closeProxies = await putProxiesBetween(team.cluster, (left, right, to) =>
    left.on('data', (data) =>
      held !== null && to === follower ? held.push(() => right.write(data)) : right.write(data),
    ),
  );
  t.after(async () => {
    await team.destroy();
    closeProxies();
  });
  await team.start();
  const leader = await team.cluster.leader();
  [follower] = team.cluster.followersOf(leader);
  const [ann, bob] = [await team.join('ann', ['maker']), await team.join('bob', ['maker'])];
  const call = (...args) => team.grpc(leader, ...args);

  async function leaveAfter(channelId, change) {
    await until('the follower to be up to date', () => team.grpc(follower, ann, 'ListChannels'));
    held = [];
    await change();
    const leaving = team.grpc(follower, ann, 'RemoveChannelMember', { channelId });
    leaving.catch(() => {});
    await team.grpc(follower, team.operator, 'Status'); // by now it has the earlier request
    for (const write of held.splice(0)) write();
    held = null;
    await leaving;
  }
  const open = async () => (await call(ann, 'CreatePrivateChannel', { name: 'secret' })).channel.channelId;
  const addBob = (channelId) => call(ann, 'AddChannelMembers', { channelId, userIds: ['bob'] });

  const shared = await open();
  await leaveAfter(shared, () => addBob(shared));
  await call(bob, 'ReadHistory', { channelId: shared });

  const deserted = await open();
  await addBob(deserted);
  await leaveAfter(deserted, () => call(bob, 'RemoveChannelMember', { channelId: deserted }));
  await call(ann, 'RestoreChannel', { channelId: deserted });
});
