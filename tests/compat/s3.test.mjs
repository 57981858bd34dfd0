// Beside a release without S3, files go into the store as before, and can be moved after the upgrade.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { WITH_FILES, assertServes, attach } from '../integration/lib/attachments.mjs';
import { ctl } from '../integration/lib/ctl.mjs';
import { upload } from '../integration/lib/files.mjs';
import { MockS3 } from '../integration/lib/s3.mjs';
import { RELEASES, TODAY, createCluster, start } from './lib/builds.mjs';

const FILE_FORMAT = 7;
const S3_FORMAT = 10;

for (const release of RELEASES.filter(({ format }) => format >= FILE_FORMAT && format < S3_FORMAT)) {
  test(`S3 and ${release.name}`, async (t) => {
    const store = await MockS3.start();
    t.after(() => store.destroy());
    const cluster = await createCluster(t, TODAY, {
      extra: (node) => (node.program === release.daemon ? WITH_FILES : store.section()),
    });
    const [old, upgraded] = cluster.nodes;
    old.program = release.daemon;
    cluster.writeConfigs();
    await start(cluster);
    await cluster.client(await cluster.leader()).createChannel({ channelId: 'a' });

    const files = [await upload(upgraded, 'a', randomBytes(300000))];
    await assertServes(old, files);
    assert.equal(store.objects.size, 0);
    await upgraded.process.event('s3_not_used');

    await cluster.stopNode(old.index);
    old.program = TODAY.daemon;
    cluster.writeConfigs();
    cluster.startNode(old.index);
    await cluster.ready(old);
    await ctl(['file', 'move', 's3', '-addr', upgraded.grpc]);
    files.push(await attach(cluster, 'a', randomBytes(300000)));
    assert.equal(store.objects.size, 2);
    await assertServes(old, files);
  });
}
