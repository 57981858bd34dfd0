// A subscription as an async iterator.
//
// A WebSocket cannot slow down one of its subscriptions. When the buffer is full, the subscription is closed, and it is
// opened again when the caller has caught up.
import { cancelledError } from '../../../web/client/errors.js';
import { Client as Core } from '../../../web/raftogram.js';
import { ClusterChangedError, gapAfterZero, typed } from './errors.js';
import { Wakeup } from './waiting.js';

/** @typedef {import('./index.js').StoredMessage} StoredMessage */

export const BUFFER_MESSAGES_MAX = 10000;
const BUFFER_UNITS_MAX = 8 * 1024 * 1024; // of payloads

/** @param {StoredMessage} message */
const unitsOf = (message) => (message.text ?? message.payload ?? '').length;

export class MessageStream {
  #client;
  #encoding;
  #signal;
  #presence;
  /** @type {import('../../../web/raftogram.js').Subscription | null} */
  #subscription = null;
  /** @type {StoredMessage[][]} */
  #pages = [];
  #messages = 0;
  #units = 0;
  /** @type {string | null} the last sequence in the buffer */
  #received;
  /** @type {string | null} the channel's last sequence when the first subscription opened */
  #endAtStart = null;
  /** @type {Error | null} follows the buffered messages */
  #error = null;
  #isClosed = false;
  #wakeup = new Wakeup();
  #iterator = this.#iterate();
  /** @type {(error?: Error) => void} */
  #settleOpened = () => {};
  #abort = () => {
    this.#fail(cancelledError());
    this.#pages = [];
  };

  /**
   * @param {Core} client
   * @param {string} channelId
   * @param {import('./index.js').StreamOptions} options
   * @param {(fail: (error: Error) => void) => any} [limitOpening] starts a timer, and returns it
   */
  constructor(
    client,
    channelId,
    { afterSequence = 0, liveOnly = false, clusterId = '', encoding = 'text', presence, signal },
    limitOpening,
  ) {
    this.#client = client;
    this.#encoding = encoding;
    this.#signal = signal;
    this.#presence = presence === true ? {} : presence;
    this.channelId = channelId;
    this.clusterId = clusterId;
    this.lastSequence = this.#received = liveOnly ? null : String(BigInt(afterSequence));
    /** @type {Promise<void>} */
    this.opened = new Promise((resolve, reject) => {
      this.#settleOpened = (error) => (error ? reject(error) : resolve());
    });
    this.#open();
    const timer = limitOpening?.((error) => this.#fail(error));
    this.opened.catch(() => {}).then(() => clearTimeout(timer)); // the iterator reports the error too
    if (signal?.aborted) this.#abort();
    else signal?.addEventListener('abort', this.#abort);
  }

  [Symbol.asyncIterator]() {
    return this.#iterator;
  }

  close() {
    this.#isClosed = true;
    this.#pages = [];
    this.#signal?.removeEventListener('abort', this.#abort);
    this.#fail(cancelledError());
  }

  get #isOver() {
    return this.#isClosed || this.#client.state === 'closed';
  }

  async *#iterate() {
    try {
      while (!this.#isOver) {
        const page = this.#pages.shift();
        if (!page && this.#error) throw this.#error;
        if (!page && !this.#subscription) this.#open();
        if (!page) await this.#wakeup.wait();
        for (const message of page ?? []) {
          if (this.#isOver || this.#signal?.aborted) break;
          this.#messages -= 1;
          this.#units -= unitsOf(message);
          this.lastSequence = message.sequence;
          yield message;
        }
      }
    } finally {
      this.close();
    }
  }

  #open() {
    const start = this.#received === null ? { liveOnly: true } : { afterSequence: this.#received };
    const { userId, onPresence, onSignal, onReads } = this.#presence || {};
    this.#subscription = Core.prototype.subscribe.call(
      this.#client,
      this.channelId,
      { ...start, encoding: this.#encoding, ...(this.#presence && { presence: true, userId }) },
      {
        onPresence,
        onSignal,
        onReads,
        onState: (state, { endSequence = '0' }) => {
          if (state === 'live') this.#opened(endSequence);
          else if (this.#client.state === 'closed') this.close();
        },
        onMessages: (page, { endSequence = '0' }) => this.#buffer(page, endSequence),
        onEnd: (error) =>
          this.#fail(
            this.#isOtherCluster ? new ClusterChangedError() : typed(error, this.channelId, this.#endAtStart !== null),
          ),
      },
    );
  }

  get #isOtherCluster() {
    return Boolean(this.clusterId && this.#client.clusterId) && this.clusterId !== this.#client.clusterId;
  }

  /** @param {string} endSequence */
  #opened(endSequence) {
    if (this.#isOtherCluster) {
      this.#fail(new ClusterChangedError());
      return;
    }
    this.clusterId = this.#client.clusterId;
    this.#endAtStart ??= endSequence;
    this.#received ??= endSequence;
    this.lastSequence ??= endSequence;
    this.#settleOpened();
  }

  /** @param {StoredMessage[]} page @param {string} endSequence */
  #buffer(page, endSequence) {
    const gap = this.#received === '0' && gapAfterZero(this.channelId, page, this.#endAtStart ?? '0', endSequence);
    if (gap) {
      this.#fail(gap);
      return;
    }
    this.#pages.push(page);
    this.#messages += page.length;
    this.#units += page.reduce((sum, message) => sum + unitsOf(message), 0);
    this.#received = page[page.length - 1].sequence;
    if (this.#messages >= BUFFER_MESSAGES_MAX || this.#units >= BUFFER_UNITS_MAX) this.#unsubscribe();
    this.#wakeup.wake();
  }

  #unsubscribe() {
    const subscription = this.#subscription;
    this.#subscription = null;
    subscription?.close();
  }

  /** @param {Error} error */
  #fail(error) {
    // An abort discards the buffer, so an earlier error would come before its time.
    if (!this.#error || this.#signal?.aborted) this.#error = error;
    this.#unsubscribe();
    this.#settleOpened(error);
    this.#wakeup.wake();
  }
}
