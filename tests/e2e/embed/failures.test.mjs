// The embedded chat says what is wrong, and loses nothing that was typed.
// Long: it waits for an election and for tokens to expire.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { inSeconds } from '../../integration/lib/tokens.mjs';
import { shot } from '../lib/browser.mjs';
import { hostPage, shows, write } from '../lib/host_page.mjs';

const scene = hostPage({ size: 3, extra: 'limits: {end_users: {sends_per_second: 1, bytes_per_day: 64KiB}}' });

/** @param {{channelId: string}} customer */
async function storedTexts({ channelId }) {
  const { messages } = await scene.asAgent('ReadHistory', { channelId });
  return messages
    .filter((/** @type {any} */ { kind }) => (kind ?? 'MESSAGE') === 'MESSAGE')
    .map((/** @type {any} */ { payload }) => String(payload));
}

test('a message that waits for the network is shown and sent only for its author', async () => {
  const [ann, bob] = [await scene.customer('Ann'), await scene.customer('Bob')];
  await scene.asBackend('AddChannelMembers', { channelId: ann.channelId, userIds: [bob.userId] });
  const page = await scene.open();
  let isCut = false;
  /** @type {any[]} */
  const sockets = [];
  await page.routeWebSocket(/\/ws$/, (/** @type {any} */ socket) => {
    if (isCut) socket.close();
    else sockets.push(socket, socket.connectToServer());
  });
  await page.reload();
  const chat = await scene.embed(page, ann);
  await shows(chat, '#timeline-edge', 'No message yet');
  isCut = true;
  await Promise.all(sockets.map((socket) => socket.close()));
  await write(chat, 'Only mine');
  await shows(chat, '#banner', 'Waiting for a connection');
  await shows(chat, '#outbox .message', /Only mine.*Waiting for a connection/);
  await shot(page, 'embed-offline');

  await page.reload();
  isCut = false;
  const other = await scene.embed(page, { ...bob, channelId: ann.channelId });
  await write(other, 'From Bob');
  await shows(other, '#messages .text', 'From Bob');
  assert.equal(await other.getByText('Only mine').count(), 0);
  assert.deepEqual(await storedTexts(ann), ['From Bob']);

  await page.reload();
  await shows(await scene.embed(page, ann), '#messages .is-own', 'Only mine');
  assert.deepEqual(await storedTexts(ann), ['From Bob', 'Only mine']);
});

test('a ban and a removal are explained, and leave the draft', async () => {
  const customer = await scene.customer();
  const { channelId, userId } = customer;
  await scene.answer(channelId, 'Hello');
  const page = await scene.open();
  const chat = await scene.embed(page, customer);
  await chat.locator('textarea').fill('A long story');
  await scene.asBackend('SetDisabled', { userId, isDisabled: true });
  await shows(chat, '#banner', 'You can no longer use this chat');
  assert.equal(await chat.locator('textarea[readonly]').inputValue(), 'A long story');
  await shows(chat, 'textarea');
  await shot(page, 'embed-banned');
  await scene.asBackend('SetDisabled', { userId, isDisabled: false });
  await shows(chat, '.text', 'Hello');
  await scene.asBackend('RemoveChannelMember', { channelId, userId });
  await shows(chat, '#banner', 'not a member');
  assert.equal(await chat.locator('.message').count(), 0);
  assert.equal(await chat.locator('textarea[readonly]').inputValue(), 'A long story');
});

test('messages beyond the rate limit wait, and arrive in order', async () => {
  const customer = await scene.customer();
  const chat = await scene.embed(await scene.open(), customer);
  const texts = Array.from({ length: 9 }, (_, i) => `Message ${i}`);
  for (const text of texts) await write(chat, text);
  await shows(chat, '#messages .text', texts.at(-1));
  assert.deepEqual(await storedTexts(customer), texts);
});

test('a message beyond the daily limit stays, and says until when', async () => {
  const customer = await scene.customer();
  const page = await scene.open();
  const chat = await scene.embed(page, customer);
  await write(chat, 'word '.repeat(12000));
  await write(chat, 'word '.repeat(12000));
  await shows(chat, '#outbox .message-status', /daily limit.*You can continue after/);
  await shot(page, 'embed-limit');
});

test('an expired token is replaced through getToken', async () => {
  const customer = await scene.customer();
  const page = await scene.open();
  const chat = await scene.embed(page, { ...customer, channelId: '' });
  await chat.evaluate(
    (/** @type {any} */ element, /** @type {any} */ { subject, channelId, expired }) => {
      element.dataset.reasons = '';
      element.getToken = (/** @type {{reason: string}} */ { reason }) => {
        const isFirst = element.dataset.reasons === '';
        element.dataset.reasons += ` ${reason}`;
        return Reflect.get(window, 'token')(subject, isFirst ? { exp: expired } : {});
      };
      element.setAttribute('channel', channelId);
    },
    { ...customer, expired: inSeconds(-3600) },
  );
  await write(chat, 'Renewed');
  await shows(chat, '#messages .text', 'Renewed');
  assert.equal(await chat.getAttribute('data-reasons'), ' TOKEN_MISSING TOKEN_EXPIRED');
});

test('a message that is written while the leader dies is stored once', async () => {
  const customer = await scene.customer();
  const chat = await scene.embed(await scene.open(), customer);
  await shows(chat, '#timeline-edge', 'No message yet');
  const { cluster } = scene.team;
  await cluster.kill((await cluster.leader()).index);
  await write(chat, 'Anybody?');
  await shows(chat, '#messages .text', 'Anybody?');
  await cluster.leader();
  await scene.answer(customer.channelId, 'Yes');
  await shows(chat, '#messages .text', 'Yes');
  await until('no banner', async () => (await chat.locator('#banner').textContent()) === '');
  assert.deepEqual(await storedTexts(customer), ['Anybody?', 'Yes']);
});
