// The open channel on a real node, with unusual texts and histories.
import assert from 'node:assert/strict';
import { after, afterEach, before, test } from 'node:test';
import { WebSocket } from 'ws';
import { Cluster } from '../integration/lib/cluster.mjs';
import { connect } from '../../web/raftogram.js';
import { assertNoComplaints, launch, visit } from './lib/browser.mjs';
import { waitForText } from './lib/people.mjs';

let browser;
let cluster;
let client;
let page;

before(async () => {
  browser = await launch();
  cluster = await Cluster.start({ size: 1 });
  client = connect(`http://${cluster.nodes[0].http}`, { WebSocket });
});
after(async () => {
  client?.close();
  await browser?.close();
  await cluster?.destroy();
});
afterEach(async () => {
  if (!page) return;
  await page.context().close();
  assertNoComplaints(page);
});

const times = (length, make) => Array.from({ length }, (_, i) => make(i));

// Stores messages, and creates their channel if it is missing.
async function store(channelId, messages) {
  await client.call('CreateChannel', { channelId }, { retry: true });
  await client.call('SendMessages', { messages: messages.map((message) => ({ channelId, authorId: 'ann', ...message })) }, { retry: true });
}

async function open(place) {
  page = await visit(browser, `http://${cluster.nodes[0].http}/#${place}`, { name: 'ann' });
  await page.locator('#timeline[aria-busy="false"]').waitFor();
}

test('texts of almost only signs do not stop the page', async () => {
  await store('signs', [{ text: '👩‍👩‍👧 ❤️🇫🇷👍🏽' }]);
  await open('signs');
  // With backtracking these take minutes.
  await store('signs', [...times(280, () => ({ text: `${'©'.repeat(58)}x` })), { text: 'the end' }]);
  await waitForText(page, 'the end');
  assert.equal(await page.locator('#messages .is-large').count(), 1);
});

test('a character with thousands of marks is never laid out', async () => {
  await store('marks', [{ text: 'first' }]);
  await open('marks');
  await page.evaluate(() => {
    window.longest = 0;
    new MutationObserver(() => {
      for (const run of document.body.textContent.match(/\p{M}+/gu) ?? []) window.longest = Math.max(window.longest, run.length);
    }).observe(document.body, { subtree: true, childList: true });
  });
  await store('marks', [{ text: `a${'\u0301\u0316'.repeat(16000)}` }, { text: 'a reply', targetSequence: 2 }]);
  await waitForText(page, 'a reply');
  await page.locator('[data-sequence="2"]').press('r');
  await page.getByRole('button', { name: /^Show all of it/ }).click();
  assert.equal(await page.evaluate(() => window.longest), 30);
});

test('a channel whose messages are all purged is not read again and again', async () => {
  await store('purged', times(5, () => ({ text: 'old' })));
  await client.call('PurgeChannel', { channelId: 'purged', upToSequence: '5' });
  await open('purged');
  const reads = await page.evaluate(async () => {
    let count = 0;
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function counted(frame) {
      if (frame.includes('ReadHistory')) count += 1;
      send.call(this, frame);
    };
    for (let frames = 0; frames < 30; frames += 1) await new Promise(requestAnimationFrame);
    return count;
  });
  assert.ok(reads <= 1, `${reads} reads`);
  await page.getByText('No message yet.').waitFor();
  await store('purged', [{ text: 'new' }]);
  await waitForText(page, 'new');
});

test('an edit is found behind a thousand reactions to another message', async () => {
  await store('related', times(300, (i) => ({ text: `m${i}` })));
  await store('related', times(1000, (i) => ({ kind: 'REACTION', targetSequence: 1, text: '👍', authorId: `fan${i}` })));
  await store('related', [{ kind: 'EDIT', targetSequence: 2, text: 'new' }]);
  await open('related/2');
  assert.equal(await page.locator('[data-sequence="2"] .text').textContent(), 'new edited');
});

for (const [what, targetOf] of [['one', () => 400], ['many', (i) => 1 + i]]) {
  test(`17 MiB of edits of ${what} of the messages do not stay in memory`, async () => {
    await store(what, times(400, (i) => ({ text: `m${i}` })));
    await open(what);
    const devtools = await page.context().newCDPSession(page);
    const heapMiB = async () => {
      await devtools.send('HeapProfiler.collectGarbage');
      return (await devtools.send('Runtime.getHeapUsage')).usedSize / 2 ** 20;
    };
    const begin = await heapMiB();
    await store(what, [{ kind: 'EDIT', targetSequence: 320, text: 'early' }]);
    for (let i = 0; i < 300; i += 10) {
      await store(what, times(10, (k) => ({ kind: 'EDIT', targetSequence: targetOf(i + k), text: `${i + k} ${'word '.repeat(12000)}` })));
    }
    await store(what, [{ kind: 'EDIT', targetSequence: 400, text: 'the end' }]);
    await waitForText(page, 'the end');
    const grown = await heapMiB() - begin;
    assert.ok(grown < 8, `${grown} MiB`);
    await page.waitForFunction(() => {
      if (document.querySelector('[data-sequence="320"]')) return true;
      document.querySelector('#timeline').scrollTop = 0;
      return false;
    });
    assert.equal(await page.locator('[data-sequence="320"] .text').textContent(), 'early edited');
  });
}

test('a deleted text can be written again, in its channel only', async () => {
  await store('erased', [{ text: 'regretted' }]);
  await store('other', [{ text: 'gone' }, { kind: 'DELETE', targetSequence: 1 }, { text: 'elsewhere' }]);
  await open('erased');
  await page.locator('[data-sequence="1"]').press('Delete');
  await page.getByText('Write it again').click();
  assert.equal(await page.inputValue('#composer-text'), 'regretted');
  await page.getByRole('link', { name: 'other' }).click();
  await waitForText(page, 'elsewhere');
  assert.equal(await page.getByText('Write it again').count(), 0);
});
