// Two people in a call, in Chromium with fake devices.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { isInLoopback } from '../../integration/lib/loopback.mjs';
import { findings } from '../lib/axe.mjs';
import { callRoom } from '../lib/call_room.mjs';
import { hears, heldDevices, pressInCall, receives } from '../lib/calls.mjs';
import { see } from '../lib/office.mjs';

function tests() {
  const room = callRoom();
  const { callOf, isReleased, hasLeft } = room;

  test('two people hear and see each other, also from another channel, and leaving releases every device', async () => {
    const { ann, bob } = room;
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
}

if (isInLoopback(import.meta.url, 'two people hold a call', true)) describe('a call', tests);
