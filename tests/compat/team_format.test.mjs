// Members of public channels, policies, the trash, making private, guests, groups and the organization, while a release without them is a member.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { RELEASES, TODAY, assertNothingQuarantined } from './lib/builds.mjs';

const CALLS = {
  AddChannelMembers: { channelId: 'restricted', userIds: ['root'] },
  RemoveChannelMember: { channelId: 'restricted', userId: 'root' },
  SetChannelPolicy: { channelId: 'restricted', policy: { posting: 'RESTRICTED' } },
  TrashChannel: { channelId: 'trashed' },
  MakeChannelPrivate: { channelId: 'moved' },
  SetGuest: { userId: 'ann', isGuest: true },
  CreateInvite: { isGuest: true, channelIds: ['a'] },
  SetGroup: { groupId: 'oncall', memberIds: ['root'] },
  SetOrganization: { name: 'Acme' },
};
const ROLES = '    boss: {channels: {"*": [read, send, create, manage]}, cluster: [users], conversations: [create]}\n';

for (const release of RELEASES.filter(({ format }) => format === 10)) {
  test(`beside a member of ${release.name}, the calls of format 11 wait for the upgrade`, async (t) => {
    const team = await Team.create({ auth: ROLES });
    t.after(() => team.destroy());
    const { cluster } = team;
    const [old, upgraded] = cluster.nodes;
    old.program = release.daemon;
    await team.start();
    await team.join('ann');
    const boss = await team.join('boss', ['boss']);
    for (const channelId of ['restricted', 'trashed', 'moved']) await team.call(boss, 'CreateChannel', { channelId });

    for (const leader of [old, upgraded]) {
      await until(`${leader.id} to lead`, async () => {
        const current = await cluster.leader();
        if (current !== leader) await cluster.client(current).transfer(leader.id);
        return current === leader;
      });
      for (const [method, request] of Object.entries(CALLS)) {
        assert.equal(await outcomeOf(team.connect(upgraded, boss, method, request)), 'UNAVAILABLE MEMBER_TOO_OLD', `${method}: ${leader.id} leads`);
      }
      await team.connect(old, boss, 'SendMessage', { channelId: 'trashed' });
    }

    assert.equal((await cluster.stopNode(old.index)).code, 0);
    old.program = TODAY.daemon;
    cluster.startNode(old.index);
    await cluster.leader();
    await cluster.ready(old);
    for (const [method, request] of Object.entries(CALLS)) {
      await until(`${method} to succeed`, async () => await outcomeOf(team.connect(upgraded, boss, method, request)) === 'OK');
    }
    const call = (method, request) => team.connect(old, boss, method, request);
    const { channels } = await call('ListChannels');
    assert.deepEqual(channels.map(({ channelId, isPrivate }) => (isPrivate ? 'private' : channelId)), ['a', 'private', 'restricted']);
    assert.equal(channels[2].policy.posting, 'RESTRICTED');
    assert.equal((await call('ListTrash')).channels[0].channel.channelId, 'trashed');
    assert.equal((await call('GetUsers', { userIds: ['ann'] })).users[0].isGuest, true);
    assert.deepEqual((await call('ListGroups')).groups[0].memberIds, ['root']);
    assert.equal((await call('GetOrganization')).name, 'Acme');
    cluster.nodes.forEach(assertNothingQuarantined);
  });
}
