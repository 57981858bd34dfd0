// Turns the bytes of a text file into numbered lines, a limited page at a time.
import { t } from '../languages/translate.js';

/** @typedef {{offset: number, number: number}} PageStart in the text, and the number of the line there */
/** @typedef {{text: string, number: number | null}} Row a long line has several, and only its first has a number */

const PAGE_LINES_MAX = 1000;
const PAGE_CHARACTERS_MAX = 100_000;
const ROW = /[^]{1,2000}/gu; // a longer run of text takes a browser seconds to wrap
const SNIFFED_CHARACTERS = 4096;
/** @type {Record<string, string>} */
const BYTE_ORDER_MARKS = { '255,254': 'utf-16le', '254,255': 'utf-16be' };
/* eslint-disable-next-line no-control-regex -- a terminal's colours, cursor movements, titles and links */
const ESCAPES = /\x1b(?:\[[0-?]{0,64}[ -/]?[@-~]|\][^\x07\x1b\n]{0,2048}(?:\x07|\x1b\\)|\([B0])/g;
// Those that reorder text could make source code read as something else.
const CONTROLS = /[^\P{Cc}\t]|[\u202a-\u202e\u2066-\u2069]/gu;

/** Its message tells the user why a file cannot be shown. */
export class NotReadable extends Error {}

/**
 * Reads UTF-8, or UTF-16 with a byte order mark. Other encodings are not guessed, and `note` says so.
 * @param {Blob} blob
 * @param {boolean} isCut the file goes on, so the last character may be incomplete
 */
export async function decodeText(blob, isCut) {
  const bytes = new Uint8Array(await blob.arrayBuffer());
  const encoding = BYTE_ORDER_MARKS[String(bytes.subarray(0, 2))] ?? 'utf-8';
  const text = new TextDecoder(encoding).decode(bytes, { stream: isCut });
  if (text.slice(0, SNIFFED_CHARACTERS).includes('\0'))
    throw new NotReadable(t('This file has binary data, or is UTF-16 without a byte order mark. You can download it.'));
  const note = text.includes('\ufffd') ? t('Characters that are not valid UTF-8 are shown as �.') : '';
  return { text: text.replace(/\r\r?\n|\r/g, '\n'), note };
}

/** @param {string} text */
export function pageStarts(text) {
  /** @type {PageStart[]} */
  const starts = [{ offset: 0, number: 1 }];
  for (let { offset, number } = starts[0]; ; starts.push({ offset, number })) {
    const page = text.slice(offset, offset + PAGE_CHARACTERS_MAX);
    const lines = page.split('\n', PAGE_LINES_MAX + 1);
    const isLast = lines.length <= PAGE_LINES_MAX && offset + page.length === text.length;
    const whole = lines.slice(0, -1);
    // A line that is longer than a page is cut, but not within a surrogate pair.
    offset += whole.length > 0 ? whole.join('\n').length + 1 : page.length - Number(/[\ud800-\udbff]$/.test(page));
    number += whole.length;
    if (isLast || offset === text.length) return starts;
  }
}

/**
 * @param {string} text
 * @param {PageStart} start
 * @param {number} [end] the offset of the next page
 * @returns {Row[]}
 */
export function rowsOf(text, { offset, number }, end) {
  const isContinued = offset > 0 && text[offset - 1] !== '\n';
  const lines = text.slice(offset, end).replace(ESCAPES, '').replace(/\n$/, '').split('\n');
  return lines.flatMap((line, i) =>
    (line.replace(CONTROLS, '\ufffd').match(ROW) ?? ['']).map((piece, j) => ({
      text: piece,
      number: j > 0 || (i === 0 && isContinued) ? null : number + i,
    })),
  );
}
