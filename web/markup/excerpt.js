// Shortens a message for lists, quotes and notifications. Bold and italics go. What is struck out or code stays so, as
// elements or else with its marks. node/markup/plain.h does the same for Web Push and mail.
import { withoutControls } from '../lib/bidi.js';
import { make } from '../lib/dom.js';
import { cut } from '../lib/text.js';
import { catalog } from './emoji.js';
import { emojiElement } from './emoji_element.js';
import { LONG_ADDRESS } from './links.js';
import { Parser, withFewMarks } from './parser.js';

/**
 * @typedef {object} Run a part of a text that looks the same throughout
 * @property {string} text
 * @property {boolean} [isStruck]
 * @property {'code' | 'emoji' | 'reference' | 'host'} [kind] the last three are never cut
 * @property {any} [found] a reference, as references.js finds it
 * @property {string} [userId] of a mention whose text is the person's name
 * @property {number[][]} [marks] the ranges that a search has found
 */
/**
 * @typedef {object} Options
 * @property {number} [length] the most UTF-16 units to show
 * @property {import('./parser.js').Mentioned} [mentioned] as the message has stored it
 * @property {(found: any) => {text: string, userId: string} | null} [personOf] names a mention that is shown
 * @property {(line: string) => number[][]} [find] returns ascending ranges to mark; the first one is always shown
 * @property {boolean} [hasLines] keeps the line breaks
 * @property {boolean} [isLiteral] the text has no markup, like the name of a file
 */

const LENGTH = 120;
const SOURCE_MAX = 65536; // UTF-16 units that are read: a mark may end far beyond the cut
const LEAD_MAX = 60; // before the first match
const ELLIPSIS = { text: '…' };

/** @type {(address: string, find?: Options['find']) => string} Without the middle of a long one, unless that has a match. */
function shortAddress(address, find) {
  const [, start, middle, end] = LONG_ADDRESS.exec(address) ?? [];
  if (!middle || find?.(address).some(([from, to]) => to > start.length && from < start.length + middle.length))
    return address;
  return `${start}…${end}`;
}

/** @type {(parser: Parser, afterQuote?: string, showAddress?: (address: string) => string) => Run[]} */
function runsOf(parser, afterQuote = '', showAddress = String) {
  /** @type {Run[]} */
  const runs = [];
  let struckDepth = 0;
  /** @type {(text: string, kind?: Run['kind'], found?: unknown) => void} */
  const add = (text, kind, found) => {
    const [last, isStruck] = [runs.at(-1), struckDepth > 0];
    if (last && !kind && !last.kind && last.isStruck === isStruck) last.text += text;
    else if (text) runs.push({ text, isStruck, kind, found });
  };
  /** @type {(line: string, place: {isLabel?: boolean, isQuiet?: boolean}) => void} */
  const addInline = (line, place) => {
    for (const { type, tag, nesting, content, meta } of parser.inline(line, place)) {
      if (tag === 's') struckDepth += nesting;
      else if (type === 'labelled') {
        addInline(meta.label, { isLabel: true, isQuiet: true });
        add(` (${meta.host})`, 'host');
      } else if (type === 'emoji') add(catalog.get(content)?.text ?? `:${content}:`, 'emoji');
      else if (type === 'address') add(showAddress(content));
      else if (type === 'reference') add(content, type, meta);
      else add(content, type.startsWith('code_') ? 'code' : undefined);
    }
  };
  let wasQuoted = false;
  for (const { lead, cells, isCode, isQuoted = false, isQuiet } of parser.lines()) {
    if (runs.length > 0) add(wasQuoted && !isQuoted ? `\n${afterQuote}` : '\n');
    wasQuoted = isQuoted;
    for (const [i, cell] of cells.entries()) {
      add(i === 0 ? lead : ' | ');
      if (isCode) add(cell, 'code');
      else addInline(cell, { isQuiet });
    }
  }
  return runs;
}

/** @param {Run[]} runs Returns them for a place that has no elements. */
export const excerptText = (runs) =>
  runs
    .map(({ text, kind, isStruck }, i) => {
      const marked = kind !== 'code' ? text : text.includes('\n') ? `\`\`\`\n${text}\n\`\`\`` : `\`${text}\``;
      const markBeside = (/** @type {Run | undefined} */ other) => (isStruck && !other?.isStruck ? '~~' : '');
      return markBeside(runs[i - 1]) + marked + markBeside(runs[i + 1]);
    })
    .join('')
    .replace(/\p{Bidi_Control}/gu, '');

/** @param {string} text Returns all of it in that form. */
export const plainText = (text) => excerptText(runsOf(new Parser(text)));

/** @type {(runs: Run[], hasLines?: boolean) => Run[]} Without controls, and with single spaces. */
function tidied(runs, hasLines) {
  let isAfterSpace = true;
  const tidy = runs.map((run) => {
    let text = hasLines
      ? run.text.replace(/[^\n\t]+/g, withoutControls)
      : withoutControls(run.text.replace(/\s+/g, ' '));
    if (isAfterSpace && !hasLines) text = text.trimStart();
    if (text) isAfterSpace = text.endsWith(' ');
    return { ...run, text };
  });
  const last = tidy.findLast(({ text }) => text);
  if (last) last.text = last.text.trimEnd();
  return tidy.filter(({ text }) => text);
}

/**
 * Returns the beginning of a text, or the part around its first match. An ellipsis stands wherever something is left out.
 * @type {(text: string, options?: Options) => Run[]}
 */
export function shorten(text, { length = LENGTH, mentioned, personOf, find, hasLines, isLiteral } = {}) {
  const isCut = text.length > SOURCE_MAX && !find;
  const source = withFewMarks(isCut ? text.slice(0, SOURCE_MAX) : text);
  const showAddress = (/** @type {string} */ address) => (length < Infinity ? shortAddress(address, find) : address);
  const all = tidied(
    isLiteral
      ? [{ text: source }]
      : runsOf(new Parser(source, { isCut, mentioned }), hasLines ? '' : '— ', showAddress),
    hasLines,
  );
  const line = all.map((run) => run.text).join('');
  const ranges = find?.(line) ?? [];
  const lead = line.length > length ? (ranges[0]?.[0] ?? 0) - LEAD_MAX : 0;
  // At a word, if one begins soon. No character reaches back further than the text that is cut here.
  const near = Math.max(0, line.lastIndexOf(' ', lead), lead - LEAD_MAX * 10);
  const begin =
    lead <= 0 ? 0 : lead - near < 20 ? near : near + cut(line.slice(near), { unitsMax: lead - near }).length;
  /** @type {Run[]} */
  const runs = [];
  let [end, left] = [0, length];
  for (const run of all) {
    const isWhole = run.kind && run.kind !== 'code';
    const from = isWhole ? end : Math.max(end, begin);
    end += run.text.length;
    if (end <= begin) continue;
    if (from > 0 && runs.length === 0) runs.push(ELLIPSIS);
    const whole = { ...run, text: line.slice(from, end), ...(run.found && personOf?.(run.found)) };
    const shown = whole.text.length <= left ? whole.text : isWhole ? '' : cut(whole.text, { unitsMax: left });
    const marks = ranges
      .filter(([first, next]) => first < (isWhole ? end : from + shown.length) && next > from)
      .map(([first, next]) => [Math.max(0, first - from), next - from]);
    if (shown) runs.push({ ...whole, text: shown, marks });
    if (shown !== whole.text) return [...runs, ELLIPSIS];
    left -= shown.length;
  }
  return isCut ? [...runs, ELLIPSIS] : runs;
}

/** @type {(run: Run) => (HTMLElement | string)[]} */
function nodesOf({ text, kind, userId, marks = [] }) {
  if (userId || (kind === 'emoji' && text[0] === ':')) {
    const node = userId
      ? make('bdi', { class: 'hit-mention', 'data-mention': userId }, text)
      : emojiElement(text.slice(1, -1));
    return [marks.length > 0 ? make('mark', {}, node) : node];
  }
  const nodes = marks.flatMap(([from, to], i) => [
    text.slice(marks[i - 1]?.[1] ?? 0, from),
    make('mark', {}, text.slice(from, to)),
  ]);
  nodes.push(text.slice(marks.at(-1)?.[1] ?? 0));
  return kind === 'code' ? [make('code', { class: 'excerpt-code' }, ...nodes)] : nodes;
}

/** @param {Run[]} runs */
export const excerptNodes = (runs) =>
  runs.flatMap((run) => (run.isStruck ? [make('s', {}, ...nodesOf(run))] : nodesOf(run)));

/** @type {WeakMap<Element, string>} */
const shownIn = new WeakMap();

/** @type {(element: Element, runs: Run[]) => void} As setText(), it leaves an equal excerpt alone. */
export function setExcerpt(element, runs) {
  const key = JSON.stringify(runs);
  if (shownIn.get(element) !== key) element.replaceChildren(...excerptNodes(runs));
  shownIn.set(element, key);
}
