// End users: their accounts, logins and visibility, through a follower of one cluster.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bearer, callOn, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { openStream, textOf } from '../lib/conversations.mjs';
import { APPLICATION_ROLES, addEndUser, backendToken, createRoom, endUserToken } from '../lib/end_users.mjs';
import { exchange } from '../lib/http.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { WsClient } from '../lib/websocket.mjs';

const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';
const ABSENT = 'NOT_FOUND CHANNEL_NOT_FOUND';
const NO_USER = 'NOT_FOUND USER_NOT_FOUND';
const EXISTS = 'ALREADY_EXISTS USER_EXISTS';
const INVALID_TOKEN = 'UNAUTHENTICATED TOKEN_INVALID';
const DISABLED = 'UNAUTHENTICATED USER_DISABLED';
const IS_END_USER = 'FAILED_PRECONDITION IS_END_USER';
const PROTOCOLS = ['grpc', 'connect', 'ws'];

const { team, users, call, say } = sharedTeam(
  {
    auth: `${APPLICATION_ROLES}    boss: {channels: {"*": [read, send, create, manage]}, conversations: [create], cluster: [users]}`,
    route: { to: 'follower', protocol: 'connect' },
  },
  async () => {
    users.backend = bearer(backendToken(team));
    await Promise.all([team.addBot('ann', ['agent']), team.addBot('bob', ['agent']), team.join('boss', ['boss'])]);
  },
);

const outcome = (who, method, request) => outcomeOf(call(who, method, request));
const userOf = async (who, userId) => (await call(who, 'GetUsers', { userIds: [userId] })).users[0];
const whoIs = async (header) => (await call(header, 'WhoAmI', {})).user;
const found = async (who, request) => (await call(who, 'ListUsers', request)).users.map(({ userId }) => userId);
const ban = (userId, isDisabled = true) => call('backend', 'SetDisabled', { userId, isDisabled });

test('SetEndUser creates an account with a random id, and then merges into it', async () => {
  const set = async (fields) => (await call('backend', 'SetEndUser', { subject: 'c:1', ...fields })).user;
  const created = await set({ displayName: 'Zoë <b>', metadata: { plan: 'pro', city: 'Oslo' } });
  assert.match(created.userId, /^eu--[0-9a-f]{24}$/);
  assert.deepEqual([created.isEndUser, created.subject], [true, 'c:1']);
  const updated = await set({ metadata: { plan: '', seats: '3' } });
  assert.deepEqual(updated, { ...created, metadata: { city: 'Oslo', seats: '3' } });
  assert.deepEqual((await call('backend', 'GetEndUser', { subject: 'c:1' })).user, updated);
  assert.equal((await set({ displayName: 'Zoe' })).displayName, 'Zoe');

  const metadata = Object.fromEntries(Array.from({ length: 31 }, (_, i) => [`k${i}`, 'v']));
  await assert.rejects(set({ displayName: 'Lost', metadata }), /32 entries/);
  assert.equal((await userOf('backend', created.userId)).displayName, 'Zoe');
  for (const subject of ['', 'x'.repeat(257), 'a\nb']) await assert.rejects(set({ subject }), /1 to 256 bytes/);
  assert.equal(await outcome('backend', 'GetEndUser', { subject: 'c:none' }), NO_USER);
  assert.equal(await outcome('boss', 'SetEndUser', { subject: 'c:1' }), FORBIDDEN);
});

test('a token whose end_user is neither true nor false is refused', async () => {
  /** @param {unknown} value */
  const list = (value) => call(bearer(team.issuer.token('odd', ['agent'], { end_user: value })), 'ListChannels', {});
  for (const value of [1, 0, 'true', 'yes', '', null, [true]])
    await assert.rejects(list(value), /TOKEN_INVALID.*end_user must be true or false/);
  await list(false);
  assert.equal(await outcome('backend', 'GetEndUser', { subject: 'odd' }), NO_USER);
});

test('a subject that is somebody else becomes no end user, and the other way round', async () => {
  const plain = bearer(team.issuer.token('plain', ['agent']));
  await call(plain, 'CreatePrivateChannel', { name: 'own' });
  const { userId } = await addEndUser(team, 'taken');
  for (const subject of ['ann', 'ops', 'plain', userId]) {
    assert.equal(await outcome('backend', 'SetEndUser', { subject }), EXISTS, subject);
    assert.equal(await outcome(bearer(endUserToken(team, subject)), 'WhoAmI', {}), INVALID_TOKEN, subject);
  }
  assert.equal((await whoIs(plain)).userId, 'plain');
  assert.equal(await outcome(bearer(team.issuer.token(userId, [])), 'WhoAmI', {}), INVALID_TOKEN);
  for (const id of ['taken', 'eu--1']) assert.equal(await outcome('root', 'CreateBot', { userId: id }), EXISTS, id);
});

test('a token acts as the end user on every node and protocol, whatever roles it claims', async () => {
  const header = bearer(team.issuer.token('c:2', ['admin']));
  for (const node of team.cluster.nodes) await team.connect(node, header, 'ReadHistory', { channelId: 'a' });
  const ws = await WsClient.open(team.follower.http, { headers: header });
  await callOn(ws, 'Subscribe', { channelId: 'a' });
  const stream = await openStream(team, 'grpc', team.follower, header, 'Subscribe', { channelId: 'a' });

  const { userId } = await addEndUser(team, 'c:2');
  const channelId = await createRoom(team, [userId]);
  for (const node of team.cluster.nodes) {
    for (const protocol of PROTOCOLS) {
      const ask = (method, request) => team[protocol](node, header, method, request);
      await ask('SendMessage', { channelId });
      assert.equal((await ask('WhoAmI', {})).user.userId, userId);
      assert.equal(await outcomeOf(ask('SendMessage', { channelId: 'a' })), ABSENT);
      assert.equal(await outcomeOf(ask('ReadHistory', { channelId: 'a' })), ABSENT);
      assert.equal(await outcomeOf(ask('Status', {})), FORBIDDEN);
    }
    for (const path of ['/metrics', '/status']) {
      assert.equal((await exchange(node, path, { headers: header })).status, 403, path);
    }
  }
  const { messages } = await call(header, 'ReadHistory', { channelId });
  assert.deepEqual(new Set(messages.map(({ authorId }) => authorId)), new Set([userId]));
  await ws.notification('ended');
  await until('the stream to end', () => stream.refusal);
  assert.equal(await outcomeOf(callOn(ws, 'CreateChannel', { channelId: 'mine' })), FORBIDDEN);
  await ws.close();
});

test('a follower that has missed SetEndUser does not let the token use its roles', async () => {
  const { follower, leader } = team;
  const header = bearer(team.issuer.token('c:late', ['admin']));
  await team.connect(follower, header, 'ReadHistory', { channelId: 'a' });
  let calls;
  let userId;
  follower.process.signal('SIGSTOP');
  try {
    userId = (await team.connect(leader, users.backend, 'SetEndUser', { subject: 'c:late' })).user.userId;
    const room = await team.connect(leader, users.backend, 'CreatePrivateChannel', { memberIds: [userId] });
    calls = ['a', room.channel.channelId].flatMap((channelId) =>
      ['SendMessage', 'ReadHistory'].map((method) => outcomeOf(team.grpc(follower, header, method, { channelId }))),
    );
  } finally {
    follower.process.signal('SIGCONT');
  }
  assert.deepEqual(await Promise.all(calls), [ABSENT, ABSENT, 'OK', 'OK']);
  assert.equal((await whoIs(header)).userId, userId);
});

test('concurrent first calls create one account, which later tokens do not rename', async () => {
  const tokens = Array.from({ length: 12 }, () => bearer(endUserToken(team, 'c:3', { name: ' Cy\n ' })));
  const { nodes } = team.cluster;
  const responses = await Promise.all(tokens.map((token, i) => team.connect(nodes[i % nodes.length], token, 'WhoAmI')));
  const { user } = await call('backend', 'GetEndUser', { subject: 'c:3' });
  assert.deepEqual(new Set(responses.map((response) => response.user.userId)), new Set([user.userId]));
  const self = await whoIs(bearer(endUserToken(team, 'c:3', { name: 'Support' })));
  assert.deepEqual([self.displayName, self.isEndUser, self.subject], ['Cy', true, undefined]);
});

test('nothing gives an end user a login, a role, a group, a public channel or ownership', async () => {
  const { userId } = await addEndUser(team, 'c:4');
  const channelId = await createRoom(team, [userId]);
  for (const [method, request, expected = IS_END_USER] of [
    ['SetRoles', { userId, roles: ['admin'] }],
    ['SetGuest', { userId, isGuest: false }],
    ['CreateInvite', { userId }],
    ['CreateToken', { userId, name: 'x' }],
    ['AddChannelMembers', { channelId: 'a', userIds: [userId] }],
    ['OpenDirect', { userIds: [userId] }],
    ['SetGroup', { groupId: 'crew', memberIds: [userId] }, NO_USER],
    ['ProvisionUser', { user: { userId } }, NO_USER],
  ]) {
    assert.equal(await outcome('boss', method, request), expected, method);
  }
  assert.equal(await outcome({}, 'Login', { userId, password: PASSWORD }), 'UNAUTHENTICATED LOGIN_FAILED');
  assert.equal(
    await outcome('backend', 'SetChannelOwner', { channelId, userId }),
    'FAILED_PRECONDITION MEMBER_IS_GUEST',
  );
});

test('each reader sees only their part of an end user', async () => {
  const { userId } = await addEndUser(team, 'c:5', { displayName: 'ann', metadata: { plan: 'pro' } });
  await Promise.all([createRoom(team, [userId]), createRoom(team, ['bob']), createRoom(team, ['ann'])]);
  await createRoom(team, [userId, 'ann']);
  const seenBy = async (who) => {
    const { subject, metadata, isEndUser, isNameShared = false } = await userOf(who, userId);
    return [subject, metadata?.plan, isEndUser, isNameShared];
  };
  assert.deepEqual(await seenBy('backend'), ['c:5', 'pro', true, false]);
  assert.deepEqual(await seenBy('root'), ['c:5', 'pro', true, false]);
  assert.deepEqual(await seenBy('ann'), [undefined, 'pro', true, false]);
  assert.deepEqual(await seenBy('bob'), [undefined, undefined, true, false]);
  assert.ok(!(await userOf('bob', 'ann')).isNameShared);
});

test('only the filter END_USERS lists them, and other lists page past them', async () => {
  const { userId } = await addEndUser(team, 'c:6', { displayName: 'Rooty Customer' });
  const everybody = ['ann', 'bob', 'boss', 'root'];
  assert.deepEqual(await found('root', {}), everybody);
  assert.deepEqual(await found('root', { afterUserId: 'boss', limit: 1 }), ['root']);
  assert.deepEqual(await found('root', { afterUserId: userId }), ['root']);
  for (const request of [{ query: 'root' }, { prefix: 'root' }]) {
    assert.deepEqual(await found('root', request), ['root']);
    assert.deepEqual(await found('backend', { ...request, filter: 'END_USERS' }), [userId]);
  }
  for (const request of [{ prefix: 'eu' }, { filter: 'GUESTS' }]) assert.deepEqual(await found('root', request), []);
  const provisioned = await call('root', 'ListProvisionedUsers', {});
  assert.doesNotMatch(JSON.stringify(provisioned), /eu--/);

  const all = await found('root', { filter: 'END_USERS' });
  const page = await call('backend', 'ListUsers', { filter: 'END_USERS', afterUserId: all[0], limit: 1 });
  assert.deepEqual([page.users.map((user) => user.userId), page.hasMore], [[all[1]], true]);
  assert.equal(await outcome('ann', 'ListUsers', { filter: 'END_USERS' }), FORBIDDEN);
});

test('an end user learns only the names in their room, and mentions nobody outside it', async () => {
  const [own, other] = await Promise.all([addEndUser(team, 'c:7'), addEndUser(team, 'c:8')]);
  const channelId = await createRoom(team, [own.userId, 'ann']);
  await createRoom(team, [own.userId, 'boss']);
  await call('ann', 'SetStatus', { text: 'at the dentist' });
  const request = { userIds: ['ann', 'bob', other.userId], withTimeZones: true };
  const { users: seen } = await call(own.header, 'GetUsers', request);
  const given = (user) => Object.entries(user).filter(([, value]) => value && value !== '0' && value.length !== 0);
  assert.deepEqual(seen.map(given).map(Object.fromEntries), [{ userId: 'ann', displayName: 'ann' }]);

  const { sequence } = await say(own.header, channelId, '@ann @boss @bob');
  const { messages } = await call(own.header, 'ReadHistory', { channelId });
  assert.deepEqual(messages.find((message) => message.sequence === sequence).mentioned.userIds, ['ann']);
  const { channels } = await call('ann', 'ListChannels', {});
  assert.equal(channels.find((channel) => channel.channelId === channelId).hasEndUsers, true);
});

test('the back end bans and erases end users, and nobody else', async () => {
  const { userId, header } = await addEndUser(team, 'c:9', { displayName: 'Spam', metadata: { mail: 'x@y' } });
  const channelId = await createRoom(team, [userId, 'ann']);
  await say(header, channelId, 'buy now');
  const streams = await Promise.all(
    ['grpc', 'connect'].map((protocol) =>
      openStream(team, protocol, team.follower, header, 'Subscribe', { channelId }),
    ),
  );
  const ws = await WsClient.open(team.follower.http, { headers: header });
  for (const method of ['SetDisabled', 'EraseUser']) {
    assert.equal(await outcome('backend', method, { userId: 'bob' }), FORBIDDEN);
    assert.equal(await outcome('ann', method, { userId }), FORBIDDEN);
  }

  await ban(userId);
  await until('the streams to end', () => streams.every((stream) => stream.refusal));
  assert.equal((await ws.closed).code, 4401);
  for (const token of [header, bearer(endUserToken(team, 'c:9')), bearer(team.issuer.token('c:9', ['admin']))]) {
    assert.equal(await outcome(token, 'SendMessage', { channelId }), DISABLED);
  }
  assert.equal((await call('backend', 'SetEndUser', { subject: 'c:9' })).user.isDisabled, true);
  await ban(userId, false);
  await say(header, channelId, 'buy again');

  await ban(userId);
  await call('backend', 'EraseUser', { userId, eraseMessages: true });
  await until('the erasure to end', async () => !(await userOf('root', userId)).isErasing);
  const erased = await userOf('root', userId);
  assert.deepEqual(
    [erased.isErased, erased.displayName, erased.subject, erased.metadata],
    [true, userId, undefined, undefined],
  );
  assert.equal(await outcome('backend', 'GetEndUser', { subject: 'c:9' }), NO_USER);
  const { messages } = await call('ann', 'ReadHistory', { channelId });
  assert.doesNotMatch(messages.map(textOf).join(), /buy/);

  const later = await whoIs(header);
  assert.notEqual(later.userId, userId);
  assert.equal(await outcome(header, 'ReadHistory', { channelId }), ABSENT);
});

test('admin events have only bans and erasures of end users, by user id', async () => {
  const { userId } = await whoIs(bearer(endUserToken(team, 'c:10')));
  await createRoom(team, [userId]);
  await ban(userId);
  const { events } = await call('root', 'ListAdminEvents', {});
  const methods = events.filter(({ target }) => target === userId).map(({ method }) => method);
  assert.deepEqual(methods, ['SetDisabled']);
  assert.doesNotMatch(JSON.stringify(events), /c:10/);
});
