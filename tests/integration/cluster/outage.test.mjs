// Beside a large store, an outage needs no snapshot, and a snapshot survives a change of leader.
// Long: the store must have 128 MiB.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import { assertServes, attach } from '../lib/attachments.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { fill } from '../lib/load.mjs';
import { metric } from '../lib/prometheus.mjs';
import { compact, filesWith, purge } from '../lib/space.mjs';

const extra = 'raft: {snapshot_interval: 200ms, snapshot_threshold: 10, trailing_logs: 5}\nfiles: {quota: 256MiB}';
const SECRET = 'what must be erased';
const patiently = { timeout: 120000 };

describe('an outage beside a large store', () => {
  let cluster;
  let file;
  before(async () => {
    cluster = await Cluster.start({ extra });
    await cluster.client(await cluster.leader()).createChannel({ channelId: 'files' });
    const bytes = randomBytes(16 << 20);
    for (let i = 0; i < 8; i += 1) file = await attach(cluster, 'files', bytes);
    const applied = await metric(await cluster.leader(), 'raftogram_applied_index');
    for (const node of cluster.nodes) {
      await until(
        'the files to be stored',
        async () =>
          (await metric(node, 'raftogram_durable_applied_index')) >= applied &&
          (await metric(node, 'raftogram_log_bytes')) < 32 << 20,
        patiently,
      );
    }
  });
  after(async () => {
    await cluster?.destroy();
  });

  // Kills a follower, which then misses more than two segments of the log.
  async function miss(channelId) {
    const absent = cluster.nodes[((await cluster.leader()).index + 1) % 3];
    await cluster.kill(absent.index);
    await fill(cluster, { channelId, count: 200, bytes: 50000, window: 8 });
    for (const node of cluster.running) await keeps(node);
    return absent;
  }

  const keeps = (node) =>
    until(
      `${node.id} to keep its log`,
      async () => (await metric(node, 'raftogram_log_kept_entries')) >= 190,
      patiently,
    );

  async function handOver(absent) {
    const [former, next] = cluster.nodes
      .filter((node) => node !== absent)
      .sort((a, b) => (b === cluster.knownLeader) - (a === cluster.knownLeader));
    await cluster.client(former).transfer(next.id);
    return next;
  }

  test('the follower gets the log, even from a new leader that was restarted meanwhile', async () => {
    const absent = await miss('missed');
    const leader = await cluster.leader();
    const other = cluster.running.find((node) => node !== leader);
    await cluster.kill(other.index);
    cluster.startNode(other.index);
    await cluster.ready(other);
    await keeps(other);
    if ((await cluster.leader()) !== other) await handOver(absent);
    cluster.startNode(absent.index);
    await cluster.ready(absent, patiently);
    assert.equal((await cluster.client(absent).all('missed')).length, 200);
    assert.deepEqual(absent.process.events('snapshot_receiving'), []);
    await until(
      'the log to be cut',
      async () =>
        (await metric(other, 'raftogram_log_kept_entries')) === 0 &&
        (await metric(other, 'raftogram_log_entries')) < 100,
    );
  });

  test('Compact erases the kept log, and the snapshot that follows outlasts its leader', async () => {
    const absent = await miss('erased');
    const client = cluster.client(await cluster.leader());
    await client.send({ channelId: 'erased', payload: Buffer.from(SECRET) });
    await purge(client, 'erased');
    for (const node of cluster.running) {
      assert.notDeepEqual(filesWith(node.dataDir, SECRET), []);
      await compact(cluster.client(node));
      assert.deepEqual(filesWith(node.dataDir, SECRET), []);
      await node.process.event('log_not_kept', { peer: absent.id });
    }

    await cluster.leader();
    cluster.startNode(absent.index);
    await absent.process.event('snapshot_receiving', {}, patiently);
    await absent.process.pause();
    assert.deepEqual(absent.process.events('snapshot_installed'), []);
    const next = await handOver(absent);
    absent.process.resume();
    await absent.process.event('snapshot_installed', {}, patiently); // it lacks so few entries that it is ready before
    await cluster.ready(absent, patiently);
    await assertServes(absent, [file]);
    assert.equal(absent.process.events('snapshot_receiving').length, 1);
    const former = cluster.nodes.find((node) => node !== next && node !== absent);
    assert.ok((await metric(former, 'raftogram_snapshot_sent_bytes_total')) >= 128 << 20);
    assert.equal(await metric(next, 'raftogram_snapshot_sent_bytes_total'), 0);
  });
});
