// The messages that wait to be sent, in IndexedDB: they outlive the page, and the tabs of a browser
// share them. Each is a row of its own, so the cost of adding one does not depend on the number that
// wait. What a tab changes it tells the others once it is on the disk.
// Unsent files are rows of the same store. Their bytes are ArrayBuffers: Safari refuses or loses Blobs.
import { fromRow, moveFromLocalStorage } from './old_outbox.js';
import { STORAGE_NAME } from '../lib/storage_name.js';

const DATABASE = STORAGE_NAME;
const ROWS = 'outbox';
const NEWS = `${STORAGE_NAME}.outbox`; // the BroadcastChannel
const TEXTS = ['clientMessageId', 'channelId', 'authorId', 'text', 'clusterId', 'state', 'note'];
const NUMBERS = ['order', 'createdMs', 'targetSequence'];
const OPTIONAL = ['subject', 'kind', 'files', 'reason', 'inThread', 'alsoInChannel', 'sendUnixMs', 'uploads', 'followsFiles', 'undoes']; // not in rows of earlier versions
const PIECE_BYTES = 4 * 1024 * 1024; // of a file in one transaction, which a message may have to wait for

// Arrays sort after strings: messages, then files, then pieces.
const fileKey = (id) => ['file', id];
const piecesOf = (id) => IDBKeyRange.bound(['piece', id], ['piece', id, Infinity]);
const withoutPieces = () => IDBKeyRange.upperBound(['piece']);

const isWhole = (entry) => TEXTS.every((field) => typeof entry?.[field] === 'string') &&
  NUMBERS.every((field) => Number.isFinite(entry[field]));

function open(onClosed) {
  return new Promise((done, fail) => {
    const request = indexedDB.open(DATABASE, 1);
    request.onupgradeneeded = () => request.result.createObjectStore(ROWS, { keyPath: 'clientMessageId' });
    request.onerror = () => fail(request.error);
    request.onsuccess = () => {
      const database = request.result;
      database.onversionchange = () => {
        database.close();
        onClosed();
      };
      database.onclose = onClosed; // the user has cleared the site's data
      done(database);
    };
  });
}

// Calls each(cursor, rows) for every message and file, in one transaction.
async function visit(each, { clears = false } = {}) {
  try {
    const database = await open(() => {});
    const transaction = database.transaction(ROWS, 'readwrite', { durability: 'strict' });
    const rows = transaction.objectStore(ROWS);
    if (clears) rows.clear();
    rows.openCursor(withoutPieces()).onsuccess = ({ target: { result: cursor } }) => {
      if (cursor) each(cursor, rows);
      cursor?.continue();
    };
    await new Promise((done) => { transaction.oncomplete = transaction.onabort = done; });
    database.close();
  } catch {
    // forbidden: nothing was stored
  }
}

export class OutboxStore {
  static isErased = false; // no file is stored again until the page has reloaded
  #database = null; // the promise of one
  #news = 'BroadcastChannel' in globalThis ? new BroadcastChannel(NEWS) : null;
  #onCleared;
  #removing = new Set(); // client message ids

  // Of other tabs: onPut(entry), onRemove(clientMessageId, fileIds), onFile(record, changes).
  // onCleared(): nothing is kept any more.
  constructor({ onPut, onRemove, onFile, onCleared }) {
    this.#onCleared = onCleared;
    if (!this.#news) return;
    this.#news.onmessage = ({ data }) => {
      if ('removed' in data) onRemove(data.removed, data.fileIds ?? []);
      else if (data.file) onFile(data.file, data.changes);
      else if (isWhole(fromRow(data.put))) onPut(fromRow(data.put));
    };
  }

  // Removes the entries of one subject, or all, but not those of the subjects in `spared`.
  static erase(subject, spared) {
    OutboxStore.isErased = true;
    return visit((cursor, rows) => {
      const { subject: owner, file } = cursor.value;
      if (spared.includes(owner) || (subject && owner !== subject)) return;
      if (file) rows.delete(piecesOf(file.id));
      cursor.delete();
    }, { clears: !subject && spared.length === 0 });
  }

  // Fails the messages of a subject that would be sent, so that they wait for Retry. noteOf(clientMessageId) says why.
  static hold(subject, noteOf) {
    return visit((cursor) => {
      const row = cursor.value;
      if (row.subject === subject && row.state === 'sending') cursor.update({ ...row, state: 'failed', reason: 'LOGGED_OUT', note: noteOf(row.clientMessageId) });
    });
  }

  // Resolves to all entries and the records of all files; none where storage is forbidden.
  async load() {
    await moveFromLocalStorage(async (entry) => !isWhole(entry) || this.put(entry)).catch(() => {});
    const all = await this.#run('readonly', (rows) => rows.getAll(withoutPieces())).catch(() => []);
    return { entries: all.map(fromRow).filter(isWhole), files: all.flatMap(({ file }) => file ?? []) };
  }

  // Resolves to whether it is kept; not when the storage is full or forbidden. An earlier state of the
  // entry then stays. `isUpdate`: only if it is there.
  async put(entry, { isUpdate = false } = {}) {
    const row = Object.fromEntries([...TEXTS, ...NUMBERS, ...OPTIONAL].map((field) => [field, entry[field]]));
    try {
      const found = isUpdate ? await this.#ifPresent(row.clientMessageId, (rows) => rows.put(row)) : await this.#run('readwrite', (rows) => rows.put(row));
      if (!found) return false;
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
      await this.#run('readwrite', (rows) => {
        for (const key of fileIds.flatMap((id) => [fileKey(id), piecesOf(id)])) rows.delete(key);
        return rows.delete(clientMessageId);
      });
    } catch {
      // forbidden: it was never there
    }
    this.#removing.delete(clientMessageId);
    this.#news?.postMessage({ removed: clientMessageId, fileIds });
  }

  // Resolves to whether the record is kept.
  async putFile(file) {
    if (OutboxStore.isErased) return false;
    return this.#run('readwrite', (rows) => rows.put({ clientMessageId: fileKey(file.id), subject: file.subject, file })).then(() => true, () => false);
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
      await this.#run('readwrite', (rows) => rows.delete(piecesOf(id))).catch(() => {});
      return false;
    }
  }

  // Resolves to a Blob, or null. Safari may have lost the connection while the app was in the background.
  bytesOf(id) {
    const read = () => this.#run('readonly', (rows) => rows.getAll(piecesOf(id)));
    return read().catch(read).then((pieces) => new Blob(pieces.map(({ bytes }) => bytes)), () => null);
  }

  // Resolves to the row, if it is there.
  #ifPresent(key, write) {
    return this.#run('readwrite', (rows) => {
      const request = rows.get(key);
      request.onsuccess = () => { if (request.result) write(rows, request.result); };
      return request;
    }, { isLast: false });
  }

  // Resolves to the result of a request once it is on the disk. Transactions are carried out in the order of
  // the calls. `isLast`: no other request follows; then they are carried out even if the page ends.
  async #run(mode, action, { isLast = true } = {}) {
    this.#database ??= open(() => {
      this.#database = null;
      this.#onCleared();
    });
    this.#database.catch(() => { this.#database = null; });
    const database = await this.#database;
    return new Promise((done, fail) => {
      const transaction = database.transaction(ROWS, mode, { durability: 'strict' });
      const request = action(transaction.objectStore(ROWS));
      let result;
      request.addEventListener('success', () => { result = request.result; });
      transaction.oncomplete = () => done(result);
      transaction.onabort = () => fail(transaction.error);
      if (isLast) transaction.commit();
    });
  }
}
