// Uploads that continue, with files in S3: the bytes wait in one node's spool.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, afterEach, before, describe, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { beginUpload, download, post, sha256, verdictOf } from '../lib/files.mjs';
import { call } from '../lib/http.mjs';
import { metric } from '../lib/prometheus.mjs';
import { MockS3, refuse } from '../lib/s3.mjs';
import { Upload } from '../lib/tus.mjs';

const CHUNK = 65472;
const BYTES = randomBytes(9 * CHUNK + 77);

describe('/v1/uploads with files.s3', () => {
  let store;
  let cluster;
  let node; // a follower
  let other;

  const create = (length = BYTES.length) => Upload.create(node, 'a', length);
  const reaches = (name, value) => until(name, async () => (await metric(node, `raftogram_${name}`)) === value);

  async function assertStored({ fileId }, bytes) {
    const response = await download(other, fileId);
    assert.ok(response.bytes.equals(bytes));
    assert.equal(response.headers.etag, `"${sha256(bytes)}"`);
    assert.ok([...store.objects.keys()].some((key) => key.includes(fileId)));
  }

  before(async () => {
    store = await MockS3.start();
    cluster = await Cluster.start({ extra: store.section({}, { quota: '1GiB' }) });
    other = await cluster.leader();
    [node] = cluster.followersOf(other);
    await call(other, 'Messenger/CreateChannel', { channelId: 'a' });
  });
  afterEach(() => {
    store.intercept = undefined;
  });
  after(async () => {
    await cluster?.destroy();
    await store?.destroy();
  });

  test('the bytes count toward the quota, and DELETE on any node frees it and the spool', async () => {
    const upload = await create();
    await upload.append(node, BYTES, 0, 1000);
    await reaches('files_bytes', 1000);
    await reaches('files_spool_bytes', 1000);
    assert.equal(verdictOf(await upload.send(other, 'DELETE')), '204');
    assert.equal(await upload.offset(node), '404');
    await reaches('files_bytes', 0);
    await reaches('files_spool_bytes', 0);
  });

  test('requests of any size continue on one node, and others know only the complete file', async () => {
    const upload = await create();
    let offset = 0;
    for (const end of [0, 1, 1000, CHUNK, 3 * CHUNK + 128, 9 * CHUNK + 1, BYTES.length]) {
      assert.equal(await upload.offset(other), '404');
      assert.equal(verdictOf(await upload.patch(other, offset, 'x')), '404 FILE_NOT_FOUND');
      assert.equal(verdictOf(await upload.patch(node, offset + 1, 'x')), '409 WRONG_OFFSET');
      await upload.append(node, BYTES, offset, end);
      offset = await upload.offset(node);
      assert.equal(offset, end);
    }
    assert.equal(await upload.offset(other), BYTES.length);
    await assertStored(upload, BYTES);
    await assertStored(await create(0), Buffer.alloc(0));
    await reaches('files_spool_bytes', 0);
  });

  test('a newer PATCH takes the spool from an older one, and from a cut one', async () => {
    const upload = await create();
    const older = await upload.begin(node, 0);
    older.body.write(BYTES.subarray(0, 2 * CHUNK + 5));
    await until('two chunks', async () => (await upload.offset(node)) === 2 * CHUNK);
    const newer = await upload.begin(node, 2 * CHUNK);
    assert.equal(verdictOf(await older.response), '409 UPLOAD_TAKEN_OVER');
    newer.body.write(BYTES.subarray(2 * CHUNK, 4 * CHUNK + 5), () => newer.body.socket.end());
    await newer.response;
    assert.equal(await upload.offset(node), 4 * CHUNK);
    await upload.append(node, BYTES, 4 * CHUNK);
    await assertStored(upload, BYTES);
  });

  test('if the last request is cut during the PUT, HEAD waits for the object', async () => {
    const upload = await create();
    let release;
    store.intercept = ({ method }) => method === 'PUT' && new Promise((resolve) => (release = resolve));
    const last = await upload.begin(node, 0);
    last.body.end(BYTES);
    await until('the PUT', () => release);
    last.body.socket.resetAndDestroy();
    const offset = upload.offset(node);
    assert.equal(await upload.offset(other), '404');
    release();
    assert.equal(await offset, BYTES.length);
    await assertStored(upload, BYTES);
  });

  test('after a failed PUT, the next HEAD or PATCH stores the object', async () => {
    for (const isPatched of [false, true]) {
      const upload = await create();
      store.intercept = ({ method }, response) => method === 'PUT' && (refuse(response, 403, 'AccessDenied') ?? true);
      assert.equal(verdictOf(await upload.patch(node, 0, BYTES)), '503 FILE_STORE_UNAVAILABLE');
      assert.equal(await upload.offset(node), '423');
      store.intercept = undefined;
      if (isPatched) await upload.append(node, BYTES, BYTES.length);
      assert.equal(await upload.offset(isPatched ? other : node), BYTES.length);
      await assertStored(upload, BYTES);
      await reaches('files_spool_bytes', 0);
    }
  });

  test('after a restart, the node responds 404', async () => {
    const upload = await create();
    await upload.append(node, BYTES, 0, 1000);
    await cluster.kill(node.index);
    cluster.startNode(node.index);
    await cluster.ready(node);
    assert.equal(await upload.offset(node), '404');
  });
});

/** Resolves to a cluster of one node, with the channel `a`. */
async function startAlone(t, files, extra = '') {
  const store = await MockS3.start();
  t.after(() => store.destroy());
  const cluster = await Cluster.start({ size: 1, extra: `${store.section({}, files)}\n${extra}` });
  t.after(() => cluster.destroy());
  await call(cluster.nodes[0], 'Messenger/CreateChannel', { channelId: 'a' });
  return cluster;
}

test('the spool keeps no bytes that the quota lacks', async (t) => {
  const [node] = (await startAlone(t, { quota: '1MiB', max_bytes: '1MiB' })).nodes;
  const holds = (name, value) => until(name, async () => (await metric(node, `raftogram_${name}`)) === value);
  const [first, second] = [await Upload.create(node, 'a', BYTES.length), await Upload.create(node, 'a', BYTES.length)];

  const failing = await first.begin(node, 0);
  failing.body.write(BYTES.subarray(0, 9 * CHUNK));
  await holds('files_spool_bytes', 9 * CHUNK);
  failing.body.end(BYTES);
  assert.equal(verdictOf(await failing.response), '413 FILE_TOO_LARGE');
  await holds('files_bytes', 9 * CHUNK);

  assert.equal(verdictOf(await second.patch(node, 0, BYTES.subarray(1))), '429 FILE_QUOTA');
  assert.equal(await second.offset(node), '404');
  await holds('files_spool_bytes', 9 * CHUNK);
});

test('a node that stops frees the quota of the uploads in its spool', async (t) => {
  const cluster = await startAlone(t, {});
  const [node] = cluster.nodes;
  const [parked, running] = [await Upload.create(node, 'a', 2000), await Upload.create(node, 'a', 2000)];
  await parked.append(node, BYTES, 0, 1000);
  await running.append(node, BYTES, 0, 1000);
  const { body, response } = await running.begin(node, 1000);
  response.finally(() => body.destroy()).catch(() => {});
  await cluster.stopNode(0);
  cluster.startNode(0);
  await cluster.ready(node);
  assert.equal(await parked.offset(node), '404');
  assert.equal(await metric(node, 'raftogram_files_bytes'), 0);
});

test('a PATCH that is evicted for its memory leaves its bytes for the next', async (t) => {
  const [node] = (await startAlone(t, {}, 'limits: {memory: 64MiB}\nhttp: {trusted_proxies: [127.0.0.1]}')).nodes;
  const upload = await Upload.create(node, 'a', BYTES.length);
  await upload.append(node, BYTES, 0, 1000);
  const evicted = await upload.begin(node, 1000);
  const larger = Array.from({ length: 63 }, () => beginUpload(node, 'a'));
  try {
    await Promise.all(larger.map(({ opened }) => opened));
    for (const { body } of larger) body.write(BYTES.subarray(0, CHUNK));
    const spooled = 1000 + larger.length * CHUNK;
    await until('their chunks', async () => (await metric(node, 'raftogram_files_spool_bytes')) === spooled);
    assert.equal(verdictOf(await post(node, 'a', 'x', { headers: { 'x-forwarded-for': '192.0.2.1' } })), '200');
    assert.equal(verdictOf(await evicted.response), '423 OVERLOADED');
    assert.equal(await upload.offset(node), 1000);
  } finally {
    for (const { body } of [evicted, ...larger]) body.destroy();
  }
});
