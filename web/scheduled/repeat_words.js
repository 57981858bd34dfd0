// Finds a repetition, such as "every Monday and Thursday at 9:30", among the English words of /remind.
import { EVERY_DAY, WORKDAYS } from './repeats.js';

const NAMES = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];
const DAY = String.raw`(?:(?:mon|tues|wednes|thurs|fri|satur|sun)day|mon|tues?|wed|thu(?:rs?)?|fri|sat|sun)`;
/** @param {string} day */
const listOf = (day) => String.raw`${day}(?:(?:,? and |, ?| ?& ?)${day})*`;
const ORDINAL = String.raw`(?:the )?(?:(?:3[01]|[12]\d|[1-9])(?:st|nd|rd|th)?|first(?: day)?|last day)`;
const DAYS = [
  `(?:every|each) (?:(?:week on )?${listOf(`${DAY}s?`)}|(?:week|work ?|business )?day|weekend|week|month(?: on ${ORDINAL})?)`,
  `(?:on )?${ORDINAL} of (?:every|each) month`, // not translated: a pattern
  `(?:on )?(?:${listOf('(?:mon|tues|wednes|thurs|fri|satur|sun)days')}|weekdays|workdays|weekends)`,
  `everyday|daily|monthly on ${ORDINAL}`, // not translated: a pattern
].join('|');
const CLOCK = String.raw`at (?:\d\d?(?:[:.]\d\d)? ?[ap]\.?m|\d\d?(?::\d\d)?|noon)`;
const PHRASE = `(?:(?<early>${CLOCK}) )?(?<days>${DAYS})(?: (?<late>${CLOCK}))?`;
const LEADING = new RegExp(String.raw`^${PHRASE}(?=[,:]?(?:\s|$))`, 'i');
const TRAILING = new RegExp(String.raw`(?<=\s)${PHRASE}[.!]?$`, 'i');

/** @type {(words: string) => import('./repeats.js').Days | undefined} Undefined for a week or month without its day. */
function daysIn(words) {
  if (/month/.test(words)) {
    const dayOfMonth = Number(/\d+/.exec(words)?.[0] ?? (words.includes('last') ? 31 : words.includes('first')));
    return dayOfMonth ? { dayOfMonth } : undefined;
  }
  const named = EVERY_DAY.filter((weekday) => new RegExp(String.raw`\b${NAMES[weekday - 1]}`).test(words));
  if (named.length > 0) return { weekdays: named };
  if (/weekend/.test(words)) return { weekdays: [6, 7] };
  if (/week$/.test(words)) return undefined;
  return { weekdays: /week|work|business/.test(words) ? WORKDAYS : EVERY_DAY };
}

/**
 * Looks at the beginning and at the end. `rest` is what stands beside it.
 * @type {(words: string) => {days: import('./repeats.js').Days, clock: string, rest: string, isLeading: boolean} | undefined}
 */
export function findRepeat(words) {
  const [leading, trailing] = [LEADING.exec(words), TRAILING.exec(words)];
  const found = trailing && /^daily$/i.test(leading?.[0] ?? '') ? trailing : (leading ?? trailing); // "daily report every Monday"
  const days = found?.groups && daysIn(found.groups.days.toLowerCase());
  if (!found?.groups || !days || (found.groups.early && found.groups.late)) return undefined;
  const isLeading = found === leading;
  const rest = isLeading ? words.slice(found[0].length) : words.slice(0, found.index);
  return { days, clock: found.groups.early ?? found.groups.late ?? '', rest, isLeading };
}
