// Deleting a channel in the chat, and the ways back.
// Long: it opens a browser for each test.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findings } from '../lib/axe.mjs';
import { openDetails } from '../lib/details.mjs';
import { RETRY, interceptCalls, office, press, see } from '../lib/office.mjs';
import { fromAccountMenu } from '../lib/sidebar.mjs';

const scene = office();

async function remove(page) {
  await openDetails(page, 'Settings');
  await press(page, 'Delete…');
  await press(page, 'Delete', '#confirm-dialog');
}

test('a creator gets a deleted channel back by Undo, from the trash, and when creating its id', async () => {
  await scene.channel('plans', scene.ann);
  await scene.ann.send({ channelId: 'plans', text: 'first plan' });
  const page = await scene.open(scene.ann, '#plans');
  await page.fill('#composer-text', 'second plan');
  await remove(page);
  await see(page, '#sidebar-note', '#plans is in the trash');
  await see(page, '#send-alerts', 'unsent text');
  await press(page, 'Undo');
  await see(page, '#messages', 'first plan');
  assert.equal(await page.inputValue('#composer-text'), 'second plan');
  assert.equal(await page.textContent('#send-alerts'), '');

  await remove(page);
  await see(page, '#channel-title', 'general');
  await fromAccountMenu(page, '#trash-button');
  await see(page, '#trash-list', /plans.*Deleted by ann/);
  assert.deepEqual(await findings(page, '#trash-dialog'), []);
  await press(page, 'Restore: #plans');
  await see(page, '#messages', 'first plan');

  await scene.ann.call('TrashChannel', { channelId: 'plans' }, RETRY);
  await see(page, '#timeline', 'deleted');
  await page.click('#new-channel-button');
  await page.fill('#channel-name', 'Plans');
  await press(page, 'Create');
  await press(page, 'Restore it');
  await see(page, '#messages', 'first plan');
});

test('whoever was writing in a trashed channel is offered their text, also in a private one', async () => {
  await scene.channel('lunch');
  const { channel } = await scene.call('CreatePrivateChannel', { name: 'Secret', memberIds: ['bob'] });
  const page = await scene.open(scene.bob, '');
  for (const channelId of ['lunch', channel.channelId]) {
    await page.click(`#channel-list a[href="#${channelId}"]`);
    await page.fill('#composer-text', `draft for ${channelId}`);
    await scene.call('TrashChannel', { channelId });
    await see(page, '#timeline', 'deleted');
    await press(page, 'Show', '#send-alerts');
    assert.equal(await page.inputValue('#unsent-text'), `draft for ${channelId}`);
    await press(page, 'Discard it');
  }
  assert.doesNotMatch(
    await page.evaluate(() => JSON.stringify([{ ...localStorage }, { ...sessionStorage }])),
    /draft for/,
  );
});

test('a new channel whose permissions arrive late is never deleted at once, and then goes to the trash', async () => {
  const page = await scene.open(scene.root, '#general');
  let isHeld = true;
  const held = [];
  const pass = await interceptCalls(page, (request) => isHeld && request.params?.withPermissions && held.push(request));
  await page.click('#new-channel-button');
  await page.fill('#channel-name', 'late');
  await press(page, 'Create');
  await see(page, '#channel-title', 'late');
  await openDetails(page, 'Settings');
  await see(page, '#details-dialog-panel', '0 messages');
  assert.equal(await page.getByRole('button', { name: 'Delete…' }).isVisible(), false);
  isHeld = false;
  held.forEach(pass);
  await press(page, 'Delete…');
  await press(page, 'Delete', '#confirm-dialog');
  await see(page, '#sidebar-note', '#late is in the trash');
});
