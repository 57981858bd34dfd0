// The images of messages, as blob URLs. An <img> cannot send the user's token, so they are fetched.
import { needsDarkGround, upright } from './canvas.js';
import { essenceOf, isImage } from './media_types.js';

export { isImage };

/** @typedef {import('../raftogram.js').StoredFile} StoredFile */
/** @typedef {{url: string, blob: Blob, width: number, height: number}} Loaded `url` shows `blob`, upright */
/** @typedef {{image?: Loaded, loaded: Promise<Loaded>, controller: AbortController, users: number}} Entry */

const TALL_RATIO_MIN = 2.5; // more than a phone's screen
export const UNASKED_BYTES_MAX = 10 * 1024 * 1024; // a larger original is loaded only on request
const PIXELS_MAX = 64e6; // a small file can take gigabytes when it is decoded
const UNUSED_BYTES_MAX = 32 * 1024 * 1024;
const UNUSED_IMAGES_MAX = 100;
const TRIM_PAUSE_MS = 300; // a message that is drawn again keeps its download

/**
 * A tall image, such as a scrolling screenshot, is shown from its top, at full width.
 * @param {Loaded} image
 */
export const isTall = ({ width, height }) => height > width * TALL_RATIO_MIN;

/** @type {WeakMap<Blob, Promise<boolean>>} */
const grounds = new WeakMap();

/**
 * Gives the images in `element` the ground on which `blob` can be read.
 * @param {Element} element
 * @param {Blob} blob that is showable
 */
export async function chooseGround(element, blob) {
  if (!grounds.has(blob)) grounds.set(blob, needsDarkGround(blob));
  element.classList.toggle('has-dark-ground', await grounds.get(blob));
}

/** @param {{contentType: string, size: string | number}} file */
export const isPreviewed = (file) => isImage(file) && Number(file.size) <= UNASKED_BYTES_MAX;

export class NotShowable extends Error {}

/**
 * Browsers tell the formats apart by their bytes, but for SVG, which they show only under its own type.
 * @param {Blob} blob
 * @param {string} [contentType]
 * @returns {Promise<Loaded>}
 */
async function measure(blob, contentType = '') {
  const type = isImage({ contentType }) ? essenceOf({ contentType }) : 'image/png';
  const image = new Image();
  image.src = URL.createObjectURL(blob.slice(0, blob.size, type));
  await new Promise((done) => {
    // reads the dimensions, and decodes nothing
    image.onload = done;
    image.onerror = done;
  });
  const { src: url, naturalWidth: width, naturalHeight: height } = image;
  if (width * height > 0 && width * height <= PIXELS_MAX) return { url, blob, width, height };
  URL.revokeObjectURL(image.src);
  throw new NotShowable();
}

/**
 * The caller must revoke the URL. Rejects with NotShowable.
 * @param {Blob} blob
 * @param {string} contentType
 * @returns {Promise<Loaded>}
 */
export async function openImage(blob, contentType) {
  const image = await measure(blob, contentType);
  const turned = await upright(blob);
  if (turned === blob) return image;
  URL.revokeObjectURL(image.url);
  return { ...(await measure(turned)), blob };
}

/** @param {Blob} blob */
export async function isShowable(blob) {
  const { url } = await measure(blob).catch(() => ({ url: '' }));
  URL.revokeObjectURL(url);
  return url !== '';
}

export class ImageCache {
  #download;
  /** @type {Map<string, Entry>} by file id, the least recently used first */
  #entries = new Map();
  #trimTimer = 0;

  /** @param {(file: StoredFile, signal: AbortSignal) => Promise<Blob>} download */
  constructor(download) {
    this.#download = download;
  }

  /**
   * Empty if the image is not loaded.
   * @param {string} fileId
   */
  urlOf(fileId) {
    return this.loaded(fileId)?.url ?? '';
  }

  /** @param {string} fileId */
  loaded(fileId) {
    return this.#entries.get(fileId)?.image;
  }

  /**
   * Loads an image. Its URL stays valid until `signal`.
   * @param {StoredFile} file
   * @param {AbortSignal} signal
   */
  hold(file, signal) {
    signal.throwIfAborted();
    const entry = this.#entries.get(file.fileId) ?? this.#load(file);
    this.#entries.delete(file.fileId);
    this.#entries.set(file.fileId, entry);
    entry.users += 1;
    const release = () => {
      entry.users -= 1;
      if (this.#trimTimer === 0) this.#trimTimer = setTimeout(() => this.#trim(), TRIM_PAUSE_MS);
    };
    signal.addEventListener('abort', release);
    entry.loaded.catch(() => {
      signal.removeEventListener('abort', release);
      if (!signal.aborted) release();
    });
    return entry.loaded;
  }

  /** @param {(fileId: string) => boolean} isMeant */
  drop(isMeant) {
    for (const [fileId, entry] of this.#entries) {
      if (!isMeant(fileId)) continue;
      entry.controller.abort();
      URL.revokeObjectURL(entry.image?.url ?? '');
      this.#entries.delete(fileId);
    }
  }

  /** @param {StoredFile} file */
  #load(file) {
    const controller = new AbortController();
    const { signal } = controller;
    const loaded = this.#download(file, signal).then(async (blob) => {
      const image = await openImage(blob, essenceOf(file));
      if (signal.aborted) URL.revokeObjectURL(image.url);
      signal.throwIfAborted();
      entry.image = image;
      return image;
    });
    loaded.catch((error) => {
      if (!signal.aborted && !(error instanceof NotShowable)) this.#entries.delete(file.fileId);
    });
    /** @type {Entry} */
    const entry = { loaded, controller, users: 0 };
    return entry;
  }

  // Of the images that nobody shows, keeps the most recent ones that are complete.
  #trim() {
    this.#trimTimer = 0;
    const kept = new Set();
    let bytes = 0;
    for (const [fileId, { users, image }] of [...this.#entries].reverse()) {
      if (users > 0 || !image || kept.size === UNUSED_IMAGES_MAX || bytes + image.blob.size > UNUSED_BYTES_MAX)
        continue;
      bytes += image.blob.size;
      kept.add(fileId);
    }
    this.drop((fileId) => !kept.has(fileId) && this.#entries.get(fileId)?.users === 0);
  }
}
