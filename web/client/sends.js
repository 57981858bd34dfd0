// The queue of send(). Messages go to the node in order and in batches, and are repeated until they are stored.
import { base64FromBytes } from './base64.js';
import {
  RpcError,
  cancelledError,
  closedError,
  copyError,
  isWorthRepeating,
  mayHaveRun,
  queueFullError,
  timeoutError,
} from './errors.js';
import { newClientMessageId } from './message_ids.js';
import { BATCHED_VALUES_MAX, checkContent, encode } from './requests.js';
import { deadlineTimer, repeatPauseMs, soon } from './timing.js';

const BATCH_MESSAGES = 1000;
const BATCH_UNITS = 256 * 1024; // UTF-16 units of JSON
const CEILING_DIVISOR = 16;
const CEILING_GROWTH = 1.01; // with each stored batch
const CHANNEL_REASONS = ['CHANNEL_NOT_FOUND', 'CHANNEL_MOVED'];

/**
 * @typedef {import('./errors.js').RaftogramError} RaftogramError
 *
 * @typedef {object} Send
 * @property {string} json
 * @property {boolean} isAlone it has too many values for a batch
 * @property {string} clientMessageId
 * @property {string} channelId
 * @property {AbortSignal} [signal]
 * @property {(sent: import('../raftogram.js').Sent) => void} resolve
 * @property {(error: RaftogramError) => void} reject
 * @property {import('./timing.js').Timer} [timer]
 * @property {boolean} [isInFlight]
 * @property {boolean} [isInDoubt] an earlier attempt may have been stored
 * @property {RaftogramError | null} [refusal] of the latest attempt, by a node
 */

export class Sends {
  /** @type {Set<Send>} those that have not ended, in the order made */
  #sends = new Set();
  #units = 0;
  /** @type {WeakMap<AbortSignal, {sends: Set<Send>, cancel: () => void}>} */
  #bySignal = new WeakMap();
  /** @type {'idle' | 'due' | 'sent' | 'paused'} */
  #state = 'idle';
  /** @type {import('./timing.js').Timer} */
  #timer;
  #attempt = 0;
  #batchMax = BATCH_MESSAGES;
  #batchCeiling = BATCH_MESSAGES; // of #batchMax; lowered by BATCH_TOO_LARGE
  #connection;

  /** @param {import('./connection.js').Connection} connection */
  constructor(connection) {
    this.#connection = connection;
  }

  /**
   * Throws if the message cannot be queued.
   * @param {import('../raftogram.js').NewMessage & {channel_id?: string}} message
   * @param {Pick<Send, 'signal' | 'resolve' | 'reject'> & {timeoutMs: number}} caller
   */
  add(message, { timeoutMs, signal, resolve, reject }) {
    const { options, speed } = this.#connection;
    const params = { ...message, clientMessageId: message.clientMessageId || newClientMessageId() };
    if (params.payload instanceof Uint8Array) params.payload = base64FromBytes(params.payload);
    const { clientMessageId, channelId = params.channel_id ?? '' } = params;
    checkContent(params);
    const { json, values } = encode(params);
    if (signal?.aborted) throw cancelledError();
    if (this.#connection.is('closed')) throw closedError();
    const isFull = this.#sends.size >= options.callsMax || this.#units + json.length > options.queueBytesMax;
    if (isFull) throw queueFullError();
    /** @type {Send} */
    const send = { json, isAlone: values > BATCHED_VALUES_MAX, clientMessageId, channelId, signal, resolve, reject };
    if (signal) this.#sendsOf(signal).add(send);
    send.timer = deadlineTimer(() => this.#fail(send, this.#expiryError(send)), timeoutMs + speed.extraMs);
    this.#sends.add(send);
    this.#units += json.length;
    if (this.#state === 'idle') this.#planBatch();
  }

  /** @param {boolean} hasQuorum */
  onLeader(hasQuorum) {
    if (this.#state !== 'sent' && (hasQuorum || this.#state === 'idle')) this.#planBatch();
  }

  sendDue() {
    if (this.#state === 'due') this.#sendBatch();
  }

  stop() {
    clearTimeout(this.#timer);
  }

  /** @param {RaftogramError} error */
  rejectAll(error) {
    for (const send of this.#sends) this.#fail(send, error);
  }

  /**
   * A signal gets one listener, however many sends share it. That goes with the last of them, because a signal may
   * outlive many clients.
   * @param {AbortSignal} signal
   */
  #sendsOf(signal) {
    const shared = this.#bySignal.get(signal);
    if (shared) return shared.sends;
    /** @type {Set<Send>} */
    const sends = new Set();
    const cancel = () => sends.forEach((send) => this.#fail(send, cancelledError()));
    signal.addEventListener('abort', cancel);
    this.#bySignal.set(signal, { sends, cancel });
    return sends;
  }

  /** @param {Send} send */
  #expiryError({ isInFlight, isInDoubt, refusal }) {
    if (refusal && !isInFlight) return refusal;
    return isInFlight || isInDoubt ? timeoutError('SendMessage') : this.#connection.notConnectedError();
  }

  /**
   * A send ends by its own time and signal, whatever becomes of its batch.
   * @param {Send} send
   * @param {RaftogramError} error
   */
  #fail(send, error) {
    if (!this.#remove(send)) return;
    const outcomeUnknown = Boolean(send.isInDoubt || send.isInFlight);
    send.reject(copyError(error, { clientMessageId: send.clientMessageId, outcomeUnknown }));
  }

  /**
   * Returns false if it had ended already.
   * @param {Send} send
   */
  #remove(send) {
    if (!this.#sends.delete(send)) return false;
    this.#units -= send.json.length;
    clearTimeout(send.timer);
    const { signal } = send;
    const shared = signal && this.#bySignal.get(signal);
    if (signal && shared?.sends.delete(send) && shared.sends.size === 0) {
      signal.removeEventListener('abort', shared.cancel);
      this.#bySignal.delete(signal);
    }
    return true;
  }

  #planBatch() {
    clearTimeout(this.#timer);
    this.#state = 'due';
    soon(() => this.sendDue());
  }

  #nextBatch() {
    const unitsMax = Math.min(BATCH_UNITS, (Number(this.#connection.hello?.maxFrameBytes) || Infinity) / 4);
    const batch = [];
    let units = 0;
    for (const send of this.#sends) {
      units += send.isAlone ? Infinity : send.json.length + 1;
      if (batch.length > 0 && (batch.length === this.#batchMax || units > unitsMax)) break;
      batch.push(send);
    }
    return batch;
  }

  // Only one batch is in flight: a second one could be stored although the first has failed.
  #sendBatch() {
    const connection = this.#connection;
    this.#state = 'idle';
    connection.moveIfWanted();
    if (!connection.is('open') || this.#sends.size === 0) return;
    const batch = this.#nextBatch();
    const isSingle = batch.length === 1;
    for (const send of batch) send.isInFlight = true;
    this.#state = 'sent';
    connection.calls.enqueue({
      method: isSingle ? 'SendMessage' : 'SendMessages',
      json: isSingle ? batch[0].json : `{"messages":[${batch.map((send) => send.json)}]}`,
      timeoutMs: connection.options.attemptTimeoutMs,
      isRepeatable: true,
      isBound: true,
      resolve: (result) => this.#stored(batch, isSingle ? [result] : result.results),
      reject: (error, call) => this.#failed(batch, error, mayHaveRun(call, error)),
    });
  }

  /** @param {Send[]} batch @param {import('../raftogram.js').Sent[]} results */
  #stored(batch, results) {
    batch.forEach((send, i) => {
      if (this.#remove(send)) send.resolve({ ...results[i], clientMessageId: send.clientMessageId });
    });
    this.#attempt = 0;
    this.#batchCeiling = Math.min(BATCH_MESSAGES, this.#batchCeiling * CEILING_GROWTH);
    this.#growBatches();
    this.#planBatch();
  }

  #growBatches() {
    this.#batchMax = Math.min(Math.floor(this.#batchCeiling), this.#batchMax * 2);
  }

  /** @param {Send[]} batch @param {RaftogramError} error @param {boolean} isInDoubt */
  #failed(batch, error, isInDoubt) {
    const mustSplit = error.reason === 'BATCH_TOO_LARGE' && batch.length > 1;
    const isRefusal = error instanceof RpcError && !mustSplit;
    for (const send of batch) {
      send.isInFlight = false;
      send.isInDoubt ||= isInDoubt;
      send.refusal = isRefusal ? error : null;
    }
    if (isWorthRepeating(error, true)) {
      this.#state = 'paused'; // until the timer, or until a node reports a leader
      this.#timer = setTimeout(() => this.#sendBatch(), repeatPauseMs(this.#attempt, this.#connection.options));
      this.#attempt += 1;
      return;
    }
    if (mustSplit) {
      // A node pauses the sender of a batch that only just fits, so stay far below the item that did not.
      this.#batchCeiling = Math.max(1, Math.floor(error.data.item / CEILING_DIVISOR || batch.length / 2));
      this.#batchMax = this.#batchCeiling;
    } else {
      this.#dropRejected(batch, error);
    }
    this.#planBatch();
  }

  /**
   * Nothing was stored. Smaller batches isolate the cause, and keep many rejections cheap.
   * @param {Send[]} batch
   * @param {RaftogramError} error
   */
  #dropRejected(batch, error) {
    const culprit = batch[batch.length === 1 ? 0 : error.data.item];
    // One by one, each message to a missing channel would hold up the queue for a commit.
    const isAboutChannel = CHANNEL_REASONS.includes(error.reason);
    const isRejected = (/** @type {Send} */ send) =>
      send === culprit || (isAboutChannel && send.channelId === culprit.channelId);
    const rejected = culprit ? batch.filter(isRejected) : [];
    for (const send of rejected) this.#fail(send, error);
    if (2 * rejected.length < batch.length) this.#batchMax = Math.ceil(batch.length / 2);
    else if (rejected.length === batch.length) this.#growBatches();
  }
}
