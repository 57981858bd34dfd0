// Reports messages that exist only in this page, because the browser's storage is full or forbidden. The browser then
// asks before it closes the page.
import { part, setText } from '../lib/dom.js';
import { memory } from '../lib/memory.js';
import { sentences, t, tn } from '../languages/translate.js';

/** @param {import('../app.js').Parts} parts */
export function showStorageWarning({ outbox }) {
  const count = outbox.unstoredCount;
  const warning =
    count > 0
      ? tn(
          "This browser's storage is full: {count} message waits in this tab only and would be lost with it. Keep it open.",
          "This browser's storage is full: {count} messages wait in this tab only and would be lost with it. Keep it open.",
          count,
        )
      : memory.hasUnstoredDrafts
        ? t(
            "This browser's storage is full: what you are writing is in this tab only and would be lost with it. Keep it open.",
          )
        : '';
  const notes = [];
  if (warning) notes.push(warning);
  if (outbox.isFull)
    notes.push(
      t('More messages wait to be sent than can be kept: no other is taken until some are sent or discarded.'),
    );
  part('keeping').hidden = notes.length === 0;
  setText(part('keeping'), sentences(...notes));
  if (warning) window.addEventListener('beforeunload', askBeforeLeaving);
  else window.removeEventListener('beforeunload', askBeforeLeaving);
}

/** @param {Event} event */
function askBeforeLeaving(event) {
  event.preventDefault();
}
