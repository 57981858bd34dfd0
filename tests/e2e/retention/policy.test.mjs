// The organization's retention policy in the web UI: the admin's section, and what members see.
import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { openAdmin } from '../lib/admin.mjs';
import { findings } from '../lib/axe.mjs';
import { exposeApp, say, texts } from '../lib/browser.mjs';
import { closeDetails, openDetails } from '../lib/details.mjs';
import { RETRY, interceptCalls, office, press, see } from '../lib/office.mjs';

const DAY_MS = 86400000;
const scene = office();

const set = (request) => scene.call('SetRetentionPolicy', request);
const get = () => scene.call('GetRetentionPolicy');
const send = (channelId, text, more) => scene.bob.call('SendMessage', { channelId, text, ...more }, RETRY);
afterEach(() => set({}));

async function openTab() {
  const page = await scene.open(scene.root, '#general');
  await openAdmin(page, 'Retention');
  return page;
}

test('a policy says what it will delete before it is saved, and is taken back with one click', async () => {
  for (const text of ['one', 'two', 'three']) await send('general', text);
  await send('general', '👍', { kind: 'REACTION', targetSequence: 1 });
  await scene.call('SetPinned', { channelId: 'general', sequence: 1, isPinned: true });
  await scene.call('SetHold', { holdId: 'case', channelIds: ['general'] });
  const page = await openTab();
  await see(page, '#retention-erasure', 'leaves the servers’ disks within 7 days.');
  await page.selectOption('#retention-public-unit', 'days');
  await page.fill('#retention-public', '2');
  await page.selectOption('#retention-direct-unit', 'years');
  await page.fill('#retention-direct', '2');
  await press(page, 'Save', '#retention-form');
  await see(page, '#confirm-dialog', /Public channels2 daysPrivate channelsfor everDirect messages2 years/);
  await see(page, '#confirm-text', /^On .+ for good\. Conversations: 1\. Messages: about 3\./);
  await see(page, '#confirm-text', /Pinned messages among them: 1\. Holds cover 1 of these conversations\. .*kept for/);
  await scene.call('ReleaseHold', { holdId: 'case' });
  await press(page, 'Cancel', '#confirm-dialog');
  await page.locator('#retention-form [type=submit]:not([aria-disabled])').waitFor();
  assert.ok(!(await get()).pending);

  await press(page, 'Save', '#retention-form');
  await press(page, 'Schedule the deletion');
  await see(page, '#retention-pending', '2 years');
  assert.deepEqual(Object.values((await get()).pending).map(Number), [2 * DAY_MS, 0, 730 * DAY_MS]);
  assert.deepEqual(await findings(page), []);
  await press(page, 'Take it back');
  await see(page, '.outcome', 'taken back');
  assert.ok(!(await get()).pending);

  await openAdmin(page, 'Events');
  await see(
    page,
    '#event-list',
    'set the retention policy (public channels: at most 2 days; private channels: for ever',
  );
});

test('a longer age needs no question, and an age in another unit stays exact', async () => {
  await set({ publicMaxAgeMs: DAY_MS, privateMaxAgeMs: 36 * 3600000, delayMs: 1 });
  await until('the policy', async () => !(await get()).pending);
  const page = await openTab();
  await page.fill('#retention-public', '30');
  await press(page, 'Save', '#retention-form');
  await see(page, '.outcome', 'saved');
  assert.deepEqual(Object.values((await get()).policy).map(Number), [30 * DAY_MS, 36 * 3600000, 0]);
});

test('members see the shorter limit, and a notice where a pending policy will delete something', async () => {
  await scene.call('CreateChannel', { channelId: 'brief', retention: { maxAgeMs: DAY_MS } });
  await scene.channel('empty');
  await Promise.all([send('brief', 'hello'), send('general', 'hello')]);
  await set({ publicMaxAgeMs: 3 * DAY_MS });
  const page = await scene.open(scene.ann, '#general');
  await see(page, '#retention-notice:visible', /^From .+ kept for only 3 days\./);
  const detailsOf = async (channelId, text) => {
    await page.evaluate((hash) => window.location.assign(hash), `#${channelId}`);
    await see(page, '#channel-title', channelId);
    await openDetails(page);
    await see(page, '#details-dialog', text);
    const all = await page.textContent('#details-dialog');
    await closeDetails(page);
    return all;
  };
  assert.doesNotMatch(await detailsOf('brief', 'Messages here are kept for 1 day.'), /3 days/);
  assert.ok(await page.isHidden('#retention-notice'));
  await detailsOf('empty', 'kept for only 3 days');
  assert.ok(await page.isHidden('#retention-notice'));
  await detailsOf('general', 'kept for only 3 days');
  await press(page, 'Hide this hint', '#retention-notice');
  await page.reload();
  await page.locator('#retention-notice').waitFor({ state: 'attached' });
  await detailsOf('general', 'kept for only 3 days');
  assert.ok(await page.isHidden('#retention-notice'));
});

test('a policy that cannot be read leaves the channel’s own limit', async () => {
  const page = await scene.open(scene.ann, '#brief');
  let refusals = 0;
  await interceptCalls(page, ({ id, method }, socket) => {
    if (method !== 'GetRetentionPolicy') return false;
    refusals += 1;
    socket.send(JSON.stringify({ jsonrpc: '2.0', id, error: { code: 13, message: 'broken' } }));
    return true;
  });
  await until('the call', () => refusals > 0);
  await openDetails(page);
  await see(page, '#details-dialog', 'Messages here are kept for 1 day.');
});

test('an open tab learns at once of a policy that is set, or taken back', async () => {
  await send('general', 'hello');
  await set({ publicMaxAgeMs: 3 * DAY_MS });
  const page = await scene.open(scene.ann, '#general');
  await see(page, '#retention-notice:visible', 'kept for only 3 days');
  await set({ publicMaxAgeMs: 2 * DAY_MS });
  await see(page, '#retention-notice:visible', 'kept for only 2 days');
  await set({});
  await page.locator('#retention-notice').waitFor({ state: 'hidden' });
});

test('an open tab and its offline copy lose every message that expires, and go on', async () => {
  const keptTexts = (page) =>
    page.evaluate(async () => {
      const { copy } = await window.importApp();
      return JSON.stringify([await copy.vault.get('tail', 'shown'), await copy.vault.get('tail', 'left')]);
    });
  for (const channelId of ['shown', 'left']) {
    await scene.channel(channelId);
    const { sequence } = await send(channelId, `perishable in ${channelId}`);
    await send(channelId, 'perishable reply', { targetSequence: sequence, inThread: true });
  }
  const page = await scene.open(scene.ann, '#left');
  await exposeApp(page);
  await page.reload();
  await see(page, '#messages', 'perishable in left');
  await page.click('#sections a[href="#shown"]');
  await until('the copy', async () => /in shown.*in left/.test(await keptTexts(page)));

  await set({ publicMaxAgeMs: 1000, delayMs: 1 });
  await see(page, '#timeline-edge', 'Earlier messages are no longer kept.');
  await until('an empty copy', async () => !(await keptTexts(page)).includes('perishable'));
  assert.deepEqual(await texts(page), []);
  await set({ publicMaxAgeMs: 90 * DAY_MS });

  await say(page, 'after the expiry');
  await see(page, '#messages', 'after the expiry');
  await page.click('#sections a[href="#left"]');
  await page.reload();
  await see(page, '#timeline-edge', 'Earlier messages are no longer kept. Messages here are kept for 90 days.');
  await send('left', 'live again');
  await see(page, '#messages', 'live again');
  await until('the new message in the copy', async () => (await keptTexts(page)).includes('live again'));
});
