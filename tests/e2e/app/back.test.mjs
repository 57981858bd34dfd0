// Back on a phone whose browser has no CloseWatcher, as on iOS: there it only moves through the history.
// Long: it takes over 5 s of CPU time.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { PHONE } from '../lib/demo.mjs';
import { openDetails } from '../lib/details.mjs';
import { office, see } from '../lib/office.mjs';

const scene = office();

// Resolves to a page that has gone from the list to a new channel with a pinned message.
async function openChannel(channelId, client = scene.ann) {
  await scene.channel(channelId);
  const { sequence } = await scene.root.send({ channelId, text: 'the plan, @ann' });
  await scene.call('SetPinned', { channelId, sequence, isPinned: true });
  const page = await scene.open(client, '', { viewport: PHONE, hasTouch: true, isMobile: true });
  await page.addInitScript(() => delete window.CloseWatcher);
  await page.reload();
  await page.tap(`#sidebar a[href="#${channelId}"]`);
  await see(page, '#messages .text', 'the plan');
  return page;
}

// Runs in the page.
const describe = () =>
  [
    location.hash || 'list',
    ...[...document.querySelectorAll('.side-panel, dialog:modal')]
      .filter((each) => each.checkVisibility({ visibilityProperty: true }))
      .map(({ id }) => id),
  ].join(' ');

async function expect(page, state) {
  await until(state, async () => assert.equal(await page.evaluate(describe), state) ?? true);
}

async function backTo(page, state) {
  await page.evaluate(() => history.back());
  await expect(page, state);
}

const act = (page, action) => page.dispatchEvent(`#messages [data-action=${action}]`, 'click');

test('each Back closes one thing, and then leaves the conversation', async () => {
  const page = await openChannel('one', scene.root);
  await openDetails(page);
  await page.getByText('Choose who can post').tap();
  await expect(page, '#one details-dialog policy-dialog');
  await backTo(page, '#one details-dialog');
  await backTo(page, '#one');
  await page.dispatchEvent('#messages .text', 'pointerdown', { pointerType: 'touch', isPrimary: true });
  await expect(page, '#one action-sheet');
  await backTo(page, '#one');
  await backTo(page, 'list');
});

test('what was closed by its button costs no Back and no Forward', async () => {
  const page = await openChannel('two');
  for (let i = 0; i < 2; i += 1) {
    await openDetails(page);
    await page.tap('#details-close');
  }
  await act(page, 'thread');
  await expect(page, '#two/1/thread thread-panel');
  await backTo(page, '#two');
  await backTo(page, 'list');
  for (const state of ['#two', '#two/1/thread thread-panel']) {
    await page.evaluate(() => history.forward());
    await expect(page, state);
  }
});

test('Back returns to the inbox from its message, closes it, and stays in the chat', async () => {
  const page = await openChannel('three');
  await openDetails(page);
  await page.tap('#details-close');
  await page.tap('#back-button');
  await page.tap('#inbox-button');
  await page.tap('#list-panel .hit[href^="#three"]');
  await expect(page, '#three/1');
  await backTo(page, 'list list-panel');
  await backTo(page, 'list');
});

test('a dialog that refuses Escape stays, and so does its conversation', async () => {
  const page = await openChannel('four');
  await act(page, 'more');
  await page.tap('#action-sheet .is-forward');
  await expect(page, '#four forward-dialog');
  await page.evaluate(() => {
    const refuse = (event) => {
      event.preventDefault();
      window.wasAsked = true;
    };
    document.getElementById('forward-dialog').addEventListener('cancel', refuse, { once: true });
    history.back();
  });
  await page.waitForFunction(() => window.wasAsked);
  await expect(page, '#four forward-dialog');
  await backTo(page, '#four');
  await backTo(page, 'list');
});
