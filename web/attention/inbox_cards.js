// Turns the items of the inbox into cards: one for a whole thread, and one for each other message.

/** @typedef {import('../raftogram.js').Methods['ListInbox'][1]['items'][number]} InboxItem */
/**
 * @typedef {object} Card
 * @property {string} channelId
 * @property {string} sequence of its thread's first message, or of its only message
 * @property {InboxItem} shown the oldest unread mention, or else the newest unread item, or else the newest
 * @property {boolean} isThread
 * @property {InboxItem[]} unread newest first
 */

/**
 * @param {InboxItem[]} items newest first
 * @returns {Card[]} in the order of their newest items
 */
export function cardsOf(items) {
  /** @type {Map<string, InboxItem[]>} */
  const groups = new Map();
  for (const item of items) {
    const key = `${item.message.threadSequence ?? item.message.sequence}/${item.channelId}`;
    if (!groups.get(key)?.push(item)) groups.set(key, [item]);
  }
  return [...groups.values()].map((group) => {
    const [{ channelId, message }] = group;
    const unread = group.filter(({ isRead }) => !isRead);
    const shown = unread.findLast(({ reason }) => reason === 'MENTION') ?? unread[0] ?? group[0];
    return {
      channelId,
      sequence: message.threadSequence ?? message.sequence,
      shown,
      isThread: Boolean(message.threadSequence),
      unread,
    };
  });
}

/**
 * The requests of MarkRead for a whole card. A thread's mark does not cover its first message.
 * @param {Card} card
 */
export function marksOf({ channelId, sequence, unread }) {
  const reply = unread.find(({ message }) => message.threadSequence);
  return [
    ...(reply ? [{ channelId, sequence: reply.message.sequence, rootSequence: sequence }] : []),
    ...(unread.some(({ message }) => message.sequence === sequence) ? [{ channelId, sequence }] : []),
  ];
}
