// Which calls take the number of a failed one.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Steps } from '../src/steps.js';

const succeed = async (number) => number;
const fail = () => Promise.reject(new Error('timed out'));

for (const [replaces, expected] of [
  [false, 1],
  [true, 3],
]) {
  test(`a call that fails after a later one ${replaces ? 'cannot' : 'can'} be repeated if replaces is ${replaces}`, async () => {
    const steps = new Steps({ replaces });
    await assert.rejects(steps.take({ text: 'a' }, () => steps.take({ text: 'b' }, succeed).then(fail)));
    assert.equal(await steps.take({ text: 'a' }, succeed), expected);
  });
}

test('a call is known by what it had when it began', async () => {
  const [steps, content] = [new Steps(), { text: 'a' }];
  const first = steps.take(content, fail);
  content.text = 'b';
  await assert.rejects(first);
  assert.equal(await steps.take(content, succeed), 2);
});

test('a call sends what it had when it began', async () => {
  const content = {
    payload: Buffer.from('a'),
    buttons: [{ label: 'a' }],
    layout: { toJSON: () => ({ blocks: [] }) },
    targetSequence: 1n,
  };
  const sent = new Steps().take(content, async (_, fields) => fields);
  content.payload.fill(0);
  content.buttons[0].label = 'b';
  assert.deepEqual(await sent, {
    payload: Uint8Array.of(97),
    buttons: [{ label: 'a' }],
    layout: { blocks: [] },
    targetSequence: 1n,
  });
});

test('content that JSON leaves out or cannot hold still reaches the call', async () => {
  const [steps, cycle] = [new Steps(), {}];
  cycle.layout = cycle;
  assert.deepEqual(await steps.take({ layout: { toJSON() {} } }, async (_, fields) => fields), { layout: undefined });
  assert.equal(await steps.take(cycle, async (_, fields) => fields), cycle);
});

test('replies that have failed one after the other keep their numbers, whatever the order of their keys', async () => {
  const steps = new Steps();
  for (const text of 'ab') await assert.rejects(steps.take({ text, inThread: true }, fail));
  assert.deepEqual(
    await Promise.all([...'aba'].map((text) => steps.take({ inThread: true, text }, succeed))),
    [1, 2, 3],
  );
});
