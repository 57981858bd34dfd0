// Reads the unsent messages that earlier releases have left in a browser. Nothing is written in these forms any more.
import { STORAGE_NAME } from '../lib/storage_name.js';

const PREFIX = `${STORAGE_NAME}.outbox.`;

/**
 * Up to 0.3.0, most rows that were no plain message had their text under another name.
 * @param {Record<string, unknown>} [row]
 */
export const fromRow = ({ change, caption, later, ...rest } = {}) => ({ text: later ?? caption ?? change, ...rest });

/** @param {string | null} text */
function parse(text) {
  try {
    return JSON.parse(text ?? '');
  } catch {
    return null;
  }
}

/**
 * The first releases kept each message in localStorage.
 * @param {(entry: object) => Promise<boolean>} take resolves to whether the old copy may go
 */
export async function moveFromLocalStorage(take) {
  for (const key of Object.keys(localStorage)) {
    if (!key.startsWith(PREFIX)) continue;
    if (await take({ targetSequence: 0, ...parse(localStorage.getItem(key)) })) localStorage.removeItem(key);
  }
}
