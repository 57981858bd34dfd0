// After a click, keys and pasted text go to the message box. Shortcuts are for those who navigate by keyboard.
// Long: it opens a browser for each test.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { people, waitForText } from '../lib/people.mjs';
import { fromAccountMenu } from '../lib/sidebar.mjs';
import { act } from '../lib/message_actions.mjs';

const scene = people();

async function open(options = {}) {
  scene.cluster.create('general');
  scene.cluster.store({ channelId: 'general', authorId: 'ann', text: 'The invoice is 4200' });
  scene.cluster.store({ channelId: 'general', authorId: 'ann', text: 'Due on Friday', targetSequence: 1 });
  scene.cluster.store({ channelId: 'general', authorId: 'bo', text: '👍', kind: 'REACTION', targetSequence: 1 });
  const page = await scene.person(0, { name: 'ann', hash: '#general', ...options });
  await waitForText(page, 'Due on Friday');
  return page;
}

const row = (page, sequence) => page.locator(`#messages [data-sequence="${sequence}"]`);
const seeFocusOn = (page, sequence) => page.locator(`#messages [data-sequence="${sequence}"]:focus`).waitFor();

async function assertTyped(page, text, after) {
  await page.keyboard.type(text);
  assert.equal(await page.inputValue('#composer-text'), text, after);
  assert.equal(await page.locator('#about:visible, dialog[open]').count(), 0, after);
  await page.fill('#composer-text', '');
}

test('typing after a click on an own message sends a new message', async () => {
  const page = await open();
  await row(page, 1).locator('.text').click();
  await page.keyboard.type('see you\n');
  await waitForText(page, 'see you');
  assert.deepEqual(scene.stored('general'), ['The invoice is 4200', 'Due on Friday', '👍', 'see you']);
});

test('no first key is a shortcut after a click', async () => {
  const page = await open();
  for (const key of 'ertujc+ ') {
    await row(page, 1).locator('.text').click();
    await assertTyped(page, `${key}x`, key);
  }
  await row(page, 1).locator('.text').click();
  await page.keyboard.press('Delete');
  await assertTyped(page, 'e', 'Delete');
});

test('typing goes to the message box wherever a click has left the focus', async () => {
  const page = await open();
  const clicks = {
    'the empty timeline': () => page.click('#timeline', { position: { x: 300, y: 5 } }),
    'the header': () => page.click('#channel-title'),
    'the open channel': () => page.click('.channel[aria-current]'),
    'a button': () => fromAccountMenu(page, '#theme-button'),
    'a reaction': () => page.click('.reaction'),
    'a selection': () => row(page, 2).locator('.text').dblclick(),
    'a quote': async () => {
      await row(page, 2).locator('.quote').click();
      await seeFocusOn(page, 1);
    },
    'a cancelled deletion': async () => {
      await row(page, 2).press('Delete');
      await page.locator('#confirm-dialog').getByRole('button', { name: 'Cancel' }).click();
      await seeFocusOn(page, 2);
    },
    'an emoji that was chosen by keys': async () => {
      await act(row(page, 2), 'React');
      await page.getByLabel('Search emoji').press('ArrowDown');
      await page.keyboard.press('Enter');
      await row(page, 2).locator('.reaction').waitFor();
    },
    'a closed thread': async () => {
      await row(page, 1).locator('.thread-link').click();
      await page.click('#thread-close');
      await seeFocusOn(page, 1);
    },
  };
  for (const [what, click] of Object.entries(clicks)) {
    for (const text of what === 'a button' ? [' e', 'je'] : [what.includes('timeline') ? 'je' : 'ej']) {
      await click();
      await assertTyped(page, text, what);
    }
  }
});

test('typing goes to the message box after a link has opened a message, and after a tap', async () => {
  const page = await open({ hash: '#general/1', hasTouch: true });
  await seeFocusOn(page, 1);
  await assertTyped(page, 'each', 'a link');
  await row(page, 2).locator('.text').tap();
  await assertTyped(page, 'each', 'a tap');
});

test('a selection can be copied, and pasting after a click goes to the message box', async () => {
  const page = await open();
  await page.fill('#composer-text', 'By ');
  await row(page, 2)
    .locator('.text')
    .dblclick({ position: { x: 10, y: 10 } });
  await page.keyboard.press('Control+C');
  await page.keyboard.press('Control+V');
  assert.equal(await page.inputValue('#composer-text'), 'By Due');
  await page.click('#channel-title');
  await page.evaluate(() => {
    const clipboardData = new DataTransfer();
    clipboardData.items.add(new File(['x'], 'x.txt'));
    document.body.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }));
  });
  await page.locator('#upload-tray').waitFor();
});

test('the shortcuts work on a message that was reached by keyboard, also after a click', async () => {
  const page = await open();
  await row(page, 2).locator('.text').click();
  for (const key of ['ArrowUp', 'e']) await page.keyboard.press(key);
  assert.equal(await page.inputValue('#composer-text'), 'The invoice is 4200');
  await page.keyboard.press('Escape');
  await page.click('#composer-text');
  for (const key of ['Shift+Tab', 'ArrowUp', 'r']) await page.keyboard.press(key);
  await page.locator('#about', { hasText: 'Replying to' }).waitFor();
});
