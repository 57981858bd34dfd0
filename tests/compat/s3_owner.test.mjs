// A prefix has one owner, also if the last release has written its markers or still runs on an old data_dir.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { cpSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { assertServes, attach } from '../integration/lib/attachments.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { ctl } from '../integration/lib/ctl.mjs';
import { metric } from '../integration/lib/prometheus.mjs';
import { MockS3 } from '../integration/lib/s3.mjs';
import { lastRelease, TODAY, createCluster, execute, start, stop } from './lib/builds.mjs';

const release = lastRelease();

const run = (cluster, ...args) => ctl([...args, '-addr', cluster.nodes[0].grpc]);

function startWith(build, cluster) {
  cluster.nodes[0].program = build.daemon;
  return start(cluster);
}

// Leaves a stopped cluster of the release with three files, and its backup.
async function prepare(t) {
  const store = await MockS3.start();
  t.after(() => store.destroy());
  const create = () =>
    createCluster(t, release, { size: 1, extra: store.section({ prefix: 'chat/', keep_deleted: '0s' }) });
  const original = await start(await create());
  await original.client(original.nodes[0]).createChannel({ channelId: 'a' });
  const files = [];
  while (files.length < 3) files.push(await attach(original, 'a', randomBytes(10)));
  await run(original, 'file', 'own', '-yes');
  const backup = join(original.dir, 'backup');
  const { stderr } = await ctl(['backup', 'save', backup, '-addr', original.nodes[0].grpc], { code: 1 });
  assert.match(stderr, /its release is too old\n.*-without-s3-files/);
  await run(original, 'backup', 'save', backup, '-without-s3-files');
  await stop(original);

  async function restoreAndOwn() {
    const restored = await create();
    assert.equal(
      (await execute(release.daemon, ['-config', restored.nodes[0].configPath, '-restore', backup])).code,
      0,
    );
    await run(await start(restored), 'file', 'own', '-yes');
    await stop(restored);
    return restored;
  }

  // Removes a file. Resolves to true if the cluster deletes its object, and to false if it gives up the bucket.
  async function deletes(cluster, index) {
    const [node] = cluster.nodes;
    const isGone = async () => (await store.list(`chat/${files[index].fileId}`)).length === 0;
    await cluster.client(node).send({ channelId: 'a', kind: 'DELETE', targetSequence: index + 1 });
    await until('a decision', async () => (await isGone()) || (await metric(node, 'raftogram_files_s3_unowned')) === 1);
    return isGone();
  }

  return { original, files, create, restoreAndOwn, deletes };
}

test(`an upgrade from ${release.name} and a rollback keep the bucket, but an upgraded copy does not`, async (t) => {
  const { original, create, deletes } = await prepare(t);
  const copy = await create();
  cpSync(original.nodes[0].dataDir, copy.nodes[0].dataDir, { recursive: true });
  const knowsCreationTimes = Number((await execute('stat', ['-c', '%W', copy.dir])).stdout) > 0;
  if (knowsCreationTimes) assert.equal(await deletes(await startWith(TODAY, copy), 0), false);
  assert.equal(await deletes(await startWith(TODAY, original), 1), true);
  await stop(original);
  assert.equal(await deletes(await startWith(release, original), 2), true);
});

test(`of the clusters that ${release.name} has left on one prefix, only the chosen one deletes`, async (t) => {
  const { original, files, restoreAndOwn, deletes } = await prepare(t);
  const [abandoned, chosen] = [await restoreAndOwn(), await restoreAndOwn()];
  assert.equal(await deletes(await startWith(TODAY, original), 0), false);
  await run(await startWith(TODAY, chosen), 'file', 'own', '-yes');
  assert.equal(await deletes(await startWith(release, abandoned), 0), false);
  await assertServes(chosen.nodes[0], files);
  assert.equal(await deletes(chosen, 1), true);
  // The node also reports the object that the chosen cluster has deleted.
  const { code, stderr } = await execute(TODAY.ctl, [
    'file',
    'own',
    '-yes',
    '-addr',
    abandoned.nodes[0].grpc,
    '-timeout',
    '30s',
  ]);
  assert.deepEqual([code, stderr.includes(`${files[1].fileId} is missing`)], [1, true], stderr);
  assert.equal(await deletes(chosen, 2), false);
});

test(`beside a node of ${release.name}, either leader deletes, and its \`file own\` covers all moved nodes`, async (t) => {
  const store = await MockS3.start();
  t.after(() => store.destroy());
  const cluster = await createCluster(t, release, { extra: store.section({ keep_deleted: '0s' }) });
  const [old, ...upgraded] = cluster.nodes;
  for (const node of upgraded) node.program = TODAY.daemon;
  await start(cluster);
  await cluster.client(await cluster.leader()).createChannel({ channelId: 'a' });
  await run(cluster, 'file', 'own', '-yes');
  for (let i = 0; i < 3; i++) await attach(cluster, 'a', randomBytes(10));
  assert.equal(store.objects.size, 3);

  async function assertDeletes(leader, targetSequence) {
    if ((await cluster.leader()) !== leader) await run(cluster, 'transfer-leader', leader.id);
    await until('the new leader', async () => (await cluster.leader()) === leader);
    await cluster.client(leader).send({ channelId: 'a', kind: 'DELETE', targetSequence });
    await until(`deletion ${targetSequence}`, () => store.objects.size === 3 - targetSequence);
  }

  await assertDeletes(upgraded[0], 1);
  await assertDeletes(old, 2);
  for (const node of upgraded) {
    await cluster.stopNode(node.index);
    renameSync(node.dataDir, (node.dataDir += '-moved'));
    cluster.writeConfigs();
    cluster.startNode(node.index);
    await cluster.ready(node);
    await until('the move to be logged', () => readFileSync(join(node.dataDir, 'location'), 'utf8').includes('-moved'));
    await until('the cluster to give up', async () => (await metric(old, 'raftogram_files_s3_unowned')) === 1);
  }
  await run(cluster, 'file', 'own', '-yes');
  await assertDeletes(upgraded[1], 3);
});
