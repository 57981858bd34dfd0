// A node behind a reverse proxy or load balancer. The tests send what a proxy would send.
import assert from 'node:assert/strict';
import { hostname } from 'node:os';
import { after, before, describe, test } from 'node:test';
import { Cluster } from './lib/cluster.mjs';
import { exchange } from './lib/http.mjs';
import { WsClient } from './lib/websocket.mjs';

describe('host names', () => {
  let cluster;
  let node;
  const statusOf = async (path, host, method) => (await exchange(node, path, { method, headers: { host } })).status;

  before(async () => {
    cluster = await Cluster.start({ size: 1 });
    [node] = cluster.nodes;
  });
  after(() => cluster?.destroy());

  test('/livez and /readyz respond under any Host, and nothing else does', async () => {
    for (const path of ['/livez', '/readyz', '/readyz?verbose']) assert.equal(await statusOf(path, 'balancer.example:81'), 200, path);
    for (const path of ['/health', '/livez/', '/livez/../status']) assert.equal(await statusOf(path, 'balancer.example:81'), 421, path);
    const upgrade = new WsClient(node.http, { path: '/livez', headers: { host: 'balancer.example' } });
    await assert.rejects(upgrade.opened, ({ status }) => status >= 400);
  });

  test("the machine's host name is served, also to its own page", async () => {
    const host = `${hostname().toUpperCase()}:8080`;
    assert.equal(await statusOf('/status', host), 200);
    await (await WsClient.open(node.http, { origin: `http://${host}`, headers: { host } })).close();
    assert.equal(await statusOf('/status', `${hostname()}.example`), 421);
  });

  test('a 421 is logged once, and its repeats are counted', async () => {
    for (let i = 0; i < 20; i += 1) assert.equal(await statusOf('/status', 'first.example', 'POST'), 421);
    assert.equal(await statusOf('/status', 'second.example:81'), 421);
    const line = await node.process.event('host_refused', { host: 'second.example' });
    assert.deepEqual([line.client, line.suppressed], ['127.0.0.1', 19]);
    assert.equal(node.process.events('host_refused', { host: 'first.example' }).length, 1);
  });
});
