// Checks a screen with axe. With RAFTOGRAM_SCREENS=1 it does so at two sizes and in both themes, and keeps pictures.
import assert from 'node:assert/strict';
import { findings } from './axe.mjs';
import { shot } from './browser.mjs';
import { LAPTOP, PHONE } from './demo.mjs';

export async function checkScreen(page, name, selector) {
  assert.deepEqual(await findings(page, selector), [], name);
  if (!process.env.RAFTOGRAM_SCREENS) return;
  const size = page.viewportSize();
  for (const [suffix, viewport, colorScheme] of [
    ['phone', PHONE, 'dark'],
    ['laptop', LAPTOP, 'light'],
  ]) {
    await page.setViewportSize(viewport);
    await page.emulateMedia({ colorScheme });
    await shot(page, `${name}-${suffix}`);
    assert.deepEqual(await findings(page, selector), [], `${name}-${suffix}`);
  }
  await page.setViewportSize(size);
}
