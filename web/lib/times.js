// The times of the API, which are strings of milliseconds, as text.
import { locale } from '../languages/translate.js';

export const DAY_MS = 86400000;

const dateTime = new Intl.DateTimeFormat(locale, { dateStyle: 'medium', timeStyle: 'short' });
const date = new Intl.DateTimeFormat(locale, { dateStyle: 'medium' });

/** @param {string} unixMs */
export const timeText = (unixMs) => dateTime.format(Number(unixMs));

/** @param {string} unixMs */
export const dateText = (unixMs) => date.format(Number(unixMs));
