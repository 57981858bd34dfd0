// Marks in texts: what they look like, and that no text does more than look different.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { elements, textOf } from '../lib/fake_dom.mjs';
import { catalog } from '../../../web/markup/emoji.js';
import { plainText } from '../../../web/markup/excerpt.js';
import { markedNodes } from '../../../web/markup/markdown.js';
import { isMentioned, referenceAt, references } from '../../../web/references.js';

catalog.fill(JSON.parse(readFileSync(new URL('../../../web/vendor/emoji/emoji.json', import.meta.url), 'utf8')));

const refer = ({ text, channelId }) => ({ name: 'a', attributes: { href: channelId ? '#channel' : '#/@person' }, children: [text] });
const nodesOf = (text, options) => markedNodes(text, { refer, ...options });

// The nodes as short markup, for comparison only.
function shown(nodes) {
  return nodes.map((node) => {
    if (typeof node === 'string') return node;
    if (node.name === 'button') return '';
    const value = node.attributes.value ? ` ${node.attributes.value}` : '';
    return `<${node.name}${value}>${shown(node.children)}</${node.name}>`;
  }).join('');
}

function checkShown(expected) {
  for (const [text, markup] of Object.entries(expected)) assert.equal(shown(nodesOf(text)), markup, text);
}

test('the usual marks are shown', () => {
  checkShown({
    'plain text': 'plain text',
    '**bold** and *italics* and _these_': '<strong>bold</strong> and <em>italics</em> and <em>these</em>',
    '***both*** ~~struck~~': '<em><strong>both</strong></em> <s>struck</s>',
    '**bold *and* more**': '<strong>bold <em>and</em> more</strong>',
    '**a *b** c*': '<strong>a *b</strong> c*',
    '`x = *p` and ``a`b``': '<code>x = *p</code> and <code>a`b</code>',
    '> one\n> two\nthree': '<blockquote>one\ntwo</blockquote>three',
    '/me waves **twice**': '<em>waves <strong>twice</strong></em>',
    '> > deep\n> - a': '<blockquote><blockquote>deep</blockquote><ul><li>a</li></ul></blockquote>',
    'list:\n- a\n- *b*\nend': 'list:<ul><li>a</li><li><em>b</em></li></ul>end',
    '3. c\n7. g': '<ol><li 3>c</li><li 7>g</li></ol>',
    '```js\nlet a = `*b*`;\n```': '<div><span>js</span><pre><code>let a = `*b*`;</code></pre></div>',
    'see [the `docs`](https://a.example/b_(c)).': 'see <a><bdi>the <code>docs</code></bdi> <span>a.example</span></a>.',
    '[@ann](http://a.example:81/)': '<a><bdi>@ann</bdi> <span>a.example:81</span></a>',
    ':tada::+1: `:tada:` :nothing_at_all: 10:100:3 a::b::c': '<span>🎉</span><span>👍</span> <code>:tada:</code> <short-code>:nothing_at_all:</short-code> 10:100:3 a::b::c',
    '| a | b |\n|---|--:|\n| *1* | x \\| y |\n2 | 3 | 4\nend':
      '<div><table><thead><tr><th>a</th><th>b</th></tr></thead><tbody><tr><td><em>1</em></td><td>x | y</td></tr><tr><td>2</td><td>3 | 4</td></tr></tbody></table></div>end',
  });
});

test('headings, nested lists and www. links are shown', () => {
  checkShown({
    '# One\n## *Two*\n###### Six\ntext': '<h3>One</h3><h4><em>Two</em></h4><h6>Six</h6>text',
    '- a\n  - b\n    1. c\n- d\n  more\nend': '<ul><li>a<ul><li>b<ol><li 1>c</li></ol></li></ul></li><li>d\nmore</li></ul>end',
    '- > 90%\n-\n- # of users': '<ul><li>> 90%</li></ul>-<ul><li># of users</li></ul>',
    '> a\n>\n> b\n\nc\n\n\nd': '<blockquote>a\n\nb</blockquote>\nc\n\n\nd',
    '_see #general_ _C#_': '<em>see <a>#general</a></em> <em>C#</em>',
    '#general\r\n#1 fan': '<a>#general</a>\n<a>#1</a> fan',
    '**注意：**这 **a:**b': '<strong>注意：</strong>这 <strong>a:</strong>b',
    '(www.a.example/b_c_), awww.so.cute www.x bo@www.a.example': '(<a>www.a.example/b_c_</a>), awww.so.cute www.x bo@www.a.example',
    '![chart](https://a.example/c.png)': '<a><bdi>chart</bdi> <span>a.example</span></a>',
    'a!![](https://a.example/c.png) ![b] Go!\u2060[c](https://a.example)': 'a!<a><bdi>a.example</bdi> <span>a.example</span></a> ![b] Go!<a><bdi>c</bdi> <span>a.example</span></a>',
  });
  assert.equal(nodesOf('www.a.example/b')[0].attributes.href, 'https://www.a.example/b');
});

test('a link ends where its writer meant it to', () => {
  const KIBANA = "https://e.example/#/find?_g=(time:(from:now-7d))&index='web'";
  for (const [before, address, after] of [
    ['', "https://d.example/wiki/Moore's_law", ''], ['请看 ', 'https://c.example/guide', '，然后回复'], ['the request :', 'https://b.example/pull/950', ''],
    ['[logs](', KIBANA, ')'], ['see ', KIBANA, '.'], ["'", 'https://a.example/b', "','c'"], ['', 'https://a.example', "'s page"], ['‘', 'https://a.example/b', '’'],
    ['', 'https://a.example/d/1AbC_', ' ok'], ['_', 'https://a.example/a_b', '_'], ['**', 'https://a.example/b', '**,then'], ['', 'https://a.example/?i=logs-*', ''],
    ['(see ', 'https://a.example/b_(c)', '),then'], ['', 'https://a.example/wiki/Dr.スランプ', ''], ['', 'https://a.example/wiki/Mrさん', ''], ['', 'https://a.example', '然后'], ['', 'https://a.example/b', '（说明）'],
    ['「', 'https://a.example/wiki/東京（都）', '」です。'], ['', 'https://a.example/wiki/C言語', '。次'], ['', 'https://a.example/wiki/Köln', '!'], ['', 'https://a.example', '에서'],
    ['', 'https://ko.wikipedia.org/wiki/LG전자', ''], ['', 'https://host/A—B', ''], ['', 'https://host', '—and'], ['', 'https://a.example/b', '— and'],
    ['', 'https://a.example/b', '——然后'], ['', 'https://a.example/b', '🎉'], ['', 'https://a.example/b', '، ثم'], ['', 'https://a.example/می\u200cشود', ''],
    ['x<', 'https://a.example/b.', '>y'], ['[a](<', 'https://a.example/b)', '>)'], ['[[1] a \\]](', 'https://a.example/b', ' "title")'],
    ['[C:\\](', 'https://a.example/b', ')'], ['<', `https://a.example/${'b'.repeat(4000)}`, '>'],
  ]) {
    const text = before + address + after;
    assert.deepEqual([...elements(nodesOf(text))].filter(({ name }) => name === 'a').map(({ attributes }) => attributes.href), [new URL(address).href], text);
  }
  checkShown({ 'https://a.example/1,https://a.example/2': '<a>https://a.example/1</a>,<a>https://a.example/2</a>', 'a<https://a.example>b': 'a<a>https://a.example</a>b' });
  const { groups } = catalog;
  catalog.groups = new Map(); // as before the emoji have loaded
  const early = shown(nodesOf('a :https://b.example/'));
  catalog.groups = groups;
  assert.equal(early, 'a :<a>https://b.example/</a>');
});

test('a labelled link to this chat names no host', (t) => {
  globalThis.location = new URL('https://chat.example/?from=app#general');
  t.after(() => delete globalThis.location);
  checkShown({
    '[there](https://chat.example/#west/1)': '<a><bdi>there</bdi></a>',
    '[there](https://chat.example/wiki#a)': '<a><bdi>there</bdi> <span>chat.example</span></a>',
    '[there](https://chat.example.org/#west/1)': '<a><bdi>there</bdi> <span>chat.example.org</span></a>',
  });
});

test('an address is set apart from text that could read as a part of it', () => {
  const isApart = (text) => [...elements(nodesOf(text))].some(({ attributes }) => attributes.class === 'link-apart');
  for (const text of ['<https://bank.co>m/login', '<https://bank.co>\u2060.uk', 'https://bank.co\u043c/login', '**https://bank.co**m',
    'bank.example/?next=<https://a.example>', '<https://bank.example/?next=>https://a.example/']) assert.ok(isApart(text), text);
  for (const text of ['https://a.example', '(<https://a.example/b_>).', '**https://a.example**, and', 'https://a.example/bを']) assert.ok(!isApart(text), text);
});

test('three backticks make code wherever they stand, and hide no word', () => {
  const block = (code) => `<div><pre><code>${code}</code></pre></div>`;
  checkShown({
    '```rm *.o && ls _build_/*```': block('rm *.o && ls _build_/*'),
    'run ```ls *a*``` now': 'run <code>ls *a*</code> now',
    '```ls\n- *a*\n\n> b```\nend': `${block('ls\n- *a*\n\n> b')}end`,
    'see ```\n*a*\n``` and ```b\nc```': `see ${block('*a*')} and ${block('b\nc')}`,
    '```two words\nx\n```': block('two words\nx'),
    'type ``` first\n```\n*a*\n```': `type \`\`\` first${block('*a*')}`,
    '````\n```\n````\n~~~\n*a*\n~~~': block('```') + block('*a*'),
    '1. run\n   ```\nls\n```\n2. end': `<ol><li 1>run${block('ls')}</li><li 2>end</li></ol>`,
    '> ```\n> *a*\n> ```': `<blockquote>${block('*a*')}</blockquote>`,
    '1. run\n   ```\nif a:\n  b\n```': `<ol><li 1>run${block('if a:\n  b')}</li></ol>`,
    '  ```\n  if a:\n\n    b\n  ```': block('if a:\n\n  b'),
    'a / b\n~~~~^^\n```\n- *a*\n```': `a / b\n~~~~^^${block('- *a*')}`,
  });
  assert.equal(shown(nodesOf('```\n*a*', { isCut: true })), block('*a*'));
});

test('a backslash keeps a sign from being markup', () => {
  checkShown({
    '\\*a\\* \\_b\\_ \\*\\*c\\*\\* \\~\\~d\\~\\~ \\`e\\` 2 \\* 3': '*a* _b_ **c** ~~d~~ `e` 2 * 3',
    '\\# a\n\\- b\n\\> c\n1\\. d': '# a\n- b\n> c\n1. d',
    '\\@ann \\#general \\:tada: *a\\*b*': '@ann #general :tada: <em>a*b</em>',
    '\\[a](https://a.example)': '[a](<a>https://a.example</a>)',
  });
});

test('pasted paths, globs, patterns and logs stay as they were written', () => {
  for (const text of [
    '¯\\_(ツ)_/¯', '\\\\server\\share\\_old_', 'C:\\*.txt C:\\a\\_b\\__c__.py', 'node_modules\\@types', 'find . -name \\*.c', '^\\[\\d+\\.\\d+\\]\\s\\(a\\|b\\)\\$',
    'make \\\n  all  \nend', 'rm *.o && ls _build_/*', '**/*.js src/**/a lib/**/b', '*/5 * * * *', 'f(*args, **kwargs)', '**a*', '/* a */ /*b*/', '_a_.txt',
    '    indented\n\tby a tab\n  by two', '---', 'title\n---\ntitle\n===', '* * *', '___', '2024.', '+', '#', '-\t5', '#\tname', '>>>>>>> main', '~~~~~~\nhello',
    'count(*), max(*)', '^a.*b.*$', '(.*)-(.*)', '[a-z]*_[0-9]*', 'a[*].b[*]', `"*" or '*'`, '(ab)*(cd)*',
    '[a]: b', '&copy; <!-- a -->', '\n\na\n\n',
  ]) {
    assert.equal(shown(nodesOf(text)), text);
    assert.equal(plainText(text).replace(/\s+/g, ' ').trim(), text.replace(/\s+/g, ' ').trim());
  }
});

test('an excerpt has the words without the marks', () => {
  assert.equal(plainText('# A\n- **b** `*c*`\n> d\n```js\ne * f\n```\n| g | h |\n|-|-|\n| 1 | 2 |'), 'A\n- b `*c*`\n> d\n`e * f`\ng | h\n1 | 2');
});

test('what is nested too deeply loses no word', () => {
  for (const text of [`${'> '.repeat(300)}end`, `${Array.from({ length: 300 }, (_, i) => `${'  '.repeat(i)}- a\n`).join('')}end`, `${'*a '.repeat(300)}end${' b*'.repeat(300)}`]) {
    assert.equal(textOf(nodesOf(text)).replace(/\W/g, ''), text.replace(/\W/g, ''));
  }
});

// The cluster's own examples: what it takes for code or a quotation must be drawn without a mention, and nothing else.
test('mentions are drawn where the cluster finds them', () => {
  const source = readFileSync(new URL('../../unit/services/attention/mention_text_test.c', import.meta.url), 'utf8');
  const part = source.slice(source.indexOf('void test_nothing_counts_in_code'), source.indexOf('void test_nothing_counts_in_an_address'));
  const examples = [...part.matchAll(/\{(".*?"), (".*?")\}/g)].map((found) => found.slice(1).map((literal) => JSON.parse(literal)));
  assert.ok(examples.length > 40);
  for (const [text, expected] of examples) {
    const found = [];
    nodesOf(text, { mentioned: { userIds: ['ann', 'bob', 'cy'], isEveryone: true }, refer: ({ userId }) => String(found.push(userId ?? '*')) });
    assert.equal(found.join(' '), expected, text);
  }
});

test('a star beside punctuation still marks words', () => {
  checkShown({ '...*sigh*': '...<em>sigh</em>', '*Done.* (*a*) "*b*"': '<em>Done.</em> (<em>a</em>) "<em>b</em>"', '*"a"*': '<em>"a"</em>' });
});

test('what only looks like a mark stays as it was written', () => {
  for (const text of [
    '2 * 3 * 4', '2*3*4', 'snake_case_name', 'a ** b', '**', '****', '*', '`', '``', '~a~', '__init__', '*a\nb*', '`a\nb`', '- ', '-a', '1.a', 'x * * * ',
    '```\nnot closed', 'C# and C++', '\\', '<b>x</b>', '&amp;', '[a](javascript:alert(1))', '![a](http-x)',
    'a | b', 'a | b\n---', 'a | b\n-|-|-', 'a[0](x)', '/me', '/me ', '/meet', 'a /me b', '/me a\nb',
  ]) assert.equal(shown(nodesOf(text)), text);
});

test("IRC's formatting codes are hidden, with their colors", () => {
  const expected = {
    '\x02bold\x02 \x1ditalic\x0f \x1f\x1e\x11\x16all': 'bold italic all',
    '\x034red\x03 \x0304,12on blue\x03,1 \x03042 left': 'red on blue,1 2 left',
    '\x04FF0000,00ff00hex\x04 end': 'hex end',
  };
  for (const [text, plain] of Object.entries(expected)) {
    assert.equal(shown(nodesOf(text)), plain);
    assert.equal(plainText(text), plain);
  }
  assert.equal(shown(nodesOf('/me \x0312https://a.example/b\x0f')), '<em><a>https://a.example/b</a></em>');
});

test('no link reads as another host than it leads to', () => {
  const links = (text) => [...elements(nodesOf(text))].filter(({ name }) => name === 'a').map((link) => textOf([link]));
  const expected = {
    'www.\u0430pple.com/x www.bank.example@evil.example www.evil.example\u200b.bank.example': ['https://www.xn--pple-43d.com/x'],
    'https://\u0430pple.com/x': ['https://xn--pple-43d.com/x'],
    'https://bank.example\u30cex.evil.example/': ['https://bank.xn--examplex-b44g.evil.example/'],
    'https://evil.example\\.bank.example': ['https://evil.example/.bank.example'],
    'https://%65vil.example/': ['https://evil.example/'],
    'https://@evil.example/ http://0x7f.1/': ['https://evil.example/', 'http://127.0.0.1/'],
    'https://bank.example;.evil.example/': [],
    'https://evil.example\u200b.bank.example': [],
    'https://evil.example\u200a.bank.example': [],
    'https://bank.example/\u200bhttps://evil.example/': ['https://bank.example/'],
    'مرحبا \u200fhttps://a.example\u200f مرحبا': ['https://a.example'],
    '[https://bank.example/login](https://evil.example/)': ['https://evil.example/'],
    '[www.bank.example](https://evil.example/)': ['https://evil.example/'],
    '[bank.example/login](https://evil.example/)': ['https://evil.example/'],
    '[bank\u2800\u2800  \u202e\u2069x](https://\u0430pple.com/)': ['bank x xn--pple-43d.com'],
    '[bank](https://bank.example@evil.example/)': [],
  };
  for (const [text, found] of Object.entries(expected)) assert.deepEqual(links(text), found, text);
  assert.equal(textOf(nodesOf('\u202e https://evil.example/#elpmaxe.knab')), ' https://evil.example/#elpmaxe.knab');
  assert.equal(plainText('**see** [bank](https://evil.example/x)\u202e :tada:'), 'see bank (evil.example) 🎉');
});

test('names and channels after their signs are references', () => {
  references.learnName('Dana Okonkwo-Lindström');
  const found = (text) => [...elements(nodesOf(text))].map((element) => textOf([element]));
  assert.deepEqual(found('@ann, look at #release-planning.'), ['@ann', '#release-planning']);
  assert.deepEqual(found('(@Dana Okonkwo-Lindström’s idea) @dana okonkwo-lindström!'), ['@Dana Okonkwo-Lindström', '@dana okonkwo-lindström']);
  assert.deepEqual(found('bo@example.org C# @ # a#b http://a.example/#x@y'), ['bo@example.org', 'http://a.example/#x@y']);
  assert.deepEqual(found('`@ann` @ann@example.org'), ['@ann', '@ann@example.org']);
  assert.equal(referenceAt('@dana okonkwo-lindström', 0).name, 'Dana Okonkwo-Lindström');
  assert.deepEqual(found('x.example/@ann @Dana Okonkwo-Lindström-Berg'), ['x.example/@ann', '@Dana']);
});

// The same cases as in tests/unit/chat/messages/mentions_test.c: the cluster counts by this rule.
test('a name is mentioned by the rule of the cluster', () => {
  for (const [text, name] of [
    ['@ann', 'ann'], ['hello @Ann, how are you?', 'ann'], ['(@ann)', 'ANN'], ["@ann's idea", 'ann'], ['@ann@example.org: hi', 'ann@example.org'],
    ['ask @Dana Okonkwo-Lindström about it', 'Dana Okonkwo-Lindström'], ['@Bo (ops) knows', 'Bo (ops)'], ['@Zoë…', 'Zoë'], ['@田中、見て', '田中'],
    ['a\n@ann', 'ann'], ['@@ann', 'ann'], ['@ann-marie', 'ann-marie'], ['@ann-', 'ann'], ['@ann--look', 'ann'],
  ]) assert.equal(isMentioned(text, name), true, text);
  for (const [text, name] of [
    ['ann', 'ann'], ['@anna', 'ann'], ['@ann_b', 'ann'], ['mail bo@ann.example', 'ann'], ['é@ann', 'ann'], ['@ ann', 'ann'], ['', ''], ['@', ''],
    ['@ann', ''], ['@ann-marie, @ann-2, @ann-é', 'ann'], ['https://x.example/@ann', 'ann'],
  ]) assert.equal(isMentioned(text, name), false, text);
});

// ---- any text -------------------------------------------------------------------------------------

const ATTRIBUTES = {
  a: ['href', 'target', 'rel', 'class'], code: [], div: ['class', 'tabindex'], span: ['class', 'title', 'role', 'aria-checked', 'aria-disabled', 'aria-label'], pre: ['tabindex', 'dir'], button: ['type', 'class', 'data-copies'],
  'short-code': ['data-emoji', 'title'],
  h3: [], h4: [], h5: [], h6: [], strong: [], em: [], s: [], blockquote: [], ul: [], ol: [], li: ['value', 'class'], bdi: [], table: [], thead: [], tbody: [], tr: [], th: ['class'], td: ['class'],
};
const MARKS = /^[`*_~<>#\\+\-.)\d\s\u202d\u202e\u2060]$/;
const IRC_CODES = /\x03(\d{1,2}(,\d{1,2})?)?|\x04([0-9a-f]{6}(,[0-9a-f]{6})?)?|[\x02\x0f\x11\x16\x1d\x1e\x1f]/gi;

// These are shown in other words than they were written in: labels, tables, emoji and disguised hosts.
const isReworded = (text, nodes) => [...elements(nodes)].some((element) => ['bdi', 'table'].includes(element.name) ||
  element.attributes.title || element.attributes.role || (element.name === 'a' && !text.includes(textOf([element]))));

// All that is not a mark is there, in order.
function checkText(text, nodes) {
  const output = textOf(nodes).replace(/[ \t]/g, ''); // in a list, a tab may become spaces
  let at = 0;
  for (const character of text.replace(/[ \t]/g, '')) {
    if (output.startsWith(character, at)) at += character.length;
    else assert.match(character, MARKS, `${JSON.stringify(character)} of ${JSON.stringify(text)} is lost in ${JSON.stringify(output)}`);
  }
  assert.equal(at, output.length, `more than ${JSON.stringify(text)}: ${JSON.stringify(output)}`);
}

function checkNodes(text, nodes) {
  let sharedHost = null; // of a link that leaves it to the next one
  for (const { name, attributes, children } of elements(nodes)) {
    assert.ok(ATTRIBUTES[name], `<${name}> of ${JSON.stringify(text)}`);
    for (const key of Object.keys(attributes)) assert.ok(ATTRIBUTES[name].includes(key), `${key} of <${name}>`);
    if (name !== 'a') continue;
    if (attributes.href.startsWith('mailto:')) {
      assert.equal(decodeURIComponent(attributes.href), `mailto:${textOf(children)}`, JSON.stringify(text));
      continue;
    }
    assert.match(attributes.href, /^(https?:\/\/[^/]|#)/, JSON.stringify(text));
    if (attributes.href[0] === '#') continue;
    assert.equal(attributes.rel, 'noopener noreferrer');
    const { host } = new URL(attributes.href);
    assert.equal(sharedHost ?? host, host, JSON.stringify(text));
    sharedHost = children.at(-1).name === 'bdi' ? host : null;
    if (sharedHost) continue;
    const isShortened = children[1]?.attributes?.class === 'link-middle';
    const said = isShortened ? children[0] : textOf(children.slice(-1)); // the address or its start, or the host after a label
    assert.equal(new URL(/^https?:/i.test(said) ? said : `http://${said}`).hostname, new URL(attributes.href).hostname, JSON.stringify(text));
  }
  assert.equal(sharedHost, null, JSON.stringify(text));
}

function check(text) {
  const nodes = nodesOf(text);
  checkNodes(text, nodes);
  const written = text.replace(IRC_CODES, '');
  if (!isReworded(written, nodes)) checkText(written, nodes);
  checkNodes(text, nodesOf(text, { isCut: true }));
}

// Numbers that follow from a seed alone (mulberry32).
function randomFrom(seed) {
  let state = seed;
  return (below) => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) % below;
  };
}

const PIECES = [
  '*', '**', '***', '****', '_', '__', '~~', '~', '`', '``', '```', '\n', '\n\n', ' ', '  ', '\t', '> ', '>', '- ', '* ', '+ ', '1. ', '23) ', '@', '#', '```js\n', '\n```\n',
  'http://', 'https://a.example/b_(c)', 'http://a.example/*x*', 'HTTP://', 'javascript:alert(1)', 'data:text/html,x', 'mailto:', 'http://u:p@x.example', '<script>', '<img src=x onerror=y>',
  '</a>', '&lt;', '"', "'", '\\', '(', ')', '[x](', ']', '!', '.', ',', 'a', 'word', 'Zoë', '漢字', 'مرحبا', '👩‍👩‍👧', '\u202e', '\u200b', '\u0000', '\r', '\ud800', '\udc00', '0', '_a_', '@ann', '#general',
  '@Dana Okonkwo-Lindström', '[', '[x](http://a.example)', '|', 'a|b\n-|-\n', ':', ':tada:', '# ', '\n  - ', '~~~', 'www.a.example', '<', '\u2060', '，', '\x02', '\x03',
];

test('no text breaks it, loses a word or makes a link that is none', () => {
  const seed = Number(process.env.RAFTOGRAM_SEED ?? (Date.now() & 0xffffff));
  const random = randomFrom(seed);
  const seconds = Number(process.env.RAFTOGRAM_FUZZ_SECONDS ?? 2);
  const end = process.cpuUsage().user + seconds * 1e6;
  let count = 0;
  try {
    for (; count < 500 || process.cpuUsage().user < end; count += 1) {
      const length = 1 + random(random(10) === 0 ? 200 : 12);
      const isGrammar = random(4) > 0;
      check(Array.from({ length }, () => (isGrammar ? PIECES[random(PIECES.length)] : String.fromCodePoint(random(random(2) === 0 ? 128 : 0x10ffff)))).join(''));
    }
  } catch (error) {
    error.message = `RAFTOGRAM_SEED=${seed}, text ${count}: ${error.message}`;
    throw error;
  }
});

// A text of 200,000 units takes milliseconds; if the time grew with the square, it would take minutes.
test('the time grows with the length only', () => {
  const whole = (piece) => piece.repeat(Math.ceil(200000 / piece.length));
  const texts = [
    ...PIECES.filter((piece) => piece !== '').map(whole),
    ...['*a', '*a ', '**a *b ', 'a* ', '`a\n', '``a`', '```x\n', '> > ', '> > > > > a\n', '- a\n', '1. *a\n', 'a*b_c~~', '_a *b ~~c ', 'http://a', 'http://%', 'http://a.example/)', '@a-', '@a ', '@@', '#a/',
      '```' + ' '.repeat(1000) + 'x\n', '- ' + ' '.repeat(1000) + '\n', '(', '[a](http://', '[a](http://b(', '> a\nb\n', '- ```a\n', '> ```\n\n', 'a ```\n', '````a\n```\n', '~~~a\n', '~~~a\n```\n', '``` `` ` ', '\\*', ' \\[', '# a\n', 'www.a.', 'a|b\n', '-|-\n', '|\n', ':a', 'http://a\u200b', '<http://a', '[a[b]', '[a](<http://', `${'http://a.example/，'.repeat(100)} `, '\u200b'.repeat(1000) + 'http://a'].map(whole),
    whole(`${'http://a.example/).'.repeat(100)} `),
    whole(`${'\\['.repeat(1000)}${'\ufdfa'.repeat(990)}](https://a.example) `),
    `${'\\['.repeat(990)}[${'\ufdfa'.repeat(20000)}]a](https://a.example)`,
    `${'*a '.repeat(50000)}${'b* '.repeat(50000)}`,
    `\`${'a'.repeat(200000)}`,
    `${'`'.repeat(100000)}${'a'.repeat(100000)}\``,
    `http://${'a'.repeat(200000)}`,
  ];
  for (const text of texts) {
    const before = process.cpuUsage().user;
    const nodes = nodesOf(text);
    const seconds = (process.cpuUsage().user - before) / 1e6;
    assert.ok(seconds < 3, `${seconds} s for ${JSON.stringify(text.slice(0, 20))}…`);
    assert.ok([...elements(nodes)].length <= 30000, text.slice(0, 20));
  }
});
