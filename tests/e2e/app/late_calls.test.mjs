// What was begun without a connection, when the user, the dialog or the hour is no longer the same.
// Long: each test loads the page, and loses its connection or its login.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { openAdmin } from '../lib/admin.mjs';
import { exposeApp, say, shot } from '../lib/browser.mjs';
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
  const { code } = await scene.call('CreateInvite', { roles: ['member'] });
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
  await page.evaluate(() =>
    localStorage.setItem('raftogram.session', JSON.stringify({ token: 'expired', userId: 'ann', expiresUnixMs: 1 })),
  );
  await page.reload();
  await page.reconnect();
  await page.fill('[autocomplete=username]', 'bob');
  await page.fill('[type=password]', PASSWORD);
  await page.keyboard.press('Enter');
  await until('another address', () => !page.url().includes('cat'));
  assert.deepEqual(
    (await channelsOf(scene.bob)).filter(({ isDirect }) => isDirect),
    [],
  );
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

test('so does the release of a hold, which reads the hold first', async () => {
  await scene.call('SetHold', { holdId: 'case', channelIds: ['general'] });
  const page = await open(scene.root, '#general');
  await page.setViewportSize({ width: 1280, height: 720 });
  await openAdmin(page, 'Holds');
  await page.click('#hold-list button');
  await press(page, 'Release…');
  await page.cut();
  await press(page, 'Release the hold', '#confirm-dialog');
  await see(page, '#held-dialog');
  await page.clock.fastForward('03:00:00');
  await page.reconnect();
  await see(page, '#confirm-dialog', 'It had to wait');
  const holds = async () => (await scene.call('ListHolds')).holds;
  assert.equal((await holds()).length, 1);
  await press(page, 'Continue', '#confirm-dialog');
  await until('the release', async () => (await holds()).length === 0);
});

test('in a silent tunnel, it also asks again if its dialog was closed', async () => {
  await scene.channel('ideas');
  const page = await open(scene.root, '#ideas');
  await openDetails(page, 'About');
  await page.getByRole('button', { name: /Make it private/ }).click();
  await see(page, '#make-private-dialog');
  page.isSilent = true;
  await page.$eval('#make-private-form', (form) => {
    const now = performance.now.bind(performance);
    performance.now = () => now() + 1000; // in this task, or a late response could stand in for the probe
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
    window.ended = Promise.all(
      ['PressButton', 'CreateToken'].map((method) => client.call(method).catch(({ reason }) => reason)),
    );
    lock();
  });
  await page.reconnect();
  assert.deepEqual(await page.evaluate(() => window.ended), ['CANCELLED', 'CANCELLED']);
});

test('the login screen also cancels a call that has lost its connection after the probe', async () => {
  const page = await open(scene.ann, '#general');
  await page.cut();
  await page.evaluate(async () => {
    const { client, lock } = await window.importApp();
    const { call } = client;
    client.call = async () => ({}); // the probe
    window.ended = call('CreateChannel', { channelId: 'slipped' }, { retry: true }).then(
      () => 'sent',
      ({ reason }) => reason,
    );
    client.call = call;
    await new Promise((done) => {
      setTimeout(done);
    });
    lock();
  });
  await page.reconnect();
  assert.equal(await page.evaluate(() => window.ended), 'CANCELLED');
});

test('what waits at a logout is never sent, by any tab', async () => {
  const { code } = await scene.call('CreateInvite', { roles: ['member'] });
  const leo = await scene.team.register(code, 'leo');
  await leo.call('JoinChannel', { channelId: 'general' }, RETRY);
  const page = await open(leo, '#general');
  const other = await page.context().newPage();
  await exposeApp(other);
  await makeCuttable(other);
  await other.goto(page.url());
  await see(other, '#composer-text:enabled');
  await see(other, '#cluster-sign', /Connected/);
  const sent = [];
  for (const tab of [page, other]) {
    tab.on('websocket', (socket) => socket.on('framesent', ({ payload }) => sent.push(payload)));
    await tab.cut();
  }
  await other.evaluate(() => {
    window.client.call('CreateChannel', { channelId: 'held-back' }, { retry: true }).catch(() => {});
  });
  await see(other, '#held-dialog');
  await page.evaluate(() => {
    window.client.call('PressButton', { actionId: 'held-back' }, { retry: true }).catch(() => {});
  });
  await say(page, '/topic held-back');
  await page.$eval('#name-button', (button) => button.click());
  await press(page, 'Log out');
  await Promise.all([page.waitForEvent('load'), other.waitForEvent('load'), press(page, 'Discard and log out')]);
  assert.deepEqual(
    await page.evaluate(() => Object.entries(localStorage).filter((entry) => /leo|held/.test(entry))),
    [],
  );
  await Promise.all([page.reconnect(), other.reconnect()]);
  await page.fill('[autocomplete=username]', 'bob');
  await page.fill('[type=password]', PASSWORD);
  await page.keyboard.press('Enter');
  for (const tab of [page, other]) await see(tab, '#sidebar a', 'general');
  assert.match(sent.join(), /Authenticate/);
  assert.doesNotMatch(sent.join(), /held-back/);
});

test('a late invitation to a public channel asks again, in a tab that is seen', async () => {
  const channelId = 'lobby';
  await scene.channel(channelId, scene.ann);
  await scene.bob.call('LeaveChannel', { channelId }, RETRY);
  const isIn = async () =>
    (await scene.bob.call('ListChannels', { prefix: channelId, joinedOnly: true }, RETRY)).channels.length > 0;
  const page = await open(scene.ann, '#lobby');
  const setHidden = (isHidden) =>
    page.evaluate((value) => {
      Object.defineProperty(document, 'hidden', { value, configurable: true }).dispatchEvent(
        new Event('visibilitychange'),
      );
    }, isHidden);
  const late = async (begin) => {
    await page.cut();
    await begin();
    for (const method of ['JoinChannel', 'LeaveChannel']) await scene.bob.call(method, { channelId }, RETRY);
    await page.clock.fastForward('01:01');
    await page.reconnect();
    await until('a question or the change', async () => (await page.isVisible('#confirm-dialog')) || isIn());
    assert.equal(await isIn(), false);
  };
  const invite = async () => {
    await say(page, '/invite @bob ');
    await see(page, '#conversation', 'once you are connected');
  };
  await late(() => say(page, '/invite @bob ').then(() => see(page, '#send-alerts', 'waiting'))); // for the account
  await press(page, 'Cancel', '#confirm-dialog');
  await late(invite);
  await shot(page, 'tunnel-invite');
  await press(page, 'Cancel', '#confirm-dialog');
  await page.locator('#sidebar-note', { hasText: 'Nobody was added' }).waitFor({ state: 'attached' });
  await late(() =>
    page.evaluate(() => {
      window.client.call('AddChannelMembers', { channelId: 'lobby', userIds: ['bob'] }).catch(() => {});
    }),
  );
  await press(page, 'Cancel', '#confirm-dialog');
  await late(invite);
  await setHidden(true);
  await page.locator('#confirm-dialog').waitFor({ state: 'detached' });
  await setHidden(false);
  await press(page, 'Add', '#confirm-dialog');
  await until('the invitation', isIn);
});

test('a bot’s command in an unstarted conversation keeps its text until it has run', async () => {
  await scene.call('CreateBot', { userId: 'robot', roles: ['member'] });
  await scene.call('SetCommands', { botId: 'robot', commands: [{ name: 'deploy' }] });
  const page = await startDirect('dan');
  await say(page, '/deploy now');
  await see(page, '#send-alerts', 'Waiting for a connection');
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
    const delay = (method) =>
      method === 'SetTopic' &&
      !window.release &&
      new Promise((done) => {
        window.release = done;
      });
    window.client.call = async (...args) => {
      await delay(args[0]);
      return call(...args).finally(() => {
        window.isSet ||= args[0] === 'SetTopic';
      });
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
  await Promise.allSettled(
    Array.from({ length: 200 }, () =>
      scene.bob.call('AddChannelMembers', { channelId: 'general', userIds: ['ann'] }, RETRY),
    ),
  );
  const page = await open(scene.bob, '#general');
  await say(page, '/invite @root');
  await see(page, '#conversation', /did not work.*daily limit/);
});
