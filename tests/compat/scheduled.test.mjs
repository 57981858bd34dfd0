// Scheduled messages and /remind, while a release without them is a member.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { RELEASES, TODAY, assertNothingQuarantined } from './lib/builds.mjs';

for (const release of RELEASES.filter(({ format }) => format === 11).slice(-1)) {
  test(`beside a member of ${release.name}, scheduling waits for the upgrade, and an app keeps /remind after it`, async (t) => {
    const team = await Team.create();
    t.after(() => team.destroy());
    const { cluster } = team;
    const [old, upgraded] = cluster.nodes;
    old.program = release.daemon;
    await team.start();
    /** @type {(method: string, request?: object) => Promise<any>} */
    const call = (method, request) => team.connect(upgraded, team.root, method, request);
    const schedule = () =>
      outcomeOf(call('ScheduleMessage', { message: { channelId: 'a', text: 'later' }, sendUnixMs: Date.now() + 1000 }));
    const register = () => call('SetCommands', { botId: 'memo', commands: [{ name: 'remind' }] });
    await call('CreateBot', { userId: 'memo', roles: ['member'] });
    await register();
    for (const leader of [old, upgraded]) {
      await until(`${leader.id} to lead`, async () => {
        const current = await cluster.leader();
        if (current !== leader) await cluster.client(current).transfer(leader.id);
        return current === leader;
      });
      assert.equal(await schedule(), 'UNAVAILABLE MEMBER_TOO_OLD');
      assert.deepEqual((await call('ListScheduled')).scheduled, []);
    }
    await cluster.stopNode(old.index);
    old.program = TODAY.daemon;
    cluster.startNode(old.index);
    await until('scheduling to work', async () => (await schedule()) === 'OK');
    await until(
      'the message',
      async () => (await team.connect(old, team.root, 'ReadHistory', { channelId: 'a' })).messages.length === 1,
    );
    await register();
    await call('RunCommand', { channelId: 'a', name: 'remind' });
    cluster.nodes.forEach(assertNothingQuarantined);
  });
}
