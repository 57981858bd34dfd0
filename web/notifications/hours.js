// The hours in which a person wants notifications, and how the form shows them.
import { session } from '../store/state.js';
import { isEqual } from '../store/effects.js';

/** @typedef {{weekday: number, fromMinute: number, toMinute: number}} Hours */
/** @typedef {{timeZone: string, hours: Hours[]}} Schedule */
/** @typedef {Schedule & {isMailOff: boolean, language?: string, keywords?: {words: string[]}}} Settings */

const DAY_MINUTES = 1440;
const WEEKDAYS = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun']; // not translated: compared with the names in en-US
const ASK_MS = 3000;

/** @param {number} weekday */
const dayAfter = (weekday) => (weekday % 7) + 1;

/**
 * @param {Schedule} schedule
 * @param {Date} time
 */
export function isWithinHours({ timeZone, hours }, time) {
  if (hours.length === 0) return true;
  const format = new Intl.DateTimeFormat('en-US', {
    timeZone: timeZone || 'UTC',
    weekday: 'short',
    hour: 'numeric',
    minute: 'numeric',
    hourCycle: 'h23',
  });
  const parts = Object.fromEntries(format.formatToParts(time).map(({ type, value }) => [type, value]));
  const minute = Number(parts.hour) * 60 + Number(parts.minute);
  return hours.some(
    ({ weekday, fromMinute, toMinute }) =>
      WEEKDAYS[weekday - 1] === parts.weekday && fromMinute <= minute && minute < toMinute,
  );
}

/** @type {(client: import('../raftogram.js').Client, options: import('../raftogram.js').CallOptions) => Promise<Settings>} */
export async function loadSettings(client, options) {
  const { settings } = await client.call('GetNotifications', {}, options);
  session.notifications = settings ?? { isMailOff: false, timeZone: '', hours: [] };
  return session.notifications;
}

/** @type {(now: Settings, change: {before: Settings, after: Settings}) => Settings} Takes only the fields and the days that were changed. */
export function withChange(now, { before, after }) {
  /** @type {<Value>(read: (settings: Settings) => Value) => Value} */
  const merged = (read) => read(isEqual(read(before), read(after)) ? now : after);
  const byDay = WEEKDAYS.flatMap((_, i) =>
    merged(({ hours }) => joinAtMidnight(hours).filter(({ weekday }) => weekday === i + 1)),
  );
  const keywords = merged((settings) => settings.keywords);
  const isSwitched = [now.hours, before.hours, after.hours, byDay].some(({ length }) => length === 0); // no hours mean all hours
  return {
    isMailOff: merged(({ isMailOff }) => isMailOff),
    timeZone: merged(({ timeZone }) => timeZone) || after.timeZone,
    hours: isSwitched ? merged(({ hours }) => hours) : splitAtMidnight(byDay),
    ...(keywords && { keywords }),
  };
}

/**
 * Asks the cluster, because the hours may have been changed on another device.
 * @param {import('../raftogram.js').Client} client
 */
export async function isOutsideHours(client) {
  if (!client.hello?.hasAccounts) return false;
  const known = await loadSettings(client, { timeoutMs: ASK_MS }).catch(() => session.notifications);
  try {
    return known !== null && !isWithinHours(known, new Date());
  } catch {
    return false; // this browser does not know the zone
  }
}

/**
 * A span that does not end after its start runs past midnight. The cluster stores it as two.
 * @param {Hours[]} spans
 * @returns {Hours[]}
 */
export const splitAtMidnight = (spans) =>
  spans.flatMap(({ weekday, fromMinute, toMinute }) =>
    toMinute > fromMinute
      ? [{ weekday, fromMinute, toMinute }]
      : [
          { weekday, fromMinute, toMinute: DAY_MINUTES },
          ...(toMinute > 0 ? [{ weekday: dayAfter(weekday), fromMinute: 0, toMinute }] : []),
        ],
  );

/**
 * The reverse of splitAtMidnight().
 * @param {Hours[]} hours
 * @returns {Hours[]}
 */
export function joinAtMidnight(hours) {
  const spans = new Set(hours.map((span) => ({ ...span })));
  for (const span of spans) {
    if (span.toMinute !== DAY_MINUTES) continue;
    const rest = [...spans].find(
      ({ weekday, fromMinute, toMinute }) =>
        weekday === dayAfter(span.weekday) && fromMinute === 0 && toMinute > 0 && toMinute <= span.fromMinute,
    );
    span.toMinute = rest?.toMinute ?? 0;
    if (rest) spans.delete(rest);
  }
  return [...spans];
}
