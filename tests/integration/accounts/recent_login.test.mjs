// What a session may do once its login is old, and how it becomes recent again.
// Long: it starts three clusters, and hashes many passwords.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Team, basic, bearer, outcomeOf } from '../lib/accounts.mjs';
import { setClock } from '../lib/clock.mjs';
import { until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { PASSWORD, saveSecret } from '../lib/logins.mjs';
import { BUILD, ROOT } from '../lib/paths.mjs';
import { SignOnTeam } from '../lib/sign_on.mjs';
import { enableTotp } from '../lib/totp.mjs';

const NOT_RECENT = 'FAILED_PRECONDITION LOGIN_NOT_RECENT';
const STEP_MS = 11 * 60000;

describe('with passwords', () => {
  let team;
  let followers;
  let errorMs = 0;
  const call = (...args) => team.connect(followers[0], ...args);
  const outcome = (...args) => outcomeOf(call(...args));

  // A running node would take a jump of its clock for an error.
  async function passTime() {
    await Promise.all(team.cluster.nodes.map(({ index }) => team.cluster.stopNode(index)));
    errorMs += STEP_MS;
    for (const node of team.cluster.nodes) setClock(node, errorMs);
    team.cluster.startAll();
    followers = team.cluster.followersOf(await team.cluster.leader());
    for (const node of team.cluster.nodes) {
      await until('a write', async () => (await outcomeOf(team.connect(node, team.root, 'SetStatus'))) === 'OK');
    }
  }

  function flagsOf({ authorization }) {
    const token = saveSecret(team.cluster.dir, 'token', authorization.replace('Bearer ', ''));
    return ['-addr', followers[1].grpc, '-token-file', token];
  }

  const save = (caller, code) =>
    ctl([...flagsOf(caller), 'backup', 'save', join(team.cluster.dir, 'saved.backup')], { code });

  let [ann, other, apiToken, recoveryCodes, adopter] = [];
  const tokenIds = {}; // by the bot
  before(async () => {
    team = await Team.create({
      accounts: ', session_max: 2400h',
      auth: ['backup', 'operate', 'users']
        .map((name) => `    ${name}: {cluster: [${name}]}\n`)
        .concat('    access: {conversations: [access]}\n')
        .join(''),
    });
    const exp = Math.floor(Date.now() / 1000) + 3000;
    Object.assign(team.operator, bearer(team.issuer.token('operator', ['admin'], { exp })));
    await team.start();
    followers = team.cluster.followersOf(await team.cluster.leader());
    ann = await team.join('ann');
    ({ recoveryCodes } = await enableTotp((method, request) => call(ann, method, request)));
    other = await team.login('root');
    apiToken = bearer((await call(team.root, 'CreateToken')).token);
    await call(team.root, 'CreateUser', { userId: 'gone', roles: ['admin'] });
    await call(team.root, 'CreateUser', { userId: 'plain', roles: ['member'] });
    adopter = await team.login('root');
    for (const [userId, role] of Object.entries({ mighty: 'admin', humble: 'member' })) {
      await call(team.root, 'CreateBot', { userId, roles: [role] });
      tokenIds[userId] = (await call(team.root, 'CreateToken', { userId })).tokenId;
    }
    await passTime();
  });
  after(() => team?.destroy());

  test('an old session can leave nothing behind', async () => {
    await call(team.root, 'SetDisabled', { userId: 'gone', isDisabled: true });
    const refused = [
      ['CreateToken', {}],
      ...['users', 'backup', 'operate', 'access'].map((role) => ['SetRoles', { userId: 'ann', roles: [role] }]),
      ['CreateInvite', { roles: ['member', 'admin'] }],
      ['CreateInvite', { userId: 'ann' }],
      ['CreateInvite', { userId: 'plain' }],
      ['CreateUser', { userId: 'new', roles: ['admin'] }],
      ['CreateBot', { userId: 'new', roles: ['admin'] }],
      ['ImportUser', { sourceKey: 'k', userId: 'new', roles: ['admin'] }],
      ['SetDisabled', { userId: 'gone' }],
      ['SetGuest', { userId: 'gone' }],
      ['LinkIdentity', { userId: 'ann', subject: 'thief' }],
      ['RemoveTotp', { userId: 'ann' }],
    ];
    for (const [method, request] of refused) {
      assert.equal(await outcome(team.root, method, request), NOT_RECENT, method);
    }
    assert.equal(await outcomeOf(team.ws(followers[1], team.root, 'CreateToken')), NOT_RECENT);
    assert.match((await save(team.root, 1)).stderr, /log in again/);
    assert.equal(await outcome(ann, 'SetRoles', { userId: 'ann', roles: ['admin'] }), 'PERMISSION_DENIED FORBIDDEN');
  });

  test('harmless changes and other credentials need no recent login', async () => {
    await call(team.root, 'CreateInvite', { roles: ['member'] });
    await call(team.root, 'SetRoles', { userId: 'plain', roles: ['reader'] });
    await call(team.root, 'SetDisabled', { userId: 'plain' });
    await call(apiToken, 'CreateInvite', { roles: ['admin'] });
    await call(basic('root', PASSWORD), 'CreateInvite', { roles: ['admin'] });
    assert.equal(await outcome(apiToken, 'ConfirmLogin', { password: PASSWORD }), 'PERMISSION_DENIED FORBIDDEN');
  });

  test('an old session adopts only the token of a bot without powerful roles', async () => {
    const adopt = (userId, bot) => outcome(team.root, 'AdoptToken', { userId, tokenId: tokenIds[bot] });
    assert.deepEqual([await adopt('mighty', 'mighty'), await adopt('root', 'mighty')], [NOT_RECENT, NOT_RECENT]);
    assert.deepEqual([await adopt('humble', 'humble'), await adopt('root', 'humble')], ['OK', 'OK']);
  });

  test('an old session can widen a hold, but can neither narrow one nor set retention', async () => {
    await call(team.root, 'CreateChannel', { channelId: 'deals', name: 'Deals' });
    const hold = { holdId: 'case', userIds: ['ann', 'plain'], channelIds: ['deals'] };
    await call(team.root, 'SetHold', { holdId: 'case', userIds: ['ann'] });
    await call(team.root, 'SetHold', hold);
    const destructive = [
      ['SetHold', { ...hold, userIds: ['plain', 'gone'] }],
      ['SetHold', { ...hold, channelIds: [] }],
      ['ReleaseHold', { holdId: 'case' }],
      ['SetRetentionPolicy', { directMaxAgeMs: 3600000 }],
    ];
    for (const [method, request] of destructive)
      assert.equal(await outcome(team.root, method, request), NOT_RECENT, JSON.stringify(request));
    for (const [method, request] of destructive) await call(apiToken, method, request);
  });

  test('a renewal does not make a login recent', async () => {
    other = bearer((await call(other, 'RenewSession')).token);
    assert.equal(await outcome(other, 'CreateToken'), NOT_RECENT);
  });

  test('a confirmation needs the second factor', async () => {
    const confirm = (secondFactor) => outcome(ann, 'ConfirmLogin', { password: PASSWORD, secondFactor });
    assert.equal(await confirm(''), 'UNAUTHENTICATED SECOND_FACTOR_REQUIRED');
    assert.equal(await confirm('12345'), 'UNAUTHENTICATED LOGIN_FAILED');
    assert.equal(await outcome(ann, 'CreateToken'), NOT_RECENT);
    assert.equal(await confirm(recoveryCodes[0]), 'OK');
    assert.equal(await outcome(ann, 'CreateToken'), 'OK');
  });

  test('a confirmation holds for one login, on every node, for ten minutes', async () => {
    const { tokens } = await call(team.root, 'ListTokens');
    assert.equal(await outcome(team.root, 'ConfirmLogin', { password: 'a guess' }), 'UNAUTHENTICATED LOGIN_FAILED');
    assert.equal(await outcome(team.root, 'CreateToken'), NOT_RECENT);
    await call(team.root, 'ConfirmLogin', { password: PASSWORD });
    assert.deepEqual((await call(team.root, 'ListTokens')).tokens, tokens);
    await team.connect(followers[1], team.root, 'CreateToken');
    assert.equal(await outcome(other, 'CreateToken'), NOT_RECENT);
    await save(team.root, 0);
    const { events } = await call(team.root, 'ListAdminEvents');
    assert.deepEqual(
      events.filter(({ method }) => method === 'Backup').map(({ actorId }) => actorId),
      ['root'],
    );
    await passTime();
    assert.equal(await outcome(team.root, 'CreateToken'), NOT_RECENT);
  });

  test('raftogramctl asks on a terminal, and goes on', async () => {
    const { dir } = team.cluster;
    for (const [session, ...args] of [
      [team.root, 'backup', 'save', join(dir, 'asked.backup')],
      [other, 'invite', '-roles', 'admin'],
      [adopter, 'token', 'adopt', 'mighty', tokenIds.mighty],
    ]) {
      const { stdout } = await promisify(execFile)('python3', [
        join(ROOT, 'tests/integration/lib/terminal.py'),
        JSON.stringify([['Password: ', `${PASSWORD}\n`]]),
        join(BUILD, 'raftogramctl'),
        ...flagsOf(session),
        ...args,
      ]);
      assert.match(stdout, /needs a recent login/);
      assert.equal(JSON.parse(stdout).code, 0, stdout);
    }
  });

  test('wrong passwords count as those of a login', async () => {
    const guess = () => outcome(ann, 'ConfirmLogin', { password: 'a guess' });
    await until('the limit', async () => (await guess()) === 'RESOURCE_EXHAUSTED TOO_MANY_ATTEMPTS');
  });
});

test('with single sign-on, a new login is recent', async (t) => {
  const world = await SignOnTeam.start({ size: 1 });
  t.after(() => world.destroy());
  const { team } = world;
  const [node] = world.nodes;
  const exp = Math.floor(Date.now() / 1000) + 3000;
  const logIn = async () =>
    bearer((await world.browser().logIn({ preferred_username: 'sue', roles: ['admin'], exp })).token);
  const inviteAdmin = (session) => outcomeOf(team.connect(node, session, 'CreateInvite', { roles: ['admin'] }));
  const old = await logIn();
  assert.equal(await inviteAdmin(old), 'OK');

  await team.cluster.stopNode(0);
  setClock(node, STEP_MS);
  await team.cluster.ready(team.cluster.startNode(0));
  await node.process.event('provider_keys_fetched');
  assert.equal(await inviteAdmin(old), NOT_RECENT);
  assert.deepEqual([await inviteAdmin(await logIn()), await inviteAdmin(old)], ['OK', NOT_RECENT]);
});
