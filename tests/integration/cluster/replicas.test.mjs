// Read replicas: they serve clients, and count for nothing until they are promoted.
import assert from 'node:assert/strict';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Cluster, runDaemon, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { LeadingClient } from '../lib/leading.mjs';
import { refusal } from '../lib/messenger.mjs';

const channelId = 'general';

describe('two replicas beside one voter', () => {
  let cluster;
  let founder;
  let first;
  let second;
  let sent = 0;

  const member = (args, options) =>
    ctl(['member', ...args, '-addr', cluster.running.map((node) => node.grpc).join(), '-timeout', '20s'], options);

  // Runs a subcommand of `member`, and returns the role of each member afterwards.
  async function roles(...args) {
    const { members } = JSON.parse((await member([...args, '-o', 'json'])).stdout);
    return members.map(({ role, isReplica }) => (isReplica ? `replica ${role}` : role));
  }

  const REPLICA = 'replica LEARNER';

  // Sends a message through one node, and reads it through another.
  async function sendAndRead(writer, reader) {
    sent += 1;
    await cluster
      .client(writer)
      .send(
        { channelId, authorId: 'ann', clientMessageId: `m${sent}`, payload: Buffer.from(`${sent}`) },
        { metadata: { 'raftogram-forward': '1' } },
      );
    assert.equal((await cluster.client(reader).all(channelId)).length, sent);
  }

  async function restart(node, between = () => {}) {
    await cluster.kill(node.index);
    await between();
    cluster.startNode(node.index);
    await cluster.ready(node);
  }

  before(async () => {
    cluster = await Cluster.start({ size: 1 });
    [founder] = cluster.nodes;
    await cluster.client(founder).createChannel({ channelId });
    first = await cluster.enlist();
    second = await cluster.enlist();
    const named = [first, second].map((node) => `${node.id}=${node.raft},${node.grpc},${node.http}`);
    assert.deepEqual(await roles('add', '-replica', ...named), ['VOTER', REPLICA, REPLICA]);
    for (const node of [first, second]) cluster.startNode(node.index);
    for (const node of [first, second]) await cluster.ready(node);
  });
  after(() => cluster?.destroy());

  test('they forward writes, and serve linearizable reads and subscriptions', async () => {
    const subscription = cluster.client(second).subscribe({ channelId });
    for (let i = 0; i < 10; i += 1) await sendAndRead(first, second);
    await until('the subscriber to have all messages', () => subscription.messages.length === sent);
    subscription.cancel();
  });

  test('they are shown as replicas', async () => {
    assert.match((await member(['list'])).stdout, /node1 +VOTER .*\nnode2 +REPLICA .*\nnode3 +REPLICA /);
    const client = cluster.client(first);
    assert.equal((await client.status()).isReplica, true);
    const { nodes } = await client.call(client.cluster, 'Discover', {});
    assert.deepEqual(
      nodes.map((node) => node.isReplica),
      [false, true, true],
    );
  });

  test('the last voter stays one, and does not hand over to a replica', async () => {
    assert.match((await member(['demote', founder.id], { code: 1 })).stderr, /too few/);
    assert.match((await member(['remove', founder.id], { code: 1 })).stderr, /too few/);
    assert.match((await member(['promote', 'nobody'], { code: 1 })).stderr, /nobody/);
    assert.match(
      (await member(['demote', first.id, founder.id], { code: 1 })).stderr,
      new RegExp(`too few.*\\n.*demote ${first.id} was done`),
    );
    assert.match((await member(['remove', '-replica', first.id], { code: 2 })).stderr, /-replica is for member add/);
    assert.equal((await refusal(cluster.client(founder).transfer(first.id))).reason, 'INVALID_FIELD');
  });

  test('with one frozen and the other dead, the voter writes and compacts, and promotes neither', async () => {
    await first.process.pause();
    await cluster.kill(second.index);
    const promotion = member(['promote', second.id], { code: 1 });
    for (let i = 0; i < 5; i += 1) await sendAndRead(founder, founder);
    await new LeadingClient(cluster, founder).call('cluster', 'Compact', {});
    assert.match((await promotion).stderr, /cannot vote now/);
    first.process.resume();
    cluster.startNode(second.index);
    for (const node of [first, second]) await cluster.ready(node);
    await sendAndRead(second, first);
  });

  test('one that is wiped, or restored from a backup, returns as a replica', async () => {
    const backup = join(cluster.dir, 'backup');
    await ctl(['backup', 'save', backup, '-addr', first.grpc]);
    await restart(first, () => rmSync(first.dataDir, { recursive: true }));
    await restart(second, async () => {
      rmSync(second.dataDir, { recursive: true });
      assert.equal((await runDaemon(['-config', second.configPath, '-restore', backup])).code, 0);
    });
    await sendAndRead(first, second);
    assert.deepEqual(await roles('list'), ['VOTER', REPLICA, REPLICA]);
  });

  test('without the voter they elect nobody, and stop being ready', async () => {
    const { term } = await cluster.status(first);
    await restart(founder, async () => {
      for (const node of [first, second]) {
        await until(`${node.id} to give up on the leader`, async () => (await cluster.status(node)).leaderId === '');
        assert.equal((await cluster.status(node)).term, term);
        assert.equal((await cluster.client(node).check('raftogram.v1.Messenger')).status, 'NOT_SERVING');
      }
    });
    for (const node of [first, second]) await cluster.ready(node);
    assert.deepEqual(await roles('list'), ['VOTER', REPLICA, REPLICA]);
  });

  test('with cluster.join, the voter serves, but does not bootstrap another cluster when it is wiped', async () => {
    const kept = `${founder.dataDir}.kept`;
    await restart(founder, () => {
      founder.join = [first.raft, second.raft];
      writeFileSync(founder.configPath, cluster.config(founder));
    });
    await sendAndRead(founder, founder);
    await restart(founder, async () => {
      renameSync(founder.dataDir, kept);
      cluster.startNode(founder.index);
      await founder.process.event('not_a_member');
      await cluster.kill(founder.index);
      rmSync(founder.dataDir, { recursive: true });
      renameSync(kept, founder.dataDir);
    });
    for (const node of [first, second]) await cluster.ready(node);
    await sendAndRead(first, second);
  });

  test('promoted, they take over from a leader that is demoted, which goes on serving', async () => {
    assert.deepEqual(await roles('promote', first.id, second.id), ['VOTER', 'VOTER', 'VOTER']);
    const { id } = await cluster.leader();
    const old = cluster.nodes.find((node) => node.id === id);
    await member(['demote', old.id]);
    await until('another leader', async () => (await cluster.leader()) !== old);
    await sendAndRead(old, old);
    await restart(old, () => {
      old.join = cluster.running.map((node) => node.raft);
      writeFileSync(old.configPath, cluster.config(old));
    });
    assert.equal((await cluster.status(old)).isReplica, true);
    await sendAndRead(old, old);

    old.process.isAskedToEnd = true;
    assert.deepEqual(await roles('remove', old.id), ['VOTER', 'VOTER']);
    await until('the removed replica to end', () => old.process.result);
    assert.equal(old.process.events('node_removed').length, 1);
  });
});
