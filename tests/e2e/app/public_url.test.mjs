// The page at an http.public_url without TLS or a path, where nothing else gives the proxy away.
// Long: it starts three nodes for one setting.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertNoComplaints, launch, visit } from '../lib/browser.mjs';
import { waitForLeader } from '../lib/people.mjs';
import { Shipped } from '../lib/shipped.mjs';

test('at the public URL the page dials no other node; at a node it does', { timeout: 120000 }, async (t) => {
  const cluster = await Shipped.create();
  const [first] = cluster.nodes;
  const publicHost = first.http.replace('127.0.0.1', 'chat.example');
  cluster.extra = `http: {public_url: "http://${publicHost}"}`;
  cluster.writeConfigs();
  cluster.startAll();
  const browser = await launch('--host-resolver-rules=MAP * 127.0.0.1', '--no-proxy-server');
  t.after(async () => {
    await browser.close();
    await cluster.destroy();
  });
  await cluster.leader();

  for (const [host, expected] of [
    [publicHost, [publicHost]],
    [first.http, cluster.nodes.map(({ http }) => http)],
  ]) {
    const context = await browser.newContext();
    const dialled = new Set();
    context.on('page', (opened) => opened.on('websocket', (socket) => dialled.add(new URL(socket.url()).host)));
    const page = await visit(browser, `http://${host}/`, { name: 'Ann', context });
    await waitForLeader(page);
    await page.locator('#cluster-button').click();
    await page.locator('#cluster-nodes .role-follower').nth(1).waitFor();
    assert.deepEqual([...dialled].sort(), expected.sort());
    assertNoComplaints(page);
  }
});
