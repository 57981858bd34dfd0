// Long: the quick tests have no time left for it.
// A double click or a double tap is one action.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openAdmin } from '../lib/admin.mjs';
import { office, see } from '../lib/office.mjs';

const scene = office();

// The second click comes once `between` has seen what the first one did.
async function clickTwice(control, between) {
  const { mouse } = control.page();
  await control.hover();
  await mouse.down();
  await mouse.up();
  await between();
  await mouse.down({ clickCount: 2 });
  await mouse.up({ clickCount: 2 });
}

test('a double click on Archive archives, and does nothing else', async () => {
  await scene.call('CreateChannel', { channelId: 'old' });
  const page = await scene.open(scene.root, '#general');
  await openAdmin(page, 'Channels');
  await page.click('#admin-channels [data-key=old] button');
  await page.evaluate(() => {
    window.submitted = [];
    document.addEventListener('submit', ({ target }) => window.submitted.push(target.id), { capture: true });
  });
  await clickTwice(page.getByRole('button', { name: 'Archive', exact: true }), () =>
    see(page, '#admin-page button', 'Unarchive'),
  );
  assert.deepEqual(await page.evaluate(() => window.submitted), ['admin-archive']);
});

test('the second click closes neither the panel nor the menu that the first has opened, but a later one does', async () => {
  await scene.bob.send({ channelId: 'general', text: 'some words' });
  const page = await scene.open(scene.ann, '#general');
  await clickTwice(page.locator('#inbox-button'), () => see(page, '#list-panel'));
  assert.ok(await page.isVisible('#list-panel'));
  await page.click('#inbox-button');
  await page.locator('#list-panel').waitFor({ state: 'hidden' });
  await clickTwice(page.locator('#account-button'), () => see(page, '#account-menu'));
  assert.ok(await page.isVisible('#account-menu'));
  await page.keyboard.press('Escape');
  await page.locator('#messages .text').dblclick({ position: { x: 10, y: 10 } });
  assert.equal(await page.evaluate(() => String(getSelection())), 'some');
  await page.fill('#composer-text', 'other words');
  await page.locator('#composer-text').dblclick({ position: { x: 20, y: 15 } });
  assert.equal(
    await page.$eval('#composer-text', ({ selectionStart, selectionEnd }) => selectionEnd - selectionStart),
    5,
  );
});

test('a double tap on a reaction adds it, and does not take it back', async () => {
  await scene.channel('taps');
  const { sequence } = await scene.bob.send({ channelId: 'taps', text: 'agreed?' });
  await scene.bob.send({ channelId: 'taps', kind: 'REACTION', targetSequence: sequence, text: '👍' });
  const page = await scene.open(scene.ann, '#taps', { hasTouch: true, isMobile: true });
  const { x, y } = await page.locator('.reaction').boundingBox();
  const touch = await page.context().newCDPSession(page);
  const start = Date.now() / 1000;
  for (const [i, type] of ['touchStart', 'touchEnd', 'touchStart', 'touchEnd'].entries()) {
    const touchPoints = type === 'touchStart' ? [{ x: x + 20, y: y + 20 }] : [];
    await touch.send('Input.dispatchTouchEvent', { type, touchPoints, timestamp: start + i * 0.06 });
  }
  await page.fill('#composer-text', 'later');
  await page.getByRole('button', { name: 'Send', exact: true }).click();
  await see(page, '#messages', 'later');
  await see(page, '.reaction[aria-pressed=true]', '2');
});

test('in Safari on iOS, which counts no taps, their time and place decide', async () => {
  const page = await scene.open(scene.ann, '', { hasTouch: true, isMobile: true });
  await page.addInitScript(() => {
    window.GestureEvent = Event;
  });
  await page.reload();
  await see(page, '#channel-list a');
  const taken = await page.locator('#channel-list a').evaluateAll(([link]) => {
    let count = 0;
    link.addEventListener('click', () => (count += 1));
    return [5, 10, 100].map((clientX) => {
      const tap = new MouseEvent('click', { detail: 1, clientX, bubbles: true, cancelable: true });
      link.dispatchEvent(Object.defineProperty(tap, 'timeStamp', { value: clientX }));
      return count;
    });
  });
  assert.deepEqual(taken, [1, 1, 2]);
});

test('a quick run of clicks on "More unread" takes each of them', async () => {
  const page = await scene.open(scene.ann, '#general', { viewport: { width: 1000, height: 400 } });
  for (let i = 10; i < 22; i += 1) await scene.channel(`run${i}`);
  await scene.bob.send({ channelId: 'run21', text: 'far below' });
  await page.reload();
  await see(page, '#unread-below');
  const taken = await page.locator('#unread-below').evaluate((hint) => {
    let count = 0;
    hint.addEventListener('click', () => (count += 1));
    for (const detail of [1, 2, 3])
      hint.dispatchEvent(Object.defineProperty(new MouseEvent('click', { detail }), 'timeStamp', { value: detail }));
    return count;
  });
  assert.equal(taken, 3);
});

test('a bot’s button takes the next click of a run once the bot has turned the page', async () => {
  await scene.channel('pages');
  await scene.call('CreateBot', { userId: 'pager', roles: ['bot'] });
  const { token } = await scene.call('CreateToken', { userId: 'pager', name: 'test' });
  const bot = scene.team.connect({ getToken: () => token });
  const buttons = [
    { actionId: 'next', label: 'Next' },
    { actionId: 'go', label: 'Go', style: 'PRIMARY' },
  ];
  const { sequence } = await bot.send({ channelId: 'pages', text: 'page 1', buttons });
  const page = await scene.open(scene.ann, '#pages');
  await page.evaluate(() => {
    window.taken = [];
    window.addEventListener(
      'click',
      (event) => {
        window.taken.push(event.target.textContent);
        event.stopPropagation();
      },
      { capture: true },
    );
  });
  const turn = async (text) => {
    await bot.send({ channelId: 'pages', kind: 'EDIT', targetSequence: sequence, text, buttons });
    await see(page, '#messages', text);
  };
  const button = (name) => page.getByRole('button', { name, exact: true });
  await clickTwice(button('Next'), () => {}); // dblclick() may give both clicks one time, as a label does
  await clickTwice(button('Next'), () => turn('page 2'));
  await clickTwice(button('Go'), () => turn('page 3'));
  assert.deepEqual(await page.evaluate(() => window.taken), ['Next', 'Next', 'Next', 'Go']);
});
