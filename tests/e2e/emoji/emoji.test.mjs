// Custom emoji in messages, reactions, the picker and the message box.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { blackPng, blinkingGif, png } from '../../integration/lib/images.mjs';
import { findings } from '../lib/axe.mjs';
import { interceptCalls, office, press, see } from '../lib/office.mjs';

const scene = office();
const add = (name, content) =>
  scene.call('SetEmoji', {
    name,
    ...(typeof content === 'string' ? { aliasOf: content } : { image: content.toString('base64') }),
  });
const image = (page, within, name) => page.locator(`${within} img[alt=":${name}:"]`).first();
const returnTo = (page) => page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));

test('a page loads only what it shows, in its final place, and follows changes and reduced motion, and keeps them', async () => {
  const long = '_'.repeat(62);
  await add('partyparrot', blinkingGif());
  await Promise.all([add(long, 'partyparrot'), add('hi', 'wave_medium_dark_skin_tone')]);
  await scene.root.send({ channelId: 'general', text: 'hello' });
  const page = await scene.open(scene.ann, '#general');
  await page.emulateMedia({ reducedMotion: 'no-preference' });
  const calls = [];
  const release = await interceptCalls(
    page,
    (request) => request.method.endsWith('Emoji') && calls.push(request) === 2,
  );
  await see(page, '#messages', 'hello');
  await see(page, '#cluster-sign', /Connected/);
  assert.deepEqual(calls, []);

  const { sequence } = await scene.root.send({
    channelId: 'general',
    text: ':partyparrot: **go** `:partyparrot:` :later: :hi:',
  });
  await see(page, '#messages', '👋🏾');
  const place = await page.locator('#messages strong').boundingBox();
  await until('the download', () => calls.length >= 2);
  assert.deepEqual(
    calls.slice(0, 2).map(({ params }) => params),
    [{ names: ['partyparrot', 'later', 'hi'] }, { name: 'partyparrot' }],
  );
  release(calls[1]);
  const moving = await image(page, '#messages', 'partyparrot').getAttribute('src');
  assert.deepEqual(await page.locator('#messages strong').boundingBox(), place);
  assert.equal(await page.locator('#messages .text img').count(), 1);
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await page.locator(`#messages .text img:not([src="${moving}"])`).waitFor();

  await scene.ann.send({ channelId: 'general', kind: 'REACTION', targetSequence: sequence, text: `:${long}:` });
  await image(page, '.reaction', long).waitFor();
  await add('later', blackPng(8, 8));
  await scene.call('DeleteEmoji', { name: long });
  await returnTo(page);
  await image(page, '#messages', 'later').waitFor();
  await page.locator('.reaction', { hasText: `:${long}:` }).click();
  await page.locator('.reaction').waitFor({ state: 'detached' });

  await until(
    'the offline copy',
    () =>
      page.evaluate(async () => {
        const { vault } = (await window.importApp()).copy;
        const [state, tail] = await Promise.all([vault.get('state', ''), vault.get('tail', 'general')]);
        return /emoji\/later/.test(JSON.stringify(state)) && /:later:/.test(JSON.stringify(tail));
      }),
    { every: 250 },
  );
  await page.routeWebSocket(/\/ws$/, (socket) => socket.close());
  await page.reload();
  await image(page, '#messages', 'partyparrot').waitFor();
});

test('a member adds a large picture, finds it among many, and deletes it after a question', async () => {
  for (let i = 0; i < 70; i++) await add(`a-logo${i}`, 'tada');
  const page = await scene.open(scene.bob, '#general');
  await page.emulateMedia({ reducedMotion: 'no-preference' });
  await page.click('#emoji-button');
  await press(page, 'Show more', '#emoji-list');
  await page.getByRole('button', { name: ':a-logo9:' }).waitFor();
  await press(page, 'Add or delete');
  const choose = (name, buffer) => page.setInputFiles('#emoji-file', { name, mimeType: 'image/png', buffer });
  await choose('big.gif', Buffer.concat([blinkingGif()], 300000));
  await see(page, '#emoji-form', 'This animation is too large');
  await choose(
    'Logó.PNG',
    png(600, 300, () => randomBytes(2400)),
  );
  await press(page, 'Add emoji');
  await see(page, '#emoji-form', ':logo: was added');
  await page.getByLabel('Search custom emoji').fill('a-logo9');
  await see(page, '#emoji-manager', /(?<!\d)1 name/);
  assert.equal(await page.locator('#emoji-rows .icon-button').count(), 0);
  assert.deepEqual(await findings(page, '#emoji-manager'), []);
  await press(page, 'Close', '#emoji-manager');

  await page.fill('#composer-text', ':logo');
  await image(page, '#suggestion-0', 'logo').waitFor();
  await page.keyboard.press('Enter');
  await page.keyboard.type('and');
  await page.click('#emoji-button');
  await page.getByLabel('Search emoji').fill('logo');
  await page.keyboard.press('Enter');
  assert.equal(await page.inputValue('#composer-text'), ':logo: and :logo: ');
  await image(page, '#composer-preview', 'logo').waitFor();
  await page.press('#composer-text', 'Enter');
  assert.equal(
    await image(page, '#messages', 'logo').evaluate((element) => element.decode().then(() => element.naturalWidth)),
    128,
  );
  await page.fill('#composer-text', '了解');
  await page.click('#emoji-button');
  await page.getByLabel('Search emoji').fill('logo');
  await page.keyboard.press('Enter');
  assert.equal(await page.inputValue('#composer-text'), '了解:logo: ');
  await scene.root.send({ channelId: 'general', text: '@bob nice :logo:' });
  await page
    .locator('a, button')
    .filter({ hasText: /^\s*Inbox/ })
    .first()
    .click();
  await image(page, '.hit-text', 'logo').waitFor();

  await page.click('#emoji-button');
  await press(page, 'Add or delete');
  await press(page, 'Show more', '#emoji-manager');
  await press(page, 'Delete :logo:');
  await press(page, 'Delete', '#confirm-dialog');
  await see(page, '#messages', ':logo: and :logo:');
  await press(page, 'Close', '#emoji-manager');
  await page.click('#emoji-button');
  await page.locator('#emoji-list button').first().waitFor();
  assert.equal(await page.locator('#emoji-list [data-text=":logo:"]').count(), 0);
});

test("the longest name shows in a text and a thread's subject, a port is none, and an idle page does not poll", async () => {
  const long = 'n'.repeat(62);
  await Promise.all([add(long, blackPng(8, 8)), scene.channel('idle')]);
  const { sequence } = await scene.root.send({ channelId: 'idle', text: `a :${long}: [::1]:443: a:b_c_:d 12:30:45` });
  const page = await scene.open(scene.ann, `#idle/${sequence}/thread`);
  await page.addInitScript(() => {
    // only the polling is sped up, so that the connection stays
    const [every, now] = [window.setInterval, performance.now.bind(performance)];
    const polls = [];
    let aheadMs = 0;
    performance.now = () => now() + aheadMs;
    window.setInterval = (run, ms) => (ms === 20000 ? polls.push(run) : every(run, ms));
    window.pollAfter = (ms) => {
      aheadMs += ms;
      for (const poll of polls) poll();
    };
  });
  const asked = [];
  await interceptCalls(page, ({ method, params }) => {
    if (method.endsWith('ListEmoji')) asked.push(...params.names);
    return false;
  });
  await image(page, '#messages', long).waitFor();
  await image(page, 'header bdi', long).waitFor({ state: 'attached' });
  assert.equal(await page.locator('#messages short-code').count(), 1);
  const askedUntil = async (name) => {
    await page.evaluate((emoji) => {
      const element = document.createElement('short-code');
      element.dataset.emoji = emoji;
      document.body.appendChild(element).remove();
    }, name);
    await until(name, () => asked.includes(name));
    return asked.splice(0);
  };
  await askedUntil('first');
  await page.evaluate(() => window.pollAfter(3 * 60000));
  assert.deepEqual(await askedUntil('second'), ['second']);
  await page.keyboard.press('Shift');
  await until('a check at the next key', () => asked.includes(long));
});

test('a word between colons keeps its italics unless there is such an emoji', async () => {
  await Promise.all([add('_real_', blackPng(8, 8)), scene.channel('italics')]);
  await scene.root.send({ channelId: 'italics', text: ':_word_: :_real_: :__init__: _see :this_:' });
  const page = await scene.open(scene.ann, '#italics');
  await image(page, '#messages', '_real_').waitFor();
  assert.deepEqual(await page.locator('#messages em').allTextContents(), ['word', 'see :this']);
  await scene.call('DeleteEmoji', { name: '_real_' });
  await returnTo(page);
  await see(page, '#messages .text', ':word: :real: :__init__:');
});

test('a name in Japanese shows in a reaction and in a text, and other words between colons stay', async () => {
  await add('承知しました', blackPng(8, 8));
  const { sequence } = await scene.root.send({ channelId: 'general', text: '日時:明日:午後' });
  await scene.root.send({ channelId: 'general', kind: 'REACTION', targetSequence: sequence, text: ':承知しました:' });
  const page = await scene.open(scene.ann, '#general');
  await image(page, '#messages', '承知しました').waitFor();
  await see(page, '#messages', '日時:明日:午後');
  await scene.root.send({ channelId: 'general', text: 'はい:承知しました:' });
  await page.locator('#messages img[alt=":承知しました:"]').nth(1).waitFor();
});
