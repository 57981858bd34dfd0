// What a Slack app or a webhook sends comes out right: cards, images, colors, and forms that are saved unchanged.
// Long: each test opens a page.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { blackPng } from '../../integration/lib/images.mjs';
import { callSlack, slackId } from '../../integration/lib/slack.mjs';
import { SlackSocket } from '../../integration/lib/slack_socket.mjs';
import { button, input, mrkdwn, plain, section } from '../lib/block_kit.mjs';
import { say } from '../lib/browser.mjs';
import { PHONE } from '../lib/demo.mjs';
import { office, press, see } from '../lib/office.mjs';
import { checkScreen } from '../lib/screens.mjs';

const scene = office();
let token;

async function slack(method, args) {
  const response = await callSlack(scene.team.cluster.nodes[0], token, method, args);
  assert.ok(response.ok, JSON.stringify(response));
  return response;
}

async function enter(t, channel) {
  if (!token) {
    await scene.call('CreateBot', { userId: 'desk', roles: ['bot'] });
    await scene.call('SetCommands', { botId: 'desk', commands: [{ name: 'ticket' }] });
    ({ token } = await scene.call('CreateToken', { userId: 'desk', name: 'app' }));
  }
  await scene.channel(channel);
  const socket = await SlackSocket.open(scene.team.cluster.nodes[0], token);
  t.after(() => socket.close());
  return { socket, page: await scene.open(scene.ann, `#${channel}`, { viewport: PHONE }) };
}

const rich = (...elements) => ({ type: 'rich_text', elements });
const line = (...elements) => ({ type: 'rich_text_section', elements });
const words = (text, style) => ({ type: 'text', text, ...(style && { style }) });
const card = (name) => ({
  type: 'card',
  block_id: name,
  title: mrkdwn(`*${name}*`),
  subtitle: plain('Second floor'),
  body: mrkdwn('Seats _eight_'),
  actions: [button(`Book ${name}`, { action_id: 'book' })],
});

test('cards, alerts, containers, charts and unknown blocks show their words, and their buttons work', async (t) => {
  const { page, socket } = await enter(t, 'cards');
  const blocks = [
    { type: 'alert', level: 'warning', text: mrkdwn('The lift is **out**') },
    { type: 'carousel', elements: [card('Oak'), card('Elm')] },
    { type: 'container', title: plain('More'), is_collapsible: true, child_blocks: [section('Inside', button('Ask'))] },
    { type: 'data_visualization', title: 'Use', chart: { type: 'pie', segments: [{ label: 'Oak', value: 45 }] } },
    { type: 'hologram', title: 'Beam', parts: [mrkdwn('*Bright*')] },
    { type: 'markdown', text: 'Code begins with ```, see <https://wiki.example/code|the guide>' },
    rich(line({ type: 'citation', text: 'Source', url: 'https://wiki.example/a' })),
  ];
  await slack('chat.postMessage', { channel: 'cards', blocks });
  await see(page, '.block-alert', /^The lift is out$/);
  await see(page, '.block-cards', /OakSecond floorSeats eightBook Oak.*Elm/);
  await see(page, '.blocks table', 'UseOak45');
  await see(page, '.blocks', 'BeamBright');
  await see(page, '.blocks a[href="https://wiki.example/a"]', 'Source');
  await see(page, '.blocks a[href="https://wiki.example/code"]', /^the guide wiki\.example$/);
  await checkScreen(page, 'blocks-cards', '#timeline');
  await press(page, 'Book Elm');
  await socket.next('interactive', ({ payload }) => payload.actions[0].block_id === 'Elm');
  await press(page, 'Ask');
  await socket.next('interactive', ({ payload }) => payload.actions[0].action_id === 'Ask');
});

test('an image by slack_file is shown once, and only to those who may read the file', async (t) => {
  const { page } = await enter(t, 'charts');
  const upload = async (filename, more) => {
    const body = blackPng(300, 200);
    const { upload_url: url, file_id: id } = await slack('files.getUploadURLExternal', {
      filename,
      length: body.length,
    });
    assert.ok((await fetch(url, { method: 'POST', body })).ok);
    return (await slack('files.completeUploadExternal', { files: [{ id }], ...more })).files[0];
  };
  const post = (alt_text, slack_file) =>
    slack('chat.postMessage', { channel: 'charts', blocks: [{ type: 'image', alt_text, slack_file }] });
  const { channel } = await slack('conversations.open', { users: 'bob' });
  await post('For Bob', { id: (await upload('secret.png', { channel_id: channel.id })).id });
  const chart = await upload('chart.png');
  await post('Latency', { id: chart.id });
  await post('Again', { url: chart.url_private });
  await page.locator('.block-file img').nth(1).waitFor();
  await page.locator('.block-awaited').waitFor({ state: 'detached' });
  await see(page, '.block-file .file-facts', String(chart.size));
  await see(page, '.block-file .block-image', 'For Bob');
  assert.equal(await page.locator('image-box:visible').count(), 2);
  assert.doesNotMatch(await page.textContent('#messages'), /secret/);
  page.complaints = page.complaints.filter((text) => !text.includes('404')); // Bob's file
  await checkScreen(page, 'blocks-images', '#timeline');
});

test("a webhook's attachments have bars in their colors", async (t) => {
  const { page } = await enter(t, 'builds');
  const { path } = await scene.call('CreateIncomingHook', { channelId: 'builds', name: 'CI' });
  const attachments = [
    { color: 'danger', text: 'Build 7 *failed*\non main' },
    { color: 'good', text: '```\nok\n```' },
    { text: 'No color' },
  ];
  const posted = await fetch(new URL(path, scene.team.url), { method: 'POST', body: JSON.stringify({ attachments }) });
  assert.ok(posted.ok);
  await see(page, '.color-bar', /Build 7 failed\son main/);
  await see(page, '.color-bar pre', 'ok');
  const bars = await page.$$eval('.color-bar', (all) => all.map((bar) => getComputedStyle(bar).borderLeftColor));
  assert.equal(new Set(bars).size, 2);
  assert.equal(await page.locator('.color-bar', { hasText: 'No color' }).count(), 0);
  await checkScreen(page, 'blocks-bars', '#timeline');
});

test('a form returns what it was given, an edit keeps mentions and links, and a person is a conversation', async (t) => {
  const { page, socket } = await enter(t, 'forms');
  const bob = { type: 'user', user_id: slackId('U', 'bob') };
  const link = { type: 'link', url: 'https://wiki.example/run', text: 'Runbook' };
  const notes = rich(
    line(words('Ask ', { bold: true }), bob, words(' in '), { type: 'channel', channel_id: slackId('C', 'forms') }),
    {
      type: 'rich_text_list',
      style: 'bullet',
      elements: [line(link), line({ type: 'emoji', name: 'tada' })],
    },
  );
  const blocks = [
    input('Notes', 'rich_text_input', { initial_value: notes }),
    input('Edited', 'rich_text_input', { initial_value: notes }),
    input('Long', 'rich_text_input', { initial_value: rich(line(words('long '.repeat(700)))) }),
    input('Lines', 'plain_text_input', { multiline: true, initial_value: 'a\r\nb' }),
    input('Line', 'plain_text_input', { initial_value: 'a\nb' }),
    input('Moment', 'datetimepicker', { initial_date_time: 1800000042 }),
    input('Before', 'conversations_select', { initial_conversation: bob.user_id }),
    input('Whom', 'conversations_select'),
    input('Rooms', 'conversations_select', { filter: { include: ['public'] } }, { optional: true }),
  ];
  await say(page, '/ticket');
  const view = { type: 'modal', title: plain('Edit'), submit: plain('Save'), blocks };
  await slack('views.open', { trigger_id: (await socket.next('slash_commands')).payload.trigger_id, view });
  const field = (label) => page.locator('.app-dialog').getByLabel(label, { exact: true });
  assert.equal(await field('Notes').inputValue(), 'Ask @bob in #forms\nRunbook (https://wiki.example/run)\n:tada:');
  await field('Edited').fill('@bobby, @bob: Runbook (https://wiki.example/run)');
  await field('Whom').selectOption('@bob');
  assert.equal(await field('Rooms').locator('[value="@bob"]').count(), 0);
  await checkScreen(page, 'blocks-unchanged', '.app-dialog');
  await press(page, 'Save', '.app-dialog');
  const { payload } = await socket.next('interactive');
  assert.deepEqual(
    blocks.map(
      ({ block_id: id }) => Object.entries(payload.view.state.values[id].a).find(([key]) => key !== 'type')[1],
    ),
    [
      notes,
      rich(line(words('@bobby, '), bob, words(': '), link)),
      blocks[2].element.initial_value,
      'a\r\nb',
      'a\nb',
      1800000042,
      bob.user_id,
      bob.user_id,
      null,
    ],
  );
});
