// Finds the words of a query in a text, by the rules of the nodes' index (node/search/words.h).
import { foldCharacter } from '../lib/fold.js';

/** @typedef {{text: string, start: number, end: number, signed?: string}} Word folded, with its place in the original */
/** @typedef {{words: string[], isPrefix: boolean}} Phrase */
/** @typedef {[number, number]} Range */

const LETTER = /[\p{L}\p{N}\p{M}]/u;
// Scripts without spaces match by any run of characters, so each character counts as a word.
const UNSPACED =
  /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Bopomofo}\p{sc=Hangul}\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Myanmar}\u3099\u309a\u30fc]/u;
const SYMBOL = /\p{So}/u;

/**
 * A single letter keeps its sign, as in C++ and F#. A longer word is found with or without its "++".
 * @param {Word} word
 * @param {string} text
 * @returns {Word}
 */
function withSign(word, text) {
  const sign = /^(?:\+\+|＋＋|[#＃](?![a-z]))/i.exec(text.slice(word.end, word.end + 2))?.[0].normalize('NFKC');
  if (sign && /^[a-z]$/.test(word.text)) return { ...word, text: word.text + sign, end: word.end + sign.length };
  return sign === '++' && LETTER.test(word.text) && !UNSPACED.test(word.text)
    ? { ...word, signed: word.text + sign }
    : word;
}

/** @param {string} text */
function wordsOf(text) {
  /** @type {Word[]} */
  const words = [];
  let isInWord = false;
  let end = 0;
  for (const character of text) {
    const start = end;
    end += character.length;
    const folded = foldCharacter(character);
    const last = words.at(-1);
    if (folded === '' && last?.end === start) last.end = end;
    for (const part of folded) {
      const isLetter = LETTER.test(part);
      const isSingle = isLetter ? UNSPACED.test(part) : SYMBOL.test(part);
      if (isInWord && /[0-9]/.test(part) && words.at(-1)?.text === 'v') isInWord = false; // 1.2.3 finds v1.2.3
      if (isSingle || (isLetter && !isInWord)) words.push({ text: '', start, end });
      if (isSingle || isLetter)
        Object.assign(words[words.length - 1], { text: words[words.length - 1].text + part, end });
      isInWord = isLetter && !isSingle;
    }
  }
  return words.map((word) => withSign(word, text));
}

/**
 * The words and phrases of a query, without an OR that joins two of them.
 * @param {string} query
 * @returns {Phrase[]}
 */
export function phrasesOf(query) {
  const parts = query.split('"');
  /** @type {Set<Phrase>} */
  const ors = new Set();
  const all = parts.flatMap((part, index) => {
    const isQuoted = index % 2 === 1 && index < parts.length - 1;
    /** @type {Phrase[]} */
    const phrases = [];
    wordsOf(part).forEach(({ text, signed, start, end }, i, words) => {
      const previous = words[i - 1];
      const isJoined = previous && (isQuoted || !/[\p{Z}\p{Cc}*]/u.test(part.slice(previous.end, start)));
      if (!isJoined) phrases.push({ words: [], isPrefix: false });
      phrases[phrases.length - 1].words.push(signed ?? text);
      phrases[phrases.length - 1].isPrefix = part[end] === '*';
      const isOr = !isQuoted && /^\s?OR\s?$/.test(part.slice(Math.max(0, start - 1), end + 1));
      if (isOr) ors.add(phrases[phrases.length - 1]);
    });
    return phrases;
  });
  return all.filter((phrase, i) => !ors.has(phrase) || i === 0 || i === all.length - 1);
}

/**
 * Where the phrases occur: ascending, and not overlapping.
 * @param {string} text
 * @param {Phrase[]} phrases
 */
export function matchesIn(text, phrases) {
  const words = wordsOf(text);
  /** @type {Range[]} */
  const ranges = [];
  words.forEach(({ start }, at) => {
    for (const { words: wanted, isPrefix } of phrases) {
      const isHere = wanted.every((word, i) =>
        isPrefix && i === wanted.length - 1
          ? words[at + i]?.text.startsWith(word)
          : words[at + i]?.text === word || words[at + i]?.signed === word,
      );
      if (!isHere) continue;
      const final = words[at + wanted.length - 1];
      const end = final.end + (final.signed === wanted.at(-1) ? 2 : 0);
      const last = ranges.at(-1);
      if (last && start <= last[1]) last[1] = Math.max(last[1], end);
      else ranges.push([start, end]);
    }
  });
  return ranges;
}
