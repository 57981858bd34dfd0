// Reads what follows /remind. Chrono finds the dates, and always settles on one reading. The rules here say when there
// is another, so that the dialog asks.
import { language, locale } from '../languages/translate.js';
import { plainText } from '../lib/plain_text.js';
import { DAY_MS } from '../lib/times.js';
import * as chrono from '../vendor/chrono/chrono.js';
import { findRepeat } from './repeat_words.js';
import { firstTime } from './repeats.js';
import { AHEAD_MAX_MS, HOUR_MS, MORNING_MS, daysUntil, instantsOf, midnightOf, wallOf } from './zoned_time.js';

/** @typedef {{get(field: string): number, isCertain(field: string): boolean, date(): Date}} Fields */
/** @typedef {{index: number, text: string, start: Fields, end?: Fields, tags(): Set<string>}} Found */
/** @typedef {{parse(text: string, now: Date, options: object): Found[]}} Parser */
/** @typedef {{text: string, unixMs?: number, repeat?: import('./repeats.js').Repeat, isSure: boolean}} Reminder */
/** @typedef {{unixMs: number, isSure: boolean}} Reading */

const NIGHT_END_MS = 5 * HOUR_MS; // until then, "tomorrow" may mean "when I get up"
const EVENING_MS = 18 * HOUR_MS;
const PARSED_UNITS_MAX = 1000;
const PROBE = Date.UTC(2001, 5, 15, 1); // a wall time far from any change of the clocks

/** @param {string} words alternatives, each of them a whole word */
const anyOf = (words) => String.raw`(?<![\p{L}\p{N}])(?:${words})(?![\p{L}\p{N}])`;
/** @param {string[]} patterns */
const either = (...patterns) => new RegExp(patterns.join('|'), 'iu');

const ME = /^(?:me|mich|moi)(?:\s+|$)/i;
const JOINT = /^(?:[,:]?\s*(?:to|that|about)\s+|:\s+)/i;
const FOREIGN_JOINT = /^(?:[,:、]?\s+|[に、])/;
const LEAD_IN = /(?:^|\s)(?:on|at|am|le|el|em|na|no|في)\s+$/i;
const SPAN = /^(?:in|dans|en|بعد) (?!(?:an? )?(?:few|couple|several)|quelques|ein paar|einigen|un[oa]s)/i;
const CLOCK = either(
  String.raw`\d\s?(?:[:h時]|[ap]\.?m|uhr|o.clock)`,
  String.raw`${anyOf('at|um|à|às|las?|الساعة')}\s*\d`,
  anyOf('noon|midi|mittag|mediodía|meio-dia'),
  '正午',
);
const REPEAT = either(
  anyOf('every(?:day)?|each|(?:week|work|business |sun|mon|tues|wednes|thurs|fri|satur)days|weekends'),
  `(?<!${anyOf('the|an?|my|our')} )${anyOf('hourly|daily|nightly|(?:bi)?weekly|monthly|quarterly|yearly|annually')}`,
  anyOf('jede[nrs]?|täglich|wöchentlich|monatlich|(?:werk|mon|diens|donners|frei|sams|sonn)tags|mittwochs'),
  anyOf('chaque|tou(?:te)?s les|cada|tod[oa]s?|diariamente|semanalmente|كل|يومي[اًّ]+|أسبوعي[اًّ]+'),
  '毎|平日',
);
const NEXT = either(anyOf('next|last|nächste[nr]?|prochaine?|pr[óo]xim[oa]|que vem|que viene|القادمة?'), '来週');
const NIGHT = either(anyOf('(?:to)?night|nachts?|nuit|noche|noite|(?:ال)?ليل[ةاً]*'), '夜');
const EVENING = either(anyOf('evening|abends?|soir'), '晩');
// Outside English, no word marks where the text begins. After a time, these may still belong to it.
const GOES_ON = new RegExp(
  `^(?:${[
    anyOf('um|gegen|halb|(?:drei)?viertel|vor|nach|bis|und|oder|in|früh|(?:morgen|(?:vor|nach)?mittag|abend|nacht)s?'),
    anyOf('à|vers|et|ou|moins|en|du|de l|ce|avant|après|pile|matin|midi|soir'),
    anyOf('a las?|al|y|o|menos|con|(?:de|por|sobre) las?|del|antes|después|hasta'),
    anyOf('às?|ao|e|da|de (?:manhã|tarde|noite|madrugada)|pela|depois|até'),
    anyOf('و|والنصف|والربع|والثلث|إلا|الا|أو|بعد|قبل|في|الساعة|(?:صباح|مساء|ظهر|عصر|ليل)[اً]*'),
    '[朝昼夕夜晩半前頃]|午[前後]|深夜|過ぎ|ごろ|まで|から|[一二三四五六七八九十]+[時分]',
  ].join('|')})`,
  'iu',
);
const DAY_OR_WORD = /^(?:sun|mon|wed|sat)\b/i; // as in "email Sun"
// What may say more about the day than the parser has understood.
const MORE_TIME = either(
  String.raw`\d`,
  anyOf(String.raw`on|\p{L}*days?|tom+or+ow|(?:week|month|year|quarter)s?|christmas|xmas|easter|thanksgiving|eve`),
  anyOf('(?:über)?morgen|(?:mon|diens|donners|frei|sams|sonn)tag|mittwoch|demain|(?:lun|mar|mercre|jeu|vendre|same)di'),
  anyOf('dimanche|mañana|lunes|martes|miércoles|jueves|viernes|sábado|domingo|amanhã|feira|غد[اً]+'),
  '明後?日|曜',
);
// What may limit a series, or add days to it.
const MORE_DAYS = either(anyOf('every|each|until|till|except|starting|through'));
const STARTS_PLAINLY = /^(?!(?:and|or|in|on|for|from|at|but|[Uu][Tt][Cc]|[A-Z]{1,3}T|\p{L}+ time)\b)[\p{L}@]/u;
const OPEN_END = either(
  String.raw`\d,?$`,
  `${anyOf('before|after|by|until|for|from|of|than|this|is|or|and|mid|first|second|third|fourth|last|other')},?$`,
  `${anyOf('to|into|till?|since|about|around|re|regarding|with|not|never|except|but|as|be|are|was|the|an?|my|our')},?$`,
  String.raw`\b(?:on|in) \S+(?: \S+)?$`,
);

/** @param {Fields} fields */
const wallIn = (fields) =>
  Date.UTC(fields.get('year'), fields.get('month') - 1, fields.get('day'), fields.get('hour'), fields.get('minute'));

/** @type {(parser: Parser, text: string, wall: number) => Found[]} Chrono counts in the device's local time. */
const parse = (parser, text, wall) =>
  parser.parse(text, new Date(new Date(wall).toISOString().slice(0, -1)), { forwardDate: true });

/**
 * The time since midnight.
 * @type {(found: Found, probed: number) => {sinceMs: number, isSure: boolean}}
 */
function readClock(found, probed) {
  const { text, start } = found;
  const sinceMs = wallIn(start) % DAY_MS;
  if (!start.isCertain('hour') && !CLOCK.test(text)) {
    const isPartOfDay = ![PROBE % DAY_MS, 12 * HOUR_MS].includes(probed % DAY_MS); // or else chrono's default
    if (isSpan(found)) return { sinceMs, isSure: !isPartOfDay };
    return { sinceMs: isPartOfDay ? Math.max(sinceMs, MORNING_MS) : MORNING_MS, isSure: !isPartOfDay };
  }
  const hour = start.get('hour');
  if (NIGHT.test(text) && sinceMs % (12 * HOUR_MS) < NIGHT_END_MS)
    return { sinceMs: DAY_MS + (sinceMs % (12 * HOUR_MS)), isSure: false }; // after the midnight that ends the day
  if ((NIGHT.test(text) || EVENING.test(text)) && sinceMs < EVENING_MS) return { sinceMs, isSure: false };
  const mayBeLate = hour >= 1 && hour <= 7 && !start.isCertain('meridiem') && !/(?<!\d)0\d[:h]/.test(text);
  const isClock = start.isCertain('hour') && CLOCK.test(text); // the 12 of "room 12 friday" is none
  return { sinceMs: sinceMs + (mayBeLate ? 12 * HOUR_MS : 0), isSure: isClock && hour > 0 && !mayBeLate };
}

/**
 * The wall time of the day's midnight.
 * @type {(found: Found, probed: number, now: number, sinceMs: number) => {day: number, isSure: boolean}}
 */
function readDay(found, probed, now, sinceMs) {
  const { text, start } = found;
  const [today, day] = [midnightOf(now), midnightOf(wallIn(start))];
  const isAhead = today + sinceMs > now;
  if (!hasDay(found) && start.isCertain('month')) return { day, isSure: false };
  if (!hasDay(found)) return { day: isAhead ? today : today + DAY_MS, isSure: isAhead };
  if (!start.isCertain('day')) {
    const days = daysUntil(now, start.get('weekday'));
    if (days === 7 && isAhead) return { day: today, isSure: false };
    return { day: Math.max(day, today + days * DAY_MS), isSure: day <= today + days * DAY_MS && !NEXT.test(text) };
  }
  const isTomorrow = midnightOf(probed) === midnightOf(PROBE) + DAY_MS && day === today + DAY_MS;
  if (isTomorrow && isAhead && now - today < NIGHT_END_MS) return { day: today, isSure: false };
  const isOnlyDigits = /\d[/.-]\d/.test(text.replace(/\d{4}-\d\d-\d\d/, ''));
  const mayBePast = !start.isCertain('year') && day - now > AHEAD_MAX_MS / 2 && start.get('month') <= monthOf(now);
  const isOtherWeekday = start.isCertain('weekday') && start.get('weekday') !== new Date(day).getUTCDay();
  return { day, isSure: !isOnlyDigits && !mayBePast && !isOtherWeekday };
}

/** @param {number} wall */
const monthOf = (wall) => new Date(wall).getUTCMonth() + 1;

/** @param {Found} found Such as "in 2 days". */
const isSpan = (found) => found.tags().has('result/relativeDate') && SPAN.test(found.text);

/** @param {Found} found */
const hasDay = ({ start }) => start.isCertain('day') || start.isCertain('weekday');

/** @type {(parser: Parser, words: string, nowMs: number, zone: string) => Reading} `words` are only the time. */
function readTime(parser, words, nowMs, zone) {
  const now = wallOf(nowMs, zone);
  const [found] = parse(parser, words, now);
  if (!found) return { unixMs: 0, isSure: false };
  const [probe = found] = parse(parser, words, PROBE); // shows what is counted from now
  const probed = wallIn(probe.start);
  const isPlain = isSpan(found) || !found.tags().has('result/relativeDate');
  if (found.tags().has('result/relativeDateAndTime')) {
    const spanMs = probed - PROBE + probe.start.get('second') * 1000;
    return { unixMs: nowMs + spanMs, isSure: isPlain && spanMs < 7 * DAY_MS };
  }
  if (found.start.isCertain('timezoneOffset')) return { unixMs: found.start.date().getTime(), isSure: false };
  const clock = readClock(found, probed);
  const { day, isSure } = readDay(found, probed, now, clock.sinceMs);
  const { instants, isSkipped } = instantsOf(day + clock.sinceMs, zone);
  const isWhole = found.start.isCertain('hour') || day > midnightOf(now);
  return {
    unixMs: instants[0],
    isSure: isPlain && isWhole && isSure && clock.isSure && !isSkipped && instants.length === 1,
  };
}

/**
 * The words beside the time, if it stands apart from them. Only English may have it at the end, or without a day.
 * @type {(words: string, found: Found, isEnglish: boolean) => string | undefined}
 */
function textBeside(words, found, isEnglish) {
  const before = words.slice(0, found.index).replace(LEAD_IN, '');
  const after = words.slice(found.index + found.text.trimEnd().length);
  const isLeading = before.trim() === '';
  if (!isLeading && !(isEnglish && /^[.!]?$/.test(after))) return undefined;
  const rest = isLeading ? after : before;
  const joint = isEnglish ? JOINT : FOREIGN_JOINT;
  const text = rest.replace(joint, '').trim();
  const mayBeWord = before.length === found.index && DAY_OR_WORD.test(found.text);
  const mayGoOn = isLeading ? /^\d/.test(text) || (!isEnglish && GOES_ON.test(text)) : OPEN_END.test(text) || mayBeWord;
  const mayHaveDay = !hasDay(found) && (!isEnglish || MORE_TIME.test(text));
  if (rest.trim() === '') return '';
  return joint.test(rest) && !mayGoOn && !mayHaveDay ? text : undefined;
}

/** @type {(words: string, wall: number, tag: string) => {parser: Parser, all: Found[], isEnglish: boolean}} */
function findDates(words, wall, tag) {
  const parsers = /** @type {Record<string, Parser>} */ (/** @type {unknown} */ (chrono));
  const isDayFirst = new Intl.DateTimeFormat(locale).formatToParts()[0].type === 'day';
  const [english, own] = [parsers[isDayFirst ? 'enDayFirst' : 'en'], parsers[tag]].map((parser) => {
    const all = parser ? parse(parser, words.slice(0, PARSED_UNITS_MAX), wall) : [];
    return { parser, all, length: all.reduce((sum, { text }) => sum + text.length, 0) };
  });
  const isEnglish = tag === 'en' || english.length >= own.length;
  return { ...(isEnglish ? english : own), isEnglish };
}

/** @type {(words: string, nowMs: number, zones: string[]) => Reminder | undefined} */
function readSeries(words, nowMs, zones) {
  const timeZone = zones.find(Boolean);
  const found = words.length <= PARSED_UNITS_MAX ? findRepeat(words) : undefined;
  if (!found || !timeZone) return undefined;
  const { days, clock, rest, isLeading } = found;
  const [time] = parse(/** @type {Parser} */ (/** @type {unknown} */ (chrono.en)), clock, PROBE);
  const { sinceMs, isSure } = time ? readClock(time, wallIn(time.start)) : { sinceMs: MORNING_MS, isSure: !clock };
  const repeat = { ...days, timeZone };
  const text = rest.replace(JOINT, '').trim();
  // Such as "until May" or "UTC" after it, or "the first Monday of" before it.
  const mayGoOn = isLeading ? !JOINT.test(rest) && !(clock && STARTS_PLAINLY.test(text)) : OPEN_END.test(text);
  const mayHaveMore = MORE_DAYS.test(text) || (!clock && CLOCK.test(text));
  const isPlain = text !== '' && !mayGoOn && !mayHaveMore;
  return {
    text: isPlain || rest.trim() === '' ? text : words.replace(JOINT, ''),
    unixMs: firstTime(repeat, sinceMs, nowMs),
    repeat,
    isSure: isSure && isPlain && zones.length === 1,
  };
}

/**
 * `zones`: the device's first. A time is sure only if all of them agree. The text keeps all words that may not have been
 * understood. `tag` is the language that is read beside English.
 * @type {(rest: string, nowMs: number, zones: string[], tag?: string) => Reminder}
 */
export function readReminder(rest, nowMs, zones, tag = language) {
  const words = plainText(rest).replace(ME, '');
  /** @param {string} part of `words`, at its end or else at its start */
  const asTyped = (part) => {
    const at = rest.length - words.length + (words.endsWith(part) ? words.lastIndexOf(part) : words.indexOf(part));
    return rest.slice(at, at + part.length);
  };
  const series = readSeries(words, nowMs, zones);
  if (series) return { ...series, text: asTyped(series.text) };
  const whole = asTyped(words.replace(JOINT, ''));
  const { parser, all, isEnglish } = findDates(words, wallOf(nowMs, zones[0]), tag.split('-')[0]);
  const time = all.map(({ text }) => text).join(' '); // "tomorrow to call at 3pm" is suggested as one
  const [{ unixMs, isSure }, ...others] = zones.map((zone) => readTime(parser, time, nowMs, zone));
  if (unixMs <= nowMs || unixMs > nowMs + AHEAD_MAX_MS) return { text: whole, isSure: false };
  const isSingle = all.length === 1 && !all[0].end && !isRepeated(words);
  const text = isSingle ? textBeside(words, all[0], isEnglish) : undefined;
  const isAgreed = others.every((other) => other.unixMs === unixMs);
  const isComplete = isEnglish || all[0].start.isCertain('hour') || isSpan(all[0]); // or the hour may be in the text
  return {
    text: text === undefined ? whole : asTyped(text),
    unixMs,
    isSure: Boolean(text) && isSure && isAgreed && isComplete,
  };
}

/** @param {string} words */
export const isRepeated = (words) => REPEAT.test(plainText(words));
