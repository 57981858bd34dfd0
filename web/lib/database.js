// An IndexedDB database with one object store. It is opened on first use, and again after the browser has closed it.

const LOST_CONNECTION = ['InvalidStateError', 'UnknownError'];

/** @type {(request: IDBRequest) => Promise<any>} */
export const resultOf = (request) =>
  new Promise((done, fail) => {
    request.onsuccess = () => done(request.result);
    request.onerror = () => fail(request.error);
  });

export class Database {
  #options;
  /** @type {Promise<IDBDatabase> | null} */
  #opening = null;

  /**
   * @param {object} options
   * @param {string} options.name
   * @param {string} options.store
   * @param {(database: IDBDatabase) => unknown} options.create makes the store
   * @param {() => void} [options.onClosed] the rows may be gone, as when the user has cleared the site's data
   * @param {IDBTransactionDurability} [options.durability]
   */
  constructor(options) {
    this.#options = options;
  }

  /**
   * Runs `action` in a transaction, in the order of the calls. It may await only its own requests. Safari loses its
   * connections in the background, so it may run again on a new one.
   * @template Result
   * @param {IDBTransactionMode} mode
   * @param {(rows: IDBObjectStore) => Result | Promise<Result>} action
   * @returns {Promise<Result>} once the transaction is complete too: the result of a large read can come after that
   */
  run(mode, action) {
    const { store, durability } = this.#options;
    const attempt = async () => {
      const opening = (this.#opening ??= this.#open());
      try {
        const transaction = (await opening).transaction(store, mode, { durability });
        const completion = new Promise((done, fail) => {
          transaction.oncomplete = done;
          transaction.onabort = () => fail(transaction.error);
        });
        const [result] = await Promise.all([(async () => action(transaction.objectStore(store)))(), completion]);
        return result;
      } catch (error) {
        if (this.#opening === opening) this.#opening = null;
        throw error;
      }
    };
    return attempt().catch((error) => (LOST_CONNECTION.includes(error?.name) ? attempt() : Promise.reject(error)));
  }

  async #open() {
    const { name, create, onClosed } = this.#options;
    const request = indexedDB.open(name, 1);
    request.onupgradeneeded = () => create(request.result);
    /** @type {IDBDatabase} */
    const database = await resultOf(request);
    const close = () => {
      database.close();
      this.#opening = null;
      onClosed?.();
    };
    database.onversionchange = close;
    database.onclose = close;
    return database;
  }
}
