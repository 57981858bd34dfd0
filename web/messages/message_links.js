// Links to messages of this chat, under any of its addresses. A forward is such a link.
import { memory } from '../lib/memory.js';
import { onDemand } from '../lib/on_demand.js';
import { session } from '../store/state.js';

/** @typedef {{channelId: string, sequence: number, isForward?: boolean}} LinkedPlace */

export const PREVIEWS_MAX = 3; // in a message; further links stay plain
const PREVIEWED = '.text a[target]:not(blockquote strong a)'; // the heading of a quotation leads to what is quoted
const MESSAGE = /^#([^/]+)\/([1-9]\d{0,14})(?:\/thread(?:\/([1-9]\d{0,14}))?)?$/;

export const withPreviews = onDemand(() => import('./link_previews.js'), {
  sheet: new URL('./link_previews.css', import.meta.url),
  isOptional: true,
});

/** A forward names its cluster, because no node knows all host names under which people reach the others. */
export const forwardQuery = () => `?forward=${memory.clusterId.slice(0, 8)}`;

export const publicRoot = () => new URL('.', String(session.hello?.publicUrl || window.location.href)).href;

/**
 * Returns the URL for a link in Markdown, which a parenthesis would end.
 * @param {string} address a query or a fragment
 */
export const markdownUrl = (address) => (publicRoot() + address).replaceAll('(', '%28').replaceAll(')', '%29');

/** @param {HTMLAnchorElement | URL} link */
export function leadsHere({ origin, host, pathname, search }) {
  const peers = /** @type {{httpAddr?: string}[]} */ (session.hello?.peers ?? []);
  return (
    [window.location.origin + window.location.pathname, publicRoot()].includes(origin + pathname) ||
    search === forwardQuery() ||
    (pathname === '/' && peers.some(({ httpAddr }) => httpAddr === host))
  );
}

/** @param {LinkedPlace} place */
export const keyOf = ({ channelId, sequence }) => `${sequence}/${channelId}`;

/** @param {HTMLAnchorElement} link */
export function placeOfLink(link) {
  const [, channel, root, reply] = MESSAGE.exec(link.hash) ?? [];
  if (!channel || !leadsHere(link)) return [];
  try {
    return [
      {
        channelId: decodeURIComponent(channel),
        sequence: Number(reply ?? root),
        isForward: link.search.startsWith('?forward='),
      },
    ];
  } catch {
    return [];
  }
}

/**
 * @param {Element | null} element a drawn text, or its parent
 * @returns {LinkedPlace[]} each once
 */
export function linkedPlaces(element) {
  const links = /** @type {HTMLAnchorElement[]} */ ([...(element?.querySelectorAll(PREVIEWED) ?? [])]);
  return [...new Map(links.flatMap(placeOfLink).map((place) => [keyOf(place), place])).values()];
}
