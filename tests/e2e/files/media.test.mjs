// Photos, video, audio and #file= links in the web UI. The tests share one page of `./do run --team`.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { findings } from '../lib/axe.mjs';
import { launch, visit, WITHOUT_WORKER } from '../lib/browser.mjs';
import { PASSWORD, SETUP_CODE, Team } from '../lib/team.mjs';

let browser;
let team;
let client;
let page;

before(async () => {
  [browser, team] = await Promise.all([launch(), Team.start(1)]);
  client = await team.register(SETUP_CODE, 'ann');
  await client.call('CreateChannel', { channelId: 'general' }, { retry: true });
  page = await team.open(browser, client, '#general', WITHOUT_WORKER);
  await page.locator('#attach-button:enabled').waitFor();
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

const sample = (name) => readFileSync(new URL(`samples/${name}`, import.meta.url));

async function post(name, contentType, data) {
  const { fileId } = await client.upload({ channelId: 'general', name, contentType, data });
  return { fileId, ...(await client.send({ channelId: 'general', fileIds: [fileId] })) };
}

// Two seconds of silence, at 8 kHz.
const WAVE = Buffer.concat([
  Buffer.from('52494646a43e000057415645666d74201000000001000100401f0000401f00000100080064617461803e0000', 'hex'),
  Buffer.alloc(16000, 128),
]);

test('photos are stored without their location, and look the same', async () => {
  const names = ['located.jpg', 'progressive.jpg', 'located.png', 'located.webp', 'located.avif'];
  const tiff = Buffer.from('II*\0Secretville');
  await page.setInputFiles('#attach-input', [
    ...names.map((name) => ({ name, mimeType: 'image/jpeg', buffer: sample(name) })),
    { name: 'scan.tif', mimeType: 'image/tiff', buffer: tiff },
  ]);
  await page
    .locator('.upload[data-state="failed"]', { hasText: 'may tell where it was taken' })
    .getByText('Upload anyway')
    .click();
  await page.locator('.upload[data-state="stored"]').nth(names.length).waitFor();
  assert.equal(await page.locator('.upload', { hasText: 'location and camera details removed' }).count(), names.length);
  await page.press('#composer-text', 'Enter');
  await page.locator('.message:not(.is-sending) .attachments').waitFor();
  const [{ files }] = (await client.call('ReadHistory', { channelId: 'general' })).messages.slice(-1);
  const stored = await Promise.all(
    files.map(async ({ fileId }) => Buffer.from(await (await client.download(fileId)).arrayBuffer())),
  );
  assert.deepEqual(stored.pop(), tiff);
  const drawn = (bytes) =>
    page.evaluate(
      async (numbers) => {
        const image = await createImageBitmap(new Blob([Uint8Array.from(numbers)]));
        const context = new OffscreenCanvas(image.width, image.height).getContext('2d');
        context.drawImage(image, 0, 0);
        return `${image.width} ${context.getImageData(0, 0, image.width, image.height).data.join()}`;
      },
      [...bytes],
    );
  for (const [i, name] of names.entries()) {
    assert.ok(!stored[i].includes('Secretville'), name);
    assert.equal(await drawn(stored[i]), await drawn(sample(name)), name);
  }
});

test('a video is stored without its location, or waits for Upload anyway', async () => {
  // A Matroska tag with the name LOCATION.
  const tag = Buffer.from(
    '\x12\x54\xc3\x67\x9f\x73\x73\x9c\x67\xc8\x99\x45\xa3\x88LOCATION\x44\x87\x8bSecretville',
    'latin1',
  );
  const webm = Buffer.concat([sample('clip.webm'), tag]);
  const avi = Buffer.from('RIFF\0\0\0\0AVI LISTSecretville');
  await page.setInputFiles('#attach-input', [
    { name: 'located.webm', mimeType: 'video/webm', buffer: webm },
    { name: 'drive.avi', mimeType: 'video/x-msvideo', buffer: avi },
  ]);
  await page.locator('.upload[data-state="failed"]', { hasText: 'drive.avi' }).getByText('Upload anyway').click();
  await page.locator('.upload[data-state="stored"]').nth(1).waitFor();
  await page.press('#composer-text', 'Enter');
  await page.locator('.message:not(.is-sending)', { hasText: 'drive.avi' }).waitFor();
  const [{ files }] = (await client.call('ReadHistory', { channelId: 'general' })).messages.slice(-1);
  const [cleaned, kept] = await Promise.all(
    files.map(async ({ fileId }) => Buffer.from(await (await client.download(fileId)).arrayBuffer())),
  );
  assert.deepEqual([cleaned.includes('Secretville'), cleaned.length, kept], [false, webm.length, avi]);
});

test('video and audio play until their message is deleted, and what cannot be played can be downloaded', async () => {
  for (const [kind, name, type, data] of [
    ['video', 'clip.webm', 'video/webm', sample('clip.webm')],
    ['audio', 'note.wav', 'audio/wav', WAVE],
  ]) {
    const { sequence } = await post(name, type, data);
    await page.getByTitle(`Play ${name}`).click();
    await page.waitForFunction((tag) => document.querySelector(`#file-dialog ${tag}`)?.currentTime > 0, kind);
    await client.send({ channelId: 'general', kind: 'DELETE', targetSequence: sequence });
    await page.locator('#file-dialog').waitFor({ state: 'detached' });
  }
  await post('page.xml', 'video/x+xml', '<a/>');
  await page.getByTitle('Download page.xml').waitFor();
  await post('broken.mp4', 'video/mp4', 'no video');
  await page.getByTitle('Play broken.mp4').click();
  await page.locator('#file-dialog [role=alert]', { hasText: 'cannot play' }).waitFor();
  assert.deepEqual(await findings(page), []);
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.locator('#file-dialog').getByText('Download', { exact: true }).click(),
  ]);
  assert.equal(readFileSync(await download.path(), 'utf8'), 'no video');
  await page.keyboard.press('Escape');
});

test('a link opens its file after the login, or says that it is gone', async () => {
  const { fileId, sequence } = await post('Zoë; 100%.png', 'image/png', sample('located.png'));
  const other = await visit(browser, `${team.url}#file=${fileId}`, WITHOUT_WORKER);
  await other.locator('#login-form').getByLabel('Username').fill('ann');
  await other.locator('#login-form input[type=password]').fill(PASSWORD);
  await other.keyboard.press('Enter');
  await other.locator('#file-dialog:has(img)', { hasText: 'Zoë; 100%.png' }).waitFor();
  await other.waitForURL(/#general$/);
  await client.send({ channelId: 'general', kind: 'DELETE', targetSequence: sequence });
  for (const [id, hasText] of [
    [fileId, 'was deleted'],
    ['../../metrics', 'damaged'],
    [fileId.slice(1), 'was deleted'],
  ]) {
    await page.evaluate((hash) => {
      window.location.hash = hash;
    }, `#file=${id}`);
    await page.locator('#file-dialog [role=alert]', { hasText }).waitFor();
    assert.match(page.url(), /#general$/);
  }
});
