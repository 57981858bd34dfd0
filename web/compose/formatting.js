// What the formatting buttons do to the text of the message box. Each one also removes its own marks. Whether a mark is
// drawn depends on what is around it, so the parser checks each result, and a button rather does nothing than harm.
import { Parser } from '../markup/parser.js';
import { codeIn, toStored } from '../markup/typed.js';
import { codeAt } from '../writing/lines.js';
import { JOINER, fenced } from '../writing/literal.js';
import { markAtCursor } from './cursor_marks.js';
import { t } from '../languages/translate.js';

/** @typedef {{value: string, selectionStart: number, selectionEnd: number}} Field */
/** @typedef {import('../lib/replacement.js').Replacement & {finish?: Format}} Replacement `finish` tidies what is left to be filled in */
/** @typedef {(field: Field) => Replacement | null} Format */

const MARKERS = /^(?:\s|>|(?:[-*+•]|\d+[.)]|#+|\[[ x]\]|\/\w+) )*/;
const ITEM = /^(?:(?:[-*•]|\d{1,9}[.)]|#{1,6}) )?/;
const TRIES_MAX = 10000000; // UTF-16 units that one press parses
/** @type {Record<string, string>} */
const TAGS = { '**': 'strong', _: 'em', '~~': 's' };

/**
 * How a line is drawn: its `shape` without one kind of emphasis, and how many of those enclose each character.
 * @type {(line: string, tag?: string) => {shape: string, depths: number[]}}
 */
function drawn(line, tag) {
  const parser = new Parser(toStored(line));
  /** @type {number[]} */
  const depths = [];
  let [shape, depth] = ['', 0];
  for (const block of parser.action ? [{ type: '', content: parser.action }] : parser.blocks) {
    shape += block.type.length;
    for (const { type, content, nesting, tag: own } of parser.inline(block.content)) {
      if (own === tag) depth += nesting;
      else shape += type === 'text' ? content : `<${type} ${content}>`;
      for (let left = content.replace(/\s/g, '').length; left > 0; left -= 1) depths.push(depth);
    }
  }
  return { shape, depths };
}

/** @param {string} line How many signs are shown outside code and links. */
const looseSigns = (line) =>
  drawn(line)
    .shape.replace(/<\w+ [^>]*>/g, '')
    .replace(/[^*_~`[]/g, '').length;

/**
 * The selected lines, each with its selected part. Those with a block of code, and the rule of a table, are fixed.
 * @param {Field} field
 */
function linesOf({ value, selectionStart, selectionEnd }) {
  const blocks = codeIn(value).spans.filter(({ isBlock }) => isBlock);
  const tables = new Parser(value).blocks.flatMap(({ type, map }) => (type === 'table' && map ? [map] : []));
  let next = 0;
  return value.split('\n').flatMap((text, i) => {
    const at = next;
    next += text.length + 1;
    if (next <= selectionStart || at >= Math.max(selectionEnd, selectionStart + 1)) return [];
    const table = tables.find(([first, after]) => first <= i && i < after);
    const isCode = blocks.some(({ start, end }) => start < next && at < end);
    const [from, to] = [Math.max(0, selectionStart - at), Math.min(text.length, selectionEnd - at)];
    return [{ text, i, at, from, to, isRow: Boolean(table), isFixed: isCode || (table && table[0] + 1 === i) }];
  });
}

/** @typedef {ReturnType<typeof linesOf>[0]} Line */

/** @param {Line} line The selected words, without markers and white space. Each cell of a table has its own. */
function wordsOf({ text, from, to, isRow, isFixed }) {
  const start = Math.max(from, MARKERS.exec(text)?.[0].length ?? 0);
  const found = isFixed
    ? []
    : text.slice(start, to).matchAll(isRow ? /[^\s|](?:(?:\\\||[^|])*[^\s|])?/g : /\S(?:.*\S)?/g);
  return [...found].map(({ index, 0: words }) => [start + index, start + index + words.length]);
}

/**
 * Each way to add or remove emphasis between two places of a line, as the text before, between and after them. At either
 * place a mark can come or go.
 * @type {(line: string, from: number, to: number, mark: string) => string[][]}
 */
function waysToMark(line, from, to, mark) {
  const own = `${JOINER}?(?:${mark === '_' ? '[_*]' : mark.replace(/./g, '\\$&')})${JOINER}?`;
  const [before, words, after] = [line.slice(0, from), line.slice(from, to), line.slice(to)];
  /** @type {(text: string, pattern: string, by: string) => string} */
  const edited = (text, pattern, by) => text.replace(new RegExp(pattern, 'g'), by);
  const heads = [
    before + mark,
    edited(before, `${own}([*_~]*)$`, '$1'),
    before,
    edited(before, '(?<=\\S)\\s+$', `${mark}$&`),
    before + JOINER + mark,
    before + mark + JOINER,
  ];
  const tails = [
    mark + after,
    edited(after, `^([*_~]*?)${own}`, '$1'),
    after,
    edited(after, '^\\s+', `$&${mark}`),
    mark + JOINER + after,
    JOINER + mark + after,
  ];
  const middles = new Set([words, edited(words, `^${own}|${own}$`, ''), edited(words, own, '')]);
  return [...middles].flatMap((middle) =>
    [...new Set(heads)].flatMap((head) => [...new Set(tails)].map((tail) => [head, middle, tail])),
  );
}

/** @type {(lines: Line[], texts: string[]) => Replacement} Selects all of them. */
const replacing = (lines, texts) => ({
  start: lines[0].at,
  end: lines[lines.length - 1].at + lines[lines.length - 1].text.length,
  text: texts.join('\n'),
  from: 0,
});

/**
 * Adds emphasis where the selection lacks it, or else removes it. A part of an address or a name stands for the whole.
 * @type {(field: Field, mark: string) => Replacement | null}
 */
export function wrap(field, mark) {
  if (field.value.slice(field.selectionStart, field.selectionEnd).trim() === '') return markAtCursor(field, mark);
  const lines = linesOf(field);
  let budget = TRIES_MAX;
  /** @type {(line: string, from: number, to: number, wanted: number) => string[] | undefined} */
  const marked = (line, from, to, wanted) => {
    if (budget < 0) return undefined;
    const old = drawn(line, TAGS[mark]);
    if (!old.depths.includes(1 - wanted)) return undefined;
    return waysToMark(line, from, to, mark).find((parts) => {
      if ((budget -= line.length + 500) < 0) return false;
      const { shape, depths } = drawn(parts.join(''), TAGS[mark]);
      const changed = depths.filter((depth, i) => depth !== old.depths[i]);
      return shape === old.shape && changed.length > 0 && changed.every((depth) => depth === wanted);
    });
  };
  for (const isWidened of [false, true]) {
    for (const wanted of [1, 0]) {
      let selected = /** @type {string[]} */ ([]);
      let count = 0;
      const texts = lines.map((line) =>
        wordsOf(line).reduceRight((text, [from, to]) => {
          const wide = [text.slice(0, from).search(/\S*$/), to + text.slice(to).search(/\s|$/)];
          const parts = marked(text, isWidened ? wide[0] : from, isWidened ? wide[1] : to, wanted);
          if (parts) [selected, count] = [parts, count + 1];
          return parts?.join('') ?? text;
        }, line.text),
      );
      if (budget < 0) return null; // rather than a part
      const [head, words] = selected;
      if (count === 1 && lines.length === 1)
        return { ...replacing(lines, texts), from: head.length, to: head.length + words.length };
      if (count > 0) return replacing(lines, texts);
    }
  }
  return null;
}

/** @type {Format} Several lines become a code block. */
export function code(field) {
  const { value, selectionStart, selectionEnd } = field;
  const selected = value.slice(selectionStart, selectionEnd);
  const words = selected.trim();
  if (!words) return markAtCursor(field, '`');
  const start = selectionEnd - selected.trimStart().length;
  const end = start + words.length;
  const span = codeAt(value, start + 0.5);
  if (span && end <= span.end) {
    const whole = value.slice(span.start, span.end);
    const [, , lines, line] = /^(`+|~+)(?:\w*\n([^]*)\n| ?(.*?) ?)\1$/.exec(whole) ?? [];
    const text = lines ?? line;
    return text && [whole, text.trim()].includes(words) ? { ...span, text, from: 0 } : null;
  }
  const endsInBlock = [start + 0.5, end - 0.5].some((at) => codeAt(value, at)?.isBlock);
  if (endsInBlock || codeAt(value, start) || codeAt(value, end)) return null;
  if (selected.replace(/\n+$/, '').includes('\n') || words.includes('``')) {
    const [first, last] = [selectionStart + selected.search(/[^\n]/), end];
    const [head, tail] = [value[first - 1], value[last]].map((beside = '\n') => (beside === '\n' ? '' : '\n'));
    const text = head + fenced(value.slice(first, last)) + tail;
    const from = text.indexOf('\n', 1) + 1;
    return { start: first, end: last, text, from, to: from + last - first };
  }
  const ticks = words.includes('`') ? ['`` ', ' ``'] : ['`', '`'];
  const from = ticks[0].length;
  return ifDrawn(field, { start, end, text: ticks.join(words), from, to: from + words.length });
}

/** @type {(field: Field, replacement: Replacement, sample?: string) => Replacement | null} Refuses what tears other marks apart. */
function ifDrawn({ value }, replacement, sample = replacement.text) {
  const { start, end } = replacement;
  const [before, after] = [value.slice(0, start).split('\n').pop(), value.slice(end).split('\n')[0]];
  return looseSigns(before + sample + after) > looseSigns(before + value.slice(start, end) + after)
    ? null
    : replacement;
}

/** @type {Format} Selects the part that remains to be written. A link is within one line. */
export function link(field) {
  const [line] = linesOf(field);
  const [from, to] = wordsOf(line)[0] ?? [line.to, line.to];
  const [start, end, words] = [line.at + from, line.at + to, line.text.slice(from, to)];
  if (line.isFixed || codeAt(field.value, start) || codeAt(field.value, end)) return null;
  const isAddress = /^https?:\/\/\S+$/i.test(words);
  const label = words && !isAddress ? words : t('text|sample label of a link');
  const text = `[${label}](${isAddress ? words : 'https://'})`;
  const selection =
    label === words ? { from: label.length + 3, to: text.length - 1 } : { from: 1, to: 1 + label.length };
  /** @type {Format} */
  const finish = ({ value }) =>
    value.startsWith(text, start) ? { start, end: start + text.length, text: words } : null;
  return ifDrawn(field, { start, end, text, ...selection, finish }, `[${label}](https://a.example)`);
}

/**
 * An item stands within a quotation, and takes the place of a number or a heading. Code and tables are only quoted, and
 * only as a whole.
 * @type {(field: Field, mark: string) => Replacement | null}
 */
export function prefix(field, mark) {
  const lines = linesOf(field);
  const { start, end } = replacing(lines, []);
  const isList = mark === '- ';
  if ([start, end].some((at) => codeAt(field.value, at)?.isBlock) && !isList) return null;
  const stored = toStored(field.value).split('\n');
  const parts = lines.map(({ text, i, isRow, isFixed }) => {
    const lead = isList ? (/^(?:> ?)*(?: +(?=[-*+•] ))?/.exec(text)?.[0] ?? '') : '';
    const rest = text.slice(lead.length);
    const words = isList && stored[i] === text ? rest.replace(ITEM, '') : rest; // toStored() escapes what is no marker
    return { lead, rest, words, isKept: isList && (isRow || isFixed || (lines.length > 1 && !rest.trim())) };
  });
  const isMarked = parts.every(({ rest, isKept }) => isKept || `${rest} `.startsWith(mark));
  const texts = parts.map(
    ({ lead, rest, words, isKept }) => lead + (isKept ? rest : isMarked ? rest.slice(2) : mark + words),
  );
  const replacement = replacing(lines, texts);
  const cursor = Math.max(0, field.selectionEnd - end + replacement.text.length);
  return field.selectionStart === field.selectionEnd ? { ...replacement, from: cursor, to: cursor } : replacement;
}
