// Setting an app up from a Slack manifest, in the admin's area.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { openAdmin } from '../lib/admin.mjs';
import { assertNoComplaints } from '../lib/browser.mjs';
import { RETRY, office, press, see } from '../lib/office.mjs';
import { checkScreen } from '../lib/screens.mjs';

const scene = office();
const YAML = readFileSync(new URL('../../fuzz/corpus/manifest/whole.yaml', import.meta.url), 'utf8');

test('a manifest adds a whole app or none, names what is not supported, and updates the app', async () => {
  const { root } = scene;
  const features = async () =>
    (await root.call('ListApps', {}, RETRY)).apps.find(({ botId }) => botId === 'shipper').features;
  await root.call('CreateBot', { userId: 'former', roles: ['bot'] });
  await root.call('SetCommands', { botId: 'former', commands: [{ name: 'ship' }] });
  const page = await scene.open(root, '#general');
  await openAdmin(page, 'Integrations');
  await press(page, 'Add an app');
  await page.getByLabel('Slack app manifest').fill('display_information:\n\tname: x');
  await press(page, 'Add app');
  await see(page, '#app-form .form-error', 'line 2');

  await page.setInputFiles('#app-form [type=file]', {
    name: 'manifest.yaml',
    mimeType: 'text/yaml',
    buffer: Buffer.from(`\ufeff${YAML}`, 'utf16le'),
  });
  await see(page, '.app-notes', /unfurl_domains.*dnd:read.*link_shared/);
  assert.equal(await page.inputValue('#app-name'), "Søren's Shipper");
  await page.locator('#app-manifest').scrollIntoViewIfNeeded();
  await checkScreen(page, 'apps-manifest', '#admin-page');
  await press(page, 'Add app');
  await see(page, '#app-form .form-error', 'former');
  assert.deepEqual((await root.call('GetUsers', { userIds: ['shipper'] }, RETRY)).users, []);

  await root.call('SetCommands', { botId: 'former' });
  await press(page, 'Add app');
  await see(page, '.app-preload', `${scene.team.url}slack/preload.cjs`);
  await see(page, '.app-notes', 'link_shared');
  await checkScreen(page, 'apps-preload', '#admin-page');
  const { hasHome, isAssistant, shortcuts } = await features();
  assert.deepEqual([hasHome, isAssistant, shortcuts[0].callbackId], [true, true, 'ship_this']);

  await press(page, 'Back', '#admin-page');
  await page.locator('#app-list button', { hasText: '/ship' }).click();
  await page.fill(
    '#app-manifest',
    JSON.stringify({ display_information: { name: 'x' }, features: { slash_commands: [{ command: '/undo' }] } }),
  );
  await press(page, 'Apply manifest');
  await see(page, '#manifest-form', 'The app is updated.');
  assert.equal(await page.inputValue('#command-name-1'), 'undo');
  assert.equal((await features()).hasHome, false);
  assertNoComplaints(page);
});

test('an app with only commands and chat:write gets the role sender', async () => {
  const page = await scene.open(scene.root, '#general');
  const paste = (...bot) =>
    page.fill(
      '#app-manifest',
      JSON.stringify({
        display_information: { name: 'Lunch' },
        features: { bot_user: { display_name: 'lunch' }, slash_commands: [{ command: '/lunch' }] },
        oauth_config: { scopes: { bot } },
      }),
    );
  const chosen = () => page.locator('.app-account :checked').evaluateAll((boxes) => boxes.map(({ value }) => value));
  await openAdmin(page, 'Integrations');
  await press(page, 'Add an app');
  await paste('commands', 'chat:write', 'channels:history');
  await see(page, '.app-manifest', 'It needs a role that reads');
  assert.deepEqual(await chosen(), ['bot']);
  await paste('commands', 'chat:write');
  await see(page, '.app-manifest', 'It does not need to read public channels.');
  assert.deepEqual(await chosen(), ['sender']);
  await checkScreen(page, 'apps-sender', '#admin-page');
  await press(page, 'Add app');
  await see(page, '.app-preload');
  assert.deepEqual((await scene.call('GetUsers', { userIds: ['lunch'] })).users[0].roles, ['sender']);
});
