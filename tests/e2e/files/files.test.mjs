// Files in the web UI. Most tests share one page of `./do run --team`, and build on each other.
// Long: it takes over 15 s of CPU time.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { ROOT, until } from '../../integration/lib/cluster.mjs';
import { findings } from '../lib/axe.mjs';
import { launch, lock, visit, WITHOUT_WORKER } from '../lib/browser.mjs';
import { startProxy } from '../lib/prefix_proxy.mjs';
import { Shipped } from '../lib/shipped.mjs';
import { SETUP_CODE, Team } from '../lib/team.mjs';

const RETRY = { retry: true };
const UPLOADS = /\/v1\/files\?/;
const PIXEL = Buffer.from('R0lGODlhAQABAIAAAP8AAAAAACwAAAAAAQABAAACAkQBADs=', 'base64');
const GIF = { name: 'dot.gif', mimeType: 'image/gif', buffer: PIXEL };

let browser;
let team;
let client;
let page;
let intercept = (route) => route.continue(); // the page's requests for files

// Records the type of each blob that has a URL.
function recordBlobs() {
  const { createObjectURL, revokeObjectURL } = URL;
  Object.assign(window, { blobs: new Map(), blobTypes: new Set() });
  URL.createObjectURL = (blob) => {
    const url = createObjectURL(blob);
    window.blobs.set(url, blob.type);
    window.blobTypes.add(blob.type);
    return url;
  };
  URL.revokeObjectURL = (url) => {
    window.blobs.delete(url);
    revokeObjectURL(url);
  };
}

before(async () => {
  [browser, team] = await Promise.all([launch('--ignore-certificate-errors'), Team.start(1)]);
  client = await team.register(SETUP_CODE, 'ann');
  for (const channelId of ['general', 'album']) await client.call('CreateChannel', { channelId }, RETRY);
  page = await team.open(browser, client, '#general', WITHOUT_WORKER);
  await page.evaluate(recordBlobs);
  await page.route(/\/v1\/files/, (route) => intercept(route).catch(() => {})); // it may have been cancelled
  await page.locator('#attach-button:enabled').waitFor();
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

const button = (name, on = page) => on.getByRole('button', { name, exact: true });
const row = (state, hasText) => page.locator(`.upload[data-state="${state}"]`, { hasText });
const newest = async (channelId) => (await client.call('ReadHistory', { channelId })).messages.at(-1);

// Pastes or drops files, each given as [name, type, text or size].
const give = (how, files, texts = {}) =>
  page.evaluate(
    ([type, described, strings]) => {
      const data = new DataTransfer();
      for (const [name, mime, content] of described)
        data.items.add(new File([content.at ? content : new Uint8Array(content)], name, { type: mime }));
      for (const [mime, text] of Object.entries(strings)) data.setData(mime, text);
      const init = { bubbles: true, cancelable: true, clipboardData: data, dataTransfer: data };
      const target = document.getElementById(type === 'paste' ? 'composer-text' : 'timeline');
      return target.dispatchEvent(type === 'paste' ? new ClipboardEvent(type, init) : new DragEvent(type, init))
        ? 'ignored'
        : 'taken';
    },
    [how, files, texts],
  );

async function post(channelId, ...files) {
  const stored = await Promise.all(
    files.map(([name, contentType, data]) => client.upload({ channelId, name, contentType, data })),
  );
  return client.send({ channelId, fileIds: stored.map(({ fileId }) => fileId) });
}

// Holds uploads and downloads until the result is called.
function hold() {
  let release;
  const released = new Promise((done) => {
    release = done;
  });
  intercept = (route) => released.then(() => route.continue());
  return release;
}

async function sendImage(on) {
  await on.locator('#attach-button:enabled').waitFor();
  await on.locator('#attach-input').setInputFiles(GIF);
  await on.locator('#composer-text').press('Enter');
}

test('files come by button, paste and drop, stay with their channel, and are sent without a text', async () => {
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), button('Attach files').press('Enter')]);
  await chooser.setFiles(GIF);
  assert.equal(await give('paste', [['pasted.txt', 'text/plain', 'one']]), 'taken');
  assert.equal(await give('drop', [[`${'ü'.repeat(200)}\n.log`, '', 'two']]), 'taken');
  assert.equal(
    await give('paste', [['cells.png', 'image/png', 'x']], { 'text/plain': '1\t2', 'text/html': '<table>' }),
    'ignored',
  );
  await row('stored').nth(2).waitFor();
  await page.evaluate(() => {
    window.location.hash = '#album';
  });
  await page.locator('#upload-tray').waitFor({ state: 'hidden' });
  await page.goBack();
  await row('stored').nth(2).waitFor();
  await button('Send').click();
  await page.locator('#messages image-box img').waitFor();
  const { files } = await newest('general');
  assert.deepEqual(
    files.map(({ name, size }) => [name, size]),
    [
      ['dot.gif', `${PIXEL.length}`],
      ['pasted.txt', '3'],
      [`${'ü'.repeat(119)}.log`, '3'],
    ],
  );
  assert.equal(await page.locator('#upload-tray').isVisible(), false);
});

test('a wide picture leaves little room below it in the narrow panel of a thread', async () => {
  await client.call('CreateChannel', { channelId: 'charts' }, RETRY);
  const narrow = await team.open(browser, client, '#charts', {
    ...WITHOUT_WORKER,
    viewport: { width: 1200, height: 740 },
  });
  const [chooser] = await Promise.all([narrow.waitForEvent('filechooser'), button('Attach files', narrow).click()]);
  await chooser.setFiles(`${ROOT}/scripts/demo/files/bookings.png`);
  await button('Send', narrow).click();
  await narrow.locator('#messages image-box.is-measured').hover();
  await button('Reply in thread', narrow).click();
  const blank = await narrow
    .locator('#side-panels image-box.is-measured')
    .evaluate((box) => box.offsetHeight - box.firstElementChild.offsetHeight);
  assert.ok(blank < 40, `${blank} px are blank`);
  await narrow.context().close();
});

test('an upload shows its progress, can be cancelled and retried, and its errors are plain', async () => {
  const release = hold();
  await Promise.all([page.waitForRequest(UPLOADS), give('drop', [['slow.bin', '', 1000]])]);
  await page.getByRole('progressbar', { name: 'Upload of slow.bin' }).waitFor();
  await Promise.all([page.waitForEvent('requestfailed'), button('Cancel slow.bin').click()]);
  release();

  const details = [{ type: 'google.rpc.ErrorInfo', debug: { reason: 'FILE_QUOTA' } }];
  intercept = (route) => route.fulfill({ status: 429, json: { code: 'resource_exhausted', details } });
  await give('drop', [
    ['huge.iso', '', 25 * 1024 * 1024 + 1],
    ['notes.txt', 'text/plain', 'three'],
  ]);
  await row('failed', 'larger than the limit of 25.0 MiB').waitFor();
  await row('failed', 'there is no space for more of your files').waitFor();
  await page.keyboard.press('Enter');
  await page.locator('#upload-note', { hasText: 'A file was not uploaded' }).waitFor();
  assert.deepEqual(await findings(page, '#conversation'), []);
  await button('Remove huge.iso').click();
  details[0].debug.reason = 'DISK_FULL';
  await button('Retry notes.txt').click();
  await row('failed', 'the server has run out of space for files').waitFor();
  intercept = (route) => route.continue();
  const [response] = await Promise.all([
    page.waitForResponse(UPLOADS),
    give('drop', [['wrong.txt', 'text/plain', 'x']]),
  ]);
  const { fileId } = await response.json();
  await row('stored', 'wrong.txt').waitFor();
  await button('Remove wrong.txt').click();
  await until('the upload to be discarded', () =>
    client.download(fileId).then(
      () => false,
      ({ reason }) => reason === 'FILE_NOT_FOUND',
    ),
  );
  await button('Retry notes.txt').click();
  await row('stored', 'notes.txt').waitFor();

  await give(
    'drop',
    Array.from({ length: 10 }, (_, i) => [`${i}.txt`, 'text/plain', 'x']),
  );
  await page.locator('#upload-note', { hasText: '9.txt was not added. A message can have 10 files' }).waitFor();
  await page.keyboard.press('Enter');
  await until('the message', async () => (await newest('general')).files.length === 10);
});

test('a wide image has no bands above and below it', async () => {
  const drawn = await page.evaluate(() =>
    Object.assign(document.createElement('canvas'), { width: 1600, height: 200 }).toDataURL(),
  );
  const { sequence } = await post('general', ['wide.png', 'image/png', Buffer.from(drawn.split(',')[1], 'base64')]);
  const frame = page.locator(`#messages [data-sequence="${sequence}"] .is-measured .image-frame`);
  const { width, height } = await frame.boundingBox();
  assert.ok(Math.abs(height - width / 8) < 1, `${width} x ${height}`);
  await client.send({ channelId: 'general', kind: 'DELETE', targetSequence: sequence });
  await frame.waitFor({ state: 'detached' });
});

test('an image moves nothing when it loads, opens large, and leaves the page with its message', async () => {
  const drawn = await page.evaluate(() =>
    Object.assign(document.createElement('canvas'), { width: 300, height: 2000 }).toDataURL(),
  );
  const release = hold();
  const { sequence } = await post(
    'general',
    ['tall.png', 'image/png', Buffer.from(drawn.split(',')[1], 'base64')],
    ['dot.gif', 'image/gif', PIXEL],
  );
  const message = page.locator(`#messages [data-sequence="${sequence}"]`);
  const { height } = await message.boundingBox();
  release();
  await message.locator('img').nth(1).waitFor();
  assert.equal((await message.boundingBox()).height, height);

  const opener = message.getByRole('button', { name: /tall/ });
  await opener.press('Enter');
  const dialog = page.locator('#image-dialog');
  const image = await dialog.getByAltText('tall.png').boundingBox();
  assert.ok(image.height > 500 && image.y + image.height < page.viewportSize().height);
  assert.deepEqual(await findings(page, '#image-dialog'), []);
  await page.keyboard.press('ArrowRight');
  await dialog.getByAltText('dot.gif').waitFor();
  await page.keyboard.press('Escape');
  await message.locator('.image-button:focus', { hasText: 'tall' }).waitFor();

  await opener.click();
  const url = await dialog.locator('img').getAttribute('src');
  await client.send({ channelId: 'general', kind: 'DELETE', targetSequence: sequence });
  await dialog.waitFor({ state: 'detached' });
  assert.equal(await page.evaluate((old) => window.blobs.has(old), url), false);
});

test('no file gets a type that can run, fakes its extension, or is decoded at any size', async () => {
  const svg =
    '<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"><script>document.title="ran"</script></svg>';
  const vast = Buffer.from(PIXEL);
  for (const offset of [6, 8]) vast.writeUInt16LE(9000, offset);
  const { sequence } = await post(
    'general',
    ['logo.svg', 'image/svg+xml', svg],
    ['<b>cv\u202efdp.html', 'text/html', '<h1>hi</h1>'],
    [`photo.png${' '.repeat(50)}${'_'.repeat(150)}.exe`, '', 'MZ'],
    ['claimed.png', 'image/png', svg],
    ['vast.gif', 'image/gif', vast],
  );
  const message = page.locator(`#messages [data-sequence="${sequence}"]`);
  await message.getByText('No preview').nth(1).waitFor();
  assert.equal(await message.locator('img, b').count(), 0);
  const [card, extension] = await Promise.all(
    [message.locator('.file-card').last(), message.getByText('.exe', { exact: true })].map((part) =>
      part.boundingBox(),
    ),
  );
  assert.ok(extension.width > 10 && extension.x + extension.width < card.x + card.width);

  for (const [i, name, content] of [
    [0, /^logo\.svg$/, svg],
    [1, /cv\ufffdfdp\.html$/, '<h1>hi</h1>'],
  ]) {
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      message
        .getByTitle(/^Download/)
        .nth(i)
        .click(),
    ]);
    assert.match(download.suggestedFilename(), name);
    assert.equal(readFileSync(await download.path(), 'utf8'), content);
  }
  assert.deepEqual(await page.evaluate(() => [...window.blobTypes].sort()), [
    'application/octet-stream',
    'image/gif',
    'image/png',
  ]);
});

test('images load only near the screen, and few are kept beyond it', async () => {
  for (let i = 0; i < 12; i += 1) await post('album', [`${i}.gif`, 'image/gif', PIXEL]);
  await client.call('MarkRead', { channelId: 'album', sequence: 12 });
  await page.evaluate(() => {
    window.location.hash = '#album/12';
  });
  const image = (sequence) => page.locator(`#messages [data-sequence="${sequence}"] img`);
  await image(12).waitFor();
  await image(1).waitFor({ state: 'detached' });
  await page.locator('#messages [data-sequence="1"]').scrollIntoViewIfNeeded();
  await image(1).waitFor();
  await image(12).waitFor({ state: 'detached' });

  await page.evaluate(
    async (bytes) => {
      const { ImageCache } = await import('./files/image_cache.js');
      window.cache = new ImageCache(async () => new Blob([new Uint8Array(bytes), new Uint8Array(10 << 20)]));
      const [staying, leaving] = [new AbortController(), new AbortController()];
      await Promise.all(
        ['shown', 'old', 'b', 'c', 'd'].map((fileId, i) =>
          window.cache.hold({ fileId, contentType: 'image/gif' }, (i ? leaving : staying).signal),
        ),
      );
      leaving.abort();
    },
    [...PIXEL],
  );
  await until('an eviction', () => page.evaluate(() => window.cache.urlOf('old') === ''));
  assert.ok(await page.evaluate(() => ['shown', 'b', 'c', 'd'].every((fileId) => window.cache.urlOf(fileId))));
  await page.evaluate(() => window.cache.drop(() => true));
});

test('when the login ends, no image and no chosen file stays', async () => {
  await page.locator('#attach-input').setInputFiles({ ...GIF, name: 'secret.gif' });
  await page.locator('.upload img').waitFor();
  await page.locator('#messages [data-sequence="1"] .image-button').click();
  await page.locator('#image-dialog img').waitFor();
  await lock(page);
  assert.deepEqual(
    await page.evaluate(() => [...window.blobs.values()].filter((type) => type.startsWith('image/'))),
    [],
  );
  assert.equal(await page.locator('#image-dialog, .upload').count(), 0);
  assert.deepEqual(
    page.complaints.filter((text) => !/status of 429/.test(text)),
    [],
  );
});

test('files work under a path prefix', async (t) => {
  const cluster = await Shipped.start({ size: 1 });
  t.after(() => cluster.destroy());
  await cluster.client(cluster.nodes[0]).createChannel({ channelId: 'general' });
  const proxy = await startProxy(t, cluster.nodes[0]);
  const behind = await visit(browser, `${proxy.url}#general`, { name: 'Ann', ...WITHOUT_WORKER });
  await sendImage(behind);
  await behind.locator('#messages image-box img').waitFor();
  await behind.reload(); // until then it shows its own copy
  await behind.locator('#messages image-box img').waitFor();
  assert.deepEqual(proxy.strays, []);
  await behind.context().close();
});

test('with TLS and a pasted token, an upload outlives the node of the page', async (t) => {
  const cluster = await Shipped.start({ kind: 'secure' });
  t.after(() => cluster.destroy());
  await cluster.client(await cluster.leader()).createChannel({ channelId: 'general' });
  const secure = await visit(browser, `${cluster.urlOf(cluster.nodes[0])}#general`, WITHOUT_WORKER);
  await secure.getByLabel('Token').fill(cluster.adminToken);
  await button('Log in', secure).click();
  await secure.locator('#attach-button:enabled').waitFor();
  await cluster.nodes[0].process.pause();
  await Promise.all([secure.waitForRequest(UPLOADS), sendImage(secure)]);
  await cluster.kill(0);
  await secure.locator('#messages image-box img').waitFor();
  await secure.goto(`${cluster.urlOf(cluster.nodes[1])}#general`); // without its own copy
  await secure.getByLabel('Token').fill(cluster.adminToken);
  await button('Log in', secure).click();
  await secure.locator('#messages image-box img').waitFor();
  await secure.context().close();
});
