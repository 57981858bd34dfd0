// raftogramctl: send -file, file and search.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { BUILD, Cluster, ROOT, until } from '../lib/cluster.mjs';
import { Command, ctl, killCommands } from '../lib/ctl.mjs';

const PNG = Buffer.from('89504e470d0a1a0a0000000d49484452', 'hex');
const MARKER = 'the relay flips a bit here';
// Text, because Command decodes stdout.
const LARGE = `${MARKER}${randomBytes(1 << 20).toString('hex')}`;
const HALF = LARGE.length / 2;

let cluster;
let largePath;
let largeId;

const at = () => ['-addr', cluster.running[0].grpc, '-timeout', '30s'];
const run = (args, options) => ctl([...at(), ...args], options);
const json = async (args, options) => JSON.parse((await run(['-o', 'json', ...args], options)).stdout);
const fails = async (code, args, options) => (await run(args, { ...options, code })).stderr;
const history = async (channel) =>
  (await run(['history', channel, '-o', 'json'])).stdout
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line));
const upload = async (name, input = 'content') =>
  (await json(['send', 'general', '-file', '-', '-name', name], { input })).files[0].fileId;
const newFolder = () => mkdtempSync(join(cluster.dir, 'folder-'));

function save(name, content) {
  const path = join(newFolder(), name);
  writeFileSync(path, content);
  return path;
}

// A TCP relay to the leader. `filter(data, bytesSoFar)` returns what to pass on in either direction, or null to hold
// it back. Its `flags` make raftogramctl start at the relay.
async function relayToLeader(t, filter) {
  const leader = await cluster.leader();
  const sockets = [];
  let bytes = 0;
  const server = createServer((client) => {
    const node = connect(Number(leader.grpc.split(':')[1]), '127.0.0.1');
    sockets.push(client, node);
    for (const [from, to] of [
      [client, node],
      [node, client],
    ]) {
      from.on('data', (data) => {
        const passed = filter(data, bytes);
        bytes += data.length;
        if (passed) to.write(passed);
      });
      from.on('error', () => {}).on('close', () => to.destroy());
    }
  });
  await new Promise((done) => {
    server.listen(0, '127.0.0.1', done);
  });
  const close = () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  t.after(close);
  const addresses = `127.0.0.1:${server.address().port},${cluster.followersOf(leader)[0].grpc}`;
  return { leader, close, flags: ['-forward', '-addr', addresses, '-timeout', '30s'] };
}

// Starts a command, and returns when half of LARGE has passed and the rest is held back.
async function runToHalf(t, args) {
  let isHeld = false;
  const relay = await relayToLeader(t, (data, bytes) => {
    isHeld ||= bytes > HALF;
    return isHeld ? null : data;
  });
  const command = new Command([...relay.flags, ...args]);
  await command.runsUntil('half of the file', () => isHeld);
  return { relay, command };
}

before(async () => {
  cluster = await Cluster.start({ extra: 'files: {quota: 100MiB, max_bytes: 3MiB}\nsearch: {enabled: true}' });
  await Promise.all(['general', 'types', 'refused', 'failover', 'news', 'other'].map((id) => run(['create', id])));
  largePath = save('large.txt', LARGE);
  largeId = (await json(['send', 'general', '-file', largePath])).files[0].fileId;
});
after(() => {
  killCommands();
  return cluster?.destroy();
});

test('files are sent byte for byte, with a type from their content or extension', async () => {
  const files = [
    ['shot.jpg', PNG, 'image/png'],
    ['fake.png', 'plain text', 'text/plain'],
    ['EXPORT.CSV', Buffer.from('\ufeffa;b\r\n1;2\r\n', 'utf16le'), 'text/csv'],
    ['Gr\u00fc\u00dfe 1', `a${'\u00e4'.repeat(1000)}`, 'text/plain'],
    ['core', Buffer.from([1, 0, 255]), 'application/octet-stream'],
    ['empty', '', 'application/octet-stream'],
  ];
  await run(['send', 'types', 'six files', ...files.flatMap(([name, content]) => ['-file', save(name, content)])]);
  const [message] = await history('types');
  assert.deepEqual(
    message.files.map(({ name, contentType, sha256 }) => [name, sha256, contentType]),
    files.map(([name, content, type]) => [name, createHash('sha256').update(content).digest('hex'), type]),
  );
  const folder = newFolder();
  await Promise.all(message.files.map(({ fileId }) => run(['file', 'get', fileId, folder])));
  for (const [name, content] of files) assert.deepEqual(readFileSync(join(folder, name)), Buffer.from(content));
  const [first] = message.files;
  assert.deepEqual(await json(['file', 'info', first.fileId]), first);
  assert.ok(
    (await run(['history', 'types'])).stdout.includes(`six files [file ${first.fileId}: shot.jpg, 16 bytes] [file `),
  );
});

test('a send with a bad file says why, and sends nothing', async () => {
  const good = save('good.txt', 'good');
  await Promise.all(
    [
      [1, ['-file', good, '-file', `${good}.missing`], /good.txt.missing: No such file/],
      [1, ['-file', cluster.dir], /is a directory/],
      [1, ['-file', save('huge', Buffer.alloc(4 << 20))], /file "huge": .*FILE_TOO_LARGE/],
      [2, Array(11).fill(['-file', good]).flat(), /at most 10 files/],
      [2, ['-file', good, largePath], /give each file its own -file/],
      [2, ['-file', '-'], /needs the file's name/],
      [2, ['-file', '-', '-name', 'a'], /stdin is empty/],
      [2, ['-', '-file', '-', '-name', 'a'], /only one file, or the text/],
      [2, ['-file', good, '-file', good, '-name', 'a'], /-name needs a single -file/],
      [2, ['-file', good, '-name', 'x'.repeat(256)], /1 to 255 bytes/],
      [2, ['-file', good, '-lines'], /exclude each other/],
    ].map(async ([code, args, error]) => assert.match(await fails(code, ['send', 'refused', ...args]), error)),
  );
  const stderr = await fails(1, ['send', 'refused', '-file', good, '-name', 'a\x1b[2J']);
  assert.ok(stderr.includes('a\\x1b[2J') && !stderr.includes('\x1b'), stderr);
  assert.deepEqual(await history('refused'), []);
});

test("a file's own name cannot leave the directory, hide, or disguise itself", async () => {
  const names = {
    '../x': '_._x',
    '.': '_',
    '..': '_.',
    '-rf': '_rf',
    '/a/b\\c': '_a_b_c',
    '.profile': '_profile',
    'a\u202egnp.sh': 'a_gnp.sh',
    ['\u00e4'.repeat(127)]: '\u00e4'.repeat(127),
  };
  const parent = newFolder();
  const folder = join(parent, 'inside');
  mkdirSync(folder);
  await Promise.all(
    Object.keys(names).map(async (name) => {
      const { stdout } = await run(['file', 'get', await upload(name), folder]);
      assert.ok(!stdout.includes('\u202e'));
    }),
  );
  assert.deepEqual(readdirSync(parent), ['inside']);
  assert.deepEqual(readdirSync(folder).sort(), Object.values(names).sort());
  assert.ok((await run(['history', 'general'])).stdout.includes(': a\\u202egnp.sh, 7 bytes]'));
});

test('file get replaces a file only with -force, and never follows a link', async () => {
  const id = await upload('notes.txt', 'new');
  const folder = newFolder();
  const path = join(folder, 'notes.txt');
  writeFileSync(path, 'old', { mode: 0o600 });
  assert.match(await fails(1, ['file', 'get', id, folder]), /notes.txt exists; .*-force/);
  assert.equal(readFileSync(path, 'utf8'), 'old');
  assert.equal((await json(['file', 'get', id, path, '-force'])).path, path);
  assert.deepEqual([readFileSync(path, 'utf8'), statSync(path).mode & 0o777], ['new', 0o600]);

  const [planted, elsewhere] = [newFolder(), newFolder()];
  symlinkSync(join(elsewhere, 'victim'), join(planted, 'notes.txt'));
  symlinkSync(elsewhere, join(planted, 'link'));
  for (const target of [planted, join(planted, 'link')]) {
    assert.match(await fails(1, ['file', 'get', id, target, '-force']), /is a symbolic link/);
  }
  assert.match(await fails(1, ['file', 'get', '0'.repeat(32), elsewhere]), /FILE_NOT_FOUND/);
  assert.deepEqual(readdirSync(elsewhere), []);
  assert.equal(spawnSync(join(BUILD, 'raftogramctl'), [...at(), 'file', 'get', id], { cwd: elsewhere }).status, 0);
  assert.deepEqual(readdirSync(elsewhere), ['notes.txt']);
});

test("a terminal shows the progress, and never a file's content", () => {
  const onTerminal = (...args) =>
    spawnSync(
      'python3',
      [join(ROOT, 'tests/integration/lib/terminal.py'), '[]', join(BUILD, 'raftogramctl'), ...at(), ...args],
      { encoding: 'utf8' },
    ).stdout;
  assert.match(onTerminal('send', 'general', '-file', largePath), /uploading \[.* of 2\.0 MiB/);
  assert.match(onTerminal('file', 'get', largeId, newFolder()), /saving \[.* of 2\.0 MiB/);
  assert.match(onTerminal('file', 'get', largeId, '-'), /redirect stdout/);
});

test('data that is damaged on the way is neither saved nor sent', async (t) => {
  const { flags } = await relayToLeader(t, (data) => {
    const position = data.indexOf(MARKER);
    if (position >= 0) data[position] ^= 1;
    return data;
  });
  const folder = newFolder();
  const path = save('small', MARKER);
  for (const args of [
    ['file', 'get', await upload('small', MARKER), folder],
    ['send', 'refused', '-file', path],
  ]) {
    assert.match((await ctl([...flags, ...args], { code: 1 })).stderr, /wrong SHA-256/);
  }
  assert.deepEqual([readdirSync(folder), await history('refused')], [[], []]);
});

test('a download that is killed leaves nothing', async (t) => {
  const folder = newFolder();
  const { command } = await runToHalf(t, ['file', 'get', largeId, folder]);
  await command.stop();
  assert.deepEqual(readdirSync(folder), []);
});

test('a download does not replace a file that appears meanwhile', async (t) => {
  const path = join(newFolder(), 'large.txt');
  const { relay, command } = await runToHalf(t, ['file', 'get', largeId, path]);
  writeFileSync(path, 'mine');
  relay.close();
  assert.equal((await command.exited).code, 1);
  assert.deepEqual([readdirSync(join(path, '..')), readFileSync(path, 'utf8')], [['large.txt'], 'mine']);
});

test('a download resumes at another node', async (t) => {
  const { relay, command } = await runToHalf(t, ['file', 'get', largeId, '-']);
  await command.runsUntil('its first output', () => command.stdout.length > 0);
  relay.close();
  assert.equal((await command.exited).code, 0, command.stderr);
  assert.ok(command.stdout === LARGE);
});

test('search filters by channel, author and time, and pages', async () => {
  await run(['send', 'news', '-lines', '-author', 'ann'], { input: 'otter one\notter two\nOtter three\x1b[2J\n' });
  await run(['send', 'other', '-author', 'bob', '-file', save('otter.txt', 'x')]);
  const texts = async (...args) => (await json(['search', ...args])).hits.map(({ text }) => text);
  const { hits } = await until('the index', async () => {
    const found = await json(['search', 'otter']);
    return found.hits.length === 4 && !found.isPartial && found;
  });
  const all = ['', 'Otter three\x1b[2J', 'otter two', 'otter one'];
  assert.deepEqual(
    hits.map(({ text }) => text),
    all,
  );
  const newest = Number(hits[0].message.timestampUnixMs);
  const inBerlin = `${new Date(newest + 3600000).toISOString().slice(0, -1)}+01:00`;
  await Promise.all(
    [
      [['otter', '-channel', 'news'], all.slice(1)],
      [['otter', '-author', 'bob'], ['']],
      [['-author', 'ann', '-channel', 'news'], all.slice(1)],
      [['otters'], []],
      [['otters', '-match-forms'], all],
      [
        ['otter', '-without', 'one thr*'],
        ['', 'otter two'],
      ],
      [['otter', '-has-file'], ['']],
      [['otter', '-has'], ['']],
      [['-file-type', 'txt', '-author', 'bob'], ['']],
      [['otter', '-file-type', 'pdf'], []],
      [['otter', '-has-link'], []],
      [['-has-file', '-author', 'bob', '-without', 'otter'], []],
      [['two', 'ott*'], ['otter two']],
      [['"two otter"'], []],
      [['otter', '-since', inBerlin], ['']],
      [['otter', '-before', inBerlin], all.slice(1)],
      [['otter', '-since', '1h', '-before', '9999-01-01'], all],
      [['otter', '-before', '1970-01-01'], []],
    ].map(async ([args, expected]) => assert.deepEqual(await texts(...args), expected, args.join(' '))),
  );

  const { stdout, stderr } = await run(['search', 'otter', '-limit', '2']);
  assert.match(
    stdout,
    /^CHANNEL .*\nother +1 .* bob +\[file \w+: otter.txt, 1 byte\]\nnews +3 .* ann +Otter three\\x1b\[2J\n$/,
  );
  assert.deepEqual(await texts('otter', '-all', '-page', /-page (\S+),/.exec(stderr)[1]), all.slice(2));
  assert.match((await run(['search', 'walrus'])).stderr, /no messages found/);
  assert.match(
    await fails(2, ['search', '-channel', 'news']),
    /needs a word, -author, -has-file, -has-link or -file-type/,
  );
});

test('search continues past a page that ran out of work, and says that it was partial', async () => {
  await run(['send', 'other', '-lines'], { input: `green tea\n${'tea is green\n'.repeat(21000)}` });
  await until('the index', async () => !(await json(['search', 'green', '-limit', '1'])).isPartial);
  const { stdout, stderr } = await run(['search', '"green tea*"']); // the index knows no pair with a prefix
  assert.match(stdout, /^CHANNEL .*\n.* green tea\n$/);
  assert.match(stderr, /results may be partial/);
});

test('search refuses times that are invalid or ambiguous', async () => {
  await Promise.all(
    ['01/02/2026', '2026-02-30', '26-03-01', '2026-03-01T25:00', '2026-03-01 12:00 CET', '7', ''].map(async (time) =>
      assert.match(await fails(2, ['search', 'a', '-since', time]), /-since is like/, time),
    ),
  );
  assert.match(await fails(2, ['search', 'a', '-since', '2026-03-01', '-before', '2026-03-01']), /must be earlier/);
});

test('new flags leave the abbreviations of older ones alone', async () => {
  assert.match(await fails(2, ['status', '-s', 'x']), /does not take -s;/);
  assert.match(await fails(2, ['status', '-pa', 'x']), /name it with -password-file/);
});

test('an upload whose leader dies is stored once', async (t) => {
  const { relay, command } = await runToHalf(t, ['send', 'failover', '-file', largePath]);
  await cluster.kill(relay.leader.index);
  assert.equal((await command.exited).code, 0, command.stderr);
  const again = await json(['send', 'failover', '-file', largePath, '-id', command.stdout.trim().split(' ').at(-1)]);
  assert.deepEqual([again.deduplicated, again.files], [true, undefined]);
  const messages = await history('failover');
  assert.deepEqual(
    messages.map(({ files }) => files.length),
    [1],
  );
  assert.ok((await run(['file', 'get', messages[0].files[0].fileId, '-'])).stdout === LARGE);
});
