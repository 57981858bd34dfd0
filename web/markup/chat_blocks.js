// Adapts markdown-it's blocks to chat. Lists, quotations and headings are the library's. A paragraph is one line, so
// line breaks and indentation count, and marks end with their line.
//
// node/services/attention/mention_text.c must find the same code and quotations.
import { tableAt } from './tables.js';

/**
 * @typedef {object} BlockState markdown-it's StateBlock
 * @property {string} src
 * @property {number[]} bMarks where each line begins
 * @property {number[]} tShift how far its first visible character is from there
 * @property {number[]} sCount its indentation
 * @property {number[]} eMarks where it ends
 * @property {number} blkIndent the indentation of the list item's content
 * @property {number} line the next one to read
 * @property {number} level
 * @property {Token[]} tokens
 * @property {Env} env
 * @property {(type: string, tag: string, nesting: number) => Token} push
 * @property {(begin: number, end: number, indent: number, keepsLastBreak: boolean) => string} getLines
 */
/** @typedef {import('./parser.js').Token} Token */
/** @typedef {import('./parser.js').Env} Env */

const TOKENS_MAX = 5000; // of one message; the rest stays text
const LEVEL_MAX = 12; // a quotation takes one level, and a list two
const CODE_INDENT = 4;

// A marker without content, a rule, a merge conflict, or a marker before a tab, as in a spreadsheet's row.
const ONLY_LOOKS_LIKE_BLOCK = /^(?:(?:[-+*]|\d+[.)])(?:\t|\s*$)|[-*][-* ]*$|#+\t|#[#\s]*$|>{4})/;
const SIGNED_LINE = /^[> ]*(?:\+ |\+{3} |@@ -)/;
const BOX = /^\[([ xX])\] +(?=\S)/;
const BOX_LINE = /^[>\s]*[-*] +\[[ xX]\] +\S/;
const ADDED_BOX = /^[> ]*\+.*\[[ xX]\]/;
const FENCE = /^(?:(`{3,})(?!`|.*`)|(~{3,})(?!~|.*~~))(.*)$/s;
const LANGUAGE = /^[\w+#.-]{0,30}$/;
const CLOSED_CODE = /\\[\\`]|(?<!`)(?:`{3,}(?!`).*?`{3,}|(``?)(?!`).*?(?<!`)\1(?!`))/gs;

/** @type {(state: BlockState, line: number) => string} */
const textOf = (state, line) => state.src.slice(state.bMarks[line] + state.tShift[line], state.eMarks[line]);

/** @type {(state: BlockState, line: number) => boolean} */
const isIndented = (state, line) => state.blkIndent === 0 && state.sCount[line] >= CODE_INDENT;

/** @type {(state: BlockState, type: string, line: number, next: number) => Token} */
function pushLeaf(state, type, line, next) {
  state.line = next;
  return Object.assign(state.push(type, '', 0), { map: [line, next] });
}

/**
 * The line that closes the fence, or `end`. Unlike in CommonMark, code need not be indented as its list item is.
 * @type {(state: BlockState, line: number, end: number, marks: string) => number}
 */
function closingLine(state, line, end, marks) {
  const key = `${marks[0]}${end}`;
  if (state.env.unclosedAt.has(key)) return end; // keeps the time linear
  for (let at = line + 1; at < end; at += 1) {
    const text = textOf(state, at).trimEnd();
    if (text.startsWith(marks) && text.replaceAll(marks[0], '') === '' && !isIndented(state, at)) return at;
  }
  state.env.unclosedAt.add(key);
  return end;
}

/**
 * The line after those that belong together because three backticks open code in one and close it in another, as
 * Slack allows.
 * @type {(state: BlockState, line: number, end: number) => number}
 */
function endOfText(state, line, end) {
  let last = line;
  for (let rest = textOf(state, line); rest.includes('```') && rest.replace(CLOSED_CODE, ' ').includes('```');) {
    let at = last + 1;
    while (at < end && !textOf(state, at).includes('```')) at += 1;
    if (at === end) break;
    const [, marks] = FENCE.exec(textOf(state, at)) ?? [];
    if (marks && !FENCE.test(rest) && closingLine(state, at, end, marks) < end) break;
    last = at;
    rest = textOf(state, at).replace(/^.*?`{3,}/s, '');
  }
  return last + 1;
}

/**
 * Whether a line is code for CommonMark. It is shown as text, because people indent all kinds of things.
 * @type {(state: BlockState, line: number) => boolean}
 */
function isIndentedCode(state, line) {
  const { type, map, meta } = state.tokens.at(-1) ?? {};
  const continuesText =
    type === 'heading_close'
      ? textOf(state, line - 1) !== ''
      : type !== 'code_block' && map?.[1] === line && !meta?.isQuiet;
  return isIndented(state, line) && !continuesText;
}

/** @type {(state: BlockState, line: number, end: number, isProbe: boolean) => boolean} */
function text(state, line, end, isProbe) {
  if (isProbe) return true; // a line without ">" ends a quotation
  const isQuiet = line < state.env.quietUntil || textOf(state, line).startsWith('>') || isIndentedCode(state, line);
  const next = state.tokens.length > TOKENS_MAX ? end : isQuiet ? line + 1 : endOfText(state, line, end);
  const content = state.getLines(line, next, state.blkIndent, false);
  const [box = '', tick] = (state.tokens.at(-1)?.type === 'list_item_open' && BOX.exec(content)) || [];
  Object.assign(pushLeaf(state, 'text', line, next), {
    content: content.slice(box.length),
    meta: { isQuiet, box: box && (tick === ' ' ? '☐' : '☑') },
  });
  return true;
}

/**
 * Whether each line is part of a diff, or of values with signs: there is a "+" before the next empty line or code.
 * An item of a checklist is not, unless a "+" line has a box too.
 * @param {string[]} lines
 */
export function signedLines(lines) {
  const signed = lines.map(() => false);
  for (let first = 0, end = 0; end <= lines.length; end += 1) {
    if (lines[end] && !lines[end].includes('```')) continue;
    const paragraph = lines.slice(first, end);
    const [hasSign, addsBox] = [SIGNED_LINE, ADDED_BOX].map((kind) => paragraph.some((line) => kind.test(line)));
    for (let at = first; at < end; at += 1) signed[at] = hasSign && (addsBox || !BOX_LINE.test(lines[at]));
    first = end + 1;
  }
  return signed;
}

/**
 * Keeps the library from taking signs for markers, and from dropping what is nested too deeply.
 * @type {typeof text}
 */
function literal(state, line, end, isProbe) {
  const beginsItem = !isProbe && state.tokens.at(-1)?.type === 'list_item_open'; // "- > 90%" is no quotation
  const isIndentedHeading = state.tShift[line] > 0 && textOf(state, line)[0] === '#';
  const isLiteral =
    beginsItem ||
    textOf(state, line)[0] === '+' ||
    (state.env.signed[line] && (isIndentedHeading || /^[-*]/.test(textOf(state, line)))) ||
    state.level >= LEVEL_MAX ||
    state.tokens.length > TOKENS_MAX ||
    ONLY_LOOKS_LIKE_BLOCK.test(textOf(state, line)) ||
    (line < state.env.quietUntil && textOf(state, line).startsWith('#'));
  return isLiteral && text(state, line, end, isProbe);
}

/**
 * CommonMark takes the fence's indentation from each line that has it. Taking the same from all keeps the code's shape.
 * @type {(state: BlockState, line: number, closing: number) => string}
 */
function codeOf(state, line, closing) {
  let indent = state.sCount[line];
  for (let at = line + 1; at < closing; at += 1)
    if (textOf(state, at) !== '') indent = Math.min(indent, state.sCount[at]);
  return state.getLines(line + 1, closing, indent, false);
}

/**
 * CommonMark hides the words after the opening marks, and makes code of all that follows a fence that is not closed.
 * @type {typeof text}
 */
function fence(state, line, end) {
  const { env } = state;
  const [, ticks, tildes, info] = FENCE.exec(textOf(state, line)) ?? [];
  const isQuiet = line < env.quietUntil;
  if (info === undefined || state.tokens.length > TOKENS_MAX || (isQuiet && tildes) || isIndentedCode(state, line))
    return false;
  const closing = closingLine(state, line, end, ticks ?? tildes);
  if (closing === end && isQuiet) return false;
  if (closing === end && ticks && endOfText(state, line, end) > line + 1) return text(state, line, end, false);
  if (closing === end && !env.isCut) {
    if (ticks) env.quietUntil = end; // tildes may only underline something, as in a traceback
    return false;
  }
  const isLanguage = LANGUAGE.test(info.trim());
  const content = (isLanguage ? '' : `${info}\n`) + codeOf(state, line, closing);
  Object.assign(pushLeaf(state, 'code_block', line, Math.min(closing + 1, end)), {
    content,
    info: isLanguage ? info.trim() : '',
  });
  return true;
}

/**
 * The library's tables drop surplus cells, and take the text below them for a row.
 * @type {typeof text}
 */
function table(state, line, end) {
  if (isIndentedCode(state, line)) return false;
  const found = tableAt(
    (at) => (at < end && state.sCount[at] >= state.blkIndent ? textOf(state, at) : ''),
    line,
    state.env.cellsLeft,
  );
  if (!found) return false;
  state.env.cellsLeft -= found.rows.length * found.alignments.length;
  pushLeaf(state, 'table', line, found.next).meta = {
    ...found,
    isQuiet: line < state.env.quietUntil || textOf(state, line).startsWith('>'),
  };
  return true;
}

/** @param {any} library */
export function chatBlocks({ block: { ruler } }) {
  ruler.enableOnly(['fence', 'blockquote', 'list', 'heading', 'paragraph']);
  ruler.at('fence', fence);
  ruler.after('fence', 'literal', literal, { alt: ['list'] });
  ruler.before('paragraph', 'chat_table', table);
  ruler.at('paragraph', text, { alt: ['blockquote'] });
}
