// Deleted means gone: an edit in the web UI destroys the earlier texts, and so does retention. A thread outlives its
// first message.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { exposeApp, say } from '../lib/browser.mjs';
import { act, menuLabels } from '../lib/message_actions.mjs';
import { RETRY, interceptCalls, office, see } from '../lib/office.mjs';

const scene = office();

const send = async (client, channelId, text, more) =>
  (await client.call('SendMessage', { channelId, text, ...more }, RETRY)).sequence;
const history = async (channelId) => (await scene.call('ReadHistory', { channelId, encoding: 'text' })).messages;
const keptText = (page, channelId) =>
  page.evaluate(
    async (id) => JSON.stringify(await (await window.importApp()).copy.vault.get('tail', id)) ?? '',
    channelId,
  );
const storedText = (page) => page.evaluate(() => JSON.stringify({ ...localStorage, ...sessionStorage }));
const rowIn = (page) => page.locator('#messages > li').first();
const offersHistory = async (page) => (await menuLabels(rowIn(page))).includes('Earlier versions');

async function openExposed(client, hash) {
  const page = await scene.open(client, hash);
  await exposeApp(page);
  await page.reload();
  return page;
}

async function editLast(page, text) {
  await page.locator('#composer-text').press('ArrowUp');
  await page.locator('#composer.is-editing').waitFor();
  await page.fill('#composer-text', text);
  await page.keyboard.press('Enter');
  await see(page, '#messages .message:not(.is-pending)', text);
}

test('an edit leaves no earlier text in the cluster, in a reader’s history or in the offline copies', async () => {
  await scene.channel('edits');
  const targetSequence = await send(scene.ann, 'edits', 'secret one');
  await send(scene.ann, 'edits', 'secret two', { kind: 'EDIT', targetSequence });
  const pages = [await openExposed(scene.ann, '#edits'), await openExposed(scene.bob, '#edits')];
  const [author, reader] = pages;
  for (const page of pages) await until('the copy', async () => (await keptText(page, 'edits')).includes('secret two'));
  await act(rowIn(reader), 'Earlier versions');
  await see(reader, '#versions-list', 'secret one');

  await editLast(author, 'harmless');
  assert.doesNotMatch(JSON.stringify(await history('edits')), /secret/);
  await reader.locator('#versions-dialog').waitFor({ state: 'hidden' });
  for (const page of pages) {
    await until('a clean copy', async () => /^(?!.*secret).*harmless/.test(await keptText(page, 'edits')));
    await see(page, '#messages .text', 'harmless edited');
    await until('no history', async () => !(await offersHistory(page)));
  }

  await send(scene.ann, 'edits', 'kept beside it', { kind: 'EDIT', targetSequence });
  await reader.reload();
  await see(reader, '#messages .text', 'kept beside it edited');
  // The offline copy takes an author's edit for a rewrite, until it has been read again.
  await until('the history', () => offersHistory(reader));
  await act(rowIn(reader), 'Earlier versions');
  assert.deepEqual(await reader.locator('#versions-list .text').allTextContents(), ['harmless', 'kept beside it']);
});

for (const [when, channelId, reason] of [
  ['before the upgrade is finalized', 'early', 'MEMBER_TOO_OLD'],
  ['if somebody else has sent the message in the user’s name', 'relayed', 'NOT_AUTHOR'],
]) {
  test(`${when}, an edit is stored as a plain one`, async () => {
    await scene.channel(channelId);
    await send(scene.ann, channelId, 'first');
    const page = await scene.open(scene.ann, `#${channelId}`);
    await interceptCalls(page, ({ id, params }, socket) => {
      if (!JSON.stringify(params ?? {}).includes('erasesEarlier')) return false;
      const error = { code: 9, message: 'refused', data: { reason } };
      socket.send(JSON.stringify({ jsonrpc: '2.0', id, error }));
      return true;
    });
    await see(page, '#messages', 'first');
    await editLast(page, 'second');
    await until('the history', () => offersHistory(page));
    assert.deepEqual(
      (await history(channelId)).map(({ text }) => text),
      ['first', 'second'],
    );
  });
}

test('an unfinished edit forgets the text that another device has destroyed', async () => {
  await scene.channel('drafts');
  const targetSequence = await send(scene.ann, 'drafts', 'a secret');
  const page = await scene.open(scene.ann, '#drafts');
  await see(page, '#messages', 'a secret');
  await page.locator('#composer-text').press('ArrowUp');
  await page.fill('#composer-text', 'unfinished');
  await until('the draft', async () => /unfinished.*a secret/.test(await storedText(page)));
  await send(scene.ann, 'drafts', 'harmless', { kind: 'EDIT', targetSequence, erasesEarlier: true });
  await until('a clean draft', async () => /^(?!.*secret).*unfinished/.test(await storedText(page)));
  await page.keyboard.press('Enter');
  await see(page, 'body', 'The message was changed while you were editing it.');
});

test('an edit that is open but untouched ends when another device destroys its text', async () => {
  await scene.channel('untouched');
  const targetSequence = await send(scene.ann, 'untouched', 'a secret');
  const page = await scene.open(scene.ann, '#untouched');
  await see(page, '#messages', 'a secret');
  await page.locator('#composer-text').press('ArrowUp');
  await until('the draft', async () => /a secret/.test(await storedText(page)));
  await send(scene.ann, 'untouched', 'harmless', { kind: 'EDIT', targetSequence, erasesEarlier: true });
  await see(page, '#composer:not(.is-editing)', '');
  assert.equal(await page.inputValue('#composer-text'), '');
  await until('no draft', async () => !/secret/.test(await storedText(page)));
});

test('a poll says that it was changed after votes, although its earlier text is gone', async () => {
  await scene.channel('polls');
  const targetSequence = await send(scene.ann, 'polls', '📊 Ship?\n1️⃣ Yes\n2️⃣ No');
  await send(scene.bob, 'polls', '1️⃣', { kind: 'REACTION', targetSequence });
  await send(scene.ann, 'polls', '📊 Ship?\n1️⃣ No\n2️⃣ Yes', { kind: 'EDIT', targetSequence, erasesEarlier: true });
  const page = await scene.open(scene.bob, '#polls');
  await see(page, '.poll-note', 'Changed after people had voted');
  assert.equal(await page.locator('button.poll-note').count(), 0);
});

test('a thread whose first message is purged is read and continued, and the copy drops that message’s edit', async () => {
  await scene.channel('threads');
  const root = await send(scene.ann, 'threads', 'perishable');
  await send(scene.ann, 'threads', 'filler');
  await send(scene.ann, 'threads', 'an answer', { targetSequence: root, inThread: true });
  await send(scene.ann, 'threads', 'perishable edit', { kind: 'EDIT', targetSequence: root });
  const page = await openExposed(scene.bob, '#threads');
  await until('the copy', async () => (await keptText(page, 'threads')).includes('perishable edit'));
  await scene.call('PurgeChannel', { channelId: 'threads', upToSequence: Number(root) + 1 });
  await until('a clean copy', async () => /^(?!.*perishable).*an answer/.test(await keptText(page, 'threads')));

  await page.evaluate((hash) => window.location.assign(hash), `#threads/${root}/thread`);
  await see(page, '#thread', /no longer available.*an answer/);
  await say(page, 'and another');
  await see(page, '#thread-messages', 'and another');
  assert.equal((await history('threads')).at(-1).threadSequence, root);
  await page.reload();
  await see(page, '#thread', /no longer available.*an answer.*and another/);
  await see(page, '#thread-count', '2 replies');
  assert.equal(await page.getByText('That message is not available').count(), 0);
});
