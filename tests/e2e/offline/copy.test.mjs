// The offline copy: what can be read without a connection, when it is erased, and storage that fails.
// Long: it loads the web UI many times, and waits for the background reads.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { blackPng } from '../../integration/lib/images.mjs';
import { WITHOUT_WORKER, assertNoComplaints, launch, say, visit } from '../lib/browser.mjs';
import { fromAccountMenu, readAll } from '../lib/sidebar.mjs';
import { PASSWORD, SETUP_CODE, Team, join } from '../lib/team.mjs';

const RETRY = { retry: true };
const DAY_MS = 86400000;
let browser;
let team;
let root;
let ann;
let page;

// Runs in the page. The test sets what goes wrong in localStorage.
function sabotage() {
  if (window.location.origin === 'null') return;
  const { now } = Date;
  Date.now = () => now() + Number(localStorage.shiftMs ?? 0);
  window.WebSocket = class extends WebSocket {
    constructor(...given) {
      if (localStorage.isOffline) throw new Error('offline');
      super(...given);
    }
  };
  // Longer than any read of the vault waits for.
  function slowly(begin) {
    const late = {};
    setTimeout(() => {
      begin().onsuccess = ({ target: { result } }) => Object.assign(late, { result }).onsuccess();
    }, 3500);
    return late;
  }
  const [{ open }, { put }] = [IDBFactory.prototype, IDBObjectStore.prototype];
  IDBFactory.prototype.open = function openOrFail(name, version) {
    const fault = name.includes('copy') && localStorage.fault;
    if (fault === 'denied') throw new DOMException('', 'SecurityError');
    if (fault === 'slow') return slowly(() => open.call(this, name, version));
    return fault === 'hanging' ? {} : open.call(this, name, version);
  };
  IDBObjectStore.prototype.put = function putOrFail(...given) {
    if (localStorage.fault === 'full' && this.name === 'rows') throw new DOMException('', 'QuotaExceededError');
    return put.apply(this, given);
  };
}

const set = (values) =>
  page.evaluate((given) => {
    Object.assign(localStorage, given);
  }, values);
const reload = (values) => set({ isOffline: '', fault: '', shiftMs: 0, ...values }).then(() => page.reload());
const connect = () => set({ isOffline: '' }).then(() => page.evaluate(() => window.dispatchEvent(new Event('online'))));
const go = (address) =>
  page.evaluate((hash) => {
    window.location.hash = hash;
  }, address);
const see = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const current = () => see('.timeline-frame:has(#timeline-stale[hidden]) #timeline[aria-busy=false] .text');
const stored = (kind, name) =>
  page.evaluate(
    async (key) => JSON.stringify(await (await window.importApp()).copy.vault.get(...key)) ?? '',
    [kind, name],
  );
const kept = (kind, name, words) =>
  until(`${words} in the copy`, async () => (await stored(kind, name)).includes(words), { every: 250 });
const whole = () => Promise.all([kept('tail', 'general', 'hello'), kept('state', '', 'Rita Root')]);
const erased = () =>
  until('no copy', () =>
    page.evaluate(async () => !/copy/.test(JSON.stringify([Object.keys(localStorage), await indexedDB.databases()]))),
  );
const markIn = async (channelId) =>
  Number((await ann.call('ListUnread', {})).rows.find((row) => row.channelId === channelId).readSequence);
const flood = (channelId, length) =>
  Promise.all(Array.from({ length }, (_, i) => root.send({ channelId, text: `line ${i + 1}.` })));

async function logIn() {
  await page.locator('#login-username').fill('ann');
  await page.locator('#login-password').fill(PASSWORD);
  await page.keyboard.press('Enter');
  await go('general');
  await current();
}

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  root = await team.register(SETUP_CODE, 'root', 'Rita Root');
  ann = await team.register((await root.call('CreateInvite', { roles: ['member'] }, RETRY)).code, 'ann');
  await root.call('SetAvatar', { image: blackPng(20, 20).toString('base64') }, RETRY);
  for (const channelId of ['general', 'unread', 'old', 'elsewhere']) {
    await root.call('CreateChannel', { channelId }, RETRY);
    if (channelId !== 'elsewhere') await join([ann], channelId);
    await root.send({ channelId, text: `hello ${channelId}` });
    await root.send({ channelId, text: `reply in ${channelId}`, targetSequence: 1, inThread: true });
  }
  await flood('old', 210);
  const context = await browser.newContext({ ...WITHOUT_WORKER, viewport: { width: 390, height: 664 } });
  await context.addInitScript(sabotage);
  page = await visit(browser, team.url, { context });
  await logIn();
});
after(async () => {
  await browser?.close();
  await team?.stop();
  assertNoComplaints(page);
});

test('opened and unread conversations can be read offline, and the rest loads by itself later', async () => {
  await go('old/1/thread');
  await kept('tail', 'old', btoa('reply in old'));
  await go('general');
  await current();
  const { fileId } = await root.upload({
    channelId: 'unread',
    data: blackPng(40, 30),
    name: 'a.png',
    contentType: 'image/png',
  });
  await root.send({ channelId: 'unread', text: 'photo', fileIds: [fileId] });
  await root.send({ channelId: 'general', kind: 'REACTION', text: '👍', targetSequence: 1 });
  await root.send({ channelId: 'general', kind: 'EDIT', text: 'hello again', targetSequence: 1 });
  await Promise.all([kept('tail', 'general', 'again'), kept('preview', fileId, '{}'), whole()]);
  assert.equal(await markIn('unread'), 0);

  await reload({ isOffline: 'yes' });
  await see('#messages', /Rita Root.*hello again.*👍.*1 reply/s);
  await Promise.all([see('#timeline-stale'), see('#messages [data-picture]')]);
  for (const channelId of ['general', 'old']) {
    await go(`${channelId}/1/thread`);
    await see('#thread-messages', `reply in ${channelId}`);
  }
  await go('unread');
  await see('#messages img[src^="blob:"]');
  await page.waitForFunction(async () => (await window.importApp()).memory.markIn('unread') === 3);
  await flood('unread', 2);
  await go('elsewhere');
  await page.reload();
  await see('#timeline-edge', 'not kept on this device');
  await page.locator('#inbox-button').dispatchEvent('click');
  await see('#list-status', 'Waiting for a connection');
  await connect();
  await see('#list-status', 'Nothing here');
  await page.keyboard.press('Escape');
  await see('#messages', 'hello elsewhere');
  await until('the mark of what was read offline', async () => (await markIn('unread')) === 3);
  await until(
    'and that of the thread',
    async () => (await ann.call('MarkRead', { channelId: 'general', rootSequence: 1 }, RETRY)).sequence === '2',
  );
  assert.equal(await markIn('old'), 0);
});

test('the mark of the copy does not cover the text at the start of a channel', async () => {
  await reload({ isOffline: 'yes' });
  await go('general');
  await page.setViewportSize({ width: 390, height: 320 }); // the messages fill it
  await Promise.all([see('#timeline-stale'), see('#timeline-edge', 'begins')]);
  const gap = await page.evaluate(() => {
    document.getElementById('timeline').scrollTop = 0;
    const text = document.createRange();
    text.selectNodeContents(document.getElementById('timeline-edge'));
    return text.getBoundingClientRect().top - document.getElementById('timeline-stale').getBoundingClientRect().bottom;
  });
  await page.setViewportSize({ width: 390, height: 664 });
  await connect();
  await current();
  assert.ok(gap >= 0, `${gap} px`);
});

test('what arrives behind the copy opens at its first message, and stays unread below the screen', async () => {
  await go('unread');
  await kept('tail', 'unread', 'line 2.');
  for (const count of [60, 230]) {
    await ann.call('MarkRead', { channelId: 'unread', sequence: count === 60 ? 5 : 65 }, RETRY);
    await reload({ isOffline: 'yes' });
    await go('general');
    await see('#messages', 'hello again');
    await go('unread');
    await see('#messages', 'line');
    const last = Number((await flood('unread', count)).at(-1).sequence);
    await connect();
    await see(`#messages [data-sequence="${last - count + 1}"] .divider`, 'New');
    await until('a mark', async () => (await markIn('unread')) > last - count);
    assert.ok((await markIn('unread')) < last - count + 30);
    await kept('tail', 'unread', `line ${count}.`);
  }
});

test('rows neither move nor are replaced when the cluster confirms them', async () => {
  await reload({ isOffline: 'yes' });
  await see('#banner');
  await page.locator('#timeline').hover();
  await page.mouse.wheel(0, -300);
  await see('#jump-button');
  const row = await page.locator('#messages > li').nth(30).elementHandle();
  await row.waitForElementState('stable');
  const { y } = await row.boundingBox();
  await connect().then(current);
  await page.locator('#banner').waitFor({ state: 'hidden' });
  assert.ok(Math.abs((await row.boundingBox()).y - y) <= 1);
  await go('general');
});

test('"Mark all as read" after an offline start spares what has arrived unseen, and that is announced', async () => {
  await root.send({ channelId: 'unread', text: '@ann known' });
  await Promise.all([kept('tail', 'unread', 'known'), kept('state', '', 'inboxUnread\\",1')]);
  await reload({ isOffline: 'yes' });
  await Promise.all([see('#banner'), see('#back-count')]);
  await root.send({ channelId: 'old', text: '@ann unseen' });
  await readAll(page);
  await page.click('#sidebar-note-close');
  await page.locator('#back-count').waitFor({ state: 'hidden' });
  await connect();
  await see('#alert-notice');
  await page.waitForFunction(() => !localStorage['raftogram.@ann/actions']);
  assert.deepEqual(
    (await ann.call('ListInbox', { unreadOnly: true })).items.map(({ text }) => text),
    ['@ann unseen'],
  );
});

test('a reconnection that restarts the timeline closes neither the viewer nor the thread', async () => {
  const { fileId } = await root.upload({
    channelId: 'old',
    data: blackPng(40, 30),
    name: 'b.png',
    contentType: 'image/png',
  });
  const { sequence } = await root.send({ channelId: 'old', text: 'photo', fileIds: [fileId] });
  await go(`old/${sequence}/thread`);
  await kept('preview', fileId, '{}');
  await reload({ isOffline: 'yes' });
  await see('#thread-messages img');
  await say(page, 'from the tunnel');
  await page.locator('#thread-messages img').click();
  await see('#image-dialog');
  await page.evaluate(() =>
    new MutationObserver(() => {
      window.hasBoxMoved = true;
    }).observe(document.querySelector('.thread-box'), { childList: true }),
  );
  await root.send({ channelId: 'old', text: 'in the gap', targetSequence: sequence, inThread: true });
  await flood('old', 201);
  await connect();
  await kept('tail', 'old', 'from the tunnel');
  await page.locator('#image-dialog').getByRole('button', { name: 'Close' }).click();
  await see('#thread-messages', /in the gap.*from the tunnel/s);
  await page.locator('#outbox > li').waitFor({ state: 'detached' });
  assert.equal(await page.evaluate(() => window.hasBoxMoved), undefined);
  await go('general');
});

test('a lost role removes a channel that is neither open nor in the sidebar', async (t) => {
  await go('elsewhere');
  await kept('tail', 'elsewhere', 'hello');
  await go('general');
  await reload();
  await current();
  await root.send({ channelId: 'unread', text: 'after the first pass' });
  await kept('tail', 'unread', 'after the first pass');
  t.after(() =>
    root
      .call('SetRoles', { userId: 'ann', roles: ['member'] }, RETRY)
      .then(() => reload())
      .then(whole),
  );
  await root.call('SetRoles', { userId: 'ann', roles: [] }, RETRY);
  await until('its removal', async () => (await stored('tail', 'elsewhere')) === '', { every: 250 });
});

test('the copy ends after 30 days without a connection, and when the clock is set back', async () => {
  await page.evaluate(() => {
    localStorage['raftogram.session'] = JSON.stringify({
      ...JSON.parse(localStorage['raftogram.session']),
      expiresUnixMs: 9e12,
    });
  });
  await reload({ isOffline: 'yes', shiftMs: 29 * DAY_MS });
  await see('#messages', 'hello');
  for (const days of [20, 30.1]) {
    await reload({ isOffline: 'yes', shiftMs: days * DAY_MS });
    await erased();
    await set({ shiftMs: 0 }).then(connect).then(whole);
  }
});

test('a copy that is slow to read appears late', async () => {
  await go('general');
  await reload().then(current).then(whole);
  await reload({ isOffline: 'yes', fault: 'slow' });
  await see('#messages', /Rita Root.*hello/s);
  await go('');
  await see('#sidebar', 'unread');
  await go('general');
  await reload().then(current);
});

// open-webui#29538 and Dexie.js#1139: a page that waits for a hanging database, or fails with a closed one.
test('the web UI works with storage that is damaged, dropped, hanging, denied or full', async () => {
  await page.evaluate(
    () =>
      new Promise((done) => {
        indexedDB.open('raftogram.copy/').onsuccess = ({ target: { result } }) => {
          const rows = result.transaction('rows', 'readwrite').objectStore('rows');
          rows.getAllKeys().onsuccess = ({ target }) =>
            target.result.forEach((key, i) =>
              rows.put(i % 2 ? 7 : { iv: new Uint8Array(12), data: new ArrayBuffer(40) }, key),
            );
          rows.transaction.oncomplete = () => done(result.close());
        };
      }),
  );
  await reload().then(current).then(whole);
  await page.evaluate(
    () =>
      new Promise((done) => {
        indexedDB.deleteDatabase('raftogram.copy/').onsuccess = () => done();
      }),
  );
  await root.send({ channelId: 'general', text: 'after the drop' });
  await whole();
  for (const fault of ['hanging', 'denied', 'full']) {
    await reload({ fault }).then(current);
    if (fault !== 'hanging') await erased();
  }
  await reload().then(whole);
});

// chatwoot#15585: another tab blocks the deletion, or writes the rows back.
test('a logout erases the copy, also offline and with another tab', async () => {
  const other = await visit(browser, `${team.url}#general`, { context: page.context() });
  await other.locator('#timeline[aria-busy=false] .text').first().waitFor();
  await page.bringToFront();
  await go('');
  await reload({ isOffline: 'yes' });
  await see('#sidebar-stale');
  // A logout removes the keys that begin with "raftogram.@ann/".
  assert.ok(await page.evaluate(() => JSON.parse(localStorage['raftogram.@ann/copy/']).key));
  await fromAccountMenu(page, '#name-button');
  await Promise.all([
    page.getByRole('button', { name: 'Log out', exact: true }).click(),
    flood('general', 3),
    page.waitForEvent('load'),
  ]);
  await erased();
  await see('#login-why', 'logged out in this browser');
  await other.close();
  await connect();
});

test('a refused session loses its copy, and a shared computer gets none', async () => {
  await logIn().then(whole);
  const { token } = await page.evaluate(() => JSON.parse(localStorage['raftogram.session']));
  await team
    .connect({ getToken: () => token })
    .call('Logout', {})
    .catch(() => {});
  team.clients.at(-1).close();
  await page.getByLabel('This is a shared computer').check();
  await erased();
  await logIn();
  await erased();
  await page.evaluate(() => localStorage.removeItem('raftogram.sharedComputer'));
});

test('http.offline_copy: false erases the copy', async () => {
  await reload().then(whole);
  const { cluster } = team;
  await cluster.stopNode(0);
  cluster.extra = 'http:\n  offline_copy: false\n';
  cluster.writeConfigs();
  cluster.startNode(0);
  await erased();
  await reload().then(current).then(erased);
});
