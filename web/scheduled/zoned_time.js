// Converts between instants and the clocks of a time zone. A "wall" time is what those show, as milliseconds of UTC, so
// each of its days has 24 hours. The zone '' is the device's, where that has no name.
import { locale, t } from '../languages/translate.js';
import { DAY_MS } from '../lib/times.js';

export const MINUTE_MS = 60000;
export const HOUR_MS = 60 * MINUTE_MS;
export const MORNING_MS = 9 * HOUR_MS;
export const AHEAD_MAX_MS = 365 * DAY_MS;

/** @type {(unixMs: number, timeZone: string) => number} To the minute. Throws for an unknown zone. */
export function wallOf(unixMs, timeZone) {
  const format = new Intl.DateTimeFormat('en-US', {
    timeZone: timeZone || undefined,
    hourCycle: 'h23',
    year: 'numeric',
    month: 'numeric',
    day: 'numeric',
    hour: 'numeric',
    minute: 'numeric',
  });
  const { year, month, day, hour, minute } = Object.fromEntries(
    format.formatToParts(unixMs).map(({ type, value }) => [type, Number(value)]),
  );
  return Date.UTC(year, month - 1, day, hour, minute);
}

/** @param {number} wall */
export const midnightOf = (wall) => wall - (wall % DAY_MS);

/** @type {(wall: number, weekday: number) => number} From 1 to 7. Sunday is weekday 0. */
export const daysUntil = (wall, weekday) => (weekday - new Date(wall).getUTCDay() + 7) % 7 || 7;

/**
 * A time that the clocks repeat has two instants. One that they skip moves forward by the gap.
 * @type {(wall: number, zone: string) => {instants: number[], isSkipped: boolean}}
 */
export function instantsOf(wall, zone) {
  const candidates = [...new Set([wall - DAY_MS, wall + DAY_MS].map((near) => wall - (wallOf(near, zone) - near)))];
  const instants = candidates.filter((unixMs) => wallOf(unixMs, zone) === wall);
  return instants.length > 0 ? { instants, isSkipped: false } : { instants: [candidates[0]], isSkipped: true };
}

/** @type {(nowMs: number, zone: string) => [label: string, unixMs: number][]} */
export function presetsAt(nowMs, zone) {
  const wall = wallOf(nowMs, zone);
  const morning = (/** @type {number} */ days) =>
    instantsOf(midnightOf(wall) + days * DAY_MS + MORNING_MS, zone).instants[0];
  const toMonday = daysUntil(wall, 1);
  return [
    [t('In 20 minutes'), nowMs + 20 * MINUTE_MS],
    [t('In 1 hour'), nowMs + HOUR_MS],
    morning(0) > nowMs + HOUR_MS ? [t('This morning'), morning(0)] : [t('Tomorrow morning'), morning(1)],
    toMonday > 1 ? [t('Next Monday'), morning(toMonday)] : [t('In a week'), morning(7)],
  ];
}

/** @type {(unixMs: number, timeZone?: string) => string} */
export const fullText = (unixMs, timeZone) =>
  new Date(unixMs).toLocaleString(locale, {
    timeZone: timeZone || undefined,
    weekday: 'long',
    year: 'numeric',
    month: 'long',
    day: 'numeric',
    hour: 'numeric',
    minute: '2-digit',
    timeZoneName: 'short',
  });

/** @type {(unixMs: number, timeZone?: string) => string} */
export const shortText = (unixMs, timeZone) =>
  new Date(unixMs).toLocaleString(locale, {
    timeZone: timeZone || undefined,
    weekday: 'short',
    month: 'short',
    day: 'numeric',
    hour: 'numeric',
    minute: '2-digit',
  });
