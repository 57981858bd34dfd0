// Three people hold a call with a camera and a screen, on a cluster as `raftogramctl init` writes it, over TLS alone.
// Long: three browsers encode media while each node is killed and started again.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { InitCluster } from '../../integration/lib/init.mjs';
import { isInLoopback } from '../../integration/lib/loopback.mjs';
import { WITHOUT_WORKER, assertNoComplaints, visit } from '../lib/browser.mjs';
import {
  enterCall,
  hears,
  heldDevices,
  launchForCalls,
  linksOf,
  observeCalls,
  pressInCall,
  receives,
} from '../lib/calls.mjs';
import { see } from '../lib/office.mjs';

const PEOPLE = ['ann', 'bob', 'cy'];

// Runs in a page. takeGap() returns the longest time without an audio packet on any connection, since its last call.
function measureGaps() {
  let longest = 0;
  const lastAt = new Map();
  setInterval(() => {
    for (const connection of window.connections) {
      const [source] = connection.getReceivers()[0]?.getSynchronizationSources() ?? [];
      if (!source) continue;
      longest = Math.max(longest, source.timestamp - (lastAt.get(connection) ?? source.timestamp));
      lastAt.set(connection, source.timestamp);
    }
  }, 50);
  window.takeGap = () => {
    const gap = Math.round(longest);
    longest = 0;
    return gap;
  };
}

async function run(t) {
  const browser = await launchForCalls('--ignore-certificate-errors'); // Chromium has no option that adds a CA
  t.after(() => browser.close());
  const folder = mkdtempSync(join(tmpdir(), 'raftogram-calls-'));
  const hosts = { node1: '127.0.0.1', node2: '127.0.0.1', node3: '127.0.0.1' };
  const cluster = await InitCluster.start(join(folder, 'cluster'), hosts);
  t.after(async () => {
    await cluster.stop();
    rmSync(folder, { recursive: true });
  });
  const call = async (method, body, token) => {
    const { status, text, json } = await cluster.call(cluster.nodes[0], method, body, token);
    assert.equal(status, 200, text);
    return json;
  };
  const register = (code, userId) => call('Accounts/Register', { code, userId, password: 'long enough' });
  const { token } = await register(decodeURIComponent(cluster.setupUrl.split('=').at(-1)), 'root');
  const { code } = await call('Accounts/CreateInvite', { roles: ['member'], maxUses: 3 }, token);
  const sessions = await Promise.all(PEOPLE.map((userId) => register(code, userId)));
  const { channelId } = (await call('Messenger/CreatePrivateChannel', { name: 'room', memberIds: PEOPLE }, token))
    .channel;
  const participants = async () => (await call('Calls/GetCall', { channelId }, token)).call.participants;

  const pages = [];
  for (const [i, userId] of PEOPLE.entries()) {
    const session = { token: sessions[i].token, expiresUnixMs: sessions[i].expiresUnixMs, userId };
    const page = await visit(browser, `https://${cluster.nodes[i].httpAddr}/#${channelId}`, {
      session,
      ...WITHOUT_WORKER,
    });
    await page.evaluate(observeCalls, { isTlsOnly: true });
    await page.evaluate(measureGaps);
    pages.push(page);
  }
  const [ann, bob, cy] = pages;
  await enterCall(ann);
  await see(ann, '.call-title', 'Nobody else is here');
  await enterCall(bob);
  const joinedAt = performance.now();
  await until('the first sound', async () => (await linksOf(bob))[0]?.packets > 0);
  t.diagnostic(`first sound after ${Math.round(performance.now() - joinedAt)} ms`);
  await enterCall(cy);
  await pressInCall(ann, 'Start camera');
  await pressInCall(bob, 'Share screen');

  async function goesOn() {
    const links = (await Promise.all(pages.map((page) => hears(page, 2)))).flat();
    await Promise.all([receives(cy, 'cameraFrames', 2, 1), receives(cy, 'screenFrames', 2, 1)]);
    assert.deepEqual(new Set(links.map(({ relayProtocol }) => relayProtocol)), new Set(['tls']));
    return links;
  }
  const takeGaps = () => Promise.all(pages.map((page) => page.evaluate(() => window.takeGap())));

  await goesOn();
  const before = await participants();
  let relaysLost = 0;
  for (const node of cluster.nodes) {
    const usesNode = ({ url }) => url.includes(node.httpAddr);
    const relayed = (await goesOn()).filter(usesNode).length;
    relaysLost += relayed;
    await takeGaps();
    await node.process.stop('SIGKILL');
    await until('other relays', async () => !(await goesOn()).some(usesNode));
    await goesOn();
    t.diagnostic(`${node.nodeId} relayed ${relayed} of 6 streams; gaps in ms: ${(await takeGaps()).join(', ')}`);
    cluster.run(node);
    await cluster.ready(node);
  }
  assert.ok(relaysLost >= 6);
  assert.deepEqual(await participants(), before, 'nobody has rejoined');

  // This page ignores its removal, so the others and the relay have to enforce it.
  await cy.evaluate(() => {
    RTCPeerConnection.prototype.close = () => {};
  });
  await call('Messenger/RemoveChannelMember', { channelId, userId: 'cy' }, token);
  await see(cy, '.call-note', 'You were removed');
  assert.deepEqual(await heldDevices(cy), []);
  await Promise.all([hears(ann), hears(bob)]);
  const packetsOf = async (page) => (await linksOf(page)).map(({ packets }) => packets);
  const [heard, [start]] = [await packetsOf(cy), await packetsOf(ann)];
  await until('a second of sound for the others', async () => (await packetsOf(ann))[0] > start + 50);
  assert.equal(heard.length, 2);
  assert.deepEqual(await packetsOf(cy), heard);
  pages.forEach(assertNoComplaints);
}

const NAME = 'a call outlives each node, and a removed person hears nothing more';
if (isInLoopback(import.meta.url, NAME, true)) test(NAME, run);
