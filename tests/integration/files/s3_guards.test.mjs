// A node with files in S3 that is short of descriptors, is stopped, or is pointed at the wrong place.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { after, afterEach, before, describe, test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { assertServes, attach } from '../lib/attachments.mjs';
import { Cluster } from '../lib/cluster.mjs';
import { Command, ctl, killCommands } from '../lib/ctl.mjs';
import { beginGrpcUpload, download, grpcDownload, post, upload, verdictOf } from '../lib/files.mjs';
import { needs, runs } from '../lib/needs.mjs';
import { MockS3, refuse } from '../lib/s3.mjs';
import { compact } from '../lib/space.mjs';

describe('guards of files in S3', () => {
  let store;
  let cluster;
  let node;
  let file;

  const run = (args, options) => ctl([...args, '-addr', node.grpc], options);

  async function restart(s3, files) {
    await cluster.stopNode(0);
    cluster.extra = `${store.section(s3, files)}\nhttp: {trusted_proxies: [127.0.0.1]}`;
    cluster.writeConfigs();
    cluster.startAll();
    await cluster.leader();
    await cluster.ready(node);
  }

  before(async () => {
    store = await MockS3.start();
    cluster = await Cluster.start({ size: 1, extra: store.section() });
    [node] = cluster.nodes;
    await cluster.client(node).createChannel({ channelId: 'a' });
    await run(['file', 'own', '-yes']); // works before the first file too
    file = await attach(cluster, 'a', randomBytes(200000));
  });
  afterEach(() => {
    store.intercept = store.interceptMarker = undefined;
  });
  after(async () => {
    killCommands();
    await cluster?.destroy();
    await store?.destroy();
  });

  test('a web page in place of the store does not pass for a deletion', async () => {
    await attach(cluster, 'a', randomBytes(10));
    await cluster.client(node).send({ channelId: 'a', kind: 'DELETE', targetSequence: 2 });
    store.intercept = (_, response) => response.end('<html>Console</html>');
    await assert.rejects(compact(cluster.client(node)), /is compacted, but .* file store is unavailable/);
    store.intercept = undefined;
    await run(['compact']);
    assert.equal(store.objects.size, 1);
  });

  test('raftogramctl does not take a missing object for an outage', async () => {
    store.intercept = (_, response) => refuse(response, 404, 'NoSuchKey') ?? true;
    const { stderr } = await run(['file', 'get', file.fileId, '-', '-timeout', '1s'], { code: 1 });
    assert.match(stderr, /^raftogramctl: file "\w+": the stored file is missing \(CORRUPT\)$/m);
  });

  test('uploading and discarding does not grow the bucket without bound', async () => {
    await restart({}, { quota: '1MiB', max_bytes: '1MiB' });
    await run(['file', 'own', '-yes']); // a node that has just started deletes nothing
    await run(['compact']);
    const client = cluster.client(node);
    const bytes = Buffer.alloc(512 << 10);
    for (let i = 0; i < 8; i++) {
      const { fileId } = await upload(node, 'a', bytes);
      await client.call(client.messenger, 'DiscardUpload', { channelId: 'a', fileId });
    }
    const refused = await post(node, 'a', bytes);
    assert.equal(verdictOf(refused), '429 FILE_QUOTA');
    const [, end] = /keep_deleted.*until (\S+Z)/.exec(refused.text);
    assert.equal(Math.round((Date.parse(end) - Date.now()) / 86400000), 7);
    await run(['compact']);
    assert.equal(verdictOf(await post(node, 'a', bytes)), '200');
  });

  test(
    'spools and connections leave the last descriptors to the node',
    needs(runs('prlimit', '--version'), 'no prlimit(1)'),
    async () => {
      store.interceptMarker = () => true; // no response, so that its connection cannot be reused
      await restart({}, { previews: false }); // the check of their sandbox holds descriptors for a moment
      const { pid } = node.process.child;
      const client = cluster.client(node);
      const countOpen = () => readdirSync(`/proc/${pid}/fd`).length;
      const limitTo = (count) => execFileSync('prlimit', [`--pid=${pid}`, `--nofile=${count}:`]);
      await outcomeOf(grpcDownload(client, { fileId: 'none' })); // connects, but not to the store
      limitTo(countOpen() + 8);
      assert.equal(
        await outcomeOf(grpcDownload(client, { fileId: file.fileId })),
        'UNAVAILABLE FILE_STORE_UNAVAILABLE',
      );
      limitTo(256);
      const uploads = Array.from({ length: 256 - countOpen() + 1 }, () => beginGrpcUpload(client));
      for (const { stream } of uploads) stream.write({ channelId: 'a', name: 'held', data: Buffer.alloc(64 << 10) });
      assert.equal(await Promise.race(uploads.map((each) => outcomeOf(each.file))), 'RESOURCE_EXHAUSTED OVERLOADED');
      await assertServes(node, [file]);
      const newcomer = await post(node, 'a', randomBytes(10), { headers: { 'x-forwarded-for': '192.0.2.1' } });
      assert.equal(verdictOf(newcomer), '200');
      for (const { stream } of uploads) stream.cancel();
    },
  );

  test('a store that sends slowly does not keep the node from stopping', async () => {
    await restart();
    const asked = new Promise((done) => {
      store.intercept = (_, response) => {
        const timer = setInterval(() => response.write('x'), 200);
        response.on('close', () => clearInterval(timer));
        done();
        return true;
      };
    });
    const ended = download(node, file.fileId).catch(() => {});
    await asked;
    assert.equal((await cluster.stopNode(0)).code, 0);
    await ended;
  });

  test('`file move` says what it waits for', async () => {
    await restart();
    store.intercept = (_, response) => refuse(response, 403, 'AccessDenied') ?? true;
    store.requests.length = 0;
    const move = new Command(['file', 'move', 'store', '-addr', node.grpc]);
    await move.runsUntil('three attempts', () => store.requests.length >= 3 && move.stderr !== '');
    await move.stop();
    assert.match(
      move.stderr,
      /^raftogramctl: .*file store is unavailable.*\(FILE_STORE_UNAVAILABLE\); retrying for up to 120 s\n$/,
    );
  });

  test('`file own` takes another prefix only once the objects are there', async () => {
    await restart({ prefix: 'new/' });
    assert.match((await run(['file', 'own', '-yes'], { code: 1 })).stderr, /OBJECTS_MISSING/);
    for (const [key, bytes] of [...store.objects])
      if (!key.startsWith(file.fileId)) store.objects.set(`new/${key}`, bytes);
    assert.match((await run(['file', 'own', '-yes'], { code: 1 })).stderr, /1 of \d+ .*files/);
    for (const [key, bytes] of [...store.objects]) store.objects.set(`new/${key}`, bytes);
    await run(['file', 'own', '-yes']);
    await assertServes(node, [file, await attach(cluster, 'a', randomBytes(10))]);
  });
});
