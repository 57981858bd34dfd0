// The inbox's cards and the list of followed threads, beside the conversation and on a phone. The tests build on each other.
// Long: it takes over 15 s of CPU time.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { findings } from '../lib/axe.mjs';
import { assertNoComplaints, launch, WITHOUT_WORKER } from '../lib/browser.mjs';
import { LAPTOP, PHONE } from '../lib/demo.mjs';
import { SETUP_CODE, Team } from '../lib/team.mjs';

const RETRY = { retry: true };

let browser;
let team;
let root;
let ann;
let page;
let changeResponse = (response) => response; // of ListThreads

const see = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const gone = (selector, hasText) => page.locator(selector, { hasText }).waitFor({ state: 'hidden' });
const card = (hasText) => page.locator('#list-items > li', { hasText });
const reply = ({ sequence }, ...texts) =>
  root.call(
    'SendMessages',
    { messages: texts.map((text) => ({ channelId: 'ops', text, targetSequence: sequence, inThread: true })) },
    RETRY,
  );
const filler = (count) => Array.from({ length: count }, (_, i) => `filler ${i}`);

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  root = await team.register(SETUP_CODE, 'root');
  const { code } = await root.call('CreateInvite', { roles: ['member'] }, RETRY);
  ann = await team.register(code, 'ann');
  for (const channelId of ['general', 'ops']) {
    await root.call('CreateChannel', { channelId }, RETRY);
    await ann.call('JoinChannel', { channelId }, RETRY);
  }
  await reply(
    await ann.send({ channelId: 'ops', text: 'Is the **disk** in `db1` full?' }),
    '@ann _yes_, [see](https://example.com/disk)',
    ...filler(40),
    '@ann the last one',
  );
  await reply(await ann.send({ channelId: 'ops', text: 'Lunch?' }), 'at noon');
  page = await team.open(browser, ann, '#general', { ...WITHOUT_WORKER, viewport: LAPTOP });
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

test('the title counts direct messages as well as the inbox', async () => {
  const {
    channel: { channelId },
  } = await root.call('OpenDirect', { userIds: ['ann'] }, RETRY);
  const { sequence } = await root.send({ channelId, text: 'psst' });
  await page.waitForFunction(() => document.title.startsWith('(1) @44 '));
  await ann.call('MarkRead', { channelId, sequence }, RETRY);
  await page.waitForFunction(() => document.title.startsWith('@43 '));
});

test('a thread has one card, which names it, and opens beside the inbox at what is new', async () => {
  await see('#threads-count', '2');
  await page.click('#inbox-button');
  await card(/Is the disk in db1 full\?.*yes, see.*42 new replies · Mentions you/).waitFor();
  assert.equal(await card().count(), 2);
  assert.doesNotMatch(await page.textContent('#list-items'), /[*_`[]/);
  await card('disk').locator('a').click();
  await see('#thread-messages .text', 'yes');
  await see('#thread-title', '#ops');
  await card(/disk.*[123]\d new replies/).waitFor();
  const [list, thread] = await Promise.all(
    ['#list-panel', '#thread-panel'].map((selector) => page.locator(selector).boundingBox()),
  );
  assert.ok(thread.x + thread.width <= list.x && thread.width > 600, 'the thread stands beside the list');
  const { items } = await ann.call('ListInbox', { unreadOnly: true }, RETRY);
  assert.ok(
    items.some(({ text }) => text === '@ann the last one'),
    'what was not on the screen is unread',
  );
  assert.deepEqual(await findings(page), []);

  await card('disk').getByRole('button', { name: 'Mark as read' }).click();
  await see('#inbox-count', /^1$/);
  await see('#threads-count', /^1$/);
  await page.click('#thread-close');
});

test('the list of threads follows replies, has a filter, and unfollows', async () => {
  await page.click('#threads-button');
  await see('#list-items > li:first-child', /Lunch\?.*1 new reply/);
  await card(/disk.*42 replies/).waitFor();
  assert.deepEqual(await findings(page, '#list-panel'), []);
  await page.getByLabel('Only unread').check();
  await gone('#list-items > li', 'disk');
  await reply({ sequence: 1 }, 'again');
  await see('#list-items > li:first-child', /disk.*1 new reply/);
  await card('disk').getByRole('button', { name: 'Unfollow' }).click();
  await gone('#list-items > li', 'disk');
  await page.getByLabel('Only unread').uncheck();
  await page.click('#threads-button');
  await gone('#list-panel');
});

test('on a phone, Back returns to the list and to its card', async () => {
  await page.setViewportSize(PHONE);
  await page.click('#back-button');
  await page.click('#inbox-button');
  await card('Lunch').locator('a').click();
  await see('#thread-messages .text', 'at noon');
  await gone('#list-panel');
  await page.goBack();
  await see('#list-items a:focus', 'Lunch');
  await gone('#list-items .is-unread', 'Lunch');
  await page.keyboard.press('Escape');
  await see('#inbox-button:focus');
  assertNoComplaints(page);
});

test('during an upgrade the list says what it lacks, and the inbox still names threads', async () => {
  await page.routeWebSocket(/\/ws$/, (socket) => {
    const server = socket.connectToServer();
    server.onMessage((frame) =>
      socket.send(/"threads":.*"isPartial"/.test(frame) ? JSON.stringify(changeResponse(JSON.parse(frame))) : frame),
    );
  });
  changeResponse = (response) => ({ ...response, result: { ...response.result, isPartial: true } });
  await page.reload();
  await page.click('#threads-button');
  await see('#list-status', 'may be missing');
  await card('Lunch').waitFor();

  await page.keyboard.press('Escape');
  await page.click('#inbox-button');
  await card(/Lunch\?.*at noon/).waitFor();
});

test('the inbox goes on after empty pages, and says so when it gives up', async () => {
  const tab = await team.open(browser, ann, '#general', { ...WITHOUT_WORKER, viewport: LAPTOP });
  let emptyPages = 20;
  await tab.routeWebSocket(/\/ws$/, (socket) => {
    const server = socket.connectToServer();
    socket.onMessage((frame) => {
      const { id, method, params } = JSON.parse(frame);
      if (!method?.endsWith('ListInbox') || params.unreadOnly) return server.send(frame);
      const page = Number(params.pageToken || 0);
      return page < emptyPages
        ? socket.send(JSON.stringify({ jsonrpc: '2.0', id, result: { items: [], nextPageToken: String(page + 1) } }))
        : server.send(JSON.stringify({ jsonrpc: '2.0', id, method, params: { ...params, pageToken: '' } }));
    });
  });
  await tab.reload();
  await tab.click('#inbox-button');
  await tab.locator('#list-items > li', { hasText: /Lunch\?.*at noon/ }).waitFor();
  emptyPages = Infinity;
  await tab.reload();
  await tab.click('#inbox-button');
  await tab.locator('#list-status', { hasText: 'channels that you cannot read' }).waitFor();
  await tab.close();
});
