// Long: forty conversations, and six page loads.
// The web UI starts without most conversations with customers. They must work all the same.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { say, shot } from '../lib/browser.mjs';
import { makeCuttable } from '../lib/cut_socket.mjs';
import { desk } from '../lib/desk.mjs';
import { openDetails, toggleMute } from '../lib/details.mjs';
import { act } from '../lib/message_actions.mjs';
import { RETRY, interceptCalls, press, see } from '../lib/office.mjs';
import { find, searchMessages } from '../lib/sidebar.mjs';

const scene = await desk();
const ROOMS = 40; // more than the first page
const rooms = [];

const titles = (page) => page.locator('.customer-title').allTextContents();
const listedIds = (page) => page.evaluate(async () => [...(await window.importApp()).store.snapshot().channels.keys()]);

// All are read, and the first is the oldest.
async function fill() {
  while (rooms.length < ROOMS) {
    const room = await scene.customer(`c${rooms.length}`, { displayName: `Customer ${rooms.length}` });
    await scene.ann.send({ channelId: room.channelId, text: `welcome word${rooms.length}x` });
    rooms.push(room);
  }
}

test('without customers there is no entry and no call, and the first one appears at once, with a notification', async () => {
  const page = await scene.open(scene.ann, '#general');
  await page.addInitScript(() => {
    localStorage.setItem('raftogram.notices', 'true');
    window.notices = [];
    window.Notification = class {
      static permission = 'granted';
      constructor(title, { body }) {
        window.notices.push(`${title}: ${body}`);
      }
    };
  });
  const methods = [];
  await interceptCalls(page, ({ method }) => void methods.push(method));
  await say(page, 'quiet here');
  await see(page, '#messages .text', 'quiet here');
  assert.ok(methods.includes('WatchChannels'));
  assert.ok(!methods.includes('ListConversations'));
  assert.equal(await page.locator('#customers-button').count(), 0);

  const first = await scene.customer('first', { displayName: 'Fay' });
  await first.say('Help');
  await see(page, '#customers-count', '1');
  await page.waitForFunction(() => window.notices.includes('Order of first: Fay (customer): Help'));
  assert.match(await page.title(), /^\(1\) @1 /);
  await scene.backend('RemoveChannelMember', { channelId: first.channelId, userId: 'ann' });
  await page.locator('#customers-button').waitFor({ state: 'hidden' });
});

test('a conversation that was left out opens by link, search and switcher, and keeps its draft', async () => {
  await fill();
  const page = await scene.open(scene.ann, `#${rooms[0].channelId}`);
  await see(page, '#channel-title', 'Order of c0');
  await until('the newest conversations', async () => (await listedIds(page)).includes(rooms.at(-1).channelId));
  assert.ok(!(await listedIds(page)).includes(rooms[1].channelId));
  await openDetails(page, 'Members');
  await page.getByRole('button', { name: 'Add people' }).waitFor();
  await page.fill('#composer-text', 'half a reply');

  await find(page, 'Order of c1');
  await page.getByRole('option', { name: /(?<!Search.*)Order of c1(?!\d)/ }).click();
  await see(page, '#messages', 'word1x');
  await page.reload();
  await see(page, '#channel-customer', 'A customer reads here');
  await searchMessages(page, 'word0x');
  await page.locator('.hit', { hasText: 'Order of c0' }).click();
  await see(page, '#messages', 'word0x');
  assert.equal(await page.inputValue('#composer-text'), 'half a reply');
});

test('the list has pages, a filter and keys, and catches up after a reconnect', async () => {
  await fill();
  const page = await scene.open(scene.ann, '#general');
  await makeCuttable(page);
  await page.reload();
  await page.locator('#customers-button').press('Enter');
  await see(page, '#customers-list li:nth-child(30)', 'Order of c10');
  await press(page, 'Show more', '#customers-panel');
  await see(page, '#customers-list li:nth-child(40)', 'Order of c0');
  await page.mouse.move(0, 0); // rows under the pointer stay in place

  await rooms[2].say('Me again');
  await see(page, '#customers-list li:nth-child(1)', /Order of c2.*Me again/);
  assert.equal(new Set(await titles(page)).size, ROOMS);
  assert.equal((await titles(page)).length, ROOMS);

  await page.cut();
  await rooms[3].say('While you were away');
  await scene.ann.call('MarkRead', { channelId: rooms[2].channelId, sequence: 1000 }, RETRY);
  await rooms[4].say('And me');
  await scene.backend('RemoveChannelMember', { channelId: rooms.at(-1).channelId, userId: 'ann' });
  await page.reconnect();
  await see(page, '#customers-count', '2');
  await see(page, '#customers-list li:nth-child(1)', 'And me');
  assert.ok(!(await titles(page)).includes(`Order of c${ROOMS - 1}`));
  await until('the lost conversation to go', async () => !(await listedIds(page)).includes(rooms.at(-1).channelId));

  await page.locator('#customers-unread').press('Space');
  await until('the unread ones', async () => (await titles(page)).join() === 'Order of c4,Order of c3');
  await page.locator('#customers-list a').first().focus();
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Enter');
  await see(page, '#messages', 'While you were away');
  await see(page, '#customers-count', '1');
  await rooms[4].say('Still waiting');
  await see(page, '#customers-list li:nth-child(1)', 'Still waiting');
  assert.deepEqual(await titles(page), ['Order of c4', 'Order of c3']); // the open one keeps its row
  await shot(page, 'customers-desktop');
});

test('an old conversation that is marked as unread counts on another device, unless it is muted', async () => {
  await fill();
  await scene.ann.call('MarkRead', { channelId: rooms[4].channelId, sequence: 1000 }, RETRY);
  await rooms[5].say('Later, please');
  for (const { channelId } of rooms.slice(6, -1)) await scene.ann.send({ channelId, text: 'newer' });
  const page = await scene.open(scene.ann, `#${rooms[5].channelId}`);
  const isRead = async () =>
    (await scene.ann.call('ListConversations', { unreadOnly: true }, RETRY)).conversations.length === 0;
  await until('the read mark', isRead);
  await act(page.locator('#messages .message', { hasText: 'Later, please' }), 'Mark as unread');
  await see(page, '#customers-count', '1');
  await page.click('#channel-list a');

  const other = await scene.open(scene.ann, '#general');
  await see(other, '#customers-count', '1');
  await page.goBack();
  await toggleMute(page);
  await page.click('#channel-list a');
  await rooms[5].say('Nobody is disturbed');
  await other.click('#customers-button');
  await see(other, '#customers-list li:has([aria-label=Muted]):has(.count)', 'Nobody is disturbed');
  await other.locator('#customers-count').waitFor({ state: 'hidden' });
  await other.waitForFunction(() => !document.title.includes('@'));
});

test('"Mark all as read" leaves the customers waiting', async () => {
  const { channelId, say: write } = await scene.customer('waiting');
  await write('Anybody?');
  const { channel } = await scene.bob.call('CreatePrivateChannel', { name: 'Lunch', memberIds: ['ann'] }, RETRY);
  await scene.bob.send({ channelId: channel.channelId, text: 'Noon?' });
  const page = await scene.open(scene.ann, '#general');
  await see(page, '#customers-count', '1');
  await page.click('#read-all-button');
  await see(page, '#confirm-dialog', 'It affects 1 conversation.');
  await press(page, 'Mark as read', '#confirm-dialog');
  await page.locator('#read-all-button').waitFor({ state: 'hidden' });
  const unreadIds = async () =>
    (await scene.ann.call('ListConversations', { unreadOnly: true }, RETRY)).conversations.map(
      (conversation) => conversation.channel.channelId,
    );
  await until('the read mark', async () => !(await unreadIds()).includes(channel.channelId));
  assert.ok((await unreadIds()).includes(channelId));
  await see(page, '#customers-count', '1');
});
