// The texts of the admin's area that need no browser.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { linkTable } from '../../../web/admin/link_table.js';
import { wordsOf } from '../../../web/admin_events/event_words.js';

test('a name in the table of links can neither be a formula nor begin another cell or row', () => {
  const names = ['=1+1', ' @SUM(A1)', '＋1', '"=1', 'Ann\t=1\nbob', 'Zoë-Ann'];
  const [, ...lines] = linkTable(names.map((displayName) => ({ userId: 'ann', displayName, link: 'L' }))).split('\n');
  assert.deepEqual(lines, ['\'=1+1', '\'@SUM(A1)', '\'＋1', '\'"=1', 'Ann =1 bob', 'Zoë-Ann'].map((cell) => `ann\t${cell}\t\tL`));
});

test('every event in the manual has a sentence', () => {
  const manual = readFileSync(new URL('../../../docs/admin/admin-events.md', import.meta.url), 'utf8');
  const methods = manual.match(/^\| target \| methods \|\n(?:\|.*\n)+/m)[0].match(/(?<=`)\w+(?=`)/g);
  assert.deepEqual(methods.filter((method) => wordsOf({ actorId: 'ann', method, target: 'x' }).kind === 'none'), []);
});

test('an event of a later release is shown with its method and target', () => {
  assert.deepEqual(wordsOf({ actorId: 'ann', method: 'constructor', target: 'x' }), { kind: 'none', before: 'called constructor for x', after: '' });
});

test('an event with a detail says which change was made', () => {
  const say = (method, detail) => Object.values(wordsOf({ actorId: 'ann', method, target: 'x', detail })).slice(1).join('|');
  assert.deepEqual([say('SetDisabled', 'enabled'), say('CreateInvite', 'claim'), say('CreateInvite', 'roles=admin,member'), say('UpdateChannel', 'maxAgeMs=86400000')],
    ['enabled|', 'created a claim link for|', 'created an invite|(roles: admin, member)', 'shortened the retention of|(at most 1 day)']);
});
