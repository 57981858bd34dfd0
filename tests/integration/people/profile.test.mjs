// Passwords in any normal form, addresses, statuses, pictures, who is online, and finding people.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { basic, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { exchange } from '../lib/http.mjs';
import { IrcClient } from '../lib/irc.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { WsClient } from '../lib/websocket.mjs';

const PNG = Buffer.from(
  'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==',
  'base64',
);
const INVALID = 'INVALID_ARGUMENT INVALID_FIELD';

let ann;
let bob;

const { team, call } = sharedTeam({ irc: true, route: { to: 'follower' } }, async () => {
  [ann, bob] = [await team.join('ann'), await team.join('bob')];
});

const outcome = (...args) => outcomeOf(call(...args));
const see = async (headers, userId) => (await call(headers, 'GetUsers', { userIds: [userId] })).users[0];
const find = async (query, more) =>
  (await call(team.root, 'ListUsers', { query, ...more })).users.map((user) => user.userId);
const hex = (text) => Buffer.from(text.replaceAll(' ', ''), 'hex');

test('a password matches in every normal form', async () => {
  const password = 'Gru\u0308ße für \ufb01sch';
  await call({}, 'Register', { code: await team.invite(), userId: 'uli', password });
  for (const typed of [password, ...['NFC', 'NFD', 'NFKC', 'NFKD'].map((form) => password.normalize(form))]) {
    assert.equal(await outcome({}, 'Login', { userId: 'uli', password: typed }), 'OK');
  }
  assert.equal(await outcome(basic('uli', password.normalize('NFD')), 'WhoAmI'), 'OK');
  assert.equal(
    await outcome({}, 'Login', { userId: 'uli', password: 'Gruße fur fisch' }),
    'UNAUTHENTICATED LOGIN_FAILED',
  );
});

test('an address is shown to its owner and to admins', async () => {
  await call(team.root, 'CreateUser', { userId: 'cat', email: 'cat@example.com' });
  assert.equal(await outcome({}, 'Login', { userId: 'cat', password: '' }), 'UNAUTHENTICATED LOGIN_FAILED');
  const { user } = await call({}, 'Register', { code: await team.invite({ userId: 'cat' }), password: PASSWORD });
  assert.deepEqual(
    [user.email, (await see(team.root, 'cat')).email, (await see(bob, 'cat')).email],
    ['cat@example.com', 'cat@example.com', ''],
  );
  for (const email of ['cat', '@example.com', 'a b@example.com', `${'a'.repeat(253)}@b`]) {
    assert.equal(await outcome(team.root, 'CreateUser', { userId: 'dan', email }), INVALID);
  }
  assert.equal(await outcome(team.root, 'CreateUser', { userId: 'cat' }), 'ALREADY_EXISTS USER_EXISTS');
  assert.equal(
    await outcome(team.root, 'LinkIdentity', { userId: 'cat', subject: 's' }),
    'FAILED_PRECONDITION SIGN_ON_DISABLED',
  );
});

test('a status is seen by all, outlasts other changes, and ends', async () => {
  const status = { text: '🌴 <b>away</b>', untilUnixMs: String(Date.now() + 3600000), isQuiet: true };
  assert.deepEqual((await call(ann, 'SetStatus', status)).user.status, status);
  await call(ann, 'SetProfile', { displayName: 'Ann' });
  assert.deepEqual((await see(bob, 'ann')).status, status);
  for (const request of [{ ...status, untilUnixMs: Date.now() - 1000 }, {}]) {
    await call(ann, 'SetStatus', status);
    await call(ann, 'SetStatus', request);
    assert.equal((await see(bob, 'ann')).status, null);
  }
  for (const request of [{ text: 'x'.repeat(257) }, { text: 'a\nb' }, { untilUnixMs: -1 }])
    assert.equal(await outcome(ann, 'SetStatus', request), INVALID);
  assert.equal(await outcome(team.operator, 'SetStatus', status), 'NOT_FOUND USER_NOT_FOUND');
});

test('isNameShared follows renames in both directions, on every node and in every response', async () => {
  const shared = async (...userIds) =>
    (await call(bob, 'GetUsers', { userIds })).users.map((user) => user.isNameShared);
  const rename = async (headers, displayName) => (await call(headers, 'SetProfile', { displayName })).user.isNameShared;
  assert.equal(await rename(ann, 'Alice Moon'), false);
  for (const name of [
    'ALICE MOON',
    'Alíce Möon',
    'alice-moon',
    'Ali\u200bce\u00a0Moon\u3164',
    'AIice M00n',
    'Аliсе Μοοn',
    'alice rnoon',
    'Ａ𝐥ice Moon',
    'A.N.N.',
  ]) {
    assert.deepEqual([await rename(bob, name), ...(await shared('ann', 'bob'))], [true, true, true], name);
    assert.deepEqual([await rename(bob, 'Alicia Moon'), ...(await shared('ann', 'bob'))], [false, false, false], name);
  }
  assert.deepEqual(
    [await rename(bob, 'Bob \u{40000}'), await rename(bob, 'Bob')],
    [true, false],
    'an unassigned character',
  );
  assert.equal(await rename(ann, 'B0B'), true);
  const seen = [
    (await team.grpc(team.leader, bob, 'WhoAmI')).user,
    (await call({}, 'Login', { userId: 'bob', password: PASSWORD })).user,
    (await call(bob, 'SetStatus', {})).user,
    ...(await call(team.root, 'ListUsers', { prefix: 'bob' })).users,
  ];
  assert.deepEqual(
    seen.map((user) => user.isNameShared),
    [true, true, true, true],
  );
  assert.deepEqual([await rename(ann, 'Ann'), await rename(bob, '')], [false, false]);
});

test('imported and disabled accounts share a name, and erased ones only their id', async () => {
  const isShared = async () => (await see(bob, 'kim-a')).isNameShared;
  assert.equal(
    (await call(team.root, 'CreateBot', { userId: 'kim-a', displayName: 'Kim Park' })).user.isNameShared,
    false,
  );
  const { userId } = await call(team.root, 'ImportUser', {
    sourceKey: 'slack:U1',
    userId: 'kp',
    displayName: 'Kim Park',
    isDisabled: true,
  });
  assert.equal(await isShared(), true);
  await call(team.root, 'EraseUser', { userId });
  assert.equal(await isShared(), false);
  assert.equal((await call(team.root, 'CreateBot', { userId: 'kim-b', displayName: 'K. P.' })).user.isNameShared, true);
});

test('a picture is served as a file is, under a URL that ends with it', async () => {
  const set = async (image) => (await call(ann, 'SetAvatar', { image })).user.avatarUrl;
  const get = (url, headers = bob, method = 'GET') => exchange(team.leader, url, { headers, method });
  const first = await set(PNG);
  assert.equal((await see(bob, 'ann')).avatarUrl, first);
  const { bytes, headers } = await get(first);
  assert.deepEqual(bytes, PNG);
  assert.deepEqual(
    [headers['content-type'], headers['cache-control'], headers['x-content-type-options']],
    ['image/png', 'private', 'nosniff'],
  );
  assert.match(headers['content-security-policy'], /sandbox/);
  assert.equal((await get(first, { ...bob, 'if-none-match': headers.etag })).status, 304);
  assert.equal((await get(first, bob, 'HEAD')).headers['content-length'], String(PNG.length));
  assert.deepEqual([(await get(first, {})).status, (await get(first, bob, 'POST')).status], [401, 405]);

  const largest = Buffer.concat([PNG], 64 << 10);
  const second = await set(largest);
  assert.deepEqual((await get(second)).bytes, largest);
  for (const url of [first, '/v1/avatars/', '/v1/avatars/ann', '/v1/avatars/%ff/0', '/v1/avatars/bob/0'])
    assert.equal((await get(url)).status, 404, url);

  assert.equal(await outcome(bob, 'SetAvatar', { userId: 'ann' }), 'PERMISSION_DENIED FORBIDDEN');
  assert.equal(await outcome(team.root, 'SetAvatar', { userId: 'ann', image: PNG }), 'PERMISSION_DENIED FORBIDDEN');
  assert.equal((await call(team.root, 'SetAvatar', { userId: 'ann' })).user.avatarUrl, '');
  assert.equal((await get(second)).status, 404);
  assert.equal(await outcome(bob, 'GetAvatar', { userId: 'ann' }), 'NOT_FOUND AVATAR_NOT_FOUND');
});

test('a picture is a small PNG, JPEG or WebP', async () => {
  const big = (side) => side.toString(16).padStart(4, '0');
  const little = (side) => hex(big(side)).reverse().toString('hex');
  const webp = (chunk, rest) => Buffer.concat([Buffer.from(`RIFF....WEBP${chunk}....`), hex(rest)]);
  for (const [contentType, withWidth] of [
    ['image/png', (side) => Buffer.concat([PNG.subarray(0, 18), hex(big(side)), PNG.subarray(20)])],
    ['image/jpeg', (side) => hex(`ffd8 ffe0 0006 ffc0ffff ffc2 0011 08 0001 ${big(side)} 03`)],
    ['image/webp', (side) => webp('VP8 ', `000000 9d012a ${little(side)} 0100`)],
    ['image/webp', (side) => webp('VP8L', `2f ${little(side - 1)} 0000`)],
    ['image/webp', (side) => webp('VP8X', `00000000 ${little(side - 1)}00 000000`)],
  ]) {
    await call(ann, 'SetAvatar', { image: withWidth(2048) });
    assert.equal((await call(bob, 'GetAvatar', { userId: 'ann' })).contentType, contentType);
    assert.equal(await outcome(ann, 'SetAvatar', { image: withWidth(2049) }), INVALID, contentType);
  }
  for (const image of [
    Buffer.from('<svg xmlns="http://www.w3.org/2000/svg"/>'),
    Buffer.from('GIF89a'),
    Buffer.concat([PNG], (64 << 10) + 1),
  ]) {
    assert.equal(await outcome(ann, 'SetAvatar', { image }), INVALID);
  }
});

test('a person is online while a WebSocket or an IRC client of theirs is connected to any node', async () => {
  const expect = (...userIds) =>
    until(
      `${userIds.join() || 'nobody'} to be online`,
      async () =>
        (await call(bob, 'GetOnline', { userIds: ['root', 'bob', 'ann', 'operator', ''] })).userIds.join() ===
        userIds.join(),
    );
  await expect();
  const first = await WsClient.open(team.leader.http, { headers: ann });
  const second = await WsClient.open(team.follower.http);
  const program = await WsClient.open(team.leader.http, { headers: team.operator });
  await second.call('Authenticate', { token: ann.authorization.slice('Bearer '.length) });
  const irc = await IrcClient.open(team.leader.irc, 'bob', { pass: PASSWORD });
  await expect('bob', 'ann');
  second.socket.terminate();
  irc.socket.destroy();
  await expect('ann');
  for (const { socket } of [first, program]) socket.terminate();
  await expect();
  assert.equal(await outcome(team.operator, 'GetOnline', { userIds: ['ann'] }), 'NOT_FOUND USER_NOT_FOUND');
  for (const userIds of [[], Array(1001).fill('ann')])
    assert.equal(await outcome(bob, 'GetOnline', { userIds }), INVALID);
});

test('people are found by the start of any word, also after a rename and a restart', async () => {
  for (const [userId, displayName] of [
    ['jm', 'Jürgen MÜLLER-Lüdenscheidt'],
    ['eva_muller', ''],
    ['sk', 'Søren Kierkegaard'],
    ['iv', 'Иван Петров'],
  ]) {
    await call(team.root, 'CreateBot', { userId, displayName });
  }
  for (const [query, ids] of [
    ['mül', ['eva_muller', 'jm']],
    ['LUDEN', ['jm']],
    ['muller j', ['jm']],
    ['soren', ['sk']],
    ['петр', ['iv']],
    ['uller', []],
    ['--', []],
  ])
    assert.deepEqual(await find(query), ids, query);
  await call(bob, 'SetProfile', { displayName: 'Bob Mullins' });
  assert.deepEqual(await find('mull'), ['bob', 'eva_muller', 'jm']);
  await call(bob, 'SetProfile', { displayName: 'Bob Baker' });
  assert.deepEqual([await find('mull'), await find('bake')], [['eva_muller', 'jm'], ['bob']]);
  for (const request of [{ query: 'x'.repeat(129) }, { query: 'a', prefix: 'a' }])
    assert.equal(await outcome(team.root, 'ListUsers', request), INVALID);
  await team.cluster.stopNode(team.follower.index);
  await team.cluster.ready(team.cluster.startNode(team.follower.index));
  assert.deepEqual(
    (await team.connect(team.follower, team.root, 'ListUsers', { query: 'kier' })).users.map((user) => user.userId),
    ['sk'],
  );
});

test('pages of matches are complete and in order, after more new accounts than a node remembers', async () => {
  const list = (request) => team.call(team.root, 'ListUsers', request);
  const people = Array.from({ length: 1100 }, (_, i) => ({
    userId: `p${(i * 7919) % 10007}`,
    displayName: `Q${i % 3} W${i % 50} W${i % 7}`,
  }));
  await list({ query: 'w' });
  for (let i = 0; i < people.length; i += 50)
    await Promise.all(people.slice(i, i + 50).map((request) => team.call(team.root, 'CreateUser', request)));
  for (const query of ['w', 'w4', 'w49', 'q1 w3', 'p99']) {
    const has = ({ userId, displayName }) =>
      query.split(' ').every((word) => ` ${userId} ${displayName}`.toLowerCase().includes(` ${word}`));
    const found = [];
    for (let page = { hasMore: true }; page.hasMore;) {
      page = await list({ query, limit: 37, afterUserId: found.at(-1) });
      found.push(...page.users.map((user) => user.userId));
    }
    assert.deepEqual(
      found,
      people
        .filter(has)
        .map((request) => request.userId)
        .sort(),
      query,
    );
  }
});
