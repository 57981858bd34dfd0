// Reads what follows /remind. Whatever has two readings is only a guess, which the dialog shows.
import { DAY_MS } from '../lib/times.js';
import {
  AHEAD_MAX_MS,
  HOUR_MS,
  MINUTE_MS,
  MORNING_MS,
  daysUntil,
  instantsOf,
  midnightOf,
  wallOf,
} from './zoned_time.js';

/** @typedef {{unixMs?: number, isSure: boolean}} Reading */

const NIGHT_END_MS = 5 * HOUR_MS; // until then, "tomorrow" may mean "when I get up"
const TIME_UNITS_MAX = 60; // of a time at the end of the text
const WEEKDAYS = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
const DAY = 'today|tomorrow|(?:sun|mon|tues|wednes|thurs|fri|satur)day';
const CLOCK = String.raw`noon|\d\d?(?::\d\d)? ?[ap]\.?m\.?|\d\d?:\d\d|(?<=at )\d\d?`;
const SPAN = String.raw`in (?<count>\d{1,4} ?|an? )(?<unit>minutes?|mins?|m|hours?|hrs?|h|days?|d|weeks?|w)`;
const TIME = `(?:${SPAN}|(?:on )?(?<day>${DAY})(?: (?:at )?(?<clock>${CLOCK}))?|(?:at )?(?<clockFirst>${CLOCK})(?: (?:on )?(?<dayLast>${DAY}))?)`;
const LEADING = new RegExp(String.raw`^${TIME}(?=[,:]?(?:\s|$))`, 'i');
const TRAILING = new RegExp(String.raw`\s${TIME}[.!]?$`, 'i');
const JOINT = /^(?:[,:]?\s*(?:to|that|about)\s+|:\s+)/i;
const MORE_TIME = new RegExp(
  String.raw`\b(?:${DAY}|${WEEKDAYS.join('|')}|${CLOCK}|in (?:\d+|an?)|\d+(?:st|nd|rd|th|[./-]\d+)|on (?:\w+ )?\d+|every|daily|next|(?:to|mid)?night|morning|afternoon|evening|week(?:end)?|month)\b`,
  'i',
);
const OPEN_END = /(?:\d|\b(?:before|after|by|until|for|from|of|than|last|this|is|or|and)|\b(?:on|in) \S+(?: \S+)?),?$/i;

/** @type {(clock?: string) => {sinceMs: number, isSure: boolean}} Since midnight; NaN if no clock shows that. */
function readClock(clock) {
  if (!clock || clock === 'noon') return { sinceMs: clock ? 12 * HOUR_MS : MORNING_MS, isSure: true };
  const [, digits, minute = '0', half] = /^(\d+)(?::(\d+))? ?([ap])?/.exec(clock) ?? [];
  const typed = Number(digits);
  const mayBeLate = !half && /^[1-7]$/.test(digits);
  const hour = (half ? typed % 12 : typed) + (half === 'p' || mayBeLate ? 12 : 0);
  const isValid = typed <= (half ? 12 : 23) && Number(minute) < 60;
  return { sinceMs: isValid ? hour * HOUR_MS + Number(minute) * MINUTE_MS : NaN, isSure: !mayBeLate && hour > 0 };
}

/** @type {(wall: number, zone: string, isSure: boolean) => Reading} */
function readingOf(wall, zone, isSure) {
  if (Number.isNaN(wall)) return { isSure: false };
  const { instants, isSkipped } = instantsOf(wall, zone);
  return { unixMs: instants[0], isSure: isSure && !isSkipped && instants.length === 1 };
}

/** @type {(groups: Record<string, string>, nowMs: number, zone: string) => Reading} */
function readTime({ count, unit, dayLast, clockFirst, day = dayLast, clock = clockFirst }, nowMs, zone) {
  const now = wallOf(nowMs, zone);
  if (unit) {
    const stepMs = { m: MINUTE_MS, h: HOUR_MS, d: DAY_MS }[unit[0]] ?? 7 * DAY_MS;
    const spanMs = (count[0] === 'a' ? 1 : Number(count)) * stepMs;
    return stepMs < DAY_MS ? { unixMs: nowMs + spanMs, isSure: true } : readingOf(now + spanMs, zone, true);
  }
  const { sinceMs, isSure } = readClock(clock);
  const today = midnightOf(now) + sinceMs;
  if (!day || day === 'today')
    return readingOf(today > now ? today : today + DAY_MS, zone, isSure && today > now && Boolean(clock));
  const days = day === 'tomorrow' ? 1 : daysUntil(now, WEEKDAYS.indexOf(day.slice(0, 3)));
  const mayBeToday = today > now && (day === 'tomorrow' ? now % DAY_MS < NIGHT_END_MS : days === 7);
  return readingOf(mayBeToday ? today : today + days * DAY_MS, zone, isSure && !mayBeToday);
}

/**
 * `zones`: the device's first. A time is sure only if all of them agree. The text keeps all words that may not have been
 * understood.
 * @type {(rest: string, nowMs: number, zones: string[]) => Reading & {text: string}}
 */
export function readReminder(rest, nowMs, zones) {
  const words = rest.replace(/^me(?:\s+|$)/i, '');
  const leading = LEADING.exec(words);
  const found = leading ?? TRAILING.exec(words.slice(-TIME_UNITS_MAX));
  if (!found) return { text: words.replace(JOINT, ''), isSure: false };
  const groups = Object.fromEntries(
    Object.entries(found.groups ?? {}).map(([name, value]) => [name, value?.toLowerCase()]),
  );
  const left = leading ? words.slice(found[0].length) : words.slice(0, -found[0].length);
  const text = left.replace(JOINT, '').trim();
  const isComplete = leading && (groups.unit || (groups.day && groups.clock) || groups.dayLast);
  const isApart =
    JOINT.test(left) &&
    !(leading ? /^\d/ : OPEN_END).test(text.slice(leading ? 0 : -TIME_UNITS_MAX)) &&
    (isComplete || !MORE_TIME.test(text));
  const [{ unixMs = 0, isSure }, ...others] = zones.map((zone) => readTime(groups, nowMs, zone));
  if (unixMs <= nowMs || unixMs > nowMs + AHEAD_MAX_MS) return { text: words, isSure: false };
  if (!isApart) return { text: left && words.replace(JOINT, ''), unixMs, isSure: false };
  return { text, unixMs, isSure: isSure && others.every((other) => other.unixMs === unixMs) };
}
