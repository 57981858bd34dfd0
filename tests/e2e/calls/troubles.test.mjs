// What can go wrong in a call, in Chromium with fake devices.
// Long: it waits for peers that never answer.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { isInLoopback } from '../../integration/lib/loopback.mjs';
import { WITHOUT_WORKER, visit } from '../lib/browser.mjs';
import { callRoom } from '../lib/call_room.mjs';
import { enterCall, hears, observeCalls, pressInCall } from '../lib/calls.mjs';
import { RETRY, press, see } from '../lib/office.mjs';
import { Shipped } from '../lib/shipped.mjs';
import { fromAccountMenu } from '../lib/sidebar.mjs';

function tests() {
  const room = callRoom();
  const { pages, open, callOf, participants, isReleased, hasLeft } = room;

  test('a guest without a microphone listens through the relay, and no signal has an address', async () => {
    const { ann, guest } = room;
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
    const { ann, bob, guest, channelId } = room;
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
    const { browser } = room;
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

if (isInLoopback(import.meta.url, 'a call explains what goes wrong', true)) describe('a call', tests);
