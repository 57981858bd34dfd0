// The time from Accept until both sides of a direct call receive sound. It prints its rounds as JSON, for
// `./do bench --only calls`, which runs it in a network with only loopback.
//
//   node tests/e2e/figures/accepting.mjs ROUNDS
import assert from 'node:assert/strict';
import { networkInterfaces } from 'node:os';
import { until } from '../../integration/lib/cluster.mjs';
import { WITHOUT_WORKER, assertNoComplaints } from '../lib/browser.mjs';
import { enterCall, launchForCalls, linksOf, observeCalls } from '../lib/calls.mjs';
import { RETRY, press } from '../lib/office.mjs';
import { SETUP_CODE, Team } from '../lib/team.mjs';

const rounds = Number(process.argv[2]);
assert.ok(rounds > 0, 'usage: node tests/e2e/figures/accepting.mjs ROUNDS');
assert.deepEqual(Object.keys(networkInterfaces()), ['lo'], 'it must run in a network that has only loopback');

// The fake microphone beeps only once a second, so this waits for packets and not for their energy.
async function firstSoundAt(page) {
  await until('sound', async () => (await linksOf(page)).some(({ packets }) => packets > 0), { every: 20 });
  return Date.now();
}

// Each round has new people, since a caller may ring the same person only three times.
async function measure(code, round) {
  const clients = await Promise.all(['ann', 'bob'].map((name) => team.register(code, `${name}${round}`)));
  const { channel } = await clients[0].call('OpenDirect', { userIds: [`bob${round}`] }, RETRY);
  const pages = await Promise.all(
    clients.map((client) => team.open(browser, client, `#${channel.channelId}`, WITHOUT_WORKER)),
  );
  const [caller, callee] = pages;
  await Promise.all(pages.map((page) => page.evaluate(observeCalls)));
  await callee.evaluate(() =>
    document.addEventListener('click', () => Object.assign(window, { clickedAt: Date.now() }), { capture: true }),
  );
  await enterCall(caller);
  await press(callee, 'Accept');
  const heardAt = Math.max(...(await Promise.all(pages.map(firstSoundAt))));
  const soundMs = heardAt - (await callee.evaluate(() => window.clickedAt));
  await Promise.all(pages.map((page) => page.context().close()));
  pages.forEach(assertNoComplaints);
  return { soundMs };
}

const [browser, team] = await Promise.all([launchForCalls(), Team.start(1)]);
try {
  const root = await team.register(SETUP_CODE, 'root');
  const { code } = await root.call('CreateInvite', { roles: ['member'], maxUses: 2 * rounds }, RETRY);
  const results = [];
  for (let round = 0; round < rounds; round++) results.push(await measure(code, round));
  console.log(JSON.stringify(results));
} finally {
  await browser.close();
  await team.stop();
}
