// The text of a hit around its first match, with the matches marked and the mentioned people named.
import { make } from '../lib/dom.js';
import { withCustomEmoji } from '../markup/emoji_element.js';
import { plainText } from '../markup/markdown.js';
import { mentionText } from '../people/names.js';
import { storedMentionAt } from '../references.js';
import { matchesIn } from './search_marks.js';

/** @typedef {import('./search_marks.js').Phrase} Phrase */

const LEAD_MAX = 60; // UTF-16 units before the first match
const SNIPPET_MAX = 260;

/**
 * A message in one line, without its Markdown. plainText() keeps the signs of quotations.
 * @param {string} text
 */
export const lineOf = (text) =>
  plainText(text)
    .replace(/^(?:> )+/gm, '')
    .replace(/\s+/gu, ' ')
    .trim();

/**
 * The nearest place at or after `index` where a text may be cut: a space if one is near.
 * @param {string} text
 * @param {number} index
 */
function cutNear(text, index) {
  if (index <= 0 || index >= text.length) return Math.max(0, Math.min(index, text.length));
  const space = text.slice(index, index + 20).indexOf(' ');
  return space >= 0 ? index + space : index + Number(/[\udc00-\udfff]/.test(text[index]));
}

/** @typedef {import('../raftogram.js').SearchHit['message']['mentioned']} Mentioned */
/** @typedef {{from: number, to: number, isMarked: boolean, userId?: string}} Span */

/**
 * The matches and the mentions of people, ascending. A mention stays whole, and is marked if a match touches it.
 * @param {string} text
 * @param {[number, number][]} ranges
 * @param {Mentioned} mentioned
 * @returns {Span[]}
 */
function spansOf(text, ranges, mentioned) {
  const mentions = [...text.matchAll(/[@＠]/g)].flatMap(({ index: from }) => {
    const found = mentioned && storedMentionAt(text, from, mentioned);
    if (!found?.userId) return [];
    const to = from + found.text.length;
    return [{ from, to, isMarked: ranges.some(([start, end]) => start < to && end > from), userId: found.userId }];
  });
  const marks = ranges.flatMap(([start, end]) => {
    const inner = mentions.filter(({ from, to }) => start < to && end > from);
    return [start, ...inner.map(({ to }) => to)].map((from, i) => ({
      from,
      to: inner[i]?.from ?? end,
      isMarked: true,
    }));
  });
  return [...mentions, ...marks.filter(({ from, to }) => from < to)].sort((a, b) => a.from - b.from);
}

/**
 * @param {string} text
 * @param {Phrase[]} phrases
 * @param {Mentioned} [mentioned]
 */
export function snippetNodes(text, phrases, mentioned) {
  const ranges = matchesIn(text, phrases);
  let at = text.length > SNIPPET_MAX ? cutNear(text, (ranges[0]?.[0] ?? 0) - LEAD_MAX) : 0;
  const end = cutNear(text, at + SNIPPET_MAX);
  /** @type {(Node | string)[]} */
  const nodes = at > 0 ? ['…'] : [];
  for (const { from, to, isMarked, userId } of spansOf(text, ranges, mentioned)) {
    if (from < at || from >= end) continue;
    const node = userId
      ? make('bdi', { class: 'hit-mention', 'data-mention': userId }, mentionText(userId))
      : text.slice(from, Math.min(to, end));
    nodes.push(...withCustomEmoji(text, at, from), isMarked ? make('mark', {}, node) : node);
    at = Math.min(to, end);
  }
  return [...nodes, ...withCustomEmoji(text, at, end), end < text.length ? '…' : ''];
}
