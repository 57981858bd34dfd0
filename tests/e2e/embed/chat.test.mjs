// <raftogram-chat> on a page of another origin, with a strict content security policy and hostile styles.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { LANGUAGES } from '../../../web/languages/shipped.js';
import { findings } from '../lib/axe.mjs';
import { shot } from '../lib/browser.mjs';
import { hostPage, shows, write } from '../lib/host_page.mjs';

const LOAD_BYTES_MAX = 100000;
const scene = hostPage({ extra: 'files: {quota: 32MiB, max_bytes: 4MiB}' });

/** @type {(chat: any, count: number) => Promise<void>} */
const hasUnread = (chat, count) =>
  chat.and(chat.page().locator(`[data-unread="${count}"]`)).waitFor({ state: 'attached' });

/** @param {{channelId: string, userId: string}} customer */
async function markOf({ channelId, userId }) {
  const { members } = await scene.asAgent('ListChannelMembers', { channelId });
  return Number(members.find((/** @type {any} */ member) => member.userId === userId).readSequence);
}

test('a customer writes, sends a photo, reacts and sees "Seen", and the page stays as it was', async () => {
  const customer = await scene.customer();
  const { channelId } = customer;
  await scene.answer(channelId, 'Hello, **how** can I help? <img src=x>');
  const page = await scene.open();
  const chat = await scene.embed(page, customer);
  await shows(chat, '.text strong', 'how');
  await shows(chat, '.text', '<img src=x>');
  assert.equal(
    await chat.locator('.text').evaluate((/** @type {Element} */ text) => getComputedStyle(text).fontStyle),
    'normal',
  );

  await write(chat, 'My parcel is damaged');
  const buffer = await page.screenshot({ type: 'jpeg' });
  await chat.locator('#attach-input').setInputFiles({ name: 'parcel.jpg', mimeType: 'image/jpeg', buffer });
  await write(chat, 'Look');
  await shows(chat, '#messages image-box img');
  assert.equal(await chat.locator('#seen').count(), 0);
  const sequence = await chat.locator('#messages .is-own').first().getAttribute('data-sequence');
  await scene.asAgent('MarkRead', { channelId, sequence });
  await shows(chat, '.message:has(#seen)', 'My parcel');
  await scene.asAgent('MarkRead', { channelId, sequence: Number(sequence) + 1 });
  await shows(chat, '.message:has(#seen)', 'Look');

  await scene.asAgent('SendSignal', { channelId, kind: 'typing' });
  await shows(chat, '#typing', 'agent is typing');
  await scene.answer(channelId, 'Sorry! We will replace it.', { targetSequence: sequence, inThread: true });
  await shows(chat, '#messages .text', 'We will replace it');
  await chat.locator('#timeline').focus();
  for (const key of ['ArrowUp', 'Tab', 'Tab', 'Enter']) await page.keyboard.press(key);
  await shows(chat, '.reaction[aria-pressed=true]:not(.is-pending)', '👍');
  await shot(page, 'embed-light');
  assert.deepEqual(await findings(page, 'raftogram-chat'), []);
  await chat.evaluate((/** @type {HTMLElement} */ element) => {
    element.setAttribute('theme', 'dark');
    element.style.setProperty('--raftogram-accent', '#0a7d55');
  });
  await chat.locator('textarea').fill('Thank you');
  assert.equal(
    await chat
      .locator('#send-button')
      .evaluate((/** @type {Element} */ send) => getComputedStyle(send).backgroundColor),
    'rgb(10, 125, 85)',
  );
  await shot(page, 'embed-dark');
  await chat.locator('.reaction').click();
  await chat.locator('.reaction').waitFor({ state: 'detached' });
  await chat.locator('.quote').click();
  await chat.locator('.image-button').click();
  await shows(chat, '#file-dialog img');
  await shot(page, 'embed-photo');

  const traces = await page.evaluate(async () => ({
    hash: location.hash,
    title: document.title,
    stored: Object.keys(localStorage),
    elements: document.body.children.length,
    hasDefinition: Boolean(customElements.get('image-box')),
  }));
  assert.deepEqual(traces, { hash: '', title: 'Shop', stored: [], elements: 1, hasDefinition: false });
  const calls = ['Authenticate', 'Subscribe', 'ReadHistory', 'ReadRelated', 'ReadReplies', 'GetThreads', 'GetUsers'];
  calls.push('ListUnread', 'ListChannelMembers', 'MarkRead', 'SendMessage', 'SendSignal');
  assert.deepEqual([...page.methods.difference(new Set(calls))], []);

  await page.reload();
  const again = await scene.embed(page, customer, { lang: 'ar' });
  await shows(again, '[dir=rtl] .message:has(#seen)', 'Look');
  assert.equal(await again.locator('textarea').inputValue(), 'Thank you');
  assert.notEqual(await again.locator('#send-button').getAttribute('aria-label'), 'Send');
  await shows(again, 'image-box img');
  await shot(page, 'embed-arabic');
});

test('it loads at most 100 kB in every language, also as a module', async (t) => {
  const customer = await scene.customer();
  await scene.answer(customer.channelId, 'Hello');
  const page = await scene.open({ path: '/empty' });
  /** @type {string[]} */
  const urls = [];
  page.on('request', (/** @type {any} */ request) => urls.push(request.url()));
  await page.goto(`${scene.origin}/module`);
  const chat = await scene.embed(page, customer, { lang: 'ar' });
  await shows(chat, '.text', 'Hello');
  await shows(chat, 'textarea:enabled');
  const loaded = urls.filter((url) => !url.startsWith(scene.origin));
  for (const language of LANGUAGES.filter((tag) => tag !== 'en')) {
    let bytes = 0;
    for (const url of loaded) {
      const response = await fetch(url.replace('/ar.json', `/${language}.json`));
      assert.equal(response.status, 200);
      bytes += Number(response.headers.get('content-length'));
    }
    t.diagnostic(`${language}: ${bytes} bytes`);
    assert.ok(bytes > 50000 && bytes <= LOAD_BYTES_MAX, `${bytes} bytes in ${language}`);
  }
});

for (const style of ['display: none', 'opacity: 0', 'visibility: hidden', 'height: 0', 'margin-top: 2000px']) {
  test(`with ${style} it counts messages, and marks them only once it is shown`, async () => {
    const customer = await scene.customer();
    await scene.answer(customer.channelId, 'One');
    const page = await scene.open();
    /** @type {(element: HTMLElement, css: string) => void} */
    const setStyle = (element, css) => {
      element.style.cssText = css;
    };
    const chat = await scene.embed(page, { ...customer, channelId: '' });
    await chat.evaluate(setStyle, style);
    await chat.evaluate(
      (/** @type {Element} */ element, /** @type {string} */ id) => element.setAttribute('channel', id),
      customer.channelId,
    );
    await hasUnread(chat, 1);
    const { sequence } = await scene.answer(customer.channelId, 'Two');
    await hasUnread(chat, 2);
    assert.ok(!page.methods.has('MarkRead'));
    await chat.evaluate(setStyle, '');
    await hasUnread(chat, 0);
    await until('the mark', async () => (await markOf(customer)) === Number(sequence));
  });
}

test('two chats show two accounts, getToken may come first, and removing one closes its connection', async () => {
  const [ann, bob] = [await scene.customer('Ann'), await scene.customer('Bob')];
  const page = await scene.open({ path: '/empty' });
  /** @type {any[]} */
  const sockets = [];
  page.on('websocket', (/** @type {any} */ socket) => sockets.push(socket));
  const [first, second] = [await scene.embed(page, ann), await scene.embed(page, bob)];
  await page.evaluate((/** @type {string} */ url) => {
    const policy = Reflect.get(window, 'trustedTypes').createPolicy('test', { createScriptURL: String });
    document.head.append(Object.assign(document.createElement('script'), { src: policy.createScriptURL(url) }));
  }, `http://${scene.team.cluster.nodes[0].http}/embed.js`);
  await write(first, 'From Ann');
  await write(second, 'From Bob');
  await shows(first, '#messages .message', /Ann.*From Ann/);
  await shows(second, '#messages .message', /Bob.*From Bob/);

  // A new function for the same user keeps the connection, and one for another user shows nothing of the first.
  /** @type {(element: any, subject: string) => Promise<void>} */
  const logIn = (element, subject) =>
    new Promise((done) => {
      element.getToken = () => Reflect.get(window, 'token')(subject).finally(done);
    });
  await first.locator('textarea').fill('A draft');
  await first.evaluate(logIn, ann.subject);
  await scene.answer(ann.channelId, 'Still here');
  await shows(first, '.text', 'Still here');
  assert.equal(sockets.length, 2);
  await first.evaluate(logIn, bob.subject);
  await shows(first, '#banner', 'not a member');
  assert.equal(await first.locator('.message').count(), 0);
  assert.equal(await first.locator('textarea').inputValue(), '');
  await first.evaluate(
    (/** @type {Element} */ element, /** @type {string} */ id) => element.setAttribute('channel', id),
    bob.channelId,
  );
  await shows(first, '.text', 'From Bob');

  await page.evaluate(() => document.body.replaceChildren());
  await until('closed connections', () => sockets.every((socket) => socket.isClosed()));
});

test('earlier messages load on scrolling up, and a bot’s button can be pressed', async () => {
  const customer = await scene.customer();
  const { channelId } = customer;
  await scene.team.addBot('helper', ['agent']);
  await scene.asBackend('AddChannelMembers', { channelId, userIds: ['helper'] });
  const lines = Array.from({ length: 120 }, (_, i) => ({
    channelId,
    authorId: 'agent',
    payload: Buffer.from(`line ${i}.`),
  }));
  await scene.asAgent('SendMessages', { messages: lines });
  const question = { channelId, authorId: 'helper', payload: Buffer.from('Solved?') };
  await scene.team.call(scene.team.users.helper, 'SendMessage', {
    ...question,
    buttons: [{ actionId: 'yes', label: 'Yes' }],
  });
  const chat = await scene.embed(await scene.open(), customer);
  await chat.getByRole('button', { name: 'Yes' }).click();
  await shows(chat, '.bot-progress:not([data-state=sending])', /./);
  assert.match(await chat.locator('.bot-progress').textContent(), /^Waiting for helper|has not responded/);
  assert.equal(await chat.getByText('line 0.').count(), 0);
  await until('the first message', async () => {
    await chat.locator('#timeline').evaluate((/** @type {Element} */ region) => region.scrollTo(0, 0));
    return (await chat.getByText('line 0.').count()) === 1;
  });
  assert.equal(await chat.locator('#messages .message').count(), 121);
  await scene.answer(channelId, 'Below');
  await shows(chat, '#jump', '1 new message');
  await chat.locator('#jump').click();
  await hasUnread(chat, 0);
});

test('it follows new messages after a row has shrunk and grown within one frame, as that of a sent photo does', async () => {
  const customer = await scene.customer();
  await scene.answer(customer.channelId, 'line\n\n'.repeat(30));
  const chat = await scene.embed(await scene.open(), customer);
  await hasUnread(chat, 0);
  await chat.locator('#messages .message').evaluate((/** @type {HTMLElement} */ row) => {
    const { height } = row.getBoundingClientRect();
    row.style.cssText = `height: ${height - 30}px; overflow: hidden`;
    row.getBoundingClientRect(); // the browser pulls the list up
    row.style.height = `${height + 100}px`;
    return new Promise(requestAnimationFrame);
  });
  const { sequence } = await scene.answer(customer.channelId, 'Below');
  await until('the answer on the screen', async () => (await markOf(customer)) === Number(sequence));
});

test('on an origin that is not listed it says so', async () => {
  const page = await scene.open({ origin: `http://localhost:${scene.port}`, path: '/module' });
  const chat = await scene.embed(page, await scene.customer());
  await shows(chat, '#banner', `add http://localhost:${scene.port} to http.allowed_origins`);
  page.complaints = page.complaints.filter((/** @type {string} */ text) => !text.includes('CORS policy'));
});
