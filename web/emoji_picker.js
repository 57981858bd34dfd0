// Opens the emoji picker, which loads on demand.
import { onDemand } from './on_demand.js';

const withDialog = onDemand(() => import('./emoji_dialog.js'), { sheet: './emoji_dialog.css' });

/**
 * Opens the picker beside `anchor`. Resolves to the chosen emoji, or to null if there is none.
 * @param {Element} anchor
 * @returns {Promise<string | null>}
 */
export async function pickEmoji(anchor) {
  /** @type {Promise<string | null> | null} */
  let picked = null;
  await withDialog(({ Picker }) => {
    if (!document.getElementById('emoji-dialog')) picked = new Promise((done) => { new Picker(anchor, done); });
  });
  return picked;
}
