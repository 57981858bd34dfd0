// The language menu.
import { storeTag } from '../languages/choice.js';
import { languageNames } from '../languages/names.js';
import { catalogUrl, language, t } from '../languages/translate.js';
import { openDialog } from '../lib/dialog.js';
import { make } from '../lib/dom.js';
import { download } from '../lib/download.js';
import { CALL_OPTIONS, field, form, select } from '../lib/forms.js';
import { loadSettings } from './hours.js';
import { ONLY_HERE } from './language.js';
import { sleep } from '../client/timing.js';

const CATALOG_PATIENCE_MS = 10000; // only the node that has served the page has it, and that may be down

/** @type {(client: import('../raftogram.js').Client, hasAccount: boolean) => void} */
export function openLanguageDialog(client, hasAccount) {
  const choice = select('language-choice', languageNames());
  for (const option of choice.options) option.lang = option.value;
  choice.value = language;
  async function action() {
    const tag = choice.value;
    if (hasAccount) {
      const settings = { ...(await loadSettings(client, CALL_OPTIONS)), language: tag };
      await client.call('SetNotifications', { settings }, CALL_OPTIONS);
    }
    if (!storeTag(hasAccount ? tag : tag + ONLY_HERE))
      throw new Error(t('This browser does not let the site store the language. Allow site data and try again.'));
    // A node that refuses the catalog has been upgraded, and the reload gets its new one.
    const response = tag === 'en' ? '' : await Promise.race([download(catalogUrl(tag)), sleep(CATALOG_PATIENCE_MS)]);
    if (response === undefined)
      return t('Your choice is saved, but the language cannot be loaded right now. It applies at a later start.');
    if (dialog.open) window.location.reload();
    return '';
  }
  const scope = hasAccount ? t('for all your devices, notifications and mail') : t('for this browser');
  const chooser = field(t('Language'), choice, scope);
  chooser.querySelector('label')?.classList.add('visually-hidden'); // the title says the same
  const dialog = openDialog(
    'language-dialog',
    t('Language'),
    form(
      { id: 'language-form', submit: t('Save and reload'), action },
      chooser,
      make('p', { class: 'part-note' }, t('All languages but English are model-translated, and may have mistakes.')),
    ),
  );
}
