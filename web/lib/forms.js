// Building blocks for the forms of accounts: fields, submission with error reporting, and secrets to copy.
import { make, setText } from './dom.js';
import { explain, isOfClocks, withNodeMessage } from './errors.js';
import { byteLength } from './text.js';
import { t, tn } from '../languages/translate.js';

/** @typedef {Node | string | null} Child */

export const CALL_OPTIONS = { retry: true, timeoutMs: 15000 };

/** @type {Record<string, string>} */
const PROBLEMS = {
  LOGIN_FAILED: t('Wrong username or password.'),
  LOGIN_NOT_RECENT: t('Nothing was done, because you did not confirm your login.'),
  WEAK_PASSWORD: t('This password is too easy to guess. Try a few unrelated words.'),
  TOO_MANY_ATTEMPTS: t('Too many failed attempts. Wait a moment and try again.'),
  USER_DISABLED: t('This account is disabled. Ask an admin to enable it.'),
  USER_EXISTS: t('This username is taken. Choose another one.'),
  INVITE_INVALID: t(
    'This link has expired, was withdrawn or was already used. If you have used it yourself, log in. Otherwise ask an admin for a new one.',
  ),
  EMAIL_OF_DISABLED_USER: t('A disabled account has this address. Enable that account instead.'),
  EMAIL_TAKEN: t('Another account has this address.'),
  BACKUP_FAILED: t('The backup has failed.'),
  MAIL_DISABLED: t('This server sends no mail.'),
  IDENTITY_TAKEN: t('That single sign-on login already belongs to another account.'),
  LAST_ADMIN: t('This is the last admin. Make somebody else an admin first.'),
  NOT_CONNECTED: t('This needs a connection, and no server could be reached. Try again in a moment.'),
  NO_QUORUM: t('Too few servers are running. Try again in a moment.'),
};

/** @param {any} error */
export function describe(error) {
  if (isOfClocks(error)) return explain(error);
  return (
    PROBLEMS[error.reason] ??
    (error.reason === 'MAIL_FAILED' && error.message
      ? withNodeMessage(t('The mail was not sent.'), error.message)
      : explain(error))
  );
}

/**
 * @param {string} label
 * @param {HTMLElement} control has an id
 * @param {string} [note]
 * @param {HTMLElement} [shown] what wraps the control
 * @returns {HTMLElement}
 */
export function field(label, control, note = '', shown = control) {
  if (note) control.setAttribute('aria-describedby', `${control.id}-note`);
  return make(
    'div',
    { class: 'field' },
    make('label', { for: control.id }, label),
    note ? make('small', { id: `${control.id}-note` }, note) : null,
    shown,
  );
}

/**
 * A text input whose length is checked as the nodes do.
 * @param {string} id
 * @param {Record<string, string | null>} attributes
 * @param {{charactersMin?: number, bytesMax?: number}} [limits]
 * @returns {HTMLInputElement}
 */
export function input(id, attributes, { charactersMin = 0, bytesMax = 128 } = {}) {
  const element = make('input', { id, spellcheck: 'false', ...attributes });
  element.addEventListener('input', () => {
    const bytes = byteLength(element.value);
    element.setCustomValidity(
      bytes > bytesMax
        ? tn('This is too long: use at most {count} byte.', 'This is too long: use at most {count} bytes.', bytesMax, {
            count: bytesMax,
          })
        : [...element.value].length < charactersMin
          ? tn('Use at least {count} character.', 'Use at least {count} characters.', charactersMin)
          : '',
    );
  });
  return element;
}

/**
 * @param {string} id
 * @param {string} label
 * @param {'current-password' | 'new-password'} autocomplete
 * @returns {{control: HTMLInputElement, element: HTMLElement}}
 */
export function passwordField(id, label, autocomplete) {
  const isNew = autocomplete === 'new-password';
  const control = input(
    id,
    { type: 'password', name: autocomplete, autocomplete, required: '', autocapitalize: 'none' },
    { charactersMin: isNew ? 8 : 0, bytesMax: 1024 },
  );
  const toggle = button(
    t('Show|password'),
    () => {
      control.type = control.type === 'password' ? 'text' : 'password';
      setText(toggle, control.type === 'password' ? t('Show|password') : t('Hide|password'));
    },
    'text-button',
  );
  toggle.setAttribute('aria-controls', id);
  const element = field(
    label,
    control,
    isNew ? t('at least 8 characters') : '',
    make('div', { class: 'with-toggle' }, control, toggle),
  );
  return { control, element };
}

/**
 * Tells a password manager which of its entries a form is about.
 * @param {string} userId
 */
export const usernameHint = (userId) =>
  make('input', { name: 'username', autocomplete: 'username', value: userId, readonly: '', hidden: '' });

/**
 * @param {string} id
 * @param {[string, number | string][]} choices label and value; the first is the default
 * @returns {HTMLSelectElement}
 */
export const select = (id, choices) =>
  make('select', { id }, ...choices.map(([label, value]) => make('option', { value }, label)));

/**
 * @param {string} label
 * @param {() => unknown} action
 * @returns {HTMLButtonElement}
 */
export function button(label, action, className = 'button') {
  const element = make('button', { type: 'button', class: className }, label);
  element.addEventListener('click', action);
  return element;
}

/** @type {typeof button} One that takes each click of a quick run, such as "Show more". */
export function moreButton(...parts) {
  const element = button(...parts);
  element.dataset.repeats = '';
  return element;
}

/**
 * A form that runs `action` once at a time. It shows the error that `action` throws, or what it returns.
 * @param {{id: string, submit: string, action: () => Promise<Child | void>, look?: string}} options
 * @param {...Child} fields
 * @returns {HTMLFormElement}
 */
export function form({ id, submit, action, look = 'primary' }, ...fields) {
  const problem = make('p', { class: 'form-error', role: 'alert', hidden: '' });
  const result = make('div', { class: 'form-result', role: 'status' });
  const send = make('button', { type: 'submit', class: `button ${look}` }, submit);
  const element = make('form', { id, method: 'post', class: 'form' }, ...fields, problem, send, result);
  element.addEventListener('submit', async (/** @type {Event} */ event) => {
    event.preventDefault();
    if (send.hasAttribute('aria-disabled')) return;
    send.setAttribute('aria-disabled', 'true'); // `disabled` would drop the focus
    problem.hidden = true;
    result.replaceChildren();
    try {
      result.replaceChildren((await action()) ?? '');
      result.querySelector('input')?.focus();
    } catch (error) {
      result.replaceChildren();
      setText(problem, describe(error));
      problem.hidden = false;
    }
    send.removeAttribute('aria-disabled');
  });
  return element;
}

/**
 * @param {string} text
 * @param {() => void} selectText lets the user copy it, where the page may not
 */
export function copyButton(text, selectText, label = t('Copy|verb')) {
  const copy = button(label, async () => {
    try {
      await navigator.clipboard.writeText(text);
      setText(copy, t('Copied'));
    } catch {
      setText(copy, label);
      selectText();
    }
  });
  return copy;
}

/**
 * Shows a token or a link that cannot be displayed again, with a button that copies it.
 * @param {string} id
 * @param {string} label
 * @param {string} value
 * @param {string} note
 */
export function secret(id, label, value, note) {
  const control = input(id, { readonly: '', autocomplete: 'off', dir: 'ltr' });
  control.value = value;
  control.addEventListener('focus', () => control.select());
  const copy = copyButton(value, () => control.focus());
  return make(
    'div',
    { class: 'secret' },
    field(label, control, note, make('div', { class: 'field-row' }, control, copy)),
  );
}
