// Makes a table of cells, from HTML or from tab-separated text.
import { CELLS_MAX } from '../markup/parser.js';
import { COLUMNS_MAX } from '../markup/tables.js';
import { plainText } from '../markup/excerpt.js';
import { fenced, literal } from './literal.js';

const GRID_MAX = 20000; // cells, with those that merged ones cover
const PADDING_MAX = 60;
// Spreadsheets quote a cell that has a line break or a tab.
const CELL = /(?:"((?:[^"\t\n]|"")*[\t\n](?:[^"]|"")*)"|([^\t\n]*))([\t\n])/gy;

/** @param {string} text A table's cell has one line. */
const oneLine = (text) =>
  text
    .split('\n')
    .map((line) => line.replace(/\s+/g, ' ').trim())
    .filter(Boolean)
    .join(' / ');

/** @param {string[][]} grid of markup. More cells than a message's table can have are aligned in a code block. */
export function tableOf(grid) {
  const width = Math.max(0, ...grid.map(({ length }) => length));
  if (width * grid.length > GRID_MAX) throw new RangeError('too many cells');
  if (width < 2) return grid.map(([cell]) => cell?.trim()).join('\n');
  const rows = grid.map((row) => Array.from({ length: width }, (_, i) => oneLine(row[i] ?? '')));
  if (width <= COLUMNS_MAX && width * rows.length <= CELLS_MAX) {
    return [rows[0], rows[0].map(() => '---'), ...rows.slice(1)]
      .map((row) => `| ${row.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`)
      .join('\n');
  }
  const texts = rows.map((row) => row.map((cell) => (cell.includes('](') ? cell : plainText(`. ${cell}`).slice(2))));
  const widths = texts[0].map((_, i) => Math.min(PADDING_MAX, Math.max(...texts.map((row) => row[i].length))));
  return fenced(
    texts
      .map((row) =>
        row
          .map((cell, i) => cell.padEnd(widths[i]))
          .join(' | ')
          .trimEnd(),
      )
      .join('\n'),
  );
}

/**
 * A merged cell has its text in its first place, and leaves the others empty.
 * @param {HTMLTableElement} table
 * @param {(cell: HTMLTableCellElement) => string} markupOf
 */
export function gridOf(table, markupOf) {
  const grid = [...table.rows].map(() => /** @type {string[]} */ ([]));
  let count = 0;
  [...table.rows].forEach(({ cells }, y) => {
    let x = 0;
    for (const cell of cells) {
      while (grid[y][x] !== undefined) x += 1;
      for (const row of grid.slice(y, y + (cell.rowSpan || grid.length))) {
        count += cell.colSpan;
        if (count > GRID_MAX) throw new RangeError('too many cells');
        for (let i = 0; i < cell.colSpan; i += 1) row[x + i] ??= '';
      }
      grid[y][x] = markupOf(cell);
    }
  });
  return grid;
}

/** @param {string} text Returns null unless its tabs separate cells. They may also indent code, or follow a list's markers. */
export function tableOfText(text) {
  /** @type {string[][]} */
  const rows = [[]];
  for (const [, quoted, bare, end] of `${text.replace(/\n{1,9}$/, '')}\n`.matchAll(CELL)) {
    rows[rows.length - 1].push(bare ?? quoted.replaceAll('""', '"'));
    if (end === '\n') rows.push([]);
  }
  rows.pop();
  const isGrid = rows.length > 1 && rows.every(({ length }) => length > 1 && length <= rows[0].length);
  const isIndented = rows.every(([first]) => /^\s*(?:[-+*•·o]|\w{1,3}[.)])?$/.test(first));
  return isGrid && !isIndented ? tableOf(rows.map((row) => row.map((cell) => literal(oneLine(cell))))) : null;
}
