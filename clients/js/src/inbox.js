// A consumer's source for its inbox: the unread items, oldest first.
import { base64FromBytes, payloadBytes } from '../../../web/raftogram.js';
import { Directs } from './direct.js';
import { encoded } from './encoding.js';
import { typed } from './errors.js';
import { keyOf } from './marks.js';
import { storeMarks } from './sources.js';
import { Wakeup, persist } from './waiting.js';

/**
 * @typedef {import('./index.js').Methods['ListInbox'][1]} Page
 * @typedef {Page['items'][number]} Item
 * @typedef {import('./sources.js').Reader} Reader
 */

/** @param {Item} item */
const placeOf = ({ channelId, message }) => ({
  channelId,
  rootSequence: message.isThreadOnly ? message.threadSequence : undefined,
});

/** @param {Reader} reader @param {string} pageToken @returns {Promise<Page>} */
const list = ({ call, readerId }, pageToken) =>
  persist(() => call('ListInbox', { readerId, unreadOnly: true, pageToken }));

/** Returns the message with its current text. @param {Item} item @param {Reader['encoding']} encoding */
function messageOf({ message, text, reason, editorId }, encoding) {
  const payload = message.payload || base64FromBytes(payloadBytes({ text })); // An edited message comes without its payload.
  return { ...encoded({ ...message, payload }, encoding), reason, editorId };
}

/** @param {Reader} reader */
async function skipInbox(reader) {
  let token = '';
  do {
    const { items, nextPageToken } = await list(reader, token);
    const newest = new Map(
      items.reverse().map((item) => [keyOf(placeOf(item)), { ...placeOf(item), sequence: item.message.sequence }]),
    );
    await storeMarks(reader, [...newest.values()]);
    token = nextPageToken;
  } while (token);
}

// Reads a list that is newest first from its other end.
class Backlog {
  /** @type {string[]} of the pages to come back to, the oldest last */
  tokens = [];
  /** @type {Map<string, bigint>} by place: items stay unread until their marks are stored */
  #handled = new Map();

  /**
   * Returns the oldest page of items that it has not returned yet, oldest first. It holds one page at a time.
   * @param {Reader} reader
   */
  async take(reader) {
    let token = this.tokens.pop() ?? '';
    const isWhole = token === '';
    const listed = new Set();
    /** @type {Item[]} */
    let oldest = [];
    do {
      const { items, nextPageToken } = await list(reader, token);
      const unhandled = items.filter((item) => {
        const isHandled = this.#isHandled(item);
        if (isHandled) listed.add(keyOf(placeOf(item)));
        return !isHandled;
      });
      if (unhandled.length > 0) {
        oldest = unhandled;
        this.tokens.push(token);
      }
      token = nextPageToken;
    } while (token);
    if (oldest.length > 0) this.tokens.pop();
    if (isWhole) this.#handled = new Map([...this.#handled].filter(([key]) => listed.has(key)));
    for (const item of oldest)
      if (!this.#isHandled(item)) this.#handled.set(keyOf(placeOf(item)), BigInt(item.message.sequence));
    return oldest.reverse();
  }

  /** @param {Item} item */
  #isHandled(item) {
    return BigInt(item.message.sequence) <= (this.#handled.get(keyOf(placeOf(item))) ?? 0n);
  }
}

/**
 * Lists the unread items whenever the watch says that there are some.
 * @param {Reader} reader
 * @param {import('./consumer.js').AppParts} [app]
 * @returns {import('./sources.js').Source}
 */
export async function* inbox(reader, app) {
  const { client, readerId, encoding, signal } = reader;
  const directs = app?.lanes ?? (reader.direct ? new Directs(reader) : null);
  if (reader.fromNow) await Promise.all([skipInbox(reader), directs?.skip()]);
  const backlog = new Backlog();
  const wakeup = new Wakeup();
  const wake = () => wakeup.wake();
  let failure = null;
  let wasOpen = false;
  let isDue = false;
  const watch = client.watchChannels(
    { readerId, joinedOnly: true },
    {
      onChanges(changes, { inboxUnread }) {
        directs?.note(changes);
        if (app?.readsInbox ?? true) isDue ||= inboxUnread > 0 || !wasOpen;
        wasOpen = true;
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
      if (!isDue && !directs?.due.size) {
        await wakeup.wait();
        continue;
      }
      if (directs) yield* directs.next();
      if (!isDue) continue;
      isDue = backlog.tokens.length > 0; // only a whole listing shows that nothing is left
      const items = await backlog.take(reader).catch((error) => {
        throw typed(error, '', true);
      });
      isDue ||= items.length > 0;
      const directIds = await directs?.among(items.map(({ channelId }) => channelId)).catch((error) => {
        throw typed(error, '', true);
      });
      for (const item of items) {
        const isDirect = directIds?.has(item.channelId);
        // The mark of such an item would pass the direct messages before it.
        if (isDirect && !item.message.isThreadOnly) directs?.schedule(item.channelId);
        else yield [placeOf(item), { ...messageOf(item, encoding), ...(isDirect ? { isDirect } : {}) }];
      }
    }
    if (failure) throw failure;
  } finally {
    signal.removeEventListener('abort', wake);
    watch.close();
    await app?.lanes.stop();
  }
}
