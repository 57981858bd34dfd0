// Files in S3: uploads, downloads, an unavailable or damaged store, and nodes with other settings.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { after, afterEach, before, describe, test } from 'node:test';
import { Team, outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import {
  beginDownload,
  beginUpload,
  download,
  grpcDownload,
  grpcUpload,
  post,
  sha256,
  upload,
  verdictOf,
} from '../lib/files.mjs';
import { metric } from '../lib/prometheus.mjs';
import { MockS3, refuse } from '../lib/s3.mjs';

const CHUNK = 65472;
const BYTES = randomBytes(20 * CHUNK + 77);
const SHARE = 40 << 20;
const UNAVAILABLE = '503 FILE_STORE_UNAVAILABLE';

describe('files in S3', () => {
  let store;
  let team;
  let node; // a follower
  let ann;
  let file;

  const keyOf = ({ fileId }) => [...store.objects.keys()].find((key) => key.startsWith(`chat/${fileId}-`));
  const valueOf = (name) => metric(node, `raftogram_${name}`, team.root);
  const compact = (at = node) => outcomeOf(team.grpc(at, team.root, 'Compact'));
  const tryUpload = async (at = node) => verdictOf(await post(at, 'a', BYTES, { headers: ann }));

  async function attach(bytes, by = ann) {
    const stored = await upload(node, 'a', bytes, { headers: by });
    return { ...stored, ...(await team.call(by, 'SendMessage', { channelId: 'a', fileIds: [stored.fileId] })) };
  }

  async function restartWith(section) {
    await team.cluster.stopNode(node.index);
    node.section = section;
    team.cluster.writeConfigs();
    team.cluster.startNode(node.index);
    await team.cluster.ready(node);
    await team.cluster.leader();
  }

  before(async () => {
    store = await MockS3.start();
    const usual = store.section({ prefix: 'chat/' }, { quota: '1024GiB', quota_per_user: SHARE, max_bytes: '64MiB' });
    team = await Team.create({ extra: ({ section }) => section ?? usual });
    await team.start();
    [node] = team.cluster.followersOf(team.cluster.knownLeader);
    ann = await team.join('ann');
    file = await attach(BYTES);
  });
  afterEach(() => {
    store.intercept = undefined;
  });
  after(async () => {
    await team?.destroy();
    await store?.destroy();
  });

  test('the bucket has the bytes, and the log only a description', async () => {
    const logged = await valueOf('log_written_bytes_total');
    const bytes = randomBytes(8 << 20);
    const stored = await grpcUpload(team.client(node), { channelId: 'a', name: 'large' }, bytes, ann);
    assert.equal(stored.sha256, sha256(bytes));
    assert.ok(store.objects.get(keyOf(stored)).equals(bytes));
    assert.ok((await valueOf('log_written_bytes_total')) - logged < bytes.length / 16);
    for (const each of team.cluster.nodes)
      assert.ok((await download(each, stored.fileId, ann)).bytes.equals(bytes), each.id);
    assert.equal(await valueOf('files_s3_bytes'), BYTES.length + bytes.length);
    await until('the spool to be empty', async () => (await valueOf('files_spool_bytes')) === 0);
  });

  test('every size and range comes back, and a download takes one request', async () => {
    for (const size of [0, 1, CHUNK, 4 * CHUNK + 1]) {
      const { fileId } = await attach(BYTES.subarray(0, size));
      assert.ok((await download(node, fileId, ann)).bytes.equals(BYTES.subarray(0, size)), `${size} bytes`);
    }
    for (const [offset, length] of [
      [0, BYTES.length],
      [5, 1],
      [CHUNK - 1, 2],
      [CHUNK, CHUNK],
      [70001, 600000],
      [BYTES.length - 3, 3],
    ]) {
      const expected = BYTES.subarray(offset, offset + length);
      const { status, bytes } = await download(node, file.fileId, {
        ...ann,
        range: `bytes=${offset}-${offset + length - 1}`,
      });
      assert.ok(status === 206 && bytes.equals(expected), `HTTP ${offset}+${length}`);
      store.requests.length = 0;
      assert.ok(
        (await grpcDownload(team.client(node), { fileId: file.fileId, offset, length }, ann)).bytes.equals(expected),
      );
      assert.equal(store.requests.length, 1);
    }
  });

  test('the bucket is not asked for a caller who may not read the file', async () => {
    const unattached = await upload(node, 'a', BYTES, { headers: ann });
    const outsider = await team.join('outsider', []);
    store.requests.length = 0;
    assert.equal(verdictOf(await download(node, file.fileId, outsider)), '404 FILE_NOT_FOUND');
    assert.equal(verdictOf(await download(node, unattached.fileId, team.root)), '404 FILE_NOT_FOUND');
    assert.deepEqual(store.requests, []);
  });

  test('no wrong byte is sent, also of a range', async () => {
    const key = keyOf(file);
    const wrong = Buffer.from(BYTES);
    wrong[10 * CHUNK + 5] ^= 1;
    store.objects.set(key, wrong);
    await assert.rejects(buffer(await beginDownload(node, file.fileId, ann)), /aborted/);
    const read = (offset, length) =>
      outcomeOf(grpcDownload(team.client(node), { fileId: file.fileId, offset, length }, ann));
    assert.deepEqual(
      [await read(0, 0), await read(10 * CHUNK + 5, 1), await read(0, 10 * CHUNK)],
      ['DATA_LOSS CORRUPT', 'DATA_LOSS CORRUPT', 'OK'],
    );
    store.objects.set(key, BYTES.subarray(0, -1));
    assert.equal(await read(0, 0), 'DATA_LOSS CORRUPT');
    store.objects.delete(key);
    assert.equal(verdictOf(await download(node, file.fileId, ann)), '500 CORRUPT');
    await node.process.event('object_damaged');
    store.objects.set(key, BYTES);
  });

  test('a file that exceeds the share never reaches the bucket', async () => {
    store.requests.length = 0;
    assert.equal(verdictOf(await post(node, 'a', Buffer.alloc(SHARE), { headers: ann })), '429 FILE_QUOTA');
    const unannounced = beginUpload(node, 'a', { headers: ann });
    unannounced.body.end(Buffer.alloc(SHARE));
    assert.equal(verdictOf(await unannounced.response), '429 FILE_QUOTA');
    assert.deepEqual(store.requests, []);
  });

  test('a person who fills their part of the spool stops nobody else', async () => {
    const hog = await team.join('hog');
    const held = Array.from({ length: 5 }, () => beginUpload(node, 'a', { headers: hog }));
    const bytes = Buffer.alloc(52 << 20);
    for (const { body } of held) body.write(bytes);
    const refused = new Promise((done) => {
      for (const { body } of held) body.once('response', ({ statusCode }) => done(statusCode));
    });
    assert.equal(await refused, 429);
    assert.equal(await tryUpload(), '200');
    for (const { body } of held) body.destroy();
    await until('the spool to be empty', async () => (await valueOf('files_spool_bytes')) === 0);
  });

  test('while the store fails, files fail and messages go on', async () => {
    const removed = await attach(BYTES);
    await team.call(ann, 'SendMessage', { channelId: 'a', kind: 'DELETE', targetSequence: removed.sequence });
    store.intercept = (_, response) => {
      refuse(response, 403, 'AccessDenied');
      return true;
    };
    const response = await download(node, file.fileId, ann);
    assert.deepEqual([verdictOf(response), await tryUpload()], [UNAVAILABLE, UNAVAILABLE]);
    assert.ok(!response.text.includes(store.bucket));
    await team.call(ann, 'SendMessage', { channelId: 'a', text: 'still here' });
    assert.equal(await compact(), 'UNAVAILABLE FILE_STORE_UNAVAILABLE');
    store.intercept = undefined;
    assert.ok(keyOf(removed));
    assert.equal(await compact(), 'OK');
    assert.equal(keyOf(removed), undefined);
    assert.equal(await valueOf('files_s3_removed'), 0);
  });

  test('Compact deletes the objects of an erased person', async () => {
    const bo = await team.join('bo');
    const files = [await attach(BYTES, bo), await upload(node, 'a', BYTES, { headers: bo })];
    await team.call(team.root, 'SetDisabled', { userId: 'bo', isDisabled: true });
    await team.call(team.root, 'EraseUser', { userId: 'bo', eraseMessages: true });
    assert.ok(files.every(keyOf));
    assert.equal(await compact(), 'OK');
    assert.deepEqual(files.map(keyOf), [undefined, undefined]);
    assert.ok(keyOf(file));
  });

  test('a node with another prefix neither stores nor deletes objects', async () => {
    await restartWith(store.section({ prefix: 'other/' }));
    const { fileId } = await upload(team.cluster.knownLeader, 'a', BYTES, { headers: ann });
    await team.call(ann, 'DiscardUpload', { channelId: 'a', fileId });
    store.requests.length = 0;
    assert.equal(await tryUpload(), UNAVAILABLE);
    assert.equal(await compact(), 'UNAVAILABLE FILE_STORE_UNAVAILABLE');
    assert.equal(verdictOf(await download(node, file.fileId, ann)), UNAVAILABLE);
    assert.deepEqual(
      store.requests.filter(({ key, method }) => key.startsWith('other/') && method !== 'GET'),
      [],
    );
  });

  test('a node without the setting keeps new files in the store', async () => {
    await restartWith('files: {quota: 1GiB}');
    assert.equal(verdictOf(await download(node, file.fileId, ann)), UNAVAILABLE);
    const stored = await attach(BYTES);
    assert.equal(keyOf(stored), undefined);
    assert.ok((await download(team.cluster.knownLeader, stored.fileId, ann)).bytes.equals(BYTES));
    assert.equal(
      await outcomeOf(team.grpc(node, team.root, 'MoveFiles', { to: 's3' })),
      'FAILED_PRECONDITION FILES_DISABLED',
    );
  });
});
