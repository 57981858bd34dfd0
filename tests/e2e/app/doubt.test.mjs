// A write whose first attempt may have been stored, and whose second is refused.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RETRY, interceptCalls, office, see } from '../lib/office.mjs';

const scene = office();
const IN_DOUBT = 'It may or may not have worked. You do not have permission.';

async function openInDoubt(person, prefix) {
  await person.call('JoinChannel', { channelId: 'general' }, RETRY);
  const page = await scene.open(person, '#general');
  const errors = [{ code: 10, data: { reason: 'COMMIT_UNKNOWN' } }];
  await interceptCalls(page, ({ id, method }, socket) => method.startsWith(prefix) &&
    !socket.send(JSON.stringify({ jsonrpc: '2.0', id, error: { message: '', ...errors.shift() ?? { code: 7, data: { reason: 'FORBIDDEN' } } } })));
  return page;
}

test('a message is not called unsent', async () => {
  const page = await openInDoubt(scene.ann, 'SendMessage');
  await page.fill('#composer-text', 'perhaps');
  await page.press('#composer-text', 'Enter');
  await see(page, '#outbox', IN_DOUBT);
  assert.doesNotMatch(await page.innerText('#outbox'), /Not sent/);
});

test('an edit is not called lost', async () => {
  await scene.bob.call('SendMessage', { channelId: 'general', text: 'typo' }, RETRY);
  const page = await openInDoubt(scene.bob, 'SendMessage');
  await see(page, '#messages', 'typo');
  await page.press('#composer-text', 'ArrowUp');
  await page.keyboard.type('s');
  await page.keyboard.press('Enter');
  await see(page, '#change-error', IN_DOUBT);
});
