// `backup export -all`, of one backup that has something of every feature.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Team, bearer } from '../lib/accounts.mjs';
import { setClock } from '../lib/clock.mjs';
import { BUILD, ROOT, until } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { ctl } from '../lib/ctl.mjs';
import { sha256, upload } from '../lib/files.mjs';
import { PASSWORD, SETUP_CODE, saveSecret } from '../lib/logins.mjs';
import { PushService } from '../lib/push_service.mjs';
import { enableTotp } from '../lib/totp.mjs';

const PNG = 'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==';
const TEXT = 'Zoë says "hi"\n\u009b😀';
const secrets = [PASSWORD, SETUP_CODE];

let team;
let service;
let relay;
let file;
let privateId;
let directId;
let orderId;
let fileId;
let hookIds;
let plain;
let all;

before(async () => {
  service = await PushService.start();
  relay = createServer((socket) =>
    socket
      .on('error', () => {})
      .resume()
      .end('554 no service\r\n'),
  );
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  team = await Team.create({
    size: 1,
    auth: '    person: {channels: {"*": [read, send, create, manage]}, conversations: [create]}',
    extra: `files: {quota: 1MiB}\npush: ${JSON.stringify(service.settings())}\nwebhooks: {allowed_hosts: ["${service.host}"]}
http: {public_url: "https://chat.example.com/"}
mail: {url: "smtp://127.0.0.1:${relay.address().port}", from: chat@example.com}`,
  });
  setClock(team.cluster.nodes[0], 0);
  await team.start();
  const [node] = team.cluster.nodes;
  const [ann, bob] = [await team.join('ann', ['person']), await team.join('bob', ['person'])];
  const [writer, lurker] = ['writer', 'lurker'].map((id) => bearer(team.issuer.token(id, ['person'])));
  await team.call(ann, 'SetProfile', { displayName: 'Zoë "Ann" Lee' });
  await team.call(ann, 'SetStatus', { text: 'away 🌴' });
  await team.call(ann, 'SetAvatar', { image: Buffer.from(PNG, 'base64') });
  await team.call(bob, 'SetPreference', { key: 'draft', value: TEXT });
  await team.call(bob, 'ScheduleMessage', {
    message: { metadata: { order: '1' }, channelId: 'a', payload: Buffer.from('later') },
    sendUnixMs: Date.now() + 3600000,
    repeat: { weekdays: [1], timeZone: 'UTC' },
  });
  await team.call(bob, 'SetProfile', { title: 'Engineer', pronouns: 'he/him', phone: '555 0100' });
  await team.call(bob, 'SetNotifications', { settings: { keywords: { words: ['outage'] } } });
  await team.call(bob, 'SetNotifications', {
    settings: { isMailOff: true, timeZone: 'UTC', hours: [{ weekday: 1, fromMinute: 0, toMinute: 60 }] },
  });
  await assert.rejects(
    team.grpc(node, ann, 'SetEmail', { email: 'ann@example.com', password: PASSWORD }),
    /MAIL_FAILED/,
  );
  await until('the failure', async () => (await team.call(team.root, 'GetMailStatus')).failures.length > 0);
  await team.call(team.root, 'SetOrganization', { name: 'Fernwick', logo: Buffer.from(PNG, 'base64') });
  await team.call(team.root, 'SetLinkPreviews', { isEnabled: true });
  await team.call(team.root, 'SetLinks', {
    callUrl: 'https://a.example/{id}',
    patterns: [{ prefix: 'A', url: 'https://b.example/{id}' }],
  });
  await team.call(team.root, 'SetRetentionPolicy', { directMaxAgeMs: 86400000 });
  await team.call(team.root, 'CreateChannel', { channelId: 'held' });
  await team.call(team.root, 'SetHold', { holdId: 'case', name: 'A case', channelIds: ['held'] });
  for (const name of ['ours', 'gone']) await team.call(ann, 'SetEmoji', { name, image: Buffer.from(PNG, 'base64') });
  await team.call(ann, 'DeleteEmoji', { name: 'gone' });
  await team.call(ann, 'CreateChannel', { channelId: 'old' });
  await team.call(ann, 'SetChannelPolicy', { channelId: 'old', policy: { posting: 'RESTRICTED', posterIds: ['bob'] } });
  await team.call(ann, 'TrashChannel', { channelId: 'old' });
  await team.call(team.root, 'SetGroup', { groupId: 'oncall', memberIds: ['bob'] });
  await team.call(team.root, 'SetGroupChannels', { groupId: 'oncall', channelIds: ['held'] });
  await team.call(team.root, 'ProvisionUser', { user: { userId: 'bob', title: 'Mate' }, fields: ['title'] });
  await team.call(team.root, 'CreateBot', { userId: 'ship' });
  await team.call(team.root, 'SetCommands', { botId: 'ship', commands: [{ name: 'deploy' }] });
  const publisher = {
    authorization: `Bearer ${(await team.call(team.root, 'CreateToken', { userId: 'ship', name: 'home' })).token}`,
  };
  await team.call(publisher, 'SetView', {
    operation: 'PUBLISH',
    userId: 'ann',
    content: '{"type":"home","blocks":[]}',
  });
  await team.call(await team.join('gil'), 'JoinChannel', { channelId: 'a' });
  await team.call(team.root, 'SetGuest', { userId: 'gil', isGuest: true, untilUnixMs: Date.now() + 3600_000 });

  // The records of a channel's first life must not pass for those of its second.
  await team.call(ann, 'CreateChannel', { channelId: 'c' });
  for (const text of ['1', '2', '3']) await team.call(ann, 'SendMessage', { channelId: 'c', payload: base64(text) });
  await team.call(team.root, 'MarkRead', { channelId: 'c', sequence: 3 });
  await team.call(ann, 'DeleteChannel', { channelId: 'c' });
  await team.call(ann, 'CreateChannel', { channelId: 'c' });
  await team.call(ann, 'SetTopic', { channelId: 'c', topic: 'Über alles' });
  ({ fileId } = await upload(node, 'c', 'contents', { name: 'naïve.txt', headers: ann }));
  await team.call(writer, 'SendMessage', { channelId: 'c', payload: base64('root') });
  await team.call(ann, 'SendMessage', {
    channelId: 'c',
    payload: base64('reply'),
    targetSequence: 4,
    inThread: true,
    fileIds: [fileId],
  });
  await team.call(ann, 'SetPinned', { channelId: 'c', sequence: 4, isPinned: true });
  await team.call(bob, 'JoinChannel', { channelId: 'c' });
  await team.call(bob, 'SetChannelSettings', { channelId: 'c', notify: 'ALL' });
  for (const reader of [bob, writer, lurker]) await team.call(reader, 'MarkRead', { channelId: 'c', sequence: 5 });
  await team.call(ann, 'SetChannelDefault', { channelId: 'a', isDefault: true });
  orderId = (await team.call(ann, 'CreatePrivateChannel', { metadata: { order: '1' } })).channel.channelId;
  privateId = (await team.call(ann, 'CreatePrivateChannel', { name: 'ours', memberIds: ['bob'] })).channel.channelId;
  directId = (await team.call(ann, 'OpenDirect', { userIds: ['ship'] })).channel.channelId;
  await team.call(publisher, 'SendMessage', { channelId: directId, payload: base64('so far'), isStreaming: true });
  for (const rootSequence of [0, 1])
    await team.call(publisher, 'SetAssistantThread', { channelId: directId, rootSequence, title: 'Ships' });
  const { participantId } = await team.call(ann, 'JoinCall', { channelId: directId });
  await team.call(ann, 'LeaveCall', { channelId: directId, participantId });

  secrets.push((await enableTotp((method, request) => team.call(bob, method, request))).secret);
  const { token } = await team.call(ann, 'CreateToken', { name: 'script' });
  const incoming = await team.call(ann, 'CreateIncomingHook', { channelId: 'c', name: 'in' });
  const outgoing = await team.call(ann, 'CreateOutgoingHook', {
    channelId: 'c',
    name: 'out',
    url: `${service.origin}/secret-path`,
  });
  const { subscription } = service.subscribe();
  await team.call(bob, 'RegisterPush', subscription);
  hookIds = [incoming.hookId, outgoing.hookId];
  secrets.push(
    token,
    await team.invite(),
    incoming.path.split('/').pop(),
    outgoing.secret.replace('whsec_', ''),
    'secret-path',
    ...Object.values(subscription),
    ...[ann, bob, team.root].map(({ authorization }) => authorization.replace('Bearer ', '')),
  );

  setClock(node, 61_000); // a node reports activity after a minute
  await until(
    'the report',
    async () => (await team.call(team.root, 'GetUsers', { userIds: ['ann'] })).users[0].lastActiveUnixMs,
  );

  file = join(team.cluster.dir, 'backup');
  const tokenFile = saveSecret(team.cluster.dir, 'token', team.operator.authorization.replace('Bearer ', ''));
  await ctl(['backup', 'save', file], { env: { RAFTOGRAM_ADDR: node.grpc, RAFTOGRAM_TOKEN_FILE: tokenFile } });
  plain = (await ctl(['backup', 'export', file])).stdout;
  all = (await ctl(['backup', 'export', file, '-all'])).stdout;
});
after(async () => {
  await team?.destroy();
  service?.close();
  relay?.close();
});

const linesOf = (text) =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
const typesOf = (text) => new Set(linesOf(text).map(({ type }) => type));
const find = (wanted) =>
  linesOf(all).filter((line) => Object.entries(wanted).every(([name, value]) => line[name] === value));
const usersOf = (wanted) =>
  find(wanted)
    .map(({ userId }) => userId)
    .sort();

test('-all only appends lines, of types of their own', async () => {
  assert.deepEqual([...typesOf(plain)], ['channel', 'message', 'hook']);
  assert.ok(all.startsWith(plain));
  const added = typesOf(all.slice(plain.length));
  for (const type of ['channel', 'message', 'object', 'key', 'hook']) assert.ok(!added.has(type), type);
  assert.match((await ctl(['backup', 'info', file, '-all'], { code: 2 })).stderr, /-all goes with backup export only/);
});

test('accounts and preferences have their texts as text', () => {
  assert.deepEqual(usersOf({ type: 'account' }), ['ann', 'bob', 'gil', 'root', 'ship']);
  assert.deepEqual(find({ type: 'account', userId: 'ann' }), [
    {
      type: 'account',
      userId: 'ann',
      name: 'Zoë "Ann" Lee',
      roles: ['person'],
      flags: '8',
      email: '',
      status: 'away 🌴',
      statusUntilMs: '0',
    },
  ]);
  assert.deepEqual(find({ type: 'standing', userId: 'ann' }), [{ type: 'standing', userId: 'ann', isDisabled: false }]);
  assert.deepEqual(find({ type: 'avatar' }), [{ type: 'avatar', userId: 'ann', image: PNG }]);
  assert.deepEqual(find({ type: 'preference' }), [{ type: 'preference', userId: 'bob', key: 'draft', value: TEXT }]);
  assert.deepEqual(
    find({ type: 'scheduledContent' }).map(({ userId, payload }) => [userId, atob(payload)]),
    [['bob', 'later']],
  );
  assert.ok(!all.includes('\u009b'), 'a control character reaches the terminal');
});

test('people and channels have their ids', () => {
  const channelId = 'c';
  assert.deepEqual(find({ type: 'conversation', channelId: privateId }), [
    {
      type: 'conversation',
      channelId: privateId,
      flags: '1',
      topic: '',
      memberCount: '2',
      owner: 'ann',
      people: [],
    },
  ]);
  assert.deepEqual(
    find({ type: 'conversation', channelId }).map(({ topic }) => topic),
    ['Über alles'],
  );
  assert.deepEqual(find({ type: 'member', userId: 'bob' }), [
    { type: 'member', channelId: privateId, userId: 'bob', older: 'ann', newer: null, floor: '0' },
  ]);
  assert.deepEqual(find({ type: 'channelSettings', channelId, userId: 'bob' }), [
    { type: 'channelSettings', channelId, userId: 'bob', state: '1', notify: '1', hiddenUntil: '0' },
  ]);
  assert.deepEqual(find({ type: 'follower', userId: 'writer' }), [
    { type: 'follower', channelId, root: '4', userId: 'writer', state: '1', mark: '0' },
  ]);
  assert.deepEqual(find({ type: 'pinList' }), [{ type: 'pinList', channelId, pins: [{ number: '4', name: 'ann' }] }]);
  assert.deepEqual(find({ type: 'defaultChannels' }), [{ type: 'defaultChannels', channelIds: ['a'] }]);
  assert.deepEqual(find({ type: 'file' }), [
    {
      type: 'file',
      id: fileId,
      state: '4',
      owner: 'ann',
      channelId,
      sequence: '5',
      sizeBytes: '8',
      name: 'naïve.txt',
      contentType: 'application/octet-stream',
      sha256: sha256('contents'),
      isInBucket: false,
    },
  ]);
});

test('a reader without an account is named if she wrote, and a deleted channel leaves no line', () => {
  assert.deepEqual(usersOf({ type: 'readMark', channelId: 'c', sequence: '5' }), ['bob', null, 'writer']);
  assert.deepEqual(find({ type: 'readMark', userId: 'root' }), []);
  assert.deepEqual(find({ channelId: null }), []);
});

test('there is no secret, and no hash but the checksum of a file', () => {
  for (const secret of secrets) assert.ok(!all.includes(secret), secret);
  assert.doesNotMatch(all, /argon2/);
  // Whatever is long enough to be a hash or a key, as hex or as base64.
  const values = [];
  for (const line of all.trimEnd().split('\n')) JSON.parse(line, (_, value) => (values.push(value), value));
  const opaque = values.filter((value) => typeof value === 'string' && /^[\w+/=-]{16,}$/.test(value));
  assert.deepEqual(
    new Set(opaque),
    new Set([
      fileId,
      sha256('contents'),
      privateId,
      orderId,
      directId,
      ...hookIds,
      PNG,
      'application/octet-stream',
      'SetChannelPolicy',
      'SetRetentionPolicy',
      'SetGroupChannels',
      'notificationSettings',
      'unconfirmedAddress',
      'scheduledMessage',
      'scheduledContent',
      'assistantChannel',
      'addedChannels=held',
      base64(`I have started a call. https://chat.example.com/#${directId}`),
    ]),
  );
});

test('the manual lists exactly these types and members', () => {
  const manual = readFileSync(join(ROOT, 'docs/reference/backups.md'), 'utf8');
  const [, table] = manual.match(/\| type \| one for each \| members \|\n.*\n((?:\|.*\n)+)/);
  const listed = {};
  for (const row of table.trimEnd().split('\n')) {
    const [type, ...members] = [...row.matchAll(/`(\w+)`/g)].map(([, name]) => name);
    listed[type] = new Set(members);
  }
  const printed = {};
  for (const { type, ...members } of linesOf(all.slice(plain.length))) {
    printed[type] ??= new Set();
    JSON.stringify(members, function note(name, value) {
      if (name !== '' && !Array.isArray(this)) printed[type].add(name);
      return name === 'metadata' ? undefined : value;
    });
  }
  assert.deepEqual(printed, listed);
});

test('verify shows its progress only on a terminal', async () => {
  const { stdout, stderr } = await ctl(['backup', 'verify', file]);
  assert.equal(stderr, '');
  const line = `'${join(BUILD, 'raftogramctl')}' backup verify '${file}' > '${file}.out'`;
  const terminal = spawnSync('script', ['-qec', line, '/dev/null'], {
    env: { ...process.env, SHELL: '/bin/bash' },
    encoding: 'utf8',
  });
  assert.match(terminal.stdout, /checking the records[^\n]*\r.\[K$/);
  assert.equal(readFileSync(`${file}.out`, 'utf8'), stdout);
});
