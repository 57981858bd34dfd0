// A write whose first attempt may have been stored, and whose second is refused.
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { RETRY, interceptCalls, office, press, see } from '../lib/office.mjs';

const scene = office();
const IN_DOUBT = 'You do not have permission. An earlier attempt may have worked, though.';

async function openInDoubt(person) {
  await person.call('JoinChannel', { channelId: 'general' }, RETRY);
  const page = await scene.open(person, '#general');
  page.attempts = 0;
  await interceptCalls(page, ({ id, method }, socket) => {
    if (!method.startsWith('SendMessage')) return false;
    page.attempts += 1;
    const [code, reason] = page.attempts === 1 ? [10, 'COMMIT_UNKNOWN'] : [7, 'FORBIDDEN'];
    socket.send(JSON.stringify({ jsonrpc: '2.0', id, error: { code, message: '', data: { reason } } }));
    return true;
  });
  return page;
}

test('a message stays in doubt, also after a reload and a retry', async () => {
  const page = await openInDoubt(scene.ann);
  await page.fill('#composer-text', 'perhaps');
  await page.press('#composer-text', 'Enter');
  await see(page, '#outbox', IN_DOUBT);
  await page.reload();
  await press(page, 'Retry');
  await until('the third attempt', () => page.attempts === 3);
  await see(page, '#outbox', IN_DOUBT);
});

test('an edit in doubt is named', async () => {
  await scene.bob.call('SendMessage', { channelId: 'general', text: 'typo' }, RETRY);
  const page = await openInDoubt(scene.bob);
  await see(page, '#messages', 'typo');
  await page.press('#composer-text', 'ArrowUp');
  await page.keyboard.type('s');
  await page.keyboard.press('Enter');
  await see(page, '#change-error', `The edit was not stored. ${IN_DOUBT}`);
});
