// The three errors after which a reader cannot simply continue.
import { RaftogramError, Status } from '../../../web/raftogram.js';

export class CursorTrimmedError extends RaftogramError {
  /** @param {string} channelId @param {string} firstSequence @param {string} lastSequence */
  constructor(channelId, firstSequence, lastSequence) {
    super(`messages of ${channelId} were trimmed before they were read: the oldest is now ${firstSequence}`, {
      code: Status.OUT_OF_RANGE,
      data: { reason: 'CURSOR_TRIMMED', firstSequence, lastSequence },
    });
    this.channelId = channelId;
    this.firstSequence = firstSequence;
    this.lastSequence = lastSequence;
  }
}

export class ClusterChangedError extends RaftogramError {
  constructor(message = 'the cluster was restored or replaced: its sequences are not the old ones') {
    super(message, { code: Status.FAILED_PRECONDITION, data: { reason: 'CLUSTER_CHANGED' } });
  }
}

export class AccessLostError extends RaftogramError {
  /** @param {string} channelId @param {{code: number, reason: string, data?: Record<string, unknown>}} cause */
  constructor(channelId, { code, reason, data }) {
    super(`${channelId || 'the list of channels'} can no longer be read: ${reason}`, {
      code,
      data: { ...data, reason },
    });
    this.channelId = channelId;
    this.movedTo = reason === 'CHANNEL_MOVED' ? String(data?.channelId ?? '') : '';
  }
}

/**
 * Returns the error with its own type, if it has one.
 * @param {any} error
 * @param {string} [channelId]
 * @param {boolean} [hadAccess] the caller has read this channel before
 */
export function typed(error, channelId = '', hadAccess = false) {
  if (!(error instanceof RaftogramError)) return error;
  const { reason, data, outcomeUnknown, clientMessageId } = error;
  if (reason === 'CLUSTER_CHANGED')
    return Object.assign(new ClusterChangedError(error.message), { outcomeUnknown, clientMessageId });
  if (reason === 'CURSOR_TRIMMED')
    return new CursorTrimmedError(channelId, String(data.firstSequence), String(data.lastSequence));
  const isDenied = reason === 'FORBIDDEN' || reason === 'CHANNEL_NOT_FOUND' || error.code === Status.UNAUTHENTICATED;
  const isLost =
    ['REMOVED_FROM_CHANNEL', 'CHANNEL_DELETED', 'CHANNEL_MOVED'].includes(reason) || (hadAccess && isDenied);
  return isLost ? new AccessLostError(channelId, error) : error;
}

/**
 * The server starts the cursor 0 at the oldest message, so only the reader can tell that it has missed some.
 * @param {string} channelId
 * @param {import('./index.js').StoredMessage[]} page the first one after the cursor 0
 * @param {string} endAtStart the channel's last sequence when the reader began
 * @param {string} end its last sequence, as far as known now
 */
export function gapAfterZero(channelId, page, endAtStart, end) {
  if (page.length === 0 || BigInt(page[0].sequence) <= BigInt(endAtStart) + 1n) return null;
  const { sequence } = page[page.length - 1];
  return new CursorTrimmedError(channelId, page[0].sequence, BigInt(end) > BigInt(sequence) ? end : sequence);
}
