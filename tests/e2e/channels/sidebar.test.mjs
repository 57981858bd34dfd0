// The sidebar of an account: stars, sections, folding, the hints at its edges, and the search box.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { findings } from '../lib/axe.mjs';
import { assertNoComplaints, launch, lock, WITHOUT_WORKER } from '../lib/browser.mjs';
import { find } from '../lib/sidebar.mjs';
import { SETUP_CODE, Team, join } from '../lib/team.mjs';

const RETRY = { retry: true };
const IDS = Array.from({ length: 36 }, (_, i) => `c${String(i).padStart(2, '0')}`);

let browser;
let team;
let ann;
let bob;
let page; // ann's laptop

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  ann = await team.register(SETUP_CODE, 'ann', 'Ann Archer');
  bob = await team.register((await ann.call('CreateInvite', { roles: ['member'] }, RETRY)).code, 'bob', 'Bob Baker');
  await Promise.all(IDS.map((channelId) => ann.call('CreateChannel', { channelId }, RETRY)));
  await join([ann], ...IDS);
  page = await team.open(browser, ann, '#c00', { viewport: { width: 1366, height: 680 }, ...WITHOUT_WORKER });
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

const row = (channelId, tab = page) => tab.locator(`#channels [data-channel-id="${channelId}"]`);
const button = (name, tab = page) => tab.getByRole('button', { name, exact: true });
const shows = (name, expected, tab = page) =>
  until(
    `${expected} under ${name}`,
    async () =>
      (await tab.locator(`#channels ul[aria-label="${name}"] .channel-name`).allTextContents()).join() === expected,
  );
const isStored = (pattern) =>
  until(`a preference like ${pattern}`, async () =>
    (await ann.call('ListPreferences', {})).preferences.some(({ key, value }) => pattern.test(`${key} ${value}`)),
  );

test('a hint leads to an unread conversation out of view, and first to a mention', async () => {
  await bob.send({ channelId: 'c30', text: 'far below' });
  const [hint, list] = [await button('More unread below').boundingBox(), await page.locator('#channels').boundingBox()];
  assert.ok(hint.y >= list.y + list.height, 'it covers no row');
  await bob.send({ channelId: 'c35', text: '@ann further' });
  await button('New for you below').press('Enter');
  await row('c35').locator('a:focus').waitFor();
  await page.locator('#unread-below').waitFor({ state: 'hidden' });
  await bob.send({ channelId: 'c01', text: 'far above' });
  await button('More unread above').press('Enter');
  await row('c01').locator('a:focus').waitFor();
});

test('the keyboard stars a conversation and moves one to a new section, and Alt with an arrow follows that order', async () => {
  for (const key of ['ArrowDown', 'ArrowRight', 'Enter']) await page.keyboard.press(key);
  await button('Star').waitFor();
  assert.deepEqual(await findings(page, '#sidebar-menu'), []);
  await page.keyboard.press('Enter');
  await shows('Starred', 'c02');
  await row('c02').locator('a:focus').waitFor();
  await row('c05').click({ button: 'right' });
  await button('Move to a new section…').click();
  await page.keyboard.type('<b>Work');
  await page.keyboard.press('Enter');
  await shows('<b>Work', 'c05');
  for (const channelId of ['c02', 'c05']) assert.equal(await row(channelId).count(), 1);
  for (const channelId of ['c05', 'c02']) {
    await page.keyboard.press('Alt+ArrowUp');
    await row(channelId).locator('[aria-current]').waitFor();
  }
  assert.deepEqual(await findings(page, '.sidebar'), []);
});

test('a section is renamed, deleted and brought back', async () => {
  const choose = async (section, action) => {
    await button(section).hover();
    await button('Rename or delete this section').click();
    await button(action).click();
  };
  await choose('<b>Work', 'Rename…');
  await page.keyboard.type('Projects');
  await page.keyboard.press('Enter');
  await choose('Projects', 'Delete the section');
  await page.locator('#channel-list [data-channel-id="c05"]').waitFor();
  await page.locator('#sidebar-undo:focus').press('Enter');
  await shows('Projects', 'c05');
});

test('a folded section keeps the open and the unread conversations, and moves no row under the pointer', async () => {
  await row('c03').click();
  await button('Channels').click();
  await page.mouse.move(700, 300);
  await shows('Channels', 'c01,c03,c30,c35');
  await row('c30').click();
  await bob.send({ channelId: 'c10', text: 'meanwhile' });
  await page.locator('.holds-unread').waitFor();
  await shows('Channels', 'c01,c03,c30,c35');
  await page.mouse.move(700, 300);
  await shows('Channels', 'c01,c10,c30,c35');
});

test('a phone has the same sidebar, arranges it by touch, and has the search box in a conversation too', async (t) => {
  await isStored(/folded.*channels/);
  const phone = await team.open(browser, ann, '', {
    viewport: { width: 390, height: 664 },
    hasTouch: true,
    isMobile: true,
    ...WITHOUT_WORKER,
  });
  t.after(() => phone.context().close());
  await shows('Projects', 'c05', phone);
  assert.equal(await button('Channels', phone).getAttribute('aria-expanded'), 'false');
  await row('c02', phone).getByRole('button').tap();
  await button('Move to Projects', phone).tap();
  await shows('Projects', 'c02,c05', phone);
  await row('c05', phone).getByRole('link').tap();
  await find(phone, 'further');
  await phone.getByRole('option', { name: 'Search messages for “further”' }).waitFor();
  await phone.keyboard.press('Enter');
  await phone.locator('.hit', { hasText: 'further' }).waitFor();
  assertNoComplaints(phone);

  await page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
  await shows('Projects', 'c02,c05');
  assert.equal(await page.isVisible('#search-button'), false);
});

test('the menu of a private channel closes when the user is removed from it', async () => {
  const {
    channel: { channelId },
  } = await bob.call('CreatePrivateChannel', { name: 'Acquisition', memberIds: ['ann'] }, RETRY);
  await bob.send({ channelId, text: 'unread, so that the folded section shows it' });
  await page.mouse.move(700, 300);
  await page.locator('#channels li', { hasText: 'Acquisition' }).click({ button: 'right' });
  await page.locator('#sidebar-menu', { hasText: 'Acquisition' }).waitFor();
  await bob.call('RemoveChannelMember', { channelId, userId: 'ann' }, RETRY);
  await until('no trace of its name', async () => !(await page.content()).includes('Acquisition'));
});

test('when the login ends, the names of sections leave the page', async () => {
  await lock(page);
  assert.doesNotMatch(await page.innerHTML('.sidebar'), /Projects|c05/);
  assertNoComplaints(page);
});
