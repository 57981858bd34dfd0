// The provider's people: their attributes, who may be disabled and enabled, and their first single sign-on.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { ctl } from '../lib/ctl.mjs';
import { until } from '../lib/cluster.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { SignOnTeam } from '../lib/sign_on.mjs';
import { operatorFlags } from '../mail/mailing.mjs';
import { Provider } from './provider.mjs';

const TAKEN = 'ALREADY_EXISTS ATTRIBUTE_TAKEN';
let signOn;
let team;
let provider;

before(async () => {
  signOn = await SignOnTeam.start({ size: 1 });
  ({ team } = signOn);
  provider = await Provider.create(team);
});
after(() => signOn?.destroy());

const admin = (method, request) => team.call(team.root, method, request);
const accountOf = async (userId) => (await admin('GetUsers', { userIds: [userId] })).users[0];
const logIn = (claims) => signOn.browser().logIn(claims);
const eventCount = async () => (await admin('ListAdminEvents', { limit: 100 })).events.length;
async function register(userId, invite) {
  const code = await team.invite({ roles: ['member'], ...invite });
  return bearer((await team.call({}, 'Register', { code, userId, password: PASSWORD })).token);
}

test('attributes come back as they were sent, and a repeat changes nothing', async () => {
  const sent = { userName: 'Zoë.Ng@Example.com', givenName: 'Zoë', familyName: '<b>Ng', externalId: 'Z-1' };
  const user = await provider.user(sent);
  assert.deepEqual({ ...user, ...sent }, user);
  const account = await accountOf(user.userId);
  assert.deepEqual([account.displayName, account.roles, account.isProvisioned], ['Zoë <b>Ng', ['member'], true]);

  const events = await eventCount();
  assert.deepEqual(await provider.user({ userId: user.userId, ...sent, isActive: true }), user);
  assert.equal(await eventCount(), events);
  assert.equal(await outcomeOf(provider.user({ userName: 'ZOË.NG@example.com' })), TAKEN);
  assert.deepEqual(await provider.find({ userName: 'ZOË.NG@example.com' }), [user.userId]);
  assert.deepEqual(await provider.find({ externalId: 'z-1' }), []);

  await provider.user({ userId: user.userId, userName: 'zoe.li', familyName: 'Li' });
  assert.equal((await accountOf(user.userId)).displayName, 'Zoë Li');
  assert.deepEqual(await provider.find({ userName: sent.userName }), []);
  assert.deepEqual(await provider.find({ userName: 'zoe.li', externalId: 'Z-1' }), [user.userId]);
});

test('people who exist are found by their address or id, and bots and guests are absent', async () => {
  await register('old', { email: 'old@example.com' });
  await register('plain');
  await register('visitor', { email: 'visitor@example.com' });
  await admin('SetGuest', { userId: 'visitor', isGuest: true });
  assert.deepEqual(await provider.find({ userName: 'OLD@example.com' }), ['old']);
  assert.deepEqual(await provider.find({ userName: 'plain' }), ['plain']);
  const all = await provider.find();
  for (const userId of ['visitor', 'provider']) {
    assert.ok(!all.includes(userId));
    assert.equal(await outcomeOf(provider.user({ userId, isActive: false })), 'NOT_FOUND USER_NOT_FOUND');
  }
  for (const email of ['old@example.com', 'visitor@example.com']) {
    assert.equal(await outcomeOf(provider.user({ userName: 'another', email })), TAKEN);
  }
  assert.deepEqual(await provider.find(), all);
});

test('the provider enables only whom it has disabled, and cannot lock itself out', async () => {
  const { userId } = await provider.user({ userName: 'barred' });
  for (const isActive of [false, true, false]) {
    assert.equal((await provider.user({ userId, isActive })).isActive, isActive);
    assert.equal(Boolean((await accountOf(userId)).isDisabled), !isActive);
  }
  await admin('SetDisabled', { userId, isDisabled: true });
  const refused = provider.user({ userId, isActive: true, title: 'Back' });
  assert.equal(await outcomeOf(refused), 'FAILED_PRECONDITION DISABLED_BY_ADMIN');
  assert.deepEqual(await provider.find({ title: 'Back' }), [], 'a refused change changes nothing');

  const creator = { userId: 'root', isActive: false };
  assert.equal(await outcomeOf(provider.user(creator)), 'FAILED_PRECONDITION TOKEN_CREATOR');
  const asOperator = team.call(team.operator, 'ProvisionUser', { user: creator, fields: ['isActive'] });
  assert.equal(await outcomeOf(asOperator), 'FAILED_PRECONDITION LAST_ADMIN');
});

test('a deleted person is hidden and disabled, and returns to the same account', async () => {
  const person = { userName: 'boomerang', externalId: 'b-1', email: 'boomerang@example.com' };
  const { userId } = await provider.user(person);
  const session = bearer((await logIn({ sub: 'b-1' })).token);
  await provider.call('DeprovisionUser', { userId });
  assert.match(await outcomeOf(team.call(session, 'WhoAmI')), /^UNAUTHENTICATED/);
  assert.equal((await logIn({ sub: 'b-1' })).token, undefined);
  assert.deepEqual(await provider.find({ userName: 'boomerang' }), []);
  assert.equal((await provider.user(person)).userId, userId);
  assert.equal((await logIn({ sub: 'b-1' })).userId, userId);
});

test('a first single sign-on takes a provisioned account only with proof', async () => {
  const byOid = await provider.user({ userName: 'by-oid', externalId: 'oid-1' });
  assert.equal((await logIn({ sub: 'pairwise', oid: 'oid-1' })).userId, byOid.userId);
  assert.match((await logIn({ sub: 'second', oid: 'oid-1' })).error, /another login/);

  await provider.user({ userName: 'not-yet', externalId: 'n-1', isActive: false });
  await register('keeps');
  await provider.user({ userId: 'keeps', externalId: 'k-1' });
  const { userId } = await provider.user({ userName: 'mailed', email: 'mailed@example.com' });
  const claims = { sub: 'm-1', email: 'mailed@example.com', email_verified: true };
  const known = await provider.find();
  assert.match((await logIn({ sub: 'n-1' })).error, /disabled/);
  assert.match((await logIn({ sub: 'k-1' })).error, /connect single sign-on/);
  assert.match((await logIn(claims)).error, /does not prove/);
  await signOn.reconfigure(', link_verified_email: true');
  assert.match((await logIn({ ...claims, email_verified: false })).error, /does not prove/);
  assert.equal((await logIn(claims)).userId, userId);
  assert.deepEqual(await provider.find(), known, 'nobody has got a second account');
});

test('somebody who signs on already gets no second account, which a deactivation would hit instead', async () => {
  const bySub = await logIn({ sub: 'sub-kim', preferred_username: 'kim@example.com' });
  assert.equal((await provider.user({ userName: 'kim@example.com', externalId: 'sub-kim' })).userId, bySub.userId);

  const { userId } = await logIn({ sub: 'pairwise-lee', oid: 'oid-lee', preferred_username: 'lee@example.com' });
  const lee = { userName: 'lee@example.com', externalId: 'oid-lee' };
  await assert.rejects(provider.user(lee), { outcome: TAKEN, message: new RegExp(`: ${userId}$`) });
  await provider.user({ userId, ...lee });
  assert.notEqual((await provider.user({ userName: 'lee@example.org' })).userId, userId);
});

test('erasure removes the attributes, and the store is consistent', async () => {
  const { userId } = await provider.user({ userName: 'forgotten', title: 'Keeper of secrets', isActive: false });
  await provider.group({ displayName: 'Secrets', added: [userId] });
  await admin('EraseUser', { userId });
  await until('the erasure', async () => (await provider.find({ userName: 'forgotten' })).length === 0);
  const run = (...args) => ctl([...operatorFlags(team, team.cluster.nodes[0]), ...args]);
  const backup = `${team.cluster.dir}/backup`;
  await run('backup', 'save', backup);
  await run('backup', 'verify', backup);
  const { stdout } = await run('backup', 'export', backup, '-all');
  assert.match(stdout, /zoe\.li/);
  assert.doesNotMatch(stdout, /Keeper of secrets/);
});
