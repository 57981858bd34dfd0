// A guest whose provider gives them roles, in a session and with the provider's JWT.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { openStream } from '../lib/conversations.mjs';
import { SignOnTeam } from '../lib/sign_on.mjs';

test('the roles from single sign-on count for nothing, until the guest is a member again', async (t) => {
  const site = await SignOnTeam.start();
  t.after(() => site.destroy());
  const { team } = site;
  const [follower] = team.cluster.followersOf(await team.cluster.leader());
  const call = (headers, method, request) => team.grpc(follower, headers, method, request, { isSteady: true });
  const claims = { sub: 'sub-1', preferred_username: 'vic', roles: ['admin'] };
  const { userId } = await site.browser(follower).logIn(claims);
  const jwt = bearer(team.issuer.token(claims.sub, ['admin'], { iss: site.provider.url }));
  await call(team.root, 'CreateChannel', { channelId: 'joined' });
  await call(jwt, 'JoinChannel', { channelId: 'joined' });
  const stream = await openStream(team, 'grpc', follower, jwt, 'Subscribe', { channelId: 'a' });
  await call(jwt, 'SendMessage', { channelId: 'a' });
  await stream.until('the message', () => stream.messages.length === 1);
  const outcomes = (headers) =>
    Promise.all(
      [['SendMessage', { channelId: 'joined' }], ['SendMessage', { channelId: 'a' }], ['ListAdminEvents']].map(
        ([method, request]) => outcomeOf(call(headers, method, request)),
      ),
    );

  await team.call(team.root, 'SetGuest', { userId, isGuest: true });
  const session = bearer((await site.browser(follower).logIn(claims)).token);
  for (const headers of [jwt, session]) {
    assert.deepEqual(await outcomes(headers), ['OK', 'NOT_FOUND CHANNEL_NOT_FOUND', 'PERMISSION_DENIED FORBIDDEN']);
  }
  assert.equal(await stream.ended(), 'PERMISSION_DENIED FORBIDDEN');

  await team.call(team.root, 'SetGuest', { userId });
  for (const headers of [jwt, session]) assert.deepEqual(await outcomes(headers), ['OK', 'OK', 'OK']);
});
