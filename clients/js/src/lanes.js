// Reads the direct channels for an app. Each channel's messages are handled in order, and the channels concurrently.
import { Directs } from './direct.js';

const LANES_MAX = 32;
const TURN_MESSAGES = 16; // then the channel goes to the end of the queue

export class Lanes extends Directs {
  /** @type {Set<string>} */
  #waiting = new Set();
  /** @type {Map<string, Promise<void>>} */
  #running = new Map();
  #isStopped = false;
  #reader;
  #handle;

  /**
   * @param {import('./sources.js').Reader} reader
   * @param {(channelId: string, message: import('./index.js').StoredMessage) => Promise<boolean>} handle false: unfinished
   */
  constructor(reader, handle) {
    super(reader, TURN_MESSAGES);
    this.#reader = reader;
    this.#handle = handle;
  }

  /** @type {Directs['isBehind']} */
  isBehind(row) {
    return !row || row.readSequence !== row.lastSequence;
  }

  /** @type {Directs['wants']} */
  wants() {
    return true;
  }

  /** @type {Directs['schedule']} */
  schedule(channelId) {
    this.#waiting.add(channelId);
    this.#start();
  }

  /** Waits for the handlers that are running. */
  async stop() {
    this.#isStopped = true;
    await Promise.all(this.#running.values());
  }

  get #isOver() {
    return this.#isStopped || this.#reader.signal.aborted;
  }

  #start() {
    for (const channelId of this.#waiting) {
      if (this.#isOver || this.#running.size === LANES_MAX) return;
      if (this.#running.has(channelId)) continue;
      this.#waiting.delete(channelId);
      this.#running.set(
        channelId,
        this.#turn(channelId)
          .catch(this.#reader.fail)
          .finally(() => {
            this.#running.delete(channelId);
            this.#start();
          }),
      );
    }
  }

  /** @param {string} channelId */
  async #turn(channelId) {
    await null; // #start() must first note that it runs.
    for (const message of await this.read(channelId)) {
      if (this.#isOver || !(await this.#handle(channelId, message))) return;
      this.#reader.finish({ channelId }, message.sequence);
    }
    const cursor = this.cursorOf(channelId);
    if (cursor !== undefined) this.#reader.finish({ channelId }, cursor);
  }
}
