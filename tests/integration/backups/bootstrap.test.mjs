// An empty node whose backups.dir or backups.s3 has a series joins or is restored, but bootstraps no empty cluster.
import assert from 'node:assert/strict';
import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, runDaemon, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { MockS3 } from '../lib/s3.mjs';
import { bucketOf } from '../lib/schedules.mjs';

/** @typedef {Cluster['nodes'][number]} Node */

const channelId = 'general';
const REFUSAL = /backups\.dir: .*does not bootstrap.*backup fetch latest.*-restore FILE.*move .* aside/;
const KEY = 'AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX\n';

/** @param {Node} node */
const folderOf = (node) => `${node.dataDir}-backups`;

/** Starts a cluster that has one message, and a backup of it on each node or in the bucket `s3`.
 * @param {import('node:test').TestContext} t @param {number} size
 * @param {{isEncrypted?: boolean, s3?: object}} options */
async function start(t, size, { isEncrypted = false, s3 } = {}) {
  const cluster = await Cluster.create({ size });
  t.after(() => cluster.destroy());
  const key = isEncrypted ? { key_file: saveSecret(cluster.dir, 'key', KEY) } : {};
  cluster.extra = (/** @type {Node} */ node) =>
    `backups: ${JSON.stringify({ ...(s3 ? { s3 } : { dir: folderOf(node) }), ...key })}`;
  cluster.writeConfigs();
  cluster.startAll();
  const leader = await cluster.leader();
  await cluster.client(leader).createChannel({ channelId });
  await cluster.client(leader).send({ channelId, clientMessageId: 'first' });
  for (const node of cluster.nodes) await cluster.ready(node);
  await ctl(['backup', 'now', '-addr', cluster.nodes.map(({ grpc }) => grpc).join(), '-timeout', '30s']);
  return cluster;
}

/** @param {Cluster} cluster @param {Node[]} nodes */
async function wipe(cluster, nodes) {
  await Promise.all(nodes.map((node) => cluster.kill(node.index)));
  for (const node of nodes) rmSync(node.dataDir, { recursive: true });
}

/** @param {Cluster} cluster @param {Node} node */
async function assertHasMessage(cluster, node) {
  await cluster.ready(node);
  assert.equal((await cluster.client(node).all(channelId)).length, 1);
}

/** @param {Node} node @param {string[]} flags */
const daemon = (node, ...flags) => runDaemon(['-config', node.configPath, ...flags], { timeout: 30000 });

for (const isEncrypted of [false, true]) {
  test(`a wiped sole voter refuses to start, and is then restored (encrypted: ${isEncrypted})`, async (t) => {
    const cluster = await start(t, 1, { isEncrypted });
    const [node] = cluster.nodes;
    await wipe(cluster, [node]);
    for (const flags of [['-check-config'], []]) {
      const { code, stderr } = await daemon(node, ...flags);
      assert.equal(code, 1);
      assert.match(stderr, REFUSAL);
    }
    assert.ok(!existsSync(node.dataDir));

    const file = join(cluster.dir, 'fetched');
    await ctl(['backup', 'fetch', 'latest', file, '-config', node.configPath]);
    assert.equal((await daemon(node, '-restore', file)).code, 0);
    assert.equal((await daemon(node, '-check-config')).code, 0);
    await assertHasMessage(cluster, cluster.startNode(0));
  });
}

test('a folder that has only notes is no series', async (t) => {
  const cluster = await start(t, 1);
  const [node] = cluster.nodes;
  await wipe(cluster, [node]);
  const series = join(folderOf(node), readdirSync(folderOf(node))[0]);
  for (const name of ['catalog', 'data']) rmSync(join(series, name), { recursive: true, force: true });
  assert.notDeepEqual(readdirSync(join(series, 'notes')), []);
  await cluster.ready(cluster.startNode(0));
});

test('a wiped voter rejoins, but its series keeps three wiped voters from a new cluster', async (t) => {
  const cluster = await start(t, 3);
  const [keeper, ...others] = cluster.nodes;
  await wipe(cluster, [keeper]);
  const checked = await daemon(keeper, '-check-config');
  assert.equal(checked.code, 0);
  assert.match(checked.stderr, /empty_beside_backups/);
  await assertHasMessage(cluster, cluster.startNode(0));

  await wipe(cluster, cluster.nodes);
  for (const node of others) rmSync(folderOf(node), { recursive: true });
  cluster.startAll();
  // The second time, its data_dir is no longer blank, but has never been part of a cluster.
  for (const isAgain of [false, true]) {
    const { process } = isAgain ? cluster.startNode(0) : keeper;
    process.isAskedToEnd = true;
    assert.equal((await until('the refusal', () => process.result)).code, 1);
    assert.match(process.stderr, REFUSAL);
  }
  for (const node of others) await node.process.event('waiting_for_nodes', { missing: keeper.id });

  renameSync(folderOf(keeper), join(cluster.dir, 'aside'));
  await cluster.ready(cluster.startNode(0));
  assert.deepEqual((await cluster.client(keeper).channels({})).channels, []);
});

/** @param {import('node:test').TestContext} t @param {number} size */
async function startWithBucket(t, size) {
  const store = await MockS3.start();
  store.markers = store.objects; // so that it lists them
  t.after(() => store.destroy());
  const s3 = bucketOf(store, 'backups/');
  const cluster = await start(t, size, { isEncrypted: true, s3 });
  return { store, s3, cluster };
}

test('a wiped sole voter refuses to start beside backups in a bucket, and is then restored', async (t) => {
  const { cluster } = await startWithBucket(t, 1);
  const [node] = cluster.nodes;
  await wipe(cluster, [node]);
  for (const flags of [['-check-config'], []]) {
    const { code, stderr } = await daemon(node, ...flags);
    assert.equal(code, 1);
    assert.match(stderr, /backups\.s3: .*does not bootstrap.*-restore FILE.*its own backups\.s3\.prefix/);
  }
  const file = join(cluster.dir, 'fetched');
  await ctl(['backup', 'fetch', 'latest', file, '-config', node.configPath]);
  assert.equal((await daemon(node, '-restore', file)).code, 0);
  await assertHasMessage(cluster, cluster.startNode(0));
});

test('a bucket that cannot be listed prevents a bootstrap but no rejoining, and another prefix is empty', async (t) => {
  const { store, s3, cluster } = await startWithBucket(t, 3);
  const [node] = cluster.nodes;
  store.refusesListings = true;
  await wipe(cluster, [node]);
  await assertHasMessage(cluster, cluster.startNode(0));

  await wipe(cluster, cluster.nodes);
  cluster.startAll();
  for (const { process } of cluster.nodes) process.isAskedToEnd = true;
  const { process } = await until('a refusal', () => cluster.nodes.find((each) => each.process.result));
  assert.match(process.stderr, /backups\.s3: the bucket cannot be listed.*does not bootstrap.*AccessDenied/);

  await wipe(cluster, cluster.nodes);
  store.refusesListings = false;
  s3.prefix = 'other/';
  cluster.writeConfigs();
  cluster.startAll();
  await cluster.ready(node);
  assert.deepEqual((await cluster.client(node).channels({})).channels, []);
});
