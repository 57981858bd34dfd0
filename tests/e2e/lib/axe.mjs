// What axe finds on a page as it stands, or in a part of it.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const SOURCE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

export async function findings(page, selector) {
  if (!await page.evaluate(() => 'axe' in window)) await page.evaluate(`${SOURCE}\n;undefined`);
  // All rules run, but what passes is neither described nor sent here.
  const violations = await page.evaluate(async (part) =>
    (await window.axe.run(part ?? document, { resultTypes: ['violations'] })).violations, selector);
  return violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html, failureSummary }) => `${html} ${failureSummary}`).join('\n')}`);
}
