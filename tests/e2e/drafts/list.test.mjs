// Long: six pages, and reloads.
// The list of drafts, and writing in a channel beside its open thread.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { say } from '../lib/browser.mjs';
import { LAPTOP } from '../lib/demo.mjs';
import { RETRY, office, press, see } from '../lib/office.mjs';
import { checkScreen } from '../lib/screens.mjs';

const scene = office();
const boxIs = (page, text) =>
  page.waitForFunction((wanted) => document.getElementById('composer-text').value === wanted, text);

async function go(page, channelId) {
  await page.click(`#channels a[href="#${channelId}"] .channel-name`);
  await see(page, `#composer-text[placeholder="Message #${channelId}"]`);
}

test('a click in the box of the channel keeps the thread open, and each text goes to its own place', async () => {
  await scene.bob.send({ channelId: 'general', text: 'a question' });
  const page = await scene.open(scene.ann, '#general/1/thread', { viewport: LAPTOP });
  for (const width of [1366, 1024]) {
    await page.setViewportSize({ ...LAPTOP, width });
    await page.fill('#thread-panel #composer-text', `reply ${width}`);
    await page.click('#conversation .compose-stand-in');
    await page.keyboard.type(`aside ${width}\n`);
    await see(page, '#messages', `aside ${width}`);
    await page.keyboard.press('ArrowUp');
    await boxIs(page, `aside ${width}`);
    await page.keyboard.press('Escape');
    await page.click(width === 1366 ? '#thread-stand-in' : '#thread .text');
    await page.keyboard.type('!\n');
    await see(page, '#thread .message[data-sequence]', `reply ${width}!`);
  }
  const { messages } = await scene.bob.call('ReadHistory', { channelId: 'general' });
  assert.deepEqual(
    messages.map(({ isThreadOnly }) => Boolean(isThreadOnly)),
    [false, false, true, false, true],
  );
});

test('the list leads to each draft, discards in all tabs, undoes that, and keeps those whose place is gone', async () => {
  for (const channelId of ['plans', 'doomed', 'edits']) await scene.channel(channelId);
  await scene.bob.send({ channelId: 'plans', text: 'which day?' });
  const page = await scene.open(scene.ann, '#plans/1/thread', { viewport: LAPTOP });
  const other = await page.context().newPage();
  await other.goto(`${scene.team.url}#plans`);
  await see(other, '#messages', 'which day?');
  await page.fill('#thread-panel #composer-text', 'Tuesday <b>');
  await see(other, '#draft-hint');
  await say(other, 'from the other tab');
  assert.match(await other.evaluate(() => localStorage.getItem('raftogram.@ann/work.plans')), /Tuesday/);
  await go(page, 'doomed');
  await page.fill('#composer-text', 'last words');
  await page.click('a[href="#plans"] .draft');
  await boxIs(page, 'Tuesday <b>');
  await go(page, 'edits');
  await say(page, 'tpyo');
  await see(page, '#messages', 'tpyo');
  await page.press('#composer-text', 'ArrowUp');
  await page.fill('#composer-text', 'typo');
  await go(page, 'general');
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), page.press('#composer-text', 'Control+u')]);
  await chooser.setFiles({ name: 'notes.txt', mimeType: 'text/plain', buffer: Buffer.from('notes') });
  await page.evaluate(() => {
    window.location.hash = encodeURIComponent('\x1fto\x1fann\x1fnobody');
  }); // it cannot be started
  await see(page, '#composer-text[placeholder*="nobody"]');
  await page.fill('#composer-text', 'unstarted');
  await see(page, '#drafts-count', '5');

  await page.click('#drafts-button');
  const row = (hasText, tab = page) => tab.locator('#drafts-list > li', { hasText });
  await row('which day?').waitFor();
  for (const text of ['typo', 'Tuesday <b>', 'unstarted', 'last words']) {
    await row(text).getByRole('link').click();
    await boxIs(page, text);
  }
  await other.click('#drafts-button');
  const discarded = ['last words', 'notes.txt', 'Tuesday', 'typo'];
  for (const text of discarded) await row(text, other).getByRole('button', { name: 'Discard' }).click();
  await boxIs(page, '');
  await see(page, '#drafts-count', '1');
  for (const text of discarded.reverse()) {
    await press(other, 'Undo', '#drafts-panel');
    await row(text).waitFor();
  }
  await other.close();

  await scene.bob.send({ channelId: 'plans', kind: 'DELETE', targetSequence: 1 });
  await scene.call('DeleteChannel', { channelId: 'doomed' });
  await page.reload();
  await press(page, 'Dismiss', '#send-alerts p:has-text("no longer available")');
  await page.click('#drafts-button');
  await row(/began this thread is no longer available.*Tuesday/).waitFor();
  await row(/conversation is no longer available.*last words/)
    .getByRole('button', { name: 'Copy text' })
    .click();
  await row('Copied').waitFor();
  assert.deepEqual([await row('').count(), await page.textContent('#drafts-count')], [5, '5']);
  await checkScreen(page, 'drafts', '#drafts-panel');
});

test('what two tabs wrote in one conversation outlives both, and is listed with names', async () => {
  await scene.channel('both');
  await scene.bob.call('SetProfile', { displayName: 'Søren Ray' }, RETRY);
  await scene.root.send({ channelId: 'both', text: 'topic' });
  const one = await scene.open(scene.ann, '#both/1/thread', { viewport: LAPTOP });
  const [two, three] = [await one.context().newPage(), await one.context().newPage()];
  await two.goto(one.url());
  for (const page of [one, two]) await see(page, '#thread-panel #composer-text');
  const isStored = (text) =>
    Promise.all(
      [one, two].map((page) =>
        page.waitForFunction((wanted) => Object.values(localStorage).join().includes(wanted), text),
      ),
    );
  for (const [page, text] of [
    [one, 'ask @bob'],
    [two, 'not `@bob`'],
  ]) {
    await page.fill('#composer-text', `reply: ${text}`);
    await page.click('#conversation .compose-stand-in');
    await page.fill('#composer-text', `${text}!`);
    await isStored(`${text}!`);
  }
  await Promise.all([one.close(), two.close()]);
  await three.goto(`${scene.team.url}#general`);
  await three.click('#drafts-button');
  await see(three, '#drafts-list', 'Søren');
  assert.deepEqual(await three.locator('#drafts-list .hit-text').allTextContents(), [
    'not @bob!\nask @Søren Ray!',
    'reply: not @bob\nreply: ask @Søren Ray',
  ]);
  assert.deepEqual(await three.locator('#drafts-list code').allTextContents(), ['@bob', '@bob']);
});
