// Two people on two nodes of a real cluster: replies, edits, deletions, reactions, typing, presence and
// unread numbers, by mouse and by keyboard, and through the death of the leader.
// Long: it starts three nodes and fails them over.
import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, test } from 'node:test';
import { WebSocket } from 'ws';
import { connect } from '../../../web/raftogram.js';
import { until } from '../../integration/lib/cluster.mjs';
import { assertNoComplaints, launch, say, shot, visit, WITHOUT_WORKER } from '../lib/browser.mjs';
import { closeDetails } from '../lib/details.mjs';
import { act } from '../lib/message_actions.mjs';
import { Shipped } from '../lib/shipped.mjs';

const TIMEOUT = { timeout: 400000 };
const PATIENCE = { timeout: 60000 };
let browser;
let cluster;
let client;
let pages;

before(async () => {
  browser = await launch();
  cluster = await Shipped.start();
  client = connect(cluster.nodes.map((node) => `http://${node.http}`), { WebSocket });
});
after(async () => {
  client?.close();
  await browser?.close();
  await cluster?.destroy();
});
beforeEach(() => { pages = []; });
afterEach(async () => {
  await Promise.all(pages.map((page) => page.context().close()));
  pages.forEach(assertNoComplaints);
});

async function person(index, name, channelId, options = {}) {
  const page = await visit(browser, `http://${cluster.nodes[index].http}/#${channelId}`, { name, ...WITHOUT_WORKER, ...options });
  pages.push(page);
  await page.getByRole('heading', { name: `# ${channelId}` }).waitFor(PATIENCE);
  return page;
}

const create = (channelId) => client.call('CreateChannel', { channelId }, { retry: true });
const send = (channelId, authorId, text, rest = {}) => client.send({ channelId, authorId, text, ...rest });
const item = (page, text) => page.locator('#messages').getByRole('listitem').filter({ hasText: text });
const box = (page) => page.getByRole('textbox', { name: 'Message' });

test('two people reply, edit, react and delete, also after the death of the leader', TIMEOUT, async () => {
  await create('social');
  const leader = await cluster.leader();
  const [first, second] = cluster.followersOf(leader);
  const ann = await person(first.index, 'Ann', 'social');
  const bo = await person(leader.index, 'Bo', 'social', { colorScheme: 'dark', serviceWorkers: 'allow' });
  await ann.getByRole('button', { name: 'Who is here' }).click();
  await ann.locator('#people-list', { hasText: /Ann.*Bo/ }).waitFor(PATIENCE);
  await closeDetails(ann);
  await bo.waitForFunction(() => navigator.serviceWorker?.controller);
  await say(ann, 'helo');
  await item(bo, 'helo').getByRole('button', { name: 'Reply' }).click(PATIENCE);
  await box(bo).pressSequentially('hi Ann');
  await ann.getByText('Bo is typing').waitFor(PATIENCE);
  await box(bo).press('Enter');
  await item(ann, 'hi Ann').getByRole('link', { name: /Ann\s+helo/ }).waitFor(PATIENCE);

  await act(item(ann, 'helo').first(), 'Edit');
  assert.equal(await box(ann).inputValue(), 'helo');
  await box(ann).fill('hello');
  await box(ann).press('Enter');
  for (const page of [ann, bo]) await item(page, 'hello').first().getByText('edited').waitFor(PATIENCE);
  await item(bo, 'hello').first().getByRole('button', { name: 'React' }).click();
  await bo.getByRole('dialog').getByRole('button', { name: '👍' }).click();
  await item(ann, 'hello').first().getByRole('button', { name: '👍 1: Bo' }).click(PATIENCE);
  await item(bo, 'hello').first().getByRole('button', { name: '👍 2: Bo, Ann' }).waitFor(PATIENCE);

  await cluster.kill(leader.index); // the node behind Bo's page
  await say(bo, 'still here');
  await item(ann, 'still here').waitFor(PATIENCE);
  await item(bo, 'still here').waitFor(PATIENCE);
  await bo.reload(); // the browser has kept the page
  await item(bo, 'still here').waitFor(PATIENCE);
  await shot(ann, 'social-light');
  await shot(bo, 'social-dark');
  await act(item(bo, 'still here'), 'Delete');
  await bo.locator('#confirm-dialog').getByRole('button', { name: 'Delete' }).click();
  await item(bo, 'This message was deleted.').waitFor(PATIENCE);
  await ann.getByText('still here').first().waitFor({ ...PATIENCE, state: 'detached' });
  cluster.startNode(leader.index);
  await cluster.ready(second);
  await ann.reload();
  await item(ann, 'hello').first().getByText('edited').waitFor(PATIENCE);
  await item(ann, 'hello').first().getByRole('button', { name: '👍 2: Bo, Ann' }).waitFor(PATIENCE);
});

test('everything works by keyboard', TIMEOUT, async () => {
  await create('keys');
  await send('keys', 'Bo', 'a question');
  const ann = await person(0, 'Ann', 'keys');
  await item(ann, 'a question').waitFor(PATIENCE);
  await box(ann).focus();
  await ann.keyboard.type('an answr');
  await ann.keyboard.press('Enter');
  await item(ann, 'an answr').waitFor(PATIENCE);
  await ann.keyboard.press('ArrowUp');
  assert.equal(await box(ann).inputValue(), 'an answr');
  await ann.keyboard.press('Backspace');
  await ann.keyboard.type('er');
  await ann.keyboard.press('Enter');
  await item(ann, 'an answer').getByText('edited').waitFor(PATIENCE);
  await ann.locator('#timeline').focus();
  await ann.keyboard.press('ArrowUp'); // to the newest message
  await ann.keyboard.press('ArrowUp');
  assert.match(await ann.evaluate(() => document.activeElement.textContent), /a question/);
  await ann.keyboard.press('+');
  await ann.keyboard.press('ArrowRight');
  await ann.keyboard.press('Enter');
  await item(ann, 'a question').getByRole('button', { name: '❤️ 1: Ann' }).waitFor(PATIENCE);
  await ann.keyboard.press('r');
  await ann.keyboard.type('a reply');
  await ann.keyboard.press('Enter');
  await item(ann, 'a reply').getByRole('link', { name: /Bo\s+a question/ }).waitFor(PATIENCE);
  await ann.keyboard.press('ArrowUp');
  await ann.keyboard.press('Escape');
  assert.equal(await box(ann).inputValue(), '');
  await ann.locator('#timeline').focus();
  await ann.keyboard.press('ArrowUp');
  await ann.keyboard.press('Delete');
  await ann.keyboard.press('Tab'); // from Cancel
  await ann.keyboard.press('Enter');
  await item(ann, 'This message was deleted.').waitFor(PATIENCE);
});

test('unread numbers count what others have written, on every device of a name', TIMEOUT, async () => {
  for (const id of ['here', 'there']) await create(id);
  const ann = await person(0, 'Una', 'here');
  const phone = await person(1, 'Una', 'here', { viewport: { width: 390, height: 844 } });
  for (let i = 1; i <= 3; i += 1) await send('there', 'Bo', `news ${i}`);
  await send('there', 'Bo', '👍', { kind: 'REACTION', targetSequence: 1 });
  await send('there', 'Bo', '', { kind: 'DELETE', targetSequence: 2 });
  const row = (page) => page.locator('#channels').getByRole('listitem').filter({ hasText: 'there' });
  await row(ann).getByText('2', { exact: true }).waitFor(PATIENCE);
  await phone.getByRole('link', { name: 'Back to the channels' }).click();
  await row(phone).getByText('2', { exact: true }).waitFor(PATIENCE);
  await shot(phone, 'social-phone-list');
  await row(ann).getByRole('link').click();
  await row(phone).locator('.unread:empty').waitFor({ ...PATIENCE, state: 'attached' });
  for (let i = 1; i <= 2; i += 1) await send('here', 'Bo', `more ${i}`);
  await ann.locator('#channels').getByRole('listitem').filter({ hasText: 'here' }).getByText('2', { exact: true }).first().waitFor(PATIENCE);
  await ann.getByRole('button', { name: 'Mark all as read' }).click();
  await ann.getByRole('button', { name: 'Mark as read' }).click();
  await ann.getByRole('button', { name: 'Mark all as read' }).waitFor({ ...PATIENCE, state: 'hidden' });
  await ann.getByRole('button', { name: 'Undo' }).click();
  await ann.getByRole('button', { name: /^Unread/ }).click();
  await ann.getByRole('group', { name: '#here' }).getByText('more 2').waitFor(PATIENCE);
});

test('a mention is counted apart, shown in the title, and leads to a person and a channel', TIMEOUT, async () => {
  for (const id of ['lobby', 'ops-room']) await create(id);
  const ann = await person(0, 'Mia', 'lobby');
  await send('ops-room', 'Bo', 'nothing for you');
  await send('ops-room', 'Bo', 'hello @mia, come to #lobby');
  const row = ann.locator('#channels').getByRole('listitem').filter({ hasText: 'ops-room' });
  await row.getByLabel('1 mention').waitFor(PATIENCE);
  await row.getByText('2', { exact: true }).waitFor(PATIENCE);
  await ann.waitForFunction(() => document.title.includes('@1 #lobby'), undefined, PATIENCE);
  await row.getByRole('link').click();
  await ann.locator('.is-mention', { hasText: 'come to' }).waitFor(PATIENCE);
  await row.locator('.mentions:empty').waitFor({ ...PATIENCE, state: 'attached' });
  await item(ann, 'nothing').waitFor(PATIENCE);
  await send('ops-room', 'Mia', 'thanks @Bo');
  await item(ann, 'thanks').getByRole('link', { name: '@Bo' }).click(PATIENCE);
  await ann.getByRole('dialog', { name: 'Bo' }).getByRole('button', { name: 'Mention' }).click();
  assert.equal(await box(ann).inputValue(), '@Bo ');
  await item(ann, 'come to').getByRole('link', { name: '#lobby' }).click(PATIENCE);
  await ann.getByRole('heading', { name: '# lobby' }).waitFor(PATIENCE);
});

test('what was there before a browser first listed it is read once it was seen', TIMEOUT, async () => {
  for (const id of ['lobby', 'before']) await create(id);
  for (let i = 1; i <= 2; i += 1) await send('before', 'Bo', `old ${i}`);
  const page = await person(1, 'Noa', 'lobby');
  const row = page.locator('#channels').getByRole('listitem').filter({ hasText: 'before' });
  await row.getByText('2', { exact: true }).waitFor(PATIENCE);
  await row.getByRole('link').click();
  await row.locator('.unread:empty').waitFor({ ...PATIENCE, state: 'attached' });
});

test('a link opens a message in the middle of a long channel, with its edits and reactions', TIMEOUT, async () => {
  await create('long');
  const batch = (from) => client.call('SendMessages', { messages: Array.from({ length: 1000 }, (_, i) => ({ channelId: 'long', authorId: `writer ${i % 3}`, text: `word ${from + i}`, clientMessageId: `w${from + i}` })) }, { retry: true });
  for (let from = 1; from < 5000; from += 1000) await batch(from);
  await send('long', 'writer 1', 'word 2500, corrected', { kind: 'EDIT', targetSequence: 2500 });
  await send('long', 'Bo', '🎉', { kind: 'REACTION', targetSequence: 2500 });
  const ann = await person(2, 'Ann', 'long');
  await item(ann, 'word 5000').waitFor(PATIENCE);
  await ann.goto(`http://${cluster.nodes[2].http}/#long/2500`);
  await item(ann, 'word 2500').waitFor(PATIENCE);
  await item(ann, 'word 2500').getByRole('button', { name: '🎉 1: Bo' }).waitFor(PATIENCE);
  await item(ann, 'word 2500, corrected').getByText('edited').waitFor(PATIENCE);
  assert.match(await ann.locator('.is-marked').textContent(), /word 2500/);
  await ann.locator('#timeline').hover();
  await until('later messages to be read', async () => {
    await ann.mouse.wheel(0, 900); // does nothing at the end of what has been read
    return await item(ann, 'word 2560').count() > 0;
  });
});
