// Text files and PDFs, in a message and in the viewer, on a phone.
// Long: it loads pdf.js several times.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { findings } from '../lib/axe.mjs';
import { shot } from '../lib/browser.mjs';
import { RETRY, office, press, see } from '../lib/office.mjs';
import { cornerColor, pdfOf } from '../lib/pdf.mjs';

const scene = office();
const PHONE = { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true };
const VIEWER = '#document-dialog';
let channels = 0;

// Opens a new channel that has a message for each file. `page.requests` has those for files and for pdf.js.
async function withFiles(files, options) {
  channels += 1;
  const channelId = `c${channels}`;
  await scene.channel(channelId);
  const sent = [];
  for (const [name, data, contentType] of files) {
    const { fileId } = await scene.bob.upload({ channelId, name, data, contentType });
    const { sequence } = await scene.bob.call('SendMessage', { channelId, fileIds: [fileId] }, RETRY);
    sent.push({ fileId, channelId, sequence });
  }
  await scene.ann.call('MarkRead', { channelId, sequence: sent.at(-1).sequence }, RETRY);
  const page = await scene.open(scene.ann, '#general', { ...PHONE, ...options });
  const requests = [];
  page.on('request', (request) => /v1\/files|pdf\.js/.test(request.url()) && requests.push(request));
  await page.locator('#attach-button:enabled').waitFor();
  await page.evaluate((hash) => window.location.assign(hash), `#${channelId}`);
  await see(page, '#messages .file-card');
  return { page, sent, requests };
}

const open = (page, name) => page.locator('#messages .file-card', { hasText: name }).click();
const logOf = (length) =>
  Array.from({ length }, (_, i) => `09:41:07 \x1b[31mERROR\x1b[0m request ${i + 1} to db-3 timed out\r\n`).join('');

test('a log shows its first lines from one short request, and all of them in the viewer', async () => {
  const { page, sent, requests } = await withFiles([['api.log.1', logOf(2500)]]);
  await see(page, 'text-excerpt', 'ERROR request 5 to');
  assert.equal((await page.textContent('text-excerpt')).split('\n').length, 5);
  const { channelId, sequence: targetSequence } = sent[0];
  await scene.bob.call('SendMessage', { channelId, targetSequence, kind: 'REACTION', text: '👀' }, RETRY);
  await see(page, '#messages .message', '👀');
  await see(page, 'text-excerpt', 'request 1 to');
  assert.deepEqual(
    requests.map((request) => request.headers().range),
    ['bytes=0-4095'],
  );
  await page.click('text-excerpt');
  await see(page, '.text-page [data-line="1000"]', 'request 1000 to');
  await shot(page, 'document-log');
  assert.deepEqual(await findings(page), []);
  await page.getByLabel('Page number').fill('99');
  await page.keyboard.press('Enter');
  await see(page, '.text-page [data-line="2500"]', 'request 2500 to');
  await press(page, 'Previous page');
  await see(page, '.text-page [data-line="1001"]', 'request 1001 to');
  await scene.bob.call('SendMessage', { channelId, targetSequence, kind: 'DELETE' }, RETRY);
  await page.locator(VIEWER).waitFor({ state: 'detached' });
  const { fileId } = await scene.bob.upload({ channelId, name: 'later.txt', data: 'It is up again' });
  await scene.bob.call('SendMessage', { channelId, fileIds: [fileId] }, RETRY);
  await see(page, 'text-excerpt', 'It is up again');
});

test('the excerpt of a tiny file shows no part of a third line', async () => {
  const { page } = await withFiles([['tiny.txt', 'one\ntwo\nthree\nfour']]);
  await see(page, 'text-excerpt pre', 'two');
  const lines = await page
    .locator('text-excerpt pre')
    .evaluate((pre) => pre.clientHeight / Number.parseFloat(getComputedStyle(pre).lineHeight));
  assert.equal(lines, 2);
});

test('only the files near the screen are fetched', async () => {
  const { page, sent, requests } = await withFiles(Array.from({ length: 14 }, (_, i) => [`${i}.txt`, logOf(i + 3)]));
  await page.locator(`text-excerpt[data-file-id="${sent.at(-1).fileId}"] pre`).waitFor();
  assert.ok(!requests.some((request) => request.url().includes(sent[0].fileId)));
  await page.locator('text-excerpt').first().scrollIntoViewIfNeeded();
  await page.locator(`text-excerpt[data-file-id="${sent[0].fileId}"] pre`).waitFor();
});

test('markup is shown as source, and a file that cannot be shown says why and is downloaded', async () => {
  const svg = '<svg xmlns="http://www.w3.org/2000/svg" onload="document.title=1"><script>alert(1)</script></svg>';
  const { page } = await withFiles(
    [
      ['empty.txt', ''],
      ['core.txt', '\x7fELF\0\0\0'],
      ['logo.svg', svg, 'image/svg+xml'],
      ['main.ts', 'export const answer = 42;', 'video/mp2t'],
      ['staff.csv', Buffer.from('name;city\r\nZoë;Köln', 'latin1'), 'application/vnd.ms-excel'],
    ],
    { colorScheme: 'dark' },
  );
  for (const words of ['binary data', svg, 'answer = 42', 'name;city']) await see(page, 'text-excerpt', words);
  await shot(page, 'document-cards');
  assert.deepEqual(await findings(page), []);
  for (const [name, words] of [
    ['logo.svg', svg],
    ['staff.csv', 'not valid UTF-8'],
    ['empty.txt', 'is empty'],
  ]) {
    await open(page, name);
    await see(page, VIEWER, words);
    await press(page, 'Close', VIEWER);
  }
  await open(page, 'core.txt');
  await see(page, `${VIEWER} [role=alert]`, 'binary data');
  await shot(page, 'document-problem');
  const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Download core.txt', VIEWER)]);
  assert.equal(readFileSync(await download.path(), 'latin1'), '\x7fELF\0\0\0');
});

test('of a huge file of one line, the viewer fetches 16 MiB and draws one page', async () => {
  const { page, requests } = await withFiles([['dump.json', 'x'.repeat(17 * 1024 * 1024)]]);
  await open(page, 'dump.json');
  await see(page, '.document-note', 'Only the first');
  assert.equal((await page.textContent('.text-page')).replaceAll('\n', '').length, 100_000);
  assert.equal(requests.at(-1).headers().range, `bytes=0-${16 * 1024 * 1024 - 1}`);
});

test('a PDF loads pdf.js only when it is opened, is shown page by page, and runs no script', async () => {
  const catalog = '/OpenAction<</S/JavaScript/JS(app.alert\\(1\\))>>';
  const { page, sent, requests } = await withFiles([['plan.pdf', pdfOf(['First page', 'Second page'], { catalog })]]);
  page.on('dialog', () => page.complaints.push('the script has run'));
  await page.keyboard.press('Shift'); // loads the other parts
  assert.deepEqual(requests, []);
  await open(page, 'plan.pdf');
  await see(page, '.pdf-text', 'First page');
  assert.deepEqual(await page.evaluate(cornerColor), [255, 0, 0]);
  await shot(page, 'document-pdf');
  assert.deepEqual(await findings(page), []);
  await page.keyboard.press('ArrowRight');
  await see(page, '.pdf-text', 'Second page');
  await press(page, 'Zoom', VIEWER);
  await page.waitForFunction(() => document.querySelector('.pdf-page').offsetWidth > 600);
  const [worker] = page.workers();
  await Promise.all([new Promise((done) => void worker.once('close', done)), press(page, 'Close', VIEWER)]);

  await page.evaluate((hash) => window.location.assign(hash), `#file=${sent[0].fileId}`);
  await press(page, 'Open', '#file-dialog');
  await see(page, '.pdf-text', 'First page');
});

test('scans and embedded fonts are drawn, also without the features that iOS 16.4 lacks', async () => {
  const sample = (name) => [name, readFileSync(new URL(`samples/${name}`, import.meta.url))];
  const printer = await scene.open(scene.ann, '#general');
  await printer.goto('about:blank');
  await printer.setContent('<h1>Grüße aus Köln</h1>');
  const { page } = await withFiles([sample('ccitt.pdf'), sample('jpeg2000.pdf'), ['print.pdf', await printer.pdf()]]);
  const removal = `delete Promise.withResolvers; delete Promise.try; delete ArrayBuffer.prototype.transferToFixedLength;
    delete Map.prototype.getOrInsertComputed; delete Math.sumPrecise; delete Uint8Array.prototype.toHex;
    delete URL.parse; delete AbortSignal.any; delete globalThis.Float16Array; delete globalThis.Iterator;
    delete ReadableStream.prototype[Symbol.asyncIterator]; delete globalThis.ImageDecoder;
    delete Blob.prototype.bytes; delete Response.prototype.bytes;`;
  await page.context().route(/pdf(_worker)?\.js$/, async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, body: removal + (await response.text()) });
  });
  for (const name of ['ccitt.pdf', 'jpeg2000.pdf']) {
    await open(page, name);
    await see(page, '.pdf-page');
    assert.deepEqual(await page.evaluate(cornerColor), [0, 0, 0], name);
    await press(page, 'Close', VIEWER);
  }
  await open(page, 'print.pdf');
  await see(page, '.pdf-text', 'Grüße aus Köln');
  assert.ok(await page.evaluate(() => document.fonts.size > 0));
});

test('a PDF that is damaged, has a password or lacks its font says so', async () => {
  const key = `<${'ab'.repeat(32)}>`;
  const trailer = `/ID[<01><01>]/Encrypt<</Filter/Standard/V 1/R 2/P -4/O${key}/U${key}>>`;
  const font = `/Subtype/Type0/BaseFont/Ryumin/Encoding/90ms-RKSJ-H/DescendantFonts[<</Type/Font/Subtype/CIDFontType0
    /BaseFont/Ryumin/CIDSystemInfo<</Registry(Adobe)/Ordering(Japan1)/Supplement 2>>>>]`;
  const files = [
    ['cut.pdf', pdfOf(['Lost']).slice(0, 90), 'is damaged'],
    ['login.pdf', '<html>Please log in</html>', 'is not a PDF'],
    ['salary.pdf', pdfOf(['Secret'], { trailer }), 'protected by a password'],
    ['tokyo.pdf', pdfOf(['abc'], { font }), 'Some text is missing'],
  ];
  const { page } = await withFiles(files.map(([name, data]) => [name, data]));
  for (const [name, , words] of files) {
    await open(page, name);
    await see(page, VIEWER, words);
    await press(page, 'Close', VIEWER);
  }
});
