// Keeps the rows of ringing calls within reach. A modal dialog covers the page and makes it inert, so while one is open
// the rows are a popover inside it.
import { make, part } from '../lib/dom.js';

const rows = make('div', { class: 'rings' });
const observer = new MutationObserver(place);

// A dialog would take these for its own.
for (const type of ['click', 'keydown'])
  rows.addEventListener(type, (/** @type {Event} */ event) => rows.popover && event.stopPropagation());

function place() {
  // The backdrop of the topmost dialog covers every point.
  const dialog = document.querySelector('dialog:modal') && document.elementFromPoint(0, 0)?.closest('dialog:modal');
  const parent = dialog ?? part('notice-rows');
  if (rows.parentElement === parent) return;
  parent.append(rows);
  rows.popover = dialog ? 'manual' : null;
  if (dialog) rows.showPopover?.();
}

/**
 * Shows a row until `signal` aborts. It goes below earlier ones, whose buttons stay where they are.
 * @param {HTMLElement} row
 * @param {AbortSignal} signal
 */
export function showRow(row, signal) {
  rows.append(row);
  place();
  observer.observe(document.body, { subtree: true, childList: true, attributeFilter: ['open'] });
  signal.addEventListener('abort', () => {
    row.remove();
    if (rows.firstChild) return;
    observer.disconnect();
    rows.remove();
  });
}
