// Calls between Chromium and other implementations of WebRTC and TURN, all of them Debian's.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { WITHOUT_WORKER, assertNoComplaints } from '../e2e/lib/browser.mjs';
import { enterCall, hears, launchForCalls, observeCalls, pressInCall } from '../e2e/lib/calls.mjs';
import { FIREFOX, Firefox } from '../e2e/lib/firefox.mjs';
import { RETRY, see } from '../e2e/lib/office.mjs';
import { SETUP_CODE, Team } from '../e2e/lib/team.mjs';
import { isFree, until } from '../integration/lib/cluster.mjs';
import { isInLoopback } from '../integration/lib/loopback.mjs';
import { runs } from '../integration/lib/needs.mjs';

const PYTHON = '/usr/bin/python3'; // the one that has Debian's aiortc
const CALLER = fileURLToPath(new URL('caller.py', import.meta.url));
const COTURN_PORT = 3478;
const FIREFOX_DEVICES = {
  'media.navigator.streams.fake': true,
  'media.navigator.permission.disabled': true,
  'media.autoplay.default': 0,
  'network.manage-offline-status': false,
};

/** Runs a program until the test ends. `output` has what it has printed. */
function start(t, command, args, env = {}) {
  const child = Object.assign(spawn(command, args, { env }), { output: '' });
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (child.output += text));
  const exited = once(child, 'exit');
  t.after(() => child.kill('SIGKILL') && exited);
  return child;
}

/** Runs in a page: from now on it seems to get no audio packets, until it has made or answered another offer. */
function loseSound() {
  const [connection] = window.connections.slice(-1);
  const { sdp } = connection.localDescription;
  const ufrag = /a=ice-ufrag:\S+/.exec(sdp)[0];
  const getStats = connection.getStats.bind(connection);
  connection.getStats = async () => (connection.localDescription.sdp.includes(ufrag) ? new Map() : getStats());
}

function tests() {
  let browser, folder;
  before(async () => {
    browser = await launchForCalls();
    folder = mkdtempSync(join(tmpdir(), 'raftogram-webrtc-'));
  });
  after(async () => {
    await browser?.close();
    rmSync(folder, { recursive: true });
  });

  /** Starts a cluster with ann and bob in a private channel. ann has a page. */
  async function meet(t, { isGuest = false, ...options } = {}) {
    const team = await Team.start(1, options);
    t.after(() => team.stop());
    const ann = await team.register(SETUP_CODE, 'ann');
    const bob = await team.register((await ann.call('CreateInvite', { roles: ['member'] }, RETRY)).code, 'bob');
    if (isGuest) await ann.call('SetGuest', { userId: 'bob', isGuest }, RETRY);
    const { channelId } = (await ann.call('CreatePrivateChannel', { name: 'room', memberIds: ['bob'] }, RETRY)).channel;
    const open = async (client) => {
      const page = await team.open(browser, client, `#${channelId}`, WITHOUT_WORKER);
      t.after(() => page.context().close());
      await page.evaluate(observeCalls);
      return page;
    };
    return { team, ann, bob, channelId, open, page: await open(ann) };
  }

  test('a program on aiortc offers and answers, restarts, and is removed', async (t) => {
    const { team, ann, bob, channelId, page } = await meet(t);
    await enterCall(page);
    await see(page, '.call-title', 'Nobody else is here');
    const program = start(t, PYTHON, [CALLER, team.url, channelId], { RAFTOGRAM_TOKEN: bob.session.token });
    const prints = async (pattern) => {
      await until(pattern, () => pattern.test(program.output) || assert.fail(program.output));
      program.output = '';
    };
    for (const role of ['offerer', 'answerer']) {
      if (role === 'answerer') {
        await pressInCall(page, 'Leave call');
        await enterCall(page);
      }
      await prints(/heard ann \d/);
      t.diagnostic(`as ${role}: ${JSON.stringify(await hears(page))}`);
      await page.evaluate(loseSound);
      await prints(/heard ann [2-9]/);
      await hears(page);
    }
    await ann.call('RemoveChannelMember', { channelId, userId: 'bob' }, RETRY);
    await prints(/ended/);
    assertNoComplaints(page);
  });

  // Firefox gathers no candidates in a network with only loopback, so no media can flow here.
  test('Firefox and Chromium accept each other’s offers, and Firefox releases its devices', async (t) => {
    const { team, bob, channelId, page } = await meet(t, { isGuest: true });
    const firefox = await Firefox.start(t, join(folder, 'firefox'), FIREFOX_DEVICES);
    const { token, expiresUnixMs } = bob.session;
    await firefox.goTo(`${team.url}favicon.svg`);
    await firefox.evaluate((value) => localStorage.setItem('raftogram.session', JSON.stringify(value)), {
      token,
      expiresUnixMs,
      userId: 'bob',
    });
    await firefox.goTo(`${team.url}#${channelId}`);
    await firefox.evaluate(observeCalls);
    const click = async (selector) => {
      await firefox.see(selector);
      await firefox.evaluate((wanted) => document.querySelector(wanted).click(), selector);
    };
    await enterCall(page);
    await see(page, '.call-title', 'Nobody else is here');
    const directions = () =>
      window.connections
        .at(-1)
        .getTransceivers()
        .map(({ currentDirection }) => currentDirection)
        .join();
    const agree = async () => {
      for (const each of [page, firefox])
        await until('an answer', async () => (await each.evaluate(directions)) === 'sendrecv,sendrecv,sendrecv');
    };
    await click('#call-button');
    await agree();
    await pressInCall(page, 'Leave call');
    await enterCall(page);
    await until('a second connection', () => firefox.evaluate(() => window.connections.length === 2));
    await agree();

    await click('[aria-label="Start camera"]');
    await see(page, '.call-tile', 'bob');
    await click('[aria-label="Leave call"]');
    assert.equal(
      await firefox.evaluate(() => window.captured.map(({ readyState }) => readyState).join()),
      'ended,ended',
    );
    assert.deepEqual(
      firefox.complaints.filter((text) => !text.includes('ICE failed')),
      [],
    );
    assertNoComplaints(page);
  });

  test("coturn as calls.turn relays a guest's call", async (t) => {
    const secret = 'a secret that coturn and the nodes share';
    writeFileSync(join(folder, 'secret'), secret, { mode: 0o600 });
    start(t, 'turnserver', [
      ...['-n', '--no-cli', '--no-tls', '--no-dtls', '--allow-loopback-peers', '--use-auth-secret', '--realm=chat'],
      ...['--listening-ip=127.0.0.1', '--relay-ip=127.0.0.1', `--listening-port=${COTURN_PORT}`, '--log-file=stdout'],
      ...[`--static-auth-secret=${secret}`, `--pidfile=${folder}/pid`, `--db=${folder}/db`],
    ]);
    await until('coturn to listen', async () => !(await isFree(COTURN_PORT)));
    const extra = `calls:\n  turn: {urls: ["turn:127.0.0.1:${COTURN_PORT}"], secret_file: ${folder}/secret}\n`;
    const { bob, open, page } = await meet(t, { isGuest: true, extra });
    const pages = [page, await open(bob)];
    for (const each of pages) await enterCall(each);
    for (const each of pages) {
      const [{ candidateType, url }] = await hears(each);
      assert.equal(candidateType, 'relay');
      assert.ok(url.includes(`:${COTURN_PORT}`), url);
      assertNoComplaints(each);
    }
  });
}

const hasTools = runs(FIREFOX, '--version') && runs(PYTHON, '-c', 'import aiortc') && runs('which', 'turnserver');
if (isInLoopback(import.meta.url, 'calls with Firefox, aiortc and coturn', hasTools)) describe('a call', tests);
