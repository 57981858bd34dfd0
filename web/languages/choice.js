// Chooses the language of this document: the user's own, or else the browser's.
import { LANGUAGES } from './shipped.js';

const LANGUAGE_KEY = 'raftogram.language';

/** @param {string} tag */
const baseOf = (tag) => tag.split('-')[0].toLowerCase();

/** @param {string} tag */
export const catalogFor = (tag) =>
  LANGUAGES.find((own) => own.toLowerCase() === tag.toLowerCase()) ??
  LANGUAGES.find((own) => baseOf(own) === baseOf(tag));

export const browserTags = (globalThis.document && globalThis.navigator?.languages) ?? [];

/** @param {string} tag the user's, or '' */
export const languageFor = (tag) => [tag, ...browserTags].map(catalogFor).find(Boolean) ?? 'en';

export function storedTag() {
  try {
    return window.localStorage.getItem(LANGUAGE_KEY) ?? '';
  } catch {
    return '';
  }
}

/** @param {string} tag '' forgets it. Returns false if storage is full or forbidden. */
export function storeTag(tag) {
  try {
    if (tag) localStorage.setItem(LANGUAGE_KEY, tag);
    else localStorage.removeItem(LANGUAGE_KEY);
    return true;
  } catch {
    return false;
  }
}
