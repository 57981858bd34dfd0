// What people see of each other in the web UI: ids, pictures, statuses, who is online, and the card. The tests build on
// each other.
// Long: it takes over 15 s of CPU time.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { findings } from '../lib/axe.mjs';
import { assertNoComplaints, launch, shot, visit, WITHOUT_WORKER } from '../lib/browser.mjs';
import { waitForText } from '../lib/people.mjs';
import { fromAccountMenu, toggleNotices } from '../lib/sidebar.mjs';
import { PASSWORD, SETUP_CODE, Team } from '../lib/team.mjs';

const RETRY = { retry: true };
const [RED, BLUE] = ['255,0,0', '0,0,255'];

let browser;
let team;
let root; // a client, like ann
let ann;
let code;
let his; // soren's page
let hers; // ann's

// Records notifications, and the calls that the page makes.
function instrument() {
  Object.assign(window, { told: [], calls: [] });
  window.Notification = class {
    static permission = 'granted';

    static requestPermission = async () => 'granted';

    constructor(title, { body }) {
      window.told.push(body);
    }
  };
  const { send } = WebSocket.prototype;
  WebSocket.prototype.send = function record(frame) {
    window.calls.push(JSON.parse(frame));
    send.call(this, frame);
  };
}

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  root = await team.register(SETUP_CODE, 'root');
  ({ code } = await root.call('CreateInvite', { roles: ['member'], maxUses: 5 }, RETRY));
  await root.call('CreateChannel', { channelId: 'general' }, RETRY);
  await root.call('SetChannelDefault', { channelId: 'general', isDefault: true }, RETRY);
  ann = await team.register(code, 'ann', 'Ann Archer');
  hers = await team.open(browser, ann, '#general', WITHOUT_WORKER);
  await hers.addInitScript(instrument);
  await hers.reload();
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

const click = (page, name, role = 'button') => page.getByRole(role, { name, exact: true }).last().click();
const callsOf = (page, method) =>
  page.evaluate((name) => window.calls.filter((call) => call.method === name).map(({ params }) => params), method);
const poll = (page) => page.evaluate(() => document.dispatchEvent(new Event('visibilitychange'))); // in place of waiting 30 s

// Resolves to an image in base64, whose left half is red and whose right half is blue.
const paint = (page, width, height) =>
  page.evaluate(
    (size) => {
      const canvas = Object.assign(document.createElement('canvas'), size);
      const context = canvas.getContext('2d');
      ['#f00', '#00f'].forEach((fillStyle, i) =>
        Object.assign(context, { fillStyle }).fillRect((i * size.width) / 2, 0, size.width / 2, size.height),
      );
      return canvas.toDataURL('image/webp').split(',')[1];
    },
    { width, height },
  );

// The size of an avatar's picture, and the colours at its left and right edges.
const pictureIn = (page, selector) =>
  page
    .locator(`${selector}[data-picture]`)
    .first()
    .evaluate(async (element) => {
      const image = Object.assign(new Image(), {
        src: JSON.parse(getComputedStyle(element).backgroundImage.slice(4, -1)),
      });
      await image.decode();
      const context = new OffscreenCanvas(image.width, image.height).getContext('2d');
      context.drawImage(image, 0, 0);
      const colourAt = (x) =>
        [...context.getImageData(x, 100, 1, 1).data.slice(0, 3)].map((value) => (value > 127 ? 255 : 0)).join();
      return [`${image.width}x${image.height}`, colourAt(10), colourAt(image.width - 10)];
    });

test('the sign-up form suggests a readable id, until the person chooses one', async () => {
  his = await visit(browser, `${team.url}#invite=${encodeURIComponent(code)}`, WITHOUT_WORKER);
  const suggests = async (name, userId) => {
    await his.fill('#invite-name', name);
    await until(`the id ${userId}`, async () => (await his.inputValue('#invite-username')) === userId);
  };
  await suggests('Иван', 'ivan');
  await suggests('Søren Müller', 'soren-muller');
  await his.fill('#invite-name', 'Søren Müller-Lund');
  await his.fill('#invite-username', 'soren');
  await his.fill('#invite-password', PASSWORD);
  await click(his, 'Create account');
  await his.locator('#my-name', { hasText: 'Søren Müller-Lund' }).waitFor();
  assert.equal((await root.call('GetUsers', { userIds: ['soren'] })).users.length, 1);
});

test('a picture is cropped and scaled in the browser, and others see it', async () => {
  await his.fill('#composer-text', 'Hej!');
  await his.keyboard.press('Enter');
  await waitForText(hers, 'Hej!');
  await fromAccountMenu(his, '#name-button');
  await his.setInputFiles('#picture-file', {
    name: 'notes.png',
    mimeType: 'image/png',
    buffer: Buffer.from('not an image'),
  });
  await his.getByRole('alert').filter({ hasText: 'cannot read that file' }).waitFor();
  await his.setInputFiles('#picture-file', {
    name: 'me.webp',
    mimeType: 'image/webp',
    buffer: Buffer.from(await paint(his, 1200, 600), 'base64'),
  });
  await his.locator('.crop').hover();
  await shot(his, 'people-crop');
  assert.deepEqual(await findings(his, '#picture-dialog'), []);
  await his.mouse.down();
  await his.mouse.move(0, 400); // which brings the right half into view
  await his.mouse.up();
  await click(his, 'Save picture');
  assert.deepEqual(await pictureIn(hers, '#messages [data-avatar=soren]'), ['256x256', BLUE, BLUE]);
  assert.deepEqual(await pictureIn(his, '#my-avatar'), ['256x256', BLUE, BLUE]);
});

test('the picture of a program is made square', async () => {
  await root.call('SetAvatar', { image: await paint(hers, 90, 30) });
  await root.send({ channelId: 'general', text: 'Welcome' });
  await until('the picture of root', async () => {
    await poll(hers);
    return (await hers.locator('#messages [data-avatar=root][data-picture]').count()) > 0;
  });
  assert.deepEqual(await pictureIn(hers, '#messages [data-avatar=root]'), ['256x256', RED, BLUE]);
});

test('a click on a name or a picture opens the card, with the id, the status and "Message"', async () => {
  await his.fill('#status-text', '<b>At the dentist</b>');
  await his.getByLabel('Do not disturb').check();
  await his.selectOption('#status-end', 'In 1 hour');
  await click(his, 'Save status');
  await his.locator('#my-avatar[data-sign=quiet]').waitFor();
  await shot(his, 'people-profile');
  assert.deepEqual(await findings(his, '#account-dialog'), []);
  const [{ status }] = (await root.call('GetUsers', { userIds: ['soren'] })).users;
  assert.ok(Math.abs(status.untilUnixMs - Date.now() - 3600000) < 300000, status.untilUnixMs);

  const card = hers.getByRole('dialog', { name: 'Søren Müller-Lund @soren' });
  const row = hers.locator('#messages .message', { hasText: 'Hej!' });
  await row.locator('.avatar').click();
  await card.getByText(/^Do not disturb · <b>At the dentist<\/b> · until /).waitFor();
  await shot(hers, 'people-card');
  assert.deepEqual(await findings(hers, '#person-dialog'), []);
  await hers.keyboard.press('Escape');
  await hers.keyboard.press('ArrowUp');
  await row.focus();
  await hers.keyboard.press('w');
  await click(card, 'Close');
  await row.locator('.author').click();
  await click(card, 'Message');
  await hers.locator('#direct-note', { hasText: /Søren.*Do not disturb · <b>At the dentist/ }).waitFor();
  await shot(hers, 'people-direct');
});

test('a card has the local time once its person has chosen to show it, but not for a guest', async () => {
  const zoneFor = async (client) =>
    (await client.call('GetUsers', { userIds: ['ann'], withTimeZones: true })).users[0].timeZone;
  await ann.call('SetNotifications', { settings: { isMailOff: true } });
  await ann.call('SendMessage', { channelId: 'general', payload: btoa('Namaste') });
  const page = await team.open(browser, ann, '#general', {
    ...WITHOUT_WORKER,
    timezoneId: 'Asia/Tokyo',
    hasTouch: true,
    isMobile: true,
    viewport: { width: 390, height: 664 },
  });
  const openCard = () => page.locator('.author', { hasText: 'Ann Archer' }).last().tap();
  await openCard();
  const offer = page.getByRole('button', { name: 'Show others my local time, in Asia/Tokyo' });
  await offer.waitFor();
  await shot(page, 'people-own-card');
  await offer.click();
  await until('the zone', async () => (await zoneFor(root)) === 'Asia/Tokyo');
  assert.equal((await ann.call('GetNotifications', {})).settings.isMailOff, true);

  await page.keyboard.press('Escape');
  await ann.call('SetNotifications', { settings: { timeZone: 'America/St_Johns' } });
  await page.clock.setFixedTime('2025-01-06T01:00:00Z');
  await openCard();
  await page.locator('#person-time', { hasText: /^Local time: Sunday 9:30\sPM$/ }).waitFor();
  await shot(page, 'people-local-time');
  await page.context().close();
  const invite = await root.call('CreateInvite', { isGuest: true, channelIds: ['general'] });
  assert.equal(await zoneFor(await team.register(invite.code, 'gus')), undefined);
  assert.equal((await root.call('GetUsers', { userIds: ['ann'] })).users[0].timeZone, undefined);
});

test('the sign beside a direct message follows "do not disturb" and being online', async () => {
  const sign = '#direct-list [data-avatar=soren]';
  await hers.locator(`${sign}[data-sign=quiet]`).waitFor();
  await click(his, 'Clear');
  await his.getByText('You have no status.').waitFor();
  await poll(hers);
  await hers.locator(`${sign}[data-sign=online]`).waitFor();
  await hers.locator('#direct-note:empty').waitFor({ state: 'attached' });
  await click(his, 'Remove picture');
  await his.locator('#my-avatar:not([data-picture])').waitFor();
  await his.context().close();
  assertNoComplaints(his);
  await until('the sign to go', async () => {
    await poll(hers);
    return (await hers.locator(`${sign}:not([data-sign], [data-picture])`).count()) === 1;
  });
  await hers.locator('#channel-title .name').click();
  await hers.locator('#person-note', { hasText: 'Offline' }).waitFor();
  await hers.keyboard.press('Escape');
});

test('"do not disturb" from another device silences notifications', async () => {
  const asked = async () => (await callsOf(hers, 'GetUsers')).filter(({ userIds }) => userIds.join() === 'ann').length;
  await toggleNotices(hers);
  await hers.locator('#notify-button[aria-pressed=true]').waitFor({ state: 'attached' });
  await root.send({ channelId: 'general', text: '@ann first' });
  await until('a notification', () => hers.evaluate(() => window.told.length > 0));
  await ann.call('SetStatus', { isQuiet: true });
  const count = await asked();
  await root.send({ channelId: 'general', text: '@ann second' });
  await until('the page to ask', async () => (await asked()) > count);
  await hers.locator('#my-avatar[data-sign=quiet]').waitFor();
  await ann.call('SetStatus', {});
  await root.send({ channelId: 'general', text: '@ann third' });
  await until('the next notification', () => hers.evaluate(() => window.told.at(-1).includes('third')));
  assert.deepEqual(await hers.evaluate(() => window.told), ['root: @Ann Archer first', 'root: @Ann Archer third']);
});

test('people are found by surname, and only those on the screen cost requests', async () => {
  await Promise.all(
    Array.from({ length: 60 }, (_, i) =>
      root.call('CreateUser', { userId: `temp${i}`, displayName: `Temp ${i} Wu` }, RETRY),
    ),
  );
  await hers.evaluate(() => {
    window.calls = [];
  });
  await hers.click('#new-direct-button');
  await hers.locator('.people-search [data-avatar=root][data-sign=online]').waitFor();
  await until('the signs of the list', async () =>
    (await callsOf(hers, 'GetOnline')).some(({ userIds }) => userIds.includes('temp0')),
  );
  const asked = new Set((await callsOf(hers, 'GetOnline')).flatMap(({ userIds }) => userIds));
  assert.ok(asked.size <= 10, [...asked].join());
  for (const text of ['muller', 'Søren Mü', 'LUND']) {
    await hers.getByLabel('Search people').fill('nobody');
    await hers.getByText('Nobody matches.').waitFor();
    await hers.getByLabel('Search people').fill(text);
    await hers.getByText('1 account', { exact: true }).waitFor();
    assert.match(await hers.textContent('.people-search .rows'), /Søren Müller-Lund$/);
  }
});

test('a typed id is chosen even if a page of people have it as their surname', async () => {
  await root.call('CreateUser', { userId: 'wu' });
  await hers.getByLabel('Search people').fill('wu');
  await hers.keyboard.press('Enter');
  await hers.locator('.chip [data-user=wu]').waitFor();
  assertNoComplaints(hers);
});
