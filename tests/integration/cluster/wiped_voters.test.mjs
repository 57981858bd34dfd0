// Voters that lose their data: beside a member that still has it, and just before the voters change.
// Long: it restarts a cluster for each case.
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, freePorts, runDaemon, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { InitCluster, operands } from '../lib/init.mjs';
import { refusal } from '../lib/messenger.mjs';

const channelId = 'general';
const named = (node) => `${node.id}=${node.raft},${node.grpc}`;
const member = (cluster, ...args) =>
  ctl(['member', ...args, '-addr', cluster.running.map((node) => node.grpc).join(), '-timeout', '20s']);

// Starts a cluster that has one message.
async function start(t, size) {
  const cluster = await Cluster.start({ size });
  t.after(() => cluster.destroy());
  const client = cluster.client(await cluster.leader());
  await client.createChannel({ channelId });
  await client.send({ channelId, clientMessageId: 'first' });
  return cluster;
}

async function assertServes(cluster, node) {
  await cluster.ready(node);
  assert.equal((await cluster.client(node).all(channelId)).length, 1);
}

async function wipe(cluster, node) {
  await cluster.kill(node.index);
  rmSync(node.dataDir, { recursive: true });
}

async function assertStops({ process }) {
  process.isAskedToEnd = true;
  assert.equal((await until(`${process.name} to stop`, () => process.result)).code, 1);
  assert.equal(process.events('earlier_cluster_found').length, 1);
  assert.match(process.stderr, /-salvage FILE/);
}

const untilVoters = (cluster, count) =>
  until(`${count} voters`, async () => (await member(cluster, 'list')).stdout.match(/VOTER/g).length === count);

test('a wiped sole voter from init stops, stays stopped, and is restored from its replica', async (t) => {
  const scratch = mkdtempSync(join(tmpdir(), 'raftogram-'));
  const cluster = await InitCluster.start(join(scratch, 'cluster'), { node1: '127.0.0.1' }, '-in-place');
  t.after(async () => {
    await cluster.stop();
    rmSync(scratch, { recursive: true });
  });
  const [voter] = cluster.nodes;
  const folder = (node) => join(cluster.directory, node.nodeId);
  const daemon = (node, ...flags) => runDaemon(['-config', 'raftogram.yaml', ...flags], { cwd: folder(node) });
  const empty = async (node) => {
    await node.process.stop('SIGKILL');
    rmSync(join(folder(node), 'data'), { recursive: true });
  };
  const code = new URLSearchParams(new URL(cluster.setupUrl).hash.slice(1)).get('invite');
  const { token } = (await cluster.call(voter, 'Accounts/Register', { code, userId: 'ann', password: 'long enough' }))
    .json;
  writeFileSync(join(scratch, 'token'), token, { mode: 0o600 });
  const asAdmin = (...args) =>
    ctl([
      ...args,
      '-timeout',
      '40s',
      '-ca',
      cluster.caPath,
      '-token-file',
      join(scratch, 'token'),
      '-addr',
      voter.grpcAddr,
    ]);
  await asAdmin('create', channelId);
  await asAdmin('send', channelId, 'before the wipe');

  const [added] = await operands({ edge: '127.0.0.1' });
  const { stdout } = await ctl(['init', '-add-node', '-replica', cluster.directory, added]);
  const add = /^ +raftogramctl (member add .*)$/m.exec(stdout)[1].split(' ');
  const replica = { nodeId: 'edge', httpAddr: `127.0.0.1:${added.split(',')[2]}` };
  cluster.nodes.push(replica);
  cluster.run(replica);
  assert.match((await asAdmin(...add)).stderr, /node1 is the only voter.*salvage/);
  await cluster.ready(replica);

  await empty(voter);
  rmSync(join(folder(voter), 'backups'), { recursive: true, force: true }); // with them, it would not bootstrap
  cluster.run(voter);
  await assertStops(voter);
  await replica.process.stop();
  for (const flags of [[], ['-check-config']]) {
    const again = await daemon(voter, ...flags);
    assert.equal(again.code, 1);
    assert.match(again.stderr, /edge at 127\.0\.0\.1:\d+ still has the data.*-salvage FILE/);
  }
  assert.equal((await daemon(voter, '-salvage', join(scratch, 'since'))).code, 0);

  const backup = join(scratch, 'salvaged');
  assert.equal((await daemon(replica, '-salvage', backup)).code, 0);
  await empty(voter);
  const configPath = join(folder(voter), 'raftogram.yaml');
  const withPeers = readFileSync(configPath, 'utf8');
  writeFileSync(configPath, withPeers.replace(/ {2}peers:\n( {4}.*\n)+/, `  join: ["${added.split(/[=,]/)[1]}"]\n`));
  const restored = await daemon(voter, '-restore', backup, '-keep-credentials');
  assert.equal(restored.code, 0);
  assert.match(restored.stderr, /replace cluster.join with a cluster.peers/);
  writeFileSync(configPath, withPeers);
  cluster.run(voter);
  cluster.run(replica);
  await voter.process.event('stale_member_ignored');
  assert.match((await asAdmin('history', channelId)).stdout, /before the wipe/);
  await empty(replica);
  cluster.run(replica);
  await asAdmin(...add);
  await cluster.ready(replica);
});

test('a learner that returns later stops it too, and the operator can keep the new cluster', async (t) => {
  const cluster = await start(t, 1);
  const [voter] = cluster.nodes;
  const learner = cluster.startNode((await cluster.enlist()).index);
  await member(cluster, 'add', named(learner));
  await learner.process.event('member_added');
  await cluster.stopNode(learner.index);
  await wipe(cluster, voter);
  await cluster.ready(cluster.startNode(voter.index));
  await cluster.client(voter).createChannel({ channelId: 'since' });
  await cluster.stopNode(voter.index);
  cluster.startAll();
  await assertStops(voter);

  await cluster.kill(learner.index);
  rmSync(join(voter.dataDir, 'wiped'));
  await cluster.ready(cluster.startNode(voter.index));
  assert.deepEqual(await cluster.client(voter).all('since'), []);
});

test('the first node of a grown cluster stops, as a voter or a replica, and returns with cluster.join', async (t) => {
  const cluster = await start(t, 1);
  const [first] = cluster.nodes;
  const alone = cluster.config(first);
  const others = [await cluster.enlist(), await cluster.enlist()];
  await member(cluster, 'add', ...others.map(named));
  for (const node of others) cluster.startNode(node.index);
  for (const node of others) await until('both promotions', () => node.process.events('member_promoted').length === 2);
  first.join = others.map((node) => node.raft);
  for (const isDemoted of [false, true]) {
    if (isDemoted) await member(cluster, 'demote', first.id);
    await wipe(cluster, first);
    writeFileSync(first.configPath, alone);
    await assertStops(cluster.startNode(first.index));
    await wipe(cluster, first);
    writeFileSync(first.configPath, cluster.config(first));
    await assertServes(cluster, cluster.startNode(first.index));
  }
});

test('three wiped voters lose their quorum beside a replica', async (t) => {
  const cluster = await start(t, 3);
  const voters = [...cluster.nodes];
  await cluster.addReadReplica();
  for (const node of voters) await wipe(cluster, node);
  for (const node of voters) cluster.startNode(node.index);
  for (const node of voters) node.process.isAskedToEnd = true;
  await until('a majority to stop', () => voters.filter((node) => !node.process.isRunning).length >= 2);
  for (const node of voters.filter(({ process }) => !process.isRunning)) await assertStops(node);
  for (const node of voters) await cluster.kill(node.index);
});

test('a cluster is not stopped by one that adds its node by mistake, or whose address it takes over', async (t) => {
  const [three, moved, other, old] = await Promise.all([start(t, 3), start(t, 1), start(t, 1), start(t, 1)]);
  await member(other, 'add', '-replica', ...three.nodes.slice(1).map(named));
  await three.nodes[1].process.event('peer_stream_refused', { reason: /another cluster/ });
  await old.addReadReplica();
  await old.kill(0);
  await moved.kill(0);
  moved.nodes[0].raft = old.nodes[0].raft;
  moved.writeConfigs();
  moved.startAll();
  await moved.nodes[0].process.event('stale_member_ignored');
  await assertServes(moved, moved.nodes[0]);
  for (const node of three.nodes) await assertServes(three, node);
});

/**
 * Passes requests for the membership on to a node's Raft port, and counts its responses.
 * @param {import('node:test').TestContext} t
 * @param {string} target
 */
async function countQuestions(t, target) {
  const [port] = await freePorts(1);
  const relay = { address: `127.0.0.1:${port}`, questions: 0 };
  const upstream = connect(`http://${target}`).on('error', () => {});
  const server = createServer().listen(port, '127.0.0.1');
  server.on('stream', (stream, headers) => {
    stream.on('error', () => {});
    if (upstream.closed || upstream.destroyed || !headers[':path']?.endsWith('Members')) {
      stream.close();
      return;
    }
    stream
      .pipe(upstream.request(headers))
      .on('error', () => {})
      .on('response', () => {
        relay.questions += 1;
        stream.close();
      })
      .resume();
  });
  t.after(() => {
    upstream.destroy();
    server.close();
  });
  return relay;
}

test('a cluster is not stopped by a mistaken member update in another one', async (t) => {
  const [mistaken, healthy] = await Promise.all([start(t, 3), start(t, 1)]);
  const [namesake] = healthy.nodes;
  await mistaken.stopNode(0);
  const relay = await countQuestions(t, namesake.raft);
  await member(mistaken, 'update', named({ ...namesake, raft: relay.address }));
  await until('repeated questions', () => relay.questions >= 3 || !namesake.process.isRunning);
  assert.deepEqual(namesake.process.events('earlier_cluster_found'), []);
  await assertServes(healthy, namesake);
});

// A frozen node keeps its connections, like a machine that has just lost power.
async function changeWhileLost(cluster, lost, method, target) {
  const client = cluster.client(await cluster.leader());
  await lost.process.pause();
  const { reason } = await refusal(client.call(client.cluster, method, { nodeId: target.id }));
  await wipe(cluster, lost);
  await assertServes(cluster, cluster.startNode(lost.index));
  return reason;
}

test('no voter is removed or demoted in reliance on one that was just wiped', async (t) => {
  const cluster = await start(t, 3);
  for (const [method, isLeader] of [
    ['RemoveMember', true],
    ['DemoteMember', false],
  ]) {
    const leader = await cluster.leader();
    const [lost, follower] = cluster.followersOf(leader);
    assert.equal(await changeWhileLost(cluster, lost, method, isLeader ? leader : follower), 'WOULD_LOSE_QUORUM');
    await untilVoters(cluster, 3);
  }
});

test('a replica that was just wiped is not promoted', async (t) => {
  const cluster = await start(t, 1);
  const replica = await cluster.addReadReplica();
  await changeWhileLost(cluster, replica, 'PromoteMember', replica);
  await untilVoters(cluster, 1);
});
