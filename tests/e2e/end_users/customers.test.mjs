// What the staff see of customers: the list, the labels and the administration.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openAdmin } from '../lib/admin.mjs';
import { findings } from '../lib/axe.mjs';
import { say, shot } from '../lib/browser.mjs';
import { desk } from '../lib/desk.mjs';
import { openDetails } from '../lib/details.mjs';
import { act } from '../lib/message_actions.mjs';
import { press, see } from '../lib/office.mjs';
import { find } from '../lib/sidebar.mjs';

const scene = await desk();
const PHONE = { viewport: { width: 360, height: 740 } };
const MARKUP = '<img src=x onerror=alert(1)>';

async function shots(page, name) {
  for (const colorScheme of ['dark', 'light']) {
    await page.emulateMedia({ colorScheme });
    await shot(page, `customers-${name}-${colorScheme}`);
  }
}

test('on a phone, an agent answers a customer from the list, and sees what the application knows as text', async () => {
  const nameless = await scene.customer('u-1');
  await nameless.say('Is anybody there?');
  const carla = await scene.customer('u-2', { displayName: 'Ann', metadata: { plan: 'gold', note: MARKUP } });
  await scene.backend('SetChannelMetadata', { channelId: carla.channelId, metadata: { order: MARKUP } });
  await carla.say('My parcel has not arrived, although it was sent over two weeks ago. Can you look into it, please?');
  const page = await scene.open(scene.ann, '', PHONE);
  await see(page, '#customers-count', '2');
  await see(page, '#channel-list', 'general');
  assert.equal(await page.locator('#channels li').count(), 1);
  await shots(page, 'sidebar');

  await page.click('#customers-button');
  await see(page, '#customers-list li:nth-child(1)', /Order of u-2.*Ann Customer My parcel.*1$/);
  await see(page, '#customers-list li:nth-child(2)', /Order of u-1.*Unnamed Customer Is anybody/);
  await shots(page, 'list');
  assert.deepEqual(await findings(page, '#customers-panel'), []);

  await page.getByRole('link', { name: 'Order of u-2' }).click();
  await see(page, '#channel-customer', 'A customer reads here');
  await say(page, 'I am on it');
  await see(page, '#messages .text', 'I am on it');
  // Neither the customer's random id, nor that of the agent of the same name.
  assert.equal(await page.locator('#messages .name-id').count(), 0);
  assert.doesNotMatch(await page.innerText('#conversation'), new RegExp(`Guest|${carla.userId}`, 'i'));
  await shots(page, 'conversation');

  await page.locator('#messages .message:has-text("My parcel") .name').click();
  await see(page, '#person-metadata', `note${MARKUP}plangold`);
  assert.doesNotMatch(await page.innerText('#person-dialog'), new RegExp(`u-2|guest|${carla.userId}`));
  assert.deepEqual(await page.locator('#person-dialog button:visible').allTextContents(), ['Close', 'Mention']);
  await shots(page, 'card');
  await press(page, 'Close', '#person-dialog');
  await openDetails(page);
  await see(page, '#details-metadata', `order${MARKUP}`);
  await shots(page, 'details');
  await page.click('#details-close');

  await nameless.say('Hello?');
  await see(page, '#alert-notice', 'New message in Order of u-1');
  await page.click('#back-button');
  await see(page, '#customers-count', '1');
  await page.click('#customers-button');
  await see(page, '#customers-list li:nth-child(1)', /Order of u-1.*Hello\?.*2$/);
});

test('a customer is suggested for a mention in their conversation, and nowhere else', async () => {
  const zelda = await scene.customer('u-3', { displayName: 'Zelda' });
  await zelda.say('Hi');
  await scene.bob.call('SetProfile', { displayName: 'Zeno' });
  const page = await scene.open(scene.ann, `#${zelda.channelId}`);
  await see(page, '#messages', 'Zelda Customer');
  await page.locator('#composer-text').pressSequentially('@ze');
  await see(page, '[role=option]', 'Zelda Customer');
  await page.fill('#composer-text', '');

  await page.click('#channel-list a');
  await see(page, '#channel-title', 'general');
  await page.locator('#composer-text').pressSequentially('@ze');
  await see(page, '[role=option]', 'Zeno');
  assert.equal(await page.getByRole('option', { name: 'Zelda' }).count(), 0);
  await find(page, 'ze');
  await page.locator('dialog').getByRole('option', { name: 'Zeno' }).waitFor();
  assert.equal(await page.getByRole('option', { name: 'Zelda' }).count(), 0);
});

test('Forward says that a customer reads a conversation before it is chosen', async () => {
  const waiting = await scene.customer('u-5');
  await waiting.say('Any news?');
  await scene.bob.send({ channelId: 'general', text: 'our margin' });
  const page = await scene.open(scene.ann, '#general');
  await act(page.locator('#messages .message', { hasText: 'our margin' }), 'Forward');
  await see(page, '#forward-dialog .row-button', /^\W*general\s*$/);
  await page.getByRole('searchbox', { name: 'Forward to' }).fill('u-5');
  await see(page, '#forward-dialog .row-button', 'Order of u-5 A customer reads here');
});

test('an admin disables and erases a customer, and removes a webhook for all conversations', async () => {
  const troll = await scene.customer('u-4', { displayName: 'Troll', metadata: { plan: 'free' } });
  await troll.say('rude words');
  const page = await scene.open(scene.root, '#general', PHONE);
  await page.click('#back-button');
  await openAdmin(page, 'Customers');
  await page.getByLabel('Search customers').fill('tro');
  await page.getByText('1 account', { exact: true }).waitFor();
  await see(page, '#customer-accounts li', /Troll Customeru-4planfree/);
  await page.getByRole('button', { name: 'Disable…: Troll' }).click();
  await press(page, 'Disable', '#confirm-dialog');
  await see(page, '#customer-accounts li', 'Troll Customer Disabled');
  await shots(page, 'admin');
  assert.deepEqual(await findings(page, '#admin-main'), []);
  await page.getByRole('button', { name: 'Erase account…: Troll' }).click();
  await see(page, '#erase-dialog', /cannot be undone.*new, empty account/);
  await page.check('#erase-messages');
  await shots(page, 'erase');
  await press(page, 'Erase', '#erase-dialog');
  await see(page, '#customer-news', /erased|Erasing/);
  await assert.rejects(scene.backend('GetEndUser', { subject: 'u-4' }), { reason: 'USER_NOT_FOUND' });

  await scene.backend('CreateOutgoingHook', { name: 'Ticket system', url: scene.hookUrl, allConversations: true });
  await openAdmin(page, 'Integrations');
  await see(page, '#conversation-hooks li', /Ticket system.*Created by shop/);
  await press(page, 'Remove: Ticket system');
  await press(page, 'Remove', '#confirm-dialog');
  await see(page, '#conversation-hooks', 'No webhooks.');
  await openAdmin(page, 'Events');
  await see(page, '#admin-content li', /shop.* created a webhook for all conversations/);
});
