// Guests, through a follower of one cluster.
// Long: a dozen scenarios, with a password hash for each guest.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { basic, bearer, callOn, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { base64, openStream, summaryOf } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { beginUpload, download, post, upload } from '../lib/files.mjs';
import { exchange } from '../lib/http.mjs';
import { IrcClient } from '../lib/irc.mjs';
import { PASSWORD, saveSecret } from '../lib/logins.mjs';
import { callTool } from '../lib/mcp.mjs';
import { errorDetails } from '../lib/messenger.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { WsClient } from '../lib/websocket.mjs';

const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';
const ABSENT = 'NOT_FOUND CHANNEL_NOT_FOUND';
const INVALID = 'INVALID_ARGUMENT INVALID_FIELD';

const { team, users, call, say } = sharedTeam(
  {
    irc: true,
    extra: 'mcp: {enabled: true}\nsearch: {enabled: true}\nfiles: {quota: 1MiB}',
    auth: `    staff: {channels: {"*": [read, send, create]}, conversations: [create], kv: {"*": [read]}}
    boss: {channels: {"*": [read, send, create, manage]}, conversations: [create], cluster: [users]}
    narrow: {channels: {"open-*": [read, send]}}`,
    route: { to: 'follower', isSteady: true },
  },
  async () => {
    for (const [who, role] of [
      ['boss', 'boss'],
      ['ann', 'staff'],
      ['bob', 'staff'],
    ])
      await team.join(who, [role]);
  },
);

const outcome = (who, method, request) => outcomeOf(call(who, method, request));
const tokenOf = (who) => users[who].authorization.slice('Bearer '.length);
const create = async (channelId) => (await call('boss', 'CreateChannel', { channelId })).channelId;
const createPrivate = async (who, request) => (await call(who, 'CreatePrivateChannel', request)).channel.channelId;
const add = (channelId, ...userIds) => call('boss', 'AddChannelMembers', { channelId, userIds });
const channelsOf = async (who) => (await call(who, 'ListChannels', {})).channels;
const idsOf = async (who) => (await channelsOf(who)).map(({ channelId }) => channelId);
const hasGuests = async (who, channelId) =>
  (await channelsOf(who)).find((row) => row.channelId === channelId).hasGuests === true;
const found = async (who, request) => (await call(who, 'ListUsers', request)).users.map(({ userId }) => userId);
const userOf = async (userId) => (await call('root', 'GetUsers', { userIds: [userId] })).users[0];

async function register(userId, code, more) {
  const { token, user } = await team.call({}, 'Register', { code, userId, password: PASSWORD, ...more });
  users[userId] = bearer(token);
  return user;
}

const inviteGuest = async (userId, channelIds = [], more = {}) =>
  register(userId, await team.invite({ isGuest: true, roles: ['boss'], channelIds, ...more }, users.boss));

test('a guest reads and sends in their channels, and every other one is absent', async () => {
  const [shared, other, lobby] = await Promise.all(['shared', 'other', 'lobby'].map(create));
  await call('boss', 'SetChannelDefault', { channelId: lobby, isDefault: true });
  assert.equal((await inviteGuest('gia', [shared, shared])).isGuest, true);
  await call('boss', 'SetChannelDefault', { channelId: lobby, isDefault: false });
  const { token } = await call('gia', 'CreateToken', { name: 'script' });
  for (const node of team.cluster.nodes) {
    for (const credential of [users.gia, bearer(token), basic('gia', PASSWORD)]) {
      const outcomes = [];
      for (const channelId of [shared, other, lobby]) {
        for (const method of ['SendMessage', 'ReadHistory', 'JoinChannel', 'MarkRead']) {
          outcomes.push(
            await outcomeOf(team.grpc(node, credential, method, { channelId, sequence: 1 }, { isSteady: true })),
          );
        }
      }
      assert.deepEqual(outcomes, [...Array(4).fill('OK'), ...Array(8).fill(ABSENT)]);
    }
  }
  assert.deepEqual(await idsOf('gia'), [shared]);
  await call('boss', 'SetChannelDefault', { channelId: other, isDefault: true });
  for (const [who, request, expected] of [
    ['gia', { kinds: ['PUBLIC'] }, [shared]],
    ['gia', { kinds: ['PRIVATE', 'DIRECT'] }, []],
    ['gia', { defaultOnly: true }, []],
    ['boss', { defaultOnly: true }, [other]],
    ['boss', { memberId: 'gia' }, [shared]],
  ]) {
    const { channels } = await call(who, 'ListChannels', request);
    assert.deepEqual(
      channels.map(({ channelId }) => channelId),
      expected,
    );
  }
  await call('boss', 'SetChannelDefault', { channelId: other, isDefault: false });
  assert.equal(await outcome('gia', 'ListChannels', { memberId: 'ann' }), FORBIDDEN);
  assert.deepEqual([await hasGuests('ann', shared), await hasGuests('ann', other)], [true, false]);
  assert.deepEqual((await call('gia', 'WhoAmI', {})).user.roles, []);
  assert.equal(
    await outcomeOf(team.call(bearer(team.issuer.token('gia', ['boss'])), 'ListChannels')),
    'UNAUTHENTICATED TOKEN_INVALID',
  );

  await Promise.all([shared, other].map((channelId) => say('ann', channelId, 'zeppelin')));
  const search = async (who) =>
    (await call(who, 'SearchMessages', { query: 'zeppelin' })).hits.map(({ channelId }) => channelId);
  await until('the index', async () => (await search('ann')).length === 2);
  assert.deepEqual(await search('gia'), [shared]);

  const statuses = [];
  for (const channelId of [shared, other]) {
    const { fileId } = await upload(team.follower, channelId, 'plans', { headers: users.ann });
    await say('ann', channelId, '', { fileIds: [fileId] });
    statuses.push(
      (await download(team.follower, fileId, users.gia)).status,
      (await post(team.follower, channelId, 'mine', { headers: users.gia })).status < 300,
    );
  }
  assert.deepEqual(statuses, [200, true, 404, false]);
});

test('a guest adds nobody and creates nothing', async () => {
  const channelId = await create('adding');
  const secret = await createPrivate('boss', { name: 'owned' });
  await inviteGuest('gus', [channelId, secret]);
  assert.equal(
    await outcome('boss', 'SetChannelOwner', { channelId: secret, userId: 'gus' }),
    'FAILED_PRECONDITION MEMBER_IS_GUEST',
  );
  for (const [method, request] of [
    ['AddChannelMembers', { channelId, userIds: ['ann'] }],
    ['AddChannelMembers', { channelId: secret, userIds: ['ann'] }],
    ['CreateChannel', { channelId: 'mine' }],
    ['CreatePrivateChannel', {}],
    ['CreateInvite', {}],
    ['DeleteChannel', { channelId }],
    ['CreateIncomingHook', { channelId, name: 'x' }],
    ['CreateIncomingHook', { channelId: secret, name: 'x' }],
    ['ListHooks', { channelId: secret }],
    ['SetGuest', { userId: 'gus' }],
    ['ListUsers', { filter: 'GUESTS' }],
  ])
    assert.equal(await outcome('gus', method, request), FORBIDDEN, method);
  assert.equal(await outcome('gus', 'AddChannelMembers', { channelId: 'a', userIds: ['gus'] }), ABSENT);
  await call('gus', 'ListHooks', { creatorId: 'gus' });
  await say('gus', secret, 'like anybody');
});

test('only a holder of manage adds a guest, and leaving or removal ends access at once', async (t) => {
  const [first, second] = await Promise.all(['first', 'second'].map(create));
  await inviteGuest('gil', [first]);
  const watchers = await Promise.all(
    [{}, { readerId: 'gil', joinedOnly: true }].map((request) =>
      openStream(team, 'grpc', team.follower, users.gil, 'WatchChannels', request),
    ),
  );
  const shown = (...ids) =>
    Promise.all(
      watchers.map((watcher) => watcher.until(`${ids}`, () => `${[...watcher.list.keys()].sort()}` === `${ids}`)),
    );
  const ws = await WsClient.open(team.follower.http);
  t.after(() => {
    watchers.forEach((watcher) => watcher.close());
    ws.socket.terminate();
  });
  const identity = await callOn(ws, 'Authenticate', { token: tokenOf('gil') });
  assert.deepEqual([identity.isGuest, identity.grants[0].channels], [true, { first: ['read', 'send'] }]);
  await shown(first);

  assert.equal(await outcome('ann', 'AddChannelMembers', { channelId: second, userIds: ['bob', 'gil'] }), FORBIDDEN);
  assert.equal((await add(second, 'gil')).channel.hasGuests, true);
  await shown(first, second);
  assert.deepEqual(Object.keys((await ws.notification('rolesChanged')).grants[0].channels), [first, second]);

  const stream = await openStream(team, 'grpc', team.follower, users.gil, 'Subscribe', { channelId: second });
  await say('gil', second, 'before');
  await stream.until('the message', () => stream.messages.length === 1);
  await team.call(users.boss, 'RemoveChannelMember', { channelId: second, userId: 'gil' });
  assert.equal(await outcome('gil', 'SendMessage', { channelId: second }), ABSENT);
  await team.call(users.ann, 'SendMessage', { channelId: second, payload: base64('after') });
  assert.deepEqual([await stream.ended(), stream.messages.map(summaryOf)], [FORBIDDEN, ['1 MESSAGE before']]);
  await shown(first);
  assert.equal(await hasGuests('ann', second), false);

  await call('gil', 'LeaveChannel', { channelId: first });
  assert.equal(await outcome('gil', 'JoinChannel', { channelId: first }), ABSENT);
  await shown();
});

test('an upload does not outlast its channel', async () => {
  const channelIds = [await create('uploading'), await createPrivate('boss', {})];
  await inviteGuest('uma', channelIds);
  for (const channelId of channelIds) {
    const { body, opened, response } = beginUpload(team.follower, channelId, { headers: users.uma });
    await opened;
    await call('boss', 'RemoveChannelMember', { channelId, userId: 'uma' });
    body.end('too late');
    assert.equal((await response).status, 404);
  }
});

test('a node that lags knows a change of a guest at once', async () => {
  const channelId = await create('lagging');
  await inviteGuest('glen', [], { roles: ['staff'] });
  const outcomes = [];
  for (const [method, request] of [
    ['AddChannelMembers', { channelId, userIds: ['glen'] }],
    ['RemoveChannelMember', { channelId, userId: 'glen' }],
    ['SetGuest', { userId: 'glen' }],
  ]) {
    await call('glen', 'WhoAmI');
    await team.follower.process.pause();
    await team.call(users.boss, method, request);
    const calls = ['SendMessage', 'ReadHistory'].map((name) => outcome('glen', name, { channelId }));
    team.follower.process.resume();
    outcomes.push(...(await Promise.all(calls)));
  }
  assert.deepEqual(outcomes, ['OK', 'OK', ABSENT, ABSENT, 'OK', 'OK']);
});

test('a channel that is created again gives no access, and one from the trash does', async (t) => {
  const [channelId, trashed] = await Promise.all(['again', 'trashed'].map(create));
  const code = await team.invite({ isGuest: true, channelIds: [channelId, trashed], maxUses: 2 }, users.boss);
  await register('gwen', code);
  const watcher = await openStream(team, 'grpc', team.follower, users.gwen, 'WatchChannels');
  t.after(() => watcher.close());
  await watcher.complete();
  await call('boss', 'DeleteChannel', { channelId });
  await create(channelId);
  await register('gordon', code);
  await call('boss', 'TrashChannel', { channelId: trashed });
  await watcher.until('no channel', () => watcher.list.size === 0);
  await call('boss', 'RestoreChannel', { channelId: trashed });
  await watcher.until('the restored one', () => watcher.list.has(trashed));
  assert.deepEqual(
    [await idsOf('gwen'), await idsOf('gordon'), await hasGuests('ann', channelId)],
    [[trashed], [trashed], false],
  );
});

test('a channel that is made private keeps only the guests that it lists', async () => {
  const channelId = await create('closing');
  for (const userId of ['gert', 'gino']) await inviteGuest(userId, [channelId]);
  const { channel } = await call('boss', 'MakeChannelPrivate', { channelId, memberIds: ['gert'] });
  assert.deepEqual([channel.hasGuests, await idsOf('gert'), await idsOf('gino')], [true, [channel.channelId], []]);
  assert.deepEqual(
    [await outcome('gert', 'ReadHistory', { channelId }), await outcome('gino', 'ReadHistory', { channelId })],
    ['NOT_FOUND CHANNEL_MOVED', ABSENT],
  );
  await call('boss', 'RemoveChannelMember', { channelId: channel.channelId, userId: 'gert' });
  assert.equal(await hasGuests('boss', channel.channelId), false);
});

test('SetGuest keeps the joined channels that the person may read, and can be undone', async () => {
  const [kept, unreadable, unjoined] = await Promise.all(['open-kept', 'closed', 'open-unjoined'].map(create));
  await team.join('sam', ['boss']);
  for (const channelId of [kept, unreadable]) await call('sam', 'JoinChannel', { channelId });
  const secret = await createPrivate('sam', { memberIds: ['ann'] });
  const { path } = await call('sam', 'CreateIncomingHook', { channelId: secret, name: 'ci' });
  const hook = async () => (await exchange(team.cluster.knownLeader, path, { method: 'POST', body: 'hello' })).status;
  await call('root', 'SetRoles', { userId: 'sam', roles: ['narrow'] });
  assert.equal(await hook(), 200);

  assert.equal((await call('root', 'SetGuest', { userId: 'sam', isGuest: true })).user.isGuest, true);
  assert.deepEqual(
    [await idsOf('sam'), await hasGuests('ann', secret), await hasGuests('ann', unreadable)],
    [[kept, secret], true, false],
  );
  assert.notEqual(await hook(), 200);
  assert.equal((await call('root', 'ListAdminEvents', { limit: 1 })).events[0].method, 'SetGuest');

  await team.call(users.root, 'SetGuest', { userId: 'sam' });
  await say('sam', unjoined, 'a member again');
  assert.deepEqual([await hasGuests('ann', secret), await hasGuests('ann', kept)], [false, false]);
  assert.notEqual(await hook(), 200);
  await call('ann', 'SetChannelOwner', { channelId: secret, userId: 'sam' });
  assert.equal(await hook(), 200);
});

test('a guest is no admin, and their invites end', async () => {
  await team.join('ada', ['admin']);
  const code = await team.invite({}, users.ada);
  for (const userId of ['ada', 'boss']) await call('root', 'SetGuest', { userId, isGuest: true });
  assert.equal(await outcome('root', 'SetGuest', { userId: 'root', isGuest: true }), 'FAILED_PRECONDITION LAST_ADMIN');
  assert.equal(
    await outcome('root', 'SetDisabled', { userId: 'root', isDisabled: true }),
    'FAILED_PRECONDITION LAST_ADMIN',
  );
  await call('root', 'SetGuest', { userId: 'boss' });
  assert.equal(await outcomeOf(register('late', code)), 'PERMISSION_DENIED INVITE_INVALID');
});

test('an invite puts anybody into channels, and into a private one only while its maker is a member', async () => {
  const channelId = await create('welcome');
  const [secret, left, foreign] = [
    await createPrivate('boss', { history: 'SINCE_JOIN' }),
    await createPrivate('boss', { memberIds: ['ann'] }),
    await createPrivate('ann', {}),
  ];
  const direct = (await call('boss', 'OpenDirect', { userIds: ['ann'] })).channel.channelId;
  await say('boss', secret, 'earlier');
  for (const [request, expected] of [
    [{ channelIds: [foreign] }, ABSENT],
    [{ channelIds: ['missing'] }, ABSENT],
    [{ channelIds: [direct] }, 'FAILED_PRECONDITION DIRECT_CHANNEL'],
    [{ channelIds: Array(51).fill(channelId) }, INVALID],
    [{ channelIds: [''] }, INVALID],
    [{ isGuest: true, userId: 'ann' }, INVALID],
    [{ guestUntilUnixMs: Date.now() + 60000 }, INVALID],
    [{ isGuest: true, guestUntilUnixMs: 1 }, INVALID],
  ])
    assert.equal(await outcome('boss', 'CreateInvite', request), expected, JSON.stringify(request));
  const code = await team.invite({ roles: ['staff'], channelIds: [channelId, secret, left] }, users.boss);
  await call('boss', 'RemoveChannelMember', { channelId: left });
  assert.equal((await register('new', code)).isGuest, false);
  const { rows } = await call('new', 'ListUnread', { joinedOnly: true });
  assert.deepEqual(rows.map((row) => row.channelId).sort(), [secret, channelId]);
  assert.deepEqual((await call('new', 'ReadHistory', { channelId: secret })).messages.map(summaryOf), ['2 JOINED new']);
});

test('an invite skips a channel that was archived or made private since, and the node logs it', async () => {
  const skipped = () =>
    team.cluster.nodes.flatMap((node) => node.process.events('invite_channels_skipped')).map(({ user }) => user);
  const [kept, archived, moved] = [await create('inv-kept'), await create('inv-archived'), await create('inv-moved')];
  const code = await team.invite({ isGuest: true, channelIds: [kept, archived, moved] }, users.boss);
  await inviteGuest('early', [kept]);
  await call('boss', 'ArchiveChannel', { channelId: archived, isArchived: true });
  await call('boss', 'MakeChannelPrivate', { channelId: moved });
  await register('tardy', code);
  assert.deepEqual(await idsOf('tardy'), [kept]);
  await until('the event', () => skipped().includes('tardy'));
  assert.equal(skipped().includes('early'), false);
});

test('a guest finds only the members of their channels', async (t) => {
  const channelId = await create('finding');
  await team.join('cy', ['staff']);
  await call('ann', 'SetProfile', { displayName: 'Ann Émery' });
  await call('cy', 'SetStatus', { text: 'at the dentist' });
  await inviteGuest('gale', [channelId]);
  await add(channelId, 'ann');
  await call('cy', 'OpenDirect', { userIds: ['gale'] });
  assert.deepEqual(await found('gale', {}), ['ann', 'boss', 'cy', 'gale']);
  assert.deepEqual(
    await Promise.all(
      [{ prefix: 'bo' }, { query: 'emer' }, { afterUserId: 'ann', limit: 2 }].map((request) => found('gale', request)),
    ),
    [['boss'], ['ann'], ['boss', 'cy']],
  );
  assert.deepEqual(
    await Promise.all(
      [['ann', 'cy', 'gale'], ['ann', 'bob'], ['nobody']].map((userIds) => outcome('gale', 'OpenDirect', { userIds })),
    ),
    ['OK', 'NOT_FOUND USER_NOT_FOUND', 'NOT_FOUND USER_NOT_FOUND'],
  );
  assert.deepEqual(
    (await call('gale', 'GetUsers', { userIds: ['bob', 'cy'] })).users.map(({ displayName, status }) => [
      displayName,
      status,
    ]),
    [['cy', null]],
  );

  const clients = {};
  for (const who of ['ann', 'bob', 'gale']) {
    clients[who] = new IrcClient(team.follower.irc);
    t.after(() => clients[who].close());
    await clients[who].register(who, { pass: tokenOf(who) });
    await clients[who].sync();
  }
  const online = async (who) => (await call(who, 'GetOnline', { userIds: ['bob', 'ann'] })).userIds;
  await until('both to be online', async () => (await online('cy')).length === 2);
  assert.deepEqual(await online('gale'), ['ann']);
  const ask = async (who, line) => (await clients[who].ask(line)).map(({ raw }) => raw).join('\n');
  assert.match(await ask('ann', 'ISON bob'), / 303 ann :?bob/);
  assert.doesNotMatch(await ask('gale', 'ISON bob'), /bob/);
  assert.doesNotMatch(await ask('gale', 'LIST'), /#a /);
  assert.deepEqual(
    (await callTool(team.follower, users.gale, 'find_people', { query: 'bo' })).people.map(({ userId }) => userId),
    ['boss'],
  );
});

test('IRC and MCP say who is a guest', async (t) => {
  const channelId = await create('labels');
  await inviteGuest('gwyn', [channelId]);
  for (const who of ['gwyn', 'boss']) await say(who, channelId, 'hello');
  const irc = new IrcClient(team.follower.irc);
  t.after(() => irc.close());
  await irc.register('ann', { pass: tokenOf('ann') });
  const whois = async (nick) => (await irc.ask(`WHOIS ${nick}`)).map(({ raw }) => raw).join('\n');
  assert.match(await whois('gwyn'), / 320 ann gwyn :is a guest/);
  assert.doesNotMatch(await whois('boss'), / 320 /);
  const tool = (name, input) => callTool(team.follower, users.ann, name, input);
  assert.equal((await tool('find_people', { query: 'gwyn' })).people[0].isGuest, true);
  assert.deepEqual(
    (await tool('list_members', { channelId })).people.map(({ isGuest }) => isGuest),
    [undefined, true],
  );
  assert.deepEqual(
    (await tool('read_messages', { channelId })).messages.map(({ isFromGuest }) => isFromGuest),
    [true, undefined],
  );
});

test('a mention in another channel does not reach a guest', async () => {
  const [mine, elsewhere] = await Promise.all(['inbox', 'elsewhere'].map(create));
  const mention = (channelId) => ({ channelId, mentioned: { userIds: ['ivy'] } });
  await team.join('ivy', ['staff']);
  await add(mine, 'ivy');
  await call('ann', 'SendMessages', { messages: [mention(mine), mention(elsewhere)] });
  await call('root', 'SetGuest', { userId: 'ivy', isGuest: true });
  await call('ann', 'SendMessage', mention(elsewhere));
  const inbox = async () =>
    (await call('ivy', 'ListInbox', {})).items.map(({ channelId, message }) => `${channelId} ${message.sequence}`);
  assert.deepEqual(await inbox(), ['inbox 1']);
  await call('root', 'SetGuest', { userId: 'ivy' });
  assert.ok(!(await inbox()).includes('elsewhere 2'));
});

test('the leader disables a guest at the end date', async () => {
  const later = Date.now() + 3600000;
  assert.equal(Number((await inviteGuest('gary', [], { guestUntilUnixMs: later })).guestUntilUnixMs), later);
  assert.equal(Number((await call('ann', 'GetUsers', { userIds: ['gary'] })).users[0].guestUntilUnixMs), 0);
  await inviteGuest('greta', [], { guestUntilUnixMs: later });
  assert.deepEqual(await found('root', { filter: 'DISABLED' }), []);
  await call('root', 'SetGuest', { userId: 'gary', isGuest: true, untilUnixMs: Date.now() + 200 });
  await until('the end', async () => (await userOf('gary')).isDisabled);
  assert.deepEqual(
    [await outcome('gary', 'WhoAmI'), await outcome('greta', 'WhoAmI')],
    ['UNAUTHENTICATED USER_DISABLED', 'OK'],
  );
  assert.deepEqual(await found('root', { filter: 'DISABLED' }), ['gary']);
  assert.deepEqual(await found('root', { filter: 'GUESTS', prefix: 'gr' }), ['greta']);
  const searches = [{ query: 'ga' }, { query: 'gr' }, { query: '!' }, { afterUserId: 'gary' }];
  assert.deepEqual(await Promise.all(searches.map((request) => found('root', { filter: 'DISABLED', ...request }))), [
    ['gary'],
    [],
    [],
    [],
  ]);

  assert.equal(await outcome('root', 'SetDisabled', { userId: 'gary' }), 'FAILED_PRECONDITION GUEST_ENDED');
  await call('root', 'SetGuest', { userId: 'gary', isGuest: true, untilUnixMs: later });
  await call('root', 'SetDisabled', { userId: 'gary' });
  assert.deepEqual(await found('root', { filter: 'DISABLED' }), []);
});

test('an imported guest gets the channels that list them, and is told how to claim the account', async () => {
  await call('boss', 'ImportUser', { sourceKey: 'u1', userId: 'imp', isGuest: true });
  const { channelId } = await call('boss', 'ImportChannel', {
    sourceKey: 'c1',
    channelId: 'imported',
    memberIds: ['imp', 'ann'],
  });
  assert.deepEqual(await found('root', { filter: 'UNCLAIMED' }), ['imp']);
  const client = team.client(team.cluster.knownLeader);
  const error = await client
    .call(
      client.stubs.find((stub) => stub.Register),
      'Register',
      { code: await team.invite(), userId: 'imp', password: PASSWORD },
    )
    .catch((refusal) => refusal);
  assert.deepEqual(
    [errorDetails(error).info.reason, errorDetails(error).info.metadata],
    ['USER_EXISTS', { unclaimed: 'true' }],
  );
  assert.equal((await register('imp', await team.invite({ userId: 'imp' }))).isGuest, true);
  assert.deepEqual(await idsOf('imp'), [channelId]);
});

test('raftogramctl invites, makes and lists guests', async () => {
  const channelId = await create('ctl');
  const flags = [
    '-addr',
    team.follower.grpc,
    '-timeout',
    '30s',
    '-token-file',
    saveSecret(team.cluster.dir, 'boss.token', tokenOf('boss')),
  ];
  const run = async (...args) => (await ctl([...flags, ...args])).stdout;
  const user = await register(
    'zed',
    JSON.parse(await run('invite', '-guest', '-channels', `${channelId},a`, '-until', '30d', '-o', 'json')).code,
  );
  assert.deepEqual(
    [Math.round((user.guestUntilUnixMs - Date.now()) / 86400000), await idsOf('zed')],
    [30, ['a', channelId]],
  );
  assert.match(await run('user', 'guest', 'zed', '-until', '2999-01-02'), /\nzed +guest +until 2999-01-02/);
  assert.match(await run('user', 'guest', 'zed'), /\nzed +guest +until 2999-01-02/, 'what is left out stays');
  assert.match(await run('user', 'list', '-filter', 'guests', '-prefix', 'z'), /^USER.*\nzed +guest .*\n$/);
  await call('root', 'SetGuest', { userId: 'zed', isGuest: true, untilUnixMs: Date.now() + 200 });
  await until('the end', async () => (await userOf('zed')).isDisabled);
  assert.match((await ctl([...flags, 'user', 'enable', 'zed'], { code: 1 })).stderr, /end date has passed/);
  await run('user', 'guest', 'zed', '-until', 'never');
  await run('user', 'enable', 'zed');
  assert.match(await run('user', 'unguest', 'zed'), /\nzed +user +enabled/);
  assert.match((await ctl([...flags, 'invite', '-until', '1d'], { code: 2 })).stderr, /-until needs -guest/);
});
