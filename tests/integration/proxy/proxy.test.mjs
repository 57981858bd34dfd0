// A node behind a reverse proxy or load balancer. The tests send what a proxy would send.
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:http';
import { connect } from 'node:http2';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Cluster, runDaemon, until } from '../lib/cluster.mjs';
import { exchange } from '../lib/http.mjs';
import { Client, refusal } from '../lib/messenger.mjs';
import { Issuer } from '../lib/tokens.mjs';
import { RawSocket, WsClient } from '../lib/websocket.mjs';

describe('host names', () => {
  let cluster;
  let node;
  const statusOf = async (path, host, method) => (await exchange(node, path, { method, headers: { host } })).status;

  before(async () => {
    cluster = await Cluster.start({ size: 1 });
    [node] = cluster.nodes;
  });
  after(() => cluster?.destroy());

  test('/livez and /readyz respond under any Host, and nothing else does', async () => {
    for (const path of ['/livez', '/readyz', '/readyz?verbose'])
      assert.equal(await statusOf(path, 'balancer.example:81'), 200, path);
    for (const path of ['/health', '/livez/', '/livez/../status'])
      assert.equal(await statusOf(path, 'balancer.example:81'), 421, path);
    const upgrade = new WsClient(node.http, { path: '/livez', headers: { host: 'balancer.example' } });
    await assert.rejects(upgrade.opened, ({ status }) => status >= 400);
  });

  test("the machine's host name is served, also to its own page", async () => {
    const host = `${hostname().toUpperCase()}:8080`;
    assert.equal(await statusOf('/status', host), 200);
    await (await WsClient.open(node.http, { origin: `http://${host}`, headers: { host } })).close();
    assert.equal(await statusOf('/status', `${hostname()}.example`), 421);
  });

  test('a 421 is logged once, and its repeats are counted', async () => {
    for (let i = 0; i < 20; i += 1) assert.equal(await statusOf('/status', 'first.example', 'POST'), 421);
    assert.equal(await statusOf('/status', 'second.example:81'), 421);
    const line = await node.process.event('host_refused', { host: 'second.example' });
    assert.deepEqual([line.client, line.suppressed], ['127.0.0.1', 19]);
    assert.equal(node.process.events('host_refused', { host: 'first.example' }).length, 1);
  });
});

// 127.0.0.1 is the proxy. A connection from STRANGER is not trusted.
const STRANGER = '127.0.0.2';
const TRUSTED = 'http: {trusted_proxies: [127.0.0.1, 10.0.0.0/9, "fd00::/8"]}';
const via = (client, proto) => ({
  ...(client !== undefined && { 'x-forwarded-for': client }),
  ...(proto && { 'x-forwarded-proto': proto }),
});

function post(node, method, message, headers, agent) {
  return exchange(node, `/raftogram.v1.Messenger/${method}`, {
    method: 'POST',
    agent,
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(message),
  });
}

describe('trusted proxies, with authentication', () => {
  let cluster;
  let node;
  let dir;
  let bearer;
  let serial = 0;
  const proxy = new Agent({ keepAlive: true, maxSockets: 1 });
  const stranger = new Agent({ localAddress: STRANGER });

  // The address in the audit file of the channel that `create` makes.
  async function audited(create) {
    serial += 1;
    const channelId = `c${serial}`;
    await create({ channelId });
    const lines = () =>
      readFileSync(join(dir, 'audit.log'), 'utf8')
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line));
    return (await until('the audit line', () => lines().find((line) => line.target === channelId))).address;
  }

  before(async () => {
    dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
    const issuer = new Issuer(dir);
    bearer = { authorization: `Bearer ${issuer.token('root', ['admin'])}` };
    const extra = `${TRUSTED}
auth: {mode: required, jwt: {keys_dir: ${issuer.dir}}, roles: {admin: {channels: {"*": [read, create]}, cluster: [status]}}}
audit: {file: ${join(dir, 'audit.log')}}
`;
    cluster = await Cluster.start({ dir, size: 1, extra, metadata: bearer });
    [node] = cluster.nodes;
  });
  after(() => {
    proxy.destroy();
    return cluster?.destroy();
  });

  test('each request of one connection has the last untrusted address', async () => {
    for (const [header, address] of [
      ['192.0.2.1', '192.0.2.1'],
      [undefined, '127.0.0.1'],
      ['198.51.100.9, 192.0.2.2,10.127.0.1 , fd00::1', '192.0.2.2'],
      [['198.51.100.9', '192.0.2.3', '10.0.0.1'], '192.0.2.3'],
      ['192.0.2.1, 10.128.0.1', '10.128.0.1'],
      ['10.0.0.7, 10.0.0.8', '10.0.0.7'],
      ['192.0.2.4:4711, 10.0.0.1:80', '192.0.2.4'],
      ['2001:DB8:0::1', '2001:db8::1'],
      ['[2001:db8::2]:4711', '2001:db8::2'],
      ['::ffff:192.0.2.5, ::ffff:10.0.0.1', '192.0.2.5'],
      ['unknown, 192.0.2.6', '192.0.2.6'],
      ...['unknown', '', '192.0.2.7:x', '[::1', '1'.repeat(200), 'unknown, 10.0.0.1'].map((garbage) => [
        `192.0.2.1, ${garbage}`,
        '127.0.0.1',
      ]),
    ]) {
      assert.equal(
        await audited((message) => post(node, 'CreateChannel', message, { ...bearer, ...via(header, 'https') }, proxy)),
        address,
        header,
      );
    }
  });

  test('a token is accepted only if the client sent it over TLS or loopback', async () => {
    const client = new Client(node.grpc, undefined, { metadata: bearer });
    for (const [address, proto, isAccepted] of [
      ['192.0.2.1', 'https', true],
      ['192.0.2.1', 'http', false],
      ['192.0.2.1', undefined, false],
      ['192.0.2.1', 'http, HTTPS', true],
      ['192.0.2.1', 'https, http', false],
      [undefined, undefined, true],
      [undefined, 'http', false],
      ['unknown', 'http', false],
      ['::1', 'http', true],
      ['127.0.0.1, 10.0.0.1', 'http', false],
    ]) {
      const headers = { ...bearer, ...via(address, proto) };
      const what = `${address} over ${proto}`;
      assert.equal((await post(node, 'ListChannels', {}, headers, proxy)).status, isAccepted ? 200 : 401, what);
      if (isAccepted) {
        await client.channels({}, { metadata: headers });
        await (await WsClient.open(node.http, { headers })).close();
      } else {
        assert.equal((await refusal(client.channels({}, { metadata: headers }))).reason, 'TOKEN_INVALID', what);
        await assert.rejects(new WsClient(node.http, { headers }).opened, { status: 401 }, what);
      }
    }
    client.close();
    assert.equal(
      (await post(node, 'ListChannels', {}, { ...bearer, ...via('192.0.2.1', ['https', 'http']) }, proxy)).status,
      401,
    );
  });

  test('a page behind a proxy that ends TLS on any port may connect, and another origin is logged', async () => {
    const page = (proto, origin = 'https://localhost:8443') =>
      new WsClient(node.http, { origin, headers: { host: 'localhost:8443', ...via('192.0.2.1', proto) } });
    const allowed = page('https');
    await allowed.opened;
    await allowed.close();
    await assert.rejects(page('https', 'https://localhost:8444').opened, { status: 403 });
    await node.process.event('origin_refused', { origin: 'https://localhost:8444', client: '192.0.2.1' });
    await assert.rejects(page('http').opened, { status: 403 });
  });

  test('a WebSocket and gRPC calls have the forwarded address', async () => {
    const ws = await WsClient.open(node.http, { headers: { ...bearer, ...via('192.0.2.8', 'https') } });
    assert.equal(await audited((message) => ws.call('CreateChannel', message)), '192.0.2.8');
    await ws.close();
    const session = connect(`http://${node.grpc}`);
    const create =
      (header) =>
      ({ channelId }) => {
        const headers = {
          ':method': 'POST',
          ':path': '/raftogram.v1.Messenger/CreateChannel',
          'content-type': 'application/grpc',
          te: 'trailers',
        };
        const frame = Buffer.from([
          0,
          0,
          0,
          0,
          channelId.length + 2,
          0x0a,
          channelId.length,
          ...Buffer.from(channelId),
        ]);
        session
          .request({ ...headers, ...bearer, ...via(header, 'https') })
          .end(frame)
          .resume();
      };
    assert.equal(await audited(create('192.0.2.9')), '192.0.2.9');
    assert.equal(await audited(create(['198.51.100.9', '192.0.2.10', '10.0.0.1'])), '192.0.2.10');
    session.close();
  });

  test('the headers of anyone else are ignored', async () => {
    const headers = { ...bearer, ...via('192.0.2.1', 'http') };
    assert.equal(await audited((message) => post(node, 'CreateChannel', message, headers, stranger)), STRANGER);
  });

  test('an entry that is not an address or a range stops the start', async () => {
    for (const [entry, reason] of [
      ['proxy.example', /not an IP address/],
      ['10.0.0.0/33', /prefix length/],
      ['10.0.0.0/', /prefix length/],
      ['10.0.0.1/8', /bits set/],
    ]) {
      const path = join(dir, 'faulty.yaml');
      writeFileSync(path, readFileSync(node.configPath, 'utf8').replace('10.0.0.0/9', entry));
      const { code, stderr } = await runDaemon(['-config', path]);
      assert.notEqual(code, 0);
      assert.match(stderr, /http\.trusted_proxies\[1\]/);
      assert.match(stderr, reason);
    }
  });
});

describe('trusted proxies, with a limit for each client', () => {
  let cluster;
  let node;

  before(async () => {
    cluster = await Cluster.start({ size: 1, extra: `${TRUSTED}\nlimits: {per_client: {connections: 1}}` });
    [node] = cluster.nodes;
  });
  after(() => cluster?.destroy());

  test("a proxy's connection counts for the client of its present request", async () => {
    const proxy = new Agent({ keepAlive: true, maxSockets: 1 });
    const client = new Client(node.grpc);
    const sockets = [
      await WsClient.open(node.http, { headers: via('192.0.2.1') }),
      await WsClient.open(node.http, { headers: via('192.0.2.2') }),
    ];
    await assert.rejects(new WsClient(node.http, { headers: via('192.0.2.1') }).opened, { status: 429 });
    for (const [address, status] of [
      ['192.0.2.3', 200],
      ['192.0.2.1', 429],
      ['192.0.2.4', 200],
    ]) {
      assert.equal((await post(node, 'ListChannels', {}, via(address), proxy)).status, status, address);
    }
    sockets.push(await WsClient.open(node.http, { headers: via('192.0.2.4') })); // the idle connection is not counted
    await client.channels({}, { metadata: via('192.0.2.5') });
    assert.equal((await refusal(client.channels({}, { metadata: via('192.0.2.1') }))).reason, 'OVERLOADED');
    sockets.push(await WsClient.open(node.http, { headers: via('192.0.2.5') })); // nor is an idle one of gRPC
    await Promise.all(sockets.map((socket) => socket.close()));
    client.close();
    proxy.destroy();
  });
});

describe('headers and idle connections', () => {
  const cookie = (bytes) => ({ cookie: `session=${'a'.repeat(bytes)}` });

  async function start(t, extra) {
    const cluster = await Cluster.start({ size: 1, extra });
    t.after(() => cluster.destroy());
    return cluster.nodes[0];
  }

  test('30 KiB of cookies pass by default, on a call and on an upgrade', async (t) => {
    const node = await start(t, '');
    assert.equal((await post(node, 'ListChannels', {}, cookie(30 << 10))).status, 200);
    const ws = await WsClient.open(node.http, { headers: cookie(30 << 10) });
    await ws.call('ListChannels', {});
    await ws.close();
    const refused = await post(node, 'ListChannels', {}, cookie(32 << 10));
    assert.equal(refused.status, 431);
    assert.match(refused.json.error, /http\.max_header_bytes/);
  });

  test('large headers take a quarter of limits.memory at most, and give it back', async (t) => {
    const node = await start(t, 'http: {max_header_bytes: 256KiB}\nlimits: {memory: 64MiB}');
    const statusWith = async (bytes) => (await exchange(node, '/livez', { headers: cookie(bytes) })).status;
    assert.equal(await statusWith(256 << 10), 431);
    for (let i = 0; i < 70; i += 1) assert.equal(await statusWith(250 << 10), 200);
    const unfinished = Array.from({ length: 80 }, () => new RawSocket(node.http));
    unfinished.forEach((socket) =>
      socket.write(`GET /livez HTTP/1.1\r\nHost: localhost\r\nCookie: ${'a'.repeat(250 << 10)}`),
    );
    await until('a refusal', () => unfinished.some((socket) => socket.received.includes('HTTP/1.1 503 ')));
    assert.equal(await statusWith(100), 200);
    unfinished.forEach((socket) => socket.destroy());
    await until('room', async () => (await statusWith(250 << 10)) === 200);
  });

  test('idle_timeout ends a connection between requests, and no WebSocket', async (t) => {
    const node = await start(t, 'http: {idle_timeout: 1s}');
    const ws = await WsClient.open(node.http);
    const socket = new RawSocket(node.http);
    socket.write('GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n');
    await until('the node to close it', () => socket.isEnded, { timeout: 30000 });
    assert.match(socket.received.toString(), /^HTTP\/1\.1 200 /);
    socket.destroy();
    await ws.call('ListChannels', {});
    await ws.close();
  });
});
