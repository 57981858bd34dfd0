// Makes links of ticket numbers such as PAY-412, by the organization's patterns. It works on what is drawn, so it
// changes no message's markup, and reaches the messages that were drawn before the patterns arrived.
import { watch } from '../store/effects.js';
import { session } from '../store/state.js';
import { linkTo } from './markdown.js';

const LINKS_MAX = 200; // of one text
// What continues a word. Japanese, Chinese, Korean and Thai go on without a space, and Arabic has attached prefixes.
const WORD = String.raw`[\p{sc=Latn}\p{sc=Cyrl}\p{sc=Grek}\p{N}_]`;

/** @type {Map<string, string>} by prefix */
let urls = new Map();
/** @type {RegExp | null} */
let ticket = null;

/**
 * Returns the element, with links in its text.
 * @template {Element} Root
 * @param {Root} root
 */
export function withTickets(root) {
  if (!ticket || !/\d/.test(root.textContent ?? '')) return root;
  const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
  /** @type {[Text, RegExpExecArray][]} */
  const found = [];
  while (walker.nextNode() && found.length < LINKS_MAX) {
    const node = /** @type {Text} */ (walker.currentNode);
    for (let match; (match = ticket.exec(node.data));) found.push([node, match]);
  }
  for (const [node, { index, 0: word, 1: prefix, 2: id }] of found.slice(0, LINKS_MAX).reverse()) {
    const parent = /** @type {Element} */ (node.parentElement);
    // "#77" is drawn as a channel, which has no address unless it exists.
    const isChannel = parent.matches('a[data-channel]:not([href])');
    if (!isChannel && parent.closest('a, button, code, .code-block, .link-host, .edited')) continue;
    const link = linkTo({ href: urls.get(prefix)?.replaceAll('{id}', id) ?? '' }, word);
    link.className = 'ticket';
    link.title = link.getAttribute('href') ?? '';
    if (!isChannel) {
      node.splitText(index + word.length);
      node.splitText(index).replaceWith(link);
    } else if (node.data === word) {
      parent.replaceWith(link);
    }
  }
  return root;
}

watch(
  () => session.links.patterns,
  (patterns) => {
    urls = new Map(patterns.map(({ prefix, url }) => [prefix, url]));
    const prefixes = [...urls.keys()]
      .sort((a, b) => b.length - a.length)
      .map((prefix) => prefix.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&'));
    const source = String.raw`(?<!${WORD}-?)(${prefixes.join('|')})(\d+)(?!-?${WORD}|\.\d)`;
    ticket = prefixes.length > 0 ? new RegExp(source, 'gu') : null;
    for (const link of document.querySelectorAll('a.ticket')) link.replaceWith(...link.childNodes);
    for (const text of document.querySelectorAll('.text')) {
      text.normalize();
      withTickets(text);
    }
  },
  [],
);
