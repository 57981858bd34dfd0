// Where the bytes of an image come from: the user's own upload, the offline copy, a node's preview, or the file itself.
//
// They are tried in that order. An interrupted preview is downloaded from its beginning, because another node may make
// other bytes of the same image.
import { Status, isPassing } from '../raftogram.js';
import { HEAD_BYTES, isAnimated } from './animation.js';
import { ImageCache, isImage, isShowable, UNASKED_BYTES_MAX } from './image_cache.js';
import { essenceOf, recognize, SIGNATURE_BYTES } from './media_types.js';
import { scaled } from './scaling.js';
import { TaskQueue } from '../lib/task_queue.js';
import { sleep } from '../client/timing.js';

/** @typedef {import('../raftogram.js').StoredFile} StoredFile */
/** @typedef {{get(fileId: string): Promise<Blob | undefined>, put(fileId: string, blob: Blob): void}} PreviewStorage */

export const LARGE_SIDE = 1600;
const PHONE_PX_MAX = 600; // the shorter side of the screen
const TINY_BYTES_MAX = 32 * 1024; // a preview would save nothing
const KEPT_BYTES_MAX = 2 * 1024 * 1024;
const TALL_BYTES_MAX = 4 * 1024 * 1024;
const PREFETCH_BYTES_MAX = 512 * 1024;
const PREFETCHES_MAX = 1000;
const OWN_BYTES_MAX = 128 * 1024 * 1024;
const OWN_IMAGES_MAX = 100;
const STORAGE_PATIENCE_MS = 3000;
const RETRY_MIN_MS = 1000;
const RETRY_MAX_MS = 60000;

/** The image has no preview, and is too large to be downloaded unasked. */
export class OnlyOnRequest extends Error {}

/** @type {import('../raftogram.js').Client} */
let client;
/** @type {PreviewStorage | undefined} */
let storage;
/** @type {Map<string, {blob: Blob, preview: Promise<Blob>, controller: AbortController}>} the user's uploads, the oldest first */
const own = new Map();
/** @type {Map<string, Promise<Blob | undefined>>} small images that are being downloaded */
const running = new Map();
/** @type {Map<string, Promise<void>>} */
const prefetches = new Map();
const downloadQueue = new TaskQueue(4);
/** @type {Map<string | undefined, TaskQueue>} One author's slow images leave a place in `downloadQueue` to others. */
const authorQueues = new Map();
const prefetchQueue = new TaskQueue(1);
const sharperQueue = new TaskQueue(1);
const probeQueue = new TaskQueue(1);
/** @type {Map<string, Promise<void>>} Those that wait or run, by file id. */
const probes = new Map();

export const smallSide = () => (Math.min(window.screen.width, window.screen.height) <= PHONE_PX_MAX ? 400 : 800);

/** @type {(file: StoredFile, blob?: Blob) => boolean} */
export const isOriginal = (file, blob) => blob?.size === Number(file.size);

/** @param {import('../raftogram.js').Client} downloader */
export function startPreviews(downloader) {
  client = downloader;
}

/**
 * The storage has the limits and does the erasure. `put` gets at most 2 MiB. It may be repeated, and may come before the
 * file's message exists (the user's own upload) or after it has gone (a prefetch).
 * @param {PreviewStorage} [given]
 */
export function keepPreviewsIn(given) {
  storage = given;
}

/** @param {string} fileId */
async function readKept(fileId) {
  try {
    /** @type {Blob | undefined} */
    const blob = await Promise.race([storage?.get(fileId), sleep(STORAGE_PATIENCE_MS)]);
    return blob && (await isShowable(blob)) ? blob : undefined;
  } catch {
    return undefined;
  }
}

/** @type {(fileId: string, preview: Blob | Promise<Blob>, signal: AbortSignal) => Promise<void>} */
const keep = (fileId, preview, signal) =>
  Promise.resolve(preview)
    .then((blob) => (signal.aborted || blob.size > KEPT_BYTES_MAX ? undefined : storage?.put(fileId, blob)))
    .catch(() => {}); // the storage may be full or denied

/**
 * @param {StoredFile} file
 * @param {number} bytesMax
 * @param {AbortSignal} signal
 */
async function downloadWhole({ fileId, size }, bytesMax, signal) {
  if (Number(size) > bytesMax) throw new OnlyOnRequest();
  return client.download(fileId, { signal });
}

/**
 * Resolves to the file itself where there is no preview.
 * @param {StoredFile} file
 * @param {400 | 800 | 1600} preview
 * @param {number} bytesMax
 * @param {AbortSignal} signal
 */
async function downloadPreview(file, preview, bytesMax, signal) {
  signal.throwIfAborted();
  const controller = new AbortController();
  signal.addEventListener('abort', () => controller.abort());
  const check = (/** @type {number} */ bytes) => {
    if (bytes > bytesMax) controller.abort();
  };
  try {
    return await client.download(file.fileId, {
      preview,
      signal: controller.signal,
      onFile: ({ size }) => check(Number(size)),
      onProgress: ({ loaded }) => check(loaded),
    });
  } catch (/** @type {any} */ error) {
    if (error.reason === 'NO_PREVIEW') return downloadWhole(file, bytesMax, signal);
    throw controller.signal.aborted && !signal.aborted ? new OnlyOnRequest() : error;
  }
}

/**
 * @param {StoredFile} file
 * @param {number} bytesMax
 * @param {AbortSignal} signal
 */
async function downloadSmall(file, bytesMax, signal) {
  const type = essenceOf(file);
  const mayPlay = type !== 'image/jpeg' && Number(file.size) <= UNASKED_BYTES_MAX;
  if (Number(file.size) <= TINY_BYTES_MAX || (mayPlay && /gif|avif|bmp/.test(type))) {
    const whole = await downloadWhole(file, bytesMax, signal);
    if (type !== 'image/jpeg' || (await isShowable(whole))) return whole; // a node also reads arithmetic coding
  }
  const [preview, plays] = await Promise.all([
    downloadPreview(file, smallSide(), bytesMax, signal),
    mayPlay && client.download(file.fileId, { firstBytes: HEAD_BYTES, signal }).then(isAnimated),
  ]);
  return plays && !isOriginal(file, preview) ? downloadWhole(file, bytesMax, signal) : preview;
}

/**
 * The timeline and a prefetch share one download.
 * @param {StoredFile} file
 * @param {number} bytesMax
 * @param {AbortSignal} signal
 */
async function downloadAndKeep(file, bytesMax, signal) {
  const { fileId } = file;
  const shared = running.has(fileId) && (await running.get(fileId));
  if (shared) return shared;
  const download = downloadSmall(file, bytesMax, signal);
  running.set(
    fileId,
    download.catch(() => undefined),
  );
  const blob = await download.finally(() => running.delete(fileId));
  if (storage) keep(fileId, isOriginal(file, blob) ? scaled(blob, smallSide(), signal) : blob, signal);
  return blob;
}

/**
 * @param {StoredFile & {authorId?: string}} file
 * @param {AbortSignal} signal
 */
async function loadSmall(file, signal) {
  const ownPreview = await own.get(file.fileId)?.preview;
  if (ownPreview && (await isShowable(ownPreview))) {
    keep(file.fileId, ownPreview, signal);
    return ownPreview;
  }
  const authorQueue = authorQueues.get(file.authorId) ?? new TaskQueue(3);
  authorQueues.set(file.authorId, authorQueue);
  const download = async () => (await readKept(file.fileId)) ?? downloadAndKeep(file, UNASKED_BYTES_MAX, signal);
  // The first read is outside the queues, which stand still without a network. A prefetch may end before the second.
  return (await readKept(file.fileId)) ?? authorQueue.run(signal, () => downloadQueue.run(signal, download));
}

/** @type {Record<'small' | 'large' | 'original', ImageCache>} */
export const images = {
  small: new ImageCache(loadSmall),
  large: new ImageCache((file, signal) => downloadPreview(file, LARGE_SIDE, UNASKED_BYTES_MAX, signal)),
  original: new ImageCache((file, signal) => loadOriginal(file, { signal })),
};

/**
 * A preview limits the longer side, so that of a tall image is a few pixels wide. This loads a sharper one.
 * @param {StoredFile} file
 * @param {AbortSignal} signal
 */
export async function holdSharper(file, signal) {
  const cache = Number(file.size) <= TALL_BYTES_MAX || own.has(file.fileId) ? images.original : images.large;
  const image = await (cache.urlOf(file.fileId)
    ? cache.hold(file, signal)
    : sharperQueue.run(signal, () => cache.hold(file, signal)));
  if (cache === images.original) keep(file.fileId, image.blob, signal);
  return image;
}

/**
 * Reads the first bytes of a file that has neither a type nor an extension. It never rejects.
 * @param {StoredFile} file
 */
export function probe({ fileId }) {
  const read = async () => recognize(fileId, await client.download(fileId, { firstBytes: SIGNATURE_BYTES }));
  const running =
    probes.get(fileId) ??
    probeQueue
      .run(new AbortController().signal, read)
      .catch(() => {})
      .finally(() => probes.delete(fileId));
  probes.set(fileId, running);
  return running;
}

/**
 * Downloads a file, unless the page has it. The result has the type application/octet-stream.
 * @param {StoredFile} file
 * @param {import('../raftogram.js').TransferOptions} options
 * @returns {Promise<Blob>}
 */
export async function loadOriginal(file, options) {
  const held = [own.get(file.fileId)?.blob, images.original.loaded(file.fileId)?.blob].find(Boolean);
  const isReadable = await held
    ?.slice(0, 1)
    .arrayBuffer()
    .catch(() => false); // it may have left the disk
  return held && isReadable
    ? held.slice(0, held.size, 'application/octet-stream')
    : client.download(file.fileId, options);
}

/** @type {(file: StoredFile, bytesMax: number, options: import('../raftogram.js').TransferOptions) => Promise<Blob>} */
export const loadBeginning = ({ fileId, size }, bytesMax, options) =>
  client.download(fileId, Number(size) > bytesMax ? { ...options, firstBytes: bytesMax } : options);

/**
 * Puts a file's preview into the storage, unless it is there, or would take more than 512 KiB to download. One runs at
 * a time. It never rejects, and ignores files that are no images.
 * @param {StoredFile} file
 * @returns {Promise<void>}
 */
export async function prefetchPreview(file) {
  const { fileId } = file;
  const { signal } = new AbortController();
  const prefetch = async () => {
    if (!storage || (await storage.get(fileId))) return;
    const held = own.get(fileId)?.preview ?? images.small.loaded(fileId)?.blob;
    await (held ? keep(fileId, held, signal) : downloadAndKeep(file, PREFETCH_BYTES_MAX, signal));
  };
  if (isImage(file) && !prefetches.has(fileId) && prefetches.size < PREFETCHES_MAX) {
    prefetches.set(
      fileId,
      prefetchQueue
        .run(signal, prefetch)
        .catch(() => {})
        .finally(() => prefetches.delete(fileId)),
    );
  }
  await prefetches.get(fileId);
}

/** @param {string} fileId */
function forgetOwn(fileId) {
  own.get(fileId)?.controller.abort();
  own.delete(fileId);
}

/**
 * Takes the bytes of an image that the user has uploaded, which is then not downloaded.
 * @param {string} fileId
 * @param {Blob} blob
 */
export function keepOwnImage(fileId, blob) {
  const { controller = new AbortController(), preview = scaled(blob, LARGE_SIDE, controller.signal) } =
    own.get(fileId) ?? {};
  own.set(fileId, { blob, preview, controller });
  keep(fileId, preview, controller.signal);
  let bytes = 0;
  for (const [i, [id, image]] of [...own].reverse().entries()) {
    bytes += image.blob.size;
    if (bytes > OWN_BYTES_MAX || i >= OWN_IMAGES_MAX) forgetOwn(id);
  }
}

/** @param {(fileId: string) => boolean} isMeant */
export function forgetImages(isMeant) {
  for (const fileId of own.keys()) if (isMeant(fileId)) forgetOwn(fileId);
  for (const cache of Object.values(images)) cache.drop(isMeant);
}

/**
 * Repeats a download at each new connection, and at growing intervals while its error may pass.
 * @template Result
 * @param {() => Promise<Result>} attempt
 * @param {AbortSignal} signal
 * @param {(error: any) => void} onError
 * @returns {Promise<Result | undefined>} undefined after `signal`, or after an error that is not the client's
 */
export async function retrying(attempt, signal, onError) {
  for (let failures = 0; !signal.aborted; failures += 1) {
    try {
      const result = await attempt();
      return signal.aborted ? undefined : result;
    } catch (/** @type {any} */ error) {
      if (signal.aborted) break;
      onError(error);
      if (error.reason === undefined || error.reason === 'CANCELLED') break;
      const mayPass = isPassing(error) || error.code === Status.UNKNOWN; // such as a proxy's 429
      await nextChance(mayPass ? Math.min(RETRY_MIN_MS * 2 ** failures, RETRY_MAX_MS) : 0, signal);
    }
  }
  return undefined;
}

/**
 * @param {number} pauseMs 0: until the next connection
 * @param {AbortSignal} signal
 * @returns {Promise<void>}
 */
function nextChance(pauseMs, signal) {
  return new Promise((done) => {
    const end = () => {
      clearTimeout(timer);
      stopListening();
      signal.removeEventListener('abort', end);
      done();
    };
    const timer = pauseMs > 0 ? setTimeout(end, pauseMs) : 0;
    const stopListening = client.on('hello', end);
    signal.addEventListener('abort', end);
  });
}
