// The settings of a channel on the page of a real node: offered to those whose roles allow them, by mouse
// and by keyboard, on a narrow screen too.
// Long: it opens a browser for each test, and runs axe.
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, beforeEach, test } from 'node:test';
import axe from 'axe-core';
import { until } from '../../integration/lib/cluster.mjs';
import { Issuer } from '../../integration/lib/tokens.mjs';
import { assertNoComplaints, launch, shot, WITHOUT_WORKER } from '../lib/browser.mjs';
import { openDetails } from '../lib/details.mjs';
import { Shipped } from '../lib/shipped.mjs';

const TIMEOUT = { timeout: 300000 };
const PATIENCE = { timeout: 30000 };
const DAY_MS = 24 * 3600 * 1000;
let browser;
let cluster;
let issuer;
let client;
let pages;

before(async () => {
  browser = await launch();
  const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
  issuer = new Issuer(dir);
  cluster = await Shipped.start({
    dir,
    size: 1,
    extra: `auth:
  mode: required
  jwt: {keys_dir: ${issuer.dir}}
  roles:
    member: {channels: {"*": [read, send]}}
    moderator: {channels: {"*": [read, send, moderate]}}
    admin: {channels: {"*": [read, send, create, moderate, manage]}, cluster: [status]}
`,
    metadata: { authorization: `Bearer ${issuer.token('root', ['admin'])}` },
  });
  client = cluster.client(cluster.nodes[0]);
});
after(async () => {
  await browser?.close();
  await cluster?.destroy();
});
beforeEach(() => { pages = []; });
afterEach(async () => {
  await Promise.all(pages.map((page) => page.context().close()));
  pages.forEach(assertNoComplaints);
});

async function fill(channelId, count) {
  await client.createChannel({ channelId });
  await client.sendAll(Array.from({ length: count }, (_, i) => ({ channelId, payload: Buffer.from(`word ${i + 1}`) })));
}

async function person(role, channelId, options = {}) {
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, ...WITHOUT_WORKER, ...options });
  await context.addInitScript((token) => {
    if (window.location.origin !== 'null') sessionStorage.setItem('raftogram.token', token);
  }, issuer.token('ann', [role]));
  const page = await context.newPage();
  page.complaints = [];
  page.on('pageerror', (error) => page.complaints.push(String(error)));
  pages.push(page);
  await page.goto(`http://${cluster.nodes[0].http}/#${channelId}`);
  await page.getByRole('textbox', { name: 'Message' }).waitFor(PATIENCE);
  await page.locator('#messages .text').last().waitFor(PATIENCE);
  return page;
}

const info = async (channelId) => (await client.channels({ prefix: channelId, limit: 1 })).channels[0];
const texts = (page) => page.locator('#messages .text').allTextContents();
async function confirm(page, name) {
  await page.locator('#confirm-dialog').getByRole('button', { name }).click();
}

test('each part is offered to those whose roles allow it', TIMEOUT, async () => {
  await fill('rights', 1);
  const member = await person('member', 'rights');
  await openDetails(member);
  assert.deepEqual(await member.getByRole('tab').allTextContents(), ['About', 'People', 'Notifications']);
  const moderator = await person('moderator', 'rights');
  await openDetails(moderator, 'Settings');
  await moderator.getByRole('button', { name: 'Remove…' }).waitFor();
  assert.equal(await moderator.getByRole('button', { name: 'Save' }).isVisible(), false);
  assert.equal(await moderator.getByRole('button', { name: 'Delete…' }).isVisible(), false);
});

test('a new name and new limits are stored, and a limit that nobody touched stays exactly', TIMEOUT, async () => {
  await fill('limits', 30);
  await client.call(client.messenger, 'UpdateChannel', { channelId: 'limits', retention: { maxAgeMs: DAY_MS + 1, dedupeWindowMs: 12345, expireNewest: false } });
  const page = await person('admin', 'limits');
  await openDetails(page, 'Settings');
  const dialog = page.locator('#details-dialog-panel');
  await dialog.getByText('30 messages').waitFor();
  assert.equal(await dialog.getByLabel('also removes the newest').isChecked(), false);
  await dialog.getByLabel('Name').fill('Limits, new');
  await dialog.getByLabel('Messages', { exact: true }).fill('10');
  assert.match(await dialog.locator('#settings-messages-note').textContent(), /edits, reactions/);
  await dialog.getByRole('button', { name: 'Save' }).click();
  await confirm(page, 'Cancel');
  assert.equal((await info('limits')).firstSequence, '1');
  await dialog.getByRole('button', { name: 'Save' }).click();
  await confirm(page, 'Change');
  await page.getByRole('heading', { name: '# Limits, new' }).waitFor(PATIENCE);
  const { firstSequence, retention } = await info('limits');
  assert.deepEqual([firstSequence, retention],
    ['21', { maxMessages: '10', maxBytes: '0', maxAgeMs: `${DAY_MS + 1}`, dedupeWindowMs: '12345', expireNewest: false }]);
  await until('what is left', async () => (await texts(page))[0] === 'word 21', PATIENCE);
});

test('a new age limit removes the newest message too, unless its box is cleared', TIMEOUT, async () => {
  await fill('aging', 1);
  const page = await person('admin', 'aging');
  const dialog = page.locator('#details-dialog-panel');
  for (const expireNewest of [true, false]) {
    await openDetails(page, 'Settings');
    await dialog.getByText('1 message').waitFor();
    await dialog.getByLabel('Age', { exact: true }).fill('30');
    if (!expireNewest) await dialog.getByLabel('also removes the newest').click();
    await dialog.getByRole('button', { name: 'Save' }).click();
    await confirm(page, 'Change');
    await until('the setting', async () => (await info('aging')).retention.expireNewest === expireNewest, PATIENCE);
    await page.reload();
  }
});

test('messages are removed by keyboard alone, and the page shows what is left', TIMEOUT, async () => {
  await fill('purge', 5);
  const page = await person('moderator', 'purge');
  await page.focus('#details-button');
  await page.keyboard.press('Enter');
  await page.getByRole('tab', { name: 'About' }).waitFor();
  await page.keyboard.press('End');
  await page.getByLabel('Sent before').waitFor();
  const remove = page.getByRole('button', { name: 'Remove…' });
  for (let i = 0; i < 20 && !await remove.evaluate((button) => button === document.activeElement); i += 1) await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: 'Remove 5 messages?' }).waitFor();
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await until('an empty channel', async () => (await texts(page)).length === 0, PATIENCE);
  assert.equal((await info('purge')).firstSequence, '6');
  await client.send({ channelId: 'purge', payload: Buffer.from('next') });
  await page.locator('#messages .text', { hasText: 'next' }).waitFor(PATIENCE);
});

test('a deleted channel leaves the lists of all, and whoever has it open is told', TIMEOUT, async () => {
  await fill('ending', 2);
  const admin = await person('admin', 'ending');
  const member = await person('member', 'ending');
  await openDetails(admin, 'Settings');
  await admin.getByRole('button', { name: 'Delete…' }).click();
  await confirm(admin, 'Delete');
  for (const page of [admin, member]) {
    await until('no such channel in the list', async () => await page.getByRole('link', { name: 'ending' }).count() === 0, PATIENCE);
  }
  await member.getByText('This channel was deleted.').waitFor(PATIENCE);
  await admin.getByRole('textbox', { name: 'Message' }).waitFor(PATIENCE);
  assert.equal(await info('ending'), undefined);
});

test('axe finds nothing in the dialogs, and a narrow screen holds them', TIMEOUT, async () => {
  await fill('looks', 3);
  for (const [colorScheme, width] of [['light', 1280], ['dark', 320]]) {
    const page = await person('admin', 'looks', { colorScheme, viewport: { width, height: 640 } });
    await page.evaluate(axe.source);
    const findings = async () => (await page.evaluate(() => window.axe.run())).violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html)}`);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width);
    await shot(page, `settings-button-${width}`);
    await openDetails(page, 'Settings');
    await page.getByRole('button', { name: 'Delete…' }).waitFor();
    assert.deepEqual(await findings(), []);
    const dialog = page.locator('#details-dialog-panel');
    assert.ok(await dialog.evaluate((element) => element.scrollWidth <= element.clientWidth), 'the dialog is too wide');
    await shot(page, `settings-${width}`);
    await page.getByRole('button', { name: 'Delete…' }).click();
    await page.getByRole('heading', { name: 'Delete #looks?' }).waitFor();
    assert.deepEqual(await findings(), []);
    await shot(page, `settings-confirm-${width}`);
  }
});
