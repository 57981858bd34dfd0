// Writes a consumer's read marks in the background. Marks that wait for the same channel are merged.
import { ConnectionError, Status } from '../../../web/raftogram.js';
import { persist } from './waiting.js';

const FLUSH_WAIT_MS = 10000;

export class Marks {
  #write;
  /** @type {Map<string, string>} by channel */
  #waiting = new Map();
  /** @type {Promise<void> | null} */
  #writing = null;
  #controller = new AbortController();
  /** @type {unknown} */
  #error = null;

  /** @param {(channelId: string, sequence: string, signal: AbortSignal) => Promise<unknown>} write */
  constructor(write) { this.#write = write; }

  /** @param {string} channelId @param {string} sequence */
  advance(channelId, sequence) {
    if (BigInt(sequence) > BigInt(this.#waiting.get(channelId) ?? -1)) this.#waiting.set(channelId, sequence);
    this.#writing ??= this.#writeAll();
  }

  // Rejects if a mark could not be stored.
  async flush() {
    const timer = setTimeout(() => {
      this.#error = new ConnectionError('the read marks could not be stored in time', Status.DEADLINE_EXCEEDED, 'TIMEOUT');
      this.#controller.abort();
    }, FLUSH_WAIT_MS);
    await this.#writing;
    clearTimeout(timer);
    if (this.#error) throw this.#error;
  }

  async #writeAll() {
    // A Map's iterator also visits the entries that are added meanwhile.
    for (const [channelId, sequence] of this.#waiting) {
      this.#waiting.delete(channelId);
      await persist(() => this.#write(channelId, sequence, this.#controller.signal)).catch((error) => {
        // The mark of a channel that is lost no longer matters.
        if (error.code !== Status.NOT_FOUND && error.reason !== 'FORBIDDEN') this.#error ??= error;
      });
    }
    this.#writing = null;
  }
}
