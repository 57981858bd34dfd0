// What is sent is what was typed: code, suggestions, the formatting buttons and shortcuts, without a browser.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { elements, textOf } from '../lib/fake_dom.mjs';
import { begunAt, namesIn } from '../../../web/compose/begun.js';
import { code, link, prefix, wrap } from '../../../web/compose/formatting.js';
import { isShortcut, isSingleKey } from '../../../web/lib/shortcuts.js';
import { catalog } from '../../../web/markup/emoji.js';
import { markedNodes } from '../../../web/markup/markdown.js';
import { toStored, withEmoji } from '../../../web/markup/typed.js';
import { isInFence } from '../../../web/writing/lines.js';
import { convertedPaste } from '../../../web/writing/paste.js';

catalog.fill(JSON.parse(readFileSync(new URL('../../../web/vendor/emoji/emoji.json', import.meta.url), 'utf8')));

// ‹ and › enclose the selection. Without them, the cursor is at the end.
function fieldOf(written) {
  const marked = written.includes('‹') ? written : `${written}‹›`;
  return {
    value: marked.replace(/[‹›]/g, ''),
    selectionStart: marked.indexOf('‹'),
    selectionEnd: marked.indexOf('›') - 1,
  };
}

function applied(field, replacement) {
  if (!replacement) return field;
  const { start, end, text, from = text.length, to = text.length } = replacement;
  const value = field.value.slice(0, start) + text + field.value.slice(end);
  return { value, selectionStart: start + from, selectionEnd: start + to };
}

const pressed = (format, field) => applied(field, format(field));
const [bold, italic, strike] = ['**', '_', '~~'].map((mark) => (field) => wrap(field, mark));
const [list, quote] = ['- ', '> '].map((mark) => (field) => prefix(field, mark));
const nodesOf = (typed) => markedNodes(toStored(typed));
const textsIn = (typed, tag) =>
  [...elements(nodesOf(typed))].filter(({ name }) => name === tag).map((element) => textOf([element]));

const CODE = '# note\n7. :tada: *a* ~b~';
const FENCES = ['```', '```sh', 'see ```', '~~~', '````\n```js', '````\n```\n```'];

test('nothing is converted in code, also if its fence is not closed', () => {
  const closed = [`\`\`\`\`\n\`\`\`\n${CODE}\n\`\`\`\n\`\`\`\``, '> ~~~\n> :tada:\n> ~~~', '``a ` :tada: *b*``'];
  for (const typed of [...FENCES.map((fence) => `${fence}\n${CODE}`), ...closed])
    assert.equal(toStored(withEmoji(typed), { hasSlackMarks: true }), typed);
  assert.equal(withEmoji('`a` :tada:\n```\n:tada:\n```\n:tada:'), '`a` 🎉\n```\n:tada:\n```\n🎉');
});

test('nothing is suggested in code, and Enter stays in a block', () => {
  for (const word of ['#', '#de', '@bo', ':ta', 'exec ./app $@']) {
    for (const written of [...FENCES.map((fence) => `${fence}\n${word}`), `\`\`\`\n${word}‹›\n\`\`\``]) {
      assert.equal(begunAt(fieldOf(written)), null, written);
      assert.ok(isInFence(fieldOf(written)), written);
    }
    for (const written of [`\`a ${word}`, `\`a ${word}‹›\``]) assert.equal(begunAt(fieldOf(written)), null, written);
  }
  assert.equal(begunAt(fieldOf('```\na\n```\n`b` @bo')).text, 'bo');
});

test('Enter completes only what can mean nothing else', () => {
  const kindOf = (written) => ({ true: 'asked', false: 'offered' })[begunAt(fieldOf(written))?.isAsked] ?? 'none';
  for (const [kind, texts] of Object.entries({
    none: [
      '$@',
      '"$@',
      'a@b',
      '12:30',
      'http://x:80',
      'http://x/?a=(#b',
      '${#list',
      'a=@b',
      'C#',
      '##',
      '::ab',
      'std::vec',
      'node_modules/@ty',
      'http://x/a.@b',
      'Итог:ok',
    ],
    offered: [
      '@',
      'a #',
      '/',
      '＠',
      'port :80',
      'color:#de',
      '了解:party',
      '了解：ｐａｒｔｙ',
      '詳細は#des',
      '@bob/@an',
      'hi.@an',
      ':thumbsup::tada',
    ],
    asked: [
      '@to',
      '(@to',
      '担当:@to',
      '**@to',
      '_@to',
      'a :ta',
      ':+1',
      '#de',
      '＃de',
      '＠ｔｏ',
      '/to',
      '／to',
      'はい、@田中さん',
      'مرحبا @عل',
    ],
  }))
    for (const text of texts) assert.equal(kindOf(text), kind, text);
  assert.deepEqual(begunAt(fieldOf('了解：ｐａｒｔｙ')), { sign: ':', text: 'party', at: 2, isAsked: false });
  assert.deepEqual(['田中さん', '林さん', 'tomas'].map(namesIn), [
    ['田中さん', '田中さ', '田中'],
    ['林さん', '林さ', '林'],
    ['tomas'],
  ]);
});

test('a format goes where it is drawn', () => {
  for (const [format, written, expected] of [
    [bold, '‹- one›', '- **one**'],
    [bold, '‹> 1. one \n> 2. two\n\n## three›', '> 1. **one** \n> 2. **two**\n\n## **three**'],
    [bold, '‹a **b** c›', '**a b c**'],
    [bold, '**a ‹b› c**', '**a** b **c**'],
    [bold, '‹**a**\nb›', '**a**\n**b**'],
    [bold, '‹a\n```\nb\n```›', '**a**\n```\nb\n```'],
    [bold, '```\n‹b›\n```', '```\nb\n```'],
    [bold, '`a ‹b› c`', '`a b c`'],
    [bold, '`a‹›`', '`a`'],
    [bold, 'http://a.‹example›/b', '**http://a.example/b**'],
    [bold, '‹| a | b |\n|---|---|\n| c | d |›', '| **a** | **b** |\n|---|---|\n| **c** | **d** |'],
    [bold, '**a ‹›**', '**a** '],
    [italic, '**‹a›**', '**_a_**'],
    [code, '‹a `b` c›', '`` a `b` c ``'],
    [code, '‹a\n```\nb\n```\nc›', '````\na\n```\nb\n```\nc\n````'],
    [code, '```\na ‹b›\n```', '```\na b\n```'],
    [link, '‹- one\n- two›', '- [one](https://)\n- two'],
    [link, '`‹a›`', '`a`'],
    [list, '‹1. a\n\n> b\n›c', '- a\n\n> - b\nc'],
    [list, '```\n‹a›\n```', '```\na\n```'],
    [quote, '```\n‹a›\n```', '```\na\n```'],
    [quote, '‹```\na\n```›', '> ```\n> a\n> ```'],
  ])
    assert.equal(pressed(format, fieldOf(written)).value, expected, written);
});

test('any part of a sentence takes emphasis in any script, and loses it again', () => {
  for (const value of ['unbelievable, (really)!', 'これは「重要」です。', '请注意：这个', 'مرحبا، بالعالم؟']) {
    for (const [format, tag] of [
      [bold, 'strong'],
      [italic, 'em'],
      [strike, 's'],
    ]) {
      for (let selectionStart = 0; selectionStart < value.length; selectionStart += 1) {
        for (let selectionEnd = selectionStart + 1; selectionEnd <= value.length; selectionEnd += 2) {
          const words = value.slice(selectionStart, selectionEnd).trim();
          if (!words) continue;
          const marked = pressed(format, { value, selectionStart, selectionEnd });
          assert.deepEqual([textOf(nodesOf(marked.value)), textsIn(marked.value, tag)], [value, [words]], marked.value);
          assert.equal(pressed(format, marked).value, value);
        }
      }
    }
  }
});

test('emphasis over generated selections changes no word and no code', () => {
  let seed = 1;
  const below = (count) => (seed = (seed * 48271) % 2147483647) % count;
  const any = (choices) => choices[below(choices.length)];
  const WORDS = [
    'one',
    'snake_case',
    '2*3',
    '**b c**',
    '_i_',
    '~~s~~',
    '`x *y*`',
    '了解',
    'نعم',
    '(a)',
    '@bob',
    'C:\\',
    'http://a.example/b',
    '[l](http://a.example)',
  ];
  const words = () => Array.from({ length: 1 + below(4) }, () => any(WORDS)).join(any([' ', ' ', ', ', '。']));
  const line = () =>
    below(8) ? any(['', '', '- ', '> ', '1. ', '> - ', '## ', '  ']) + words() : `\`\`\`\n${words()}\n\`\`\``;
  let changes = 0;
  for (let round = 0; round < 200; round += 1) {
    const value = Array.from({ length: 1 + below(3) }, line).join('\n');
    const selectionStart = below(value.length);
    const field = { value, selectionStart, selectionEnd: selectionStart + 1 + below(value.length - selectionStart) };
    if (!value.slice(selectionStart, field.selectionEnd).trim()) continue;
    const after = pressed(any([bold, italic, strike]), field).value;
    const [was, is] = [value, after].map((text) => [
      textOf(nodesOf(text)),
      textsIn(text, 'code'),
      textsIn(text, 'li').length,
    ]);
    assert.deepEqual(is, was, JSON.stringify([field, after]));
    changes += Number(after !== value);
  }
  assert.ok(changes > 120, String(changes));
});

test('marks that were begun at the cursor are tidied at the end', () => {
  for (const [format, before, typed, shown] of [
    [bold, 'a ', '', 'a '],
    [bold, 'a ', 'b ', 'a b '],
    [italic, 'これは‹›です', '重要', 'これは重要です'],
    [code, 'a ', '', 'a '],
    [link, 'a ‹b›', undefined, 'a b'],
  ]) {
    const replacement = format(fieldOf(before));
    const begun = applied(fieldOf(before), replacement);
    const field = applied(begun, typed && { start: begun.selectionStart, end: begun.selectionEnd, text: typed });
    assert.equal(textOf(nodesOf(pressed(replacement.finish, field).value)).trimEnd(), shown.trimEnd());
  }
});

test('shortcuts are found in every layout, and not with AltGr or while composing', () => {
  const event = (key, place, held) => ({
    key,
    code: place,
    ...Object.fromEntries(['ctrl', 'shift', 'alt'].map((name) => [`${name}Key`, held.includes(name)])),
    isComposing: held.includes('composing'),
    getModifierState: (name) => held.includes(name),
  });
  const ALL = ['B', 'I', 'E', 'K', 'U', 'Shift+X', 'Shift+L', 'Shift+F', 'Shift+8', '.', '/'];
  for (const [key, place, held, expected] of [
    ['и', 'KeyB', 'ctrl', 'B'],
    ['А', 'KeyF', 'ctrl shift', 'Shift+F'],
    ['ю', 'Period', 'ctrl', '.'],
    ['κ', 'KeyK', 'ctrl', 'K'],
    ['لا', 'KeyB', 'ctrl', 'B'],
    [']', 'KeyF', 'ctrl shift', 'Shift+F'],
    ['ظ', 'Slash', 'ctrl', '/'],
    ['ן', 'KeyI', 'ctrl', 'I'],
    ['.', 'Comma', 'ctrl shift', '.'], // AZERTY
    ['8', 'Digit8', 'ctrl shift', 'Shift+8'],
    ['b', 'KeyN', 'ctrl', 'B'], // Dvorak
    ['x', 'KeyB', 'ctrl', undefined],
    ['.', 'KeyE', 'ctrl', '.'],
    ['Process', 'KeyB', 'ctrl', 'B'],
    ['Process', 'KeyI', 'ctrl composing', undefined],
    ['€', 'KeyE', 'ctrl alt', undefined],
    ['/', 'KeyQ', 'ctrl alt AltGraph', undefined],
  ])
    assert.equal(
      ALL.find((keys) => isShortcut(event(key, place, held), keys)),
      expected,
      `${held} ${key}`,
    );
  for (const [key, place, held, expected] of [
    ['у', 'KeyE', '', 'e'],
    ['/', 'KeyQ', '', 'q'], // Hebrew
    ["'", 'KeyQ', '', undefined], // Dvorak
    ['a', 'KeyQ', '', undefined],
    ['E', 'KeyE', 'shift', undefined],
    ['€', 'KeyE', 'AltGraph', undefined],
    ['+', 'Equal', 'shift', '+'],
  ])
    assert.equal(
      [...'eq+'].find((name) => isSingleKey(event(key, place, held), name)),
      expected,
      `${held} ${key}`,
    );
});

test('code from an editor stays code, also without its colours', () => {
  const pasted = (plain) => convertedPaste(fieldOf(''), { plain, html: '', editor: '{"mode":"python"}' });
  const script = '#!/bin/sh\necho `date` :100:';
  assert.equal(convertedPaste(fieldOf(''), { plain: script, html: '', editor: '' }), `\`\`\`\n${script}\n\`\`\`\n`);
  assert.equal(pasted('# a\nb = 1'), '```python\n# a\nb = 1\n```\n');
  assert.deepEqual(['f(**a, b**2)', 'a = 1'].map(pasted), ['`f(**a, b**2)`', null]);
});

test('a mark closes although other words of the line have its sign', () => {
  for (const [format, before, typed, expected] of [
    [italic, '', 'my_var', '_my_var_'],
    [italic, 'set my_var to ', 'x', 'set my_var to _x_'],
    [bold, '2**8 is ', 'big', '2**8 is **big**'],
    [code, 'don`t ', 'x', 'don`t `x`'],
  ]) {
    const replacement = format(fieldOf(before));
    const begun = applied(fieldOf(before), replacement);
    const field = applied(begun, { start: begun.selectionStart, end: begun.selectionEnd, text: typed });
    for (const close of [replacement.finish, format]) assert.deepEqual(pressed(close, field), fieldOf(expected));
  }
});

test('the List button deletes no number or sign that is text', () => {
  for (const lines of [
    ['18. Mai Release', '20. Mai Party'],
    ['2024. was good'],
    ['# of users: 5'],
    ['1234567890. a', '1234567891. b'],
  ])
    assert.equal(pressed(list, fieldOf(`‹${lines.join('\n')}›`)).value, lines.map((line) => `- ${line}`).join('\n'));
  assert.equal(pressed(list, fieldOf('7. a\n‹8. b\n# Title›')).value, '7. a\n- b\n- Title');
});

test('emphasis changes all of a long selection, or nothing', () => {
  const unmarked = (line, count) =>
    new Set(pressed(bold, fieldOf(`‹${Array(count).fill(line).join('\n')}›`)).value.split('\n'));
  assert.deepEqual(unmarked('**some words**', 300), new Set(['some words']));
  assert.equal(unmarked(`**${'w'.repeat(2000)}**`, 300).size, 1);
});

test('a backtick between letters begins no code, unless another one ends it', () => {
  assert.equal(begunAt(fieldOf('I don`t know @bo'))?.isAsked, true);
  for (const written of ['a`b @bo‹›`', 'コード`a @bo']) assert.equal(begunAt(fieldOf(written)), null, written);
});
