// Adapts markdown-it's marks within a line to chat, where people paste paths, globs and code without quoting them.
// Emphasis and code spans are the library's. HTML and entities stay text, and links.js decides what is a link.
//
// node/services/attention/mention_text.c must find the same code and escapes.
import { referenceAt, storedMentionAt } from '../references.js';
import { SPACED_LETTER, shortCodeAt } from './emoji.js';
import { endsInPath } from './bare_links.js';
import { addressAt, bracketedAt, labelledAt } from './links.js';

/**
 * @typedef {object} InlineState markdown-it's StateInline
 * @property {string} src
 * @property {number} pos
 * @property {string} pending text that is not yet a token
 * @property {{marker: number, length: number, open: boolean}[]} delimiters
 * @property {string} [escaped] the last mark that was escaped
 * @property {import('./parser.js').Env} env
 * @property {(type: string, tag: string, nesting: number) => import('./parser.js').Token} push
 */
/** @typedef {(state: InlineState) => boolean} Rule */

const SPECIAL =
  /[\\`*_~@＠#[\u2060]|:(?=[\w+\-\u00df-\u{3ffff}]{1,62}:(?!\/\/))|<(?=https?:|www\.)|https?:\/\/|(?<![\w@./\\-])www\.(?=[\p{L}\p{N}-]{1,63}\.[\p{L}\p{N}])/giu;
const RUN = /`+|\*+|_+|~+/y;
const MARKS = ['*', '**', '***', '_', '~~'];
const BLOCK_ELEMENTS = 4; // that draw a block of code
const WORD = /[\p{L}\p{N}]/u;
const SPACED = new RegExp(SPACED_LETTER, 'u');
const PATH_END = /[\p{L}\p{N}\\/:.%$¯]/u;
const STAR_OF_CODE = /(?<=(?<!\.)\.|[)\]])\*|\*[),\]]|(?<=(["']))\*\1/y; // as in a.*b, [a-z]*, count(*) and "*"
const BLOCK_ESCAPE = /(?=\\[-+>#|~])(?<=^[ \t]*)\\|(?=\\[.)])(?<=^[ \t]*\d+)\\/y;
export const JOINER = '\u2060'; // keeps converted text apart from marks and names beside it, and is not shown

/** @type {(pattern: RegExp, text: string, at: number) => string} */
function match(pattern, text, at) {
  pattern.lastIndex = at;
  return pattern.exec(text)?.[0] ?? '';
}

// A character outside the first plane is two units.
/** @type {(text: string, at: number) => string} */
const characterAt = (text, at) => [...text.slice(at, at + 2)][0] ?? ' ';
/** @type {(text: string, at: number) => string} */
const characterBefore = (text, at) => [...text.slice(Math.max(0, at - 2), at)].at(-1) ?? ' ';

/** @type {(state: InlineState, length: number, shown?: string) => true} */
function takeText(state, length, shown = state.src.slice(state.pos, state.pos + length)) {
  state.pending += shown;
  state.pos += length;
  return true;
}

/** @type {(state: InlineState, type: string, length: number, fields: object) => true} */
function takeToken(state, type, length, fields) {
  Object.assign(state.push(type, '', 0), fields);
  state.pos += length;
  return true;
}

/** @type {typeof takeToken} */
function takeLink(state, type, length, meta) {
  state.env.linksLeft -= 1;
  return takeToken(state, type, length, { meta, content: state.src.slice(state.pos, state.pos + length) });
}

/**
 * Replaces CommonMark's rule for whether a run of marks can open or close emphasis. That one finds emphasis in 2*3*4,
 * __init__ and "*.o _build_/*", and none in **注意：**这.
 * @type {(text: string, at: number) => {can_open: boolean, can_close: boolean, length: number}}
 */
export function flanksOf(text, at) {
  const run = match(RUN, text, at);
  const { length } = run;
  const [before, after] = [characterBefore(text, at), characterAt(text, at + length)];
  const next = text.slice(at + length, at + length + 2);
  const isMark = MARKS.includes(run) && !(before === '/' && (after === '/' || length === 1)) && !/^\/\*/.test(next);
  const afterWord = length === 1 && WORD.test(before); // also in 长*宽*高
  const beforeWord = length === 1 && SPACED.test(after);
  const isCode = length === 1 && match(STAR_OF_CODE, text, at) !== '';
  return {
    can_open:
      isMark && !isCode && !/\s/u.test(after) && !afterWord && !(length === 1 && /^(?:\.\w|\/(?![a-z]))/.test(next)),
    can_close: isMark && !/\s/u.test(before) && !beforeWord && !(run === '_' && /^[./]\w/.test(next)),
    length,
  };
}

/** @type {Rule} */
function text(state) {
  const { src, pos, env } = state;
  SPECIAL.lastIndex = pos;
  const end = env.signsLeft > 0 ? (SPECIAL.exec(src)?.index ?? src.length) : src.length;
  if (end > pos) return takeText(state, end - pos);
  env.signsLeft -= 1;
  if (src[pos] === JOINER) return takeText(state, 1, '');
  if (!'*_~'.includes(src[pos])) return false;
  const { can_open: canOpen, can_close: canClose, length } = flanksOf(src, pos);
  return !canOpen && !canClose && takeText(state, length);
}

/** @type {(delimiters: InlineState['delimiters'], sign: string) => boolean} */
const isOpen = (delimiters, sign) => delimiters.some(({ marker, open }) => open && marker === sign.charCodeAt(0));

/**
 * Whether the backslash before a mark was meant as an escape, and not as in C:\*.txt, src\_build or ¯\_(ツ)_/¯.
 * @type {(state: InlineState, sign: string) => boolean}
 */
function isEscape({ src, pos, delimiters, escaped }, sign) {
  const isInPath = PATH_END.test(characterBefore(src, pos));
  if (sign === '[') {
    const next = src.indexOf('\\[', pos + 2); // no text is read twice
    return labelledAt(src.slice(pos + 1, next < 0 ? src.length : next), 0) !== null;
  }
  if (sign === '(') return src[pos - 1] === ']' && /^<?(?:https?:|www\.)/i.test(src.slice(pos + 2, pos + 9));
  if ('@＠#:'.includes(sign)) return !isInPath;
  if (!'*_~'.includes(sign)) return sign === '`';
  if (escaped === sign || isOpen(delimiters, sign)) return true;
  return !isInPath && !/^\*\.\w/.test(src.slice(pos + 1, pos + 4));
}

/**
 * A backslash goes only where it keeps a sign from being markup, so \\server\share and \d+\.\d+ stay whole.
 * @type {Rule}
 */
function escape(state) {
  const { src, pos } = state;
  if (src[pos] !== '\\') return false;
  const sign = src[pos + 1] ?? ' ';
  if (isEscape(state, sign) || match(BLOCK_ESCAPE, src, pos)) {
    if ('*_~'.includes(sign)) state.escaped = sign;
    // The library would move a text of one tilde out of "~~".
    return sign === '~' ? takeToken(state, 'escaped', 2, { content: sign }) : takeText(state, 2, sign);
  }
  return takeText(state, 1 + ('\\@＠#['.includes(sign) ? 1 : match(RUN, src, pos + 1).length));
}

/**
 * As in Slack, three backticks may share their lines with the code.
 * @type {Rule}
 */
function fence(state) {
  const { src, pos } = state;
  if (!src.startsWith('```', pos)) return false;
  const begin = pos + match(RUN, src, pos).length;
  const end = src.indexOf('```', begin);
  if (end < 0) return takeText(state, begin - pos);
  const length = end + match(RUN, src, end).length - pos;
  const code = src.slice(begin, end);
  const isBlock = code.includes('\n') || (pos === 0 && length === src.trimEnd().length);
  if (isBlock) state.env.signsLeft -= BLOCK_ELEMENTS;
  return takeToken(state, isBlock ? 'code_block' : 'code_inline', length, { content: code.replace(/^ *\n|\n$/g, '') });
}

/** @type {Rule} */
function link(state) {
  const { src, pos, env } = state;
  if (src[pos] === '[') {
    const found = env.linksLeft > 0 ? labelledAt(src, pos) : null;
    if (found?.isImage) state.pending = state.pending.slice(0, -1);
    return found !== null && takeLink(state, 'labelled', found.length, found);
  }
  const openMarks = () => [...'*_~'].filter((sign) => isOpen(state.delimiters, sign)).join('');
  const isBare = /[hw]/i.test(src[pos]) && !/[A-Za-z\d]/.test(src[pos - 1] ?? '');
  const found = isBare ? addressAt(src, pos, { isCut: env.isAtCut, openMarks: openMarks() }) : bracketedAt(src, pos);
  if (!found?.text) return false;
  const length = 'length' in found ? found.length : found.text.length;
  if (!found.href || env.linksLeft <= 0) return takeText(state, length, found.text);
  env.linksLeft -= 1;
  return takeToken(state, 'address', length, { meta: found, content: found.text });
}

/**
 * In "_see #general_", the underscore ends the emphasis.
 * @param {InlineState} state
 */
function nameAt({ src, pos, delimiters }) {
  const found = referenceAt(src, pos);
  return found?.text.endsWith('_') && isOpen(delimiters, '_')
    ? referenceAt(src.slice(0, pos + found.text.length - 1), pos)
    : found;
}

/** @type {Rule} */
function reference(state) {
  const {
    src,
    pos,
    env: { linksLeft, mentioned },
  } = state;
  if (linksLeft <= 0 || !'@＠#'.includes(src[pos]) || (src[pos] === '#' && endsInPath(state.pending))) return false;
  const found =
    mentioned && src[pos] !== '#' ? storedMentionAt(src, pos, mentioned) : src[pos] !== '＠' && nameAt(state);
  return found ? takeLink(state, 'reference', found.text.length, found) : false;
}

/** @type {Rule} */
function emoji(state) {
  const code = state.src[state.pos] === ':' ? shortCodeAt(state.src, state.pos) : null;
  const endsItalics = /^[^_].*_$/.test(code ?? '') && state.delimiters.findLast(({ marker }) => marker === 0x5f)?.open;
  return code !== null && !endsItalics && takeToken(state, 'emoji', code.length + 2, { content: code });
}

/**
 * Runs before and after marks are paired. In between, "*" is another mark than "**", so "**a *b**" keeps its star.
 * @param {InlineState} state
 */
function toggleSingleMarks({ delimiters }) {
  if (delimiters.some(({ length }) => length === 3)) return;
  for (const delimiter of delimiters) if (delimiter.length === 1) delimiter.marker *= -1;
}

/** @param {any} library */
export function chatInline({ inline }) {
  const { ruler } = inline;
  ruler.enableOnly(['text', 'escape', 'backticks', 'strikethrough', 'emphasis', 'link']);
  for (const [name, rule] of Object.entries({ text, escape, link })) ruler.at(name, rule);
  for (const [name, rule] of Object.entries({ fence, reference, emoji })) ruler.before('backticks', name, rule);
  inline.ruler2.before('balance_pairs', 'set_apart', toggleSingleMarks);
  inline.ruler2.after('balance_pairs', 'put_back', toggleSingleMarks);
  inline.State = class extends inline.State {
    /** @param {number} at */
    scanDelims(at) {
      return flanksOf(this.src, at);
    }
  };
}
