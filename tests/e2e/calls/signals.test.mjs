// The signals of a pair, and the filters for a pair with a guest, without a browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { isRelayed, relayedOnly } from '../../../web/calls/candidates.js';
import { Signals, parseSignal } from '../../../web/calls/signals.js';

globalThis.window = globalThis;

test('a state arrives although signals and acknowledgments are lost, and then both sides fall silent', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const sent = [];
  const received = [];
  const sides = [0, 1].map(
    (side) =>
      new Signals(async (version, data) => {
        await setImmediate();
        const isLost = [1, 2, 4].includes(sent.push({ version, data }));
        if (!isLost) received[1 - side] = sides[1 - side].receive({ version, data });
      }),
  );
  async function passMinute() {
    for (let second = 0; second < 60; second += 1) {
      await setImmediate();
      t.mock.timers.tick(1000);
    }
  }
  sides[0].update({ microphone: 'muted' });
  await passMinute();
  assert.equal(received[1].microphone, 'muted');
  assert.equal(received[0].ack, sides[1].seen);
  const count = sent.length;
  sides[0].update({ microphone: 'muted' });
  await passMinute();
  assert.equal(sent.length, count);
  assert.equal(sides[1].receive(sent[0]), null, 'a late signal is ignored');
});

test('an invalid signal is an empty one, and lists are limited', () => {
  for (const data of ['', 'null', '[]', '{"round":"1","sdp":1,"candidates":[1],"microphone":{},"unheard":"a"}'])
    assert.deepEqual(parseSignal(data), parseSignal('{}'));
  assert.equal(parseSignal(JSON.stringify({ candidates: Array(100).fill('a') })).candidates.length, 64);
});

test("a guest's description keeps no address but the relay's", () => {
  const lines = (...all) => `${all.join('\r\n')}\r\n`;
  const sdp = lines(
    'o=- 1 2 IN IP4 192.0.2.1',
    'c=IN IP6 2001:db8::1',
    'a=rtcp:9 IN IP4 192.0.2.1',
    'a=candidate:1 1 udp 9 192.0.2.1 5 typ host',
    'a=candidate:2 1 udp 8 192.0.2.2 5 typ srflx raddr 192.0.2.1 rport 5',
    'a=candidate:3 1 udp 7 198.51.100.1 6 typ relay raddr 192.0.2.2 rport 5',
  );
  const filtered = lines(
    'o=- 1 2 IN IP4 0.0.0.0',
    'c=IN IP4 0.0.0.0',
    'a=rtcp:9 IN IP4 0.0.0.0',
    'a=candidate:3 1 udp 7 198.51.100.1 6 typ relay raddr 0.0.0.0 rport 0',
  );
  assert.equal(relayedOnly(sdp), filtered);
  assert.equal(isRelayed('candidate:1 1 udp 9 192.0.2.1 5 typ host typ relay'), false);
});
