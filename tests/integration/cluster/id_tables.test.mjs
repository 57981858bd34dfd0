// Client ids that the store keeps in tables.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';

const BATCH = 500;
const BATCHES = 16;

const compact = (client) => client.call(client.cluster, 'Compact', {});

function sendBatch(client, batch) {
  const messages = Array.from({ length: BATCH }, (_, i) => ({ channelId: 'a', clientMessageId: `${batch}/${i}` }));
  return client.sendAll(messages);
}

test('ids of several commits are known after a restart and a snapshot', async (t) => {
  const cluster = await Cluster.create({ extra: 'raft: {trailing_logs: 1}' });
  t.after(() => cluster.destroy());
  cluster.startAll();
  const client = cluster.client(await cluster.leader());
  await client.createChannel({ channelId: 'a' });
  for (let batch = 0; batch < BATCHES; batch++) {
    await sendBatch(client, batch);
    if (batch === 1 || batch >= 10) await compact(client); // a commit, and so a table
  }

  for (const node of cluster.nodes) await compact(cluster.client(node));
  const [emptied, killed] = cluster.followersOf(await cluster.leader());
  await cluster.stopNode(emptied.index);
  rmSync(emptied.dataDir, { recursive: true });
  cluster.startNode(emptied.index);
  await emptied.process.event('snapshot_installed');
  await cluster.ready(emptied);
  await cluster.kill(killed.index);
  cluster.startNode(killed.index);

  for (let batch = 0; batch < BATCHES; batch++) await sendBatch(client, batch);
  const { sequence } = await client.send({ channelId: 'a' });
  assert.equal(Number(sequence), BATCH * BATCHES + 1);
  for (const node of cluster.nodes) {
    await cluster.ready(node);
    await until(
      `${node.id} to apply the same`,
      async () => (await cluster.client(node).channels()).channels[0]?.lastSequence === sequence,
    );
  }
});
