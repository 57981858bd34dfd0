// An advertised address may lead to another node, and a command for all nodes may reach only some.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { Issuer, authSection } from '../lib/tokens.mjs';

describe('raftogramctl, where the advertised addresses are tunnels', () => {
  let cluster;
  let leader;
  let follower;
  let third;
  const tunnels = new Map(); // by node; each leads to its `target`
  const tokens = {}; // files, by role
  const as = (role, args, code) => ctl(['-token-file', tokens[role], ...args], { code });
  const run = (line, code) => as('admin', ['-addr', follower.grpc, ...line.split(' ')], code);
  const leftOut = ({ stderr }) => stderr.match(/(?<=node ")\w+(?=": left out)/g)?.sort();

  function misdirect(t, node, target) {
    tunnels.get(node).target = target;
    t.after(() => {
      tunnels.get(node).target = node;
    });
  }

  before(async () => {
    const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
    const issuer = new Issuer(dir);
    for (const role of ['admin', 'backup', 'kv_write']) {
      tokens[role] = join(dir, `${role}.jwt`);
      writeFileSync(tokens[role], issuer.token('ann', [role]), { mode: 0o600 });
    }
    cluster = await Cluster.create({
      dir,
      extra: `${authSection(issuer)}raft: {election_timeout: 2s}`,
      metadata: { authorization: `Bearer ${issuer.token('root', ['admin'])}` },
    });
    for (const node of cluster.nodes) {
      const tunnel = createServer((client) => {
        const [host, port] = tunnel.target.grpc.split(':');
        const server = connect(port, host);
        client.on('error', () => server.destroy()).pipe(server);
        server.on('error', () => client.destroy()).pipe(client);
      });
      tunnel.target = node;
      await once(tunnel.listen(0, '127.0.0.1').unref(), 'listening');
      tunnels.set(node, tunnel);
    }
    const plain = cluster.config.bind(cluster);
    cluster.config = (node) => {
      let text = `${plain(node)}\nbackups: {dir: ${join(cluster.dir, `backups-${node.id}`)}}\n`;
      for (const [{ grpc }, tunnel] of tunnels)
        text = text.replace(`"${grpc}"`, `"127.0.0.1:${tunnel.address().port}"`);
      return text;
    };
    cluster.writeConfigs();
    cluster.startAll();
    leader = await cluster.leader();
    [follower, third] = cluster.followersOf(leader);
    await until('a quorum on all nodes', async () =>
      JSON.parse((await run('status -o json')).stdout).nodes.every(({ hasQuorum }) => hasQuorum),
    );
  });
  after(() => cluster?.destroy());

  test("status shows no node's data in the row of another", async (t) => {
    misdirect(t, third, follower);
    const { nodes } = JSON.parse((await run('status -o json')).stdout);
    assert.deepEqual(
      nodes.map(({ nodeId, isReachable }) => [nodeId, isReachable]),
      cluster.nodes.map((node) => [node.id, node !== third]),
    );
    assert.match((await run('status')).stdout, new RegExp(`${third.id}: CANNOT BE ASKED: another node`));
  });

  for (const line of ['compact', 'backup now', 'backup own -yes']) {
    test(`${line} names the node that it has left out, and fails`, async (t) => {
      misdirect(t, third, follower);
      const result = await run(line, 3);
      assert.deepEqual(leftOut(result), [third.id]);
      assert.deepEqual(result.stdout.match(/^\w+/gm), [follower.id, leader.id]);
      assert.equal(leftOut(await as('admin', ['-addr', third.grpc, ...line.split(' ')])), undefined);
    });
  }

  test('backup now with -forward needs an address of each node', async () => {
    await run('put k v');
    assert.deepEqual(leftOut(await run('-forward backup now', 3)), [leader.id, third.id].sort());
    await as('admin', ['-forward', '-addr', cluster.nodes.map(({ grpc }) => grpc).join(), 'backup', 'now']);
  });

  test('backup now without the permission status reaches each node of -addr, and says that it knows no others', async () => {
    const addresses = [follower.grpc, third.grpc];
    const { stdout, stderr } = await as('backup', ['-addr', addresses.join(), 'backup', 'now']);
    assert.deepEqual(stdout.match(/^\S+(?=: )/gm), addresses);
    assert.match(stderr, /only the nodes in -addr/);
  });

  test('status with -forward names the nodes that it has not reached', async () => {
    assert.deepEqual(leftOut(await run('-forward status')), [leader.id, third.id].sort());
  });

  test("another cluster at the leader's address gets no write, and is not shown", async (t) => {
    const other = await Cluster.start({ size: 1 });
    t.after(() => other.destroy());
    misdirect(t, leader, other.nodes[0]);
    for (const line of ['put stray v', 'create stray']) await run(`-timeout 3s ${line}`, 3);
    // Also from a caller without the permission status.
    await as('kv_write', ['-addr', follower.grpc, '-timeout', '3s', 'put', 'key', 'v'], 3);
    for (const key of ['stray', 'key']) await ctl(['-addr', other.nodes[0].grpc, 'get', key], { code: 1 });
    assert.match((await run('status', 3)).stdout, new RegExp(`${leader.id}: CANNOT BE ASKED: .*another cluster`));
  });
});
