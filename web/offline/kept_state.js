// The stored form of the store's persisted slices: JSON, within limits that do not depend on the size of the team.
import { store } from '../store/state.js';

const ENTRIES_MAX = 2000; // of a slice
const USERS_MAX = 500;
const GROUPS_MAX = 100;

/** @type {(key: string, value: any) => unknown} */
const replacer = (_, value) =>
  value instanceof Map ? { $map: [...value] } : value instanceof Set ? { $set: [...value] } : value;

/** @type {(text: string) => import('../store/store.js').Snapshot} */
export const parseState = (text) =>
  JSON.parse(text, (_, value) => (value?.$map ? new Map(value.$map) : value?.$set ? new Set(value.$set) : value));

/** @type {(slice: Map<string, any>, preferred: string[], count: number) => Map<string, any>} */
const limited = (slice, preferred, count) =>
  new Map(
    [...new Set([...preferred.filter((key) => slice.has(key)), ...slice.keys()])]
      .slice(0, count)
      .map((key) => [key, slice.get(key)]),
  );

/**
 * These channels and people are kept first.
 * @param {string[]} channelIds
 * @param {string[]} userIds
 */
export function stateText(channelIds, userIds) {
  const all = store.snapshot();
  const channels = limited(all.channels, channelIds, ENTRIES_MAX);
  const others = Object.entries(all).map(([name, slice]) => [
    name,
    limited(slice, [...channels.keys()], name === 'groups' ? GROUPS_MAX : ENTRIES_MAX),
  ]);
  const users = limited(
    all.users,
    [...userIds, ...[...channels.values()].flatMap(({ memberIds }) => memberIds)],
    USERS_MAX,
  );
  return JSON.stringify({ ...Object.fromEntries(others), users }, replacer);
}
