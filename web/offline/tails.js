// The tails that this tab knows, in memory and in the vault. Only what the cluster has just confirmed is written, so a
// tab without a connection cannot bring back what another has removed.
import { isPassing } from '../raftogram.js';
import { slices } from '../store/state.js';
import { READS_MAX, unchangedOf } from './read_check.js';
import { emptyTail, extended, firstOf, fitted, rebased, withoutOrphans } from './tail.js';
import { TailReader } from './tail_reader.js';

/** @typedef {import('./tail.js').Tail} Tail */
/** @typedef {import('./tail.js').StoredMessage} StoredMessage */
/** @typedef {import('./read_check.js').Read} Read */
/** @typedef {import('./tail_reader.js').Source} Source */

export const OPENED_MAX = 25; // conversations
export const UNREAD_MAX = 15; // beside those
const THREADS_MAX = 5; // of one conversation
const REST_MAX = 30; // entries; more are merged into the base, in the background
const SAVE_PAUSE_MS = 500;

/** @param {Tail} tail */
const compacted = (tail) => (tail.rest.messages.length > REST_MAX ? rebased(tail) : tail);

/**
 * Stands in for a cluster in which nothing has changed, and lists the reads that it gets.
 * @type {(reads: Read[]) => Source}
 */
const unchangedSource = (reads) => ({
  readIfChanged: async (/** @type {string} */ method, /** @type {any} */ params, /** @type {any} */ tag) => {
    reads.push({ method, params, tag });
    return { isChanged: false, tag };
  },
});

export class Tails {
  /** @type {{channelId: string, onRead: (tail: Tail, deleted: StoredMessage[]) => void} | null} the open conversation */
  shown = null;
  onChange = () => {};
  #client;
  #vault;
  /** @type {Map<string, Tail>} */
  #tails = new Map();
  /** @type {Map<string, TailReader>} the newest read of each, while it runs */
  #readers = new Map();
  /** @type {Set<string>} */
  #unsaved = new Set();
  #saveTimer = 0;
  #drops = 0; // what was loaded from before one may have been dropped

  /**
   * @param {import('../raftogram.js').Client} client
   * @param {import('./vault.js').Vault} vault
   */
  constructor(client, vault) {
    this.#client = client;
    this.#vault = vault;
  }

  /** The most recently opened first. */
  get all() {
    return [...this.#tails.values()].sort((a, b) => b.openedMs - a.openedMs);
  }

  /** @param {string} channelId */
  get(channelId) {
    return this.#tails.get(channelId);
  }

  /** @type {(channelId: string, options?: {waits?: boolean}) => Promise<Tail | undefined>} `waits`: see the vault */
  async load(channelId, options) {
    const drops = this.#drops;
    const stored = this.get(channelId) ?? (await this.#vault.get('tail', channelId, options));
    if (stored && drops === this.#drops && !this.get(channelId)) this.#tails.set(channelId, stored);
    return this.get(channelId);
  }

  /** Loads those of earlier visits and other tabs. Resolves to whether `all` is complete. */
  async loadOthers() {
    const drops = this.#drops;
    const others = await this.#vault.others('tail', [...this.#tails.keys()]);
    if (!others || drops !== this.#drops) return false;
    for (const tail of others) if (!this.get(tail.channelId)) this.#tails.set(tail.channelId, tail);
    return true;
  }

  /**
   * Reads a tail from the cluster, and drops it if that refuses. Rejects if another attempt may succeed.
   * @param {string} channelId
   * @param {number} listedLast see TailReader
   * @param {boolean} isOpened by the user
   * @param {Source} source
   * @returns {Promise<Tail | null>}
   */
  async read(channelId, listedLast, isOpened, source = this.#client) {
    const old = this.get(channelId) ?? emptyTail(channelId);
    const reader = new TailReader(source, isOpened ? old : compacted(old));
    this.#readers.set(channelId, reader);
    try {
      const fresh = await reader.read(listedLast, isOpened);
      if (this.shown?.channelId === channelId) this.shown.onRead(fresh, reader.deleted);
      if (this.#readers.get(channelId) !== reader) return fresh;
      const now = this.get(channelId) ?? old;
      const added = now.threads.filter(({ root }) => !old.threads.some((thread) => thread.root === root));
      const threads = [...fresh.threads, ...added].slice(-THREADS_MAX);
      this.#set(extended({ ...fresh, threads, openedMs: isOpened ? Date.now() : now.openedMs }, now.rest.messages));
      for (const tail of this.all.slice(OPENED_MAX + UNREAD_MAX)) this.drop((other) => other === tail.channelId);
      return fresh;
    } catch (/** @type {any} */ error) {
      if (isPassing(error) || error.reason === 'CLOSED') throw error;
      this.#vault.put('tail', channelId, undefined);
      this.drop((other) => other === channelId);
      return null;
    } finally {
      if (this.#readers.get(channelId) === reader) this.#readers.delete(channelId);
    }
  }

  /**
   * Does what read() would for those tails that have not changed, all at once. Resolves to their ids.
   * @param {Array<{tail: Tail, listedLast: number}>} candidates
   * @returns {Promise<string[]>}
   */
  async confirm(candidates) {
    /** @type {Array<{tail: Tail, listedLast: number, reads: Read[]}>} */
    const checks = [];
    const [later, confirmed] = [/** @type {typeof checks} */ ([]), /** @type {string[]} */ ([])];
    const allReads = () => checks.flatMap(({ reads }) => reads);
    for (const { tail, listedLast } of candidates) {
      /** @type {Read[]} */
      const reads = [];
      await new TailReader(unchangedSource(reads), compacted(tail)).read(listedLast, false);
      if (reads.every(({ tag }) => tag))
        (allReads().length + reads.length <= READS_MAX ? checks : later).push({ tail, listedLast, reads });
    }
    if (checks.length === 0) return [];
    const unchanged = await unchangedOf(this.#client, allReads());
    for (const { tail, listedLast, reads } of checks) {
      const { channelId } = tail;
      if (this.get(channelId) !== tail || this.isReading(channelId) || !reads.every((read) => unchanged.has(read)))
        continue;
      await this.read(channelId, listedLast, false, unchangedSource([]));
      confirmed.push(channelId);
    }
    return [...confirmed, ...(await this.confirm(later))];
  }

  /** @param {string} channelId */
  isReading(channelId) {
    return this.#readers.has(channelId);
  }

  /**
   * @param {string} channelId
   * @param {StoredMessage[]} messages live ones
   */
  receive(channelId, messages) {
    const tail = this.get(channelId);
    if (tail) this.#set(extended(tail, messages));
  }

  /**
   * @param {string} channelId
   * @param {import('./tail.js').Summary[]} summaries as a view has just read them
   */
  takeSummaries(channelId, summaries) {
    const tail = this.get(channelId);
    const known = tail?.summaries.threads ?? [];
    const threads = [...new Map([...known, ...summaries].map((summary) => [summary.rootSequence, summary])).values()];
    if (tail && JSON.stringify(threads) !== JSON.stringify(known))
      this.#set({ ...tail, summaries: { threads, tag: '' } });
  }

  /**
   * @param {string} channelId
   * @param {number} root of a thread that the user has opened
   */
  keepThread(channelId, root) {
    const tail = this.get(channelId);
    if (tail && !tail.threads.some((thread) => thread.root === root))
      this.#set({ ...tail, threads: [...tail.threads, { root, pages: [] }].slice(-THREADS_MAX) });
  }

  /** @param {(channelId: string) => boolean} isMeant */
  drop(isMeant) {
    for (const channelId of [...new Set([...this.#tails.keys(), ...this.#readers.keys()])].filter(isMeant)) {
      this.#drops += 1;
      for (const each of [this.#tails, this.#readers, this.#unsaved]) each.delete(channelId);
      this.#vault.put('tail', channelId, undefined);
      this.onChange();
    }
  }

  /** Empties the memory, and leaves the vault as it is. */
  unload() {
    this.#drops += 1;
    for (const each of [this.#tails, this.#readers, this.#unsaved]) each.clear();
  }

  save() {
    clearTimeout(this.#saveTimer);
    this.#saveTimer = this.#unsaved.size > 0 ? window.setTimeout(() => this.save(), SAVE_PAUSE_MS) : 0;
    for (const channelId of this.#unsaved) {
      const tail = fitted(/** @type {Tail} */ (this.get(channelId)));
      if (tail) this.#tails.set(channelId, tail);
      else this.#tails.delete(channelId);
      this.#vault.put('tail', channelId, tail ?? undefined);
    }
    this.#unsaved.clear();
  }

  /** @param {Tail} tail */
  #set(tail) {
    const first = tail.base.hasMore ? (slices.counts.get(tail.channelId)?.firstSequence ?? 1) : firstOf(tail);
    this.#tails.set(tail.channelId, withoutOrphans(tail, first));
    if (this.#client.state === 'open') this.#unsaved.add(tail.channelId);
    this.#saveTimer ||= window.setTimeout(() => this.save());
    this.onChange();
  }
}
