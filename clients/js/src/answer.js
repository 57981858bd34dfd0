// Fills a streamed answer from an iterator.
import { newClientMessageId } from '../../../web/raftogram.js';
import { jsonOf } from './arguments.js';

const WAITING_UNITS_MAX = 16 * 1024;

/**
 * Keeps one call in flight. The pieces that arrive meanwhile are joined for the next.
 * @param {import('./index.js').Pieces} pieces
 * @param {(text: string, isFirst: boolean) => Promise<unknown>} append
 */
async function appendAll(pieces, append) {
  let [waiting, count, hasFailed] = ['', 0, false];
  /** @type {Promise<unknown>} */
  let sent = Promise.resolve();
  const flush = () => {
    const text = waiting;
    waiting = '';
    return append(text, count++ === 0);
  };
  try {
    for await (const piece of pieces) {
      if (typeof piece !== 'string') throw new TypeError(`a piece must be a string, not of type ${typeof piece}`);
      if (piece && !waiting) {
        sent = sent.then(flush);
        sent.catch(() => {
          hasFailed = true;
        });
      }
      waiting += piece;
      if (hasFailed || waiting.length >= WAITING_UNITS_MAX) await sent;
    }
  } finally {
    await sent;
  }
}

/**
 * @param {import('./index.js').Client} client
 * @param {{channelId: string, sequence: string}} answer
 * @param {import('./index.js').Pieces} pieces
 * @param {import('./index.js').AnswerOptions} options
 */
export async function streamAnswer(client, answer, pieces, { layout, mentioned, ...options }) {
  const request = () => ({ ...answer, clientMessageId: newClientMessageId() });
  try {
    await appendAll(pieces, (text, replacesText) =>
      client.call('AppendStream', { ...request(), text, replacesText }, options),
    );
    await client.call('StopStream', { ...request(), mentioned, layout: jsonOf(layout) }, options);
    return true;
  } catch (error) {
    if (/** @type {any} */ (error)?.reason === 'NOT_STREAMING') return false;
    await client.call('StopStream', { ...request(), mentioned }, options).catch(() => {}); // The first error matters.
    throw error;
  }
}
