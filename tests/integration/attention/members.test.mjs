// The members of public channels, through a follower of a new cluster.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { base64 } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { IrcClient } from '../lib/irc.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { callTool } from '../lib/mcp.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';
const ROLES = {
  ann: 'maker',
  bob: 'maker',
  cy: 'member',
  max: 'keeper',
  rita: 'reader',
  otto: 'outsider',
  sam: 'sender',
  gone: 'member',
};

const { team, users, call } = sharedTeam(
  {
    irc: true,
    extra: 'mcp: {enabled: true}',
    auth: `    maker: {channels: {"*": [read, send, create]}}
    sender: {channels: {"*": [send, manage], "elsewhere": [read]}}
    host: {channels: {"*": [read, send, create]}, conversations: [create]}
    warden: {channels: {"*": [read, send]}, conversations: [create, manage]}
    auditor: {channels: {"*": [read, send, create]}, conversations: [create, access]}
    keeper: {channels: {"*": [read, manage]}}
    outsider: {channels: {"elsewhere": [read]}}`,
    route: { to: 'follower', isSteady: true },
  },
  async () => {
    for (const [who, role] of Object.entries(ROLES)) await team.join(who, [role]);
  },
);

const add = (who, channelId, ...userIds) => call(who, 'AddChannelMembers', { channelId, userIds });
const remove = (who, channelId, userId) => outcomeOf(call(who, 'RemoveChannelMember', { channelId, userId }));
const members = async (channelId) =>
  (await call('rita', 'ListChannelMembers', { channelId })).members.map(({ userId }) => userId);
const create = async (channelId) => (await call('ann', 'CreateChannel', { channelId })).channelId;
const tokenOf = (who) => users[who].authorization.slice('Bearer '.length);

test('whoever may send adds people, who join with nothing unread and without a message', async () => {
  const channelId = await create('added');
  await call('ann', 'SendMessage', { channelId, payload: base64('before') });
  assert.deepEqual(await members(channelId), ['ann']);
  const { channel } = await add('cy', channelId, 'rita', 'bob', 'rita', 'ann');
  assert.deepEqual([channel.joinedCount, Number(channel.lastSequence)], [3, 1]);
  const { rows } = await call('bob', 'ListUnread', { joinedOnly: true });
  assert.deepEqual(
    rows.map((row) => [row.channelId, Number(row.unread)]),
    [[channelId, 0]],
  );

  const pages = [];
  do
    pages.push(
      await call('rita', 'ListChannelMembers', {
        channelId,
        limit: 2,
        afterUserId: pages.at(-1)?.members.at(-1).userId,
      }),
    );
  while (pages.at(-1).hasMore);
  assert.deepEqual(
    pages.map((page) => page.members.map(({ userId }) => userId)),
    [['ann', 'bob'], ['rita']],
  );
  assert.equal(await outcomeOf(call('otto', 'ListChannelMembers', { channelId })), 'NOT_FOUND CHANNEL_NOT_FOUND');
});

test('being added leaves mentions unread', async () => {
  const channelId = await create('mentioning');
  const message = (...userIds) => ({ channelId, mentioned: { userIds } });
  await call('ann', 'SendMessages', {
    messages: [message(), message('bob'), message('bob', 'cy'), message(), ...Array(40).fill(message('rita'))],
  });
  await add('ann', channelId, 'bob', 'cy', 'rita', 'max');
  const unreadOf = async (who) => (await call(who, 'ListInbox', { unreadOnly: true, limit: 100 })).items.length;
  const markOf = async (who) =>
    Number(
      (await call(who, 'ListUnread', { joinedOnly: true })).rows.find((row) => row.channelId === channelId)
        .readSequence,
    );
  assert.deepEqual(await Promise.all(['bob', 'cy', 'rita'].map(unreadOf)), [2, 1, 40]);
  assert.deepEqual(await Promise.all(['bob', 'cy', 'max'].map(markOf)), [1, 2, 44]);
});

test('a public channel whose id looks private is hidden from those without a permission on it', async () => {
  const [channelId, absent] = ['a', 'b'].map((digit) => `pv${digit.repeat(32)}`);
  await create(channelId);
  await add('ann', channelId, 'bob');
  for (const node of team.cluster.nodes) {
    await team.grpc(node, users.ann, 'ListChannelMembers', { channelId }); // the node knows it now
    for (const method of ['AddChannelMembers', 'RemoveChannelMember']) {
      const outcomes = await Promise.all(
        [channelId, absent].map((id) =>
          outcomeOf(
            team.grpc(node, users.otto, method, { channelId: id, userIds: ['cy'], userId: 'bob' }, { isSteady: true }),
          ),
        ),
      );
      assert.deepEqual(outcomes, Array(2).fill('NOT_FOUND CHANNEL_NOT_FOUND'), method);
    }
  }
  assert.deepEqual(await members(channelId), ['ann', 'bob']);
});

test('adding needs only send, and removing only manage', async () => {
  for (const channelId of ['unread', `pv${'c'.repeat(32)}`]) {
    await create(channelId);
    await members(channelId); // the node knows it now
    await add('sam', channelId, 'bob', 'cy');
    assert.equal(await remove('sam', channelId, 'bob'), 'OK');
    assert.deepEqual(await members(channelId), ['ann', 'cy']);
  }
});

test('the tool list_members pages through them', async () => {
  const channelId = await create('agents');
  await add('ann', channelId, 'bob', 'cy');
  const list = (who, more) => callTool(team.follower, users[who], 'list_members', { channelId, limit: 2, ...more });
  const pages = [await list('rita'), await list('rita', { afterUserId: 'bob' })];
  assert.deepEqual(
    pages.map(({ people, hasMore }) => [people.map(({ userId }) => userId), Boolean(hasMore)]),
    [
      [['ann', 'bob'], true],
      [['cy'], false],
    ],
  );
  assert.equal(await outcomeOf(list('otto')), 'NOT_FOUND CHANNEL_NOT_FOUND');
});

test('nobody is added if one of them could not read the channel, and the count agrees with the list', async () => {
  const channelId = await create('refusing');
  await add('ann', channelId, 'gone');
  await team.call(team.root, 'SetDisabled', { userId: 'gone', isDisabled: true });
  await assert.rejects(add('ann', channelId, 'bob', 'otto'), /FAILED_PRECONDITION CANNOT_READ: .*otto has no role/);
  await assert.rejects(add('ann', channelId, 'bob', 'gone'), /FAILED_PRECONDITION CANNOT_READ: .*gone is disabled/);
  await assert.rejects(add('ann', channelId, 'bob', 'nobody'), /USER_NOT_FOUND: .*"nobody"/);
  assert.equal(await outcomeOf(add('rita', channelId, 'bob')), FORBIDDEN);
  assert.equal(await outcomeOf(add('ann', 'missing', 'bob')), 'NOT_FOUND CHANNEL_NOT_FOUND');
  const { channel } = await call('ann', 'ArchiveChannel', { channelId, isArchived: true });
  assert.equal(await outcomeOf(add('ann', channelId, 'bob')), 'FAILED_PRECONDITION CHANNEL_ARCHIVED');
  assert.deepEqual([await members(channelId), channel.joinedCount], [['ann', 'gone'], 2]);
});

test('people remove themselves, and managers remove others', async () => {
  const channelId = await create('removing');
  await add('ann', channelId, 'bob', 'cy', 'rita', 'root');
  assert.deepEqual(
    [await remove('bob', channelId, 'cy'), await remove('cy', channelId, 'bob')],
    [FORBIDDEN, FORBIDDEN],
  );
  assert.deepEqual([await remove('rita', channelId), await remove('ann', channelId, 'cy')], ['OK', 'OK']);
  await call('max', 'SetChannelDefault', { channelId, isDefault: true });
  assert.deepEqual([await remove('ann', channelId, 'bob'), await remove('max', channelId, 'bob')], [FORBIDDEN, 'OK']);
  assert.deepEqual(await members(channelId), ['ann', 'root']);
  await call('cy', 'JoinChannel', { channelId });
  assert.deepEqual(await members(channelId), ['ann', 'cy', 'root']);
});

test('a creator cannot undo what a holder of manage has archived', async () => {
  const channelId = await create('archived');
  await add('ann', channelId, 'bob');
  const outcomes = [];
  for (const [who, isArchived] of [
    ['max', true],
    ['ann', true],
    ['ann', false],
    ['max', false],
    ['ann', true],
    ['ann', false],
  ]) {
    outcomes.push(await outcomeOf(call(who, 'ArchiveChannel', { channelId, isArchived })));
  }
  assert.deepEqual(outcomes, ['OK', 'OK', FORBIDDEN, 'OK', 'OK', 'OK']);
});

test('INVITE and KICK change the members', async (t) => {
  const channelId = await create('irc');
  const client = new IrcClient(team.follower.irc);
  t.after(() => client.close());
  await client.register('ann', { pass: tokenOf('ann') });
  await client.sync();
  for (const [line, response] of [
    ['INVITE bob #irc', / 341 ann bob #irc/],
    ['INVITE bob #irc', / 443 /],
    ['INVITE otto #irc', /otto has no role/],
    ['INVITE cy #irc', / 341 ann cy #irc/],
    ['KICK #irc bob', /NOTICE ann :bob is no longer a member of #irc/],
    ['KICK #irc bob', / 441 /],
  ]) {
    client.send(line);
    await client.seen(response);
  }
  assert.deepEqual(await members(channelId), ['ann', 'cy']);
});

test('raftogramctl lists, adds and removes them', async () => {
  const channelId = await create('ctl');
  const flags = [
    '-addr',
    team.follower.grpc,
    '-timeout',
    '30s',
    '-token-file',
    saveSecret(team.cluster.dir, 'ann.token', tokenOf('ann')),
  ];
  const run = async (...args) => (await ctl([...flags, 'channel', ...args])).stdout;
  assert.equal(await run('add', channelId, 'ann,bob,cy'), 'ctl has the new members; already in it: ann\n');
  assert.equal(await run('remove', channelId, 'bob'), 'bob is no longer a member of ctl\n');
  assert.match(await run('members', channelId), /^USER.*\nann +member +1\ncy +member +1\n$/);
});

test('mentions in a forbidden channel cost one ListInbox a limited amount of work, and hide no item', async () => {
  const mention = (channelId) => ({ channelId, mentioned: { userIds: ['otto'] } });
  for (const channelId of ['elsewhere', 'forbidden']) await create(channelId);
  await call('ann', 'SendMessage', mention('elsewhere'));
  for (let i = 0; i < 20; i++)
    await team.call(team.root, 'SendMessages', { messages: Array(1000).fill(mention('forbidden')) });
  await call('ann', 'SendMessage', mention('elsewhere'));
  const sequencesOf = ({ items }) => items.map(({ message }) => Number(message.sequence));
  const first = await call('otto', 'ListInbox', {});
  assert.deepEqual(sequencesOf(first), [2]);
  assert.match(first.nextPageToken, /^\w{16}f{32}$/, 'the token names no channel and no message');
  const second = await call('otto', 'ListInbox', { pageToken: first.nextPageToken });
  assert.deepEqual([sequencesOf(second), second.nextPageToken], [[1], '']);
  assert.deepEqual(sequencesOf(await call('otto', 'ListInbox', { unreadOnly: true })), [2, 1]);

  // Without the newest item the first page is empty, which a model would take for the end.
  await call('ann', 'SendMessage', { channelId: 'elsewhere', kind: 'DELETE', targetSequence: 2 });
  assert.deepEqual(sequencesOf(await call('otto', 'ListInbox', {})), []);
  assert.deepEqual(
    (await callTool(team.follower, users.otto, 'list_inbox', {})).messages.map(({ sequence }) => sequence),
    [1],
  );
});

test('a connected IRC client is invited to a channel to which its user is added, each time once', async (t) => {
  await team.join('ivy', ['maker']);
  const [before, added, last] = await Promise.all(['irc-before', 'irc-added', 'irc-last'].map(create));
  await add('ann', before, 'ivy');
  const client = new IrcClient(team.follower.irc);
  t.after(() => client.close());
  await client.register('ivy', { pass: tokenOf('ivy') });
  await client.seen(/JOIN #irc-before/);
  await client.ask('PART #irc-before', 'JOIN #irc-own', 'PART #irc-own');
  await add('ann', added, 'ivy');
  await client.seen(/INVITE ivy #irc-added/);
  for (const channelId of [before, added]) await call('ann', 'SendMessage', { channelId, payload: base64('news') });
  await add('ann', last, 'ivy');
  await client.seen(/INVITE ivy #irc-last/);
  assert.deepEqual(
    client.of('INVITE').map(({ params }) => params[1]),
    ['#irc-added', '#irc-last'],
  );
});

test('a member adds one person to at most 50 channels of their own that the person has not opened', async () => {
  const FULL = 'RESOURCE_EXHAUSTED TOO_MANY_ADDITIONS';
  await team.join('vic', ['member']);
  await team.join('lee', ['maker', 'keeper']);
  const ids = await Promise.all(
    Array.from({ length: 55 }, (_, i) => `flood-${i}`).map(
      async (channelId) => (await call('bob', 'CreateChannel', { channelId })).channelId,
    ),
  );
  const tryAdding = (who, i, ...more) => outcomeOf(add(who, ids[i], ...more, 'vic'));
  await Promise.all(ids.slice(0, 50).map((id) => add('bob', id, 'vic')));
  assert.equal(await tryAdding('bob', 50, 'rita'), FULL);
  assert.deepEqual(await members(ids[50]), ['bob']);
  assert.deepEqual(
    [await tryAdding('bob', 0), await tryAdding('cy', 50)],
    ['OK', 'OK'],
    'a repeated call, and another member',
  );

  const { sequence } = await call('ann', 'SendMessage', { channelId: ids[7], payload: base64('welcome') });
  assert.equal(await tryAdding('bob', 51), FULL);
  await call('vic', 'MarkRead', { channelId: ids[7], sequence });
  await call('vic', 'LeaveChannel', { channelId: ids[8] });
  assert.deepEqual(
    [await tryAdding('bob', 51), await tryAdding('bob', 52), await tryAdding('bob', 53)],
    ['OK', 'OK', FULL],
  );
  await Promise.all(ids.map((id) => add('cy', id, 'rita'))); // the channels of others do not count
  for (const channelId of ids.map((id) => `lee-${id}`)) {
    // nor do those of a holder of manage
    await call('lee', 'CreateChannel', { channelId });
    await add('lee', channelId, 'rita');
  }
});

test('private channels count toward those 50, whether the person is added at creation, later, or by making one private', async () => {
  const FULL = 'RESOURCE_EXHAUSTED TOO_MANY_ADDITIONS';
  for (const [who, role] of Object.entries({ hal: 'host', wes: 'warden', una: 'member' })) await team.join(who, [role]);
  const open = async (who, ...memberIds) =>
    (await call(who, 'CreatePrivateChannel', { name: 'room', memberIds })).channel.channelId;
  const [later, spare] = [await open('hal', 'wes'), await open('hal')];
  await call('hal', 'CreateChannel', { channelId: 'hals' });
  await add('hal', 'hals', 'una');
  const ids = await Promise.all(Array.from({ length: 49 }, () => open('hal', 'una')));
  await call('hal', 'CreateChannel', { channelId: 'hals-next' });
  const makePrivate = (channelId) => outcomeOf(call('hal', 'MakeChannelPrivate', { channelId, memberIds: ['una'] }));
  assert.deepEqual(
    [
      await outcomeOf(open('hal', 'cy', 'una')),
      await outcomeOf(add('hal', later, 'una')),
      await makePrivate('hals-next'),
    ],
    [FULL, FULL, FULL],
  );
  assert.equal(await makePrivate('hals'), 'OK', 'she is a member already');
  await call('hal', 'OpenDirect', { userIds: ['una'] });
  await open('hal', 'cy');
  await add('wes', later, 'una');

  const { sequence } = await call('hal', 'SendMessage', { channelId: ids[0], payload: base64('welcome') });
  await call('una', 'MarkRead', { channelId: ids[0], sequence });
  await call('una', 'RemoveChannelMember', { channelId: ids[1] });
  assert.deepEqual(
    [
      await outcomeOf(open('hal', 'una')),
      await outcomeOf(add('hal', spare, 'una')),
      await outcomeOf(open('hal', 'una')),
    ],
    ['OK', 'OK', FULL],
  );
});

test('those 50 bind the subject of a JWT, unless it holds manage or access of conversations', async () => {
  await team.join('pia', ['member']);
  const ofJwt = (...roles) => bearer(team.issuer.token('backend', roles));
  const attempt = async (channelId, ...roles) => {
    users.backend = ofJwt(...roles);
    const { channel } = await call('backend', 'CreatePrivateChannel', {});
    for (const id of [channelId, `${channelId}-moved`]) await call('backend', 'CreateChannel', { channelId: id });
    const calls = [
      call('backend', 'CreatePrivateChannel', { memberIds: ['pia'] }),
      add('backend', channel.channelId, 'pia'),
      add('backend', channelId, 'pia'),
      call('backend', 'MakeChannelPrivate', { channelId: `${channelId}-moved`, memberIds: ['pia'] }),
      call('backend', 'OpenDirect', { userIds: ['pia', roles.includes('auditor') ? 'cy' : 'max'] }),
    ];
    return Promise.all(calls.map(outcomeOf));
  };
  users.backend = ofJwt('host');
  await Promise.all(Array.from({ length: 50 }, () => call('backend', 'CreatePrivateChannel', { memberIds: ['pia'] })));
  assert.deepEqual(await attempt('jwt-bound', 'host'), Array(5).fill('RESOURCE_EXHAUSTED TOO_MANY_ADDITIONS'));
  assert.deepEqual(await attempt('jwt-manage', 'host', 'warden'), Array(5).fill('OK'));
  assert.deepEqual(await attempt('jwt-access', 'auditor'), Array(5).fill('OK'));
});

test('group chats count toward those 50 until they are read or hidden, except for bots', async () => {
  const FULL = 'RESOURCE_EXHAUSTED TOO_MANY_ADDITIONS';
  for (const who of ['zoe', 'tim']) await team.join(who, ['host']);
  const bots = Array.from({ length: 6 }, (_, i) => `extra${i}`);
  await Promise.all(
    [...bots, 'helper'].map((userId) => team.call(team.root, 'CreateBot', { userId, roles: ['host'] })),
  );
  /** @type {(who: string, other: string, bits: number) => Promise<string>} */
  const open = async (who, other, bits) =>
    (await call(who, 'OpenDirect', { userIds: [other, ...bots.filter((_, i) => (bits >> i) & 1)] })).channel.channelId;
  /** @type {(who: string, other: string, length: number) => Promise<string[]>} */
  const openMany = (who, other, length) => Promise.all(Array.from({ length }, (_, i) => open(who, other, i + 1)));
  const ids = await openMany('zoe', 'tim', 50);
  assert.equal(await outcomeOf(open('zoe', 'tim', 51)), FULL);
  assert.equal(await outcomeOf(call('zoe', 'CreatePrivateChannel', { memberIds: ['tim'] })), FULL);
  assert.equal(await open('zoe', 'tim', 1), ids[0]);
  await Promise.all([open('zoe', 'tim', 0), open('tim', 'zoe', 60), open('zoe', 'cy', 1)]);

  const { sequence } = await call('zoe', 'SendMessage', { channelId: ids[0], payload: base64('welcome') });
  await call('zoe', 'SetChannelSettings', { channelId: ids[2], isHidden: true });
  assert.equal(await outcomeOf(open('zoe', 'tim', 51)), FULL);
  await call('tim', 'MarkRead', { channelId: ids[0], sequence });
  await call('tim', 'SetChannelSettings', { channelId: ids[1], isHidden: true });
  await Promise.all([open('zoe', 'tim', 51), open('zoe', 'tim', 52)]);
  assert.equal(await outcomeOf(open('zoe', 'tim', 53)), FULL);

  users.helper = {
    authorization: `Bearer ${(await team.call(team.root, 'CreateToken', { userId: 'helper', name: 'x' })).token}`,
  };
  await Promise.all([openMany('zoe', 'helper', 51), openMany('helper', 'tim', 51)]);
  assert.equal(await outcomeOf(call('zoe', 'CreateBot', { userId: 'own' })), FORBIDDEN);

  users.jwt = { authorization: `Bearer ${team.issuer.token('no-account', ['host'])}` };
  await openMany('jwt', 'tim', 50);
  assert.equal(await outcomeOf(open('jwt', 'tim', 51)), FULL);
});
