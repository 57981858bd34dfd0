// The storage of the offline copy: encrypted rows in IndexedDB, under hashed names. No method rejects, and what is
// missing, damaged or too slow reads as absent, unless the caller waits.
//
// The key is stored beside the session (lease.js), so the encryption is no defense against somebody who has the device.
// It makes erasure one synchronous step, even if a frozen tab writes rows back.
import { base64FromBytes } from '../raftogram.js';
import { Database, resultOf } from '../lib/database.js';
import { NAME, removeLeases } from './lease.js';

/** @typedef {'state' | 'tail' | 'preview' | 'picture'} Kind */
/** @typedef {{database: Database, key: CryptoKey, secret: string}} Opened */
/** @typedef {{iv: Uint8Array<ArrayBuffer>, data: ArrayBuffer, size: number, type: string}} Row */

const DATABASE = `raftogram.${NAME}`;
const ROWS = 'rows';
const PATIENCE_MS = 3000;
const WRITES_MAX = 500; // that wait; with more, the storage hangs
const FREE_BYTES_MIN = 128 * 1024 * 1024; // images leave this to the outbox

const encoder = new TextEncoder();

/** @type {(opened: Opened, change: (rows: IDBObjectStore) => unknown) => Promise<unknown>} */
const write = ({ database }, change) => database.run('readwrite', change);

/** @type {(opened: Opened, request: (rows: IDBObjectStore) => IDBRequest) => Promise<any>} */
const query = ({ database }, request) => database.run('readonly', (rows) => resultOf(request(rows)));

/** @type {(opened: Opened, kind: Kind, name: string) => Promise<string>} */
const idOf = async ({ secret }, kind, name) =>
  `${kind}/${base64FromBytes(new Uint8Array(await crypto.subtle.digest('SHA-256', encoder.encode(secret + name))))}`;

/** @type {(opened: Opened, id: string) => Promise<any>} */
async function readRow(opened, id) {
  /** @type {Row | undefined} */
  const row = await query(opened, (rows) => rows.get(id));
  if (!row) return undefined;
  const bytes = await crypto.subtle.decrypt(
    { name: 'AES-GCM', iv: row.iv, additionalData: encoder.encode(id) },
    opened.key,
    row.data,
  );
  return row.type === 'json' ? JSON.parse(new TextDecoder().decode(bytes)) : new Blob([bytes], { type: row.type });
}

/** @type {(opened: Opened, kind: Kind) => Promise<string[]>} */
const idsOf = (opened, kind) => query(opened, (rows) => rows.getAllKeys(IDBKeyRange.bound(`${kind}/`, `${kind}0`)));

/** @type {(opened: Opened) => Promise<Map<IDBValidKey, number>>} */
const sizesOf = ({ database }) =>
  database.run('readonly', async (rows) => {
    const sizes = new Map();
    const request = rows.index('size').openKeyCursor();
    for (let cursor; (cursor = await resultOf(request)); cursor.continue()) sizes.set(cursor.primaryKey, cursor.key);
    return sizes;
  });

/** The copy is unreadable as soon as this is called, even if the storage hangs or a frozen tab blocks the deletion. */
export function eraseCopy() {
  removeLeases();
  try {
    indexedDB.deleteDatabase(DATABASE);
  } catch {
    // Denied: nothing was stored.
  }
}

export class Vault {
  /** A write has failed, so this tab keeps nothing more. */
  isBroken = false;
  /** The rows may be gone. The owner resets this when it writes them again. */
  isEmptied = false;
  #secretOf;
  #database = new Database({
    name: DATABASE,
    store: ROWS,
    create: (database) => database.createObjectStore(ROWS).createIndex('size', 'size'),
    onClosed: () => {
      this.isEmptied = true;
    },
  });
  /** @type {Promise<unknown>} */
  #lastWrite = Promise.resolve();
  #writes = 0;
  #lateReads = 0;

  /** @param {() => string} secretOf empty while nothing may be kept */
  constructor(secretOf) {
    this.#secretOf = secretOf;
  }

  get isOn() {
    return !this.isBroken && this.#secretOf() !== '';
  }

  /**
   * @param {Kind} kind
   * @param {string} name
   * @param {{waits?: boolean}} [options] `waits` for as long as the storage takes, which may be for ever
   */
  get(kind, name, options) {
    return this.#read(async (opened) => readRow(opened, await idOf(opened, kind, name)), options);
  }

  /**
   * The values of a kind, except those with these names. Damaged ones are deleted.
   * @param {Kind} kind
   * @param {string[]} names
   * @returns {Promise<any[] | undefined>}
   */
  others(kind, names) {
    return this.#read(
      async (opened) => {
        await this.#lastWrite;
        const known = await Promise.all(names.map((name) => idOf(opened, kind, name)));
        const ids = (await idsOf(opened, kind)).filter((id) => !known.includes(id));
        const discard = async (/** @type {string} */ id) => {
          await write(opened, (rows) => rows.delete(id));
        };
        return (await Promise.all(ids.map((id) => readRow(opened, id).catch(() => discard(id))))).filter(Boolean);
      },
      { patienceMs: 10 * PATIENCE_MS },
    );
  }

  /**
   * @param {Kind} kind
   * @param {string} name
   * @param {Blob | object | undefined} value undefined deletes the row
   */
  put(kind, name, value) {
    const isImage = value instanceof Blob;
    return this.#change(async (opened) => {
      const id = await idOf(opened, kind, name);
      if (!value) return write(opened, (rows) => rows.delete(id));
      if (isImage && !(await this.hasSpace())) return undefined;
      const iv = crypto.getRandomValues(new Uint8Array(12));
      const bytes = isImage ? await value.arrayBuffer() : encoder.encode(JSON.stringify(value));
      const data = await crypto.subtle.encrypt(
        { name: 'AES-GCM', iv, additionalData: encoder.encode(id) },
        opened.key,
        bytes,
      );
      return write(opened, (rows) =>
        rows.put({ iv, data, size: data.byteLength, type: isImage ? value.type : 'json' }, id),
      );
    }, isImage);
  }

  /** For images. */
  async hasSpace() {
    const { quota = Infinity, usage = 0 } = (await navigator.storage?.estimate?.().catch(() => null)) ?? {};
    return quota - usage >= FREE_BYTES_MIN;
  }

  /**
   * Deletes the rows of a kind, except the first of these names that fit.
   * @param {Kind} kind
   * @param {string[]} names
   * @param {number} bytesMax
   */
  retain(kind, names, bytesMax) {
    return this.#change(async (opened) => {
      const doomed = new Set(await idsOf(opened, kind));
      if (doomed.size === 0) return;
      const sizes = await sizesOf(opened);
      let bytes = 0;
      for (const id of await Promise.all([...new Set(names)].map((name) => idOf(opened, kind, name)))) {
        bytes += sizes.get(id) ?? 0;
        if (bytes <= bytesMax) doomed.delete(id);
      }
      if (doomed.size > 0) await write(opened, (rows) => doomed.forEach((id) => rows.delete(id)));
    });
  }

  /**
   * While one read is overdue, the others give up at once, except with `waits`.
   * @param {(opened: Opened) => Promise<any>} read
   * @returns {Promise<any>}
   */
  async #read(read, { patienceMs = PATIENCE_MS, waits = false } = {}) {
    if (this.#lateReads > 0 && !waits) return undefined;
    return new Promise((done) => {
      const reading = this.#use(read).catch(() => undefined);
      const timer = setTimeout(() => {
        this.#lateReads += 1;
        reading.then(() => {
          this.#lateReads -= 1;
        });
        if (!waits) done(undefined);
      }, patienceMs);
      reading.then((value) => {
        clearTimeout(timer);
        done(this.isOn ? value : undefined);
      });
    });
  }

  /**
   * Changes are made in order. One that fails may have had to remove something, so the whole copy goes instead.
   * @param {(opened: Opened) => Promise<unknown>} change
   */
  async #change(change, isOptional = false) {
    if (this.#writes >= WRITES_MAX && !isOptional) this.#break();
    if (!this.isOn || (isOptional && this.#writes >= WRITES_MAX / 10)) return;
    this.#writes += 1;
    this.#lastWrite = this.#lastWrite.then(() => this.#use(change)).catch(() => isOptional || this.#break());
    await this.#lastWrite;
    this.#writes -= 1;
  }

  #break() {
    if (!this.isBroken) eraseCopy();
    this.isBroken = true;
  }

  /** @param {(opened: Opened) => Promise<any>} action */
  async #use(action) {
    const secret = this.isBroken ? '' : this.#secretOf();
    if (!secret) return undefined;
    const key = await crypto.subtle.importKey('raw', encoder.encode(secret), 'AES-GCM', false, ['encrypt', 'decrypt']);
    return action({ database: this.#database, key, secret });
  }
}
