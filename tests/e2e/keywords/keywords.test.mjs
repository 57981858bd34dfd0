// Keywords, /dnd and profiles on a phone. The tests build on each other.
// Long: it takes over 15 s of CPU time.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { assertNoComplaints, launch, shot, WITHOUT_WORKER } from '../lib/browser.mjs';
import { SETUP_CODE, Team } from '../lib/team.mjs';

const RETRY = { retry: true };

let browser;
let team;
let ann;
let bob;
let page; // bob's

function recordNotifications() {
  window.told = [];
  window.Notification = class {
    static permission = 'granted';

    static requestPermission = async () => 'granted';

    constructor(title, { body }) {
      window.told.push(`${title} | ${body}`);
    }
  };
}

const say = (who, channelId, text, more) => who.call('SendMessage', { channelId, text, ...more }, RETRY);
const press = (selector) => page.locator(selector).dispatchEvent('click'); // a phone has these in a hidden sidebar
const told = async (count) => {
  await page.waitForFunction((least) => window.told.length >= least, count);
  return page.evaluate(() => window.told.splice(0));
};
async function command(text) {
  await page.fill('#composer-text', text);
  await page.locator('#composer-text').evaluate((field) => field.form.requestSubmit());
}

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  const root = await team.register(SETUP_CODE, 'root');
  const { code } = await root.call('CreateInvite', { roles: ['member'], maxUses: 2 }, RETRY);
  for (const channelId of ['general', 'ops']) {
    await root.call('CreateChannel', { channelId }, RETRY);
    await root.call('SetChannelDefault', { channelId, isDefault: true }, RETRY);
  }
  ann = await team.register(code, 'ann', 'Ann Archer');
  bob = await team.register(code, 'bob', 'Bob Baker');
  await ann.call('SetProfile', {
    title: 'Site reliability <b>engineer</b>',
    pronouns: 'she/her',
    phone: '+49 30 1234',
  });
  await ann.call('SetStatus', { text: '🌴 Back on Monday' });
  await ann.call('SetNotifications', { settings: { timeZone: 'Asia/Tokyo' } });
  await say(ann, 'general', 'The **outage** is not one of the outages in C++.');
  const phone = { viewport: { width: 360, height: 740 }, colorScheme: 'dark' };
  page = await team.open(browser, bob, '#general', { ...WITHOUT_WORKER, ...phone });
  await page.addInitScript(recordNotifications);
  await page.reload();
  await page.locator('.message .text').waitFor();
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

test('keywords and details are saved in the dialog, and the keywords are highlighted', async () => {
  await press('#name-button');
  await page.fill('#profile-title', 'Cook');
  await page.getByRole('button', { name: 'Save details' }).click();
  await page.locator('#details-form').getByText('Saved.').waitFor();
  await shot(page, 'profile-details');
  assert.equal((await bob.call('WhoAmI', {})).user.title, 'Cook');

  await page.getByRole('tab', { name: 'Notifications' }).click();
  const isValid = () => page.locator('#notify-keywords').evaluate((field) => field.checkValidity());
  await page.fill('#notify-keywords', Array.from({ length: 21 }, (_, i) => `w${i}`).join());
  assert.equal(await isValid(), false);
  await page.fill('#notify-keywords', 'Outage, c++,, on  call');
  await page.locator('#notifications-form [type=submit]').click();
  await page.locator('#notifications-form').getByText('Saved.').waitFor();
  await page.locator('#notify-keywords').scrollIntoViewIfNeeded();
  await shot(page, 'keywords-form');
  assert.deepEqual((await bob.call('GetNotifications', {})).settings.keywords.words, ['Outage', 'c++', 'on call']);
  await page.keyboard.press('Escape');

  await say(bob, 'general', 'my own outage');
  await say(ann, 'general', 'Who is on call?');
  await page.locator('mark', { hasText: 'on call' }).waitFor();
  assert.deepEqual(await page.locator('mark').allTextContents(), ['outage', 'C++', 'on call']);
});

test('a keyword in another conversation notifies once, also in a thread', async () => {
  await press('#notify-button');
  await page.locator('#notify-button[aria-pressed=true]').waitFor({ state: 'attached' });
  const { sequence } = await say(ann, 'ops', 'all is well');
  await say(ann, 'ops', 'an outage');
  assert.deepEqual(await told(1), ['#ops | Ann Archer: an outage']);
  await page.locator('#alert-notice', { hasText: 'One of your keywords is in #ops' }).waitFor();
  await shot(page, 'keywords-alert');
  await say(ann, 'ops', '@bob outage');
  assert.match((await told(1)).join('\n'), /^[^\n]*@Bob Baker outage$/);
  await say(ann, 'ops', 'C++ again', { threadSequence: sequence, isThreadOnly: true });
  assert.deepEqual(await told(1), ['#ops | Ann Archer: C++ again']);
});

test('/dnd pauses notifications, and keeps the text of the status', async () => {
  const status = async () => (await bob.call('WhoAmI', {})).user.status;
  await bob.call('SetStatus', { text: 'Cooking' });
  await page.reload();
  await command('/dnd soon');
  await page.getByText('Say for how long').waitFor();
  const began = Date.now();
  await command('/dnd 1h 30m');
  await page.getByText('Notifications are paused until').waitFor();
  const { text, isQuiet, untilUnixMs } = await status();
  assert.deepEqual([text, isQuiet], ['Cooking', true]);
  assert.ok(untilUnixMs - 90 * 60000 >= began && untilUnixMs - 90 * 60000 <= Date.now());
  await command('/dnd off');
  await until('the end of the pause', async () => !(await status()).isQuiet);
  assert.equal((await status()).text, 'Cooking');
});

test("a status shows beside the name, and the card has the person's profile as text", async () => {
  const sign = page.getByRole('img', { name: 'Status: 🌴 Back on Monday' }).first();
  assert.equal(await sign.getAttribute('data-sign'), '🌴');
  await page.locator('.message .author', { hasText: 'Ann Archer' }).first().click();
  await page.locator('#person-time', { hasText: 'Local time' }).waitFor();
  const lines = await page.locator('#person-profile p').allTextContents();
  assert.deepEqual(lines, ['Site reliability <b>engineer</b>', 'she/her', '+49 30 1234']);
  assert.equal(await page.getAttribute('#person-phone a', 'href'), 'tel:+49301234');
  await shot(page, 'profile-card');
  assertNoComplaints(page);
});
