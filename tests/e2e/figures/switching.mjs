// What it costs the browser to switch channels, for an account with many conversations and for one with few. It prints
// its rounds as JSON, for `./do bench --only browser`; bench/README.md has the method.
//
//   node tests/e2e/figures/switching.mjs ROUNDS FEW MANY
import { until } from '../../integration/lib/cluster.mjs';
import { WITHOUT_WORKER, assertNoComplaints, launchFull } from '../lib/browser.mjs';
import { LAPTOP, settled } from '../lib/demo.mjs';
import { SETUP_CODE, Team } from '../lib/team.mjs';

const RETRY = { retry: true };
const VISITED = ['general', ...Array.from({ length: 9 }, (_, i) => `channel-${i}`)];
const HISTORY = 100; // messages in each visited channel
const UNREAD_EVERY = 7; // of the other conversations
const PATTERNS = 50; // of ticket links, which is the limit
const YEAR_MS = 365 * 86400000;

const [rounds, ...sizes] = process.argv.slice(2).map(Number);
if (sizes.length !== 2 || !(rounds > 0) || !sizes.every((size) => size >= VISITED.length)) {
  console.error(
    `usage: node tests/e2e/figures/switching.mjs ROUNDS FEW MANY, with at least ${VISITED.length} conversations`,
  );
  process.exit(2);
}

const lastTexts = new Map();

async function importChannel(request, texts, authorId, unixMs) {
  const { channelId } = await admin.call('ImportChannel', request, RETRY);
  const messages = texts.map((text, i) => ({
    sourceKey: `m${i}`,
    authorId,
    timestampUnixMs: unixMs + i * 600000,
    payload: btoa(text),
  }));
  await admin.call('ImportMessages', { channelId, messages }, RETRY);
  return channelId;
}

async function addVisited(channelId, memberIds) {
  const texts = Array.from(
    { length: HISTORY },
    (_, i) => `Message ${i} of ${channelId}, with **bold** text, T${i % PATTERNS}-${i} and https://example.org/${i}`,
  );
  await importChannel({ sourceKey: channelId, channelId, memberIds }, texts, 'admin', Date.now() - YEAR_MS);
  lastTexts.set(channelId, `Message ${HISTORY - 1} of ${channelId}`);
}

// Six of ten are public, one is private and three are direct, with last messages from all over the year.
async function addOther(userId, number, count) {
  const name = `other-${userId}-${number}`;
  const kind = ['PRIVATE', 'DIRECT', 'DIRECT', 'DIRECT'][number % 10] ?? 'PUBLIC';
  if (kind === 'DIRECT')
    await admin.call(
      'CreateUser',
      { userId: name, displayName: `Colleague ${number} of ${userId}`, roles: ['member'] },
      RETRY,
    );
  const authorId = kind === 'DIRECT' ? name : 'admin';
  const request = { sourceKey: name, kind, channelId: name, name, memberIds: [userId, authorId] };
  const channelId = await importChannel(
    request,
    ['Hello'],
    authorId,
    Date.now() - Math.round((YEAR_MS * (number + 1)) / count),
  );
  if (kind !== 'DIRECT' && number % UNREAD_EVERY === 0) await admin.send({ channelId, text: 'Still unread' });
}

async function openTab(client) {
  const page = await team.open(browser, client, `#${VISITED.at(-1)}`, { viewport: LAPTOP, ...WITHOUT_WORKER });
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' });
  return { client, page, devtools };
}

async function cpuMs({ devtools }) {
  const { metrics } = await devtools.send('Performance.getMetrics');
  const [mainThreadMs, processMs] = ['ThreadTime', 'ProcessTime'].map(
    (wanted) => metrics.find(({ name }) => name === wanted).value * 1000,
  );
  return { mainThreadMs, processMs };
}

// Runs in the page: follows a link to the channel, and resolves to the time until a frame has shown `text`.
function show([channelId, text]) {
  const begin = performance.now();
  return new Promise((resolve) => {
    const observer = new MutationObserver(() => {
      if (!document.getElementById('messages').textContent.includes(text)) return;
      observer.disconnect();
      requestAnimationFrame(() => setTimeout(() => resolve(performance.now() - begin)));
    });
    observer.observe(document.getElementById('messages'), { childList: true, subtree: true });
    window.location.hash = channelId;
  });
}

// The cost of one switch: the mean of a tour through the visited channels, with all the work that follows it.
async function tour(tab) {
  await settled(tab.page);
  const before = await cpuMs(tab);
  let shownMs = 0;
  for (const channelId of VISITED) {
    shownMs += await tab.page.evaluate(show, [channelId, lastTexts.get(channelId)]);
    await until(`the read mark of ${channelId}`, async () => {
      const { rows } = await tab.client.call(
        'ListUnread',
        { joinedOnly: true, afterChannelId: channelId.slice(0, -1), limit: VISITED.length },
        RETRY,
      );
      return Number(rows.find((row) => row.channelId === channelId).unread) === 0;
    });
  }
  await settled(tab.page);
  const after = await cpuMs(tab);
  const totals = {
    shownMs,
    mainThreadMs: after.mainThreadMs - before.mainThreadMs,
    processMs: after.processMs - before.processMs,
  };
  return Object.fromEntries(Object.entries(totals).map(([name, total]) => [name, total / VISITED.length]));
}

async function tours(tabs, round) {
  const results = [];
  for (const index of round % 2 ? [1, 0] : [0, 1]) results[index] = await tour(tabs[index]);
  return { few: results[0], many: results[1] };
}

// Tours of one tab, without ticket links and with them.
async function linkTours(tab, round) {
  const results = {};
  for (const count of round % 2 ? [0, PATTERNS] : [PATTERNS, 0]) {
    const patterns = Array.from({ length: count }, (_, i) => ({ prefix: `T${i}-`, url: 'https://example.org/{id}' }));
    await admin.call('SetLinks', { patterns }, RETRY);
    await tab.page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
    await tab.page
      .locator('a.ticket')
      .last()
      .waitFor({ state: count > 0 ? 'attached' : 'detached' });
    results[count > 0 ? 'many' : 'few'] = await tour(tab);
  }
  return results;
}

async function sendNews(round) {
  for (const channelId of VISITED) {
    lastTexts.set(channelId, `News ${round} of ${channelId}`);
    await admin.send({ channelId, text: lastTexts.get(channelId) });
  }
}

const [browser, team] = await Promise.all([launchFull(), Team.start(1)]);
let admin;
try {
  admin = await team.register(SETUP_CODE, 'admin');
  const { code } = await admin.call('CreateInvite', { roles: ['member'], maxUses: 2 }, RETRY);
  const userIds = ['few', 'many'];
  const clients = await Promise.all(userIds.map((userId) => team.register(code, userId)));
  await Promise.all(VISITED.map((channelId) => addVisited(channelId, userIds)));
  for (const [index, userId] of userIds.entries()) {
    const count = sizes[index] - VISITED.length;
    for (let number = 0; number < count; number += 1) await addOther(userId, number, count);
  }
  const tabs = await Promise.all(clients.map(openTab));
  await tours(tabs, 0); // warms up the compiler and the caches
  const results = { read: [], unread: [], links: [] };
  for (let round = 0; round < rounds; round += 1) {
    results.read.push(await tours(tabs, round));
    await sendNews(round);
    results.unread.push(await tours(tabs, round));
  }
  for (let round = 0; round < rounds; round += 1) results.links.push(await linkTours(tabs[0], round));
  for (const { page } of tabs) assertNoComplaints(page);
  console.log(JSON.stringify(results));
} finally {
  await browser.close();
  await team.stop();
}
process.exit(0);
