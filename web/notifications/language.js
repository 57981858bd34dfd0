// Keeps this browser's language in step with the account's. A document has one language, so a change reloads it.
import { browserTags, catalogFor, languageFor, storeTag, storedTag } from '../languages/choice.js';
import { wantedLanguage } from '../languages/translate.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { loadSettings } from './hours.js';

export const ONLY_HERE = '-x-local'; // ends a stored choice that was made without an account

let isFollowed = false;

/**
 * Another device may have changed the keywords or hours. followLanguage() loads them the first time.
 * @param {import('../raftogram.js').Client} client
 */
export function refreshSettings(client) {
  if (isFollowed) loadSettings(client, CALL_OPTIONS).catch(() => {}); // the next connection tries again
}

/** @param {import('../raftogram.js').Client} client */
export async function followLanguage(client) {
  if (isFollowed) return;
  const settings = await loadSettings(client, CALL_OPTIONS);
  let tag = settings.language;
  const stored = storedTag();
  const isUnsent = stored.endsWith(ONLY_HERE);
  if (tag === '' && stored && !isUnsent) {
    tag = 'und'; // it was cleared on purpose
  } else if (tag === '' || (tag && isUnsent)) {
    const language = stored.replace(ONLY_HERE, '') || browserTags.find(catalogFor) || browserTags[0];
    tag = (
      await client.call(
        'SetNotifications',
        { settings: { ...settings, language }, isLanguageSuggestion: !tag },
        CALL_OPTIONS,
      )
    ).settings.language;
  }
  isFollowed = true;
  if (
    tag &&
    storeTag(tag) &&
    languageFor(tag) !== wantedLanguage &&
    !document.querySelector('dialog:modal, textarea:focus:not(:placeholder-shown)')
  )
    window.location.reload();
}
