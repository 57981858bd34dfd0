// What clients leave behind on the HTTP port is noticed, charged or evicted.
// Long: it waits for timeouts.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { call } from '../lib/http.mjs';
import { WsClient } from '../lib/websocket.mjs';

async function start(t, extra) {
  const cluster = await Cluster.start({ size: 1, extra });
  const sockets = [];
  t.after(() => {
    sockets.forEach((socket) => socket.destroy());
    return cluster.destroy();
  });
  const node = await cluster.leader();
  async function open(text, address = node.http) {
    const [host, port] = address.split(':');
    const socket = connect(Number(port), host).on('error', () => {});
    sockets.push(socket);
    socket.received = '';
    socket
      .on('data', (data) => {
        socket.received += data;
      })
      .on('close', () => {
        socket.isGone = true;
      });
    await once(socket, 'connect');
    socket.write(text);
    return socket;
  }
  return { node, open };
}

const status = async (node) => (await fetch(`http://${node.http}/status`)).json();

test('a stream ends with its client, whatever that sent behind its request', async (t) => {
  const { node, open } = await start(t, '');
  await call(node, 'Messenger/CreateChannel', { channelId: 'a' });
  const envelope = '\0\0\0\0\x11{"channelId":"a"}';
  const socket = await open(
    'POST /raftogram.v1.Messenger/Subscribe HTTP/1.1\r\nHost: localhost\r\n' +
      `Content-Type: application/connect+json\r\nContent-Length: ${envelope.length}\r\n\r\n${envelope}${'x'.repeat(9000)}`,
  );
  await until('the stream', () => socket.received.startsWith('HTTP/1.1 200'));
  assert.equal((await status(node)).http_streams, 1);
  socket.resetAndDestroy();
  await until('its end', async () => (await status(node)).http_streams === 0);
});

test('unfinished heads get a part of the memory only', async (t) => {
  const { node, open } = await start(t, 'limits: {memory: 64MiB}');
  const sockets = [];
  while (sockets.length < 3200) {
    sockets.push(
      ...(await Promise.all(Array.from({ length: 200 }, () => open(`GET / HTTP/1.1\r\nx: ${'y'.repeat(8100)}`)))),
    );
  }
  await until('a refusal', () => sockets.some((socket) => socket.received !== ''));
  assert.match(sockets.find((socket) => socket.received !== '').received, /^HTTP\/1.1 503/);
  assert.equal((await fetch(`http://${node.http}/livez`, { headers: { cookie: 'z'.repeat(3000) } })).status, 200);
});

test(
  'unfinished WebSocket messages that use up their share keep no whole message out',
  { timeout: 60000 },
  async (t) => {
    const { node } = await start(t, 'limits: {memory: 64MiB}');
    const client = await WsClient.open(node.http);
    const others = [];
    t.after(() => [client, ...others].forEach(({ socket }) => socket.terminate()));
    await client.call('CreateChannel', { channelId: 'a' });
    let isRefused = false;
    while (!isRefused) {
      const other = await WsClient.open(node.http);
      others.push(other);
      other.socket
        .on('close', () => {
          isRefused = true;
        })
        .send(' '.repeat(120000), { fin: false });
    }
    await client.call('SendMessage', { channelId: 'a', text: 'x'.repeat(1000) });
  },
);

test(
  'with few descriptors, idle connections make room on every loop',
  { skip: spawnSync('prlimit', ['--version']).status !== 0 && 'there is no prlimit(1) here' },
  async (t) => {
    const { node, open } = await start(t, 'http: {threads: 4}');
    assert.equal(spawnSync('prlimit', ['--pid', String(node.process.child.pid), '--nofile=256:256']).status, 0);
    for (let i = 0; i < 300; i += 1) {
      const socket = await open('HEAD / HTTP/1.1\r\nHost: localhost\r\n\r\n');
      await until('a response', () => socket.received !== '' || socket.isGone, { every: 1 });
      assert.match(socket.received, /^HTTP\/1.1 200/, `connection ${i}`);
    }
  },
);
