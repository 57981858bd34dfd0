// What the web UI shows of a message outside the timeline follows that message: notifications, search results,
// dialogs and the image viewer. The tests share one page of `./do run --team`.
// Long: it checks every place that shows a message.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { assertNoComplaints, launch, visit, WITHOUT_WORKER } from '../lib/browser.mjs';
import { waitForText } from '../lib/people.mjs';
import { find, fromAccountMenu, searchMessages } from '../lib/sidebar.mjs';
import { SETUP_CODE, Team, join } from '../lib/team.mjs';

const RETRY = { retry: true };
const PIXEL = Buffer.from('R0lGODlhAQABAAAAACH5BAEKAAEALAAAAAABAAEAAAICTAEAOw==', 'base64');

let browser;
let team;
let root; // a client, like ann and bob
let ann;
let bob;
let page; // ann's

// Lists the open notifications in the tab's storage, where a reload finds them.
function recordNotices() {
  localStorage.setItem('raftogram.notices', 'true');
  window.Notification = class {
    static permission = 'granted';

    constructor(title, { body, tag }) {
      sessionStorage.setItem(`notice ${tag}`, body);
      this.close = () => sessionStorage.removeItem(`notice ${tag}`);
    }
  };
}

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  root = await team.register(SETUP_CODE, 'root');
  const { code } = await root.call('CreateInvite', { roles: ['member'], maxUses: 2 }, RETRY);
  [ann, bob] = await Promise.all([team.register(code, 'ann'), team.register(code, 'bob')]);
  await channelWith('general', bob, 'hello');
  page = await team.open(browser, ann, '#general', WITHOUT_WORKER);
  await waitForText(page, 'hello');
  await page.evaluate(recordNotices);
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

async function channelWith(channelId, author, ...texts) {
  await root.call('CreateChannel', { channelId }, RETRY);
  await join([ann, bob], channelId);
  for (const text of texts) await author.send({ channelId, text });
}

const see = (selector, hasText) => page.locator(selector, { hasText }).waitFor();
const gone = (selector, hasText) => page.locator(selector, { hasText }).waitFor({ state: 'detached' });
const noticeIs = (channelId, body, tab = page) =>
  tab.waitForFunction(([key, expected]) => sessionStorage.getItem(key) === expected, [`notice ${channelId}`, body]);

async function open(address, text) {
  await page.evaluate((hash) => {
    window.location.hash = hash;
  }, address);
  await waitForText(page, text);
}

async function search(words) {
  await searchMessages(page, words);
  await see('#search-status', /\d messages?\./);
}

for (const [what, change] of Object.entries({
  deleted: (channelId) => bob.send({ channelId, kind: 'DELETE', targetSequence: '1' }),
  edited: (channelId) => bob.send({ channelId, kind: 'EDIT', targetSequence: '1', text: 'never mind' }),
  purged: (channelId) => root.call('PurgeChannel', { channelId, upToSequence: '1' }, RETRY),
  'deleted with its channel': (channelId) => root.call('DeleteChannel', { channelId }, RETRY),
})) {
  test(`a notification closes when its message is ${what}, while others are unread`, async () => {
    const channelId = what.replaceAll(' ', '-');
    await channelWith(channelId, bob, '@ann my password', 'more');
    await noticeIs(channelId, 'bob: @ann my password');
    await change(channelId);
    await noticeIs(channelId, null);
  });
}

test("a moderator's edit is not the author's words in a search or in a question", async () => {
  await channelWith('moderated', ann, 'a fine plan');
  await root.send({ channelId: 'moderated', kind: 'EDIT', targetSequence: '1', text: 'a foolish plan' });
  await open('moderated', 'foolish');
  await page.locator('#messages .message').press('Delete');
  await see('.confirm-quote', 'edited by root');
  await page.keyboard.press('Escape');
  await search('foolish');
  await see('.hit', 'edited by root');
  await ann.send({ channelId: 'moderated', kind: 'EDIT', targetSequence: '1', text: 'not a foolish plan' });
  await see('.hit', 'not a foolish plan');
  await gone('.hit', 'edited by');
});

test('hits go with their public channel', async () => {
  await channelWith('doomed', bob, 'walrus');
  await open('doomed', 'walrus');
  await search('walrus in:doomed');
  await root.call('DeleteChannel', { channelId: 'doomed' }, RETRY);
  await gone('.hit');
});

// The page does not watch a channel that ann has not joined.
for (const [channelId, isJoined] of [
  ['zoo', true],
  ['wild', false],
]) {
  test(`a search that is opened again does not show what was deleted meanwhile in a channel that is ${isJoined ? '' : 'not '}joined`, async () => {
    await root.call('CreateChannel', { channelId }, RETRY);
    if (isJoined) await join([ann], channelId);
    for (const text of ['otter one', 'otter two']) await bob.send({ channelId, text: `${channelId} ${text}` });
    await open(channelId, `${channelId} otter two`);
    await search(`otter in:${channelId}`);
    await see('.hit', `${channelId} otter one`);
    await page.keyboard.press('Escape');
    await bob.send({ channelId, kind: 'DELETE', targetSequence: '1' });
    await page.locator('#messages [data-sequence="1"]').waitFor({ state: 'detached' });
    await find(page, '');
    const shown = await page.getByRole('option', { name: /^Back to the results/ }).evaluate(async (row) => {
      const panel = document.getElementById('search-panel');
      const isOpen = new Promise((done) => {
        new MutationObserver(done).observe(panel, { attributeFilter: ['hidden'] });
      });
      row.click();
      await isOpen;
      return panel.innerText;
    });
    assert.doesNotMatch(shown, /otter one/);
    await page.locator('.hit > :visible', { hasText: 'otter two' }).waitFor();
    assert.equal(await page.locator('.hit').count(), 1);
  });
}

test('the image viewer closes with the permission to read a public channel', async (t) => {
  await channelWith('photos', bob);
  const { fileId } = await bob.upload({ channelId: 'photos', name: 'dot.gif', contentType: 'image/gif', data: PIXEL });
  await bob.send({ channelId: 'photos', text: 'look', fileIds: [fileId] });
  await open('photos', 'look');
  await page.click('.image-button');
  await see('#image-dialog img');
  t.after(async () => {
    await root.call('SetRoles', { userId: 'ann', roles: ['member'] }, RETRY);
    await page.reload();
  });
  await root.call('SetRoles', { userId: 'ann', roles: ['monitor'] }, RETRY);
  await gone('#image-dialog');
});

test('a message that waited for its file leaves the focus where the user types', async () => {
  await open('general', 'hello');
  const upload = new Promise((done) => {
    page.route(/\/v1\/files\?/, done, { times: 1 });
  });
  await page.setInputFiles('#attach-input', { name: 'slow.txt', mimeType: 'text/plain', buffer: Buffer.from('x') });
  await page.press('#composer-text', 'Enter');
  await see('#outbox .upload', 'slow.txt');
  await page.click('#details-button');
  await page.click('#topic-button');
  await see('#topic-text:focus');
  await (await upload).continue();
  await see('#messages .file-card', 'slow.txt');
  assert.equal(await page.evaluate(() => document.activeElement.id), 'topic-text');
  await page.keyboard.press('Escape'); // ends the edit, and leaves the panel open
  await see('#topic-button:focus');
  await page.keyboard.press('Escape');
});

test('the arrow up edits the last own reply in a thread', async () => {
  await channelWith('threads', bob, 'question');
  await ann.send({ channelId: 'threads', targetSequence: '1', text: 'my answer' });
  await ann.send({ channelId: 'threads', text: 'unrelated' });
  await open('threads/1/thread', 'unrelated');
  await see('#thread-messages .text', 'my answer');
  await page.press('#composer-text', 'ArrowUp');
  assert.equal(await page.inputValue('#composer-text'), 'my answer');
  assertNoComplaints(page);
});

test('the logout of a pasted token closes the notifications', async () => {
  const context = await browser.newContext(WITHOUT_WORKER);
  await context.addInitScript(recordNotices);
  const tab = await visit(browser, `${team.url}#general`, { context });
  await tab.getByRole('button', { name: 'Use a token instead' }).click();
  await tab.fill('#login-token', (await bob.call('CreateToken', { name: 'pasted' }, RETRY)).token);
  await tab.keyboard.press('Enter');
  await waitForText(tab, 'hello');
  await channelWith('private-words', root, '@bob for you');
  await noticeIs('private-words', 'root: @bob for you', tab);
  await fromAccountMenu(tab, '#name-button');
  await Promise.all([tab.waitForEvent('load'), tab.getByRole('button', { name: 'Log out' }).click()]);
  await noticeIs('private-words', null, tab);
});
