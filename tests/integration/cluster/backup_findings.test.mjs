// `backup verify` runs the checker of records.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { BUILD, Cluster, runDaemon } from '../lib/cluster.mjs';
import { upload } from '../lib/files.mjs';

const CHUNK_BYTES = 65472;

test('backup verify warns of inconsistent records, names the first 100, and still succeeds', async (t) => {
  const cluster = await Cluster.create({ size: 1, extra: 'files: {quota: 16MiB}' });
  t.after(() => cluster.destroy());
  const [node] = cluster.nodes;
  cluster.startAll();
  await cluster.leader();
  await cluster.ready(node);
  await cluster.client(node).createChannel({ channelId: 'a' });
  const { fileId } = await upload(node, 'a', Buffer.alloc(101 * CHUNK_BYTES));
  execFileSync(join(BUILD, 'raftogramctl'), ['verify', '-addr', node.grpc]); // then the file is in the store
  cluster.closeClients();
  await cluster.stopNode(0);

  let backups = 0;
  async function verify() {
    const path = join(cluster.dir, `backup${backups++}`);
    assert.equal((await runDaemon(['-config', node.configPath, '-salvage', path])).code, 0);
    const { status, stdout, stderr } = spawnSync(
      join(BUILD, 'raftogramctl'),
      ['backup', 'verify', path, '-o', 'json'],
      { encoding: 'utf8' },
    );
    assert.equal(status, 0, stderr);
    assert.ok(JSON.parse(stdout).stateHash);
    return stderr.split('\n').slice(0, -1);
  }
  const overwrite = (tag, id, value) =>
    execFileSync(join(BUILD, 'raftogram-alter-store'), [
      '-record',
      join(node.dataDir, 'store'),
      `${Buffer.from(`\0${tag}`).toString('hex')}${id}`,
      value,
    ]);

  assert.deepEqual(await verify(), []);
  overwrite('fq', '', '\x01\x01');
  assert.equal((await verify())[0], 'raftogramctl: warning: file usage "": disagrees with other records');
  overwrite('ff', fileId, 'no file');
  const lines = await verify();
  assert.equal(lines[0], `raftogramctl: warning: file "${fileId}": is malformed`);
  assert.equal(lines.length, 101);
  // The file, its chunks, its index entry and two counts.
  assert.match(lines.at(-1), /inconsistent records: 105;/);
});
