// What a client needs for failover: Discover, and the headers and heartbeats of gRPC streams.
// Long: it waits for heartbeats.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import grpc from '@grpc/grpc-js';
import { Cluster, until } from '../lib/cluster.mjs';

const BEATING = { 'raftogram-heartbeat-ms': '500' };

describe('discovery and heartbeats', () => {
  let cluster;
  let leader;
  let follower;
  let clusterId;

  function open(node, method, request, metadata = {}) {
    const meta = new grpc.Metadata();
    for (const [key, value] of Object.entries(metadata)) meta.set(key, value);
    const seen = { responses: [], stream: cluster.client(node).messenger[method](request, meta) };
    seen.stream.on('metadata', (headers) => {
      seen.headers = headers.getMap();
    });
    seen.stream.on('data', (response) => seen.responses.push(response));
    seen.stream.on('error', (error) => {
      seen.error = error;
    });
    return seen;
  }
  const discover = (node) => cluster.client(node).call(cluster.client(node).cluster, 'Discover', {});
  const send = (number) =>
    cluster
      .client(leader)
      .send({ channelId: 'a', payload: Buffer.alloc(20000, number), clientMessageId: `m${number}` });

  before(async () => {
    cluster = await Cluster.start();
    leader = await cluster.leader();
    [follower] = cluster.followersOf(leader);
    await cluster.client(leader).createChannel({ channelId: 'a' });
    await send(1);
    ({ clusterId } = await cluster.status(leader));
  });
  after(async () => cluster?.destroy());

  test('Discover names the members and the leader', async () => {
    const { members } = await cluster.status(leader);
    const found = await until('a known leader', async () => {
      const response = await discover(follower);
      return response.hasQuorum && response;
    });
    assert.deepEqual(
      found.nodes,
      members.map(({ nodeId, grpcAddr, httpAddr }) => ({ nodeId, grpcAddr, httpAddr, isReplica: false })),
    );
    assert.deepEqual([found.nodeId, found.clusterId, found.subject], [follower.id, clusterId, '']);
    assert.ok(members.some(({ nodeId }) => nodeId === found.leaderId));
  });

  test('a silent stream has heartbeats only if it asks for them', async () => {
    const plain = open(follower, 'Subscribe', { channelId: 'a', liveOnly: true });
    const beating = open(follower, 'Subscribe', { channelId: 'a', liveOnly: true }, BEATING);
    const watch = open(follower, 'WatchChannels', {}, BEATING);
    await until('heartbeats', () => beating.responses.length >= 3 && watch.responses.length >= 4 && plain.headers);
    assert.deepEqual(plain.responses, []);
    assert.deepEqual(
      beating.responses.flatMap(({ messages }) => messages),
      [],
    );
    assert.equal(watch.responses.filter(({ isComplete }) => isComplete).length, 1);
    for (const { headers } of [plain, beating, watch]) assert.equal(headers['raftogram-cluster-id'], clusterId);
    assert.equal(plain.headers['raftogram-last-sequence'], '1');
    for (const { stream } of [plain, beating, watch]) stream.cancel();
  });

  test('heartbeats do not disturb the messages', async () => {
    const numbers = Array.from({ length: 40 }, (_, i) => i + 1);
    for (const number of numbers) await send(number);
    const seen = open(follower, 'Subscribe', { channelId: 'a' }, BEATING);
    const messages = () => seen.responses.flatMap((response) => response.messages);
    await until('all, then a heartbeat', () => messages().length >= 40 && seen.responses.at(-1).messages.length === 0);
    assert.deepEqual(
      messages().map(({ payload }) => payload),
      numbers.map((number) => Buffer.alloc(20000, number)),
    );
    seen.stream.cancel();
  });

  test('an invalid interval is rejected', async () => {
    for (const value of ['499', '3600001', '1s', '-1', '18446744073709552616']) {
      const seen = open(follower, 'Subscribe', { channelId: 'a' }, { 'raftogram-heartbeat-ms': value });
      await until('the error', () => seen.error);
      assert.equal(seen.error.code, grpc.status.INVALID_ARGUMENT, value);
      assert.match(seen.error.details, /raftogram-heartbeat-ms/);
    }
  });

  test('a node without a quorum sends none, and still responds to Discover', async () => {
    const seen = open(follower, 'Subscribe', { channelId: 'a', liveOnly: true }, BEATING);
    await until('the first heartbeat', () => seen.responses.length > 0);
    for (const [index, node] of cluster.nodes.entries()) if (node !== follower) await cluster.kill(index);
    await until('no quorum', async () => !(await discover(follower)).hasQuorum);
    const count = seen.responses.length;
    await until('the end of the subscription', () => seen.error);
    assert.ok(seen.responses.length <= count + 1, `${seen.responses.length - count} more heartbeats`);
  });
});
