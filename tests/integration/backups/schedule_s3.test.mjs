// Scheduled backups of three nodes into one bucket of a real S3 server.
// Long: it needs SeaweedFS, and waits for schedules and timeouts.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { metric } from '../lib/prometheus.mjs';
import { S3Server, needsS3 } from '../lib/s3.mjs';
import { bucketOf, listed, say, section, statusOf, take, untilStatus } from '../lib/schedules.mjs';

describe('backups into a bucket', needsS3(), () => {
  let store;
  let cluster;

  const storedBy = (node) => metric(node, 'raftogram_backup_stored_bytes_total');

  // Resolves once every running node knows of a backup with a new message.
  async function awaitBackup() {
    await say(cluster, randomBytes(8).toString('hex'));
    const sentMs = Date.now();
    const statuses = await Promise.all(
      cluster.running.map((node) =>
        untilStatus(
          'a backup',
          cluster,
          node,
          ({ lastSuccessUnixMs, error }) => Number(lastSuccessUnixMs) > sentMs && !error,
        ),
      ),
    );
    assert.equal(new Set(statuses.map(({ lastBackupId }) => lastBackupId)).size, 1);
    return statuses[0].lastBackupId;
  }

  before(async () => {
    store = await S3Server.start();
    cluster = await Cluster.start({
      extra: section({ s3: bucketOf(store, 'backups/'), every: '1s', keep: { last: 2, daily: 0, weekly: 0 } }),
    });
    await cluster.client(await cluster.leader()).createChannel({ channelId: 'a' });
  });
  after(() => Promise.all([cluster?.destroy(), store?.destroy()]));

  test('a follower takes them, and every node shows the last success', async () => {
    await awaitBackup();
    const leader = await cluster.leader();
    const stored = await storedBy(leader);
    const ids = [await awaitBackup(), await awaitBackup()];
    assert.deepEqual(await listed(leader), ids);
    assert.equal(await storedBy(leader), stored);
    assert.ok((await metric(leader, 'raftogram_backup_last_success_timestamp_seconds')) > Date.now() / 1000 - 60);
    assert.equal(
      (await ctl(['status', '-addr', leader.grpc])).stdout.match(
        /^last backup .* ago.*, in s3:\/\/chat-files\/backups\/$/gm,
      ).length,
      1,
    );
  });

  test('any node takes one on request, also all at once', async () => {
    await say(cluster, 'for all');
    const responses = await Promise.all(cluster.nodes.map((node) => take(cluster, node)));
    assert.equal(new Set(responses.map(({ backupId }) => backupId)).size, 1);
    const { stdout } = await ctl(['backup', 'now', '-addr', cluster.nodes[0].grpc]);
    assert.match(stdout, new RegExp(`^node\\d: nothing has changed since backup ${responses[0].backupId}\n$`));
  });

  test('another node takes over from one that dies in a backup', async () => {
    const leader = await cluster.leader();
    for (let i = 0; i < 50; i += 1) await cluster.client(leader).send({ channelId: 'a', payload: randomBytes(60000) });
    const victim = await until('a running backup', async () => {
      await say(cluster, 'more', leader);
      for (const node of cluster.nodes) if ((await statusOf(cluster, node)).isRunning) return node;
      return false;
    });
    await cluster.kill(victim.index);
    await awaitBackup();
    await ctl(['backup', 'verify', '-config', leader.configPath]);
    cluster.startNode(victim.index);
    await cluster.ready(victim);
  });

  test('a store that hangs shows on every node, and stops neither the chat, a shutdown nor a start', async () => {
    await awaitBackup();
    const leader = await cluster.leader();
    const follower = cluster.nodes.find((node) => node !== leader);
    await store.freeze();
    for (const node of cluster.nodes) await untilStatus('the error', cluster, node, ({ error }) => error);
    await say(cluster, 'still works');
    const { lastSuccessUnixMs } = await statusOf(cluster, follower);
    assert.equal((await cluster.stopNode(follower.index)).code, 0);
    cluster.startNode(follower.index);
    await cluster.ready(follower);
    assert.equal(
      (await untilStatus('the error', cluster, follower, ({ error }) => error)).lastSuccessUnixMs,
      lastSuccessUnixMs,
    );
    store.thaw();
    await awaitBackup();
    for (const node of cluster.nodes) assert.equal((await statusOf(cluster, node)).isUnowned, false);
  });
});
