// Writes a consumer's read marks in the background. Marks that wait for the same place are merged.
import { ConnectionError, Status } from '../../../web/raftogram.js';
import { persist } from './waiting.js';

const FLUSH_WAIT_MS = 10000;

/** @typedef {{channelId: string, rootSequence?: string}} Place what has a read mark: a channel, or one of its threads */

/** @param {Place} place */
export const keyOf = ({ channelId, rootSequence = '' }) => `${rootSequence} ${channelId}`;

/** The mark of a channel that is lost no longer matters. @param {any} error */
export const isLost = (error) => error.code === Status.NOT_FOUND || error.reason === 'FORBIDDEN';

export class Marks {
  #write;
  /** @type {Map<string, Place & {sequence: string}>} */
  #waiting = new Map();
  /** @type {Promise<void> | null} */
  #writing = null;
  #controller = new AbortController();
  /** @type {unknown} */
  #error = null;

  /** @param {(mark: Place & {sequence: string}, signal: AbortSignal) => Promise<unknown>} write */
  constructor(write) {
    this.#write = write;
  }

  /** @param {Place} place @param {string} sequence */
  advance(place, sequence) {
    const key = keyOf(place);
    if (BigInt(sequence) > BigInt(this.#waiting.get(key)?.sequence ?? -1))
      this.#waiting.set(key, { ...place, sequence });
    this.#writing ??= this.#writeAll();
  }

  // Rejects if a mark could not be stored.
  async flush() {
    const timer = setTimeout(() => {
      this.#error = new ConnectionError(
        'the read marks could not be stored in time',
        Status.DEADLINE_EXCEEDED,
        'TIMEOUT',
      );
      this.#controller.abort();
    }, FLUSH_WAIT_MS);
    await this.#writing;
    clearTimeout(timer);
    if (this.#error) throw this.#error;
  }

  async #writeAll() {
    // A Map's iterator also visits the entries that are added meanwhile.
    for (const [key, mark] of this.#waiting) {
      this.#waiting.delete(key);
      await persist(() => this.#write(mark, this.#controller.signal)).catch((error) => {
        if (!isLost(error)) this.#error ??= error;
      });
    }
    this.#writing = null;
  }
}
