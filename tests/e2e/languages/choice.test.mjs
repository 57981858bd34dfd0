// Which language the web UI speaks, and what a translation can and cannot do.
// Long: it takes over 15 s of CPU time.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { translated } from '../../integration/lib/languages.mjs';
import { RETRY, office, interceptCalls, press, see } from '../lib/office.mjs';

const scene = office();
const languageOf = async (client) => (await client.call('GetNotifications', {})).settings.language;
const speaks = (page, tag) => see(page, `[lang="${tag}"] #threads-button`, translated(tag, 'Threads'));

async function choose(page, label) {
  await page.click('#account-button');
  await page.click('#language-button');
  await page.selectOption('#language-choice', { label });
  await page.click('#language-form [type=submit]');
}

test("the browser's language is stored once, the menu's choice follows the account, and the login screen the browser", async () => {
  await scene.call('SendMessage', { channelId: 'general', text: 'Hello!' });
  const page = await scene.open(scene.ann, '#general', { locale: 'de-AT' });
  await speaks(page, 'de');
  await until('the stored language', async () => (await languageOf(scene.ann)) === 'de-AT');
  await choose(page, 'العربية');
  await speaks(page, 'ar');
  assert.ok((await page.locator('#sidebar').boundingBox()).x > (await page.locator('#conversation').boundingBox()).x);
  assert.equal(await page.locator('#messages .text').evaluate((text) => getComputedStyle(text).direction), 'ltr');
  await page.close();

  const other = await scene.open(scene.ann, '#general', { locale: 'ja' });
  await speaks(other, 'ar');
  assert.equal(await languageOf(scene.ann), 'ar');
  await other.click('#account-button');
  await other.click('#name-button');
  await press(other, translated('ar', 'Log out'));
  await see(other, '#login-form', translated('ja', 'Username'));
});

test('a draft and an unsent message outlast a change of language, and the message arrives once', async () => {
  await scene.call('CreateChannel', { channelId: 'drafts' });
  const dee = await scene.team.register((await scene.call('CreateInvite', { roles: ['member'] })).code, 'dee');
  const page = await scene.open(dee, '#drafts', { locale: 'en-US' });
  await dee.call('JoinChannel', { channelId: 'drafts' }, RETRY);
  let isStalled = true;
  await interceptCalls(page, ({ method }) => isStalled && method.startsWith('SendMessage'));
  await page.fill('#composer-text', 'on its way');
  await page.press('#composer-text', 'Enter');
  await see(page, '#outbox', 'on its way');
  await page.fill('#composer-text', 'half a thought');
  await choose(page, 'Deutsch');
  await speaks(page, 'de');
  isStalled = false;
  await page.reload();
  await see(page, '#messages', 'on its way');
  assert.equal(await page.inputValue('#composer-text'), 'half a thought');
  const { messages } = await dee.call('ReadHistory', { channelId: 'drafts' }, RETRY);
  assert.equal(messages.filter(({ authorId }) => authorId === 'dee').length, 1);
});

test('a language whose catalog cannot be loaded is saved, and the dialog says so', async () => {
  const eve = await scene.team.register((await scene.call('CreateInvite', { roles: ['member'] })).code, 'eve');
  const page = await scene.open(eve, '', { locale: 'en-US' });
  await page.clock.install();
  await page.route('**/ja.json', () => page.clock.fastForward(10000));
  await choose(page, '日本語');
  await see(page, '#language-form', 'Your choice is saved');
  assert.equal(await languageOf(eve), 'ja');
});

test('a page from before an upgrade reloads to get the chosen language', async () => {
  const fay = await scene.team.register((await scene.call('CreateInvite', { roles: ['member'] })).code, 'fay');
  const page = await scene.open(fay, '', { locale: 'en-US' });
  await page.route('**/ja.json', (route) => route.fulfill({ status: 404 }), { times: 1 });
  await choose(page, '日本語');
  await speaks(page, 'ja');
  assert.match(page.complaints.shift(), /404/);
});

test('a translation is text, a missing one is English, and a name cannot pass for a translated label', async () => {
  await scene.call('SetProfile', { displayName: 'Netzhаken' }); // with a Cyrillic а
  const page = await scene.open(scene.bob, '#general', { locale: 'de' });
  await page.route('**/de.json', (route) =>
    route.fulfill({ json: { Threads: '<b>x</b> $& y', Webhook: 'Netzhaken', Saved: '' } }),
  );
  await page.reload();
  await see(page, '#threads-button', '<b>x</b> $& y');
  await see(page, '#saved-button', 'Saved');
  await see(page, '#messages .name-bot', 'User');
  await page.route('**/de.json', (route) => route.abort());
  await page.reload();
  await see(page, '[lang="en"] #threads-button', 'Threads');
});

test('a topic or a status that is too long is refused in the language of the page', async () => {
  const page = await scene.open(scene.bob, '#general', { locale: 'de' });
  for (const [command, count] of [
    ['topic', /1\.?024/],
    ['status', /256/],
  ]) {
    await page.fill('#composer-text', `/${command} ${'ü'.repeat(600)}`);
    await page.press('#composer-text', 'Enter');
    await page.getByText(new RegExp(`/${command}.*Zu lang.*${count.source}`)).waitFor();
  }
});

test('a browser of another language gets English with English dates, and loads no catalog', async () => {
  const page = await scene.open(scene.root, '#general', { locale: 'fi-FI' });
  assert.match(await page.locator('#messages time').first().getAttribute('title'), /day,? \d+ [A-Z]\w+ \d{4}/);
  assert.deepEqual(
    await page.evaluate(() => performance.getEntriesByType('resource').filter(({ name }) => /\/..\.json/.test(name))),
    [],
  );
});

test("a choice that was made before the login replaces another browser's language", async () => {
  const cyd = await scene.team.register((await scene.call('CreateInvite', { roles: ['member'] })).code, 'cyd');
  const page = await scene.open(cyd, '', { locale: 'de' });
  await page.waitForFunction(() => localStorage.getItem('raftogram.language'));
  await cyd.call('SetNotifications', { settings: { language: 'es' } }, RETRY);
  await page.evaluate(() => localStorage.setItem('raftogram.language', 'fr-x-local'));
  await page.reload();
  await until('the stored language', async () => (await languageOf(cyd)) === 'fr');
  await page.waitForFunction(() => localStorage.getItem('raftogram.language') === 'fr');
  await cyd.call('SetNotifications', { settings: { language: 'ja' } }, RETRY);
  await page.reload();
  await speaks(page, 'ja');
});
