// Reads the replies to one message: those in its thread, which have an index, and the plain ones, which only ReadReplies finds.
import { SCAN_CALLS_MAX } from './transcript.js';

/** @typedef {import('../raftogram.js').StoredMessage} StoredMessage */

/**
 * Beside a thread, the scan is one call. It also finds the replies that came after the index was read.
 * @param {import('./history.js').History} history
 * @param {number} root
 * @param {number} after
 * @param {number} limit of each kind
 * @returns {Promise<{messages: StoredMessage[], hasMore: boolean, scanned: number}>} `messages` is complete up to `scanned`
 */
export async function readReplies(history, root, after, limit) {
  const thread = await history.thread(root, after, limit);
  const isIndexed = thread.messages.length > 0;
  const found = [];
  let scan = { scanned: after, hasMore: true };
  for (let calls = 0; scan.hasMore && found.length < limit && calls < (isIndexed ? 1 : SCAN_CALLS_MAX); calls += 1) {
    const { messages, ...next } = await history.replies([root], scan.scanned, limit - found.length);
    found.push(...messages);
    scan = next;
  }
  if (!isIndexed) return { messages: found, ...scan };
  const cut = [thread.hasMore ? thread.messages : [], scan.hasMore && found.length >= limit ? found : []];
  const end = Math.min(...cut.map((page) => Number(page.at(-1)?.sequence ?? Infinity)));
  const bySequence = new Map([...thread.messages, ...found].map((message) => [Number(message.sequence), message]));
  const messages = [...bySequence]
    .filter(([sequence]) => sequence <= end)
    .sort(([a], [b]) => a - b)
    .map(([, message]) => message);
  return { messages, hasMore: end < Infinity, scanned: Number(messages.at(-1)?.sequence ?? end) };
}
