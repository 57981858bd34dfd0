// MakeChannelPrivate with guests, policies, the trash, imports, erasure, large channels and raftogramctl, on one node.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { Team, bearer, outcomeOf } from '../lib/accounts.mjs';
import { BUILD, ROOT, runDaemon, until } from '../lib/cluster.mjs';
import { base64, openStream, textOf } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { download, upload } from '../lib/files.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const ROLES = `    keeper: {channels: {"*": [read, send, create, manage]}, conversations: [create], cluster: [users]}
    warden: {channels: {"*": [read, create, manage]}, conversations: [manage]}`;
const MOVED = 'NOT_FOUND CHANNEL_MOVED';
const ABSENT = 'NOT_FOUND CHANNEL_NOT_FOUND';

let ann, bob;

const { team } = sharedTeam(
  { size: 1, auth: ROLES, extra: 'files: {quota: 16MiB}\nsearch: {enabled: true}' },
  async () => {
    [ann, bob] = await Promise.all([team.join('ann', ['keeper']), team.join('bob')]);
  },
);

const create = (channelId) => team.call(ann, 'CreateChannel', { channelId });
const say = (who, channelId, text, more) =>
  team.call(who, 'SendMessage', { channelId, payload: base64(text), ...more });
const hide = async (channelId, memberIds = ['bob']) =>
  (await team.call(ann, 'MakeChannelPrivate', { channelId, memberIds })).channel;
const history = async (who, channelId) => (await team.call(who, 'ReadHistory', { channelId })).messages.map(textOf);
const idsOf = async (who) => (await team.call(who, 'ListChannels')).channels.map(({ channelId }) => channelId);

test('a guest keeps the channel only as a member', async (t) => {
  const [gil, gus] = await Promise.all(['gil', 'gus'].map((id) => team.join(id)));
  await Promise.all(['visited', 'joined'].map(create));
  for (const userId of ['gil', 'gus']) await team.call(ann, 'SetGuest', { userId, isGuest: true });
  await team.call(ann, 'AddChannelMembers', { channelId: 'visited', userIds: ['gil', 'gus'] });
  await team.call(ann, 'AddChannelMembers', { channelId: 'joined', userIds: ['gil'] });
  await say(gus, 'visited', 'before');
  const open = (method, request) =>
    Promise.all([gil, gus].map((who) => openStream(team, 'grpc', team.node, who, method, request)));
  const [subscriptions, watchers] = await Promise.all([
    open('Subscribe', { channelId: 'visited' }),
    open('WatchChannels', {}),
  ]);
  t.after(() => [...subscriptions, ...watchers].forEach((stream) => stream.close()));
  await Promise.all(subscriptions.map((stream) => stream.until('a message', () => stream.messages.length > 0)));
  await Promise.all(watchers.map((stream) => stream.complete()));

  const { channelId: id } = await hide('visited', ['gil']);
  await say(gil, id, 'after');
  assert.deepEqual(await history(gil, id), ['before', 'after']);
  assert.deepEqual(
    await Promise.all([history(gil, 'visited'), history(gus, 'visited'), history(gus, id)].map(outcomeOf)),
    [MOVED, ABSENT, ABSENT],
  );
  assert.equal(await subscriptions[0].ended(), MOVED);
  assert.doesNotMatch(await subscriptions[1].ended(), /MOVED/);
  const gone = await Promise.all(
    watchers.map((stream) => stream.until('the end', () => stream.changes.find(({ isGone }) => isGone))),
  );
  assert.deepEqual(
    gone.map(({ movedTo }) => movedTo),
    [id, undefined],
  );
  await watchers[0].until('the new channel', () => watchers[0].list.get(id));
  assert.deepEqual(await idsOf(gus), []);

  const joined = await hide('joined', []);
  assert.deepEqual((await idsOf(gil)).sort(), [id, joined.channelId].sort());
  await team.call(gil, 'RemoveChannelMember', { channelId: id, userId: 'gil' });
  assert.deepEqual(await Promise.all([history(gil, 'visited'), history(gil, id)].map(outcomeOf)), [ABSENT, ABSENT]);
});

test('the policy, the retention and the archived state carry over', async () => {
  await create('news');
  await team.call(ann, 'UpdateChannel', { channelId: 'news', retention: { maxMessages: 7 } });
  await team.call(ann, 'SetChannelPolicy', {
    channelId: 'news',
    policy: { posting: 'RESTRICTED', posterIds: ['root'] },
  });
  await team.call(ann, 'ArchiveChannel', { channelId: 'news', isArchived: true });
  const { channelId, policy, retention, isArchived } = await hide('news', ['bob', 'root']);
  assert.deepEqual(
    [policy.posting, policy.posterIds, retention.maxMessages, isArchived],
    ['RESTRICTED', ['root'], '7', true],
  );
  await team.call(ann, 'ArchiveChannel', { channelId, isArchived: false });
  assert.deepEqual(await Promise.all([ann, team.root, bob].map((who) => outcomeOf(say(who, channelId, 'x')))), [
    'OK',
    'OK',
    'PERMISSION_DENIED CHANNEL_RESTRICTED',
  ]);
});

test('the trash hides both ids, and a restore brings back the messages, files and inbox items from before the move', async () => {
  await create('tidied');
  const { fileId } = await upload(team.node, 'tidied', 'contents', { headers: ann });
  await say(ann, 'tidied', '@bob look', { fileIds: [fileId] });
  await team.call(ann, 'TrashChannel', { channelId: 'tidied' });
  assert.equal(await outcomeOf(hide('tidied')), ABSENT);
  await team.call(ann, 'RestoreChannel', { channelId: 'tidied' });
  const { channelId } = await hide('tidied');
  const look = async () => [
    await outcomeOf(history(bob, 'tidied')),
    (await download(team.node, fileId, bob)).status,
    (await team.call(bob, 'ListInbox')).items.filter((item) => item.channelId === channelId).length,
  ];

  await team.call(ann, 'TrashChannel', { channelId });
  assert.deepEqual(await look(), [ABSENT, 404, 0]);
  await team.call(ann, 'RestoreChannel', { channelId });
  assert.deepEqual(await look(), [MOVED, 200, 1]);
  assert.deepEqual(await history(bob, channelId), ['@bob look']);
});

test('an import is told that its channel was made private, and writes to neither id', async () => {
  const request = { sourceKey: 'slack:C1', channelId: 'imported' };
  await team.call(ann, 'ImportChannel', request);
  const { channelId: id } = await hide('imported');
  for (const more of [{}, { dryRun: true }, { sourceKey: 'slack:C2' }, { channelId: 'renamed' }]) {
    const response = await team.call(ann, 'ImportChannel', { ...request, ...more });
    assert.deepEqual([response.isMadePrivate, response.created, response.channelId], [true, false, '']);
  }
  const messages = [{ sourceKey: 'm', authorId: 'bob', timestampUnixMs: 1000, payload: base64('old') }];
  for (const channelId of ['imported', id])
    await assert.rejects(team.call(ann, 'ImportMessages', { channelId, messages }));
  assert.deepEqual(await history(bob, id), []);

  await team.call(ann, 'DeleteChannel', { channelId: id });
  for (const method of ['CreateChannel', 'DeleteChannel']) {
    await team.call(ann, method, { channelId: 'imported' });
    for (const dryRun of [true, false])
      assert.ok((await team.call(ann, 'ImportChannel', { ...request, dryRun })).isMadePrivate, method);
  }
});

test('an erasure removes what somebody who was left out has written there', async () => {
  const eve = await team.join('eve');
  await create('erased');
  const { fileId } = await upload(team.node, 'erased', 'contents', { headers: eve });
  await say(eve, 'erased', '@bob mine', { fileIds: [fileId] });
  await say(bob, 'erased', 'kept');
  const { channelId } = await hide('erased');
  await team.call(ann, 'SetDisabled', { userId: 'eve', isDisabled: true });
  await until(
    'the end of the erasure',
    async () => !(await team.call(ann, 'EraseUser', { userId: 'eve', eraseMessages: true })).isErasing,
  );
  assert.deepEqual(
    (await history(bob, channelId)).filter((text) => text !== ''),
    ['kept'],
  );
  assert.equal((await download(team.node, fileId, bob)).status, 404);
});

test('more than 1000 others who have joined are an error, and 1000 all become members', async () => {
  const userIds = Array.from({ length: 1000 }, (_, i) => `u${i}`);
  for (let i = 0; i < userIds.length; i += 50) {
    await Promise.all(
      userIds.slice(i, i + 50).map((userId) => team.call(ann, 'CreateUser', { userId, roles: ['member'] })),
    );
  }
  await create('crowd');
  await team.call(ann, 'AddChannelMembers', { channelId: 'crowd', userIds });
  await team.call(bob, 'JoinChannel', { channelId: 'crowd' });
  assert.equal(await outcomeOf(hide('crowd', [])), 'FAILED_PRECONDITION TOO_MANY_CHANNEL_MEMBERS');
  await team.call(bob, 'LeaveChannel', { channelId: 'crowd' });
  assert.equal((await hide('crowd', [])).memberCount, 1001);
});

test('a new cluster keeps everybody who has joined, with or without an account', async (t) => {
  const fresh = await (await Team.create({ size: 1, auth: ROLES })).start();
  t.after(() => fresh.destroy());
  const [creator, keeper, program] = [
    ['cora', 'keeper'],
    ['kim', 'keeper'],
    ['program', 'member'],
  ].map(([id, role]) => bearer(fresh.issuer.token(id, [role])));
  const members = async (channelId) =>
    (await fresh.call(keeper, 'ListChannelMembers', { channelId })).members.map(({ userId }) => userId);
  await fresh.call(creator, 'CreateChannel', { channelId: 'early' });
  await fresh.call(fresh.root, 'JoinChannel', { channelId: 'early' });
  assert.deepEqual(await members('early'), ['cora', 'root']);
  await fresh.call(program, 'JoinChannel', { channelId: 'early' });
  assert.deepEqual(await members('early'), ['cora', 'program', 'root']);
  const { channel } = await fresh.call(keeper, 'MakeChannelPrivate', { channelId: 'early' });
  assert.deepEqual(await members(channel.channelId), ['cora', 'kim', 'program', 'root']);
});

test('raftogramctl prints the new id, and on a terminal says that there is no way back and asks', async () => {
  const token = saveSecret(team.cluster.dir, 'ann.token', ann.authorization.replace('Bearer ', ''));
  const command = ['-addr', team.node.grpc, '-token-file', token, 'channel', 'private'];
  const type = async (reply, ...args) =>
    JSON.parse(
      (
        await promisify(execFile)('python3', [
          join(ROOT, 'tests/integration/lib/terminal.py'),
          JSON.stringify([['(yes/no)', `${reply}\n`]]),
          join(BUILD, 'raftogramctl'),
          ...command,
          ...args,
        ])
      ).stdout,
    );
  await Promise.all(['typed', 'scripted'].map(create));
  await team.call(ann, 'CreateIncomingHook', { channelId: 'typed', name: 'alerts' });
  const { screen, code } = await type('no', 'typed', '-members', 'bob');
  assert.match(screen, /no way back[^]*except you and bob[^]*hooks end[^]*alerts[^]*still public/);
  assert.equal(code, 1);
  assert.equal((await type('yes', 'typed', '-members', '')).code, 2);
  assert.equal(await outcomeOf(history(bob, 'typed')), 'OK');
  assert.match((await type('yes', 'typed', '-members', 'bob')).screen, /^pv[0-9a-f]{32} /m);
  assert.equal(await outcomeOf(history(bob, 'typed')), MOVED);

  const { channelId, memberCount } = JSON.parse((await ctl([...command, 'scripted', '-o', 'json'])).stdout);
  assert.deepEqual([channelId.length, memberCount], [34, 1]);
});

test('a holder of manage creates a former id again once its channel is deleted, and inherits nothing', async () => {
  const channelId = 'announcements';
  const RESERVED = 'ALREADY_EXISTS CHANNEL_ID_RESERVED';
  const wes = await team.join('wes', ['warden']);
  /** @type {(method: string, request?: object) => Promise<any>} */
  const byWarden = (method, request = { channelId }) => team.call(wes, method, request);
  await create(channelId);
  const { fileId } = await upload(team.node, channelId, 'secret', { headers: ann });
  await say(ann, channelId, 'walrus @bob', { fileIds: [fileId], clientMessageId: 'once' });
  await team.call(ann, 'CreateIncomingHook', { channelId, name: 'old' });
  const { channelId: id } = await hide(channelId);
  await say(ann, id, 'private walrus');
  await team.call(ann, 'UpdateChannel', { channelId: id, name: 'Lunch' });
  assert.deepEqual(
    (await byWarden('ListChannels', { query: channelId })).channels.map((channel) => channel.channelId),
    [id],
  );
  assert.equal(await outcomeOf(byWarden('CreateChannel')), RESERVED);
  await team.call(ann, 'TrashChannel', { channelId: id });
  assert.ok((await byWarden('ListTrash', {})).channels.some(({ channel }) => channel.formerId === channelId));
  assert.equal(await outcomeOf(byWarden('CreateChannel')), RESERVED);
  await byWarden('DeleteChannel', { channelId: id });
  assert.deepEqual(
    [(await byWarden('CreateChannel')).created, (await byWarden('CreateChannel')).created],
    [true, false],
  );

  assert.equal((await say(ann, channelId, 'new walrus', { clientMessageId: 'once' })).sequence, '3');
  assert.deepEqual(await history(bob, channelId), ['new walrus']);
  assert.equal(
    await outcomeOf(byWarden('ReadHistory', { channelId, afterSequence: 1 })),
    'OUT_OF_RANGE CURSOR_TRIMMED',
  );
  assert.equal((await download(team.node, fileId, bob)).status, 404);
  assert.deepEqual((await byWarden('ListHooks')).hooks, []);
  assert.deepEqual(
    (await byWarden('ListChannelMembers')).members.map(({ userId }) => userId),
    ['wes'],
  );
  assert.doesNotMatch(JSON.stringify(await team.call(bob, 'ListInbox')), /announcements/);
  await until(
    'the new message alone',
    async () => (await team.call(bob, 'SearchMessages', { query: 'walrus' })).hits.length === 1,
  );
  assert.deepEqual(await history(bob, (await hide(channelId)).channelId), ['new walrus']);
  assert.equal(await outcomeOf(byWarden('CreateChannel')), RESERVED);
});

test('former ids, reused or not, survive a salvage and a restore', async () => {
  const { cluster } = team;
  const keeper = bearer(team.issuer.token('outsider', ['keeper']));
  for (const channelId of ['reused', 'reserved']) {
    await create(channelId);
    await say(ann, channelId, 'old @bob');
    await team.call(ann, 'DeleteChannel', { channelId: (await hide(channelId)).channelId });
  }
  await create('reused');
  await say(keeper, 'reused', 'new @bob');
  await cluster.stopNode(0);
  cluster.closeClients();
  const backup = join(cluster.dir, 'salvaged');
  assert.equal((await runDaemon(['-config', team.node.configPath, '-salvage', backup, '-skip-damaged'])).code, 0);
  await ctl(['backup', 'verify', backup]);
  rmSync(team.node.dataDir, { recursive: true });
  assert.equal((await runDaemon(['-config', team.node.configPath, '-restore', backup])).code, 0);
  cluster.startAll();
  await cluster.ready(await cluster.leader());

  assert.equal(
    await outcomeOf(team.call(team.operator, 'CreateChannel', { channelId: 'reserved' })),
    'ALREADY_EXISTS CHANNEL_ID_RESERVED',
  );
  await team.call(keeper, 'CreateChannel', { channelId: 'reserved' });
  assert.equal((await say(keeper, 'reserved', 'new @bob')).sequence, '2');
  for (const channelId of ['reused', 'reserved']) assert.deepEqual(await history(keeper, channelId), ['new @bob']);
});
