// Private channels, direct messages and topics in the web UI and raftogram.js, with the shipped roles. The tests
// share three nodes and two pages, and build on each other. The last one kills a node.
// Long: it takes over 15 s of CPU time.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { findings } from '../lib/axe.mjs';
import { assertNoComplaints, launch, say, texts, visit } from '../lib/browser.mjs';
import { closeDetails, openDetails } from '../lib/details.mjs';
import { waitForText } from '../lib/people.mjs';
import { SETUP_CODE, Team } from '../lib/team.mjs';

const NAME = '<i>Launch</i> plans';
const RETRY = { retry: true };

let browser;
let team;
const clients = {}; // by user id; root is the admin
let ann; // a page, like bob
let bob;
let channelId; // of the private channel

// Opens a page that records the methods that it calls, and its notifications.
async function openAs(userId, address = '#general', awaited = '#new-direct-button') {
  const { token, expiresUnixMs } = clients[userId].session;
  const value = JSON.stringify({ token, expiresUnixMs, userId });
  const context = await browser.newContext({
    storageState: {
      cookies: [],
      origins: [{ origin: new URL(team.url).origin, localStorage: [{ name: 'raftogram.session', value }] }],
    },
  });
  await context.addInitScript(() => {
    Object.assign(window, { called: [], told: [], lost: '' });
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function recorded(frame) {
      const { method, params } = JSON.parse(frame);
      const isCount = method === 'ListChannels' && params.prefix === 'general' && params.limit === 1; // of its members
      const isCheck = method === 'ListChannels' && params.prefix?.startsWith('pv') && params.limit === 1;
      window.called.push(isCount ? 'count' : isCheck ? 'check' : method);
      if (method !== window.lost) send.call(this, frame);
    };
    window.Notification = class {
      static permission = 'granted';

      constructor(title, { body }) {
        window.told.push(`${title} | ${body}`);
      }

      close() {}
    };
  });
  const page = await visit(browser, team.url + address, { context });
  await page.locator(awaited).waitFor();
  return page;
}

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(3)]);
  clients.root = await team.register(SETUP_CODE, 'root');
  const { code } = await clients.root.call('CreateInvite', { roles: ['member'], maxUses: 3 }, RETRY);
  await clients.root.call('CreateChannel', { channelId: 'general' }, RETRY);
  await clients.root.call('SetChannelDefault', { channelId: 'general', isDefault: true }, RETRY);
  for (const [userId, name] of [
    ['ann', 'Ann Archer'],
    ['bob', 'Bob Baker'],
    ['cat', 'Cat Cole'],
  ]) {
    clients[userId] = await team.register(code, userId, name);
  }
  [ann, bob] = await Promise.all([openAs('ann'), openAs('bob')]);
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

const click = (page, name) => page.getByRole('button', { name, exact: true }).last().click();
const row = (page, name) => page.locator('.sidebar .channel', { hasText: name });
const see = (page, selector, hasText) => page.locator(selector, { hasText }).waitFor();

// Everything that the tab has stored or still shows, as one text.
const traces = (page) =>
  page.evaluate(async () => {
    const { OutboxStore } = await import('./compose/outbox_store.js');
    const rows = await new OutboxStore({ onPut() {}, onRemove() {}, onCleared() {} }).load();
    const values = [...document.querySelectorAll('input, textarea')].map(({ value }) => value);
    return JSON.stringify([
      { ...localStorage },
      { ...sessionStorage },
      rows,
      values,
      document.documentElement.outerHTML,
    ]);
  });

test('a direct message starts from a search, is named after the other person, and notifies like a mention', async () => {
  await bob.evaluate(() => {
    localStorage.setItem('raftogram.notices', 'true');
    document.hasFocus = () => false;
  });
  await click(ann, 'New direct message');
  await ann.locator('#direct-dialog').waitFor();
  await ann.keyboard.type('Bob B');
  await ann.keyboard.press('Enter');
  await see(ann, '.chip', 'Bob Baker');
  assert.deepEqual(await findings(ann, '#direct-dialog'), []);
  await click(ann, 'Open conversation');
  await see(ann, '#channel-title', 'Bob Baker');
  await say(ann, 'lunch?');
  await row(bob, 'Ann Archer').getByLabel('1 unread message').waitFor();
  assert.match(await bob.title(), /^\(1\) @1 /);
  await bob.waitForFunction(() => window.told.length > 0);
  assert.deepEqual(await bob.evaluate(() => window.told), ['Ann Archer writes to you | Ann Archer: lunch?']);
  await openDetails(ann, 'Members');
  await see(ann, '.members li', 'Bob Baker');
  assert.deepEqual(await ann.locator('#details-dialog-panel button:visible').allTextContents(), []);
  await ann.keyboard.press('Escape');
});

test('a private channel appears for its members by name, and not for an admin', async () => {
  await ann.click('#new-channel-button');
  await see(ann, '#channel-audience', 'public: everybody in your team can find it and read');
  await ann.keyboard.type(NAME);
  await ann.getByRole('radio', { name: 'Private' }).check();
  await see(ann, '#channel-audience', 'private: it is for its members');
  await ann.locator('#channel-dialog .row-button', { hasText: 'Bob Baker' }).click();
  await click(ann, 'Create');
  await see(ann, '#channel-title', NAME);
  channelId = new URL(ann.url()).hash.slice(1);
  await say(ann, 'the date is secret, @here');
  await row(bob, NAME).click();
  await see(bob, '.is-mention .is-everyone', '@here');
  assert.doesNotMatch((await bob.locator('body').innerText()) + (await bob.title()), /pv[0-9a-f]{32}/);

  const root = await openAs('root');
  await row(root, 'general').waitFor();
  await root.evaluate((id) => {
    window.location.hash = id;
  }, channelId);
  await see(root, '#timeline-edge', 'not a member');
  assert.deepEqual(await root.locator('.sidebar .channel-name').allTextContents(), ['general']);
  await root.context().close();
});

test('Enter sends a sentence that goes on after a whole id, though it resembles the display name', async () => {
  for (const text of ['hello @ann .', '@ann.', '@ann a']) {
    await say(bob, text);
    assert.equal(await bob.inputValue('#composer-text'), '', text);
  }
  await waitForText(ann, '@ann a');
  await ann.waitForFunction(() => !document.querySelector('.has-unread'));
});

test('topics show in the header as text, in public channels too', async () => {
  await openDetails(bob);
  await click(bob, 'Add a topic');
  await bob.keyboard.type('<b>ship</b> in May');
  await bob.keyboard.press('Enter');
  await see(ann, '#channel-subtitle', '<b>ship</b> in May');
  await closeDetails(bob);
  await row(ann, 'general').click();
  await clients.cat.call('SetTopic', { channelId: 'general', topic: 'Anything goes' }, RETRY);
  await see(ann, '#channel-subtitle', 'Anything goes');
});

test('a member adds people, which is a quiet line and not unread; only the owner may do more', async () => {
  await click(bob, '2 members');
  await see(bob, '.members li:has(.tag)', 'Ann Archer');
  assert.equal(await bob.locator('.member-actions button, [role=tab]:text("Settings"):visible').count(), 0);
  await click(bob, 'Add people');
  await bob.locator('#add-members-dialog .row-button', { hasText: 'Cat Cole' }).click();
  await click(bob, 'Add');
  await see(bob, '.members li', 'Cat Cole');
  await see(bob, '.member-change', 'Bob Baker added Cat Cole');
  await clients.cat.send({ channelId, text: 'hello' });
  await row(ann, NAME).getByLabel('1 unread message').click();

  await click(ann, '3 members');
  await click(ann, 'Make owner: Bob Baker');
  await click(ann, 'Make owner');
  await bob.getByRole('button', { name: 'Remove: Ann Archer' }).waitFor();
  await bob.getByRole('tab', { name: 'Settings' }).waitFor();
  await ann.getByRole('tab', { name: 'Settings' }).waitFor({ state: 'hidden' });
  assert.deepEqual(await findings(bob, '#details-dialog'), []);
  await ann.keyboard.press('Escape');
  assert.deepEqual(await findings(ann), []);
});

test('a removed member keeps no text of the channel, and gets it back when added again', async () => {
  await ann.evaluate(() => {
    window.lost = 'SendMessage';
  });
  await say(ann, 'unsent words');
  await ann.fill('#composer-text', 'drafted words');
  await until('the stored outbox', async () => /"text":"unsent words"/.test(await traces(ann)));
  await click(bob, 'Remove: Ann Archer');
  await click(bob, 'Remove');
  await see(ann, '#timeline-edge', 'not a member');
  assert.equal(await ann.locator('#composer-text').isDisabled(), true);
  await until(
    'no traces',
    async () => !new RegExp(`Launch|secret|in May|unsent words|drafted words|${channelId}`).test(await traces(ann)),
  );

  await clients.cat.call('AddChannelMembers', { channelId, userIds: ['ann'] }, RETRY);
  await waitForText(ann, 'hello');
  await see(ann, '.member-change', 'Bob Baker removed Ann Archer');
});

test('a member leaves', async () => {
  await bob.getByRole('tab', { name: 'About' }).click();
  await click(bob, /^Leave the channel/);
  await click(bob, 'Leave');
  await see(bob, '#channel-title', 'general');
  assert.equal(await row(bob, NAME).count(), 0);
  await see(ann, '.member-change', 'Bob Baker left');
});

test('a subscription of a removed member ends for good', async () => {
  let reason = '';
  const subscription = clients.cat.subscribe(
    channelId,
    {},
    {
      onEnd: (error) => {
        ({ reason } = error);
      },
    },
  );
  await until('the subscription', () => subscription.state === 'live');
  await clients.cat.call('RemoveChannelMember', { channelId }, RETRY);
  await until('its end', () => reason !== '');
  assert.deepEqual([reason, subscription.state], ['REMOVED_FROM_CHANNEL', 'ended']);
});

test('the page polls no list', async () => {
  const called = await bob.evaluate(() => window.called);
  assert.ok(
    called.filter((method) => method === 'WatchChannels').length <= 2,
    'the list, and whether the channel that was left is gone',
  );
  assert.ok(
    called.filter((method) => method === 'ListChannels').length <= 1,
    'only the look-up of the channel in the address',
  );
  const changes = called.filter((method) => ['SetTopic', 'AddChannelMembers', 'RemoveChannelMember'].includes(method));
  assert.ok(
    called.filter((method) => method === 'check').length <= changes.length,
    'one look-up before each shared change',
  );
  const seconds = await bob.evaluate(() => performance.now() / 1000);
  assert.ok(
    called.filter((method) => method === 'count').length <= 5 + seconds / 2,
    'a count of members for each visit, or every 2 s',
  );
});

test('a late member is told that earlier messages are hidden, and can complete @here and a silent member', async () => {
  const { channel } = await clients.cat.call(
    'CreatePrivateChannel',
    { name: 'Late', memberIds: ['root'], history: 'SINCE_JOIN' },
    RETRY,
  );
  const late = { channelId: channel.channelId };
  await clients.cat.send({ ...late, text: 'before bob' });
  await clients.cat.call('AddChannelMembers', { ...late, userIds: ['bob'] }, RETRY);
  await row(bob, 'Late').click();
  await see(bob, '#timeline-edge', 'before you joined');
  for (const begun of ['@ro', '@he']) {
    await bob.locator('#composer-text').pressSequentially(begun);
    await bob.keyboard.press('Tab');
  }
  assert.equal(await bob.inputValue('#composer-text'), '@root @here ');
});

test('a user without a role is told to ask an admin, and sees the channels as soon as they have one', async () => {
  const { code } = await clients.root.call('CreateInvite', { roles: ['member'] }, RETRY);
  clients.dan = await team.register(code, 'dan');
  await clients.root.call('SetRoles', { userId: 'dan', roles: [] }, RETRY);
  const dan = await openAs('dan', '', '#welcome-text:has-text("An admin has to give you one")');
  await clients.root.call('SetRoles', { userId: 'dan', roles: ['member'] }, RETRY);
  await see(dan, '#channel-subtitle', 'Anything goes');
  await dan.locator('#new-direct-button').waitFor();
  await dan.context().close();
});

test('the buttons of a new private channel are on the screen of a small phone and of a laptop', async () => {
  for (const viewport of [
    { width: 360, height: 740 },
    { width: 1366, height: 680 },
  ]) {
    const page = await openAs('root');
    await page.click('#new-channel-button');
    await page.check('#channel-private');
    await page.locator('#channel-if-private li').first().waitFor();
    await page.setViewportSize(viewport);
    await page.waitForFunction(() => {
      const dialog = document.getElementById('channel-dialog');
      return dialog.getBoundingClientRect().bottom <= window.innerHeight && dialog.scrollHeight <= dialog.clientHeight;
    });
    await page.context().close();
  }
});

test('after a failover a watch replaces its list, and reports what it lost meanwhile', async () => {
  let token = Promise.resolve(clients.ann.session.token);
  const { token: shortLived, tokenId } = await clients.ann.call('CreateToken', { name: 'watcher' }, RETRY);
  const watcher = team.connect({ getToken: ({ reason }) => (reason === 'TOKEN_MISSING' ? shortLived : token) });
  const gone = [];
  const watch = watcher.watchChannels(
    {},
    {
      onChanges: (changes) =>
        gone.push(...changes.filter(({ isGone }) => isGone).map(({ channel }) => channel.channelId)),
    },
  );
  await until('the list', () => watch.isComplete);
  assert.equal(watch.channels.get(channelId).channel.name, NAME);

  let reconnect; // the watcher stays away until it has another token
  token = new Promise((done) => {
    reconnect = done;
  });
  await clients.ann.call('RevokeToken', { tokenId }, RETRY);
  await until('the interruption', () => watcher.state === 'login');
  await clients.ann.call('RemoveChannelMember', { channelId }, RETRY);
  await team.cluster.kill(0);
  await clients.cat.call('OpenDirect', { userIds: ['ann', 'bob'] }, RETRY);
  reconnect(clients.ann.session.token);
  await until('the new list', () => gone.length > 0);
  assert.deepEqual(gone, [channelId]);
  assert.deepEqual([...watch.channels.values()].map(({ channel }) => channel.memberCount).sort(), [0, 2, 3]);

  await row(ann, 'Bob Baker, Cat Cole').waitFor();
  assert.deepEqual([await row(ann, NAME).count(), await texts(ann)], [0, []]);
  [ann, bob].forEach(assertNoComplaints);
});
