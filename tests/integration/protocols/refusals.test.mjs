// A temporary refusal is reported as temporary, and every refusal in the form that its protocol prescribes.
import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { connect } from '../../../web/raftogram.js';
import { Cluster, until } from '../lib/cluster.mjs';
import { EventReader } from '../lib/events.mjs';
import { call, exchange } from '../lib/http.mjs';
import { fieldBytes, frame } from '../lib/raw.mjs';
import { authSection, Issuer, writeUsers } from '../lib/tokens.mjs';
import { RawSocket, WebSocket, WsClient } from '../lib/websocket.mjs';

const SUBSCRIBE = '/raftogram.v1.Messenger/Subscribe';
const CHECK = '/grpc.health.v1.Health/Check';
const EVENTS = '/v1/events?channel=a';
const STREAM_TYPE = 'application/connect+json';
const ORIGIN = 'https://app.example';
const SEATS = 50;
const USERS = Array.from({ length: 40 }, (_, i) => `user${i}`); // more than the password queue takes from one address

const basic = (name, password = 'open sesame') => ({ authorization: `Basic ${btoa(`${name}:${password}`)}` });
const post = (node, path, type, body, headers = {}) =>
  exchange(node, path, { method: 'POST', headers: { 'content-type': type, ...headers }, body });
const subscribe = (node, headers, body = frame('{"channelId":"a"}')) =>
  post(node, SUBSCRIBE, STREAM_TYPE, body, headers);
const check = (node, service) => post(node, CHECK, 'application/json', JSON.stringify({ service }));

// Returns the error of a stream that has nothing but its end envelope.
function endError({ status, headers, bytes, text }) {
  assert.deepEqual([status, headers['content-type']], [200, STREAM_TYPE], text);
  assert.deepEqual([bytes[0], bytes.readUInt32BE(1)], [2, bytes.length - 5]);
  return JSON.parse(bytes.subarray(5)).error;
}

function assertRetry({ status, headers, text }) {
  assert.deepEqual([status, headers['content-type']], [200, 'text/event-stream'], text);
  assert.match(text, /^: .+\nretry: \d+\n$/);
}

describe('a node that requires a login', () => {
  let cluster;
  let node;
  let issuer;

  const bearer = (subject) => ({ authorization: `Bearer ${issuer.token(subject, ['admin'])}` });

  // Runs `body` while the thread that checks passwords is busy with an expensive hash.
  async function whileHashing(body) {
    const slow = await WsClient.open(node.http, { headers: basic('slow') });
    const result = await body();
    assert.equal((await slow.closed).code, 4401, 'a wrong password is final');
    return result;
  }

  before(async () => {
    const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
    issuer = new Issuer(join(dir, 'keys'));
    const users = writeUsers(dir);
    const ops = readFileSync(users, 'utf8');
    for (const name of USERS) appendFileSync(users, ops.replace('ops', name) + ops.replace('ops', `${name}-events`));
    appendFileSync(users, ops.replace('ops', 'slow').replace('m=1024,t=1', 'm=65536,t=10'));
    const extra = `${authSection(issuer, `  users_file: ${users}\n`)}limits: {per_client: {connections: ${SEATS}}}
http: {allowed_origins: ["${ORIGIN}"]}`;
    cluster = await Cluster.start({ size: 1, dir, extra, metadata: bearer('cluster') });
    [node] = cluster.nodes;
    assert.equal((await call(node, 'Messenger/CreateChannel', { channelId: 'a' }, bearer('founder'))).status, 200);
  });
  after(async () => cluster?.destroy());

  test('trace headers pass the preflight', async () => {
    const { headers } = await exchange(node, SUBSCRIBE, {
      method: 'OPTIONS',
      headers: { origin: ORIGIN, 'access-control-request-method': 'POST' },
    });
    const allowed = headers['access-control-allow-headers'].split(', ');
    assert.ok(allowed.includes('traceparent') && allowed.includes('tracestate'), String(allowed));
  });

  test('a Connect stream asks proxies not to buffer it', async () => {
    const response = await fetch(`http://${node.http}${SUBSCRIBE}`, {
      method: 'POST',
      headers: { 'content-type': STREAM_TYPE, ...bearer('streamer') },
      body: frame('{"channelId":"a"}'),
    });
    await response.body.cancel();
    assert.equal(response.headers.get('x-accel-buffering'), 'no');
  });

  test('an event stream sends its cursor before any message', async (t) => {
    const { clusterId } = (await call(node, 'Cluster/Status', {}, bearer('founder'))).json;
    const reader = new EventReader(node, { channel: 'a' }, { headers: bearer('reader') });
    t.after(() => reader.close());
    assert.equal(await until('the cursor', () => reader.lastEventId), `${clusterId};a=0`);
    assert.deepEqual(reader.events, []);
  });

  test('a client with too many connections is told to retry', async (t) => {
    const headers = bearer('greedy');
    const sockets = await Promise.all(Array.from({ length: SEATS }, () => WsClient.open(node.http, { headers })));
    t.after(() => sockets.forEach(({ socket }) => socket.terminate()));
    assertRetry(await exchange(node, EVENTS, { headers }));
    assert.equal(endError(await subscribe(node, headers)).code, 'resource_exhausted');

    const reasons = [];
    const states = [];
    const getToken = ({ reason }) => {
      reasons.push(reason);
      return issuer.token('greedy', ['admin']);
    };
    const client = connect(`ws://${node.http}/ws`, { WebSocket, getToken });
    t.after(() => client.close());
    client.on('state', ({ state }) => states.push(state));
    await until('raftogram.js to be refused', () => states.includes('waiting'));
    await sockets[0].close();
    await until('raftogram.js to get in', () => states.includes('open'));
    assert.deepEqual(reasons, ['TOKEN_MISSING'], 'it keeps its token');
  });

  test('a WebSocket whose password finds the queue full closes with 1013', async () => {
    // Returns the close code, or 0 after a login.
    async function logIn(name) {
      const client = new WsClient(node.http, { headers: basic(name) });
      await client.opened;
      const code = await Promise.race([
        client.closed.then((close) => close.code),
        client.call('Status').then(
          () => 0,
          async () => (await client.closed).code,
        ),
      ]);
      client.socket.terminate();
      return code;
    }
    const codes = await whileHashing(() => Promise.all(USERS.map(logIn)));
    assert.deepEqual(new Set(codes), new Set([0, 1013]));
    assert.equal(await logIn(USERS[codes.indexOf(1013)]), 0);
  });

  test('an event stream whose password finds the queue full is told to retry', async (t) => {
    const readers = await whileHashing(() =>
      USERS.map((name) => new EventReader(node, { channel: 'a' }, { headers: basic(`${name}-events`) })),
    );
    t.after(() => readers.forEach((reader) => reader.close()));
    await until('every response', () => readers.every((reader) => reader.isEnded || reader.lastEventId));
    assert.ok(readers.some((reader) => reader.isEnded));
    for (const reader of readers) assert.deepEqual([reader.response.statusCode, reader.retry > 0], [200, true]);
  });

  test('a stream ends if its client left while the password was checked', async (t) => {
    const socket = new RawSocket(node.http);
    t.after(() => socket.destroy());
    const body = frame('{"channelId":"a"}');
    await whileHashing(() => {
      socket.write(`POST ${SUBSCRIBE} HTTP/1.1\r\nHost: localhost\r\nAuthorization: ${basic('ops').authorization}\r\n`);
      socket.write(`Content-Type: ${STREAM_TYPE}\r\nContent-Length: ${body.length}\r\n\r\n`);
      socket.socket.end(body);
    });
    await until('the node to close the connection', () => socket.isClosed, { timeout: 20000 });
  });

  test('an event stream without a valid credential is refused for good', async () => {
    for (const headers of [{}, basic('ops', 'wrong'), basic('ops', 'x'.repeat(9000))])
      assert.equal((await exchange(node, EVENTS, { headers })).status, 401);
  });

  test('a Connect stream reports a refusal in its end envelope', async () => {
    const known = bearer('connect');
    const cases = [
      [{}, 'unauthenticated'],
      [{ authorization: 'Bearer wrong' }, 'unauthenticated'],
      [basic('ops', 'wrong'), 'unauthenticated'],
      [{ ...known, 'connect-content-encoding': 'br' }, 'unimplemented'],
      [{ ...known, 'connect-timeout-ms': 'soon' }, 'invalid_argument'],
      [{ ...known, origin: 'https://other.example' }, 'permission_denied'],
      [known, 'resource_exhausted', frame(Buffer.alloc(2 << 20))],
    ];
    for (const [headers, code, body] of cases) assert.equal(endError(await subscribe(node, headers, body)).code, code);
    assert.equal(endError(await subscribe(node)).details[0].debug.reason, 'TOKEN_MISSING');
    assert.equal((await post(node, SUBSCRIBE, 'application/json', '{}')).status, 401, 'no stream was asked for');
  });

  test('Health/Check works over Connect without a credential', async () => {
    for (const service of [undefined, 'raftogram.v1.Messenger'])
      assert.deepEqual((await check(node, service)).json, { status: 'SERVING' });
    const binary = await post(node, CHECK, 'application/proto', fieldBytes(1, 'phalanx.KV'));
    assert.deepEqual([binary.headers['content-type'], [...binary.bytes]], ['application/proto', [8, 1]]);
    assert.deepEqual([...(await post(node, CHECK, 'application/proto', '')).bytes], [8, 1]);
    for (const [service, status, code] of [
      ['other', 404, 'not_found'],
      [7, 400, 'invalid_argument'],
      ['x'.repeat(300), 413, 'resource_exhausted'],
    ]) {
      const answer = await check(node, service);
      assert.deepEqual([answer.status, answer.json.code], [status, code]);
    }
    assert.match((await check(node, 'x'.repeat(300))).json.message, /health check/);
  });

  test('an unknown service is 404 unimplemented', async () => {
    for (const path of ['/acme.v1.Greeter/Greet', '/Greeter/Greet', '/grpc.health.v1.Health/Watch']) {
      const { status, json } = await post(node, path, 'application/json', '{}');
      assert.deepEqual([status, json.code], [404, 'unimplemented'], path);
    }
    assert.equal((await post(node, '/debug/status', 'application/json', '{}', bearer('founder'))).status, 405);
  });
});

test('at the connection limit streams are told to retry, and a node without a leader reports its health', async (t) => {
  const cluster = await Cluster.create({ extra: 'limits: {max_connections: 100}' });
  t.after(() => cluster.destroy());
  const [node] = cluster.nodes;
  cluster.startNode(0);
  await until('the node', () => exchange(node, '/livez', { agent: false }).catch(() => null));
  const clients = [];
  t.after(() => clients.forEach(({ socket }) => socket.terminate()));
  while (clients.length < 100) clients.push(await WsClient.open(node.http));
  assertRetry(await exchange(node, EVENTS));
  assert.equal(endError(await subscribe(node)).code, 'unavailable');
  assert.deepEqual((await check(node, '')).json, { status: 'SERVING' });
  assert.deepEqual((await check(node, 'raftogram.v1.Messenger')).json, { status: 'NOT_SERVING' });
});
