// Where a consumer's messages come from: one channel, or all that it may read. inbox.js has the third source.
import { Status } from '../../../web/raftogram.js';
import { AccessLostError, CursorTrimmedError, gapAfterZero, typed } from './errors.js';
import { isLost } from './marks.js';
import { MessageStream } from './stream.js';
import { Wakeup, persist } from './waiting.js';

/**
 * @typedef {AsyncGenerator<[import('./marks.js').Place, import('./index.js').StoredMessage], void>} Source
 *
 * @typedef {object} Reader
 * @property {import('./index.js').Client} client
 * @property {string} readerId '' for the caller
 * @property {string} name
 * @property {boolean} direct
 * @property {'' | 'text' | 'base64'} encoding
 * @property {boolean} fromNow
 * @property {AbortSignal} signal ends the source with CANCELLED
 * @property {(method: string, params: object) => Promise<any>} call fails on any cluster but the first
 * @property {() => string} clusterId of the first response
 * @property {(error: CursorTrimmedError) => Promise<string>} skip returns the cursor after the gap, or throws
 * @property {(error: AccessLostError) => Promise<void>} drop
 * @property {(place: import('./marks.js').Place, message: import('./index.js').StoredMessage) => import('./index.js').Delivery} delivery
 * @property {(place: import('./marks.js').Place, sequence: string) => void} finish for a message that the source does not yield
 * @property {(error: unknown) => void} fail ends the consumer
 * @property {(text: string) => Promise<string>} replyId
 */

const PAGE_MESSAGES = 500;
const SEQUENCE_MAX = String(2n ** 63n - 1n);

/**
 * A mark only grows, so marking 0 just returns it. It ends with the channel.
 * @param {Reader} reader
 * @param {string} channelId
 * @returns {Promise<string>}
 */
export async function readMark({ call, readerId }, channelId, sequence = '0') {
  return (await persist(() => call('MarkRead', { channelId, readerId, sequence }))).sequence;
}

/**
 * @param {Reader} reader
 * @param {Array<import('./marks.js').Place & {sequence: string}>} marks
 */
export function storeMarks({ call, readerId }, marks) {
  return Promise.all(
    marks.map((mark) =>
      persist(() => call('MarkRead', { ...mark, readerId })).catch((error) => {
        if (!isLost(error)) throw error;
      }),
    ),
  );
}

/** @param {Reader} reader */
async function skipChannels(reader) {
  for (let afterChannelId = ''; ;) {
    /** @type {import('./index.js').Methods['ListUnread'][1]} */
    const { rows, hasMore } = await persist(() =>
      reader.call('ListUnread', { readerId: reader.readerId, afterChannelId }),
    );
    await storeMarks(
      reader,
      rows
        .filter((row) => row.readSequence !== row.lastSequence)
        .map(({ channelId, lastSequence }) => ({ channelId, sequence: lastSequence })),
    );
    if (!hasMore) return;
    afterChannelId = rows[rows.length - 1].channelId;
  }
}

/**
 * @param {Reader} reader
 * @param {string} channelId
 * @returns {Source}
 */
export async function* oneChannel(reader, channelId) {
  const { client, encoding, signal } = reader;
  for (let afterSequence = await readMark(reader, channelId, reader.fromNow ? SEQUENCE_MAX : '0'); ;) {
    try {
      const stream = new MessageStream(client, channelId, {
        afterSequence,
        clusterId: reader.clusterId(),
        encoding,
        signal,
      });
      for await (const message of stream) yield [{ channelId }, message];
      return;
    } catch (error) {
      if (!(error instanceof CursorTrimmedError)) throw typed(error, channelId, true);
      afterSequence = await reader.skip(error);
    }
  }
}

/**
 * @typedef {object} Position
 * @property {string | undefined} cursor undefined until the mark is known
 * @property {string} endAtStart
 * @property {string} end
 * @property {string} [movedTo] the new id, once the channel was made private
 */

/**
 * Channels take turns, a page at a time.
 * @param {Reader} reader
 * @returns {Source}
 */
export async function* allChannels(reader) {
  const { client, readerId, signal } = reader;
  if (reader.fromNow) await skipChannels(reader);
  /** @type {Map<string, Position>} */
  const positions = new Map();
  /** @type {Set<string>} channels that have changed, or have more to read */
  const due = new Set();
  const wakeup = new Wakeup();
  const wake = () => wakeup.wake();
  let failure = null;
  let wasOpen = false;
  const watch = client.watchChannels(
    { readerId },
    {
      onChanges(changes) {
        wasOpen = true;
        reader.clusterId();
        for (const change of changes) {
          const { channelId } = change.channel;
          if (!change.isGone) {
            const end = change.channel.lastSequence;
            const known = positions.get(channelId) ?? { cursor: change.unread?.readSequence, endAtStart: end };
            positions.set(channelId, Object.assign(known, { end }));
          }
          const position = positions.get(channelId);
          if (!position) continue;
          if (change.isGone) position.movedTo = change.movedTo;
          due.add(channelId);
        }
        wake();
      },
      onEnd(error) {
        failure = typed(error, '', wasOpen);
      },
      onState: wake,
    },
  );
  signal.addEventListener('abort', wake);
  try {
    while (!signal.aborted && watch.state !== 'ended') {
      const [channelId] = due;
      if (channelId === undefined) {
        await wakeup.wait();
        continue;
      }
      due.delete(channelId);
      const position = /** @type {Position} */ (positions.get(channelId));
      try {
        if (!watch.channels.has(channelId)) {
          const reason = position.movedTo ? 'CHANNEL_MOVED' : 'CHANNEL_NOT_FOUND';
          throw new AccessLostError(channelId, {
            code: Status.NOT_FOUND,
            reason,
            data: { channelId: position.movedTo },
          });
        }
        const { messages, hasMore } = await readPage(reader, channelId, position);
        if (hasMore) due.add(channelId);
        for (const message of messages) {
          position.cursor = message.sequence;
          yield [{ channelId }, message];
        }
      } catch (cause) {
        const error = typed(cause, channelId, true);
        if (error instanceof CursorTrimmedError) {
          position.cursor = await reader.skip(error);
          due.add(channelId);
        } else if (error instanceof AccessLostError && error.code !== Status.UNAUTHENTICATED) {
          positions.delete(channelId);
          due.delete(channelId);
          await reader.drop(error);
        } else {
          throw error;
        }
      }
    }
    if (failure) throw failure;
  } finally {
    signal.removeEventListener('abort', wake);
    watch.close();
  }
}

/**
 * @param {Reader} reader
 * @param {string} channelId
 * @param {Position} position
 * @returns {Promise<{messages: import('./index.js').StoredMessage[], hasMore: boolean}>}
 */
async function readPage(reader, channelId, position) {
  const afterSequence = (position.cursor ??= await readMark(reader, channelId));
  if (BigInt(afterSequence) >= BigInt(position.end)) return { messages: [], hasMore: false };
  const page = await persist(() =>
    reader.call('ReadHistory', { channelId, afterSequence, limit: PAGE_MESSAGES, encoding: reader.encoding }),
  );
  const gap = afterSequence === '0' && gapAfterZero(channelId, page.messages, position.endAtStart, position.end);
  if (gap) throw gap;
  return page;
}
