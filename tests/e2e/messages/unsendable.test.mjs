// A message that can never be sent holds back no other, and half an emoji is sent as U+FFFD. On a real node.
// Long: it opens a browser for each test.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { launch, say, texts, visit, WITHOUT_WORKER } from '../lib/browser.mjs';
import { closeDetails, openDetails } from '../lib/details.mjs';
import { waitForText } from '../lib/people.mjs';
import { Shipped } from '../lib/shipped.mjs';

const HALF = 'Good job 🎉'.slice(0, 10);

let browser;
let cluster;

before(async () => {
  [browser, cluster] = await Promise.all([launch(), Shipped.start({ size: 1 })]);
});
after(async () => {
  await browser?.close();
  await cluster?.destroy();
});

async function open(channelId, name = 'ann') {
  const [node] = cluster.nodes;
  await cluster.client(node).createChannel({ channelId });
  const page = await visit(browser, `${cluster.urlOf(node)}#${channelId}`, { name, ...WITHOUT_WORKER });
  await page.getByText('No message yet').waitFor();
  return page;
}

// The protocol that drives the browser would replace the half on its way.
const put = (page, selector, text) =>
  page.locator(selector).evaluate((field, json) => {
    field.value = JSON.parse(json);
    field.dispatchEvent(new Event('input', { bubbles: true }));
  }, JSON.stringify(text));

test('half an emoji in a message, a name, a topic or a search is replaced', async () => {
  const page = await open('halves', HALF);
  await put(page, '#composer-text', HALF);
  await page.keyboard.press('Enter');
  await say(page, 'next');
  await waitForText(page, 'next');
  assert.deepEqual(await texts(page), ['Good job \ufffd', 'next']);
  assert.equal(await page.locator('#messages .author').first().textContent(), 'Good job \ufffd');

  await openDetails(page);
  await page.click('#topic-button');
  await put(page, '#topic-form :is(input, textarea)', HALF);
  await page.locator('#topic-form [type=submit]').click();
  await page.locator('#channel-subtitle', { hasText: 'Good job \ufffd' }).waitFor();
  await closeDetails(page);

  await page.keyboard.press('Control+Shift+F');
  await put(page, '#switcher-text', HALF);
  await page.keyboard.press('Enter');
  await page.locator('.hit', { hasText: 'Good job' }).waitFor();
});

test('unsendable messages from before a reload hold back no other', async () => {
  const page = await open('kept');
  const entries = [
    { text: HALF },
    { text: 'x'.repeat(70000) },
    { text: 'a reply to nothing', targetSequence: 99 },
    { text: 'a lost file', files: [{ fileId: 'f'.repeat(32), name: 'a.txt', contentType: 'text/plain', size: '1' }] },
    { text: 'an invalid file', files: [{ fileId: '?', name: 'a.txt', contentType: 'text/plain', size: '1' }] },
    { text: 'refused earlier', state: 'failed', reason: 'PAYLOAD_TOO_LARGE', note: 'Not sent: it is too long' },
    { text: 'a\0zero' },
    { text: 'the last one' },
  ];
  await page.evaluate(async (json) => {
    const store = new (await import('./compose/outbox_store.js')).OutboxStore({
      onPut() {},
      onRemove() {},
      onCleared() {},
    });
    const usual = {
      channelId: 'kept',
      authorId: 'ann',
      clusterId: '',
      state: 'sending',
      note: '',
      createdMs: 1,
      targetSequence: 0,
    };
    window.BroadcastChannel.prototype.postMessage = () => {}; // the page finds them only when it loads
    for (const [order, entry] of JSON.parse(json).entries())
      await store.put({ ...usual, clientMessageId: `kept-${order}`, order, ...entry });
  }, JSON.stringify(entries));
  await page.reload();
  await waitForText(page, 'the last one');
  assert.equal((await texts(page))[0], 'Good job \ufffd');
  await until(
    'five messages to wait for their author',
    async () => (await page.locator('#outbox .is-failed').count()) === 5,
  );
  assert.equal(await page.locator('#outbox').getByRole('button', { name: 'Edit' }).count(), 5);
});
