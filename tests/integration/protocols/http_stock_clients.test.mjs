// What stock HTTP clients expect of a node: a Basic challenge, ALPN, and origins as browsers write them.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { connect } from 'node:tls';
import { Authority } from '../lib/certificates.mjs';
import { Cluster } from '../lib/cluster.mjs';
import { grpc } from '../lib/messenger.mjs';
import { Issuer, OPS, authSection, writeUsers } from '../lib/tokens.mjs';

const LISTED = [
  'https://a.example:443',
  'http://b.example:80',
  'HTTPS://C.Example',
  'https://d.example:8443',
  'http://[2001:DB8:0:0:0:0:0:1]:3000',
  'https://e.example.',
  'capacitor://localhost',
];

let cluster;
let place;

before(async () => {
  const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
  const authority = new Authority(dir);
  const { cert, key } = authority.issue('node', 'DNS:localhost,IP:127.0.0.1');
  cluster = await Cluster.start({
    size: 1,
    dir,
    credentials: grpc.credentials.createSsl(authority.pem),
    metadata: { authorization: OPS },
    extra: `${authSection(new Issuer(dir), `  users_file: ${writeUsers(dir)}\n`)}
tls: {cert_file: ${cert}, key_file: ${key}}
http:
  trusted_proxies: [127.0.0.1]
  public_url: HTTPS://Chat.Example:443
  allowed_hosts: [Other.Example.]
  allowed_origins: ${JSON.stringify(LISTED)}`,
  });
  place = {
    host: '127.0.0.1',
    port: Number(cluster.nodes[0].http.split(':')[1]),
    ca: authority.pem,
    servername: 'localhost',
  };
});
after(() => cluster?.destroy());

async function send(method, path, headers = {}) {
  const [response] = await once(request({ ...place, method, path, headers, agent: false }).end(), 'response');
  return response.resume();
}

async function challenges(method, path, headers) {
  const response = await send(method, path, headers);
  assert.equal(response.statusCode, 401, path);
  return response.headersDistinct['www-authenticate'].map((value) => value.split(' ')[0]);
}

test('a client that waits to be asked for its password is asked, on every route', async () => {
  for (const path of ['/status', '/metrics', '/v1/events?channel=a', `/v1/files/${'0'.repeat(32)}`]) {
    assert.deepEqual(await challenges('GET', path), ['Bearer', 'Basic'], path);
  }
  for (const path of ['/raftogram.v1.Messenger/ListChannels', '/v1/files?channel=a&name=b']) {
    assert.deepEqual(await challenges('POST', path, { 'content-type': 'application/json' }), ['Bearer', 'Basic'], path);
  }
  assert.deepEqual(await challenges('GET', '/status', { authorization: `Basic ${btoa('ops:wrong')}` }), [
    'Bearer',
    'Basic',
  ]);
});

test('a browser, a client with a token and a client without TLS are not asked for a password', async () => {
  for (const headers of [
    { 'sec-fetch-site': 'same-origin' },
    { origin: 'https://a.example' },
    { authorization: 'Bearer old' },
    { 'x-forwarded-for': '192.0.2.1', 'x-forwarded-proto': 'http' },
  ]) {
    assert.deepEqual(await challenges('GET', '/status', headers), ['Bearer'], JSON.stringify(headers));
  }
});

test('ALPN selects http/1.1 if it is offered, else http/1.0', async () => {
  for (const [offered, selected] of [
    [['http/1.0'], 'http/1.0'],
    [['h2', 'http/1.0'], 'http/1.0'],
    [['http/1.0', 'http/1.1'], 'http/1.1'],
  ]) {
    const socket = connect({ ...place, ALPNProtocols: offered });
    await once(socket, 'secureConnect');
    assert.equal(socket.alpnProtocol, selected);
    socket.write('GET /livez HTTP/1.0\r\n\r\n');
    assert.match(await textOf(socket), /^HTTP\/1\.[01] 200 /);
  }
});

test('a listed origin matches however it is spelled, and no other does', async () => {
  const preflight = async (origin) =>
    (await send('OPTIONS', '/raftogram.v1.Messenger/ListChannels', { origin, 'access-control-request-method': 'POST' }))
      .statusCode;
  for (const origin of [
    'https://a.example',
    'https://a.example:443',
    'http://b.example',
    'https://c.example',
    'https://c.example:443',
    'https://d.example:8443',
    'http://[2001:db8::1]:3000',
    'https://e.example',
    'capacitor://localhost',
  ]) {
    assert.equal(await preflight(origin), 204, origin);
  }
  for (const origin of [
    'http://a.example',
    'http://a.example:443',
    'https://b.example',
    'https://b.example:80',
    'https://d.example',
    'https://a.example.org',
    'http://[2001:db8::2]:3000',
    'ionic://localhost',
    'null',
  ]) {
    assert.equal(await preflight(origin), 403, origin);
  }
});

test('a listed host and that of public_url match however they are spelled', async () => {
  for (const [host, status] of [
    ['chat.example', 200],
    ['CHAT.example:443', 200],
    ['other.example', 200],
    ['third.example', 421],
  ]) {
    assert.equal((await send('GET', '/', { host })).statusCode, status, host);
  }
});
