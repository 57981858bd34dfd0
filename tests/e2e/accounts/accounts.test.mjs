// Accounts in the web UI, on three nodes. The first test creates the admin, and the last one kills nodes.
// Long: it logs in and out many times, on three nodes.
import assert from 'node:assert/strict';
import { after, afterEach, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { openAdmin } from '../lib/admin.mjs';
import { findings } from '../lib/axe.mjs';
import { WITHOUT_WORKER, assertNoComplaints, launch, say, shot, visit } from '../lib/browser.mjs';
import { waitForText } from '../lib/people.mjs';
import { startProxy } from '../lib/prefix_proxy.mjs';
import { fromAccountMenu } from '../lib/sidebar.mjs';
import { PASSWORD, SETUP_CODE, Team } from '../lib/team.mjs';

let browser;
let team;
let admin; // a client
let code; // an invite for members
let pages = [];

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(3)]);
});
afterEach(async () => {
  const visited = pages;
  pages = [];
  await Promise.all([...new Set(visited.map((page) => page.context()))].map((context) => context.close()));
  visited.forEach(assertNoComplaints);
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

async function open(address, beside) {
  pages.push(await visit(browser, new URL(address, team.url).href, { context: beside?.context() }));
  return pages.at(-1);
}

// Opens a browser that has the session of a client.
async function openAs({ session: { token, expiresUnixMs, user } }, address = '#general') {
  const value = JSON.stringify({ token, expiresUnixMs, userId: user.userId });
  const storageState = {
    origins: [{ origin: new URL(team.url).origin, localStorage: [{ name: 'raftogram.session', value }] }],
  };
  pages.push(await visit(browser, team.url + address, { storageState }));
  await pages.at(-1).locator('#people-button').waitFor();
  return pages.at(-1);
}

const click = (page, name, role = 'button') => page.getByRole(role, { name, exact: true }).last().click();
const fill = (page, label, value) => page.getByLabel(label, { exact: true }).fill(value);
const seeName = (page, name) => page.locator('#my-name', { hasText: name }).waitFor();
const seeLogin = (page, text) => page.locator('#login-dialog:has(#login-form)', { hasText: text }).waitFor();
const tokenOf = (page) =>
  page.evaluate(
    () => JSON.parse(Object.entries(localStorage).find(([key]) => key.startsWith('raftogram.session'))[1]).token,
  );

async function logIn(page, userId, password = PASSWORD) {
  await fill(page, 'Username', userId);
  await fill(page, 'Password', password);
  await page.keyboard.press('Enter');
}

// Everything that the tab has stored or still shows, as one text.
const traces = (page) =>
  page.evaluate(async () => {
    const { OutboxStore } = await import('./compose/outbox_store.js');
    const rows = await new OutboxStore({ onPut() {}, onRemove() {}, onCleared() {} }).load();
    return JSON.stringify([
      { ...localStorage },
      { ...sessionStorage },
      rows,
      location.href,
      document.title,
      document.body.textContent,
    ]);
  });

// Leaves a message in the outbox and a draft in the message box.
async function leaveUnsent(page) {
  await page.evaluate(() => {
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function lossy(frame) {
      if (!frame.includes('"SendMessage"')) send.call(this, frame);
    };
  });
  await say(page, 'unsent words');
  await page.fill('#composer-text', 'drafted words');
  await until('the stored outbox', async () => /"text":"unsent words"/.test(await traces(page)));
}

test('the setup link makes the first admin, who invites a person and creates a bot', async () => {
  const page = await open(`#invite=${encodeURIComponent(SETUP_CODE)}`);
  await fill(page, 'Display name', 'Ann Lee');
  assert.equal(page.url(), team.url);
  await until('a suggested id', async () => (await page.inputValue('[autocomplete=username]')) === 'ann-lee');
  await fill(page, 'Username', 'ann');
  await page.fill('form [autocomplete=new-password]', PASSWORD);
  assert.deepEqual(await findings(page), []);
  await click(page, 'Create account');
  await seeName(page, 'Ann Lee');
  assert.doesNotMatch(await traces(page), /setup/);

  admin = team.connect();
  admin.session = await admin.login({ userId: 'ann', password: PASSWORD });
  await admin.call('CreateChannel', { channelId: 'general' }, { retry: true });
  await admin.call('SetChannelDefault', { channelId: 'general', isDefault: true });
  await admin.send({ channelId: 'general', text: 'private words' });
  ({ code } = await admin.call('CreateInvite', { roles: ['member'], maxUses: 100 }));

  await fromAccountMenu(page, '#invite-button');
  await click(page, 'Create invite link');
  const link = await page.getByLabel('Invite link').inputValue();
  assert.deepEqual(await findings(page, '#admin-page'), []);
  await openAdmin(page, 'Integrations');
  await fill(page, 'Username', 'builds');
  await click(page, 'Create bot');
  await fill(page, 'Token name', 'CI');
  await click(page, 'Create token');
  const token = await page.getByLabel('New token').inputValue();
  await page.click('#admin-leave');
  await team.connect({ getToken: () => token }).send({ channelId: 'general', text: 'green' });
  await page.locator('#messages .name', { hasText: 'builds Bot' }).waitFor();

  // Accepting an invite in a browser that is logged in ends the old session.
  const oldToken = await tokenOf(page);
  await page.goto(link);
  await fill(page, 'Username', 'ann');
  await fill(page, 'Password', PASSWORD);
  await click(page, 'Create account');
  await page.getByRole('alert').filter({ hasText: 'taken' }).waitFor();
  await fill(page, 'Username', 'bob');
  await click(page, 'Create account');
  await seeName(page, 'bob');
  await waitForText(page, 'private words');
  assert.equal(await page.locator('#admin-button[hidden]').count(), 1);
  assert.equal(await team.subjectOf(oldToken), 'unauthenticated');
});

test('under a path, a login reaches every tab, and a logout ends it there and erases everything', async (t) => {
  await team.register(code, 'cleo');
  const { url, strays } = await startProxy(t, team.cluster.nodes[0]);
  const first = await open(`${url}#general`);
  const second = await open(`${url}#general`, first);
  await logIn(first, 'cleo', 'a wrong password');
  await first.getByRole('alert').filter({ hasText: 'Wrong username or password' }).waitFor();
  assert.deepEqual(await findings(first), []);
  await logIn(first, 'Cleo');
  for (const page of [first, second]) await waitForText(page, 'private words');
  await until('the kept files', () => first.evaluate(() => caches.match('./').then(Boolean)));
  const token = await tokenOf(first);
  // Sessions that earlier releases have stored are under this key.
  assert.equal(await first.evaluate(() => JSON.parse(localStorage.getItem('raftogram.session/chat/')).token), token);
  await leaveUnsent(second);
  await first.bringToFront(); // a click waits for frames, which are rare in a background tab
  await first.locator('#outbox > li').waitFor();
  await fromAccountMenu(first, '#name-button');
  await click(first, 'Log out');
  await click(first, 'Discard and log out');
  for (const page of [first, second]) await seeLogin(page, 'You have logged out');
  for (const page of [first, second])
    assert.doesNotMatch(await traces(page), /words|cleo|general|rgt_|connection is lost/);
  await until('no kept files', () =>
    first.evaluate(async () => !(await caches.match('./')) && !(await navigator.serviceWorker.getRegistration())),
  );
  assert.equal(await team.subjectOf(token), 'unauthenticated');
  assert.deepEqual(strays, []);
});

test('a logout removes the service worker also while another tab holds its lock', async () => {
  const page = await openAs(await team.register(code, 'lars'));
  await until('the kept files', () => page.evaluate(() => caches.match('./').then(Boolean)));
  await page.addInitScript(() => {
    const name = `raftogram.registration ${location.origin}/`;
    navigator.locks.request(name, async () => {
      while (!(await navigator.locks.query()).pending.some((lock) => lock.name === name));
    });
  });
  await fromAccountMenu(page, '#name-button');
  await click(page, 'Log out');
  await seeLogin(page, 'You have logged out');
  await until('no service worker', () => page.evaluate(async () => !(await navigator.serviceWorker.getRegistration())));
});

test('a logout is repeated if its connection is lost', async () => {
  const client = await team.register(code, 'lou');
  const page = await openAs(client);
  await page.evaluate(() => {
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function loseOnce(frame) {
      if (!frame.includes('"Logout"')) return send.call(this, frame);
      WebSocket.prototype.send = send;
      return this.close();
    };
  });
  await fromAccountMenu(page, '#name-button');
  await click(page, 'Log out');
  await seeLogin(page, 'You have logged out');
  assert.equal(await team.subjectOf(client.session.token), 'unauthenticated');
});

test('users manage their password, sessions and API tokens', async () => {
  const elsewhere = await team.register(code, 'dora');
  const page = await open('#general');
  await logIn(page, 'dora');
  await fromAccountMenu(page, '#name-button');
  await click(page, 'API tokens', 'tab');
  await fill(page, 'Token name', 'script');
  await click(page, 'Create token');
  const apiToken = await page.getByLabel('New token').inputValue();
  assert.equal(await team.subjectOf(apiToken), 'dora');
  await page.getByRole('tab', { name: 'API tokens' }).press('ArrowLeft');
  await page.getByRole('button', { name: /^Revoke: Logged in/ }).click();
  await click(page, 'Revoke');
  await page.getByRole('button', { name: /^Revoke: / }).waitFor({ state: 'detached' });
  assert.equal(await team.subjectOf(elsewhere.session.token), 'unauthenticated');
  await click(page, 'Login', 'tab');
  await fill(page, 'Current password', 'a wrong password');
  await fill(page, 'New password', 'another password');
  await click(page, 'Change password');
  await page.getByText('The current password is wrong').waitFor();
  assert.deepEqual(await findings(page, 'dialog[open]'), []);
  await fill(page, 'Current password', PASSWORD);
  await click(page, 'Change password');
  await page.getByText('Password changed').waitFor();
  assert.equal(await team.subjectOf(apiToken), 'unauthenticated');
  await elsewhere.login({ userId: 'dora', password: 'another password' });
  await page.keyboard.press('Escape');
  await say(page, 'still here');
  await waitForText(page, 'still here');
});

// Disabling somebody ends the shared invite by which they came.
const ownInvite = async () => (await admin.call('CreateInvite', { roles: ['member'] })).code;

test('an admin sets roles, disables an account and resets its password; its open tab follows', async () => {
  const page = await openAs(await team.register(await ownInvite(), 'emil', 'Zoë Emil'));
  await leaveUnsent(page);
  const manager = await openAs(admin);
  await openAdmin(manager, 'People');
  await fill(manager, 'Search people', 'zo');
  await manager.getByText('1 account', { exact: true }).waitFor();
  await manager.getByRole('link', { name: /Zoë Emil/ }).click();
  await manager.getByLabel('monitor').check();
  await click(manager, 'Save roles');
  await manager.getByText('Saved.').waitFor();
  assert.deepEqual(await findings(manager, '#admin-page'), []);
  await until('the new permission', () => page.locator('#cluster-button').isEnabled());

  await click(manager, 'Disable, hand over or erase…');
  await click(manager, 'Disable account');
  await click(manager, 'Disable');
  await seeLogin(page, 'disabled');
  assert.doesNotMatch(await traces(page), /words|emil|rgt_/);
  await click(manager, 'Enable account');
  await manager.getByRole('button', { name: 'Disable account' }).waitFor();
  await click(manager, 'Back');
  await click(manager, 'Create reset link');
  await page.goto(await manager.getByLabel('Reset link').inputValue());
  await fill(page, 'Password', 'another password');
  await click(page, 'Set password');
  await seeName(page, 'Zoë Emil');
});

test('after an expiry, the unsent text waits for its author and reaches nobody else', async () => {
  const finn = await team.register(code, 'finn');
  const page = await openAs({ session: { ...finn.session, expiresUnixMs: '1' } }); // due by this browser's clock
  await leaveUnsent(page);
  await finn.call('Logout');
  await seeLogin(page, 'expired');
  assert.doesNotMatch(await page.locator('body').textContent(), /words/);
  await logIn(page, 'bob');
  await waitForText(page, 'private words');
  assert.deepEqual([await page.inputValue('#composer-text'), await page.locator('#outbox > li').count()], ['', 0]);
  await fromAccountMenu(page, '#name-button');
  await click(page, 'Log out');
  await seeLogin(page, 'You have logged out');
  await logIn(page, 'bob');
  await seeName(page, /bob/i);
  await admin.call('SetDisabled', { userId: 'bob', isDisabled: true });
  await seeLogin(page, 'disabled');
  await logIn(page, 'finn');
  await seeName(page, 'finn');
  await page.goto(`${team.url}#general`);
  await page.locator('#messages > li', { hasText: 'unsent words' }).locator('[data-user=finn]').waitFor();
  assert.equal(await page.inputValue('#composer-text'), 'drafted words');
});

test('after a logout from elsewhere, unsent messages wait for Retry by their author, and nobody else sees them', async () => {
  const [hal, ida] = [await team.register(code, 'hal'), await team.register(code, 'ida')];
  await admin.call('CreateChannel', { channelId: 'held' });
  const page = await openAs(hal, '#held');
  await page.setInputFiles('#attach-input', { name: 'words.txt', mimeType: 'text/plain', buffer: Buffer.from('A') });
  await leaveUnsent(page);
  await hal.call('Logout');
  await seeLogin(page, 'somewhere else');
  await logIn(page, 'ida');
  await seeName(page, 'ida');
  await page.goto(`${team.url}#held`);
  assert.doesNotMatch(
    (await page.locator('body').textContent()) + (await page.inputValue('#composer-text')),
    /(unsent|drafted) words|words\.txt/,
  );
  await fromAccountMenu(page, '#name-button');
  await click(page, 'Log out');
  await seeLogin(page, 'You have logged out');

  await logIn(page, 'hal');
  await seeName(page, 'hal');
  await page.goto(`${team.url}#held`);
  await page.locator('#outbox > li', { hasText: 'logged out in the meantime' }).waitFor();
  assert.equal(await page.inputValue('#composer-text'), 'drafted words');
  assert.deepEqual((await ida.call('ReadHistory', { channelId: 'held' })).messages ?? [], []);
  await page
    .locator('#outbox')
    .getByRole('button', { name: /^Retry/ })
    .click();
  await page.locator('#messages > li', { hasText: 'unsent words' }).getByText('words.txt').waitFor();
});

test('an invite for another account warns of what is unsent, before the link is used', async () => {
  const page = await openAs(await team.register(await ownInvite(), 'carla'));
  await leaveUnsent(page);
  await page.setViewportSize({ width: 360, height: 640 });
  await page.goto(`${team.url}#invite=${await ownInvite()}`);
  await fill(page, 'Username', 'dana');
  await fill(page, 'Password', PASSWORD);
  await click(page, 'Create account');
  await page.locator('#confirm-dialog', { hasText: '2 messages or changes have not been sent' }).waitFor();
  await shot(page, 'invite-unsent');
  await click(page, 'Cancel');
  await page.locator('#confirm-dialog').waitFor({ state: 'detached' });
  assert.match(await traces(page), /drafted words.*unsent words/);
  await click(page, 'Create account');
  await Promise.all([page.waitForEvent('load'), click(page, 'Discard and log out')]);
  await seeName(page, 'dana');
  assert.doesNotMatch(await traces(page), /(unsent|drafted) words/);
});

test('when another tab logs in as somebody else, what is unsent waits for its author', async () => {
  const [lea, max] = [await team.register(await ownInvite(), 'lea'), await team.register(await ownInvite(), 'max')];
  const page = await openAs(lea);
  await leaveUnsent(page);
  const other = await open('readyz', page);
  // As the end of a single sign-on does. A page stores its session again when it plans the renewal, and could
  // overwrite one that another tab stores in the same instant.
  const signOn = async ({ session: { token, expiresUnixMs, user } }) => {
    await until('a planned renewal', () =>
      other.evaluate(() => localStorage.getItem('raftogram.session').includes('renewAtUnixMs')),
    );
    await other.evaluate((session) => localStorage.setItem('raftogram.session', JSON.stringify(session)), {
      token,
      expiresUnixMs,
      userId: user.userId,
    });
  };
  await page.bringToFront();
  await signOn(max);
  await seeName(page, 'max');
  await signOn(lea);
  await seeName(page, 'lea');
  await page.goto(`${team.url}#general`);
  await page.locator('#outbox > li', { hasText: 'unsent words' }).waitFor();
  assert.equal(await page.inputValue('#composer-text'), 'drafted words');
});

test('nothing unsent stays on a shared computer, or for an account that was disabled while the page was closed', async () => {
  const jon = await team.register(code, 'jon');
  const shared = await openAs(jon);
  await shared.evaluate(() => localStorage.setItem('raftogram.sharedComputer', 'true'));
  await leaveUnsent(shared);
  await jon.call('Logout');
  await seeLogin(shared, 'somewhere else');
  assert.doesNotMatch(await traces(shared), /(unsent|drafted) words/);

  const page = await openAs(await team.register(await ownInvite(), 'kim'));
  await leaveUnsent(page);
  await page.goto('about:blank');
  await admin.call('SetDisabled', { userId: 'kim', isDisabled: true });
  await page.goto(team.url);
  await seeLogin(page, 'disabled');
  assert.doesNotMatch(await traces(page), /(unsent|drafted) words/);
});

test('display names are text, appear everywhere, follow a change, and have the id beside them while they are shared', async () => {
  const gus = await team.register(code, 'gus', '<b>Gustav</b>');
  await admin.call('CreateChannel', { channelId: 'names' });
  const { sequence } = await gus.send({ channelId: 'names', text: 'first' });
  await admin.send({ channelId: 'names', text: 'reply', targetSequence: sequence });
  await gus.send({ channelId: 'names', kind: 'REACTION', text: '👍', targetSequence: sequence });
  const page = await openAs(admin, '#names');
  const shown = (...names) =>
    until(
      `the names ${names}`,
      async () => (await page.locator('#messages .name').allTextContents()).join() === names.join(),
    );
  await shown('<b>Gustav</b>', 'Ann Lee', '<b>Gustav</b>');
  await page.locator('.reaction[title="“<b>Gustav</b>”"]').waitFor();
  await page.fill('#composer-text', '@<b');
  await page.getByRole('option', { name: '<b>Gustav</b>' }).click();
  assert.equal(await page.inputValue('#composer-text'), '@gus ');

  const his = await openAs(gus, '#names');
  await his.fill('#composer-text', 'x');
  await page.getByText('“<b>Gustav</b>” is typing').waitFor();
  await page.click('#people-button');
  await page.locator('#details-dialog .rows li', { hasText: '<b>Gustav</b>' }).waitFor();
  await fromAccountMenu(his, '#name-button');
  const rename = async (name) => {
    await fill(his, 'Display name', name);
    await click(his, 'Save name');
    await his.getByText('Saved.').waitFor();
  };
  await rename('Ànn Lее'); // with Cyrillic letters
  await shown('Ànn Lее @gus', 'Ann Lee @ann', 'Ànn Lее @gus');
  await rename('Dora'); // the id of somebody whom this tab has never seen
  await page.evaluate(() => document.dispatchEvent(new Event('visibilitychange'))); // in place of the next poll
  await shown('Dora @gus', 'Ann Lee', 'Dora @gus');
});

test('after a lost response has used the invite, the same form logs in', async () => {
  const invite = await admin.call('CreateInvite', { roles: ['member'] });
  const context = await browser.newContext(WITHOUT_WORKER);
  let isLost = false;
  await context.routeWebSocket(/\/ws$/, (socket) =>
    socket.connectToServer().onMessage((frame) => {
      if (isLost || !frame.includes('rgt_')) return socket.send(frame);
      isLost = true;
      return socket.close();
    }),
  );
  const page = await open(`#invite=${invite.code}`, { context: () => context });
  await logIn(page, 'tunnel');
  await page.getByText('may or may not have worked').waitFor();
  await click(page, 'Create account');
  await seeName(page, 'tunnel');
});

test('a login survives the death of its node and of the quorum, also across a reload', async () => {
  const page = await openAs(admin);
  await until('the kept files', () => page.evaluate(() => caches.match('./').then(Boolean)));
  await team.cluster.kill(0);
  await team.cluster.kill(1);
  await page.reload();
  await page.locator('#banner', { hasText: 'Too few servers' }).waitFor();
  await say(page, 'through the outage');
  team.cluster.startNode(1);
  await waitForText(page, 'through the outage');
  assert.equal(await tokenOf(page), admin.session.token);
});
