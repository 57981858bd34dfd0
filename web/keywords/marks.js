// Highlights the user's keywords in other people's messages. It works on what is drawn, so it also reaches blocks and
// streamed answers, and costs nothing for those who have no keywords.
import { make } from '../lib/dom.js';
import { tab } from '../store/state.js';
import { patternOf } from './match.js';

const MARKS_MAX = 100; // of one text node
const TEXTS = '.message :is(.text:not(.is-note), .bot-layout, .poll)';

/** @type {RegExp | null} */
let pattern = null;

/** @type {(text: Element, wanted: RegExp) => void} */
function markIn(text, wanted) {
  if (text.closest('.message')?.querySelector(':scope > .avatar')?.getAttribute('data-avatar') === tab.name) return;
  const walker = document.createTreeWalker(text, NodeFilter.SHOW_TEXT);
  /** @type {Text[]} */
  const nodes = [];
  while (walker.nextNode()) nodes.push(/** @type {Text} */ (walker.currentNode));
  for (const node of nodes) {
    if (node.parentElement?.closest('mark, button, select, textarea, .edited, .reference')) continue;
    for (const { index, 0: word } of [...node.data.matchAll(wanted)].slice(0, MARKS_MAX).reverse()) {
      node.splitText(index + word.length);
      node.splitText(index).replaceWith(make('mark', { class: 'keyword' }, word));
    }
  }
}

/** @param {Iterable<Node>} nodes that are new */
function markAround(nodes) {
  const texts = new Set();
  for (const node of nodes) {
    const element = node instanceof Element ? node : node.parentElement;
    const around = element?.closest(TEXTS);
    for (const text of around ? [around] : (element?.querySelectorAll(TEXTS) ?? [])) texts.add(text);
  }
  if (pattern) for (const text of texts) markIn(text, pattern);
  observer.takeRecords(); // the marks themselves
}

const observer = new MutationObserver((records) => markAround(records.flatMap(({ addedNodes }) => [...addedNodes])));

/** @param {string[]} words */
export function markKeywords(words) {
  observer.disconnect();
  for (const mark of document.querySelectorAll('mark.keyword')) {
    const parent = mark.parentElement;
    mark.replaceWith(...mark.childNodes);
    parent?.normalize();
  }
  pattern = words.length > 0 ? patternOf(words) : null;
  if (!pattern) return;
  markAround([document.body]);
  observer.observe(document.body, { childList: true, subtree: true });
}
