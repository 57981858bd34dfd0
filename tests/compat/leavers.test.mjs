// A person leaves while a release without the rules for leavers is still a member.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { RELEASES, TODAY, assertNothingQuarantined } from './lib/builds.mjs';

const ROLES = '    keeper: {channels: {"*": [read, send, manage]}, conversations: [create]}\n';
const TOO_OLD = 'UNAVAILABLE MEMBER_TOO_OLD';

for (const release of RELEASES.filter((build) => build.has('ListHooks') && !build.has('EraseUser'))) {
  test(`beside a member of ${release.name}, owners change as before, and adoption and erasure wait`, async (t) => {
    const team = await Team.create({ auth: ROLES });
    t.after(() => team.destroy());
    const { cluster } = team;
    const [old, upgraded] = cluster.nodes;
    const call = (caller, method, request) => team.grpc(upgraded, caller, method, request);
    old.program = release.daemon;
    await team.start();
    const [ann, bob] = [await team.join('ann', ['keeper']), await team.join('bob', ['keeper'])];
    const { hookId } = await call(ann, 'CreateIncomingHook', { channelId: 'a', name: 'ci' });
    await call(team.root, 'CreateBot', { userId: 'robot' });
    assert.deepEqual(
      (await call(team.root, 'SetDisabled', { userId: 'ann', isDisabled: true })).pausedHooks.map(
        (hook) => hook.hookId,
      ),
      [hookId],
    );
    const giveToAnn = async () => {
      const { channelId } = (await call(bob, 'CreatePrivateChannel', { memberIds: ['ann'] })).channel;
      return outcomeOf(call(bob, 'SetChannelOwner', { channelId, userId: 'ann' }));
    };
    for (const leader of [old, upgraded]) {
      await until(`${leader.id} to lead`, async () => {
        const current = await cluster.leader();
        if (current !== leader) await cluster.client(current).transfer(leader.id);
        return current === leader;
      });
      assert.equal(await giveToAnn(), 'OK', `${leader.id} leads`);
      await call(team.root, 'CreateToken', { userId: 'robot' });
      assert.equal(await outcomeOf(call(bob, 'AdoptHook', { hookId })), TOO_OLD);
      assert.equal(await outcomeOf(call(team.root, 'EraseUser', { userId: 'ann' })), TOO_OLD);
    }
    assert.deepEqual(
      (await call(team.root, 'ListHandovers', { userId: 'ann' })).botTokens.map((item) => item.isCreatorKnown),
      [false, false],
    );

    assert.equal((await cluster.stopNode(old.index)).code, 0);
    old.program = TODAY.daemon;
    await cluster.ready(cluster.startNode(old.index));
    await until('the new rule', async () => (await giveToAnn()) === 'FAILED_PRECONDITION MEMBER_DISABLED');
    await call(bob, 'AdoptHook', { hookId });
    await call(team.root, 'EraseUser', { userId: 'ann' });
    assert.equal((await team.grpc(old, team.root, 'GetUsers', { userIds: ['ann'] })).users[0].isErased, true);
    cluster.nodes.forEach(assertNothingQuarantined);
  });
}
