// raftogramctl import backup: one channel comes back as a new one.
// Long: it takes a backup for each case.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { download, upload } from '../lib/files.mjs';
import { Target, skipped } from '../lib/imports.mjs';

const OPTIONS = {
  size: 1,
  extra: 'files: {quota: 64MiB}',
  auth: `    talker: {channels: {"*": [read, send]}, conversations: [create]}
    boss: {channels: {"*": [read, send, create, moderate, manage]}, cluster: [status, operate, backup, users], conversations: [create, manage]}
`,
};

let target;
let node;
let saved = 0;
const as = {};

before(async () => {
  target = await Target.start(OPTIONS);
  [node] = target.team.cluster.nodes;
  for (const name of ['ann', 'bob', 'cyd']) as[name] = await target.team.join(name, ['talker']);
  for (const name of ['boss', 'chief']) as[name] = await target.team.join(name, ['boss']);
  target.tokenFile = target.saveToken('boss.token', as.boss);
});
after(() => target?.stop());

const by = (name, method, request) => target.call(method, request, as[name]);
const say = async (name, channelId, text, more = {}) =>
  (await by(name, 'SendMessage', { channelId, payload: Buffer.from(text), ...more })).sequence;
const membersOf = async (channelId) =>
  (await by('boss', 'ListChannelMembers', { channelId })).members.map(({ userId }) => userId);
const channelOf = async (id) =>
  (await by('boss', 'ListChannels', { prefix: id })).channels.find(({ channelId }) => channelId === id);
const bring = (path, channel, flags = [], options = {}) =>
  target.import(path, ['-channel', channel, ...flags], { format: 'backup', ...options });
const refusal = async (path, channel, ...flags) =>
  (await target.run(['import', 'backup', path, '-channel', channel, ...flags], { code: 1 })).stderr;

async function create(channelId, ...members) {
  await by('boss', 'CreateChannel', { channelId, name: `The ${channelId}` });
  for (const name of members) await by(name, 'JoinChannel', { channelId });
}

async function save() {
  const path = join(target.dir, `${(saved += 1)}.backup`);
  await target.run(['backup', 'save', path]);
  return path;
}

// The messages, with positions in place of sequences.
async function viewOf(channelId, name = 'ann') {
  const history = await target.history(channelId, as[name]);
  const messages = history.filter(({ kind, isDeleted }) => kind === 'MESSAGE' && !isDeleted);
  const about = (kind, { sequence }) =>
    history.filter((each) => each.kind === kind && each.targetSequence === sequence && !each.isDeleted);
  const { pins } = await by(name, 'ListPins', { channelId });
  return messages.map((message) => ({
    author: message.authorId,
    time: message.timestampUnixMs,
    payload: (about('EDIT', message).at(-1) ?? message).payload,
    root: messages.findIndex(({ sequence }) => sequence === message.threadSequence),
    isThreadOnly: Boolean(message.isThreadOnly),
    mentioned: message.mentioned?.userIds ?? [],
    reactions: about('REACTION', message).map(({ authorId, text }) => `${authorId} ${text}`),
    isPinned: pins.some((pin) => (pin.message ?? pin).sequence === message.sequence),
    files: message.files.map(({ name: file, sha256, contentType }) => [file, sha256, contentType]),
  }));
}

test('a deleted channel comes back with its authors, times, texts, threads, reactions, pins, files and members', async () => {
  const bytes = randomBytes(200000);
  await create('plans', 'ann', 'bob', 'cyd');
  await by('cyd', 'LeaveChannel', { channelId: 'plans' });
  await by('ann', 'SetTopic', { channelId: 'plans', topic: 'Søren :smile:' });
  const root = await say('ann', 'plans', 'Draft');
  await say('ann', 'plans', 'Second', { kind: 'EDIT', targetSequence: root });
  await say('ann', 'plans', ' Final :smile: 张伟 \n', { kind: 'EDIT', targetSequence: root });
  // One batch has one time, which must not reorder replies and other messages.
  await by('bob', 'SendMessages', {
    messages: [
      { inThread: true, targetSequence: root },
      {},
      { inThread: true, alsoInChannel: true, targetSequence: root },
    ].map((more, i) => ({ channelId: 'plans', payload: Buffer.from(`Hello @ann ${i}`), ...more })),
  });
  await say('bob', 'plans', '👍', { kind: 'REACTION', targetSequence: root });
  await say('cyd', 'plans', '', {
    kind: 'DELETE',
    targetSequence: await say('cyd', 'plans', '👎', { kind: 'REACTION', targetSequence: root }),
  });
  await say('cyd', 'plans', '', { kind: 'DELETE', targetSequence: await say('cyd', 'plans', 'Oops') });
  await say('cyd', 'plans', [0, 255, 1, 10]);
  await target.call('SendMessage', { channelId: 'plans', payload: Buffer.from('No account') }, target.team.operator);
  const { fileId } = await upload(node, 'plans', bytes, { name: 'plan.bin', headers: as.ann });
  await by('ann', 'SetPinned', {
    channelId: 'plans',
    sequence: await say('ann', 'plans', '', { fileIds: [fileId] }),
    isPinned: true,
  });
  const [view, members, path] = [await viewOf('plans'), await membersOf('plans'), await save()];
  assert.equal(view.filter(({ isPinned }) => isPinned).length, 1);
  await by('boss', 'DeleteChannel', { channelId: 'plans' });

  const { stdout, stderr } = await target.run(['import', 'backup', path, '-channel', 'plans', '-dry-run']);
  assert.deepEqual(
    [...stdout.matchAll(/^member +(\S+)/gm)].map(([, id]) => id),
    members,
  );
  assert.match(stderr, /warning: .*Later deletions .* removals of members, are undone/);
  assert.equal(await channelOf('plans'), undefined);
  for (let run = 0; run < 2; run += 1) {
    const { channelId, messages, replies, reactions, files } = await bring(path, 'plans');
    assert.deepEqual([channelId, messages, replies, reactions, files], ['plans', 7, 2, 1, 1]);
    assert.deepEqual(await viewOf('plans'), view);
  }
  assert.deepEqual(await membersOf('plans'), members);
  const { name, topic } = await channelOf('plans');
  assert.deepEqual([name, topic], ['The plans', 'Søren :smile:']);
  const history = await target.history('plans', as.ann);
  assert.ok(history.every(({ isImported }) => isImported));
  assert.deepEqual((await download(node, history.at(-1).files[0].fileId, as.ann)).bytes, bytes);
});

test("a hook's post keeps its author, and the report names the marks that are lost", async () => {
  await create('marks', 'ann');
  const { path: hook } = await by('boss', 'CreateIncomingHook', { channelId: 'marks', name: 'ci' });
  assert.ok(
    (
      await fetch(`http://${node.http}${hook}`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: '{"text": "Built"}',
      })
    ).ok,
  );
  await say('ann', 'marks', 'Final', { kind: 'EDIT', targetSequence: await say('ann', 'marks', 'Draft') });
  const report = JSON.stringify(await bring(await save(), 'marks', ['-rename', 'marks=marks2']));
  assert.deepEqual(
    (await target.history('marks2')).map(({ authorId, text }) => `${authorId} ${text}`),
    ['hook:ci Built', 'ann Final'],
  );
  assert.match(report, /no longer show that a hook/);
  assert.match(report, /no longer show that they were edited/);
});

test('it never writes into a channel that exists, is empty or is in the trash', async () => {
  await create('live', 'ann');
  await create('empty');
  await say('ann', 'live', 'Old');
  const path = await save();
  assert.match(await refusal(path, 'live'), /live exists.* -rename live=live-backup$/m);
  assert.match(await refusal(path, 'live', '-rename', 'live=empty'), /empty exists/);
  await by('boss', 'TrashChannel', { channelId: 'live' });
  assert.match(await refusal(path, 'live'), /in the trash.* -rename live=live-backup$/m);
  assert.deepEqual(await target.texts('empty'), []);

  await bring(await save(), 'live', ['-rename', 'live=again']);
  assert.deepEqual(await target.texts('again'), ['Old']);
});

test('nothing of a person who has been erased since returns', async () => {
  as.eve = await target.team.join('eve', ['boss']);
  await create('erased', 'ann', 'eve');
  const hers = await say('eve', 'erased', 'Secret', {
    fileIds: [(await upload(node, 'erased', 'Secret', { headers: as.eve })).fileId],
  });
  await say('ann', 'erased', 'Reply', { inThread: true, targetSequence: hers });
  const other = await say('ann', 'erased', 'Mine');
  await say('eve', 'erased', 'Secret', { kind: 'EDIT', targetSequence: other });
  await say('eve', 'erased', '👍', { kind: 'REACTION', targetSequence: other });
  const path = await save();
  await by('boss', 'SetDisabled', { userId: 'eve', isDisabled: true });
  await by('boss', 'EraseUser', { userId: 'eve', eraseMessages: true });

  const report = await bring(path, 'erased', ['-rename', 'erased=erased2']);
  assert.deepEqual(
    (await target.history('erased2')).map(({ authorId, text }) => `${authorId} ${text}`),
    ['ann Reply', 'ann Mine'],
  );
  assert.deepEqual([report.files, skipped(report, /erased/), report.memberIds.includes('eve')], [0, 3, false]);
  assert.equal((await target.user('eve')).isErased, true);
  assert.equal(await target.user('eve2'), undefined);
});

test('a private channel stays private, without the members whose history is limited, and a direct one is refused', async () => {
  const { channelId } = (
    await by('bob', 'CreatePrivateChannel', { name: 'Pay', memberIds: ['ann'], history: 'SINCE_JOIN' })
  ).channel;
  await say('ann', channelId, 'Before cyd');
  await by('bob', 'AddChannelMembers', { channelId, userIds: ['cyd'] });
  const direct = (await by('ann', 'OpenDirect', { userIds: ['bob'] })).channel.channelId;
  const path = await save();
  assert.match(await refusal(path, direct), /is a direct channel/);

  const { stdout, stderr } = await target.run(['import', 'backup', path, '-channel', channelId, '-dry-run']);
  assert.deepEqual(
    [...stdout.matchAll(/^member +\S+ +(\S+) +(\S+)/gm)].map(([, id, role]) => `${id} ${role}`),
    ['ann member', 'bob owner'],
  );
  assert.match(stderr, /cyd is left out.*limited history/);
  const copy = (await bring(path, channelId)).channelId;
  assert.notEqual(copy, channelId);
  assert.deepEqual(
    [(await channelOf(copy)).name, await membersOf(copy), await target.texts(copy, as.ann)],
    ['Pay', ['ann', 'bob'], ['Before cyd']],
  );
  assert.equal(await outcomeOf(target.texts(copy, as.cyd)), 'NOT_FOUND CHANNEL_NOT_FOUND');
  assert.equal((await bring(path, channelId)).channelId, copy);

  await by('bob', 'DeleteChannel', { channelId: copy });
  assert.deepEqual(await target.texts((await bring(path, channelId)).channelId, as.ann), ['Before cyd']);
});

test('whoever has left a channel that still exists is left out', async () => {
  const { channelId } = (await by('ann', 'CreatePrivateChannel', { name: 'Left', memberIds: ['bob', 'cyd'] })).channel;
  await say('ann', channelId, 'Secret');
  await create('left', 'ann', 'bob');
  const path = await save();
  for (const userId of ['bob', 'cyd']) await by('ann', 'RemoveChannelMember', { channelId, userId });
  await by('boss', 'AddChannelMembers', { channelId, userIds: ['cyd'] });
  await by('bob', 'RemoveChannelMember', { channelId: 'left' });

  const tokenFile = target.saveToken('root.token', target.team.root);
  const hidden = await target.run(['import', 'backup', path, '-channel', channelId], { tokenFile, code: 1 });
  assert.match(hidden.stderr, /conversations: \[manage\]/);
  const report = await bring(path, channelId);
  assert.deepEqual([await membersOf(report.channelId), skipped(report, /have left/)], [['ann'], 2]);
  assert.equal((await bring(path, 'left', ['-rename', 'left=kept'])).memberIds.includes('bob'), false);

  await by('ann', 'TrashChannel', { channelId });
  assert.match(await refusal(path, channelId), /in the trash.*channel restore/);
});

test('a channel that has become private gets its present members, or else the caller', async () => {
  await create('open', 'ann', 'bob');
  await say('bob', 'open', 'Public then');
  const path = await save();
  const moved = (await by('chief', 'MakeChannelPrivate', { channelId: 'open', memberIds: ['ann'] })).channel.channelId;
  await by('chief', 'AddChannelMembers', { channelId: moved, userIds: ['cyd'] });
  const expect = async (from, name, members, options) => {
    const { channelId } = await bring(from, 'open', ['-rename', `open=${name}`], options);
    assert.deepEqual([(await channelOf(channelId)).isPrivate, await membersOf(channelId)], [true, members]);
    assert.equal(await channelOf(name), undefined);
  };
  await expect(path, 'present', ['ann', 'chief', 'cyd']);
  await expect(await save(), 'former-id', ['ann', 'chief', 'cyd']);
  // root may not see private channels.
  await expect(path, 'hidden', ['root'], { tokenFile: target.saveToken('root.token', target.team.root) });
  await by('chief', 'TrashChannel', { channelId: moved });
  await expect(path, 'trashed', ['boss']);
  await by('chief', 'DeleteChannel', { channelId: moved });
  await expect(path, 'deleted', ['boss']);

  // The next channel with that id is another one, whether it stays public or not.
  await create('open', 'bob');
  await expect(path, 'reused', ['boss']);
  const later = await save();
  assert.equal((await bring(later, 'open', ['-rename', 'open=successor'])).channelId, 'successor');
  await by('chief', 'MakeChannelPrivate', { channelId: 'open', memberIds: ['bob'] });
  await expect(path, 'first-move', ['boss']);
  await expect(later, 'second-move', ['bob', 'chief']);
});

test('a guest gets the channel only if they had it as a guest', async () => {
  await create('shared', 'ann');
  for (const name of ['gil', 'hal', 'ivy']) {
    as[name] = await target.team.join(name, ['talker']);
    await by(name, 'JoinChannel', { channelId: 'shared' });
  }
  await by('gil', 'LeaveChannel', { channelId: 'shared' });
  await by('ivy', 'LeaveChannel', { channelId: 'shared' });
  for (const userId of ['gil', 'ivy']) await by('boss', 'SetGuest', { userId, isGuest: true });
  await by('boss', 'AddChannelMembers', { channelId: 'shared', userIds: ['gil'] });
  const path = await save();
  await by('boss', 'SetGuest', { userId: 'hal', isGuest: true });
  await bring(path, 'shared', ['-rename', 'shared=shared2']);
  const reads = await Promise.all(
    ['gil', 'hal', 'ivy'].map(async (name) => (await outcomeOf(target.texts('shared2', as[name]))) === 'OK'),
  );
  assert.deepEqual(reads, [true, false, false]);
});

test('a run that is killed is continued, and adds nothing twice', async () => {
  await create('long', 'ann');
  const texts = Array.from({ length: 4000 }, (_, i) => `Line ${i}`);
  for (let i = 0; i < texts.length; i += 1000) {
    await by('ann', 'SendMessages', {
      messages: texts.slice(i, i + 1000).map((text) => ({ channelId: 'long', payload: Buffer.from(text) })),
    });
  }
  const flags = ['-rename', 'long=long2'];
  const path = await save();
  const command = target.begin(['import', 'backup', path, '-channel', 'long', ...flags]);
  while (command.child.exitCode === null && !(await channelOf('long2'))?.lastSequence) continue;
  command.child.kill('SIGKILL');
  await bring(path, 'long', flags);
  assert.deepEqual(await target.texts('long2'), texts);
});

test('another cluster gets accounts for the people', async (t) => {
  await create('moving', 'ann');
  await say('bob', 'moving', 'Hello');
  const other = await Target.start(OPTIONS);
  t.after(() => other.stop());
  await other.import(await save(), ['-channel', 'moving'], { format: 'backup' });
  assert.deepEqual(
    (await other.history('moving')).map(({ authorId }) => authorId),
    ['bob'],
  );
  assert.deepEqual([(await other.user('ann')).isUnclaimed, await other.user('cyd')], [true, undefined]);
});

test('a repeated import says that it does not bring deleted messages back again', async () => {
  await create('twice', 'ann');
  await say('ann', 'twice', 'Once');
  const args = ['import', 'backup', await save(), '-channel', 'twice', '-rename', 'twice=twice2'];
  assert.doesNotMatch((await target.run(args)).stdout, /earlier import/);
  assert.match((await target.run(args)).stdout, /earlier import.*stays deleted[^]*-rename/);
});

test('the name of a private channel leads to its id', async () => {
  const { channelId } = (await by('bob', 'CreatePrivateChannel', { name: 'Отдел', memberIds: ['ann'] })).channel;
  assert.match(
    await refusal(await save(), 'Отдел'),
    new RegExp(`Отдел is a name; give -channel its id, ${channelId}$`, 'm'),
  );
});

test('bad input gets a clear error', async () => {
  const path = await save();
  assert.match(await refusal(path, 'absent'), /backup: it has no channel absent/);
  const damaged = readFileSync(path);
  damaged[20000] ^= 1;
  writeFileSync(`${path}.bad`, damaged);
  assert.match(await refusal(`${path}.bad`, 'a'), /^raftogramctl: [^:]+\.bad: damaged/);
  assert.match(await refusal(`${path}.none`, 'a'), /\.none: /);
  for (const [args, pattern] of [
    [['backup', path], /needs -channel/],
    [['backup', path, '-channel', 'a', '-user', 'a=b'], /not take -user/],
    [['slack', path, '-channel', 'a'], /not take -channel/],
    [['backup', path, '-channel', 'a', '-rename', 'b=c'], /-rename b=c/],
  ]) {
    assert.match((await target.run(['import', ...args], { code: 2 })).stderr, pattern);
  }
});
