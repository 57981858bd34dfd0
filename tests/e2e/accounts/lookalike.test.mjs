// Which display names count as alike.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isMisleading, skeletons } from '../../../web/lib/lookalike.js';

const areAlike = (a, b) => skeletons(a).some((skeleton) => skeletons(b).includes(skeleton));

test('names that differ in case, accents, spacing, invisible or confusable characters are alike', () => {
  for (const name of [
    'ALICE MOON',
    'Alíce Möon',
    'alice-moon',
    'Ali\u200bce\u00a0Moon\u3164',
    'AIice M00n',
    'Аliсе Μοοn',
    'alice rnoon',
    'Ａ𝐥ice Moon',
  ]) {
    assert.ok(areAlike('Alice Moon', name), name);
  }
  assert.ok(areAlike('Вера', 'вера'));
});

test('different names are not alike', () => {
  for (const [a, b] of [
    ['Alice', 'Alicia'],
    ['Ann 1', 'Ann 2'],
    ['李明', '李朋'],
    ['🦊', '🐺'],
  ])
    assert.ok(!areAlike(a, b), b);
});

test('a blank name, or one that imitates a shown id, is misleading', () => {
  assert.deepEqual(['\u3164', '\u2800 ', 'Ann ＠ann', 'Ann'].map(isMisleading), [true, true, true, false]);
});
