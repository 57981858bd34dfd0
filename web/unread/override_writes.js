// Writes the overrides to the preferences. Those have no compare-and-set, so each lists the stamps of its latest writes.
// A tab that misses its stamp there knows that another device has written over it.
import { tintOf } from '../lib/format.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { memory } from '../lib/memory.js';
import { isTransient } from '../store/actions.js';
import { PREFIX, entriesOf, merged, toMark } from '../store/overrides.js';
import { slices } from '../store/state.js';

/** @typedef {import('../store/overrides.js').Entry} Entry */

const STAMPS_MAX = 8;
const STEP_MAX = 1e6; // a stamp is the previous one plus a random step

/** @type {Map<string, {entry: Entry, stamp: number}>} this tab's writes, until their stamps leave the lists */
const written = new Map();

/** @param {Entry} entry */
export const slotOf = ([channelId, field]) => `${field}/${channelId}`;

/** @param {Entry} entry */
const keyOf = ([channelId]) => PREFIX + tintOf(channelId);

/** @type {(text?: string) => number[]} In ascending order. */
const stampsOf = (text = '') => /\["",\[(\d{1,15}(?:,\d{1,15})*)\]\]\]$/.exec(text)?.[1].split(',').map(Number) ?? [];

/** Returns, once, the changes of this tab that the preferences have lost. */
export function takeLost() {
  const lost = [];
  for (const [slot, { entry, stamp }] of written) {
    const stamps = stampsOf(slices.preferences.get(keyOf(entry)));
    if (stamps.includes(stamp)) continue;
    written.delete(slot);
    if (stamps.length > 0 && (stamps.length < STAMPS_MAX || stamps[0] < stamp)) lost.push(entry);
  }
  return lost;
}

/** @type {(parts: import('../app.js').Parts, args: {entries: Entry[]}) => Promise<void>} Writes them on top of what the cluster has now. */
export async function storeOverrides({ client, channels, attention, sidebar }, { entries }) {
  const { preferences } = await client.call('ListPreferences', {}, CALL_OPTIONS);
  for (const key of new Set(entries.map(keyOf))) {
    const own = entries.filter((entry) => keyOf(entry) === key);
    const text = preferences.find((other) => other.key === key)?.value ?? '';
    const all = merged([...entriesOf(text), ...own]);
    if (!text && all.size === 0) continue;
    const stamps = stampsOf(text).slice(1 - STAMPS_MAX);
    const stamp = (stamps.at(-1) ?? 0) + 1 + Math.floor(Math.random() * STEP_MAX);
    try {
      await attention.prefer(key, JSON.stringify([...all, ['', [...stamps, stamp]]]));
      for (const entry of own) written.set(slotOf(entry), { entry, stamp });
    } catch (error) {
      if (isTransient(error)) throw error;
      memory.keepUnreadMarks(own.filter(([, field]) => field === 'u0').map(([channelId, , value]) => [channelId, value ? toMark(value) : undefined]));
      sidebar.tell('Your account cannot store more unread marks. Conversations stay unread in this browser only.');
    }
  }
  // Preferences are not announced, but a mark is, even one that does not move.
  const [channelId] = entries.find(([id]) => channels.isListed(id)) ?? [channels.sorted.at(-1)?.channelId];
  client.call('MarkRead', { channelId, sequence: 0 }).catch(() => {}); // the other devices also poll
}
