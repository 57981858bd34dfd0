// The page behind a proxy that serves it under a path prefix.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertNoComplaints, launchFull, say, visit } from '../lib/browser.mjs';
import { waitForText } from '../lib/people.mjs';
import { startProxy } from '../lib/prefix_proxy.mjs';
import { Shipped } from '../lib/shipped.mjs';

test('the page loads and chats under a path prefix', { timeout: 120000 }, async (t) => {
  const cluster = await Shipped.start({ size: 1 });
  const browser = await launchFull();
  t.after(async () => {
    await browser.close();
    await cluster.destroy();
  });
  const node = await cluster.leader();
  await cluster.client(node).createChannel({ channelId: 'general' });
  const proxy = await startProxy(t, node);

  const page = await visit(browser, `${proxy.url}?from=mail#general`, { name: 'Ann' });
  await say(page, 'through the proxy');
  await waitForText(page, 'through the proxy');
  assert.deepEqual(proxy.strays, []);
  assertNoComplaints(page);
});
