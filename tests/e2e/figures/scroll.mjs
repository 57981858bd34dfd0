// How smoothly long lists scroll: the longest tasks of the page, from a trace of Chromium.
//
//   node tests/e2e/figures/scroll.mjs [CHANNELS [MESSAGES]]
//
// A real cluster has the channels, and one channel the messages. The page scrolls through both by the wheel.
// What counts is processor time of the page's main thread in one frame, which does not depend on what else the
// machine does; the time that passed is printed beside it.
import { readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { WebSocket } from 'ws';
import { connect } from '../../../web/raftogram.js';
import { Cluster } from '../../integration/lib/cluster.mjs';
import { launchFull, visit } from '../lib/browser.mjs';

const channels = Number(process.argv[2] ?? 5000);
const messages = Number(process.argv[3] ?? 100000);
const LIMIT_MS = 50;
const WORDS = 'the log says that a majority has it on disk before anybody reads so much as a word of what was written there'.split(' ');

const cluster = await Cluster.start();
const client = connect(cluster.nodes.map((node) => `http://${node.http}`), { WebSocket });
const browser = await launchFull();
const tracePath = join(tmpdir(), `raftogram-trace-${process.pid}.json`);

async function fill() {
  for (let i = 0; i < channels; i += 100) {
    await Promise.all(Array.from({ length: Math.min(100, channels - i) }, (_, k) =>
      client.call('CreateChannel', { channelId: `channel-${i + k}`, name: `Channel ${i + k}` }, { retry: true })));
  }
  for (let i = 0; i < messages; i += 1000) {
    const batch = Array.from({ length: Math.min(1000, messages - i) }, (_, k) => {
      const n = i + k + 1;
      const text = n % 29 === 0 ? `\`\`\`js\nconst n = ${n};\n\`\`\`` : `${n} ${WORDS.slice(0, 3 + (n * 7) % 18).join(' ')}${n % 11 === 0 ? ' **and** see https://example.org/x' : ''}`;
      return { channelId: 'channel-0', authorId: `writer ${Math.floor(n / 3) % 7}`, text, clientMessageId: `m${n}`, targetSequence: n % 37 === 0 ? n - 30 : 0 };
    });
    await client.call('SendMessages', { messages: batch }, { retry: true, timeoutMs: 60000 });
  }
}

// The tasks of the page's main thread, the longest by processor time first.
function tasksOf(trace) {
  const { traceEvents } = JSON.parse(trace);
  const main = traceEvents.find((event) => event.name === 'thread_name' && event.args.name === 'CrRendererMain');
  return traceEvents.filter((event) => event.name === 'RunTask' && event.ph === 'X' && event.pid === main.pid && event.tid === main.tid)
    .map((event) => ({ processorMs: (event.tdur ?? event.dur) / 1000, passedMs: event.dur / 1000 }))
    .sort((a, b) => b.processorMs - a.processorMs);
}

async function scroll(page, what, selector, { step, count }) {
  await page.locator(selector).hover();
  await page.waitForTimeout(1500);
  await browser.startTracing(page, { path: tracePath, categories: ['disabled-by-default-devtools.timeline', 'toplevel', 'devtools.timeline'] });
  for (let i = 0; i < count; i += 1) {
    await page.mouse.wheel(0, step);
    await page.waitForTimeout(16);
  }
  await page.waitForTimeout(500);
  await browser.stopTracing();
  const tasks = tasksOf(readFileSync(tracePath, 'utf8'));
  const long = tasks.filter(({ processorMs }) => processorMs > LIMIT_MS).length;
  console.log(`${what}: ${tasks.length} tasks, the longest ${tasks.slice(0, 5).map(({ processorMs, passedMs }) =>
    `${processorMs.toFixed(1)} (${passedMs.toFixed(1)})`).join(', ')} ms of processor time (passed); ${long} over ${LIMIT_MS} ms`);
  return long;
}

let long = 0;
try {
  await fill();
  console.log(`${channels} channels, ${messages} messages in one`);
  const page = await visit(browser, `http://${cluster.nodes[0].http}/#channel-0/${Math.ceil(messages / 2)}`, { name: 'Ann' });
  await page.locator('.is-marked').waitFor({ timeout: 60000 });
  await page.waitForTimeout(5000); // all channels are listed
  long += await scroll(page, 'messages, upwards', '#timeline', { step: -600, count: 300 });
  long += await scroll(page, 'messages, downwards', '#timeline', { step: 600, count: 300 });
  long += await scroll(page, 'channels', '#channels', { step: 900, count: 200 });
} finally {
  client.close();
  await browser.close();
  await cluster.destroy();
  rmSync(tracePath, { force: true });
}
process.exit(long > 0 ? 1 : 0);
