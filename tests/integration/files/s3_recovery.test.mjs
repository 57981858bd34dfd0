// Restored, moved and copied clusters share a bucket: none destroys another's files, and every loss is reported.
// Long: it starts a dozen processes, and waits for ownership markers.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { cpSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, test } from 'node:test';
import { Team, outcomeOf } from '../lib/accounts.mjs';
import { assertServes, attach } from '../lib/attachments.mjs';
import { Cluster, runDaemon, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { download, upload } from '../lib/files.mjs';
import { metric } from '../lib/prometheus.mjs';
import { MockS3 } from '../lib/s3.mjs';

describe('recovery with files in S3', () => {
  let store;
  let clusters;

  const section = (keep) => store.section({ prefix: 'a.b/', keep_deleted: keep });
  const run = (cluster, args, options) => ctl([...args, '-addr', cluster.nodes[0].grpc], options);
  const keyOf = ({ fileId }) => [...store.objects.keys()].find((key) => key.includes(fileId));
  const gauge = (cluster, name) => metric(cluster.nodes[0], `raftogram_files_s3_${name}`);
  const remove = (cluster, targetSequence) =>
    cluster.client(cluster.nodes[0]).send({ channelId: 'a', kind: 'DELETE', targetSequence });

  async function create(keep = '0s') {
    clusters.push(await Cluster.create({ size: 1, extra: section(keep) }));
    return clusters.at(-1);
  }

  async function start(cluster) {
    cluster.startAll();
    await cluster.ready(await cluster.leader());
    return cluster;
  }

  async function startOriginal(count, keep) {
    const original = await start(await create(keep));
    await original.client(original.nodes[0]).createChannel({ channelId: 'a' });
    const files = [await attach(original, 'a', randomBytes(200000))];
    while (files.length < count) {
      const batch = Array.from({ length: Math.min(16, count - files.length) }, () =>
        attach(original, 'a', randomBytes(10)),
      );
      files.push(...(await Promise.all(batch)));
    }
    await until('a marker', () => store.markers.size > 0);
    const backup = join(original.dir, 'backup');
    await run(original, ['backup', 'save', backup, '-without-s3-files']);
    return { original, files, backup };
  }

  async function restore(backup) {
    const restored = await create();
    const { code, stdout } = await runDaemon(['-config', restored.nodes[0].configPath, '-restore', backup]);
    assert.equal(code, 0);
    return { restored: await start(restored), stdout };
  }

  async function assertKeeps(cluster, file, sequence) {
    await remove(cluster, sequence);
    await until('it to give up, or to delete', async () => !keyOf(file) || (await gauge(cluster, 'unowned')) === 1);
    assert.ok(keyOf(file));
    assert.match((await run(cluster, ['compact'], { code: 1 })).stderr, /file own.*BUCKET_NOT_OWNED/);
    assert.ok(keyOf(file));
  }

  beforeEach(async () => {
    store = await MockS3.start();
    clusters = [];
  });
  afterEach(async () => {
    await Promise.all(clusters.map((cluster) => cluster.destroy()));
    await store.destroy();
  });

  test('only the cluster on which `file own` ran last deletes, even without listings', async () => {
    store.refusesListings = true;
    const { original, files, backup } = await startOriginal(2);
    await original.stopNode(0);
    const { restored } = await restore(backup);
    await run(restored, ['file', 'own', '-yes']);
    await assertKeeps(await start(original), files[0], 1);
    await assertServes(restored.nodes[0], files);
    await run(original, ['file', 'own', '-yes']);
    await assertKeeps(restored, files[1], 2);
    await until('the deletion', () => !keyOf(files[0]));
  });

  test('a copy elsewhere deletes nothing although it starts first, and a new volume in the same place does', async () => {
    const { original, files } = await startOriginal(2);
    const [{ dataDir }] = original.nodes;
    await run(original, ['file', 'own', '-yes']); // must not count for the copy
    await original.stopNode(0);
    const copy = await create();
    cpSync(dataDir, copy.nodes[0].dataDir, { recursive: true });
    await assertKeeps(await start(copy), files[0], 1);
    await copy.kill(0);
    assert.match((await run(await start(copy), ['compact'], { code: 1 })).stderr, /was moved/);

    renameSync(dataDir, `${dataDir}.old`);
    cpSync(`${dataDir}.old`, dataDir, { recursive: true });
    await remove(await start(original), 2);
    await until('the original to delete', () => !keyOf(files[1]));
    await assertServes(original.nodes[0], [files[0]]);
    await until('the copy to report its loss', async () => (await gauge(copy, 'missing')) === 1);
  });

  test('a moved follower stops deletions, and one `file own` covers all moved nodes', async () => {
    const team = await Team.create({ extra: section('0s') });
    const { cluster } = team;
    clusters.push(cluster);
    await team.start();
    const leader = await cluster.leader();
    const file = await upload(leader, 'a', randomBytes(10), { headers: team.root });
    const move = async (node) => {
      await cluster.stopNode(node.index);
      renameSync(node.dataDir, (node.dataDir += '-moved'));
      cluster.writeConfigs();
      cluster.startNode(node.index);
      await cluster.ready(node);
    };
    const [first, second] = cluster.followersOf(leader);
    await move(first);
    await until(
      'the cluster to give up',
      async () => (await metric(leader, 'raftogram_files_s3_unowned', team.root)) === 1,
    );
    await move(second);
    await team.call(team.root, 'DiscardUpload', { channelId: 'a', fileId: file.fileId });
    assert.equal(await outcomeOf(team.grpc(leader, team.root, 'Compact')), 'FAILED_PRECONDITION BUCKET_NOT_OWNED');
    await team.grpc(first, team.root, 'OwnFiles');
    await team.grpc(second, team.root, 'Compact');
    assert.equal(keyOf(file), undefined);
  });

  test('every step says that `compact` has taken files from a backup', async () => {
    const { original, files, backup } = await startOriginal(130, '7d'); // more than one response holds
    const objects = new Map(store.objects);
    const client = original.client(original.nodes[0]);
    await client.call(client.messenger, 'DeleteChannel', { channelId: 'a' });
    assert.match((await run(original, ['compact'])).stderr, /deleted 130 .*earlier backups/);
    assert.equal((await run(original, ['compact'])).stderr, '');
    assert.match((await ctl(['backup', 'verify', backup])).stdout, /not checked.*file verify/);
    const { restored, stdout } = await restore(backup);
    const [node] = restored.nodes;
    assert.match(stdout, /not restored: 130 .*file verify/);
    await node.process.event('objects_missing');
    assert.match((await run(restored, ['status'])).stdout, /130 files are MISSING/);
    assert.match((await download(node, files[0].fileId)).json.message, /missing from S3.*backup.*file verify/);
    assert.match(
      (await run(restored, ['backup', 'save', `${backup}2`, '-without-s3-files'])).stderr,
      /missing from S3 \(130\)/,
    );
    const { stderr } = await run(restored, ['file', 'own', '-yes'], { code: 1 });
    assert.deepEqual(stderr.match(/(?<=is missing: chat-files\/).*/g), [...objects.keys()].sort());
    await restored.kill(0);
    await start(restored);
    await until('the count after a restart', async () => (await gauge(restored, 'missing')) === 130);
    assert.equal(await gauge(restored, 'unowned'), 0);

    store.objects = objects;
    assert.match((await run(restored, ['file', 'verify'])).stdout, /^Checked 130 files/);
    await until('the alert to end', async () => (await gauge(restored, 'missing')) === 0);
    objects.get(keyOf(files[0]))[100000] ^= 1;
    objects.set(keyOf(files[1]), Buffer.alloc(9));
    objects.delete(keyOf(files[2]));
    const verify = async (...flags) =>
      JSON.parse((await run(restored, ['file', 'verify', '-o', 'json', ...flags], { code: 1 })).stdout);
    assert.deepEqual(await verify(), { fileCount: '130', bytes: '201290', damagedCount: '3', missingCount: '1' });
    assert.equal((await verify('-quick')).damagedCount, '2');
    await until('the new loss to be reported', async () => (await gauge(restored, 'missing')) === 1);
    const { channel, sequence } = await node.process.event('file_unreadable', { file_id: files[0].fileId });
    assert.deepEqual([channel, sequence], ['a', 1]);

    store.intercept = (_, response) => Boolean(response.writeHead(403).end());
    const down = await run(restored, ['file', 'verify', '-timeout', '2s'], { code: 3 });
    assert.match(down.stderr, /\(FILE_STORE_UNAVAILABLE\)\n$/);
    assert.doesNotMatch(down.stderr, /may have been done|cluster is unavailable/);
  });
});
