// Formats values for the page.
import { cut, firstCharacter } from './text.js';
import { language, locale, t } from '../languages/translate.js';

export { explain } from './errors.js';

const clock = new Intl.DateTimeFormat(locale, { timeStyle: 'short' });
const fullDate = new Intl.DateTimeFormat(locale, { dateStyle: 'full', timeStyle: 'medium' });
const thisYear = new Intl.DateTimeFormat(locale, { weekday: 'long', day: 'numeric', month: 'long' });
const anyYear = new Intl.DateTimeFormat(locale, { day: 'numeric', month: 'long', year: 'numeric' });

export const TINTS = 8;
export const ID_BYTES_MAX = 256;
export const TOPIC_BYTES_MAX = 1024;
const SLUG_CHARACTERS_MAX = 60;
// All but the letters of ordinary spelling that NFKD replaces and NFC does not restore: Armenian և, Arabic
// letters with a high hamza, Thai ำ, Lao ຳ, ໜ and ໝ, and Korean letters that stand alone.
const DECOMPOSABLE = /[^\u0587\u0675-\u0678\u0e33\u0eb3\u0edc\u0edd\u3131-\u3163]+/gu;

export function clockTime(date) {
  return clock.format(date);
}

export function fullTime(date) {
  return fullDate.format(date);
}

// Returns a number that is the same for all times of one local day.
export function dayNumber(date) {
  return date.getFullYear() * 10000 + date.getMonth() * 100 + date.getDate();
}

export function dayName(date, now = new Date()) {
  const yesterday = new Date(now.getFullYear(), now.getMonth(), now.getDate() - 1);
  if (dayNumber(date) === dayNumber(now)) return t('Today');
  if (dayNumber(date) === dayNumber(yesterday)) return t('Yesterday');
  return (date.getFullYear() === now.getFullYear() ? thisYear : anyYear).format(date);
}

// Returns the same colour for the same name on every screen.
export function tintOf(name) {
  let hash = 0;
  for (const char of name) hash = (Math.imul(hash, 31) + char.codePointAt(0)) | 0;
  return Math.abs(hash) % TINTS;
}

export function initials(name) {
  const words = name.trim().split(/[\s._-]+/u).filter(Boolean);
  const first = firstCharacter(words[0] ?? '?');
  const second = words.length > 1 ? firstCharacter(words.at(-1)) : '';
  return (first + second).toLocaleUpperCase();
}

/** @type {(number: number, digits: number) => string} */
const fixed = (number, digits) =>
  number.toLocaleString(language === 'en' ? language : locale, { minimumFractionDigits: digits, maximumFractionDigits: digits, useGrouping: false });

export function byteCount(bytes) {
  if (bytes < 1024) return t('{size} B', { size: bytes });
  if (bytes < 1024 * 1024) return t('{size} KiB', { size: fixed(bytes / 1024, bytes < 10240 ? 1 : 0) });
  return t('{size} MiB', { size: fixed(bytes / 1024 / 1024, 1) });
}

export function duration(seconds) {
  if (seconds < 60) return t('{seconds} s', { seconds });
  if (seconds < 3600) return t('{minutes} min', { minutes: Math.floor(seconds / 60) });
  if (seconds < 86400) return t('{hours} h {minutes} min', { hours: Math.floor(seconds / 3600), minutes: Math.floor(seconds / 60) % 60 });
  return t('{days} d {hours} h', { days: Math.floor(seconds / 86400), hours: Math.floor(seconds / 3600) % 24 });
}

// Suggests an id for a name: letters, numbers and the marks that belong to them. Latin letters lose
// their accents; other scripts keep them: й is not и, and ा is half of a word.
export function slug(name) {
  const letters = name.replace(DECOMPOSABLE, (run) => run.normalize('NFKD'))
    .replace(/[\p{Variation_Selector}\p{Me}\u00ad\u200b-\u200d\u2060\ufeff]/gu, '')
    .replace(/(\p{Script=Latin})[\u0300-\u036f]+/gu, '$1')
    .toLowerCase().normalize('NFC');
  const id = letters.replace(/[^\p{L}\p{N}\p{M}]+/gu, '-').replace(/(^|-)\p{M}+/gu, '$1');
  const whole = id.replace(/-{2,}/g, '-').replace(/^-/, '');
  return cut(whole, { charactersMax: SLUG_CHARACTERS_MAX, bytesMax: ID_BYTES_MAX }).replace(/-$/, '');
}
