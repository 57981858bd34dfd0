// Writes markup that shows a text as it is.
import { Parser } from '../markup/parser.js';
import { toStored } from '../markup/typed.js';

export const JOINER = '\u2060'; // see chat_inline.js
const SIGN = /(?:https?:\/\/|www\.)\S+|([*~`]|(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])|\[(?=[^[\]]*\]\(https?:))/giu;

/** @param {string} markup */
const shownOf = (markup) =>
  new Parser('')
    .inline(toStored(`. ${markup}`, { hasSlackMarks: true }))
    .map(({ type, content }) => (type === 'emoji' ? `:${content}:` : type === 'labelled' ? '' : content))
    .join('')
    .slice(2);

/** @param {string} text a part of one line. The parser keeps a backslash that it does not need, so each way is tried. */
export function literal(text) {
  if (!/[*_~`[\\]/.test(text)) return text;
  const apart = text.replace(/\\(?=[*_~`[@#:])/g, `\\${JOINER}`);
  const escaped = ['\\', `${JOINER}\\`].map((escape) =>
    apart.replace(SIGN, (found, sign) => (sign ? escape + sign : found)),
  );
  return [text, ...escaped].find((markup) => shownOf(markup) === text) ?? text;
}

/** @type {(code: string, language?: string) => string} */
export function fenced(code, language = '') {
  const fence = '`'.repeat((code.match(/`+/g) ?? []).reduce((most, { length }) => Math.max(most, length + 1), 3));
  return `${fence}${language}\n${code.replace(/^\n+/, '').trimEnd()}\n${fence}`;
}

/** @type {(label: string, href: string) => string} */
export const linked = (label, href) =>
  `[${label.replace(/(?<!\\)[[\]]/g, '\\$&')}](${/[()`"]/.test(href) ? `<${href}>` : href})`;
