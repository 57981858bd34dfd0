// What other apps have shared. worker.js stores it, and it waits there until the user has chosen a conversation.
import { part } from '../lib/dom.js';
import { onDemand } from '../lib/on_demand.js';

const CACHE = `raftogram-shares${new URL('../', import.meta.url).pathname}`; // another prefix may be another cluster
const KEPT_MS = 24 * 3600000;
const ARRIVAL_MS = 60000;

const withBar = onDemand(() => import('./share_bar.js'), { sheet: new URL('./share_bar.css', import.meta.url) });

/**
 * Deletes older ones, and resolves to the keys of the others, the oldest first.
 * @param {number} sinceUnixMs
 */
export async function listShares(sinceUnixMs = Date.now() - KEPT_MS) {
  try {
    if (!await caches.has(CACHE)) return [];
    const cache = await caches.open(CACHE);
    for (const key of await cache.keys()) if (Number(new URL(key.url).searchParams.get('at')) < sinceUnixMs) await cache.delete(key);
    return (await cache.keys()).map(({ url }) => url);
  } catch {
    return []; // there is no such storage over plain HTTP
  }
}

/** @param {string} key */
export async function readShare(key) {
  const form = await caches.match(key, { cacheName: CACHE }).then((response) => response?.formData()).catch(() => undefined);
  return form && { text: String(form.get('text')).replaceAll('\r\n', '\n'), files: /** @type {File[]} */ (form.getAll('files')) };
}

/**
 * Deletes a share after `use`, which is not called if another tab was first.
 * @param {string} key
 * @param {() => unknown} [use]
 */
export function finishShare(key, use) {
  return navigator.locks.request(key, async () => {
    if (!await caches.match(key, { cacheName: CACHE })) return;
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
  new MutationObserver(offer).observe(part('app'), { attributeFilter: ['hidden'] });
  document.addEventListener('visibilitychange', offer);
  offer();
}
