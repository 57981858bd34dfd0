// The HTTP port with four event loops. Connections are dealt out in turn, so eight in a row use each loop twice.
// `./do test tsan` runs this file against a daemon with ThreadSanitizer.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, readdirSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import { after, afterEach, before, describe, test } from 'node:test';
import { Authority } from '../lib/certificates.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { EventReader } from '../lib/events.mjs';
import { call, exchange } from '../lib/http.mjs';
import { grpc } from '../lib/messenger.mjs';
import { needs, runs } from '../lib/needs.mjs';
import { Issuer, OPS, authSection, writeUsers } from '../lib/tokens.mjs';
import { RawSocket, WsClient } from '../lib/websocket.mjs';

const THREADS = 4;
const EACH = 2 * THREADS;
const times = (count, make) => Array.from({ length: count }, (_, i) => make(i));
const all = (count, make) => Promise.all(times(count, make));

const closers = [];
const closeClients = () => closers.splice(0).forEach((close) => close());

async function openSocket(node, options) {
  const client = await WsClient.open(node.http, options);
  closers.push(() => client.socket.terminate());
  return client;
}

// Connect's Subscribe. Returns its messages, which grow.
function subscribeByConnect(node, channelId, headers) {
  const messages = [];
  const [host, port] = node.http.split(':');
  let rest = Buffer.alloc(0);
  const stream = request(
    {
      host,
      port,
      path: '/raftogram.v1.Messenger/Subscribe',
      method: 'POST',
      agent: false,
      headers: { 'content-type': 'application/connect+json', ...headers },
    },
    (response) => {
      response.on('error', () => {});
      response.on('data', (data) => {
        rest = Buffer.concat([rest, data]);
        while (rest.length >= 5 && rest.length >= 5 + rest.readUInt32BE(1)) {
          const end = 5 + rest.readUInt32BE(1);
          messages.push(...(JSON.parse(rest.subarray(5, end)).messages ?? []));
          rest = rest.subarray(end);
        }
      });
    },
  );
  const body = Buffer.from(`\0\0\0\0\0${JSON.stringify({ channelId })}`);
  body.writeUInt32BE(body.length - 5, 1);
  stream.on('error', () => {}).end(body);
  closers.push(() => stream.destroy());
  return messages;
}

async function reload(node) {
  const count = node.process.events('reloaded').length;
  node.process.signal('SIGHUP');
  await until('the reload', () => node.process.events('reloaded').length > count);
}

// Repeats `step` on several clients until `work` is done.
async function beside(step, work) {
  let isDone = false;
  const clients = all(THREADS, async (i) => {
    do await step(i);
    while (!isDone);
  });
  await Promise.all([
    clients,
    work().finally(() => {
      isDone = true;
    }),
  ]);
}

describe('a cluster with http.threads: 4', () => {
  let cluster;
  let leader;
  let follower;
  let token;
  let allowedHosts = '';
  const password = { authorization: OPS };
  // Passwords are checked on other threads, tokens on the loop.
  const credential = (i) => (i % 3 === 0 ? password : token);

  before(async () => {
    const dir = mkdtempSync(join(tmpdir(), 'raftogram-threads-'));
    const issuer = new Issuer(dir);
    token = { authorization: `Bearer ${issuer.token('root', ['admin'])}` };
    const auth = authSection(issuer, `  users_file: ${writeUsers(dir)}\n`);
    cluster = await Cluster.start({
      dir,
      metadata: token,
      extra: () => `http: {threads: ${THREADS}, allowed_hosts: [${allowedHosts}]}\n${auth}`,
    });
    leader = await cluster.leader();
    [follower] = cluster.followersOf(leader);
  });
  afterEach(closeClients);
  after(() => cluster?.destroy());

  async function createChannel(channelId) {
    const response = await call(leader, 'Messenger/CreateChannel', { channelId }, token);
    assert.equal(response.status, 200, response.text);
    await until(
      'the follower to have it',
      async () => (await call(follower, 'Messenger/ReadHistory', { channelId }, token)).status === 200,
    );
  }

  test('the port has four threads', () => {
    const tasks = `/proc/${leader.process.child.pid}/task`;
    assert.equal(
      readdirSync(tasks).filter((task) => readFileSync(join(tasks, task, 'comm'), 'utf8') === 'http\n').length,
      THREADS,
    );
  });

  test('WebSockets, event streams and Connect get all messages in order, while other readers come and go', async () => {
    const channelId = 'mixed';
    const ROUNDS = 10;
    await createChannel(channelId);
    const sockets = await all(EACH, (i) => openSocket(follower, { headers: credential(i) }));
    const readers = await Promise.all(
      sockets.map(async (client) => {
        const { subscription } = await client.call('Subscribe', { channelId });
        return () => client.messages(subscription);
      }),
    );
    for (let i = 0; i < EACH; i += 1) {
      const reader = new EventReader(
        follower,
        { channel: channelId, after: 0 },
        { headers: credential(i), agent: false },
      );
      closers.push(() => reader.close());
      readers.push(() => reader.events.filter(({ event }) => event === 'message').map(({ data }) => data));
    }
    readers.push(
      ...times(EACH, (i) => subscribeByConnect(follower, channelId, credential(i))).map((messages) => () => messages),
    );

    const comeAndGo = async (i) => {
      const client = await openSocket(follower, { headers: credential(i) });
      const subscribed = client.call('Subscribe', { channelId, presence: true, userId: `guest${i}` }, { patience: 0 });
      if (i % 2 === 0) await subscribed;
      client.socket.terminate();
    };
    await beside(comeAndGo, () =>
      all(EACH, async (i) => {
        for (let round = 0; round < ROUNDS; round += 1) {
          await sockets[i].call('SendMessage', {
            channelId,
            text: 'x'.repeat(500 * round + 1),
            clientMessageId: `ws-${i}-${round}`,
          });
          const response = await call(
            follower,
            'Messenger/SendMessage',
            { channelId, text: 'y', clientMessageId: `http-${i}-${round}` },
            credential(i),
          );
          assert.equal(response.status, 200, response.text);
        }
      }),
    );
    const expected = times(2 * EACH * ROUNDS, (i) => `${i + 1}`);
    for (const [i, read] of readers.entries()) {
      await until(`reader ${i} to have all`, () => read().length >= expected.length);
      assert.deepEqual(
        read().map(({ sequence }) => `${sequence}`),
        expected,
      );
    }
  });

  test('presence and signals cross the loops', async () => {
    const channelId = 'hall';
    await createChannel(channelId);
    const sockets = await all(EACH, () => openSocket(follower, { headers: token }));
    await all(EACH, (i) => sockets[i].call('Subscribe', { channelId, presence: true, userId: `user${i}` }));
    const counted = (clients) =>
      until(`all to count ${clients.length}`, () =>
        clients.every((client) => client.of('presence').at(-1)?.count === clients.length),
      );
    await counted(sockets);
    await all(EACH, (i) => sockets[i].call('SendSignal', { channelId, userId: `user${i}`, kind: 'typing' }));
    await until('the signals of all others', () => sockets.every((client) => client.of('signal').length === EACH - 1));
    sockets.splice(0, THREADS).forEach((client) => client.socket.terminate());
    await counted(sockets);
  });

  test('a reload reaches every loop while they serve', async () => {
    const asks = (host) =>
      all(EACH, async () => (await exchange(follower, '/', { headers: { host }, agent: false })).status);
    assert.deepEqual(
      await asks('chat.example'),
      times(EACH, () => 421),
    );
    const sockets = await all(THREADS, (i) => openSocket(follower, { headers: credential(i) }));
    await beside(
      async (i) => {
        await sockets[i].call('ListChannels', {});
        const response = await exchange(follower, '/metrics', {
          headers: { ...credential(i), host: `a${i}.example` },
          agent: false,
        });
        assert.ok([200, 421].includes(response.status), response.text);
      },
      async () => {
        for (const hosts of ['a0.example, a1.example', 'a2.example', 'a3.example, chat.example']) {
          allowedHosts = hosts;
          cluster.writeConfigs();
          await reload(follower);
        }
      },
    );
    assert.deepEqual(
      await asks('chat.example'),
      times(EACH, () => 200),
    );
  });

  test('the sockets of every loop learn of a new leader', async () => {
    const former = await cluster.leader();
    const [next] = cluster.followersOf(former);
    const sockets = await all(EACH, () => openSocket(former, { headers: token }));
    await until('the transfer', () => cluster.client(former).transfer(next.id));
    leader = await cluster.leader();
    [follower] = cluster.followersOf(leader);
    assert.notEqual(leader, former);
    await until('the notifications', () =>
      sockets.every((client) => client.of('leader').some(({ leaderId }) => leaderId === leader.id)),
    );
  });

  test('a shutdown says goodbye on every loop, and stores what it has acknowledged', async () => {
    const channelId = 'last';
    await createChannel(channelId);
    const sockets = await all(EACH, (i) => openSocket(follower, { headers: credential(i) }));
    await all(EACH, (i) => sockets[i].call('Subscribe', { channelId, presence: true, userId: `user${i}` }));
    const readers = times(
      EACH,
      () => new EventReader(follower, { channel: channelId, after: 0 }, { headers: token, agent: false }),
    );
    const acknowledged = [];
    const sending = Promise.all(
      sockets.map(async (client) => {
        for (;;) {
          const sent = client.call('SendMessage', { channelId, text: 'x' }).catch(() => ({}));
          const { sequence } = await Promise.race([sent, client.closed]);
          if (sequence === undefined) return;
          acknowledged.push(Number(sequence));
        }
      }),
    );
    await until('traffic', () => readers.every((reader) => reader.events.length > EACH));
    assert.equal((await cluster.stopNode(follower.index)).code, 0, follower.process.stderr);
    await sending;
    assert.deepEqual(
      await all(EACH, async (i) => (await sockets[i].closed).code),
      times(EACH, () => 1001),
    );
    await until('the event streams to end', () => readers.every((reader) => reader.isEnded));
    assert.ok((await cluster.client(await cluster.leader()).all(channelId)).length >= Math.max(...acknowledged));
  });
});

test('the connection limit holds for four loops together, and probes are served beyond it', async (t) => {
  const LIMIT = 20;
  const cluster = await Cluster.create({
    size: 1,
    extra: `http: {threads: ${THREADS}}\nlimits: {max_connections: ${LIMIT}}`,
  });
  t.after(() => {
    closeClients();
    return cluster.destroy();
  });
  const node = cluster.startNode(0);
  await cluster.ready(node);
  const idle = times(LIMIT, () => new RawSocket(node.http));
  closers.push(() => idle.forEach((raw) => raw.destroy()));
  const results = await Promise.allSettled(times(LIMIT + EACH, () => openSocket(node)));
  const sockets = results.flatMap(({ value }) => value ?? []);
  // An attempt may have been evicted before its request was read.
  while (sockets.length < LIMIT) sockets.push(await until('a free place', () => openSocket(node)));
  assert.equal(sockets.length, LIMIT);
  for (let i = 0; i < THREADS; i += 1) await assert.rejects(openSocket(node), { status: 503 });
  for (let i = 0; i < THREADS; i += 1) assert.equal((await exchange(node, '/livez', { agent: false })).status, 200);
  await Promise.all(sockets.map((client) => client.call('ListChannels', {})));
  await sockets[0].close();
  await until('the place that became free', () => openSocket(node));
});

test(
  'every loop shows a reloaded certificate, while handshakes go on',
  needs(runs('openssl', 'version'), 'no openssl'),
  async (t) => {
    const dir = mkdtempSync(join(tmpdir(), 'raftogram-threads-'));
    const authority = new Authority(dir);
    const { cert, key } = authority.issue('server', 'IP:127.0.0.1');
    const cluster = await Cluster.start({
      size: 1,
      dir,
      credentials: grpc.credentials.createSsl(authority.pem),
      extra: `http: {threads: ${THREADS}}\ntls: {cert_file: ${cert}, key_file: ${key}}`,
    });
    t.after(() => {
      closeClients();
      return cluster.destroy();
    });
    const [node] = cluster.nodes;
    await beside(
      async () => {
        const client = await openSocket(node, { scheme: 'wss', ca: authority.pem });
        await client.call('ListChannels', {});
        await client.close();
      },
      async () => {
        authority.issue('server', 'IP:127.0.0.1,DNS:renewed.example');
        await reload(node);
      },
    );
    const [host, port] = node.http.split(':');
    for (const names of await all(
      EACH,
      () =>
        new Promise((done, fail) => {
          const socket = connectTls({ host, port, ca: authority.pem }, () =>
            done(socket.getPeerCertificate().subjectaltname),
          ).on('error', fail);
          closers.push(() => socket.destroy());
        }),
    ))
      assert.match(names, /renewed\.example/);
  },
);
