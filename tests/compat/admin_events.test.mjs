// The calls that are admin events from format 12 on, while a release without it is a member.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, bearer } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { upload } from '../integration/lib/files.mjs';
import { RELEASES, TODAY, assertNothingQuarantined } from './lib/builds.mjs';

const ROLES =
  '    boss: {channels: {"*": [read, send, create, manage, moderate]}, cluster: [users], conversations: [create]}\n';

for (const release of RELEASES.filter(({ format }) => format === 11)) {
  test(`calls that ${release.name} serves gain no event beside it, and keep the rollback`, async (t) => {
    const team = await Team.create({ auth: ROLES, extra: 'files: {quota: 16MiB}' });
    t.after(() => team.destroy());
    const { cluster } = team;
    const [old, upgraded] = cluster.nodes;
    old.program = release.daemon;
    await team.start();
    const boss = await team.join('boss', ['boss']);

    /** @type {(leader: typeof old, node: typeof old, id: string) => Promise<void>} */
    const administer = async (leader, node, id) => {
      await until(`${leader.id} to lead`, async () => {
        const current = await cluster.leader();
        if (current !== leader) await cluster.client(current).transfer(leader.id);
        return current === leader;
      });
      /** @type {(method: string, request: object) => Promise<any>} */
      const call = (method, request) => team.connect(node, boss, method, request);
      await call('RevokeToken', { tokenId: (await call('CreateInvite', { roles: ['admin'] })).tokenId });
      await call('CreateBot', { userId: `${id}bot` });
      await team.connect(node, bearer((await call('CreateToken', { userId: `${id}bot` })).token), 'Logout');
      await call('CreateUser', { userId: id, roles: ['member'] });
      await call('SetGuest', { userId: id, isGuest: true });
      await call('ImportUser', { sourceKey: id, userId: `${id}2` });
      await call('ImportChannel', { sourceKey: id, name: id, channelId: id, memberIds: [id, 'boss'] });
      await call('RemoveChannelMember', { channelId: id, userId: id });
      await call('AddChannelMembers', { channelId: id, userIds: [id] });
      await call('CreatePrivateChannel', { memberIds: [id] });
      await call('UpdateChannel', { channelId: id, retention: { maxMessages: 1 } });
      await call('LeaveChannel', { channelId: id });
      await upload(node, 'a', Buffer.from(id), { headers: boss });
      await call('DeleteUserFiles', { userId: 'boss' });
    };
    /** @type {(program: string) => Promise<void>} */
    const restartWith = async (program) => {
      assert.equal((await cluster.stopNode(old.index)).code, 0);
      old.program = program;
      await cluster.ready(cluster.startNode(old.index));
    };
    await administer(old, upgraded, 'ann');
    await administer(upgraded, old, 'bob');
    await restartWith(TODAY.daemon);
    await administer(upgraded, upgraded, 'cat');
    await restartWith(release.daemon);

    const first = await team.connect(upgraded, boss, 'ListAdminEvents', { limit: 1 });
    const rest = await team.connect(old, boss, 'ListAdminEvents', { pageToken: first.nextPageToken });
    assert.deepEqual(
      [...first.events, ...rest.events].map(({ method, target, detail }) => [method, target, detail]),
      ['cat', 'bob', 'ann'].map((id) => ['SetGuest', id, undefined]),
    );
    cluster.nodes.forEach(assertNothingQuarantined);
  });
}
