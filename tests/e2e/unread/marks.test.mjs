// The overrides of the read marks beside other devices, the cluster's own marks, and channels that go.
// Long: each case waits for the paced checks of the inbox.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { assertNoComplaints, launch, textOfFrame, WITHOUT_WORKER } from '../lib/browser.mjs';
import { RETRY, interceptCalls, see } from '../lib/office.mjs';
import { readAll } from '../lib/sidebar.mjs';
import { SETUP_CODE, Team, join } from '../lib/team.mjs';

let browser;
let team;
let ann;
let bob;
let page;

const go = (address) =>
  page.evaluate((hash) => {
    window.location.hash = hash;
  }, address);
const say = (channelId, ...texts) =>
  ann.call('SendMessages', { messages: texts.map((text) => ({ channelId, text })) }, RETRY);
const preferenceOf = async (channelId) =>
  (await bob.call('ListPreferences', {})).preferences.find(({ value }) => value.includes(`"${channelId}"`));
const inboxHas = (count) =>
  until(
    `${count} unread items`,
    async () => (await bob.call('ListInbox', { unreadOnly: true })).items.length === count,
  );
const readCard = (hasText) =>
  page.locator('#list-items li', { hasText }).getByRole('button', { name: 'Mark as read' }).click();

async function markUnread(channelId) {
  await say(channelId, `in ${channelId}`);
  await go(channelId);
  await until('the mark', async () =>
    (await bob.call('ListUnread', {})).rows.some((row) => row.channelId === channelId && row.unread === '0'),
  );
  await page.locator('#messages .message', { hasText: `in ${channelId}` }).press('u');
  await go('home');
  return until('the override', () => preferenceOf(channelId));
}

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  ann = await team.register(SETUP_CODE, 'ann');
  bob = await team.register((await ann.call('CreateInvite', { roles: ['member'] }, RETRY)).code, 'bob');
  const joined = ['home', 'raced', 'closed', 'plans', 'busy'];
  await Promise.all([...joined, 'far'].map((channelId) => ann.call('CreateChannel', { channelId }, RETRY)));
  await join([ann, bob], ...joined);
  await say('home', 'hello');
  page = await team.open(browser, bob, '#home', WITHOUT_WORKER);
  await see(page, '#messages', 'hello');
});
after(async () => {
  await browser?.close();
  await team?.stop();
  if (page) assertNoComplaints(page);
});

test('a mark that another device has written over comes back, and one that it has removed does not', async () => {
  const { key } = await markUnread('raced');
  const write = async (rows) => {
    await bob.call('SetPreference', { key, value: JSON.stringify(rows) }, RETRY);
    await bob.call('MarkRead', { channelId: 'raced', sequence: 0 }, RETRY);
  };
  await write([['', [0]]]);
  const [, stamps] = JSON.parse((await until('the repeated write', () => preferenceOf('raced'))).value).at(-1);
  await see(page, '.has-unread', 'raced');
  await write([['', [...stamps, stamps.at(-1) + 1]]]);
  await page.locator('.has-unread').waitFor({ state: 'detached' });
  assert.equal(await preferenceOf('raced'), undefined);
});

test('a mark that is written over after its tab has closed comes back with the next visit', async () => {
  const { key } = await markUnread('closed');
  await page.waitForFunction(() => !Object.keys(localStorage).some((name) => name.endsWith('/actions')));
  await page.goto('about:blank');
  await bob.call('SetPreference', { key, value: '[["",[0]]]' }, RETRY);
  await page.goto(`${team.url}#home`);
  await until('the repeated write', () => preferenceOf('closed'));
  await go('closed');
  await until('its removal', async () => !(await preferenceOf('closed')));
});

test('a mark follows a channel that is made private, and goes with the access, even while the channel is open', async () => {
  await markUnread('plans');
  const {
    channel: { channelId },
  } = await ann.call('MakeChannelPrivate', { channelId: 'plans' }, RETRY);
  await until('the move', async () => (await preferenceOf(channelId)) && !(await preferenceOf('plans')));
  await see(page, '.has-unread', 'plans');
  await go(channelId);
  await until('its removal', async () => !(await preferenceOf(channelId)));
  await page.locator('#messages .message', { hasText: 'in plans' }).press('u');
  await until('the override', () => preferenceOf(channelId));
  await ann.call('RemoveChannelMember', { channelId, userId: 'bob' }, RETRY);
  await until('no trace', async () => !(await preferenceOf(channelId)));
  await go('home');
});

test('a mention in a channel that was not joined is read in the cluster, and can be taken back', async () => {
  await say('far', 'chatter', '@bob from afar');
  await see(page, '#inbox-count', '1');
  await page.click('#unread-button');
  const group = page.getByRole('group', { name: '#far' });
  await group.getByRole('button', { name: 'Mark as read' }).click();
  await inboxHas(0);
  await group.getByRole('button', { name: 'Mark as unread' }).click();
  await see(page, '#inbox-count', '1');
  await group.getByRole('button', { name: 'Mark as read' }).click();
  await until('no override', async () => !(await preferenceOf('far')));
});

test("the cluster's mark passes the opened mentions that nothing unseen precedes", async () => {
  await say('busy', '@bob first', '@bob second', 'unseen', '@bob third');
  await page.click('#inbox-button');
  for (const text of ['third', 'second', 'first']) await readCard(text);
  await inboxHas(1);
  assert.equal((await bob.call('ListUnread', {})).rows.find(({ channelId }) => channelId === 'busy').unread, '2');
});

test('an undo of "Mark all as read" stores the opened mentions with the marks, or another device would remove them', async () => {
  await readAll(page);
  await until('no override', async () => !(await preferenceOf('busy')));
  await page.evaluate(() => {
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function record(frame) {
      if (/SetPreference.*busy/.test(frame)) window.firstWrite ??= frame;
      send.call(this, frame);
    };
  });
  await page.click('#sidebar-undo');
  const frame = await until('the write', () => page.evaluate(() => window.firstWrite));
  for (const field of [/"o4/, /"u0/]) assert.match(frame, field);
});

test('reading a card that the sidebar has not counted yet leaves the earlier ones unread', async () => {
  const other = await team.open(browser, ann, '#home', WITHOUT_WORKER);
  let isHeld = false;
  await other.routeWebSocket(/\/ws$/, (socket) =>
    socket.connectToServer().onMessage((frame) => {
      if (!isHeld || JSON.parse(textOfFrame(frame)).method !== 'channels') socket.send(frame);
    }),
  );
  await other.reload();
  // The offline copy fills the sidebar before the page has connected.
  await bob.send({ channelId: 'closed', text: 'live' });
  await see(other, '.has-unread', 'closed');
  isHeld = true;
  await bob.call(
    'SendMessages',
    { messages: ['@ann early', '@ann late'].map((text) => ({ channelId: 'raced', text })) },
    RETRY,
  );
  await other.click('#inbox-button');
  await other.locator('#list-items li', { hasText: 'late' }).getByRole('button', { name: 'Mark as read' }).click();
  await until('the override', async () =>
    (await ann.call('ListPreferences', {})).preferences.some(({ value }) => value.includes('"raced"')),
  );
  assert.equal((await ann.call('ListInbox', { unreadOnly: true })).items.length, 2);
  await other.context().close();
});

test('an inbox beyond the limit of its count still counts down', async () => {
  await say('busy', ...Array.from({ length: 100 }, (_, i) => `@bob number ${i}`));
  await see(page, '#inbox-count', '99+');
  await readCard('number 99');
  await see(page, '#inbox-count', /^99$/);
});

test('a mark follows a channel that is made private while the inbox is being checked', async () => {
  await ann.call('CreateChannel', { channelId: 'midway' }, RETRY);
  await join([ann, bob], 'midway');
  // Or the check that is held could be one of an earlier override.
  await readAll(page);
  await until('no override', async () => !(await preferenceOf('busy')));
  let isHeld = false;
  const held = [];
  const release = await interceptCalls(
    page,
    (request) => isHeld && request.method === 'ListInbox' && !request.params.unreadOnly && held.push(request),
  );
  await see(page, '#channel-list', 'midway');
  isHeld = true;
  await markUnread('midway');
  await until('the check', () => held.length > 0);
  const {
    channel: { channelId },
  } = await ann.call('MakeChannelPrivate', { channelId: 'midway' }, RETRY);
  await page.locator('#channel-list a[href="#midway"]').waitFor({ state: 'detached' });
  isHeld = false;
  held.forEach(release);
  await until('the move', async () => (await preferenceOf(channelId)) && !(await preferenceOf('midway')), {
    timeout: 20000,
  });
});
