// Reports messages that exist only in this page, because the browser's storage is full or forbidden. The browser then
// asks before it closes the page.
import { part, setText } from '../lib/dom.js';
import { plural } from '../lib/format.js';
import { memory } from '../lib/memory.js';

/** @param {import('../app.js').Parts} parts */
export function showStorageWarning({ outbox }) {
  const count = outbox.unstoredCount;
  const what = count > 0 ? plural(count, 'message waits', 'messages wait')
    : memory.hasUnstoredDrafts ? 'what you are writing is' : '';
  const notes = [];
  if (what) notes.push(`This browser's storage is full: ${what} in this tab only and would be lost with it. Keep it open.`);
  if (outbox.isFull) notes.push('More messages wait to be sent than can be kept: no other is taken until some are sent or discarded.');
  part('keeping').hidden = notes.length === 0;
  setText(part('keeping'), notes.join(' '));
  if (what) window.addEventListener('beforeunload', askBeforeLeaving);
  else window.removeEventListener('beforeunload', askBeforeLeaving);
}

/** @param {Event} event */
function askBeforeLeaving(event) { event.preventDefault(); }
