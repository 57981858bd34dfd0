// A text of which only the placeholder is seen. Screen readers get all of it.
import { make } from './dom.js';

/** @type {(text: (shown: Node) => (string | Node)[], ...content: (string | Node)[]) => Node[]} */
export function spokenAround(text, ...content) {
  const shown = new DocumentFragment();
  shown.append(...content);
  return text(shown).map((piece) => (piece === shown ? shown : make('span', { class: 'visually-hidden' }, piece)));
}
