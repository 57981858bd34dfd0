// The login screen and an open page while two nodes have restarted with different clocks.
// Long: it restarts a cluster.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team } from '../../integration/lib/accounts.mjs';
import { DAY_MS, HOUR_MS, setClock } from '../../integration/lib/clock.mjs';
import { PASSWORD } from '../../integration/lib/logins.mjs';
import { enableTotp, totp } from '../../integration/lib/totp.mjs';
import { launch, say, shot, visit } from '../lib/browser.mjs';
import { waitForText } from '../lib/people.mjs';

test('a code or a session that cannot be checked is refused with the reason, and a recovery code works', async (t) => {
  const [browser, team] = await Promise.all([launch(), Team.create()]);
  t.after(() => Promise.all([browser.close(), team.destroy()]));
  const { cluster } = await team.start();
  const ann = await team.join('ann');
  const { secret, recoveryCodes } = await enableTotp((method, request) => team.call(ann, method, request));
  await Promise.all(cluster.nodes.map(({ index }) => cluster.kill(index)));
  setClock(cluster.nodes[1], HOUR_MS);
  const [slow] = [0, 1].map((index) => cluster.startNode(index));
  await slow.process.event('clock_offset');

  const page = await visit(browser, `http://${slow.http}/#a`, { viewport: { width: 390, height: 664 } });
  async function submit(control, text) {
    await page.fill(control, text);
    await page.press(control, 'Enter');
  }
  await page.getByLabel('Username', { exact: true }).fill('ann');
  await submit('#login-password', PASSWORD);
  await submit('#login-code', totp(secret, 1));
  await page.getByText('The servers’ clocks differ.').waitFor();
  assert.equal(await page.locator('#held-dialog').count(), 0);
  await shot(page, 'login-clocks');
  await page.getByRole('button', { name: 'Use a recovery code' }).click();
  await submit('#login-code', recoveryCodes[0]);
  await page.locator('#login-dialog').waitFor({ state: 'detached' });

  await page.getByLabel('Message', { exact: true }).waitFor();
  await Promise.all([0, 1].map((index) => cluster.kill(index)));
  setClock(cluster.nodes[1], 40 * DAY_MS); // a session lasts 30
  for (const index of [0, 1]) cluster.startNode(index);
  const banner = page.locator('#banner-text');
  await banner.getByText('The servers’ clocks differ.').waitFor();
  await say(page, 'meanwhile');
  await banner.getByText(/clocks differ.*sent later\. 1 message waits/).waitFor();
  await shot(page, 'banner-clocks');
  await Promise.all([0, 1].map((index) => cluster.kill(index)));
  await banner.getByText('The connection is lost.').waitFor();
  cluster.startNode(0);
  await banner.getByText('Too few servers are running.').waitFor();
  for (const index of [1, 2]) cluster.startNode(index);
  await waitForText(page, 'meanwhile');
});
