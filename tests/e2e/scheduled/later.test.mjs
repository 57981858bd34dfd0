// Long: several pages, and reloads.
// Send later, reminders and their list.
import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { LAPTOP, PHONE } from '../lib/demo.mjs';
import { act } from '../lib/message_actions.mjs';
import { RETRY, interceptCalls, office, press, see } from '../lib/office.mjs';
import { checkScreen } from '../lib/screens.mjs';

const scene = office();
const REFUSAL = { code: 7, message: 'refused', data: { reason: 'FORBIDDEN' } };
const FILE = { name: 'q3.txt', mimeType: 'text/plain', buffer: Buffer.from('numbers') };
const listed = async () => (await scene.ann.call('ListScheduled', {}, RETRY)).scheduled;
const gone = (page, selector, hasText) => page.locator(selector, { hasText }).waitFor({ state: 'hidden' });
afterEach(async () => {
  for (const { scheduledId } of await listed()) await scene.ann.call('CancelScheduled', { scheduledId }, RETRY);
});

async function enter(page, text, ...buttons) {
  await page.fill('#composer-text', text);
  for (const name of buttons) await press(page, name);
}

test('a reply with a file is scheduled, and another device edits, cancels, restores and sends it', async () => {
  await scene.bob.call('SetProfile', { displayName: 'Robert' }, RETRY);
  await scene.bob.send({ channelId: 'general', text: 'the numbers?' });
  const laptop = await scene.open(scene.ann, '#general', { viewport: LAPTOP });
  const phone = await scene.open(scene.ann, '#general/1/thread', { viewport: PHONE, hasTouch: true, isMobile: true });
  await see(phone, '#thread-panel #composer-text');
  await enter(phone, '/dm @bob too early', 'Schedule for later');
  await see(phone, '#composer-notice', 'cannot be scheduled');
  await phone.setInputFiles('#attach-input', FILE);
  await enter(phone, '@here they are', 'Schedule for later');
  await see(phone, '#schedule-result', '9:00');
  await press(phone, 'Schedule');
  await see(phone, '#scheduled-hint', 'A message is scheduled');
  const [first] = await listed();
  assert.equal(first.message.mentioned.isHere, true);
  await laptop.click('#scheduled-hint');
  await press(laptop, 'Edit or reschedule');
  await laptop.fill('#schedule-text', 'for @bob <b>');
  await press(laptop, 'Save');
  await see(laptop, '#scheduled-list', 'for @Robert <b>');
  await press(laptop, 'Cancel', '#scheduled-list');
  await gone(phone, '#scheduled-hint');
  await laptop.getByRole('button', { name: 'Undo' }).dispatchEvent('click', { detail: 2 });
  assert.equal(await laptop.textContent('#scheduled-outcome'), 'It is cancelled.');
  await press(laptop, 'Undo');
  await see(laptop, '#scheduled-outcome', 'scheduled again');
  assert.deepEqual(
    (await listed()).map(({ sendUnixMs }) => sendUnixMs),
    [first.sendUnixMs],
  );
  await press(laptop, 'Send now');
  await see(laptop, '#scheduled-panel', 'Nothing is scheduled');
  const {
    messages: [, sent, ...more],
  } = await scene.bob.call('ReadHistory', { channelId: 'general' });
  assert.deepEqual(
    [sent.isThreadOnly, sent.mentioned.userIds, Boolean(sent.mentioned.isEveryone), more],
    [true, ['bob'], false, []],
  );
  assert.equal(await (await scene.bob.download(sent.files[0].fileId)).text(), 'numbers');
  const touch = await phone.context().newCDPSession(phone);
  const { x, y } = await phone.locator('#thread .text').first().boundingBox();
  await touch.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints: [{ x: x + 5, y: y + 5 }] });
  await see(phone, '#action-sheet');
  await touch.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
  await press(phone, 'Remind me', '#action-sheet');
  await see(phone, '#schedule-dialog', 'about this message');
});

test('reminders go by the clock of the server and the chosen zone, and alert; a failure has words', async () => {
  await scene.channel('plans');
  await scene.bob.send({ channelId: 'plans', text: 'which day?' });
  await scene.ann.call('SetNotifications', { settings: { timeZone: 'Asia/Tokyo' } }, RETRY);
  const page = await scene.open(scene.ann, '#plans', { viewport: LAPTOP, timezoneId: 'Europe/Berlin' });
  await act(page.locator('#messages .message'), 'Remind me');
  await press(page, 'Set reminder');
  await press(page, 'Dismiss');
  await page.click('#scheduled-button');
  await press(page, 'Send now');
  await see(page, '#alert-announcer', 'You have a reminder');
  await page.evaluate(() => {
    const { now } = Date;
    Date.now = () => now() - 3 * 3600000;
  });
  await enter(page, '/remind me in 20 minutes to stretch', 'Send');
  await see(page, '#composer-notice', 'You will be reminded');
  assert.ok(Math.abs((await listed())[0].sendUnixMs - Date.now() - 20 * 60000) < 60000);
  await enter(page, '/remind me in 3 days اتصل بأمي', 'Send');
  await page.selectOption('#schedule-zone', 'Asia/Tokyo');
  await page.fill('#schedule-time', '09:00');
  await see(page, '#schedule-result', /9:00.*Tokyo.*clock differs/);
  await checkScreen(page, 'later-custom', '#schedule-dialog');
  await press(page, 'Set reminder');
  await see(page, '#scheduled-list', 'اتصل بأمي');
  assert.equal((await listed())[1].sendUnixMs % 86400000, 0);
  await scene.ann.call('ScheduleMessage', {
    message: { channelId: 'plans', text: 'Tuesday' },
    sendUnixMs: Date.now() + 6000,
  });
  await scene.call('ArchiveChannel', { channelId: 'plans', isArchived: true });
  await page.reload();
  await see(page, '#scheduled-hint', 'was not sent');
  await page.locator('#channels a', { hasText: 'Notes to self' }).click();
  await see(page, '#messages .message', /Reminder.*which day\?/s);
  await page.click('#scheduled-button');
  await see(page, '#scheduled-list', 'because the channel was archived');
  await checkScreen(page, 'later-list', '#scheduled-panel');
});

test('nothing is lost or doubled by an outage, a lost response or a refusal', async () => {
  const page = await scene.open(scene.ann, '#general', { viewport: LAPTOP });
  const link = { isDown: false, refusal: null, seen: new Set(), sockets: [] };
  await page.routeWebSocket(/\/ws$/, (socket) => {
    if (link.isDown) return socket.close();
    const server = socket.connectToServer();
    link.sockets.push(socket);
    return socket.onMessage((frame) => {
      const call = [JSON.parse(frame)].flat().find(({ method }) => method === 'ScheduleMessage');
      if (call && link.refusal)
        return socket.send(JSON.stringify({ jsonrpc: '2.0', id: call.id, error: link.refusal }));
      if (call && !link.seen.has(call.params.message.text)) server.onMessage(() => socket.close());
      link.seen.add(call?.params.message.text);
      return server.send(frame);
    });
  });
  async function offline(write) {
    await see(page, '#sidebar', /Connected/);
    link.isDown = true;
    await Promise.all(link.sockets.splice(0).map((socket) => socket.close()));
    await write();
    await see(page, '#composer-notice', 'once you are connected');
    link.isDown = false;
    await page.evaluate(() => window.dispatchEvent(new Event('online')));
    await gone(page, '#composer-notice span');
  }
  await page.reload();
  await offline(async () => {
    await page.setInputFiles('#attach-input', FILE);
    await enter(page, 'from a tunnel', 'Schedule for later', 'Schedule');
    await see(page, '#outbox', 'not yet scheduled');
    await enter(page, '/remind me in 1 hour to surface', 'Send');
  });
  await gone(page, '#outbox .message');
  assert.deepEqual((await listed()).map(({ message }) => atob(message.payload)).sort(), ['from a tunnel', 'surface']);
  link.refusal = REFUSAL;
  await enter(page, 'too new', 'Schedule for later', 'Schedule');
  await see(page, '#outbox', 'do not have permission');
  await enter(page, 'not held up', 'Send');
  await see(page, '#messages', 'not held up');
  link.refusal = { code: 5, message: 'gone', data: { reason: 'CHANNEL_NOT_FOUND' } };
  await page.reload();
  await press(page, 'Retry', '#outbox');
  await see(page, '#outbox', 'no such channel');
  await press(page, 'Edit', '#outbox');
  assert.equal(await page.inputValue('#composer-text'), 'too new');
  await press(page, 'Send');
  await see(page, '#composer-notice', 'meant for later');
  await offline(() => enter(page, '/remind me in 1 hour to upgrade', 'Send'));
  await page.click('#drafts-button');
  await see(page, '#drafts-list', '/remind upgrade');
});

test('files without a text keep their time through a reload and an undo', async () => {
  await scene.channel('aside');
  const page = await scene.open(scene.ann, '#general', { viewport: LAPTOP });
  await interceptCalls(page, ({ id, method }, socket) => {
    if (method === 'ScheduleMessage') socket.send(JSON.stringify({ jsonrpc: '2.0', id, error: REFUSAL }));
    return method === 'ScheduleMessage';
  });
  await see(page, '#later-button');
  await page.setInputFiles('#attach-input', FILE);
  await enter(page, '', 'Schedule for later', 'Schedule');
  await press(page, 'Edit', '#outbox');
  await see(page, '#composer', FILE.name);
  await page.goto(`${scene.team.url}#aside`);
  await see(page, '#drafts-button');
  await page.reload();
  await page.click('#drafts-button');
  for (const name of ['Discard', 'Undo']) await press(page, name);
  await page.click('#drafts-list a');
  await press(page, 'Send');
  await see(page, '#composer-notice', 'meant for later');
});

test('a row that has just moved takes no tap', async () => {
  for (const hours of [1, 2])
    await scene.ann.call(
      'ScheduleMessage',
      { message: { channelId: 'general', text: `in ${hours}` }, sendUnixMs: Date.now() + hours * 3600000 },
      RETRY,
    );
  const page = await scene.open(scene.ann, '#general', { viewport: PHONE, hasTouch: true });
  await page.click('#scheduled-hint');
  const hit = await page
    .getByRole('button', { name: 'Send now' })
    .first()
    .evaluate(
      (button) =>
        new Promise((done) => {
          const { x, y, width, height } = button.getBoundingClientRect();
          const list = button.closest('ul');
          new MutationObserver(
            () =>
              list.children.length === 1 && done(document.elementFromPoint(x + width / 2, y + height / 2).className),
          ).observe(list, { childList: true });
          button.click();
        }),
    );
  assert.equal(hit, 'draft-actions');
  await press(page, 'Cancel', '#scheduled-list');
  await see(page, '#scheduled-outcome', 'It is cancelled.');
});

test('the messages stay at their end when the box shrinks and a note appears in the same frame', async () => {
  const { sequence } = await scene.bob.send({ channelId: 'general', text: 'tall\n'.repeat(15) });
  const page = await scene.open(scene.bob, '#general', { viewport: { ...PHONE, height: 400 } });
  await enter(page, 'the end', 'Send');
  await see(page, '#messages', 'the end');
  const gapIn = (scrollerId) =>
    page.evaluate(async (own) => {
      const [{ style }, timeline] = ['compose', own].map((id) => document.getElementById(id));
      const measure = () => timeline.scrollHeight - timeline.scrollTop - timeline.clientHeight;
      for (const heights of [[30], [0, 120]]) {
        for (const height of heights) {
          style.marginTop = `${height}px`;
          measure();
        }
        for (let frames = 0; frames < 4; frames += 1) await new Promise(requestAnimationFrame);
      }
      const gap = measure();
      style.marginTop = '';
      return gap;
    }, scrollerId);
  assert.ok((await gapIn('timeline')) < 2);
  await page.goto(`${scene.team.url}#general/${sequence}/thread`);
  await see(page, '#thread-panel #composer-text');
  await enter(page, 'a reply', 'Send');
  await see(page, '#thread', 'a reply');
  await gone(page, '#outbox .message');
  assert.ok((await gapIn('thread')) < 2);
});
