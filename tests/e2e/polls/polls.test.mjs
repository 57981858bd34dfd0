// Long: checks with axe.
// Polls in the web UI, with votes from the page and from programs.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { findings } from '../lib/axe.mjs';
import { shot } from '../lib/browser.mjs';
import { RETRY, office, press, see } from '../lib/office.mjs';

const scene = office();

async function enter(page, text) {
  await page.fill('#composer-text', text);
  await page.click('#send-button');
}
const history = async (channelId) =>
  (await scene.bob.call('ReadHistory', { channelId, encoding: 'text' }, RETRY)).messages;
const rowsOf = (page) =>
  page.$$eval('.poll-option', (rows) =>
    rows.map(
      ({ firstChild: bar, lastChild: voters }) =>
        `${bar.style.getPropertyValue('--share')} ${voters.innerText.split(/\s+/)}`,
    ),
  );

test('a poll is an ordinary message, and reactions are its votes', async () => {
  const page = await scene.open(scene.ann, '#general');
  await enter(page, '/poll Lunch? | **Pizza** | <b>Sushi</b>');
  await see(page, '.poll', '<b>Sushi</b>');
  assert.equal(await page.inputValue('#composer-text'), '');
  const { text, sequence } = (await history('general')).at(-1);
  assert.equal(text, '📊 Lunch?\n1️⃣ **Pizza**\n2️⃣ <b>Sushi</b>');

  const react = (client, reaction) =>
    client.call('SendMessage', { channelId: 'general', kind: 'REACTION', targetSequence: sequence, text: reaction });
  for (const reaction of ['2️⃣', '2\u20e3', '3️⃣']) await react(scene.bob, reaction);
  await press(page, '1️⃣ Pizza: 0 votes');
  await see(page, '.poll-vote[aria-pressed=true]', '1');
  await see(page, '.reaction', '3️⃣');
  assert.deepEqual(await rowsOf(page), ['50% ann', '50% bob']);
  assert.equal(await page.locator('.reaction').count(), 1);
  assert.deepEqual(await findings(page), []);

  await press(page, '1️⃣ Pizza: 1 vote');
  await page.getByRole('button', { name: '1️⃣ Pizza: 0 votes' }).waitFor();
  assert.deepEqual(await rowsOf(page), ['0% ', '100% bob']);
});

test('an incomplete poll opens a dialog, which keeps what was typed if it is cancelled', async () => {
  await scene.channel('team');
  const page = await scene.open(scene.ann, '#team');
  await enter(page, '/poll Tea, coffee or both?');
  await page.fill('#poll-options', 'Tea');
  await press(page, 'Cancel', '#poll-dialog');
  assert.equal(await page.inputValue('#composer-text'), '/poll Tea, coffee or both?');
  await page.locator('#poll-dialog').waitFor({ state: 'detached' });
  await page.click('#send-button');
  assert.equal(await page.inputValue('#poll-options'), 'Tea');
  await press(page, 'Post the poll');
  await see(page, '#poll-dialog .form-error:visible', '2 to 10 options');
  assert.deepEqual(await findings(page), []);
  await page.fill('#poll-options', 'Tea\nCoffee\n');
  await press(page, 'Post the poll');
  await see(page, '.poll', 'Coffee');
  assert.deepEqual(
    (await history('team')).map(({ text }) => text),
    ['📊 Tea, coffee or both?\n1️⃣ Tea\n2️⃣ Coffee'],
  );
});

test('a poll says that it was changed after votes, unless it only got another option', async () => {
  await scene.channel('edits');
  const send = (client, request) => client.call('SendMessage', { channelId: 'edits', ...request });
  const { sequence: targetSequence } = await send(scene.root, { text: '📊 Ship?\n1️⃣ Yes\n2️⃣ No' });
  await send(scene.bob, { kind: 'REACTION', targetSequence, text: '1️⃣' });
  await send(scene.root, { kind: 'EDIT', targetSequence, text: '📊 Ship?\n1️⃣ Yes\n2️⃣ No\n3️⃣ Later' });
  const page = await scene.open(scene.ann, '#edits');
  await see(page, '.poll', 'Later');
  assert.equal(await page.locator('.poll-note').count(), 0);
  await send(scene.root, { kind: 'EDIT', targetSequence, text: '📊 Ship?\n1️⃣ No\n2️⃣ Yes' });
  await press(page, 'Changed after people had voted');
  await see(page, '#versions-list', 'Later');
});

test('a line that an edit adds is another option, and an edit that ends the poll asks first', async () => {
  await scene.channel('more');
  const page = await scene.open(scene.ann, '#more', { viewport: { width: 360, height: 640 } });
  await enter(page, '/poll Lunch? | Soup | Rice');
  await press(page, '2️⃣ Rice: 0 votes');
  await see(page, '.poll', 'Several choices are allowed.');
  const edit = async (change) => {
    await page.press('#composer-text', 'ArrowUp');
    await enter(page, change(await page.inputValue('#composer-text')));
  };
  await edit((text) => `${text}\n\n- Salad`);
  await page.getByRole('button', { name: '3️⃣ Salad: 0 votes' }).waitFor();
  assert.deepEqual(await rowsOf(page), ['0% ', '100% ann', '0% ']);
  await until('the stored edit', async () => (await history('more')).at(-1).text.endsWith('Salad'));
  const other = await scene.open(scene.bob, '#more');
  await see(other, '.poll', 'Salad');
  assert.equal(await page.locator('.poll-note').count(), 0);
  assert.equal(await other.locator('.poll-note').count(), 0);
  await page.bringToFront();

  // New numbers would give the votes for rice to the salad.
  await edit((text) => text.replace('2️⃣ Rice\n', ''));
  await page.getByText('no longer a poll').waitFor();
  await shot(page, 'poll-edit');
  assert.match((await history('more')).at(-1).text, /Rice\n3️⃣ Salad$/);
  await press(page, 'Save as text');
  await see(page, '#messages .message-body > .text', /Soup\s+3️⃣ Salad/);
});

test("an app's own /poll and /call win", async () => {
  await scene.call('CreateBot', { userId: 'polly' });
  const commands = ['poll', 'call'].map((name) => ({ name, description: `Polly's ${name}` }));
  await scene.call('SetCommands', { botId: 'polly', commands });
  const page = await scene.open(scene.ann, '#general');
  for (const { name, description } of commands) {
    await page.fill('#composer-text', `/${name.slice(0, 3)}`);
    await see(page, '[role=option]', description);
    assert.equal(await page.getByRole('option').count(), 1);
  }
});
