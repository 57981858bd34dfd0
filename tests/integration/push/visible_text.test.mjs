// A push has the text that the web UI's own parser finds in its message.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { catalog } from '../../../web/markup/emoji.js';
import { excerptText, shorten } from '../../../web/markup/excerpt.js';
import { Pushing } from './pushing.mjs';

catalog.fill(JSON.parse(readFileSync(new URL('../../../web/vendor/emoji/emoji.json', import.meta.url), 'utf8')));

const TEXTS = [
  '**bold**, *italics*, _these_, ***both***, ~~struck~~, **a *b** c*, **注意：**这',
  '`a *b* c`, `` `d` `` and ```e```',
  'see ```one\n*two*``` now',
  '2*3*4, __init__, snake_case_name, *.o _build_/*, count(*), a.*b.*c',
  String.raw`C:\*.txt \\server\share \d+\.\d+ ¯\_(ツ)_/¯ \*no\* \`no\``,
  '\\- a\n1\\. b\n\\# c\n\\> d',
  '[the *plan*](https://Example.com/a_(b)) **https://a.com/_x_/y** \\[a](https://b.com) [a](ftp://b)',
  '# Title #\n## Two\n#general\n- a\n  * **b**\n1. c\n2) d\n- > 90%\n---',
  '> *a*\n> > b\n> - c\nd',
  '```js\nconst a = *b*;\n```\n*c*',
  '~~~\n*a*\n~~~',
  '```two words\n*a*\n```',
  '```\n*never closed*',
  '> ```\n> *a*\n> ```',
  '- a\n  ```\n  *b*\n  ```',
  '| a | *b* |\n|---|:-:|\n| 1 | x\\|y |\nend',
  'a | b\nc | d',
  ':tada::+1: 10:30:00 a::b::c [::1]:1234: :nothing: `:tada:`',
  '/me waves *twice*',
  '\x02bold\x0f \x0304,12red\x03 \u202eover',
  'a\r\n\r\n*b*',
  '    - *a*',
  '重要*权重*系数 需要*宽*高 これは\u2060_重要_です',
  '- [ ] a\n- [x] b\n+ 1 more\n- c',
  '+ 1\n* [ ] a\n\n- [ ] a\n+ [x] a',
  '<https://a.com/_x_> [a [1] \\] b](<https://a.com/)> "title") [a]\\(https://b.com) a\u2060*b*\u2060c _https://a.com/x_ https://a.com/。**b**',
  String.raw`[C:\](https://a.com) [b](https://b.com) \[c\](https://c.com) \[d\[e](https://e.com)`,
  '![図](https://a.com/b.png) a!![](https://a.com) ![b] \\![c](https://a.com) d!\u2060[e](https://a.com) [](https://a.com)',
  'https://a.com/A—*B* https://a.com—*c* https://a.com/d——*e* https://a.com/LG전자',
  '@cy, _@CY_ ＠cy @cy-x `@cy` a@cy.com \\@cy\n> @cy',
  '```\n# a @cy\n~~~\n*b*\n~~~',
  '# a ```\nb```',
  '    ```\n*a*\n```',
  '```\na\n    ```\n*b*\n```',
  '    @cy\n\na\n    @cy',
  '- > @cy',
  '@al@cy @al/@cy @al@cy.com',
  '`` ``` `` a\n*b* ```',
  ':nothing::tada:',
  '[ a ](https://a.com:443/) [ ](http://b.com:8080)',
  "*see* https://a.com/x_ www.a.com'@cy",
];
const PIECES = [
  '*',
  '**',
  '***',
  '_',
  '~~',
  '`',
  '``',
  '\\',
  '\\',
  ' ',
  ' ',
  ' ',
  'a',
  'b c',
  'é',
  '这',
  '.',
  ',',
  '(',
  ')',
  '[',
  ']',
  ':tada:',
  '/',
  '<',
  '&',
  '[x](https://a.com/p)',
  ' https://a.com/b ',
  '\n',
  '\n- ',
  '\n> ',
  '\n# ',
];
const BLOCK_PIECES = [
  '```',
  '\n```',
  '\n```\n',
  '\n~~~\n',
  '\n1. ',
  '\n    ',
  '\n\n',
  'a',
  '*b*',
  ' @cy ',
  '\n# ',
  '\n> ',
  '\n- ',
  ' ',
  '\n',
];

// What people type in a day.
const WORDS = [
  ...[
    'do not',
    'deploy',
    'today,',
    'Zoë O’Brien',
    '@cy',
    '@cy:',
    '#general',
    'PAY-412',
    '12:30:45',
    '-3°C',
    '(see below)',
  ],
  ...[
    '了解',
    'これは',
    'です。',
    '長さ',
    '「重要」',
    '这是',
    '확인',
    'مرحبا',
    'لا تنشر',
    'اليوم؟',
    '👩‍👩‍👧',
    '🇯🇵',
    'e\u0301',
  ],
  ...[':tada:', ':party_parrot:', ':100:', 'a_b_c', '*.log', 'C:\\tmp\\*', '~/bin', '$@', 'a[0]', '2*3', '[WARN]'],
  ...[' https://a.com/b?c=d ', '[the plan](https://b.com/x)', '[~~old~~ `x`](https://b.com)', ' bob@a.com '],
];
const CODE = ['exec ./app $@', '#', '  if (*p) {', '\treturn ~~x;', '- a', '+ b', '> c', '', '@cy :tada:'];
const LOGS = [
  '12:30:45 [ERROR] a::b::c: *** failed ***',
  '    at f (/a/_b_.js:1:2)',
  '@@ -1 +1 @@',
  '--- a/x',
  '+++ b/x',
];
const MARKS = ['', '', '', '', '~~', '~~', '**', '*', '_', '`'];
const LEADS = [
  '',
  '',
  '',
  '- ',
  '+ ',
  '* ',
  '  - ',
  '7. ',
  '2) ',
  '- [ ] ',
  '- [x] ',
  '1. [ ] ',
  '> ',
  '> - ',
  '## ',
  ' # ',
];

const SEED = Number(process.env.RAFTOGRAM_SEED ?? 1);
let state = SEED;
const random = (count) => (state = (state * 48271) % 2147483647) % count;
const pick = (items) => items[random(items.length)];
const some = (max, make) => Array.from({ length: 1 + random(max) }, make);

function typedText(blocksMax) {
  const marked = (mark) => mark + some(3, () => pick(WORDS)).join(pick([' ', ' ', ''])) + mark;
  const line = () => pick(LEADS) + some(3, () => marked(pick(MARKS))).join(pick([' ', ' ', '']));
  const code = () => `\`\`\`${pick(['', 'sh'])}\n${some(3, () => pick(CODE)).join('\n')}\nend\n\`\`\``;
  const table = () => `\n| ${marked('~~')} | b |\n|---|---|\n| 1 | ${marked('`')} |\n`;
  return some(blocksMax, () => pick([line, line, line, line, line, code, table, () => pick(LOGS), () => ''])()).join(
    '\n',
  );
}

const mentioned = { userIds: ['bob', 'cy'] };

const personOf = ({ userId }) => (userId === 'cy' ? { text: '@Cy Young', userId } : null);

let pushing;
let bob;

// The two differ in indentation, and in the empty lines that make code a block.
const words = (text) =>
  text
    .replace(/\s+/g, ' ')
    .replace(/ ?`[` ]*/g, '`')
    .trim();
const seen = (text) =>
  words(excerptText(shorten(text, { mentioned, personOf, hasLines: true, length: Infinity }))) || 'a new message';

// Resolves to the body of each text's push.
async function bodiesOf(texts) {
  const channelIds = await Promise.all(texts.map(() => pushing.channel()));
  await Promise.all(texts.map((text, i) => pushing.send(channelIds[i], text, { mentioned })));
  const pushes = (await bob.device.received(texts.length)).splice(0);
  return channelIds.map((id) => pushes.find(({ json }) => json.channelId === id).json.body.replace(/^ann: /, ''));
}

async function compare(texts) {
  const bodies = await bodiesOf(texts);
  assert.deepEqual(
    texts
      .map((text, i) => ({ text, pushed: words(bodies[i]), seen: seen(text) }))
      .filter((row) => row.pushed !== row.seen),
    [],
  );
}

before(async () => {
  pushing = await Pushing.start(1);
  bob = await pushing.person('bob');
  await pushing.team.call(await pushing.team.join('cy'), 'SetProfile', { displayName: 'Cy Young' });
});
after(() => pushing.destroy());

test('each kind of markup', () => compare(TEXTS));

// The texts are the same in each run: the two still differ on a few rare ones.
test('generated texts', () => {
  state = 1;
  const textsOf = (pieces, length) =>
    Array.from({ length }, () => `x ${Array.from({ length: 14 }, () => pieces[random(pieces.length)]).join('')}`);
  return compare([...textsOf(PIECES, 150), ...textsOf(BLOCK_PIECES, 50)]);
});

test(`a day's typing, seed ${SEED}`, () => {
  state = SEED;
  const texts = Array.from({ length: 200 }, () => typedText(4));
  return compare(texts.filter((text) => text.trim() !== '' && Buffer.byteLength(text) < 400));
});

test(`the node cuts where the web UI can, seed ${SEED}`, async () => {
  state = SEED;
  const texts = Array.from({ length: 60 }, () => Array.from({ length: 40 }, () => typedText(1)).join('\n\n'));
  const bare = (text) => text.replace(/[\s`]/g, ''); // one line of a block of code has single backticks in the web UI
  for (const [i, body] of (await bodiesOf(texts)).entries()) {
    const cutAt = (length) => bare(excerptText(shorten(texts[i], { mentioned, personOf, hasLines: true, length })));
    let [low, high] = [0, 1000];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (cutAt(middle).length < bare(body).length) low = middle + 1;
      else high = middle;
    }
    assert.equal(bare(body), cutAt(low), JSON.stringify(texts[i]));
  }
});

test('strike-through and code keep their marks', async () => {
  const texts = ['@bob ~~do not~~ deploy `today`', '```\na\nb\n```', '+ 5 degrees\n- 3 degrees'];
  assert.deepEqual(await bodiesOf(texts), texts);
});

test('what is not read leaves an ellipsis', async () => {
  assert.deepEqual(await bodiesOf([`deploy${'\n'.repeat(2000)}never`]), ['deploy…']);
});

test("the notice of a failure is in the reader's language, without its code", async () => {
  const dora = await pushing.person('dora');
  await dora.call('SetNotifications', { settings: { language: 'de' } });
  // As it was stored before command format 13.
  const text =
    'Your scheduled message to #a was not sent: the channel is archived (`CHANNEL_ARCHIVED`). It is still among your scheduled messages.';
  await dora.call('ScheduleMessage', {
    message: { payload: Buffer.from(text) },
    isReminder: true,
    sendUnixMs: Date.now() + 2000,
  });
  const [{ json }] = await dora.device.received(1);
  assert.match(
    json.body,
    /: Deine geplante Nachricht an #a wurde nicht gesendet: Der Kanal ist archiviert\. Sie steht/,
  );
});

test("a quotation is told from the writer's words, and marks may end far beyond the cut", async () => {
  const long = 'word '.repeat(5000);
  const [quoted, ...cut] = await bodiesOf([
    '> one\n> two\nmine',
    `**${long}end**`,
    `\`\`\`sh\n${long}\n\`\`\``,
    `\`${long}\``,
    `[word](https://a.com/${'x'.repeat(1900)}) ${long}`,
  ]);
  assert.equal(quoted, '> one\n> two\nmine');
  for (const body of cut) assert.match(body, /^(word (\(a\.com\) )?[word ]+|`[word ]+`)…$/);
});
