// Recognises the tables of GitHub's Markdown: a row of headings, a row of dashes, and rows of cells between bars.

export const COLUMNS_MAX = 30;

/** @param {string} line */
const cellsOf = (line) =>
  line
    .trim()
    .replace(/^\||(?<!\\)\|$/g, '')
    .split(/(?<!\\)\|/);

/** @param {string} rule */
const alignmentOf = (rule) => (!rule.endsWith(':') ? null : rule.startsWith(':') ? 'is-centered' : 'is-right');

/**
 * The table that begins at a line. Its first row has the headings, and `next` is the line after it.
 * @param {(at: number) => string} lineAt returns '' after the last line
 * @param {number} at
 * @param {number} cellsMax the rows beyond it are not part of the table
 * @returns {{rows: string[][], alignments: (string | null)[], next: number} | null}
 */
export function tableAt(lineAt, at, cellsMax) {
  if (!lineAt(at).includes('|') || !lineAt(at + 1).includes('|')) return null;
  const rules = cellsOf(lineAt(at + 1)).map((cell) => cell.trim());
  const { length } = rules;
  const isTable = length <= Math.min(COLUMNS_MAX, cellsMax) && rules.every((rule) => /^:?-+:?$/.test(rule));
  if (!isTable || cellsOf(lineAt(at)).length !== length) return null;
  // Surplus cells stay in the last column, so that no text is hidden.
  const rowOf = (/** @type {string} */ line) => {
    const cells = cellsOf(line);
    return rules.map((_, i) =>
      (i < length - 1 ? (cells[i] ?? '') : cells.slice(i).join('|')).trim().replaceAll('\\|', '|'),
    );
  };
  const rows = [rowOf(lineAt(at))];
  let next = at + 2;
  for (; lineAt(next).includes('|') && (rows.length + 1) * length <= cellsMax; next += 1)
    rows.push(rowOf(lineAt(next)));
  return { rows, alignments: rules.map(alignmentOf), next };
}
