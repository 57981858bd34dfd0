// raftogramctl -forward, at a follower or a TCP load balancer. proxy_recipes.test.mjs runs it through nginx and HAProxy.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { after, before, describe, test } from 'node:test';
import { Cluster } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';

describe('raftogramctl -forward', () => {
  let cluster;
  let leader;
  let follower;
  const run = (args, options) => ctl(['-forward', '-addr', follower.grpc, '-o', 'json', ...args], options);
  const json = async (...args) => JSON.parse((await run(args)).stdout);

  before(async () => {
    cluster = await Cluster.start({ extra: 'raft: {election_timeout: 1s}' });
    leader = await cluster.leader();
    [follower] = cluster.followersOf(leader);
  });
  after(() => cluster?.destroy());

  test('writes and reads work through the follower', async () => {
    await run(['create', 'c']);
    await run(['channel', 'update', 'c', '-max-messages', '2']);
    await run(['send', 'c', 'one']);
    await run(['send', 'c', '-lines'], { input: 'two\nthree\n' });
    assert.match((await run(['history', 'c', '-last', '1'])).stdout, /"sequence":"3"/);
    await run(['channel', 'purge', 'c', 'all', '-yes']);
    await run(['channel', 'delete', 'c', '-yes']);
    await run(['put', 'k', 'v']);
    assert.equal((await json('get', 'k')).value, 'v');
    await run(['del', 'k']);
    await run(['get', 'k'], { code: 1 });
    assert.equal((await json('member', 'list')).members.length, 3);
  });

  test('status asks no other node, and shows what the follower knows of them', async () => {
    const { leaderId, hasQuorum, nodes } = await json('status');
    assert.deepEqual([leaderId, hasQuorum], [leader.id, true]);
    assert.deepEqual(
      nodes.map(({ isReachable, role }) => [isReachable, role]),
      cluster.nodes.map((node) => [node === follower, node === leader ? 'leader' : 'follower']),
    );
  });

  test('status reaches every node through a TCP load balancer whose first choice hangs', async (t) => {
    let connections = 0;
    const balancer = createServer((client) => {
      connections += 1;
      if (connections === 1) {
        client.on('error', () => {}).resume();
        return;
      }
      const [host, port] = cluster.nodes[connections % 3].grpc.split(':');
      const node = connect(port, host);
      for (const [from, to] of [
        [client, node],
        [node, client],
      ])
        from.on('error', () => to.destroy()).pipe(to);
    });
    await once(balancer.listen(0, '127.0.0.1'), 'listening');
    t.after(() => balancer.close());
    const { nodes } = await json('-addr', `127.0.0.1:${balancer.address().port}`, 'status');
    assert.deepEqual(
      nodes.map(({ isReachable }) => isReachable),
      [true, true, true],
    );
  });

  test('compact is refused with its remedy', async () => {
    assert.match((await run(['compact'], { code: 2 })).stderr, /cannot work with -forward; run it without/);
  });

  test('what only the leader accepts needs an address that reaches it', async () => {
    const { stderr } = await run(['-timeout', '1500ms', 'transfer-leader', follower.id], { code: 3 });
    assert.match(stderr, /only the leader accepts/);
    assert.ok(stderr.includes(leader.grpc), stderr);
    assert.equal(await cluster.leader(), leader);
    const { stdout } = await run(['-addr', `${follower.grpc},${leader.grpc}`, 'transfer-leader', follower.id]);
    assert.equal(JSON.parse(stdout).leaderId, follower.id);
  });
});
