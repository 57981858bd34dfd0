// RenewSession while a release without it is a member, and a session from before the upgrade.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, bearer, outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { RELEASES, TODAY, assertNothingQuarantined } from './lib/builds.mjs';

for (const release of RELEASES.filter(({ format }) => format === 10)) {
  test(`beside a member of ${release.name}, a session is renewed only after the upgrade`, async (t) => {
    const team = await Team.create();
    t.after(() => team.destroy());
    const { cluster } = team;
    const [old, upgraded] = cluster.nodes;
    const config = cluster.config.bind(cluster);
    cluster.config = (node) =>
      config(node).replace('accounts: {', `accounts: {${node === old ? '' : 'session_max: 365d, '}`);
    cluster.writeConfigs();
    old.program = release.daemon;
    await team.start();
    const renew = () => team.connect(upgraded, team.root, 'RenewSession');
    assert.equal(await outcomeOf(renew()), 'UNAVAILABLE MEMBER_TOO_OLD');

    assert.equal((await cluster.stopNode(old.index)).code, 0);
    old.program = TODAY.daemon;
    cluster.startNode(old.index);
    await cluster.leader();
    await cluster.ready(old);
    const { token } = await until('a renewal', () => renew().catch(() => null));
    assert.equal((await team.connect(old, bearer(token), 'WhoAmI')).user.userId, 'root');
    cluster.nodes.forEach(assertNothingQuarantined);
  });
}
