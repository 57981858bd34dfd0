// The last release and today's build share a series of scheduled backups: each lists, fetches, restores and continues the other's.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { test } from 'node:test';
import { assertServes, attach } from '../integration/lib/attachments.mjs';
import { MockS3 } from '../integration/lib/s3.mjs';
import { bucketOf, section, take, untilStatus } from '../integration/lib/schedules.mjs';
import {
  lastRelease,
  TODAY,
  assertNothingQuarantined,
  createCluster,
  execute,
  start,
  stop,
  succeed,
} from './lib/builds.mjs';

const release = lastRelease();

const FILE_BYTES = 300000;
const FORMAT_WITH_OBJECTS = 2;

const DESTINATIONS = {
  'a folder': (cluster) => ({ dir: join(cluster.dir, 'backups') }),
  'a bucket': (cluster, bucket) => ({ s3: bucketOf(bucket, 'backups/'), unencrypted: true }),
};

for (const [name, destination] of Object.entries(DESTINATIONS)) {
  test(`the series of ${release.name} in ${name} survives an upgrade and its rollback`, async (t) => {
    const [store, bucket] = await Promise.all([MockS3.start(), MockS3.start()]);
    t.after(() => Promise.all([store.destroy(), bucket.destroy()]));
    bucket.markers = bucket.objects; // so that it lists them
    const cluster = await createCluster(t, release, { size: 1 });
    const [node] = cluster.nodes;
    cluster.extra = `${store.section({ prefix: 'chat/' })}\n${section({ ...destination(cluster, bucket), keep: { last: 20 } })}`;
    cluster.writeConfigs();
    const offline = (build, ...args) =>
      succeed(build.ctl, ['backup', ...args, '-config', node.configPath, '-o', 'json']);
    const files = [];
    const backups = [];

    // The build adds a file in S3, and a backup that stores little more than that.
    async function continueWith(build) {
      node.program = build.daemon;
      await start(cluster);
      await cluster.client(node).createChannel({ channelId: 'a' });
      files.push(await attach(cluster, 'a', randomBytes(FILE_BYTES)));
      const { backupId, storedBytes } = await take(cluster, node);
      assert.ok(
        Number(storedBytes) < 2 * FILE_BYTES,
        `${build.name} has stored ${storedBytes} bytes, and so earlier files again`,
      );
      const { error, isUnowned } = await untilStatus(
        'the end of the run',
        cluster,
        node,
        ({ isRunning }) => !isRunning,
      );
      assert.deepEqual({ error, isUnowned }, { error: '', isUnowned: false });
      await stop(cluster);
      assertNothingQuarantined(node);
      backups.push({ id: backupId, files: [...files] });
    }

    // Each prefix is empty, so the files can come only from the fetched backup.
    async function assertRestores(fetcher, restorer, backup) {
      const prefix = `restored-${randomBytes(4).toString('hex')}/`;
      const restored = await createCluster(t, restorer, { size: 1, extra: store.section({ prefix }) });
      const path = join(restored.dir, 'fetched');
      await offline(fetcher, 'fetch', backup.id, path);
      assert.equal(
        JSON.parse(await succeed(restorer.ctl, ['backup', 'info', path, '-o', 'json'])).format,
        FORMAT_WITH_OBJECTS,
      );
      const { code, stderr } = await execute(restorer.ctl, ['backup', 'verify', path]);
      assert.deepEqual({ code, stderr }, { code: 0, stderr: '' });
      await succeed(restorer.daemon, ['-config', restored.nodes[0].configPath, '-restore', path]);
      await assertServes((await start(restored)).nodes[0], backup.files);
      assert.equal((await restored.client(restored.nodes[0]).all('a')).length, backup.files.length);
      await stop(restored);
    }

    for (const [writer, reader] of [
      [release, TODAY],
      [TODAY, release],
      [release, TODAY],
    ]) {
      await continueWith(writer);
      const listed = JSON.parse(await offline(reader, 'list')).backups.map(({ id }) => id);
      assert.deepEqual(
        listed.filter((id) => backups.some((backup) => backup.id === id)),
        backups.map(({ id }) => id),
      );
      await offline(reader, 'verify');
      for (const fetcher of [reader, writer]) await assertRestores(fetcher, reader, backups.at(-1));
    }
    await assertRestores(TODAY, TODAY, backups[0]);
  });
}
