// "Mark all as read": the question, and the undo. The cluster's marks move at once, so the undo consists of overrides.
// Conversations with customers stay unread: they are an agent's queue, and the customers would be shown "Seen".
import { sentences, t, tn } from '../languages/translate.js';
import { confirmed } from '../lib/confirm.js';
import { part } from '../lib/dom.js';
import { memory } from '../lib/memory.js';
import { actions } from '../store/actions.js';
import { markEntry, overrides } from '../store/overrides.js';
import { session, slices, tab } from '../store/state.js';
import { scanInbox } from './inbox_scan.js';

/** @typedef {import('../app.js').Parts} Parts */
/** @typedef {import('../store/overrides.js').Item} Item */
/** @typedef {import('../store/overrides.js').Mark} Mark */

const ENDS_MAX = 2000; // conversations whose last sequence the action stores

/** @type {(counts: any) => Mark} The mark that would bring back what is unread in a channel now. */
export function unreadPart({ channelId, marks, lastSequence, unread, mentions }) {
  const read = marks ? Math.max(marks.read, memory.markIn(channelId)) : (memory.readIn(channelId) ?? 0);
  return {
    sequence: Math.min(memory.unreadMarkIn(channelId)?.sequence ?? Infinity, read + 1),
    count: unread,
    last: lastSequence,
    mentions,
  };
}

/** @type {(items: Item[]) => Item[][]} By channel and thread, each in ascending order and without repeats. */
export function byPlace(items) {
  /** @type {Map<string, Map<number, Item>>} */
  const places = new Map();
  for (const item of items) {
    const key = `${item.root}/${item.channelId}`;
    places.set(key, (places.get(key) ?? new Map()).set(item.sequence, item));
  }
  return [...places.values()].map((place) => [...place.values()].sort((a, b) => a.sequence - b.sequence));
}

/** @type {(place: Item[]) => Mark} */
export const markOf = (place) => ({
  sequence: place[0].sequence,
  count: place.length,
  sinceMs: place[0].unixMs,
  last: place.at(-1)?.sequence,
});

/** @type {(unread: {unread: number}[], totals: {inbox: number}) => string} */
function question(unread, totals) {
  const count = unread.reduce((sum, counts) => sum + counts.unread, 0);
  return sentences(
    unread.length > 0 && tn('This clears {count} unread message.', 'This clears {count} unread messages.', count),
    unread.length > 0 && tn('It affects {count} conversation.', 'It affects {count} conversations.', unread.length),
    totals.inbox > 99
      ? t('Over 99 messages in your inbox will no longer be new.')
      : totals.inbox > 0 &&
          tn(
            '{count} message in your inbox will no longer be new.',
            '{count} messages in your inbox will no longer be new.',
            totals.inbox,
          ),
    t('You can undo it afterwards.'),
  );
}

/**
 * @param {Parts} parts
 * @param {Map<string, Mark>} marks of the sidebar's channels
 * @param {Item[]} items that were cleared
 * @param {number} quietSinceMs for a channel without any
 * @param {import('../store/overrides.js').Entry[]} entries from before. Without the new marks, a check would remove the opened ones.
 */
function restore({ channels, attention }, marks, items, quietSinceMs, entries) {
  if (!attention.isOn) {
    memory.keepUnreadMarks(marks);
    for (const channelId of marks.keys()) channels.recount(channelId);
    return;
  }
  const places = byPlace(items);
  session.overridden = places.flat().map((item) => ({ ...item, isRead: item.isRead || !actions.get('readInbox', '') })); // until the next check
  const sinceIn = (/** @type {string} */ channelId) =>
    places.find(([item]) => item.channelId === channelId && !item.root)?.[0].unixMs ?? quietSinceMs;
  overrides.change([
    ...entries,
    ...places.map((place) => markEntry(place[0].channelId, place[0].root, markOf(place))),
    ...[...marks].map(([channelId, mark]) =>
      markEntry(channelId, 0, { ...mark, sinceMs: quietSinceMs && sinceIn(channelId) }),
    ),
  ]);
}

/** @type {(parts: Parts) => Promise<boolean>} What arrives while the question is open stays unread. */
export async function askToReadAll(parts) {
  const { client, channels, attention, sidebar } = parts;
  if (document.getElementById('confirm-dialog')) return false;
  const isCleared = (/** @type {string} */ channelId) => !channels.about(channelId)?.hasEndUsers;
  const unread = channels.unread.filter(({ channelId }) => isCleared(channelId));
  const entries = overrides.entries.filter(([channelId]) => isCleared(channelId));
  const { overridden } = session;
  const marks = new Map(unread.map((counts) => [counts.channelId, unreadPart(counts)]));
  const ends = slices.counts
    .values()
    .slice(0, ENDS_MAX)
    .map(({ channelId, lastSequence }) => [channelId, lastSequence]);
  const untilMs = tab.isConnected ? Date.now() : tab.disconnectedAtMs; // the user knows of no later item
  const hasInbox = session.inboxUnread > 0;
  /** @type {{items: Item[], isWhole: boolean} | undefined} */
  let found = hasInbox ? undefined : { items: [], isWhole: true };
  if (hasInbox && tab.isConnected)
    scanInbox(client, true).then(
      (scan) => {
        found = scan;
      },
      () => {},
    );
  const text = question(unread, channels.totals);
  if (!(await confirmed({ title: t('Mark all as read?'), text, action: t('Mark as read') }))) return false;

  const known = found; // a later response may lack what is marked now
  const cleared = [...overridden, ...(known?.items ?? [])];
  attention.onCleared = (item) => cleared.push(item);
  overrides.change(
    entries.filter(([, field]) => field[0] === 'u').map(([channelId, field]) => [channelId, field, null]),
  );
  channels.readAll(unread);
  const newestMs = known && (known.items[0]?.unixMs ?? 0);
  if (hasInbox)
    attention.attempt(t('The inbox was not marked as read.'), () =>
      actions.submit('readInbox', '', { untilMs, ends, newestMs }),
    );
  sidebar.tell(t('Everything is marked as read.'), () => {
    sidebar.tell('');
    const isWaiting = actions.get('readInbox', '') && cleared.length === overridden.length;
    if (isWaiting)
      attention.attempt(t('That was not undone.'), () =>
        actions.submit('readInbox', '', { untilMs: 0, ends: [], newestMs: 0 }),
      );
    restore(parts, marks, cleared, known?.isWhole ? untilMs : 0, entries);
  });
  part('sidebar-undo').focus();
  return true;
}
