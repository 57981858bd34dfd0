// Sharing to the installed app, which a browser does by posting a form. The tests share one page under a path
// prefix, and build on each other.
// Long: each share loads the page.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { launch, visit } from '../lib/browser.mjs';
import { startProxy } from '../lib/prefix_proxy.mjs';
import { fromAccountMenu } from '../lib/sidebar.mjs';
import { join, PASSWORD, SETUP_CODE, Team } from '../lib/team.mjs';

const cleanups = [];
let browser;
let team;
let client;
let page;
let target;

async function logIn(userId = 'ann') {
  await page.getByLabel('Username', { exact: true }).fill(userId);
  await page.getByLabel('Password', { exact: true }).fill(PASSWORD);
  await page.keyboard.press('Enter');
}

async function revokeSession() {
  const token = await page.evaluate(
    () => JSON.parse(Object.entries(localStorage).find(([key]) => key.startsWith('raftogram.session'))[1]).token,
  );
  await team.connect({ getToken: () => token }).call('Logout', {}, { retry: true });
}

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  client = await team.register(SETUP_CODE, 'ann');
  await client.call('CreateChannel', { channelId: 'general' }, { retry: true });
  await join([client], 'general');
  team.url = (await startProxy({ after: (cleanup) => cleanups.push(cleanup) }, team.cluster.nodes[0])).url;
  target = (await (await fetch(`${team.url}manifest.webmanifest`)).json()).share_target;
  target.action = new URL(target.action, team.url).href;
  page = await visit(browser, team.url, { viewport: { width: 390, height: 664 }, isMobile: true, hasTouch: true });
  await logIn();
  await until('the kept document', () =>
    page.evaluate(async () => Boolean(await caches.match('./', { ignoreVary: true }))),
  );
});
after(async () => {
  await browser?.close();
  for (const cleanup of cleanups) await cleanup();
  await team?.stop();
});

const button = (name, on = page) => on.getByRole('button', { name, exact: true });
const bar = (hasText, on = page) => on.locator('.share-bar:visible', { hasText });
const waiting = () => page.evaluate(async () => (await (await caches.open('raftogram-shares/chat/')).keys()).length);

function submit([{ action, method, enctype, params }, texts, sizes]) {
  const make = (tag, properties) => Object.assign(document.createElement(tag), properties);
  const form = make('form', { action, method, enctype });
  const data = new DataTransfer();
  sizes.forEach((size, i) =>
    data.items.add(new File([new Uint8Array(size)], `plän ${i}.pdf`, { type: 'application/pdf' })),
  );
  form.append(
    make('input', { type: 'file', name: params.files[0].name, multiple: true, files: data.files }),
    ...Object.entries(texts).map(([name, value]) => make('textarea', { name: params[name], value })),
  );
  document.body.append(form);
  form.submit();
}

const share = (texts, sizes = []) =>
  Promise.all([page.waitForEvent('load'), page.evaluate(submit, [target, texts, sizes])]);

test('a share goes into the box of the chosen conversation, in one tab, and is not sent unasked', async () => {
  await page.goto('about:blank'); // a share comes from no origin
  await share({ title: 'Plans', text: 'See\nhttps://example.org/a', url: 'https://example.org/a' }, [3, 4]);
  await bar('plän 0.pdf and 1 more').waitFor();
  const other = await visit(browser, `${team.url}#general`, { context: page.context() });
  await bar('Plans', other).waitFor();
  await page.locator('#sidebar a[href="#general"]').tap();
  for (const tab of [page, other]) {
    await button('Add here', tab).tap();
    await bar('Plans', tab).waitFor({ state: 'detached' });
  }
  await other.close();
  await page.locator('.upload[data-state="stored"]').nth(1).waitFor();
  const sent = async () =>
    (await client.call('ReadHistory', { channelId: 'general', encoding: 'text' })).messages.find(({ text }) => text);
  assert.equal(await sent(), undefined);
  await button('Send').tap();
  const { text, files } = await until('the message', sent);
  assert.equal(text, 'Plans\nSee\nhttps://example.org/a');
  assert.deepEqual(
    files.map(({ name, size }) => [name, size]),
    [
      ['plän 0.pdf', '3'],
      ['plän 1.pdf', '4'],
    ],
  );
});

test('a share outlasts an outage and a login', async () => {
  await team.cluster.nodes[0].process.pause();
  await share({ text: 'in a tunnel' });
  await bar('in a tunnel').waitFor();
  await team.cluster.nodes[0].process.resume();
  await revokeSession();
  await logIn();
  await bar('in a tunnel').waitFor();
  await page.evaluate(async () => {
    await navigator.serviceWorker.ready;
  });
});

test('a share beyond the limits is refused with the reason, and displaces none', async () => {
  for (const [texts, sizes, words] of [
    [{}, Array(11).fill(1), 'up to 10 files'],
    [{ text: 'x'.repeat(16001) }, [], 'too long'],
    [{}, [], 'no text and no file'],
    [{ text: 'second share' }, [], 'second share'],
    [{ text: 'third share' }, [], 'third share'],
    [{ text: 'fourth' }, [], 'Earlier shares are waiting'],
  ]) {
    await share(texts, sizes);
    await page.getByText(words).first().waitFor();
  }
  await page.getByRole('link', { name: 'Open the chat' }).tap();
  await button('Discard').tap();
  await bar('second share').waitFor();
  assert.equal(await waiting(), 2);
});

test('another account is not offered the shares', async () => {
  await team.register((await client.call('CreateInvite', { roles: ['member'] })).code, 'bob');
  await revokeSession();
  await logIn('bob');
  await until('the erasure', async () => (await waiting()) === 0);
  assert.equal(await page.locator('.share-bar').count(), 0);
  await until('the kept document', () =>
    page.evaluate(async () =>
      Boolean((await navigator.serviceWorker.ready) && (await caches.match('./', { ignoreVary: true }))),
    ),
  );
});

test('shares from over a day ago make way for a new one', async () => {
  await page.evaluate(async () => {
    const cache = await caches.open('raftogram-shares/chat/');
    for (const id of [1, 2, 3])
      await cache.put(`share-target?at=${Date.now() - 25 * 3600000}&id=${id}`, new Response(''));
  });
  await share({ text: 'of today' });
  await bar('of today').waitFor();
  assert.equal(await waiting(), 1);
});

test('a logout erases the shares, and the node then explains why the next one has failed', async () => {
  await fromAccountMenu(page, '#name-button');
  await button('Log out').tap();
  await page.getByText('You have logged out').waitFor();
  await until('the worker to go', () => page.evaluate(async () => !(await navigator.serviceWorker.getRegistration())));
  assert.equal(await waiting(), 0);
  target.action = target.action.replace(team.url, team.cluster.urlOf(team.cluster.nodes[0])); // the node itself must take all of the body
  await page.goto('about:blank');
  await share({}, [8 << 20]);
  await page.getByText('The app was not ready to receive it').waitFor();
});
