// What becomes of the bots' tokens, invites and scheduled messages of a credential that ends, or of a disabled person.
// Long: it waits for the leader's job in each test.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { basic, bearer, outcomeOf } from '../lib/accounts.mjs';
import { ctl } from '../lib/ctl.mjs';
import { PASSWORD, saveSecret } from '../lib/logins.mjs';
import { Scheduling } from '../scheduled/scheduling.mjs';

const ENDED = 'UNAUTHENTICATED TOKEN_INVALID';
const PAUSED = 'UNAUTHENTICATED USER_DISABLED';
const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';
const NOT_FOUND = 'NOT_FOUND TOKEN_NOT_FOUND';
const NEW_PASSWORD = 'a quite different phrase';
let world, boss, root;

/** Creates an API token, and returns a person who uses it. */
async function tokenBy(creator, request = {}) {
  const create = () => creator.call('CreateToken', request);
  const { token, tokenId } = await create().catch(async (error) => {
    if (!error.outcome.endsWith('LOGIN_NOT_RECENT')) throw error;
    await creator.call('ConfirmLogin', { password: PASSWORD });
    return create();
  });
  return Object.assign(world.as(bearer(token)), { tokenId });
}
const login = async (userId, password = PASSWORD) =>
  world.as(bearer((await world.team.call({}, 'Login', { userId, password })).token));
const idOf = async (person) => (await person.call('ListTokens')).tokens.find(({ isCurrent }) => isCurrent).tokenId;
const states = (...people) => Promise.all(people.map((person) => outcomeOf(person.call('WhoAmI'))));
const disable = (userId, isDisabled = true) => root.call('SetDisabled', { userId, isDisabled });
const run = (...args) =>
  ctl([
    ...args,
    ...['-addr', world.cluster.nodes[0].grpc, '-timeout', '30s'],
    ...['-token-file', saveSecret(world.cluster.dir, 'token', root.session.authorization.replace('Bearer ', ''))],
  ]);

before(async () => {
  world = await Scheduling.start({ size: 1, accounts: ', session_max: 365d' });
  ({ boss } = world);
  root = await tokenBy(world.as(world.team.root));
  for (const channelId of ['revoked', 'changed', 'paused']) await boss.call('CreateChannel', { channelId });
  for (const userId of ['one', 'two', 'three']) await root.call('CreateBot', { userId, roles: ['boss'] });
});
after(() => world?.team.destroy());

test('revoking stops what that credential has scheduled; a logout, a renewal and an expiry do not', async () => {
  const ann = await world.person('ann');
  const [stolen, left, renewed] = [await login('ann'), await login('ann'), await login('ann')];
  const [api, brief] = [await tokenBy(ann), await tokenBy(ann, { ttlMs: 300000 })];
  const people = { stolen, left, renewed, api, brief };
  for (const [text, person] of Object.entries(people)) await person.schedule('revoked', text);
  await stolen.schedule('', 'reminder');
  const stolenId = await idOf(stolen);
  const successor = world.as(bearer((await stolen.call('RenewSession')).token));
  await successor.schedule('revoked', 'successor');
  await renewed.call('RenewSession');
  await left.call('Logout');
  for (const tokenId of [stolenId, api.tokenId]) await ann.call('RevokeToken', { tokenId });
  assert.equal((await ann.list()).filter(({ failure }) => failure).length, 4, 'they are marked at once');
  world.advance();
  assert.deepEqual(await ann.settled(), {
    stolen: 'REVOKED',
    api: 'REVOKED',
    reminder: 'REVOKED',
    successor: 'REVOKED',
  });
  assert.deepEqual(await ann.texts('revoked'), ['left', 'renewed', 'brief']);

  await ann.schedule('revoked', 'again', {}, { replacesScheduledId: (await ann.list())[0].scheduledId });
  world.advance();
  assert.equal(Object.keys(await ann.settled()).length, 3);
  assert.equal((await ann.texts('revoked')).at(-1), 'again');
});

test('a new password stops what all other credentials have scheduled, also ended ones', async () => {
  const [bea, cy] = [await world.person('bea'), await world.person('cy')];
  const left = await login('bea');
  await bea.schedule('changed', 'own');
  await left.schedule('changed', 'left');
  await left.call('Logout');
  await world.as(basic('bea', PASSWORD)).schedule('changed', 'basic');
  const renewed = world.as(bearer((await bea.call('RenewSession')).token));
  await renewed.call('ChangePassword', { oldPassword: PASSWORD, newPassword: NEW_PASSWORD });
  await cy.schedule('changed', 'before the reset');
  const { code } = await root.call('CreateInvite', { userId: 'cy' });
  await world.team.call({}, 'Register', { code, password: NEW_PASSWORD });
  world.advance();
  assert.deepEqual(await renewed.settled(), { left: 'REVOKED', basic: 'REVOKED' });
  assert.deepEqual(await (await login('cy', NEW_PASSWORD)).settled(), { 'before the reset': 'REVOKED' });
  assert.deepEqual(await boss.texts('changed'), ['own']);
});

test("the bots' tokens that an API token has created end with it, at any depth", async () => {
  const dee = await world.person('dee', ['boss']);
  const ofSession = await tokenBy(dee, { userId: 'one' });
  const ends = [
    (api) => root.call('RevokeToken', { tokenId: api.tokenId }),
    (api) => api.call('Logout'),
    () => dee.call('ChangePassword', { oldPassword: PASSWORD, newPassword: NEW_PASSWORD }),
  ];
  for (const end of ends) {
    const api = await tokenBy(dee);
    const child = await tokenBy(api, { userId: 'one' });
    const grandchild = await tokenBy(child, { userId: 'two' });
    const adopted = await tokenBy(api, { userId: 'two' });
    await root.call('AdoptToken', { userId: 'two', tokenId: adopted.tokenId });
    for (const own of [api, child]) assert.equal(await outcomeOf(own.call('CreateToken')), FORBIDDEN);
    await end(api);
    assert.deepEqual(await states(child, grandchild, adopted, ofSession), [ENDED, ENDED, 'OK', 'OK']);
  }

  const api = await tokenBy(await login('dee', NEW_PASSWORD));
  const heir = await tokenBy(await tokenBy(api, { userId: 'one', ttlMs: 300000 }), { userId: 'two' });
  world.advance();
  await tokenBy(root, { userId: 'one' }); // removes the expired one
  await heir.schedule('paused', 'of the heir');
  await root.call('RevokeToken', { tokenId: api.tokenId });
  assert.deepEqual(await states(heir), [ENDED]);
  assert.deepEqual(await (await tokenBy(root, { userId: 'two' })).settled(), { 'of the heir': 'REVOKED' });
});

test("a disabled person's tokens of bots are refused until they are enabled, or an admin adopts them", async () => {
  const eve = await world.person('eve', ['boss']);
  const [first, second] = [await tokenBy(eve, { userId: 'three' }), await tokenBy(eve, { userId: 'three' })];
  const indirect = await tokenBy(first, { userId: 'one' });
  const other = await tokenBy(root, { userId: 'three' });
  for (const [text, bot] of Object.entries({ first, second })) await bot.schedule('paused', text);
  await disable('eve');
  assert.deepEqual(await states(first, second, indirect, other), [PAUSED, PAUSED, PAUSED, 'OK']);
  await disable('eve', false);
  assert.deepEqual(await states(first, second, indirect), ['OK', 'OK', 'OK']);
  await disable('eve');
  const { botTokens } = await root.call('ListHandovers', { userId: 'eve' });
  assert.deepEqual(
    botTokens.map(({ token, isPaused }) => [token.tokenId, isPaused]),
    [indirect, first, second].map(({ tokenId }) => [tokenId, true]),
  );

  for (const [caller, request, expected] of [
    [await world.person('fay'), { userId: 'three', tokenId: first.tokenId }, FORBIDDEN],
    [other, { userId: 'three', tokenId: first.tokenId }, FORBIDDEN],
    [root, { userId: 'two', tokenId: first.tokenId }, NOT_FOUND],
    [await tokenBy(boss), { userId: 'root', tokenId: root.tokenId }, NOT_FOUND],
    [root, { tokenId: first.tokenId }, 'INVALID_ARGUMENT INVALID_FIELD'],
    [root, { userId: 'eve', tokenId: first.tokenId }, 'OK'],
  ])
    assert.equal(await outcomeOf(caller.call('AdoptToken', request)), expected, JSON.stringify(request));
  world.advance();
  assert.deepEqual(await other.settled(), { second: 'TOKEN_PAUSED' });
  assert.deepEqual(await boss.texts('paused'), ['first']);

  await root.call('EraseUser', { userId: 'eve' });
  assert.deepEqual(await states(first, second), ['OK', PAUSED]);
  await run('token', 'adopt', 'three', second.tokenId);
  assert.deepEqual(await states(second), ['OK']);
});

let newcomers = 0;
const inviteBy = async (maker, request = { roles: ['boss'] }) => (await maker.call('CreateInvite', request)).code;
/** Uses the invites, and returns the names of those that have worked. */
async function working(invites) {
  const names = [];
  for (const [name, code] of Object.entries(invites)) {
    newcomers += 1;
    const request = { code, userId: name === 'reset' ? '' : `new${newcomers}`, password: PASSWORD };
    const outcome = await outcomeOf(world.team.call({}, 'Register', request));
    assert.match(outcome, /^OK$|INVITE_INVALID$/);
    if (outcome === 'OK') names.push(name);
  }
  return names;
}

test('invites and reset links end with a revoked credential, but not with a logout, renewal or expiry', async () => {
  const [ida] = [await world.person('ida', ['boss']), await world.person('victim')];
  const [stolen, left, renewed] = [await login('ida'), await login('ida'), await login('ida')];
  const [api, leftApi, brief] = [await tokenBy(ida), await tokenBy(ida), await tokenBy(ida, { ttlMs: 300000 })];
  const [bot, botOfLeft] = [await tokenBy(api, { userId: 'one' }), await tokenBy(leftApi, { userId: 'one' })];
  const invites = { reset: await inviteBy(stolen, { userId: 'victim' }) };
  for (const [name, maker] of Object.entries({ stolen, left, renewed, api, leftApi, brief, bot, botOfLeft }))
    invites[name] = await inviteBy(maker);
  const stolenId = await idOf(stolen);
  invites.successor = await inviteBy(world.as(bearer((await stolen.call('RenewSession')).token)));
  await renewed.call('RenewSession');
  for (const person of [left, leftApi]) await person.call('Logout');
  for (const tokenId of [stolenId, api.tokenId]) await ida.call('RevokeToken', { tokenId });
  world.advance();
  await tokenBy(ida); // removes the expired one
  assert.deepEqual(await working(invites), ['left', 'renewed', 'leftApi', 'brief']);
});

test("disabling a person ends the invites that were made with their bots' tokens", async () => {
  const first = await tokenBy(await world.person('jo', ['boss']), { userId: 'one' });
  const invites = {
    first: await inviteBy(first),
    second: await inviteBy(await tokenBy(first, { userId: 'two' })),
    other: await inviteBy(await tokenBy(root, { userId: 'one' })),
  };
  await disable('jo');
  assert.deepEqual(await working(invites), ['other']);
});

test('user disable lists the tokens first, and adopts them with -adopt', async () => {
  for (const [userId, flags, expected] of [
    ['gil', [], PAUSED],
    ['hal', ['-adopt'], 'OK'],
  ]) {
    const bot = await tokenBy(await world.person(userId, ['boss']), { userId: 'one' });
    const { stdout } = await run('user', 'disable', userId, ...flags);
    assert.match(stdout, new RegExp(`${bot.tokenId}[^]*Disabled ${userId}`));
    assert.deepEqual(await states(bot), [expected]);
  }
});

test('the index of origins agrees with the tokens in a backup', async () => {
  const path = join(world.cluster.dir, 'origins.backup');
  await run('backup', 'save', path);
  await ctl(['backup', 'verify', path]);
});
