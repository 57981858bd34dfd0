// Where the relay of calls listens: with TLS, on wildcard addresses, on a port of its own, and without UDP.
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { request } from 'node:https';
import { networkInterfaces } from 'node:os';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import { Authority } from '../lib/certificates.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { isInLoopback } from '../lib/loopback.mjs';
import { TurnClient } from '../lib/turn.mjs';

const HOST = '127.0.0.1';
const hasIpv6 = networkInterfaces().lo?.some(({ address }) => address === '::1');

// One node with TLS, and a call in it. `prepare` gets the HTTP port before the node starts.
async function startCall(t, extra = '', prepare = async () => {}) {
  const cluster = await Cluster.create({ size: 1 });
  t.after(() => cluster.destroy());
  const authority = new Authority(cluster.dir);
  const { cert, key } = authority.issue('node', `IP:${HOST}`);
  cluster.extra = `tls: {cert_file: ${cert}, key_file: ${key}}\nhttp: {threads: 2}\n${extra}`;
  cluster.writeConfigs();
  const [node] = cluster.nodes;
  const port = Number(node.http.split(':')[1]);
  await prepare(port);
  cluster.startAll();

  async function call(method, body) {
    const options = { method: 'POST', ca: authority.pem, headers: { 'content-type': 'application/json' } };
    const sent = request(`https://${node.http}/raftogram.v1.${method}`, options).end(JSON.stringify(body));
    const [response] = await once(sent, 'response');
    const result = await json(response);
    assert.equal(response.statusCode, 200, JSON.stringify(result));
    return result;
  }
  await until('a channel', () => call('Messenger/CreateChannel', { channelId: 'a' }));
  const { relays } = await call('Calls/JoinCall', { channelId: 'a', userId: 'ann' });

  async function allocate(transport, server, options) {
    const client = await TurnClient.open(transport, server, relays[0], { ca: authority.pem, ...options });
    t.after(() => client.close());
    assert.equal(await client.allocate(), 0);
    assert.equal(await client.permit(client.relayed), 0);
    return client;
  }
  return { node, port, call, allocate };
}

async function assertAllReachEachOther(clients) {
  for (const from of clients) {
    for (const to of clients) {
      from.send(to.relayed, 'hello');
      assert.deepEqual(await to.next(), { from: from.relayed, data: Buffer.from('hello') });
    }
  }
}

if (isInLoopback(import.meta.url, "the relay's ports", true)) {
  test('the HTTPS port relays over TLS, with ALPN or without, and its streams end with the node', async (t) => {
    const { node, port, allocate } = await startCall(t);
    const server = { host: HOST, port };
    const streams = [await allocate('tls', server), await allocate('tls', server, { ALPNProtocols: ['stun.turn'] })];
    await assertAllReachEachOther([...streams, await allocate('udp', server)]);
    assert.deepEqual(await node.process.stop(), { code: 0, signal: null });
    await until('the streams to close', () => streams.every((stream) => stream.isClosed));
  });

  for (const wildcard of ['0.0.0.0', '[::]']) {
    test(`a port of its own on ${wildcard} is plain, and replies from the address that was asked`, async (t) => {
      const [port] = await freePorts(1);
      const { allocate } = await startCall(
        t,
        `calls: {relay_bind_addr: "${wildcard}:${port}", relay_advertise_addr: "${HOST}:${port}"}`,
      );
      // A connected UDP socket takes nothing from another address.
      const hosts = [HOST, '127.0.0.2', ...(wildcard === '[::]' && hasIpv6 ? ['::1'] : [])];
      const clients = hosts.flatMap((host) => ['udp', 'tcp'].map((transport) => allocate(transport, { host, port })));
      await assertAllReachEachOther(await Promise.all(clients));
    });
  }

  test('a UDP port that is in use is only a warning', async (t) => {
    const holder = createSocket({ type: 'udp4', reuseAddr: true });
    t.after(() => holder.close());
    const { node, port, call, allocate } = await startCall(t, '', (http) => once(holder.bind(http, HOST), 'listening'));
    assert.match((await node.process.event('relay_udp_failed')).error, /in use/);
    assert.match((await call('Calls/TestCalls', {})).warnings.join(), /in use/);
    await assertAllReachEachOther([await allocate('tls', { host: HOST, port })]);
  });
}
