// raftogramctl with private channels and direct messages, as members without the permission `status`.
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster } from '../lib/cluster.mjs';
import { killCommands } from '../lib/ctl.mjs';
import { Person, SETUP_CODE, accountsSection } from '../lib/logins.mjs';

let cluster;
let follower; // bob's node
let ann;
let bob;
let cat;

const text = async (person, ...args) => (await person.run(args)).stdout;
const createWithBob = async (name, ...flags) =>
  (await ann.json('channel', 'create', '-private', name, '-members', 'bob', ...flags)).channelId;

before(async () => {
  const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
  const extra =
    accountsSection(dir).replaceAll(/^( +(?:admin|member): .*)\}$/gm, '$1, conversations: [create]}') +
    'files: {quota: 1MiB}';
  cluster = await Cluster.create({ dir, extra });
  cluster.startAll();
  [ann, bob, cat] = [new Person(dir), new Person(dir), new Person(dir)];
  await ann.login('ann', '-addr', cluster.nodes[0].grpc, '-invite', SETUP_CODE);
  const { code } = await ann.json('invite', '-roles', 'member', '-uses', '2');
  const { nodes } = await ann.json('status');
  follower = cluster.nodes[nodes.findIndex(({ role }) => role !== 'leader')];
  await bob.login('bob', '-addr', follower.grpc, '-invite', code);
  await cat.login('cat', '-addr', follower.grpc, '-invite', code);
});
after(() => {
  killCommands();
  return cluster?.destroy();
});

test('login stores the address of every node, also for a member, and ignores the case of the id', async () => {
  const all = cluster.nodes.map((node) => node.grpc).sort();
  assert.deepEqual(bob.stored.addresses.sort(), all);
  const again = new Person(bob.home);
  assert.equal((await again.login(' Bob', '-addr', follower.grpc)).stderr, '');
  assert.deepEqual(again.stored.addresses.sort(), all);
});

test('a private channel has members, an owner and a topic, and its history shows who came and went', async () => {
  const id = await createWithBob('Plans\x1b[2J', '-topic', 'first', '-history', 'since-join');
  assert.match(
    await text(bob, 'channels'),
    new RegExp(String.raw`^${id} +Plans\\x1b\[2J \(private, 2 members\) +0 `, 'm'),
  );
  assert.match(await cat.fails(1, ['channel', 'members', id]), /CHANNEL_NOT_FOUND/);
  await ann.run(['send', id, 'before cat']);
  await bob.run(['channel', 'add', id, 'cat']);
  await cat.run(['channel', 'topic', id, 'new\ntopic']);
  assert.match(
    await text(ann, 'channel', 'info', id),
    /^topic +new\\ntopic\nkind +private\nmembers +3\nowner +ann\n$/m,
  );
  assert.match(await bob.fails(1, ['channel', 'remove', id, 'cat']), /FORBIDDEN/);
  await ann.run(['channel', 'owner', id, 'bob']);
  assert.match(await text(cat, 'channel', 'members', id), /^ann +member +1\nbob +owner +1\ncat +member +2\n$/m);
  assert.deepEqual(
    (await cat.json('channel', 'members', id)).members.map(({ userId }) => userId),
    ['ann', 'bob', 'cat'],
  );

  const tail = cat.start(['tail', id]);
  await tail.runsUntil('its JOINED', () => /\* +bob added cat\n/.test(tail.stdout));
  await bob.run(['channel', 'remove', id, 'cat']);
  await tail.exited;
  assert.equal(tail.code, 1);
  assert.match(tail.stderr, /REMOVED_FROM_CHANNEL/);
  assert.match(tail.stdout, /\* +bob removed cat\n$/);
  assert.doesNotMatch(tail.stdout, /before cat/);
  await ann.run(['channel', 'leave', id]);
  assert.match(
    await text(bob, 'history', id),
    /ann +before cat\n.*bob added cat\n.*bob removed cat\n.*\* +ann left\n$/,
  );
});

test('hook add says what to replace in the URL if it cannot know the address', async () => {
  const { channelId } = await bob.json('channel', 'create', '-private', 'hooked');
  const { stdout, stderr } = await bob.run(['hook', 'add', channelId, 'ci']);
  assert.match(stdout, /^http:\/\/HOST:PORT\/hooks\/\S+\n$/);
  assert.match(stderr, /Replace HOST:PORT with/);
  assert.doesNotMatch((await ann.run(['hook', 'add', await createWithBob('known'), 'ci'])).stderr, /HOST:PORT/);
});

test('backup export names a private channel as clients do', async () => {
  const id = await createWithBob('exported');
  await ann.run(['send', id, 'kept']);
  await ann.run(['hook', 'add', id, 'ci']);
  const file = join(ann.home, 'backup');
  await ann.run(['backup', 'save', file]);
  const rows = (await text(ann, 'backup', 'export', file))
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  assert.deepEqual(
    rows.filter((row) => row.channelId === id).map(({ type, isPrivate }) => [type, isPrivate]),
    [
      ['channel', true],
      ['message', undefined],
      ['hook', undefined],
    ],
  );
});

test('dm reaches the same channel from both sides', async () => {
  const { channelId } = await ann.json('dm', 'bob', 'hello');
  await bob.run(['dm', 'ann', '-'], { input: 'hello to you' });
  assert.equal(await text(bob, 'dm', 'ann'), `${channelId}\n`);
  assert.match(await text(bob, 'history', channelId), /ann +hello\n.*bob +hello to you\n$/);
  assert.match(await text(bob, 'channels'), new RegExp(String.raw`^${channelId} +ann, bob \(direct\) +2 `, 'm'));
  assert.match(await ann.fails(1, ['dm', 'bob,nobody', 'hello']), /USER_NOT_FOUND/);
});

test('removing someone who is no member fails, and adding a member again says so', async () => {
  const id = await createWithBob('typos');
  assert.match(await ann.fails(1, ['channel', 'remove', id, 'bobb']), /"bobb" is not a member/);
  assert.match(await text(ann, 'channel', 'add', id, 'bob'), /no new member; already in it: bob\n$/);
  assert.match(await text(ann, 'channel', 'add', id, 'bob,cat'), /the new member; already in it: bob\n$/);
});

test('USER_NOT_FOUND names the first unknown id, and cuts a long one between characters', async () => {
  const id = await createWithBob('unknown');
  for (const args of [['dm'], ['channel', 'add', id], ['channel', 'create', '-private', '-members']]) {
    assert.match(await bob.fails(1, [...args, 'cat,zed,abe']), /the id "zed".*USER_NOT_FOUND/);
  }
  assert.match(await bob.fails(1, ['dm', '田'.repeat(85)]), /the id "田{42}\.\.\."/);
});

test('mistakes are usage errors', async () => {
  for (const [args, error] of [
    [['channel', 'create', 'plans', '-members', 'bob'], /-members needs -private/],
    [['channel', 'create', '-private', 'plans', '-name', 'Plans'], /only its name/],
    [['channel', 'create', '-private', '-history', 'none'], /all or since-join/],
    [['channel', 'remove', 'plans'], /CHANNEL USER/],
    [['channel', 'remove', 'plans', ''], /empty/],
    [['dm', '', 'hello'], /empty/],
    [['dm', 'cat', ''], /empty/],
    [['channels', '-watch', '-limit', '1'], /exclude each other/],
  ])
    assert.match(await ann.fails(2, args), error);
});

test('channels -watch outlives its node, and prints only what changed meanwhile', async () => {
  const [quiet, lost, busy] = await Promise.all(['quiet', 'lost', 'busy'].map((name) => createWithBob(name)));
  const table = bob.start(['channels', '-watch']);
  const json = bob.start(['channels', '-watch', '-o', 'json']);
  const lines = () =>
    json.stdout
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line));
  const changesOf = (id) =>
    lines()
      .flatMap(({ changes }) => changes)
      .filter(({ channel }) => channel.channelId === id);
  await json.runsUntil('the list', () => lines().some(({ isComplete }) => isComplete));
  await table.runsUntil('the list', () => table.stdout.includes(busy));

  json.child.kill('SIGSTOP');
  await cluster.kill(cluster.nodes.indexOf(follower));
  await ann.run(['channel', 'remove', lost, 'bob']);
  await ann.run(['send', busy, 'look, @here']);
  json.child.kill('SIGCONT');
  await json.runsUntil(
    'the changes',
    () => changesOf(lost).at(-1).isGone && changesOf(busy).at(-1).unread.mentions === '1',
  );
  assert.match(json.stderr, new RegExp(`lost ${follower.grpc}`));
  assert.equal(changesOf(quiet).length, 1);
  assert.equal(lines().filter(({ isComplete }) => isComplete).length, 1);
  const rows = [String.raw`^${lost} +- +- +- +\(gone\)$`, String.raw`^${busy} +1 +1 +1 +busy \(private, 2 members\)$`];
  await table.runsUntil('the changes', () => rows.every((row) => new RegExp(row, 'm').test(table.stdout)));
  assert.deepEqual([(await table.stop()).code, (await json.stop()).code], [0, 0]);
  assert.equal((await bob.json('whoami')).user.userId, 'bob');
});

test('only the members of a direct channel can fetch its file', async () => {
  const { stdout } = await bob.run(['dm', 'cat', '-file', '-', '-name', 'plan.txt', '-o', 'json'], { input: 'secret' });
  const [{ fileId }] = JSON.parse(stdout).files;
  assert.equal(await text(cat, 'file', 'get', fileId, '-'), 'secret');
  assert.match(await ann.fails(1, ['file', 'get', fileId, '-']), /FILE_NOT_FOUND/);
});
