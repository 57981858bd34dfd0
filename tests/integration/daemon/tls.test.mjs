// TLS for clients: stock clients of every protocol, those that do not speak it, and faulty ones.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { chmodSync, mkdtempSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import tls from 'node:tls';
import WebSocket from 'ws';
import { Authority } from '../lib/certificates.mjs';
import { BUILD, Cluster, freePorts, runDaemon, until } from '../lib/cluster.mjs';
import { Client, grpc, refused } from '../lib/messenger.mjs';
import { needs, runs } from '../lib/needs.mjs';
import { WsClient } from '../lib/websocket.mjs';

const run = (program, ...args) => new Promise((done) => {
  execFile(program, args, { timeout: 60000 }, (error, stdout, stderr) => done({ code: error?.code ?? 0, stdout, stderr }));
});

describe('TLS for clients', needs(runs('openssl', 'version'), 'no openssl'), () => {
  let dir;
  let authority;
  let strangers;
  let server;
  let bot;
  let cluster;
  let node;
  let probes;

  before(async () => {
    dir = mkdtempSync(join(tmpdir(), 'raftogram-tls-'));
    authority = new Authority(dir);
    strangers = new Authority(dir, 'strangers');
    server = authority.issue('server', 'DNS:localhost,IP:127.0.0.1');
    bot = authority.issue('bot', 'DNS:bot.example.com', { usage: 'clientAuth' });
    const [port] = await freePorts(1);
    probes = `127.0.0.1:${port}`;
    cluster = await Cluster.start({
      size: 1,
      credentials: grpc.credentials.createSsl(authority.pem),
      extra: `tls: {cert_file: ${server.cert}, key_file: ${server.key}, client_ca_file: ${authority.cert}}\nhttp: {probe_bind_addr: "${probes}", threads: 1}`,
    });
    [node] = cluster.nodes;
    await cluster.client(node).createChannel({ channelId: 'general' });
  });
  after(() => cluster?.destroy());

  const curl = (...args) => run('curl', '-sS', '--cacert', authority.cert, ...args);
  const ctl = (...args) => run(join(BUILD, 'raftogramctl'), '-addr', node.grpc, '-timeout', '10s', ...args);

  test('curl, grpc-js, ws and raftogramctl work', async () => {
    assert.equal((await curl(`https://${node.http}/livez`)).stdout, 'ok\n');
    assert.equal((await curl('--cert', bot.cert, '--key', bot.key, `https://${node.http}/livez`)).stdout, 'ok\n');
    const call = await curl('-H', 'content-type: application/json', '-d', '{"channelId":"by-curl"}', `https://${node.http}/raftogram.v1.Messenger/CreateChannel`);
    assert.match(call.stdout, /"created":true/);
    const payload = Buffer.alloc(60000, 'a');
    await Promise.all(Array.from({ length: 100 }, () => cluster.client(node).send({ channelId: 'general', payload })));
    assert.equal((await cluster.client(node).all('general')).length, 100);
    const socket = new WebSocket(`wss://${node.http}/ws`, { ca: authority.pem });
    const answers = [];
    socket.on('message', (text) => answers.push(JSON.parse(text)));
    await new Promise((done, fail) => { socket.on('open', done); socket.on('error', fail); });
    for (let id = 1; id <= 20; id += 1) socket.send(JSON.stringify({ jsonrpc: '2.0', id, method: 'ReadHistory', params: { channelId: 'general', limit: 15 } }));
    await until('all answers', () => answers.filter((answer) => answer.result?.messages.length === 15).length === 20);
    socket.close();
    const [code] = await new Promise((done) => { socket.on('close', (...args) => done(args)); });
    assert.equal(code, 1000);
    const sent = await ctl('-ca', authority.cert, '-cert', bot.cert, '-key', bot.key, 'send', 'general', 'hi');
    assert.equal(sent.code, 0, sent.stderr);
  });

  test('a subscriber that pauses in the middle of a page gets all of it, and answers between pages', async () => {
    const texts = Array.from({ length: 200 }, (_, i) => `${i};`.repeat(15000));
    await cluster.client(node).createChannel({ channelId: 'paused' });
    const reader = await WsClient.open(node.http, { scheme: 'wss', ca: authority.pem });
    await reader.call('Subscribe', { channelId: 'paused' });
    reader.socket.pause();
    for (const text of texts) await cluster.client(node).send({ channelId: 'paused', payload: Buffer.from(text) });
    const answer = reader.call('ListChannels', {});
    reader.socket.resume();
    await answer;
    const messages = () => reader.notifications.flatMap(({ params }) => params.messages ?? []);
    await until('all messages', () => messages().length === texts.length);
    assert.ok(messages().every(({ payload }, i) => atob(payload) === texts[i]));
    reader.socket.close();
    await reader.closed;
  });

  test('Python\'s grpcio works', needs(runs('python3', '-c', 'import grpc'), 'no grpcio for python3'), async () => {
    const script = `
import grpc, sys
credentials = grpc.ssl_channel_credentials(open(sys.argv[2], 'rb').read())
with grpc.secure_channel(sys.argv[1], credentials) as channel:
    call = channel.unary_unary('/raftogram.v1.Messenger/ListChannels')
    print(call(b'{}', timeout=30).decode())
`;
    const { stdout, stderr } = await run('python3', '-c', script, node.grpc, authority.cert);
    assert.match(stdout, /"channelId":"general"/, stderr);
  });

  test('who speaks plainly is told so', async () => {
    const answer = await fetch(`http://${node.http}/livez`);
    assert.equal(answer.status, 400);
    assert.match((await answer.json()).error, /speaks TLS/);
    const plain = new Client(node.grpc);
    const error = await refused(plain.status());
    plain.close();
    assert.equal(error.code, grpc.status.FAILED_PRECONDITION);
    assert.equal(error.details, 'this port speaks TLS');
    const { code, stderr } = await ctl('channels');
    assert.equal(code, 2);
    assert.match(stderr, /speaks TLS: use -ca/);
  });

  test('certificates of a foreign CA are refused on both sides', async () => {
    const stranger = strangers.issue('stranger', 'DNS:bot.example.com');
    assert.notEqual((await curl('--cert', stranger.cert, '--key', stranger.key, `https://${node.http}/livez`)).code, 0);
    await node.process.event('client_handshake_failed', { reason: /unable to get local issuer certificate/ });
    const { code, stderr } = await ctl('-ca', strangers.cert, 'channels');
    assert.equal(code, 2);
    assert.match(stderr, /no CA of -ca has signed/);
  });

  test('TLS 1.1 is refused', async () => {
    const failure = await new Promise((done) => {
      const [host, port] = node.http.split(':');
      const socket = tls.connect({ host, port, ca: authority.pem, minVersion: 'TLSv1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT@SECLEVEL=0' });
      socket.on('error', done);
      socket.on('secureConnect', () => done(null));
    });
    assert.ok(failure);
  });

  // Sends the pieces one after the other, and returns all that comes until the clean end.
  const exchange = (pieces) => new Promise((done, fail) => {
    const [host, port] = node.http.split(':');
    let received = '';
    const socket = tls.connect({ host, port, ca: authority.pem, servername: 'localhost' }, async () => {
      for (const piece of pieces) await new Promise((next) => { socket.write(piece, () => setImmediate(next)); });
    });
    socket.on('data', (data) => { received += data; });
    socket.on('end', () => done(received));
    socket.on('error', fail);
  });
  const last = 'GET /livez HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n';

  test('the filter reads every request, in one piece or in many', async () => {
    assert.match(await exchange([...last]), /^HTTP\/1\.1 200 /);
    const many = await exchange([`${'GET /livez HTTP/1.1\r\nhost: localhost\r\n\r\n'.repeat(30)}${last}`]);
    assert.equal(many.match(/HTTP\/1\.1 200 /g).length, 31);
    const call = `POST /raftogram.v1.Messenger/ListChannels HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: 2\r\n\r\n{}`;
    assert.equal((await exchange([`${call.repeat(10)}${last}`])).match(/HTTP\/1\.1 200 /g).length, 11);
    const body = await exchange([`POST /livez HTTP/1.1\r\nhost: localhost\r\ncontent-length: 200000\r\n\r\n${'x'.repeat(200000)}${last}`]);
    assert.deepEqual(body.match(/HTTP\/1\.1 \d+/g), ['HTTP/1.1 405', 'HTTP/1.1 200']);
    for (const field of ['content-length: 4\r\ntransfer-encoding: chunked', 'transfer-encoding: gzip', 'a: b\nc: d', 'content-length: 1\r\ncontent-length: 2']) {
      const answer = await exchange([`POST / HTTP/1.1\r\nhost: localhost\r\n${field}\r\n\r\n0\r\n\r\n${last}`]);
      assert.deepEqual(answer.match(/HTTP\/1\.1 \d+/g), ['HTTP/1.1 400'], field);
    }
  });

  test('unfinished handshakes keep nobody out', async () => {
    const sockets = [node.http, node.grpc].flatMap((address) => Array.from({ length: 650 }, () => {
      const [host, port] = address.split(':');
      const socket = net.connect({ host, port }, () => socket.write(Buffer.from('160301', 'hex')));
      socket.on('error', () => {});
      return socket;
    }));
    try {
      await until('some to be ended', () => sockets.filter((socket) => socket.readableEnded || socket.destroyed).length >= 200
        || sockets.forEach((socket) => socket.resume()));
      assert.equal((await curl(`https://${node.http}/livez`)).stdout, 'ok\n');
      const client = new Client(node.grpc, cluster.credentials);
      assert.equal((await client.status()).nodeId, 'node1');
      client.close();
    } finally {
      sockets.forEach((socket) => socket.destroy());
    }
  });

  test('the probes\' address is plain and has nothing else', async () => {
    const ask = async (path) => (await fetch(`http://${probes}${path}`)).status;
    assert.deepEqual(await Promise.all(['/livez', '/readyz', '/health', '/status', '/metrics', '/', '/ws'].map(ask)), [200, 200, 200, 404, 404, 404, 404]);
    const socket = new WebSocket(`ws://${probes}/ws`);
    const error = await new Promise((done) => { socket.on('error', done); socket.on('open', () => done(null)); });
    assert.match(error.message, /404/);
  });

  test('a start with a faulty file is one line', async () => {
    const other = authority.issue('other', 'DNS:localhost');
    const path = join(dir, 'faulty.yaml');
    const start = async (cert, key) => {
      writeFileSync(path, cluster.config(node).replace(server.cert, cert).replace(server.key, key).replace(node.dataDir, join(dir, 'data')));
      return runDaemon(['-config', path]);
    };
    assert.match((await start(server.cert, other.key)).stderr, /^raftogram: \S+other\.key: is not the key of the certificate in \S+\n$/);
    chmodSync(other.key, 0o644);
    const { code, stderr } = await start(other.cert, other.key);
    assert.equal(code, 1);
    assert.match(stderr, /^raftogram: \S+other\.key: others can read or write it \(mode 0644\); run: chmod 0600 \S+\n$/);
  });
});
