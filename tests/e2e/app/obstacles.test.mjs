// A proxy between the page and its node breaks one path, or all of them for a while.
// Long: it waits for the page's attempts to connect.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { WITHOUT_WORKER, launch, say, visit } from '../lib/browser.mjs';
import { RETRY, press, see } from '../lib/office.mjs';
import { startProxy } from '../lib/prefix_proxy.mjs';
import { fromAccountMenu } from '../lib/sidebar.mjs';
import { PASSWORD, SETUP_CODE, Team, join } from '../lib/team.mjs';

const HTML = { 'content-type': 'text/html' };
let browser;
let team;
let root;

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  root = await team.register(SETUP_CODE, 'root');
  await root.call('CreateChannel', { channelId: 'general' }, RETRY);
  await join([root], 'general');
  const { fileId } = await root.upload({ channelId: 'general', data: 'figures', name: 'a.bin' });
  await root.send({ channelId: 'general', text: 'hello', fileIds: [fileId] });
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

// A phone with a session of its own, behind a proxy.
async function open(t, options = WITHOUT_WORKER, intercept = null) {
  const [node] = team.cluster.nodes;
  const proxy = Object.assign(await startProxy(t, node, { '': node }), { intercept });
  const url = new URL('/', proxy.url).href;
  const session = await team.connect().login({ userId: 'root', password: PASSWORD });
  const page = await team.open(browser, { session }, '#general', {
    url,
    viewport: { width: 360, height: 640 },
    ...options,
  });
  t.after(() => page.context().close());
  const block = (given) => {
    proxy.intercept = given;
    proxy.cutSockets();
  };
  return { page, proxy, url, block, token: session.token };
}

async function openKept(t) {
  const opened = await open(t, {});
  const isKept = async () =>
    Boolean(navigator.serviceWorker.controller && (await caches.match('./'))) &&
    Boolean(await (await window.importApp()).copy.vault.get('tail', 'general')) &&
    Boolean(await (await window.importApp()).copy.vault.get('state', ''));
  await until('the offline copy', () => opened.page.evaluate(isKept));
  return opened;
}

const gate =
  (status) =>
  ({ url }, response) => {
    if (status === 302 && url !== '/gate') response?.writeHead(302, { location: '/gate' }).end();
    else response?.writeHead(status === 302 ? 200 : status, HTML).end('<p id="gate">Log in');
    return true;
  };
const down = (_, response) => {
  response?.destroy();
  return true;
};

test('the end of a proxy’s session leads to its login, past the kept document, and loses no message', async (t) => {
  const { page, url, block } = await openKept(t);
  for (const status of [302, 401, 511]) {
    block(gate(status));
    await see(page, '#obstacle', 'asks you to log in');
    await say(page, `behind ${status}`);
    await see(page, '#outbox', `behind ${status}`);
    await page.click('#back-button'); // the list shows it too
    await press(page, 'Log in', '#obstacle');
    await see(page, '#gate');
    block(null);
    await page.goto('about:blank');
    await page.goto(`${url}#general`);
    await see(page, '#messages', `behind ${status}`);
    assert.ok(await page.isHidden('#obstacle'));
  }
});

test('blocked WebSockets, a rejected origin or host, and large cookies are named until they end', async (t) => {
  const { page, block } = await open(t);
  await see(page, '#messages', 'hello');
  const header = (name, value) => (request) => void (request.headers[name] = value);
  for (const [intercept, words] of [
    [(_, response) => !response, 'blocks WebSockets. Try another network'],
    [header('host', team.cluster.nodes[0].http), 'http.public_url'],
    [header('cookie', 'a'.repeat(100000)), 'cookies are too large'],
    [header('host', 'other.example'), 'http.public_url'],
  ]) {
    block(intercept);
    await see(page, '#obstacle', words);
    assert.doesNotMatch(await page.textContent('#cluster-detail'), /no server responds/);
    block(null);
    await page.evaluate(() => window.dispatchEvent(new Event('online')));
    await page.locator('#obstacle').waitFor({ state: 'hidden' });
  }
});

test('the login screen names blocked WebSockets too', async (t) => {
  const { page, url } = await open(t, WITHOUT_WORKER, (_, response) => !response);
  await page.close();
  const visitor = await visit(browser, `${url}#invite=any`, WITHOUT_WORKER);
  t.after(() => visitor.context().close());
  await Promise.all([see(visitor, '#login-why', 'Waiting'), see(visitor, '#obstacle', 'blocks WebSockets')]);
});

test('a proxy’s page is not saved as a file, and the cause is named', async (t) => {
  const { page, proxy } = await open(t);
  const saved = [];
  page.on('download', (download) => saved.push(download));
  await see(page, '#messages', 'hello');
  const filter = (status) => (request, response) => request.url.startsWith('/v1/') && gate(status)(request, response);
  for (const [intercept, words] of [
    [filter(200), 'blocks some requests'],
    [filter(403), 'blocks some requests'],
    [gate(302), 'asks you to log in'], // the WebSocket stays open
  ]) {
    proxy.intercept = intercept;
    await page.locator('#messages button', { hasText: 'a.bin' }).first().click();
    await Promise.all([see(page, '#obstacle', words), see(page, '#messages', words)]);
    await press(page, 'Close', '#obstacle');
  }
  assert.equal(saved.length, 0);
});

test('a blocked part of the page is named', async (t) => {
  for (const refuse of [gate(403), gate(200), down]) {
    const intercept = (request, response) => request.url.endsWith('/parts.js') && refuse(request, response);
    const { page } = await open(t, WITHOUT_WORKER, intercept);
    await page.click('#details-button');
    await see(page, '#obstacle', 'blocks some requests');
    await page.close();
  }
});

test('a logout without a network is revoked at the next connection, also by a later visit', async (t) => {
  for (const isClosed of [false, true]) {
    const { page, url, block, token } = await openKept(t);
    await page.click('#back-button');
    await fromAccountMenu(page, '#name-button');
    await see(page, 'dialog button', 'Log out');
    block(down);
    await press(page, 'Log out');
    await see(page, '#login-why', 'logged out in this browser');
    assert.equal(await team.subjectOf(token), 'root');
    if (isClosed) await page.close();
    block(null);
    const next = isClosed ? await visit(browser, url, { context: page.context() }) : page;
    await until('the revocation', async () => (await team.subjectOf(token)) === 'unauthenticated');
    await next.waitForFunction(() => !JSON.stringify([localStorage, sessionStorage]).includes('rgt_'));
    await see(next, '#login-form');
  }
});

test('a logout without a network leaves no token on a shared computer, and says what to do', async (t) => {
  const { page, block } = await openKept(t);
  await page.evaluate(() => localStorage.setItem('raftogram.sharedComputer', 'true'));
  await page.click('#back-button');
  await fromAccountMenu(page, '#name-button');
  await see(page, 'dialog button', 'Log out');
  block((request, response) => !response && down(request, response));
  await press(page, 'Log out');
  await see(page, '#login-why', 'revoke the old session');
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify([localStorage, sessionStorage])), /rgt_/);
});

test('a member who opens an invite link offline gets the offline copy, and can dismiss the invite offline', async (t) => {
  const { page, url, block } = await openKept(t);
  block(down);
  await page.goto('about:blank');
  await page.goto(`${url}#invite=old`);
  await page.click('#channel-list a');
  await see(page, '#messages', 'hello');
  block(null);
  await see(page, '#login-dialog', 'Stay logged in as root');
  block(down);
  await press(page, 'Stay logged in as root');
  await see(page, '#messages', 'hello');
});
