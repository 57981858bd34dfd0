// Sets the user's title, pronouns and phone number.
import { queuedNote } from '../lib/connection.js';
import { make } from '../lib/dom.js';
import { field, form, input } from '../lib/forms.js';
import { actions } from '../store/actions.js';
import { t } from '../languages/translate.js';

/** @typedef {'title' | 'pronouns' | 'phone'} Name */

/** @type {Name[]} */
const NAMES = ['title', 'pronouns', 'phone'];

/** @param {() => import('../raftogram.js').User | null | undefined} account the user's, as it is now */
export function detailsSection(account) {
  const controls = {
    title: input('profile-title', { autocomplete: 'organization-title', dir: 'auto' }),
    pronouns: input('profile-pronouns', { autocomplete: 'off', dir: 'auto' }, { bytesMax: 64 }),
    phone: input('profile-phone', { type: 'tel', autocomplete: 'tel', dir: 'ltr' }, { bytesMax: 64 }),
  };
  const waiting = () => actions.get('profile', '')?.args;
  const current = (/** @type {Name} */ name) => waiting()?.[name] ?? account()?.[name] ?? '';
  /** @type {Record<string, string>} */
  let shown = {};
  const fill = () => {
    shown = Object.fromEntries(NAMES.map((name) => [name, current(name)]));
    for (const name of NAMES) controls[name].value = shown[name];
  };
  // Only what was changed is sent, so that another device's changes stay.
  const action = async () => {
    const typed = NAMES.map((name) => [name, controls[name].value.trim()]);
    const changes = Object.fromEntries(typed.filter(([name, text]) => text !== shown[name]));
    if (Object.keys(changes).length === 0) return t('Saved.');
    const isStored = await actions.submit('profile', '', { ...waiting(), ...changes });
    fill();
    if (!isStored) return queuedNote();
    return account()?.isProvisioned && (changes.title ?? shown.title) !== shown.title
      ? t('Saved, but your company’s identity provider sets your title.')
      : t('Saved.');
  };
  fill();
  return make(
    'section',
    { class: 'part' },
    form(
      { id: 'details-form', submit: t('Save details'), action, look: '' },
      field(t('Job title'), controls.title),
      make('div', { class: 'field-pair' }, field(t('Pronouns'), controls.pronouns), field(t('Phone'), controls.phone)),
      make(
        'p',
        { class: 'part-note' },
        t('Everybody in your team sees these on your card. Guests see only the title.'),
      ),
    ),
  );
}
