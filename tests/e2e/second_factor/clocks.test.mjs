// The login screen while two nodes have restarted with different clocks.
// Long: it restarts a cluster.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { explain } from '../../../web/lib/errors.js';
import { Team } from '../../integration/lib/accounts.mjs';
import { HOUR_MS, setClock } from '../../integration/lib/clock.mjs';
import { PASSWORD } from '../../integration/lib/logins.mjs';
import { enableTotp, totp } from '../../integration/lib/totp.mjs';
import { launch, shot, visit } from '../lib/browser.mjs';

test('a code or an invite that cannot be checked is refused with the reason, and a recovery code works', async (t) => {
  const [browser, team] = await Promise.all([launch(), Team.create()]);
  t.after(() => Promise.all([browser.close(), team.destroy()]));
  const { cluster } = await team.start();
  const ann = await team.join('ann');
  const { secret, recoveryCodes } = await enableTotp((method, request) => team.call(ann, method, request));
  const code = await team.invite({ roles: ['member'], ttlMs: HOUR_MS / 2 });
  await Promise.all(cluster.nodes.map(({ index }) => cluster.kill(index)));
  setClock(cluster.nodes[1], HOUR_MS);
  const [slow] = [0, 1].map((index) => cluster.startNode(index));
  await slow.process.event('clock_offset');

  const page = await visit(browser, `http://${slow.http}/`, { viewport: { width: 390, height: 664 } });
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

  const refusal = await team.connect(slow, {}, 'Register', { code, userId: 'bob', password: PASSWORD }).catch((error) => error);
  assert.match(explain({ reason: refusal.outcome.split(' ')[1], message: refusal.message }), /clocks differ/);
});
