// Marks, dates, notes and alerts have rows of their own.
// Long: it waits for a lost connection, at two sizes.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { RETRY, office, see } from '../lib/office.mjs';
import { readAll } from '../lib/sidebar.mjs';

const scene = office();

// Runs in the page: the messages, headers and controls that lie under an element.
function coveredBy(selector) {
  const notice = document.querySelector(selector);
  const box = notice.getBoundingClientRect();
  if (box.height === 0) return ['it has no space'];
  const found = new Set();
  for (let x = box.left + 2; x < box.right - 1; x += 8) {
    for (let y = box.top + 2; y < box.bottom - 1; y += 6) {
      for (const other of document.elementsFromPoint(x, y)) {
        const isContent = other.matches('.timeline, .channels, header, button, a, form');
        if (isContent && !other.contains(notice) && !notice.contains(other)) found.add(other.id || other.className);
      }
    }
  }
  return [...found];
}

async function assertApart(page, selector) {
  await see(page, selector);
  assert.deepEqual(await page.evaluate(coveredBy, selector), [], selector);
}

for (const [name, options] of Object.entries({
  phone: { viewport: { width: 360, height: 640 }, hasTouch: true },
  laptop: { viewport: { width: 1366, height: 680 } },
})) {
  test(`on a ${name}, nothing is covered, and an alert moves no message`, async () => {
    await scene.channel(name);
    await Promise.all(Array.from({ length: 80 }, (_, i) => scene.bob.send({ channelId: name, text: `line ${i}` })));
    await scene.ann.call('MarkRead', { channelId: name, sequence: 80 }, RETRY);
    const page = await scene.open(scene.ann, `#${name}/40`, options);
    await see(page, '#messages', 'line 39');
    await assertApart(page, '.timeline-frame .top-day');
    await assertApart(page, '#jump-button');

    const topOf = async () => (await page.locator('#messages > [data-sequence="40"]').boundingBox()).y;
    const before = await topOf();
    await scene.bob.send({ channelId: 'general', text: '@ann look' });
    if (name === 'phone') {
      await assertApart(page, '#alert-notice');
      await until('the message at its place', async () => Math.abs((await topOf()) - before) < 1);
      await assertApart(page, '#alert-notice');
    }
    await page.locator('#read-all-button:not([hidden])').waitFor({ state: 'attached' });
    await readAll(page);
    await assertApart(page, '#sidebar-note');

    const isKept = async (channelId) => {
      const { vault } = (await window.importApp()).copy;
      return Boolean((await vault.get('tail', channelId)) && (await vault.get('state', '')));
    };
    await until('the offline copy', () => page.evaluate(isKept, name));
    await page.routeWebSocket(/\/ws$/, (socket) => socket.close());
    await page.reload();
    await assertApart(page, '#timeline-stale');
    await page.fill('#composer-text', '/invite @root ');
    await page.click('#send-button');
    await assertApart(page, '#send-alerts p');
    if (name === 'phone') await page.click('#back-button');
    await assertApart(page, '#sidebar-stale');
    await assertApart(page, '#obstacle');
  });
}
