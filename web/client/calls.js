// The calls that wait for a connection or a response. Each is one attempt, with one deadline.
import { ConnectionError, RpcError, Status, closedError, isPassing, queueFullError, timeoutError } from './errors.js';
import { SLOW_MS } from './link_speed.js';
import { isReading, waitOf } from './methods.js';
import { encode } from './requests.js';
import { deadlineTimer, now } from './timing.js';

/**
 * @typedef {import('./errors.js').RaftogramError} RaftogramError
 *
 * @typedef {object} Attempt
 * @property {string} method
 * @property {any} [params]
 * @property {string} [json] of a batch of sends, in place of `params`. It has passed the limits of its own queue.
 * @property {string} [tag] of a conditional read
 * @property {number} timeoutMs
 * @property {boolean} isRepeatable
 * @property {boolean} [isBound] it ends with the connection
 * @property {boolean} [isMovable] it leaves a node whose disk is damaged
 * @property {(result: any, call: Call) => void} resolve
 * @property {(error: RaftogramError, call: Call) => void} reject
 *
 * @typedef {object} Progress
 * @property {number} id
 * @property {string} frame
 * @property {import('./timing.js').Timer} timer
 * @property {boolean} isSent on the current connection
 * @property {boolean} wasSent on any
 * @property {boolean} wasLost with a connection on which it was sent
 * @property {number} sentAt
 *
 * @typedef {Attempt & Progress} Call
 *
 * @typedef {object} Response
 * @property {number} id
 * @property {any} [result]
 * @property {{code: number, message?: string, data?: Record<string, any>}} [error]
 * @property {string} [tag]
 * @property {boolean} [unchanged]
 */

/**
 * A read that waits for a change says nothing about the link.
 * @param {Call} call
 */
const showsLatency = ({ isSent, method, params }) => isSent && isReading(method) && !params?.waitMs;

/** @param {Call} call */
const isCommitted = (call) => call.isSent && !call.isRepeatable;

/** @param {string} text @param {number} bytesMax */
const exceeds = (text, bytesMax) => text.length * 3 > bytesMax && new TextEncoder().encode(text).length > bytesMax;

export class Calls {
  units = 0; // the size of all frames, in UTF-16 units
  /** @type {Map<number, Call>} by id, in the order made */
  #calls = new Map();
  #nextId = 1;
  /** @type {{id: number, sentAt: number} | null} a read that has timed out: its response still shows the latency */
  #overdue = null;
  #connection;

  /** @param {import('./connection.js').Connection} connection */
  constructor(connection) {
    this.#connection = connection;
  }

  get size() {
    return this.#calls.size;
  }

  // A call is in flight that cannot be repeated on another connection.
  get isCommitted() {
    return [...this.#calls.values()].some(isCommitted);
  }

  /**
   * It may be rejected before this returns.
   * @param {Attempt} attempt
   */
  enqueue(attempt) {
    /** @type {Call} */
    const call = {
      id: this.#nextId,
      frame: '',
      timer: undefined,
      isSent: false,
      wasSent: false,
      wasLost: false,
      sentAt: 0,
      ...attempt,
    };
    this.#nextId += 1;
    try {
      call.frame = this.#admittedFrame(call);
    } catch (/** @type {any} */ error) {
      call.reject(error, call);
      return call;
    }
    this.#calls.set(call.id, call);
    this.units += call.frame.length;
    call.timer = deadlineTimer(() => this.#expire(call, 0), call.timeoutMs);
    if (this.#connection.is('open')) this.transmit(call);
    return call;
  }

  /**
   * Throws if the call cannot be queued.
   * @param {Call} call
   */
  #admittedFrame({ id, method, params, json }) {
    if (this.#connection.is('closed')) throw closedError();
    const frame = `{"jsonrpc":"2.0","id":${id},"method":${encode(method).json},"params":${json ?? encode(params).json}}`;
    const { callsMax, queueBytesMax } = this.#connection.options;
    const isFull = this.size >= callsMax || this.units + frame.length > queueBytesMax;
    if (isFull && !json) throw queueFullError();
    return frame;
  }

  transmitWaiting() {
    for (const call of [...this.#calls.values()]) if (!call.isSent) this.transmit(call);
  }

  // No read overtakes a write that was called before it.
  transmitLeadingReads() {
    for (const call of [...this.#calls.values()]) {
      if (!isReading(call.method)) break;
      if (!call.isSent) this.transmit(call);
    }
  }

  /**
   * A frame over the limit of the node would end the connection, and again after each reconnect.
   * @param {Call} call
   */
  transmit(call) {
    if (!this.#calls.has(call.id)) return; // the one before it ended them all
    const bytesMax = Number(this.#connection.hello?.maxFrameBytes) || Infinity;
    const frame = this.#withExtensions(call);
    if (exceeds(frame, bytesMax)) {
      const message = `the node takes frames of at most ${bytesMax} bytes`;
      this.reject(call, new ConnectionError(message, Status.INVALID_ARGUMENT, 'FRAME_TOO_LARGE'));
      return;
    }
    call.isSent = true;
    call.wasSent = true;
    call.sentAt = now();
    this.#connection.wire.write(frame);
  }

  /** @param {Call} call */
  #withExtensions({ method, tag, frame }) {
    const { options, wire } = this.#connection;
    let members = '';
    if (options.compress && wire.canInflate && isReading(method)) members += ',"compress":true';
    if (tag !== undefined) members += `,"ifNoneMatch":${JSON.stringify(tag)}`;
    return members ? `${frame.slice(0, -1)}${members}}` : frame;
  }

  /** @param {Response} response */
  onResponse({ id, result, error, tag = '', unchanged }) {
    const connection = this.#connection;
    if (this.#overdue && this.#overdue.id === id) {
      if (!error) connection.speed.noteResponse(this.#overdue.sentAt);
      this.#overdue = null;
    }
    const call = this.#calls.get(id);
    if (!call) return;
    if (error) {
      this.reject(call, new RpcError(error.message ?? 'error', error));
      if (error.code === Status.DATA_LOSS && call.isMovable) connection.leave();
      return;
    }
    this.#remove(call);
    if (showsLatency(call)) connection.speed.noteResponse(call.sentAt);
    if (connection.leader?.hasQuorum) connection.anonymous.learnClusterOnce();
    if (unchanged) {
      call.resolve({ isChanged: false, tag: call.tag }, call);
      return;
    }
    connection.events.emit('received', { channelId: call.params?.channelId, result });
    call.resolve(call.tag === undefined ? result : { isChanged: true, tag, result }, call);
  }

  /**
   * The link may have turned out to be slow since the call was made.
   * @param {Call} call
   * @param {number} addedMs
   */
  #expire(call, addedMs) {
    const connection = this.#connection;
    if (addedMs < connection.speed.callExtraMs) {
      call.timer = setTimeout(() => this.#expire(call, addedMs + SLOW_MS), SLOW_MS);
      return;
    }
    if (showsLatency(call)) this.#overdue ??= { id: call.id, sentAt: call.sentAt };
    this.reject(call, call.wasSent ? timeoutError(call.method) : connection.notConnectedError());
    if (call.isSent) connection.patience.leaveIfMute(now() - call.sentAt - waitOf(call.params));
  }

  forgetOverdue() {
    this.#overdue = null;
  }

  // The connection has ended. What can be sent again waits for the next one.
  requeue() {
    const lost = new ConnectionError(
      'the connection was lost: the outcome is unknown',
      Status.ABORTED,
      'CONNECTION_LOST',
    );
    for (const call of [...this.#calls.values()]) if (call.isBound || isCommitted(call)) this.reject(call, lost);
    for (const call of this.#calls.values()) {
      call.isSent = false;
      call.wasLost = call.wasSent;
    }
  }

  /** @param {RaftogramError} error */
  rejectAll(error) {
    for (const call of [...this.#calls.values()]) this.reject(call, error);
  }

  /**
   * Does nothing if the call has ended.
   * @param {Call} call
   * @param {RaftogramError} error
   */
  reject(call, error) {
    if (!this.#remove(call)) return;
    if (isPassing(error)) this.#connection.events.emit('interrupted', { method: call.method, error });
    call.reject(error, call);
  }

  /** @param {Call} call */
  #remove(call) {
    if (!this.#calls.delete(call.id)) return false;
    this.units -= call.frame.length;
    clearTimeout(call.timer);
    return true;
  }
}
