// Without logins, each name in a browser has its own read marks, drafts and muted channels.
// Long: it reloads the page for each name.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { assertNoComplaints, launch, say, visit, WITHOUT_WORKER } from '../lib/browser.mjs';
import { isMuted, toggleMute } from '../lib/details.mjs';
import { waitForText } from '../lib/people.mjs';
import { Shipped } from '../lib/shipped.mjs';
import { fromAccountMenu } from '../lib/sidebar.mjs';

let browser;
let cluster;

before(async () => {
  [browser, cluster] = await Promise.all([launch(), Shipped.start({ size: 1 })]);
});
after(async () => {
  await browser?.close();
  await cluster?.destroy();
});

async function rename(page, name) {
  await fromAccountMenu(page, '#name-button');
  await page.fill('#name-text', name);
  await page.keyboard.press('Enter');
  await page.locator('#my-name', { hasText: name }).waitFor();
}

async function go(page, channelId) {
  await page.click(`.channel[href="#${channelId}"]`);
  await page.locator('#channel-title', { hasText: channelId }).waitFor();
}

test('a second name inherits nothing from the first, which finds its own again', async () => {
  const [node] = cluster.nodes;
  const url = cluster.urlOf(node);
  const call = async (method, params) =>
    (
      await fetch(`${url}raftogram.v1.Messenger/${method}`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(params),
      })
    ).json();
  const markOf = async (readerId) =>
    Number((await call('ListUnread', { readerId })).rows.find((row) => row.channelId === 'news').readSequence ?? 0);
  for (const channelId of ['general', 'news']) await call('CreateChannel', { channelId });
  const post = () => call('SendMessage', { channelId: 'news', authorId: 'cy', payload: btoa('for all') });
  await post();

  const page = await visit(browser, `${url}#news`, WITHOUT_WORKER);
  const unread = (count) =>
    page.locator('.channel[href="#news"] .unread', { hasText: new RegExp(`^${count}$`) }).waitFor();
  await waitForText(page, 'for all');
  await page.fill('#composer-text', 'before any name');
  await rename(page, 'ann');
  assert.equal(await page.inputValue('#composer-text'), 'before any name');
  await say(page, 'from ann');
  await until("ann's mark", async () => (await markOf('ann')) === 2);
  await go(page, 'general');
  await toggleMute(page);
  await page.fill('#composer-text', 'a draft of ann');
  await post();
  await unread(1);

  await rename(page, 'bo');
  for (const isReloaded of [false, true]) {
    if (isReloaded) await page.reload();
    await unread(3);
    assert.equal(await page.inputValue('#composer-text'), '');
    assert.equal(await isMuted(page), false);
  }
  assert.equal(await markOf('bo'), 0);
  await go(page, 'news');
  await until("bo's mark", async () => (await markOf('bo')) === 3);
  assert.equal(await page.locator('#messages .is-own').count(), 0);
  await go(page, 'general');

  await rename(page, 'ann');
  await unread(1);
  assert.equal(await page.inputValue('#composer-text'), 'a draft of ann');
  assert.equal(await isMuted(page), true);
  assert.equal(await markOf('ann'), 2);
  assertNoComplaints(page);
});
