// Copies of a machine write to the original's series, with its ids, paths and addresses.
// Long: it waits for schedules.
import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { metric } from '../lib/prometheus.mjs';
import { MockS3 } from '../lib/s3.mjs';
import {
  bucketOf,
  change,
  create,
  listed,
  offline,
  offlineJson,
  say,
  section,
  start,
  statusOf,
  statusText,
  take,
} from '../lib/schedules.mjs';

const keep = { last: 2, daily: 0, weekly: 0 };

// Stops the nodes, saves their data under one name, and starts them with that of another.
async function swap(cluster, saved, loaded = saved) {
  await Promise.all(cluster.nodes.map(({ index }) => cluster.kill(index)));
  for (const { dataDir } of cluster.nodes) {
    cpSync(dataDir, `${dataDir}.${saved}`, { recursive: true });
    rmSync(dataDir, { recursive: true });
    cpSync(`${dataDir}.${loaded}`, dataDir, { recursive: true });
  }
  await start(cluster);
}

async function sayMany(cluster, count) {
  const leader = await cluster.leader();
  for (let i = 0; i < count; i += 1) await say(cluster, `message ${i}`, leader);
}

const untilPruned = (node, id) => until('the pruning', async () => !(await listed(node)).includes(id), { every: 500 });

test('an older snapshot of the running machine prunes only its own backups, until backup own', async (t) => {
  const [cluster, node] = await create(t, { keep });
  const shared = await change(cluster, node);
  await node.process.pause();
  cpSync(node.dataDir, `${node.dataDir}.snapshot`, { recursive: true });
  node.process.resume();
  await sayMany(cluster, 20);
  const original = await change(cluster, node);
  await swap(cluster, 'original', 'snapshot');
  for (let i = 0; i < 40; i += 1) await cluster.client(node).propose({ op: 'SET', key: 'a', value: `${i}` }); // a longer log
  const ids = [];
  while (ids.length < 5) ids.push(await change(cluster, node));
  await untilPruned(node, ids[2]);
  const { backups } = await offlineJson(node, ['list']);
  assert.deepEqual(
    backups.map(({ id, history }) => [id, history]),
    [
      [shared, 1],
      [original, 1],
      [ids[3], 2],
      [ids[4], 2],
    ],
  );
  assert.deepEqual([backups[1].host, backups[1].continues], [hostname(), shared]);
  assert.match(
    await statusText(node),
    new RegExp(`SEVERAL HISTORIES[^]*this history .*${ids[4]}[^]*another history .*${original}`),
  );
  assert.equal(await metric(node, 'raftogram_backup_histories'), 2);
  const { stdout, stderr } = await offline(node, ['fetch', 'latest', join(cluster.dir, 'fetched'), '-o', 'json']);
  assert.equal(JSON.parse(stdout).messageCount, '22');
  assert.match(stderr, new RegExp(`taking ${original}[^]*another history ends with ${ids[4]}`));
  assert.match(
    (await offline(node, ['prune', '-before', new Date().toISOString()], { code: 1 })).stderr,
    new RegExp(`${original} .*backup own`),
  );

  await ctl(['backup', 'own', '-yes', '-addr', node.grpc]);
  assert.deepEqual((await statusOf(cluster, node)).histories, []);
  await change(cluster, node);
  assert.equal((await listed(node)).length, 2);
  assert.equal((await offline(node, ['fetch', 'latest', join(cluster.dir, 'fetched')])).stderr, '');
});

test('a clone that boots first and gets no message does not hide the original', async (t) => {
  const [cluster, node] = await create(t, { keep });
  await change(cluster, node);
  await swap(cluster, 'original');
  await cluster.client(node).propose({ op: 'SET', key: 'a', value: 'b' });
  await take(cluster, node);
  await swap(cluster, 'clone', 'original');
  await sayMany(cluster, 20);
  const original = await change(cluster, node);
  assert.equal((await statusOf(cluster, node)).histories.length, 2);
  await swap(cluster, 'later', 'clone');
  const ids = [await change(cluster, node), await change(cluster, node), await change(cluster, node)];
  await untilPruned(node, ids[0]);
  assert.match(
    (await offline(node, ['fetch', 'latest', join(cluster.dir, 'fetched')])).stderr,
    new RegExp(`taking ${original}`),
  );
});

test('in a bucket, a replaced node continues the history, and a copy of all nodes does not, even with a longer log', async (t) => {
  const store = await MockS3.start();
  store.markers = store.objects; // so that it lists them
  const cluster = await Cluster.start({ extra: section({ s3: bucketOf(store, 'backups/'), keep }) });
  t.after(() => cluster.destroy().finally(() => store.destroy()));
  const [first, second, third] = cluster.nodes;
  await cluster.client(await cluster.leader()).createChannel({ channelId: 'a' });
  await change(cluster, first);
  await swap(cluster, 'snapshot');
  await change(cluster, second);
  await cluster.kill(second.index);
  rmSync(second.dataDir, { recursive: true });
  await cluster.ready(cluster.startNode(second.index));
  await change(cluster, second);
  const original = await change(cluster, first);
  assert.deepEqual((await statusOf(cluster, first)).histories, []);

  await store.stop();
  await swap(cluster, 'original', 'snapshot');
  await sayMany(cluster, 30);
  await store.restart();
  let last;
  for (const node of [third, second, first]) last = await until('a backup', () => change(cluster, node));
  assert.deepEqual(
    (await statusOf(cluster, first)).histories.map(({ backupId }) => backupId),
    [last, original],
  );
});
