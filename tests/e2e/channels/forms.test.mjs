// Long: it opens a browser.
// The dialog that creates a channel, and what the tabs of a dialog keep.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openDetails } from '../lib/details.mjs';
import { interceptCalls, office, press, see } from '../lib/office.mjs';
import { fromAccountMenu } from '../lib/sidebar.mjs';

const scene = office();
const { call } = scene;

test('a new channel with the id of another neither opens that one nor makes it a default', async () => {
  await call('CreateChannel', { channelId: 'c', name: 'C++' });
  await call('CreateChannel', { channelId: 'plans', name: 'Roadmap' });
  const page = await scene.open(scene.root, '#general');
  for (const name of ['C#', 'C++', 'Plans']) {
    await page.click('#new-channel-button');
    await page.fill('#channel-name', name);
    await page.check('#channel-default');
    await page.click('#channel-submit');
    await see(page, '#channel-error', 'This id is taken');
    if (name !== 'Plans') await press(page, 'Cancel', '#channel-dialog');
  }
  await page.locator('#channel-id:focus').fill('plans-2');
  await page.click('#channel-submit');
  await see(page, '#channel-title-name', 'Plans');
  const { channels } = await call('ListChannels', { defaultOnly: true });
  assert.deepEqual(
    channels.map(({ channelId }) => channelId),
    ['plans-2'],
  );
});

test('a form that has created its channel can be sent again to finish', async () => {
  const page = await scene.open(scene.root, '#general');
  let hasRefused = false;
  await interceptCalls(page, ({ id, method }, socket) => {
    if (method !== 'SetChannelDefault' || hasRefused) return false;
    socket.send(JSON.stringify({ jsonrpc: '2.0', id, error: { code: 9, message: 'refused', data: {} } }));
    hasRefused = true;
    return true;
  });
  await page.click('#new-channel-button');
  await page.fill('#channel-name', 'News');
  await page.check('#channel-default');
  await page.click('#channel-submit');
  await see(page, '#channel-error', 'The channel was created, but');
  await page.click('#channel-submit');
  await see(page, '#channel-title-name', 'News');
});

test('a tab keeps what was typed while another is open', async () => {
  const page = await scene.open(scene.root, '#general');
  const visit = async (...names) => {
    for (const name of names) await page.getByRole('tab', { name, exact: true }).click();
  };
  await openDetails(page, 'Settings');
  await page.fill('#settings-name', 'Everybody');
  await visit('Members', 'Settings', 'Settings');
  assert.equal(await page.inputValue('#settings-name'), 'Everybody');
  await press(page, 'Save', '#settings-form');
  await see(page, '#channel-title-name', 'Everybody');

  await fromAccountMenu(page, '#name-button');
  await page.fill('#profile-name', 'Ruth');
  await visit('Sessions', 'Profile');
  assert.equal(await page.inputValue('#profile-name'), 'Ruth');
});
