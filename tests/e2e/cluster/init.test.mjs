// A cluster from raftogramctl init: its link creates the first admin, whose page survives its node.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { InitCluster, hasIpv6 } from '../../integration/lib/init.mjs';
import { assertNoComplaints, launch, say, visit } from '../lib/browser.mjs';
import { waitForText } from '../lib/people.mjs';

test('the link creates the first admin, and the page fails over to nodes at other hosts', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'raftogram-init-'));
  const other = hasIpv6 ? '[::1]' : '127.0.0.2';
  const cluster = await InitCluster.start(join(folder, 'cluster'), { node1: 'localhost', node2: other, node3: other });
  // Chromium has no option that adds a CA. The integration test verifies the certificates.
  const browser = await launch('--ignore-certificate-errors');
  t.after(async () => {
    await browser.close();
    await cluster.stop();
    rmSync(folder, { recursive: true });
  });
  const page = await visit(browser, cluster.setupUrl);
  await page.getByLabel('Username', { exact: true }).fill('ann');
  await page.fill('form [autocomplete=new-password]', 'long enough');
  await page.getByRole('button', { name: 'Create account', exact: true }).click();
  await page.locator('#my-name', { hasText: 'ann' }).waitFor();

  const [first, second] = cluster.nodes;
  const {
    json: { token },
  } = await cluster.call(second, 'Accounts/Login', { userId: 'ann', password: 'long enough' });
  await cluster.call(second, 'Messenger/CreateChannel', { channelId: 'general' }, token);
  await page.evaluate(() => {
    location.hash = '#general';
  });
  await say(page, 'before');
  await waitForText(page, 'before');
  await first.process.stop('SIGKILL');
  await say(page, 'after');
  await waitForText(page, 'after');
  const { json } = await cluster.call(
    second,
    'Messenger/ReadHistory',
    { channelId: 'general', encoding: 'text' },
    token,
  );
  assert.deepEqual(
    json.messages.map(({ authorId, text }) => `${authorId} ${text}`),
    ['ann before', 'ann after'],
  );
  assertNoComplaints(page);
});
