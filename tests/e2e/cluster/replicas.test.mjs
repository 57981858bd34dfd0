// The web UI on a read replica.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from '../../integration/lib/cluster.mjs';
import { launch, say, visit } from '../lib/browser.mjs';
import { waitForText } from '../lib/people.mjs';

test('the page moves from a dead replica to another, and does not count replicas toward the quorum', async (t) => {
  const [browser, cluster] = await Promise.all([launch(), Cluster.start({ size: 1 })]);
  t.after(async () => {
    await browser.close();
    await cluster.destroy();
  });
  const first = await cluster.addReadReplica();
  await cluster.addReadReplica();
  await cluster.client(cluster.nodes[0]).createChannel({ channelId: 'general' });
  await cluster.client(first).all('general'); // it knows the second replica
  const page = await visit(browser, `http://${first.http}/#general`, { name: 'Ann' });
  await say(page, 'one');
  await waitForText(page, 'one');
  await page.locator('#cluster-health', { hasText: 'All 3 servers are running. Chat stops if node1 fails.' }).waitFor();

  await cluster.kill(first.index);
  await say(page, 'two');
  await waitForText(page, 'two');
  await page.locator('#cluster-button').click();
  await page
    .locator('#cluster-summary', { hasText: '1 of 1 server responding; chat needs 1. 1 of 2 read replicas responding' })
    .waitFor();
  assert.deepEqual(await page.locator('#cluster-nodes .role').allTextContents(), [
    'leader',
    'unreachable replica',
    'replica',
  ]);
  assert.equal(await page.locator('#cluster-nodes th', { hasText: 'this page' }).textContent(), 'node3 this page');
});
