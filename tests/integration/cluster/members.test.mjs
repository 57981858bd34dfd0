// Members: added, removed, replaced and moved by raftogramctl, under load.
// Long: it starts many clusters.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { BUILD, Cluster, freePorts, until } from '../lib/cluster.mjs';
import { LeadingClient } from '../lib/leading.mjs';
import { refusal } from '../lib/messenger.mjs';
import { Senders } from '../lib/load.mjs';

const CTL = process.env.RAFTOGRAMCTL ?? join(BUILD, 'raftogramctl');

// No write fails but by the name of another leader, or because nobody listens any more.
function assertNoFailedWrite(senders, ...allowed) {
  const others = [...senders.codes.keys()].filter((code) => !['OK', 'FAILED_PRECONDITION/NOT_LEADER', ...allowed].includes(code));
  assert.deepEqual(others, [], `${JSON.stringify([...senders.codes])} ${senders.lastError}`);
}

describe('members', () => {
  let cluster;

  before(async () => {
    cluster = await Cluster.start();
  });
  after(async () => { await cluster?.destroy(); });

  async function load(channelId) {
    const leader = await cluster.leader();
    await cluster.client(leader).createChannel({ channelId });
    const senders = new Senders(cluster, { channelId, count: 4, deadline: 10000 });
    senders.target = leader.index;
    return senders;
  }

  const living = () => cluster.running.map((node) => node.grpc).join(',');

  async function ctl(...args) {
    const child = spawn(CTL, ['member', ...args, '-addr', living(), '-o', 'json', '-timeout', '15s'], { env: { ...process.env, RAFTOGRAM_ADDR: '' } });
    let stdout = '';
    let stderr = '';
    child.stdout.on('data', (data) => { stdout += data; });
    child.stderr.on('data', (data) => { stderr += data; });
    const code = await new Promise((done) => { child.on('close', done); });
    return { code, stderr, members: code === 0 ? JSON.parse(stdout).members : [] };
  }

  async function succeed(...args) {
    const { code, stderr, members } = await ctl(...args);
    assert.equal(code, 0, `member ${args.join(' ')}: ${stderr}\n${cluster.logs()}`);
    return members;
  }

  async function refused(pattern, ...args) {
    const { code, stderr } = await ctl(...args);
    assert.equal(code, 1, stderr);
    assert.match(stderr, pattern);
  }

  const named = (node) => `${node.id}=${node.raft},${node.grpc},${node.http}`;

  const votersAre = (nodes) => until(`${nodes.map((node) => node.id)} to be the voters`, async () => {
    const members = await succeed('list');
    return members.every((member) => member.role === 'VOTER') &&
      members.map((member) => member.nodeId).join() === nodes.map((node) => node.id).join();
  }, { timeout: 60000, every: 200 });

  // It ends by itself, which is no failure.
  const expectEnd = (...nodes) => { nodes.forEach((node) => { node.process.isAskedToEnd = true; }); };

  async function ended(node) {
    const { code } = await until(`${node.id} to end`, () => node.process.result, { timeout: 30000 });
    assert.equal(code, 0, node.process.stderr.slice(-2000));
    assert.equal(node.process.events('node_removed').length, 1, node.process.stderr.slice(-2000));
  }

  // A node keeps the names of members for ever, 4096 at most.
  test('refused changes use nothing up', async () => {
    const client = new LeadingClient(cluster, await cluster.leader());
    for (let round = 0; round < 42; round += 1) {
      const refusals = await Promise.all(Array.from({ length: 100 },
        (_, i) => refusal(client.call('cluster', 'RemoveMember', { nodeId: `nobody-${round}-${i}` }))));
      assert.deepEqual(refusals.filter(({ reason }) => reason !== 'MEMBER_UNKNOWN'), []);
    }
  });

  test('three become five and three others, without a failed write', async () => {
    const added = [await cluster.enlist(), await cluster.enlist()];
    const senders = await load('growing');
    added.forEach((node) => cluster.startNode(node.index));
    await added[0].process.event('not_a_member');
    await succeed('add', ...added.map(named));
    await votersAre(cluster.nodes);
    const leader = await cluster.leader();
    const leaving = [leader, cluster.nodes.find((node) => node !== leader && !added.includes(node))];
    expectEnd(...leaving);
    await succeed('remove', ...leaving.map((node) => node.id));
    const staying = cluster.nodes.filter((node) => !leaving.includes(node));
    await votersAre(staying);
    await Promise.all(leaving.map(ended));
    const before = senders.acknowledged.size;
    await until('writes to go on', () => senders.acknowledged.size > before + 50);
    await senders.stop();
    assertNoFailedWrite(senders);
    await senders.verify();
  });

  test('a removed node says so at each start, and ends with 0', async () => {
    const node = cluster.nodes.find((one) => !one.process.isRunning);
    expectEnd(cluster.startNode(node.index));
    const { code } = await node.process.exited;
    assert.equal(code, 0);
    assert.match(node.process.stderr, /this node was removed from its cluster/);
    assert.deepEqual(node.process.events('serving'), []);
  });

  test('what is asked for in vain says why', async () => {
    const [first, second] = cluster.running;
    await refused(/has this node_id/, 'add', named({ ...first, raft: 'h:1', grpc: 'h:2', http: 'h:3' }));
    await refused(/has one of these addresses/, 'add', named({ ...first, id: 'other' }));
    await refused(/differs only in case/, 'add', `${first.id.toUpperCase()}=h:1,h:2`);
    await refused(/control character/, 'add', 'red\x1b[31m=h:1,h:2');
    await refused(/no member has this node_id/, 'remove', 'nobody');
    await refused(/no member has this node_id/, 'replace', 'nobody', named({ id: 'x', raft: 'h:1', grpc: 'h:2', http: 'h:3' }));
    const follower = cluster.followersOf(await cluster.leader())[0];
    const response = await fetch(`http://${follower.http}/raftogram.v1.Cluster/RemoveMember`, {
      method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ nodeId: second.id }),
    });
    assert.equal((await response.json()).details.at(-1).debug.reason, 'NOT_LEADER');
  });

  test('a wrong address harms nobody, and can be undone', async () => {
    const [port] = await freePorts(1);
    const wrong = { id: 'typo', raft: `127.0.0.1:${port}`, grpc: 'nowhere.invalid:9000', http: 'nowhere.invalid:8080' };
    const members = await succeed('add', named(wrong));
    assert.equal(members.find((member) => member.nodeId === 'typo').role, 'LEARNER');
    await cluster.client(await cluster.leader()).send({ channelId: 'growing', payload: Buffer.from('goes on') });
    assert.ok(!(await succeed('remove', 'typo')).some((member) => member.nodeId === 'typo'));
  });

  test('a node that is gone for good is replaced under load', async () => {
    const leader = await cluster.leader();
    const lost = cluster.followersOf(leader).find((node) => node.join);
    const successor = await cluster.enlist();
    const senders = await load('replacing');
    await cluster.kill(lost.index);
    cluster.startNode(successor.index);
    const staying = [...cluster.running].filter((node) => node !== successor);
    await refused(/could not go on without this one/, 'remove', staying.find((node) => node !== leader).id);
    await succeed('replace', lost.id, named(successor));
    await votersAre(cluster.running);
    await senders.stop();
    assertNoFailedWrite(senders, 'UNAVAILABLE');
    await senders.verify();

    // Its disk comes back: the data is refused, and it learns why.
    expectEnd(cluster.startNode(lost.index));
    await ended(lost);
  });

  test('each node gets new addresses, one after the other', async () => {
    const senders = await load('moving');
    for (const node of cluster.running) {
      const ports = await freePorts(3);
      const [raft, grpc, http] = ports.map((port) => `127.0.0.1:${port}`);
      await succeed('update', `${node.id}=${raft},${grpc},${http}`);
      await cluster.stopNode(node.index);
      node.client?.close();
      Object.assign(node, { raft, grpc, http, client: undefined });
      writeFileSync(node.configPath, cluster.config(node));
      cluster.startNode(node.index);
      await cluster.ready(node);
    }
    await cluster.leader();
    await senders.stop();
    await senders.verify();
  });

  test('peers that are not the members are one warning and a metric', async () => {
    const founder = cluster.running.find((node) => !node.join);
    await cluster.stopNode(founder.index);
    cluster.startNode(founder.index);
    await founder.process.event('configured_peers_differ');
    await cluster.ready(founder);
    const metrics = await (await fetch(`http://${founder.http}/metrics`)).text();
    assert.match(metrics, /^raftogram_config_peers_differ 1$/m);
  });

  test('a removed node comes back as a new one with an empty data_dir', async () => {
    const gone = cluster.nodes.find((node) => !node.process.isRunning);
    rmSync(gone.dataDir, { recursive: true });
    gone.join = cluster.running.map((node) => node.raft);
    writeFileSync(gone.configPath, cluster.config(gone));
    cluster.startNode(gone.index);
    await succeed('add', named(gone));
    await until(`${gone.id} to catch up`, async () => {
      const members = await succeed('list');
      return members.find((member) => member.nodeId === gone.id).progress === 100;
    });
    expectEnd(gone);
    await succeed('remove', gone.id);
    await ended(gone);
  });
});

describe('members that were away', () => {
  let cluster;
  afterEach(async () => { await cluster?.destroy(); });

  const recordOf = (node) => ({ nodeId: node.id, raftAddr: node.raft, grpcAddr: node.grpc, httpAddr: node.http });

  // Repeated while an earlier change, or an election, is in the way.
  const change = (method, request) => until(`${method} ${JSON.stringify(request)}`, () => Promise.any(
    cluster.running.map((node) => cluster.client(node)).map((client) => client.call(client.cluster, method, request))));

  const votersAre = (node, ...voters) => until(`${node.id} to know ${voters.map(({ id }) => id)} as the voters`, async () => {
    const { members, hasQuorum } = await cluster.client(node).status();
    return hasQuorum && members.map(({ nodeId, role }) => `${nodeId} ${role}`).join() === voters.map(({ id }) => `${id} VOTER`).join();
  });

  const hearsAll = (node) => until(`${node.id} to have streams from all members`,
    async () => (await cluster.client(node).status()).members.every(({ state }) => state !== 'unreachable'));

  // Two newcomers may vote before they have found each other.
  async function verifyAt(node) {
    await hearsAll(node);
    execFileSync(CTL, ['verify', '-addr', node.grpc], { stdio: 'pipe' });
  }

  async function add() {
    const node = await cluster.enlist();
    cluster.startNode(node.index);
    await change('AddMember', recordOf(node));
    return node;
  }

  async function remove(node) {
    node.process.isAskedToEnd = true;
    await change('RemoveMember', { nodeId: node.id });
    assert.equal((await until(`${node.id} to end`, () => node.process.result)).code, 0);
  }

  async function wipe(node) {
    await cluster.stopNode(node.index);
    rmSync(node.dataDir, { recursive: true });
    writeFileSync(node.configPath, cluster.config(node));
    cluster.startNode(node.index);
    await cluster.ready(node);
  }

  test('a voter elects one that it never heard of, when all that it knew are gone', async () => {
    cluster = await Cluster.start();
    const [first, second, absent] = cluster.nodes;
    await cluster.stopNode(absent.index);
    const added = [await add(), await add()];
    await votersAre(added[0], ...cluster.nodes);
    await remove(first);
    await remove(second);
    await cluster.client(await cluster.leader()).createChannel({ channelId: 'later' });
    await Promise.all(added.map((node) => cluster.kill(node.index)));
    cluster.startNode(added[0].index);
    cluster.startNode(absent.index);
    await votersAre(absent, absent, ...added);
    await cluster.ready(absent);
    assert.equal((await cluster.client(absent).channels()).channels[0].channelId, 'later');
  });

  test('a wiped founder is filled with the old peers in its file, with the new ones, and with join', async () => {
    cluster = await Cluster.start();
    const [founder, second] = cluster.nodes;
    founder.join = [second.raft];
    await wipe(founder);
    founder.join = undefined;
    const added = [await add(), await add()];
    await votersAre(founder, ...cluster.nodes);
    await wipe(founder);
    for (const node of added) node.join = undefined;
    await wipe(founder);
    await votersAre(founder, ...cluster.nodes);
  });

  test('a node with data follows its log, although its file names only itself', async () => {
    cluster = await Cluster.start();
    const [node] = cluster.followersOf(await cluster.leader());
    await cluster.stopNode(node.index);
    writeFileSync(node.configPath, cluster.config.call({ nodes: [node], extra: '' }, node));
    await cluster.startNode(node.index).process.event('configured_peers_differ');
    await cluster.ready(node);
    await hearsAll(node);
    await cluster.kill((await cluster.leader()).index);
    await cluster.client(await cluster.leader()).createChannel({ channelId: 'by two' });
  });

  test('of two additions at one address, one is refused', async () => {
    cluster = await Cluster.start();
    const client = new LeadingClient(cluster, await cluster.leader());
    await client.call('cluster', 'Status', {});
    const results = await Promise.allSettled(['a', 'b'].map((nodeId) => client.call('cluster', 'AddMember', { nodeId, raftAddr: '127.0.0.1:1', grpcAddr: '127.0.0.1:2' })));
    assert.deepEqual(results.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
  });

  test('a learner that was removed while it was down says so', async () => {
    cluster = await Cluster.start();
    const learner = await add();
    await cluster.ready(learner);
    await cluster.stopNode(learner.index);
    await change('RemoveMember', { nodeId: learner.id });
    cluster.startNode(learner.index).process.isAskedToEnd = true;
    assert.equal((await until('its end', () => learner.process.result)).code, 0);
  });

  test('a backup of a changed cluster founds another one, which nodes join', async () => {
    cluster = await Cluster.start({ size: 1 });
    const [founder] = cluster.nodes;
    const backup = join(cluster.dir, 'backup');
    await change('AddMember', { nodeId: 'former', raftAddr: '127.0.0.1:1', grpcAddr: '127.0.0.1:2' });
    await cluster.client(founder).createChannel({ channelId: 'saved' });
    execFileSync(CTL, ['backup', 'save', backup, '-addr', founder.grpc], { stdio: 'pipe' });
    await cluster.stopNode(founder.index);
    rmSync(founder.dataDir, { recursive: true });
    execFileSync(join(BUILD, 'raftogram'), ['-config', founder.configPath, '-restore', backup], { stdio: 'pipe' });
    cluster.startNode(founder.index);
    const [, third] = [await add(), await add()];
    await votersAre(third, ...cluster.nodes);
    assert.equal((await cluster.client(third).channels()).channels[0].channelId, 'saved');
    await verifyAt(third);
    assert.deepEqual(cluster.nodes.flatMap((node) => node.process.events('invalid_peer_message')), []);
  });

  test('one becomes three and another one, after more ids than a node has numbers', async () => {
    cluster = await Cluster.start({ size: 1 });
    const [founder] = cluster.nodes;
    await cluster.client(founder).createChannel({ channelId: 'kept' });
    for (let i = 0; i < 36; i += 1) {
      await change('AddMember', { nodeId: `typo${i}`, raftAddr: '127.0.0.1:1', grpcAddr: '127.0.0.1:2' });
      await change('RemoveMember', { nodeId: `typo${i}` });
    }
    // Without its store it replays all of them.
    await cluster.stopNode(founder.index);
    rmSync(join(founder.dataDir, 'store'), { recursive: true });
    cluster.startNode(founder.index);
    await cluster.ready(founder);
    const [second, third] = [await add(), await add()];
    await votersAre(third, ...cluster.nodes);
    await verifyAt(third);
    await remove(founder);
    await remove(second);
    await cluster.kill(third.index);
    cluster.startNode(third.index);
    await votersAre(third, third);
    assert.equal((await cluster.client(third).channels()).channels[0].channelId, 'kept');
  });
});
