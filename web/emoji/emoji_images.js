// The images of custom emoji, as blob URLs.
import { HEAD_BYTES, isAnimated } from '../files/animation.js';
import { make } from '../lib/dom.js';
import { pictureStorage } from '../people/picture_storage.js';
import { loadImage } from '../people/square.js';
import { tab } from '../store/state.js';
import { ask, client } from './known_emoji.js';
import { bytesFromBase64 } from '../client/base64.js';

/** @typedef {{state: 'loading' | 'ready' | 'failed' | 'invalid', moving: string, still: string, bytes: number}} Entry */

const BYTES_MAX = 16 << 20; // beyond it, only those near the view stay
const ENTRY_BYTES = 4096;
const LOADS_MAX = 4; // at once
const STILL_PIXELS = 96;

/** @type {Map<string, Entry>} by Emoji.url, the oldest first */
export const images = new Map();
let loadCount = 0;

/**
 * Draws the first frame, with its transparency, within a square of this side.
 * @type {(image: HTMLImageElement, side: number) => Promise<Blob>}
 */
export function stillOf(image, side) {
  const scale = Math.min(1, side / Math.max(image.naturalWidth, image.naturalHeight));
  const [width, height] = [image.naturalWidth, image.naturalHeight].map((size) =>
    Math.max(1, Math.round(size * scale)),
  );
  const canvas = make('canvas', { width, height });
  Object.assign(canvas.getContext('2d'), { imageSmoothingQuality: 'high' }).drawImage(image, 0, 0, width, height);
  return new Promise((done) => {
    canvas.toBlob(done);
  });
}

/** @param {string} url */
async function download(url) {
  const kept = await pictureStorage()?.get(url);
  if (kept) return kept;
  if (!tab.isConnected) throw new Error('there is no connection'); // not translated: never shown
  const name = decodeURIComponent(url.split('/').at(-2) ?? '');
  const response = await client().call('GetEmoji', { name });
  if (response.url !== url) {
    ask(name, 0);
    throw new Error('it has another image now'); // not translated: never shown
  }
  const blob = new Blob([bytesFromBase64(response.image)], { type: response.contentType });
  pictureStorage()?.put(url, blob);
  return blob;
}

/** @type {(url: string, entry: Entry) => Promise<void>} */
async function fill(url, entry) {
  const blob = await download(url);
  entry.moving = URL.createObjectURL(blob);
  const image = await loadImage(entry.moving);
  // isAnimated() reads only the start of a file.
  const still =
    image && (blob.size > HEAD_BYTES || (await isAnimated(blob))) ? await stillOf(image, STILL_PIXELS) : null;
  entry.still = still ? URL.createObjectURL(still) : entry.moving;
  entry.bytes += blob.size + (still?.size ?? 0);
  entry.state = image ? 'ready' : 'invalid';
}

/** @type {(url: string, entry: Entry) => void} */
function drop(url, { moving, still }) {
  for (const each of [moving, still]) URL.revokeObjectURL(each);
  images.delete(url);
}

export function forgetFailures() {
  for (const [url, entry] of images) if (entry.state === 'failed') drop(url, entry);
}

/**
 * Starts the first few downloads. There is no queue, so what was scrolled past is never loaded: call it again from `onChange`.
 * @param {Set<string>} urls near the view
 * @param {() => void} onChange
 */
export function loadImages(urls, onChange) {
  let bytes = [...images.values()].reduce((sum, entry) => sum + entry.bytes, 0);
  for (const [url, entry] of images) {
    if (bytes <= BYTES_MAX) break;
    if (urls.has(url) || entry.state === 'loading') continue;
    bytes -= entry.bytes;
    drop(url, entry);
  }
  for (const url of urls) {
    if (images.has(url) || loadCount === LOADS_MAX) continue;
    /** @type {Entry} */
    const entry = { state: 'loading', moving: '', still: '', bytes: ENTRY_BYTES };
    images.set(url, entry);
    loadCount += 1;
    fill(url, entry)
      .catch(() => {
        entry.state = 'failed';
      })
      .then(() => {
        loadCount -= 1;
        onChange();
      });
  }
}
