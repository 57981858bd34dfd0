// Roles that single sign-on changes are admin events.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SignOnTeam } from '../lib/sign_on.mjs';

test('a link is an event, and so is a login that brings other roles', async (t) => {
  const signOn = await SignOnTeam.start({ size: 1 });
  t.after(() => signOn.destroy());
  const { team } = signOn;
  await team.join('ann', ['admin']);
  await team.call(team.root, 'LinkIdentity', { userId: 'ann', subject: 'u1' });
  for (const roles of [['member'], ['member'], ['admin']])
    assert.equal((await signOn.browser().logIn({ sub: 'u1', roles })).userId, 'ann');
  const { events } = await team.call(team.root, 'ListAdminEvents', { target: 'ann' });
  assert.deepEqual(
    events.map(({ actorId, method, target }) => [actorId, method, target]),
    [
      ['', 'SignOn', 'ann'],
      ['', 'SignOn', 'ann'],
      ['root', 'LinkIdentity', 'ann'],
      ['ann', 'Register', 'ann'],
    ],
  );
  const { userId } = await signOn.browser().logIn({ sub: 'u2', roles: ['member'] });
  const {
    events: [first],
  } = await team.call(team.root, 'ListAdminEvents');
  assert.deepEqual(
    [first.actorId, first.method, first.target, first.detail],
    ['', 'SignOn', userId, 'created roles=member'],
  );
});
