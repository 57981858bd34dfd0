// The section backups: what -check-config and a reload refuse, and the key that init makes.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Cluster, runDaemon } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { section } from '../lib/schedules.mjs';

const cluster = await Cluster.create({ size: 1 });
const [node] = cluster.nodes;
after(() => cluster.destroy());

// Resolves to the error, or to '' if the file passes.
async function check(keys, dataDir = node.dataDir) {
  writeFileSync(node.configPath, cluster.config(node).replace(node.dataDir, dataDir) + section(keys));
  const { code, stderr } = await runDaemon(['-config', node.configPath, '-check-config'], { cwd: cluster.dir });
  return code === 0 ? '' : `exit ${code}: ${stderr}`;
}

test('verify_every is 0, or at least a second', async () => {
  for (const value of [0, '1s']) assert.equal(await check({ verify_every: value }), '');
  assert.match(await check({ verify_every: '999ms' }), /:\d+: backups\.verify_every: must be at least 1s/);
});

test('a URL is no path, but an existing data_dir of such a name still opens', async () => {
  assert.match(await check({}, 's3://chat'), /cluster\.data_dir: is a URL/);
  mkdirSync(join(cluster.dir, 's3:/chat'), { recursive: true, mode: 0o700 });
  assert.equal(await check({}, 's3://chat'), '');
  for (const dir of ['s3://chat', 's3:host/chat', 'nas:/export', 'smb://me:hunter2@nas/chat']) {
    const error = await check({ dir });
    assert.match(error, /backups\.dir: is a URL.*backups\.s3/);
    assert.doesNotMatch(error, /hunter2/);
  }
  for (const dir of ['./s3://chat', 'since-12:30/chat']) assert.equal(await check({ dir }), '');
});

test('-check-config and a reload say what is wrong with the key file', async () => {
  assert.equal(await check({}), '');
  await cluster.ready(cluster.startNode(0));
  const path = join(cluster.dir, 'key');
  assert.match(await check({ key_file: 'AGE-SECRET-KEY-1GFPY' }), /^(?!.*GFPY).*is the key itself/s);
  assert.match(await check({ key_file: path }), /backups\.key_file: .*No such file/);
  writeFileSync(path, 'age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj\n', { mode: 0o600 });
  const { code, stderr } = await runDaemon(['-reload', String(node.process.child.pid)]);
  assert.match(stderr, /backups\.key_file: .*key:1: is a public key/);
  assert.equal(code, 1);
});

test('init -backup-key gives all nodes one private key, later ones too, and asks for a copy', async () => {
  const directory = join(cluster.dir, 'made');
  const read = (...path) => readFileSync(join(directory, ...path), 'utf8');
  const { stdout } = await ctl(['init', directory, 'a=a.example', 'b=b.example', 'd=d.example', '-backup-key']);
  assert.match(stdout, /lost without a copy of that key elsewhere/);
  const add = ['init', '-add-node', directory, 'c=c.example', '-in-place'];
  assert.match((await ctl([...add, '-backup-key'], { code: 2 })).stderr, /is for a new cluster/);
  await ctl(add);
  for (const name of 'abcd') {
    assert.equal(read(name, 'backup.key'), read('a', 'backup.key'));
    assert.equal(statSync(join(directory, name, 'backup.key')).mode & 0o077, 0);
  }
  assert.match(read('b', 'raftogram.yaml'), /key_file: \/etc\/raftogram\/backup\.key/);
  assert.match(read('c', 'raftogram.yaml'), /key_file: \.\/backup\.key/);

  const other = await ctl(['init', join(directory, 'other'), 'a=127.0.0.1', '-backup-key', '-in-place', '-o', 'json']);
  assert.match(other.stderr, /lost without a copy/);
  assert.notEqual(read('other/a/backup.key').slice(-75), read('a/backup.key').slice(-75));
  for (const name of ['c', 'other/a']) {
    const { code, stderr } = await runDaemon(['-config', 'raftogram.yaml', '-check-config'], {
      cwd: join(directory, name),
    });
    assert.equal(code, 0, stderr);
  }
});
