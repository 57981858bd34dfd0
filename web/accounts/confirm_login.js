// The dialog that asks for the password again, or leads to single sign-on, when a call needs a recent login.
import { CodeStep } from '../second_factor/code_step.js';
import { directory } from '../people/directory.js';
import { make } from '../lib/dom.js';
import { form, passwordField, usernameHint } from '../lib/forms.js';
import { openDialog } from '../lib/dialog.js';
import { loadSession, tabNotes } from './session.js';
import { t } from '../languages/translate.js';

function signOnAgain() {
  const link = make('a', { class: 'button primary', href: 'login/oidc?ask' }, t('Log in again'));
  link.addEventListener('click', () => tabNotes.set('returnTo', window.location.hash));
  return make('div', { class: 'form' }, make('p', {}, t('Log in again, then repeat this step.')), link);
}

/**
 * @param {import('../raftogram.js').Client} client
 * @returns {Promise<boolean>}
 */
function ask(client) {
  const userId = loadSession()?.userId ?? '';
  const account = directory.account(userId);
  const password = passwordField('confirm-login-password', t('Password'), 'current-password');
  const code = new CodeStep('confirm-login-code', account?.hasSecondFactor);
  const action = async () => {
    const params = { password: password.control.value };
    if (await code.call(client, 'ConfirmLogin', params, { wrong: t('The password is wrong.') })) dialog.close('yes');
  };
  const dialog = openDialog(
    'confirm-login-dialog',
    t('Confirm that it’s you'),
    account?.isExternal
      ? signOnAgain()
      : form(
          { id: 'confirm-login-form', submit: t('Continue'), action },
          usernameHint(userId),
          password.element,
          code.element,
        ),
  );
  password.control.focus();
  return new Promise((done) => {
    dialog.addEventListener('close', () => done(dialog.returnValue === 'yes'));
  });
}

/** @type {Promise<boolean> | null} calls that fail together share one dialog */
let asked = null;

/**
 * @param {import('../raftogram.js').Client} client
 * @returns {Promise<boolean>} whether the login is recent now
 */
export function confirmLogin(client) {
  asked ??= ask(client).finally(() => {
    asked = null;
  });
  return asked;
}
