// Shows the match in the message that a hit has opened: a long one is unfolded, and scrolled to it.
import { place } from '../store/state.js';
import { matchesIn } from './search_marks.js';

/** @typedef {import('./search_marks.js').Phrase} Phrase */

const WAIT_MS = 30000; // for the message
const RANGES_MAX = 200;

let waiting = new AbortController();

/** @type {(element: Element, phrases: Phrase[]) => Range[]} A match may span several nodes, as in coloured code. */
function rangesIn(element, phrases) {
  const walker = document.createTreeWalker(element, NodeFilter.SHOW_ALL);
  /** @type {{node: Node, from: number}[]} */
  const parts = [];
  let text = '';
  while (walker.nextNode()) {
    const node = walker.currentNode;
    if (node instanceof Text) parts.push({ node, from: text.length });
    text += node instanceof Text ? node.data : /^(?:BR|DIV|P|PRE|LI|T[DH])$/.test(node.nodeName) ? '\n' : '';
  }
  return matchesIn(text, phrases)
    .slice(0, RANGES_MAX)
    .map(([start, end]) => {
      const [first, last] = [start, end - 1].map((at) => parts.findLast(({ from }) => from <= at) ?? parts[0]);
      const range = new Range();
      range.setStart(first.node, start - first.from);
      range.setEnd(last.node, end - last.from);
      return range;
    });
}

/** @type {(message: Element, phrases: Phrase[]) => void} */
function reveal(message, phrases) {
  const unfold = message.querySelector('.text > .text-button:not([data-action])');
  if (unfold instanceof HTMLElement) unfold.click();
  const ranges = [...message.querySelectorAll('.text')].flatMap((text) => rangesIn(text, phrases));
  const scroller = message.closest('#timeline, #thread');
  if (ranges.length === 0 || !scroller) return;
  CSS.highlights?.set('search', new Highlight(...ranges));
  const [match, view] = [ranges[0], scroller].map((box) => box.getBoundingClientRect());
  if (match.top < view.top || match.bottom > view.bottom) scroller.scrollTop += match.top - view.top - view.height / 3;
}

/**
 * For the click that opens a hit.
 * @param {import('../raftogram.js').SearchHit} hit
 * @param {Phrase[]} phrases
 */
export function revealMatch({ channelId, message: { sequence } }, phrases) {
  waiting.abort();
  waiting = new AbortController();
  const { signal } = waiting;
  const endMs = performance.now() + WAIT_MS;
  CSS.highlights?.delete('search');
  const look = () => {
    if (signal.aborted || performance.now() > endMs) return;
    const message = document.querySelector(`.message.is-marked[data-sequence="${sequence}"]`);
    // The next frame follows the conversation's own scrolling to the message.
    if (message && place.channelId === channelId) requestAnimationFrame(() => reveal(message, phrases));
    else requestAnimationFrame(look);
  };
  requestAnimationFrame(look);
}
