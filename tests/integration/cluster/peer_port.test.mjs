// Strangers on the peers' port: what is malformed is not executed, and no crowd takes the memory, the
// descriptors or the places that clients and members need.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import http2 from 'node:http2';
import { connect } from 'node:net';
import { after, afterEach, before, describe, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { Cluster, until } from '../lib/cluster.mjs';
import { FrameConnection, prefix } from '../lib/frames.mjs';
import { events } from '../lib/log.mjs';
import { grpc } from '../lib/messenger.mjs';
import { frame, http2Call } from '../lib/raw.mjs';

const MiB = 1 << 20;
const path = (method) => `/phalanx.Consensus/${method}`;
const times = (count, make) => Array.from({ length: count }, make);

describe("strangers on the peers' port", () => {
  let cluster;
  let node;
  const endings = [];

  before(async () => {
    cluster = await Cluster.start();
    node = await cluster.leader();
    await cluster.client(node).createChannel({ channelId: 'c' });
  });
  afterEach(() => endings.splice(0).forEach((end) => end()));
  after(() => cluster?.destroy());

  const statusOf = async (method, bytes, headers) =>
    Number((await http2Call(node.raft, path(method), bytes, { headers })).trailers['grpc-status']);

  // Sends `bytes` and no half-close. Resolves to the status, or to null once the node has taken all.
  function begin(bytes) {
    const session = http2.connect(`http://${node.raft}`, { maxSessionMemory: 100 }).on('error', () => {});
    endings.push(() => session.destroy());
    const stream = session.request({ ':method': 'POST', ':path': path('Snapshot'), 'content-type': 'application/grpc', te: 'trailers' });
    return new Promise((done) => {
      stream.on('error', () => {}).on('response', (headers) => done(Number(headers['grpc-status'])));
      stream.write(bytes, (error) => (error || session.destroyed ? null : session.ping(() => done(null))));
    });
  }

  // A member starts again, and a large message passes from it to the node and back.
  async function memberComesBack() {
    const [member] = cluster.followersOf(node);
    const seen = node.process.stderr.length;
    await cluster.kill(member.index);
    cluster.startNode(member.index);
    await until('its stream', () => events(node.process.stderr.slice(seen), 'peer_stream_began').length > 0);
    await cluster.ready(member);
    await cluster.client(member).send({ channelId: 'c', payload: Buffer.alloc(60000) }, { metadata: { 'raftogram-forward': '1' } });
  }

  for (const method of ['Members', 'RequestVote', 'AppendEntries', 'Stream', 'Snapshot']) {
    test(`a malformed ${method} is not executed`, async () => {
      for (const flag of [1, 2, 255]) assert.equal(await statusOf(method, prefix(0, flag)), grpc.status.INTERNAL);
      assert.equal(await statusOf(method, prefix(0), { 'grpc-encoding': 'snappy' }), grpc.status.UNIMPLEMENTED);
      const plain = await http2Call(node.raft, path(method), prefix(0), { headers: { 'content-type': 'text/plain' } });
      assert.equal(plain.headers[':status'], 415);
    });
  }

  test('a unary call is not executed if anything follows its message', async () => {
    for (const method of ['Members', 'RequestVote', 'AppendEntries']) {
      for (const tail of [prefix(0), prefix(0, 2), Buffer.of(2, 0)]) {
        assert.equal(await statusOf(method, Buffer.concat([prefix(0), tail])), grpc.status.INTERNAL);
      }
    }
  });

  test('a message that announces 2 GiB is refused before it is read', async () => {
    assert.equal(await begin(Buffer.concat([prefix(2 ** 31), Buffer.alloc(20 * MiB)])), grpc.status.RESOURCE_EXHAUSTED);
  });

  test('half-received messages share a bound, which the members do not need', async () => {
    // Fills the share of this address, which the members have too.
    for (let size = 8 * MiB; size >= 2048; size /= 4) {
      const bytes = Buffer.concat([prefix(16 * MiB), Buffer.alloc(size)]);
      for (let count = 0; await begin(bytes) !== grpc.status.RESOURCE_EXHAUSTED; count += 1) {
        assert.ok(count * size < 100 * MiB, 'there is no bound');
        if (size < MiB && count === 4) break;
      }
    }
    await memberComesBack();
  });

  test('calls without a message keep nobody out', async () => {
    const crowd = await Promise.all(times(10, () => FrameConnection.open(node.raft)));
    for (const connection of crowd) {
      endings.push(() => connection.close());
      connection.begin(30, path('RequestVote'));
      connection.begin(1, path('Unknown'));
    }
    await until('all have arrived', () => crowd.every((connection) => connection.ended.size > 0));
    assert.equal(await statusOf('Members', prefix(0)), grpc.status.OK);
    await memberComesBack();
  });

  test("another address's requests that are slow to decode do not delay a member's", async () => {
    const body = frame(gzipSync(`{"entries":[${times(42000, () => '{}')}]}`)).fill(1, 0, 1);
    let answered = 0; // after decoding: a request that is refused for lack of memory has not waited
    for (let i = 0; i < 8; i += 1) {
      const session = http2.connect(`http://${node.raft}`, { localAddress: '127.0.1.1' }).on('error', () => {});
      endings.push(() => session.destroy());
      const call = () => session.destroyed || session.closed || session
        .request({ ':method': 'POST', ':path': path('AppendEntries'), 'content-type': 'application/grpc', 'grpc-encoding': 'gzip' })
        .on('response', (headers) => { if (Number(headers['grpc-status']) === grpc.status.INVALID_ARGUMENT) answered += 1; })
        .on('error', () => {}).on('close', call).resume().end(body);
      times(18, call);
    }
    await until('the queue is full', () => answered >= 20);
    await until('a call that overtakes most of them', async () => {
      const earlier = answered;
      assert.equal(await statusOf('Members', prefix(0)), grpc.status.OK);
      assert.ok(answered - earlier < 40, `${answered - earlier} went first`);
      return true;
    });
    await memberComesBack();
  });

  test("idle connections from many addresses take few descriptors, and no member's", async () => {
    const descriptors = () => readdirSync(`/proc/${node.process.child.pid}/fd`).length;
    const atFirst = descriptors();
    const seen = node.process.stderr.length;
    const [host, port] = node.raft.split(':');
    for (let i = 0; i < 600; i += 1) {
      const socket = connect({ host, port, localAddress: `127.0.1.${1 + (i % 200)}` }).on('error', () => {}).resume();
      endings.push(() => socket.destroy());
      await once(socket, 'connect');
    }
    assert.equal(await statusOf('Members', prefix(0)), grpc.status.OK);
    assert.ok(descriptors() < atFirst + 120, `${descriptors()} descriptors`);
    assert.deepEqual(events(node.process.stderr.slice(seen), 'peer_stream_ended'), []);
    await memberComesBack();
  });
});
