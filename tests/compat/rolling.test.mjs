// Clusters in which the last release and today's daemon run side by side.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { delay, until } from '../integration/lib/cluster.mjs';
import { Senders, fill } from '../integration/lib/load.mjs';
import {
  lastRelease,
  TODAY,
  assertNothingQuarantined,
  createCluster,
  makeLeader,
  restartAs,
  start,
} from './lib/builds.mjs';
import { ReleaseClient } from './lib/client.mjs';

const release = lastRelease();

const CHANNEL = 'load';
const CHECKPOINT_ENTRIES = 1024; // the nodes compare their hashes at each multiple

// The first starts are killed at once.
async function upgradeWithKills(cluster, node) {
  assert.equal((await cluster.stopNode(node.index)).code, 0);
  node.program = TODAY.daemon;
  for (const ms of [5, 20, 60]) {
    cluster.startNode(node.index);
    await delay(ms);
    await cluster.kill(node.index);
  }
  await restartAs(cluster, node, TODAY);
}

async function assertConsistent(client) {
  await until('the same state on all nodes', async () => {
    const { isConsistent, members } = await client.call('Verify');
    assert.ok(isConsistent);
    return members.length === 3 && members.every(({ error }) => error === '');
  });
}

test(`under writes, a cluster of ${release.name} goes to this build, back, forward again and is finalized`, async (t) => {
  const cluster = await start(await createCluster(t, release));
  const client = new ReleaseClient(TODAY, cluster);
  const first = { channelId: 'kept', authorId: 'ann', clientMessageId: 'first' };
  await client.call('CreateChannel', { channelId: CHANNEL, name: 'Load' });
  await client.call('CreateChannel', { channelId: first.channelId });
  await client.call('SendMessage', first);
  const senders = new Senders(cluster, { channelId: CHANNEL, count: 4 });

  // Writes go on for `entries` more, and all nodes have what was written before.
  async function assertServes(entries = 50) {
    const value = `${senders.acknowledged.size}`;
    await until('more writes', () => senders.acknowledged.size >= Number(value) + entries, { timeout: 120000 });
    assert.deepEqual(await client.call('SendMessage', first), { sequence: '1', deduplicated: true });
    await until(
      'a key to be set',
      async () =>
        (await client.call('Propose', { data: Buffer.from(JSON.stringify({ op: 'SET', key: 'count', value })) }))
          .success,
    );
    assert.equal((await client.call('Read', { key: 'count' })).value, value);
    for (const node of cluster.nodes) {
      const { messages } = await cluster.client(node).history({ channelId: CHANNEL, afterSequence: value, limit: 1 });
      assert.equal(messages.length, 1, node.id);
    }
  }

  // Each node leads once while the releases are mixed.
  async function roll(restart, entries) {
    for (const node of cluster.nodes) {
      await restart(node);
      await assertServes(entries);
      await makeLeader(cluster, node);
      await assertServes();
    }
    await assertConsistent(client);
  }

  await assertServes();
  await roll((node) => upgradeWithKills(cluster, node), CHECKPOINT_ENTRIES / 2);
  await roll((node) => restartAs(cluster, node, release));
  await roll((node) => restartAs(cluster, node, TODAY));
  await until('the finalization', () => client.call('FinalizeUpgrade'));
  await assertServes();
  await senders.stop();
  t.diagnostic(`${await senders.verify()} acknowledged messages`);
  await assertConsistent(client);
  for (const node of cluster.nodes) {
    assertNothingQuarantined(node);
    assert.equal((await cluster.status(node)).upgrade.usedFormat, TODAY.format);
  }

  await client.call('UpdateChannel', { channelId: CHANNEL, retention: { maxMessages: 10 } });
  const [[clientMessageId, sequence]] = senders.acknowledged;
  assert.deepEqual(await client.call('SendMessage', { channelId: CHANNEL, clientMessageId }), {
    sequence,
    deduplicated: true,
  });
  const added = await cluster.enlist();
  cluster.startNode(added.index);
  await client.call('AddMember', { nodeId: added.id, raftAddr: added.raft, grpcAddr: added.grpc });
  await cluster.ready(added);
  assert.equal((await cluster.client(added).all(CHANNEL)).length, 10);
});

const COMPACTS = 'raft: {snapshot_interval: 100ms, snapshot_threshold: 10, trailing_logs: 10}';
const MISSED = { channelId: 'missed', count: 160, bytes: 60000, window: 4 }; // more than a segment of the log

// Stops a follower of the release, and compacts the others' logs beyond what it has.
async function leaveBehind(t) {
  const cluster = await start(await createCluster(t, release, { extra: COMPACTS }));
  const [behind] = cluster.followersOf(await cluster.leader());
  await cluster.stopNode(behind.index);
  await fill(cluster, MISSED);
  for (const node of cluster.running) {
    await until(`${node.id} to compact its log`, async () => Number((await cluster.status(node)).firstIndex) > 20);
  }
  return { cluster, behind, others: cluster.running };
}

async function assertCaughtUp(cluster, node) {
  await cluster.ready(node);
  assert.equal((await cluster.client(node).all(MISSED.channelId)).length, MISSED.count);
  assertNothingQuarantined(node);
}

test(`an upgraded node installs the snapshot of a leader of ${release.name}`, async (t) => {
  const { cluster, behind } = await leaveBehind(t);
  await restartAs(cluster, behind, TODAY);
  await assertCaughtUp(cluster, behind);
});

test(`a node of ${release.name} installs the snapshot of an upgraded leader`, async (t) => {
  const { cluster, behind, others } = await leaveBehind(t);
  for (const node of others) await restartAs(cluster, node, TODAY);
  cluster.startNode(behind.index);
  await assertCaughtUp(cluster, behind);
});
