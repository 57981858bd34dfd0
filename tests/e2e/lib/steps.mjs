// Brings a page of the sample company into the state that a screenshot shows.
import { settled } from './demo.mjs';

const timeout = 15000;

const visible = (page, selector) => page.locator(selector).filter({ visible: true });

// A long press, which lasts until a dialog has opened.
export async function hold(page, selector) {
  const { x, y, width, height } = await visible(page, selector).last().boundingBox({ timeout });
  const session = await page.context().newCDPSession(page);
  await session.send('Input.dispatchTouchEvent', {
    type: 'touchStart',
    touchPoints: [{ x: x + width / 2, y: y + height / 2 }],
  });
  await page.locator('dialog[open]').waitFor({ timeout });
  await session.send('Input.dispatchTouchEvent', { type: 'touchCancel', touchPoints: [] });
}

async function attach(page, path) {
  const [chooser] = await Promise.all([
    page.waitForEvent('filechooser', { timeout }),
    page.keyboard.press('Control+u'),
  ]);
  await chooser.setFiles(path);
}

const VERBS = new Map([
  ['key', (page, keys) => page.keyboard.press(keys)],
  ['type', (page, text) => page.keyboard.type(text)],
  ['hover', (page, selector) => visible(page, selector).last().hover({ timeout })],
  ['see', (page, selector) => visible(page, selector).first().waitFor({ timeout })],
  ['hold', hold],
  ['attach', attach],
]);

// A step is key=KEYS, type=TEXT, hover=SELECTOR, see=SELECTOR, hold=SELECTOR, attach=FILE, or a selector to click.
export async function perform(page, steps) {
  await settled(page);
  for (const step of steps) {
    const [verb] = step.split('=');
    if (VERBS.has(verb)) await VERBS.get(verb)(page, step.slice(verb.length + 1));
    else await visible(page, step).first().click({ timeout });
    await settled(page);
  }
}
