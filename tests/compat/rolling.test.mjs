// Clusters in which a release and today's daemon run side by side.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { delay, until } from '../integration/lib/cluster.mjs';
import { Senders, fill } from '../integration/lib/load.mjs';
import { KEEPS_ALL } from '../integration/lib/messenger.mjs';
import { RELEASES, TODAY, assertNothingQuarantined, createCluster, execute, start } from './lib/builds.mjs';
import { ReleaseClient } from './lib/client.mjs';

const CHANNEL = 'load';
const CHECKPOINT_ENTRIES = 1024; // the nodes compare their hashes at each multiple

async function upgrade(cluster, node, { killsAfterMs = [] } = {}) {
  if (node.process.isRunning) assert.equal((await cluster.stopNode(node.index)).code, 0);
  node.program = TODAY.daemon;
  for (const ms of killsAfterMs) {
    cluster.startNode(node.index);
    await delay(ms);
    await cluster.kill(node.index);
  }
  cluster.startNode(node.index);
  await cluster.leader();
  await cluster.ready(node);
}

function makeLeader(cluster, node) {
  return until(`${node.id} to lead`, async () => {
    const leader = await cluster.leader();
    if (leader !== node) await cluster.client(leader).transfer(node.id);
    return leader === node;
  });
}

async function assertConsistent(client) {
  await until('the same state on all nodes', async () => {
    const { isConsistent, members } = await client.call('Verify');
    assert.ok(isConsistent);
    return members.length === 3 && members.every(({ error }) => error === '');
  });
}

for (const release of RELEASES) {
  test(`a rolling upgrade from ${release.name} under writes loses nothing`, async (t) => {
    const cluster = await start(await createCluster(t, release));
    const client = new ReleaseClient(TODAY, cluster);
    const first = { channelId: 'kept', authorId: 'ann', clientMessageId: 'first' };
    await client.call('CreateChannel', { channelId: CHANNEL, name: 'Load' });
    await client.call('CreateChannel', { channelId: first.channelId });
    await client.call('SendMessage', first);
    const senders = new Senders(cluster, { channelId: CHANNEL, count: 4 });

    // Writes go on for `entries` more, and all nodes have what was written before.
    async function assertServes(entries = 50) {
      const value = `${senders.acknowledged.size}`;
      await until('more writes', () => senders.acknowledged.size >= Number(value) + entries, { timeout: 120000 });
      assert.deepEqual(await client.call('SendMessage', first), { sequence: '1', deduplicated: true });
      await until(
        'a key to be set',
        async () =>
          (await client.call('Propose', { data: Buffer.from(JSON.stringify({ op: 'SET', key: 'count', value })) }))
            .success,
      );
      assert.equal((await client.call('Read', { key: 'count' })).value, value);
      for (const node of cluster.nodes) {
        const { messages } = await cluster.client(node).history({ channelId: CHANNEL, afterSequence: value, limit: 1 });
        assert.equal(messages.length, 1, node.id);
      }
    }

    // A new leader proposes nothing that its old members cannot apply.
    async function assertLeadsOldMembers(node) {
      await makeLeader(cluster, node);
      await assertServes();
      if (release.has('UpdateChannel')) return;
      await makeLeader(cluster, node);
      const outcome = await client.attempt('CreateChannel', { channelId: 'early', retention: { maxMessages: 5 } });
      assert.deepEqual(outcome, { status: 'UNAVAILABLE', reason: 'MEMBER_TOO_OLD' });
    }

    await assertServes();
    const last = await cluster.leader();
    const [one, two] = cluster.followersOf(last);
    // The first starts are killed at once, in or near the conversion of the store.
    const interrupted = { killsAfterMs: [5, 20, 60] };
    await upgrade(cluster, one, interrupted);
    await assertServes(CHECKPOINT_ENTRIES);
    await assertLeadsOldMembers(one);
    await upgrade(cluster, two, interrupted);
    await assertLeadsOldMembers(two);
    await makeLeader(cluster, last);
    await assertServes();
    await upgrade(cluster, last, interrupted);
    await assertServes();
    await senders.stop();
    await senders.verify();
    cluster.nodes.forEach(assertNothingQuarantined);

    // With the last node upgraded, the newer commands work, also on the old data.
    await until('a channel with a retention', () =>
      client.call('CreateChannel', { channelId: 'late', retention: { maxMessages: 5 } }),
    );
    const {
      channels: [{ retention }],
    } = await client.call('ListChannels', { prefix: 'late' });
    assert.deepEqual(retention, { ...retention, ...KEEPS_ALL, maxMessages: '5' });
    const { channel } = await client.call('UpdateChannel', { channelId: CHANNEL, retention: { maxMessages: 10 } });
    assert.deepEqual([channel.name, Number(channel.firstSequence)], ['Load', channel.lastSequence - 9]);
    const [[clientMessageId, sequence]] = senders.acknowledged;
    assert.deepEqual(await client.call('SendMessage', { channelId: CHANNEL, clientMessageId }), {
      sequence,
      deduplicated: true,
    });
    await assertConsistent(client);

    const added = await cluster.enlist();
    cluster.startNode(added.index);
    await client.call('AddMember', { nodeId: added.id, raftAddr: added.raft, grpcAddr: added.grpc });
    await cluster.ready(added);
    assert.equal((await cluster.client(added).all(CHANNEL)).length, 10);
  });
}

const COMPACTS = 'raft: {snapshot_interval: 100ms, snapshot_threshold: 10, trailing_logs: 10}';
const MISSED = { channelId: 'missed', count: 160, bytes: 60000, window: 4 }; // more than a segment of the log

// Stops a follower of the release, and compacts the others' logs beyond what it has.
async function leaveBehind(t, release) {
  const cluster = await start(await createCluster(t, release, { extra: COMPACTS }));
  const [behind] = cluster.followersOf(await cluster.leader());
  await cluster.stopNode(behind.index);
  await fill(cluster, MISSED);
  for (const node of cluster.running) {
    await until(`${node.id} to compact its log`, async () => Number((await cluster.status(node)).firstIndex) > 20);
  }
  return { cluster, behind, others: cluster.running };
}

async function assertCaughtUp(cluster, node) {
  await cluster.ready(node);
  assert.equal((await cluster.client(node).all(MISSED.channelId)).length, MISSED.count);
  assertNothingQuarantined(node);
}

for (const release of RELEASES) {
  test(`an upgraded node installs the snapshot of a leader of ${release.name}`, async (t) => {
    const { cluster, behind } = await leaveBehind(t, release);
    await upgrade(cluster, behind);
    await assertCaughtUp(cluster, behind);
  });

  test(`a node of ${release.name} gets a snapshot from an upgraded leader only if it can read it`, async (t) => {
    const { cluster, behind, others } = await leaveBehind(t, release);
    for (const node of others) await upgrade(cluster, node);
    cluster.startNode(behind.index);
    const logged = (event) => others.flatMap((node) => node.process.events(event));
    await until(
      'the leader to decide',
      () => logged('snapshot_sending').length + logged('snapshot_peer_too_old').length > 0,
    );
    const [refusal] = logged('snapshot_peer_too_old');
    if (refusal !== undefined) {
      assert.deepEqual([refusal.peer, refusal.peer_format], [behind.id, release.format]);
      assert.ok(refusal.required_format > release.format);
      assert.deepEqual(logged('snapshot_sending'), []);
      await upgrade(cluster, behind);
    }
    await assertCaughtUp(cluster, behind);
  });
}

for (const release of RELEASES.filter((build) => build.format === 3)) {
  test(`raftogramctl reports that a leader of ${release.name} drops -expire-newest`, async (t) => {
    const [node] = (await start(await createCluster(t, release, { size: 1 }))).nodes;
    for (const command of ['create', 'update']) {
      const { code, stderr } = await execute(TODAY.ctl, [
        'channel',
        command,
        'c',
        '-max-age',
        '1h',
        '-expire-newest',
        '-addr',
        node.grpc,
      ]);
      assert.equal(code, 1, command);
      assert.match(stderr, /-expire-newest was not stored/);
    }
  });
}
