// Members of public channels, policies, the trash, making private, guests, groups and the organization, while a release without them is a member.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { saveSecret } from '../integration/lib/logins.mjs';
import { RELEASES, TODAY, assertNothingQuarantined, execute } from './lib/builds.mjs';

const CALLS = {
  TrashChannel: { channelId: 'trashed' },
  AddChannelMembers: { channelId: 'restricted', userIds: ['root'] },
  RemoveChannelMember: { channelId: 'restricted', userId: 'root' },
  SetChannelPolicy: { channelId: 'restricted', policy: { posting: 'RESTRICTED' } },
  MakeChannelPrivate: { channelId: 'moved' },
  SetGuest: { userId: 'ann', isGuest: true },
  CreateInvite: { isGuest: true, channelIds: ['a'] },
  SetGroup: { groupId: 'oncall', memberIds: ['root'] },
  SetOrganization: { name: 'Acme' },
  SetNotifications: { settings: { isMailOff: true } },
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
    await team.call(team.operator, 'JoinChannel', { channelId: 'restricted' });

    const lead = (node) =>
      until(`${node.id} to lead`, async () => {
        const current = await cluster.leader();
        if (current !== node) await cluster.client(current).transfer(node.id);
        return current === node;
      });
    for (const leader of [old, upgraded]) {
      await lead(leader);
      for (const [method, request] of Object.entries(CALLS)) {
        assert.equal(
          await outcomeOf(team.connect(upgraded, boss, method, request)),
          'UNAVAILABLE MEMBER_TOO_OLD',
          `${method}: ${leader.id} leads`,
        );
      }
      await team.connect(old, boss, 'SendMessage', { channelId: 'trashed' });
      assert.equal(
        await outcomeOf(team.connect(upgraded, boss, 'CreateInvite', { email: 'a@example.com' })),
        'UNAVAILABLE MEMBER_TOO_OLD',
      );
    }

    // The old node would ignore these flags: the invite would make a member, and the list would have everybody.
    const tokenFile = saveSecret(cluster.dir, 'boss.token', boss.authorization.replace('Bearer ', ''));
    const ctl = (words, flags) =>
      execute(TODAY.ctl, [...words.split(' '), ...flags, '-token-file', tokenFile, '-timeout', '30s']);
    const refused = async (words, ...flags) => {
      const { code, stdout, stderr } = await ctl(words, flags);
      assert.deepEqual([code, stdout], [1, ''], words);
      assert.match(stderr, /the node is too old for -/);
    };
    await refused('user list -filter guests', '-addr', old.grpc, '-forward');
    await lead(old);
    await refused('invite -guest', '-addr', `${old.grpc},${upgraded.grpc}`);
    await refused('invite -channels trashed', '-addr', old.grpc);
    await refused('invite -email a@example.com', '-addr', old.grpc);
    assert.doesNotMatch((await ctl('token list', ['-addr', old.grpc])).stdout, /invite/);

    assert.equal((await cluster.stopNode(old.index)).code, 0);
    old.program = TODAY.daemon;
    cluster.startNode(old.index);
    await cluster.leader();
    await cluster.ready(old);
    for (const [method, request] of Object.entries(CALLS)) {
      await until(
        `${method} to succeed`,
        async () => (await outcomeOf(team.connect(upgraded, boss, method, request))) === 'OK',
      );
    }
    const call = (method, request) => team.connect(old, boss, method, request);
    const { channels } = await call('ListChannels');
    assert.deepEqual(
      channels.map(({ channelId, isPrivate }) => (isPrivate ? 'private' : channelId)),
      ['a', 'private', 'restricted'],
    );
    assert.equal(channels[2].policy.posting, 'RESTRICTED');
    assert.equal((await call('ListTrash')).channels[0].channel.channelId, 'trashed');
    assert.equal((await call('GetUsers', { userIds: ['ann'] })).users[0].isGuest, true);
    assert.deepEqual((await call('ListGroups')).groups[0].memberIds, ['root']);
    assert.equal((await call('GetOrganization')).name, 'Acme');
    assert.equal(
      (await call('ListAdminEvents')).events.at(-1).method,
      'TrashChannel',
      'the first call of the format is an event too',
    );
    // Nothing has kept the id of the operator, who has no account.
    assert.equal(
      await outcomeOf(call('MakeChannelPrivate', { channelId: 'restricted' })),
      'FAILED_PRECONDITION JOINS_INCOMPLETE',
    );
    cluster.nodes.forEach(assertNothingQuarantined);
  });
}
