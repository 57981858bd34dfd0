// Files and search in raftogram.js, under Node.js. Failures are injected through the option `fetch`.
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { after, before, test } from 'node:test';
import WebSocket from 'ws';
import { connect } from '../../../web/raftogram.js';
import { Shipped } from '../lib/shipped.mjs';

const channelId = 'general';
const DATA = randomBytes(600 * 1024);
const FILE = { channelId, name: 'a+b &ü.html', contentType: 'text/html', data: DATA };

let cluster;
let client;
let stored;
const clients = [];

function open(options = {}) {
  clients.push(
    connect(
      cluster.nodes.map(({ http }) => http),
      { WebSocket, backoffMinMs: 1, ...options },
    ),
  );
  return clients.at(-1);
}

// A client whose first requests go to these functions, in order. `requests` has all of them.
function failing(faults, options = {}) {
  const requests = [];
  const faulty = (url, init) => (faults[requests.push({ url, ...init }) - 1] ?? fetch)(url, init);
  return Object.assign(open({ fetch: faulty, ...options }), { requests });
}

const hang = (url, { signal }) =>
  new Promise((_, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason));
  });
const respond = (status, body) => async () => new Response(body, { status });
const bytesOf = async (blob) => Buffer.from(await blob.arrayBuffer());

before(async () => {
  cluster = await Shipped.start({ extra: 'files: {quota: 8MiB, max_bytes: 1MiB}' });
  client = open();
  await client.call('CreateChannel', { channelId }, { retry: true });
});
after(async () => {
  for (const one of clients) one.close();
  await cluster?.destroy();
});

test('a file is uploaded, attached and downloaded, with progress and without its type', async () => {
  const steps = [];
  const onProgress = (progress) => steps.push(progress);
  stored = await client.upload(FILE, { onProgress });
  const { name, contentType } = FILE;
  const sha256 = createHash('sha256').update(DATA).digest('hex');
  assert.deepEqual(stored, { fileId: stored.fileId, name, contentType, size: String(DATA.length), sha256 });
  assert.ok(steps[0].loaded < DATA.length);
  assert.deepEqual(steps.splice(0).at(-1), { loaded: DATA.length, total: DATA.length });

  const empty = await client.upload({ channelId, name: 'empty', data: '' });
  await client.send({ channelId, fileIds: [stored.fileId, empty.fileId] });
  assert.deepEqual((await client.call('ReadHistory', { channelId })).messages[0].files, [stored, empty]);
  assert.equal((await client.download(empty.fileId)).size, 0);
  const blob = await client.download(stored.fileId, { onProgress });
  assert.deepEqual([blob.type, await bytesOf(blob)], ['application/octet-stream', DATA]);
  assert.deepEqual(steps.at(-1), { loaded: DATA.length, total: DATA.length });
});

test('a rejection has its reason and is not repeated', async () => {
  const counted = failing([respond(413, '<h1>Too large for the proxy</h1>')]);
  await assert.rejects(counted.upload(FILE), { reason: 'FILE_TOO_LARGE' });
  await assert.rejects(counted.upload({ ...FILE, channelId: 'nowhere' }), {
    name: 'RpcError',
    status: 'NOT_FOUND',
    reason: 'CHANNEL_NOT_FOUND',
  });
  await assert.rejects(counted.download('0'.repeat(32)), { reason: 'FILE_NOT_FOUND' });
  await assert.rejects(counted.upload({ ...FILE, data: Buffer.alloc(1024 * 1024 + 1) }), { reason: 'FILE_TOO_LARGE' });
  await assert.rejects(counted.upload({ channelId, data: 'no name' }), TypeError);
  assert.equal(counted.requests.length, 3);
});

test('a transfer is repeated after a stall or an error of a proxy, and a download goes on where it broke', async () => {
  const uploader = failing([hang, respond(502, 'Bad Gateway')], { stallMs: 500 });
  assert.equal((await uploader.upload({ ...FILE, data: 'small' })).size, '5');

  const pieces = [DATA.subarray(0, 1000)];
  const broken = new ReadableStream(
    { pull: (stream) => (pieces.length > 0 ? stream.enqueue(pieces.pop()) : stream.error(new Error('reset'))) },
    { highWaterMark: 0 },
  );
  const reader = failing([respond(200, broken)]);
  assert.deepEqual(await bytesOf(await reader.download(stored.fileId)), DATA);
  assert.equal(reader.requests[1].headers.range, 'bytes=1000-');
});

test('a damaged file is asked of each node once', async () => {
  const reader = failing(Array(9).fill(respond(500, '{"code":"data_loss"}')));
  await assert.rejects(reader.download(stored.fileId), { status: 'DATA_LOSS' });
  assert.deepEqual(
    reader.requests.map(({ url }) => new URL(url).host),
    cluster.nodes.map(({ http }) => http),
  );
});

test('a transfer ends with its signal, its time or its client', async () => {
  const controller = new AbortController();
  await assert.rejects(client.upload(FILE, { signal: controller.signal, onProgress: () => controller.abort() }), {
    reason: 'CANCELLED',
  });
  await assert.rejects(failing(Array(1000).fill(respond(503, ''))).upload(FILE, { timeoutMs: 200 }), {
    status: 'UNAVAILABLE',
  });
  const closed = failing([
    (url, init) => {
      queueMicrotask(() => closed.close());
      return hang(url, init);
    },
  ]);
  await assert.rejects(closed.download(stored.fileId), { reason: 'CLOSED' });
});

test('search() yields one page after the other', async () => {
  for (const text of ['needle 1', 'needle 2', 'needle 3']) await client.send({ channelId, text });
  const pages = [];
  for await (const { hits } of client.search({ query: 'needle', limit: 2 })) pages.push(hits.map(({ text }) => text));
  assert.deepEqual(pages, [['needle 3', 'needle 2'], ['needle 1']]);
});

test('an upload starts again on another node when its node dies', async () => {
  let killed;
  const die = (url, init) => {
    killed = cluster.kill(0);
    return hang(url, init);
  };
  const mover = failing([die], { stallMs: 600000 });
  const { sha256 } = await mover.upload(FILE);
  await killed; // or the cluster could be destroyed first, and take the signal for a crash
  assert.equal(sha256, stored.sha256);
  assert.notEqual(new URL(mover.requests.at(-1).url).host, cluster.nodes[0].http);
});
