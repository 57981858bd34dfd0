// A cluster that is started from a copy of another one's disks, and shares its bucket.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { cpSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { assertServes, attach } from '../lib/attachments.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { post, upload, verdictOf } from '../lib/files.mjs';
import { metric } from '../lib/prometheus.mjs';
import { MockS3, refuse } from '../lib/s3.mjs';
import { compact } from '../lib/space.mjs';

const FILES = { quota: '1MiB', max_bytes: '1MiB' };

describe('a copy of a cluster with files in S3', () => {
  let store;
  let original;
  let node;
  let copy;

  const marker = () => String([...store.markers.values()][0] ?? '');
  const isStored = ({ fileId }) => [...store.objects.keys()].some((key) => key.startsWith(fileId));
  const own = () => ctl(['file', 'own', '-yes', '-addr', node.grpc]);
  const clientOf = (cluster) => cluster.client(cluster.nodes[0]);
  const discard = (cluster, { fileId }) =>
    clientOf(cluster).call(clientOf(cluster).messenger, 'DiscardUpload', { channelId: 'a', fileId });

  async function awaitAdvance() {
    const old = marker();
    await until('the marker to advance', () => marker() !== old);
  }

  async function start(cluster) {
    cluster.writeConfigs();
    cluster.startAll();
    await cluster.leader();
    await cluster.ready(cluster.nodes[0]);
  }

  // The copy would delete an object as soon as its file is removed. Like a cloned VM, it cannot tell that it has moved.
  async function copyDisk() {
    copy = await Cluster.create({ size: 1, extra: store.section({ keep_deleted: '0s' }, FILES) });
    await node.process.pause();
    cpSync(node.dataDir, copy.nodes[0].dataDir, { recursive: true });
    node.process.resume();
    const [{ dataDir, raft }] = copy.nodes;
    writeFileSync(join(dataDir, 'location'), `${realpathSync(dataDir)} ${raft}`);
  }

  before(async () => {
    store = await MockS3.start();
    original = await Cluster.start({ size: 1, extra: store.section({}, FILES) });
    [node] = original.nodes;
    await clientOf(original).createChannel({ channelId: 'a' });
  });
  afterEach(async () => {
    store.interceptMarker = undefined;
    await copy?.destroy();
    copy = undefined;
  });
  after(async () => {
    await original?.destroy();
    await store?.destroy();
  });

  test('a copy that still knows the marker lets the original go first', async () => {
    const [needed, removed] = [await upload(node, 'a', randomBytes(10)), await upload(node, 'a', randomBytes(10))];
    await until('the first marker', marker);
    await copyDisk();
    await start(copy);
    await discard(copy, needed);
    await assert.rejects(compact(clientOf(copy)), /has just started.*compact again in \d+ s/);
    await discard(original, removed);
    await compact(clientOf(original));
    await assert.rejects(compact(clientOf(copy)), /another copy of this cluster/);
    assert.deepEqual([isStored(needed), isStored(removed)], [true, false]);
  });

  test('the original deletes on after a crash before its PUT of the marker, and after a late one', async () => {
    const old = [...store.markers];
    store.interceptMarker = ({ method }, response) =>
      method === 'PUT' && (refuse(response, 403, 'AccessDenied') ?? true);
    const first = await upload(node, 'a', randomBytes(10));
    await discard(original, first);
    await assert.rejects(compact(clientOf(original)), /file store is unavailable/);
    assert.ok(isStored(first));
    await original.kill(0);
    store.interceptMarker = undefined;
    original.extra = store.section({ keep_deleted: '0s' }, FILES);
    await start(original);
    await own(); // or it would wait for two of the earlier, long intervals
    await awaitAdvance();
    let isPutting = false;
    store.interceptMarker = ({ method }) => {
      if (method === 'GET') store.markers = new Map(old);
      isPutting ||= method === 'PUT' && marker() === String(old[0][1]);
      return isPutting; // without a response
    };
    await until('a PUT after the earlier token was read', () => isPutting);
    await original.kill(0);
    store.interceptMarker = undefined;
    await start(original);
    const second = await upload(node, 'a', randomBytes(10));
    await discard(original, second);
    await until('the deletions', () => !isStored(first) && !isStored(second));
  });

  test('an outdated copy deletes nothing, and says what to do', async () => {
    const file = await attach(original, 'a', randomBytes(10));
    await copyDisk();
    await awaitAdvance();
    await awaitAdvance(); // the copy may know the first of these
    await start(copy);
    const [other] = copy.nodes;
    await clientOf(copy).send({ channelId: 'a', kind: 'DELETE', targetSequence: 1 });
    await until(
      'the copy to give up, or to delete',
      async () => !isStored(file) || (await metric(other, 'raftogram_files_s3_unowned')) === 1,
    );
    await assertServes(node, [file]);
    await other.process.event('objects_kept');
    const bytes = Buffer.alloc(512 << 10);
    for (let i = 0; i < 8; i++) await discard(copy, await upload(other, 'a', bytes));
    const refused = await post(other, 'a', bytes);
    assert.equal(verdictOf(refused), '429 FILE_QUOTA');
    assert.match(refused.text, /raftogramctl file own/);
    assert.doesNotMatch(refused.text, /wait/);
    assert.equal(await metric(node, 'raftogram_files_s3_unowned'), 0);
  });

  test('an original whose marker was taken says so, and deletes again after `file own`', async () => {
    const [key] = store.markers.keys();
    store.interceptMarker = () => {
      store.markers.set(key, Buffer.from('0123456789abcdef'));
    };
    await node.process.event('objects_kept');
    store.interceptMarker = undefined;
    assert.match((await ctl(['status', '-addr', node.grpc])).stdout, /NOT DELETED from S3.*file own/);
    const file = await upload(node, 'a', randomBytes(10));
    await discard(original, file);
    await assert.rejects(compact(clientOf(original)), /another copy of this cluster/);
    await own();
    await until('the deletion', () => !isStored(file));
  });
});
