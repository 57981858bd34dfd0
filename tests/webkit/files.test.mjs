// Text files, PDFs and voice messages in WebKit, at a phone's width and behind a round trip of 300 ms.
import assert from 'node:assert/strict';
import { join as joinPath } from 'node:path';
import { after, before, test } from 'node:test';
import { launch, WITHOUT_WORKER } from '../e2e/lib/browser.mjs';
import { RETRY, press, see } from '../e2e/lib/office.mjs';
import { cornerColor, pdfOf } from '../e2e/lib/pdf.mjs';
import { SlowLink } from '../e2e/lib/slow_link.mjs';
import { PASSWORD, SETUP_CODE, Team, join } from '../e2e/lib/team.mjs';
import { WebKit } from './webkit.mjs';

const channelId = 'general';
const page = new WebKit();
let team, link, ann, chromium;

before(async () => {
  team = await Team.start(1);
  link = await SlowLink.start(team.cluster.nodes[0].http, { roundTripMs: 300 });
  await page.start(joinPath(team.cluster.dir, 'webkit'));
  ann = await team.register(SETUP_CODE, 'ann');
  await ann.call('CreateChannel', { channelId }, RETRY);
  await join([ann], channelId);
  const { code } = await ann.call('CreateInvite', { roles: ['member'] }, RETRY);
  await page.load(`${link.url}#invite=${code}`);
  await page.type('#invite-form [autocomplete=username]', 'bea');
  await page.type('#invite-password', PASSWORD);
  await page.click('#invite-form [type=submit]');
  await page.seeNo('#invite-form');
  await page.see('#app');
  const bea = team.connect();
  await bea.login({ userId: 'bea', password: PASSWORD });
  await join([bea], channelId);
  await page.load(`${link.url}#${channelId}`);
  await page.see('#composer-text:enabled');
});

after(async () => {
  await Promise.all([page.stop(), chromium?.close()]);
  link?.close();
  await team?.stop();
});

async function post(name, data) {
  const { fileId } = await ann.upload({ channelId, name, data });
  await ann.send({ channelId, fileIds: [fileId] });
}

async function closeViewer() {
  await page.click('#document-dialog [aria-label="Close"]');
  await page.seeNo('#document-dialog');
}

test('a log from Windows shows its first lines, and opens', async () => {
  const lines = Array.from({ length: 1500 }, (_, i) => `Zoë ${i + 1}\r\n`);
  await post('setup.log', Buffer.from(`\ufeff${lines.join('')}`, 'utf16le'));
  await page.see('text-excerpt', 'Zoë 5');
  await page.click('.file-card', 'setup.log');
  await page.click('#document-dialog [aria-label="Next page"]');
  await page.see('.text-page [data-line="1500"]', 'Zoë 1500');
  await closeViewer();
});

test('a PDF is drawn page by page', async () => {
  await post('plan.pdf', pdfOf(['First page', 'Second page']));
  await page.click('.file-card', 'plan.pdf');
  await page.see('.pdf-text', 'First page');
  assert.deepEqual(await page.evaluate(cornerColor), [255, 0, 0]);
  await page.click('#document-dialog [aria-label="Next page"]');
  await page.see('.pdf-text', 'Second page');
  await closeViewer();
});

test('what Chromium has recorded plays to its end', async () => {
  chromium = await launch('--use-fake-device-for-media-stream', '--use-fake-ui-for-media-stream');
  const sender = await team.open(chromium, ann, `#${channelId}`, WITHOUT_WORKER);
  await press(sender, 'Record voice message');
  await see(sender, '.recorder-time', /^0:(0[3-9]|[1-5])/);
  await press(sender, 'Send voice message');
  await page.click('voice-player button');
  await page.until('the sound', () => page.evaluate(() => document.querySelector('voice-player input')?.value > 1));
  await page.see('voice-player span', 'Voice message');
});
