// "Save as Markdown".
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Collector, MESSAGES_MAX } from '../../../web/export/collector.js';
import { until } from '../../integration/lib/cluster.mjs';
import { openDetails } from '../lib/details.mjs';
import { RETRY, interceptCalls, office, press, see } from '../lib/office.mjs';

const scene = office();

const send = async (client, channelId, text, more) =>
  (await client.call('SendMessage', { channelId, text, ...more }, RETRY)).sequence;

async function openDialog(page) {
  await openDetails(page);
  await page.locator('#details-dialog .row-button', { hasText: 'Save as Markdown' }).click();
}

async function save(page) {
  const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Save', '#markdown-dialog')]);
  return { name: download.suggestedFilename(), text: readFileSync(await download.path(), 'utf8') };
}

test('a range is read in pages, up to its end, and fails beyond the limit', async () => {
  const call = async (method, { fromTimeUnixMs, afterSequence = fromTimeUnixMs - 1, limit }) => {
    if (method === 'ReadRelated') return { messages: [], hasMore: false };
    const numbers = Array.from({ length: limit }, (_, i) => String(Number(afterSequence) + 1 + i));
    return { messages: numbers.map((sequence) => ({ sequence, timestampUnixMs: sequence, text: 'a' })), hasMore: true };
  };
  const read = (count) => new Collector({ client: { call }, channelId: 'c', onProgress() {} }).range(5, 5 + count);
  assert.equal((await read(MESSAGES_MAX)).length, MESSAGES_MAX);
  await assert.rejects(read(MESSAGES_MAX + 1), /too much/);
});

test('days and threads are saved with current texts, names and zones', async () => {
  const { ann, bob } = scene;
  await bob.call('SetProfile', { displayName: 'Bob <b>' }, RETRY);
  const root = await send(ann, 'general', 'first draft');
  const gone = await send(bob, 'general', 'regretted');
  await send(bob, 'general', 'second\nline');
  await send(bob, 'general', 'a reply', { targetSequence: root, inThread: true });
  await send(ann, 'general', 'the plan', { kind: 'EDIT', targetSequence: root });
  await send(bob, 'general', undefined, { kind: 'DELETE', targetSequence: gone });
  const page = await scene.open(ann, '#general', { timezoneId: 'Asia/Kolkata' });
  const bodyOf = ({ text }) =>
    text
      .replace(/\d{4}-\d\d-\d\d \d\d:\d\d UTC\+05:30/g, 'TIME')
      .split('\n\n')
      .slice(2);
  const thread = ['## TIME · ann', 'Edited.', '> the plan', '### TIME · “Bob \\<b\\>” (@bob)'];
  await openDialog(page);
  const days = await save(page);
  assert.match(days.name, /^general-[\d-]{21}\.md$/);
  assert.deepEqual(bodyOf(days), [...thread, '> a reply', '## TIME · “Bob \\<b\\>” (@bob)', '> second  \n> line\n']);

  await page.evaluate((hash) => window.location.assign(hash), `#general/${root}/thread`);
  await page.click('#thread-save');
  assert.deepEqual(bodyOf(await save(page)), [...thread, '> a reply\n']);
});

test('code, links, polls and blocks read as in the chat', async () => {
  const { root, ann, bob } = scene;
  await scene.channel('rich');
  const texts = new Map([
    ['```sh\necho "a_b" && make *\n\n\t<b>\n```', '```sh\necho "a_b" && make *\n\n\t<b>\n```'],
    ['run `a_b *` && go, ```x`y```', 'run `a_b *` && go, ``x`y``'],
    [
      '[the plan](https://example.com/_a_?b=1&c=2#d) https://example.com/~x_/*y',
      '[the plan](https://example.com/_a_?b=1&c=2#d) (example.com) <https://example.com/~x_/*y>',
    ],
    ['**bold** _soft_ ~~no~~ :tada: <i>x</i> C:\\dir', '**bold** *soft* ~~no~~ 🎉 \\<i\\>x\\</i\\> C:\\\\dir'],
    [
      '# Title\n> quoted\nafter\n- [x] done\n  - inner\n\n3. c\n7. g',
      '### Title\n\n> quoted\n\nafter\n\n- ☑ done\n  - inner\n\n3. c\n7) g',
    ],
    ['| a | b |\n|---|--:|\n| `x` | 1 |', '| a | b |\n| --- | --: |\n| `x` | 1 |'],
  ]);
  for (const text of texts.keys()) await send(ann, 'rich', text);
  const targetSequence = await send(ann, 'rich', '📊 Lunch?\n1️⃣ Soup\n2️⃣ Rice');
  for (const text of ['2️⃣', '👍']) await send(ann, 'rich', text, { kind: 'REACTION', targetSequence });
  const undone = await send(bob, 'rich', '1️⃣', { kind: 'REACTION', targetSequence });
  await send(bob, 'rich', undefined, { kind: 'DELETE', targetSequence: undone });
  const blocks = [
    { type: 'section', text: { type: 'mrkdwn', text: '*Build* of <@ann> is <https://ci.example/1|green>' } },
    { type: 'actions', elements: [{ type: 'button', action_id: 'a', text: { type: 'plain_text', text: 'Ship' } }] },
  ];
  await root.call('CreateBot', { userId: 'builds', roles: ['bot'] }, RETRY);
  const { token } = await root.call('CreateToken', { userId: 'builds', name: 'ci' }, RETRY);
  await send(scene.team.connect({ getToken: () => token }), 'rich', 'fallback', { layout: JSON.stringify({ blocks }) });

  const page = await scene.open(root, '#rich');
  await openDialog(page);
  const bodies = (await save(page)).text.split(/^## .*\n\n/m).slice(1);
  assert.deepEqual(
    bodies.map((body) => body.trimEnd().replace(/^> ?/gm, '')),
    [
      ...texts.values(),
      '📊 Lunch?\n\n- 1️⃣ Soup · 0 votes\n- 2️⃣ Rice · 1 vote (ann)\n\nSeveral choices are allowed.\n\nReactions: 👍 ann',
      '**Build** of @ann is [green](https://ci.example/1) (ci.example)\n\n\\[Ship\\]',
    ],
  );
});

test('nothing is saved after a failure, a cancellation, or for days without messages', async () => {
  await send(scene.bob, 'general', 'hello');
  const page = await scene.open(scene.ann, '#general');
  const downloads = [];
  page.on('download', (download) => downloads.push(download));
  let onRelated = () => false;
  const release = await interceptCalls(
    page,
    (request, socket) => request.method === 'ReadRelated' && onRelated(request, socket),
  );
  await openDialog(page);
  onRelated = ({ id }, socket) => {
    socket.send(
      JSON.stringify({ jsonrpc: '2.0', id, error: { code: 7, message: 'no', data: { reason: 'FORBIDDEN' } } }),
    );
    return true;
  };
  await press(page, 'Save', '#markdown-dialog');
  await see(page, '#markdown-form .form-error', 'Nothing was saved. You do not have permission.');

  const kept = [];
  onRelated = (request) => kept.push(request);
  await press(page, 'Save', '#markdown-dialog');
  await see(page, '#markdown-progress', 'Messages read: 0');
  await until('the call', () => kept.length > 0);
  await press(page, 'Close', '#markdown-dialog');
  await page.locator('#markdown-dialog').waitFor({ state: 'detached' });
  onRelated = () => false;
  kept.forEach(release);

  await page.locator('#details-dialog .row-button', { hasText: 'Save as Markdown' }).click();
  for (const id of ['#markdown-first', '#markdown-last']) await page.fill(id, '2020-01-01');
  await press(page, 'Save', '#markdown-dialog');
  await see(page, '#markdown-form .form-error', 'no messages to save');
  assert.deepEqual(downloads, []);
});
