// Finds the messages in a range of a channel. A sequence is also taken by each reaction, edit, deletion and change
// of members, so the difference of two sequences is not a number of messages.
import { editorOf, isPlain } from '../lib/story.js';
import { t, tn } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').StoredMessage} Message */
/**
 * @typedef {object} Scan
 * @property {(Message & {editorId: string})[]} messages `editorId` wrote the current text, if the author did not
 * @property {Message[]} ends the final EDITs of streamed answers that began before the range
 * @property {Set<number>} changed the messages that the range edits or deletes, also earlier ones
 * @property {boolean} isWhole
 */

const PAGE = 1000; // the limit of ReadHistory
const PAGES_MAX = 5;

/**
 * The messages after `after` and up to `last` that are not deleted, newest first, with the edits of that range
 * applied. Of a long range only the end is read.
 * @param {Pick<import('../raftogram.js').Client, 'call'>} client
 * @param {string} channelId
 * @param {number} after
 * @param {number} last
 * @returns {Promise<Scan>}
 */
export async function scanHistory(client, channelId, after, last) {
  /** @type {Scan['messages']} */
  const messages = [];
  /** @type {Map<string | undefined, Message>} */
  const edits = new Map();
  /** @type {Message[]} */
  const ends = [];
  const changed = new Set();
  const currentOf = (/** @type {Message} */ version, /** @type {string | undefined} */ sequence) => {
    const newest = edits.get(sequence) ?? version;
    const { text, mentioned, linkPreviews } = newest;
    return { text, mentioned, linkPreviews, editorId: editorOf(newest, version) };
  };
  let end = last;
  for (let pages = 0; end > after && pages < PAGES_MAX; pages += 1) {
    const params = {
      channelId,
      encoding: /** @type {const} */ ('text'),
      withoutPreviewImages: true,
      beforeSequence: String(end + 1),
      limit: Math.min(PAGE, end - after),
    };
    const page = await client.call('ReadHistory', params, { retry: true });
    end = page.hasMore && page.messages.length > 0 ? Number(page.messages[0].sequence) - 1 : after;
    for (const message of page.messages.reverse()) {
      if (message.kind === 'EDIT' && !message.isDeleted && !edits.has(message.targetSequence))
        edits.set(message.targetSequence, message);
      if (message.kind === 'EDIT' || message.kind === 'DELETE') changed.add(Number(message.targetSequence));
      if (message.isStreamEnd && edits.has(message.targetSequence) && Number(message.targetSequence) <= after)
        ends.push({ ...message, ...currentOf(message, message.targetSequence) });
      if (!isPlain(message) || message.isDeleted || Number(message.sequence) <= after) continue;
      messages.push({
        ...message,
        ...currentOf(message, message.sequence),
        ...(message.isStreaming && { isStreaming: !edits.has(message.sequence) }),
      });
    }
  }
  return { messages, ends, changed, isWhole: end <= after };
}

/**
 * "12 messages", or "at least 4,210 messages".
 * @param {Scan} scan
 */
export function countText({ messages, isWhole }) {
  if (isWhole) return tn('{count} message', '{count} messages', messages.length);
  return messages.length > 0
    ? tn('at least {count} message', 'at least {count} messages', messages.length)
    : t('an unknown number of messages');
}
