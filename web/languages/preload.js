// Part of the bundled index.html: has the catalog load beside the script that needs it, and not after it.
import { languageFor, storedTag } from './choice.js';

const language = languageFor(storedTag());
const icon = /** @type {HTMLLinkElement} */ (document.querySelector('link')); // is in the bundle's folder
if (language !== 'en') {
  document.documentElement.lang = language;
  icon.after(
    Object.assign(document.createElement('link'), {
      rel: 'preload',
      as: 'fetch',
      crossOrigin: '',
      href: new URL(`${language}.json`, icon.href),
    }),
  );
}
