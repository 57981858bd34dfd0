// The methods of raftogram.v1.Import, called on a follower, and what their messages do not trigger.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { download, grpcUpload } from '../lib/files.mjs';
import { HookReceiver } from '../lib/hook_receiver.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { PushService } from '../lib/push_service.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const ROLES = `    person: {channels: {"*": [read, send, create, manage, moderate]}, conversations: [create]}
    importer: {cluster: [users]}
`;
const THEN = Date.UTC(2019, 4, 6);

let importer;
let ann;
let bob;

const run = (method, request) => team.grpc(team.follower, importer, method, request);
const line = (sourceKey, offset, more = {}) => ({
  sourceKey,
  authorId: 'ann',
  timestampUnixMs: THEN + offset,
  payload: Buffer.from(sourceKey),
  ...more,
});
const open = async (name, more = {}) =>
  (
    await run('ImportChannel', {
      sourceKey: name,
      channelId: name,
      memberIds: ['ann', 'bob'],
      oldestUnixMs: THEN,
      ...more,
    })
  ).channelId;
const bring = async (channelId, ...messages) => (await run('ImportMessages', { channelId, messages })).results;
const outcomes = (results) => results.map(({ outcome }) => outcome);
const history = async (channelId) => (await call(bob, 'ReadHistory', { channelId })).messages;
const send = (channelId, text, more = {}) =>
  call(ann, 'SendMessage', { channelId, payload: Buffer.from(text), ...more });
const channelOf = async (prefix) => (await call(bob, 'ListChannels', { prefix })).channels[0];
const userOf = async (userId) => (await call(team.root, 'GetUsers', { userIds: [userId] })).users[0];
const uploadTo = async (channelId, text, caller = importer) =>
  (
    await grpcUpload(
      team.client(team.follower),
      { channelId, name: 'f.txt', isImport: true },
      Buffer.from(text),
      caller,
    )
  ).fileId;

const [receiver, pushService] = await Promise.all([HookReceiver.start(), PushService.start()]);
after(() => {
  receiver.close();
  pushService.close();
});
const { team, call } = sharedTeam(
  {
    auth: ROLES,
    extra: (node) => `files: {quota: 64KiB}\nsearch: {enabled: true}\naudit: {file: ${node.dataDir}.audit}
limits: {max_payload_bytes: 1024}\nwebhooks: {allowed_hosts: ["${receiver.host}"]}
push: ${JSON.stringify(pushService.settings({ delay: '100ms' }))}`,
  },
  async () => {
    importer = await team.join('mover', ['importer']);
    ann = await team.join('ann', ['person']);
    bob = await team.join('bob', ['person']);
  },
);

test('a person gets an account without a password, which an invite claims', async () => {
  const request = {
    sourceKey: 'u1',
    userId: 'ann',
    displayName: 'Ann Other',
    email: 'ann@example.com',
    roles: ['member'],
  };
  assert.deepEqual(await run('ImportUser', { ...request, dryRun: true }), {
    userId: 'ann2',
    created: true,
    isErased: false,
  });
  assert.equal(await userOf('ann2'), undefined);
  assert.deepEqual(await run('ImportUser', request), { userId: 'ann2', created: true, isErased: false });
  assert.equal((await run('ImportUser', request)).created, false);
  const { displayName, email, roles, isUnclaimed } = await userOf('ann2');
  assert.deepEqual([displayName, email, roles, isUnclaimed], ['Ann Other', 'ann@example.com', ['member'], true]);
  await call({}, 'Register', { code: await team.invite({ userId: 'ann2' }), password: PASSWORD });
  assert.equal((await userOf('ann2')).isUnclaimed, undefined);

  assert.equal(
    (await run('ImportUser', { sourceKey: 'u2', userId: 'ops', isBot: true, isDisabled: true })).userId,
    'ops2',
  );
  const bot = await userOf('ops2');
  assert.deepEqual([bot.isBot, bot.isDisabled, bot.isUnclaimed], [true, true, undefined]);
  for (const dryRun of [true, false]) {
    assert.equal(
      await outcomeOf(run('ImportUser', { sourceKey: 'u3', userId: 'nobody', useExisting: true, dryRun })),
      'NOT_FOUND USER_NOT_FOUND',
    );
    assert.equal(
      await outcomeOf(run('ImportUser', { sourceKey: 'u3', userId: 'x', roles: ['none'], dryRun })),
      'INVALID_ARGUMENT INVALID_FIELD',
    );
  }
});

test('history keeps its times and threads, and is news to nobody', async () => {
  const device = pushService.subscribe();
  await call(bob, 'RegisterPush', device.subscription);
  const channelId = await open('quiet', { topic: 'old days' });
  const direct = await open('dm', { kind: 'DIRECT' });
  await call(bob, 'SetChannelSettings', { channelId, notify: 'ALL' });
  await call(ann, 'CreateOutgoingHook', { channelId, name: 'out', url: `${receiver.origin}/quiet` });
  const mentioned = { userIds: ['bob', 'unknown'], isEveryone: true };
  await bring(direct, line('psst', 0));
  await bring(
    channelId,
    line('root', 0, { authorId: 'bob', isPinned: true, reactions: [{ authorId: 'ann', emoji: '👍' }] }),
    line('reply', 1, { parentKey: 'root', mentioned }),
    line('zebra', 2, { parentKey: 'reply', alsoInChannel: true, mentioned }),
  );

  const stored = await history(channelId);
  assert.deepEqual(
    stored.map((m) => [
      `${m.payload}`,
      m.timestampUnixMs - THEN,
      m.threadSequence,
      m.isThreadOnly,
      m.isImported,
      m.clientMessageId,
    ]),
    [
      ['root', 0, undefined, undefined, true, ''],
      ['👍', 0, undefined, undefined, true, ''],
      ['reply', 1, '1', true, true, ''],
      ['zebra', 2, '1', undefined, true, ''],
    ],
  );
  assert.deepEqual(stored[2].mentioned, { userIds: ['bob'], isEveryone: true, isHere: false, groupIds: [] });
  assert.equal((await team.ws(team.follower, bob, 'ReadHistory', { channelId })).messages[0].isImported, true);
  assert.equal((await call(bob, 'ListPins', { channelId })).pins[0].text, 'root');
  const [thread] = (await call(bob, 'GetThreads', { channelId, rootSequences: [1] })).threads;
  assert.deepEqual([thread.replyCount, thread.unread, thread.isFollowed], ['2', '0', true]);
  const { rows } = await call(bob, 'ListUnread', { joinedOnly: true });
  assert.deepEqual(
    rows.map((row) => [row.channelId, row.readSequence, row.unread]),
    [
      [direct, '0', '0'],
      [channelId, '0', '0'],
    ],
  );
  await send(channelId, 'zebra @bob', { kind: 'EDIT', targetSequence: 4 });
  assert.deepEqual((await call(bob, 'ListInbox')).items, []);
  await until(
    'search to find it',
    async () => (await call(bob, 'SearchMessages', { query: 'zebra' })).hits[0]?.message.isImported,
  );

  await send(channelId, 'today', { targetSequence: 1, inThread: true });
  assert.deepEqual(
    (await call(bob, 'ListInbox')).items.map(({ text }) => text),
    ['today'],
  );
  assert.deepEqual(
    (await receiver.received('/quiet', 2)).map(({ json }) => json.message.sequence),
    ['5', '6'],
  );
  await until('the push', () => device.pushes.some(({ json }) => json.sequence === '6'));
  assert.equal(device.pushes.length, 1);
  await until('the audit line', () =>
    /"ImportMessages".*"quiet"/.test(readFileSync(`${team.follower.dataDir}.audit`, 'utf8')),
  );
});

test('a bad message has its own outcome, and only a bad batch fails', async () => {
  const channelId = await open('bad');
  const results = await bring(
    channelId,
    line('', 0),
    line('no author', 0, { authorId: '' }),
    line('no time', -THEN),
    line('large', 0, { payload: Buffer.alloc(1025) }),
    line('file', 0, { fileIds: ['0'.repeat(32)] }),
    line('id', 0, { fileIds: ['x'] }),
    line('good', 5, {
      authorId: 'Deploy Bot',
      parentKey: 'large',
      reactions: [{ authorId: 'ann', emoji: 'x'.repeat(65) }],
    }),
    line('good', 6),
  );
  assert.deepEqual(outcomes(results), [
    'INVALID',
    'INVALID',
    'INVALID',
    'TOO_LARGE',
    'FILE_NOT_FOUND',
    'INVALID',
    'STORED',
    'EXISTS',
  ]);
  assert.deepEqual(results[6], {
    outcome: 'STORED',
    isOrphan: true,
    isLate: false,
    refusedReactionCount: 1,
    isPinRefused: false,
  });
  assert.deepEqual((await run('FindImported', { channelId, sourceKeys: ['large', 'good'] })).exists, [false, true]);
  const many = (count, item) => Array.from({ length: count }, () => item);
  for (const messages of [
    [],
    many(251, line('m', 0)),
    [line('m', 0, { reactions: many(501, {}) })],
    [line('m', 0, { payload: Buffer.alloc(1 << 20) })],
  ]) {
    assert.equal(await outcomeOf(bring(channelId, ...messages)), 'INVALID_ARGUMENT INVALID_FIELD');
  }
  assert.deepEqual(
    (await history(channelId)).map(({ authorId }) => authorId),
    ['Deploy Bot'],
  );
});

test('a channel is refused before anything is written, and a dry run says so', async () => {
  await call(ann, 'CreateChannel', { channelId: 'busy' });
  await send('busy', 'today');
  await call(ann, 'CreateChannel', { channelId: 'brief', retention: { maxAgeMs: 86400000 } });
  for (const dryRun of [true, false]) {
    assert.equal(await outcomeOf(open('busy', { topic: 't', dryRun })), 'FAILED_PRECONDITION NEWER_MESSAGES');
    assert.equal(await outcomeOf(open('brief', { dryRun })), 'FAILED_PRECONDITION RETENTION_TOO_SHORT');
  }
  const { topic, joinedCount } = await channelOf('busy');
  assert.deepEqual([topic, joinedCount], ['', 1]);
  const planned = await run('ImportChannel', { sourceKey: 'busy', channelId: 'renamed', dryRun: true });
  assert.deepEqual([planned.created, planned.maxPayloadBytes, await channelOf('renamed')], [true, 1024, undefined]);
});

test('a later run undoes nothing that people have changed', async () => {
  const request = { topic: 'old', isArchived: true };
  const channelId = await open('kept', request);
  assert.deepEqual(outcomes(await bring(channelId, line('m', 0))), ['STORED']);
  assert.equal((await channelOf('kept')).isArchived, true);
  assert.equal(await outcomeOf(send(channelId, 'no')), 'FAILED_PRECONDITION CHANNEL_ARCHIVED');
  await call(ann, 'ArchiveChannel', { channelId, isArchived: false });
  await call(ann, 'SetTopic', { channelId, topic: '' });
  await call(bob, 'LeaveChannel', { channelId });
  await open('kept', { ...request, memberIds: ['ann', 'bob', 'root'] });
  const { topic, isArchived, joinedCount } = await channelOf('kept');
  assert.deepEqual([topic, isArchived, joinedCount], ['', false, 2]);
});

test('the importer reaches no private channel of others, and reads none of its own', async () => {
  const { channelId } = (await call(ann, 'CreatePrivateChannel', {})).channel;
  const own = await open('secret', { kind: 'PRIVATE' });
  for (const refused of [
    () => bring(channelId, line('m', 0)),
    () => run('FindImported', { channelId, sourceKeys: ['m'] }),
    () => uploadTo(channelId, 'x'),
    () => run('ReadHistory', { channelId: own }),
  ]) {
    assert.equal(await outcomeOf(refused()), 'NOT_FOUND CHANNEL_NOT_FOUND');
  }
  assert.equal(await outcomeOf(open('taken', { channelId })), 'INVALID_ARGUMENT INVALID_FIELD');
  await bring(own, line('confidential', 0));
  assert.equal(
    (await run('ImportChannel', { sourceKey: 'secret', kind: 'PRIVATE', memberIds: ['mover'] })).refusedMemberCount,
    1,
  );
  assert.equal(await outcomeOf(run('ReadHistory', { channelId: own })), 'NOT_FOUND CHANNEL_NOT_FOUND');
  await send(own, 'between us');
  assert.equal(
    (await run('ImportChannel', { sourceKey: 'secret', kind: 'PRIVATE', memberIds: ['mover', 'root'] }))
      .refusedMemberCount,
    2,
  );
});

test("files become their author's, within the quota, and an erasure takes them for good", async () => {
  await run('ImportUser', { sourceKey: 'eve', userId: 'eve', isDisabled: true });
  const channelId = await open('files', { kind: 'PRIVATE', memberIds: ['eve', 'bob'], isArchived: true });
  assert.equal(await outcomeOf(uploadTo(channelId, 'x', bob)), 'PERMISSION_DENIED FORBIDDEN');
  assert.equal(await outcomeOf(uploadTo(channelId, 'x'.repeat(65 << 10))), 'RESOURCE_EXHAUSTED FILE_QUOTA');
  const [fileId, spare] = await Promise.all(Array.from({ length: 22 }, () => uploadTo(channelId, 'minutes')));
  const withFile = (id) => line('m', 0, { authorId: 'eve', fileIds: [id] });
  assert.deepEqual(
    outcomes(await bring(channelId, withFile(fileId), withFile(spare), line('n', 1, { fileIds: [spare] }))),
    ['STORED', 'EXISTS', 'FILE_NOT_FOUND'],
  );
  assert.equal(`${(await download(team.follower, fileId, bob)).bytes}`, 'minutes');
  assert.equal((await download(team.follower, fileId, importer)).status, 404);
  assert.equal((await call(team.root, 'ListFileUsage')).users.find(({ userId }) => userId === 'eve').bytes, '7');

  await call(team.root, 'EraseUser', { userId: 'eve', eraseMessages: true });
  await until('the erasure', async () => !(await userOf('eve')).isErasing);
  assert.equal((await download(team.follower, fileId, bob)).status, 404);
  assert.deepEqual(await run('ImportUser', { sourceKey: 'eve', userId: 'eve', displayName: 'Eve' }), {
    userId: 'eve',
    created: false,
    isErased: true,
  });
  assert.deepEqual(
    outcomes(await bring(channelId, line('m', 0, { authorId: 'eve' }), line('later', 1, { authorId: 'eve' }))),
    ['EXISTS', 'AUTHOR_ERASED'],
  );
});

test('the nodes agree, and know what they have after a compaction and a restart', async () => {
  await call(team.root, 'Compact');
  await team.cluster.stopNode(team.follower.index);
  team.cluster.startNode(team.follower.index);
  await team.cluster.ready(team.follower);
  const { exists } = await team.connect(team.follower, importer, 'FindImported', {
    channelId: 'quiet',
    sourceKeys: ['root', 'none'],
  });
  assert.deepEqual(exists, [true, false]);
  assert.equal((await call(team.root, 'Verify')).isConsistent, true);
});
