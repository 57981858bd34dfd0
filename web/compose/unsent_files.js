// The files that are attached and not sent yet, and their limits. A file belongs to the draft of its channel or thread,
// unless a message of the outbox names it.
import { newClientMessageId } from '../raftogram.js';
import { OutboxStore } from './outbox_store.js';
import { SenderLease } from './sender_lease.js';
import { TaskQueue } from '../lib/task_queue.js';
import { Upload } from '../files/upload.js';
import { isProvisional } from '../people/new_directs.js';

/** @typedef {import('../files/upload.js').FileRecord} FileRecord */
/** @typedef {import('../files/upload_tray.js').Place} Place */

const FILES_MAX = 100; // of one user
const KEPT_BYTES_MAX = 200 * 1024 * 1024; // of the browser; more stays in its tab only
const UNATTACHED_MAX = 20; // the nodes keep no more of one user
const EARLY_MAX = 10; // uploads that begin before their message is sent; the other slots are for a whole message
const RUNNING_MAX = 3;
const CHANNEL_RUNNING_MAX = 2;

/** @param {Event} event */
const askBeforeLeaving = (event) => {
  if (!OutboxStore.isErased) event.preventDefault();
};

/**
 * Copies in memory, which outlast the removal of the files.
 * @param {Upload[]} uploads
 */
export async function copiesOf(uploads) {
  const copies = uploads.map((upload) =>
    upload.data().then(
      (data) => {
        const { name, contentType, durationMs } = upload.record;
        return [Object.assign(new File([data], name, { type: contentType }), { durationMs })];
      },
      () => [],
    ),
  );
  return (await Promise.all(copies)).flat();
}

/** Has the event `change`. */
export class UnsentFiles extends EventTarget {
  /** @type {Map<string, Upload>} of all users */
  #uploads = new Map();
  /** @type {import('../files/upload.js').Context} */
  #context;
  #memory;
  #sentIds;
  #running = new TaskQueue(RUNNING_MAX);
  /** @type {Map<string, TaskQueue>} by channel */
  #queues = new Map();
  #hasAskedToPersist = false;
  #isChangeDue = false;

  /**
   * @param {object} options
   * @param {import('../raftogram.js').Client} options.client
   * @param {{subject: string, name: string, clusterId: string}} options.memory
   * @param {OutboxStore} options.store
   * @param {() => string[]} options.sentIds the files that messages name
   */
  constructor({ client, memory, store, sentIds }) {
    super();
    this.#memory = memory;
    this.#sentIds = sentIds;
    this.#context = {
      client,
      store,
      lease: new SenderLease(),
      fits: (upload) =>
        this.#all
          .filter(({ record, isCopying }) => record.isKept || (isCopying && record.order <= upload.record.order))
          .reduce((sum, { record }) => sum + record.size, 0) <= KEPT_BYTES_MAX,
      enqueue: (channelId, signal, task) => {
        const queue = this.#queues.get(channelId) ?? new TaskQueue(CHANNEL_RUNNING_MAX);
        this.#queues.set(channelId, queue);
        return queue.run(signal, () => this.#running.run(signal, task));
      },
      onWaiting: () => this.#persist(),
      onChange: () => this.changed(),
    };
    const wake = () => {
      for (const upload of this.#all) upload.wake();
    };
    client.on('state', ({ state }) => {
      if (state === 'open') wake();
    });
    window.addEventListener('online', wake); // the WebSocket may have outlived a short tunnel
  }

  get #all() {
    return [...this.#uploads.values()].sort((a, b) => a.record.order - b.record.order);
  }

  get own() {
    const { subject, name } = this.#memory;
    return this.#all.filter(
      ({ record }) => record.subject === subject && (subject !== '' || ['', name].includes(record.authorId)),
    );
  }

  get subject() {
    return this.#memory.subject;
  }

  get drafts() {
    const sent = new Set(this.#sentIds());
    return this.own.filter(({ record }) => !sent.has(record.id));
  }

  /** How many more may be attached. */
  get capacity() {
    return FILES_MAX - this.own.length;
  }

  /**
   * In another cluster a thread's sequence is that of another message, so its files go to the channel's draft.
   * @param {Place} place
   */
  at({ channelId, thread }) {
    return this.drafts.filter(
      ({ record }) =>
        record.channelId === channelId && (record.clusterId === this.#memory.clusterId ? record.thread : 0) === thread,
    );
  }

  /** @param {Place} place When its files were meant to be sent. */
  sendTimeAt(place) {
    return this.at(place).find(({ record }) => record.sendUnixMs)?.record.sendUnixMs;
  }

  /** @param {{uploads?: {id: string}[]}} entry of the outbox */
  of({ uploads = [] }) {
    return uploads.flatMap(({ id }) => this.#uploads.get(id) ?? []);
  }

  /**
   * Whether the nodes would keep these beside the user's other unattached uploads.
   * @param {Upload[]} uploads
   */
  hasSlotsFor(uploads, slotsMax = UNATTACHED_MAX) {
    return new Set([...uploads, ...this.own.filter(({ takesSlot }) => takesSlot)]).size <= slotsMax;
  }

  /**
   * Resolves to whether the browser has stored it.
   * @param {Place & {sendUnixMs?: number}} place
   * @param {File & {durationMs?: number}} file
   */
  async add({ channelId, thread, sendUnixMs }, file) {
    const { subject, name: authorId, clusterId } = this.#memory;
    const order = Math.max(Date.now(), (this.#all.at(-1)?.record.order ?? 0) + 1);
    const upload = this.adopt({
      id: `file/${newClientMessageId()}`,
      name: file.name,
      contentType: file.type,
      size: file.size,
      durationMs: file.durationMs,
      subject,
      authorId,
      clusterId,
      channelId,
      thread,
      order,
      sendUnixMs,
    });
    const kept = upload.take(file);
    if (!isProvisional(channelId) && this.hasSlotsFor([upload], EARLY_MAX)) upload.start();
    await kept;
    return Boolean(upload.record.isKept);
  }

  /** @param {FileRecord} record of a file that may be known already */
  adopt(record) {
    const upload = this.#uploads.get(record.id) ?? new Upload({ ...record }, this.#context);
    this.#uploads.set(record.id, upload);
    this.changed();
    return upload;
  }

  /**
   * @param {FileRecord} record
   * @param {Partial<FileRecord>} changes
   */
  updatedElsewhere(record, changes) {
    if (record.isKept || this.#uploads.has(record.id)) this.adopt(record).updated(changes);
  }

  /** @param {FileRecord[]} records all that are stored, after the page was suspended */
  reload(records) {
    this.forget(
      this.#all
        .map(({ record }) => record)
        .filter(({ id, isKept }) => isKept && !records.some((other) => other.id === id))
        .map(({ id }) => id),
    );
    for (const record of records) this.updatedElsewhere(record, record);
  }

  /** What was attached without a login passes to the subject, as drafts do. */
  identified() {
    const { subject } = this.#memory;
    for (const upload of this.#all) {
      if (subject && !upload.record.subject) upload.update({ subject });
      if (subject && upload.record.subject !== subject) upload.stop();
    }
    this.changed();
  }

  /**
   * @param {string} oldId
   * @param {string} newId
   */
  move(oldId, newId) {
    for (const upload of this.own.filter(({ record }) => record.channelId === oldId)) {
      upload.error = null;
      upload.update({ channelId: newId });
    }
  }

  /** @param {Upload[]} uploads of drafts */
  remove(uploads) {
    if (uploads.length === 0) return;
    const ids = uploads.map(({ record }) => record.id);
    for (const upload of uploads) upload.discard();
    this.#context.store.remove('', ids).then(() => this.forget(ids)); // another tab's update may have crossed the removal
    this.forget(ids);
  }

  /** @param {string[]} ids of files whose removal from the store has begun. Another file may fit there now. */
  forget(ids) {
    if (ids.length === 0) return;
    for (const id of ids) {
      this.#uploads.get(id)?.close();
      this.#uploads.delete(id);
    }
    if (this.#uploads.size === 0) this.#queues.clear();
    this.#all.find(({ isOnlyHere }) => isOnlyHere)?.keep();
    this.changed();
  }

  /** After the browser has dropped its storage. */
  keepAll() {
    for (const upload of this.#all) upload.keep();
  }

  changed() {
    if (this.#isChangeDue) return;
    this.#isChangeDue = true;
    queueMicrotask(() => {
      this.#isChangeDue = false;
      if (this.own.some(({ isOnlyHere, isCopying }) => isOnlyHere || isCopying))
        window.addEventListener('beforeunload', askBeforeLeaving);
      else window.removeEventListener('beforeunload', askBeforeLeaving);
      this.dispatchEvent(new Event('change'));
    });
  }

  // Only once a file has to wait, because Firefox asks the user.
  #persist() {
    if (!this.#hasAskedToPersist) navigator.storage?.persist?.().catch(() => {});
    this.#hasAskedToPersist = true;
  }
}
