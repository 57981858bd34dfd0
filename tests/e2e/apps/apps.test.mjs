// Commands, buttons and private answers of bots, and apps in the admin's area.
// Long: waits for a bot that does not respond.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { openAdmin } from '../lib/admin.mjs';
import { WITHOUT_WORKER, assertNoComplaints, say } from '../lib/browser.mjs';
import { PHONE } from '../lib/demo.mjs';
import { openDetails } from '../lib/details.mjs';
import { menuLabels } from '../lib/message_actions.mjs';
import { RETRY, interceptCalls, office, press, see } from '../lib/office.mjs';
import { checkScreen } from '../lib/screens.mjs';
import { searchMessages } from '../lib/sidebar.mjs';

const scene = office();
const APPROVAL = [
  { actionId: 'yes', label: 'Approve', value: 'v7', style: 'PRIMARY' },
  { actionId: 'no', label: 'Reject', style: 'DANGER' },
  { actionId: 'log', label: '<b>Log</b> *now*' },
];
let bot;

const gone = (page, selector, hasText) => page.locator(selector, { hasText }).waitFor({ state: 'detached' });
const labels = (page, within) => page.locator(`${within} .bot-buttons button`).allTextContents();

async function interactionsOf(userId) {
  const {
    channel: { channelId },
  } = await bot.call('OpenDirect', { userIds: [userId] }, RETRY);
  const { messages } = await bot.call('ReadHistory', { channelId }, RETRY);
  return { channelId, all: messages.flatMap(({ interaction }) => interaction ?? []) };
}

// Fails the next call of a method after the node has done it, or before.
async function failing(page) {
  const plan = { method: '', isDone: false };
  const pass = await interceptCalls(page, (request, socket) => {
    if (!plan.method || !request.method?.endsWith(plan.method) || request.params?.botId?.startsWith('trial-'))
      return false;
    plan.method = '';
    if (plan.isDone) queueMicrotask(() => pass({ ...request, id: 999999 }));
    socket.send(
      JSON.stringify({
        jsonrpc: '2.0',
        id: request.id,
        error: { code: 13, message: 'INTERNAL', data: { status: 'INTERNAL' } },
      }),
    );
    return true;
  });
  return (method, isDone = false) => Object.assign(plan, { method, isDone });
}

test('an admin adds an app in spite of a failed step, gets its variables once, and edits its commands', async () => {
  const page = await scene.open(scene.root, '#general');
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  const failNext = await failing(page);
  await openAdmin(page, 'Integrations');
  await press(page, 'Add an app');
  assert.equal(await page.locator('.app-warning').count(), scene.root.hello.hasSlack ? 0 : 1);
  await page.fill('#app-name', 'Deploy bot');
  await page.fill('#app-username', 'deploy');
  await page.fill('#command-name-1', '/remind'); // an app may take this one
  await press(page, 'Add a command');
  await page.fill('#command-name-2', '/topic');
  await press(page, 'Add app');
  await see(page, '#app-form .form-error', '/topic is a command of the chat itself');
  await page.fill('#command-name-2', '');
  await page.fill('#command-name-1', '/deploy');
  await page.fill('#command-hint-1', 'SERVICE [VERSION]');
  await page.fill('#command-description-1', 'Deploy a <i>service</i>');
  failNext('SetCommands');
  await press(page, 'Add app');
  await see(page, '#app-form .form-error', 'The bot exists, but its commands are not saved');
  await checkScreen(page, 'apps-add', '#admin-page');
  await press(page, 'Add app');
  await press(page, 'Copy');
  await see(page, '.secret button', 'Copied');
  await see(page, '.secret .app-warning', 'would send this token to slack.com');
  await checkScreen(page, 'apps-variables', '#admin-page');
  const copied = await page.evaluate(() => navigator.clipboard.readText());
  const [, url, token] = /^SLACK_API_URL=(\S+)\nSLACK_BOT_TOKEN=xoxb-(\S+)\nSLACK_APP_TOKEN=xapp-\2\n$/.exec(copied);
  assert.equal(url, `${scene.team.url}slack/api/`);
  bot = scene.team.connect({ getToken: () => token });
  assert.deepEqual((await bot.call('WhoAmI', {}, RETRY)).user.roles, ['bot']);

  await scene.root.call('CreateBot', { userId: 'quiet', roles: ['bot'] });
  await scene.root.call('SetCommands', { botId: 'quiet' });
  await press(page, 'Back', '#admin-page');
  await see(page, '#app-list', /quiet.*No commands/);
  await see(page, '#app-list', '/deploy');
  await checkScreen(page, 'apps-list', '#admin-page');
  await page.click('#app-list button');
  assert.equal(await page.inputValue('#command-hint-1'), 'SERVICE [VERSION]');
  assert.ok(!(await page.content()).includes(token));
  await press(page, 'Add a command');
  await page.keyboard.type('8ball');
  await press(page, 'Save commands');
  await see(page, '#commands-form', 'Saved.');
  await checkScreen(page, 'apps-commands', '#admin-page');
  assert.deepEqual(
    (await scene.ann.call('ListCommands', {}, RETRY)).commands.map(({ name }) => name),
    ['8ball', 'deploy'],
  );
});

test('a command is completed and runs once through a retry, and its private answer shows in place', async () => {
  await scene.bob.send({ channelId: 'general', text: 'Is the fix out?' });
  const page = await scene.open(scene.ann, '#general');
  const failNext = await failing(page);
  await page.fill('#composer-text', '/d');
  await see(page, '#suggestions', /dm.*dnd.*deploy SERVICE \[VERSION\].*Deploy a <i>service<\/i>.*Deploy bot/);
  await checkScreen(page, 'apps-suggestions', '#compose');
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Tab');
  await page.keyboard.type('api 7');
  failNext('RunCommand', true);
  await page.keyboard.press('Enter');
  await see(page, '#composer-notice', 'may or may not have worked');
  assert.equal(await page.inputValue('#composer-text'), '/deploy api 7');
  await page.keyboard.press('Enter');
  await see(page, '#messages .is-command', /\/deploy api 7.*Deploy bot.* has not responded/);
  await checkScreen(page, 'apps-silent', '#timeline');
  assert.equal(await page.inputValue('#composer-text'), '');
  const { channelId, all } = await interactionsOf('ann');
  assert.deepEqual(
    all.map(({ command, text }) => [command, text]),
    [['deploy', 'api 7']],
  );

  await scene.bob.send({ channelId: 'general', text: 'Lunch?' });
  const { sequence } = await bot.send({
    channelId,
    text: 'Deploy **api 7**?',
    aboutChannelId: 'general',
    buttons: APPROVAL,
  });
  await see(page, '#messages .is-private', /Deploy api 7\?.*Only visible to you/);
  await gone(page, '.is-command');
  await scene.bob.send({ channelId: 'general', text: 'Anybody?' });
  await see(page, '#messages .message:last-child', 'Anybody?');
  assert.equal(
    await page.locator('.is-private + .is-continued').count(),
    0,
    "it would pass for a part of the bot's answer",
  );
  await page.reload();
  await see(page, '#messages .is-private + .message:not(.is-continued)', 'Anybody?');
  await checkScreen(page, 'apps-answer', '#timeline');

  await press(page, 'Approve');
  await see(page, '.is-private [aria-disabled]', 'Approve');
  await until('the press', async () => (await interactionsOf('ann')).all.at(-1).value === 'v7');
  await bot.send({
    channelId,
    kind: 'EDIT',
    targetSequence: sequence,
    text: 'Deployed',
    buttons: [{ actionId: 'undo', label: 'Roll back' }],
  });
  await see(page, '.is-private', 'Deployed');
  assert.deepEqual(await labels(page, '.is-private'), ['Roll back']);
  await gone(page, '.bot-progress', 'Deploy bot');

  const second = await bot.send({ channelId, text: 'A secret', aboutChannelId: 'general' });
  await bot.send({ channelId, text: 'It took 3 s :black_square::black_square:', aboutChannelId: 'general' });
  await see(page, '.is-private', 'It took 3 s ⬛⬛');
  await bot.send({ channelId, kind: 'DELETE', targetSequence: second.sequence });
  await gone(page, '.is-private', 'A secret');
  await press(page, 'Dismiss', '.is-private:has-text("Deployed")');
  await gone(page, '.is-private', 'Deployed');
  await page.reload();
  await see(page, '.is-private', 'It took 3 s');
  assert.equal(await page.locator('.is-private').count(), 1);
  await see(page, '#channels', 'None yet.');
  assert.doesNotMatch(await page.title(), /@\d/);

  await page.goto(`${scene.team.url}#${channelId}`);
  await see(page, '#messages', /\/deploy api 7Command in #general.*Private answer in #general/);
  assert.equal(await page.locator('.is-private').count(), 0);
  assert.ok(
    !(await menuLabels(page.locator('#messages .message', { hasText: '/deploy api 7' }).first())).includes('Edit'),
  );
  await checkScreen(page, 'apps-direct', '#timeline');
});

test('buttons follow the latest edit in the channel, a thread and the pins, and an archived channel disables them', async () => {
  await scene.channel('ops');
  const { sequence } = await bot.send({
    channelId: 'ops',
    text: 'Ready',
    buttons: [{ actionId: 'old', label: 'Old' }],
  });
  await bot.send({
    channelId: 'ops',
    kind: 'EDIT',
    targetSequence: sequence,
    text: 'Ready for production',
    buttons: APPROVAL,
  });
  await scene.call('SetPinned', { channelId: 'ops', sequence, isPinned: true });
  const page = await scene.open(scene.bob, `#ops/${sequence}/thread`);
  for (const list of ['#messages', '#thread-messages']) {
    await see(page, `${list} .button.primary`, 'Approve');
    await see(page, `${list} .button.danger`, 'Reject');
    assert.deepEqual(
      await labels(page, list),
      APPROVAL.map(({ label }) => label),
    );
  }
  await press(page, 'Reject', '#thread-messages');
  await see(page, '#messages .bot-progress', 'Waiting for Deploy bot');
  await page.locator('#thread-messages .danger').dispatchEvent('click'); // a pending button is not sent again
  await bot.send({ channelId: 'ops', text: 'Rejected', targetSequence: sequence, inThread: true });
  await page.locator('#messages .danger:not([aria-disabled])').waitFor();

  await say(page, '/8ball will it work?');
  await see(page, '#thread .is-command', '/8ball will it work?');
  const { channelId, all } = await interactionsOf('bob');
  assert.deepEqual(
    all.map(({ actionId, command }) => actionId || command),
    ['no', '8ball'],
  );
  await bot.send({ channelId, text: 'Signs point to yes', aboutChannelId: 'ops' });
  await see(page, '#thread .is-private', 'Signs point to yes');
  await checkScreen(page, 'apps-thread', '#thread');
  await page.evaluate(() => {
    window.location.hash = '#ops';
  });
  await see(page, '#messages .is-private', 'Signs point to yes');

  await openDetails(page, 'Pins');
  await see(page, '#pin-list .button.primary', 'Approve');
  await checkScreen(page, 'apps-pins', '#pin-list');
  await scene.call('ArchiveChannel', { channelId: 'ops', isArchived: true });
  await page.locator('#messages .button.primary:disabled').waitFor();
});

test('a private answer that arrives out of view is pointed out, and leaves the place alone', async () => {
  await scene.channel('long');
  await bot.send({ channelId: 'long', text: 'Ready', buttons: APPROVAL });
  await scene.bob.call('SendMessages', {
    messages: Array.from({ length: 80 }, (_, i) => ({ channelId: 'long', text: `line ${i}` })),
  });
  const page = await scene.open(scene.ann, '#long/1');
  await press(page, 'Approve');
  await until('the press', async () => (await interactionsOf('ann')).all.at(-1).channelId === 'long');
  await bot.send({ channelId: (await interactionsOf('ann')).channelId, text: 'Not allowed', aboutChannelId: 'long' });
  await see(page, '#jump-button', 'New private answer');
  assert.equal(await page.locator('#timeline').evaluate(({ scrollTop }) => scrollTop), 0);
  await page.click('#jump-button');
  await see(page, '#messages .is-private:last-child', 'Not allowed');
});

test("a search result's buttons follow an edit, and point to a private answer", async () => {
  await scene.channel('found');
  const { sequence } = await bot.send({
    channelId: 'found',
    text: 'zebrafish',
    buttons: [{ actionId: 'old', label: 'Old' }],
  });
  await until(
    'the index',
    async () => (await scene.ann.call('SearchMessages', { query: 'zebrafish' }, RETRY)).hits.length === 1,
  );
  const page = await scene.open(scene.ann, '#general');
  await searchMessages(page, 'zebrafish');
  await see(page, '#search-hits .bot-buttons', 'Old');
  await bot.send({ channelId: 'found', kind: 'EDIT', targetSequence: sequence, text: 'zebrafish', buttons: APPROVAL });
  await press(page, 'Approve', '#search-hits');
  await until('the press', async () => (await interactionsOf('ann')).all.at(-1)?.channelId === 'found');
  await bot.send({ channelId: (await interactionsOf('ann')).channelId, text: 'Not allowed', aboutChannelId: 'found' });
  await see(page, '#search-hits .bot-progress', 'has answered you privately');
  await scene.root.send({ channelId: 'found', kind: 'EDIT', targetSequence: sequence, text: 'zebrafish, moderated' });
  await gone(page, '#search-hits .bot-buttons');
});

test('a guest sees a private answer, and an acknowledgement is a response', async () => {
  const {
    channel: { channelId },
  } = await scene.root.call('CreatePrivateChannel', { name: 'vendors', memberIds: ['deploy'] });
  const { code } = await scene.root.call('CreateInvite', { isGuest: true, channelIds: [channelId] });
  const page = await scene.open(await scene.team.register(code, 'gia'), `#${channelId}`);
  await say(page, '/deploy api');
  await see(page, '.is-command', 'Waiting for Deploy bot');
  const direct = await interactionsOf('gia');
  await bot.call('MarkRead', { channelId: direct.channelId, sequence: 1 }, RETRY);
  await gone(page, '.is-command');
  await bot.send({ channelId: direct.channelId, text: 'Not allowed', aboutChannelId: channelId });
  await see(page, '.is-private', 'Not allowed');
  await see(page, '.is-private .name-bot', 'Bot');
});

test('a button whose blocks were stored as text still asks first', async () => {
  await bot.send({
    channelId: 'general',
    text: 'Old tables',
    buttons: [{ actionId: 'button-1?It is final.', label: 'Drop', value: 'drop' }],
  });
  const page = await scene.open(scene.bob, '#general');
  const drops = async () => (await interactionsOf('bob')).all.filter(({ value }) => value === 'drop').length;
  await see(page, '#messages .author', 'Deploy bot');
  for (const choice of ['Cancel', 'Drop']) {
    await press(page, 'Drop');
    await see(page, '#confirm-dialog', /It is final\..*Deploy bot/);
    assert.equal(await drops(), 0);
    await press(page, choice, '#confirm-dialog');
    await gone(page, '#confirm-dialog');
  }
  await until('the press', async () => (await drops()) === 1);
});

test('a name that a bot chooses for a message is text below its own', async () => {
  await scene.channel('logs');
  await bot.send({
    channelId: 'logs',
    text: 'Disk full',
    layout: JSON.stringify({ username: '<b>@ann</b>\u202e', icon_emoji: ':ghost:' }),
  });
  await see(await scene.open(scene.bob, '#logs'), '#messages .message', /Deploy bot.*👻 as <b>@ann<\/b>Disk full/);
});

test('a command is chosen and sent by touch', async () => {
  const browser = (await scene.open(scene.bob, '#general')).context().browser();
  const page = await scene.team.open(browser, scene.bob, '#general', {
    ...WITHOUT_WORKER,
    viewport: PHONE,
    hasTouch: true,
    isMobile: true,
  });
  await page.tap('#composer-text');
  await page.keyboard.type('/dep');
  await page.locator('#suggestions li', { hasText: 'Deploy bot' }).tap();
  await page.tap('#send-button');
  await see(page, '.is-command', '/deploy');
  await bot.send({ channelId: 'general', text: 'Which service?', buttons: APPROVAL });
  await gone(page, '.is-command');
  await page.context().close();
  assertNoComplaints(page);
});
