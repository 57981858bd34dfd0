// A write whose first attempt may have been stored, and whose second is refused.
// Long: it takes over 15 s of CPU time.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { RETRY, interceptCalls, office, press, see } from '../lib/office.mjs';

const scene = office();
const REFUSED = 'You do not have permission.';
const IN_DOUBT = `${REFUSED} An earlier attempt may have worked, though.`;
const UNKNOWN = { code: 10, data: { reason: 'COMMIT_UNKNOWN' } };
const FORBIDDEN = { code: 7, data: { reason: 'FORBIDDEN' } };

/** The first send gets the error `first`, or else no response. The others are refused. */
async function openRefusing(userId, first) {
  const person = await scene.team.register((await scene.call('CreateInvite', { roles: ['member'] })).code, userId);
  await person.call('JoinChannel', { channelId: 'general' }, RETRY);
  await person.call('SendMessage', { channelId: 'general', text: `${userId} is here` }, RETRY);
  const page = await scene.open(person, '#general');
  page.attempts = 0;
  await interceptCalls(page, ({ id, method }, socket) => {
    if (!method.startsWith('SendMessage')) return false;
    page.attempts += 1;
    const error = page.attempts === 1 ? first : FORBIDDEN;
    if (error) socket.send(JSON.stringify({ jsonrpc: '2.0', id, error: { message: '', ...error } }));
    return true;
  });
  await see(page, '#messages', `${userId} is here`);
  return page;
}

async function write(page) {
  await page.fill('#composer-text', 'perhaps');
  await page.press('#composer-text', 'Enter');
}

const keptCount = (page) =>
  page.evaluate(
    () =>
      new Promise((done) => {
        indexedDB.open('raftogram').onsuccess = ({ target: { result: database } }) => {
          database.transaction('outbox').objectStore('outbox').count().onsuccess = ({ target }) => {
            database.close();
            done(target.result);
          };
        };
      }),
  );

test('a message stays in doubt after a retry', async () => {
  const page = await openRefusing('cy', UNKNOWN);
  await write(page);
  await see(page, '#outbox', IN_DOUBT);
  await press(page, 'Retry');
  await until('the third attempt', () => page.attempts === 3);
  await see(page, '#outbox', IN_DOUBT);
});

test('an attempt of the last page is in doubt', async () => {
  const page = await openRefusing('di');
  await write(page);
  await until('the attempt and its row', async () => page.attempts === 1 && (await keptCount(page)) === 1);
  await page.reload();
  await see(page, '#outbox', IN_DOUBT);
});

test('a message that is refused at once is not in doubt', async () => {
  const page = await openRefusing('ed', FORBIDDEN);
  await write(page);
  await see(page, '#outbox', REFUSED);
  assert.doesNotMatch(await page.innerText('#outbox'), /earlier attempt/);
});

test('a message that has only waited behind a refused one is not in doubt after a reload', async () => {
  const page = await openRefusing('gil', FORBIDDEN);
  await write(page);
  await see(page, '#outbox', REFUSED);
  await write(page);
  await until('both rows', async () => (await keptCount(page)) === 2);
  await page.reload();
  await page.getByRole('button', { name: 'Discard' }).first().click();
  await until('its attempt', () => page.attempts === 2);
  await see(page, '#outbox', REFUSED);
  assert.doesNotMatch(await page.innerText('#outbox'), /earlier attempt/);
});

test('whoever loses a channel during an attempt is told that the text may have arrived', async () => {
  const page = await openRefusing('hal');
  const {
    channel: { channelId },
  } = await scene.call('CreatePrivateChannel', { name: 'Plans', memberIds: ['hal'] });
  await page.getByRole('link', { name: 'Plans' }).click();
  await write(page);
  await until('the attempt', () => page.attempts === 1);
  await scene.call('RemoveChannelMember', { channelId, userId: 'hal' });
  await see(page, 'body', 'you had unsent text in it. Some of it may have arrived after all.');
});

test('an edit in doubt is named', async () => {
  const page = await openRefusing('fay', UNKNOWN);
  await page.press('#composer-text', 'ArrowUp');
  await page.keyboard.type('!');
  await page.keyboard.press('Enter');
  await see(page, '#change-error', `The edit was not stored. ${IN_DOUBT}`);
});
