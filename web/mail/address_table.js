// Finds each person's own address in the rows of a user export, which also has recovery addresses and managers.
import { t } from '../languages/translate.js';

/**
 * @typedef {object} Piece
 * @property {string} text
 * @property {string} [note] the rest of the row
 * @property {string} [whyNot] it is left out
 */

const DELIMITERS = ['\t', ';', ','];
const CELL_LINES_MAX = 10;
const TITLE_LENGTH_MAX = 80;
const OTHERS_TITLE =
  /recover|second|manager|supervisor|altern|proxy|alias|other|home|personal|privat|new |status|usage|verified|confirmed|nick|mailbox/i;
const PRINCIPAL_TITLE = /principal ?name|prinzipalname|^upn$/i;
const EXTERNAL_MARK = '#EXT#@'; // in the principal name of a guest of Microsoft 365
// The best first: a principal name need not be a mailbox.
const OWN_TITLES = [/primary.*(mail|smtp)/i, /\b(e-?)?mail|_e?mail|courriel|correo/i, PRINCIPAL_TITLE, /^user ?name/i];
const INACTIVE_VALUES = [
  [/^status/i, /^(suspended|archived|deactivated|bot)$/i],
  [/^block ?credential/i, /^true$/i],
  [/^account ?enabled/i, /^false$/i],
];

/** @param {string} text */
const hasAt = (text) => text.includes('@');

/**
 * @param {string} line
 * @param {string} delimiter
 */
function cellsOf(line, delimiter) {
  const cells = [];
  let start = 0;
  let isQuoted = false;
  for (let at = 0; at < line.length; at++) {
    if (line[at] === '"' && (line[start] === '"' || line.startsWith(' "', start))) isQuoted = !isQuoted;
    if (line[at] !== delimiter || isQuoted) continue;
    cells.push(line.slice(start, at));
    start = at + 1;
  }
  return [...cells, line.slice(start)].map((cell) => cell.replaceAll('"', '').trim());
}

/**
 * Joins the lines of a quoted cell, such as a postal address.
 * @param {string[]} lines
 */
function joinQuoted(lines) {
  const isOdd = lines.map((line) => line.split('"').length % 2 === 0);
  const rows = [];
  for (let at = 0; at < lines.length; at++) {
    const more =
      isOdd[at] && /(^|[,;\t])"/.test(lines[at]) ? isOdd.slice(at + 1, at + CELL_LINES_MAX).indexOf(true) + 1 : 0;
    rows.push(lines.slice(at, at + more + 1).join(' '));
    at += more;
  }
  return rows;
}

/** @param {string} line */
function splitRow(line) {
  const [tabs, ...others] = DELIMITERS.map((delimiter) => ({ delimiter, cells: cellsOf(line, delimiter) }));
  return tabs.cells.length > 1 ? tabs : others.sort((a, b) => b.cells.length - a.cells.length)[0];
}

/** @param {string} line */
function readHeader(line) {
  const { delimiter, cells } = splitRow(line);
  if (hasAt(line) || cells.filter(Boolean).length < 2) return null;
  const titles = cells.map((cell) => cell.slice(0, TITLE_LENGTH_MAX));
  const columns = OWN_TITLES.map((own) =>
    titles.findIndex((title) => own.test(title) && !OTHERS_TITLE.test(title)),
  ).filter((at) => at >= 0);
  return columns.length > 0 ? { delimiter, titles, columns } : null;
}

/**
 * Without a header, a row differs from a list by its cells without an address. A list has at most a few, by mistake.
 * @param {{delimiter: string, cells: string[]}} row
 */
function isRow({ delimiter, cells }) {
  const count = cells.filter(hasAt).length;
  const plainCount = cells.filter((cell) => cell && !hasAt(cell)).length;
  if (count === 1 && cells.some((cell) => cell.includes(EXTERNAL_MARK))) return true;
  if (count < 2 || plainCount === 0) return false;
  if (delimiter === '\t') return true;
  if (cells.some((cell) => hasAt(cell) && /[<[]/.test(cell)) || cells.find(hasAt)?.includes(' ')) return false;
  return cells.length >= 2 * count || (!hasAt(cells[0]) && count <= 3);
}

/**
 * Microsoft 365 marks the primary one among the proxy addresses with capitals.
 * @param {string[]} cells
 */
const primaryOf = (cells) => cells.join(' ').match(/SMTP:([^\s+;,\]]+)/)?.[1];

/**
 * @param {string[]} cells
 * @param {string} own
 * @returns {Piece[]}
 */
function piecesOf(cells, own) {
  if (cells.some((cell) => cell.includes(EXTERNAL_MARK)))
    return [{ text: cells.filter(hasAt).join(', '), whyNot: t('external user') }];
  const others = cells.filter((cell) => hasAt(cell) && cell !== own);
  const note = cells
    .filter((cell) => cell && !hasAt(cell))
    .slice(0, 3)
    .join(' ');
  return [
    own ? { text: own, note } : { text: note },
    ...(others.length > 0 ? [{ text: others.join(', '), whyNot: t('other column') }] : []),
  ];
}

/**
 * Lines that are no rows stay as they are.
 * @param {string[]} lines
 * @returns {Piece[]}
 */
export function readTable(lines) {
  /** @type {ReturnType<typeof readHeader>} */
  let header = null;
  return joinQuoted(lines).flatMap((line) => {
    const next = readHeader(line);
    // A row without an address may mention mail, but leaves that column empty.
    if (next && !(header?.titles.length === next.titles.length && next.titles[header.columns[0]] === '')) {
      header = next;
      return [
        {
          text: `${next.titles.slice(0, 3).join(', ')}${next.titles.length > 3 ? ', …' : ''}`,
          whyNot: t('header|of a table'),
        },
      ];
    }
    const cells = header ? cellsOf(line, header.delimiter) : [];
    const isList = cells.length !== header?.titles.length && cells.every((cell) => !cell || hasAt(cell));
    if (!header || cells.length < 2 || isList) {
      const row = splitRow(line);
      return isRow(row) ? piecesOf(row.cells, primaryOf(row.cells) ?? row.cells.find(hasAt) ?? '') : [{ text: line }];
    }
    const { titles, columns } = header;
    const candidates = columns.map(
      (at) => (PRINCIPAL_TITLE.test(titles[at]) ? primaryOf(cells) : null) ?? cells[at] ?? '',
    );
    const [own, ...others] = piecesOf(cells, candidates.find(hasAt) ?? '');
    const isInactive = cells.some((cell, at) =>
      INACTIVE_VALUES.some(([title, value]) => value.test(cell) && title.test(titles[at] ?? '')),
    );
    return [isInactive ? { ...own, whyNot: t('not an active person') } : own, ...others];
  });
}
