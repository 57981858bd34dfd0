// The checker of deliveries finds each kind of violation, and nothing else.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeAttempts } from './hooks.mjs';

const TEXTS = ['a', 'b'];
const of = (sequence, more) => ({
  sequence,
  webhookId: `id${sequence}`,
  text: TEXTS[sequence - 1],
  isAccepted: true,
  ...more,
});
const CASES = [
  ['repeats', [of(1, { isAccepted: false }), of(1), of(2), of(1), of(2)], undefined],
  ['a missing end', [of(1)], 'lost'],
  ['a swap', [of(2), of(1)], 'out of order'],
  ['no retry', [of(1, { isAccepted: false }), of(2)], 'out of order'],
  ['another text', [of(1), of(2, { text: 'c' })], 'differs'],
  ['a repeat with a new id', [of(1), of(1, { webhookId: 'new' }), of(2)], 'webhook-id'],
  ['one id for two messages', [of(1), of(2, { webhookId: 'id1' })], 'webhook-id'],
];

for (const [name, attempts, kind] of CASES) {
  test(`${name}: ${kind ?? 'allowed'}`, () => assert.equal(judgeAttempts(attempts, TEXTS)?.[0], kind));
}
