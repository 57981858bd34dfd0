// What operators and clients are told of read replicas.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { WsClient } from '../lib/websocket.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.start({ size: 1 });
  await cluster.addReadReplica();
  await cluster.addReadReplica();
});
after(() => cluster?.destroy());

const status = async (node, ...flags) => (await ctl(['-addr', node.grpc, 'status', ...flags])).stdout;
const roles = (table) => [...table.matchAll(/^node\d +(\w+)/gm)].map(([, role]) => role);
const notices = (client, method) =>
  client.notifications.filter((item) => item.method === method).map(({ params }) => params);

test('the metrics tell a replica from a voter', async () => {
  const flags = await Promise.all(
    cluster.nodes.map(
      async ({ http }) => /^raftogram_replica (\d)$/m.exec(await (await fetch(`http://${http}/metrics`)).text())[1],
    ),
  );
  assert.deepEqual(flags, ['0', '1', '1']);
});

test('presence and signals pass from one replica to another', async (t) => {
  const [ann, bob] = await Promise.all(cluster.nodes.slice(1).map(({ http }) => WsClient.open(http)));
  t.after(() => [ann, bob].forEach(({ socket }) => socket.terminate()));
  await ann.call('CreateChannel', { channelId: 'hall' });
  await ann.call('Subscribe', { channelId: 'hall', presence: true, userId: 'ann' });
  await bob.call('Subscribe', { channelId: 'hall', presence: true, userId: 'bob' });
  await until('bob to be seen', () => notices(ann, 'presence').some(({ joined }) => joined.includes('bob')));
  await bob.call('SendSignal', { channelId: 'hall', userId: 'bob', kind: 'typing' });
  await until('the signal', () => notices(ann, 'signal').some(({ userId }) => userId === 'bob'));
});

test('status names replicas, and has a quorum without them', async () => {
  const [voter, first, second] = cluster.nodes;
  assert.deepEqual(roles(await status(first)), ['leader', 'replica', 'replica']);
  assert.deepEqual(roles(await status(voter, '-forward')), ['leader', 'replica', 'replica']);
  for (const { index } of [first, second]) await cluster.kill(index);
  const table = await status(voter);
  assert.deepEqual(roles(table), ['leader', 'unreachable', 'unreachable']);
  assert.match(table, /has a quorum.*\nunreachable read replicas.*: node2, node3\n/);
  assert.deepEqual(
    JSON.parse(await status(voter, '-o', 'json')).nodes.map(({ isReplica }) => isReplica),
    [false, true, true],
  );
});

test('with the most replicas, status lists all, and the web UI may connect to each', async () => {
  const [voter] = cluster.nodes;
  const ports = await freePorts(14 * 3);
  const members = Array.from(
    { length: 14 },
    (_, i) => `edge${i}=${ports.slice(3 * i, 3 * i + 3).map((port) => `127.0.0.1:${port}`)}`,
  );
  while (members.length > 0)
    await ctl(['-addr', voter.grpc, '-timeout', '60s', 'member', 'add', '-replica', ...members.splice(0, 7)]);
  assert.equal(JSON.parse(await status(voter, '-o', 'json')).nodes.length, 17);
  const page = await fetch(`http://${voter.http}/`);
  assert.ok(page.headers.get('content-security-policy').includes(`ws://127.0.0.1:${ports.at(-1)}`));
});
