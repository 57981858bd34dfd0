// Draws the icons in web/push/ from web/favicon.svg:
//   node tests/e2e/figures/icons.mjs
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { launchFull } from '../lib/browser.mjs';

const WEB = new URL('../../../web/', import.meta.url);
const logo = readFileSync(new URL('favicon.svg', WEB), 'utf8');
const shapes = logo.replace(/<\/?svg[^>]*>/g, '');
// Android shows only a badge's opacity, so the nodes are holes in the bubble.
const holes = shapes
  .replace(/#(fff|cfd4ff)\b/g, '#000')
  .replace('#4f5bd5', '#fff')
  .replace(' stroke-opacity=".55"', '');
const badge = `<svg viewBox="0 0 32 32"><mask id="holes">${holes}</mask><rect width="32" height="32" fill="#fff" mask="url(#holes)"/></svg>`;
// The system cuts these to its own shape. Only the circle of 80% of the width is sure to stay.
const filled = `<svg viewBox="-9 -8.5 50 50"><rect x="-9" y="-9" width="52" height="52" fill="#eef0ff"/>${shapes}</svg>`;

const browser = await launchFull();
const page = await browser.newPage();
for (const [name, size, svg] of [
  ['icon-192', 192, logo],
  ['icon-512', 512, logo],
  ['icon-maskable', 512, filled],
  ['icon-apple', 180, filled],
  ['badge', 96, badge],
]) {
  await page.setViewportSize({ width: size, height: size });
  await page.setContent(`<style>body { margin: 0; } svg { display: block; }</style>${svg}`);
  await page.screenshot({ path: fileURLToPath(new URL(`push/${name}.png`, WEB)), omitBackground: true });
}
await browser.close();
