// What people wrote makes no HTML, image or heading in a saved Markdown file, as a CommonMark parser with HTML and tables
// reads it.
// Long: it needs markdown-it-py.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileNameOf, markdownOf } from '../../../web/export/markdown_file.js';
import { needs, runs } from '../../integration/lib/needs.mjs';
import { openDetails } from '../lib/details.mjs';
import { RETRY, office, press } from '../lib/office.mjs';

const PARSER = `
import json, sys, markdown_it
parser = markdown_it.MarkdownIt("commonmark").enable(["table", "strikethrough"])
json.dump([token.as_dict() for token in parser.parse(sys.stdin.buffer.read().decode())], sys.stdout)`;
const WITH_PARSER = needs(runs('python3', '-c', 'import markdown_it'), 'markdown-it-py is missing');
const HOSTILE = [
  'a\n## 2031-01-01 10:00 UTC+00:00 · Boss\n\nfired',
  'a\r## b\u2028## c\n===\n---\n+ d\n1. e\n\n    f\n\tg',
  '<img src=//x.example/a> ![a](//x.example/a) <https://x.example> &lt; \\<b>',
  '```\n~~~\n[a]: //x.example\n| a |\n|:-|\n*a* _b_ `c` \\',
  '](//x.example) [',
];

const scene = office();

const parse = (input) => JSON.parse(execFileSync('python3', ['-c', PARSER], { input }));
const bare = (text) => text.replace(/[\s\ufffd\u2060]/g, ''); // a name shows a tab as U+FFFD

test('no name or file name becomes markup', WITH_PARSER, () => {
  for (const text of HOSTILE) {
    const message = { sequence: '1', timestampUnixMs: '0', authorId: 'a', senderId: 'b', text: '' };
    const entry = {
      message: { ...message, files: [{ fileId: 'f', name: text }] },
      body: '',
      reactions: [{ text, people: [{ authorId: 'd' }] }],
      isEdited: true,
      editorId: 'c',
    };
    const context = { nameOf: () => text, urlOf: (fragment) => `https://chat.example/${fragment}` };
    const source = markdownOf({ title: text, scope: '', channelId: 'c', entries: [entry] }, context);
    assert.equal(source.match(/^#/gm).length, 2, source);
    const tokens = parse(source).flatMap((token) => token.children ?? token);
    assert.deepEqual(
      tokens
        .filter(({ nesting, tag }) => nesting >= 0 && !['p', 'br'].includes(tag))
        .flatMap(({ type, tag }) => (type === 'text' ? [] : tag || type)),
      ['h1', 'h2', 'ul', 'li', 'a'],
      source,
    );
    const shown = tokens.map(({ content }) => content).join('');
    assert.equal(bare(shown).split(bare(text)).length - 1, 7, source);
  }
  assert.equal(fileNameOf('../\u202eCON.exe\0', '7'), 'CON-exe-7.md');
  assert.ok(Buffer.byteLength(fileNameOf('𠀀'.repeat(200), '2031-01-01-2031-01-02')) < 255);
});

test('a text stays in its quotation, and has the words that the chat shows', WITH_PARSER, async () => {
  const texts = [
    ...HOSTILE,
    '````\n```\n<img src=x>\r## a\n````',
    '- ```\n  <img src=x>\n  ```\n- ` `` <b>`',
    '`a`\u2060``<img src=x>`b`` !\u2060[a](https://x.example/a.png) ![b](https://x.example/b.png)',
    '[`]` <b>](https://x.example/(a)?b=`\\&lt;) https://x.example/?a=\\',
    '| `a\\|<b>` | \\\\|<i> |\n|-|-|\n| <u> | **<s>** |',
    '**「a」**b **c**_d_ **```\n<img src=x>\n```**',
  ];
  for (const text of texts) await scene.ann.call('SendMessage', { channelId: 'general', text }, RETRY);
  const page = await scene.open(scene.bob, '#general');
  await page
    .locator('#messages .text')
    .nth(texts.length - 1)
    .waitFor();
  const shown = await page.locator('#messages .text').evaluateAll((all) =>
    all.map((text) => {
      const copy = text.cloneNode(true);
      for (const host of copy.querySelectorAll('.link-host')) host.textContent = `(${host.textContent})`;
      for (const button of copy.querySelectorAll('button')) button.remove();
      return copy.textContent;
    }),
  );
  await openDetails(page);
  await page.locator('#details-dialog .row-button', { hasText: 'Save as Markdown' }).click();
  const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Save', '#markdown-dialog')]);
  const source = readFileSync(await download.path(), 'utf8');

  const saved = [];
  for (const token of parse(source)) {
    const pieces = token.children ?? [token];
    assert.ok(!pieces.some(({ type }) => /html|image/.test(type)), source);
    if (token.level === 0 && token.type === 'heading_open' && token.tag === 'h2') saved.push('');
    if (token.level > 1 || token.type === 'fence')
      saved.push(saved.pop() + pieces.map(({ content }) => content).join(''));
  }
  assert.deepEqual(saved.map(bare), shown.map(bare), source);
});
