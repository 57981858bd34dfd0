// A file on raftogramctl's stdout becomes private before it gets a secret.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, chownSync, closeSync, openSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ctl } from '../lib/ctl.mjs';
import { PASSWORD, saveSecret } from '../lib/logins.mjs';
import { BUILD } from '../lib/paths.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { totp } from '../lib/totp.mjs';

const ROLE = '    keeper: {channels: {"*": [read, send, create, manage]}, cluster: [users, backup, status]}';
/** @type {string[]} */
let flags;

const { team } = sharedTeam({ size: 1, auth: ROLE }, async () => {
  const { authorization } = await team.join('ann', ['keeper']);
  const token = saveSecret(team.cluster.dir, 'token', authorization.replace('Bearer ', ''));
  flags = ['-addr', team.cluster.nodes[0].grpc, '-timeout', '40s', '-token-file', token];
});

/**
 * Runs a command with stdout redirected to the file `name`. Resolves to the file's mode afterwards.
 * @param {string} line @param {{name?: string, mode?: number, gid?: number}} file
 */
async function modeAfter(line, { name = 'output', mode = 0o644, gid } = {}) {
  const cwd = team.cluster.dir;
  const path = join(cwd, name);
  const fd = openSync(path, 'w');
  chmodSync(path, mode);
  if (gid !== undefined) chownSync(path, -1, gid);
  const child = spawn(join(BUILD, 'raftogramctl'), [...flags, ...line.split(' ')], {
    cwd,
    stdio: ['ignore', fd, 'pipe'],
  });
  closeSync(fd);
  let stderr = '';
  child.stderr?.on('data', (text) => (stderr += text));
  const [code] = await once(child, 'close');
  assert.equal(code, 0, `${line}: ${stderr}`);
  return statSync(path).mode & 0o777;
}

test('other output leaves the mode alone', async () => {
  for (const line of ['create a', 'user create bob', 'token list']) assert.equal(await modeAfter(line), 0o644, line);
});

test('links, tokens and the secrets of hooks are private', async () => {
  for (const line of [
    'invite',
    'invite -unclaimed',
    'user reset bob',
    'token create laptop -o json',
    'app add deployer -roles keeper',
    'app token deployer',
    'hook add a alerts',
    'init made node1=localhost',
  ]) {
    assert.equal(await modeAfter(line), 0o600, line);
  }
  assert.equal(await modeAfter('invite', { mode: 0o640 }), 0o600);
});

test(
  'a group that the file was given keeps its access',
  { skip: process.getuid?.() !== 0 && 'needs root' },
  async () => {
    assert.equal(await modeAfter('invite', { name: 'shared', mode: 0o640, gid: 1 }), 0o640);
    assert.equal(await modeAfter('invite', { name: 'shared', mode: 0o644, gid: 1 }), 0o600);
  },
);

test("a hook's URL stays out of a redirected stderr", async () => {
  const { stdout, stderr } = await ctl([...flags, 'hook', 'add', 'a', 'logged']);
  assert.ok(!stderr.includes(String(stdout).trim()), stderr);
});

test('a signed token is private', async () => {
  const { privateKey } = generateKeyPairSync('ed25519');
  const key = saveSecret(team.cluster.dir, 'key.pem', String(privateKey.export({ type: 'pkcs8', format: 'pem' })));
  assert.equal(await modeAfter(`token new alice -key ${key}`), 0o600);
});

test('a backup and its export are private', async () => {
  assert.equal(await modeAfter('backup save -', { name: 'saved' }), 0o600);
  assert.equal(await modeAfter('backup export saved'), 0o600);
});

test('a second factor and its recovery codes are private', async () => {
  const password = saveSecret(team.cluster.dir, 'password', PASSWORD);
  assert.equal(await modeAfter(`totp setup -password-file ${password}`), 0o600);
  const [secret] = readFileSync(join(team.cluster.dir, 'output'), 'utf8').split('\n');
  assert.equal(await modeAfter(`totp confirm ${totp(secret)}`), 0o600);
});
