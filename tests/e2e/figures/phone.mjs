// The section `phone` of ./do bench, which bench/README.md describes. Prints JSON.
//   node tests/e2e/figures/phone.mjs [first warm unchanged channel back full photos] [--trace]
import { readdirSync, readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { delay, until } from '../../integration/lib/cluster.mjs';
import { launchFull, textOfFrame } from '../lib/browser.mjs';
import { Demo, PHONE } from '../lib/demo.mjs';
import { makePhotos } from '../lib/photos.mjs';
import { SlowLink } from '../lib/slow_link.mjs';

const SAMPLE_MS = 20;
const IDLE_SAMPLES = 8; // longer than the pauses in which the web UI collects its calls
const ROUNDS_MAX = 100;
const PREFETCH_MS = 3000; // after which the offline copy has asked for its previews
const PHOTOS = 12;
const KEPT_MAX = 40; // conversations
const [HOME, OTHER] = ['general', 'marketing'];

const {
  values: { trace },
  positionals,
} = parseArgs({ options: { trace: { type: 'boolean' } }, allowPositionals: true });
const wants = (...rows) => positionals.length === 0 || rows.some((row) => positionals.includes(row));

const statOf = (path) => readFileSync(`/proc/${path}/stat`, 'latin1').split(') ').at(-1).split(' ');
const unlessEnded = (read) => {
  try {
    return read();
  } catch {
    return [];
  }
};

// The threads of the node and the browser.
function ownThreads() {
  const parents = readdirSync('/proc')
    .filter(Number)
    .map((pid) => [pid, unlessEnded(() => statOf(pid))[1]]);
  const own = new Set([String(process.pid)]);
  for (const known of own) for (const [pid, parent] of parents) if (parent === known) own.add(pid);
  return [...own]
    .slice(1)
    .flatMap((pid) => unlessEnded(() => readdirSync(`/proc/${pid}/task`)).map((id) => `${pid}/task/${id}`));
}

const [browser, demo] = await Promise.all([launchFull(), Demo.start()]);
const link = await SlowLink.start(demo.cluster.nodes[0].http);
const total = () => link.bytes.up + link.bytes.down;
const frames = [];
let page;

// Resolves when only the link can cause anything more. Time in which a thread waits for a CPU or the disk does not count.
async function idle() {
  let threads = ownThreads();
  for (let samples = 0, seen = total(); samples < IDLE_SAMPLES; seen = total()) {
    await delay(SAMPLE_MS);
    if (seen !== total()) [samples, threads] = [0, ownThreads()];
    else if (!threads.some((path) => ['R', 'D'].includes(unlessEnded(() => statOf(path))[0]))) samples += 1;
  }
}

function traceSocket(socket) {
  const methods = new Map();
  socket.on('framesent', ({ payload }) => {
    for (const { id, method } of [JSON.parse(payload)].flat()) methods.set(id, method);
  });
  socket.on('framereceived', ({ payload }) => {
    const names = [JSON.parse(textOfFrame(payload))].flat().map(({ id, method }) => method ?? methods.get(id));
    frames.push(`${names.join('+')} ${Buffer.byteLength(payload)}`);
  });
}

// Runs in the page, which cannot be asked while it waits for its document.
function reportMessages() {
  let last = '';
  new MutationObserver(() => {
    const text = document.querySelector('#messages .text') ? document.getElementById('messages').textContent : '';
    if (text !== last) window.onShown((last = text));
  }).observe(document, { childList: true, characterData: true, subtree: true });
}

let shown = '';

// `readable` round trips bring the first messages, and `current` ones their last change.
async function measure(row, act, expected = '') {
  const [bytesBefore, result] = [total(), {}];
  let [last, counted, requests] = ['', { ...link.bytes }, ''];
  shown = '';
  link.requests.length = frames.length = 0;
  link.isLockStep = true;
  const acting = act();
  for (let round = 0, waits = 0; ; waits += 1) {
    if (waits > ROUNDS_MAX) throw new Error(`${row}: the web UI does not come to rest`);
    await idle();
    if (trace && requests) console.error(`${row} ${round}: ${requests} ${frames.splice(0).join(', ')}`);
    requests = '';
    if (shown) result.readable ??= round;
    if (shown !== last) [last, result.current] = [shown, round];
    if (link.isHolding) {
      requests = `${link.bytes.up - counted.up} B up, ${link.bytes.down - counted.down} B down: ${link.requests.splice(0).join(', ')}`;
      counted = { ...link.bytes };
      round += 1;
      link.step();
    } else if (shown && shown.includes(expected)) break;
  }
  link.isLockStep = false;
  await acting;
  return { ...result, bytes: total() - bytesBefore };
}

const start = (channelId) => page.goto(`${link.url}#${channelId}`, { waitUntil: 'commit' });
const switchTo = (channelId) =>
  page.evaluate((id) => {
    window.location.hash = id;
  }, channelId);

async function leave() {
  await page.goto('about:blank');
  await idle();
}

const keptIds = () =>
  page.evaluate(async () => {
    const { copy } = await import(new URL('app.js', document.querySelector('script[type=module]').src));
    return copy?.tails.all.map(({ channelId }) => channelId);
  });

// Opens the demo's conversations, and then new ones, until the offline copy is full.
async function fillCopy() {
  const { channels } = await demo.maya.call('ListChannels', {});
  for (let i = 0; (await keptIds())?.length < KEPT_MAX; i += 1) {
    const channelId = channels[i]?.channelId ?? `project-${i}`;
    if (!channels[i]) await demo.maya.send({ channelId, text: 'The first message' });
    await switchTo(channelId);
    await until(channelId, async () => (await keptIds()).includes(channelId));
    if (!channels[i]) await demo.maya.send({ channelId, text: 'One that arrives live' });
  }
  await switchTo(HOME);
  await delay(2 * PREFETCH_MS);
  await idle();
}

async function viewPhotos() {
  await leave();
  const before = link.bytes.files;
  await start('photos');
  for (let i = PHOTOS; i > 0; i -= 1) {
    const row = page.locator('#messages > li', { hasText: `Photo ${i}.` });
    await until(
      `photo ${i}`,
      () =>
        row.evaluate((element) => {
          element.scrollIntoView({ block: 'center' });
          return [...element.querySelectorAll('img')].some(({ naturalWidth }) => naturalWidth >= 300);
        }),
      { timeout: 120000 },
    );
  }
  await idle();
  return link.bytes.files - before;
}

try {
  const { token, expiresUnixMs } = demo.maya.session;
  const localStorage = [{ name: 'raftogram.session', value: JSON.stringify({ token, expiresUnixMs, userId: 'maya' }) }];
  const context = await browser.newContext({
    viewport: PHONE,
    deviceScaleFactor: wants('photos') ? 2 : 1,
    isMobile: true,
    hasTouch: true,
    reducedMotion: 'reduce',
    storageState: { origins: [{ origin: new URL(link.url).origin, localStorage }] },
  });
  page = await context.newPage();
  await page.exposeFunction('onShown', (text) => {
    shown = text;
  });
  await page.addInitScript(reportMessages);
  if (trace) page.on('websocket', traceSocket);
  const rows = {};
  if (wants('first')) rows.first = await measure('first', () => start(HOME));
  else await start(HOME);
  if (wants('warm', 'unchanged', 'channel', 'back', 'full')) {
    await until('the kept page', () => page.evaluate(() => caches.match('./').then(Boolean)));
    await page.evaluate(async () => {
      // what app.js does after a pause
      (await navigator.serviceWorker.ready).active.postMessage({
        namedBy: [document.querySelector('script[type=module]').src],
      });
    });
    await until(
      'the unread conversations',
      () =>
        page.evaluate(async () => {
          const { copy, store } = await import(new URL('app.js', document.querySelector('script[type=module]').src));
          return (
            !copy ||
            [...store.snapshot().counts].every(([channelId, { unread }]) => unread === 0 || copy.tails.get(channelId))
          );
        }),
      { every: 500, timeout: 60000 },
    );
    await delay(PREFETCH_MS);
    await idle();
  }
  if (wants('unchanged')) {
    await leave();
    rows.unchanged = await measure('unchanged', () => start(HOME));
  }
  if (wants('channel', 'back')) rows.channel = await measure('channel', () => switchTo(OTHER));
  if (wants('channel', 'back')) rows.back = await measure('back', () => switchTo(HOME));
  const author = await demo.login('yusuf-demir');
  if (wants('warm')) {
    const text = 'Sent while the phone was away';
    await leave();
    await author.send({ channelId: HOME, text });
    rows.warm = await measure('warm', () => start(HOME), text);
  }
  if (wants('full')) {
    await fillCopy();
    await leave();
    rows.full = await measure('full', () => start(HOME));
  }
  if (wants('photos')) {
    await leave();
    await demo.maya.call('CreateChannel', { channelId: 'photos' });
    await demo.maya.call('JoinChannel', { channelId: 'photos' });
    for (const [i, data] of (await makePhotos(page, PHOTOS)).entries()) {
      const { fileId } = await author.upload({
        channelId: 'photos',
        data,
        name: `IMG_${i}.jpg`,
        contentType: 'image/jpeg',
      });
      await author.send({ channelId: 'photos', text: `Photo ${i + 1}.`, fileIds: [fileId] });
    }
    rows.photos = { firstBytes: await viewPhotos(), secondBytes: await viewPhotos() };
  }
  console.log(JSON.stringify(rows));
} finally {
  await browser.close();
  link.close();
  await demo.stop();
}
