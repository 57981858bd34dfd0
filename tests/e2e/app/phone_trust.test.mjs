// A phone's alerts, its way back, and what is done or opened without a connection.
// Long: it goes through every action and view, and reconnects for each view.
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { say, shot } from '../lib/browser.mjs';
import { PHONE } from '../lib/demo.mjs';
import { openDetails } from '../lib/details.mjs';
import { RETRY, office, press, see } from '../lib/office.mjs';
import { fromAccountMenu, searchMessages, readAll } from '../lib/sidebar.mjs';
import { makeCuttable } from '../lib/cut_socket.mjs';
import { act } from '../lib/message_actions.mjs';

const PHOTO = fileURLToPath(new URL('../../../web/push/icon-192.png', import.meta.url));

const scene = office();
const ask = (method, params = {}) => scene.ann.call(method, params, RETRY);
const rowOf = async (id) => (await ask('ListUnread')).rows.find(({ channelId }) => channelId === id);
const preference = async (wanted) =>
  (await ask('ListPreferences')).preferences.find(({ key }) => key === wanted)?.value;
const directOf = async (client) => (await client.call('OpenDirect', { userIds: ['ann'] }, RETRY)).channel.channelId;
const gone = (page, selector) => page.locator(selector).waitFor({ state: 'hidden' });
const go = (page, address) =>
  page.evaluate((hash) => {
    window.location.hash = hash;
  }, address);
const link = (channelId) => `#sidebar a[href="#${channelId}"]`;

// Ann's page, whose connection can be cut.
async function open(address, viewport) {
  const page = await scene.open(scene.ann, 'health');
  if (viewport) await page.setViewportSize(viewport);
  await page.clock.install();
  await page.addInitScript(() => {
    navigator.setAppBadge = async (count) => {
      window.badge = count;
    };
    window.Notification = {
      permission: 'default',
      async requestPermission() {
        return Object.assign(this, { permission: 'granted' }).permission;
      },
    };
  });
  await makeCuttable(page);
  await page.goto(scene.team.url + address);
  await page.locator(link('general')).waitFor({ state: 'attached' });
  page.complaints = page.complaints.filter((text) => !text.includes('404')); // the icon of /health
  return page;
}

test('after the arrow one Back leaves, wherever the visit began and went', async () => {
  await scene.bob.send({ channelId: 'general', text: 'the plan' });
  await scene.bob.send({ channelId: 'general', text: 'agreed', targetSequence: 1, inThread: true });
  const page = await open('#general/1/thread', PHONE);
  const isAt = (index) => page.waitForFunction((wanted) => window.navigation.currentEntry.index === wanted, index);
  const ways = [
    () => page.click('#thread-close'),
    () =>
      page
        .click('.thread-link')
        .then(() => page.click('#thread-close'))
        .then(() => isAt(2)),
    () =>
      searchMessages(page, 'plan')
        .then(() => page.click('.hit'))
        .then(() => page.reload()),
    () =>
      go(page, '/@bob')
        .then(() => press(page, 'Close', '#person-dialog'))
        .then(() => isAt(2)),
  ];
  for (const way of ways) {
    if (way !== ways[0]) await page.click(link('general'));
    await way();
    await page.click('#back-button');
    await see(page, link('general'));
    await isAt(1);
  }
  await page.goBack();
  assert.match(page.url(), /health$/);
});

test('what is meant for the user shows on the arrow, on the icon and in one notice, unless it is silenced', async () => {
  await scene.channel('ops');
  const [bob, muted] = await Promise.all([scene.bob, scene.root].map(directOf));
  await ask('SetChannelSettings', { channelId: muted, notify: 'NONE' });
  const page = await open('#general', PHONE);
  const counts = (count) =>
    page.waitForFunction(
      (n) => window.badge === n && document.getElementById('back-count').textContent === String(n),
      count,
    );
  await counts(0);
  await scene.root.send({ channelId: muted, text: 'psst' });
  await scene.bob.send({ channelId: bob, text: 'lunch?' });
  await counts(1);
  await see(page, '#alert-announcer', 'New direct message: bob');
  await shot(page, 'alert');
  await page.click('#alert-notice');
  await see(page, '#messages', 'lunch?');
  await counts(0);
  await shot(page, 'invitation');
  await press(page, 'No, thanks');
  await go(page, 'general');

  await page.cut();
  await page.clock.fastForward(6000);
  for (const channelId of [bob, 'ops', bob, 'ops'])
    await scene.bob.send({ channelId, text: channelId === bob ? 'well?' : '@ann look' });
  await page.reconnect();
  await see(page, '#alert-notice', 'in 2 conversations');
  await counts(4);
  await ask('SetStatus', { isQuiet: true });
  await scene.bob.send({ channelId: bob, text: 'later' });
  await counts(5);
  for (const ms of [6000, 500]) await page.clock.fastForward(ms);
  await page.evaluate(async () => {
    for (let i = 0; i < 3; i += 1) await window.client.call('WhoAmI');
  }); // behind the notice's calls
  assert.equal(await page.textContent('#alert-announcer'), '');
  await go(page, bob);
  await counts(2);
  assert.equal(await page.isVisible('#notice-invitation'), false);
});

test('"Notify me" says if notifications need an open tab', async () => {
  const page = await open('#general', PHONE);
  await page.evaluate(() => {
    delete window.PushManager;
  });
  await go(page, await directOf(scene.bob));
  await press(page, 'Notify me', '#notice-invitation');
  await see(page, '#sidebar-note', 'Notifications are on. Only while a tab is open');
});

test('what is done or opened without a connection ends as it would have with one', async () => {
  for (const channelId of ['old', 'doomed']) await scene.channel(channelId);
  await scene.call('CreateChannel', { channelId: 'new' });
  await scene.bob.send({ channelId: 'ops', text: '@ann in a thread', targetSequence: 1, inThread: true });
  const [bob, root] = await Promise.all([scene.bob, scene.root].map(directOf));
  const page = await open('#new');
  await see(page, '#join-button');
  await go(page, 'general/1/thread');
  await see(page, '#thread-messages', 'agreed');
  const onMessage = (name) => act(page.locator('#messages .message').first(), name);
  const command = (channelId, text) => page.click(link(channelId)).then(() => say(page, text));
  const star = () => openDetails(page).then(() => press(page, 'Star', '#details-dialog'));
  const ACTIONS = {
    // what the user does, what shows at once, what the cluster has later
    follow: [
      () => page.click('#thread-follow'),
      () => see(page, '#thread-follow', 'Unfollow'),
      async () => (await ask('ListThreads')).threads.some(({ channelId }) => channelId === 'general'),
    ],
    save: [
      () => page.click('#thread-close').then(() => onMessage('Save for later')),
      () => see(page, '#messages', 'Saved for later'),
      () => preference('web.saved/1/general'),
    ],
    pin: [
      () => onMessage('Pin'),
      () => see(page, '#messages', 'Pinned'),
      async () => (await ask('ListPins', { channelId: 'general' })).pins.length,
    ],
    star: [star, () => see(page, '#sidebar', 'Starred'), () => preference('web.sidebar/starred')],
    mute: [
      () => say(page, '/mute'),
      () => see(page, '#channel-muted'),
      async () => (await rowOf('general')).notify === 'NONE',
    ],
    status: [
      () => say(page, '/status away'),
      () => see(page, 'body', 'Your status is set'),
      async () => (await ask('GetUsers', { userIds: ['ann'] })).users[0].status?.text === 'away',
    ],
    theme: [
      () => fromAccountMenu(page, '#theme-button'),
      () => see(page, '[data-theme=dark]'),
      () => preference('web.theme'),
    ],
    read: [
      () => readAll(page).then(() => page.click('#sidebar-note-close')),
      () => gone(page, '#inbox-count'),
      async () => (await ask('ListInbox', { unreadOnly: true })).items.map(({ text }) => text).join() === '@ann unseen',
    ],
    join: [
      () => go(page, 'new').then(() => page.click('#join-button')),
      () => see(page, link('new')),
      async () => (await rowOf('new')).isJoined,
    ],
    leave: [() => command('old', '/leave'), () => gone(page, link('old')), async () => !(await rowOf('old')).isJoined],
    'close, then a message': [
      () => command(bob, '/leave'),
      () => gone(page, link(bob)),
      () => page.isVisible(link(bob)),
    ],
    close: [
      () => command(root, '/leave'),
      () => gone(page, link(root)),
      async () =>
        (await ask('ListChannels', { joinedOnly: true })).channels.every(({ channelId }) => channelId !== root),
    ],
    refused: [
      () => command('doomed', '/mute'),
      () => see(page, '#channel-muted'),
      () => page.isVisible('#sidebar-note:has-text("notifications were not changed")'),
    ],
  };
  await page.cut();
  for (const [act, shows] of Object.values(ACTIONS)) await act().then(shows);
  await page.click(link('general'));
  await scene.call('DeleteChannel', { channelId: 'doomed' });
  await scene.bob.send({ channelId: bob, text: 'still there?' });
  await scene.bob.send({ channelId: 'ops', text: '@ann unseen' });
  await page.reload();
  await page.reconnect();
  for (const [name, [, , isStored]] of Object.entries(ACTIONS)) await until(name, isStored);

  const VIEWS = [
    // how it opens, where it is, what it has later
    [() => page.click('#inbox-button'), '#list-panel', 'unseen'],
    [() => page.click('#saved-button'), '#list-panel', 'the plan'],
    [() => openDetails(page, 'Members'), '#details-dialog', 'root'],
    [() => page.getByRole('tab', { name: 'Pins' }).click(), '#details-dialog', 'the plan'],
    [() => searchMessages(page, 'lunch'), '.search-panel', 'lunch?'],
    [() => page.click('#browse-button'), 'dialog[open]', 'old'],
  ];
  for (const [show, selector, text] of VIEWS) {
    await page.cut();
    await show();
    await see(page, selector, 'Waiting for a connection');
    await page.clock.fastForward(20000); // beyond a call's timeout
    await page.reconnect();
    await see(page, selector, text);
  }
});

const channelOf = async (channelId, client = scene.ann) =>
  (await client.call('ListChannels', { prefix: channelId }, RETRY)).channels[0];
const historyOf = async (channelId, client = scene.ann) =>
  (await client.call('ReadHistory', { channelId, encoding: 'text' }, RETRY)).messages;
const openAccount = (page, name) =>
  go(page, '')
    .then(() => fromAccountMenu(page, '#name-button'))
    .then(() => page.getByRole('tab', { name }).click());

test('a conversation that is started without a connection gets its first message once, or keeps it and says why not', async () => {
  const { code } = await scene.call('CreateInvite', { roles: ['member'], maxUses: 2 });
  for (const userId of ['cat', 'dan'])
    await (await scene.team.register(code, userId)).send({ channelId: 'general', text: `I am ${userId}` });
  const page = await open('#general', PHONE);
  await until('the accounts', () =>
    page.evaluate(async () => new Map((await window.importApp()).store.snapshot().users).get('dan')),
  );
  await page.cut();
  await say(page, '/dm @dan are you there');
  await see(page, '#outbox', 'are you there');
  await go(page, '');
  await page.click('#new-direct-button');
  for (const userId of ['cat', 'bob']) await page.click(`#direct-dialog [data-key=${userId}] button`);
  await shot(page, 'tunnel-picker');
  await press(page, 'Open conversation');
  await see(page, '#channel-title-name', 'bob, cat');
  await page.setInputFiles('#attach-input', PHOTO);
  await say(page, 'from the tunnel');
  await page.fill('#composer-text', 'and a draft');
  await see(page, '#outbox', 'Waiting for a connection');
  await scene.call('SetGuest', { userId: 'ann', isGuest: true }); // who shares no channel with dan
  await scene.call('AddChannelMembers', { channelId: 'general', userIds: ['ann', 'cat'] });
  await page.reload();
  await see(page, '#outbox', 'from the tunnel');
  await shot(page, 'tunnel-direct');
  await page.reconnect();
  await see(page, '#messages', 'from the tunnel');
  assert.equal(await page.inputValue('#composer-text'), 'and a draft');
  const { channelId } = (await ask('OpenDirect', { userIds: ['bob', 'cat'] })).channel;
  assert.deepEqual(
    (await historyOf(channelId)).map(({ text, files }) => [text, files.length]),
    [['from the tunnel', 1]],
  );
  await go(page, '');
  await see(page, '#sidebar a', 'bob, cat');
  assert.equal(await page.locator('#sidebar a', { hasText: 'bob, cat' }).count(), 1);
  await shot(page, 'tunnel-list');
  await page.click('#sidebar a:has-text("dan")');
  await see(page, '#outbox', /are you there[^]*Not sent\. /);
  await shot(page, 'tunnel-refused');
  await scene.call('SetGuest', { userId: 'ann', isGuest: false });
  await press(page, 'Retry', '#outbox');
  await see(page, '#messages', 'are you there');
});

test('settings and shared changes outlast the app, and spare what was changed meanwhile', async () => {
  const create = async (name) => (await ask('CreatePrivateChannel', { name, memberIds: ['bob'] })).channel.channelId;
  const [team, contested, left, deserted] = await Promise.all(['team', 'contested', 'left', 'deserted'].map(create));
  const membersOf = async (channelId, client = scene.ann) =>
    (await client.call('ListChannelMembers', { channelId }, RETRY)).members.map(({ userId }) => userId).join();
  const page = await open(`#${team}`, PHONE);
  const command = async (channelId, text, confirmation) => {
    await go(page, channelId);
    await say(page, text);
    if (confirmation) await press(page, confirmation, '#confirm-dialog');
    await page.waitForFunction(() => document.getElementById('composer-text').value === '');
  };
  await openDetails(page, 'Members');
  await see(page, '.members', 'bob');
  await page.cut();
  await press(page, 'Remove: bob');
  await press(page, 'Remove', '#confirm-dialog');
  await see(page, '#details-dialog', 'bob will be removed');
  await shot(page, 'tunnel-members');
  for (const channelId of [contested, team]) {
    await command(channelId, '/topic mine');
    await command(channelId, '/invite @cat', 'Add');
  }
  await command(team, '/topic my second');
  assert.equal(await page.textContent('#channel-subtitle'), 'my second');
  await command(left, 'goodbye');
  for (const channelId of [left, deserted]) await command(channelId, '/leave', 'Leave');
  await openAccount(page, 'Profile');
  await page.fill('#profile-name', 'Ann Lee');
  await press(page, 'Save name');
  await page.setInputFiles('#picture-file', PHOTO);
  await page.click('dialog:has(canvas) [type=submit]');
  await page.getByRole('tab', { name: 'Notifications' }).click();
  await page.check('#hours-on');
  await press(page, 'Save', '#notifications-form');
  await see(page, '#notifications-form', 'once you are connected');

  await ask('SetNotifications', { settings: { isMailOff: true } });
  await scene.bob.call('SetTopic', { channelId: contested, topic: 'newer' }, RETRY);
  await scene.bob.call('AddChannelMembers', { channelId: contested, userIds: ['cat'] }, RETRY);
  await ask('SetChannelOwner', { channelId: contested, userId: 'bob' });
  await scene.bob.call('RemoveChannelMember', { channelId: contested, userId: 'cat' }, RETRY);
  await scene.bob.call('RemoveChannelMember', { channelId: deserted }, RETRY);
  await page.reload();
  await page.reconnect();
  await until('the last change', async () => (await ask('GetNotifications')).settings.hours.length === 5);
  const { user } = await ask('WhoAmI');
  assert.deepEqual(
    [user.displayName, user.avatarUrl !== '', (await ask('GetNotifications')).settings.isMailOff],
    ['Ann Lee', true, true],
  );
  assert.deepEqual([(await channelOf(team)).topic, (await channelOf(contested)).topic], ['my second', 'newer']);
  assert.deepEqual(
    await Promise.all([membersOf(team), membersOf(contested), membersOf(left, scene.bob), membersOf(deserted)]),
    ['ann,cat', 'ann,bob', 'bob', 'ann'],
  );
  assert.ok((await historyOf(left, scene.bob)).some(({ text }) => text === 'goodbye'));
  await see(page, '#sidebar-note', /“mine” was not set.*cat has left or been removed.*last member/);
  await shot(page, 'tunnel-conflicts');
});

test('any other call waits visibly, can be cancelled, runs once, and is reported if the app ends', async () => {
  await scene.call('CreateBot', { userId: 'robot', roles: ['member'] });
  await scene.call('SetCommands', { botId: 'robot', commands: [{ name: 'deploy' }] });
  const page = await open('', PHONE);
  await page.click('#new-channel-button');
  await page.fill('#channel-name', 'tunnel');
  await page.cut();
  await page.click('#channel-submit');
  await see(page, '#held-dialog', 'Creating a channel');
  await shot(page, 'tunnel-held');
  await press(page, 'Cancel', '#held-dialog');
  await see(page, 'dialog[open]', 'The channel was not created. It was cancelled');
  await page.fill('#channel-name', 'bridge');
  await page.click('#channel-submit');
  await page.clock.fastForward(120000);
  await page.reconnect();
  await see(page, '#channel-title-name', 'bridge');
  assert.equal(await channelOf('tunnel'), undefined);

  await page.cut();
  await say(page, '/deploy now');
  await page.keyboard.press('Enter');
  await see(page, '#send-alerts', 'Waiting for a connection');
  await shot(page, 'tunnel-command');
  await page.clock.fastForward(120000);
  await page.reconnect();
  await see(page, '#conversation', 'Waiting for robot');
  assert.equal((await historyOf((await ask('OpenDirect', { userIds: ['robot'] })).channel.channelId)).length, 1);

  const { token } = await scene.call('CreateToken', { userId: 'robot', name: 'test' });
  const body = JSON.stringify({
    channelId: 'bridge',
    text: 'Deploy?',
    buttons: [{ actionId: 'yes', label: 'Approve' }],
  });
  await fetch(`${scene.team.url}raftogram.v1.Messenger/SendMessage`, {
    method: 'POST',
    body,
    headers: { 'content-type': 'application/json', authorization: `Bearer ${token}` },
  });
  await see(page, '.bot-buttons');
  await page.cut();
  await press(page, 'Approve');
  await see(page, '#send-alerts', 'Pressing a button');
  const other = await page.context().newPage(); // must not take the call for one of an ended tab
  await other.goto(scene.team.url);
  await see(other, link('bridge'));
  await page.clock.fastForward(20000);
  await other.close();
  await page.reconnect();
  await see(page, '.bot-progress', 'robot');

  await openAccount(page, 'Login');
  page.isSilent = true; // the connection still seems open
  for (const id of ['current', 'new']) await page.fill(`#password-${id}`, 'top secret words');
  await page.clock.fastForward(1000);
  await press(page, 'Change password');
  await page.clock.fastForward(4000);
  await see(page, '#held-dialog', 'Changing your password');
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify([localStorage, sessionStorage])), /top secret/);
  await page.cut();
  await page.reload();
  await see(page, '#send-alerts', 'Changing your password – This did not happen');
  await shot(page, 'tunnel-ended');
});

test('a login waits for the connection too', async () => {
  const page = await open('', PHONE);
  await page.evaluate(() => [localStorage, sessionStorage].forEach((storage) => storage.clear()));
  await page.reload();
  await page.fill('[autocomplete=username]', 'ann');
  await page.fill('[type=password]', 'not her password');
  await page.cut();
  await page.keyboard.press('Enter');
  await until('the dialog', () => page.clock.fastForward(5000).then(() => page.isVisible('#held-dialog')));
  await page.reconnect();
  await see(page, '.form-error', 'Wrong username or password');
});

test('a part that is not loaded yet opens once the network is back', async () => {
  const page = await open('#general');
  await page.clock.pauseAt(Date.now() + 3000); // or all parts would load by themselves
  await page.cut();
  await page.route('**/static-*/**', (route) => route.abort());
  await page.dispatchEvent('#threads-button', 'click');
  await page.clock.resume();
  await see(page, '#load-wait');
  await see(page, '#banner');
  await page.unrouteAll();
  await page.reconnect();
  await see(page, '#list-title', 'Threads');
  await gone(page, '#load-wait');
});
