// The times of the API, which are strings of milliseconds, as text.
import { locale } from '../languages/translate.js';

export const DAY_MS = 86400000;

const dateTime = new Intl.DateTimeFormat(locale, { dateStyle: 'medium', timeStyle: 'short' });
const date = new Intl.DateTimeFormat(locale, { dateStyle: 'medium' });
const utcDate = new Intl.DateTimeFormat(locale, { dateStyle: 'medium', timeZone: 'UTC' });

/** Empty if the browser has no name for it that it accepts itself: some report Etc/Unknown. */
export function deviceZone() {
  const { timeZone = '' } = Intl.DateTimeFormat().resolvedOptions();
  try {
    Intl.DateTimeFormat(locale, { timeZone });
    return timeZone;
  } catch {
    return '';
  }
}

/** @param {string} unixMs */
export const timeText = (unixMs) => dateTime.format(Number(unixMs));

/** @param {string} unixMs */
export const dateText = (unixMs) => date.format(Number(unixMs));

/** @param {string} unixMs the start of a day in UTC */
export const dayText = (unixMs) => utcDate.format(Number(unixMs));
