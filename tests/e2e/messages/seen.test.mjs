// "Seen" in the web UI, in channels whose members share their read marks.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { say } from '../lib/browser.mjs';
import { RETRY, office, see } from '../lib/office.mjs';

/** @type {any} */
const scene = office();

/** @param {boolean} sharesReads */
async function openRoom(sharesReads) {
  const request = { name: 'room', memberIds: ['bob'], sharesReads };
  const { channelId } = (await scene.ann.call('CreatePrivateChannel', request, RETRY)).channel;
  const { sequence } = await scene.ann.send({ channelId, text: 'First' });
  await scene.bob.call('MarkRead', { channelId, sequence }, RETRY);
  return { channelId, page: await scene.open(scene.ann, `#${encodeURIComponent(channelId)}`) };
}

test('it stands under the latest own message that somebody else has read', async () => {
  const { channelId, page } = await openRoom(true);
  await see(page, '.message:has(#seen)', 'First');
  await say(page, 'Second');
  await see(page, '#messages .text', 'Second');
  await see(page, '.message:has(#seen)', 'First');
  const { sequence } = await scene.bob.send({ channelId, text: 'Third' });
  await scene.bob.call('MarkRead', { channelId, sequence }, RETRY);
  await see(page, '.message:has(#seen)', 'Second');
  assert.equal(await page.locator('#seen').count(), 1);
});

test('other channels have none', async () => {
  const { channelId, page } = await openRoom(false);
  await scene.bob.send({ channelId, text: 'Second' });
  await see(page, '#messages .text', 'Second');
  assert.equal(await page.locator('#seen').count(), 0);
});
