// The one frame of the lists, search results, details and threads, on a laptop and on a phone.
// Long: it takes over 15 s of CPU time.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { findings } from '../lib/axe.mjs';
import { assertNoComplaints, launch, WITHOUT_WORKER } from '../lib/browser.mjs';
import { LAPTOP, PHONE } from '../lib/demo.mjs';
import { openDetails } from '../lib/details.mjs';
import { searchMessages } from '../lib/sidebar.mjs';
import { SETUP_CODE, Team, join } from '../lib/team.mjs';

const RETRY = { retry: true };

let browser;
let team;
let ann;
let page;

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  ann = await team.register(SETUP_CODE, 'ann');
  await ann.call('CreateChannel', { channelId: 'general' }, RETRY);
  await join([ann], 'general');
  const { sequence } = await ann.send({ channelId: 'general', text: 'the plan' });
  await ann.call('SetPinned', { channelId: 'general', sequence, isPinned: true }, RETRY);
  await ann.send({ channelId: 'general', text: 'a walrus', targetSequence: sequence, inThread: true });
  page = await team.open(browser, ann, '#general', { ...WITHOUT_WORKER, viewport: LAPTOP });
  await page.locator('.thread-link').waitFor();
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

const panels = (tab = page) => tab.locator('.side-panel:visible');
const titled = (hasText, tab = page) => panels(tab).locator('h2', { hasText }).waitFor();

const OPENERS = {
  Inbox: () => page.click('#inbox-button'),
  plan: () => searchMessages(page, 'plan'),
  Threads: () => page.click('#threads-button'),
  'Details of': () => openDetails(page),
  'Thread #general': () => page.click('.thread-link'),
  Saved: () => page.click('#saved-button'),
};

test('each panel takes the place of the last, with its header and its button at the same spot', async () => {
  const layouts = new Set();
  for (const [title, open] of Object.entries(OPENERS)) {
    await open();
    await titled(title);
    assert.equal(await panels().count(), 1, title);
    const parts = [panels(), panels().locator('.panel-head'), panels().getByRole('button', { name: /^Close the/ })];
    layouts.add(JSON.stringify(await Promise.all(parts.map((part) => part.boundingBox()))));
  }
  assert.equal(layouts.size, 1, [...layouts].join('\n'));
  await page.click('#list-close');
  await page.locator('#saved-button:focus').waitFor();
});

test('Escape closes each, also from the message box', async () => {
  for (const [title, open] of Object.entries(OPENERS)) {
    await open();
    await titled(title);
    await page.press('#composer-text', 'Escape');
    assert.equal(await panels().count(), 0, title);
  }
});

test('a hit opens its thread beside the results, and shows only the time if it is of today', async () => {
  const {
    hits: [{ message }],
  } = await ann.call('SearchMessages', { query: 'plan' }, RETRY);
  await page.clock.setFixedTime(Number(message.timestampUnixMs));
  await searchMessages(page, 'plan');
  assert.match(await page.textContent('.hit time'), /^\d+:\d\d\s[AP]M$/);
  await page.clock.setFixedTime(Number(message.timestampUnixMs) + 2 * 86400000);
  await searchMessages(page, 'walrus');
  assert.match(await page.textContent('.hit:has-text("walrus") time'), /^\w{3} \d+(, \d{4})?$/);
  await page.click('.hit');
  await titled('Thread');
  assert.equal(await panels().count(), 2);
  assert.deepEqual(await findings(page), []);
  assertNoComplaints(page);
});

test('on a phone a panel fills the screen, steps aside for its message, and returns with Back', async () => {
  const phone = await team.open(browser, ann, '#general', {
    ...WITHOUT_WORKER,
    viewport: PHONE,
    hasTouch: true,
    isMobile: true,
  });
  const ring = () => phone.evaluate(() => getComputedStyle(document.activeElement).outlineStyle);
  for (const open of [() => searchMessages(phone, 'plan'), () => openDetails(phone, 'Pins')]) {
    await open();
    await panels(phone).locator('.hit').waitFor();
    assert.deepEqual(await panels(phone).boundingBox(), { x: 0, y: 0, ...PHONE });
    await panels(phone).locator('.hit').press('Enter');
    await phone.locator('#messages .message:focus').waitFor();
    assert.equal(await panels(phone).count(), 0);
    assert.equal(await ring(), 'none', 'an on-screen keyboard has Enter too');
    await phone.goBack();
    await phone.locator('.hit:focus').waitFor();
    await phone.getByRole('button', { name: /^Close the/ }).tap();
  }
  await phone.keyboard.press('Shift+Tab');
  assert.equal(await ring(), 'solid');
  assertNoComplaints(phone);
});

test("on a phone the system's Back closes a panel, but not one that has stepped aside", async () => {
  const phone = await team.open(browser, ann, '#general', {
    ...WITHOUT_WORKER,
    viewport: PHONE,
    hasTouch: true,
    isMobile: true,
  });
  await phone.locator('.thread-link').waitFor();
  // A desktop browser takes Escape for that gesture. The page must not see the key.
  await phone.evaluate(() => window.addEventListener('keydown', (event) => event.stopPropagation(), { capture: true }));
  const back = () => phone.keyboard.press('Escape');
  await openDetails(phone, 'Pins');
  await panels(phone).locator('.hit').tap();
  await phone.locator('#messages .is-marked').waitFor();
  await back();
  await phone.goBack();
  await phone.locator('.hit:focus').waitFor();
  await back();
  await phone.locator('#details-dialog').waitFor({ state: 'detached' });
  assert.equal(new URL(phone.url()).hash, '#general');
  assertNoComplaints(phone);
});
