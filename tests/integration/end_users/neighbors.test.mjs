// End users beside what a cluster already has: accounts from before the upgrade, and an identity provider.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { APPLICATION_ROLES, addEndUser, backendToken, endUserToken } from '../lib/end_users.mjs';
import { FLOOR } from '../lib/formats.mjs';
import { MockProvider } from '../lib/mock_provider.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { PUBLIC_URL } from '../lib/sign_on.mjs';

const TOO_OLD = 'UNAVAILABLE MEMBER_TOO_OLD';
const LOOKALIKE = `eu--${'f'.repeat(24)}`;
const OLDER_IDS = ['eu--0', LOOKALIKE, 'eu--sales'];

const provider = await MockProvider.start();
after(() => provider.down());

const { team, users, call } = sharedTeam(
  {
    size: 1,
    maxFormat: FLOOR,
    auth: APPLICATION_ROLES,
    extra: `  oidc: {issuer: "${provider.url}", client_id: chat}\nhttp: {public_url: "${PUBLIC_URL}"}`,
  },
  async () => {
    users.backend = bearer(backendToken(team));
    for (const userId of OLDER_IDS) await team.addBot(userId);
  },
);

test('until the upgrade is finalized, a token with end_user acts as nobody', async () => {
  const header = bearer(endUserToken(team, 'c:1', { roles: ['admin'] }));
  assert.equal(await outcomeOf(call(header, 'ReadHistory', { channelId: 'a' })), TOO_OLD);
  assert.equal(await outcomeOf(call('backend', 'SetEndUser', { subject: 'c:1' })), TOO_OLD);

  await team.cluster.stopNode(0);
  team.cluster.limitFormat(team.node, 0);
  team.cluster.startAll();
  await team.cluster.leader();
  await call('root', 'FinalizeUpgrade', {});
  assert.equal((await call(header, 'WhoAmI', {})).user.isEndUser, true);
});

test("older accounts whose ids look like an end user's stay ordinary accounts", async () => {
  for (const subject of ['c:2', 'c:3']) await addEndUser(team, subject);
  const listed = (await call('root', 'ListUsers', {})).users.map(({ userId }) => userId);
  assert.deepEqual(listed, [...OLDER_IDS, 'root']);
  for (const method of ['SetDisabled', 'EraseUser']) {
    assert.equal(await outcomeOf(call('backend', method, { userId: LOOKALIKE })), 'PERMISSION_DENIED FORBIDDEN');
  }
  await call(LOOKALIKE, 'SetProfile', { displayName: 'root' });
  assert.equal((await call('root', 'GetUsers', { userIds: [LOOKALIKE] })).users[0].isNameShared, true);
  await call('root', 'Verify', {});
});

test("a token of the provider's issuer never acts as an end user", async () => {
  const { userId } = await addEndUser(team, 'c:4');
  const claims = { iss: provider.url, preferred_username: 'pat' };
  await assert.rejects(
    call(bearer(endUserToken(team, 'c:4', claims)), 'WhoAmI', {}),
    /TOKEN_INVALID.*auth\.oidc\.issuer/,
  );
  const { user } = await call(bearer(team.issuer.token('c:4', ['member'], claims)), 'WhoAmI', {});
  assert.deepEqual([user.userId, Boolean(user.isEndUser)], ['pat', false]);
  assert.equal((await call(bearer(team.issuer.token('c:4', ['member'])), 'WhoAmI', {})).user.userId, userId);
});
