// A link and its preview in WebKit, at a phone's width.
import assert from 'node:assert/strict';
import { join as joinPath } from 'node:path';
import { after, before, test } from 'node:test';
import { RETRY } from '../e2e/lib/office.mjs';
import { startSite } from '../e2e/lib/site.mjs';
import { SETUP_CODE, Team, join } from '../e2e/lib/team.mjs';
import { BUILD } from '../integration/lib/cluster.mjs';
import { WebKit } from './webkit.mjs';

const channelId = 'general';
const page = new WebKit();
let site, team, ann;

before(async () => {
  site = await startSite();
  team = await Team.start(1, { extra: site.extra });
  await page.start(joinPath(team.cluster.dir, 'webkit'));
  ann = await team.register(SETUP_CODE, 'ann', 'Ann');
  await ann.call('SetLinkPreviews', { isEnabled: true }, RETRY);
  await ann.call('CreateChannel', { channelId }, RETRY);
  await join([ann], channelId);
  const { token, expiresUnixMs } = ann.session;
  await page.load(team.url);
  await page.evaluate(
    (session) => localStorage.setItem('raftogram.session', session),
    JSON.stringify({ token, expiresUnixMs, userId: 'ann' }),
  );
  await page.load(`${team.url}#${channelId}`);
});

after(async () => {
  await page.stop();
  await team?.stop();
});

const seePicture = () =>
  page.until('the picture', () =>
    page.evaluate(() => document.querySelector('#messages .page-picture > img')?.naturalWidth),
  );

test('a typed link gets its card, which is sent and has its picture on the next visit', async () => {
  await page.see('#timeline[aria-busy=false]');
  await page.type('#composer-text:enabled', `${site.url}outage explains it`);
  await page.see('.preview-tray .page-card', 'About outage');
  await page.click('#send-button:enabled');
  await seePicture();
  await page.load(`${team.url}#${channelId}`);
  await seePicture();
  assert.deepEqual(site.requests, ['/outage']);
});

test('a long link is drawn short, and is selected whole', async () => {
  const url = `https://grafana.example/d/latency?${'var-service=payments&'.repeat(20)}to=now`;
  await ann.send({ channelId, text: url });
  await page.see('#messages a', url);
  const [height, selected] = await page.evaluate(() => {
    const link = document.querySelector('.link-middle').parentElement;
    getSelection().selectAllChildren(link);
    return [link.getBoundingClientRect().height, String(getSelection())];
  });
  assert.deepEqual([height < 60, selected], [true, url]);
  if (process.env.RAFTOGRAM_SCREENS) await page.screenshot(joinPath(BUILD, 'screenshots/webkit-link-previews.png'));
});
