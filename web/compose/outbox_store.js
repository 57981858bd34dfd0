// The messages that wait to be sent, in IndexedDB: they outlive the page, and the tabs of a browser
// share them. Each is a row of its own, so the cost of adding one does not depend on the number that
// wait. What a tab changes it tells the others once it is on the disk.
// Unsent files are rows of the same store. Their bytes are ArrayBuffers: Safari refuses or loses Blobs.
import { fromRow, moveFromLocalStorage } from './old_outbox.js';
import { Database, resultOf } from '../lib/database.js';
import { STORAGE_NAME } from '../lib/storage_name.js';

const ROWS = 'outbox';
const NEWS = `${STORAGE_NAME}.outbox`; // the BroadcastChannel
const TEXTS = ['clientMessageId', 'channelId', 'authorId', 'text', 'clusterId', 'state', 'note'];
const NUMBERS = ['order', 'createdMs', 'targetSequence'];
const OPTIONAL = ['subject', 'kind', 'files', 'reason', 'inThread', 'alsoInChannel', 'sendUnixMs', 'repeat', 'uploads', 'followsFiles', 'undoes', 'replaces', 'keepsEarlier', 'linkPreviews']; // not in rows of earlier versions
const PIECE_BYTES = 4 * 1024 * 1024; // of a file in one transaction, which a message may have to wait for

// Arrays sort after strings: messages, then files, then pieces.
const fileKey = (id) => ['file', id];
const piecesOf = (id) => IDBKeyRange.bound(['piece', id], ['piece', id, Infinity]);
const withoutPieces = () => IDBKeyRange.upperBound(['piece']);

const isWhole = (entry) => TEXTS.every((field) => typeof entry?.[field] === 'string') &&
  NUMBERS.every((field) => Number.isFinite(entry[field]));

const databaseWith = (onClosed) => new Database({
  name: STORAGE_NAME, store: ROWS, create: (database) => database.createObjectStore(ROWS, { keyPath: 'clientMessageId' }), onClosed, durability: 'strict',
});

// Calls each(row, rows) for every message and file, in one transaction.
const visit = (each) => databaseWith().run('readwrite', async (rows) => {
  for (const row of await resultOf(rows.getAll(withoutPieces()))) each(row, rows);
}).catch(() => {}); // forbidden: nothing was stored

// No file is stored again until the page has reloaded. For a static field, esbuild would lower the whole class.
let isErased = false;

export class OutboxStore {
  static get isErased() { return isErased; }

  #database;
  #news = 'BroadcastChannel' in globalThis ? new BroadcastChannel(NEWS) : null;
  #removing = new Set(); // client message ids

  // Of other tabs: onPut(entry), onRemove(clientMessageId, fileIds), onFile(record, changes).
  // onCleared(): nothing is kept any more.
  constructor({ onPut, onRemove, onFile, onCleared }) {
    this.#database = databaseWith(onCleared);
    if (!this.#news) return;
    this.#news.onmessage = ({ data }) => {
      if ('removed' in data) onRemove(data.removed, data.fileIds ?? []);
      else if (data.file) onFile(data.file, data.changes);
      else if (isWhole(fromRow(data.put))) onPut(fromRow(data.put));
    };
  }

  // Removes the entries of one subject, or all, but not those of the subjects for whom `isSpared` is true.
  static erase(subject, isSpared) {
    isErased = true;
    return visit(({ clientMessageId, subject: owner, file }, rows) => {
      if (isSpared(owner) || (subject && owner !== subject)) return;
      if (file) rows.delete(piecesOf(file.id));
      rows.delete(clientMessageId);
    });
  }

  // Fails the messages of a subject that would be sent, so that they wait for Retry. noteOf(clientMessageId) says why.
  static hold(subject, noteOf) {
    return visit((row, rows) => {
      if (row.subject === subject && row.state === 'sending') rows.put({ ...row, state: 'failed', reason: 'LOGGED_OUT', note: noteOf(row.clientMessageId) });
    });
  }

  // Resolves to all entries and the records of all files, or to null if they cannot be read.
  async load() {
    await moveFromLocalStorage(async (entry) => !isWhole(entry) || this.put(entry)).catch(() => {});
    const all = await this.#read(withoutPieces()).catch(() => null);
    return all && { entries: all.map(fromRow).filter(isWhole), files: all.flatMap(({ file }) => file ?? []) };
  }

  // Resolves to whether it is kept; not when the storage is full or forbidden. An earlier state of the
  // entry then stays. `isUpdate`: only if it is there.
  async put(entry, { isUpdate = false } = {}) {
    const row = Object.fromEntries([...TEXTS, ...NUMBERS, ...OPTIONAL].map((field) => [field, entry[field]]));
    try {
      if (!isUpdate) await this.#write((rows) => rows.put(row));
      else if (!await this.#ifPresent(row.clientMessageId, (rows) => rows.put(row))) return false;
    } catch {
      return false;
    }
    if (!this.#removing.has(row.clientMessageId)) this.#news?.postMessage({ put: row }); // or another tab would send it
    return true;
  }

  // Removes a message, unless its id is empty, and files, all at once.
  async remove(clientMessageId, fileIds = /** @type {string[]} */ ([])) {
    this.#removing.add(clientMessageId);
    try {
      await this.#write((rows) => {
        for (const key of fileIds.flatMap((id) => [fileKey(id), piecesOf(id)])) rows.delete(key);
        rows.delete(clientMessageId);
      });
    } catch {
      // forbidden: it was never there
    }
    this.#removing.delete(clientMessageId);
    this.#news?.postMessage({ removed: clientMessageId, fileIds });
  }

  // Resolves to whether the record is kept.
  async putFile(file) {
    if (isErased) return false;
    return this.#write((rows) => rows.put({ clientMessageId: fileKey(file.id), subject: file.subject, file })).then(() => true, () => false);
  }

  async updateFile(id, changes) {
    const row = await this.#ifPresent(fileKey(id), (rows, found) => {
      Object.assign(found.file, changes);
      rows.put({ ...found, subject: found.file.subject });
    }).catch(() => undefined);
    if (row) this.#news?.postMessage({ file: row.file, changes });
  }

  // Resolves to whether all are kept. No piece is written once the file's record is gone.
  async putBytes({ id, subject }, blob) {
    try {
      for (let at = 0; at < blob.size; at += PIECE_BYTES) {
        const bytes = await blob.slice(at, at + PIECE_BYTES).arrayBuffer();
        if (!await this.#ifPresent(fileKey(id), (rows) => rows.put({ clientMessageId: ['piece', id, at], subject, bytes }))) return false;
      }
      return true;
    } catch {
      await this.#write((rows) => rows.delete(piecesOf(id))).catch(() => {});
      return false;
    }
  }

  // Resolves to a Blob, or null.
  bytesOf(id) {
    return this.#read(piecesOf(id)).then((pieces) => new Blob(pieces.map(({ bytes }) => bytes)), () => null);
  }

  #read(range) { return this.#database.run('readonly', (rows) => resultOf(rows.getAll(range))); }

  // With the explicit commit, it is carried out even if the page ends.
  #write(change) {
    return this.#database.run('readwrite', (rows) => {
      change(rows);
      rows.transaction.commit();
    });
  }

  // Resolves to the row, if it is there.
  #ifPresent(key, write) {
    return this.#database.run('readwrite', async (rows) => {
      const row = await resultOf(rows.get(key));
      if (row) write(rows, row);
      return row;
    });
  }
}
