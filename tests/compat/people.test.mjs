// Single sign-on and passwords while a release without linked identities is still a member.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bearer, outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { SignOnTeam } from '../integration/lib/sign_on.mjs';
import { RELEASES, TODAY, assertNothingQuarantined } from './lib/builds.mjs';

const DECOMPOSED = 'Gru\u0308ße an alle';
const claimsOf = (sub) => ({
  sub,
  preferred_username: sub,
  name: 'Jürgen Müller',
  roles: ['member'],
  email: `${sub}@example.com`,
  email_verified: true,
});

for (const release of RELEASES.filter((build) => build.has('Register') && !build.has('LinkIdentity'))) {
  test(`beside a member of ${release.name}, logins go on, and afterwards its accounts are found and linked`, async (t) => {
    const site = await SignOnTeam.start({
      prepare: ({ nodes }) => {
        nodes[0].program = release.daemon;
      },
    });
    t.after(() => site.destroy());
    const { team } = site;
    const { cluster } = team;
    const [old, upgraded] = cluster.nodes;
    const call = (headers, method, request) => team.connect(upgraded, headers, method, request);
    const logIn = (node, userId) => outcomeOf(team.connect(node, {}, 'Login', { userId, password: DECOMPOSED }));
    const find = async () => (await call(team.root, 'ListUsers', { query: 'muller' })).users.map((user) => user.userId);

    for (const [leader, other, userId] of [
      [old, upgraded, 'ann'],
      [upgraded, old, 'bob'],
    ]) {
      await until(`${leader.id} to lead`, async () => {
        const current = await cluster.leader();
        if (current !== leader) await cluster.client(current).transfer(leader.id);
        return current === leader;
      });
      const tab = site.browser(leader);
      const url = await tab.begin();
      tab.node = other;
      const session = await tab.finish(url, claimsOf(userId));
      assert.equal(session.userId, userId, session.error);
      assert.equal(
        await outcomeOf(call(bearer(session.token), 'SetStatus', { text: 'away' })),
        'UNAVAILABLE MEMBER_TOO_OLD',
      );
      await team.connect(other, {}, 'Register', {
        code: await team.invite(),
        userId: `${userId}-p`,
        password: DECOMPOSED,
      });
      for (const node of [old, upgraded]) assert.equal(await logIn(node, `${userId}-p`), 'OK');
    }
    assert.deepEqual(await find(), ['ann', 'bob']);

    assert.equal((await cluster.stopNode(old.index)).code, 0);
    old.program = TODAY.daemon;
    await cluster.ready(cluster.startNode(old.index));
    await until(
      'the first link',
      async () => (await outcomeOf(call(team.root, 'LinkIdentity', { userId: 'ann-p', subject: 'cat' }))) === 'OK',
    );
    assert.equal(await logIn(old, 'bob-p'), 'OK');
    for (const [sub, userId] of [
      ['cat', 'ann-p'],
      ['bob', 'bob'],
    ])
      assert.equal((await site.browser(old).logIn(claimsOf(sub))).userId, userId);
    assert.deepEqual(await find(), ['ann', 'ann-p', 'bob']);
    cluster.nodes.forEach(assertNothingQuarantined);
  });
}
