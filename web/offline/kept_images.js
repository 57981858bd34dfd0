// The previews and pictures of the offline copy. One is kept only while a kept message, account or emoji has it,
// because only those are checked against the cluster.
import { isImage } from '../files/media_types.js';
import { keepPreviewsIn, prefetchPreview } from '../files/previews.js';
import { keepPicturesIn } from '../people/picture_storage.js';
import { slices, tab } from '../store/state.js';
import { allOf } from './tail.js';
import { sleep } from '../client/timing.js';

const BYTES_MAX = { preview: 64 * 1024 * 1024, picture: 8 * 1024 * 1024 };
const IMAGES_MAX = 1000; // of each kind
const PREFETCHED_MAX = 100;
const PREFETCHED_PER_TAIL_MAX = 12;
const PREFETCH_AFTER_MS = 2000; // what is on the screen goes first

/** @param {import('./tail.js').Tail} tail The newest first. */
const imagesOf = (tail) =>
  allOf(tail)
    .flatMap(({ files }) => files ?? [])
    .filter(isImage)
    .reverse();

const pictureUrls = () => [
  ...slices.users.values().flatMap((user) => user?.avatarUrl || []),
  ...slices.emoji.values().flatMap((emoji) => emoji?.url || []),
];

export class KeptImages {
  #tails;
  #vault;
  /** The names as of the last prune(); null after a write. */
  #pruned = { preview: /** @type {string | null} */ (null), picture: /** @type {string | null} */ (null) };
  /** @type {Set<string>} */
  #prefetched = new Set();
  #isPrefetching = false;

  /**
   * @param {import('./tails.js').Tails} tails
   * @param {import('./vault.js').Vault} vault
   * @param {() => void} onPut asks for prune()
   */
  constructor(tails, vault, onPut) {
    this.#tails = tails;
    this.#vault = vault;
    /** @param {'preview' | 'picture'} kind */
    const storage = (kind) => ({
      get: (/** @type {string} */ name) => vault.get(kind, name),
      put: async (/** @type {string} */ name, /** @type {Blob} */ blob) => {
        if (!vault.isOn || !this.#namesOf(kind).includes(name)) return;
        await vault.put(kind, name, blob);
        this.#pruned[kind] = null;
        onPut();
      },
    });
    keepPreviewsIn(storage('preview'));
    keepPicturesIn(storage('picture'));
  }

  /** @param {'preview' | 'picture'} kind */
  #namesOf(kind) {
    const names = kind === 'preview' ? this.#tails.all.flatMap(imagesOf).map(({ fileId }) => fileId) : pictureUrls();
    return names.slice(0, IMAGES_MAX);
  }

  /** All stored tails must be loaded. */
  prune() {
    for (const kind of /** @type {const} */ (['preview', 'picture'])) {
      const names = this.#namesOf(kind);
      if (names.join() !== this.#pruned[kind]) this.#vault.retain(kind, names, BYTES_MAX[kind]);
      this.#pruned[kind] = names.join();
    }
  }

  /** After a new connection, what has failed is worth another attempt. */
  forgetAttempts() {
    this.#prefetched.clear();
  }

  async prefetch() {
    if (this.#isPrefetching || /** @type {any} */ (navigator).connection?.saveData) return;
    this.#isPrefetching = true;
    await sleep(PREFETCH_AFTER_MS);
    for (let file = this.#next(); file && (await this.#vault.hasSpace()); file = this.#next())
      await prefetchPreview(file);
    this.#isPrefetching = false;
  }

  #next() {
    if (!this.#vault.isOn || !tab.isListed || document.hidden) return undefined;
    const wanted = this.#tails.all
      .flatMap((tail) => imagesOf(tail).slice(0, PREFETCHED_PER_TAIL_MAX))
      .slice(0, PREFETCHED_MAX);
    const file = wanted.find(({ fileId }) => !this.#prefetched.has(fileId));
    this.#prefetched = new Set(
      wanted.map(({ fileId }) => fileId).filter((fileId) => fileId === file?.fileId || this.#prefetched.has(fileId)),
    );
    return file;
  }
}
