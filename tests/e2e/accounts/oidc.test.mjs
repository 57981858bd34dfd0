// Single sign-on with a real OpenID provider and Chromium.
// Long: it needs nginx.
import assert from 'node:assert/strict';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { exchange } from '../../integration/lib/http.mjs';
import { RECIPES, startBehind } from '../../integration/lib/recipes.mjs';
import { OPS, writeUsers } from '../../integration/lib/tokens.mjs';
import { assertNoComplaints, launch, say, visit } from '../lib/browser.mjs';
import { CLIENT, OpenIdProvider } from '../lib/openid_provider.mjs';
import { waitForText } from '../lib/people.mjs';
import { Shipped } from '../lib/shipped.mjs';
import { fromAccountMenu } from '../lib/sidebar.mjs';

const OPTIONS = { timeout: 120000 };
const metadata = { authorization: OPS };
const people = {
  'id-1': { preferred_username: 'Ann.Lee', name: 'Ann Lee', groups: ['staff'] },
  'id-2': { preferred_username: 'ann.lee', name: 'Another Ann', groups: ['staff'] },
};

let browser;
let provider;
let cluster;
let publicUrl;
let annPage;

const scratch = () => mkdtempSync(join(tmpdir(), 'raftogram-'));

function authSection(dir) {
  const secretFile = join(dir, 'client.secret');
  writeFileSync(secretFile, CLIENT.secret, { mode: 0o600 });
  return `auth:
  mode: required
  users_file: ${writeUsers(dir)}
  accounts: {enabled: true}
  oidc: {issuer: "${provider.issuer}", client_id: ${CLIENT.id}, client_secret_file: ${secretFile}, label: Acme}
  jwt: {jwks_url: discover, issuer: "${provider.issuer}", audience: ${CLIENT.id}}
  roles_claim: groups
  role_map: {staff: [member], it: [admin]}
  roles:
    member: {channels: {"*": [read, send]}}
    admin: {channels: {"*": [read, send, create]}, cluster: [status, users]}
`;
}

before(async () => {
  provider = await OpenIdProvider.start(people);
  cluster = await Shipped.create({ dir: scratch(), metadata });
  publicUrl = `http://${cluster.nodes[0].http}/`;
  provider.register(publicUrl);
  cluster.extra = `http: {public_url: "${publicUrl}"}\n${authSection(cluster.dir)}`;
  cluster.writeConfigs();
  cluster.startAll();
  browser = await launch('--host-resolver-rules=MAP * 127.0.0.1', '--no-proxy-server', '--ignore-certificate-errors');
  await cluster.client(await cluster.leader()).createChannel({ channelId: 'general' });
});
after(async () => {
  await browser?.close();
  await Promise.all([cluster?.destroy(), provider?.down()]);
});

// Opens the page in a new browser profile, and goes to the provider's form. `page.urls` has every URL requested.
// Without `t`, the page stays open.
async function openForm(t, url) {
  const page = await visit(browser, url);
  t?.after(() => page.context().close());
  page.urls = [];
  page.on('request', (request) => page.urls.push(request.url()));
  await page.getByRole('link', { name: 'Continue with Acme' }).click();
  await page.getByLabel('Account').waitFor();
  return page;
}

async function submit(page, sub) {
  await page.getByLabel('Account').fill(sub);
  await page.getByRole('button', { name: 'Sign in' }).click();
}

async function logIn(t, url, sub) {
  const page = await openForm(t, url);
  await submit(page, sub);
  await page.locator('#my-name', { hasText: people[sub].name }).waitFor();
  return page;
}

const sessionOf = (page, key = 'raftogram.session') =>
  page.evaluate((name) => JSON.parse(localStorage.getItem(name)), key);
const failureOf = (page) => page.locator('#login-dialog [role=alert]', { hasText: /\S/ }).textContent();

function whoAmI(node, token) {
  const headers = { 'content-type': 'application/json', authorization: `Bearer ${token}` };
  return exchange(node, '/raftogram.v1.Accounts/WhoAmI', { method: 'POST', headers, body: '{}' });
}

test('a refusal by the provider is shown as text', OPTIONS, async () => {
  annPage = await openForm(null, `${publicUrl}#general`);
  await annPage.getByRole('button', { name: 'Deny' }).click();
  assert.match(await failureOf(annPage), /access_denied: <b>Not today<\/b>/);
  assert.equal(await sessionOf(annPage), null);
});

test('a person logs in and chats, and the token is in no URL', OPTIONS, async () => {
  const page = annPage;
  page.complaints = [];
  await page.getByRole('link', { name: 'Continue with Acme' }).click();
  await submit(page, 'id-1');
  await page.locator('#my-name', { hasText: 'Ann Lee' }).waitFor();
  assert.equal(page.url(), `${publicUrl}#general`);
  await say(page, 'signed on');
  await waitForText(page, 'signed on');
  const { token, userId } = await sessionOf(page);
  assert.equal(userId, 'ann-lee');
  assert.deepEqual(
    page.urls.filter((url) => url.includes(token)),
    [],
  );
  assert.deepEqual(
    (await page.context().cookies()).filter(({ domain }) => domain === '127.0.0.1'),
    [],
  );
  for (const node of cluster.nodes) assert.deepEqual((await whoAmI(node, token)).json.user.roles, ['member']);
  assertNoComplaints(page);
});

test('an access token acts as the same account, and an ID token is no bearer token', OPTIONS, async () => {
  const { user } = (await whoAmI(cluster.nodes[1], await provider.accessToken('id-1', CLIENT.id))).json;
  assert.deepEqual([user.userId, user.displayName], ['ann-lee', 'Ann Lee']);
  assert.equal(provider.idTokens.length, 1);
  assert.equal((await whoAmI(cluster.nodes[1], provider.idTokens[0])).status, 401);
});

test('a second login ends the session that it replaces', OPTIONS, async () => {
  const { token } = await sessionOf(annPage);
  await annPage.goto(`${publicUrl}login/oidc`);
  await annPage.locator('#my-name', { hasText: 'Ann Lee' }).waitFor();
  await until('the first session to end', async () => (await whoAmI(cluster.nodes[0], token)).status === 401);
  assert.equal((await whoAmI(cluster.nodes[0], (await sessionOf(annPage)).token)).status, 200);
});

test(
  'after a logout on a shared computer the provider asks, also if the box is unchecked first',
  OPTIONS,
  async (t) => {
    const page = await logIn(t, publicUrl, 'id-1');
    const shared = page.getByLabel('This is a shared computer');
    const logOut = async () => {
      await fromAccountMenu(page, '#name-button');
      await page.getByRole('button', { name: 'Log out' }).click();
      await shared.waitFor();
    };
    // Resolves to the `prompt` that the provider gets.
    const signOn = async () => {
      const [request] = await Promise.all([
        page.waitForRequest(/code_challenge=/),
        page.getByRole('link', { name: 'Continue with Acme' }).click(),
      ]);
      const prompt = new URL(request.url()).searchParams.get('prompt');
      if (prompt) await submit(page, 'id-1');
      await page.locator('#my-name', { hasText: 'Ann Lee' }).waitFor();
      return prompt;
    };
    await logOut();
    assert.equal(await signOn(), null);
    await logOut();
    await shared.check();
    assert.equal(await signOn(), 'login');
    await logOut();
    assert.equal(await signOn(), 'login');
    await logOut();
    await shared.uncheck();
    assert.equal(await signOn(), 'login');
    await logOut();
    assert.equal(await signOn(), null);
  },
);

test('a page that is not encrypted asks for no password', OPTIONS, async (t) => {
  const page = await (await annPage.context().browser().newContext()).newPage();
  t.after(() => page.context().close());
  await page.addInitScript(() => Object.defineProperty(globalThis, 'isSecureContext', { value: false }));
  await page.goto(publicUrl);
  await page.getByText('This connection is not encrypted').waitFor();
  assert.equal(await page.locator('input[type=password]:visible').count(), 0);
});

test('a login from another port moves to public_url, and an equal name is another account', OPTIONS, async (t) => {
  const start = `http://${cluster.nodes[1].http}/`;
  const page = await logIn(t, start, 'id-2');
  const steps = page.urls.map((url) => url.split('?')[0]).filter((url) => url.includes('/login/'));
  assert.deepEqual(steps, [`${start}login/oidc`, `${publicUrl}login/oidc`, `${publicUrl}login/callback`]);
  assert.match((await sessionOf(page)).userId, /^ann-lee-?\d+$/);
});

test('a login from another host works across a key rotation, and sets the roles anew', OPTIONS, async (t) => {
  provider.rotate();
  people['id-1'].groups = ['it'];
  const page = await logIn(t, `http://${cluster.nodes[2].http.replace('127.0.0.1', 'localhost')}/`, 'id-1');
  assert.ok(page.url().startsWith(publicUrl));
  const { user } = (await whoAmI(cluster.nodes[2], (await sessionOf(page)).token)).json;
  assert.deepEqual([user.userId, user.roles], ['ann-lee', ['admin']]);
  assert.equal((await whoAmI(cluster.nodes[2], await provider.accessToken('id-1', CLIENT.id))).status, 200);
});

test(
  'with the provider down, sessions and access tokens outlive a restart, and a login says why it fails',
  OPTIONS,
  async (t) => {
    const [node] = cluster.nodes;
    const accessToken = await provider.accessToken('id-1', CLIENT.id);
    assert.equal((await whoAmI(node, accessToken)).status, 200);
    const late = await openForm(t, publicUrl);
    provider.oidc.once('authorization.success', () => {
      provider.handle = (request) => request.destroy();
    });
    await submit(late, 'id-2');
    assert.match(await failureOf(late), /cannot be reached/);

    await provider.down();
    t.after(() => {
      provider.configure();
      return provider.up();
    });
    await cluster.stopNode(0);
    await cluster.startNode(0).process.event('provider_fetch_failed');
    await cluster.ready(node);
    assert.equal((await whoAmI(node, accessToken)).status, 200);
    await say(annPage, 'without the provider');
    await waitForText(annPage, 'without the provider');
  },
);

const recipe = RECIPES.find(({ file }) => file === 'nginx-path.conf');
test('a person logs in behind nginx under a path', { ...OPTIONS, ...recipe.options }, async (t) => {
  const dir = scratch();
  const { cluster: behind, url, stop } = await startBehind(recipe, dir, { extra: authSection(dir), metadata });
  try {
    provider.register(url.href);
    await behind.client(await behind.leader()).createChannel({ channelId: 'general' });
    const page = await logIn(t, `${url.href}#general`, 'id-1');
    assert.equal(page.url(), `${url.href}#general`);
    assert.equal((await sessionOf(page, `raftogram.session${url.pathname}`)).userId, 'ann-lee');
    await say(page, 'through nginx');
    await waitForText(page, 'through nginx');
    assert.deepEqual(
      page.urls.filter((to) => !to.startsWith(url.href) && !to.startsWith(provider.issuer)),
      [],
    );
    assertNoComplaints(page);
    await page.close();
  } finally {
    await stop();
  }
});
