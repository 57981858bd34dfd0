// People's pictures, as blob URLs. A program can store a large or animated one, so each is drawn again.
import { directory } from './directory.js';
import { pictureStorage } from './picture_storage.js';
import { MIDDLE, drawSquare, loadImage } from './square.js';

/** @typedef {{avatarUrl: string, url: string, retryAtMs: number}} Entry `url` is empty while there is nothing to show */

const ENTRIES_MAX = 500;
const LOADS_MAX = 4; // at once
const RETRY_MS = 20000;

/** @type {Map<string, Entry>} by user id, the least recently used first */
const entries = new Map();
let loadCount = 0;

/** @param {string} userId */
function drop(userId) {
  URL.revokeObjectURL(entries.get(userId)?.url ?? '');
  entries.delete(userId);
}

/** @param {string} userId */
function currentEntry(userId) {
  const entry = entries.get(userId);
  if (!entry) return undefined;
  if (entry.avatarUrl !== directory.account(userId)?.avatarUrl || entry.retryAtMs <= performance.now()) {
    drop(userId);
    return undefined;
  }
  entries.delete(userId);
  entries.set(userId, entry);
  return entry;
}

/**
 * Empty if the picture is not loaded, or there is none.
 * @param {string} userId
 */
export const pictureOf = (userId) => currentEntry(userId)?.url ?? '';

/**
 * @param {string} avatarUrl for a guest, its user id may come with a message of that person
 * @returns {Promise<Blob | null>} null if it cannot be shown
 */
async function download(avatarUrl) {
  const kept = await pictureStorage()?.get(avatarUrl);
  if (kept) return kept;
  const response = await directory.client?.call('GetAvatar', { userId: avatarUrl.split('/').at(-2) });
  const image = response && (await loadImage(`data:${response.contentType};base64,${response.image}`));
  if (!image) return null;
  const blob = await new Promise((done) => {
    drawSquare(image, MIDDLE).toBlob(done, 'image/jpeg', 0.92);
  });
  if (blob) pictureStorage()?.put(avatarUrl, blob);
  return blob;
}

/**
 * Starts to load the first few of these people's pictures. There is no queue, so that whoever has been scrolled past
 * is never loaded: call it again from `onLoaded`.
 * @param {string[]} userIds
 * @param {() => void} onLoaded
 */
export function loadPictures(userIds, onLoaded) {
  for (const userId of [...new Set(userIds)].slice(0, ENTRIES_MAX / 2)) {
    const avatarUrl = directory.account(userId)?.avatarUrl;
    if (!avatarUrl || currentEntry(userId) || loadCount === LOADS_MAX) continue;
    if (entries.size === ENTRIES_MAX) drop([...entries.keys()][0]);
    const entry = { avatarUrl, url: '', retryAtMs: Infinity };
    entries.set(userId, entry);
    loadCount += 1;
    download(avatarUrl)
      .then(
        (blob) => {
          if (blob && entries.get(userId) === entry) entry.url = URL.createObjectURL(blob);
        },
        () => {
          entry.retryAtMs = performance.now() + RETRY_MS;
        },
      )
      .finally(() => {
        loadCount -= 1;
        onLoaded();
      });
  }
}
