// The times of the API, which are strings of milliseconds, as text.

export const DAY_MS = 86400000;

const dateTime = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'short' });
const date = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium' });

/** @param {string} unixMs */
export const timeText = (unixMs) => dateTime.format(Number(unixMs));

/** @param {string} unixMs */
export const dateText = (unixMs) => date.format(Number(unixMs));
