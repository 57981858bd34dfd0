// The limits on calls of a connection, and on connections of a port.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, Process, until } from '../lib/cluster.mjs';
import { exchange } from '../lib/http.mjs';
import { Client, errorDetails, grpc, refusal } from '../lib/messenger.mjs';
import { WsClient } from '../lib/websocket.mjs';

const channelId = 'general';

// A node with a channel, and a client with one connection to its Messenger.
async function start(t, extra, wrapper = []) {
  const cluster = await Cluster.create({ size: 1, extra });
  const [node] = cluster.nodes;
  const client = new Client(node.grpc);
  const sockets = [];
  const subscriptions = [];
  t.after(() => {
    sockets.forEach(({ socket }) => socket.terminate());
    subscriptions.forEach((subscription) => subscription.cancel());
    client.close();
    return cluster.destroy();
  });
  node.process = new Process(node.id, ['-config', node.configPath], { logPath: node.logPath, wrapper });
  await cluster.leader();
  await cluster.client(node).createChannel({ channelId });
  const subscribe = (count) => {
    subscriptions.push(...Array.from({ length: count }, () => client.subscribe({ channelId })));
    return subscriptions.slice(-count);
  };
  return { node, client, other: cluster.client(node), sockets, subscribe };
}

async function delivered(other, subscriptions) {
  await other.send({ channelId, payload: Buffer.from('hello') });
  await until('the message', () => subscriptions.every(({ messages, error }) => messages.length === 1 || error));
  assert.equal(subscriptions.find(({ error }) => error)?.error, undefined);
}

test('1,500 subscriptions on one gRPC connection are all served by default', async (t) => {
  const { client, other, subscribe } = await start(t, '');
  await delivered(other, subscribe(1500));
  assert.equal((await client.history({ channelId })).messages.length, 1);
});

test('a call beyond limits.max_calls_per_connection is refused instead of waiting', async (t) => {
  const { client, other, subscribe } = await start(t, 'limits: {max_calls_per_connection: 20}');
  const admitted = subscribe(20);
  await delivered(other, admitted);
  assert.deepEqual(await refusal(client.history({ channelId })), { code: 'RESOURCE_EXHAUSTED', reason: 'OVERLOADED' });
  // More than HTTP/2 lets the client begin at once.
  const excess = subscribe(200);
  await until('the refusals', () => excess.every(({ isEnded }) => isEnded));
  assert.deepEqual(
    new Set(excess.map(({ error }) => `${grpc.status[error.code]} ${errorDetails(error).info?.reason}`)),
    new Set(['RESOURCE_EXHAUSTED OVERLOADED']),
  );
  admitted[0].cancel();
  await until('the place that became free', () => client.history({ channelId }));
});

test('of a burst beyond limits.max_calls_per_connection, only the excess is refused', async (t) => {
  const { other, subscribe } = await start(t, 'limits: {max_calls_per_connection: 100}');
  const burst = subscribe(130);
  await until('the refusals', () => burst.slice(100).every(({ isEnded }) => isEnded));
  await delivered(other, burst.slice(0, 100));
});

test('limits.max_connections is lowered to what the descriptors allow, and that limit holds', async (t) => {
  const { node, sockets } = await start(t, 'limits: {max_connections: 5000}', ['prlimit', '--nofile=1024:1024']);
  await node.process.event('max_connections_lowered', { module: 'grpc' });
  const { configured, limit, cause } = await node.process.event('max_connections_lowered', { module: 'http' });
  assert.equal(configured, 5000);
  assert.match(cause, /open files/);
  assert.ok(limit > 512 && limit < 1024, `${limit}`);
  while (sockets.length < limit) {
    sockets.push(
      ...(await Promise.all(
        Array.from({ length: Math.min(limit - sockets.length, 100) }, () => WsClient.open(node.http)),
      )),
    );
  }
  await assert.rejects(WsClient.open(node.http), { status: 503 });
  assert.equal((await exchange(node, '/livez', { agent: false })).status, 200);
  await sockets[0].call('SendMessage', { channelId, text: 'the node still has descriptors' });
});

test('a limits.max_connections that fits is not lowered', async (t) => {
  const { node } = await start(t, 'limits: {max_connections: 100}');
  assert.deepEqual(node.process.events('max_connections_lowered'), []);
});

test('gRPC clients leave half of the descriptors to WebSockets', async (t) => {
  const { node } = await start(t, '', ['prlimit', '--nofile=1024:1024']);
  const { limit } = await node.process.event('max_connections_lowered', { module: 'grpc' });
  assert.ok(limit >= 448 && limit <= 512, `${limit}`);
});
