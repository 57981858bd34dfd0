// The unread counts of the page.
// Long: it opens a browser for each test.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { people } from '../lib/people.mjs';

const COUNT = 60;
const scene = people();
const idOf = (i) => `channel-${String(i).padStart(2, '0')}`;

// Opens the page as ann, who has one unread message in each channel but the open one.
function annWithUnread() {
  scene.cluster.create('a');
  for (let i = 0; i < COUNT; i += 1) scene.fill(idOf(i), 1);
  return scene.person(0, { name: 'ann', hash: '#a' });
}

const counted = (page, count) => until(`${count} in the title`, async () => (await page.title()).startsWith(`(${count}) `));

test('a count that comes late is no reason for a notification', async () => {
  const page = await annWithUnread();
  await page.evaluate(() => {
    window.told = [];
    window.Notification = class {
      static permission = 'granted';

      constructor(title) { window.told.push(title); }
    };
    localStorage.setItem('raftogram.notices', 'true');
    document.hasFocus = () => false;
  });
  let total = COUNT;
  await until('notifications to have loaded', () => {
    scene.fill(idOf(1), 1);
    total += 1;
    return page.evaluate(() => window.told.length > 0);
  });
  scene.cluster.countsUnread = true;
  for (let i = 0; i < COUNT; i += 1) scene.cluster.changed(idOf(i));
  await counted(page, total);
  scene.fill(idOf(0), 1);
  await counted(page, total + 1);
  await page.waitForFunction(() => window.told.includes('#channel-00'));
  assert.deepEqual(new Set(await page.evaluate(() => window.told)), new Set(['#channel-01', '#channel-00']));
});

test('new messages, and reading them, move no row', async () => {
  for (const channelId of ['a', 'b', 'c']) scene.cluster.create(channelId);
  scene.cluster.countsUnread = true;
  const page = await scene.person(0, { name: 'ann', hash: '#a' });
  const row = page.locator('#channel-list [data-channel-id="c"]');
  const box = await row.boundingBox();
  for (const channelId of ['b', 'c']) scene.fill(channelId, 1);
  await counted(page, 2);
  assert.deepEqual(await row.boundingBox(), box);
  await page.getByRole('link', { name: 'b 1 unread message' }).click();
  await counted(page, 1);
  assert.deepEqual(await row.boundingBox(), box);
  assert.equal(await page.locator('#channels :is(.fold-button, .menu-button)').count(), 0, 'without an account there is nothing to arrange');
});
