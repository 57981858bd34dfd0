// Screenshots of every view, to be looked at: a sheet for each size and theme.
//
//   node tests/e2e/figures/screenshots.mjs DIRECTORY [WIDTHxHEIGHT]
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { WebSocket } from 'ws';
import { connect } from '../../../web/raftogram.js';
import { Cluster } from '../../integration/lib/cluster.mjs';
import { launchFull, say, visit } from '../lib/browser.mjs';
import { DIALOGS, fillScene, openedAs } from '../lib/scene.mjs';

const SIZES = process.argv[3] ? [process.argv[3].split('x').map(Number)] : [[1280, 800], [390, 844], [320, 640]];
const PATIENCE = { timeout: 60000 };
const folder = process.argv[2];
mkdirSync(folder, { recursive: true });

const cluster = await Cluster.start();
const client = connect(cluster.nodes.map((node) => `http://${node.http}`), { WebSocket });
const browser = await launchFull();
const [node] = cluster.nodes;

const shots = new Map(); // "size-theme" -> [{name, image}]

async function shoot(page, name) {
  await page.waitForTimeout(300);
  const image = await page.screenshot();
  const { width } = page.viewportSize();
  const key = `${width}-${page.theme}`;
  shots.set(key, [...shots.get(key) ?? [], { name, image }]);
  writeFileSync(join(folder, `${key}-${name.toLowerCase().replaceAll(' ', '-')}.png`), image);
}

async function open(colorScheme, [width, height], hash = '') {
  const page = await visit(browser, `http://${node.http}/${hash}`, { name: 'Ann', colorScheme, viewport: { width, height } });
  page.theme = colorScheme;
  return page;
}

async function views(colorScheme, size) {
  const page = await open(colorScheme, size, '#team');
  const item = (text) => page.locator('#messages li', { hasText: text });
  await item('old figures').waitFor(PATIENCE);
  await shoot(page, 'channel');
  await item('half an hour').first().getByRole('button', { name: 'Reply' }).click();
  await item('half an hour').first().getByRole('button', { name: 'React' }).click();
  await shoot(page, 'reply and picker');
  await page.keyboard.press('Escape');
  await page.getByLabel('Message', { exact: true }).pressSequentially('what do you think, @');
  await shoot(page, 'suggestions');
  await page.keyboard.press('Escape');
  await page.getByRole('button', { name: 'Cancel' }).first().click();
  if (size[0] < 760) {
    const url = page.url();
    await page.getByRole('link', { name: 'Back to the channels' }).click();
    await page.locator('#sidebar').waitFor();
    await shoot(page, 'channels');
    await page.evaluate((address) => { window.location.href = address; }, url);
  }
  for (const [name, show] of Object.entries(DIALOGS)) {
    if (size[0] < 760 && ['Create a channel', 'Your name', 'Cluster'].includes(name)) continue;
    await show(page);
    await openedAs(page, name).waitFor(PATIENCE);
    await shoot(page, name);
    await page.keyboard.press('Escape');
  }
  await page.context().close();
}

async function troubles(colorScheme, size) {
  const page = await open(colorScheme, size, '#team');
  await page.locator('#messages li', { hasText: 'old figures' }).waitFor(PATIENCE);
  return async () => {
    await page.getByText('Too few servers are running. What you write is kept').waitFor(PATIENCE);
    await say(page, 'This waits until a majority is back.');
    await page.getByText(/^Waiting for (a connection|the servers)/).first().waitFor(PATIENCE);
    await shoot(page, 'no quorum');
    await page.context().close();
  };
}

try {
  await fillScene(client, 'team', 'Team');
  for (const name of ['General', 'Releases 2026', 'Kaffeeküche', 'A channel with a name that is much longer than its place']) {
    await client.call('CreateChannel', { channelId: name === 'General' ? 'general' : name.toLowerCase().replaceAll(' ', '-'), name }, { retry: true });
  }
  await client.call('MarkRead', { channelId: 'team', readerId: 'Ann', sequence: 9 }, { retry: true });
  for (let i = 0; i < 3; i += 1) await client.send({ channelId: 'general', authorId: 'Bo', text: i === 1 ? 'hello @Ann' : `news ${i}` });
  for (const colorScheme of ['light', 'dark']) for (const size of SIZES) await views(colorScheme, size);
  const waiting = [];
  for (const colorScheme of ['light', 'dark']) for (const size of SIZES) waiting.push(await troubles(colorScheme, size));
  await Promise.all([cluster.kill(1), cluster.kill(2)]);
  for (const finish of waiting) await finish();
  for (const [key, images] of shots) {
    const width = Number(key.split('-')[0]);
    const sheet = await browser.newPage({ viewport: { width: 1600, height: 900 } });
    await sheet.setContent(`<body style="display:flex;flex-wrap:wrap;gap:12px;margin:12px;background:#888;font:14px sans-serif">${images.map(({ name, image }) =>
      `<figure style="margin:0"><figcaption>${name}</figcaption><img width="${width > 760 ? 780 : width}" src="data:image/png;base64,${image.toString('base64')}"></figure>`).join('')}`);
    await sheet.screenshot({ path: join(folder, `sheet-${key}.png`), fullPage: true });
    await sheet.close();
  }
  console.log(`${folder}: ${[...shots.keys()].map((key) => `sheet-${key}.png`).join(', ')}`);
} finally {
  client.close();
  await browser.close();
  await cluster.destroy();
}
process.exit(0);
