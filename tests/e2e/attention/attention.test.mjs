// Joined channels, mentions, threads, the inbox, pins and what follows an account, on the node of `./do run --team`.
// The tests share two pages, and build on each other.
// Long: it loads the web UI ten times.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { findings } from '../lib/axe.mjs';
import { assertNoComplaints, launch, say, shot, texts, visit, WITHOUT_WORKER } from '../lib/browser.mjs';
import { openDetails, toggleMute } from '../lib/details.mjs';
import { act } from '../lib/message_actions.mjs';
import { waitForText } from '../lib/people.mjs';
import { fromAccountMenu, toggleNotices, readAll } from '../lib/sidebar.mjs';
import { SETUP_CODE, Team } from '../lib/team.mjs';

const RETRY = { retry: true };
const PHONE = { width: 360, height: 700 };

let browser;
let team;
let code; // an invite for members
let root; // a client, like ann and bob
let ann;
let bob;
let admin; // root's page
let page; // ann's

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  root = await team.register(SETUP_CODE, 'root');
  ({ code } = await root.call('CreateInvite', { roles: ['member'], maxUses: 10 }, RETRY));
  admin = await team.open(browser, root, '', WITHOUT_WORKER);
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

const see = (selector, hasText, tab = page) => tab.locator(selector, { hasText }).first().waitFor();
const gone = (selector, hasText, tab = page) => tab.locator(selector, { hasText }).waitFor({ state: 'hidden' });
const click = (name, tab = page) =>
  tab
    .getByRole('button', { name, exact: typeof name === 'string' })
    .last()
    .click();
const go = (address, tab = page) =>
  tab.evaluate((hash) => {
    window.location.hash = hash;
  }, address);
const row = ({ sequence }, list = '#messages') => page.locator(`${list} [data-sequence="${sequence}"]`);
const newest = async (channelId) => (await root.call('ReadHistory', { channelId })).messages.at(-1);
const listed = (expected, tab = page) =>
  until(
    `the channels ${expected}`,
    async () => (await tab.locator('#channel-list .channel-name').allTextContents()).join() === expected,
  );

async function choose(name, tab = page) {
  await openDetails(tab);
  await click(name, tab);
}

test('the first admin is led to a default channel, which is all that a newcomer has', async () => {
  await admin.click('#welcome-button');
  await click('Create', admin);
  await see('#channel-title', 'General', admin);
  await root.call('CreateChannel', { channelId: 'ops' }, RETRY);
  await root.call('SetTopic', { channelId: 'ops', topic: 'Deploys and disks' }, RETRY);
  await root.send({ channelId: 'general', text: '@channel before your time' });
  [ann, bob] = await Promise.all([team.register(code, 'ann', 'Ann Archer'), team.register(code, 'bob', 'Bob Baker')]);
  page = await team.open(browser, ann, '', WITHOUT_WORKER);
  await waitForText(page, 'before your time');
  await listed('General');
  assert.equal(await page.title(), '#General · raftogram');
});

test('the browser finds a channel by its topic; a preview does not join it, and leaving takes it off the list', async () => {
  await root.send({ channelId: 'ops', text: 'disk full' });
  await click('Browse channels');
  await see('#browse-list li:has(.tag)', '3 members');
  await shot(page, 'browse');
  await page.keyboard.type('disks depl');
  await gone('#browse-list li', 'General');
  await see('#browse-list li', '1 member · Deploys');
  assert.deepEqual(await findings(page, '#browse-dialog'), []);
  await page.click('#browse-list .row-button');
  await see('#preview', '1 person has joined');
  await until('the read mark', async () => (await ann.call('ListUnread', {})).rows.at(-1).readSequence === '1');
  await shot(page, 'preview');
  await page.reload();
  await see('#preview', '1 person has joined');
  await listed('General');
  await click('Join channel');
  await listed('General,ops');
  await gone('#preview');
  await choose(/^Leave/);
  await see('#channel-title', 'General');
  await listed('General');
});

test('exactly the stored mentions are drawn, by name, and follow an edit', async () => {
  const sent = await bob.send({ channelId: 'general', text: '請＠ANN看 @bo `@channel`\n> @all' });
  await row(sent).locator('.is-me', { hasText: '@Ann Archer' }).waitFor();
  assert.equal(await row(sent).locator('.reference').count(), 1);
  await bob.send({
    channelId: 'general',
    kind: 'EDIT',
    targetSequence: sent.sequence,
    text: 'not @ann',
    mentioned: {},
  });
  await waitForText(page, 'not @ann');
  assert.deepEqual(
    [await row(sent).locator('.reference').count(), await row(sent).and(page.locator('.is-mention')).count()],
    [0, 0],
  );
  await page.locator('#composer-text').pressSequentially('@bo');
  await see('#suggestions [aria-selected="true"]', 'Bob Baker');
  await page.keyboard.press('Enter');
  await page.keyboard.press('Enter');
  await see('#messages .reference', '@Bob Baker');
});

test('a reply stays in its thread unless it is also sent to the channel, and reaches the inbox', async () => {
  await page.evaluate(() => {
    window.told = [];
    window.Notification = class {
      static permission = 'granted';

      static requestPermission = async () => 'granted';

      constructor(title) {
        window.told.push(title);
      }
    };
  });
  await toggleNotices(page);
  await say(page, 'who takes Friday?');
  await waitForText(page, 'Friday');
  const question = await newest('general');
  const first = await bob.send({
    channelId: 'general',
    text: 'I do',
    targetSequence: question.sequence,
    inThread: true,
  });
  await row(question)
    .getByRole('link', { name: /^1 reply 1 new/ })
    .waitFor();
  await page.waitForFunction(() => window.told.includes('Bob Baker replies in #General'));
  await root.send({ channelId: 'ops', text: '@ann the disk' });
  await see('#inbox-count', '2');
  await page.click('#inbox-button');
  await see('#list-items .is-unread', /#ops.*the disk/);
  assert.deepEqual(await findings(page), []);
  await shot(page, 'inbox');
  await page.locator('#list-items li', { hasText: 'the disk' }).getByRole('button', { name: 'Mark as read' }).click();
  await see('#inbox-count', '1');
  await page.locator('#list-items .hit', { hasText: 'I do' }).click();
  await row(first, '#thread-messages').waitFor();
  await gone('#inbox-count');
  await click('Close the list');

  await say(page, 'thanks');
  await see('#thread-messages .text', 'thanks');
  await page.getByLabel('Also send to the channel').check();
  await say(page, 'Bob has it');
  await waitForText(page, 'Bob has it');
  await bob.send({ channelId: 'general', text: 'a reply to a reply', targetSequence: first.sequence, inThread: true });
  await see('#thread-messages .text', 'a reply to a reply');
  await row(question)
    .getByRole('link', { name: /^4 replies Last/ })
    .waitFor();
  assert.deepEqual((await texts(page)).slice(-2), ['who takes Friday?', 'Bob has it']);
  assert.equal(await page.isChecked('#thread-also'), false);
  await shot(page, 'thread-of-account');
  await click('Unfollow');
  await see('#thread-follow', /^Follow/);
  await bob.send({ channelId: 'general', kind: 'DELETE', targetSequence: first.sequence });
  await row(question)
    .getByRole('link', { name: /^3 replies/ })
    .waitFor();
  await page.click('#thread-close');
});

test('a plain reply notifies, unless "do not disturb" is on; "Mark all as read" empties the inbox', async () => {
  const own = await ann.send({ channelId: 'general', text: 'any news?' });
  await go('ops');
  await see('#preview');
  await page.evaluate(() => {
    window.told = [];
  });
  await ann.call('SetStatus', { isQuiet: true }, RETRY);
  await bob.send({ channelId: 'general', text: 'hush', targetSequence: own.sequence, inThread: true });
  await see('#my-avatar[data-sign="quiet"]');
  await see('#inbox-count', '1');
  await ann.call('SetStatus', {}, RETRY);
  await root.send({ channelId: 'general', text: 'none', targetSequence: own.sequence });
  await page.waitForFunction(() => window.told.includes('root replies in #General'));
  assert.equal(await page.evaluate(() => window.told.length), 1);
  await readAll(page);
  await gone('#inbox-count');
});

test('a channel opens across a long thread, and a link to a late reply opens that thread there', async () => {
  await root.call('CreateChannel', { channelId: 'saga' }, RETRY);
  await root.send({ channelId: 'saga', text: 'once' });
  const replies = Array.from({ length: 700 }, (_, i) => ({
    channelId: 'saga',
    text: `r${i + 2}`,
    targetSequence: 1,
    inThread: true,
  }));
  await root.call('SendMessages', { messages: replies }, RETRY);
  await go('saga/1');
  await row({ sequence: 1 })
    .getByRole('link', { name: /^700 replies/ })
    .waitFor();
  await root.send({ channelId: 'saga', text: 'the end' });
  await waitForText(page, 'the end');
  await go('saga/690');
  await see('#thread-messages .is-marked', 'r690');
  await go('saga');
  await page.reload();
  await waitForText(page, 'once');
  assert.deepEqual(await texts(page), ['once', 'the end']);
});

test('pins are for everybody; saved messages, levels and the theme follow the account, which takes over old ones', async () => {
  await go('general');
  const sent = await bob.send({ channelId: 'general', text: 'the plan' });
  await act(row(sent), 'Pin');
  await row(sent).locator('.flags', { hasText: 'Pinned' }).waitFor();
  await act(row(sent), 'Save for later');
  await row(sent).locator('.flags', { hasText: 'Pinned · Saved' }).waitFor();
  await openDetails(admin, 'Pins');
  await see('#pin-list li', /the plan.*Pinned by Ann Archer/, admin);
  await admin.keyboard.press('Escape');

  const state = await page.context().storageState();
  state.origins[0].localStorage.push(
    { name: 'raftogram.theme', value: 'dark' },
    { name: 'raftogram.@ann/muted', value: '{"#general":true}' },
  );
  const phone = await visit(browser, team.url, { storageState: state, viewport: PHONE, ...WITHOUT_WORKER });
  await see('#channel-muted');
  await page.click('#saved-button');
  await see('html[data-theme="dark"]');
  await shot(phone, 'phone-sidebar');
  await phone.click('#saved-button');
  await see('#list-items .hit', 'the plan', phone);
  await bob.send({ channelId: 'general', kind: 'EDIT', targetSequence: sent.sequence, text: 'the new plan' });
  await see('#list-items .hit', 'the new plan', phone);
  await shot(phone, 'phone-saved');
  await phone.click('#list-items .hit');
  await toggleMute(phone);
  await gone('#channel-muted');
  await shot(phone, 'phone-channel');
  await phone.reload();
  await openDetails(phone, 'Notifications');
  await see('.levels label:has(:checked)', 'Only mentions', phone);
  assertNoComplaints(phone);
  await phone.context().close();
  await click('Remove');
  await see('#list-status', 'Nothing here');
  await page.keyboard.press('Escape');
});

test('a closed conversation keeps its draft, and returns with its next message', async () => {
  const {
    channel: { channelId },
  } = await bob.call('OpenDirect', { userIds: ['ann'] }, RETRY);
  await bob.send({ channelId, text: 'lunch?' });
  await page.click('#direct-list a');
  await page.fill('#composer-text', 'with @root ');
  await see('#mention-warning', 'root is not in this conversation');
  await choose(/^Close the conversation/);
  await gone('#direct-list a');
  await until('the cluster', async () => (await ann.call('ListChannels', { joinedOnly: true })).channels.length === 1);
  await page.reload();
  await listed('General');
  await bob.send({ channelId, text: 'well?' });
  await page.click('#direct-list a');
  assert.equal(await page.inputValue('#composer-text'), 'with @root ');
});

test('a mention of an outsider offers to add them; an archived channel stays open, and is found in the browser', async () => {
  const {
    channel: { channelId },
  } = await ann.call('CreatePrivateChannel', { name: 'Plans' }, RETRY);
  await go(channelId);
  await see('#composer-text[placeholder*="Plans"]');
  await say(page, 'ask @bob first');
  await see('#mention-warning', 'Bob Baker is not in this conversation');
  await shot(page, 'mention-warning');
  await click('Add to the channel');
  await gone('#mention-warning');
  await see('#people-count', '2');
  await openDetails(page);
  assert.deepEqual(await findings(page, '#details-dialog'), []);
  await shot(page, 'about');
  await click(/^Archive the channel/);
  await click('Archive');
  await listed('General');
  await see('#composer-text:disabled[placeholder*="archived"]');
  await go('general');
  await click('Browse channels');
  await page.getByLabel('Archived channels').check();
  await click(/Plans/);
  await waitForText(page, 'first');
  await choose(/^Unarchive/);
  await listed('General,Plans');
  await see('#composer-text:enabled');
});

test('#name links to a renamed channel that is not joined, and a second one of that name needs a confirmation', async () => {
  await root.call('UpdateChannel', { channelId: 'ops', name: 'On call' }, RETRY);
  await go('general');
  await page.reload();
  await bob.send({ channelId: 'general', text: 'see #on-call' });
  await see('#messages a[href="#ops"]', '#on-call');
  await page.click('#new-channel-button');
  await page.fill('#channel-name', 'on Call');
  await click('Create');
  await see('#confirm-text', 'already named “On call”');
  await click('Create anyway');
  await listed('General,on Call,Plans');
  await openDetails(page, 'Settings');
  await see('#settings-name');
  assert.equal(await page.isVisible('#settings-age'), false, 'its creator may only rename it');
  await page.keyboard.press('Escape');
});

test('@channel to many needs a confirmation, unless it is code', async () => {
  await Promise.all(
    Array.from({ length: 7 }, (_, i) =>
      root
        .call('CreateBot', { userId: `bot${i}`, roles: ['bot'] }, RETRY)
        .then(() => root.call('JoinChannel', { channelId: 'general', readerId: `bot${i}` }, RETRY)),
    ),
  );
  await go('general');
  await page.reload();
  await listed('General,on Call,Plans');
  await say(page, 'type `@channel` for that');
  await waitForText(page, 'for that');
  await say(page, '@channel fire drill');
  await see('#confirm-title', 'Notify 10 people?');
  await click('Send to everybody');
  await see('#messages .is-own:has(.is-everyone)', 'fire drill');
  await say(page, 'all clear');
  await see('#messages .is-own', 'all clear');
  await page.keyboard.press('ArrowUp');
  await say(page, '@bob/@channel all clear');
  await click('Send to everybody');
  await see('#messages .is-own:has(.is-everyone)', 'all clear');
  [page, admin].forEach(assertNoComplaints);
});

test('while preferences are refused the web UI lists every channel, and has replies in the channel', async () => {
  const cat = await team.register(code, 'cat');
  await cat.call('SetChannelSettings', { channelId: 'saga', notify: 'NONE' }, RETRY);
  const context = await browser.newContext({
    storageState: {
      origins: [
        {
          origin: new URL(team.url).origin,
          localStorage: [
            { name: 'raftogram.@cat/muted', value: '{"#saga":"all"}' },
            { name: 'raftogram.session', value: JSON.stringify({ ...cat.session, userId: 'cat' }) },
          ],
        },
      ],
    },
    ...WITHOUT_WORKER,
  });
  let isRefusing = true;
  let isHolding = false; // writes of preferences get no response
  await context.routeWebSocket(/\/ws$/, (socket) => {
    const server = socket.connectToServer();
    socket.onMessage((frame) => {
      const { id, method } = JSON.parse(frame);
      const error = { code: 7, message: 'refused', data: { reason: 'FORBIDDEN' } };
      if (isRefusing && method === 'SetPreference') socket.send(JSON.stringify({ jsonrpc: '2.0', id, error }));
      else if (!isHolding || method !== 'SetPreference') server.send(frame);
    });
  });
  const tab = await visit(browser, `${team.url}#ops/1/thread`, { context });
  await listed('General,on Call,On call,saga', tab);
  await see('#thread-count', 'No replies yet', tab);
  await say(tab, 'in both places');
  await waitForText(tab, 'in both places');
  assert.equal(await tab.isVisible('#inbox-button'), false);
  await tab.evaluate(() => {
    window.Notification = class {
      static permission = 'granted';

      static requestPermission = async () => 'granted';

      constructor(title) {
        window.told = title;
      }
    };
  });
  // What arrives before this part's first look is not new to it. The page imports it only after the other parts.
  const part = tab.waitForResponse(/\/notices\.js$/);
  await toggleNotices(tab);
  await tab.evaluate(
    async (url) => {
      const { prototype } = (await import(url)).Notices;
      const { lookInbox } = prototype;
      prototype.lookInbox = async function look(channels) {
        await lookInbox.call(this, channels);
        window.hasLooked = true;
      };
    },
    (await part).url(),
  );
  await root.send({ channelId: 'general', text: 'a reason to look' });
  await tab.waitForFunction(() => window.hasLooked);
  await root.send({ channelId: 'general', text: '@cat in a thread', targetSequence: 1, inThread: true });
  await tab.waitForFunction(() => document.title.includes(' @1 ') && window.told === 'root mentions you in #General');
  await go('general', tab);
  await see('#messages .is-mention', 'in a thread', tab);
  await cat.call('SetPreference', { key: 'web.theme', value: 'light' }, RETRY);
  isRefusing = false;
  await tab.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
  await see('#inbox-button', '', tab);
  await gone('#channel-list li', 'saga', tab);
  await tab.waitForFunction(() => !localStorage.getItem('raftogram.@cat/muted')?.includes('saga'));
  assert.equal((await cat.call('ListUnread', {})).rows.find(({ channelId }) => channelId === 'saga').notify, 'NONE');

  isHolding = true;
  await fromAccountMenu(tab, 'text=Change to the dark theme');
  await cat.call('SetPreference', { key: 'web.saved/1/general', value: '1' }, RETRY);
  await tab.click('#saved-button'); // reads the preferences
  await see('#list-items .hit', 'before your time', tab);
  assert.equal(await tab.getAttribute('html', 'data-theme'), 'dark');
  assertNoComplaints(tab);
});

test('the browser shows the ids of two channels of one name', async () => {
  for (const channelId of ['twin-a', 'twin-b']) await root.call('CreateChannel', { channelId, name: 'Twin' }, RETRY);
  await page.reload();
  await click('Browse channels');
  for (const id of ['#twin-a', '#twin-b']) await see('#browse-list small', id);
  await gone('#browse-list small', '#general');
  await page.keyboard.press('Escape');
});

test('a phone keeps the account in view below eight conversations', async () => {
  for (let i = 0; i < 8; i += 1) {
    await root.call('CreateBot', { userId: `pal${i}`, roles: ['member'] }, RETRY);
    await root.send({
      channelId: (await root.call('OpenDirect', { userIds: [`pal${i}`] }, RETRY)).channel.channelId,
      text: 'hi',
    });
  }
  const phone = await team.open(browser, root, '#general', {
    ...WITHOUT_WORKER,
    viewport: { width: 375, height: 700 },
  });
  await phone.click('.conversation-head .back');
  await phone.locator('#direct-list li').nth(7).waitFor({ state: 'attached' });
  const { y, height } = await phone.locator('.sidebar > .me').boundingBox();
  assert.ok(y + height <= 700.5, `the row ends at ${y + height}`);
  await shot(phone, 'phone-account');
  await phone.close();
});
