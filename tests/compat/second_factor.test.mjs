// Second factors, while a release without them is a member.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team, basic, outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { PASSWORD } from '../integration/lib/logins.mjs';
import { enableTotp } from '../integration/lib/totp.mjs';
import { RELEASES, TODAY } from './lib/builds.mjs';

for (const release of RELEASES.filter(({ format }) => format === 10)) {
  test(`a member of ${release.name} delays second factors, and lets nobody past one`, async (t) => {
    const team = await Team.create();
    t.after(() => team.destroy());
    const { cluster } = team;
    const [old, upgraded] = cluster.nodes;
    const restart = async (program) => {
      await cluster.stopNode(old.index);
      old.program = program;
      cluster.startNode(old.index);
    };
    old.program = release.daemon;
    await team.start();
    const ann = await team.join('ann');
    const login = { userId: 'ann', password: PASSWORD };
    const begin = () => outcomeOf(team.connect(upgraded, ann, 'BeginTotp', { password: PASSWORD }));
    assert.equal(await begin(), 'UNAVAILABLE MEMBER_TOO_OLD');
    await team.connect(upgraded, {}, 'Login', { ...login, secondFactor: '123456' });

    // It announces the new format, and is rolled back while the others begin to use that.
    await restart(TODAY.daemon);
    await cluster.ready(old);
    await until('the announcement', async () => {
      const statuses = await Promise.all(cluster.nodes.map((node) => cluster.status(node)));
      return statuses.every(({ upgrade }) => upgrade.members.every(({ supportedFormat }) => supportedFormat > 10));
    });
    await cluster.stopNode(old.index);
    await cluster.leader();
    await enableTotp((method, request) => team.call(ann, method, request));
    old.program = release.daemon;
    cluster.startNode(old.index);
    await until('the old node to listen', () =>
      fetch(`http://${old.http}/health`).then(
        () => true,
        () => false,
      ),
    );
    const deadline = { 'connect-timeout-ms': '1500' };
    const ways = [
      team.connect(old, deadline, 'Login', login),
      team.connect(old, { ...basic('ann', PASSWORD), ...deadline }, 'SendMessage', { channelId: 'a' }),
      team.connect(old, { ...basic('ann', PASSWORD), ...deadline }, 'ReadHistory', { channelId: 'a' }),
    ];
    for (const outcome of await Promise.all(ways.map(outcomeOf)))
      assert.match(outcome, /^(UNAVAILABLE|DEADLINE_EXCEEDED|UNAUTHENTICATED|ABORTED)/);
    assert.equal(await outcomeOf(team.call({}, 'Login', login)), 'UNAUTHENTICATED SECOND_FACTOR_REQUIRED');
  });
}
