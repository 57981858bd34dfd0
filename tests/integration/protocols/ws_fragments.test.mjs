// Control frames between the fragments of a message: section 5 of the Autobahn test suite, and related cases.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { OPCODE, RawSocket, frame } from '../lib/websocket.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.start({ size: 1 });
});
after(() => cluster?.destroy());

// The method is unknown, so the response is written while the frames are still being read.
const head = frame(OPCODE.text, '{"jsonrpc":"2.0",', { fin: false });
const middle = frame(OPCODE.continuation, '"id":1,', { fin: false });
const empty = frame(OPCODE.continuation, '', { fin: false });
const tail = frame(OPCODE.continuation, '"method":"Nothing"}');
const ping = (/** @type {string} */ text) => frame(OPCODE.ping, text);
const close = frame(OPCODE.close, Buffer.from([0x03, 0xe8]));
const ten = [...'0123456789'];

/** @type {Record<string, [Buffer[], string[]]>} the frames, and what comes back in order */
const CASES = {
  'a ping between two fragments (5.6 to 5.8)': [
    [head, middle, ping('a'), tail],
    ['pong a', 'response'],
  ],
  'two pings among five fragments (5.19, 5.20)': [
    [head, empty, ping('a'), middle, empty, ping('b'), tail],
    ['pong a', 'pong b', 'response'],
  ],
  'an empty ping': [
    [head, ping(''), middle, tail],
    ['pong ', 'response'],
  ],
  'a ping of 125 bytes': [
    [head, ping('x'.repeat(125)), middle, tail],
    [`pong ${'x'.repeat(125)}`, 'response'],
  ],
  'ten pings': [
    [head, ...ten.map(ping), middle, tail],
    [...ten.map((text) => `pong ${text}`), 'response'],
  ],
  'an unsolicited pong': [[head, frame(OPCODE.pong, 'a'), middle, tail], ['response']],
  'a ping in each of two messages': [
    [head, ping('a'), middle, tail, head, middle, ping('b'), tail],
    ['pong a', 'response', 'pong b', 'response'],
  ],
  'a ping after the message': [
    [head, middle, tail, ping('a')],
    ['response', 'pong a'],
  ],
  'a ping and a close frame': [
    [head, ping('a'), close],
    ['pong a', 'close 1000'],
  ],
  'a ping and an invalid frame': [
    [head, ping('a'), head, ping('b')],
    ['pong a', 'close 1002'],
  ],
};

/** @param {{opcode: number, payload: Buffer}} received */
function describeFrame({ opcode, payload }) {
  if (opcode === OPCODE.pong) return [`pong ${payload}`];
  if (opcode === OPCODE.close) return [`close ${payload.readUInt16BE(0)}`];
  return opcode === OPCODE.text && JSON.parse(payload.toString()).id === 1 ? ['response'] : [];
}

for (const [name, [frames, expected]] of Object.entries(CASES)) {
  test(`${name}: responses keep the order, however the bytes are split`, async (t) => {
    const whole = Buffer.concat(frames);
    for (const chunks of [[whole], frames, [...whole].map((byte) => Buffer.of(byte))]) {
      const raw = await RawSocket.upgraded(cluster.nodes[0].http);
      t.after(() => raw.destroy());
      raw.socket.setNoDelay(true);
      for (const chunk of chunks)
        await new Promise((done) => {
          raw.socket.write(chunk, done);
        });
      const received = () => raw.frames.flatMap(describeFrame);
      await until('the responses', () => received().length >= expected.length || raw.isEnded);
      assert.deepEqual(received(), expected);
    }
  });
}

test('a pong does not wait for the end of the message', async (t) => {
  const raw = await RawSocket.upgraded(cluster.nodes[0].http);
  t.after(() => raw.destroy());
  raw.write(Buffer.concat([head, ping('a')]));
  await until('the pong', () => raw.frames.some(({ opcode }) => opcode === OPCODE.pong));
});
