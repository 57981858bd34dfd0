// What was begun without a connection, when the user, the dialog or the hour is no longer the same.
// Long: each test loads the page, and loses its connection or its login.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { say, shot } from '../lib/browser.mjs';
import { openDetails } from '../lib/details.mjs';
import { RETRY, office, press, see } from '../lib/office.mjs';
import { PASSWORD } from '../lib/team.mjs';
import { makeCuttable } from '../lib/cut_socket.mjs';

const scene = office();
const channelsOf = async (client, prefix = '') => (await client.call('ListChannels', { prefix }, RETRY)).channels;

async function open(client, address) {
  const page = await scene.open(client, 'health');
  await page.setViewportSize({ width: 390, height: 664 });
  await page.clock.install();
  await makeCuttable(page);
  await page.goto(scene.team.url + address);
  await page.locator('#sidebar a[href="#general"]').waitFor({ state: 'attached' });
  await see(page, '#composer-text:enabled');
  page.complaints.length = 0; // the icon of /health
  return page;
}

// Resolves to a page that is offline in a conversation with a new colleague.
async function startDirect(userId, text = '') {
  const { code } = await scene.root.call('CreateInvite', { roles: ['member'] }, RETRY);
  await (await scene.team.register(code, userId, `Dr ${userId}`)).send({ channelId: 'general', text: 'hello' });
  const page = await open(scene.ann, '#general');
  await see(page, '#messages', `Dr ${userId}`);
  await page.cut();
  await say(page, `/dm @${userId} ${text}`);
  await see(page, '#conversation', 'has not started yet');
  return page;
}

test('the next person neither sees nor starts an unstarted conversation', async () => {
  const page = await startDirect('cat', 'in confidence');
  await page.evaluate(() => localStorage.setItem('raftogram.session', JSON.stringify({ token: 'expired', userId: 'ann', expiresUnixMs: 1 })));
  await page.reload();
  await page.reconnect();
  await page.fill('[autocomplete=username]', 'bob');
  await page.fill('[type=password]', PASSWORD);
  await page.keyboard.press('Enter');
  await until('another address', () => !page.url().includes('cat'));
  assert.deepEqual((await channelsOf(scene.bob)).filter(({ isDirect }) => isDirect), []);
  await see(page, '#sidebar a', 'general');
  assert.doesNotMatch(await page.textContent('#app'), /Dr cat|in confidence/);
});

test('a call that cannot be undone asks again after a long wait', async () => {
  await scene.channel('plans');
  const page = await open(scene.root, '#plans');
  await openDetails(page, 'About');
  await page.getByRole('button', { name: /Make it private/ }).click();
  await see(page, '#make-private-dialog');
  for (const answer of ['Cancel', 'Continue']) {
    await page.cut();
    await press(page, 'Make private');
    await see(page, '#held-dialog');
    await page.clock.fastForward('03:00:00');
    await page.reconnect();
    await see(page, '#confirm-dialog', 'cannot be undone');
    await shot(page, 'tunnel-again');
    assert.equal((await channelsOf(scene.bob, 'plans')).length, 1);
    await press(page, answer, '#confirm-dialog');
    if (answer === 'Cancel') await see(page, '#make-private-form', 'cancelled');
  }
  await until('the move', async () => (await channelsOf(scene.bob, 'plans')).length === 0);
});

test('in a silent tunnel, it also asks again if its dialog was closed', async () => {
  await scene.channel('ideas');
  const page = await open(scene.root, '#ideas');
  await openDetails(page, 'About');
  await page.getByRole('button', { name: /Make it private/ }).click();
  await see(page, '#make-private-dialog');
  page.isSilent = true;
  await page.clock.fastForward(1000);
  await page.$eval('#make-private-form', (form) => {
    form.requestSubmit();
    form.closest('dialog').close();
  });
  await page.cut();
  await page.reconnect();
  await press(page, 'Cancel', '#confirm-dialog');
  assert.equal((await channelsOf(scene.bob, 'ideas')).length, 1);
});

test('the login screen cancels a held call', async () => {
  const page = await open(scene.ann, '#general');
  await page.cut();
  await page.evaluate(async () => {
    const { client, lock } = await window.importApp();
    window.ended = Promise.all(['PressButton', 'CreateToken'].map((method) => client.call(method).catch(({ reason }) => reason)));
    lock();
  });
  await page.reconnect();
  assert.deepEqual(await page.evaluate(() => window.ended), ['CANCELLED', 'CANCELLED']);
});

test('a bot’s command in an unstarted conversation keeps its text until it has run', async () => {
  await scene.root.call('CreateBot', { userId: 'robot', roles: ['member'] }, RETRY);
  await scene.root.call('SetCommands', { botId: 'robot', commands: [{ name: 'deploy' }] }, RETRY);
  const page = await startDirect('dan');
  await say(page, '/deploy now');
  await see(page, '#send-alerts', 'waiting for a connection');
  assert.equal(await page.inputValue('#composer-text'), '/deploy now');
  await page.reconnect();
  await see(page, '#conversation', /Waiting for robot|robot has not responded/);
  await page.waitForFunction(() => document.getElementById('composer-text').value === '');
});

test('a slower tab does not undo the later of two queued changes', async () => {
  await scene.channel('shared', scene.ann);
  const page = await open(scene.ann, '#shared');
  await page.cut();
  for (const topic of ['first', 'second']) {
    await say(page, `/topic ${topic}`);
    await page.waitForFunction(() => document.getElementById('composer-text').value === '');
  }
  await page.evaluate(() => {
    const { call } = window.client;
    const delay = (method) => method === 'SetTopic' && !window.release && new Promise((done) => { window.release = done; });
    window.client.call = async (...args) => {
      await delay(args[0]);
      return call(...args).finally(() => { window.isSet ||= args[0] === 'SetTopic'; });
    };
  });
  await page.reconnect();
  await page.waitForFunction(() => Boolean(window.release));
  const other = await page.context().newPage();
  await other.goto(`${scene.team.url}#shared`);
  await say(other, 'from the other tab');
  await see(other, '#messages', 'from the other tab');
  await page.evaluate(() => window.release());
  await page.waitForFunction(() => window.isSet && !Object.keys(localStorage).some((key) => key.endsWith('/actions')));
  assert.equal((await channelsOf(scene.bob, 'shared'))[0].topic, 'second');
});

test('a daily limit refuses a change, and does not hold up the queue', async () => {
  await Promise.allSettled(Array.from({ length: 200 }, () => scene.bob.call('AddChannelMembers', { channelId: 'general', userIds: ['ann'] }, RETRY)));
  const page = await open(scene.bob, '#general');
  await say(page, '/invite @root');
  await see(page, '#conversation', /did not work.*in a day/);
});
