// The web UI when its node is upgraded while a tab is open and the service worker has the previous release's files.
// Long: it waits until the service worker renews its files.
import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { ROOT, until } from '../../integration/lib/cluster.mjs';
import { launch, visit } from '../lib/browser.mjs';
import { Shipped } from '../lib/shipped.mjs';

const WEB = join(ROOT, 'web');
const RETIRED = 'retired.js';
// Parts of the worker, of the bundle and of /embed.js, and pdf.js, which is too large to fetch before it is needed.
const NOT_KEPT = /\/(worker|preload)\.js$|^embed\/|^vendor\/pdfjs\//;

let browser;
let cluster;
let served; // the node's http.web_root
let page;

const kept = () =>
  page.evaluate(async () =>
    (await (await caches.open('raftogram')).keys()).map(({ url }) => new URL(url).pathname.slice(1)),
  );

// The previous release has a dialog at the top, and its worker keeps no folder but vendor/.
function installPrevious() {
  const change = (file, from, to) => {
    const text = readFileSync(join(WEB, file), 'utf8');
    assert.match(text, from);
    writeFileSync(join(served, file), text.replace(from, to));
  };
  cpSync(WEB, served, { recursive: true });
  writeFileSync(join(served, RETIRED), "export * from './channels/channel_dialog.js';\n");
  change('app.js', /channels\/channel_dialog\.js/, RETIRED);
  change('service_worker.js', /FOLDERS = '.*'/, "FOLDERS = 'vendor'");
}

before(async () => {
  [browser, cluster] = await Promise.all([launch(), Shipped.create({ size: 1 })]);
  served = join(cluster.dir, 'web');
  installPrevious();
  cluster.extra = `http: {web_root: ${served}}`;
  cluster.writeConfigs();
  cluster.startAll();
  await cluster.leader();
  page = await visit(browser, cluster.urlOf(cluster.nodes[0]), { name: 'Ann' });
  await page.waitForFunction(() => navigator.serviceWorker.controller);
  await page.evaluate((file) => fetch(file).then(() => {}), RETIRED);
  await until(
    "the previous release's files",
    async () => (await kept()).includes(RETIRED) && (await kept()).includes('app.js'),
  );
  rmSync(join(served, RETIRED));
  cpSync(WEB, served, { recursive: true });
});
after(async () => {
  await browser?.close();
  await cluster?.destroy();
});

test("a tab from before the upgrade asks for a reload when a dialog's file is gone", async () => {
  await page.click('#new-channel-button');
  await page.locator('#load-error', { hasText: 'Reload the page' }).waitFor();
});

test("one reload replaces the previous release's files, and the page then starts while its node is down", async () => {
  await page.reload();
  const wanted = readdirSync(WEB, { recursive: true }).filter(
    (file) => /\/.*\.(js|css)$/.test(file) && !NOT_KEPT.test(file),
  );
  await until(
    'the new files only',
    async () => {
      const files = await kept();
      assert.deepEqual(
        wanted.filter((file) => !files.includes(file)),
        [],
      );
      return !files.includes(RETIRED);
    },
    { every: 250, timeout: 120000 },
  );
  await cluster.kill(0);
  await page.reload();
  await page.locator('#banner', { hasText: 'The connection is lost' }).waitFor();
});
