// The life of objects in S3: moves, deletions by the leader, late PUTs, backups and restored clusters.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { WITH_FILES, assertServes, attach } from '../lib/attachments.mjs';
import { Cluster, runDaemon, until } from '../lib/cluster.mjs';
import { Command, ctl, killCommands } from '../lib/ctl.mjs';
import { beginUpload, upload } from '../lib/files.mjs';
import { metric } from '../lib/prometheus.mjs';
import { MockS3, refuse } from '../lib/s3.mjs';

describe('objects in S3', () => {
  let store;
  let cluster;
  let restored;
  let node;
  const files = [];

  const run = (args, options) => ctl([...args, '-addr', node.grpc], options);
  const keyOf = ({ fileId }) => [...store.objects.keys()].find((key) => key.startsWith(fileId));
  const storedIds = () => [...store.objects.keys()].map((key) => key.split('-')[0]).sort();
  const idsOf = (list) => list.map(({ fileId }) => fileId).sort();
  const awaitObjectsOf = (list) => until(`${list.length} objects`, () => String(storedIds()) === String(idsOf(list)));

  /** Resolves to the next PUT, which gets no response and stores nothing. */
  const holdPut = () =>
    new Promise((done) => {
      store.intercept = (request) => {
        if (request.method !== 'PUT') return false;
        store.intercept = undefined;
        done(request);
        return true;
      };
    });

  async function restart(stop) {
    await stop;
    cluster.writeConfigs();
    cluster.startAll();
    await cluster.leader();
    await cluster.ready(node);
  }

  before(async () => {
    store = await MockS3.start();
    cluster = await Cluster.start({ size: 1, extra: WITH_FILES });
    [node] = cluster.nodes;
    await cluster.client(node).createChannel({ channelId: 'a' });
    for (const size of [0, 1, 200000, 1 << 20]) files.push(await attach(cluster, 'a', randomBytes(size)));
    cluster.extra = store.section({ keep_deleted: '100ms' });
    await restart(cluster.stopNode(0));
  });
  afterEach(() => {
    store.intercept = undefined;
  });
  after(async () => {
    killCommands();
    await Promise.all([cluster?.destroy(), restored?.destroy()]);
    await store?.destroy();
  });

  test('a move that a crash has cut off is resumed, and its late PUT is deleted', async () => {
    const held = holdPut();
    const first = new Command(['file', 'move', 's3', '-addr', node.grpc]);
    const late = await held;
    await assertServes(node, files);
    await first.stop();
    await restart(cluster.kill(0));
    assert.match((await run(['file', 'move', 's3'])).stdout, /^Moved 4 files \(1\.2 MiB\) to S3/);
    await until('the first deletion', () =>
      store.requests.some(({ method, key }) => method === 'DELETE' && key === late.key),
    );
    store.objects.set(late.key, late.body);
    await awaitObjectsOf(files);
    await assertServes(node, files);
    assert.equal(JSON.parse((await run(['file', 'move', 's3', '-o', 'json'])).stdout).fileCount, '0');
  });

  test('the object of an upload whose client has left is deleted, however late it arrives', async () => {
    const held = holdPut();
    const { body } = beginUpload(node, 'a', { size: 5 });
    body.end('hello');
    const late = await held;
    body.socket.resetAndDestroy();
    await until('the first deletion', () =>
      store.requests.some(({ method, key }) => method === 'DELETE' && key === late.key),
    );
    store.objects.set(late.key, late.body);
    await awaitObjectsOf(files);
  });

  test('a repeated PUT whose first attempt arrives after Compact leaves no object', async () => {
    let late;
    store.intercept = (request, response) => {
      if (request.method !== 'PUT' || late) return false;
      late = request;
      refuse(response, 503, 'SlowDown');
      return true;
    };
    const { fileId } = await upload(node, 'a', randomBytes(10));
    const client = cluster.client(node);
    await client.call(client.messenger, 'DiscardUpload', { channelId: 'a', fileId });
    await run(['compact']);
    assert.ok(!store.objects.has(late.key));
    store.objects.set(late.key, late.body);
    await awaitObjectsOf(files);
  });

  test('a backup says that it has only descriptions, and its export where the objects are', async () => {
    const path = join(cluster.dir, 'backup');
    const folder = join(cluster.dir, 'exported');
    assert.match(
      (await run(['backup', 'save', path, '-without-s3-files'])).stdout,
      /files in S3 4 \(1\.2 MiB\), descriptions only/,
    );
    assert.deepEqual(JSON.parse((await ctl(['backup', 'info', path, '-o', 'json'])).stdout).bucketFiles, {
      bucket: `${store.bucket}/`,
      fileCount: '4',
      bytes: String(200001 + (1 << 20)),
    });
    const { stdout, stderr } = await ctl(['backup', 'export', path, '-files', folder]);
    assert.deepEqual(
      stdout
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line))
        .filter(({ type }) => type === 'object'),
      files.map((file) => ({ type: 'object', fileId: file.fileId, path: `${store.bucket}/${keyOf(file)}` })),
    );
    assert.match(stderr, /only their descriptions/);
    assert.deepEqual(readdirSync(folder), []);
  });

  test('a salvage leaves out only the file whose checksums are damaged', async () => {
    const path = join(cluster.dir, 'salvaged');
    const data = join(node.dataDir, 'store', 'data.mdb');
    await cluster.stopNode(0);
    const healthy = readFileSync(data);
    const damaged = Buffer.from(healthy);
    const key = Buffer.concat([Buffer.from('\x13\0\0fs', 'latin1'), Buffer.from(files[2].fileId, 'hex')]);
    for (let at = damaged.indexOf(key); at >= 0; at = damaged.indexOf(key, at + 1))
      damaged.fill(0, at + key.length + 3, at + key.length + 11);
    writeFileSync(data, damaged);
    const { code, stderr } = await runDaemon(['-config', node.configPath, '-salvage', path, '-skip-damaged']);
    writeFileSync(data, healthy);
    await restart();
    assert.equal(code, 3, stderr);
    assert.match(stderr, new RegExp(`checksums of file "${files[2].fileId}"`));
    assert.deepEqual(JSON.parse((await ctl(['backup', 'verify', path, '-o', 'json'])).stdout).bucketFiles, {
      bucket: `${store.bucket}/`,
      fileCount: '3',
      bytes: String(1 + (1 << 20)),
    });
  });

  test('a restored cluster deletes nothing before `file own`', async () => {
    restored = await Cluster.create({ size: 1, extra: cluster.extra });
    const [copy] = restored.nodes;
    assert.equal((await runDaemon(['-config', copy.configPath, '-restore', join(cluster.dir, 'backup')])).code, 0);
    restored.startAll();
    await restored.leader();
    await assertServes(copy, files);
    const added = await attach(restored, 'a', randomBytes(10));
    await restored.client(copy).send({ channelId: 'a', kind: 'DELETE', targetSequence: 1 });
    await copy.process.event('objects_kept');
    assert.match((await ctl(['compact', '-addr', copy.grpc], { code: 1 })).stderr, /BUCKET_NOT_OWNED/);
    assert.equal(await metric(copy, 'raftogram_files_s3_unowned'), 1);
    assert.deepEqual(storedIds(), idsOf([...files, added]));
    await ctl(['file', 'own', '-yes', '-addr', copy.grpc]);
    await restored.client(copy).send({ channelId: 'a', kind: 'DELETE', targetSequence: 5 });
    files.shift();
    await awaitObjectsOf(files);
    await run(['file', 'own', '-yes']); // the original goes on
  });

  test('files move back into the store, except a damaged one', async () => {
    const damaged = files.at(-1);
    const key = keyOf(damaged);
    const good = store.objects.get(key);
    store.objects.set(key, Buffer.concat([good.subarray(0, 500000), Buffer.alloc(good.length - 500000)]));
    assert.match(
      (await run(['file', 'move', 'store'], { code: 1 })).stderr,
      new RegExp(`file ${damaged.fileId} is not moved`),
    );
    await awaitObjectsOf([damaged]);
    store.objects.set(key, good);
    store.requests.length = 0;
    assert.match((await run(['file', 'move', 'store'])).stdout, /^Moved 1 file /);
    const isProbe = ({ range }) => /^bytes=(\d+)-\1$/.test(range); // the leader's check of the last bytes may run meanwhile
    assert.match(
      store.requests.find(({ method, headers }) => method === 'GET' && !isProbe(headers)).headers.range,
      /^bytes=458304-/,
    );
    await awaitObjectsOf([]);
    await assertServes(node, files);
    assert.equal(await metric(node, 'raftogram_files_s3'), 0);
    assert.match((await run(['file', 'move', 'cloud'], { code: 2 })).stderr, /s3 or store/);
  });

  // Its list still has the objects that a late PUT could bring back, and `file own` needs files.s3.
  test('a cluster that has left S3 raises no alert after a restore', async () => {
    const path = join(cluster.dir, 'backup-without-s3');
    await run(['backup', 'save', path]);
    await restored?.destroy();
    restored = await Cluster.create({ size: 1, extra: WITH_FILES });
    const [copy] = restored.nodes;
    assert.equal((await runDaemon(['-config', copy.configPath, '-restore', path])).code, 0);
    restored.startAll();
    await restored.leader();
    await assertServes(copy, files);
    assert.equal(await metric(copy, 'raftogram_files_s3_unowned'), 0);
  });
});
