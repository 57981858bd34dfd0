// The shipped HAProxy recipe for the relays, in front of nodes that are configured as its opening comment says.
// Long: it needs HAProxy.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, Process, ROOT, freePorts, until } from '../lib/cluster.mjs';
import { needs, runs } from '../lib/needs.mjs';
import { TurnClient } from '../lib/turn.mjs';

test('each port of the proxy leads to one relay', needs(runs('haproxy', '-v'), 'haproxy is missing'), async (t) => {
  const cluster = await Cluster.create();
  t.after(() => cluster.destroy());
  const [inner, outer] = [await freePorts(3), await freePorts(3)];
  let recipe = readFileSync(join(ROOT, 'conf/proxy/haproxy-relay.cfg'), 'utf8');
  for (const [i, node] of cluster.nodes.entries()) {
    const [bound, advertised] = [inner, outer].map((ports) => `127.0.0.1:${ports[i]}`);
    node.env = { RAFTOGRAM_CALLS__RELAY_BIND_ADDR: bound, RAFTOGRAM_CALLS__RELAY_ADVERTISE_ADDR: advertised };
    recipe = recipe.replace(`bind :${3478 + i}`, `bind ${advertised}`).replace(`10.0.0.${i + 1}:3478`, bound);
  }
  assert.doesNotMatch(recipe, /bind :|10\.0\.0\./);
  writeFileSync(join(cluster.dir, 'relay.cfg'), recipe);
  const proxy = new Process('haproxy', ['-db', '-n', '64', '-f', join(cluster.dir, 'relay.cfg')], {
    program: 'haproxy',
  });
  t.after(() => proxy.stop());
  cluster.startAll();
  const client = cluster.client(await cluster.leader());
  const calls = client.stubs.find((/** @type {object} */ stub) => 'JoinCall' in stub);
  await client.createChannel({ channelId: 'general' });
  await until('three relays', async () => (await client.call(calls, 'TestCalls', {})).relays?.length === 3);
  const ann = await client.call(calls, 'JoinCall', { channelId: 'general', userId: 'ann' });
  const bob = await client.call(calls, 'JoinCall', { channelId: 'general', userId: 'bob' });

  for (const [i, port] of outer.entries()) {
    const [from, to] = await Promise.all(
      [ann, bob].map(async ({ relays }) => {
        const relay = relays.find((/** @type {{nodeId: string}} */ { nodeId }) => nodeId === `node${i + 1}`);
        assert.ok(relay.urls.includes(`turn:127.0.0.1:${port}?transport=tcp`), relay.urls);
        const turn = await TurnClient.open('tcp', { host: '127.0.0.1', port }, relay);
        t.after(() => turn.close());
        assert.equal(await turn.allocate(), 0);
        return turn;
      }),
    );
    assert.deepEqual([await from.permit(to.relayed), await to.permit(from.relayed)], [0, 0]);
    from.send(to.relayed, 'hello');
    assert.equal(String((await to.next()).data), 'hello');
  }
});
