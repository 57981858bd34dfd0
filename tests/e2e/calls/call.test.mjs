// Two people in a call, in Chromium with fake devices.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { isInLoopback } from '../../integration/lib/loopback.mjs';
import { findings } from '../lib/axe.mjs';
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
import { RETRY, press, see } from '../lib/office.mjs';
import { Shipped } from '../lib/shipped.mjs';
import { fromAccountMenu } from '../lib/sidebar.mjs';
import { SETUP_CODE, Team, join } from '../lib/team.mjs';

function tests() {
  let browser, team, root, ann, bob, guest, channelId;
  const pages = [];

  async function open(client, options = {}) {
    const page = await team.open(browser, client, `#${channelId}`, { ...WITHOUT_WORKER, ...options });
    pages.push(page);
    await page.evaluate(observeCalls);
    return page;
  }

  async function callOf(...clients) {
    const opened = await Promise.all(clients.map((client) => open(client)));
    for (const page of opened) await enterCall(page);
    return opened;
  }

  const participants = async () => (await root.call('GetCall', { channelId }, RETRY)).call?.participants ?? [];
  const isReleased = async (page) => (await heldDevices(page)).length === 0 && (await linksOf(page)).length === 0;

  // Less than the 30 s after which the cluster drops a silent participant.
  const hasLeft = (userId) =>
    until(`${userId} to leave`, async () => (await participants()).every((each) => each.userId !== userId), {
      timeout: 25000,
    });

  before(async () => {
    [browser, team] = await Promise.all([launchForCalls(), Team.start(1)]);
    root = await team.register(SETUP_CODE, 'root');
    const { code } = await root.call('CreateInvite', { roles: ['member'], maxUses: 3 }, RETRY);
    [ann, bob, guest] = await Promise.all(['ann', 'bob', 'gus'].map((userId) => team.register(code, userId)));
    await root.call('CreateChannel', { channelId: 'other' }, RETRY);
    await join([ann, bob], 'other');
    await root.call('SetGuest', { userId: 'gus', isGuest: true }, RETRY);
    const room = { name: 'room', memberIds: ['ann', 'bob', 'gus'] };
    ({ channelId } = (await root.call('CreatePrivateChannel', room, RETRY)).channel);
  });
  afterEach(async () => {
    await Promise.all(pages.map((page) => page.context().close()));
    for (const { userId, participantId } of await participants())
      await { ann, bob, gus: guest }[userId].call('LeaveCall', { channelId, participantId }, RETRY);
    pages.splice(0).forEach(assertNoComplaints);
  });
  after(async () => {
    await browser?.close();
    await team?.stop();
  });

  test('two people hear and see each other, also from another channel, and leaving releases every device', async () => {
    const [a, b] = await callOf(ann, bob);
    await Promise.all([hears(a), hears(b)]);
    assert.deepEqual(await heldDevices(a), ['audio']);
    await see(b, '.call-person.is-speaking', 'ann');

    await pressInCall(a, 'Mute microphone');
    await b.locator('.call-person', { hasText: 'ann' }).getByRole('img', { name: 'Microphone off' }).waitFor();
    assert.equal(await a.evaluate(() => window.captured[0].enabled), false);
    // An unplugged microphone is replaced, and must not unmute its owner.
    await a.evaluate(() => window.captured[0].dispatchEvent(new Event('ended')));
    await a.waitForFunction(() => window.captured[1]?.enabled === false);
    await pressInCall(a, 'Unmute microphone');
    await hears(b);

    await pressInCall(a, 'Start camera');
    await pressInCall(b, 'Share screen');
    await Promise.all([receives(b, 'cameraFrames'), receives(a, 'screenFrames')]);
    await b.waitForFunction(() => document.querySelector('.call-tile.is-camera video')?.videoWidth > 0);
    await pressInCall(a, 'Share screen');
    await see(a, '.call-note', 'Somebody else is sharing a screen.');
    await pressInCall(a, 'Enlarge screen');
    await a.locator('.call-tile.is-camera').waitFor({ state: 'hidden' });
    assert.deepEqual(await findings(a, '#call-panel'), []);
    await pressInCall(b, 'Stop sharing');
    await pressInCall(a, 'Stop camera');
    assert.deepEqual(await Promise.all([a, b].map(heldDevices)), [['audio'], ['audio']]);
    await b.locator('.call-stage').waitFor({ state: 'hidden' });

    await pressInCall(a, 'Devices');
    await a.getByLabel('Microphone', { exact: true }).selectOption({ label: 'Fake Audio Input 2' });
    await a.waitForFunction(() => window.captured.at(-1).label === 'Fake Audio Input 2');
    await a.keyboard.press('Escape');
    await a.click('a[href="#other"]');
    await see(a, '#channel-title', 'other');
    await Promise.all([hears(a), hears(b)]);

    await pressInCall(a, 'Leave call');
    assert.ok(await isReleased(a));
    await a.locator('#call-panel').waitFor({ state: 'detached' });
    await see(b, '.call-title', 'Nobody else is here');
    await b.close();
    await hasLeft('bob');
  });

  test('a guest without a microphone listens through the relay, and no signal has an address', async () => {
    const [a, g] = await Promise.all([open(ann), open(guest, { viewport: { width: 360, height: 640 } })]);
    for (const page of [a, g]) {
      await page.evaluate(() => {
        const { send } = WebSocket.prototype;
        window.signals = [];
        WebSocket.prototype.send = function record(frame) {
          if (frame.includes('SendCallSignal')) window.signals.push(JSON.parse(frame).params.signal.data);
          send.call(this, frame);
        };
      });
    }
    await g.evaluate(() => {
      window.beforeCapture = () => Promise.reject(new DOMException('Permission denied', 'NotAllowedError'));
    });
    for (const page of [a, g]) await enterCall(page);
    await see(g, '.call-problems', 'The microphone is blocked.');
    assert.equal((await hears(g))[0].candidateType, 'relay');
    assert.ok(await g.evaluate(() => document.querySelector('#call-panel').scrollWidth <= 360));

    await g.evaluate(() => delete window.beforeCapture);
    await pressInCall(g, 'Unmute microphone');
    assert.equal((await hears(a))[0].candidateType, 'relay');
    for (const page of [a, g]) {
      const signals = (await page.evaluate(() => window.signals)).join();
      assert.match(signals, / typ relay/);
      assert.doesNotMatch(signals, /127\.0\.0\.1|::1|\.local| typ (host|srflx)/);
    }
  });

  test('a peer that never answers is shown; another device takes over; logging out leaves', async (t) => {
    const [first] = await callOf(ann);
    await see(first, '.call-title', 'Nobody else is here');
    const { participantId } = await bob.call('JoinCall', { channelId }, RETRY);
    const stay = () => bob.call('WaitForCall', { channelId, participantId }).catch(() => {});
    const staying = setInterval(stay, 5000);
    t.after(() => clearInterval(staying));
    const signal = { participantId: (await participants())[0].participantId, version: 1 };
    signal.data = JSON.stringify({ round: 1, sdp: 'not an offer', candidates: [7], unheard: {} });
    await bob.call('SendCallSignal', { channelId, participantId, signal }, RETRY);

    // The permission prompt of the second device outlasts its call.
    const second = await open(ann);
    await second.evaluate(() => {
      window.beforeCapture = () => new Promise((allow) => Object.assign(window, { allow }));
    });
    await see(first, '.call-problems', 'You and bob cannot hear each other.');
    await enterCall(second);
    await see(first, '.call-note', 'You have joined this call on another device');
    assert.ok(await isReleased(first));
    await pressInCall(second, 'Leave call');
    await second.evaluate(() => window.allow());
    await second.waitForFunction(() => window.captured[0]?.readyState === 'ended');
    await hasLeft('ann');

    const [page] = await callOf(guest);
    await see(page, '.call-person', 'bob');
    await fromAccountMenu(page, '#name-button');
    await press(page, 'Log out');
    await hasLeft('gus');
  });

  test('the ninth person and the fifth camera are told so; a page that is cut off stops sending', async (t) => {
    const cluster = await Shipped.start({ size: 1 });
    t.after(() => cluster.destroy());
    const url = cluster.urlOf(cluster.nodes[0]);
    const call = async (method, body) => {
      const request = { method: 'POST', headers: { 'content-type': 'application/json' } };
      const response = await fetch(`${url}raftogram.v1.${method}`, {
        ...request,
        body: JSON.stringify({ channelId: 'hall', ...body }),
      });
      assert.equal(response.status, 200, method);
      return response.json();
    };
    await call('Messenger/CreateChannel');
    const page = await visit(browser, `${url}#hall`, { name: 'ann', ...WITHOUT_WORKER });
    pages.push(page);
    await page.evaluate(observeCalls);
    await page.locator('#call-button').waitFor();
    const others = [];
    for (const userId of 'abcdefgh')
      others.push({ userId, participantId: (await call('Calls/JoinCall', { userId })).participantId });
    await enterCall(page);
    await see(page, '.call-note', 'The call is full.');
    await until('the microphone to be released', () => isReleased(page));

    for (const other of others.splice(4)) await call('Calls/LeaveCall', other);
    for (const other of others) await call('Calls/SetCallMedia', { ...other, hasCamera: true });
    await enterCall(page);
    await page.locator('.call-tile').nth(3).waitFor();
    await pressInCall(page, 'Start camera');
    await see(page, '.call-note', 'Four cameras are on already');

    const sends = (count) => window.connections.filter((each) => each.getSenders()[0]?.track).length === count;
    await page.waitForFunction(sends, 4);
    const app = await page.evaluateHandle(() => window.importApp());
    await cluster.kill(0);
    await page.waitForFunction(({ client }) => client.state !== 'open', app);
    await page.evaluate(() => {
      const now = performance.now.bind(performance);
      performance.now = () => now() + 31000;
    });
    await see(page, '.call-problems', 'nobody hears or sees you');
    await page.waitForFunction(sends, 0);
    await pressInCall(page, 'Leave call');
    assert.ok(await isReleased(page));
  });
}

if (isInLoopback(import.meta.url, 'two people hold a call', true)) describe('a call', tests);
