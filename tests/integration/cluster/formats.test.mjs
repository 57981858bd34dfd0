// What brings a command format into use, and cluster.max_format. tests/compat/ has the earlier releases.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { test } from 'node:test';
import { Cluster, runDaemon, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { FLOOR, FORMAT, PREVIOUS_RELEASE } from '../lib/formats.mjs';

const upgradeOf = async (cluster, node) => (await cluster.client(node).status()).upgrade;
const run = (node, words, code) => ctl([...words.split(' '), '-addr', node.grpc, '-timeout', '20s'], { code });

async function startCluster(t, options) {
  const cluster = await Cluster.start(options);
  t.after(() => cluster.destroy());
  for (const node of cluster.nodes) await cluster.ready(node);
  return cluster;
}

async function restart(cluster, node, { maxFormat, isEmptied }) {
  await cluster.stopNode(node.index);
  if (isEmptied) rmSync(node.dataDir, { recursive: true });
  cluster.limitFormat(node, maxFormat);
  await cluster.ready(cluster.startNode(node.index));
}

// Returns once the node has led, and has applied a write as the leader.
async function leadAndWrite(cluster, node) {
  await until(`${node.id} to lead`, async () => {
    const leader = await cluster.leader();
    if (leader !== node) await cluster.client(leader).transfer(node.id);
    return leader === node;
  });
  await cluster.client(node).createChannel({ channelId: `of-${node.id}` });
}

test('a new cluster uses the newest format before any write, and a node with a limit still serves in it', async (t) => {
  const cluster = await startCluster(t, { extra: 'raft: {trailing_logs: 1}' });
  const leader = await cluster.leader();
  const { supportedFormat, usedFormat, rollbackRelease } = await upgradeOf(cluster, leader);
  assert.deepEqual([usedFormat, rollbackRelease], [supportedFormat, '']);

  for (const channelId of ['a', 'b', 'c']) await cluster.client(leader).createChannel({ channelId });
  for (const node of cluster.nodes) await run(node, 'compact');
  const [emptied] = cluster.followersOf(leader);
  await restart(cluster, emptied, { maxFormat: FLOOR, isEmptied: true });
  await emptied.process.event('snapshot_installed');
  await leadAndWrite(cluster, emptied);
  await restart(cluster, emptied, { maxFormat: FLOOR });
  await emptied.process.event('max_format_exceeded', { format: supportedFormat });
});

test('one voter with max_format holds the cluster back under any leader, until the operator finalizes', async (t) => {
  const cluster = await Cluster.create();
  t.after(() => cluster.destroy());
  const [limited, other, emptied] = cluster.nodes;
  cluster.limitFormat(limited, FLOOR);
  cluster.startAll();
  for (const leader of [limited, other]) {
    await leadAndWrite(cluster, leader);
    const client = cluster.client(leader);
    await assert.rejects(
      client.call(client.cluster, 'FinalizeUpgrade', {}, { patience: 0 }),
      new RegExp(`${limited.id} is not known.*max_format`),
    );
  }
  assert.match(
    (await run(other, 'upgrade status')).stdout,
    new RegExp(`^${limited.id} .* ${FLOOR} \\(max_format\\) `, 'm'),
  );
  assert.match(
    (await run(other, 'upgrade finalize -dry-run', 1)).stderr,
    new RegExp(`${limited.id} has cluster.max_format`),
  );

  // Neither lifting the limit nor a node that starts empty finalizes.
  await restart(cluster, limited, { maxFormat: 0 });
  await restart(cluster, emptied, { maxFormat: 0, isEmptied: true });
  await leadAndWrite(cluster, emptied);
  await cluster.stopNode(other.index);
  const added = cluster.startNode((await cluster.enlist()).index);
  await run(limited, `member replace ${other.id} ${added.id}=${added.raft},${added.grpc}`);
  for (const node of [limited, added]) {
    await leadAndWrite(cluster, node);
    assert.equal((await upgradeOf(cluster, node)).usedFormat, FLOOR);
  }
  await run(limited, 'upgrade finalize');
  for (const node of cluster.running) await node.process.event('data_dir_fenced', { format: FORMAT });
});

test('a max_format below the floor is refused', async (t) => {
  const cluster = await Cluster.create({ size: 1 });
  t.after(() => cluster.destroy());
  const check = await runDaemon(['-config', cluster.nodes[0].configPath, '-check-config'], {
    env: { RAFTOGRAM_CLUSTER__MAX_FORMAT: `${FLOOR - 1}` },
  });
  assert.equal(check.code, 2);
  assert.match(check.stderr, new RegExp(`max_format.*at least ${FLOOR}.*${PREVIOUS_RELEASE}`));
});
