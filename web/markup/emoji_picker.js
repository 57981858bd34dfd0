// Opens the emoji picker, which loads on demand.
import { onDemand } from '../lib/on_demand.js';

const EARLY_KEYS_MAX = 60;
const EARLY_KEY = /^(.|Enter|Escape|Arrow\w+)$/;

const withDialog = onDemand(() => import('./emoji_dialog.js'), {
  sheet: new URL('./emoji_dialog.css', import.meta.url),
});

/**
 * Opens the picker beside `anchor`. Resolves to the chosen emoji, or to null if there is none.
 * @param {Element} anchor
 * @returns {Promise<string | null>}
 */
export async function pickEmoji(anchor) {
  /** @type {Promise<string | null> | null} */
  let picked = null;
  // While the picker loads, its keys would act on the message or send the draft.
  /** @type {KeyboardEvent[]} */
  const keys = [];
  const loading = new AbortController();
  window.addEventListener(
    'keydown',
    (event) => {
      if (event.ctrlKey || event.altKey || event.metaKey || !EARLY_KEY.test(event.key)) return;
      event.preventDefault();
      event.stopPropagation();
      if (keys.length < EARLY_KEYS_MAX) keys.push(event);
      if (event.key === 'Enter' || event.key === 'Escape') loading.abort();
    },
    { capture: true, signal: loading.signal },
  );
  await withDialog(({ Picker }) => {
    if (!document.getElementById('emoji-dialog'))
      picked = new Promise((done) => {
        new Picker(anchor, done).replay(keys);
      });
  });
  loading.abort();
  return picked;
}
