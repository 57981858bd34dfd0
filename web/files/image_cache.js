// The images of messages, as blob URLs. An <img> cannot send the user's token, so they are fetched.
import { essenceOf } from './media_types.js';
import { TaskQueue } from '../lib/task_queue.js';

/** @typedef {import('../raftogram.js').StoredFile} StoredFile */
/** @typedef {{url: string, loaded: Promise<string>, controller: AbortController, bytes: number, users: number}} Entry */

// A browser runs no script in these, even if their URL is opened and the bytes are something else.
const TYPES = ['image/png', 'image/jpeg', 'image/gif', 'image/webp'];
const PREVIEW_BYTES_MAX = 10 * 1024 * 1024; // a larger image is loaded only on request
const PIXELS_MAX = 64e6; // a small file can take gigabytes when it is decoded
const UNUSED_BYTES_MAX = 32 * 1024 * 1024;
const UNUSED_IMAGES_MAX = 100;
const OWN_BYTES_MAX = 128 * 1024 * 1024;
const OWN_IMAGES_MAX = 100;
const TRIM_PAUSE_MS = 300; // a message that is drawn again keeps its download

/** @param {{contentType: string}} file */
export const isImage = (file) => TYPES.includes(essenceOf(file));

/** @param {{contentType: string, size: string | number}} file */
export const isPreviewed = (file) => isImage(file) && Number(file.size) <= PREVIEW_BYTES_MAX;

export class NotShowable extends Error {}

/**
 * Resolves to a URL that the caller must revoke. Rejects with NotShowable.
 * @param {Blob} blob
 * @param {string} contentType
 */
export async function imageUrl(blob, contentType) {
  if (!isImage({ contentType })) throw new NotShowable();
  const image = new Image();
  image.src = URL.createObjectURL(blob.slice(0, blob.size, essenceOf({ contentType })));
  await new Promise((done) => { // reads the dimensions, and decodes nothing
    image.onload = done;
    image.onerror = done;
  });
  const pixels = image.naturalWidth * image.naturalHeight;
  if (pixels > 0 && pixels <= PIXELS_MAX) return image.src;
  URL.revokeObjectURL(image.src);
  throw new NotShowable();
}

export class ImageCache {
  #download;
  #queue = new TaskQueue(3);
  /** @type {Map<string, Entry>} by file id, the least recently used first */
  #entries = new Map();
  /** @type {Map<string, Blob>} what the user has uploaded, the oldest first */
  #own = new Map();
  #trimTimer = 0;

  /** @param {(fileId: string, signal: AbortSignal) => Promise<Blob>} download */
  constructor(download) { this.#download = download; }

  /**
   * Empty if the image is not loaded.
   * @param {string} fileId
   */
  urlOf(fileId) { return this.#entries.get(fileId)?.url ?? ''; }

  /**
   * Loads an image. Its URL stays valid until `release` is called, once.
   * @param {StoredFile} file
   */
  use(file) {
    const entry = this.#entries.get(file.fileId) ?? this.#load(file);
    this.#entries.delete(file.fileId);
    this.#entries.set(file.fileId, entry);
    entry.users += 1;
    const release = () => {
      entry.users -= 1;
      if (this.#trimTimer === 0) this.#trimTimer = setTimeout(() => this.#trim(), TRIM_PAUSE_MS);
    };
    return { loaded: entry.loaded, release };
  }

  /**
   * Takes the bytes of an image that the user has uploaded, which is then not downloaded.
   * @param {string} fileId
   * @param {Blob} blob
   */
  put(fileId, blob) {
    this.#own.set(fileId, blob);
    let bytes = 0;
    for (const [i, [id, { size }]] of [...this.#own].reverse().entries()) {
      bytes += size;
      if (bytes > OWN_BYTES_MAX || i >= OWN_IMAGES_MAX) this.#own.delete(id);
    }
  }

  /** @param {(fileId: string) => boolean} isMeant */
  drop(isMeant) {
    for (const fileId of this.#own.keys()) if (isMeant(fileId)) this.#own.delete(fileId);
    this.#evict(isMeant);
  }

  /** @param {(fileId: string) => boolean} isMeant */
  #evict(isMeant) {
    for (const [fileId, entry] of this.#entries) {
      if (!isMeant(fileId)) continue;
      entry.controller.abort();
      URL.revokeObjectURL(entry.url);
      this.#entries.delete(fileId);
    }
  }

  /** @param {StoredFile} file */
  #load({ fileId, contentType, size }) {
    const controller = new AbortController();
    const { signal } = controller;
    const loaded = this.#queue.run(signal, async () => {
      const url = await imageUrl(this.#own.get(fileId) ?? await this.#download(fileId, signal), contentType);
      if (signal.aborted) URL.revokeObjectURL(url);
      signal.throwIfAborted();
      entry.url = url;
      return url;
    });
    loaded.catch((error) => { if (!signal.aborted && !(error instanceof NotShowable)) this.#entries.delete(fileId); });
    /** @type {Entry} */
    const entry = { url: '', loaded, controller, bytes: Number(size), users: 0 };
    return entry;
  }

  // Of the images that nobody shows, keeps the most recent ones that are complete.
  #trim() {
    this.#trimTimer = 0;
    const kept = new Set();
    let bytes = 0;
    for (const [fileId, entry] of [...this.#entries].reverse()) {
      if (entry.users > 0 || !entry.url || kept.size === UNUSED_IMAGES_MAX || bytes + entry.bytes > UNUSED_BYTES_MAX) continue;
      bytes += entry.bytes;
      kept.add(fileId);
    }
    this.#evict((fileId) => !kept.has(fileId) && this.#entries.get(fileId)?.users === 0);
  }
}
