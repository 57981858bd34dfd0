// RenewSession: what the new token inherits, and when the old one ends.
// Long: it waits for sessions to expire.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Team, basic, bearer, callOn, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { WsClient } from '../lib/websocket.mjs';

const NOT_RENEWABLE = 'FAILED_PRECONDITION NOT_RENEWABLE';
const DAY_MS = 86400000;

let team;
let follower;
let settings = '';
let people = 0;

before(async () => {
  team = await Team.create();
  const config = team.cluster.config.bind(team.cluster);
  team.cluster.config = (node) => config(node).replace('accounts: {', `accounts: {${settings}`);
  await team.start();
  [follower] = team.cluster.followersOf(await team.cluster.leader());
});
after(() => team?.destroy());

const call = (caller, method, request) => team.connect(follower, caller, method, request);
const renew = async (caller) => bearer((await call(caller, 'RenewSession')).token);
const works = async (caller) => (await outcomeOf(call(caller, 'ListTokens'))) === 'OK';
const sessionsOf = async (caller) => (await call(caller, 'ListTokens')).tokens.filter(({ kind }) => kind === 'SESSION');

async function newcomer() {
  people += 1;
  return { userId: `user${people}`, first: await team.join(`user${people}`) };
}

async function configure(lifetimeMs, maxMs, more = '') {
  settings = `session_lifetime: ${lifetimeMs / 1000}s, session_max: ${maxMs / 1000}s, ${more}`;
  team.cluster.writeConfigs();
  for (const node of team.cluster.nodes) node.process.signal('SIGHUP');
  for (const node of [follower, team.cluster.knownLeader]) {
    await until('the new settings', async () => {
      const { expiresUnixMs } = await team.connect(node, {}, 'Login', { userId: 'root', password: PASSWORD });
      return Math.abs(expiresUnixMs - Date.now() - lifetimeMs) < lifetimeMs / 2;
    });
  }
}

test('nothing is renewed by default, and asking uses no new format', async () => {
  const { first } = await newcomer();
  const status = () => team.connect(team.cluster.knownLeader, team.root, 'Status');
  const { commitIndex } = await status();
  assert.ok(Number(commitIndex) > 0);
  assert.equal(await outcomeOf(renew(first)), NOT_RENEWABLE);
  assert.equal((await status()).commitIndex, commitIndex);
  await configure(DAY_MS, 365 * DAY_MS);
});

test('the new token has the full length on every protocol, and the session keeps its id and its start', async () => {
  const { userId, first } = await newcomer();
  const [listed] = await sessionsOf(first);
  let current = first;
  for (const protocol of ['grpc', 'connect', 'ws']) {
    const askedAt = Date.now();
    const { token, expiresUnixMs, user, grpcAddrs } = await team[protocol](follower, current, 'RenewSession');
    assert.deepEqual([user.userId, user.roles, grpcAddrs.length], [userId, ['member'], 3]);
    assert.ok(expiresUnixMs >= askedAt + DAY_MS && expiresUnixMs <= Date.now() + DAY_MS);
    current = bearer(token);
    assert.deepEqual(await sessionsOf(current), [{ ...listed, expiresUnixMs: String(expiresUnixMs) }]);
  }
  assert.equal(await works(first), false);
  await call(team.root, 'RevokeToken', { tokenId: listed.tokenId });
  assert.equal(await works(current), false);
});

test('a repeated call replaces the successor, so a token never has two', async () => {
  const { first } = await newcomer();
  const lost = await renew(first);
  const second = await renew(first);
  const third = await renew(second);
  assert.deepEqual(await Promise.all([first, lost, second, third].map(works)), [false, false, true, true]);
  const raced = await Promise.all(Array.from({ length: 8 }, () => renew(third)));
  assert.equal((await Promise.all(raced.map(works))).filter(Boolean).length, 1);
});

test('both tokens end together, and no other session does', async () => {
  const { userId, first: other } = await newcomer();
  for (const which of [0, 1]) {
    const old = await team.login(userId);
    const pair = [old, await renew(old)];
    await call(pair[which], 'Logout');
    assert.deepEqual(await Promise.all([...pair, other].map(works)), [false, false, true]);
  }
  const stolen = await renew(await team.login(userId));
  const own = await renew(other);
  await call(own, 'ChangePassword', { oldPassword: PASSWORD, newPassword: `${PASSWORD}!` });
  assert.deepEqual(await Promise.all([stolen, other, own].map(works)), [false, false, true]);
  assert.equal(await works(await renew(own)), true);
});

test('only a session is renewed', async () => {
  const { userId, first } = await newcomer();
  const api = bearer((await call(first, 'CreateToken', { name: 'script', ttlMs: DAY_MS })).token);
  for (const caller of [api, basic(userId, PASSWORD), team.operator])
    assert.equal(await outcomeOf(renew(caller)), NOT_RENEWABLE);
  assert.equal(await outcomeOf(renew({})), 'UNAUTHENTICATED TOKEN_MISSING');
});

test('a session that must set up a second factor first is not renewed', async () => {
  const { first } = await newcomer();
  await configure(DAY_MS / 4, 365 * DAY_MS, 'second_factor: everyone, ');
  assert.equal(await outcomeOf(renew(first)), 'UNAUTHENTICATED SECOND_FACTOR_REQUIRED');
});

test('the old token and its connections end after the overlap, and the last one at session_max', async () => {
  const [lifetimeMs, maxMs] = [8000, 10000];
  await configure(lifetimeMs, maxMs);
  const { first } = await newcomer();
  const [{ createdUnixMs, expiresUnixMs }] = await sessionsOf(first);
  const [kept, moved] = await Promise.all([WsClient.open(follower.http), WsClient.open(follower.http)]);
  const authenticate = (ws, { authorization }) =>
    callOn(ws, 'Authenticate', { token: authorization.slice('Bearer '.length) });
  await Promise.all([authenticate(kept, first), authenticate(moved, first)]);
  const second = await renew(first);
  await authenticate(moved, second);
  await kept.closed;
  assert.ok(Date.now() < Number(expiresUnixMs));
  assert.equal(await outcomeOf(renew(first)), 'UNAUTHENTICATED TOKEN_EXPIRED');
  const last = await callOn(moved, 'RenewSession', {});
  moved.socket.terminate();
  assert.equal(Number(last.expiresUnixMs), Number(createdUnixMs) + maxMs);
  await until('the end of the session', async () => !(await works(bearer(last.token))));
  assert.ok(Date.now() >= Number(last.expiresUnixMs));
});
