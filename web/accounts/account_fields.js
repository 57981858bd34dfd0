// The fields of a form that creates an account or an invite.
import { make } from '../lib/dom.js';
import { input } from '../lib/forms.js';
import { roleText } from './role_words.js';
import { t } from '../languages/translate.js';

/** @typedef {Map<string, import('./role_words.js').Grants | undefined>} Roles all that are configured */

export const USERNAME_RULE = t('lowercase letters, digits, - and _');

/**
 * The input for the id of a new account.
 * @param {string} id
 * @param {string} autocomplete
 */
export function newUsernameInput(id, autocomplete) {
  return input(id, {
    name: 'username',
    autocomplete,
    required: '',
    autocapitalize: 'none',
    maxlength: '32',
    dir: 'ltr',
    pattern: String.raw`[a-z][a-z0-9_\-]{0,31}`,
    title: t('Begin with a letter, and use only lowercase letters, digits, - and _'),
  });
}

/**
 * @param {Roles} all
 * @param {string} role
 */
export function roleNote(all, role) {
  const grants = all.get(role);
  return grants ? roleText(grants) : t('No longer exists, and allows nothing.');
}

/**
 * Checkboxes for roles, each with what it allows.
 * @param {Roles} all
 * @param {string[]} chosen
 * @returns {{element: HTMLElement, read: () => string[]}}
 */
export function roleChoice(all, chosen) {
  /** @type {HTMLInputElement[]} */
  const boxes = [...new Set([...all.keys(), ...chosen])].map((role, i) =>
    make('input', {
      type: 'checkbox',
      value: role,
      checked: chosen.includes(role) ? '' : null,
      'aria-labelledby': `role-${i}`,
      'aria-describedby': `role-${i}-note`,
    }),
  );
  const labels = boxes.map((box, i) =>
    make(
      'label',
      {},
      box,
      make(
        'span',
        { class: 'row-text' },
        make('b', { id: `role-${i}` }, box.value),
        make('small', { id: `role-${i}-note` }, roleNote(all, box.value)),
      ),
    ),
  );
  return {
    element: make('fieldset', { class: 'choices' }, make('legend', {}, t('Roles')), ...labels),
    read: () => boxes.filter((box) => box.checked).map((box) => box.value),
  };
}

/**
 * @param {Roles} all
 * @param {string} usual a role of `raftogramctl init`, which is preselected if it exists
 */
export const newRoleChoice = (all, usual) => roleChoice(all, all.has(usual) ? [usual] : []);
