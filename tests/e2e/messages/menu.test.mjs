// Long: the quick tests have no time left for it.
// A message's bar and menu, and the list of who reacted.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findings } from '../lib/axe.mjs';
import { shot } from '../lib/browser.mjs';
import { PHONE } from '../lib/demo.mjs';
import { act, menuLabels, openMenuOf } from '../lib/message_actions.mjs';
import { office, press, see } from '../lib/office.mjs';
import { hold } from '../lib/steps.mjs';
import { settled } from '../lib/timeline.mjs';

const scene = office();

async function openMenuByKeys(page) {
  await page.getByRole('button', { name: 'Reply in thread' }).press('Tab');
  await page.keyboard.press('Enter');
  await page.locator('#action-sheet :focus').waitFor();
}

test('the bar has three reactions and three buttons, and the menu has the rest in words, also by keyboard', async () => {
  await scene.ann.send({ channelId: 'general', text: 'mine' });
  const page = await scene.open(scene.ann, '#general');
  const message = page.locator('#messages .message');
  await message.locator('[data-action=thread]').waitFor({ state: 'attached' });
  assert.deepEqual(
    await message.locator('.actions > button').evaluateAll((all) => all.map(({ ariaLabel }) => ariaLabel)),
    ['👍', '❤️', '😂', 'React', 'Reply in thread', 'More actions'],
  );
  assert.deepEqual(await menuLabels(message), [
    'Quote in the channel',
    'Edit',
    'Forward',
    'Copy link',
    'Remind me',
    'Save for later',
    'Pin',
    'Mark as unread',
    'Copy text',
    'Delete',
  ]);
  await act(message, '❤️');
  await see(page, '.reaction[aria-pressed=true]', '❤️');
  await openMenuOf(message);
  assert.deepEqual(await findings(page, '#action-sheet'), []);
  await shot(page, 'message-menu');
  await page.keyboard.press('s');
  await see(page, '#messages .flags', 'Saved for later');
  await openMenuByKeys(page);
  await page.dispatchEvent('#action-sheet', 'keydown', { key: 'З', code: 'KeyP' }); // Russian, with Caps Lock
  await see(page, '#messages .flags', 'Pinned');
  await openMenuByKeys(page);
  for (const key of ['ArrowDown', 'Enter']) await page.keyboard.press(key);
  await page.waitForFunction(() => document.activeElement.value === 'mine');
});

test('everybody who reacted is listed, by mouse, keyboard and touch', async () => {
  await scene.channel('votes');
  const { sequence } = await scene.bob.send({ channelId: 'votes', text: 'lunch?' });
  const react = (client, text) => client.send({ channelId: 'votes', kind: 'REACTION', targetSequence: sequence, text });
  await react(scene.bob, '🎉');
  const { code } = await scene.call('CreateInvite', { roles: ['member'], maxUses: 5 });
  const fans = ['cy', 'di', 'ed', 'flo', 'gil'];
  for (const client of [scene.root, scene.ann, scene.bob]) await react(client, '👍');
  for (const userId of fans) await react(await scene.team.register(code, userId), '👍');
  const everybody = ['root', 'ann', 'bob', ...fans];
  const lists = async (page, names) => {
    await see(page, '#reactors-dialog', 'gil');
    assert.deepEqual(await page.locator('#reactors-dialog .name').allTextContents(), names);
  };

  const page = await scene.open(scene.ann, '#votes');
  await page.locator(`.reaction[title="${everybody.join(', ')}"]`).click({ button: 'right' });
  await lists(page, [...everybody, 'bob']);
  assert.deepEqual(await findings(page, '#reactors-dialog'), []);
  await press(page, 'Close', '#reactors-dialog');
  await openMenuByKeys(page);
  await page.getByRole('button', { name: 'Who reacted' }).press('Enter');
  await lists(page, ['bob', ...everybody]);

  const phone = await scene.open(scene.ann, '#votes', { viewport: PHONE, hasTouch: true, isMobile: true });
  await see(phone, '.reaction', '👍');
  await settled(phone);
  await hold(phone, '.reaction');
  await lists(phone, [...everybody, 'bob']);
  await shot(phone, 'reactors');
  await scene.bob.send({ channelId: 'votes', kind: 'DELETE', targetSequence: sequence });
  await phone.locator('#reactors-dialog').waitFor({ state: 'detached' });
});
