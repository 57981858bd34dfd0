// The messages that are being sent. Each is kept until it is stored or its author discards it, over
// reloads and in every tab. It keeps its client message id, so it is stored once however often it
// is sent. Each channel sends one message at a time, in the order of writing. A refused message
// blocks its author's later ones until they decide, unless it can never be sent as it is. Where users log in, each subject sees and
// sends only its own messages; those of others stay in the store.
// Edits, deletions and reactions are messages too: their entries have a `kind`. One that fails blocks nothing,
// and none waits for a failed message: their targets are stored already.
// A message with `uploads` waits for those, and its author's later messages in the channel wait with it, unless
// one keeps failing.
// One with `sendUnixMs` is scheduled instead of sent, and blocks nothing if that fails.
import { Status, isPassing, newClientMessageId } from '../raftogram.js';
import { explainFileError } from '../files/file_words.js';
import { explain, explainRefusal } from '../lib/errors.js';
import { sendWithPreviews } from '../link_previews/carried.js';
import { movedTo } from '../make_private/moves.js';
import { Drafts } from './drafts.js';
import { OutboxStore } from './outbox_store.js';
import { SenderLease } from './sender_lease.js';
import { wellFormed } from '../lib/text.js';
import { UnsentFiles, copiesOf } from './unsent_files.js';
import { isProvisional } from '../people/new_directs.js';
import { UNHELD } from '../lib/held_calls.js';
import { beginAttempt, clearDoubt, hasDoubt, reclaimId } from '../store/attempts.js';
import { t } from '../languages/translate.js';

const ENTRIES_MAX = 200;
const REUPLOADS_MAX = 2; // of a message whose files the cluster no longer has
const PAUSE_MIN_MS = 250; // between two attempts of one message
const PAUSE_MAX_MS = 5000;
const KEEP_MS = 3000; // after which a message that is not kept yet is said to be in this tab only
const LOAD_MS = 10000; // for a browser that does not say what was kept
const TURN_MS = 2000; // interval of the check whether another tab has left a channel

// Errors that go away, but only after an action of an operator.
const LASTING = new Set(['DISK_FULL', 'TOO_MANY_SCHEDULED', 'PAYLOAD_TOO_LARGE', 'FRAME_TOO_LARGE']);

// Errors that lie in the message itself, so the later ones need not wait for it.
export const UNSENDABLE = ['INVALID_FIELD', 'PAYLOAD_TOO_LARGE', 'FRAME_TOO_LARGE', 'FILE_NOT_FOUND', 'TARGET_NOT_FOUND', 'CHANNEL_RESTRICTED', 'MESSAGE_CHANGED'];

// An error without a status was thrown before anything was sent.
const isInvalid = ({ code, reason }) => code === Status.INVALID_ARGUMENT || code < 0 || (code === undefined && !reason);

const reasonOf = (error) => (isInvalid(error) && !UNSENDABLE.includes(error.reason) && !error.reason?.startsWith('FILE') ? 'INVALID_FIELD' : error.reason);

const needsWriter = (error) => (!isPassing(error) && error.reason !== 'CLOSED') || LASTING.has(error.reason);

// Returns whether there is nothing left to do and no text to lose.
const isMoot = ({ kind }, error) => (kind === 'REACTION' ? needsWriter(error) : kind === 'DELETE' && error.reason === 'TARGET_NOT_FOUND');

const isBlocking = ({ kind, uploads, sendUnixMs, state, reason }) => !kind && !uploads && !sendUnixMs && state === 'failed' && !UNSENDABLE.includes(reason);

function describe(error, { uploads, sendUnixMs }) {
  if (uploads && (!sendUnixMs || /^(FILE|LOCATION)/.test(error.reason))) return explainFileError(error);
  return error.reason === 'FILE_NOT_FOUND' ? t('Its files have expired, because they were not sent within an hour.') : explain(error);
}

const uploadIdsOf = ({ uploads = [] }) => uploads.map(({ id }) => id);

export class Outbox {
  #client;
  #memory;
  #store;
  #lease = new SenderLease();
  #address; // (entry, text) => its `text` and `mentioned`, once the names in it are looked up
  #open; // (channelId) of a provisional conversation; it calls move()
  #onStored;
  #onScheduled;
  #onMoved; // (oldId, newId): the channel was made private; it calls move()
  #onRefused; // (entry, error): a node has refused it
  #onChange;
  #isShown; // (channelId, sequence): has the open channel's subscription passed it?
  #entries = []; // in the order of writing; see #adopt
  #sending = new Map(); // channelId -> function that ends the pause between two attempts
  #turnTimer = null;
  #channelId = null;
  #isLoaded = false; // what was kept is among the entries: nothing is sent before
  #isIdentified = false; // a node has confirmed memory.subject: nothing is sent before

  // onChange() is called after every change of what `entriesIn` and the counts tell.
  constructor({ client, memory, isShown, address, open, onStored, onScheduled, onMoved, onRefused, onChange }) {
    this.#onMoved = onMoved;
    this.#address = address;
    this.#open = open;
    this.#client = client;
    this.#memory = memory;
    this.#isShown = isShown;
    this.#onStored = onStored;
    this.#onScheduled = onScheduled;
    this.#onRefused = onRefused;
    this.#onChange = onChange;
    this.#store = new OutboxStore({
      onPut: (stored) => this.#putElsewhere(stored),
      onRemove: (id, fileIds) => {
        this.files.forget(fileIds);
        this.#removedElsewhere(id);
      },
      onFile: (record, changes) => this.files.updatedElsewhere(record, changes),
      onCleared: () => {
        this.files.keepAll();
        for (const entry of this.#unsent) {
          entry.isKept = false;
          this.#keep(entry);
        }
      },
    });
    this.files = new UnsentFiles({ client, memory, store: this.#store, sentIds: () => this.#entries.flatMap(uploadIdsOf) });
    this.files.addEventListener('change', () => {
      for (const channelId of new Set(this.#own.filter(({ uploads }) => uploads).map((entry) => entry.channelId))) this.#flush(channelId);
      this.#onChange();
    });
    this.loaded = this.#load();
    const flush = () => this.#flushAll();
    client.on('hello', flush);
    client.on('leader', ({ hasQuorum }) => { if (hasQuorum) flush(); });
    window.addEventListener('pageshow', ({ persisted }) => { if (persisted) this.#reload(); });
  }

  get isFull() { return this.#own.filter(({ state }) => state !== 'sent').length >= ENTRIES_MAX; }

  // Those that wait or have failed, without edits, deletions and reactions.
  get unsentMessages() { return this.#own.filter(({ kind, state }) => !kind && state !== 'sent'); }

  // Messages that are sent without an action of the user.
  get waitingCount() { return this.unsentMessages.filter(({ state }) => state === 'sending').length; }

  // Messages and drafts that would be lost with a logout.
  get unsentCount() {
    const texts = this.#memory.unfinishedChannelIds.flatMap((channelId) =>
      Drafts.entriesIn(this.#memory, channelId).filter(({ text }) => text.trim()).map((entry) => ({ ...entry, channelId })));
    const drafts = [...texts, ...this.files.drafts.map(({ record }) => record)];
    const places = new Set(drafts.map(({ channelId, thread, edit }) => `${thread} ${edit?.sequence} ${channelId}`));
    return this.#own.filter(({ state }) => state !== 'sent').length + places.size;
  }

  // Messages that would be lost with this page.
  get unstoredCount() {
    if (OutboxStore.isErased) return 0;
    return this.#unsent.filter((entry) => entry.isRefused || this.files.of(entry).some(({ isOnlyHere, isCopying }) => isOnlyHere && !isCopying)).length;
  }

  // Number of failed messages, by channel.
  get failed() {
    const counts = new Map();
    for (const { state, channelId } of this.#own) {
      if (state === 'failed') counts.set(channelId, (counts.get(channelId) ?? 0) + 1);
    }
    return counts;
  }

  // Each has the fields that outbox_store.js keeps and `problem` (why the last try failed) and
  // `isHeld` (behind one that failed or needs an upload) and `canRetry`.
  entriesIn(channelId) {
    const blocked = new Set(); // authors
    return this.#own.filter((entry) => entry.channelId === channelId).map((entry) => {
      // In another cluster the target's sequence is that of another message.
      const canRetry = !entry.kind || entry.clusterId === this.#client.clusterId;
      const shown = { ...entry, canRetry, isHeld: blocked.has(this.#queueOf(entry)) && !entry.kind && entry.state === 'sending' };
      const isAwaited = this.#needsUpload(entry) && !this.files.of(entry).some(({ record }) => record.isStuck);
      if (isBlocking(entry) || isAwaited) blocked.add(this.#queueOf(entry));
      return shown;
    });
  }

  // Of the entries for this cluster. Those for another one are reported by themselves.
  get channelIds() {
    const all = [...this.#own.filter(({ reason }) => reason !== 'CLUSTER_CHANGED'), ...this.files.drafts.map(({ record }) => record)];
    return [...new Set(all.map(({ channelId }) => channelId))];
  }

  // The names of the unsent files there, also those of drafts, each with the promise of a copy.
  filesIn(isMeant) {
    return this.files.own.filter(({ record }) => isMeant(record.channelId))
      .map((upload) => ({ name: upload.record.name, copy: copiesOf([upload]).then(([file]) => file) }));
  }

  // The unsent texts for the channels for whose id `isMeant` is true.
  textsIn(isMeant) {
    return this.#own.filter(({ channelId, kind, state }) => isMeant(channelId) && state !== 'sent' && kind !== 'REACTION').map(({ text }) => text);
  }

  hasDoubtIn(isMeant) { return this.#own.some((entry) => isMeant(entry.channelId) && entry.kind !== 'REACTION' && this.isInDoubt(entry)); }

  isInDoubt({ clientMessageId }) { return hasDoubt(this.#memory, clientMessageId); }

  // Adds a message with `files`, the Uploads of its draft, which is that of `thread`. Returns false if the outbox is full.
  // The same reaction as one that still waits takes that one back.
  add({ channelId, thread, authorId, kind, text, targetSequence = 0, files = [], inThread, alsoInChannel, sendUnixMs, repeat, replaces, keepsEarlier, linkPreviews }) {
    if (this.isFull) return false;
    const same = kind === 'REACTION' && this.entriesIn(channelId).findLast((other) => other.kind === kind && other.state === 'sending' &&
      other.authorId === authorId && other.targetSequence === targetSequence && other.text === text);
    const uploads = files.length > 0 ? files.map(({ record }) => ({ ...record })) : undefined;
    const earlierId = !kind && reclaimId(this.#memory, { channelId, thread, text, targetSequence, sendUnixMs, uploads });
    const entry = this.#adopt({
      clientMessageId: earlierId || `${this.#memory.browserId}-${newClientMessageId()}`,
      order: Math.max(Date.now(), (this.#entries.at(-1)?.order ?? 0) + 1), // after those that are not loaded yet
      createdMs: Date.now(),
      clusterId: this.#client.clusterId || this.#memory.clusterId,
      channelId,
      subject: this.#memory.subject,
      authorId,
      kind,
      text,
      // Only rows of 0.2.0 have `files` instead, which are uploaded: [{fileId, name, contentType, size}].
      uploads,
      followsFiles: !kind && this.#unsent.some((other) => other.channelId === channelId && (other.uploads || other.followsFiles)),
      undoes: same && !same.undoes ? same.clientMessageId : undefined,
      replaces, // the version of the message that an edit was made for
      keepsEarlier,
      linkPreviews,
      targetSequence, // of the message that it is about; 0: none
      inThread,
      alsoInChannel,
      sendUnixMs,
      repeat,
      state: 'sending',
      note: '',
    });
    this.#lease.take(this.#memory.ofSubject(channelId)); // before other tabs see the message
    this.#keep(entry);
    this.#flush(entry.channelId);
    this.#onChange();
    return true;
  }

  // Allows sending for memory.subject, and stops the calls that were made for another user.
  identified() {
    this.#isIdentified = true;
    this.files.identified();
    for (const entry of this.#entries) if (this.#hasOtherName(entry)) entry.controller?.abort();
    this.#flushAll();
    this.#onChange();
  }

  retry(clientMessageId) {
    const entry = this.#find(clientMessageId);
    if (!entry) return;
    // Sends it to this cluster and under this login, as its author confirmed.
    const { subject } = this.#memory;
    if (subject) Object.assign(entry, { subject, authorId: subject });
    if (entry.reason === 'CLUSTER_CHANGED' && !entry.kind) entry.targetSequence = 0; // it would quote another message
    for (const upload of this.files.of(entry)) {
      if (entry.reason === 'LOCATION_KEPT') upload.allowLocation();
      upload.wake();
    }
    Object.assign(entry, { state: 'sending', note: '', reason: '', problem: '', reuploads: 0, clusterId: this.#client.clusterId });
    this.#keep(entry);
    this.#wake(entry.channelId);
    this.#flush(entry.channelId);
    this.#onChange();
  }

  // `keepsFiles`: they go back to a draft.
  discard(clientMessageId, { keepsFiles = false } = {}) {
    const entry = this.#find(clientMessageId);
    if (!entry) return;
    if (!keepsFiles) for (const upload of this.files.of(entry)) upload.discard();
    clearDoubt(this.#memory, clientMessageId);
    this.#drop(entry, { keepsFiles });
    this.#flush(entry.channelId);
    this.#onChange();
  }

  // Discards the user's messages and files for the channels for whose id `isLost` is true.
  async discardIn(isLost) {
    await this.loaded;
    for (const entry of this.#own.filter(({ channelId }) => isLost(channelId))) this.discard(entry.clientMessageId);
    this.files.remove(this.files.drafts.filter(({ record }) => isLost(record.channelId)));
  }

  // Client message ids carry over to a channel's new id, so what is in flight is still stored once.
  move(oldId, newId) {
    this.files.move(oldId, newId);
    const entries = this.#own.filter(({ channelId }) => channelId === oldId);
    for (const entry of entries) {
      entry.channelId = newId;
      if (entry.state === 'sent') this.#drop(entry);
      else this.#keep(entry, { isUpdate: entry.isKept });
    }
    if (entries.length === 0) return;
    this.#wake(oldId);
    this.#flush(newId);
    this.#onChange();
  }

  // A message for another cluster is sent to this one only if its author confirms it. Resolves once that
  // is kept.
  async failOthers(clusterId) {
    await this.loaded;
    const others = this.#entries.filter((entry) => entry.state === 'sending' && (!clusterId || entry.clusterId !== clusterId));
    await Promise.all(others.map((entry) => this.#fail(entry, { reason: 'CLUSTER_CHANGED' })));
    this.#onChange();
  }

  show(channelId) {
    this.#channelId = channelId;
    for (const entry of this.#entries) if (entry.state === 'sent' && entry.channelId !== channelId) this.#drop(entry);
    this.#onChange();
  }

  // A subscription that began after a message was stored never delivers it.
  dropShown() { this.delivered(this.#entries.filter(({ state, channelId, storedSequence }) => state === 'sent' && this.#isShown(channelId, storedSequence))); }

  // A message that a subscription delivers is stored, whatever the answer was.
  delivered(messages) {
    const ids = new Set(messages.map((message) => message.clientMessageId));
    const done = this.#entries.filter((entry) => ids.has(entry.clientMessageId));
    if (done.length === 0) return;
    for (const entry of done) this.#drop(entry);
    for (const channelId of new Set(done.map((entry) => entry.channelId))) this.#flush(channelId);
    this.#onChange();
  }

  // The entries of the subject and those written without a login; all where the cluster has no logins.
  get #own() {
    const { subject } = this.#memory;
    if (this.#isIdentified && !subject) return this.#entries;
    return this.#entries.filter((entry) => entry.subject === subject || entry.subject === '');
  }

  #hasOtherName({ authorId }) { return this.#memory.subject !== '' && authorId !== this.#memory.subject; }

  // Without logins, each name has its own order.
  #queueOf({ authorId }) { return this.#memory.subject || authorId; }

  get #unsent() { return this.#entries.filter(({ state }) => state !== 'sent'); }

  #find(clientMessageId) { return this.#entries.find((entry) => entry.clientMessageId === clientMessageId); }

  #inOrder() {
    this.#entries.sort((a, b) => a.order - b.order || (a.clientMessageId < b.clientMessageId ? -1 : 1));
  }

  // ---- what is kept -----------------------------------------------------------------------------

  // Beside the fields of the store: isKept, isRefused (the store did not take it), problem, controller (of
  // the call in flight), endAttempt (once that call has left), isUploading, reuploads.
  #adopt(stored, { isKept = false } = {}) {
    const entry = { ...stored, isKept, isRefused: false, problem: '', controller: null, isUploading: false, reuploads: 0 };
    for (const record of entry.uploads ?? []) this.files.adopt(record); // its own row may not have been kept
    // Earlier versions kept no subject. It was the author, unless the user chose that name.
    entry.subject ??= entry.authorId === this.#memory.name ? '' : entry.authorId;
    this.#entries.push(entry);
    this.#inOrder();
    return entry;
  }

  async #load() {
    const begin = () => {
      this.#isLoaded = true;
      this.#flushAll();
      this.#onChange();
    };
    const timer = setTimeout(begin, LOAD_MS);
    const { entries = [], files = [] } = await this.#store.load() ?? {};
    for (const record of files) this.files.adopt(record);
    if (this.#isIdentified) this.files.identified();
    for (const stored of entries) {
      if (!this.#find(stored.clientMessageId)) this.#adopt(stored, { isKept: true });
    }
    clearTimeout(timer);
    begin();
  }

  async #keep(entry, options) {
    const note = (isKept) => {
      const wasRefused = entry.isRefused;
      entry.isKept ||= isKept;
      entry.isRefused = !entry.isKept;
      if (entry.isRefused !== wasRefused) this.#onChange();
    };
    const timer = setTimeout(() => note(false), KEEP_MS);
    const isKept = await this.#store.put(entry, options);
    clearTimeout(timer);
    if (!this.#unsent.includes(entry)) return;
    note(isKept);
    if (isKept) this.#keepAgain();
  }

  // One that found no room may find some now, and then the next one.
  #keepAgain() {
    const entry = this.#unsent.find(({ isRefused }) => isRefused);
    if (entry) this.#keep(entry);
  }

  #unstore(entry, { keepsFiles = false } = {}) {
    const fileIds = keepsFiles ? [] : uploadIdsOf(entry);
    this.#store.remove(entry.clientMessageId, fileIds).then(() => {
      this.files.forget(fileIds); // another tab's update may have crossed the removal
      this.#keepAgain();
    });
    this.files.forget(fileIds);
    if (entry.uploads) this.files.changed();
  }

  #drop(entry, options) {
    this.#entries = this.#entries.filter((other) => other !== entry);
    entry.controller?.abort();
    this.#unstore(entry, options);
    this.#wake(entry.channelId);
  }

  #putElsewhere(stored) {
    const entry = this.#find(stored.clientMessageId);
    if (entry?.state === 'sent') return;
    if (entry) Object.assign(entry, stored, { isKept: true, isRefused: false });
    else this.#adopt(stored, { isKept: true });
    if (stored.state === 'failed') this.#stopUploads(stored);
    this.#inOrder();
    this.#wake(stored.channelId);
    this.#flush(stored.channelId);
    this.#onChange();
  }

  // Removes an entry that is stored or discarded.
  #removedElsewhere(clientMessageId) {
    const entry = this.#find(clientMessageId);
    if (!entry || entry.state === 'sent') return;
    this.#drop(entry, { keepsFiles: true }); // the other tab has removed those that go
    this.#flush(entry.channelId);
    this.#onChange();
  }

  // The page was suspended, and received no events.
  async #reload() {
    const { entries: stored, files } = await this.#store.load() ?? {};
    if (!stored) return; // what cannot be read is not gone
    this.files.reload(files);
    const ids = new Set(stored.map(({ clientMessageId }) => clientMessageId));
    for (const entry of this.#unsent) {
      if (entry.isKept && !ids.has(entry.clientMessageId)) this.#removedElsewhere(entry.clientMessageId);
    }
    for (const entry of stored) this.#putElsewhere(entry);
  }

  #fail(entry, error) {
    Object.assign(entry, { state: 'failed', note: explainRefusal(t('Not sent.'), describe(error, entry), this.isInDoubt(entry)), reason: reasonOf(error), problem: '' });
    this.#stopUploads(entry);
    return this.#keep(entry, { isUpdate: entry.isKept }); // another tab may have discarded it
  }

  // ---- uploading --------------------------------------------------------------------------------

  // A message for another cluster or of another name needs none: #send() fails it.
  #needsUpload(entry) {
    const isForHere = (!entry.clusterId || entry.clusterId === this.#client.clusterId) && !this.#hasOtherName(entry);
    return entry.state === 'sending' && isForHere && !isProvisional(entry.channelId) && this.files.of(entry).some(({ record }) => !record.stored);
  }

  #stopUploads(entry) { for (const upload of this.files.of(entry)) upload.stop(); }

  // Messages that shared the last slots could all be refused, so one waits for the others that have some.
  async #upload(entry) {
    const uploads = this.files.of(entry);
    const isAhead = (other) => other !== entry && other.uploads && (other.isUploading || other.controller);
    if (entry.isUploading || (!this.files.hasSlotsFor(uploads) && this.#entries.some(isAhead))) return;
    entry.isUploading = true;
    await Promise.all(uploads.map(async (upload) => {
      await upload.start();
      const { error } = upload;
      if (!error || entry.state !== 'sending' || !this.#entries.includes(entry)) return;
      const { channelId } = entry;
      if (movedTo(error)) this.#onMoved(channelId, movedTo(error));
      if (entry.channelId !== channelId) return;
      this.#fail(entry, error);
      this.#onRefused(entry, error.code === Status.PERMISSION_DENIED ? error : new Error(explainFileError(error)));
    }));
    entry.isUploading = false;
    this.#flush(entry.channelId);
    this.files.changed();
  }

  // The cluster drops an upload after an hour, and a restored one may never have had it. It does not say which file is
  // gone. Returns whether they are uploaded again.
  #uploadAgain(entry, fileIds) {
    if (!entry.uploads || entry.reuploads === REUPLOADS_MAX) return false;
    entry.reuploads += 1;
    for (const upload of this.files.of(entry).filter(({ record }) => fileIds.includes(record.stored?.fileId))) {
      upload.discard();
      upload.update({ stored: null });
    }
    return true;
  }

  // ---- sending ----------------------------------------------------------------------------------

  // Without a connection, the client holds the call until the next one.
  #noteAttempt(entry) {
    if (this.#client.state === 'open') entry.endAttempt ??= beginAttempt(this.#memory, entry.clientMessageId);
  }

  #flushAll() {
    for (const entry of this.#unsent) if (entry.controller) this.#noteAttempt(entry);
    for (const channelId of new Set(this.#entries.map((entry) => entry.channelId))) {
      this.#wake(channelId);
      this.#flush(channelId);
    }
  }

  // Also starts the uploads that are due.
  #next(channelId) {
    if (!this.#isLoaded || !this.#isIdentified) return undefined;
    for (const { state, isHeld, clientMessageId } of this.entriesIn(channelId)) {
      if (state !== 'sending' || isHeld) continue;
      const entry = this.#find(clientMessageId);
      if (!this.#needsUpload(entry)) return entry;
      this.#upload(entry);
    }
    return undefined;
  }

  async #flush(channelId) {
    if (this.#sending.has(channelId)) return;
    this.#sending.set(channelId, null);
    const leased = this.#memory.ofSubject(channelId); // a tab of another subject does not send these
    for (let attempt = 0, entry; (entry = this.#next(channelId));) {
      if (!this.#lease.take(leased)) {
        this.#turnTimer ??= setTimeout(() => {
          this.#turnTimer = null;
          this.#flushAll();
        }, TURN_MS);
        break;
      }
      if (await this.#send(entry)) {
        attempt = 0;
      } else {
        await this.#pause(channelId, attempt);
        attempt += 1;
      }
    }
    this.#sending.delete(channelId);
    this.#lease.release(leased);
  }

  // Waits until the next attempt, or until something has changed.
  #pause(channelId, attempt) {
    const ceiling = Math.min(PAUSE_MAX_MS, PAUSE_MIN_MS * 2 ** Math.min(attempt, 10));
    return new Promise((done) => {
      this.#sending.set(channelId, done);
      setTimeout(done, ceiling * (0.5 + Math.random() / 2));
    });
  }

  #wake(channelId) { this.#sending.get(channelId)?.(); }

  // Returns whether the entry is finished; false if it must be sent again.
  async #send(entry) {
    const { clusterId } = this.#client;
    if (!entry.clusterId && clusterId) {
      entry.clusterId = clusterId;
      this.#keep(entry);
    }
    if (entry.clusterId && !clusterId) return false; // not before a node has reported its cluster
    const isOfOtherCluster = entry.clusterId && entry.clusterId !== clusterId;
    if (isOfOtherCluster || this.#hasOtherName(entry)) {
      this.#fail(entry, { reason: isOfOtherCluster ? 'CLUSTER_CHANGED' : 'OTHER_NAME' });
      this.#onChange();
      return true;
    }
    const uploads = this.files.of(entry);
    if (uploads.length < uploadIdsOf(entry).length) { // another tab has sent or removed one
      this.#fail(entry, { reason: 'FILE_LOST' });
      this.#onChange();
      return true;
    }
    const files = entry.uploads ? uploads.map(({ record }) => record.stored) : entry.files;
    const { channelId, authorId, kind, text, undoes, targetSequence, inThread, alsoInChannel, sendUnixMs } = entry;
    const clientMessageId = undoes ?? entry.clientMessageId;
    const about = targetSequence ? { kind, targetSequence, ...(entry.replaces && { replacedSequence: entry.replaces }), ...(inThread && { inThread, alsoInChannel }) } : {};
    if (files && !isProvisional(channelId)) about.fileIds = files.map(({ fileId }) => fileId);
    const message = { channelId, authorId: wellFormed(authorId), text: wellFormed(text), clientMessageId, ...about };
    entry.controller = new AbortController();
    const { signal } = entry.controller;
    try {
      if (isProvisional(channelId)) {
        entry.controller = null;
        await this.#open(channelId);
        return true;
      }
      this.#noteAttempt(entry);
      if (entry.uploads) await Promise.all(uploads.map((upload) => upload.cacheImage()));
      const content = !kind || kind === 'EDIT' ? await this.#address(entry, message.text) : {};
      const whole = { ...message, ...content, linkPreviews: entry.linkPreviews };
      if (sendUnixMs) {
        await sendWithPreviews(whole, (sent) => this.#client.call('ScheduleMessage', { message: sent, sendUnixMs, repeat: entry.repeat }, { ...UNHELD, signal }));
        this.#drop(entry);
        this.#onScheduled();
        this.#onChange();
        return true;
      }
      const { sequence } = await sendWithPreviews(whole, (sent) => this.#submit(sent, signal, entry.keepsEarlier));
      entry.controller = null;
      if (undoes) this.#takeBack(entry, Number(sequence));
      else this.#stored(entry, Number(sequence));
      return true;
    } catch (error) {
      entry.controller = null;
      entry.endAttempt?.(error);
      if (movedTo(error)) this.#onMoved(channelId, movedTo(error));
      if (!this.#entries.includes(entry) || entry.state !== 'sending' || entry.channelId !== channelId) return true;
      if (error.reason === 'FILE_NOT_FOUND' && this.#uploadAgain(entry, about.fileIds)) return true;
      // The report of a change that is dropped does not replace that of one with the same error that needs a decision.
      const isRepeat = isMoot(entry, error) && this.#own.some((other) => other.kind && other.channelId === channelId && other.reason === error.reason);
      const isFinal = needsWriter(error);
      if (isFinal && !isRepeat) this.#onRefused(entry, error);
      if (isMoot(entry, error)) this.#drop(entry);
      else if (isFinal) this.#fail(entry, error);
      else entry.problem = explain(error);
      this.#onChange();
      return isFinal;
    } finally {
      entry.endAttempt = null;
      if (!this.#unsent.includes(entry)) clearDoubt(this.#memory, entry.clientMessageId);
    }
  }

  // The user edits only their own messages, and that destroys the earlier texts. The cluster refuses that until
  // the upgrade is finalized, and for what somebody else has sent in the user's name. The edit is then sent as a plain one.
  async #submit(message, signal, keepsEarlier) {
    try {
      return await this.#client.send(message.kind === 'EDIT' && !keepsEarlier ? { ...message, erasesEarlier: true } : message, { signal });
    } catch (error) {
      if (message.kind !== 'EDIT' || !['MEMBER_TOO_OLD', 'NOT_AUTHOR'].includes(error.reason)) throw error;
      return this.#client.send(message, { signal });
    }
  }

  // Repeating the reaction has told its sequence, whichever tab sent it and whether or not a response came.
  #takeBack(entry, sequence) {
    if (!this.#entries.includes(entry)) return;
    Object.assign(entry, { kind: 'DELETE', text: '', targetSequence: sequence, undoes: undefined });
    clearDoubt(this.#memory, entry.clientMessageId);
    this.#keep(entry, { isUpdate: entry.isKept });
    this.#onChange();
  }

  #stored(entry, sequence) {
    for (const next of this.#own) { // a second edit was made for this one
      if (!entry.replaces || next === entry || next.replaces !== entry.replaces || next.channelId !== entry.channelId) continue;
      next.replaces = sequence;
      this.#keep(next, { isUpdate: next.isKept });
    }
    if (this.#memory.isOwn(entry)) this.#memory.addOwn(entry.channelId, [sequence]);
    const isAwaited = !entry.kind && entry.channelId === this.#channelId && !this.#isShown(entry.channelId, sequence);
    if (isAwaited && this.#entries.includes(entry)) {
      // It stays until the subscription delivers it, so that it does not flicker.
      Object.assign(entry, { state: 'sent', storedSequence: sequence });
      this.#unstore(entry);
    } else {
      this.#drop(entry);
    }
    this.#onStored(entry.channelId);
    this.#onChange();
  }
}
