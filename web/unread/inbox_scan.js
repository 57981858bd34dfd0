// Finds the inbox items that the overrides concern, and removes the overrides that concern nothing any more.
import { itemOf, overrides, toMark } from '../store/overrides.js';
import { session } from '../store/state.js';

/** @typedef {import('../store/overrides.js').Item} Item */
/** @typedef {Pick<import('../raftogram.js').Client, 'call'>} Client */

const FIRST_PAGE = 10;
const PAGE = 100;
const PAGES_MAX = 6;

/** @type {(client: Client, unreadOnly: boolean, sinceMs?: number) => Promise<{items: Item[], isWhole: boolean}>} Newest first. */
export async function scanInbox(client, unreadOnly, sinceMs = 0) {
  const items = [];
  for (let pages = 0, pageToken = ''; pages < PAGES_MAX; pages += 1) {
    /** @type {import('../raftogram.js').Methods['ListInbox'][1]} */
    const page = await client.call('ListInbox', { unreadOnly, limit: pages === 0 && sinceMs > 0 ? FIRST_PAGE : PAGE, pageToken });
    items.push(...page.items.map(itemOf));
    pageToken = page.nextPageToken;
    if (!pageToken || Number(items.at(-1)?.unixMs) < sinceMs) return { items, isWhole: true };
  }
  return { items, isWhole: false };
}

/** @type {(client: Client, isKept: (channelId: string) => boolean) => Promise<void>} `isKept`: its own mark needs no item. */
export async function checkOverrides(client, isKept) {
  const { all, entries } = overrides;
  /** @type {(kind: string, timeOf: (value: number[]) => number) => ReturnType<typeof scanInbox>} */
  const scan = async (kind, timeOf) => {
    const times = entries.filter(([, field]) => field[0] === kind).map(([, , value]) => timeOf(value));
    return times.length > 0 ? scanInbox(client, kind === 'o', Math.min(...times)) : { items: [], isWhole: true };
  };
  const [opened, marked] = await Promise.all([scan('o', ([unixMs]) => unixMs), scan('u', (value) => toMark(value).sinceMs ?? 0)]);
  if (overrides.all !== all) return; // that change starts another check
  const items = [...marked.items.filter((item) => overrides.isMarked(item)), ...opened.items.filter((item) => overrides.isOpened(item) && !overrides.isMarked(item))];
  session.overridden = items;
  if (!opened.isWhole || !marked.isWhole) return;
  const used = new Set(items.flatMap(({ channelId, root, sequence }) => [`u${root}/${channelId}`, `o${sequence}/${channelId}`]));
  overrides.change(entries.filter(([channelId, field]) => !used.has(`${field}/${channelId}`) && !(field === 'u0' && isKept(channelId)))
    .map(([channelId, field]) => [channelId, field, null]));
}
