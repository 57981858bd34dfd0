// What pictures and videos look like on a phone in the dark theme, judged by the pixels of screenshots.
// Long: it decodes large images.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, afterEach, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { chunk, png, repeat, u32 } from '../../integration/lib/images.mjs';
import { launch, WITHOUT_WORKER } from '../lib/browser.mjs';
import { SETUP_CODE, Team } from '../lib/team.mjs';

const PHONE = { viewport: { width: 360, height: 640 }, isMobile: true, hasTouch: true, colorScheme: 'dark' };
const COLORS = { r: [255, 0, 0], g: [0, 255, 0], b: [0, 0, 255], w: [255, 255, 255], k: [0, 0, 0] };
const CORNERS = [0.25, 0.75].flatMap((y) => [0.25, 0.75].map((x) => [x, y]));
const PADDING = Buffer.alloc(140000); // so that a node makes a preview, and the sender's browser too
let browser;
let team;
let client;
let page;

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  client = await team.register(SETUP_CODE, 'ann');
  await client.call('CreateChannel', { channelId: 'general' }, { retry: true });
  page = await team.open(browser, client, '#general', { ...WITHOUT_WORKER, ...PHONE });
  await page.locator('#attach-button:enabled').waitFor();
});
afterEach(closeDialog);
after(async () => {
  await browser?.close();
  await team?.stop();
});

const sample = (name) => readFileSync(new URL(`samples/${name}`, import.meta.url));
const box = (name) => page.locator('#messages image-box', { hasText: name });
const viewed = (name) => page.locator('dialog[open]').getByAltText(name);
const hasWidth = (image, width) =>
  until(`a width of ${width}`, async () => (await image.evaluate((own) => own.naturalWidth)) === width);
const quarters = (options) =>
  png(600, 400, (y) => Buffer.concat([...(y < 200 ? 'rg' : 'bw')].map((name) => repeat(300, COLORS[name]))), {
    type: 2,
    ...options,
  });

async function closeDialog() {
  await page.evaluate(() => document.querySelector('dialog[open]')?.close());
  await until('its history entry to go', () => page.evaluate(() => !window.history.state?.isDialog));
}

async function post(name, data, contentType) {
  const { fileId } = await client.upload({ channelId: 'general', name, contentType, data });
  await client.send({ channelId: 'general', fileIds: [fileId] });
  return fileId;
}

async function openLink(fileId) {
  await closeDialog();
  await page.evaluate((hash) => {
    window.location.hash = hash;
  }, `#file=${fileId}`);
}

/** Waits until the screen has these colors at `places`, which are fractions of the element's width and height. */
function shows(element, colors, places = CORNERS) {
  const read = async () =>
    page.evaluate(
      async ([bytes, points]) => {
        const image = await createImageBitmap(new Blob([Uint8Array.from(bytes)]));
        const context = new OffscreenCanvas(image.width, image.height).getContext('2d');
        context.drawImage(image, 0, 0);
        return points.map(([x, y]) => [...context.getImageData(x * image.width, y * image.height, 1, 1).data]);
      },
      [[...(await element.screenshot())], places],
    );
  const isRight = (pixel, i) => COLORS[colors[i]].every((value, band) => Math.abs(value - pixel[band]) < 60);
  return until(`${colors} in ${element}`, async () => (await read().catch(() => null))?.every(isRight));
}

test('a tall screenshot is sharp and fills the width, from its top', async () => {
  const rows = [repeat(1080, COLORS.r), repeat(1080, COLORS.b)];
  const fileId = await post(
    'tall.png',
    png(1080, 12000, (y) => rows[Number(y > 3000)], { type: 2 }),
    'image/png',
  );
  await shows(box('tall.png').locator('.image-frame'), 'rrrr');
  await hasWidth(box('tall.png').locator('img'), 1080);
  await box('tall.png').tap();
  await hasWidth(viewed('tall.png'), 1080);
  assert.equal((await viewed('tall.png').boundingBox()).width, 360);
  const stage = page.locator('.viewer-stage');
  await shows(stage, 'rrrr');
  await page.mouse.move(180, 300);
  await page.mouse.wheel(0, 2000);
  await shows(stage, 'bbbb');
  await openLink(fileId);
  await hasWidth(viewed('tall.png'), 1080);
  assert.ok((await viewed('tall.png').boundingBox()).width > 260);
});

test('a tiny picture is enlarged, and a flat one can be tapped', async () => {
  for (const [name, width, height, shown] of [
    ['tiny.png', 16, 16, { width: 192, height: 192 }],
    ['flat.png', 4000, 100, { width: 344, height: 44 }],
  ]) {
    await post(
      name,
      png(width, height, () => repeat(width, COLORS.r), { type: 2 }),
      'image/png',
    );
    await box(name).tap();
    await viewed(name).waitFor();
    const button = await page.locator('.viewer-zoom').boundingBox();
    assert.deepEqual({ width: button.width, height: button.height }, shown);
    await closeDialog();
  }
});

test('lines on a transparent ground can be read in both themes', async () => {
  const places = [0.5, 0.1].map((y) => [0.5, y]); // on the line, and above it
  for (const [name, ink, colors, colorScheme] of [
    ['white.png', 'w', 'wk', 'light'],
    ['black.png', 'k', 'kw', 'dark'],
  ]) {
    await page.emulateMedia({ colorScheme });
    const row = (y) => repeat(600, [...COLORS[ink], Math.abs(y - 200) < 20 ? 255 : 0]);
    const fileId = await post(name, png(600, 400, row, { after: [chunk('paDd', PADDING)] }), 'image/png');
    await shows(box(name).locator('img'), colors, places);
    await box(name).tap();
    await hasWidth(viewed(name), 600);
    await shows(viewed(name), colors, places);
    await openLink(fileId);
    await shows(page.locator('#file-dialog img'), colors, places);
    await closeDialog();
  }
});

const exif = (orientation) =>
  Buffer.from(`4d4d002a0000000800010112000300000001000${orientation}000000000000ffff`, 'hex');
const riff = (type, ...parts) => {
  const data = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.concat([Buffer.from(type), u32(data.length).reverse(), data]);
};
const webp = (orientation, ...more) =>
  riff(
    'RIFF',
    'WEBP',
    riff('VP8X', Buffer.from('080000005702008f0100', 'hex')),
    sample('quarters.webp').subarray(12),
    riff('EXIF', exif(orientation)),
    ...more,
  );

test('the original of a PNG or WebP is turned as its preview is', async () => {
  for (const [i, corners] of ['rgbw', 'grwb', 'wbgr', 'bwrg', 'rbgw', 'brwg', 'wgbr', 'gwrb'].entries()) {
    for (const [name, data] of [
      [`turn${i}.webp`, webp(i + 1)],
      [`turn${i}.png`, quarters({ [i % 2 ? 'before' : 'after']: [chunk('eXIf', exif(i + 1))] })],
    ]) {
      await post(name, data, `image/${name.split('.')[1]}`);
      await shows(box(name).locator('img'), name.endsWith('webp') ? 'rgbw' : corners);
    }
  }
  await post('large.webp', webp(6, riff('PADD', PADDING)), 'image/webp');
  await shows(box('large.webp').locator('img'), 'rgbw');
  await box('large.webp').tap();
  await viewed('large.webp').tap();
  await hasWidth(viewed('large.webp'), 600);
  await page.getByText('Loading the original').waitFor({ state: 'detached' });
  await page.locator('.viewer-zoom').dispatchEvent('click');
  await shows(viewed('large.webp'), 'rgbw');
});

test("one's own picture is upright after its location was removed", async () => {
  const long = Buffer.from('4d4d002a000000080001011200040000000100000006000000000000', 'hex');
  const buffer = quarters({ after: [chunk('paDd', PADDING), chunk('eXIf', long)] });
  await page.setInputFiles('#attach-input', { name: 'own.png', mimeType: 'image/png', buffer });
  await page.locator('#send-button').tap();
  await shows(box('own.png').locator('img'), 'brwg');
});

test('AVIF and pictures without a type are shown, and nothing else is taken for one', async () => {
  await post('photo.avif', sample('located.avif'), 'image/avif');
  await box('photo.avif').locator('img').waitFor();
  for (const [name, type] of [
    ['untyped.PNG'],
    ['curl.png', 'application/x-www-form-urlencoded'],
    ['alias', 'image/x-png'],
    ['nameless'],
  ]) {
    const fileId = await post(name, quarters(), type);
    await shows(box(name).locator('img'), 'rgbw');
    await openLink(fileId);
    await hasWidth(viewed(name), 600);
    await closeDialog();
  }
  const svg = '<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>';
  for (const [name, type] of [['drawing'], ['drawing.svg'], ['page.png', 'text/html']]) {
    await post(name, svg, type);
    await page.getByTitle(`Download ${name}`, { exact: true }).waitFor();
  }
  const fileId = await post('claimed.png', svg);
  await box('claimed.png').getByText('No preview').waitFor();
  await openLink(fileId);
  await page.locator('#file-dialog [role=alert]', { hasText: 'cannot show' }).waitFor();
});

// Both are from FFmpeg: a second of HEVC with AAC, and its sound alone. Debian's Chromium has no software decoder for HEVC.
test('a video whose frames cannot be decoded says so, and one without frames is heard', async () => {
  await post('hevc.mp4', sample('hevc.mp4'), 'video/mp4');
  await page.getByTitle('Play hevc.mp4').tap();
  await page.locator('#file-dialog [role=alert]', { hasText: 'cannot play' }).waitFor();
  assert.deepEqual(await page.locator('#file-dialog :is(video, audio, menu button)').allTextContents(), ['Download']);
  await closeDialog();
  await post('sound.mp4', sample('sound.mp4'));
  await page.getByTitle('Play sound.mp4').tap();
  await page.waitForFunction(() => document.querySelector('#file-dialog audio')?.currentTime > 0);
  assert.equal(await page.locator('#file-dialog [role=alert]').count(), 0);
});

test('above a keyboard, three photos, a long text and all buttons are in sight', async () => {
  await page.setViewportSize({ width: 360, height: 340 });
  await page.setInputFiles(
    '#attach-input',
    [1, 2, 3].map((i) => ({ name: `IMG_000${i}.jpg`, mimeType: 'image/jpeg', buffer: sample('located.jpg') })),
  );
  await page.locator('#upload-tray [data-state="stored"] img').nth(2).waitFor();
  await page.fill('#composer-text', 'A line\n'.repeat(9));
  const hidden = () =>
    page.locator('#upload-tray :is(img, .icon-button), #attach-button, #send-button').evaluateAll((elements) =>
      elements
        .filter((element) => {
          const { left, width, top, bottom } = element.getBoundingClientRect();
          return ![top + 2, bottom - 2].every((y) => element.contains(document.elementFromPoint(left + width / 2, y)));
        })
        .map(({ outerHTML }) => outerHTML),
    );
  assert.deepEqual(await hidden(), []);
  await page.locator('#format-button').tap();
  assert.deepEqual(await hidden(), []);
});
