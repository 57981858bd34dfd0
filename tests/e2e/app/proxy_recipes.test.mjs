// The web UI and EventSource behind the shipped nginx and HAProxy configurations.
// Long: it needs nginx and HAProxy.
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { RECIPES, startBehind } from '../../integration/lib/recipes.mjs';
import { assertNoComplaints, launchFull, say, visit } from '../lib/browser.mjs';
import { waitForText } from '../lib/people.mjs';

let browser;
before(async () => {
  browser = await launchFull(
    '--host-resolver-rules=MAP * 127.0.0.1',
    '--no-proxy-server',
    '--ignore-certificate-errors',
  );
});
after(() => browser?.close());

for (const recipe of RECIPES) {
  test(
    `conf/proxy/${recipe.file}: the page survives its node, and uses only the public URL`,
    { ...recipe.options, timeout: 120000 },
    async (t) => {
      const { cluster, url, stop } = await startBehind(recipe, mkdtempSync(join(tmpdir(), 'raftogram-')));
      const context = await browser.newContext();
      t.after(async () => {
        await context.close();
        await stop();
      });
      const leader = await cluster.leader();
      await cluster.client(leader).createChannel({ channelId: 'general' });
      const sockets = new Set();
      context.on('page', (opened) => opened.on('websocket', (socket) => sockets.add(socket.url())));

      // Without the final slash, as people type it.
      const page = await visit(browser, `${url.href.slice(0, -1)}#general`, { name: 'Ann', context });
      assert.equal(page.url(), `${url.href}#general`);
      const policy = await page.evaluate(async () => (await fetch('./')).headers.get('content-security-policy'));
      assert.deepEqual(
        cluster.nodes.filter((node) => policy.includes(node.http)),
        [],
      );
      await page.evaluate(() => {
        window.received = [];
        new EventSource('v1/events?channel=general&encoding=text').onmessage = ({ data }) =>
          window.received.push(JSON.parse(data).text);
      });
      await say(page, 'one');
      await waitForText(page, 'one');
      await page.waitForFunction(() => window.received.length > 0);

      await page.locator('#cluster-button').click();
      await page.locator('#cluster-summary', { hasText: `${leader.id} leads` }).waitFor();
      assert.deepEqual((await page.locator('#cluster-nodes .role').allTextContents()).sort(), [
        'follower',
        'follower',
        'leader',
      ]);
      const [ownId] = (await page.locator('#cluster-nodes th', { hasText: 'this page' }).textContent()).split(' ');
      await cluster.kill(cluster.nodes.findIndex(({ id }) => id === ownId));
      await page.getByRole('row', { name: `${ownId} unreachable` }).waitFor();
      await page.keyboard.press('Escape');

      await say(page, 'two');
      await waitForText(page, 'two');
      await page.waitForFunction(() => window.received.length > 1);
      assert.deepEqual(await page.evaluate(() => window.received), ['one', 'two']);
      assert.deepEqual([...sockets], [`wss://${url.host}${url.pathname}ws`]);
      // The event stream breaks if it was on the dead node.
      page.complaints = page.complaints.filter((text) => !text.includes('ERR_HTTP2_PROTOCOL_ERROR'));
      assertNoComplaints(page);
    },
  );
}
