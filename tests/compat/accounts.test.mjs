// Accounts are switched on while a release without them is still a member.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { Team, bearer, outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { PASSWORD, SETUP_CODE } from '../integration/lib/logins.mjs';
import { RELEASES, TODAY, assertNothingQuarantined, start } from './lib/builds.mjs';

const ACCOUNT_FORMAT = 5;

for (const release of RELEASES.filter((build) => build.hasLogins && build.format < ACCOUNT_FORMAT)) {
  test(`beside a member of ${release.name}, JWTs work and Register is refused until the upgrade`, async (t) => {
    const team = await Team.create();
    t.after(() => team.destroy());
    const { cluster } = team;
    const [old, upgraded] = cluster.nodes;
    const config = readFileSync(old.configPath, 'utf8');
    writeFileSync(old.configPath, config.replace(/^ {2}accounts:.*\n/m, '').replace(', users]', ']'));
    old.program = release.daemon;
    await start(cluster);
    await team.call(team.operator, 'CreateChannel', { channelId: 'a' });

    const jwt = bearer(team.issuer.token('ann', ['member']));
    const register = () =>
      team.connect(upgraded, {}, 'Register', { code: SETUP_CODE, userId: 'root', password: PASSWORD });
    const sendEverywhere = (headers) =>
      Promise.all(
        cluster.nodes.map((node) => team.grpc(node, headers, 'SendMessage', { channelId: 'a' }, { isSteady: true })),
      );
    for (const leader of [old, upgraded]) {
      await until(`${leader.id} to lead`, async () => {
        const current = await cluster.leader();
        if (current !== leader) await cluster.client(current).transfer(leader.id);
        return current === leader;
      });
      assert.equal(await outcomeOf(register()), 'UNAVAILABLE MEMBER_TOO_OLD', `${leader.id} leads`);
      await sendEverywhere(jwt);
    }

    assert.equal((await cluster.stopNode(old.index)).code, 0);
    writeFileSync(old.configPath, config);
    old.program = TODAY.daemon;
    cluster.startNode(old.index);
    await cluster.leader();
    await cluster.ready(old);
    await sendEverywhere(bearer((await until('the first account', register)).token));
    await sendEverywhere(jwt);
    cluster.nodes.forEach(assertNothingQuarantined);
  });
}
