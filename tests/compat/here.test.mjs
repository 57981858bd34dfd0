// isHere and isNameShared while a release without them is still a member.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { RELEASES, assertNothingQuarantined } from './lib/builds.mjs';

for (const release of RELEASES.filter(({ format }) => format === 8 || format === 10)) {
  test(`beside a member of ${release.name}, @here is sent under either leader, and shared names are known`, async (t) => {
    const team = await Team.create();
    t.after(() => team.destroy());
    const { cluster } = team;
    const [old, upgraded] = cluster.nodes;
    old.program = release.daemon;
    await team.start();
    const ann = await team.join('ann');
    const call = (method, request) => team.grpc(upgraded, ann, method, request);
    await team.call(team.root, 'CreateChannel', { channelId: 'a' });
    const hasMentions = release.format === 10;
    for (const leader of [old, upgraded]) {
      await until(`${leader.id} to lead`, async () => {
        const current = await cluster.leader();
        if (current !== leader) await cluster.client(current).transfer(leader.id);
        return current === leader;
      });
      const message = { channelId: 'a', payload: Buffer.from('@here'), mentioned: { isEveryone: true, isHere: true } };
      const { sequence } = await call('SendMessage', message);
      if (hasMentions) await call('SendMessage', { ...message, targetSequence: sequence, inThread: true });
      const { messages } = await team.connect(old, ann, 'ReadHistory', { channelId: 'a' });
      for (const { mentioned } of messages)
        assert.deepEqual(mentioned, hasMentions ? { userIds: [], isEveryone: true } : undefined);
      for (const [displayName, isShared] of [
        ['R00T', true],
        ['Ann', false],
      ]) {
        assert.equal((await call('SetProfile', { displayName })).user.isNameShared, isShared);
        assert.equal((await call('GetUsers', { userIds: ['root'] })).users[0].isNameShared, isShared);
      }
    }
    cluster.nodes.forEach(assertNothingQuarantined);
  });
}
