// Where the panel's lists come from: the inbox, the followed threads and the saved messages.
import { t, tn } from '../languages/translate.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { History } from '../messages/history.js';
import { messageHash, threadHash } from '../messages/message_rows.js';
import { Transcript } from '../messages/transcript.js';
import { SAVED } from './attention.js';
import { cardsOf, marksOf } from './inbox_cards.js';
import { GONE } from './list_row.js';
import { actions, followThread, markRead } from '../store/actions.js';
import { itemOf, overrides } from '../store/overrides.js';
import { memory } from '../lib/memory.js';
import { authorOf, hasRow, isPlain } from '../lib/story.js';
import { session, tab } from '../store/state.js';

/** @typedef {import('./attention.js').Attention} Attention */
/**
 * @typedef {object} Item
 * @property {string} key
 * @property {import('../raftogram.js').SearchHit} [hit] none: the message is gone
 * @property {Pick<import('../raftogram.js').SearchHit, 'message' | 'text'> | null} [root] names its thread; null: that message is gone
 * @property {string} [href] if not that of the hit
 * @property {string} note
 * @property {boolean} [isUnread]
 * @property {() => void} [onOpen]
 * @property {[label: string, run: () => Promise<unknown>]} [action] resolves to false if it is deferred
 */
/** @typedef {import('./channel_cache.js').ChannelCache<Promise<Item['hit']>>} Cache lasts while the panel is open */
/**
 * @typedef {object} List
 * @property {string} title
 * @property {string} empty
 * @property {boolean} [hasUnread] it can be limited to what is unread
 * @property {(attention: Attention) => string} stateOf changes when the list may have
 * @property {(attention: Attention, options: {limit: number, unreadOnly: boolean, cache: Cache}) =>
 *   Promise<{items: Item[], hasMore: boolean, isStale?: boolean, remark?: string}>} load
 */

const PAGE = 100;
const PAGES_MAX = 10; // in one load
const DIRECT_ROWS = 5; // in which a direct conversation's newest message of another person is sought
const EMPTY_PAGES_MAX = 100; // beside those: mentions in channels that the user may not read fill them
/** @type {Record<string, string>} */
const REASONS = {
  MENTION: t('Mentions you'),
  EVERYONE: t('Mentions everybody'),
  REPLY: t('Reply to you|noun'),
  REASON_UNSPECIFIED: '',
};
const CUT = t('Busy threads fill this list. Older items are not shown.');
const FLOODED = t(
  'You were mentioned very often in channels that you cannot read, so older items are not shown. Ask an admin to look into it.',
);
const PARTIAL = t('Threads without recent replies may be missing while the servers index them.');

/**
 * @param {import('../raftogram.js').Client} client
 * @param {string} channelId
 * @param {string} sequence
 * @returns {Promise<Item['hit']>}
 */
async function readMessage(client, channelId, sequence) {
  if (!channelId) return undefined;
  const transcript = new Transcript({ client, channelId, shown: () => [], onChange() {} });
  const stored = await transcript.message(Number(sequence)).catch(() => null);
  transcript.close();
  if (!stored || transcript.isDeleted(stored)) return undefined;
  const { message, editorId } = transcript.viewOf(stored);
  return { channelId, message, text: message.text ?? '', editorId };
}

/**
 * @param {Attention} attention
 * @param {Cache} cache
 * @param {string} channelId
 * @param {string} sequence
 */
const cachedMessage = ({ parts: { client, channels } }, cache, channelId, sequence) =>
  cache.get(channelId, channels.stateOf([channelId]), sequence, () => readMessage(client, channelId, sequence));

/** @type {WeakSet<object>} */
const readInCluster = new WeakSet();

/** @param {import('./inbox_cards.js').InboxItem} stored */
function withOverrides(stored) {
  const item = { ...stored, isRead: !overrides.isNew(itemOf(stored)) };
  if (stored.isRead) readInCluster.add(item);
  return item;
}

/**
 * Whether the channel's mark could also pass what the user has not seen. The inbox may be ahead of the channel's count.
 * @type {(attention: Attention, channelId: string, sequence: string) => boolean}
 */
function mayPassUnseen({ parts: { channels } }, channelId, sequence) {
  const channel = channels.get(channelId);
  return channel?.unread > 1 || (channels.isListed(channelId) && !(channel?.marks?.last >= Number(sequence)));
}

/** @param {number} count */
const newReplies = (count) => tn('{count} new reply', '{count} new replies', count);

/**
 * @param {Attention} attention
 * @param {import('./inbox_cards.js').Card} card
 * @param {{unread: string, replyCount: string}} [counts] of the thread, if the user follows it
 * @returns {Item}
 */
function inboxItem(attention, card, counts) {
  const { channelId, sequence, shown, isThread, unread } = card;
  const isUnread = unread.length > 0;
  const count = Number(counts?.unread ?? unread.filter(({ message }) => message.threadSequence).length);
  const state = !isUnread
    ? counts && tn('{count} reply', '{count} replies', Number(counts.replyCount))
    : count > 0
      ? newReplies(count)
      : t('New|unread message');
  const reason = isThread && shown.reason === 'REPLY' ? '' : REASONS[shown.reason];
  /** @param {import('./inbox_cards.js').InboxItem} item */
  const open = (item) => overrides.open({ ...itemOf(item), isRead: readInCluster.has(item) });
  async function read() {
    const isStored = (
      await Promise.all(
        marksOf(card).map((mark) => {
          if ('rootSequence' in mark) overrides.readThread(channelId, Number(sequence), Number(mark.sequence));
          else if (mayPassUnseen(attention, channelId, sequence))
            return open(unread[unread.length - 1]) ?? tab.isConnected;
          return markRead(mark);
        }),
      )
    ).every(Boolean);
    unread.filter((item) => overrides.isMarked(itemOf(item))).forEach(open);
    if (isStored && isThread) attention.threadChanged(channelId, sequence);
    return isStored;
  }
  // A thread opens at a mention, or else at what is new. Its first message, though, is read only in the channel.
  const oldest = unread.at(-1);
  const isInChannel = !isThread || oldest?.message.sequence === sequence;
  const target = isInChannel ? oldest : isUnread && shown.reason !== 'REPLY' ? shown : undefined;
  const thread = threadHash(channelId, Number(sequence));
  return {
    key: `${sequence}/${channelId}`,
    hit: shown,
    href: isInChannel
      ? messageHash(channelId, Number(sequence))
      : isUnread && (target ?? oldest) === oldest
        ? thread
        : `${thread}/${shown.message.sequence}`,
    onOpen: target && (() => open(target)),
    note: [state, reason].filter(Boolean).join(' · '),
    isUnread,
    action: isUnread ? [t('Mark as read'), read] : undefined,
  };
}

/** @param {Attention} attention newest first */
const unreadDirects = ({ parts: { channels } }) =>
  channels.unread
    .filter(({ channelId, isDirect }) => isDirect && !memory.isMuted(channelId))
    .sort((a, b) => b.lastUnixMs - a.lastUnixMs);

/** @type {WeakMap<Cache, Set<string>>} A direct conversation keeps its card while the panel is open. */
const shownDirects = new WeakMap();

/** @type {(attention: Attention, cache: Cache, channelId: string) => Promise<Item & {isStale: boolean}>} */
async function directItem({ parts: { client, channels } }, cache, channelId) {
  const { unread, lastSequence } = channels.get(channelId);
  const key = `direct ${lastSequence}`; // not translated: a key
  const { value, isStale } = cache.get(channelId, channels.stateOf([channelId]), key, async () => {
    const { messages } = await new History(client, channelId)
      .before(lastSequence + 1, DIRECT_ROWS)
      .catch(() => ({ messages: [] }));
    const rows = messages.filter((message) => isPlain(message) && hasRow(message) && !message.isDeleted);
    const newest = rows.findLast((message) => authorOf(message) !== memory.subject) ?? rows.at(-1);
    return newest && readMessage(client, channelId, newest.sequence);
  });
  async function read() {
    if (memory.unreadMarkIn(channelId)) memory.setUnreadMarkIn(channelId, undefined);
    channels.readTo(channelId, lastSequence);
    return tab.isConnected;
  }
  const note =
    unread > 0 ? tn('{count} new direct message', '{count} new direct messages', unread) : t('Direct message');
  return {
    key: channelId,
    hit: await value,
    href: `#${encodeURIComponent(channelId)}`,
    note,
    isUnread: unread > 0,
    action: unread > 0 ? [t('Mark as read'), read] : undefined,
    isStale,
  };
}

/** @type {List} */
const inbox = {
  title: t('Inbox'),
  empty: t(
    'Nothing here. Unread direct messages, mentions of you, and replies in the threads that you follow, appear in this list.',
  ),
  hasUnread: true,
  stateOf: (attention) =>
    `${attention.threadsState} ${session.overridden.length} ${unreadDirects(attention).map(({ channelId, unread }) => unread + channelId)}`,
  async load(attention, { limit, unreadOnly, cache }) {
    const { client, channels } = attention.parts;
    const directIds = new Set(
      [
        ...((!unreadOnly && shownDirects.get(cache)) || []),
        ...unreadDirects(attention).map(({ channelId }) => channelId),
      ].filter((id) => channels.isListed(id)),
    );
    shownDirects.set(cache, directIds);
    const directs = Promise.all(
      [...directIds].slice(0, limit).map((channelId) => directItem(attention, cache, channelId)),
    );
    const hasMarked = session.overridden.some(({ isRead }) => isRead);
    const found = [];
    /** @type {string} */
    let pageToken = '';
    let [pages, emptyPages] = [0, 0];
    do {
      /** @type {import('../raftogram.js').Methods['ListInbox'][1]} */
      const page = await client.call(
        'ListInbox',
        { unreadOnly: unreadOnly && !hasMarked, limit: PAGE, pageToken },
        CALL_OPTIONS,
      );
      found.push(
        ...page.items
          .map(withOverrides)
          .filter(
            ({ channelId, message, isRead }) =>
              !(unreadOnly && isRead) && (message.isThreadOnly || !directIds.has(channelId)),
          ),
      );
      pageToken = page.nextPageToken;
      if (page.items.length > 0) pages += 1;
      else emptyPages += 1;
    } while (pageToken && cardsOf(found).length < limit && pages < PAGES_MAX && emptyPages < EMPTY_PAGES_MAX);
    const cards = cardsOf(found);
    // One call names most threads. The others are read one by one.
    const followed = cards.some(({ isThread }) => isThread)
      ? await client.call('ListThreads', { limit: PAGE }).catch(() => null)
      : null;
    /** @type {Item[]} */
    const items = [...(await directs)];
    let isStale = (await directs).some((item) => item.isStale);
    for (const card of cards.slice(0, limit)) {
      const known = followed?.threads.find(
        ({ channelId, thread }) => channelId === card.channelId && thread.rootSequence === card.sequence,
      );
      const item = inboxItem(attention, card, known && overrides.thread(card.channelId, known.thread));
      items.push(item);
      if (card.shown.message.sequence === card.sequence) continue;
      const cached = known ? null : cachedMessage(attention, cache, card.channelId, card.sequence);
      isStale ||= cached?.isStale ?? false;
      item.root = (known?.root ? { message: known.root, text: known.text } : await cached?.value) ?? null;
    }
    const cut = emptyPages === EMPTY_PAGES_MAX ? FLOODED : CUT;
    return {
      items,
      hasMore: Math.max(cards.length, directIds.size) > limit || (pageToken !== '' && cards.length === limit),
      isStale,
      remark: pageToken && cards.length < limit ? cut : '',
    };
  },
};

/**
 * @param {Attention} attention
 * @param {import('../raftogram.js').Methods['ListThreads'][1]['threads'][number]} followed
 * @returns {Item}
 */
function threadItem(attention, { channelId, root, text, editorId, thread }) {
  const { rootSequence, lastUnixMs } = thread;
  const [count, unread] = [Number(thread.replyCount), Number(overrides.thread(channelId, thread).unread)];
  return {
    key: `${rootSequence}/${channelId}`,
    hit: {
      channelId,
      editorId,
      text: root ? text : GONE,
      message: { ...root, timestampUnixMs: count > 0 ? lastUnixMs : (root?.timestampUnixMs ?? Date.now()) },
    },
    href: threadHash(channelId, Number(rootSequence)),
    note:
      unread > 0 ? newReplies(unread) : count > 0 ? tn('{count} reply', '{count} replies', count) : t('No replies yet'),
    isUnread: unread > 0,
    action: [t('Unfollow'), () => followThread(channelId, rootSequence, false)],
  };
}

/** @type {List} */
const threads = {
  title: t('Threads'),
  empty: t('Nothing here. You follow a thread once you begin it, reply in it or are mentioned there.'),
  hasUnread: true,
  stateOf: (attention) => attention.threadsState,
  async load(attention, { limit, unreadOnly }) {
    const found = [];
    /** @type {import('../raftogram.js').Methods['ListThreads'][1]} */
    let page = { threads: [], nextPageToken: '', isPartial: false };
    do {
      page = await attention.parts.client.call(
        'ListThreads',
        {
          unreadOnly: unreadOnly && !session.overridden.some(({ root, isRead }) => root && isRead),
          limit: limit - found.length,
          pageToken: page.nextPageToken,
        },
        CALL_OPTIONS,
      );
      found.push(...page.threads);
    } while (page.nextPageToken && found.length < limit);
    const items = found
      .map((followed) => threadItem(attention, followed))
      .filter(({ isUnread }) => isUnread || !unreadOnly);
    return { items, hasMore: page.nextPageToken !== '', remark: page.isPartial && !unreadOnly ? PARTIAL : '' };
  },
};

/** @param {Attention} attention */
const savedKeys = ({ savedTimes }) => [...savedTimes].sort(([, a], [, b]) => Number(b) - Number(a)).map(([key]) => key);

/** @type {List} A preference holds only the place of a message, so its text never outlives the message or the user's access. */
const saved = {
  title: t('Saved for later'),
  empty: t('Nothing here. Choose “Save for later” on a message. Only you see this list.'),
  stateOf: (attention) => savedKeys(attention).join(),
  async load(attention, { limit, cache }) {
    const keys = savedKeys(attention);
    /** @type {Item[]} */
    const items = [];
    let isStale = false;
    for (const key of keys.slice(0, limit)) {
      const [, sequence = '', channelId = ''] = /^(\d+)\/(.+)$/s.exec(key.slice(SAVED.length)) ?? [];
      const cached = cachedMessage(attention, cache, channelId, sequence);
      isStale ||= cached.isStale;
      const remove = () => actions.submit('save', key, { value: '' });
      items.push({ key, hit: await cached.value, note: '', action: [t('Remove|from the saved messages'), remove] });
    }
    return { items, hasMore: keys.length > limit, isStale };
  },
};

export const LISTS = { inbox, threads, saved };
