// The client's errors, and what each of them says about trying again.

/** @type {typeof import('../raftogram.js').Status} */
export const Status = Object.freeze({
  CANCELLED: 1,
  UNKNOWN: 2,
  INVALID_ARGUMENT: 3,
  DEADLINE_EXCEEDED: 4,
  NOT_FOUND: 5,
  ALREADY_EXISTS: 6,
  PERMISSION_DENIED: 7,
  RESOURCE_EXHAUSTED: 8,
  FAILED_PRECONDITION: 9,
  ABORTED: 10,
  OUT_OF_RANGE: 11,
  UNIMPLEMENTED: 12,
  INTERNAL: 13,
  UNAVAILABLE: 14,
  DATA_LOSS: 15,
  UNAUTHENTICATED: 16,
});

/** @param {number | undefined} code */
export const statusName = (code) => Object.entries(Status).find(([, value]) => value === code)?.[0] ?? 'UNKNOWN';

// The error of every rejected promise. `code` is a gRPC status number or one of the negative codes of JSON-RPC, and
// `status` its name. `reason` distinguishes cases, such as CHANNEL_NOT_FOUND. `data` has what else the node reported.
// `outcomeUnknown` is true if an attempt of a write may have been stored.
export class RaftogramError extends Error {
  /** @param {string} message @param {{code?: number, data?: Record<string, any>}} [details] */
  constructor(message, { code, data } = {}) {
    super(message);
    this.name = new.target.name;
    this.code = /** @type {number} */ (code);
    this.data = data ?? {};
    /** @type {string} */
    this.status = this.data.status ?? statusName(code);
    /** @type {string} */
    this.reason = this.data.reason ?? '';
    this.outcomeUnknown = false;
  }
}

// The node responded with an error.
export class RpcError extends RaftogramError {}

// There was no response. The reason is TIMEOUT or CONNECTION_LOST (the outcome is unknown), NOT_CONNECTED, QUEUE_FULL,
// FRAME_TOO_LARGE or INVALID_FIELD (it was never sent), CANCELLED, CLUSTER_CHANGED or CLOSED.
export class ConnectionError extends RaftogramError {
  /** @param {string} message @param {number} code @param {string} reason */
  constructor(message, code, reason) {
    super(message, { code, data: { status: statusName(code), reason } });
  }
}

export const closedError = () => new ConnectionError('the client is closed', Status.UNAVAILABLE, 'CLOSED');

export const cancelledError = () => new ConnectionError('the call was given up', Status.CANCELLED, 'CANCELLED');

export const queueFullError = () =>
  new ConnectionError('too many calls wait for their answers', Status.RESOURCE_EXHAUSTED, 'QUEUE_FULL');

/** @param {string} method */
export const timeoutError = (method) =>
  new ConnectionError(`no answer to ${method} in time`, Status.DEADLINE_EXCEEDED, 'TIMEOUT');

/** @param {string} previous @param {string} current */
export const clusterChangedError = (previous, current) =>
  new ConnectionError(
    `this is cluster ${current}, no longer ${previous}`,
    Status.FAILED_PRECONDITION,
    'CLUSTER_CHANGED',
  );

/**
 * One error may end many calls, so what concerns only one of them goes into a copy.
 * @param {Error} error
 * @param {object} fields
 * @returns {RaftogramError}
 */
export function copyError(error, fields) {
  const copy = Object.setPrototypeOf(new Error(error.message), Object.getPrototypeOf(error));
  return Object.assign(copy, error, fields);
}

/**
 * Here, unlike in gRPC libraries, UNAVAILABLE means that nothing was proposed: it comes from a node, or the call was
 * never sent. A lost connection is ABORTED. Calls with other errors may have run.
 * @param {RaftogramError} error
 * @param {boolean} isRepeatable
 */
export function isWorthRepeating(error, isRepeatable) {
  if (error.reason === 'MEMBER_TOO_OLD') return false; // for as long as an upgrade takes
  if (error.reason === 'MAIL_FAILED') return false; // a repeat could send the mail twice
  if (error.reason === 'ACCOUNT_CHANGED') return true; // nothing was written
  if (error.reason === 'TOKEN_EXPIRED') return error instanceof RpcError;
  if (error.code === Status.UNAVAILABLE) return error.reason !== 'CLOSED';
  if (!isRepeatable || error.reason === 'CLUSTER_CHANGED') return false;
  if (error.code === Status.RESOURCE_EXHAUSTED) return error.reason === 'OVERLOADED';
  return error.code === Status.ABORTED || error.code === Status.DEADLINE_EXCEEDED;
}

const PASSING = [
  Status.CANCELLED,
  Status.DEADLINE_EXCEEDED,
  Status.RESOURCE_EXHAUSTED,
  Status.ABORTED,
  Status.UNAVAILABLE,
];

/**
 * Returns whether the same call may succeed later, because the request itself was valid.
 * @param {RaftogramError} error
 */
export const isPassing = (error) => error.reason !== 'CLOSED' && PASSING.includes(error.code);

/**
 * Returns whether a call that has failed may have been stored all the same.
 * @param {{wasLost?: boolean, wasSent?: boolean}} call
 * @param {RaftogramError} error
 */
export function mayHaveRun({ wasLost, wasSent }, error) {
  if (wasLost) return true;
  const { reason, code } = error;
  return error instanceof RpcError ? reason === 'COMMIT_UNKNOWN' || (!reason && code > 0) : Boolean(wasSent);
}
