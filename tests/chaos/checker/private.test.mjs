import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkPrivate } from './private.mjs';

const numbered = (rows) => rows.map(([kind, author, text], i) => ({ sequence: i + 1, kind, author, text }));
const HISTORY = numbered([
  ['MESSAGE', 'ann', 'before'],
  ['JOINED', 'ann', 'bo'],
  ['MESSAGE', 'bo', 'during'],
  ['LEFT', 'ann', 'bo'],
  ['MESSAGE', 'ann', 'between'],
  ['JOINED', 'ann', 'bo'],
  ['MESSAGE', 'ann', 'again'],
]);
const run = (first, last, more) => ({
  person: 'bo',
  where: 'node1',
  at: 15,
  messages: HISTORY.slice(first - 1, last),
  ...more,
});

function violations({ finals = [HISTORY], ...more }) {
  const adds = [
    { person: 'bo', call: 10 },
    { person: 'bo', call: 20 },
  ];
  const found = [];
  checkPrivate(
    { owner: 'ann', isSinceJoin: false, adds, sends: [], runs: [], ...more },
    finals.map((messages) => ({ where: 'node', messages })),
    (kind) => found.push(kind),
  );
  return found;
}

test('what members may see and write passes', () => {
  const sends = [
    { text: 'during', outcome: 'ok', sequence: 3 },
    { text: 'x', outcome: 'refused' },
    { text: 'again', outcome: 'unknown' },
  ];
  assert.deepEqual(violations({ sends, runs: [run(1, 4), run(1, 7, { at: 25 })] }), []);
  assert.deepEqual(violations({ isSinceJoin: true, runs: [run(2, 4), run(6, 7, { at: 25, known: 6 })] }), []);
});

const OUTSIDER = 'received by an outsider';
for (const [name, kind, planted] of [
  ['a message after the LEFT', OUTSIDER, { runs: [run(3, 5)] }],
  ['a read that began after the LEFT', OUTSIDER, { runs: [run(1, 3, { known: 4 })] }],
  ['a message before the first call to add', OUTSIDER, { runs: [run(1, 1, { at: 5 })] }],
  ['a reader who never joined', OUTSIDER, { runs: [run(1, 1, { person: 'eve' })] }],
  ['a message before the JOINED', OUTSIDER, { isSinceJoin: true, runs: [run(1, 3)] }],
  ['a message between two memberships', OUTSIDER, { isSinceJoin: true, runs: [run(5, 7, { at: 25 })] }],
  ['a gap', 'differs', { runs: [run(1, 1, { messages: [HISTORY[0], HISTORY[2]] })] }],
  ['a node with another history', 'differs', { finals: [numbered([['MESSAGE', 'ann', 'other']]), HISTORY] }],
  [
    'a write after the LEFT',
    'written by an outsider',
    { finals: [[...HISTORY.slice(0, 4), { ...HISTORY[4], author: 'bo' }]] },
  ],
  [
    'a second JOINED',
    'members',
    {
      finals: [
        numbered([
          ['JOINED', 'ann', 'bo'],
          ['JOINED', 'ann', 'bo'],
        ]),
      ],
    },
  ],
  [
    'a repeated message',
    'twice',
    {
      finals: [
        numbered([
          ['MESSAGE', 'ann', 'x'],
          ['MESSAGE', 'ann', 'x'],
        ]),
      ],
    },
  ],
  ['a lost message', 'lost', { sends: [{ text: 'x', outcome: 'ok', sequence: 3 }] }],
  ['a refused message that is stored', 'refused but there', { sends: [{ text: 'during', outcome: 'refused' }] }],
]) {
  test(`${name} is found`, () => assert.deepEqual(violations(planted), [kind]));
}
