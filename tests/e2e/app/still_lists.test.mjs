// Long: each case waits until a held change passes.
// What the user has not caused shifts no row under the mouse, for a while.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { office, see } from '../lib/office.mjs';

const scene = office();

// Runs `cause` while the mouse rests on a row, and waits until the row has moved, which must not be at once.
async function assertHeld(row, cause) {
  await row.hover();
  const { y } = await row.boundingBox();
  const start = Date.now();
  await cause();
  await row
    .page()
    .waitForFunction(([element, top]) => element.getBoundingClientRect().y !== top, [await row.elementHandle(), y]);
  assert.ok(Date.now() - start >= 4000);
}

test('a channel to which the user is added waits', async () => {
  await scene.channel('zoo');
  const page = await scene.open(scene.ann, '#general');
  await assertHeld(page.locator('#channels [data-channel-id=zoo]'), () => scene.channel('added'));
});

test('a card that leaves the inbox waits', async () => {
  await scene.bob.send({ channelId: 'zoo', text: '@ann older' });
  const { sequence } = await scene.bob.send({ channelId: 'zoo', text: '@ann newer' });
  const page = await scene.open(scene.ann, '#general');
  await page.click('#inbox-button');
  await see(page, '#list-items', 'newer');
  await assertHeld(page.locator('#list-items > li', { hasText: 'older' }), () =>
    scene.bob.send({ channelId: 'zoo', kind: 'DELETE', targetSequence: sequence }),
  );
});

test('a group of unread messages waits before it shrinks', async () => {
  const { sequence } = await scene.bob.send({ channelId: 'zoo', text: '@ann long\nand\nabove' });
  await scene.bob.send({ channelId: 'added', text: 'below' });
  const page = await scene.open(scene.ann, '#general');
  await page.click('#unread-button');
  await see(page, '#unread-groups', 'above');
  await see(page, '#unread-groups', 'below');
  await assertHeld(page.locator('#unread-groups > *', { hasText: 'below' }), () =>
    scene.bob.send({ channelId: 'zoo', kind: 'DELETE', targetSequence: sequence }),
  );
});

test('the draft of another tab waits', async () => {
  const page = await scene.open(scene.ann, '#zoo');
  await page.fill('#composer-text', 'last');
  await page.click('#channels [data-channel-id=general]');
  await page.click('#drafts-button');
  const other = await page.context().newPage();
  await other.goto(page.url().replace('#general', '#added'));
  await assertHeld(page.locator('#drafts-list > li', { hasText: 'last' }), () => other.fill('#composer-text', 'first'));
});
