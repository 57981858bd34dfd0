// What typed and pasted text becomes, without a browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { elements, textOf } from '../lib/fake_dom.mjs';
import { markedNodes } from '../../../web/markup/markdown.js';
import { toStored, toTyped } from '../../../web/markup/typed.js';
import { isInFence, listStep } from '../../../web/writing/lines.js';
import { convertedPaste } from '../../../web/writing/paste.js';

const SLACK = { hasSlackMarks: true };
const at = (value, selectionStart = value.length, selectionEnd = value.length) => ({
  value,
  selectionStart,
  selectionEnd,
});
const pasted = (field, plain) => convertedPaste(field, { plain, html: '', editor: '' });

test('a number sign and a lone number stay text, and come back for an edit as they were typed', () => {
  for (const typed of [
    '# of seats: 12',
    '# Seats: 12',
    '# عدد المقاعد: ١٢',
    '2024. What a year',
    '18. september: a\n2. oktober: b',
    'a\n 7) b',
  ]) {
    assert.equal(textOf(markedNodes(toStored(typed))), typed);
    assert.equal(toTyped(toStored(typed)), typed);
  }
  assert.equal(textOf(markedNodes(toStored('> # of seats'))), '# of seats');
  for (const meant of [
    '# Agenda',
    '## of seats',
    '1. a',
    '1. a\n1. b',
    '7. a\n8. b',
    '```\n# note\n9. a\n```',
    'a ```b\n# note\nc```',
    '\\# Agenda',
  ]) {
    assert.deepEqual([toStored(meant), toTyped(meant)], [meant, meant]);
  }
});

test('an edit keeps the meaning of what was stored', () => {
  const stored = '# lower\n7. item\n*italic* ~plain~ **b**';
  assert.equal(
    toStored('# lower case\n7. items\n*italic* ~plain~ *b*', { ...SLACK, stored }),
    '# lower case\n7. items\n*italic* ~plain~ **b**',
  );
});

test('Slack’s marks are converted only in prose', () => {
  for (const typed of [
    '*a* and ~b c~.',
    '*a* *b*',
    '(*a*)',
    '_*a*_',
    '*~a~*',
    '*see `x`*',
    '*https://a.example/b*',
    '- *مهم*',
    '| *a* |',
    '[*a*](https://a.example/)',
  ]) {
    assert.equal(toStored(typed, SLACK), typed.replace(/[*~]/g, '$&$&'));
    assert.equal(toStored(typed), typed);
  }
  assert.equal(toStored('2*3 is *six*', SLACK), '2*3 is **six**');
  for (const same of [
    '2*3*4',
    '2 * 3 * 4',
    '**a** ~~b~~ ***c***',
    '**a *b* c**',
    '`*a* ~b~`',
    '```\n*a*\n```',
    '~~~\n*a*\n~~~',
    'https://a.example/?q=*a*&r=-~b~-c',
    '~/a ~/b',
    '~5 to ~10',
    '~5-~10',
    '~5 (~$9)',
    '*.o *.c',
    '\\*a\\*',
    '* a\n* b',
    'HEAD~1..HEAD~',
    '*a\nb*',
  ])
    assert.equal(toStored(same, SLACK), same);
});

test('mail addresses and hosts with a path are links, and file names are not', () => {
  const links = (text, options) =>
    [...elements(markedNodes(text, options))].flatMap(({ attributes }) => attributes.href ?? []);
  const text = 'mail ann_b@fernwick.example, see (example.com/jobs). Or a.de/#x_y_z';
  assert.deepEqual(links(text), ['mailto:ann_b@fernwick.example', 'https://example.com/jobs', 'https://a.de/#x_y_z']);
  assert.equal(textOf(markedNodes(text)), text);
  assert.deepEqual(links('**example.com/jobs**'), ['https://example.com/jobs']);
  for (const none of [
    'main.py notes.md run.sh',
    'Node.js/React',
    'src/a.io/b',
    '`a.com/b`',
    'git@example.com:a/b',
    'icon@2x.png',
    'a@1.2.3',
    '**bank**a.com/b',
    'a@b.com**.org**',
    'аpple.com/a',
  ]) {
    assert.deepEqual(links(none), [], none);
  }
  assert.deepEqual(links('a.com/b', { isCut: true }), []);
  assert.equal(links('a@b.com '.repeat(300)).length, 200);
});

test('lists continue and end, but not in code', () => {
  const after = (value, key = '\n') => {
    const { start, text } = listStep(at(value), key) ?? { start: value.length, text: key };
    return value.slice(0, start) + text;
  };
  assert.deepEqual(
    ['- a', '  9) a', '- a\n- ', '2024. What', '```\n- a'].map((value) => after(value)),
    ['- a\n- ', '  9) a\n  10) ', '- a\n', '2024. What\n', '```\n- a\n'],
  );
  assert.deepEqual(
    ['- a\n- -', '- a\n-   -', '1. a\n2. 2.', '- a\n- 18.'].map((value) => after(value, ' ')),
    ['- a\n- ', '- a\n  - ', '1. a\n2. ', '- a\n- 18. '],
  );
  for (const open of ['```', '```js\na', 'see ```\na', '~~~\na', '```\na\n```\n```'])
    assert.ok(isInFence(at(open)), open);
  for (const closed of ['```a```', '```\na\n```', '```\na```', '~~~\na\n~~~', 'use ``` for code'])
    assert.ok(!isInFence(at(closed)), closed);
});

test('an address links the selected words, unless they are code or an address', () => {
  const address = 'https://a.example/b';
  assert.equal(pasted(at('see [the] plan ', 4), address), `[\\[the\\] plan](${address}) `);
  for (const field of [
    at('a'),
    at('`a', 1),
    at('https://old.example', 0),
    at('old.com/a', 0),
    at('[a](https://)', 4, 12),
    at('[text](https://)', 1, 5),
  ])
    assert.equal(pasted(field, address), null);
});

test('tab-separated text is a table, unless it is code or pasted into code', () => {
  assert.equal(pasted(at('see'), '\tQ3\na|b\t*1*'), '\n|  | Q3 |\n| --- | --- |\n| a\\|b | \\*1\\* |\n');
  for (const plain of ['a\tb', '\ta\n\tb', 'all:\n\tcc', '1.\ta\n2.\tb', '-\ta\n+\tb'])
    assert.equal(pasted(at(''), plain), null, plain);
  for (const value of ['```\n', 'so `a = ', '/topic ']) assert.equal(pasted(at(value), 'a\tb\nc\td'), null);
  assert.match(pasted(at(''), `aa\tbb\tc\n${'a\t\tc\n'.repeat(400)}`), /^```\naa \| bb \| c\na {2}\| {4}\| c\n/);
});
