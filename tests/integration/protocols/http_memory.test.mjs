// What clients make a node hold is bounded for all of them together, and goes back to the system.
// Long: it sends a lot.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { describe, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { metric } from '../lib/prometheus.mjs';
import { OPCODE, RawSocket, WsClient, frame } from '../lib/websocket.mjs';

const MIB = 1 << 20;
const call = (id, method, params) => frame(OPCODE.text, JSON.stringify({ jsonrpc: '2.0', id, method, params }));

async function withNode(extra, action) {
  const cluster = await Cluster.start({ size: 1, extra });
  try {
    const [node] = cluster.nodes;
    await until('readiness', async () => (await fetch(`http://${node.http}/readyz`)).ok);
    const isSanitized = await metric(node, 'process_virtual_memory_bytes') > 2 ** 42;
    const resident = async () => (isSanitized ? 0 : metric(node, 'process_resident_memory_bytes'));
    await action(node, resident, cluster.client(node));
  } finally {
    await cluster.destroy();
  }
}

// Channels of about 1 MiB each.
async function fill(client, count, letter = 'x') {
  const text = letter.repeat(50000);
  for (let i = 0; i < count; i += 1) {
    await client.call('CreateChannel', { channelId: `c${i}` });
    await Promise.all(Array.from({ length: 20 }, () => client.call('SendMessage', { channelId: `c${i}`, text })));
  }
}

// Asks for a page, and reads the first bytes only. `first` has them.
function stallOnHistory(node, request) {
  const body = JSON.stringify(request);
  const socket = connect(Number(node.http.split(':')[1]), '127.0.0.1').on('error', () => {});
  socket.once('data', (data) => { socket.pause().first = data.toString('latin1', 0, 2000); });
  socket.write(`POST /raftogram.v1.Messenger/ReadHistory HTTP/1.1\r\nHost: ${node.http}\r\nContent-Type: application/json\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
  return socket;
}

describe('memory', () => {
  test('of a connection that does not read, one page waits for all its subscriptions, and none is lost', async () => {
    await withNode('limits: {max_subscriptions_per_connection: 2000}', async (node, resident) => {
      const client = await WsClient.open(node.http);
      await fill(client, 10);
      const before = await resident();
      const stalled = await RawSocket.upgraded(node.http);
      const count = 300;
      for (let i = 0; i < count; i += 1) stalled.write(call(i, 'Subscribe', { channelId: `c${i % 10}`, encoding: 'text' }));
      stalled.socket.pause();
      await until('the subscriptions', async () => await metric(node, 'raftogram_subscriptions') === count);
      // Later subscriptions wait behind these on the readers' threads.
      const witness = await WsClient.open(node.http);
      for (let i = 0; i < 10; i += 1) {
        const { subscription } = await witness.call('Subscribe', { channelId: `c${i}`, afterSequence: 19 });
        await until('the last message', () => witness.messages(subscription).length > 0);
      }
      await witness.close();
      const grown = await resident() - before;
      assert.ok(grown < 40 * MIB, `${grown / MIB} MiB`);
      const got = new Map();
      stalled.takeFrames = (data) => { // without keeping the texts
        stalled.rest = Buffer.concat([stalled.rest, data]);
        for (;;) {
          const head = stalled.rest.length < 2 ? Infinity : [2, 4, 10][(stalled.rest[1] & 0x7f) < 126 ? 0 : (stalled.rest[1] & 0x7f) - 125];
          if (stalled.rest.length < head) return;
          const size = head === 2 ? stalled.rest[1] : head === 4 ? stalled.rest.readUInt16BE(2) : Number(stalled.rest.readBigUInt64BE(2));
          if (stalled.rest.length < head + size) return;
          const isText = (stalled.rest[0] & 0x0f) === 1; // else a ping
          const { method, params } = isText ? JSON.parse(stalled.rest.subarray(head, head + size).toString()) : {};
          stalled.rest = stalled.rest.subarray(head + size);
          if (method !== 'messages') continue;
          for (const { sequence } of params.messages) {
            assert.equal(Number(sequence), (got.get(params.subscription) ?? 0) + 1);
            got.set(params.subscription, Number(sequence));
          }
        }
      };
      stalled.socket.resume();
      const isAll = () => got.size === count && [...got.values()].every((last) => last === 20);
      await until('all of them', isAll, { timeout: 60000 });
      // And each one gets what is new.
      await client.call('SendMessage', { channelId: 'c3', text: 'new' });
      await until('news', () => [...got.values()].filter((last) => last === 21).length === count / 10);
      stalled.destroy();
      await client.close();
    });
  });

  test('half-received messages stop at limits.memory with 1013, the others are served, and the memory goes back', async () => {
    await withNode('limits: {memory: 64MiB}', async (node, resident) => {
      const client = await WsClient.open(node.http);
      await client.call('CreateChannel', { channelId: 'c' });
      const before = await resident();
      const part = frame(OPCODE.text, ' '.repeat(1000000), { length: MIB });
      const all = [];
      for (let i = 0; i < 120; i += 1) {
        const raw = await RawSocket.upgraded(node.http);
        all.push(raw);
        raw.write(part);
      }
      const codes = () => all.map((raw) => raw.frames.find((item) => item.opcode === OPCODE.close)?.payload.readUInt16BE(0)).filter((code) => code);
      await until('some to be refused', () => codes().length >= 120 - 67);
      assert.deepEqual([...new Set(codes())], [1013]);
      const grown = await resident() - before;
      assert.ok(grown < 160 * MIB, `${grown / MIB} MiB`);
      for (const path of ['/livez', '/readyz', '/health', '/metrics', '/status']) assert.equal((await fetch(`http://${node.http}${path}`)).status, 200);
      all.forEach((raw) => raw.destroy());
      await until('a call', async () => (await client.call('SendMessage', { channelId: 'c', text: 'x' }).catch(() => null))?.sequence);
      await until('the memory to be given back', async () => await resident() - before < 24 * MIB);
      await client.close();
    });
  });

  test('readers that stall share what there is, and one that reads goes on', async () => {
    await withNode('limits: {memory: 64MiB}', async (node, resident) => {
      const client = await WsClient.open(node.http);
      await fill(client, 2);
      const before = await resident();
      const stalled = [];
      for (let i = 0; i < 120; i += 1) {
        const raw = await RawSocket.upgraded(node.http);
        raw.socket.pause();
        stalled.push(raw);
        for (let j = 0; j < 10; j += 1) raw.write(call(j, 'Subscribe', { channelId: `c${j % 2}`, encoding: 'text' }));
      }
      await until('the subscriptions', async () => await metric(node, 'raftogram_subscriptions') === 1200);
      const reader = await WsClient.open(node.http);
      const { subscription } = await reader.call('Subscribe', { channelId: 'c1', encoding: 'text' });
      await until('what is stored', () => reader.messages(subscription).length === 20);
      await client.call('SendMessage', { channelId: 'c1', text: 'new' });
      await until('what is new', () => reader.messages(subscription).length === 21);
      const grown = await resident() - before;
      assert.ok(grown < 200 * MIB, `${grown / MIB} MiB`);
      stalled.forEach((raw) => raw.destroy());
      await until('the memory to be given back', async () => await resident() - before < 40 * MIB);
      await reader.close();
      await client.close();
    });
  });

  test('readers of events that stall are ended when memory is short', async () => {
    await withNode('limits: {memory: 64MiB}', async (node) => {
      const client = await WsClient.open(node.http);
      await fill(client, 10);
      const query = Array.from({ length: 10 }, (_, i) => `channel=c${i}`).join('&');
      const stalled = Array.from({ length: 60 }, () => {
        const socket = connect(Number(node.http.split(':')[1]), '127.0.0.1').on('error', () => {}).pause();
        socket.write(`GET /v1/events?${query}&after=0 HTTP/1.1\r\nHost: ${node.http}\r\n\r\n`);
        return socket;
      });
      try {
        await until('the subscriptions', async () => await metric(node, 'raftogram_subscriptions') === 600);
        await until('some to be ended', async () => await metric(node, 'raftogram_subscriptions') < 600, { timeout: 40000, every: 200 });
      } finally {
        stalled.forEach((socket) => socket.destroy());
        await client.close();
      }
    });
  });

  test('bodies that never end get a part of the memory only', async () => {
    await withNode('limits: {memory: 64MiB}', async (node) => {
      let refused = 0;
      const head = `POST /raftogram.v1.Messenger/SendMessage HTTP/1.1\r\nHost: ${node.http}\r\nContent-Type: application/json\r\nContent-Length: 500001\r\n\r\n`;
      const sockets = Array.from({ length: 50 }, () => connect(Number(node.http.split(':')[1]), '127.0.0.1').on('error', () => {}));
      for (const socket of sockets) {
        socket.on('data', (data) => { refused += /no memory left/.test(data); }).write(head + ' '.repeat(500000));
      }
      try {
        await until('refusals', () => refused > 0, { timeout: 9000 });
        const client = await WsClient.open(node.http);
        await fill(client, 1);
        await client.close();
      } finally {
        sockets.forEach((socket) => socket.destroy());
      }
    });
  });
});

// These await the same 10 s.
describe('memory that is held without progress', { concurrency: true }, () => {
  test('half-received messages leave room for gRPC, and end although nobody wants their memory', async () => {
    await withNode('limits: {memory: 64MiB}', async (node, resident, grpc) => {
      await grpc.createChannel({ channelId: 'c' });
      const all = [];
      // The smaller ones take what the larger ones leave.
      for (const [count, size] of [[74, 900000], [12, 50000]]) {
        const part = Buffer.concat([frame(OPCODE.text, ' '.repeat(size), { fin: false }), frame(OPCODE.ping, 'p')]);
        for (const raw of await Promise.all(Array.from({ length: count }, () => RawSocket.upgraded(node.http)))) {
          all.push(raw);
          raw.write(part);
          await until('a pong or a close', () => raw.frames.some((item) => item.opcode !== OPCODE.text), { every: 1 });
        }
      }
      const trickle = setInterval(() => all.forEach((raw) => raw.write(frame(OPCODE.continuation, ' ', { fin: false }))), 1000);
      try {
        await grpc.send({ channelId: 'c', payload: Buffer.alloc(60000) });
        for (const raw of all) assert.equal(await raw.closeCode(), 1013);
      } finally {
        clearInterval(trickle);
        all.forEach((raw) => raw.destroy());
      }
    });
  });

  test('answers of Connect that are not read stay within the limit, leave room for gRPC, and are ended', async () => {
    await withNode('limits: {memory: 64MiB}', async (node, resident, grpc) => {
      const client = await WsClient.open(node.http);
      await fill(client, 1, '\x01'); // 6 MB of JSON: more than the kernel takes
      const request = { channelId: 'c0', encoding: 'text' };
      const before = await resident();
      const stalled = Array.from({ length: 60 }, () => stallOnHistory(node, request));
      try {
        await until('the answers', () => stalled.every((socket) => socket.first));
        const peak = Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${node.process.child.pid}/status`, 'utf8'))[1]) * 1024;
        assert.ok(before === 0 || peak - before < (64 + 32) * MIB, `${(peak - before) / MIB} MiB`);
        const refusals = stalled.filter((socket) => !socket.first.startsWith('HTTP/1.1 200 '));
        for (const { first } of refusals) assert.match(first, /^HTTP\/1\.1 503 [^]*"resource_exhausted"/);
        await grpc.send({ channelId: 'c0', payload: Buffer.alloc(60000) });
        const read = () => {
          stalled.push(stallOnHistory(node, request));
          return until('an answer', () => stalled.at(-1).first);
        };
        await until('room for a page', async () => (await read()).startsWith('HTTP/1.1 200 '), { every: 500 });
      } finally {
        stalled.forEach((socket) => socket.destroy());
      }
      await until('the memory to be given back', async () => await resident() - before < 24 * MIB);
      await client.close();
    });
  });
});
