// A phone's alerts, its way back, and what is done or opened without a connection.
// Long: it goes through every action and view, and reconnects for each view.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { say, shot } from '../lib/browser.mjs';
import { PHONE } from '../lib/demo.mjs';
import { openDetails } from '../lib/details.mjs';
import { RETRY, office, press, see } from '../lib/office.mjs';
import { fromAccountMenu, searchMessages } from '../lib/sidebar.mjs';

const scene = office();
const ask = (method, params = {}) => scene.ann.call(method, params, RETRY);
const rowOf = async (id) => (await ask('ListUnread')).rows.find(({ channelId }) => channelId === id);
const preference = async (wanted) => (await ask('ListPreferences')).preferences.find(({ key }) => key === wanted)?.value;
const directOf = async (client) => (await client.call('OpenDirect', { userIds: ['ann'] }, RETRY)).channel.channelId;
const gone = (page, selector) => page.locator(selector).waitFor({ state: 'hidden' });
const go = (page, address) => page.evaluate((hash) => { window.location.hash = hash; }, address);
const link = (channelId) => `#sidebar a[href="#${channelId}"]`;

// Ann's page, whose connection can be cut.
async function open(address, viewport) {
  const page = await scene.open(scene.ann, 'health');
  const sockets = [];
  let isCut = false;
  if (viewport) await page.setViewportSize(viewport);
  await page.clock.install();
  await page.addInitScript(() => {
    navigator.setAppBadge = async (count) => { window.badge = count; };
    window.Notification = { permission: 'default', async requestPermission() { return Object.assign(this, { permission: 'granted' }).permission; } };
  });
  await page.routeWebSocket(/\/ws$/, (socket) => {
    if (isCut) {
      socket.close();
      return;
    }
    const server = socket.connectToServer();
    sockets.push(server, socket);
    // Playwright would also forward to a closed socket, which the browser logs as an error.
    socket.onMessage((frame) => sockets.includes(server) && server.send(frame));
  });
  page.cut = async () => {
    isCut = true;
    await Promise.all(sockets.splice(0).map((socket) => socket.close()));
    await page.evaluate(async () => { window.client = (await window.importApp()).client; });
    await page.waitForFunction(() => window.client.state !== 'open');
  };
  page.reconnect = () => {
    isCut = false;
    return page.evaluate(() => window.dispatchEvent(new Event('online')));
  };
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
    () => page.click('.thread-link').then(() => page.click('#thread-close')).then(() => isAt(2)),
    () => searchMessages(page, 'plan').then(() => page.click('.hit')).then(() => page.reload()),
    () => go(page, '/@bob').then(() => press(page, 'Close', '#person-dialog')).then(() => isAt(2)),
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
  const counts = (count) => page.waitForFunction((n) => window.badge === n && document.getElementById('back-count').textContent === String(n), count);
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
  for (const channelId of [bob, 'ops', bob, 'ops']) await scene.bob.send({ channelId, text: channelId === bob ? 'well?' : '@ann look' });
  await page.reconnect();
  await see(page, '#alert-notice', 'in 2 conversations');
  await counts(4);
  await ask('SetStatus', { isQuiet: true });
  await scene.bob.send({ channelId: bob, text: 'later' });
  await counts(5);
  for (const ms of [6000, 500]) await page.clock.fastForward(ms);
  await page.evaluate(async () => { for (let i = 0; i < 3; i += 1) await window.client.call('WhoAmI'); }); // behind the notice's calls
  assert.equal(await page.textContent('#alert-announcer'), '');
  await go(page, bob);
  await counts(2);
  assert.equal(await page.isVisible('#notice-invitation'), false);
});

test('"Notify me" says if notifications need an open tab', async () => {
  const page = await open('#general', PHONE);
  await page.evaluate(() => { delete window.PushManager; });
  await go(page, await directOf(scene.bob));
  await press(page, 'Notify me', '#notice-invitation');
  await see(page, '#sidebar-note', 'Notifications are on. Only while a tab is open');
});

test('what is done or opened without a connection ends as it would have with one', async () => {
  for (const channelId of ['old', 'doomed']) await scene.channel(channelId);
  await scene.root.call('CreateChannel', { channelId: 'new' }, RETRY);
  await scene.bob.send({ channelId: 'ops', text: '@ann in a thread', targetSequence: 1, inThread: true });
  const [bob, root] = await Promise.all([scene.bob, scene.root].map(directOf));
  const page = await open('#new');
  await see(page, '#join-button');
  await go(page, 'general/1/thread');
  await see(page, '#thread-messages', 'agreed');
  const onMessage = (action) => page.locator('#messages .message').first().hover().then(() => page.click(`#messages [data-action=${action}]`));
  const command = (channelId, text) => page.click(link(channelId)).then(() => say(page, text));
  const star = () => openDetails(page).then(() => press(page, 'Star', '#details-dialog'));
  const ACTIONS = { // what the user does, what shows at once, what the cluster has later
    follow: [() => page.click('#thread-follow'), () => see(page, '#thread-follow', 'Unfollow'), async () => (await ask('ListThreads')).threads.some(({ channelId }) => channelId === 'general')],
    save: [() => page.click('#thread-close').then(() => onMessage('save')), () => see(page, '#messages', 'Saved for later'), () => preference('web.saved/1/general')],
    pin: [() => onMessage('pin'), () => see(page, '#messages', 'Pinned'), async () => (await ask('ListPins', { channelId: 'general' })).pins.length],
    star: [star, () => see(page, '#sidebar', 'Starred'), () => preference('web.sidebar/starred')],
    mute: [() => say(page, '/mute'), () => see(page, '#channel-muted'), async () => (await rowOf('general')).notify === 'NONE'],
    status: [() => say(page, '/status away'), () => see(page, 'body', 'Your status is set'), async () => (await ask('GetUsers', { userIds: ['ann'] })).users[0].status?.text === 'away'],
    theme: [() => fromAccountMenu(page, '#theme-button'), () => see(page, '[data-theme=dark]'), () => preference('web.theme')],
    read: [() => page.click('#read-all-button'), () => gone(page, '#inbox-count'), async () => (await ask('ListInbox', { unreadOnly: true })).items.map(({ text }) => text).join() === '@ann unseen'],
    join: [() => go(page, 'new').then(() => page.click('#join-button')), () => see(page, link('new')), async () => (await rowOf('new')).isJoined],
    leave: [() => command('old', '/leave'), () => gone(page, link('old')), async () => !(await rowOf('old')).isJoined],
    'close, then a message': [() => command(bob, '/leave'), () => gone(page, link(bob)), () => page.isVisible(link(bob))],
    close: [() => command(root, '/leave'), () => gone(page, link(root)), async () => (await ask('ListChannels', { joinedOnly: true })).channels.every(({ channelId }) => channelId !== root)],
    refused: [() => command('doomed', '/mute'), () => see(page, '#channel-muted'), () => page.isVisible('#sidebar-note:has-text("notifications were not changed")')],
  };
  await page.cut();
  for (const [act, shows] of Object.values(ACTIONS)) await act().then(shows);
  await page.click(link('general'));
  await scene.root.call('DeleteChannel', { channelId: 'doomed' }, RETRY);
  await scene.bob.send({ channelId: bob, text: 'still there?' });
  await scene.bob.send({ channelId: 'ops', text: '@ann unseen' });
  await page.reload();
  await page.reconnect();
  for (const [name, [, , isStored]] of Object.entries(ACTIONS)) await until(name, isStored);

  const VIEWS = [ // how it opens, where it is, what it has later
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

  await page.keyboard.press('Escape');
  await page.cut();
  await say(page, '/topic tunnels');
  await see(page, '#conversation', 'Waiting for a connection');
  await page.clock.fastForward(60000);
  await see(page, '#conversation', 'it needs a connection');
  assert.equal(await page.inputValue('#composer-text'), '/topic tunnels');
});

test('a part that is not loaded yet opens once the network is back', async () => {
  const page = await open('#general');
  await page.clock.pauseAt(Date.now() + 3000); // or all parts would load by themselves
  await page.cut();
  await page.route('**/static-*/**', (route) => route.abort());
  await page.dispatchEvent('#threads-button', 'click');
  await see(page, '#load-wait');
  await page.clock.resume();
  await see(page, '#banner');
  await page.unrouteAll();
  await page.reconnect();
  await see(page, '#list-title', 'Threads');
  await gone(page, '#load-wait');
});
