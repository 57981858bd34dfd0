// Reads a list of addresses as people copy it from a mail program or a spreadsheet. The time is linear in its length:
// no expression may scan a run of characters again from each of its positions.
import { readTable } from './address_table.js';
import { byteLength } from '../lib/text.js';

/**
 * @typedef {object} Entry
 * @property {string} address '' if none was understood
 * @property {string} text what stood beside the address, such as a name; without an address, all of the entry
 * @property {boolean} isRepeated an earlier entry has the same address
 * @property {string} [whyNot] why this part of a table is left out
 */

const ADDRESS_BYTES_MAX = 254;
const INVISIBLE = /[\u00ad\u200b\u200e\u200f\u202a-\u202e\u2060-\u2069\ufeff]/g;
const WORD = /[^\s,;:<>()[\]"“”„«»|]+/gu;
const ATOM = String.raw`[\p{L}\p{M}\p{N}!#$%&'*+/=?^_{}~-]+`;
const LABEL = String.raw`[\p{L}\p{N}](?:[\p{L}\p{M}\p{N}-]*[\p{L}\p{M}\p{N}])?`;
const ADDRESS = new RegExp(String.raw`^${ATOM}(?:\.${ATOM})*@${LABEL}(?:\.${LABEL})+$`, 'u');
// A display name can look like an address, but the mail goes to the one in the brackets.
const NAME = /("[^"<>\r\n]*"|(?<![^\s,;<>"])[^\s,;<>"]+)(?= *(?:<[^<>]*@|\[mailto:))/gi;
const HIDDEN_AT = '\ue000';

/**
 * The server ignores the case of ASCII letters only.
 * @param {string} address
 */
export const addressKey = (address) => address.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());

/** @param {string} link */
function withoutMailto(link) {
  const list = link.slice('mailto:'.length).split('?')[0];
  try {
    return decodeURIComponent(list);
  } catch {
    return list;
  }
}

/** @param {string} text */
const wordsWithAt = (text) => (text.match(WORD) ?? []).filter((word) => word.includes('@'));

/**
 * @param {string} text
 * @param {string} signs
 */
function trimEnd(text, signs) {
  let end = text.length;
  while (end > 0 && signs.includes(text[end - 1])) end--;
  return text.slice(0, end);
}

/** @param {string} text */
const tidy = (text) =>
  trimEnd(
    text
      .replaceAll(HIDDEN_AT, '@')
      .replace(/["“”„<>]|\(\s*\)|\[\s*\]/g, ' ')
      .replace(/\s+/g, ' ')
      .replace(/^[\s,;|'.]+/, ''),
    " ,;|'",
  );

/**
 * Cuts after each word with an @ but the last.
 * @param {string} text
 */
function splitAfterAddresses(text) {
  const ends = [...text.matchAll(/@\S*/g)].map((match) => (match.index ?? 0) + match[0].length).slice(0, -1);
  return [0, ...ends].map((start, at) => text.slice(start, ends[at]));
}

/**
 * @param {string} text has at most one word with an @
 * @returns {{address: string, text: string}}
 */
function readEntry(text) {
  const [word = ''] = wordsWithAt(text);
  const address = trimEnd(word.replace(/^['‘]+/, ''), "'’.").replaceAll('’', "'");
  const isValid = byteLength(address) <= ADDRESS_BYTES_MAX && ADDRESS.test(address);
  if (!isValid) return { address: '', text: tidy(text) };
  const beside = tidy(text.replace(word, ''));
  return { address, text: addressKey(beside) === addressKey(address) ? '' : beside };
}

/**
 * A line with several addresses is a list, in which a comma may also stand within a name: "Last, First <address>".
 * @param {string} line
 * @returns {string[]}
 */
function splitLine(line) {
  const count = wordsWithAt(line).length;
  if (count === 0 || (count === 1 && !(line.includes('<') && line.includes(';')))) return [line];
  /** @type {string[]} */
  const entries = [];
  for (const part of line.split(/[;\t]/)) {
    let name = '';
    for (const piece of part.split(',')) {
      if (!piece.includes('@')) {
        name += `${piece},`;
        continue;
      }
      const [first, ...others] = splitAfterAddresses(piece);
      entries.push(...(first.includes('<') ? [name + first] : [name, first]));
      for (const other of others) entries.push(other);
      name = '';
    }
    entries.push(name);
  }
  // What is left may still join two addresses, as in "a@example.com|b@example.com".
  return entries.flatMap((entry) => {
    const words = wordsWithAt(entry);
    return words.length > 1 ? words : [entry];
  });
}

/**
 * @param {import('./address_table.js').Piece} piece
 * @returns {Omit<Entry, 'isRepeated'>[]}
 */
function readPiece({ text, note, whyNot }) {
  if (whyNot) return [{ address: '', text: tidy(text), whyNot }];
  return splitLine(text)
    .map(readEntry)
    .map((entry, at) => (at === 0 && note ? { ...entry, text: tidy(`${entry.text} ${note}`) } : entry));
}

/**
 * Every line and every address of the text is in one of the entries.
 * @param {string} pasted
 * @returns {Entry[]}
 */
export function readAddresses(pasted) {
  const lines = pasted
    .replace(INVISIBLE, '')
    .replace(/[，；＠＜＞、\u00a0\u3000]/g, (sign) => (sign === '、' ? ',' : sign.normalize('NFKC')))
    .replace(NAME, (name) => name.replaceAll('@', HIDDEN_AT))
    .replace(/mailto:[^\s<>"\])]+/gi, withoutMailto)
    .split(/[\r\n\u2028\u2029]+/);
  const seen = new Set();
  return readTable(lines)
    .flatMap(readPiece)
    .filter(({ address, text }) => address || text)
    .map((entry) => {
      const isRepeated = entry.address !== '' && seen.has(addressKey(entry.address));
      seen.add(addressKey(entry.address));
      return { ...entry, isRepeated };
    });
}
