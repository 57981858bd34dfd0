// A mention is stored with an id, and shown with a name. So a query with a name is also run with the id in its place,
// and the hits are merged.
import { promptly } from '../lib/connection.js';
import { knownAccounts } from '../people/candidates.js';
import { directory } from '../people/directory.js';
import { matchesIn, phrasesOf } from './search_marks.js';

/** @typedef {import('../raftogram.js').SearchHit} SearchHit */
/** @typedef {{query: string, userId: string}} MentionQuery */
/** @typedef {{mention?: MentionQuery, pageToken: string, reachedMs: number}} Cursor of a search that has more hits */
/**
 * @typedef {object} Page
 * @property {SearchHit[]} hits newest first
 * @property {number} [count] of all hits, if one search alone tells it
 * @property {boolean} isPartial
 * @property {string} matchedForms the words to mark, beside those of the query
 * @property {{cursors: Cursor[], held: SearchHit[], forms: string[]}} [next] absent after the last page
 */

export const HITS_MAX = 500;
const WORDS_MAX = 4; // of a query that are looked up
const ACCOUNTS_MAX = 50; // for each of them
const PEOPLE_MAX = 3;

/** @param {SearchHit} hit */
const timeOf = ({ message }) => Number(message.timestampUnixMs);

/** @param {string} prefix */
async function accountsFor(prefix) {
  const page = await promptly(() => directory.search({ prefix, limit: ACCOUNTS_MAX })).catch(() => undefined);
  return page?.users ?? knownAccounts(prefix);
}

/**
 * For the people whose whole name is in the query, or else a word of it that few others have.
 * @param {string} query
 * @returns {Promise<MentionQuery[]>}
 */
export async function mentionQueries(query) {
  if (!directory.client?.hello?.hasAccounts) return [];
  const words = [...new Set(query.match(/\p{L}[\p{L}\p{M}]+/gu))].slice(0, WORDS_MAX);
  const users = new Map((await Promise.all(words.map(accountsFor))).flat().map((user) => [user.userId, user]));
  /** @param {(name: string) => string[]} partsOf */
  const queriesBy = (partsOf) =>
    [...users.values()].flatMap(({ userId, displayName }) => {
      const names = partsOf(displayName.replaceAll('"', ' ')).flatMap((part) => phrasesOf(`"${part}"`));
      const ranges = matchesIn(query, names);
      const other = ranges.reduceRight((text, [from, to]) => text.slice(0, from) + userId + text.slice(to), query);
      return ranges.length > 0 ? [{ query: other, userId }] : [];
    });
  const [whole, partial] = [queriesBy((name) => [name]), queriesBy((name) => name.split(/\s+/))];
  const meant = whole.length > 0 || partial.length > PEOPLE_MAX ? whole : partial;
  return meant.filter((other) => other.query.toLowerCase() !== query.toLowerCase()).slice(0, PEOPLE_MAX);
}

/**
 * Returns the next page. A hit is held back while another of the searches may still have a newer one.
 * @param {(params: {query?: string, pageToken: string, withCount?: boolean}) => Promise<import('../raftogram.js').SearchPage>} search
 * @param {Promise<MentionQuery[]>} mentions
 * @param {Page['next']} [next]
 * @returns {Promise<Page>}
 */
export async function searchAll(search, mentions, next) {
  /** @param {Cursor} cursor */
  async function advance({ mention, pageToken, reachedMs }) {
    const found = await search(mention ? { query: mention.query, pageToken, withCount: false } : { pageToken });
    const isMeant = (/** @type {SearchHit} */ { message }) =>
      !mention || message.mentioned?.userIds.includes(mention.userId);
    return {
      hits: found.hits.filter(isMeant),
      count: found.count,
      isPartial: found.isPartial,
      forms: [found.matchedForms ?? '', mention?.userId ?? ''],
      cursor: { mention, pageToken: found.nextPageToken, reachedMs: Math.min(reachedMs, ...found.hits.map(timeOf)) },
    };
  }
  /** @param {Cursor[]} all */
  const frontOf = (all) => Math.max(0, ...all.map(({ reachedMs }) => reachedMs));
  /** @param {MentionQuery} [mention] */
  const begin = (mention) => advance({ mention, pageToken: '', reachedMs: Infinity });
  const { cursors: before = [], held = [], forms: known = [] } = next ?? {};
  const due = before.filter(({ reachedMs }) => reachedMs === frontOf(before));
  const pages = next
    ? await Promise.all(due.map(advance))
    : (await Promise.all([begin(), mentions.then((all) => Promise.all(all.map(begin)))])).flat();
  const cursors = [...before.filter((cursor) => !due.includes(cursor)), ...pages.map(({ cursor }) => cursor)].filter(
    ({ pageToken }) => pageToken,
  );
  const hits = [...held, ...pages.flatMap((page) => page.hits)].sort(
    (a, b) => timeOf(b) - timeOf(a) || Number(b.message.sequence) - Number(a.message.sequence),
  );
  const forms = [...new Set([...known, ...pages.flatMap((page) => page.forms)])];
  const isHeld = (/** @type {SearchHit} */ hit) => timeOf(hit) < frontOf(cursors);
  const [{ count = undefined } = {}, ...others] = pages;
  const isAlone = others.every((page) => page.hits.length === 0 && !page.cursor.pageToken);
  return {
    count: isAlone || (count ?? 0) > HITS_MAX ? count : undefined,
    hits: hits.filter((hit) => !isHeld(hit)),
    isPartial: pages.some(({ isPartial }) => isPartial),
    matchedForms: forms.join(' '),
    next: cursors.length > 0 ? { cursors, held: hits.filter(isHeld), forms } : undefined,
  };
}
