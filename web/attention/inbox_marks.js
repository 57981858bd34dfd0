// Marks items of the inbox as read. Each is read once the mark of its channel or thread has passed it.

const PAGE = 100;
const PAGES_MAX = 100; // for one click; the inbox goes on counting what is left

/** @param {{channelId: string, message: import('../raftogram.js').StoredMessage}} item */
const markOf = ({ channelId, message: { sequence, threadSequence, isThreadOnly } }) =>
  ({ channelId, sequence, rootSequence: isThreadOnly ? threadSequence : undefined });

/**
 * @param {Pick<import('../raftogram.js').Client, 'call'>} client
 * @param {import('../raftogram.js').CallOptions} options
 * @param {(mark: ReturnType<typeof markOf>) => void} onMarked
 * @param {(item: Parameters<typeof markOf>[0]) => boolean} isMeant the others stay unread
 */
export async function readInbox(client, options, onMarked, isMeant = () => true) {
  const marked = new Set();
  /** @type {string} */
  let pageToken = '';
  for (let pages = 0; pages === 0 || (pageToken && pages < PAGES_MAX); pages += 1) {
    /** @type {import('../raftogram.js').Methods['ListInbox'][1]} */
    const page = await client.call('ListInbox', { unreadOnly: true, limit: PAGE, pageToken }, options);
    for (const mark of page.items.filter(isMeant).map(markOf)) {
      const place = `${mark.rootSequence}/${mark.channelId}`;
      if (marked.has(place)) continue; // the newest item comes first
      marked.add(place);
      await client.call('MarkRead', mark, options);
      onMarked(mark);
    }
    pageToken = page.nextPageToken;
  }
}
