// Opens the emoji picker, which loads on demand.
import { onDemand } from './on_demand.js';

/** @type {typeof import('./emoji_dialog.js') | undefined} */
let loaded;
const withDialog = onDemand(async () => { loaded = await import('./emoji_dialog.js'); return loaded; });

/**
 * Opens the picker beside `anchor`. Resolves to the chosen emoji, or to null if there is none.
 * @param {Element} anchor
 * @returns {Promise<string | null>}
 */
export async function pickEmoji(anchor) {
  let module = loaded; // once it is there, the picker opens before the next key arrives
  if (!module) await withDialog((found) => { module = found; });
  return new Promise((done) => {
    if (module && !document.getElementById('emoji-dialog')) new module.Picker(anchor, done);
    else done(null);
  });
}
