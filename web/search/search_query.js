// Splits what the user has typed into words, -exclusions and filters such as from: and before:.
import { language, listText, t } from '../languages/translate.js';
import { plainText } from '../lib/plain_text.js';

/** @typedef {{query: string, excluded?: string, has?: string, link?: string, type?: string, from?: string, in?: string, before?: string, after?: string, on?: string, during?: string, is?: string, with?: string}} Typed */

const KEY = 'from|in|has|type|before|after|on|during|is|with';
// Logs and code are full of "type: ", and sentences of "is: " and "with: ", so those are words.
const FILTER = String.raw`(-?)(?!(?:type|is|with)[:：]\s)(${KEY})[:：]\s*(?:"([^"]*)"|(?!-?(?:${KEY})[:：])(\S+))?`;
const FILTER_OR_PHRASE = new RegExp(String.raw`(?<=^|\s)${FILTER}|(?<=^|\s)-("[^"]*"|[^\s"-][^\s"]*)|"[^"]*"`, 'giu');
const FOREIGN_FILTER = /(?:^|\s)((?:to|since|until):)\S/i; // those of other chats
const YEAR_FIRST = /^(\d{4})[-/.年년](\d\d?)[-/.月월](\d\d?)[日일.]?$/;
const YEAR_OR_MONTH = /^(\d{4})(?:[年년]?|[-/.年년](0?[1-9]|1[0-2])[月월]?)$/;
const DAY_FIRST = /^(\d\d?)\.(\d\d?)\.(\d{4})$/;

/**
 * Writes every language's double quotes as ", as the nodes do (node/search/query.c), and filters as they are read here.
 * French has a no-break space before a colon.
 * @param {string} typed
 */
export const simplified = (typed) =>
  typed
    .replace(/[“”„‟«»‹›「」『』｢｣《》〝〞〟＂]/gu, '"')
    .replace(new RegExp(String.raw`(?<=^|\s)(${KEY})[\u00a0\u202f]:`, 'giu'), '$1:')
    .replace(/\s/g, ' ');

/** What the user has to change. Its message is for them. */
export class QueryError extends Error {}

/**
 * @param {string} typed
 * @returns {Typed}
 */
export function parseQuery(typed) {
  /** @type {Record<string, string>} */
  const filters = {};
  const query = simplified(typed).replace(FILTER_OR_PHRASE, (whole, minus, key, quoted, bare, excluded, at, all) => {
    if (!key && !excluded) return whole;
    if (/(?:^| )OR +$/.test(all.slice(0, at)) || /^ +OR(?: |$)/.test(all.slice(at + whole.length)))
      throw new QueryError(
        t('OR joins words and phrases, but not filters or words with a minus.|"OR" is typed in English'),
      );
    if (excluded) {
      filters.excluded = `${filters.excluded ?? ''} ${excluded === 'OR' ? 'or' : excluded}`.trim();
      return '';
    }
    if (minus)
      throw new QueryError(
        t('A minus leaves out words, but does not work with {filter}.', { filter: `${key.toLowerCase()}:` }),
      );
    const value = (quoted ?? bare ?? '').trim().replace(/^[＠＃]/, plainText);
    const filter = `${key.toLowerCase()}:`;
    const name = filter === 'has:' && /^links?$/i.test(value) ? 'link' : key.toLowerCase();
    if (name in filters) throw new QueryError(t('Use {filter} only once.', { filter }));
    if (!value) throw new QueryError(t('Something is missing after “{filter}”.', { filter }));
    filters[name] = value;
    return '';
  });
  if (filters.has !== undefined && !/^files?$/i.test(filters.has))
    throw new QueryError(t('Search knows has:file and has:link, but not {filter}.', { filter: `has:${filters.has}` }));
  if (filters.is !== undefined && !/^threads?$/i.test(filters.is))
    throw new QueryError(t('Search knows is:thread, but not {filter}.', { filter: `is:${filters.is}` }));
  const [, foreign] = FOREIGN_FILTER.exec(query.replace(/"[^"]*"/g, '')) ?? [];
  if (foreign)
    throw new QueryError(
      t('“{filter}” is not a filter. To find these words, put them in quotes.', { filter: foreign }),
    );
  return { ...filters, query: query.trim() };
}

/**
 * The first millisecond of a local day, and of the next one.
 * @param {string} text
 * @param {Date} now
 */
function dayOf(text, now) {
  const own = new Intl.RelativeTimeFormat(language, { numeric: 'auto' });
  const typed = plainText(text).toLowerCase().replace('’', "'");
  const daysAgo = ['today', 'yesterday'].findIndex((word, days) =>
    [word, own.format(-days, 'day').replace('’', "'")].includes(typed),
  );
  // With slashes, only a leading year shows which number is the month.
  const written = YEAR_FIRST.exec(typed)?.slice(1) ?? DAY_FIRST.exec(typed)?.slice(1).reverse() ?? [];
  const [year, month, day] =
    daysAgo >= 0 ? [now.getFullYear(), now.getMonth() + 1, now.getDate() - daysAgo] : written.map(Number);
  const first = new Date(year, month - 1, day);
  if (daysAgo < 0 && (first.getMonth() !== month - 1 || first.getFullYear() !== year)) {
    throw new QueryError(
      t(
        '“{text}” is not a date. Write it as {date}, today or yesterday.|"today" and "yesterday" are typed in English',
        { text, date: '2025-12-31' },
      ),
    );
  }
  return { start: first.getTime(), end: new Date(year, month - 1, day + 1).getTime() };
}

/** @type {(text: string, now: Date) => {start: number, end: number}} The same, also for a year or a month. */
function periodOf(text, now) {
  const [, year, month] = YEAR_OR_MONTH.exec(plainText(text))?.map(Number) ?? [];
  if (year) return { start: new Date(year, (month || 1) - 1).getTime(), end: new Date(year, month || 12).getTime() };
  try {
    return dayOf(text, now);
  } catch {
    throw new QueryError(
      t('“{text}” is not a year, month or day. Write it as {examples}.', {
        text,
        examples: listText(['2026', '2026-03', '2026-03-31'], 'disjunction'),
      }),
    );
  }
}

/**
 * The exclusive bounds of SearchMessages; 0 is none. `before` and `after` exclude their day, the others include it.
 * @param {{before?: string, after?: string, on?: string, during?: string, since?: string, until?: string}} days
 */
export function timeBounds({ before, after, on, during, since, until }, now = new Date()) {
  /** @type {(text: string | undefined, edge: 'start' | 'end') => number[]} */
  const at = (text, edge) => (text ? [dayOf(text, now)[edge]] : []);
  const period = during ? periodOf(during, now) : { start: -Infinity, end: Infinity };
  const start = Math.max(period.start, ...at(after, 'end'), ...at(on, 'start'), ...at(since, 'start'));
  const end = Math.min(period.end, ...at(before, 'start'), ...at(on, 'end'), ...at(until, 'end'));
  if (start >= end) throw new QueryError(t('No day lies between these dates.'));
  return { afterUnixMs: Math.max(0, start - 1), beforeUnixMs: end === Infinity ? 0 : Math.max(1, end) };
}
