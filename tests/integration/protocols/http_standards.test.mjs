// Requirements of RFC 9110 and 9112, Fetch, EventSource and Connect that ordinary clients rarely exercise.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { Cluster, until } from '../lib/cluster.mjs';
import { call, exchange } from '../lib/http.mjs';
import { fieldBytes } from '../lib/raw.mjs';
import { RawSocket } from '../lib/websocket.mjs';

const MESSENGER = '/raftogram.v1.Messenger/';
const ORIGIN = 'https://app.example';
const STREAM_TYPE = 'application/connect+json';

const head = (line, ...fields) => [line, 'Host: localhost', 'Connection: close', ...fields, '', ''].join('\r\n');
const list = (...fields) => head(`POST ${MESSENGER}ListChannels HTTP/1.1`, 'Content-Type: application/json', ...fields);

// The first response in what a socket has received.
function responseOf({ received }) {
  const end = received.indexOf('\r\n\r\n');
  const [line, ...fields] = received.subarray(0, end).toString().split('\r\n');
  const headers = Object.fromEntries(fields.map((field) => field.split(/: (.*)/, 2)));
  return { status: Number(line.split(' ')[1]), headers, bytes: received.subarray(end + 4) };
}

// Returns the error of a stream that has nothing but its end envelope.
function endError({ status, headers, bytes }) {
  assert.deepEqual([status, headers['content-type'], bytes[0]], [200, STREAM_TYPE, 2]);
  return JSON.parse(bytes.subarray(5)).error;
}

describe('the HTTP port', () => {
  let cluster;
  let node;

  async function raw(text) {
    const socket = new RawSocket(node.http);
    socket.write(text);
    await until('the end of the connection', () => socket.isEnded, { every: 5 });
    socket.destroy();
    return responseOf(socket);
  }

  const statusOf = async (text) => (await raw(text)).status;
  const post = (method, headers, body) => exchange(node, MESSENGER + method, { method: 'POST', headers, body });

  before(async () => {
    const extra = `http: {allowed_origins: ["${ORIGIN}"], max_header_bytes: 256KiB}\nlimits: {memory: 64MiB}`;
    cluster = await Cluster.start({ size: 1, extra });
    [node] = cluster.nodes;
    assert.equal((await call(node, 'Messenger/CreateChannel', { channelId: 'a' })).status, 200);
  });
  after(async () => cluster?.destroy());

  test('an absolute target may be https, and its host is checked', async () => {
    assert.equal(await statusOf(head('GET https://localhost/health HTTP/1.1')), 200);
    assert.equal(await statusOf(head('GET https://other.example/health HTTP/1.1')), 421);
  });

  test('a request may have as many headers as a chain of proxies adds', async () => {
    const fields = Array.from({ length: 300 }, (_, i) => `X-Added-${i}: 1`);
    assert.equal(await statusOf(`${list(...fields, 'Content-Length: 2')}{}`), 200);
  });

  test('HTTP/1.0 gets no 100 Continue, and Expect is a list', async () => {
    const expecting = (value) => `${list(`Expect: ${value}`, 'Content-Length: 2')}{}`;
    assert.equal(await statusOf(expecting('100-continue').replace('HTTP/1.1', 'HTTP/1.0')), 200);
    assert.equal(await statusOf(expecting('')), 200);
    assert.equal(await statusOf(expecting('100-continue, 100-Continue')), 100);
    assert.equal(await statusOf(expecting('100-continue, other')), 417);
  });

  test('lengths and chunk sizes may be padded with zeros', async () => {
    const two = '2'.padStart(20, '0');
    assert.equal(await statusOf(`${list(`Content-Length: ${two}`)}{}`), 200);
    assert.equal(await statusOf(`${list('Transfer-Encoding: chunked')}${two}\r\n{}\r\n0\r\n\r\n`), 200);
  });

  test('only extensions follow a chunk size, and trailers are fields', async () => {
    const chunked = (size, trailer) =>
      statusOf(`${list('Transfer-Encoding: chunked')}${size}\r\n{}\r\n0\r\n${trailer}\r\n\r\n`);
    assert.equal(await chunked('2 ;a="b c"', 'X-Sum: 1 2'), 200);
    for (const size of ['2 2', '2 x', '2\t0;a']) assert.equal(await chunked(size, 'X: y'), 400, size);
    for (const trailer of ['GET http://localhost/ HTTP/1.1', 'X', ': y', ' X: y'])
      assert.equal(await chunked('2', trailer), 400, trailer);
  });

  test('a gzip body of several members is read whole', async () => {
    const body = Buffer.concat([gzipSync(fieldBytes(1, 'a')), gzipSync(fieldBytes(3, 'second member'))]);
    assert.equal(
      (await post('SendMessage', { 'content-type': 'application/proto', 'content-encoding': 'gzip' }, body)).status,
      200,
    );
    const { messages } = (await call(node, 'Messenger/ReadHistory', { channelId: 'a', encoding: 'text' })).json;
    assert.equal(messages.at(-1).text, 'second member');
  });

  test('an empty message is not decompressed', async () => {
    assert.equal(
      (await post('ListChannels', { 'content-type': 'application/proto', 'content-encoding': 'gzip' }, '')).status,
      200,
    );
    assert.equal(
      (await exchange(node, `${MESSENGER}ListChannels?encoding=proto&base64=1&compression=gzip&message=`)).status,
      200,
    );
  });

  test('a preflight allows any header', async () => {
    const { headers } = await exchange(node, '/v1/events', {
      method: 'OPTIONS',
      headers: {
        origin: ORIGIN,
        'access-control-request-method': 'GET',
        'access-control-request-headers': 'authorization,cache-control',
      },
    });
    const allowed = headers['access-control-allow-headers'].split(', ');
    assert.ok(allowed.includes('*') && allowed.includes('authorization'), String(allowed));
    assert.equal(headers['access-control-allow-credentials'], undefined, 'with credentials, * is only a name');
  });

  test('a head that is rejected gets CORS headers, and no body after HEAD', async () => {
    const cases = [
      ['Expect: other', 417],
      ['No colon', 400],
    ].map(([field, status]) => [[field, `Origin: ${ORIGIN}`], status]);
    for (const [fields, status] of [...cases, [[`Origin: ${ORIGIN}`, `Cookie: ${'a'.repeat(256 << 10)}`], 431]]) {
      const response = await raw(head('HEAD /health HTTP/1.1', ...fields));
      assert.deepEqual(
        [response.status, response.headers['access-control-allow-origin'], response.bytes.length],
        [status, ORIGIN, 0],
      );
    }
  });

  test('a body that is rejected gets CORS headers', async () => {
    const origin = `Origin: ${ORIGIN}`;
    const cases = [
      [list(origin, 'Content-Length: 100000000'), 413],
      [`${list(origin, 'Transfer-Encoding: chunked')}x\r\n`, 400],
      [list(origin, 'X: bare\nLF'), 400],
    ];
    for (const [text, status] of cases) {
      const response = await raw(text);
      assert.deepEqual([response.status, response.headers['access-control-allow-origin']], [status, ORIGIN]);
    }
  });

  test('a page on an allowed origin may read every response header', async () => {
    const exposed = async (origin) =>
      (await exchange(node, '/health', { headers: { origin } })).headers['access-control-expose-headers'];
    assert.deepEqual([await exposed(ORIGIN), await exposed('https://other.example')], ['*', undefined]);
  });

  test('If-Match and If-None-Match are evaluated, in this order and over all their lines', async () => {
    const { etag } = (await exchange(node, '/app.js')).headers;
    const cases = [
      [[`If-None-Match: ${etag}`, 'If-None-Match: "x"'], 304],
      [[`If-None-Match: ${'"x", '.repeat(200)}${etag}`], 304],
      [[`If-None-Match: ${etag.slice(1, -1)}, "x",,`], 200],
      [['If-Match: "x"'], 412],
      [[`If-Match: W/${etag}`], 412],
      [['If-Match: "x"', `If-None-Match: ${etag}`], 412],
      [[`If-Match: "x", ${etag}`, 'If-Match: "y"'], 200],
      [['If-Match: *', `If-None-Match: W/${etag}`], 304],
    ];
    for (const [fields, status] of cases)
      assert.equal(await statusOf(head('GET /app.js HTTP/1.1', ...fields)), status, String(fields));
    assert.equal(await statusOf(head('GET /none.js HTTP/1.1', 'If-Match: "x"')), 404);
  });

  test('a client that closes its side gets the responses to all its requests', async () => {
    const socket = new RawSocket(node.http);
    const send = `${head(`POST ${MESSENGER}SendMessage HTTP/1.1`, 'Content-Type: application/json', 'Content-Length: 28')}{"channelId":"a","text":"x"}`;
    socket.socket.end(send.replace('close', 'keep-alive').repeat(50));
    await until('the end of the connection', () => socket.isClosed);
    assert.equal(socket.received.toString().match(/HTTP\/1\.1 200 /g).length, 50);
  });

  test('a lastEventId that cannot be decoded does not restart the stream', async () => {
    assert.equal((await exchange(node, '/v1/events?channel=a&lastEventId=%zz', { method: 'HEAD' })).status, 400);
  });

  // Sends `text` on new connections until the node has no memory for one, and returns that response.
  async function exhaust(t, text) {
    const sockets = [];
    t.after(() => sockets.forEach((socket) => socket.destroy()));
    return responseOf(
      await until(
        'a refusal',
        () => {
          for (let i = 0; i < 8 && sockets.length < 200; i += 1) {
            sockets.push(new RawSocket(node.http));
            sockets.at(-1).write(text);
          }
          return sockets.find((socket) => socket.isEnded);
        },
        { every: 10 },
      ),
    );
  }

  const subscribe = (...fields) =>
    head(`POST ${MESSENGER}Subscribe HTTP/1.1`, `Content-Type: ${STREAM_TYPE}`, `Origin: ${ORIGIN}`, ...fields);

  test('a body that finds no memory is OVERLOADED', async (t) => {
    const response = await exhaust(t, subscribe('Content-Length: 900001') + ' '.repeat(900000));
    assert.equal(endError(response).details[0]?.debug.reason, 'OVERLOADED');
  });

  // A head whose last field never ends.
  const endless = (text) => `${text.slice(0, -2)}Cookie: ${'a'.repeat(250 << 10)}`;

  test('an event stream whose headers find no memory is told to retry', async (t) => {
    const { status, headers, bytes } = await exhaust(
      t,
      endless(head('GET /v1/events?channel=a HTTP/1.1', `Origin: ${ORIGIN}`)),
    );
    assert.deepEqual(
      [status, headers['content-type'], headers['access-control-allow-origin']],
      [200, 'text/event-stream', ORIGIN],
    );
    assert.match(bytes.toString(), /^retry: \d+$/m);
  });

  test('a Connect call whose headers find no memory is OVERLOADED', async (t) => {
    assert.equal(endError(await exhaust(t, endless(subscribe()))).details[0].debug.reason, 'OVERLOADED');
    const { status, bytes } = await exhaust(t, endless(list()));
    assert.deepEqual([status, JSON.parse(bytes).details[0].debug.reason], [503, 'OVERLOADED']);
  });
});
