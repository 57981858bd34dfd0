// Turndown's rules for the chat's Markdown, in which each line break counts.
import Turndown from '../vendor/turndown/turndown.js';
import { gridOf, tableOf } from './cells.js';
import { JOINER, fenced, linked, literal } from './literal.js';

// Noncharacters, for what depends on the text around an element.
const BLOCK_SIGN = '\ufdd0';
const EDGE = '\ufdd1';
const BLANK_LINE = '\ufdd2';

/** @param {string} content */
const onOwnLines = (content) => (content.startsWith('\n') ? '' : '\n') + content + (content.endsWith('\n') ? '' : '\n');

/** @type {(mark: string) => (content: string) => string} */
const marked = (mark) => (content) =>
  mark +
  (content.startsWith(mark[0]) ? JOINER : '') +
  content +
  (content.endsWith(mark[0]) || content.endsWith('\\') ? JOINER : '') +
  mark;

/** @type {(content: string, node: HTMLElement) => string} */
function link(content, node) {
  const href = (node.getAttribute('href') ?? '').replace(/[\s<>]/g, encodeURIComponent);
  const words = node.textContent?.trim() ?? '';
  const [, mail] = /^mailto:([^?]*)/i.exec(href) ?? [];
  if (mail !== undefined) return words.includes(mail) ? content : `${content} (${mail})`;
  return [words, `${words}/`].includes(href) ? words : EDGE + linked(content, href);
}

/** @type {(content: string, node: HTMLElement) => string} */
function item(content, node) {
  const list = node.parentElement;
  let marker = node.dataset.marker ?? '-';
  if (list instanceof HTMLOListElement) {
    const number = Number(node.getAttribute('value') ?? list.start);
    list.start = number + 1;
    marker = `${number}.`;
  }
  return `\n${marker} ${content.trim().replaceAll('\n', `\n${' '.repeat(marker.length + 1)}`)}\n`;
}

/** @type {WeakMap<Element, string>} */
const cellMarkup = new WeakMap();

/** @type {[tags: string, replacement: (content: string, node: any) => string][]} */
const RULES = [
  ['strong', marked('**')],
  ['em', (content) => EDGE + marked('_')(content) + EDGE],
  ['s', marked('~~')],
  ['a', link],
  ['div', onOwnLines],
  [
    'br',
    (_, { previousSibling: before }) =>
      !before || before.isBlock || before.localName === 'br' ? `${BLANK_LINE}\n` : '\n',
  ],
  ['pre', (_, node) => `\n${fenced(node.textContent, node.lang)}\n`],
  [
    'h1 h2 h3 h4 h5 h6',
    (content, node) => `\n\n${'#'.repeat(Math.max(2, node.localName[1]))} ${content.trim().replace(/\n+/g, ' ')}\n`,
  ],
  // Google Docs puts a nested list beside its item.
  [
    'ul ol', // not translated: tags
    (content, node) => onOwnLines(node.parentElement.matches('ul, ol') ? content.replace(/^(?=.)/gm, '    ') : content),
  ],
  ['li', item],
  [
    'td th caption', // not translated: tags
    (content, node) => {
      cellMarkup.set(node, content.replaceAll(BLANK_LINE, ''));
      return '';
    },
  ],
  [
    'table',
    (_, node) =>
      `\n\n${cellMarkup.get(node.caption) ?? ''}\n${tableOf(gridOf(node, (cell) => cellMarkup.get(cell) ?? ''))}\n\n`,
  ],
];

const turndown = new /** @type {any} */ (Turndown)({ hr: '---' });
turndown.escape = (/** @type {string} */ text) => literal(text).replace(/^(?=>|#+ )/, BLOCK_SIGN);
for (const [tags, replacement] of RULES) turndown.addRule(tags, { filter: tags.split(' '), replacement });

/** @type {(root: HTMLElement) => string} Takes the root of a ClipboardHtml. */
export function markupOf(root) {
  root.normalize();
  return turndown
    .turndown(root)
    .replace(/^((?:> )*)\ufdd0/gm, '$1\\')
    .replace(/(?<=[\p{L}\p{N}])\ufdd1(?=_)|\ufdd1(?=[\p{L}\p{N}])|(?<=!)\ufdd1(?=\[)/gu, JOINER)
    .replace(/\ufdd2\n(?=\n)|(?<=\n\n)\ufdd2\n|[\ufdd0-\ufdd2]/g, '')
    .replaceAll('\u00a0', ' ')
    .trim();
}
