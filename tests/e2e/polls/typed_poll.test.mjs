// What /poll reads, and which messages are polls. These tests need no browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { optionOf, pollIn, pollText } from '../../../web/polls/polls.js';
import { isComplete, typedPoll } from '../../../web/polls/typed_poll.js';

test('bars, quotes and lines give the same poll', () => {
  for (const typed of [
    'Lunch? | Pizza | Sushi, to go',
    'Lunch?｜Pizza｜Sushi, to go｜',
    '"Lunch?" "Pizza" "Sushi, to go"',
    '“Lunch?” „Pizza“ 「Sushi, to go」',
    'Lunch?\n\nPizza\n Sushi, to go',
    'Lunch?\n- Pizza\n* Sushi, to go',
  ])
    assert.deepEqual(typedPoll(typed), { question: 'Lunch?', options: ['Pizza', 'Sushi, to go'] }, typed);
  for (const options of [
    ['+ 5', '- 3'],
    ['- 5 %', '- 10 %'],
    ['1. Mai', '2. Mai'],
  ])
    assert.deepEqual(typedPoll(['Which?', ...options].join('\n')).options, options);
});

test('anything else is left to the dialog', () => {
  for (const typed of [
    '',
    'Pizza, sushi or tacos?',
    'A? | b',
    'Use `a | b | c`?',
    '"A?" b "c" "d"',
    `A?${' | b'.repeat(11)}`,
  ])
    assert.equal(isComplete(typedPoll(typed)), false, typed);
});

test('a poll begins with its sign, and has all numbers in order', () => {
  const poll = { question: 'Which?', options: [...'abcdefghij'] };
  assert.deepEqual(pollIn(pollText(poll)), { ...poll, question: '📊 Which?' });
  assert.deepEqual(pollIn('📊 Q\r\n1\u20e3 a\r\n2\u20e3 b\n').options, ['a', 'b']);
  for (const text of [
    'Steps\n1️⃣ a\n2️⃣ b',
    '📊 Q\n1️⃣ a',
    '📊 Q\n1️⃣ a\n3️⃣ b',
    '📊 Q\n1️⃣ a\n2️⃣ b\nmore',
    '📊 ```\n1️⃣ a\n2️⃣ b```',
  ])
    assert.equal(pollIn(text), null, text);
  assert.deepEqual(['1️⃣', '2\u20e3', '🔟', '0️⃣', '1', '1️⃣ no'].map(optionOf), [0, 1, 9, -1, -1, -1]);
});
