// Long: checks with axe.
// What surrounds a call: ringing, its card, and the marks. The calls are made through the API, and have no media.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { findings } from '../lib/axe.mjs';
import { shot } from '../lib/browser.mjs';
import { RETRY, office, see } from '../lib/office.mjs';
import { toggleNotices } from '../lib/sidebar.mjs';

const scene = office();
const PHONE = { viewport: { width: 360, height: 700 } };

const gone = (page, selector) => page.locator(selector).waitFor({ state: 'detached' });
const openDirect = async (caller, ...userIds) =>
  (await caller.call('OpenDirect', { userIds }, RETRY)).channel.channelId;

async function join(client, channelId) {
  const { participantId } = await client.call('JoinCall', { channelId });
  return () => client.call('LeaveCall', { channelId, participantId }, RETRY);
}

// The locks of a browser's tabs say which of them sounds, and which would take over.
const soundsOf = (page) =>
  page.evaluate(async () => {
    const { held, pending } = await navigator.locks.query();
    return [held, pending].map((locks) => locks.filter(({ name }) => name.endsWith('.ringing')).length).join();
  });

test('a call rings everywhere and sounds in one tab, takes no key, and stops everywhere when it is declined', async () => {
  const channelId = await openDirect(scene.ann, 'bob');
  const desk = await scene.open(scene.bob, '#general');
  const phone = await scene.open(scene.bob, '#general', PHONE);
  await desk.click('#composer-text');
  const hangUp = await join(scene.ann, channelId);
  await Promise.all([desk, phone].map((page) => see(page, '.ring [role=alert]', 'ann is calling you')));
  await desk.keyboard.type('a ');
  await desk.keyboard.press('Enter');
  await see(desk, '.message', 'a');
  await see(desk, '.ring');

  const tab = await desk.context().newPage();
  await tab.goto(desk.url());
  await tab.click('.ring-text');
  await until('one sound', async () => (await soundsOf(desk)) === '1,1');
  assert.deepEqual(await findings(phone), []);
  await shot(phone, 'ring-phone');
  await shot(desk, 'ring-desk');

  await desk.keyboard.press('Control+Shift+H');
  await desk.keyboard.press('Tab');
  await desk.keyboard.press('Enter');
  await Promise.all([desk, tab, phone].map((page) => gone(page, '.ring')));
  assert.equal(await desk.evaluate(() => document.activeElement.id), 'composer-text');
  await until('silence', async () => (await soundsOf(desk)) === '0,0');
  await hangUp();
});

test('the ring stops when another device answers, and a call that is given up is shown as missed', async () => {
  const channelId = await openDirect(scene.root, 'bob');
  const page = await scene.open(scene.bob, `#${channelId}`, { ...PHONE, colorScheme: 'dark' });
  const leaves = [await join(scene.root, channelId)];
  await see(page, '.ring');
  leaves.push(await join(scene.bob, channelId));
  await gone(page, '.ring');
  for (const leave of leaves) await leave();
  await see(page, 'call-card', 'Call ended after');

  const hangUp = await join(scene.root, channelId);
  await see(page, '.ring');
  await see(page, 'call-card', 'Ringing…');
  await shot(page, 'ring-dark');
  await hangUp();
  await gone(page, '.ring');
  await see(page, 'call-card', 'Missed call');
});

test('a tab in the background notifies of the ring once, and replaces that when the call is missed', async () => {
  const page = await scene.open(scene.root, '#general');
  await page.evaluate(() => {
    window.told = [];
    window.Notification = class {
      static permission = 'granted';

      static requestPermission = async () => 'granted';

      constructor(title) {
        window.told.push(title);
      }

      close = () => window.told.push('closed');
    };
  });
  await toggleNotices(page);
  await page.evaluate(() => Object.assign(document, { hasFocus: () => false }) && null);
  const hangUp = await join(scene.bob, await openDirect(scene.bob, 'root'));
  await page.waitForFunction(() => window.told.length > 0);
  await hangUp();
  await page.waitForFunction(() => window.told.length > 2);
  assert.deepEqual(await page.evaluate(() => window.told), ['bob is calling you', 'closed', 'Missed call from bob']);
});

test('with do not disturb it rings without a sound, and ends in time without a connection', async () => {
  await scene.ann.call('SetStatus', { isQuiet: true }, RETRY);
  const page = await scene.open(scene.ann, '#general');
  await page.clock.install();
  await page.click('#composer-text');
  const hangUp = await join(scene.root, await openDirect(scene.root, 'ann'));
  await see(page, '.ring');
  await page.fill('#composer-text', 'later than the questions about the status');
  await page.click('#send-button');
  await see(page, '#messages [data-sequence]', 'later than');
  assert.equal(await soundsOf(page), '0,0');
  await page.context().setOffline(true);
  await page.clock.fastForward(45000);
  await gone(page, '.ring');
  await hangUp();
});

test('a call in a channel has a card and marks, and does not ring; an imitation stays text', async () => {
  await scene.channel('standup');
  await scene.ann.call('SendMessage', { channelId: 'standup', text: 'not a call', clientMessageId: 'call:1' }, RETRY);
  const page = await scene.open(scene.bob, '#standup');
  const mark = '[data-channel-id=standup] [aria-label="Call in progress"]';
  await see(page, '#call-button[aria-label="Start call"]');
  const leaves = [await join(scene.ann, 'standup')];
  await see(page, 'call-card', 'ann');
  leaves.push(await join(scene.root, 'standup'));
  await see(page, 'call-card', 'root');
  await see(page, 'call-card button:visible', 'Join call');
  await see(page, '#call-button[aria-label="Join call"]');
  await see(page, mark);
  assert.deepEqual(await page.locator('#messages .text:visible').allTextContents(), ['not a call']);
  assert.equal(await page.locator('.ring').count(), 0);
  assert.deepEqual(await findings(page), []);
  await shot(page, 'call-card');

  for (const leave of leaves) await leave();
  await gone(page, mark);
  await page.reload();
  await see(page, 'call-card', /Call ended after \d+ s.*ann.*root/);
  assert.equal(await page.getByRole('button', { name: 'Join call' }).count(), 0);
});
