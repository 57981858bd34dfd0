// Finds keywords in a text, to highlight them. The nodes decide what notifies, by the rules of
// node/dispatch/keywords/keyword_text.c.

// Scripts in which a word may follow another without a space.
const UNSPACED = String.raw`[\u0e00-\u0eff\u1000-\u109f\u1100-\u11ff\u1780-\u17ff\u3000-\u9fff\uac00-\ud7af\uf900-\ufaff\uff66-\uff9f\u{20000}-\u{3ffff}]`;
const LETTER = String.raw`(?:(?!${UNSPACED})[\p{L}\p{N}]\p{M}*)`;
const BEGINS_WORD = new RegExp(`^${LETTER}`, 'u');
const ENDS_WORD = new RegExp(`${LETTER}$`, 'u');

/** @param {string} word */
function sourceOf(word) {
  const escaped = word.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&').replace(/\s+/g, String.raw`\s+`);
  const before = BEGINS_WORD.test(word) ? `(?<!${LETTER}_?)` : '';
  const after = ENDS_WORD.test(word) ? `(?!_?${LETTER}|\\p{M})` : '';
  return before + escaped + after;
}

/** @type {(words: string[]) => RegExp} For matchAll(). `words` is not empty. */
export function patternOf(words) {
  const forms = new Set(words.flatMap((word) => [word.normalize('NFC'), word.normalize('NFD')]));
  const longestFirst = [...forms].sort((a, b) => b.length - a.length);
  return new RegExp(longestFirst.map(sourceOf).join('|'), 'giu');
}
