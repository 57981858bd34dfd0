// Preferences are set while a release without them is still a member.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { Conversations } from '../integration/lib/conversations.mjs';
import { RELEASES, TODAY, assertNothingQuarantined, start } from './lib/builds.mjs';

const THEME = { key: 'theme', value: 'dark' };

for (const release of RELEASES.filter((build) => build.has('OpenDirect') && !build.has('SetPreference'))) {
  test(`beside a member of ${release.name}, preferences wait for the upgrade`, async (t) => {
    const team = await Conversations.create();
    t.after(() => team.destroy());
    const { cluster } = team;
    const [old, upgraded] = cluster.nodes;
    const call = (node, method, request) => team.connect(node, team.as('ann'), method, request);
    old.program = release.daemon;
    await start(cluster);
    for (const leader of [old, upgraded]) {
      await until(`${leader.id} to lead`, async () => {
        const current = await cluster.leader();
        if (current !== leader) await cluster.client(current).transfer(leader.id);
        return current === leader;
      });
      assert.equal(
        await outcomeOf(call(upgraded, 'SetPreference', THEME)),
        'UNAVAILABLE MEMBER_TOO_OLD',
        `${leader.id} leads`,
      );
      assert.deepEqual((await call(upgraded, 'ListPreferences')).preferences, []);
    }

    assert.equal((await cluster.stopNode(old.index)).code, 0);
    old.program = TODAY.daemon;
    cluster.startNode(old.index);
    await cluster.ready(old);
    await until('the first preference', async () => (await outcomeOf(call(upgraded, 'SetPreference', THEME))) === 'OK');
    assert.deepEqual((await call(old, 'ListPreferences')).preferences, [THEME]);
    cluster.nodes.forEach(assertNothingQuarantined);
  });
}
