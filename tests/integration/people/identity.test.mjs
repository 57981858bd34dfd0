// One account for life: readable ids, linking, connecting, claiming, and tokens of people with single sign-on.
import assert from 'node:assert/strict';
import { after, afterEach, before, test } from 'node:test';
import { basic, bearer, outcomeOf } from '../lib/accounts.mjs';
import { IrcClient } from '../lib/irc.mjs';
import { PASSWORD, Person } from '../lib/logins.mjs';
import { sendJson } from '../lib/mock_provider.mjs';
import { PUBLIC_URL, SignOnTeam } from '../lib/sign_on.mjs';

const KEYS = ', link_verified_email: true, token_lifetime: 7d, allow_missing_email: true';
const WEEK_MS = 7 * 24 * 3600000;

let site;
let team;
let follower;
let serial = 0;

before(async () => {
  site = await SignOnTeam.start({ oidc: KEYS, irc: true });
  ({ team } = site);
  [follower] = team.cluster.followersOf(await team.cluster.leader());
});
afterEach(() => {
  site.provider.overrides = {};
});
after(() => site?.destroy());

// On a follower, so that the leader judges every command too.
const call = (headers, method, request) => team.grpc(follower, headers, method, request);
const outcome = (...args) => outcomeOf(call(...args));
const browser = () => site.browser(follower);
const person = (claims) => ({ sub: `sub-${++serial}`, preferred_username: 'someone', roles: ['member'], ...claims });
const logIn = (claims, userinfo) => browser().logIn(claims, userinfo);
const userOf = async (token) => (await call(bearer(token), 'WhoAmI')).user;
const ticketOf = async (session) => (await call(session, 'ConnectIdentity', { password: PASSWORD })).ticket;
const verified = (email) => person({ email, email_verified: true });

async function connect(ticket, claims) {
  const tab = browser();
  const offer = await tab.identify(ticket, claims);
  return offer.error ? offer : tab.finish(await tab.confirm(ticket, offer.identity), claims);
}

test('a new account gets a readable id from the first claim that has one', async () => {
  for (const [claims, userId] of [
    [{ preferred_username: 'jürgen.müller' }, 'jurgen-muller'],
    [{ preferred_username: 'иван' }, 'ivan'],
    [{ preferred_username: 'ann.archer@example.com' }, 'ann-archer'],
    [{ preferred_username: undefined, email: 'bo@example.com' }, 'bo'],
    [{ preferred_username: 'u123456', email: 'x@example.com', nickname: '🙂', name: '王伟' }, 'wangwei'],
    [{ preferred_username: 'Иван' }, 'ivan2'],
    [{ preferred_username: '1234' }, 'user'],
    [{ preferred_username: 'u123456', given_name: 'Åsa', family_name: 'Berg' }, 'asa-berg'],
    [{ preferred_username: 'Everyone' }, 'everyone2'],
  ])
    assert.equal((await logIn(person(claims))).userId, userId);
});

test('anybody is suggested an id, in any script', async () => {
  for (const [name, userId] of [
    ['Søren', 'soren'],
    [" --Ann  O'Brien--Smith. ", 'ann-obrien-smith'],
    ['Jose\u0301 Stra\u00dfe', 'jose-strasse'],
    ['Юлия Ольга', 'yuliya-olga'],
    ['김민준', 'gimminjun'],
    ['さくら', 'sakura'],
    ['Νίκος', 'nikos'],
    ['𝓐𝓷𝓷', 'ann'],
    ['_ann_b', 'ann_b'],
    ['42 club', 'user-42-club'],
    [`${'a'.repeat(31)} b`, 'a'.repeat(31)],
    [`1${'a'.repeat(25)} bb`, `user-1${'a'.repeat(25)}`],
    ['x', ''],
    ['@ann', ''],
    ['🙂🙂', ''],
    ['', ''],
    ['All', 'all2'],
    ['here', 'here2'],
    ['Channel', 'channel2'],
    ['everyone@example.com', 'everyone2'],
  ])
    assert.equal((await team.connect(follower, {}, 'SuggestUserId', { name })).userId ?? '', userId, name);
  assert.equal(await outcome({}, 'SuggestUserId', { name: 'a'.repeat(257) }), 'INVALID_ARGUMENT INVALID_FIELD');
});

test('an admin links a subject, and every other way into the account ends', async () => {
  const session = await team.join('lena');
  const { token } = await call(session, 'CreateToken', { name: 'script' });
  const reset = await team.invite({ userId: 'lena' });
  assert.equal(await outcome(basic('lena', PASSWORD), 'WhoAmI'), 'OK');
  const first = person();
  const admin = new Person(team.cluster.dir);
  await admin.login('root', '-addr', follower.grpc);
  assert.equal((await admin.json('user', 'link', 'lena', first.sub)).user.isExternal, true);
  for (const headers of [session, bearer(token), basic('lena', PASSWORD)])
    assert.match(await outcome(headers, 'WhoAmI'), /^UNAUTHENTICATED/);
  assert.equal(await outcome({}, 'Login', { userId: 'lena', password: PASSWORD }), 'UNAUTHENTICATED LOGIN_FAILED');
  assert.equal(await outcome({}, 'Register', { code: reset, password: PASSWORD }), 'PERMISSION_DENIED INVITE_INVALID');
  const login = await logIn(first);
  assert.equal(login.userId, 'lena');

  const second = person();
  await call(team.root, 'LinkIdentity', { userId: 'lena', subject: second.sub });
  assert.equal(await outcome(bearer(login.token), 'WhoAmI'), 'UNAUTHENTICATED TOKEN_INVALID');
  assert.notEqual((await logIn(first)).userId, 'lena');
  assert.equal((await logIn(second)).userId, 'lena');
});

test('the subject that created an account loses it when another is linked', async () => {
  const first = person();
  const { userId } = await logIn(first);
  const jwt = bearer(team.issuer.token(first.sub, ['member'], { iss: site.provider.url }));
  assert.equal((await call(jwt, 'WhoAmI')).user.userId, userId);
  assert.equal(await outcome(jwt, 'CreateToken'), 'PERMISSION_DENIED FORBIDDEN');
  await call(team.root, 'LinkIdentity', { userId, subject: person().sub });
  assert.equal(await outcome(jwt, 'WhoAmI'), 'UNAUTHENTICATED TOKEN_INVALID');
  assert.notEqual((await logIn(first)).userId, userId);
});

test('a subject with an account, a bot and the last admin are refused both ways', async () => {
  const taken = person();
  await logIn(taken);
  const session = await team.join('mia');
  await call(team.root, 'CreateBot', { userId: 'robot' });
  const link = (userId, subject) => outcome(team.root, 'LinkIdentity', { userId, subject });
  assert.equal(await link('mia', taken.sub), 'ALREADY_EXISTS IDENTITY_TAKEN');
  assert.equal(await link('robot', 'free'), 'PERMISSION_DENIED FORBIDDEN');
  assert.equal(await link('root', 'free'), 'FAILED_PRECONDITION LAST_ADMIN');
  assert.equal(await link('nobody', 'free'), 'NOT_FOUND USER_NOT_FOUND');
  assert.equal(await link('mia', ''), 'INVALID_ARGUMENT INVALID_FIELD');
  assert.equal(
    await outcome(session, 'LinkIdentity', { userId: 'mia', subject: 'free' }),
    'PERMISSION_DENIED FORBIDDEN',
  );

  assert.equal((await connect(await ticketOf(session), taken)).status, 409);
  assert.equal(await outcome(team.root, 'ConnectIdentity', { password: PASSWORD }), 'FAILED_PRECONDITION LAST_ADMIN');
  const bot = bearer((await call(team.root, 'CreateToken', { userId: 'robot' })).token);
  assert.equal(await outcome(bot, 'ConnectIdentity', { password: PASSWORD }), 'PERMISSION_DENIED FORBIDDEN');
  assert.equal((await call(session, 'WhoAmI')).user.isExternal, false);
});

test('a person connects single sign-on with the password, once', async () => {
  const session = await team.join('nora');
  assert.equal(await outcome(session, 'ConnectIdentity', { password: 'not this one' }), 'UNAUTHENTICATED LOGIN_FAILED');
  const ticket = await ticketOf(session);
  for (const time of [undefined, 'now', Date.now() / 1000 - 120]) {
    assert.match((await connect(ticket, person({ auth_time: time }))).error, /auth_time/);
  }
  const tab = browser();
  const { url } = (await tab.connect(ticket, { origin: PUBLIC_URL.slice(0, -1) })).json;
  assert.deepEqual(
    ['prompt', 'max_age'].map((name) => new URL(url).searchParams.get(name)),
    ['login', '0'],
  );
  assert.ok(!url.includes(ticket));
  const claims = person({ roles: ['reader'] });
  [tab.node] = site.nodes.filter((node) => node !== follower);
  const offer = await tab.finish(url, claims);
  assert.equal(offer.name, `someone (${claims.sub})`);
  const second = await tab.confirm(ticket, offer.identity);
  assert.ok(![ticket, offer.identity, 'prompt='].some((text) => second.includes(text)));
  tab.node = follower;
  const result = await tab.finish(second, claims);
  assert.deepEqual([result.userId, result.connected, tab.cookies.size], ['nora', `someone (${claims.sub})`, 0]);
  assert.deepEqual((await userOf(result.token)).roles, ['reader']);
  assert.equal(await outcome(session, 'WhoAmI'), 'UNAUTHENTICATED TOKEN_INVALID');
  assert.equal(await outcome({}, 'Login', { userId: 'nora', password: PASSWORD }), 'UNAUTHENTICATED LOGIN_FAILED');
  assert.equal((await connect(ticket, person())).status, 403);
  assert.equal((await logIn(claims)).userId, 'nora');
});

test("whoever reads the provider's URLs does not get their identity connected", async () => {
  const session = await team.join('nell');
  const ticket = await ticketOf(session);
  const [own, other] = [person(), person()];
  const tab = browser();
  const foreign = await tab.identify(ticket, other);
  assert.deepEqual([foreign.token, foreign.name], [undefined, `someone (${other.sub})`]);

  const { identity } = await tab.identify(ticket, own);
  const url = await tab.confirm(ticket, identity);
  assert.equal((await browser().finish(url, other)).status, 400, 'in their own browser');
  assert.equal((await browser().finish(url, own)).status, 400, 'by someone who was sent the URL');
  const refusal = await tab.finish(url, other);
  assert.deepEqual([refusal.status, refusal.token], [403, undefined]);
  assert.match(refusal.error, /that you confirmed/);
  assert.equal((await call(session, 'WhoAmI')).user.isExternal, false);
  assert.notEqual((await logIn(other)).userId, 'nell');
  assert.equal((await tab.finish(await tab.confirm(ticket, identity), own)).userId, 'nell');
});

test('a ticket works only for its account, in its session, and from the web UI', async () => {
  let session = await team.join('olga');
  const other = await ticketOf(await team.join('pia'));
  const ticket = await ticketOf(session);
  for (const forged of [other.replace(/pia$/, 'olga'), 'rgc_guess.olga', 'no-account']) {
    assert.equal((await connect(forged, person())).status, 403, forged);
  }
  const tab = browser();
  assert.equal((await tab.connect(ticket, { origin: 'http://elsewhere.example' })).status, 403);
  assert.equal((await tab.connect('a;b')).status, 400);
  for (const identity of ['', 'a'.repeat(42), 'a'.repeat(44), ';'.repeat(43)]) {
    assert.equal((await tab.connect(ticket, { 'raftogram-identity': identity })).status, 400, identity);
  }
  assert.equal(
    (await tab.fetch(`/login/connect?ticket=${ticket}`, { headers: { 'raftogram-ticket': ticket } })).status,
    405,
  );
  assert.equal(tab.cookies.size, 0);
  assert.equal(
    (await browser().finish((await tab.connect(ticket)).json.url, person())).status,
    400,
    'in another browser',
  );
  const claims = person();
  const url = await tab.confirm(ticket, (await tab.identify(ticket, claims)).identity);
  await call(session, 'Logout');
  assert.equal((await tab.finish(url, claims)).status, 403);

  session = await team.login('olga');
  const early = await ticketOf(session);
  await call(session, 'ChangePassword', { oldPassword: PASSWORD, newPassword: 'another password' });
  assert.equal((await connect(early, person())).status, 403);
  assert.equal((await call(session, 'WhoAmI')).user.isExternal, false);
});

test('a verified address claims the one enabled account that has it and was never used', async () => {
  const create = (userId, email) => call(team.root, 'CreateUser', { userId, email, roles: ['reader'] });
  await create('quinn', 'Quinn.K@example.com');
  assert.equal(new URL(await browser().begin()).searchParams.get('scope'), 'openid profile email');
  for (const [claims, userinfo] of [
    [person({ email: 'quinn.k@example.com' })],
    [person({ email: 'quinn.k@example.com', email_verified: false })],
    [person({ email: 'quinn.k@example.com', email_verified: 'false' })],
    [person({ email: 'quinn.k@example.com' }), { email: 'own@example.com', email_verified: true }],
    [verified('quinn.\u212a@example.com')], // the Kelvin sign, whose lower case is k
  ])
    assert.match((await logIn(claims, userinfo)).userId, /^someone/);
  const user = await userOf((await logIn(person(), { email: 'quinn.k@example.com', email_verified: true })).token);
  assert.deepEqual([user.userId, user.email, user.roles], ['quinn', 'quinn.k@example.com', ['member']]);
  const assertRefused = async (email) => assert.match((await logIn(verified(email))).error, /connect single sign-on/);
  await assertRefused('quinn.k@example.com');

  for (const userId of ['rae', 'rae-b']) await create(userId, 'rae@example.com');
  await assertRefused('rae@example.com');
  await call(team.root, 'SetDisabled', { userId: 'rae-b', isDisabled: true });
  assert.equal((await logIn(verified('rae@example.com'))).userId, 'rae');

  await create('sol', 'sol@example.com');
  await call({}, 'Register', { code: await team.invite({ userId: 'sol' }), password: PASSWORD });
  await assertRefused('sol@example.com');
});

test('an access token claims no account, and makes no second one', async () => {
  await call(team.root, 'CreateUser', { userId: 'vera', email: 'vera@example.com' });
  const claims = verified('vera@example.com');
  const jwt = bearer(team.issuer.token(claims.sub, ['member'], { iss: site.provider.url, ...claims }));
  assert.equal(await outcome(jwt, 'WhoAmI'), 'UNAUTHENTICATED TOKEN_INVALID');
  assert.equal((await logIn(claims)).userId, 'vera');
  assert.equal((await call(jwt, 'WhoAmI')).user.userId, 'vera');
});

test('a token of such a person is limited, and opens IRC and raftogramctl', async (t) => {
  const { token: session, userId } = await logIn(person());
  const create = (ttlMs) => call(bearer(session), 'CreateToken', { ttlMs });
  for (const [ttlMs, expectedMs] of [
    [0, WEEK_MS],
    [2 * WEEK_MS, WEEK_MS],
    [3600000, 3600000],
  ]) {
    assert.ok(Math.abs((await create(ttlMs)).expiresUnixMs - Date.now() - expectedMs) < 600000);
  }
  const { token } = await create(0);
  assert.equal(await outcome(bearer(token), 'CreateToken'), 'PERMISSION_DENIED FORBIDDEN');
  assert.notEqual(await outcome(team.root, 'CreateToken', { userId }), 'OK');
  const irc = await IrcClient.open(follower.irc, userId, { sasl: token });
  t.after(() => irc.socket.destroy());
  assert.equal(irc.nick, userId);

  const own = new Person(team.cluster.dir);
  const login = ['login', '-addr', follower.grpc];
  assert.ok((await own.fails(1, [...login, userId], { input: 'a password\n' })).includes(PUBLIC_URL));
  assert.match(await own.fails(2, login, { input: 'a password\n' }), /API token/);
  assert.ok((await own.run(login, { input: `${token}\n` })).stderr.includes(PUBLIC_URL));
  assert.equal((await own.json('whoami')).user.userId, userId);
});

test('an erased person cannot log in again, and gets no new account', async () => {
  const claims = person({ preferred_username: 'erased' });
  const { userId } = await logIn(claims);
  await call(team.root, 'SetDisabled', { userId, isDisabled: true });
  await call(team.root, 'EraseUser', { userId });
  assert.equal((await logIn(claims)).status, 403);
  assert.deepEqual(
    (await call(team.root, 'ListUsers', { prefix: 'erased' })).users.map((user) => [user.isErased, user.isExternal]),
    [[true, false]],
  );
  assert.equal((await logIn(person({ preferred_username: 'erased' }))).userId, 'erased2');
});

test('the keys of a roles object count, and a login without roles is logged', async () => {
  const roles = { member: { 1234: 'acme.example' }, admin: {}, reader: false };
  assert.deepEqual((await userOf((await logIn(person({ roles }))).token)).roles, ['member']);
  const claims = person({ roles: { member: null, admin: [], reader: '' }, department: 'sales' });
  assert.deepEqual((await userOf((await logIn(claims)).token)).roles, []);
  const line = await follower.process.event('oidc_no_roles');
  assert.match(line.claims, /\bdepartment\b/);
  assert.ok(!JSON.stringify(line).includes('sales'));
});

test('a failing userinfo ends a login only if a configured claim is missing', async () => {
  for (const respond of [
    (response) => sendJson(response, {}, 401),
    (response) => response.end('<html>'),
    (response) => response.destroy(),
  ]) {
    site.provider.overrides['/userinfo'] = respond;
    const address = { email: 'e@example.com', email_verified: false };
    assert.equal((await logIn(person(address))).status, 200);
    for (const claims of [{ ...address, roles: undefined }, { email: address.email }, {}])
      assert.equal((await logIn(person(claims))).status, 503);
  }
});

test('several logins of one browser end in any order, and its cookies are limited', async () => {
  const tab = browser();
  const urls = [];
  for (let i = 0; i < 12; i++) urls.push(await tab.begin());
  assert.equal(tab.cookies.size, 8);
  assert.equal((await tab.finish(urls[3], person())).status, 400);
  for (const i of [4, 11, 7, 5, 6, 10, 9, 8]) assert.equal((await tab.finish(urls[i], person())).status, 200);
  assert.equal(tab.cookies.size, 0);
});

test("the leader judges a claim and a token's lifetime by its own keys", async () => {
  const known = verified('known@example.com');
  await logIn(known);
  await call(team.root, 'CreateUser', { userId: 'wim', email: 'wim@example.com' });
  await site.reconfigure((node) => (node.id === follower.id ? KEYS : ', token_lifetime: 1h'));
  assert.equal((await logIn(verified('wim@example.com'))).status, 403);
  const session = bearer((await logIn(known)).token);
  assert.equal(await outcome(session, 'CreateToken'), 'PERMISSION_DENIED FORBIDDEN');
  assert.equal(await outcome(session, 'CreateToken', { ttlMs: 3600000 }), 'OK');
});

test('accounts and blocks follow the provider to a new URL, and the new keys are off by default', async () => {
  const [early, late, linked] = [person(), person(), person()];
  const ids = [(await logIn(early)).userId, (await logIn(late)).userId, (await logIn(linked)).userId];
  const leavers = [person(), person()];
  const leaverIds = [(await logIn(leavers[0])).userId, (await logIn(leavers[1])).userId];
  for (const userId of leaverIds) await call(team.root, 'SetDisabled', { userId, isDisabled: true });
  await call(team.root, 'EraseUser', { userId: leaverIds[1] });
  const expectRefusals = async () => {
    for (const claims of leavers) assert.match((await logIn(claims)).error, /disabled/);
  };
  const previous = site.provider.url;
  await site.reconfigure(`, previous_issuers: ["${previous}"], allow_missing_email: true`, { isMoved: true });
  assert.equal((await logIn(early)).userId, ids[0]);
  await expectRefusals();
  await team.join('tess');
  assert.equal(
    await outcome(team.root, 'LinkIdentity', { userId: 'tess', subject: linked.sub }),
    'ALREADY_EXISTS IDENTITY_TAKEN',
  );

  await site.reconfigure(', username_claims: [login], allow_missing_email: true');
  await expectRefusals();
  await call(team.root, 'SetDisabled', { userId: leaverIds[0], isDisabled: false });
  assert.equal((await logIn(leavers[0])).userId, leaverIds[0]);
  const { token, userId } = await logIn(early);
  assert.equal(userId, ids[0]);
  assert.equal((await logIn({ ...late, login: 'Late' })).userId, 'late');
  assert.equal(await outcome(bearer(token), 'CreateToken'), 'FAILED_PRECONDITION EXTERNAL_ACCOUNT');
  await call(team.root, 'CreateUser', { userId: 'uma', email: 'uma@example.com' });
  assert.notEqual((await logIn(verified('uma@example.com'))).userId, 'uma');
  assert.equal((await call({}, 'GetLoginOptions')).tokenLifetimeMs, '0');
});
