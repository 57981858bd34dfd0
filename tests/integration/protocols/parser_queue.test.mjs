// Requests that wait for the parser's thread: their limit, and what the end of their connection or of the node does.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { Cluster, until } from '../lib/cluster.mjs';
import { call, exchange } from '../lib/http.mjs';
import { frame as grpcFrame, http2Call } from '../lib/raw.mjs';
import { OPCODE, RawSocket, frame } from '../lib/websocket.mjs';

const MESSENGER = '/raftogram.v1.Messenger/';
const MAX_CALLS = 256; // 8 of one client may wait
// A few hundred bytes that take long to parse.
const SLOW = gzipSync(JSON.stringify({ list: Array(30_000).fill({ a: {} }) }));
const PADDING = Object.fromEntries(Array.from({ length: 40_000 }, (_, i) => [`k${i.toString(36)}`, 0]));

let cluster;
let node;
before(async () => {
  cluster = await Cluster.start({ size: 1, extra: `limits: {max_calls: ${MAX_CALLS}, memory: 64MiB}` });
  [node] = cluster.nodes;
});
after(() => cluster?.destroy());

const FLOODS = {
  POST: () =>
    exchange(node, `${MESSENGER}ListChannels`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'content-encoding': 'gzip' },
      body: SLOW,
    }),
  GET: () =>
    exchange(
      node,
      `${MESSENGER}ListChannels?encoding=json&compression=gzip&base64=1&message=${SLOW.toString('base64url')}`,
    ),
};

for (const [method, send] of Object.entries(FLOODS)) {
  test(`one client's compressed ${method} requests get only a part of the node's calls`, async () => {
    const responses = await Promise.all(Array.from({ length: MAX_CALLS / 2 }, send));
    const refusals = new Set(responses.filter(({ status }) => status !== 200).map(({ json }) => json.message));
    assert.deepEqual(
      [...refusals],
      ['too many large or compressed requests of this client are waiting: try again later'],
    );
    assert.equal((await send()).status, 200);
  });
}

test("one client's large gRPC requests in JSON get only a part of the parser's memory", async () => {
  const body = grpcFrame(Buffer.from(JSON.stringify({ list: Array(30_000).fill({ a: {} }) })));
  const send = async () => (await http2Call(node.grpc, `${MESSENGER}ListChannels`, body, { timeout: 60_000 })).trailers;
  const refusals = new Set();
  // 50 of them are three times one client's part, and less than that of all clients.
  await until('a refusal', async () => {
    for (const trailers of await Promise.all(Array.from({ length: 50 }, send))) {
      if (trailers['grpc-status'] !== '0') refusals.add(decodeURIComponent(trailers['grpc-message']));
    }
    return refusals.size > 0;
  });
  assert.deepEqual([...refusals], ['too many large requests of this client are waiting: try again later']);
  assert.equal((await send())['grpc-status'], '0');
});

test('the request of a stream is too small to hold the event loop up', async () => {
  const text = Buffer.from(JSON.stringify({ channelId: 'missing', ...PADDING }));
  for (const [flags, message, encoding] of [
    [0, text, 'identity'],
    [1, gzipSync(text), 'gzip'],
  ]) {
    const body = Buffer.concat([Buffer.of(flags, 0, 0, 0, 0), message]);
    body.writeUInt32BE(message.length, 1);
    const headers = { 'content-type': 'application/connect+json', 'connect-content-encoding': encoding };
    const { bytes } = await exchange(node, `${MESSENGER}Subscribe`, { method: 'POST', headers, body });
    assert.match(JSON.parse(bytes.subarray(5)).error.message, /too large for the request of a stream/);
  }
});

const close = frame(OPCODE.close, Buffer.from([0x03, 0xe8]));
/** @type {Record<string, (text: string) => Buffer[]>} */
const ENDINGS = {
  'no close frame': (text) => [frame(OPCODE.text, text)],
  'a short last fragment and a close frame': (text) => [
    frame(OPCODE.text, text.slice(0, -1), { fin: false }),
    frame(OPCODE.continuation, '}'),
    close,
  ],
  'an empty last fragment and a close frame': (text) => [
    frame(OPCODE.text, text, { fin: false }),
    frame(OPCODE.continuation, ''),
    close,
  ],
};

for (const [index, [name, framesOf]] of Object.entries(ENDINGS).entries()) {
  test(`a large WebSocket message is served before the end of its connection, with ${name}`, async (t) => {
    const channelId = `last-${index}`;
    await call(node, 'Messenger/CreateChannel', { channelId });
    const raw = await RawSocket.upgraded(node.http);
    t.after(() => raw.destroy());
    const params = { channelId, text: 'large', ...PADDING };
    raw.socket.end(Buffer.concat(framesOf(JSON.stringify({ jsonrpc: '2.0', method: 'SendMessage', params }))));
    await until('the end of the connection', () => raw.isClosed);
    const { json } = await call(node, 'Messenger/SendMessage', { channelId, text: 'next' });
    assert.equal(json.sequence, '2');
  });
}
