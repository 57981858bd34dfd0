// The language menu.
import { storeTag } from '../languages/choice.js';
import { languageNames } from '../languages/names.js';
import { catalogUrl, language, t } from '../languages/translate.js';
import { openDialog } from '../lib/dialog.js';
import { make } from '../lib/dom.js';
import { download } from '../lib/download.js';
import { CALL_OPTIONS, field, form, select } from '../lib/forms.js';
import { withNote } from '../lib/on_demand.js';
import { loadSettings } from './hours.js';

/** @type {(client: import('../raftogram.js').Client, hasAccount: boolean) => void} */
export function openLanguageDialog(client, hasAccount) {
  const choice = select('language-choice', languageNames());
  for (const option of choice.options) option.lang = option.value;
  choice.value = language;
  async function action() {
    const tag = choice.value;
    if (hasAccount) {
      const { settings } = await client.call('SetNotifications', { settings: { ...await loadSettings(client, CALL_OPTIONS), language: tag } }, CALL_OPTIONS);
      if (settings?.language === undefined) throw new Error(t('this works once the server is upgraded'));
    }
    if (!storeTag(tag)) throw new Error(t('This browser does not let the site store the language. Allow site data and try again.'));
    if (tag !== 'en') await withNote(download(catalogUrl(tag)));
    if (dialog.open) window.location.reload();
  }
  const dialog = openDialog('language-dialog', t('Language'), form({ id: 'language-form', submit: t('Save and reload'), action },
    field(t('Language'), choice, hasAccount ? t('for all your devices, notifications and mail') : t('for this browser')),
    make('p', { class: 'part-note' }, t('All languages but English are model-translated, and may have mistakes.'))));
}
