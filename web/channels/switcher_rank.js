// Orders the matches of the search box.

/** @typedef {{names: string[], weight: number}} Candidate among equal matches, a higher weight comes first */

/**
 * Ignores case and accents, and treats punctuation as a space.
 * @param {string} text
 */
const fold = (text) =>
  text
    .normalize('NFKD')
    .replace(/[\u0300-\u036f]/g, '')
    .toLowerCase()
    .replace(/[\s\p{P}]+/gu, ' ')
    .trim();

/**
 * From 4 for the whole name down to 1 for parts anywhere; 0: no match.
 * @param {string} name
 * @param {string} sought
 */
function score(name, sought) {
  if (name === sought) return 4;
  if (name.startsWith(sought)) return 3;
  const words = sought.split(' ');
  if (words.every((word) => ` ${name}`.includes(` ${word}`))) return 2;
  return words.every((word) => name.includes(word)) ? 1 : 0;
}

/**
 * @template {Candidate} Item
 * @param {Item[]} candidates in the order that breaks ties
 * @param {string} text
 * @returns {Item[]} those that match, best first
 */
export function ranked(candidates, text) {
  const sought = fold(text);
  /** @param {string} name */
  const scoreOf = (name) => (sought ? score(fold(name), sought) : Number(name.includes(text)));
  return candidates
    .map((item) => ({ item, best: Math.max(0, ...item.names.map(scoreOf)) }))
    .filter(({ best }) => best > 0)
    .sort((a, b) => b.best - a.best || b.item.weight - a.item.weight)
    .map(({ item }) => item);
}
