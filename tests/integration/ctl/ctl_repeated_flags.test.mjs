// A flag of raftogramctl that is given twice never loses a value in silence.
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { ctl, killCommands } from '../lib/ctl.mjs';
import { saveSecret } from '../lib/logins.mjs';

let team;
let dir;
let flags;

before(async () => {
  team = await Team.create({ size: 1, auth: '    talker: {conversations: [create]}\n' });
  await team.start();
  ({ dir } = team.cluster);
  flags = [
    '-addr',
    team.cluster.nodes[0].grpc,
    '-timeout',
    '30s',
    '-token-file',
    saveSecret(dir, 'token', team.root.authorization.slice(7)),
  ];
});
after(() => {
  killCommands();
  return team?.destroy();
});

const run = (...args) => ctl([...flags, ...args]);
const json = async (...args) => JSON.parse((await run('-o', 'json', ...args)).stdout);

test('the values of -san add up', async () => {
  const folder = join(dir, 'init');
  await ctl(['init', folder, 'n1=127.0.0.1', '-san', 'x.example', '-san=y.example,192.0.2.1', '--san', 'x.example']);
  const names = new X509Certificate(readFileSync(join(folder, 'n1/tls/server.pem'))).subjectAltName;
  for (const name of ['x.example', 'y.example', '192.0.2.1']) assert.ok(names.includes(name), name);
});

test('the values of -roles and -members add up, and an empty one clears the list', async () => {
  const rolesOf = async (...args) => (await json('user', 'bot', ...args)).user.roles.sort();
  assert.deepEqual(await rolesOf('one', '-roles', 'member', '-rol', 'reader', '-roles', 'member'), [
    'member',
    'reader',
  ]);
  assert.deepEqual(await rolesOf('two', '-roles', 'admin', '-roles', '', '-roles', 'reader'), ['reader']);
  await run('user', 'roles', 'root', 'admin,talker');
  const { channelId } = await json('channel', 'create', '-private', 'p', '-members', 'one', '-members', 'two');
  assert.match((await run('channel', 'members', channelId)).stdout, /^one .*^root .*^two /ms);
});

test('the same value may be repeated', async () => {
  assert.equal(
    (await run(...flags, 'channels', '-prefix', 'a', '-prefix=a', '-o', 'json', '-output', 'json')).stderr,
    '',
  );
});

test("a wrapper's setting can be overridden, with a warning", async () => {
  await Promise.all(['x', 'y'].map((text) => run('send', 'a', text)));
  const { stdout, stderr } = await ctl([
    '-addr',
    '127.0.0.1:1',
    '-o',
    'table',
    '-limit',
    '1',
    ...flags,
    'history',
    'a',
    '-o',
    'json',
    '-limit',
    '2',
  ]);
  assert.deepEqual(
    stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line).sequence),
    ['1', '2'],
  );
  assert.deepEqual(stderr.match(/-\w+(?= is given more than once)/g), ['-addr', '-o', '-limit']);
});

test('two values that may both be meant are a usage error', async () => {
  for (const [flag, ...command] of [
    ['-channel', 'search', 'x'],
    ['-author', 'search', 'x'],
    ['-prefix', 'keys'],
    ['-name', 'create', 'b'],
    ['-id', 'send', 'a', 'x'],
    ['-aud', 'token', 'new', 'x'],
    ['-topic', 'channel', 'create', '-private'],
  ]) {
    const { stdout, stderr } = await ctl([...flags, ...command, flag, 'one', flag, 'two'], { code: 2 });
    assert.equal(stdout, '');
    assert.ok(stderr.includes(`${flag} is given more than once`), stderr);
  }
});
