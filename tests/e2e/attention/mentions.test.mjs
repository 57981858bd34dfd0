// How mentions are completed and named. These tests need no browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { elements, textOf } from '../lib/fake_dom.mjs';
import { begunAt } from '../../../web/compose/begun.js';
import { mentionChoices } from '../../../web/compose/mention_choices.js';
import { directory } from '../../../web/people/directory.js';
import { mentionText } from '../../../web/people/names.js';
import { ALL } from '../../../web/references.js';
import { matchesIn, phrasesOf } from '../../../web/search/search_marks.js';
import { excerptNodes } from '../../../web/markup/excerpt.js';
import { excerptOf } from '../../../web/messages/excerpts.js';

const NAMES = {
  'bob-smith': 'Bob Smith',
  bob: 'Bob Baker',
  jm: 'Jürgen Müller',
  ko: 'Kari Ødegård',
  cy: 'Cy',
  di: 'Di Archer',
  mal: 'channel',
  eve: 'Cy (@cy)',
  gone: '',
};
globalThis.requestAnimationFrame ??= () => 0;
directory.learn(
  Object.entries(NAMES).map(([userId, displayName]) => ({
    userId,
    displayName,
    isErased: userId === 'gone',
    isNameShared: false,
  })),
);

test('a mention has the id only if the name could mislead', () => {
  assert.deepEqual(['bob', 'mal', 'eve', 'cy'].map(mentionText), [
    '@Bob Baker',
    '@channel (@mal)',
    '@eve “Cy (@cy)”',
    '@Cy',
  ]);
});

test('the offers stay while several people match, and ignore accents and erased people', () => {
  const expected = {
    Bob: 'bob bob-smith',
    'Bob ': 'bob bob-smith',
    'Bob S': 'bob-smith',
    'Bob Ba': 'bob',
    'bob can': '',
    'bob.': '',
    'bob-smith': '',
    jm: '',
    mull: 'jm',
    ode: 'ko',
    gon: '',
    chan: 'mal channel',
    channel: '',
    he: 'here',
    'di a': '',
    'Kari Ø': 'ko',
  };
  for (const [begun, names] of Object.entries(expected)) {
    assert.equal(
      mentionChoices(begun, { people: Object.keys(NAMES), ownName: 'ann', everyone: ALL }).join(' '),
      names,
      begun,
    );
  }
  assert.deepEqual(mentionChoices('bob', { people: Object.keys(NAMES), ownName: 'bob', everyone: ALL }), []);
});

test('a mention may begin directly after a script without spaces', () => {
  const begun = (value) => begunAt({ value, selectionStart: value.length, selectionEnd: value.length });
  assert.deepEqual(begun('こんにちは@bo'), { sign: '@', text: 'bo', at: 5, isAsked: true });
  assert.equal(begun('ann@bo'), null);
});

test('a hit names its stored mentions, also where a match touches them', () => {
  const nodes = excerptNodes(
    excerptOf('ask @bob today, or @jm, not @ko', {
      find: (line) => matchesIn(line, phrasesOf('"bob today"')),
      mentioned: { userIds: ['bob', 'jm'], isEveryone: false },
    }),
  );
  assert.equal(textOf(nodes), 'ask @Bob Baker today, or @Jürgen Müller, not @ko');
  assert.equal(textOf([...elements(nodes)].filter(({ name }) => name === 'mark')), '@Bob Baker today');
});

test('a hit shows no Markdown, and keeps its mentions', () => {
  const text =
    '# Plan\n> _old_ ~~idea~~\n- ask **@bob** in #general\n- run `a*b`\n```sh\nmake\n```\n[the docs](https://example.com/x)';
  const nodes = excerptNodes(excerptOf(text));
  assert.equal(textOf(nodes), 'Plan > old idea — - ask @bob in #general - run a*b make the docs (example.com)');
  assert.deepEqual(
    [...elements(nodes)].map((element) => `${element.name} ${textOf([element])}`),
    ['s idea', 'code a*b', 'code make'],
  );
});
