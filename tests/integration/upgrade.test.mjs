// A cluster of an earlier version becomes one of this version, node by node, and serves all the time.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, delay, until } from './lib/cluster.mjs';
import { LeadingClient } from './lib/leading.mjs';
import { KEEPS_ALL, refusal } from './lib/messenger.mjs';
import { buildOldDaemon } from './lib/old_daemon.mjs';

const TIMEOUT = { timeout: 300000 };
const CHANNEL = 'kept';
let program;
let cluster;
let client;
let sent = 0;

before(async () => { program = await buildOldDaemon(); }, { timeout: 540000 });
after(async () => { await cluster?.destroy(); });

const message = (number) => ({ channelId: CHANNEL, authorId: 'ann', payload: Buffer.from(`${number}`), clientMessageId: `id-${number}` });

async function send(count) {
  const batch = Array.from({ length: count }, (_, i) => message(sent + i + 1));
  const { results } = await client.sendAll(batch);
  assert.deepEqual(results.map(({ sequence }) => Number(sequence)), batch.map((_, i) => sent + i + 1));
  sent += count;
}

// All nodes, whatever their version, have the same and find what was sent before.
async function checkAll() {
  await send(20);
  const single = await client.send(message(sent + 1));
  assert.deepEqual(single, { sequence: `${sent += 1}`, deduplicated: false });
  assert.deepEqual(await client.send(message(7)), { sequence: '7', deduplicated: true });
  await until('a key to be set', async () => (await client.propose({ op: 'SET', key: 'count', value: `${sent}` })).success);
  const expected = Array.from({ length: sent }, (_, i) => `${i + 1}`);
  for (const node of cluster.nodes) {
    const texts = await until(`the messages of ${node.id}`, async () => {
      const messages = await cluster.client(node).all(CHANNEL);
      return messages.length === sent && messages.map(({ payload }) => String(payload));
    });
    assert.deepEqual(texts, expected, node.id);
  }
  assert.equal((await client.read('count')).value, `${sent}`);
}

// Its first starts end at once: the conversion of its store stands that.
async function upgrade(node) {
  await cluster.stopNode(node.index);
  delete node.program;
  for (const ms of [5, 20, 60]) {
    cluster.startNode(node.index);
    await delay(ms);
    await cluster.kill(node.index);
  }
  cluster.startNode(node.index);
  await cluster.leader();
  await cluster.ready(node);
}

const retained = (channelId) => client.call('messenger', 'CreateChannel', { channelId, retention: { maxMessages: 5 } });

// A new leader beside old members proposes nothing that they cannot apply.
async function leadWithOldMembers(node) {
  await until(`${node.id} to lead`, async () => {
    const leader = await cluster.leader();
    if (leader === node) return true;
    await cluster.client(leader).transfer(node.id);
    return false;
  });
  await checkAll();
  await until('a refusal by the new leader', async () => {
    const leader = await cluster.leader();
    return leader === node && (await refusal(cluster.client(node).createChannel({ channelId: 'early', retention: { maxMessages: 5 } }))).reason === 'MEMBER_TOO_OLD';
  });
}

test('each node is replaced in turn, and what is new works with the last one', TIMEOUT, async () => {
  cluster = await Cluster.create();
  for (const node of cluster.nodes) node.program = program;
  cluster.startAll();
  client = new LeadingClient(cluster, await cluster.leader());
  await client.createChannel({ channelId: CHANNEL, name: 'Kept' });
  await send(100);
  await checkAll();

  const [first, second] = cluster.followersOf(await cluster.leader());
  const third = cluster.nodes.find((node) => node !== first && node !== second);
  await upgrade(first);
  await checkAll();
  await leadWithOldMembers(first);
  await upgrade(second);
  await leadWithOldMembers(second);
  await upgrade(third);
  await checkAll();

  assert.equal((await until('what is new', () => retained('late'))).created, true);
  const { channel } = await client.call('messenger', 'UpdateChannel', { channelId: CHANNEL, retention: { maxMessages: 10 } });
  assert.deepEqual([channel.name, channel.firstSequence, channel.retention.maxMessages], ['Kept', `${sent - 9}`, '10']);
  assert.deepEqual(await client.send(message(7)), { sequence: '7', deduplicated: true });
  const { channels } = await client.channels({ prefix: 'late' });
  assert.deepEqual(channels[0].retention, { ...KEEPS_ALL, maxMessages: '5' });
  await until('the same state on all nodes', async () => {
    const { isConsistent, members } = await client.call('cluster', 'Verify', {}, { deadline: 10000 });
    assert.ok(isConsistent);
    return members.length === 3 && members.every(({ error }) => error === '');
  });

  const added = await cluster.enlist();
  cluster.startNode(added.index);
  await client.call('cluster', 'AddMember', { nodeId: added.id, raftAddr: added.raft, grpcAddr: added.grpc });
  await cluster.ready(added);
  assert.equal((await cluster.client(added).all(CHANNEL)).length, 10);
});
