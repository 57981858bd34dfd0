// What other apps have shared. worker.js stores it, and it waits there until the user has chosen a conversation.
//
// A logout erases all shares, and an expired session keeps them. A revoked session keeps only those of the last minute,
// since the share may be what has opened the page.
import { memory } from '../lib/memory.js';
import { onDemand } from '../lib/on_demand.js';
import { watch } from '../store/effects.js';
import { tab } from '../store/state.js';

export const CACHE = `raftogram-shares${new URL('../', import.meta.url).pathname}`; // another prefix may be another cluster
const OWNERS = `${CACHE}#owners`; // the subject of each share, under its key
const KEPT_MS = 24 * 3600000; // also in worker.js
const ARRIVAL_MS = 60000;

const withBar = onDemand(() => import('./share_bar.js'), { sheet: new URL('./share_bar.css', import.meta.url) });

/**
 * Deletes older ones and those of other users, and resolves to the keys of the rest, the oldest first. A share belongs
 * to the first user whose page lists it.
 * @param {number} sinceUnixMs
 */
export async function listShares(sinceUnixMs = Date.now() - KEPT_MS) {
  const { subject } = memory;
  try {
    if (!(await caches.has(CACHE))) return [];
    const [cache, owners] = await Promise.all([caches.open(CACHE), caches.open(OWNERS)]);
    for (const key of await cache.keys()) {
      const owner = await (await owners.match(key))?.text();
      const isForeign = subject && owner && owner !== subject;
      if (isForeign || Number(new URL(key.url).searchParams.get('at')) < sinceUnixMs) await cache.delete(key);
      else if (subject && !owner) await owners.put(key, new Response(subject)).catch(() => {}); // the storage may be full
    }
    for (const key of await owners.keys()) if (!(await cache.match(key))) await owners.delete(key);
    return (await cache.keys()).map(({ url }) => url);
  } catch {
    return []; // there is no such storage over plain HTTP
  }
}

/**
 * Deletes a share after `use`, which is not called if another tab was first.
 * @param {string} key
 * @param {() => unknown} [use]
 */
export function finishShare(key, use) {
  return navigator.locks.request(key, async () => {
    if (!(await caches.match(key, { cacheName: CACHE }))) return;
    await use?.();
    await (await caches.open(CACHE)).delete(key);
  });
}

/** @param {boolean} keepsArrival what has just opened the page is for the next login, if the session had ended before */
export const eraseShares = (keepsArrival) => listShares(keepsArrival ? Date.now() - ARRIVAL_MS : Infinity);

/**
 * Offers the waiting shares whenever the chat comes on the screen.
 * @param {import('../compose/composer.js').Composer} composer
 */
export function watchShares(composer) {
  let hasOffered = false;
  const offer = async () => {
    hasOffered ||= (await listShares()).length > 0;
    if (hasOffered) withBar(({ showNextShare }) => showNextShare(composer));
  };
  watch(() => [tab.isLocked, memory.subject], offer);
  document.addEventListener('visibilitychange', offer);
}
