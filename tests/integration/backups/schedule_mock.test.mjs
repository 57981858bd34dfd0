// Scheduled backups into a bucket that refuses, changes its key, or is shared with a copy of the cluster.
// Long: it waits for schedules.
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { test } from 'node:test';
import { Cluster, runDaemon, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { MockS3, refuse } from '../lib/s3.mjs';
import { bucketOf, say, section, statusOf, take, untilStatus } from '../lib/schedules.mjs';

async function create(t, every) {
  const store = await MockS3.start();
  store.markers = store.objects; // so that it lists them
  const extra = section({ s3: bucketOf(store, 'backups/'), every });
  const cluster = await Cluster.start({ size: 1, extra });
  t.after(async () => {
    await cluster.destroy();
    await store.destroy();
  });
  const [node] = cluster.nodes;
  await cluster.client(node).createChannel({ channelId: 'a' });
  await untilStatus('a first backup', cluster, node, (status) => status.lastBackupId && !status.isRunning);
  return { store, cluster, node, extra };
}

test('a full bucket stays an error, although it can be read', async (t) => {
  const { store, cluster, node } = await create(t, '1h');
  store.intercept = ({ method }, response) => method === 'PUT' && (refuse(response, 403, 'QuotaExceeded'), true);
  await say(cluster, 'still works');
  await assert.rejects(take(cluster, node), /QuotaExceeded/);
  const polls = () => store.requests.filter(({ method, key }) => method === 'GET' && key.endsWith('/schedule')).length;
  const before = polls();
  await untilStatus('two more polls', cluster, node, () => polls() >= before + 2);
  assert.match((await statusOf(cluster, node)).error, /QuotaExceeded/);
  store.intercept = undefined;
  await take(cluster, node);
  assert.equal((await statusOf(cluster, node)).error, '');
});

test('a bucket whose listing omits new objects is an error, and no reason to try forever', async (t) => {
  const { store, cluster, node } = await create(t, '1h');
  const listed = [...store.objects.keys()];
  store.objects.keys = () => listed.filter((key) => store.objects.has(key)).values();
  await say(cluster, 'never listed');
  await assert.rejects(take(cluster, node), /listing omits new objects/);
  assert.match((await statusOf(cluster, node)).error, /listing omits new objects/);
  delete store.objects.keys;
  await take(cluster, node);
  assert.equal((await statusOf(cluster, node)).error, '');
});

const chunkListings = (store) => store.listings.filter(({ prefix }) => !prefix.endsWith('/catalog/')).length;

test('a scheduled run that finds no change does not list the chunks', async (t) => {
  const { store, cluster, node } = await create(t, '1s');
  await take(cluster, node);
  const [sinceMs, before] = [Date.now(), chunkListings(store)];
  await untilStatus('a later run', cluster, node, ({ lastSuccessUnixMs }) => Number(lastSuccessUnixMs) > sinceMs);
  assert.equal(chunkListings(store), before);
});

// polls_test.c shows that a day has at most 750 polls, however often Status is called.
test('an idle day costs under 2,500 GETs and listings, also with two histories and a large series', async (t) => {
  const { store, cluster, node } = await create(t, '1h');
  await say(cluster, 'the last change');
  const { backupId } = await take(cluster, node);
  for (const [key, bytes] of [...store.objects].filter(([each]) => each.includes(`${backupId}-origin`))) {
    store.objects.delete(key);
    store.objects.set(key.replace('origin-00000000-00000000', `origin-${backupId}`), bytes);
  }
  await untilStatus('two histories', cluster, node, ({ histories }) => histories.length === 2);
  await take(cluster, node);

  const gets = () => store.requests.filter(({ method }) => method === 'GET');
  const polls = () => gets().filter(({ key }) => key.includes('/node-')).length;
  async function costOf(work, chunkListingCount = 0) {
    Object.assign(store, { requests: [], listings: [] });
    await work();
    assert.equal(chunkListings(store), chunkListingCount);
    return [gets().length, store.listings.length];
  }
  const run = await costOf(() => take(cluster, node), 1); // a scheduled one costs less
  const watched = await costOf(() => untilStatus('polls', cluster, node, () => polls() >= 4));
  const day = run.map((count, i) => 24 * count + (750 * watched[i]) / polls());
  assert.ok(Math.max(...day) < 2500, `${day} GETs and listings`);
});

test('a new key needs no restart, and -check-config tries the key', async (t) => {
  const { store, cluster, node } = await create(t, '1h');
  store.renewCredentials();
  await say(cluster, 'with the new key');
  assert.equal((await take(cluster, node)).isUnchanged, false);
  const check = () => runDaemon(['-config', node.configPath, '-check-config']);
  assert.equal((await check()).code, 0);
  store.credentials.keyId = 'revoked';
  assert.match((await check()).stderr, /backups\.s3.*InvalidAccessKeyId/);
});

test('a node that is added to a copy of the cluster is no owner either, until backup own', async (t) => {
  const { store, cluster, node, extra } = await create(t, '1s');
  const copy = await Cluster.create({ size: 1, extra });
  t.after(() => copy.destroy());
  await cluster.stopNode(0);
  cpSync(node.dataDir, copy.nodes[0].dataDir, { recursive: true });
  await copy.ready(copy.startNode(0));
  await take(copy, copy.nodes[0]);
  const added = await copy.addReadReplica();
  await take(copy, added);
  assert.equal((await statusOf(copy, added)).isUnowned, true);

  await ctl(['backup', 'own', '-yes', '-addr', copy.nodes.map(({ grpc }) => grpc).join()]);
  assert.equal((await statusOf(copy, added)).isUnowned, false);
  await until(
    'no trace of a copy',
    async () => !(await store.list()).some(({ key }) => key.endsWith('schedule-unowned')),
  );
  await Promise.all(copy.nodes.map(({ index }) => copy.kill(index)));
});
