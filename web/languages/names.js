// The shipped languages, for menus.
import { LANGUAGES } from './shipped.js';

/** @type {() => [name: string, tag: string][]} Each is named in itself, for those who cannot read the present one. */
export const languageNames = () =>
  LANGUAGES.map((tag) => {
    const name = new Intl.DisplayNames(tag, { type: 'language', languageDisplay: 'standard' }).of(tag) ?? tag;
    return [name[0].toLocaleUpperCase(tag) + name.slice(1), tag];
  });
