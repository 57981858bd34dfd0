// New passwords, the defaults of invites, the event of an added member, and a wrong clock.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { ctl } from '../lib/ctl.mjs';
import { PASSWORD, saveSecret } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { enableTotp, totp } from '../lib/totp.mjs';

const { team, call } = sharedTeam({
  size: 1,
  auth: '    talker: {conversations: [create]}\n',
  route: { to: 'leader', protocol: 'connect' },
});

test('no way to set a password takes a short or a common one', async () => {
  const ann = await team.join('ann');
  const [code, reset] = [await team.invite(), await team.invite({ userId: 'ann' })];
  const weak = [
    'xq7#kz9',
    '語学猫空',
    'é'.normalize('NFD').repeat(4),
    'ﷺ',
    'password',
    'Password123',
    'ｐａｓｓｗｏｒｄ',
    '1q2w3e4r',
  ];
  for (const password of weak) {
    for (const refused of [
      () => call({}, 'Register', { code, userId: 'bob', password }),
      () => call({}, 'Register', { code: reset, password }),
      () => call(ann, 'ChangePassword', { oldPassword: PASSWORD, newPassword: password }),
    ]) {
      assert.equal(await outcomeOf(refused()), 'INVALID_ARGUMENT WEAK_PASSWORD', password);
    }
  }
  await call({}, 'Register', { code, userId: 'bob', password: '語学猫空山川海森' });
});

test('a guest’s invite ends with their last day', async () => {
  const guestUntilUnixMs = String(Date.now() + 86400000);
  const invite = await call(team.root, 'CreateInvite', { isGuest: true, channelIds: ['a'], guestUntilUnixMs });
  assert.equal(invite.expiresUnixMs, guestUntilUnixMs);
  const { tokens } = await call(team.root, 'ListTokens');
  assert.equal(tokens.find(({ tokenId }) => tokenId === invite.tokenId).expiresUnixMs, guestUntilUnixMs);
});

test('raftogramctl makes a member unless it is told otherwise', async () => {
  const token = saveSecret(team.cluster.dir, 'token', team.root.authorization.replace('Bearer ', ''));
  const run = async (...args) =>
    JSON.parse((await ctl(['-addr', team.cluster.nodes[0].grpc, '-token-file', token, ...args, '-o', 'json'])).stdout);
  const rolesOf = async (userId, { code }) =>
    (await call({}, 'Register', { code, userId, password: PASSWORD })).user.roles ?? [];
  assert.deepEqual(await rolesOf('cy', await run('invite')), ['member']);
  assert.deepEqual(await rolesOf('di', await run('invite', '-roles', '')), []);
  assert.deepEqual(await rolesOf('ed', await run('invite', '-guest', '-channels', 'a')), []);
  assert.deepEqual((await run('user', 'create', 'flo')).user.roles, ['member']);
});

test('adding somebody to a private channel is an event if an admin does it', async () => {
  const owners = { boss: await team.join('boss', ['admin', 'talker']), gus: await team.join('gus', ['talker']) };
  for (const owner of Object.values(owners)) {
    const { channel } = await call(owner, 'CreatePrivateChannel', { name: 'plans' });
    await call(owner, 'AddChannelMembers', { channelId: channel.channelId, userIds: ['root'] });
  }
  const { events } = await call(team.root, 'ListAdminEvents');
  assert.deepEqual(
    events.filter(({ method }) => method === 'AddChannelMembers').map(({ actorId, target }) => [actorId, target]),
    [['boss', 'root']],
  );
});

test('three codes that are right for another time name the node’s clock, until one is accepted', async () => {
  const hal = await team.join('hal');
  const { secret } = await enableTotp((method, request) => call(hal, method, request));
  const logIn = (steps) => call({}, 'Login', { userId: 'hal', password: PASSWORD, secondFactor: totp(secret, steps) });
  const warnings = async () => String((await call(team.root, 'Status')).warnings);
  for (let i = 0; i < 3; i += 1) {
    assert.doesNotMatch(await warnings(), /CLOCK/);
    await assert.rejects(logIn(4), /the server's clock/);
  }
  await team.cluster.nodes[0].process.event('clock_differs_from_codes');
  assert.match(await warnings(), /CLOCK may be (90|120) s behind/);
  await logIn(1);
  assert.doesNotMatch(await warnings(), /CLOCK/);
});
