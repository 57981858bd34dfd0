// The images of messages, as blob URLs. An <img> cannot send the user's token, so they are fetched.
import { essenceOf } from './media_types.js';

/** @typedef {import('../raftogram.js').StoredFile} StoredFile */
/** @typedef {{url: string, blob: Blob, width: number, height: number}} Loaded */
/** @typedef {{image?: Loaded, loaded: Promise<Loaded>, controller: AbortController, users: number}} Entry */

// A browser runs no script in these, even if their URL is opened and the bytes are something else.
const TYPES = ['image/png', 'image/jpeg', 'image/gif', 'image/webp'];
export const UNASKED_BYTES_MAX = 10 * 1024 * 1024; // a larger original is loaded only on request
const PIXELS_MAX = 64e6; // a small file can take gigabytes when it is decoded
const UNUSED_BYTES_MAX = 32 * 1024 * 1024;
const UNUSED_IMAGES_MAX = 100;
const TRIM_PAUSE_MS = 300; // a message that is drawn again keeps its download

/** @param {{contentType: string}} file */
export const isImage = (file) => TYPES.includes(essenceOf(file));

/** @param {{contentType: string, size: string | number}} file */
export const isPreviewed = (file) => isImage(file) && Number(file.size) <= UNASKED_BYTES_MAX;

export class NotShowable extends Error {}

/**
 * The caller must revoke the URL. Rejects with NotShowable.
 * @param {Blob} blob
 * @param {string} contentType
 * @returns {Promise<Loaded>}
 */
async function openImage(blob, contentType) {
  if (!isImage({ contentType })) throw new NotShowable();
  const image = new Image();
  image.src = URL.createObjectURL(blob.slice(0, blob.size, essenceOf({ contentType })));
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

/** @type {(blob: Blob, contentType: string) => Promise<string>} */
export const imageUrl = async (blob, contentType) => (await openImage(blob, contentType)).url;

/**
 * Browsers tell the formats in TYPES apart by their bytes.
 * @param {Blob} blob
 */
export async function isShowable(blob) {
  const url = await imageUrl(blob, TYPES[0]).catch(() => '');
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
    return this.#entries.get(fileId)?.image?.url ?? '';
  }

  /** @param {string} fileId */
  blobOf(fileId) {
    return this.#entries.get(fileId)?.image?.blob;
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
      const image = await openImage(blob, file.contentType);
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
