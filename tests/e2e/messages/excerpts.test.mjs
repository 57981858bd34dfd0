// What a text means is the same when it is drawn and when it is shortened. These tests need no browser.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { elements, textOf } from '../lib/fake_dom.mjs';
import { catalog } from '../../../web/markup/emoji.js';
import { excerptNodes, excerptText, plainText, shorten } from '../../../web/markup/excerpt.js';
import { codeToCopy, lineNodes, markedNodes } from '../../../web/markup/markdown.js';

catalog.fill(JSON.parse(readFileSync(new URL('../../../web/vendor/emoji/emoji.json', import.meta.url), 'utf8')));

const all = (text, isWanted, options) => [...elements(markedNodes(text, options))].filter(isWanted);
const short = (text, options) => excerptText(shorten(text, options));

test('a cut closes its marks, shows an ellipsis, and splits no character, mention or host', () => {
  const mentioned = { userIds: ['bob'], isEveryone: false };
  const personOf = () => ({ text: '@Bob Baker', userId: 'bob' });
  for (const [text, length, expected] of [
    ['~~do not~~ deploy', 13, '~~do not~~ deploy'],
    ['~~do not~~ deploy', 4, '~~do n~~…'],
    ['run `rm -rf /tmp/x`', 12, 'run `rm -rf /`…'],
    ['ask @bob now', 10, 'ask …'],
    ['ok 👩‍👩‍👧', 6, 'ok …'],
    ['[a](https://bank.example.evil.example)', 16, 'a…'],
    ['a :partyparrot:', 8, 'a …'],
    ['> ship it?\n> today\nno', 99, '> ship it? > today — no'],
  ])
    assert.equal(short(text, { length, mentioned, personOf }), expected);
});

test('a match far into a text is shown, and is still struck out', () => {
  const find = (line) => [[line.indexOf('needle'), line.indexOf('needle') + 6]];
  const nodes = excerptNodes(shorten(`~~${'🇩🇪'.repeat(300)}needle~~ ${'end '.repeat(99)}`, { find }));
  assert.match(textOf(nodes), /^…(🇩🇪)+needle end .*…$/u);
  const [struck] = [...elements(nodes)].filter(({ name }) => name === 's');
  assert.equal(textOf([...elements(struck.children)]), 'needle');
});

test('signs and numbers at the start of a line stay', () => {
  for (const text of [
    '+ 5 degrees\n- 3 degrees',
    '- 3 degrees\n+ 5 degrees',
    '@@ -1,3 +1,2 @@\n # why\n-     return a\n * b',
    ' def f():\n-    return 1\n+    return 2',
  ]) {
    assert.equal(textOf(markedNodes(text)), text);
    assert.equal(plainText(text), text);
  }
  assert.equal(all('- 3 degrees\n- mild', ({ attributes }) => attributes.class === 'may-be-minus').length, 1);
  assert.equal(all('- a\n- b\n\n+ c', ({ name }) => name === 'li').length, 2);
  assert.equal(short('- 3 degrees\n7. g\n3) c'), '- 3 degrees 7. g 3) c');
  assert.equal(textOf(lineNodes('2. floor')), '2. floor');
});

test('a checklist has boxes', () => {
  const text = '- [ ] roll back\n- [x] page\n1. [X] c\n- [y] d\n- [ ]\n\n[ ] e';
  assert.deepEqual(
    all(text, ({ attributes }) => attributes.role === 'checkbox').map(({ attributes }) => attributes['aria-checked']),
    ['false', 'true', 'true'],
  );
  assert.equal(short(text), '☐ roll back ☑ page 1. ☑ c - [y] d - [ ] [ ] e');
});

test('emoji, marks and links need no spaces where the script has none', () => {
  for (const [text, expected] of [
    ['了解:partyparrot:です', 'short-code'],
    ['好的:tada:谢谢', 'span'],
    ['これは\u2060*重要*です', 'em'],
    ['这是\u2060_重要_通知', 'em'],
    ...['重要*权重*系数', '需要*宽*高', '现在_目的_表', 'たて*よこ*高さ'].map((plain) => [plain, '']),
    ['「~~中止~~」です', 's'],
    ['連絡はbob@example.comまで', 'a'],
    ['詳細はexample.com/jobs。', 'a'],
    ...['12:30:45', '時刻:100:です', 'a:tada:b', '长*宽*高', '長さ*幅*高さ', '資料_最新_一覧'].map((plain) => [
      plain,
      '',
    ]),
  ])
    assert.equal(
      all(text, Boolean)
        .map(({ name }) => name)
        .join(),
      expected,
      text,
    );
});

test('neighboring links show their one host once, and no other host is hidden', () => {
  const [a, b] = ['(https://a.example/x)', '(https://b.example/)'];
  for (const [text, expected] of [
    [`**[acme/shop]${a}**: yusuf opened [pull request #77]${a}: Roll back`, 'a'],
    [`[1]${a} [2]${a} [3]${b} [4]${a}`, 'aba'],
    [`[1]${a}\n[2]${a}`, 'aa'],
    [`[bank]${a} bank.example [.]${a}`, 'aa'],
    [`[bank.example]${a} [x]${a}`, 'aa'],
    [`[1]${a} https://b.example [2]${a}`, 'aa'],
    [`[1]${a} ${'far '.repeat(30)}[2]${a}`, 'aa'],
    [`\u2067[1]${b} [2]${a}\u2069 [3]${a}`, 'baa'],
    [`[Log in]${a} paypal.\ufeffcom${'\u2003'.repeat(55)}[.]${a}`, 'aa'],
    ...['paypal.\u200acom', '10.0.0.5', 'paypal\ua4f8com', '\u3164', ' ', 'far '.repeat(7) + 'off'].map((gap) => [
      `[1]${a} ${gap} [2]${a}`,
      'aa',
    ]),
    [`[1]${a} [at 10.0.0.5]${a}`, 'aa'],
    [`[1]${a} [www.b.example]${a}`, 'a'],
  ]) {
    const hosts = all(text, ({ attributes }) => attributes.class === 'link-host');
    assert.equal(hosts.map((host) => textOf([host])[0]).join(''), expected, text);
  }
});

test('Copy has all of the code that a fold cuts', () => {
  const code = Array.from({ length: 200 }, (_, i) => `\tline ${i}  `).join('\n');
  for (const whole of [`a\n\`\`\`sh\n${code}\n\`\`\`\nb`, `\`\`\`\n${code}\`\`\``, `\`\`\`\n${code}`]) {
    const [button] = all(whole.slice(0, 500), ({ name }) => name === 'button', { whole });
    assert.equal(codeToCopy.get(button)(), code);
  }
});

test('a checklist keeps its boxes beside a "+", unless it is a diff of boxes', () => {
  const boxes = (text) => all(text, ({ attributes }) => attributes.class === 'task-box').length;
  assert.equal(boxes('- [ ] a\n- [x] b\n+ 1 more'), 2);
  assert.equal(boxes('- [ ] a\n+ [x] a'), 0);
});

test('a long address loses its middle, but not its host, a match, or anything in a whole text', () => {
  const url = 'https://grafana.example/d/abc123/overview?orgId=1&var-node=needle&from=now-6h&to=now';
  const finding = (word) => ({ find: (line) => [[line.indexOf(word), line.indexOf(word) + word.length]] });
  for (const options of [{}, finding('grafana')])
    assert.equal(short(`see ${url}`, options), 'see https://grafana.example/d/abc123/o…-6h&to=now');
  for (const options of [finding('needle'), { length: Infinity }]) assert.equal(short(url, options), url);
  assert.equal(short(`\`${url}\``), `\`${url}\``);
  assert.equal(plainText(url), url);
});
