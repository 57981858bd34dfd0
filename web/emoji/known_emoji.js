// What the cluster has said about the names that this tab uses.
//
// Texts and reactions hold only `:name:`, so no message changes when an emoji is added or deleted. The cluster does not
// announce such changes either, so the names near the view are polled (short_code.js).
import { promptly } from '../lib/connection.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { NAME_CHARACTER } from '../markup/emoji.js';
import { directory } from '../people/directory.js';
import { untracked } from '../store/effects.js';
import { session, slices, tab } from '../store/state.js';
import { sleep } from '../client/timing.js';

/** @typedef {{name: string, url: string, aliasOf: string, creatorId: string}} Emoji */

const NAME = new RegExp(`^${NAME_CHARACTER}+$`, 'u');
const NAME_BYTES_MAX = 62;
const KNOWN_MAX = 2000;
const WANTED_MAX = 1000;
const NAMES_MAX = 100; // in a call
const PAUSE_MS = 200; // between calls
const FRESH_MS = 5000;

/** @type {Set<string>} */
const wanted = new Set();
/** @type {Map<string, number>} the oldest first */
const learntAtMs = new Map();
let isAsking = false;
let failedAtMs = -Infinity;

/** @param {string} text */
export const isName = (text) => NAME.test(text) && new TextEncoder().encode(text).length <= NAME_BYTES_MAX;

export const client = () => /** @type {import('../raftogram.js').Client} */ (directory.client);

/** False also for a while after a failure. */
export const canAsk = () =>
  session.hello?.hasAccounts === true && tab.isConnected && !tab.isLocked && performance.now() - failedAtMs > FRESH_MS;

/** @param {string} name Returns null if there is no such emoji, and undefined if that is unknown. */
export const known = (name) => untracked(() => slices.emoji.get(name));

/** @type {(name: string, emoji: Emoji | null) => void} */
export function learn(name, emoji) {
  learntAtMs.delete(name);
  learntAtMs.set(name, performance.now());
  slices.emoji.set(name, emoji && { url: emoji.url, aliasOf: emoji.aliasOf });
  if (slices.emoji.size <= KNOWN_MAX) return;
  const restored = slices.emoji.keys().filter((other) => !learntAtMs.has(other));
  for (const old of [...restored, ...learntAtMs.keys()].slice(0, NAMES_MAX)) {
    learntAtMs.delete(old);
    slices.emoji.delete(old);
  }
}

/** @param {{afterName?: string, limit?: number, names?: string[], query?: string}} request */
export async function list(request) {
  const page = await client().call('ListEmoji', request, CALL_OPTIONS);
  const { afterName = '', query = '', names } = request;
  const listed = page.emoji.map(({ name }) => name);
  const isCovered = (/** @type {string} */ name) =>
    name > afterName && name.includes(query) && (!page.hasMore || name < listed[listed.length - 1]);
  for (const name of names ?? slices.emoji.keys().filter(isCovered)) if (!listed.includes(name)) learn(name, null);
  for (const emoji of page.emoji) learn(emoji.name, emoji);
  return page;
}

/** @type {(name: string, freshMs?: number) => Promise<void>} Looks it up soon, together with others. */
export async function ask(name, freshMs = FRESH_MS) {
  const isFresh = known(name) && performance.now() - (learntAtMs.get(name) ?? -Infinity) < freshMs;
  if (!isFresh && wanted.size < WANTED_MAX) wanted.add(name);
  if (isAsking) return;
  isAsking = true;
  await Promise.resolve();
  while (wanted.size > 0 && canAsk()) {
    const names = [...wanted].slice(0, NAMES_MAX);
    for (const each of names) wanted.delete(each);
    await list({ names }).catch(() => {
      failedAtMs = performance.now();
    });
    await sleep(PAUSE_MS);
  }
  isAsking = false;
}

/** @param {string} typed */
export const queryOf = (typed) => typed.trim().toLowerCase().replace(/^:|:$/g, '').replaceAll(' ', '_');

/** @param {string} query Returns the known names that contain it, and first those that begin with it. */
export function matches(query) {
  const names = slices.emoji
    .keys()
    .filter((name) => name.includes(query) && known(name))
    .sort();
  return [...new Set([...names.filter((name) => name.startsWith(query)), ...names])];
}

/**
 * Learns the first matches of a query. Resolves to whether the cluster has responded.
 * @param {string} query
 * @param {number} limit
 */
export async function seek(query, limit) {
  if (!canAsk() || (query !== '' && !isName(query))) return false;
  const read = async () => {
    if ((await list({ query, limit })).hasMore && query !== '')
      await Promise.all([list({ names: [query] }), list({ query, limit, afterName: query })]);
    return true;
  };
  return (await promptly(read).catch(() => false)) ?? false;
}
