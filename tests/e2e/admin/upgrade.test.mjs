// The admin's page says that an upgrade is unfinished, and finishes it.
// Long: it restarts three nodes.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { openAdmin } from '../lib/admin.mjs';
import { findings } from '../lib/axe.mjs';
import { WITHOUT_WORKER, assertNoComplaints, launch, shot } from '../lib/browser.mjs';
import { RETRY, press, see } from '../lib/office.mjs';
import { SETUP_CODE, Team } from '../lib/team.mjs';
import { FLOOR, FORMAT } from '../../integration/lib/formats.mjs';

const PHONE = { width: 390, height: 664 };

let browser;
let team;
let root;

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(3, { maxFormat: FLOOR })]);
  root = await team.register(SETUP_CODE, 'root', 'Ruth Root');
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

const status = () => root.call('Status', {}, RETRY);

// Opens the admin's area on a follower, since a page cannot choose its node.
async function openOverview(t) {
  const leaderId = await until('a leader', async () => (await status()).leaderId);
  const url = team.cluster.urlOf(team.cluster.nodes.find(({ id }) => id !== leaderId));
  const page = await team.open(browser, root, '', { ...WITHOUT_WORKER, url, viewport: PHONE });
  t.after(() => page.context().close());
  await page.locator('#cluster-health', { hasText: 'servers are running' }).waitFor({ state: 'attached' });
  await openAdmin(page, 'Overview');
  return page;
}

async function assertNothingToFinish(t) {
  const page = await openOverview(t);
  await see(page, '#check-upgrade', 'Fine');
  await openAdmin(page, 'Servers');
  await see(page, '#servers-summary', 'servers are running');
  assert.equal(await page.isVisible('#upgrade-section'), false);
}

test('nothing is offered while cluster.max_format holds the upgrade back', assertNothingToFinish);

test('an unfinished upgrade is shown first, and is finished only after a question', async (t) => {
  await team.cluster.liftMaxFormat();
  await until('an unfinished upgrade', async () => (await status()).upgrade.isUnfinished);
  const page = await openOverview(t);
  await see(page, '#check-upgrade', 'Needs attention');
  await see(page, '#check-certificates', 'Fine');
  await page.click('#check-upgrade a');
  await see(page, '#upgrade-section', 'The upgrade is unfinished');
  assert.deepEqual(await findings(page, '#admin-page'), []);
  await shot(page, 'upgrade-unfinished');

  await press(page, 'Finalize the upgrade…');
  await see(page, '#confirm-dialog', 'no longer go back to the previous release');
  await shot(page, 'upgrade-question');
  await press(page, 'Cancel', '#confirm-dialog');
  await page.locator('#finalize-form button:not([aria-disabled])').waitFor();
  assert.equal((await status()).upgrade.usedFormat, FLOOR);

  await press(page, 'Finalize the upgrade…');
  await press(page, 'Finalize', '#confirm-dialog');
  await see(page, '#upgrade-section :focus', 'The upgrade is finished.');
  await shot(page, 'upgrade-finished');
  await until('the newest format', async () => (await status()).upgrade.usedFormat === FORMAT);
  assertNoComplaints(page);
});

test('nothing is offered afterwards', assertNothingToFinish);
