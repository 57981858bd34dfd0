// Search in the web UI. The tests share one page of `./do run --team`.
// Long: it takes over 15 s of CPU time.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { findings } from '../lib/axe.mjs';
import { assertNoComplaints, launch, lock, visit, WITHOUT_WORKER } from '../lib/browser.mjs';
import { Shipped } from '../lib/shipped.mjs';
import { find, searchMessages } from '../lib/sidebar.mjs';
import { SETUP_CODE, Team, join } from '../lib/team.mjs';

const RETRY = { retry: true };

let browser;
let team;
let ann;
let bob;
let page; // Bob's
let secretId;

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  ann = await team.register(SETUP_CODE, 'ann', 'Ann Archer');
  bob = await team.register((await ann.call('CreateInvite', { roles: ['member'] }, RETRY)).code, 'bob');
  for (const channelId of ['general', 'ops']) await ann.call('CreateChannel', { channelId }, RETRY);
  secretId = (await ann.call('CreatePrivateChannel', { name: 'Big launch', memberIds: ['bob'] }, RETRY)).channel
    .channelId;
  await ann.send({
    channelId: 'ops',
    text: `${'Before. '.repeat(100)}The <i>Café</i> opens. ${'After. '.repeat(100)}`,
  });
  await ann.call('SendMessages', {
    messages: Array.from({ length: 150 }, (_, i) => ({ channelId: 'ops', text: i < 25 ? `deploy ${i}` : 'chatter' })),
  });
  const { fileId } = await bob.upload({ channelId: 'general', name: 'cafe-menu.pdf', data: 'x' });
  await bob.send({ channelId: 'general', fileIds: [fileId] });
  await ann.send({ channelId: secretId, text: 'a secret cafe' });
  page = await team.open(browser, bob, '#general', WITHOUT_WORKER);
  await page.locator('#messages .file-card').waitFor();
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

const status = (hasText, on = page) => on.locator('#search-status', { hasText }).waitFor();
const hits = () => page.locator('#search-hits .hit');

// Resolves to the channels of the hits.
async function search(typed, expected = /\d messages?\.|No messages/) {
  await page.keyboard.press('Control+Shift+F');
  await page.locator('#switcher-text:focus').fill(typed);
  await page.keyboard.press('Enter');
  await page.locator('#search-title', { hasText: `“${typed}”` }).waitFor();
  await status(expected);
  return page.locator('.hit-channel bdi').allTextContents();
}

test('by keyboard, a search marks its words in texts and names, and opens a hit in its context', async () => {
  assert.deepEqual(await search('CAFE'), ['Big launch', 'general', 'ops']);
  assert.deepEqual(await hits().locator('mark').allTextContents(), ['cafe', 'cafe', 'Café']);
  assert.match(await hits().last().locator('.hit-text').textContent(), /^….{20,70}<i>Café<\/i>.{100,220}…$/);
  assert.deepEqual(await findings(page), []);
  for (const key of ['ArrowDown', 'ArrowDown', 'ArrowDown', 'Enter']) await page.keyboard.press(key);
  await page.locator('#messages [data-sequence="1"]:focus', { hasText: 'Café' }).waitFor();
  await page.locator('#messages [data-sequence="2"]', { hasText: 'deploy 0' }).waitFor();
  await hits().last().press('Enter'); // the same address
  await page.locator('#messages [data-sequence="1"]:focus').waitFor();
});

test('there is one box: the results have no field, and typing on returns to it', async () => {
  await search('general'); // also the name of a channel
  assert.equal(await page.locator('#search-panel :is(input, select):visible').count(), 0);
  await page.keyboard.type('cafe\n');
  await status('3 messages.');
  await page.getByRole('button', { name: 'Change the search' }).click();
  assert.equal(await page.inputValue('#switcher-text'), 'cafe');
  await page.keyboard.press('Escape');
  await page.locator('#search-change:focus').waitFor();
});

test('filters choose a channel, a person and days, and a wrong one is explained', async () => {
  assert.deepEqual(await search('cafe in:#general'), ['general']);
  assert.deepEqual(await search('cafe in:"big launch"'), ['Big launch']);
  assert.deepEqual(await search('cafe from:"Ann Archer"'), ['Big launch', 'ops']);
  assert.deepEqual(await search('cafe from:me after:2020-01-01'), ['general']);
  assert.deepEqual(await search('cafe before:2020-01-01'), []);
  await search('cafe in:nowhere', 'no channel named “nowhere”');
  await search('in:general', 'Add a word');
  assert.deepEqual(await search('from:me'), ['general']);
  await search('cafe');
  await page.getByRole('button', { name: 'Filters' }).click();
  await page.getByLabel('Where').selectOption('ops');
  await status('1 message.');
  assert.deepEqual(await search('cafe*'), ['ops']);
  assert.equal(await page.textContent('#search-fold'), 'Filters (1)');
  assert.deepEqual(await findings(page, '#search-panel'), []);
  await page.getByLabel('Until').fill('2020-01-01');
  await status('No messages found.');
  await page.getByLabel('Until').fill('');
  await page.getByLabel('Where').selectOption('');
});

test('-word and has:file narrow a search', async () => {
  assert.deepEqual(await search('cafe -secret'), ['general', 'ops']);
  assert.deepEqual(await search('cafe has:file'), ['general']);
  assert.deepEqual(await search('cafe -menu -"a secret"'), ['ops']);
  assert.deepEqual(await search('cafe -opening'), ['Big launch', 'general']);
  assert.deepEqual(await search('has:file'), ['general']);
  await search('-cafe', 'Add a word');
});

test('has:link and type: narrow a search', async () => {
  const { sequence } = await ann.send({ channelId: 'ops', text: 'see https://wiki.example/a' });
  assert.deepEqual(await search('has:link'), ['ops']);
  assert.deepEqual(await search('cafe has:link'), []);
  assert.deepEqual(await search('type:pdf'), ['general']);
  assert.deepEqual(await search('cafe type:image'), []);
  await ann.send({ channelId: 'ops', kind: 'DELETE', targetSequence: sequence });
});

test('more hits come on request, and a partial result says so', async () => {
  assert.equal((await search('depl*', /^\d+ messages\.$/)).length, 20);
  await page.evaluate(async () => {
    const { client } = await window.importApp();
    client.call = async (method, ...rest) => ({
      ...(await client.constructor.prototype.call.call(client, method, ...rest)),
      isPartial: true,
    });
    window.restore = () => delete client.call;
  });
  await page.getByRole('button', { name: 'Show more', exact: true }).press('Enter');
  await status('25 messages. Some may be missing');
  await page.evaluate(() => window.restore());
  assert.equal(await page.locator('.hit:focus .hit-text').textContent(), 'deploy 4');
});

test('hits follow edits and deletions, and go with a membership', async () => {
  await join([bob], 'general', 'ops'); // hits in other channels are checked only now and then
  await page.locator('#channel-list a[href="#ops"]').waitFor();
  await search('cafe');
  await ann.send({ channelId: 'ops', kind: 'EDIT', targetSequence: 1, text: 'The cafe is closed' });
  await bob.send({ channelId: 'general', kind: 'DELETE', targetSequence: 1 });
  await hits().filter({ hasText: 'The cafe is closed' }).waitFor();
  await status('2 messages.');
  await ann.call('RemoveChannelMember', { channelId: secretId, userId: 'bob' }, RETRY);
  await status('1 message.');
  assert.doesNotMatch(await page.locator('#search-panel').innerHTML(), /secret|Big launch|menu/);
});

test('on a phone the targets are large, and a hit takes the place of the panel', async () => {
  await page.setViewportSize({ width: 360, height: 700 });
  await search('deploy');
  const small = await page
    .locator('#search-panel :is(a, button, input, select):visible')
    .evaluateAll((all) =>
      all
        .filter((one) => Math.min(one.offsetWidth, one.offsetHeight) < 44 || one.getBoundingClientRect().right > 360)
        .map((one) => one.outerHTML),
    );
  assert.deepEqual(small, []);
  await hits().first().click();
  await page.locator('#messages .message:focus', { hasText: 'deploy 24' }).waitFor();
  assert.equal(await page.locator('#search-panel').isVisible(), false);
  await find(page, '');
  await page.getByRole('option', { name: 'Back to the results for “deploy”' }).click();
  await page.locator('.hit:focus', { hasText: 'deploy 24' }).waitFor();
  await page.keyboard.press('Escape');
  await page.locator('#search-button:focus').waitFor();
});

test('keys that are typed while the box loads reach the search, not the message box', async (t) => {
  await ann.send({ channelId: 'ops', text: 'a new menu' });
  const slow = await team.open(browser, bob, '#ops', WITHOUT_WORKER);
  t.after(() => slow.context().close());
  let release;
  const held = new Promise((done) => {
    release = done;
  });
  await slow.route('**/parts.css', (route) => held.then(() => route.continue()));
  await slow.reload();
  const box = slow.getByLabel('Message', { exact: true });
  await box.press('Control+Shift+F');
  await slow.keyboard.type('men');
  assert.equal(await box.inputValue(), '');
  release();
  await slow.locator('#switcher-text:focus').waitFor();
  await slow.keyboard.type('u\n');
  await status('1 message', slow);
  await slow.keyboard.press('Escape');
  await box.and(slow.locator(':focus')).waitFor();
});

test('when the login ends, neither the query nor a hit stays', async () => {
  await searchMessages(page, 'deploy');
  await hits().first().waitFor();
  await lock(page);
  assert.doesNotMatch(await page.locator('#search-panel').innerHTML(), /deploy(?!\*)|<mark|ops/);
  assertNoComplaints(page);
});

test('a server without search and files says so', async (t) => {
  const cluster = await Shipped.start({ size: 1, extra: 'search: {enabled: false}\nfiles: {quota: 0}' });
  t.after(() => cluster.destroy());
  await cluster.client(cluster.nodes[0]).createChannel({ channelId: 'general' });
  const plain = await visit(browser, `${cluster.urlOf(cluster.nodes[0])}#general`, { name: 'Ann', ...WITHOUT_WORKER });
  await plain.locator('#attach-button:enabled').click();
  await plain.locator('#upload-note', { hasText: 'Files are switched off' }).waitFor();
  await searchMessages(plain, 'anything');
  await status('Search is switched off', plain);
  await plain.context().close();
});
