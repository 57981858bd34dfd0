// Saves a screenshot of every screen in a language, and their visible texts as texts.txt.
//
//   node tests/e2e/figures/languages.mjs DIR TAG [--laptop]
//
// The catalog is the working tree's, so a correction needs no build. The TAG "pseudo" shows what walk.test.mjs sees.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { catalogOf } from '../../integration/lib/languages.mjs';
import { pseudoCatalog } from '../languages/pseudo.mjs';
import { SMALL_PHONE, walkScreens } from '../languages/screens.mjs';
import { launch } from '../lib/browser.mjs';
import { LAPTOP } from '../lib/demo.mjs';

const {
  positionals: [dir, tag],
  values: { laptop },
} = parseArgs({ allowPositionals: true, options: { laptop: { type: 'boolean' } } });
if (!tag) {
  console.error('usage: node tests/e2e/figures/languages.mjs DIR TAG [--laptop]');
  process.exit(2);
}

function foremostText() {
  const last = (selector) => [...document.querySelectorAll(selector)].at(-1);
  return (last('dialog:modal') ?? last('.side-panel:not([hidden], .is-aside)') ?? document.body).innerText.replace(
    /\n\s*\n/g,
    '\n',
  );
}

const language = tag === 'pseudo' ? { tag: 'de', catalog: pseudoCatalog() } : { tag, catalog: catalogOf(tag) };
const texts = [];
mkdirSync(dir, { recursive: true });
const browser = await launch();
try {
  const failures = await walkScreens(
    browser,
    { ...language, device: laptop ? { viewport: LAPTOP } : SMALL_PHONE },
    async (name, page) => {
      await page.screenshot({ path: join(dir, `${name}.png`) });
      texts.push(`== ${name}\n${await page.evaluate(foremostText)}\n`);
    },
  );
  writeFileSync(join(dir, 'texts.txt'), texts.join('\n'));
  for (const failure of failures) console.error(failure);
  process.exitCode = failures.length > 0 ? 1 : 0;
} finally {
  await browser.close();
}
process.exit();
