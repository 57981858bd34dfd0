// Long: waits for paths that do not work, and checks with axe.
// The ways into a call, and Administration's test, in Chromium with fake devices.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { isInLoopback } from '../../integration/lib/loopback.mjs';
import { findings } from '../lib/axe.mjs';
import { WITHOUT_WORKER, assertNoComplaints, shot, visit } from '../lib/browser.mjs';
import { hears, launchForCalls, observeCalls } from '../lib/calls.mjs';
import { RETRY, press, see } from '../lib/office.mjs';
import { Shipped } from '../lib/shipped.mjs';
import { SETUP_CODE, Team } from '../lib/team.mjs';

const PHONE = { viewport: { width: 360, height: 700 } };

function tests() {
  let browser, team, root, ann;
  const pages = [];

  async function observed(opening) {
    const page = await opening;
    pages.push(page);
    await page.evaluate(observeCalls);
    return page;
  }

  const open = (client, address, options) =>
    observed(team.open(browser, client, address, { ...WITHOUT_WORKER, ...options }));

  before(async () => {
    [browser, team] = await Promise.all([launchForCalls(), Team.start(1)]);
    root = await team.register(SETUP_CODE, 'root');
    ann = await team.register((await root.call('CreateInvite', { roles: ['member'] }, RETRY)).code, 'ann');
    await root.call('SetLinks', { callUrl: 'https://meet.example/{id}' }, RETRY);
  });
  afterEach(async () => {
    await Promise.all(pages.map((page) => page.context().close()));
    pages.splice(0).forEach(assertNoComplaints);
  });
  after(async () => {
    await browser?.close();
    await team?.stop();
  });

  test('/call rings, and Accept opens the conversation and connects', async () => {
    const { channelId } = (await root.call('OpenDirect', { userIds: ['ann'] }, RETRY)).channel;
    const [caller, called] = await Promise.all([open(root, `#${channelId}`), open(ann, '', PHONE)]);
    await see(caller, '#meeting-button:visible');
    await caller.fill('#composer-text', '/call About the plan');
    await caller.click('#send-button');
    await press(called, 'Accept');
    await hears(called);
    await see(called, '.message', 'About the plan');
    await see(called, 'call-card', 'Call in progress');
    assert.equal(await called.getByRole('button', { name: /^(Accept|Join call|Start call)$/ }).count(), 0);
    await shot(called, 'call-accepted');
  });

  test('a second tap on Start call lands on the same button, and a declined call has had no answer', async () => {
    const { code } = await root.call('CreateInvite', { roles: ['member'] }, RETRY);
    const bob = await team.register(code, 'bob');
    const { channelId } = (await bob.call('OpenDirect', { userIds: ['ann'] }, RETRY)).channel;
    const page = await open(bob, `#${channelId}`, PHONE);
    await see(page, '#meeting-button:visible');
    const tapped = await page.locator('#call-button').boundingBox();
    await press(page, 'Start call');
    await see(page, '.call-title', 'Ringing…');
    assert.deepEqual(await page.locator('#call-button').boundingBox(), tapped);

    const { callId } = (await ann.call('GetCall', { channelId }, RETRY)).call;
    await ann.call('DeclineCall', { channelId, callId }, RETRY);
    await see(page, '.call-note', 'No answer');
  });

  test('a ring can be answered above a dialog, which keeps what was typed', async () => {
    const { code } = await root.call('CreateInvite', { roles: ['member'] }, RETRY);
    const cy = await team.register(code, 'cy');
    const { channelId } = (await root.call('OpenDirect', { userIds: ['cy'] }, RETRY)).channel;
    const page = await open(cy, '', PHONE);
    const openSwitcher = async () => {
      await page.keyboard.press('Control+K');
      await page.fill('#switcher-text', 'half');
    };
    await page.locator('#channel-list').waitFor({ state: 'attached' });
    await root.call('JoinCall', { channelId }, RETRY);
    await see(page, '.ring');
    const accept = page.getByRole('button', { name: 'Accept' });
    await openSwitcher();
    await accept.click({ trial: true });
    await shot(page, 'ring-above-dialog');
    await page.press('#switcher-text', 'Escape');
    await see(page, '#notice-rows .ring');

    await openSwitcher();
    await page.keyboard.press('Control+Shift+H');
    await page.keyboard.press('Enter');
    await see(page, '.call-title', 'In the call');
    assert.equal(await page.locator('#switcher-text:focus').inputValue(), 'half');
  });

  test('without logins, the button starts a call and the card joins it', async (t) => {
    const cluster = await Shipped.start({ size: 1 });
    t.after(() => cluster.destroy());
    const url = cluster.urlOf(cluster.nodes[0]);
    await fetch(`${url}raftogram.v1.Messenger/CreateChannel`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: '{"channelId":"lobby"}',
    });
    const [first, second] = await Promise.all(
      ['kim', 'lee'].map((name) => observed(visit(browser, `${url}#lobby`, { name, ...WITHOUT_WORKER }))),
    );
    await press(first, 'Start call');
    await press(second, 'Join call', 'call-card');
    await hears(second);
    await Promise.all([first, second].map((page) => page.context().close()));
  });

  test('Test calls names the paths that carry data, and what to change if none does', async () => {
    const page = await open(root, '', PHONE);
    await page.goto(`${team.url}#/admin/calls`);
    const verdicts = async () => {
      await press(page, 'Test calls', '#test-calls-form');
      await see(page, '#test-calls-form .rows');
      return page.$$eval('#test-calls-form li', (rows) =>
        rows.map((row) => `${row.firstChild.firstChild.data} ${row.lastChild.textContent}`).sort(),
      );
    };
    assert.deepEqual(await verdicts(), ['TCP Works', 'UDP Works']);
    assert.deepEqual(await findings(page), []);

    // The relay refuses these connections, as one that cannot be reached would.
    await page.evaluate(() => {
      window.RTCPeerConnection = class extends RTCPeerConnection {
        constructor({ iceServers: [server], ...config }) {
          super({ ...config, iceServers: [{ ...server, credential: 'wrong' }] });
        }
      };
    });
    assert.deepEqual(await verdicts(), ['TCP Does not work', 'UDP Does not work']);
    await see(page, '.part-news', 'calls.relay_advertise_addr');
    await shot(page, 'test-calls');
  });
}

if (isInLoopback(import.meta.url, 'the ways into a call', true)) describe('the ways into a call', tests);
