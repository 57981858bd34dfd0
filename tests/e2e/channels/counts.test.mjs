// A message that stands in two places counts once, and not at all when it was read in either. The tests share ann's phone.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { assertNoComplaints, launch, WITHOUT_WORKER } from '../lib/browser.mjs';
import { PHONE } from '../lib/demo.mjs';
import { SETUP_CODE, Team, join } from '../lib/team.mjs';

const RETRY = { retry: true };

let browser;
let team;
let root; // a client, like ann
let ann;
let code;
let page;

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  root = await team.register(SETUP_CODE, 'root');
  ({ code } = await root.call('CreateInvite', { roles: ['member'], maxUses: 4 }, RETRY));
  ann = await team.register(code, 'ann');
  page = await team.open(browser, ann, '', { ...WITHOUT_WORKER, viewport: PHONE });
});
after(async () => {
  await browser?.close();
  await team?.stop();
  if (page) assertNoComplaints(page);
});

const go = (address) =>
  page.evaluate((hash) => {
    window.location.hash = hash;
  }, address);
const countsAre = (counts) =>
  page.waitForFunction((expected) => /^(\(\d+\) )?(@\d+ )?/.exec(document.title)[0].trim() === expected, counts);
const unreadIn = async (channelId) =>
  Number((await ann.call('ListUnread', {})).rows.find((row) => row.channelId === channelId).unread);
const reply = (channelId, text) =>
  root.send({ channelId, text, targetSequence: 1, inThread: true, alsoInChannel: true });

// A channel of ann's with one message, which she has read.
async function create(channelId, author) {
  await root.call('CreateChannel', { channelId }, RETRY);
  await join([ann], channelId);
  await author.send({ channelId, text: 'a question' });
  await ann.call('MarkRead', { channelId, sequence: 1 }, RETRY);
}

test('a direct message that mentions the user counts once', async () => {
  const {
    channel: { channelId },
  } = await root.call('OpenDirect', { userIds: ['ann'] }, RETRY);
  await root.send({ channelId, text: '@ann look' });
  await root.send({ channelId, text: 'please' });
  await root.send({ channelId, text: 'in its thread', targetSequence: 1, inThread: true });
  await page.locator('#inbox-count', { hasText: '3' }).waitFor();
  await countsAre('(2) @3');
  await ann.call('MarkRead', { channelId, sequence: 3 }, RETRY);
  await countsAre('@1');
  await ann.call('MarkRead', { channelId, sequence: 3, rootSequence: 1 }, RETRY);
  await countsAre('');
});

test('a reply that was read in its thread on another device does not count in the channel', async () => {
  await create('followed', ann);
  await reply('followed', '@ann for all');
  await root.send({ channelId: 'followed', text: 'news' });
  await countsAre('(2) @1');
  await ann.call('MarkRead', { channelId: 'followed', rootSequence: 1, sequence: 2 }, RETRY);
  await countsAre('(1)');
  await go('followed');
  await page.locator('#messages > [data-sequence="3"] .divider.unread').waitFor();
  await countsAre('');
  await go('');
});

test('nor does one of a thread that is not followed, and the channel is read once nothing else is left', async () => {
  await create('other', root);
  await root.send({ channelId: 'other', text: 'news' });
  await reply('other', 'for all');
  await countsAre('(2)');
  await go('other/1/thread');
  await countsAre('(1)');
  await go('');
  await page.reload();
  await countsAre('(1)');
  assert.equal(await unreadIn('other'), 2, 'the mark stays before the message that was not seen');
  await root.send({ channelId: 'other', kind: 'DELETE', targetSequence: 2 });
  await until('the mark of the channel', async () => (await unreadIn('other')) === 0);
  await countsAre('');
});

test('a reply that was read in the channel counts neither in its thread nor in the inbox', async () => {
  await reply('followed', '@ann again');
  await countsAre('(1) @1');
  await page.locator('#threads-count', { hasText: '1' }).waitFor();
  await go('followed');
  await countsAre('');
  await go('');
  await page.locator('#inbox-button').waitFor();
  await page.locator('#threads-count').waitFor({ state: 'hidden' });
});

test('a new browser finds the latest direct messages without reading any', async () => {
  const writeTo = async (userIds) => {
    const {
      channel: { channelId },
    } = await ann.call('OpenDirect', { userIds }, RETRY);
    await ann.send({ channelId, text: 'hello' });
    return channelId;
  };
  const oldest = await writeTo([]);
  await Promise.all(['bo', 'cy', 'di'].map((userId) => team.register(code, userId)));
  await Promise.all(
    Array.from({ length: 15 }, (_, set) => writeTo(['root', 'bo', 'cy', 'di'].filter((__, i) => (set + 1) & (1 << i)))),
  );
  const fresh = await team.open(browser, ann, 'favicon.svg', { ...WITHOUT_WORKER, viewport: PHONE });
  const frames = [];
  fresh.on('websocket', (socket) => socket.on('framesent', ({ payload }) => frames.push(payload)));
  await fresh.evaluate(() => localStorage.setItem('raftogram.sharedComputer', 'true')); // an offline copy reads what is unread
  await fresh.goto(team.url);
  await fresh.locator('#directs-part li').nth(14).waitFor();
  assert.equal(await fresh.locator(`#directs-part li[data-channel-id="${oldest}"]`).count(), 0);
  assert.deepEqual(
    ['WatchChannels', 'ReadHistory'].map((method) => frames.some((frame) => frame.includes(method))),
    [true, false],
  );
});
