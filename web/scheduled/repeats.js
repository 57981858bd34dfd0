// The days on which a message repeats: finds the next one, and puts them into words.
import { listText, locale, numberText, t } from '../languages/translate.js';
import { DAY_MS } from '../lib/times.js';
import { instantsOf, midnightOf, wallOf } from './zoned_time.js';

/** @typedef {{weekdays?: number[], dayOfMonth?: number}} Days `weekdays` count from 1 for Monday */
/** @typedef {Days & {timeZone: string}} Repeat */

export const EVERY_DAY = [1, 2, 3, 4, 5, 6, 7];
export const WORKDAYS = EVERY_DAY.slice(0, 5);
const A_SUNDAY = Date.UTC(2001, 0, 7);

/** @param {number} wall */
export const weekdayOf = (wall) => new Date(wall).getUTCDay() || 7;

/** @param {number} wall */
export const dayOfMonthOf = (wall) => new Date(wall).getUTCDate();

/** @type {(days: Days, wall: number) => boolean} */
export function isOn({ weekdays = [], dayOfMonth = 0 }, wall) {
  const isShort = dayOfMonthOf(wall + DAY_MS) === 1 && dayOfMonthOf(wall) < dayOfMonth;
  return weekdays.includes(weekdayOf(wall)) || dayOfMonthOf(wall) === dayOfMonth || isShort;
}

/**
 * The first time of a series after `afterMs`, on the day of `wall` or later. The cluster takes the time of day from it,
 * so it leaves out a day on which the clocks skip that time. NaN if the series has no days.
 * @type {(repeat: Repeat, wall: number, afterMs: number) => number}
 */
export function firstTime(repeat, wall, afterMs) {
  const today = midnightOf(wallOf(afterMs, repeat.timeZone));
  const start = Math.max(wall, today + (wall % DAY_MS));
  for (let day = start; day < start + 100 * DAY_MS; day += DAY_MS) {
    if (!isOn(repeat, day)) continue;
    const { instants, isSkipped } = instantsOf(day, repeat.timeZone);
    if (!isSkipped && instants[0] > afterMs) return instants[0];
  }
  return NaN;
}

/** @type {(repeat: Repeat | undefined, unixMs: number, afterMs: number) => number} A time that has passed moves on. */
export const upcoming = (repeat, unixMs, afterMs) =>
  repeat && unixMs <= afterMs ? firstTime(repeat, wallOf(unixMs, repeat.timeZone), afterMs) : unixMs;

/** @type {(weekday: number, length?: 'long' | 'short') => string} */
export const weekdayName = (weekday, length = 'long') =>
  new Date(A_SUNDAY + weekday * DAY_MS).toLocaleDateString(locale, { weekday: length, timeZone: 'UTC' });

/** @param {Days} days */
export function repeatText({ weekdays = [], dayOfMonth = 0 }) {
  if (dayOfMonth === 31) return t('It repeats on the last day of every month.');
  if (dayOfMonth) return t('It repeats on day {day} of every month.', { day: numberText(dayOfMonth) });
  if (weekdays.length === EVERY_DAY.length) return t('It repeats every day.');
  if (String(weekdays) === String(WORKDAYS)) return t('It repeats from Monday to Friday.');
  const names = weekdays.map((weekday) => weekdayName(weekday));
  return t('It repeats every {days}.|such as "Monday and Thursday"', { days: listText(names, 'conjunction') });
}
