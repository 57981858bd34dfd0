// The shipped nginx and HAProxy configurations, in front of a cluster that requires tokens.
// The web UI and EventSource are in tests/e2e/app/proxy_recipes.test.mjs.
// Long: it needs nginx and HAProxy.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer, json, text as textOf } from 'node:stream/consumers';
import { after, before, describe, test } from 'node:test';
import { createSecureContext } from 'node:tls';
import { Authority } from '../lib/certificates.mjs';
import { Hopeless, freePorts, until } from '../lib/cluster.mjs';
import { Command, ctl, killCommands } from '../lib/ctl.mjs';
import { grpcDownload, grpcUpload, uploadPath } from '../lib/files.mjs';
import { prefix } from '../lib/frames.mjs';
import { exchange } from '../lib/http.mjs';
import { InitCluster } from '../lib/init.mjs';
import { Client, grpc } from '../lib/messenger.mjs';
import { RECIPES, publicUrlOf, startBehind, startProxy } from '../lib/recipes.mjs';
import { Issuer, authSection } from '../lib/tokens.mjs';
import { PATCH, TUS, metadataOf } from '../lib/tus.mjs';
import { WsClient } from '../lib/websocket.mjs';

const MESSENGER = 'raftogram.v1.Messenger';

after(killCommands);

function recipeTests(recipe) {
  let site;
  let dir;
  let issuer;
  let bearer;
  let tls;
  let flags;

  before(async () => {
    dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
    issuer = new Issuer(dir);
    const token = issuer.token('root', ['admin']);
    bearer = { authorization: `Bearer ${token}` };
    writeFileSync(join(dir, 'token'), token, { mode: 0o600 });
    site = await startBehind(recipe, dir, {
      extra: `${authSection(issuer)}audit: {file: ${join(dir, 'audit.log')}}\nfiles: {quota: 100MiB}\n`,
      metadata: bearer,
    });
    tls = { secureContext: createSecureContext({ ca: site.authority.pem }), servername: site.url.hostname };
    flags = [
      '-forward',
      '-addr',
      site.grpc,
      '-ca',
      site.authority.cert,
      '-token-file',
      join(dir, 'token'),
      '-timeout',
      '30s',
    ];
  });
  after(() => site?.stop());

  // Resolves when the response's headers have arrived.
  async function send(path, { body, headers, localAddress, method = body ? 'POST' : 'GET' } = {}) {
    const outgoing = request({
      ...tls,
      host: '127.0.0.1',
      port: site.url.port,
      path: site.url.pathname + path,
      method,
      headers: { host: site.url.host, ...bearer, ...headers },
      localAddress,
      agent: false,
    });
    const [response] = await once(outgoing.end(body), 'response');
    return response;
  }

  // Repeated only while a node says that there is an election.
  async function call(method, message, { headers, localAddress } = {}) {
    const { status, body } = await until('a leader', async () => {
      const response = await send(`${MESSENGER}/${method}`, {
        body: JSON.stringify(message),
        headers: { 'content-type': 'application/json', ...headers },
        localAddress,
      }).catch((error) => {
        throw new Hopeless(error);
      });
      const result = { status: response.statusCode, body: await textOf(response) };
      return !result.body.includes('NO_QUORUM') && result;
    });
    assert.equal(status, 200, body);
  }

  const openSocket = ({ headers, localAddress } = {}) =>
    WsClient.open(`127.0.0.1:${site.url.port}`, {
      ...tls,
      scheme: 'wss',
      path: `${site.url.pathname}ws`,
      origin: site.url.origin,
      headers: { host: site.url.host, ...headers },
      localAddress,
    });

  const run = async (...args) => JSON.parse((await ctl([...flags, '-o', 'json', ...args])).stdout);

  const subscriptionsAt = async (node) =>
    Number(/^raftogram_subscriptions (\d+)/m.exec((await exchange(node, '/metrics', { headers: bearer })).text)[1]);

  const auditedAddress = (channelId) =>
    until(
      'the audit line',
      () =>
        readFileSync(join(dir, 'audit.log'), 'utf8')
          .trim()
          .split('\n')
          .map((line) => JSON.parse(line))
          .find(({ target }) => target === channelId)?.address,
    );

  // A client on loopback may send a token without TLS. So this one claims to come from elsewhere, which
  // the nodes believe of 127.0.0.1: only the proxy's X-Forwarded-Proto then makes the token acceptable.
  test('tokens are accepted behind TLS termination, on every protocol', async (t) => {
    const headers = { 'x-forwarded-for': '192.0.2.1', 'x-forwarded-proto': 'http', ...bearer };
    const client = new Client(site.grpc, grpc.credentials.createSsl(site.authority.pem), {
      metadata: { ...headers, 'raftogram-forward': '1' },
    });
    t.after(() => client.close());
    const socket = await openSocket({ headers });
    await call('CreateChannel', { channelId: 'connect' }, { headers });
    await client.createChannel({ channelId: 'grpc' });
    await socket.call('CreateChannel', { channelId: 'websocket' });
    await socket.close();
    for (const channelId of ['connect', 'grpc', 'websocket'])
      assert.equal(await auditedAddress(channelId), '192.0.2.1', channelId);
  });

  test("the audit file has the client's address, not the proxy's or a claimed one", async () => {
    await call(
      'CreateChannel',
      { channelId: 'claimed' },
      { localAddress: '127.0.0.2', headers: { 'x-forwarded-for': '192.0.2.9' } },
    );
    assert.equal(await auditedAddress('claimed'), '127.0.0.2');
  });

  test("a hook's URL takes a post of 1 MiB, and stays out of the access log", async () => {
    await call('CreateChannel', { channelId: 'hooked' });
    const { url, path } = await json(
      await send('raftogram.v1.Hooks/CreateIncomingHook', {
        body: '{"channelId": "hooked", "name": "ci"}',
        headers: { 'content-type': 'application/json' },
      }),
    );
    assert.equal(url, site.url.href + path.slice(1));
    assert.equal(
      await textOf(await send(path.slice(1), { body: 'x'.repeat(1 << 20), headers: { authorization: '' } })),
      'ok',
    );
    await textOf(await send('livez?later'));
    await until('a later request in the log', () => site.accessLog().includes('livez?later'));
    assert.ok(!site.accessLog().includes(path));
  });

  test("the tickets of Slack's API reach a node, and stay out of the access log", async () => {
    for (const purpose of ['socket', 'upload', 'response'])
      assert.match(await textOf(await send(`slack/${purpose}/TICKET`)), /slack\.enabled/);
    await textOf(await send('livez?after-tickets'));
    await until('a later request in the log', () => site.accessLog().includes('livez?after-tickets'));
    assert.ok(!site.accessLog().includes('TICKET'));
  });

  test('events and Connect Subscribe deliver a message at once, and end when the client leaves', async () => {
    await call('CreateChannel', { channelId: 'live' });
    const subscribe = Buffer.from(JSON.stringify({ channelId: 'live' }));
    const streams = await Promise.all([
      send('v1/events?channel=live'),
      send(`${MESSENGER}/Subscribe`, {
        body: Buffer.concat([prefix(subscribe.length), subscribe]),
        headers: { 'content-type': 'application/connect+json' },
      }),
    ]);
    const received = streams.map(() => '');
    streams.forEach((stream, i) =>
      stream.on('data', (data) => {
        received[i] += data;
      }),
    );
    await call('SendMessage', { channelId: 'live', text: 'hi', clientMessageId: 'unbuffered' });
    await until('the message on both streams', () => received.every((text) => text.includes('unbuffered')));
    assert.deepEqual(
      streams.map(({ complete }) => complete),
      [false, false],
    );
    for (const stream of streams) stream.destroy();
    for (const node of site.cluster.nodes)
      await until('the subscriptions to end', async () => (await subscriptionsAt(node)) === 0);
  });

  test('files pass in both directions, and a node refuses one before the proxy has all of it', async (t) => {
    await call('CreateChannel', { channelId: 'files' });
    const bytes = randomBytes(1500000); // more than a call may have
    const path = uploadPath('files', 'a b').slice(1);
    const { fileId, name } = await json(await send(path, { body: bytes }));
    assert.equal(name, 'a b');
    assert.ok(bytes.equals(await buffer(await send(`v1/files/${fileId}`))));

    const client = new Client(site.grpc, grpc.credentials.createSsl(site.authority.pem));
    t.after(() => client.close());
    const file = await grpcUpload(client, { channelId: 'files', name: 'n' }, bytes, bearer);
    assert.ok(bytes.equals((await grpcDownload(client, file, bearer)).bytes));

    const refusal = await send(path, { body: 'only the beginning', headers: { 'content-length': 26 << 20 } });
    assert.equal(refusal.statusCode, 413);
    assert.match(await textOf(refusal), /FILE_TOO_LARGE/);
  });

  test('the requests of an upload that continues go to one node, which gets the bytes as they arrive', async () => {
    await call('CreateChannel', { channelId: 'tus' });
    const callsAt = async (node) =>
      (await exchange(node, '/metrics', { headers: bearer })).text.match(/^.*"UploadFile".*$/gm)?.join();
    const earlier = await Promise.all(site.cluster.nodes.map(callsAt));
    const bytes = randomBytes(1500000);
    const metadata = metadataOf({ channel: 'tus', filename: 'a' });
    const created = await send('v1/uploads', {
      method: 'POST',
      headers: { ...TUS, 'upload-length': bytes.length, 'upload-metadata': metadata },
    });
    assert.ok(created.headers.location.startsWith(`${site.url.pathname}v1/uploads/`), created.headers.location);
    const path = created.headers.location.slice(site.url.pathname.length);
    const patch = async (body, headers) =>
      (await send(path, { method: 'PATCH', body, headers: { ...PATCH, ...headers } })).statusCode;
    assert.equal(await patch('only the beginning', { 'upload-offset': 1, 'content-length': 1000 }), 409);
    assert.equal(await patch(bytes, { 'upload-offset': 0 }), 204);
    assert.ok(bytes.equals(await buffer(await send(path.replace('uploads', 'files')))));
    const later = await Promise.all(site.cluster.nodes.map(callsAt));
    assert.equal(later.filter((calls, i) => calls !== earlier[i]).length, 1);
  });

  test('the OpenAPI document names the public URL', async () => {
    const { servers, paths } = await json(await send('openapi.json'));
    assert.deepEqual(servers, [{ url: site.url.href.slice(0, -1) }]);
    assert.ok(`/${MESSENGER}/SendMessage` in paths);
  });

  // Each node would admit 64 of them if they shared the proxy's address. Once per proxy is enough.
  if (!recipe.file.includes('-path')) {
    test('300 clients open a WebSocket at once, before any of them logs in', async () => {
      const sockets = await Promise.all(
        Array.from({ length: 300 }, (_, i) =>
          openSocket({ localAddress: `127.1.${Math.floor(i / 100)}.${1 + (i % 100)}` }),
        ),
      );
      assert.equal(new Set(sockets.map((socket) => socket.of('hello')[0].nodeId)).size, 3);
      for (const { socket } of sockets) socket.terminate();
    });

    test('a gRPC call does not wait behind 1,100 subscriptions of its connection', async (t) => {
      const client = new Client(site.grpc, grpc.credentials.createSsl(site.authority.pem), {
        metadata: { ...bearer, 'raftogram-forward': '1' },
      });
      await client.createChannel({ channelId: 'many' });
      // nginx opens a connection to a node for each call, and a subject may have 64.
      const users = Array.from({ length: 22 }, (_, i) => ({
        authorization: `Bearer ${issuer.token(`user${i}`, ['admin'])}`,
      }));
      const subscriptions = Array.from({ length: 1100 }, (_, i) =>
        client.subscribe({ channelId: 'many' }, { metadata: users[i % 22] }),
      );
      t.after(() => {
        for (const subscription of subscriptions) subscription.cancel();
        client.close();
      });
      await client.send({ channelId: 'many', payload: Buffer.from('hi') });
      await until('the message', () =>
        subscriptions.every(({ messages, error }) => {
          if (error) throw new Hopeless(error);
          return messages.length === 1;
        }),
      );
    });
  }

  test('raftogramctl -forward reaches every node, and the leader where it must', async () => {
    await run('create', 'ctl');
    await run('put', 'k', 'v');
    assert.equal((await run('get', 'k')).value, 'v');
    assert.deepEqual(
      (await run('status')).nodes.map(({ isReachable }) => isReachable),
      [true, true, true],
    );
    assert.equal((await run('verify')).isConsistent, true);
    await run('backup', 'save', join(dir, 'backup'));
    const [target] = site.cluster.followersOf(await site.cluster.leader());
    assert.equal((await run('transfer-leader', target.id)).leaderId, target.id);
  });

  test('with the leader dead, calls succeed and streams resume without a gap', async () => {
    await run('create', 'failover');
    await run('send', 'failover', 'before');
    const dead = await site.cluster.leader();
    const tails = [];
    while ((await subscriptionsAt(dead)) === 0) {
      assert.ok(tails.length < 20, 'no subscription reaches the leader');
      const tail = new Command([...flags, '-o', 'json', 'tail', 'failover']);
      await tail.runsUntil('the first message', () => tail.stdout !== '');
      tails.push(tail);
    }
    await site.cluster.kill(dead.index);
    await run('send', 'failover', 'after');
    for (let i = 0; i < 3; i += 1) {
      await call('SendMessage', { channelId: 'failover', text: `${i}` });
      await (await openSocket({ headers: bearer })).close();
    }
    for (const tail of tails) {
      await tail.runsUntil('the last message', () => /"sequence":"5".*\n/.test(tail.stdout));
      assert.deepEqual(
        tail.stdout
          .trim()
          .split('\n')
          .map((line) => JSON.parse(line).sequence),
        ['1', '2', '3', '4', '5'],
      );
      await tail.stop();
    }
    const { nodes } = await run('status');
    assert.deepEqual(
      nodes.filter(({ role }) => role === 'unreachable').map(({ nodeId }) => nodeId),
      [dead.id],
    );
  });
}

for (const recipe of RECIPES) describe(`conf/proxy/${recipe.file}`, recipe.options, () => recipeTests(recipe));

const nginx = RECIPES.find(({ file }) => file === 'nginx.conf');

test('nginx passes over a node that has missed Discover, unless all have', nginx.options, async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
  const site = await startBehind(nginx, dir);
  const client = new Client(site.grpc, grpc.credentials.createSsl(site.authority.pem));
  t.after(() => {
    client.close();
    return site.stop();
  });
  // Concurrent calls go to the nodes in turn.
  const outcomes = (count, call) =>
    Promise.all(
      Array.from({ length: count }, () =>
        call().then(
          () => 'OK',
          ({ code }) => grpc.status[code],
        ),
      ),
    );
  const discover = () => client.call(client.cluster, 'Discover', {});
  const [first, ...others] = site.cluster.nodes.map((node) => node.process);

  await first.pause();
  assert.ok((await outcomes(3, discover)).includes('UNAVAILABLE'));
  assert.deepEqual(await outcomes(3, () => client.check()), ['OK', 'OK', 'OK']);

  await Promise.all(others.map((node) => node.pause()));
  assert.deepEqual(await outcomes(2, discover), ['UNAVAILABLE', 'UNAVAILABLE']);
  for (const node of [first, ...others]) node.resume();
  await client.check();
});

describe('in front of a cluster from raftogramctl init', () => {
  let dir;
  let cluster;
  let token;

  before(async () => {
    dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
    cluster = await InitCluster.start(join(dir, 'cluster'), {
      node1: '127.0.0.31',
      node2: '127.0.0.32',
      node3: '127.0.0.33',
    });
    const code = new URLSearchParams(new URL(cluster.setupUrl).hash.slice(1)).get('invite');
    ({ token } = (
      await cluster.call(cluster.nodes[0], 'Accounts/Register', { code, userId: 'ann', password: 'long enough' })
    ).json);
  });
  after(async () => {
    await cluster?.stop();
    rmSync(dir, { recursive: true, force: true });
  });

  // Resolves to the HTTP status and the gRPC status of a call through a proxy that trusts `ca`.
  async function statusesWith(t, recipe, ca) {
    const ports = await freePorts(2);
    const nodes = cluster.nodes.map(({ httpAddr, grpcAddr }) => ({ http: httpAddr, grpc: grpcAddr }));
    const { proxy, authority } = await startProxy(recipe, mkdtempSync(join(dir, 'proxy-')), nodes, ports, ca);
    const headers = { authorization: `Bearer ${token}` };
    const client = new Client(`127.0.0.1:${ports[1]}`, grpc.credentials.createSsl(authority.pem), {
      metadata: { ...headers, 'raftogram-forward': '1' },
    });
    t.after(() => {
      client.close();
      return proxy.stop();
    });
    // HAProxy's first checks take a second. One that fails hangs up on a request that is just trying that node.
    if (recipe.name === 'haproxy' && ca !== cluster.caPath) {
      await until('the failed checks', () => proxy.stderr.includes('raftogram_grpc has no server available'));
      assert.match(proxy.stderr, /is DOWN, .*SSL handshake failure/);
    }
    const outgoing = request({
      ca: authority.pem,
      host: '127.0.0.1',
      port: ports[0],
      path: `${publicUrlOf(recipe).pathname}status`,
      headers,
      agent: false,
    });
    const [response] = await once(outgoing.end(), 'response');
    response.resume();
    return [
      response.statusCode,
      await client.createChannel({ channelId: `via-${ports[1]}` }).then(
        () => grpc.status.OK,
        ({ code }) => code,
      ),
    ];
  }

  // Once per proxy is enough.
  for (const recipe of RECIPES.filter(({ file }) => !file.includes('-path'))) {
    test(`${recipe.file} with its changes for TLS reaches the nodes, and verifies them`, recipe.options, async (t) => {
      const stranger = new Authority(mkdtempSync(join(dir, 'ca-')));
      assert.deepEqual(await Promise.all([cluster.caPath, stranger.cert].map((ca) => statusesWith(t, recipe, ca))), [
        [200, grpc.status.OK],
        [recipe.name === 'nginx' ? 502 : 503, grpc.status.UNAVAILABLE],
      ]);
    });
  }
});
