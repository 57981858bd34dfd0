// Marks items of the inbox as read. Each is read once the mark of its channel or thread has passed it.

/** @typedef {import('./inbox_cards.js').InboxItem} InboxItem */

const PAGE = 100;
const PAGES_MAX = 100; // for one click; the inbox goes on counting what is left

/** @param {{channelId: string, message: import('../raftogram.js').StoredMessage}} item */
const markOf = ({ channelId, message: { sequence, threadSequence, isThreadOnly } }) => ({
  channelId,
  sequence,
  rootSequence: isThreadOnly ? threadSequence : undefined,
});

/**
 * @param {Pick<import('../raftogram.js').Client, 'call'>} client
 * @param {import('../raftogram.js').CallOptions} options
 * @param {(mark: ReturnType<typeof markOf>) => void} onMarked
 * @param {(items: InboxItem[]) => InboxItem[]} choose the others stay unread
 */
export async function readInbox(client, options, onMarked, choose = (items) => items) {
  const items = [];
  /** @type {string} */
  let pageToken = '';
  for (let pages = 0; pages === 0 || (pageToken && pages < PAGES_MAX); pages += 1) {
    /** @type {import('../raftogram.js').Methods['ListInbox'][1]} */
    const page = await client.call('ListInbox', { unreadOnly: true, limit: PAGE, pageToken }, options);
    items.push(...page.items);
    pageToken = page.nextPageToken;
  }
  const marked = new Set();
  for (const mark of choose(items).map(markOf)) {
    const place = `${mark.rootSequence}/${mark.channelId}`;
    if (marked.has(place)) continue; // the newest item comes first
    marked.add(place);
    await client.call('MarkRead', mark, options);
    onMarked(mark);
  }
}
