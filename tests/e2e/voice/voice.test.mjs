// Records and plays voice messages, with Chromium's fake microphone.
// Long: it waits for seconds of sound.
import assert from 'node:assert/strict';
import { after, afterEach, before, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { findings } from '../lib/axe.mjs';
import { assertNoComplaints, launch, shot, WITHOUT_WORKER } from '../lib/browser.mjs';
import { closeDetails, openDetails } from '../lib/details.mjs';
import { RETRY, press, see } from '../lib/office.mjs';
import { SETUP_CODE, Team, join } from '../lib/team.mjs';

const PHONE = { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true };
let browser, team, ann, page, channelId;
let channels = 0;

before(async () => {
  const microphone = ['--use-fake-device-for-media-stream', '--use-fake-ui-for-media-stream'];
  [browser, team] = await Promise.all([launch(...microphone), Team.start(1)]);
  ann = await team.register(SETUP_CODE, 'ann');
  await ann.call('CreateChannel', { channelId: 'other' }, RETRY);
});
afterEach(async () => {
  await page.context().close();
  assertNoComplaints(page);
});
after(async () => {
  await browser?.close();
  await team?.stop();
});

// Runs in the page. `window.asking` delays or refuses the permission.
function watchMicrophone() {
  const ask = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
  window.tracks = [];
  navigator.mediaDevices.getUserMedia = async (wanted) => {
    await window.asking?.();
    const stream = await ask(wanted);
    window.tracks.push(...stream.getTracks());
    return stream;
  };
}

async function begin(options) {
  channels += 1;
  channelId = `c${channels}`;
  await ann.call('CreateChannel', { channelId }, RETRY);
  await join([ann], channelId);
  page = await team.open(browser, ann, `#${channelId}`, { ...WITHOUT_WORKER, ...PHONE, ...options });
  await page.locator('#record-button:enabled').waitFor();
  await page.evaluate(watchMicrophone);
}

async function record(seconds = 1) {
  await press(page, 'Record voice message');
  await page.waitForFunction(
    (least) => /^0:(\d\d)/.exec(document.querySelector('.recorder-time')?.textContent)?.[1] >= least,
    seconds,
  );
}

const go = (id) => page.evaluate((hash) => window.location.assign(hash), `#${id}`);
const released = (count) =>
  page.waitForFunction(
    (length) => window.tracks.length === length && window.tracks.every(({ readyState }) => readyState === 'ended'),
    count,
  );
const storedFile = () =>
  until('the message', async () => (await ann.call('ReadHistory', { channelId }, RETRY)).messages?.[0]?.files[0]);
const hasPlayed = (within) =>
  page.waitForFunction((selector) => document.querySelector(selector)?.valueAsNumber > 0, `${within} [type=range]`);

test('a recording is heard before it is sent, and shows its duration before it is downloaded', async () => {
  await begin();
  await record(3);
  await shot(page, 'voice-recording');
  assert.deepEqual(await findings(page), []);
  await press(page, 'Stop and listen');
  await released(1);
  await press(page, 'Play', '#upload-tray');
  await hasPlayed('#upload-tray');
  await shot(page, 'voice-draft');
  const downloads = [];
  page.on('request', (request) => request.method() === 'GET' && /v1\/files/.test(request.url()) && downloads.push(1));
  await page.click('#send-button');
  const { contentType, durationMs, name } = await storedFile();
  assert.equal(contentType, 'audio/mp4');
  assert.match(name, /^voice-[\d-]+\.m4a$/);
  assert.ok(durationMs >= 3000);
  await see(page, '#messages .file-box voice-player', `0:${String(Math.round(durationMs / 1000)).padStart(2, '0')}`);
  await shot(page, 'voice-message');
  assert.deepEqual(downloads, []);
  await press(page, 'Play', '#messages .file-box');
  await hasPlayed('#messages');
  assert.deepEqual(await findings(page), []);
  await see(page, '#messages voice-player span:visible', 'Voice message'); // it has ended
});

test('discarding, leaving and a lost microphone release it, and only discarding drops the sound', async () => {
  await begin();
  await record();
  await press(page, 'Discard recording');
  await released(1);

  await record();
  await go('other');
  await released(2);
  assert.equal(await page.locator('.upload, .recorder').count(), 0);
  await go(channelId);
  await see(page, '#upload-tray voice-player');

  await record();
  await page.evaluate(() => window.tracks.at(-1).dispatchEvent(new Event('mute')));
  await see(page, '#upload-note', 'microphone has stopped');
  await released(3);
  await page.locator('#upload-tray voice-player').nth(1).waitFor();
  assert.equal(await page.locator('.upload').count(), 2);

  await page.evaluate(() => {
    window.asking = () => new Promise((done) => void (window.allow = done));
  });
  await press(page, 'Record voice message');
  await press(page, 'Discard recording');
  await page.evaluate(() => window.allow());
  await released(4);
});

test('a panel that covers the bar ends the recording, which waits to be sent', async () => {
  await begin();
  await record();
  await openDetails(page);
  await released(1);
  await closeDetails(page);
  await see(page, '#upload-tray voice-player');
  await page.click('#send-button');
  assert.ok((await storedFile()).durationMs >= 1000);
});

test('the buttons of the message box fit on the narrowest phones', async () => {
  await begin();
  await page.evaluate(() => document.getElementById('meeting-button').removeAttribute('hidden'));
  for (const screen of [320, 360]) {
    await page.setViewportSize({ width: screen, height: 640 });
    for (const text of ['', 'words']) {
      await page.fill('#composer-text', text);
      const boxes = await Promise.all(
        (await page.locator('#composer button:visible').all()).map((one) => one.boundingBox()),
      );
      await shot(page, `voice-narrow-${screen}`);
      for (const [i, { x, width }] of boxes.entries())
        assert.ok(width >= 24 && x + width <= (boxes[i + 1]?.x ?? screen - 10) + 0.5, JSON.stringify(boxes));
    }
  }
});

test('a refused or missing microphone is explained', async () => {
  await begin();
  for (const [name, words] of [
    ['NotAllowedError', 'Allow it in your browser'],
    ['NotFoundError', 'No microphone'],
    ['NotReadableError', 'Another app'],
  ]) {
    await page.evaluate((kind) => {
      window.asking = () => Promise.reject(new DOMException('', kind));
    }, name);
    await press(page, 'Record voice message');
    await see(page, '#upload-note', words);
  }
});

test('a recording ends after five minutes, and waits to be sent', async () => {
  await begin({ colorScheme: 'dark' });
  await record();
  await page.evaluate(() => {
    const now = performance.now.bind(performance);
    performance.now = () => now() + 5 * 60 * 1000;
  });
  await see(page, '#upload-note', 'limit of 5 minutes');
  await released(1);
  await see(page, '#upload-tray voice-player', '5:00');
  await shot(page, 'voice-limit');
});

test('a recording that is sent without a network survives a reload', async () => {
  await begin();
  await page.route(/v1\/(files|uploads)/, (route) => route.abort());
  await record();
  await press(page, 'Send voice message');
  await released(1);
  await see(page, '.outbox voice-player');
  await shot(page, 'voice-outbox');
  await page.waitForFunction(() => window.dispatchEvent(new Event('beforeunload', { cancelable: true })));
  await page.reload();
  await press(page, 'Play', '.outbox');
  await hasPlayed('.outbox');
  await page.unrouteAll();
  assert.ok((await storedFile()).durationMs >= 1000);
});

test('during an upgrade a recording is sent without its duration', async () => {
  await begin();
  const details = [{ type: 'google.rpc.ErrorInfo', debug: { reason: 'MEMBER_TOO_OLD' } }];
  await page.route(/durationMs=/, (route) =>
    route.fulfill({ status: 400, json: { code: 'failed_precondition', details } }),
  );
  await record();
  await press(page, 'Send voice message');
  assert.equal((await storedFile()).durationMs, undefined);
  page.complaints = page.complaints.filter((text) => !text.includes('400'));
});

test('a recording that is large enough for a resumable upload keeps its duration', async () => {
  await begin();
  await page.evaluate(() => {
    const data = new DataTransfer();
    data.items.add(
      Object.assign(new File([new Uint8Array(1 << 20)], 'a.m4a', { type: 'audio/mp4' }), { durationMs: 170_000 }),
    );
    window.dispatchEvent(new DragEvent('drop', { dataTransfer: data }));
  });
  await page.click('#send-button');
  assert.equal((await storedFile()).durationMs, 170_000);
  await press(page, 'Play', '#messages .file-box');
  await see(page, '#messages voice-player [role=alert]', 'cannot play');
});
