// One file on its way to the cluster: its copy in the browser, and its upload, which is repeated until a node takes or
// refuses it, or it keeps failing while the connection works. Each tab has an Upload of the same record, and the one with the lease does the work.
import { RpcError, Status, isPassing } from '../raftogram.js';
import { isImage } from './image_cache.js';
import { withoutLocation } from './photo_location.js';
import { keepOwnImage } from './previews.js';
import { imported } from '../lib/download.js';
import { reportObstacle } from '../lib/obstacle.js';
import { onDemand } from '../lib/on_demand.js';
import { TaskQueue } from '../lib/task_queue.js';
import { byteLength, cut } from '../lib/text.js';

/** @typedef {{fileId: string, channelId: string}} Opened an upload that can be continued */
/**
 * @typedef {object} FileRecord
 * @property {string} id
 * @property {string} name
 * @property {string} contentType
 * @property {number} size
 * @property {number} [durationMs] of a voice message
 * @property {string} subject
 * @property {string} authorId the chosen name, where nobody logs in
 * @property {string} clusterId in which `thread` is valid
 * @property {string} channelId
 * @property {number} thread
 * @property {number} order
 * @property {number} [sendUnixMs] when its message was meant to be sent, before it became a draft again
 * @property {'removed' | 'kept' | 'allowed'} [location] of a photo or a video; with 'kept' it waits for the user's consent
 * @property {boolean} [isKept] the browser has stored all its bytes
 * @property {boolean} [isStuck] it keeps failing, so later messages do not wait for it
 * @property {Opened | null} [opened]
 * @property {{fileId: string, channelId: string, atMs: number} | null} [stored] on the cluster
 */
/**
 * @typedef {object} Context
 * @property {import('../raftogram.js').Client} client
 * @property {import('../compose/outbox_store.js').OutboxStore} store
 * @property {import('../compose/sender_lease.js').SenderLease} lease
 * @property {(upload: Upload) => boolean} fits whether the browser may store it too
 * @property {<Result>(channelId: string, signal: AbortSignal, task: () => Promise<Result>) => Promise<Result>} enqueue
 * @property {() => void} onWaiting an attempt has failed
 * @property {(upload: Upload) => void} onChange not for progress
 */

const NAME_BYTES_MAX = 255;
const EXTENSION_BYTES_MAX = 17;
const FILE_BYTES_MAX = 256 * 1024 * 1024; // no node accepts more
const RESUMED_BYTES_MIN = 256 * 1024; // a smaller file is not worth further round trips
const UNATTACHED_MS = 60 * 60 * 1000; // after which the nodes drop an upload
const LEASE_POLL_MS = 500;
const RESTART_MS = 2000; // for an attempt to show progress after a reconnection
const PAUSES_MS = [250, 500, 1000, 2000, 5000, 15000];
const STUCK_FAILURES = 4;
const BLOCKED_FAILURES = 6; // on a connection that works; then it stops

const withResumable = onDemand(() => import('./resumable.js'), { isOptional: true });
const loadCleaners = () => imported(() => import('./container_cleaners.js'));
onDemand(() => import('./container_cleaners.js'), { isOptional: true }); // so that they are there if the node fails

const copies = new TaskQueue(2); // each holds a whole file in memory

/** @type {(reason: string) => Error} */
const failure = (reason) => Object.assign(new Error(reason), { reason });

/** @param {any} error */
const isRefusal = (error) =>
  ['FILE_QUOTA', 'DISK_FULL'].includes(error.reason) ||
  !(
    isPassing(error) ||
    error.reason === 'CLOSED' ||
    error.code === Status.UNAUTHENTICATED ||
    error.data?.httpStatus >= 500 ||
    [408, 429].includes(error.data?.httpStatus)
  );

/** @param {any} error Returns whether a node has responded, so that nothing blocks the way to it. */
export const isOfNode = (error) => error instanceof RpcError && !error.data.httpStatus;

const noFailures = () => ({ pauses: 0, count: 0, blocked: 0, isChecking: false });

/**
 * A name that the nodes accept, with the same extension.
 * @param {string} name
 */
function validName(name) {
  const [, stem, extension] = /^(.*?)(\.\w{1,16})?$/su.exec(name.replace(/\p{Cc}/gu, ' ')) ?? [];
  const isLong = byteLength(name) > NAME_BYTES_MAX;
  return (isLong ? cut(stem, { bytesMax: NAME_BYTES_MAX - EXTENSION_BYTES_MAX }) : stem) + (extension ?? '') || 'file';
}

/** Its event `change` also reports progress. */
export class Upload extends EventTarget {
  /** @type {any} why it was refused */
  error = null;
  /** @type {any} why the last attempt failed, until the next one gets on */
  problem = null;
  /** @type {number | null} of the attempt that is under way */
  sentBytes = null;
  isCopying = false;
  #context;
  /** @type {Promise<Blob> | null} in the tab where it was attached */
  #data = null;
  /** @type {{controller: AbortController, done: Promise<void>} | null} */
  #job = null;
  #isClosed = false;
  #restarts = 0;
  /** Of the attempts since the upload last got further. */
  #failures = noFailures();
  #wake = () => {};
  /** @type {import('./resumable.js').Resumable | undefined} */
  #resumable;

  /**
   * @param {FileRecord} record
   * @param {Context} context
   */
  constructor(record, context) {
    super();
    this.record = record;
    this.#context = context;
    context.lease.observe(record.id);
  }

  get isUploading() {
    return this.#job !== null;
  }

  get isOnlyHere() {
    return this.#data !== null && !this.record.isKept && !this.#isClosed;
  }

  get isMissing() {
    return !this.#data && !this.record.isKept;
  }

  get hasFailed() {
    return (
      this.error !== null || this.record.location === 'kept' || (this.isMissing && !this.record.stored && !this.#job)
    );
  }

  /** Whether it counts among the user's unattached uploads. */
  get takesSlot() {
    return this.isUploading || Date.now() - (this.record.stored?.atMs ?? 0) < UNATTACHED_MS;
  }

  /**
   * Copies the bytes: a phone may delete a picked file at any time.
   * @param {Blob} file
   */
  take(file) {
    this.#data = copies.run(new AbortController().signal, async () => {
      const cleaned = this.record.durationMs ? Promise.resolve(file) : withoutLocation(file, loadCleaners);
      const data = await cleaned.catch((error) => {
        if (error.reason !== 'LOCATION_KEPT') throw error;
        this.update({ location: 'kept' });
        return file;
      });
      if (data !== file) this.update({ location: 'removed', size: data.size });
      if (data.size > FILE_BYTES_MAX) return data;
      return new Blob([
        await data.arrayBuffer().catch(() => {
          throw failure('FILE_UNREADABLE');
        }),
      ]);
    });
    this.#data.catch((error) => {
      this.error = error;
    });
    return this.keep();
  }

  /** Stores the record first, so that at least the name is left if the page ends meanwhile. */
  async keep() {
    if (!this.#data || this.isCopying) return;
    const { store, lease, fits } = this.#context;
    this.isCopying = true;
    this.record.isKept = false;
    lease.take(this.record.id);
    const [hasRow, data] = await Promise.all([store.putFile({ ...this.record }), this.#data.catch(() => null)]);
    if (hasRow && data && fits(this) && (await store.putBytes(this.record, data))) await this.update({ isKept: true });
    this.isCopying = false;
    this.#changed();
  }

  /**
   * The read begins at once, so the file may be removed right after the call.
   * @returns {Promise<Blob>}
   */
  async data() {
    const data = await (this.#data ?? (this.record.isKept ? this.#context.store.bytesOf(this.record.id) : null));
    if (data?.size !== this.record.size) throw failure('FILE_LOST');
    return data;
  }

  /** @param {Partial<FileRecord>} changes */
  update(changes) {
    const written = this.#context.store.updateFile(this.record.id, changes);
    this.updated(changes);
    return written;
  }

  /** @param {Partial<FileRecord>} changes of this tab or another */
  updated(changes) {
    Object.assign(this.record, changes);
    if (changes.stored) {
      this.error = null;
      this.cacheImage();
      this.#wake();
    }
    this.#changed();
  }

  async cacheImage() {
    const { stored } = this.record;
    if (stored && isImage(this.record))
      await this.data().then(
        (data) => keepOwnImage(stored.fileId, data),
        () => {},
      );
  }

  /** Resolves once it is stored, refused or stopped. */
  start() {
    if (this.#job || this.record.stored || this.#isClosed) return this.#job?.done;
    const controller = new AbortController();
    const { signal } = controller;
    const done = this.#repeat(signal)
      .catch(async (error) => {
        // An open WebSocket outlives a proxy's session, so an upload may be the first to fail.
        if (error.data?.httpStatus || error.reason === 'UPLOAD_BLOCKED') error.obstacle = await reportObstacle();
        if (!signal.aborted && !this.record.stored) this.error = error;
      })
      .then(() => {
        if (!signal.aborted) this.stop();
      });
    this.#job = { controller, done };
    this.error = null;
    this.#changed();
    return done;
  }

  stop() {
    if (!this.#job) return;
    this.#job.controller.abort();
    this.#job = null;
    this.sentBytes = null;
    this.problem = null;
    this.#forgetFailures();
    this.#wake();
    this.#changed();
  }

  /** Ends the pause between two attempts. */
  wake() {
    this.#wake();
  }

  allowLocation() {
    if (this.record.location === 'kept') this.update({ location: 'allowed' });
  }

  /** Frees its quota. A file that a message has attached stays. */
  discard(stored = this.record.stored) {
    this.terminate();
    if (stored)
      this.#context.client
        .call('DiscardUpload', { channelId: stored.channelId, fileId: stored.fileId }, { retry: true })
        .catch(() => {});
  }

  /** Ends the upload that could be continued. */
  terminate() {
    const { opened } = this.record;
    if (!opened) return;
    this.update({ opened: null });
    withResumable(({ terminate }) => terminate(this.#context.client, opened));
  }

  close() {
    this.#isClosed = true;
    this.stop();
    this.#context.lease.forget(this.record.id);
  }

  /** @param {AbortSignal} signal */
  async #repeat(signal) {
    const { lease, enqueue, onWaiting } = this.#context;
    await this.#data;
    while (!signal.aborted && !this.record.stored) {
      if (!lease.take(this.record.id)) {
        await this.#pause(LEASE_POLL_MS);
        continue;
      }
      const { channelId } = this.record;
      const restarts = this.#restarts;
      const error = await enqueue(channelId, signal, () => this.#attempt(channelId, signal)).catch(
        (problem) => problem,
      );
      if (!error || signal.aborted || channelId !== this.record.channelId) continue;
      if (error.reason === 'MEMBER_TOO_OLD' && this.record.durationMs) {
        // Until an upgrade is finalized, a voice message is sent as an ordinary audio file.
        this.terminate();
        this.update({ durationMs: 0 });
        continue;
      }
      if (isRefusal(error)) throw error;
      if (!isOfNode(error) && this.#failures.blocked >= BLOCKED_FAILURES - 1)
        throw error instanceof RpcError ? error : failure('UPLOAD_BLOCKED');
      if (this.#restarts > restarts) continue;
      this.sentBytes = null;
      this.problem = error;
      onWaiting();
      this.#changed();
      await this.#pause(PAUSES_MS[Math.min(this.#failures.pauses, PAUSES_MS.length - 1)]);
      if (!signal.aborted) this.#failures.pauses += 1;
    }
  }

  /**
   * @param {string} channelId
   * @param {AbortSignal} signal
   */
  async #attempt(channelId, signal) {
    const { client } = this.#context;
    const { name, contentType, durationMs, location } = this.record;
    if (location === 'kept') throw failure('LOCATION_KEPT');
    if (client.state !== 'open') throw Object.assign(failure('NOT_CONNECTED'), { code: Status.UNAVAILABLE });
    const data = await this.data();
    if (signal.aborted) return;
    const attempt = this.#watch(signal);
    const { hello } = client;
    /** @param {{loaded: number}} progress */
    const onProgress = ({ loaded }) => {
      attempt.progressed();
      this.sentBytes = loaded;
      if (this.problem) {
        this.problem = null;
        this.#context.onChange(this);
      }
      this.dispatchEvent(new Event('change'));
    };
    const fileId = await this.#send(
      { channelId, name: validName(name), contentType, durationMs, data },
      { signal: attempt.signal, onProgress },
    )
      .catch((error) => {
        if (!signal.aborted && !isRefusal(error)) this.#count(error, hello);
        throw error;
      })
      .finally(attempt.end);
    const stored = { fileId, channelId, atMs: Date.now() };
    if (this.record.stored?.fileId === fileId) return;
    if (this.record.stored || this.#isClosed)
      this.discard(stored); // another tab took over while this one was suspended
    else await Promise.race([this.update({ stored, opened: null, isStuck: false }), this.#pause(LEASE_POLL_MS)]); // other tabs learn it before the lease is free
  }

  /**
   * Resolves to the file's id. If tus has moved no byte in several attempts, every other one tries /v1/files.
   * @param {import('./resumable.js').NewFile} file
   * @param {import('./resumable.js').Attempt} attempt
   */
  async #send(file, attempt) {
    const { client } = this.#context;
    const onAdvance = () => this.#forgetFailures();
    const isResumed = file.data.size >= RESUMED_BYTES_MIN && file.data.size <= Number(client.hello?.maxFileBytes);
    if (isResumed) await withResumable(({ Resumable }) => (this.#resumable ??= new Resumable(client, this, onAdvance)));
    const { blocked, pauses } = this.#failures;
    const skipsTus = blocked >= BLOCKED_FAILURES / 2 && pauses % 2 === 1 && !this.#resumable?.furthest;
    const resumedId = isResumed && !skipsTus && (await this.#resumable?.send(file, attempt));
    if (resumedId) return resumedId;
    const { fileId } = await client.upload({ ...file, retryKey: this.record.id }, { ...attempt, timeoutMs: 0 });
    this.terminate();
    return fileId;
  }

  #forgetFailures() {
    this.#failures = noFailures();
    if (this.record.isStuck && !this.#isClosed) this.update({ isStuck: false });
  }

  /**
   * Counts a failed attempt, unless a read fails too. If that needs no new connection, the link is not to blame.
   * @param {{reason: string}} error
   * @param {unknown} hello of the connection on which the attempt began
   */
  async #count(error, hello) {
    const { client } = this.#context;
    const failures = this.#failures;
    if (failures.isChecking) return;
    failures.isChecking = true;
    const isReachable = await client.call('ListChannels', { limit: 1 }).then(Boolean, isRefusal);
    failures.isChecking = false;
    if (!isReachable || failures !== this.#failures) return;
    const isBlocked = client.hello === hello && !isOfNode(error);
    failures.count += 1;
    if (isBlocked) failures.blocked += 1;
    if (failures.count >= STUCK_FAILURES || (isBlocked && error.reason === 'TIMEOUT')) this.update({ isStuck: true });
  }

  /**
   * After a tunnel, an attempt's TCP connection may be dead or wait long to retransmit, so one without progress is aborted.
   * The delay doubles, because a slow link reports progress rarely and must still finish.
   * @param {AbortSignal} signal
   */
  #watch(signal) {
    const controller = new AbortController();
    const abort = () => controller.abort();
    let timer = 0;
    const stopListening = this.#context.client.on('state', ({ state }) => {
      clearTimeout(timer);
      if (state !== 'open') return;
      timer = setTimeout(
        () => {
          this.#restarts += 1;
          abort();
        },
        RESTART_MS * 2 ** this.#restarts,
      );
    });
    signal.addEventListener('abort', abort);
    const end = () => {
      clearTimeout(timer);
      stopListening();
      signal.removeEventListener('abort', abort);
    };
    return { signal: controller.signal, progressed: () => clearTimeout(timer), end };
  }

  /**
   * @param {number} pauseMs
   * @returns {Promise<void>}
   */
  #pause(pauseMs) {
    return new Promise((done) => {
      this.#wake = done;
      setTimeout(done, pauseMs);
    });
  }

  #changed() {
    if (this.#isClosed) return;
    if (!this.#job && !this.isOnlyHere && !this.isCopying) this.#context.lease.release(this.record.id);
    this.dispatchEvent(new Event('change'));
    this.#context.onChange(this);
  }
}
