// Text files as people save them, and their division into pages. It needs no browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeText, NotReadable, pageStarts, rowsOf } from '../../../web/files/text_lines.js';

const pagesOf = (text) => pageStarts(text).map((start, i, starts) => rowsOf(text, start, starts[i + 1]?.offset));

async function read(bytes, isCut = false) {
  const { text, note } = await decodeText(new Blob([bytes]), isCut);
  return { lines: pagesOf(text).flatMap((rows) => rows.map((row) => row.text)), note };
}

const LINES = ['Zoë;€ 5', '', '\t日本 🎉'];
const TEXT = LINES.join('\n');

test('byte order marks, line ends and the escapes of a terminal change nothing', async () => {
  const variants = {
    plain: TEXT,
    'final line end': `${TEXT}\n`,
    'UTF-8 with a mark': `\ufeff${TEXT}`,
    'UTF-16LE': Buffer.from(`\ufeff${LINES.join('\r\n')}`, 'utf16le'),
    'UTF-16BE': Buffer.from(`\ufeff${TEXT}`, 'utf16le').swap16(),
    CR: LINES.join('\r'),
    'CRLF converted twice': LINES.join('\r\r\n'),
    colours: `\x1b[1;38;5;196m${TEXT}\x1b(B\x1b[m\x1b[2K`,
    links: `\x1b]8;;https://example.org/\x1b\\${TEXT}\x1b]8;;\x07`,
  };
  for (const [name, bytes] of Object.entries(variants))
    assert.deepEqual(await read(bytes), { lines: LINES, note: '' }, name);
});

test('a character at the end of a beginning is left out, wherever it is cut', async () => {
  for (const bytes of [Buffer.from('a🎉'), Buffer.from('\ufeffa🎉', 'utf16le')]) {
    for (const missing of [1, 2, 3])
      assert.deepEqual(await read(bytes.subarray(0, -missing), true), { lines: ['a'], note: '' });
  }
});

test('another encoding and binary data are named, and not guessed', async () => {
  const { lines, note } = await read(Buffer.from('Zoë ist da', 'latin1'));
  assert.deepEqual(lines, ['Zo\ufffd ist da']);
  assert.match(note, /not valid UTF-8/);
  for (const bytes of [Buffer.from('PK\x03\x04\x14\0\0'), Buffer.from('no mark', 'utf16le')])
    await assert.rejects(read(bytes), NotReadable);
});

test('characters that would reorder source code are visible', async () => {
  assert.deepEqual((await read('if (a) /*\u202e } \u2066*/\b')).lines, ['if (a) /*\ufffd } \ufffd*/\ufffd']);
});

test('pages are limited, and have every line once, with its number', () => {
  for (const lines of [
    ['one'],
    ...[999, 1000, 1001, 2000, 2500].map((length) => Array.from({ length }, (_, i) => (i % 7 === 1 ? '' : `${i}`))),
    ['before', `x${'🎉'.repeat(150_000)}`, 'after'],
    ['x'.repeat(100_000), 'y'.repeat(99_999), 'z'.repeat(100_000)],
    Array.from({ length: 300 }, () => 'x'.repeat(999)),
  ]) {
    for (const end of ['', '\n']) {
      const found = [];
      for (const rows of pagesOf(lines.join('\n') + end)) {
        assert.ok(rows.length <= 1050 && rows.reduce((sum, { text }) => sum + text.length, 0) <= 100_000);
        for (const { text, number } of rows) {
          assert.ok(text.isWellFormed());
          if (number !== null) assert.equal(number, found.push(''));
          found[found.length - 1] += text;
        }
      }
      assert.deepEqual(found, lines);
    }
  }
});
