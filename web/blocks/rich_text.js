// Draws the blocks rich_text and table.
import { make } from '../lib/dom.js';
import { codeBlock } from '../markup/markdown.js';
import { broadcast, channelLink, dateNodes, drawEach, linkNodes, literal, mention, wordNodes } from './inline.js';
import { listOf, objectsOf, rowOf, stringOf, textOf } from './json.js';
import { paragraph } from './texts.js';

/** @typedef {import('./json.js').Json} Json */
/** @typedef {import('./inline.js').Piece} Piece */
/** @typedef {import('./inline.js').Budget} Budget */

const INDENT_MAX = 6;
const STYLES = Object.entries({ code: 'code', bold: 'strong', italic: 'em', strike: 's', underline: 'u' });

/** @type {Record<string, (leaf: Json, budget: Budget) => Piece | Piece[]>} */
const LEAVES = {
  link: ({ url, text }) => linkNodes(url, stringOf(text)),
  emoji: ({ name }, budget) => wordNodes(`:${stringOf(name)}:`, budget),
  user: (leaf) => mention('userId', leaf.user_id),
  usergroup: (leaf) => mention('groupId', leaf.usergroup_id),
  channel: (leaf) => channelLink(leaf.channel_id),
  broadcast: ({ range }) => broadcast(range),
  color: ({ value }) => literal(value),
  date: dateNodes,
};

/** @type {(part: Json, budget: Budget) => Piece[]} */
const leavesOf = ({ elements }, budget) =>
  drawEach(objectsOf(elements), budget, (leaf) =>
    STYLES.reduce(
      (nodes, [style, tag]) => (leaf.style?.[style] === true ? [make(tag, {}, ...nodes)] : nodes),
      [rowOf(LEAVES, leaf.type)?.(leaf, budget) ?? literal(leaf.text)].flat(),
    ),
  );

/** @param {Json} part */
export const plainOf = ({ elements }) =>
  objectsOf(elements)
    .map(({ text, url }) => literal(text ?? url))
    .join('');

/** @type {Record<string, (part: Json, budget: Budget) => HTMLElement>} */
const PARTS = {
  rich_text_section: (part, budget) => make('div', { dir: 'auto' }, ...leavesOf(part, budget)),
  rich_text_quote: (part, budget) => make('blockquote', {}, ...leavesOf(part, budget)),
  rich_text_preformatted: (part) => codeBlock({ content: plainOf(part) }),
  rich_text_list({ style, elements, indent, offset, border }, budget) {
    const list = make(
      style === 'ordered' ? 'ol' : 'ul',
      { start: Number.isInteger(offset) ? offset + 1 : null },
      ...drawEach(objectsOf(elements), budget, (item) => make('li', {}, ...leavesOf(item, budget))),
    );
    if (Number.isInteger(indent) && indent > 0)
      list.style.marginInlineStart = `${Math.min(indent, INDENT_MAX) * 1.5}em`;
    return border ? make('blockquote', {}, list) : list;
  },
};

/** @type {(block: Json, budget: Budget) => Piece[]} */
export const richNodes = ({ elements }, budget) =>
  drawEach(objectsOf(elements), budget, (part) => rowOf(PARTS, part.type)?.(part, budget) ?? []);

/** @type {(block: Json, budget: Budget) => HTMLElement} */
export function tableElement(block, budget) {
  const rowsOf = (/** @type {unknown[]} */ rows, /** @type {string} */ tag) =>
    drawEach(rows, budget, (cells) =>
      make(
        'tr',
        {},
        ...drawEach([...listOf(cells).entries()], budget, ([i, cell]) =>
          make(
            tag,
            { class: rowOf({ center: 'is-centered', right: 'is-right' }, block.column_settings?.[i]?.align) },
            ...(cell?.type === 'rich_text' ? richNodes(cell, budget) : [literal(textOf(cell) || cell?.value)]),
          ),
        ),
      ),
    );
  const rows = listOf(block.rows);
  return paragraph([
    make(
      'div',
      { class: 'table-block', tabindex: '0' },
      make(
        'table',
        {},
        make('thead', {}, ...rowsOf(rows.slice(0, 1), 'th')),
        make('tbody', {}, ...rowsOf(rows.slice(1), 'td')),
      ),
    ),
  ]);
}
