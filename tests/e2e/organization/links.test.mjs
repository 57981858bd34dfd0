// Long: checks with axe.
// An admin sets where ticket numbers and calls lead, and the pages follow.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { openAdmin } from '../lib/admin.mjs';
import { findings } from '../lib/axe.mjs';
import { act } from '../lib/message_actions.mjs';
import { RETRY, office, press, see } from '../lib/office.mjs';

const scene = office({ extra: 'calls: {enabled: false}\n' });
const PAY = { prefix: 'PAY-', url: 'https://t.example/PAY-{id}' };

const say = (channelId, text) => scene.bob.call('SendMessage', { channelId, text }, RETRY);
const ticketsOf = (page) =>
  page.$$eval('#messages a.ticket', (links) => links.map((link) => `${link.text} ${link.href}`));

test('the form names what is wrong, and what it saves reaches old messages at once', async () => {
  await say('general', 'see PAY-412');
  const page = await scene.open(scene.root, '#general');
  await see(page, '.message', 'PAY-412');
  assert.equal(await page.isVisible('#meeting-button'), false);
  await page.fill('#composer-text', '/call');
  await page.click('#send-button');
  await see(page, '#compose', 'An admin has to set an address for calls first.');

  await openAdmin(page, 'Organization');
  await press(page, 'Add a ticket link');
  await page.getByLabel('Prefix').fill(' PAY- ');
  await page.getByLabel('Leads to').fill('https://t.example/PAY-');
  await press(page, 'Save links');
  await see(page, '#links-form .form-error', '“https://t.example/PAY-” is not a valid address');
  assert.deepEqual(await findings(page), []);
  await page.getByLabel('Leads to').fill('https://t.example/PAY-%7Bid%7D');
  await scene.call('SetLinks', { callUrl: 'https://other.example/{id}' });
  await press(page, 'Save links');
  await see(page, '#links-form .form-error', 'changed the links meanwhile');
  await press(page, 'Save links');
  await see(page, '#links-form .form-result', 'Saved.');
  assert.deepEqual((await scene.ann.call('GetOrganization')).patterns, [PAY]);
  await page.click('#admin-leave');
  await see(page, '.message a', 'PAY-412');
  assert.deepEqual(await ticketsOf(page), ['PAY-412 https://t.example/PAY-412']);
});

test('only whole words outside code and links are tickets, and the text stays as it is', async () => {
  const patterns = [
    PAY,
    { prefix: '#', url: 'https://g.example/{id}' },
    { prefix: 'a.b', url: 'https://d.example/{id}' },
  ];
  await scene.call('SetLinks', { patterns });
  await scene.channel('words');
  const plain = 'REPAY-9 PAY-9a PAY-9.9 PAY-9-fix X-PAY-9 pay-9 PAY- aXb9 C#9';
  await say('words', `${plain}\n\`PAY-9\` https://x.example/PAY-9 [PAY-9](https://x.example)\n\`\`\`\nPAY-9\n\`\`\``);
  await say('words', '(PAY-1), **PAY-2**/PAY-3. これはPAY-4です #5 a.b6');
  const page = await scene.open(scene.ann, '#words');
  await see(page, 'a.ticket', 'a.b6');
  assert.deepEqual(await ticketsOf(page), [
    ...[1, 2, 3, 4].map((id) => `PAY-${id} https://t.example/PAY-${id}`),
    '#5 https://g.example/5',
    'a.b6 https://d.example/6',
  ]);
  await see(page, '.text', plain);
  await see(page, '.text', '(PAY-1), PAY-2/PAY-3. これはPAY-4です #5 a.b6');

  const { sequence } = await say('words', 'PAY-7');
  await scene.bob.call(
    'SendMessage',
    { channelId: 'words', text: 'PAY-8', kind: 'EDIT', targetSequence: sequence },
    RETRY,
  );
  await see(page, 'a.ticket', 'PAY-8');
  await act(page.locator(`#messages [data-sequence="${sequence}"]`), 'Earlier versions');
  await see(page, '#versions-list a.ticket', 'PAY-7');
});

test('with calls off, the button and /call each post a new room at the present provider; a double click posts one, and the draft stays', async () => {
  await scene.call('SetLinks', { callUrl: 'https://former.example/{id}' });
  await scene.channel('calls');
  const page = await scene.open(scene.ann, '#calls');
  await see(page, '#meeting-button:visible');
  assert.equal(await page.isVisible('#call-button'), false);
  await scene.call('SetLinks', { callUrl: 'https://meet.example/{id}' });
  await page.fill('#composer-text', '/call Standup');
  await page.dblclick('#meeting-button');
  assert.equal(await page.inputValue('#composer-text'), '/call Standup');
  await page.click('#send-button');
  const texts = await until('both calls', async () => {
    const { messages } = await scene.bob.call('ReadHistory', { channelId: 'calls', encoding: 'text' }, RETRY);
    return messages.at(-1)?.text.startsWith('Standup') && messages.map(({ text }) => text);
  });
  const rooms = texts.map(
    (text) => /^(?:Standup\n)?📞 Join the call\nhttps:\/\/meet\.example\/([\da-f]{32})$/.exec(text)[1],
  );
  assert.deepEqual([rooms.length, new Set(rooms).size], [2, 2]);
  await see(page, `a[href="https://meet.example/${rooms[1]}"]`);
});
