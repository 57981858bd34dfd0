// What is entered in the message box goes where it was meant to: commands, typed names, and files that are still uploading.
// The tests share one page of `./do run --team`.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { findings } from '../lib/axe.mjs';
import { launch, say, WITHOUT_WORKER } from '../lib/browser.mjs';
import { SETUP_CODE, Team, join } from '../lib/team.mjs';

const RETRY = { retry: true };

let browser;
let team;
let ann; // a client, like bob
let bob;
let page; // ann's

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  ann = await team.register(SETUP_CODE, 'ann');
  const { code } = await ann.call('CreateInvite', { roles: ['member'], maxUses: 4 }, RETRY);
  [bob] = await Promise.all(
    [
      ['bs', 'Bob Smith'],
      ['bob', 'Bob Baker'],
      ['st1', 'Sam Taylor'],
      ['st2', 'Sam Taylor'],
    ].map((user) => team.register(code, ...user)),
  );
  for (const channelId of ['general', 'names', 'files', 'other']) {
    await ann.call('CreateChannel', { channelId }, RETRY);
    await join([ann, bob], channelId);
    await bob.send({ channelId, text: 'hello' });
  }
  page = await team.open(browser, ann, '#general', WITHOUT_WORKER);
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

const see = (selector, hasText) => page.locator(selector, { hasText }).waitFor();
const boxIs = (text) =>
  page.waitForFunction((expected) => document.getElementById('composer-text').value === expected, text);
const stored = async (channelId) =>
  (await ann.call('ReadHistory', { channelId }, RETRY)).messages.map((message) => ({
    ...message,
    text: Buffer.from(message.payload ?? '', 'base64').toString(),
  }));
const texts = async (channelId) => (await stored(channelId)).map(({ text }) => text);
const arrived = async (channelId, count) => {
  await until(`message ${count}`, async () => (await stored(channelId)).length >= count);
  return (await stored(channelId))[count - 1];
};

async function open(address, placeholder = address) {
  await page.evaluate((hash) => {
    window.location.hash = hash;
  }, address);
  await see(`#composer-text[placeholder*="${placeholder}"]`);
}

// Resolves to the request, which waits.
async function attach(name) {
  let onRequest;
  const request = new Promise((done) => {
    onRequest = done;
  });
  await page.route(/\/v1\/files\?/, onRequest, { times: 1 });
  await page.setInputFiles('#attach-input', { name, mimeType: 'text/plain', buffer: Buffer.from('x') });
  return request;
}

test('/dm reaches one person, and an unknown command asks first', async () => {
  await open('general');
  await say(page, ' /DM @Bob Smith a secret');
  await see('#composer-text[placeholder*="Bob Smith"]');
  const { channel } = await bob.call('OpenDirect', { userIds: ['ann'] }, RETRY);
  assert.equal((await arrived(channel.channelId, 1)).text, 'a secret');
  await open('general');
  await boxIs('');
  await say(page, '/dn @bs another');
  await see('#composer-notice', '/dn is not a command');
  await page.keyboard.press('Enter');
  await boxIs('/dn @bs another');
  await say(page, '/tmp is full');
  await page.getByRole('button', { name: 'Send as a message' }).click();
  await arrived('general', 2);
  await see('#messages .text', '/tmp is full');
  await page.press('#composer-text', 'ArrowUp');
  await say(page, '/dm @bs in an edit');
  await see('#composer-notice', 'while you edit');
  await page.keyboard.press('Escape');
  assert.deepEqual(await texts('general'), ['hello', '/tmp is full']);
});

test('/dm to two people asks, and then reaches both in one conversation', async () => {
  await say(page, '/dm @bs @bob is late');
  await see('#confirm-title', 'Send to Bob Smith and Bob Baker?');
  await page.getByRole('button', { name: 'Cancel', exact: true }).click();
  await page.locator('#confirm-dialog').waitFor({ state: 'detached' });
  await boxIs('/dm @bs @bob is late');
  await say(page, '/dm @bs @bob lunch?');
  await page.getByRole('button', { name: 'Send to all' }).click();
  await see('#messages .text', 'lunch?');
  await see('#timeline-edge', 'This is where the conversation begins.');
  const { channel, created } = await bob.call('OpenDirect', { userIds: ['ann', 'bob'] }, RETRY);
  assert.deepEqual([created, await texts(channel.channelId)], [false, ['lunch?']]);
});

test('the channel is not told that somebody types a command', async () => {
  await ann.call('CreateChannel', { channelId: 'quiet' }, RETRY);
  await open('quiet');
  await page.locator('#timeline[aria-busy="false"]').waitFor();
  await page.evaluate(() => {
    const { send } = WebSocket.prototype;
    window.signals = 0;
    WebSocket.prototype.send = function count(frame) {
      if (frame.includes('"typing"')) window.signals += 1;
      send.call(this, frame);
    };
  });
  await page.locator('#composer-text').pressSequentially('/dm @bs hush');
  assert.equal(await page.evaluate(() => window.signals), 0);
  await page.fill('#composer-text', '/me waves');
  await page.waitForFunction(() => window.signals === 1);
  await page.fill('#composer-text', '');
});

test('commands are completed, and do what they say', async () => {
  const {
    channel: { channelId },
  } = await ann.call('CreatePrivateChannel', { name: 'Plans' }, RETRY);
  await open(channelId, 'Plans');
  await page.fill('#composer-text', '/to');
  await see('#suggestions', 'Set the topic');
  assert.deepEqual(await findings(page, '#compose'), []);
  await page.keyboard.press('Enter');
  await boxIs('/topic ');
  await say(page, '/topic Next year');
  await see('#composer-notice', 'The topic is set.');
  await see('#channel-subtitle', 'Next year');
  await say(page, '/status At lunch');
  await see('#composer-notice', 'status is set');
  assert.equal((await bob.call('GetUsers', { userIds: ['ann'] }, RETRY)).users[0].status.text, 'At lunch');
  await say(page, '/mute');
  await see('#channel-muted');
  await boxIs('');
  await say(page, '/invite @bob.smith');
  await page.getByRole('button', { name: 'Add', exact: true }).click();
  await see('#composer-notice', 'Bob Smith is a member of this channel.');
  await say(page, '/leave');
  await page.getByRole('button', { name: 'Leave', exact: true }).click();
  await see('#composer-text[placeholder^="Message #"]');
  assert.deepEqual(
    (await bob.call('ListChannelMembers', { channelId }, RETRY)).members.map(({ userId }) => userId),
    ['bs'],
  );
  await say(page, '/search hello');
  await see('#search-status', /4 messages/);
  await boxIs('');
  await page.keyboard.press('Escape');
});

test('a typed name mentions its owner, or warns', async () => {
  await open('names');
  await say(page, '@Bob Smith, please');
  const first = await arrived('names', 2);
  assert.deepEqual([first.text, first.mentioned.userIds], ['@bs, please', ['bs']]);
  await say(page, '@bob.jones, please');
  assert.deepEqual((await arrived('names', 3)).mentioned.userIds, []);
  await see('#composer-notice', '@bob.jones notified nobody');
  await page.fill('#composer-text', '@Sam Taylor, please');
  await page.locator('#mention-doubts button', { hasText: 'st2' }).click();
  await boxIs('@st2, please');
});

test('@here is sent as such', async () => {
  await ann.call('FinalizeUpgrade', {}, RETRY);
  await open('other');
  await say(page, '@here and @bs, lunch');
  assert.deepEqual((await arrived('other', 2)).mentioned, {
    userIds: ['bs'],
    isEveryone: true,
    isHere: true,
    groupIds: [],
  });
});

test('a message that waits for its file is sent where it was written, or its failure shows elsewhere', async () => {
  await open('files');
  const slow = await attach('slow.txt');
  await say(page, 'the report');
  await open('other');
  await page.fill('#composer-text', 'unrelated');
  await slow.continue();
  const { text, files } = await arrived('files', 2);
  assert.deepEqual([text, files[0].name], ['the report', 'slow.txt']);
  await boxIs('unrelated');
  await open('files');
  await boxIs('');
  const failing = await attach('failing.txt');
  await say(page, 'the second');
  await open('other');
  await failing.fulfill({ status: 403, json: { code: 'permission_denied' } });
  await see('#send-alerts', /not sent\. .*(permission|allowed)/);
  assert.deepEqual(await findings(page, '#send-alerts'), []);
  await page.click('#send-alerts a');
  await page.locator('#outbox .is-failed', { hasText: 'the second' }).getByRole('button', { name: 'Edit' }).click();
  await boxIs('the second');
  await page.getByRole('button', { name: 'Remove failing.txt' }).click();
});

test('a file that is attached in a thread stays with that thread', async () => {
  await open('general/1/thread', 'thread');
  const slow = await attach('reply.txt');
  await open('general');
  assert.equal(await page.locator('.upload').count(), 0);
  await open('general/1/thread', 'thread');
  await see('.upload', 'reply.txt');
  const count = (await stored('general')).length;
  await say(page, 'for the thread');
  await open('other');
  await slow.continue();
  const { threadSequence, isThreadOnly, files } = await arrived('general', count + 1);
  assert.deepEqual([threadSequence, isThreadOnly, files[0].name], ['1', true, 'reply.txt']);
});

test('a reply that waits for its file still goes to the channel too, and the next one does not', async () => {
  await open('general/1/thread', 'thread');
  const slow = await attach('both.txt');
  const count = (await stored('general')).length;
  await page.check('#thread-also');
  await say(page, 'for both');
  await open('other/1/thread', 'thread');
  await see('#thread-channel', 'other');
  assert.equal(await page.isChecked('#thread-also'), false);
  await open('general/1/thread', 'thread');
  await see('#side-panels #outbox .upload', 'both.txt');
  assert.equal(await page.isChecked('#thread-also'), false);
  await slow.continue();
  const { threadSequence, isThreadOnly } = await arrived('general', count + 1);
  assert.deepEqual([threadSequence, Boolean(isThreadOnly)], ['1', false]);
});
