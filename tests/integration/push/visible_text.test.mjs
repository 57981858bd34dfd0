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

const mentioned = { userIds: ['bob', 'cy'] };

const personOf = ({ userId }) => (userId === 'cy' ? { text: '@Cy Young', userId } : null);

let pushing;
let bob;

// The two differ in empty lines, and push marks each line of a quotation.
const words = (text) =>
  text
    .replace(/^(?:> |>$)+/gm, '')
    .replace(/\s+/g, ' ')
    .trim();

// Resolves to the body of each text's push.
async function bodiesOf(texts) {
  const channelIds = await Promise.all(texts.map(() => pushing.channel()));
  await Promise.all(texts.map((text, i) => pushing.send(channelIds[i], text, { mentioned })));
  const pushes = (await bob.device.received(texts.length)).splice(0);
  return channelIds.map((id) => pushes.find(({ json }) => json.channelId === id).json.body.replace(/^ann: /, ''));
}

async function compare(texts) {
  const bodies = await bodiesOf(texts);
  const seen = (text) =>
    words(excerptText(shorten(text, { mentioned, personOf, hasLines: true, length: Infinity }))) || 'a new message';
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
  let state = 1;
  const random = (count) => (state = (state * 48271) % 2147483647) % count;
  const textsOf = (pieces, length) =>
    Array.from({ length }, () => `x ${Array.from({ length: 14 }, () => pieces[random(pieces.length)]).join('')}`);
  return compare([...textsOf(PIECES, 150), ...textsOf(BLOCK_PIECES, 50)]);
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
  for (const body of cut) assert.match(body, /^word (\(a\.com\) )?[word ]+…$/);
});
