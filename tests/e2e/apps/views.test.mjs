// Apps' modals, Homes and shortcuts.
// Long: waits for an app that does not respond.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FIELDS, actions, addApp, button, input, option, plain, section } from '../lib/block_kit.mjs';
import { say } from '../lib/browser.mjs';
import { makeCuttable } from '../lib/cut_socket.mjs';
import { act } from '../lib/message_actions.mjs';
import { RETRY, office, press, see } from '../lib/office.mjs';
import { checkScreen } from '../lib/screens.mjs';

const scene = office();
const SHORTCUTS = [
  { callbackId: 'new', name: 'Report a problem', description: 'Opens a ticket' },
  { callbackId: 'file', name: 'File as a ticket', isForMessage: true },
];
let app;

const modal = (title, ...blocks) =>
  JSON.stringify({ type: 'modal', title: plain(title), submit: plain('File'), notify_on_close: true, blocks });
const setView = async (operation, request) => (await app.call('SetView', { operation, ...request }, RETRY)).view;
const field = (page, label) => page.locator('.app-dialog').getByLabel(label, { exact: true });
const closed = (page) => page.locator('.app-dialog').waitFor({ state: 'detached' });

test('a modal opens in its own tab, checks its inputs, and submits initial and chosen values', async () => {
  app = await addApp(scene, { hasHome: true, shortcuts: SHORTCUTS, description: 'Tickets for IT and the office' });
  const [other, page] = [await scene.open(scene.ann, '#general'), await scene.open(scene.ann, '#general')];
  await say(page, '/ticket');
  const { viewId } = await setView('OPEN', {
    trigger: (await app.next()).trigger,
    content: modal('New ticket', ...FIELDS),
  });
  await see(page, '.app-dialog', /Help desk.*New ticket/);
  await page.keyboard.type('The printer is on fire again\n');
  await see(page, '.block-error', 'at most 20 characters');
  await see(page, '.block-error', 'required');
  await checkScreen(page, 'views-modal', '.app-dialog');
  await field(page, 'Title').fill('Printer');
  await field(page, 'Tags').selectOption('z');
  await press(page, 'Remove x');
  for (const userId of ['root', 'ann']) await field(page, 'Helpers').selectOption(userId);
  await field(page, 'Urgent').check();
  await page.mouse.click(2, 2);
  for (let round = 0; round < 2; round += 1) {
    // the same objection shows again
    await press(page, 'File');
    await setView('REJECT', {
      trigger: (await app.next('view_submission')).trigger,
      viewId,
      errors: JSON.stringify({ Title: 'Which one?' }),
    });
    await see(page, '.block-control:has([aria-invalid]:focus)', 'Which one?');
  }
  await page.keyboard.type(' 2\n');
  const { trigger } = await app.next('view_submission');
  const values = JSON.parse((await app.call('ReadInteraction', trigger, RETRY)).values);
  assert.deepEqual(
    FIELDS.map((block) => values[block.block_id].a),
    [
      'Printer 2',
      '2',
      null,
      null,
      'L',
      ['z'],
      'bob',
      ['root', 'ann'],
      'general',
      ['general'],
      ['Urgent'],
      'Bug',
      '2030-01-02',
      '09:30',
      '1800000000',
    ],
  );
  assert.equal(await other.locator('.app-dialog').count(), 0);
  await setView('CLOSE', { trigger, viewId });
  await closed(page);
  await see(page, '#composer-text:focus');
});

test('what is typed outlasts an update, a pushed view, a silent app and the end of the view', async () => {
  const page = await scene.open(scene.ann, '#general');
  await page.fill('#composer-text', '/prob');
  await see(page, '#suggestions', 'Report a problem');
  await page.keyboard.press('Enter');
  const form = (text) =>
    modal(
      text,
      ...['Title', 'Other'].map((label) => input(label, 'plain_text_input', { initial_value: text })),
      actions(button('More')),
    );
  const { viewId } = await setView('OPEN', { trigger: (await app.next('shortcut')).trigger, content: form('One') });
  await field(page, 'Title').fill('Half');
  await setView('UPDATE', { viewId, content: form('Two') });
  await see(page, '.app-dialog h2', 'Two');
  await page.keyboard.type(' done');
  assert.equal(await field(page, 'Other').inputValue(), 'Two');
  await press(page, 'More');
  await setView('PUSH', {
    trigger: (await app.next('view_element')).trigger,
    content: modal('Details', section('Nothing')),
  });
  await press(page, 'Back');
  await app.next('view_closed');
  await page.keyboard.press('Escape');
  await press(page, 'Cancel', '#confirm-dialog');
  await press(page, 'File');
  await see(page, '.app-dialog', 'has not responded');
  await field(page, 'Other').fill('Not sent');
  await setView('CLEAR', { viewId });
  await see(page, '.app-dialog', 'can no longer be sent');
  assert.ok(
    (await page.evaluate(async () => (await window.importApp()).client.slackMs)) < 8000,
    'a read that has waited is no slow link',
  );
  assert.deepEqual(
    [await field(page, 'Title').inputValue(), await page.inputValue('#composer-text')],
    ['Half done', ''],
  );
  await press(page, 'Close', '.app-dialog');
  await closed(page);
});

test("the list of apps leads to a Home, whose uses stay out of the app's messages", async () => {
  const page = await scene.open(scene.ann, '#general');
  await makeCuttable(page);
  await page.reload();
  await press(page, 'Apps');
  await see(page, '#apps-dialog', 'Report a problem');
  await page.locator('#apps-dialog').getByRole('button', { name: 'Help desk' }).click();
  await app.next('home_opened');
  const publish = (text) =>
    setView('PUBLISH', {
      userId: 'ann',
      content: JSON.stringify({
        type: 'home',
        blocks: [
          { type: 'header', text: plain(text) },
          { type: 'divider' },
          section('Show', { type: 'static_select', options: ['Open', 'Closed'].map(option) }),
          actions(button('New', { style: 'primary' })),
        ],
      }),
    });
  await publish('Your tickets');
  await page.getByRole('combobox', { name: 'Show' }).selectOption('Closed');
  await app.next('view_element');
  await publish('Closed tickets');
  await see(page, '#app-home h3', 'Closed tickets');
  await checkScreen(page, 'views-home', '#conversation');
  await press(page, 'New');
  const { trigger } = await app.next('view_element');
  await setView('OPEN', { trigger, content: modal('New ticket', FIELDS[0]) });
  await field(page, 'Title').fill('Never mind');
  await page.cut();
  await press(page, 'File');
  await see(page, '.app-dialog', 'Waiting for a connection');
  await press(page, 'Cancel', '.app-dialog');
  await page.reconnect();
  assert.equal(
    Number((await app.next('view_closed')).trigger.sequence),
    Number(trigger.sequence) + 1,
    'what was cancelled is not sent',
  );
  await page.getByRole('tab', { name: 'Messages' }).click();
  await say(page, 'Hello');
  await see(page, '#messages', 'Hello');
  assert.deepEqual(await page.locator('#messages .text').allTextContents(), ['/ticket', 'Hello']);
});

test('a message shortcut says what the app will see, and a command keeps its thread', async () => {
  const { sequence } = await scene.bob.send({ channelId: 'general', text: 'The lift is stuck' });
  const page = await scene.open(scene.ann, `#general/${sequence}/thread`);
  await act(page.locator('#thread-messages .message'), 'App shortcuts');
  await see(page, '#shortcuts-dialog', /The lift is stuck.*will see this message/);
  await checkScreen(page, 'views-shortcuts', '#shortcuts-dialog');
  await page.getByRole('button', { name: 'File as a ticket' }).click();
  assert.equal((await app.next('message_shortcut')).sequence, sequence);

  await say(page, '/ticket lift');
  const { threadSequence, trigger } = await app.next();
  assert.equal(threadSequence, sequence);
  await app.post(
    trigger.channelId,
    { blocks: [section('Filed', button('Undo'))] },
    { aboutChannelId: 'general', aboutThreadSequence: sequence },
  );
  await page.reload();
  await press(page, 'Undo', '#thread .is-private');
  await app.next('element');

  await page.keyboard.press('Control+k');
  await page.fill('#switcher-text', 'report');
  await page.getByRole('option', { name: 'Report a problem' }).click();
  await app.next('shortcut');
});

// Opens a form in a page whose calls go through `window.intercept`, once that is set.
async function openForm(prepare) {
  const page = await scene.open(scene.ann, '#general');
  await page.evaluate(async () => {
    const { client } = await window.importApp();
    const call = client.call.bind(client);
    client.call = (...args) => window.intercept?.(args[1] ?? {}, () => call(...args)) ?? call(...args);
  });
  await say(page, '/ticket');
  const { trigger } = await app.next();
  await prepare?.(page);
  const { viewId } = await setView('OPEN', { trigger, content: modal('One', FIELDS[0], actions(button('More'))) });
  await see(page, '.app-dialog h2', 'One');
  return { page, viewId };
}

test('a late modal does not take the rest of a message', async () => {
  const { page } = await openForm(async (typing) => {
    await typing.waitForFunction(() => document.querySelector('#composer-text').value === '');
    await typing.fill('#composer-text', 'Between us,');
  });
  await page.keyboard.type(' I quit');
  assert.equal(await field(page, 'Title').inputValue(), '');
});

test('a modal is submitted after a lost close of the one above, and shows a response that overtakes the call', async () => {
  const { page, viewId } = await openForm();
  await field(page, 'Title').fill('Lift');
  await press(page, 'More', '.app-dialog');
  await setView('PUSH', { trigger: (await app.next('view_element')).trigger, content: modal('Two') });
  await page.evaluate(() => {
    window.intercept = ({ operation }) => (operation === 'CLOSE' ? Promise.reject(new Error('lost')) : null);
  });
  await press(page, 'Back', '.app-dialog');
  await page.evaluate(() => {
    window.intercept = ({ operation }, call) =>
      operation === 'SUBMIT'
        ? new Promise((done) => {
            window.release = done.bind(null, call());
          })
        : null;
  });
  await press(page, 'File', '.app-dialog');
  await setView('REJECT', {
    trigger: (await app.next('view_submission')).trigger,
    errors: JSON.stringify({ Title: 'Which one?' }),
  });
  await see(page, '.block-error', 'Which one?');
  await page.evaluate(() => window.release());
  await page.locator('.app-foot .bot-progress[data-state=answered]').waitFor({ state: 'attached' });
  await setView('CLEAR', { viewId });
  await see(page, '.app-dialog', 'can no longer be sent');
});

test('an update that crosses a submission does not hide its failure', async () => {
  const { page, viewId } = await openForm();
  await page.evaluate(() => {
    window.intercept = ({ operation }, call) =>
      operation === 'SUBMIT'
        ? new Promise((done) => {
            window.release = done;
          }).then(call)
        : null;
  });
  await field(page, 'Title').fill('Lift');
  await press(page, 'File', '.app-dialog');
  await setView('UPDATE', { viewId, content: modal('Two', FIELDS[0], input('Floor', 'plain_text_input')) });
  await see(page, '.app-dialog h2', 'Two');
  await page.evaluate(() => window.release());
  await see(page, '.app-foot', 'That did not work');
});

test('a modal is kept soon after the device wakes, and its text outlasts its expiry', async () => {
  const { page, viewId } = await openForm((sleeper) =>
    sleeper.evaluate(() => {
      const { setInterval: repeat } = window;
      window.setInterval = (tick, ms) => repeat(tick, ms <= 60000 ? 50 : ms);
    }),
  );
  await field(page, 'Title').fill('An hour of work');
  await press(page, 'More', '.app-dialog');
  await app.next('view_element');
  await page.evaluate(() => {
    const { now } = Date;
    Date.now = () => now() + 50 * 60000;
    window.intercept = ({ operation, afterVersion }) => {
      window.isKept ||= operation === 'KEEP';
      return window.isKept && Number(afterVersion) > 0 ? Promise.resolve({ views: [], version: '0' }) : null;
    };
  });
  await page.waitForFunction(() => window.isKept);
  await setView('UPDATE', { viewId, content: modal('Two', FIELDS[0]) }); // ends the read that waits
  await see(page, '.app-dialog', 'can no longer be sent');
  assert.equal(await field(page, 'Title').inputValue(), 'An hour of work');
});

test('a form closes when its person is removed from the channel', async () => {
  const { channel } = await scene.bob.call('CreatePrivateChannel', { name: 'plans', memberIds: ['ann'] }, RETRY);
  const page = await scene.open(scene.ann, `#${channel.channelId}`);
  await say(page, '/ticket');
  await setView('OPEN', { trigger: (await app.next()).trigger, content: modal('New ticket', FIELDS[0]) });
  await field(page, 'Title').fill('Half');
  await scene.bob.call('RemoveChannelMember', { channelId: channel.channelId, userId: 'ann' }, RETRY);
  await closed(page);
});
