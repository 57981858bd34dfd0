// A full store or volume refuses growth, and still does what frees space.
// Long: it fills disks.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFileSync, mkdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { LeadingClient } from '../lib/leading.mjs';
import { errorDetails, refusal, refused } from '../lib/messenger.mjs';
import { canMount, mountDisk, needs, unmountDisk } from '../lib/needs.mjs';
import { compact, ctl, filesWith, purge, statusOf } from '../lib/space.mjs';

const MIB = 1 << 20;
const FULL = { code: 'RESOURCE_EXHAUSTED', reason: 'DISK_FULL' };
const range = (count, make) => Array.from({ length: count }, (_, i) => make(i));
const large = (channelId) => ({ channelId, payload: Buffer.alloc(60000, 'LARGE ') });

// Runs `body` with a cluster that has the channels a and b. `volumeMib`: each node gets a file system.
async function withCluster({ size, extra, volumeMib }, body) {
  const cluster = await Cluster.create({ size, extra });
  const mounted = volumeMib ? cluster.nodes.map((node) => node.dataDir) : [];
  try {
    for (const folder of mounted) {
      mkdirSync(folder);
      assert.equal(mountDisk(folder, volumeMib * MIB).status, 0);
    }
    cluster.startAll();
    const client = new LeadingClient(cluster, await cluster.leader());
    for (const channelId of ['a', 'b']) await client.createChannel({ channelId });
    await body(cluster, client);
  } finally {
    await Promise.all(cluster.nodes.map((node) => node.process?.stop('SIGKILL')));
    mounted.forEach(unmountDisk);
    await cluster.destroy();
  }
}

// Repeats `write`, eight at a time, until one is refused. Resolves to the number that succeeded.
async function fill(write) {
  let count = 0;
  await until(
    'DISK_FULL',
    async () => {
      const results = await Promise.allSettled(range(8, write));
      const errors = results.filter(({ status }) => status === 'rejected').map(({ reason }) => reason);
      count += results.length - errors.length;
      return errors.some((error) => errorDetails(error).info?.reason === 'DISK_FULL');
    },
    { every: 0 },
  );
  return count;
}

async function fillCluster(cluster, write) {
  let count = 0;
  await until('a majority to be full', async () => {
    count += await fill(write);
    const states = await Promise.all(cluster.running.map(statusOf));
    return states.filter((status) => status.is_store_full).length > states.length / 2;
  });
  return count;
}

async function restart(cluster, whileDown = () => {}) {
  await Promise.all(cluster.nodes.map((node) => cluster.kill(node.index)));
  whileDown();
  cluster.startAll();
  await cluster.leader();
}

// Another program takes all that is free.
function stuff(node) {
  for (const bytes of [MIB, 4096]) {
    assert.throws(
      () => {
        for (;;) appendFileSync(join(node.dataDir, 'other'), Buffer.alloc(bytes));
      },
      { code: 'ENOSPC' },
    );
  }
}

const writesAgain = (client) => until('a write to succeed', () => client.send(large('b')));
const update = (client, channelId, retention) =>
  client.call(client.messenger, 'UpdateChannel', { channelId, retention });
const storeBytes = (node) => statSync(join(node.dataDir, 'store', 'data.mdb')).size;
async function succeed(cluster, ...args) {
  const { code, stderr } = await ctl(cluster, ...args, '-timeout', '30s');
  assert.equal(code, 0, stderr);
}

describe('at limits.store_size', { concurrency: 2 }, () => {
  const extra = 'limits: {store_size: 8MiB}';

  test('three full nodes refuse growth only, also after a restart, and a purge makes them writable', () =>
    withCluster({ size: 3, extra }, async (cluster, client) => {
      await client.sendAll(range(3, () => ({ channelId: 'b', payload: Buffer.from('small') })));
      await client.propose({ op: 'SET', key: 'k', value: 'v' });
      const count = await fillCluster(cluster, () => client.send(large('a')));
      assert.ok(count * 60000 > 6 * MIB && count * 60000 < 8 * MIB, `${count} messages fill it`);
      await restart(cluster);
      assert.deepEqual(await refusal(client.send({ channelId: 'b' })), FULL);
      assert.deepEqual(await refusal(client.createChannel({ channelId: 'c' })), FULL);
      assert.equal((await client.all('a')).length, count);

      await client.send({ channelId: 'b', kind: 'DELETE', targetSequence: 1 });
      assert.equal((await client.propose({ op: 'DELETE', key: 'k' })).success, true);
      await succeed(cluster, 'verify');
      await succeed(cluster, 'backup', 'save', join(cluster.dir, 'backup'));
      await update(client, 'b', { maxMessages: 2 });
      await client.call(client.messenger, 'DeleteChannel', { channelId: 'b' });

      await purge(client, 'a');
      await client.createChannel({ channelId: 'b' });
      assert.ok((await fillCluster(cluster, () => client.send(large('b')))) > count * 0.9);
      for (const node of cluster.nodes) assert.ok(storeBytes(node) <= 8 * MIB);
    }));

  test('a member of a full cluster can be replaced', () =>
    withCluster({ size: 3, extra }, async (cluster, client) => {
      await fillCluster(cluster, () => client.send(large('a')));
      const [old] = cluster.followersOf(await cluster.leader());
      const node = await cluster.enlist();
      cluster.startNode(node.index);
      await succeed(cluster, 'member', 'replace', old.id, `${node.id}=${node.raft},${node.grpc}`);
      await until('the old member to leave', () => !old.process.isRunning);
      old.process = null; // its exit is no failure
    }));

  test('ageing goes on, and makes a full node writable', () =>
    withCluster({ size: 1, extra }, async (cluster, client) => {
      await fillCluster(cluster, () => client.send(large('a')));
      const {
        messages: [first],
      } = await client.history({ channelId: 'a', limit: 1 });
      await update(client, 'a', { maxAgeMs: Date.now() + 1500 - Number(first.timestampUnixMs) });
      await writesAgain(client);
    }));

  test('a purge of small messages that share their pages with others makes it writable', () =>
    withCluster({ size: 1, extra: 'limits: {store_size: 2MiB}' }, async (cluster, client) => {
      const message = (i) => ({ channelId: 'ab'[i % 2], payload: Buffer.alloc(300) });
      await fillCluster(cluster, () => client.sendAll(range(4, message)));
      await purge(client, 'a');
      await until('it to have space', async () => !(await statusOf(cluster.nodes[0])).is_store_full);
      assert.ok((await fill(() => client.send(large('b')))) > 8);
    }));

  test('a follower whose smaller store has overflowed recovers by a purge', () =>
    withCluster(
      { size: 3, extra: (node) => (node.index === 2 ? 'limits: {store_size: 2MiB}' : '') },
      async (cluster, client) => {
        const small = cluster.nodes[2];
        if (client.leader === small) await client.transfer(cluster.nodes[0].id);
        await client.follow(client.leader);
        await until('6 MiB to be written', async () => (await client.send(large('a'))).sequence >= 100, { every: 0 });
        await until('it to be full', async () => (await statusOf(small)).is_store_full);
        await small.process.event('store_commit_failed');
        assert.deepEqual((await ctl(cluster, 'status')).stdout.match(/^\S+(?=: DISK FULL)/gm), [small.id]);
        const [error] = await once(cluster.client(small).cluster.Backup({}).resume(), 'error');
        assert.equal(errorDetails(error).info.reason, 'DISK_FULL');
        await purge(client, 'a');
        await until('it to have space', async () => !(await statusOf(small)).is_store_full);
        await succeed(cluster, 'verify');
      },
    ));
});

describe('on a full volume', { concurrency: 2, ...needs(canMount(), 'may not mount') }, () => {
  test('that the nodes have filled, each purge makes them writable, also after a restart', () =>
    withCluster({ size: 3, volumeMib: 32 }, async (cluster, client) => {
      const count = await fillCluster(cluster, () => client.send(large('a')));
      assert.ok(count * 60000 > 14 * MIB, `${count} messages fill it`);
      const error = await refused(compact(cluster.client(cluster.nodes[0])));
      assert.equal(errorDetails(error).info.reason, 'DISK_FULL');
      assert.match(error.details, /needs \d+ MiB/);
      await restart(cluster, () => cluster.nodes.forEach(stuff));
      assert.deepEqual(await refusal(client.send({ channelId: 'b' })), FULL);
      assert.equal((await client.all('a')).length, count);
      const { code, stderr } = await ctl(cluster, 'backup', 'save', join(cluster.dir, 'backup'), '-timeout', '20s');
      assert.equal(code, 1);
      assert.match(stderr, /DISK_FULL/);

      await purge(client, 'a');
      await writesAgain(client);
      assert.ok((await fillCluster(cluster, () => client.send(large('b')))) > count * 0.7);
      await purge(client, 'b');
      await succeed(cluster, 'compact');
      for (const node of cluster.nodes) assert.deepEqual(filesWith(node.dataDir, 'LARGE'), []);
      await succeed(cluster, 'backup', 'save', join(cluster.dir, 'backup'));
    }));

  test('that another program has filled, a purge and Compact work from the reserve', () =>
    withCluster({ size: 1, volumeMib: 48 }, async (cluster, client) => {
      const [node] = cluster.nodes;
      await client.send({ channelId: 'b', payload: Buffer.from('kept') });
      for (let i = 0; i < 50; i += 1) await client.send(large('a'));
      await until('it to be full', async () => {
        stuff(node);
        return client.send(large('a')).then(
          () => false,
          (error) => errorDetails(error).info?.reason === 'DISK_FULL',
        );
      });
      await purge(client, 'a');
      await compact(client);
      assert.deepEqual(filesWith(node.dataDir, 'LARGE'), []);
      await writesAgain(client);
      assert.equal(String((await client.all('b'))[0].payload), 'kept');
    }));

  test('a channel with a size limit takes many times the volume without a refusal', () =>
    withCluster({ size: 1, volumeMib: 16 }, async (cluster, client) => {
      await update(client, 'a', { maxBytes: MIB });
      for (let i = 0; i < 100; i += 1) await Promise.all(range(8, () => client.send(large('a'))));
      assert.equal((await client.send(large('a'))).sequence, '801');
    }));
});

test('a full volume without space for the lock file is named, and is no crash', needs(canMount(), 'cannot mount'), () =>
  withCluster({ size: 1, volumeMib: 64 }, async (cluster) => {
    const [node] = cluster.nodes;
    await cluster.stopNode(0);
    rmSync(join(node.dataDir, 'store', 'lock.mdb'));
    assert.throws(() => appendFileSync(join(node.dataDir, 'filler'), Buffer.alloc(64 * MIB)), { code: 'ENOSPC' });
    cluster.startNode(0);
    await until('the node to exit', () => !node.process.isRunning);
    assert.equal(node.process.result.code, 1);
    assert.match(node.process.stderr, /make room/);
    rmSync(join(node.dataDir, 'filler'));
    await cluster.ready(cluster.startNode(0));
  }),
);
