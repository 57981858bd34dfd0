// Takes screenshots of the sample company, in one browser.
//
//   node tests/e2e/figures/demo.mjs FOLDER [--sizes 1366x680,390x664] [--themes light,dark] [SCREEN...]
//
// A screen is an address, such as '#general', and may go on with steps: ' >> SELECTOR' clicks, ' >> key=Control+k'
// presses keys, and ' >> type=TEXT' types. Looking at a conversation marks it as read, also for the later screens.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { launchFull } from '../lib/browser.mjs';
import { Demo } from '../lib/demo.mjs';
import { perform } from '../lib/steps.mjs';

const PHONE_WIDTH_MAX = 600;

const {
  values,
  positionals: [folder, ...screens],
} = parseArgs({
  allowPositionals: true,
  options: {
    sizes: { type: 'string', default: '1366x680,390x664' },
    themes: { type: 'string', default: 'light,dark' },
  },
});
if (folder === undefined) {
  console.error('usage: node tests/e2e/figures/demo.mjs FOLDER [--sizes WxH,...] [--themes light,dark] [SCREEN...]');
  process.exit(2);
}

async function shoot(screen, size, name) {
  const [address, ...steps] = screen.split(' >> ');
  const [width, height] = size.split('x').map(Number);
  const page = await demo.visit(browser, address, { viewport: { width, height }, hasTouch: width <= PHONE_WIDTH_MAX });
  try {
    await perform(page, steps);
  } catch (error) {
    console.error(`${screen} at ${size}: ${error.message}`);
    process.exitCode = 1;
  }
  for (const colorScheme of values.themes.split(',')) {
    const path = join(folder, `${name}-${size}-${colorScheme}.png`);
    await page.emulateMedia({ colorScheme });
    await page.screenshot({ path, animations: 'disabled' });
    console.log(path);
  }
  for (const complaint of page.complaints) console.error(`${screen} at ${size}: ${complaint}`);
  await page.context().close();
}

mkdirSync(folder, { recursive: true });
const [browser, demo] = await Promise.all([launchFull(), Demo.start()]);
try {
  for (const [index, screen] of (screens.length > 0 ? screens : ['#general']).entries()) {
    for (const size of values.sizes.split(',')) await shoot(screen, size, index + 1);
  }
} finally {
  await browser.close();
  await demo.stop();
}
process.exit();
