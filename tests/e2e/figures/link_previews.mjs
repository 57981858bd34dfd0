// How long a slow phone takes to open a channel whose 50 messages have link previews, and one with the same texts alone.
// It prints its rounds as JSON, for the row `links` of `./do bench --only phone`.
//
//   node tests/e2e/figures/link_previews.mjs ROUNDS
import { randomBytes } from 'node:crypto';
import { png } from '../../integration/lib/images.mjs';
import { WITHOUT_WORKER, assertNoComplaints, launchFull } from '../lib/browser.mjs';
import { PHONE, settled } from '../lib/demo.mjs';
import { previewOf } from '../lib/site.mjs';
import { SETUP_CODE, Team, join } from '../lib/team.mjs';

const MESSAGES = 50;
const CPU_SLOWDOWN = 4;
const NETWORK = { offline: false, latency: 150, downloadThroughput: 200_000, uploadThroughput: 94_000 }; // Lighthouse's slow 4G
const rounds = Number(process.argv[2]);

// 20 kB that do not compress, as a photo's thumbnail.
const picture = () => png(72, 72, () => randomBytes(72 * 4));

// Runs in the page: resolves to the time until a frame has shown the channel's last message.
function show(channelId) {
  const begin = performance.now();
  return new Promise((resolve) => {
    const observer = new MutationObserver(() => {
      if (!document.querySelector('#messages > :last-child')?.textContent.includes(channelId)) return;
      observer.disconnect();
      requestAnimationFrame(() => setTimeout(() => resolve(performance.now() - begin)));
    });
    observer.observe(document.getElementById('messages'), { childList: true, subtree: true });
    window.location.hash = channelId;
  });
}

const [browser, team] = await Promise.all([launchFull(), Team.start(1)]);
try {
  const admin = await team.register(SETUP_CODE, 'admin');
  await admin.call('SetLinkPreviews', { isEnabled: true }, { retry: true });
  await admin.call('CreateChannel', { channelId: 'general' });
  await join([admin], 'general');
  const page = await team.open(browser, admin, '#general', { viewport: PHONE, isMobile: true, ...WITHOUT_WORKER });
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('Network.enable');
  await devtools.send('Network.emulateNetworkConditions', NETWORK);
  await page.reload(); // for a socket on that network
  await devtools.send('Emulation.setCPUThrottlingRate', { rate: CPU_SLOWDOWN });

  // Each channel is new, so that the offline copy does not have it.
  const open = async (channelId, hasPreviews) => {
    await admin.call('CreateChannel', { channelId });
    for (let i = 0; i < MESSAGES; i += 1) {
      const url = `https://notes.example/${channelId}/${i}`;
      const linkPreviews = hasPreviews ? [previewOf(url, `Page ${i} of the notes`, picture())] : [];
      await admin.send({ channelId, text: `This is worth reading: ${url}`, linkPreviews });
    }
    await page.evaluate(() => window.location.assign('#general'));
    await settled(page);
    const shownMs = await page.evaluate(show, channelId);
    if (hasPreviews) await page.locator('#messages > :last-child .page-picture > img').waitFor();
    await settled(page);
    return shownMs;
  };
  const results = [];
  for (let round = 0; round <= rounds; round += 1) {
    const result = {};
    for (const kind of round % 2 ? ['plain', 'previews'] : ['previews', 'plain'])
      result[`${kind}Ms`] = await open(`${kind}-${round}`, kind === 'previews');
    results.push(result);
  }
  assertNoComplaints(page);
  console.log(JSON.stringify(results.slice(1))); // the first has warmed up the compiler
} finally {
  await browser.close();
  await team.stop();
}
process.exit(0);
