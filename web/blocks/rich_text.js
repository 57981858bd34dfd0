// Draws rich texts, tables, and the values of charts.
import { make } from '../lib/dom.js';
import { codeBlock } from '../markup/markdown.js';
import { broadcast, channelLink, dateNodes, drawEach, linkNodes, literal, mention, wordNodes } from './inline.js';
import { listOf, objectsOf, rowOf, stringOf, textOf } from './json.js';
import { paragraph } from './texts.js';

/** @typedef {import('./json.js').Json} Json */
/** @typedef {import('./inline.js').Piece} Piece */
/** @typedef {import('./inline.js').Budget} Budget */

const INDENT_MAX = 6;
const SERIES_MAX = 20;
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

/** @param {Json} leaf Citations, and mentions of files or messages, have a text, a URL or both. */
const otherLeaf = ({ url, text }) => (url ? linkNodes(url, textOf(text)) : literal(textOf(text)));

/** @type {(cell: any, budget: Budget) => Piece[]} A cell's button shows only its words. */
function cellNodes(cell, budget) {
  if (cell?.type === 'rich_text') return richNodes(cell, budget);
  const { url, text } = cell?.element ?? {};
  return url ? linkNodes(url, textOf(text)) : [literal(textOf(cell?.fallback ?? text ?? cell) || cell?.value)];
}

/** @type {(part: Json, budget: Budget) => Piece[]} */
const leavesOf = ({ elements }, budget) =>
  drawEach(objectsOf(elements), budget, (leaf) =>
    STYLES.reduce(
      (nodes, [style, tag]) => (leaf.style?.[style] === true ? [make(tag, {}, ...nodes)] : nodes),
      [rowOf(LEAVES, leaf.type)?.(leaf, budget) ?? otherLeaf(leaf)].flat(),
    ),
  );

/** @param {Json} part */
const plainOf = ({ elements }) =>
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
  drawEach(objectsOf(elements), budget, (part) => (rowOf(PARTS, part.type) ?? PARTS.rich_text_section)(part, budget));

/** @type {(json: Json) => boolean} Whether some of a rich text may not be drawn. */
export const hasUnknownPart = ({ elements }) =>
  objectsOf(elements).some((element) =>
    rowOf(PARTS, element.type)
      ? hasUnknownPart(element)
      : !rowOf(LEAVES, element.type) && !element.text && !element.url,
  );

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
            ...cellNodes(cell, budget),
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
        textOf(block.caption) ? make('caption', { class: 'block-title' }, literal(textOf(block.caption))) : null,
        make('thead', {}, ...rowsOf(rows.slice(0, 1), 'th')),
        make('tbody', {}, ...rowsOf(rows.slice(1), 'td')),
      ),
    ),
  ]);
}

/** @type {(block: Json, budget: Budget) => HTMLElement} As a table, with a column for each series. */
export function chartElement({ title, chart }, budget) {
  const series = (chart?.segments ? [{ data: chart.segments }] : objectsOf(chart?.series)).slice(0, SERIES_MAX);
  const columns = series.map(({ data }) => new Map(objectsOf(data).map(({ label, value }) => [textOf(label), value])));
  const labels = new Set(columns.flatMap((column) => [...column.keys()]));
  const rows = [...labels].map((label) => [label, ...columns.map((column) => column.get(label))]);
  const head = [chart?.axis_config?.x_label, ...series.map(({ name }) => name)];
  const caption = [title, chart?.axis_config?.y_label].map(textOf).filter(Boolean).join(' · ');
  const settings = head.map((_, i) => (i > 0 ? { align: 'right' } : {}));
  return tableElement({ caption, column_settings: settings, rows: [head.some(textOf) ? head : [], ...rows] }, budget);
}
