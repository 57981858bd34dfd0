// Follows docs/admin/single-sign-on.md and the section "Keycloak" of identity-providers.md, with the real Keycloak and
// Chromium. The tests build on each other.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { launch, say, visit } from '../e2e/lib/browser.mjs';
import { RETRY, press, see } from '../e2e/lib/office.mjs';
import { checkScreen } from '../e2e/lib/screens.mjs';
import { Shipped } from '../e2e/lib/shipped.mjs';
import { fromAccountMenu } from '../e2e/lib/sidebar.mjs';
import { PASSWORD, SETUP_CODE, Team } from '../e2e/lib/team.mjs';
import { setClock } from '../integration/lib/clock.mjs';
import { ROOT, until } from '../integration/lib/cluster.mjs';
import { Keycloak, NEEDS_KEYCLOAK } from './keycloak.mjs';

const ANN = { username: 'ann', firstName: 'Ann', lastName: 'Archer', password: 'Ann’s own', role: 'chat-user' };
const BOB = { username: 'bob', firstName: 'Bob', lastName: 'Baker', password: 'Bob’s own', role: 'chat-admin' };
const FIREFOX = 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0';
const EDGE =
  'Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36 Edg/140.0.0.0';
const PAST_RECENT_MS = 11 * 60 * 1000;

const team = new Team();
let browser;
let keycloak;
let node;
let root; // a client
let aheadMs = 0;

// The lines of a key under `auth:`, in the first example after a heading of the manual.
function fromManual(file, heading, key) {
  const text = readFileSync(join(ROOT, 'docs/admin', file), 'utf8');
  const [, indent, block] = /^( *)```yaml\n(.*?)^ *```/ms.exec(text.slice(text.indexOf(heading)));
  const yaml = block.replaceAll(new RegExp(`^${indent}`, 'gm'), '');
  return new RegExp(`^ {2}${key}:.*\\n( {4}.*\\n)*`, 'm').exec(yaml)[0];
}

function configureNode(secret) {
  const secretFile = join(team.cluster.dir, 'oidc.secret');
  writeFileSync(secretFile, secret, { mode: 0o640 });
  const keys = [
    fromManual('single-sign-on.md', '## Setting it up', 'oidc'),
    ...['roles_claim', 'role_map'].map((key) => fromManual('identity-providers.md', '### Keycloak', key)),
  ]
    .join('')
    .replace('https://sso.example.com', keycloak.url)
    .replace('/etc/raftogram/oidc.secret', secretFile);
  team.cluster.extra = `http: {public_url: "${team.url}"}`;
  team.cluster.writeConfigs();
  writeFileSync(node.configPath, readFileSync(node.configPath, 'utf8').replace(/^auth:\n/m, `$&${keys}`));
}

// Moves the clocks of both servers past the time for which a login is recent.
async function passTime() {
  aheadMs += PAST_RECENT_MS;
  const dueMs = Date.now() + aheadMs;
  setClock(node, aheadMs);
  await keycloak.setClock(aheadMs);
  await until('the log time to follow', async () => {
    await team.connect().login({ userId: 'root', password: PASSWORD });
    const { tokens } = await root.call('ListTokens', {}, RETRY);
    return tokens.some(({ createdUnixMs }) => createdUnixMs >= dueMs);
  });
}

const nameOf = ({ firstName, lastName }) => `${firstName} ${lastName}`;
const seeChat = (page, person) => see(page, '#my-name', nameOf(person));
const sharedBox = (page) => page.getByLabel('This is a shared computer');
const proceed = (page) => page.getByRole('link', { name: 'Continue with Acme' }).click();
const tokenOf = (page) => page.evaluate(() => JSON.parse(localStorage.getItem('raftogram.session')).token);
const accountOf = async (userId) => (await root.call('GetUsers', { userIds: [userId] }, RETRY)).users[0];

async function enterPassword(page, { password }) {
  await page.fill('#password', password);
  await page.click('#kc-login');
}

async function enterCredentials(page, person) {
  await page.fill('#username', person.username);
  await enterPassword(page, person);
}

// Keycloak asks a person whom it still knows only for the password.
async function seeAskedAgain(page, { username }) {
  await page.locator('#kc-login').waitFor();
  assert.equal(await page.inputValue('#kc-attempted-username'), username);
}

async function logIn(person, { isShared = false, ...options } = {}) {
  const page = await visit(browser, `${team.url}#general`, options);
  await sharedBox(page).setChecked(isShared);
  await proceed(page);
  await enterCredentials(page, person);
  await seeChat(page, person);
  return page;
}

async function logOut(page) {
  await fromAccountMenu(page, '#name-button');
  await press(page, 'Log out');
  await sharedBox(page).waitFor();
}

async function openTab(page, name) {
  await fromAccountMenu(page, '#name-button');
  await page.getByRole('tab', { name }).click();
}

describe('single sign-on with Keycloak', NEEDS_KEYCLOAK, () => {
  before(async () => {
    team.cluster = await Shipped.create({ kind: 'team', size: 1 });
    [node] = team.cluster.nodes;
    team.url = team.cluster.urlOf(node);
    keycloak = new Keycloak(team.cluster.dir);
    await keycloak.start();
    const secret = randomUUID();
    const redirectUris = [`${team.url}login/callback`];
    await keycloak.admin('POST', 'clients', { clientId: 'raftogram-web', secret, redirectUris });
    for (const person of [ANN, BOB]) {
      await keycloak.admin('POST', 'roles', { name: person.role });
      person.id = await keycloak.addUser(person);
    }
    configureNode(secret);
    setClock(node, 0);
    team.cluster.startAll();
    browser = await launch();
    root = await team.register(SETUP_CODE, 'root');
    await root.call('CreateChannel', { channelId: 'general' }, RETRY);
    await root.call('SetChannelDefault', { channelId: 'general', isDefault: true }, RETRY);
  });
  afterEach(() => Promise.all(browser.contexts().map((context) => context.close())));
  after(async () => {
    await browser?.close();
    await Promise.all([team.stop(), keycloak?.stop()]);
  });

  test('Keycloak listens on loopback only', () => {
    const hosts = keycloak.listeners.map((address) => address.replace(/:\d+$/, ''));
    assert.deepEqual(new Set(hosts), new Set(['127.0.0.1']));
  });

  test('a first login creates the account, which gets its role once that is in the ID token', async () => {
    await logIn(ANN);
    await node.process.event('oidc_no_roles');
    assert.deepEqual((await accountOf('ann')).roles, []);
    await keycloak.addRolesToIdToken();
    const page = await logIn(ANN);
    assert.deepEqual((await accountOf('ann')).roles, ['member']);
    await say(page, 'signed on');
    await see(page, '#messages .text', 'signed on');
  });

  test('the user’s ID at Keycloak links an existing account', async () => {
    const { code } = await root.call('CreateInvite', { roles: ['member'] }, RETRY);
    await team.connect().register({ code, userId: 'baker', displayName: nameOf(BOB), password: PASSWORD });
    await root.call('LinkIdentity', { userId: 'baker', subject: BOB.id });
    assert.equal(await team.subjectOf(await tokenOf(await logIn(BOB))), 'baker');
    assert.deepEqual((await accountOf('baker')).roles, ['admin']);
  });

  test('after an ordinary logout, Keycloak does not ask', async () => {
    const page = await logIn(ANN);
    await logOut(page);
    await proceed(page);
    await seeChat(page, ANN);
  });

  for (const isUnchecked of [false, true]) {
    const condition = isUnchecked ? ', even if they uncheck the box' : '';
    test(`after a logout on a shared computer, Keycloak asks the next person${condition}`, async () => {
      const page = await logIn(ANN, { isShared: true });
      await logOut(page);
      assert.ok(await sharedBox(page).isChecked());
      if (isUnchecked) await sharedBox(page).uncheck();
      await proceed(page);
      await seeAskedAgain(page, ANN);
      await page.getByRole('button', { name: 'Restart login' }).click();
      await enterCredentials(page, BOB);
      await seeChat(page, BOB);
    });
  }

  test('the list of sessions shows each one’s device and last use', async () => {
    await logIn(ANN, { userAgent: FIREFOX });
    const page = await logIn(ANN, { userAgent: EDGE });
    await passTime();
    await until('the node to record the use', async () => {
      const { tokens } = await root.call('ListTokens', { userId: 'ann' }, RETRY);
      return (
        tokens.filter(({ device, lastUsedUnixMs }) => /Firefox|Edge/.test(device) && lastUsedUnixMs > 0).length === 2
      );
    });
    await openTab(page, 'Sessions');
    await see(page, '.token-list li', /^Firefox on Linux.*last used \w+ \d+, \d{4}Revoke$/);
    await see(page, '.token-list li', /^Edge on Windows.*last used \w+ \d+, \d{4}This browser$/);
    await checkScreen(page, 'sessions', '#account-dialog');
  });

  test('a disabled person is locked out and cannot sign on, and enabling does not revive the session', async () => {
    const page = await logIn(ANN);
    const token = await tokenOf(page);
    await root.call('SetDisabled', { userId: 'ann', isDisabled: true });
    await see(page, '#login-dialog', 'disabled');
    await Promise.all([page.waitForRequest(/login\/callback\?/), page.waitForEvent('framenavigated'), proceed(page)]);
    await see(page, '#login-dialog [role=alert]', 'disabled');
    await root.call('SetDisabled', { userId: 'ann', isDisabled: false });
    await proceed(page);
    await seeChat(page, ANN);
    assert.equal(await team.subjectOf(await tokenOf(page)), 'ann');
    assert.equal(await team.subjectOf(token), 'unauthenticated');
  });

  test('a login with an old auth_time is not recent, until Keycloak has asked again', async () => {
    const page = await logIn(ANN);
    await logOut(page);
    await passTime();
    const createToken = async () => {
      await seeChat(page, ANN);
      await openTab(page, 'API tokens');
      await page.fill('#token-name', 'IRC');
      await press(page, 'Create token');
    };
    await proceed(page);
    await createToken();
    await page.getByRole('link', { name: 'Log in again' }).click();
    await seeAskedAgain(page, ANN);
    await enterPassword(page, ANN);
    await createToken();
    assert.equal(await team.subjectOf(await page.getByLabel('New token').inputValue()), 'ann');
  });
});
