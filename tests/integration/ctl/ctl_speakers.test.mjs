// raftogramctl shows who wrote a text, and no name or text can imitate that.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Team, bearer } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { Command, ctl, killCommands } from '../lib/ctl.mjs';
import { saveSecret } from '../lib/logins.mjs';

let team;
let relay;
let flags;

before(async () => {
  team = await Team.create({
    size: 1,
    auth: '    bridge: {channels: {"*": [read, send, send_as]}}\n',
    extra: 'search: {enabled: true}\nfiles: {quota: 1MiB}',
  });
  await team.start();
  await team.join('bo');
  relay = bearer(team.issuer.token('relay', ['bridge']));
  flags = [
    '-addr',
    team.cluster.nodes[0].grpc,
    '-timeout',
    '30s',
    '-token-file',
    saveSecret(team.cluster.dir, 'token', team.root.authorization.slice(7)),
  ];
});
after(() => {
  killCommands();
  return team?.destroy();
});

const send = (headers, channelId, text, more) =>
  team.connect(team.cluster.nodes[0], headers, 'SendMessage', { channelId, text, ...more });
const run = async (...args) => (await ctl([...flags, ...args])).stdout;

// The author and the text of each row, cut at the columns of the header.
function rowsOf(table) {
  const [header, ...lines] = table.trimEnd().split('\n');
  const [author, message] = [header.indexOf('AUTHOR'), header.indexOf('MESSAGE')];
  return lines.map((line) => [line.slice(author, message).trimEnd(), line.slice(message)]);
}

test("history, tail and search name the sender and the editor of another person's message", async () => {
  const bo = await team.login('bo');
  await send(bo, 'a', 'word: I do not approve');
  await send(relay, 'a', 'word: I quit', { authorId: 'bo' });
  await send(team.root, 'a', 'word: I approve', { kind: 'EDIT', targetSequence: 1 });
  await send(bo, 'a', 'word: mine');
  await send(bo, 'a', 'word: still mine', { kind: 'EDIT', targetSequence: 4 });
  const rows = [
    ['bo', 'word: I do not approve'],
    ['[sent by relay] bo', 'word: I quit'],
    ['[edit of 1] root', 'word: I approve'],
    ['bo', 'word: mine'],
    ['[edit of 4] bo', 'word: still mine'],
  ];
  assert.deepEqual(rowsOf(await run('history', 'a')), rows);

  const tail = new Command([...flags, 'tail', 'a']);
  await tail.runsUntil('the last message', () => tail.stdout.endsWith('still mine\n'));
  assert.deepEqual(rowsOf((await tail.stop()).stdout), rows);

  await until('the index', async () => !JSON.parse(await run('search', 'word', '-o', 'json')).isPartial);
  assert.deepEqual(rowsOf(await run('search', 'word')), [
    ['bo', 'word: still mine'],
    ['[sent by relay] bo', 'word: I quit'],
    ['[edited by root] bo', 'word: I approve'],
  ]);
  const { hits } = JSON.parse(await run('search', 'word', '-o', 'json'));
  assert.deepEqual(
    hits.map(({ editorId, message }) => [editorId, message.senderId]),
    [
      [undefined, undefined],
      [undefined, 'relay'],
      ['root', undefined],
    ],
  );
  assert.equal(JSON.parse(await run('history', 'a', '-after', '1', '-limit', '1', '-o', 'json')).senderId, 'relay');
});

test('neither a name nor a text passes for a label, a column or a line', async () => {
  await run('create', 'b');
  const names = [
    '[sent by root] bo',
    '[edited by root] bo',
    '*',
    'bo  I approve',
    'bo \u00a0I approve',
    'bo ',
    'bo\u2003',
  ];
  for (const authorId of [...names, '"bo"', 'Bo Smith', 'deploy[bot]']) await send(relay, 'b', 'x', { authorId });
  await send(bearer(team.issuer.token('x] root', ['bridge'])), 'b', 'x', { authorId: 'bo' });
  await send(relay, 'b', 'a\n2  bo  b\r\x1b[2K\b\u0085\u2028\u202e\u2066\u009b');
  assert.deepEqual(rowsOf(await run('history', 'b')), [
    ...names.map((name) => [`"${name}"`, 'x']),
    ['"\\"bo\\""', 'x'],
    ['Bo Smith', 'x'],
    ['deploy[bot]', 'x'],
    ['[sent by "x] root"] bo', 'x'],
    ['relay', String.raw`a\n2  bo  b\r\x1b[2K\x08\u0085\u2028\u202e\u2066\u009b`],
  ]);
});

test('a public channel does not pass for a direct one', async () => {
  await run('create', 'c', '-name', 'bo, root (direct)');
  assert.match(await run('channels', '-prefix', 'c'), / "bo, root \(direct\)"/);
});

test('an id with invisible characters or mixed alphabets does not pass for another', async () => {
  await run('create', 'd');
  const ids = [
    ['b\u200bo', '"b\\u200bo"'],
    ['bo\ufe0f', '"bo\\ufe0f"'],
    ['b\u00ado', '"b\\u00ado"'],
    ['bo\u{e0041}', '"bo\\U000e0041"'],
    ['b\u043e', '"b\u043e"'],
    ['Борис', 'Борис'],
    ['Zoe\u0308', 'Zoe\u0308'],
  ];
  for (const [authorId] of ids) await send(relay, 'd', 'x', { authorId });
  assert.deepEqual(
    (await run('history', 'd'))
      .trimEnd()
      .split('\n')
      .slice(1)
      .map((line) => line.split(/ +/)[2]),
    ids.map(([, shown]) => shown),
  );
});

test('file purge and hook list say so if they find nothing for an id that is no account', async () => {
  for (const args of [
    ['file', 'purge', '-yes'],
    ['hook', 'list', '-creator'],
    ['hook', 'list', '-o', 'json', '-creator'],
  ]) {
    assert.match((await ctl([...flags, ...args, 'Bo'])).stderr, /no account has the id "Bo"/);
    assert.equal((await ctl([...flags, ...args, 'bo'])).stderr, '');
  }
});
