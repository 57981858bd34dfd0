// The texts of the admin's area that need no browser.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { linkTable } from '../../../web/admin/link_table.js';
import { wordsOf } from '../../../web/admin_events/event_words.js';

test('a name in the table of links can neither be a formula nor begin another cell or row', () => {
  const names = ['=1+1', ' @SUM(A1)', '＋1', '"=1', 'Ann\t=1\nbob', 'Zoë-Ann'];
  const [, ...lines] = linkTable(names.map((displayName) => ({ userId: 'ann', displayName, link: 'L' }))).split('\n');
  assert.deepEqual(
    lines,
    ["'=1+1", "'@SUM(A1)", "'＋1", '\'"=1', 'Ann =1 bob', 'Zoë-Ann'].map((cell) => `ann\t${cell}\t\tL`),
  );
});

test('every event in the manual has a sentence', () => {
  const manual = readFileSync(new URL('../../../docs/admin/admin-events.md', import.meta.url), 'utf8');
  const methods = manual.match(/^\| target \| methods \|\n(?:\|.*\n)+/m)[0].match(/(?<=`)\w+(?=`)/g);
  assert.deepEqual(
    methods.filter((method) => wordsOf({ actorId: 'ann', method, target: 'x' }).kind === 'none'),
    [],
  );
});

test('an event of a later release is shown with its method and target', () => {
  const { kind, sentence } = wordsOf({ actorId: 'ann', method: 'constructor', target: 'x' });
  assert.deepEqual([kind, sentence({ actor: 'Ann' }).join('')], ['none', 'Ann called constructor for x']);
});

test('an event with a detail says which change was made', () => {
  const say = (method, detail) =>
    wordsOf({ actorId: 'ann', method, target: 'x', detail })
      .sentence({ actor: 'Ann', name: 'Bob', channel: '#x' })
      .join('');
  assert.deepEqual(
    [
      say('SetDisabled', 'enabled'),
      say('CreateInvite', 'claim'),
      say('CreateInvite', 'roles=admin,member'),
      say('UpdateChannel', 'maxAgeMs=86400000'),
    ],
    [
      'Ann enabled Bob',
      'Ann created a claim link for Bob',
      'Ann created an invite (roles: admin, member)',
      'Ann shortened the retention of #x (at most 1 day)',
    ],
  );
});
