// Moves the cluster's marks past the opened inbox items that nothing unread precedes. Programs and IRC know only the marks.
import { hasRow, isKnownTo, isPlain } from '../lib/story.js';
import { History } from '../messages/history.js';
import { overrides } from '../store/overrides.js';
import { session } from '../store/state.js';
import { scanInbox } from './inbox_scan.js';
import { byPlace } from './read_all.js';

/** @typedef {import('../app.js').Parts} Parts */
/** @typedef {import('../store/overrides.js').Item} Item */

const CHANNELS_MAX = 20; // in one check
const ROWS = 20; // after a mark

/** @type {Set<string>} the states of the channels that the last check has looked at */
let checked = new Set();

/** @type {(unread: number[], opened: Item[]) => number | undefined} The last of the opened ones with which `unread` begins. */
function endOfRun(unread, opened) {
  const next = unread.findIndex((sequence) => !opened.some((item) => item.sequence === sequence));
  return unread[(next < 0 ? unread.length : next) - 1];
}

/** @type {(parts: Parts, channelId: string, read: number) => Promise<number[]>} */
async function unreadMessages({ client, person }, channelId, read) {
  const { messages } = await new History(client, channelId).after(read, ROWS);
  return messages
    .filter(
      (message) =>
        isPlain(message) &&
        hasRow(message) &&
        !message.isImported &&
        !message.isDeleted &&
        !isKnownTo(message, person.name),
    )
    .map(({ sequence }) => Number(sequence));
}

/** @param {Parts} parts Of a channel that the user has not joined, only the inbox's items are unread. */
export async function markOpened(parts) {
  const { client, channels } = parts;
  const states = new Set();
  /** @type {ReturnType<typeof scanInbox> | undefined} */
  let scan;
  /** @param {string} channelId */
  async function unreadItems(channelId) {
    const { items, isWhole } = await (scan ??= scanInbox(client, true));
    return isWhole
      ? items
          .filter((item) => item.channelId === channelId && !item.root)
          .map(({ sequence }) => sequence)
          .sort((a, b) => a - b)
      : [];
  }
  for (const opened of byPlace(
    session.overridden.filter((item) => !item.root && !item.isRead && overrides.isOpened(item)),
  ).slice(0, CHANNELS_MAX)) {
    const [{ channelId }] = opened;
    const marks = channels.isListed(channelId) ? (channels.get(channelId).marks ?? { read: 0 }) : null;
    const state = `${marks?.read} ${opened.map(({ sequence }) => sequence)} ${channelId}`;
    states.add(state);
    if (checked.has(state)) continue;
    const unread = await (marks ? unreadMessages(parts, channelId, marks.read) : unreadItems(channelId));
    const end = endOfRun(
      unread,
      opened.filter((item) => overrides.isOpened(item)),
    );
    if (end) channels.readTo(channelId, end);
  }
  checked = states;
}
