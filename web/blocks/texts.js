// Draws Slack's text objects: plain_text, mrkdwn and Markdown. A search for the end of a mark stops at the next one, so
// the time is linear.
import { make } from '../lib/dom.js';
import { addressAt } from '../markup/links.js';
import { codeBlock, linkTo } from '../markup/markdown.js';
import { withTickets } from '../markup/tickets.js';
import { textNodes } from '../messages/message_view.js';
import { tab } from '../store/state.js';
import {
  broadcast,
  channelLink,
  dateNodes,
  drawEach,
  linkNodes,
  literal,
  mention,
  unescaped,
  wordNodes,
} from './inline.js';
import { ownId, textOf } from './json.js';

/** @typedef {import('./inline.js').Piece} Piece */
/** @typedef {import('./inline.js').Budget} Budget */

// The start of a link's address without a scheme, as is_schemeless_link() in node/markup/mrkdwn.c takes it.
const SCHEMELESS = String.raw`(?=www\.|[^\s<>|]+\|[^<>\n])[A-Za-z\d.-]+\.[A-Za-z]{2,}(?:[:/?#][^\s<>|]*)?[|>]`;
// Marks within these mean nothing.
const ATOM = new RegExp(
  String.raw`(\x60[^\x60\n]+\x60|<(?:[@#!]|https?:|mailto:|tel:|[a-z]{1,20}:\/\/|(?=${SCHEMELESS}))[^<>\n]+>|(?<![a-z\d])https?:\/\/[^\s<>\x60]*[^\s<>\x60*_~.,;:!?])`,
  'gi',
);
const MARKDOWN_ATOM = new RegExp(
  String.raw`\x60{3}[^]*?\x60{3}|\x60[^\x60\n]+\x60|<(@|#|!subteam\^|!(?=here|channel|everyone)|(?=https?:|${SCHEMELESS}))([^\s<>|]+)(?:\|([^<>\n]*))?>`,
  'g',
);
const EMPHASIS =
  /(?<![A-Za-z\d/\\])(?:\*\*[^\s*][^*\n]*\*\*|\*[^\s*][^*\n]*\*|~[^\s~][^~\n]*~)(?![A-Za-z\d])|(?<![\p{L}\p{N}_/\\])_[^\s_](?:[^_\n]|(?<=[\p{L}\p{N}])_(?=[\p{L}\p{N}]))*_(?![\p{L}\p{N}_])/gu;
const QUOTATION = /(^(?:>|&gt;){3}[^]*|(?:^(?:>|&gt;).*\n?)+)/m;
/** @type {Record<string, string>} */
const TAGS = { '*': 'strong', _: 'em', '~': 's' };

/** @type {(text: string, pattern: RegExp, budget: Budget, outside: (text: string) => Piece[], inside: (text: string) => Piece | Piece[]) => Piece[]} */
const divided = (text, pattern, budget, outside, inside) =>
  drawEach([...text.split(pattern).entries()], budget, ([i, part]) => (i % 2 ? inside : outside)(part));

/** @param {string} target of a link in angle brackets */
const urlOf = (target) => unescaped(/^[a-z]+:/i.test(target) ? target : `https://${target}`);

/** @type {(inner: string, budget: Budget) => Piece | Piece[]} */
function bracketed(inner, budget) {
  const [target, ...rest] = inner.split('|');
  const label = rest.join('|');
  const [word, id, format, url] = unescaped(target).split('^');
  if (target[0] === '@') return mention('userId', target.slice(1), label);
  if (target[0] === '#') return channelLink(target.slice(1));
  if (word === '!subteam') return mention('groupId', id, label);
  if (word === '!date') return dateNodes({ timestamp: id, format, url, fallback: unescaped(label) });
  if (/^!(here|channel|everyone)$/.test(word)) return broadcast(word.slice(1));
  if (target[0] === '!') return wordNodes(label || `<${inner}>`, budget);
  return linkNodes(urlOf(target), unescaped(label), (text) =>
    emphasized(text.replaceAll('&', '&amp;'), budget, wordNodes),
  );
}

/** @type {(text: string, budget: Budget) => Piece[]} */
const atoms = (text, budget) =>
  divided(
    text,
    ATOM,
    budget,
    (words) => wordNodes(words, budget),
    (atom) => {
      if (atom[0] === '`') return make('code', {}, literal(unescaped(atom.slice(1, -1))));
      if (atom[0] === '<') return bracketed(atom.slice(1, -1), budget);
      const address = unescaped(atom);
      const { text: taken, href, shown } = addressAt(address, 0);
      return href ? [linkTo({ href, needsGap: true }, shown), literal(address.slice(taken.length))] : literal(address);
    },
  );

/** @type {(text: string, budget: Budget, draw?: typeof atoms) => Piece[]} No mark holds its own kind, so there are three levels at most. */
function emphasized(text, budget, draw = atoms) {
  let end = 0;
  const masked = text.replace(ATOM, (atom) => '.'.repeat(atom.length));
  const nodes = drawEach([...masked.matchAll(EMPHASIS)], budget, ({ 0: marked, index = 0 }) => {
    const before = draw(text.slice(end, index), budget);
    end = index + marked.length;
    const size = marked.startsWith('**') ? 2 : 1; // as in Slack's own examples
    return [...before, make(TAGS[marked[0]], {}, ...emphasized(text.slice(index + size, end - size), budget, draw))];
  });
  return [...nodes, ...draw(text.slice(end), budget)];
}

/** @type {(text: string, budget: Budget) => Piece[]} */
export function mrkdwnNodes(text, budget) {
  const unquoted = (/** @type {string} */ lines) => lines.replace(/^(?:>|&gt;)(?:(?:>|&gt;){2})? ?/gm, '');
  return divided(
    text,
    /```\n?([^]+?)```\n?/,
    budget,
    (prose) =>
      divided(
        prose,
        QUOTATION,
        budget,
        (lines) => emphasized(lines, budget),
        (lines) => make('blockquote', {}, ...emphasized(unquoted(lines), budget)),
      ),
    (code) => codeBlock({ content: literal(unescaped(code)).replace(/\n$/, '') }),
  );
}

/** @type {(text: any, budget: Budget) => Piece[]} */
export function objectNodes(text, budget) {
  if (text?.type === 'mrkdwn') return mrkdwnNodes(textOf(text), budget);
  return text?.emoji === false ? [literal(unescaped(textOf(text)))] : wordNodes(textOf(text), budget);
}

/** @type {(nodes: Piece[], look?: string) => HTMLElement} */
export const paragraph = (nodes, look = '') =>
  withTickets(make('div', { class: `text ${look}`.trim(), dir: 'auto' }, ...nodes)); // not translated: classes

/**
 * Markdown with Slack's references. `isCut`: the text continues, and may yet close its code.
 * @type {(source: string, budget: Budget, options?: {isCut?: boolean}) => HTMLElement}
 */
export function markdownElement(source, budget, { isCut = false } = {}) {
  const mentioned = {
    userIds: /** @type {string[]} */ ([]),
    groupIds: /** @type {string[]} */ ([]),
    isEveryone: false,
  };
  const closing = isCut ? '\n```' : ''; // so that a reference in open code stays as it is
  const text = (source + closing).replace(MARKDOWN_ATOM, (whole, sign, id, label) => {
    if (!sign) return label ? `[${label}](<${urlOf(id)}>)` : whole;
    if (sign === '#') return `#${ownId(id)}`;
    if (sign === '!') mentioned.isEveryone = true;
    else mentioned[sign === '@' ? 'userIds' : 'groupIds'].push(ownId(id));
    return `@${ownId(id)}`;
  });
  const element = paragraph(textNodes(text.slice(0, text.length - closing.length), tab.name, { mentioned, isCut }));
  budget.left -= element.getElementsByTagName('*').length;
  return element;
}
