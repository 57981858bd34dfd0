// Catching up on a laptop and a phone of one account. The tests build on each other.
// Long: two devices go through each way of marking, also without a connection.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { tintOf } from '../../../web/lib/format.js';
import { until } from '../../integration/lib/cluster.mjs';
import { findings } from '../lib/axe.mjs';
import { assertNoComplaints, launch, WITHOUT_WORKER } from '../lib/browser.mjs';
import { LAPTOP, PHONE } from '../lib/demo.mjs';
import { RETRY, press, see } from '../lib/office.mjs';
import { readAll } from '../lib/sidebar.mjs';
import { SETUP_CODE, Team, join } from '../lib/team.mjs';

const IDS = Array.from({ length: 29 }, (_, i) => `c${String(i + 1).padStart(2, '0')}`);

let browser;
let team;
let ann;
let bob;
let laptop;
let phone;

const fill = (channelId, count, rest = {}) =>
  bob.call(
    'SendMessages',
    { messages: Array.from({ length: count }, (_, i) => ({ channelId, text: `filler ${i}`, ...rest })) },
    RETRY,
  );
const unreadIn = async (id) =>
  Number((await ann.call('ListUnread', {})).rows.find(({ channelId }) => channelId === id).unread);
const go = (page, address) =>
  page.evaluate((hash) => {
    window.location.hash = hash;
  }, address);
const group = (name) => laptop.getByRole('group', { name, exact: true });

// Runs in the page: the counts of Inbox and Threads, then the unread rows, with direct messages and mentions first.
function readBadges() {
  const rows = [...document.querySelectorAll('#channels .has-unread')].map((row) => {
    const mentions = parseInt(row.querySelector('.mentions').ariaLabel, 10);
    const [name, count] = ['.channel-name', '.unread'].map((part) => row.querySelector(part).textContent);
    const rank = row.matches('.is-direct') ? 0 : mentions ? 1 : 2;
    return { rank, text: mentions ? `${name} @${mentions} ${count}` : `${name} ${count}` };
  });
  rows.sort((a, b) => a.rank - b.rank || a.text.localeCompare(b.text));
  const counts = ['inbox-count', 'threads-count'].map((id) => document.getElementById(id).textContent);
  return [...counts, ...rows.map(({ text }) => text)].join(' ');
}

async function shows(expected, pages = [laptop, phone]) {
  for (const page of pages) {
    const read = () => page.evaluate(readBadges);
    await until(expected, async () => (await read()) === expected).catch(async () =>
      assert.equal(await read(), expected),
    );
  }
}

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  ann = await team.register(SETUP_CODE, 'ann');
  bob = await team.register((await ann.call('CreateInvite', { roles: ['member'] }, RETRY)).code, 'bob');
  await Promise.all(IDS.map((channelId) => ann.call('CreateChannel', { channelId }, RETRY)));
  await join([ann], ...IDS);
  await fill('c29', 120);
  await bob.send({ channelId: 'c29', text: '@ann the needle' });
  await fill('c27', 12);
  await ann.send({ channelId: 'c05', text: 'a question' });
  await fill('c05', 2, { targetSequence: 1, inThread: true });
  await bob.send({
    channelId: (await bob.call('OpenDirect', { userIds: ['ann'] }, RETRY)).channel.channelId,
    text: 'psst',
  });
  laptop = await team.open(browser, ann, '#c25', { viewport: LAPTOP, ...WITHOUT_WORKER });
  phone = await team.open(browser, ann, '', { viewport: PHONE, hasTouch: true, isMobile: true, ...WITHOUT_WORKER });
});
after(async () => {
  await browser?.close();
  await team?.stop();
  if (phone) [laptop, phone].forEach(assertNoComplaints);
});

const AT_FIRST = '4 1 bob 1 c29 @1 99+ c27 12';

test('what is unread stays in its place with one number, and a hint leads to it', async () => {
  await shows(AT_FIRST);
  assert.deepEqual(await phone.locator('#channel-list .channel-name').allTextContents(), IDS);
  assert.equal(await phone.textContent('#channel-list [href="#c29"]'), '#c29@99+');
  await see(phone, '#unread-below', 'New for you');
  assert.deepEqual(await findings(phone), []);
});

test('"Mark all as read" asks first, and its undo brings back mentions and threads on both devices', async () => {
  await press(laptop, 'Mark all as read');
  await see(laptop, '#confirm-text', '134 unread messages. It affects 3 conversations. 4 messages in your inbox');
  await press(laptop, 'Cancel');
  await readAll(laptop);
  await shows('0 0');
  await press(laptop, 'Undo');
  await shows(AT_FIRST);
  await phone.reload();
  await shows(AT_FIRST);
});

test('what an undo has brought back is read as before', async () => {
  await laptop.click('#inbox-button');
  await laptop.getByLabel('Only unread').check();
  await laptop.locator('#list-items li', { hasText: '2 new replies' }).locator('a').click();
  await shows('2 0 bob 1 c29 @1 99+ c27 12');
  await laptop
    .locator('#list-items li', { hasText: /psst.*1 new direct message/ })
    .locator('a')
    .click();
  await shows('1 0 c29 @1 99+ c27 12', [phone]);
  await laptop.locator('#list-items a', { hasText: 'needle' }).click();
  await shows('0 0 c27 12 c29 99+');
  await go(laptop, 'c25');
});

test('a mention that is opened from the inbox is no longer new, and what precedes it still is', async () => {
  await fill('c28', 60);
  const { sequence } = await bob.send({ channelId: 'c28', text: '@ann another' });
  await shows('1 0 c28 @1 61 c27 12 c29 99+');
  await laptop.locator('#list-items a', { hasText: 'another' }).click();
  await see(laptop, '#unread-bar');
  await go(laptop, 'c25');
  await shows('0 0 c27 12 c28 61 c29 99+');
  assert.equal(await unreadIn('c28'), 61);
  await bob.send({ channelId: 'c28', kind: 'DELETE', targetSequence: sequence });
  await bob.send({ channelId: 'c28', text: '@ann not hidden by the deleted one' });
  await shows('1 0 c28 @1 61 c27 12 c29 99+');
});

test('the view marks only what it shows, and follows edits and the loss of access', async () => {
  const {
    channel: { channelId },
  } = await bob.call('CreatePrivateChannel', { name: 'Merger', memberIds: ['ann'] }, RETRY);
  await bob.send({ channelId, text: 'secret' });
  await bob.send({ channelId: 'c05', text: 'late reply', targetSequence: 1, inThread: true });
  await shows('2 1 c28 @1 61 c27 12 c29 99+ Merger 1');
  await laptop.click('#unread-button');
  await see(laptop, '.unread-group', 'secret');
  await see(laptop, '.unread-group', /a question.*late reply/);
  assert.deepEqual(await findings(laptop, '#unread-panel'), []);
  await bob.send({ channelId: 'c28', kind: 'EDIT', targetSequence: 1, text: 'reworded' });
  await see(laptop, '.unread-group', 'reworded');
  await bob.call('RemoveChannelMember', { channelId, userId: 'ann' }, RETRY);
  await group('Merger').waitFor({ state: 'detached' });
  for (const name of ['#c28', '#c27', 'Thread in #c05'])
    await group(name)
      .getByRole('button', { name: /as read/ })
      .click();
  await shows('1 0 c28 @1 51 c27 2 c29 99+');
  await group('#c28').getByRole('button', { name: 'Mark as unread' }).click();
  for (const name of ['Show more', 'Mark as read']) await group('#c27').getByRole('button', { name }).click();
  await shows('1 0 c28 @1 61 c29 99+');
});

test('what arrives during the question stays unread', async () => {
  await press(laptop, 'Mark all as read', '#unread-panel');
  await see(laptop, '#confirm-dialog');
  await fill('c28', 1, { text: '@ann meanwhile' });
  await shows('2 0 c28 @2 62 c29 99+');
  await press(laptop, 'Mark as read', '#confirm-dialog');
  await shows('1 0 c28 @1 1');
  await until(
    'no overrides',
    async () =>
      !(await ann.call('ListPreferences', {})).preferences.some(
        ({ key, value }) => key.startsWith('web.unread/') && value.includes('{'),
      ),
  );
});

test('a new message moves no row, and the key skips no unread conversation', async () => {
  const placeOf = (page) => page.locator('#channels [href="#c03"]').boundingBox();
  const places = await Promise.all([laptop, phone].map(placeOf));
  for (const channelId of ['c01', 'c02']) await fill(channelId, 1);
  await shows('1 0 c28 @1 1 c01 1 c02 1');
  assert.deepEqual(await Promise.all([laptop, phone].map(placeOf)), places);
  for (const rows of [' c01 1 c02 1', ' c02 1', '']) {
    await laptop.keyboard.press('Alt+Shift+ArrowDown');
    await shows(`0 0${rows}`, [laptop]);
  }
});

test('"Mark as unread" reaches the other device, even if that shows the message', async () => {
  await go(phone, 'c02');
  await see(phone, '#messages', 'filler');
  await laptop.locator('#messages .message').press('u');
  await see(phone, '#unread-bar', '1 unread message');
  await go(phone, '');
  await go(laptop, 'c25');
  await shows('0 0 c02 1');
  await go(phone, 'c02');
  await shows('0 0', [laptop]);
  await go(phone, '');
});

test('an undo without a connection loses nothing', async () => {
  await fill('c05', 1, { targetSequence: 1, inThread: true });
  await fill('c06', 1, { text: '@ann look' });
  let [link, isCut, announcements] = [null, false, 0];
  await laptop.routeWebSocket(/\/ws$/, (socket) => {
    if (isCut) return socket.close();
    const server = (link = socket).connectToServer();
    // The phone misses the first announcement, as it does if its watch merges that with the mark before it.
    return socket.onMessage(
      (frame) => (/"MarkRead".*"sequence":0\b/.test(frame) && (announcements += 1) === 1) || server.send(frame),
    );
  });
  await laptop.reload();
  await see(laptop, '#cluster-sign', 'Connected');
  await shows('2 1 c06 @1 1');
  isCut = true;
  await link.close();
  await see(laptop, '#banner');
  await laptop.click('#unread-button');
  await see(laptop, '#unread-kept a', '#c06');
  await laptop.click('#unread-close');
  await readAll(laptop);
  await laptop.locator('#inbox-count').waitFor({ state: 'hidden' });
  await press(laptop, 'Undo');
  await shows('2 1 c06 @1 1');
  isCut = false;
  await laptop.dispatchEvent('#banner-button', 'click');
  await laptop.waitForFunction(() => !localStorage['raftogram.@ann/actions']);
  await until('the mark', async () => (await unreadIn('c06')) === 0);
  await until('the second announcement', () => announcements >= 2);
  await shows('2 1 c06 @1 1');
});

test('an old message has a date on the screen, also within a long run of one author', async () => {
  await fill('c29', 40, { targetSequence: 1, inThread: true });
  await phone.clock.setFixedTime(Date.now() + 3 * 86400000);
  await go(phone, 'c02');
  await see(phone, '#messages time', /^\w{3} \d+, /);
  for (const [address, frame] of [
    ['c29/60', '.timeline-frame'],
    ['c29/1/thread/160', '#thread-panel'],
  ]) {
    await go(phone, address);
    await phone.locator(`${frame} .top-day[data-day*=" "]`).waitFor({ state: 'attached' });
  }
});

test('the newest line stays in view when an earlier row grows', async () => {
  await fill('c09', 40);
  await ann.call('MarkRead', { channelId: 'c09', sequence: 40 });
  await go(laptop, 'c09');
  await see(laptop, '#messages', 'filler 39');
  const isAtEnd = () =>
    document.querySelector('#messages > :last-child').getBoundingClientRect().bottom <=
    document.getElementById('timeline').getBoundingClientRect().bottom;
  for (const height of [60, 120, 180]) {
    await laptop
      .locator('#messages .text')
      .nth(-2)
      .evaluate((text, px) => {
        text.style.height = `${px}px`;
      }, height);
    await laptop.waitForFunction(isAtEnd);
  }
});

test('an account without room for preferences keeps the mark in the browser, and says so', async () => {
  await go(laptop, 'c01');
  await ann.call('SetPreference', { key: `web.unread/${tintOf('c01')}`, value: '' }, RETRY);
  const { preferences } = await ann.call('ListPreferences', {});
  for (let i = preferences.length; i < 256; i += 1)
    await ann.call('SetPreference', { key: `other/${i}`, value: 'x' }, RETRY);
  await laptop.locator('#messages .message').press('u');
  await see(laptop, '#sidebar-note', 'in this browser only');
  await see(laptop, '.has-unread', 'c01');
});
