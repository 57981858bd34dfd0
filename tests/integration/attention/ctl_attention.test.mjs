// raftogramctl: joining, archiving, threads, the inbox and pins.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { Command, ctl, killCommands } from '../lib/ctl.mjs';
import { IrcClient } from '../lib/irc.mjs';
import { PASSWORD, saveSecret } from '../lib/logins.mjs';

let team;
const flags = {};

function addUser(user, headers) {
  const token = saveSecret(team.cluster.dir, `${user}.token`, headers.authorization.slice('Bearer '.length));
  flags[user] = ['-addr', team.cluster.nodes[0].grpc, '-timeout', '30s', '-token-file', token];
}

before(async () => {
  team = await Team.create({
    size: 1,
    irc: true,
    auth: '    keeper: {channels: {"*": [manage]}, conversations: [create]}\n',
  });
  await team.start();
  await team.call(team.operator, 'SetRoles', { userId: 'root', roles: ['admin', 'keeper'] });
  addUser('root', team.root);
  await team.join('bo');
  addUser('bo', await team.login('bo'));
});
after(() => {
  killCommands();
  return team?.destroy();
});

const run = async (user, ...args) => (await ctl([...flags[user], ...args])).stdout;
const json = async (user, ...args) => JSON.parse(await run(user, ...args, '-o', 'json'));
const fails = async (code, user, ...args) => (await ctl([...flags[user], ...args], { code })).stderr;
const listed = async (user, ...args) =>
  (await json(user, 'channels', ...args)).channels.map(({ channelId }) => channelId);
const rowsOf = (table) =>
  table
    .trimEnd()
    .split('\n')
    .slice(1)
    .map((line) => line.split(/ {2,}/).filter((cell) => !/^\d{4}-.*Z$/.test(cell)));

test('channels are joined, left and found', async () => {
  await run('root', 'create', 'j-one', '-name', 'Café talk');
  await run('root', 'create', 'j-two');
  assert.equal(await run('bo', 'channel', 'join', 'j-one'), 'you joined j-one\n');
  assert.deepEqual(await listed('bo', '-joined', '-prefix', 'j-'), ['j-one']);
  assert.deepEqual(await listed('bo', '-query', 'CAFE'), ['j-one']);
  assert.match(await run('bo', 'channel', 'info', 'j-one'), /^joined +2\ncreator +root$/m);

  const watch = new Command([...flags.bo, 'channels', '-joined', '-watch']);
  await watch.runsUntil('the list', () => watch.stdout.includes('j-one'));
  assert.equal(await run('bo', 'channel', 'leave', 'j-one'), 'you left j-one\n');
  await watch.runsUntil('the change', () => watch.stdout.includes('(gone)'));
  assert.doesNotMatch((await watch.stop()).stdout, /j-two/);
  assert.match(await fails(1, 'bo', 'channel', 'join', 'missing'), /CHANNEL_NOT_FOUND/);
});

test('a channel is archived or made a default, and both are undone', async () => {
  await run('root', 'create', 'old');
  await fails(1, 'bo', 'channel', 'archive', 'old');
  assert.equal(await run('root', 'channel', 'archive', 'old'), 'old is archived\n');
  assert.match(await run('bo', 'channels', '-prefix', 'old'), /\(archived\)/);
  assert.match(await fails(1, 'bo', 'send', 'old', 'hello'), /CHANNEL_ARCHIVED/);
  await run('root', 'channel', 'unarchive', 'old');
  await run('bo', 'send', 'old', 'hello');
  assert.equal((await json('root', 'channel', 'default', 'old')).isDefault, true);
  assert.match(await run('bo', 'channel', 'info', 'old'), /^default +yes$/m);
  assert.equal((await json('root', 'channel', 'undefault', 'old')).isDefault, false);
});

test('replies go to a thread, and history, tail and an export show that', async () => {
  await run('root', 'create', 't');
  await run('root', 'send', 't', 'question');
  await run('bo', 'send', 't', '@root answer', '-thread', '1');
  await run('bo', 'send', 't', '[thread 1] @channel');
  await ctl([...flags.root, 'send', 't', '-lines', '-thread', '2', '-also-in-channel'], { input: 'thanks\n' });
  const rows = [
    ['1', 'root', 'question'],
    ['2', '[thread 1] bo', '@root answer'],
    ['3', 'bo', '[thread 1] @channel'],
    ['4', '[thread 1 and channel] root', 'thanks'],
  ];
  assert.deepEqual(rowsOf(await run('bo', 'history', 't')), rows);
  assert.deepEqual(rowsOf(await run('bo', 'history', 't', '-thread', '1')), [rows[1], rows[3]]);
  assert.deepEqual(rowsOf(await run('bo', 'history', 't', '-thread', '1', '-after', '2')), [rows[3]]);
  assert.deepEqual(rowsOf(await run('bo', 'history', 't', '-thread', '4')), [rows[1], rows[3]]);
  assert.deepEqual(rowsOf(await run('bo', 'history', 't', '-thread', '99')), []);
  const tail = new Command([...flags.bo, 'tail', 't']);
  await tail.runsUntil('the last message', () => tail.stdout.endsWith('thanks\n'));
  assert.deepEqual(rowsOf((await tail.stop()).stdout), rows);

  await team.call(team.root, 'SendMessage', {
    channelId: 't',
    payload: Buffer.from('@here'),
    mentioned: { isHere: true },
  });
  const backup = join(team.cluster.dir, 'threads.backup');
  await run('root', 'backup', 'save', backup);
  const linesOf = (text) =>
    text
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line));
  const fieldsOf = ({ threadSequence, isThreadOnly, mentioned }) => ({ threadSequence, isThreadOnly, mentioned });
  const exported = linesOf(await run('root', 'backup', 'export', backup)).filter(
    ({ type, channelId }) => type === 'message' && channelId === 't',
  );
  assert.deepEqual(fieldsOf(exported[1]), {
    threadSequence: '1',
    isThreadOnly: true,
    mentioned: { userIds: ['root'], isEveryone: false, isHere: false, groupIds: [] },
  });
  assert.deepEqual(exported.at(-1).mentioned, { userIds: [], isEveryone: true, isHere: true, groupIds: [] });
  assert.deepEqual(exported.map(fieldsOf), linesOf(await run('bo', 'history', 't', '-o', 'json')).map(fieldsOf));
});

test('the inbox is listed in pages, and marked as read', async () => {
  await team.join('cy');
  addUser('cy', await team.login('cy'));
  await run('root', 'create', 'i');
  await run('cy', 'send', 'i', 'mine');
  await run('bo', 'send', 'i', 'first @cy');
  await run('bo', 'send', 'i', 'reply', '-thread', '1');
  await run('bo', 'send', 'i', 'second @cy');
  assert.deepEqual(rowsOf(await run('cy', 'inbox')), [
    ['yes', 'mention', 'i', '4', 'bo', 'second @cy'],
    ['yes', 'reply', 'i', '3', '[thread 1] bo', 'reply'],
    ['yes', 'mention', 'i', '2', 'bo', 'first @cy'],
  ]);
  const first = await json('cy', 'inbox', '-limit', '2');
  const rest = await json('cy', 'inbox', 'list', '-page', first.nextPageToken);
  assert.deepEqual(
    [first.items.length, rest.items.map(({ text }) => text), rest.nextPageToken],
    [2, ['first @cy'], ''],
  );
  await run('cy', 'inbox', 'read');
  assert.deepEqual(await json('cy', 'inbox', '-unread'), { items: [], nextPageToken: '' });
  assert.deepEqual(
    rowsOf(await run('cy', 'inbox', '-all')).map(([unread]) => unread),
    ['no', 'no', 'no'],
  );
});

test('messages are pinned and unpinned', async () => {
  await run('root', 'create', 'p');
  for (const text of ['rules', 'plan']) await run('root', 'send', 'p', text);
  for (const sequence of ['2', '1']) await run('bo', 'pin', 'add', 'p', sequence);
  assert.deepEqual(rowsOf(await run('root', 'pin', 'list', 'p')), [
    ['bo', '1', 'root', 'rules'],
    ['bo', '2', 'root', 'plan'],
  ]);
  assert.equal(await run('bo', 'pin', 'remove', 'p', '1'), 'message 1 of p is not pinned\n');
  assert.deepEqual(
    (await json('bo', 'pin', 'list', 'p')).pins.map(({ text }) => text),
    ['plan'],
  );
  assert.match(await fails(1, 'bo', 'pin', 'add', 'p', '99'), /no such message/);
});

test('a person is found by surname, and a direct message to a leaver gets a warning', async (t) => {
  await team.call(team.root, 'CreateBot', { userId: 'lea', displayName: 'Lea Lindqvist', roles: ['member'] });
  assert.deepEqual(
    (await json('root', 'user', 'list', '-query', 'lindq')).users.map(({ userId }) => userId),
    ['lea'],
  );
  const irc = await IrcClient.open(team.cluster.nodes[0].irc, 'root', { pass: PASSWORD });
  t.after(() => irc.socket.destroy());
  const warnings = async () => {
    const away = (await irc.ask('PRIVMSG lea :hello')).filter(({ command }) => command === '301');
    return [await fails(0, 'root', 'dm', 'lea', 'hello'), away.map(({ params }) => params.slice(1).join(' ')).join()];
  };
  assert.deepEqual(await warnings(), ['', '']);
  await team.call(team.root, 'SetDisabled', { userId: 'lea', isDisabled: true });
  for (const text of await warnings()) assert.match(text, /^lea .*disabled/);
  await team.call(team.root, 'EraseUser', { userId: 'lea' });
  for (const text of await warnings()) assert.match(text, /^lea .*erased/);
});

test('wrong usage is explained', async () => {
  for (const [pattern, ...args] of [
    [/needs -thread/, 'send', 'p', 'x', '-also-in-channel'],
    [/sequence, from 1/, 'send', 'p', 'x', '-thread', '0'],
    [/exclude each other/, 'history', 'p', '-thread', '1', '-last', '1'],
    [/exclude each other/, 'channels', '-query', 'x', '-watch'],
    [/sequence, from 1/, 'pin', 'add', 'p', 'x'],
    [/add, remove or list/, 'pin', 'p', '1'],
    [/id is empty/, 'pin', 'list', ''],
    [/list or read/, 'inbox', 'clear'],
    [/does not take -limit/, 'inbox', 'read', '-limit', '1'],
  ])
    assert.match(await fails(2, 'bo', ...args), pattern);
});
