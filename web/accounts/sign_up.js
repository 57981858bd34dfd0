// The form of an invite link, which creates an account or resets a password.
import { USERNAME_RULE, newUsernameInput } from './account_fields.js';
import { CodeStep, withCause } from '../second_factor/code_step.js';
import { CALL_OPTIONS, field, form, input, passwordField } from '../lib/forms.js';
import { mail } from '../mail/mail.js';
import { t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */

const TYPING_PAUSE_MS = 250;
const RESET_ENDED = t(
  'This link has expired, was withdrawn or was already used. If you have had a password, “Forgot your password?” on the login screen mails a new link. Otherwise ask an admin.',
);
const IN_DOUBT = t(
  'This link or username is already used, perhaps by your earlier try. Enter the same username and password as then, or ask an admin.',
);
const UNCLAIMED = t(
  'An account with this username is waiting for its owner. If that is you, do not create another: ask an admin for your own link, which comes with your messages.',
);

/**
 * Fills in a readable id while a name is typed, until the user chooses one. The node transliterates: its tables are
 * too large for a page.
 * @param {Client} client
 * @param {HTMLInputElement} name
 * @param {HTMLInputElement} username
 */
function suggestUserId(client, name, username) {
  let suggested = '';
  let timer = 0;
  const suggest = async () => {
    const typed = name.value;
    const { userId } = await client.call('SuggestUserId', { name: typed }, CALL_OPTIONS).catch(() => ({ userId: '' }));
    if (name.value !== typed || username.value !== suggested) return;
    suggested = userId;
    username.value = userId;
    if (document.activeElement === username) username.select(); // what is typed next replaces it
  };
  name.addEventListener('input', () => {
    clearTimeout(timer);
    if (username.value === suggested) timer = window.setTimeout(suggest, TYPING_PAUSE_MS);
  });
}

/**
 * @param {Client} client
 * @param {import('./invite_link.js').Invite} invite
 * @param {object} handlers
 * @param {(userId: string) => Promise<boolean>} handlers.mayLogIn is asked before the link is used up
 * @param {(result: import('../raftogram.js').LoginResult) => void} handlers.onDone
 * @param {HTMLElement | null} choice stands above the button
 */
export function inviteForm(client, { code, userId }, { mayLogIn, onDone }, choice) {
  const name = input('invite-name', { name: 'name', autocomplete: 'name', dir: 'auto' });
  const username = newUsernameInput('invite-username', 'username');
  const password = passwordField('invite-password', t('Password'), 'new-password');
  const step = new CodeStep('invite-code');
  username.value = userId;
  username.readOnly = userId !== '';
  suggestUserId(client, name, username);
  let isInDoubt = false; // a try whose response was lost may have used the link
  const action = async () => {
    if (!(await mayLogIn(username.value))) return;
    const secondFactor = step.code;
    const params = { code, userId: username.value, password: password.control.value, displayName: name.value.trim() };
    const result = await step.call(client, 'Register', params).catch(async (error) => {
      isInDoubt ||= error.outcomeUnknown;
      if (isInDoubt && ['INVITE_INVALID', 'USER_EXISTS'].includes(error.reason)) {
        return client
          .call(
            'Login',
            { userId: params.userId, password: params.password, ...(secondFactor && { secondFactor }) },
            CALL_OPTIONS,
          )
          .catch((failure) => {
            throw withCause(failure, IN_DOUBT);
          });
      }
      if (error.reason === 'INVITE_INVALID' && userId && (await mail.refresh(client))) throw new Error(RESET_ENDED);
      throw error.reason === 'USER_EXISTS' && String(error.data.unclaimed) === 'true' ? new Error(UNCLAIMED) : error;
    });
    if (result) onDone(result);
  };
  return form(
    { id: 'invite-form', submit: userId ? t('Set password') : t('Create account'), action },
    userId ? null : field(t('Display name'), name, t('what others see')),
    field(t('Username'), username, userId ? t('you log in with this') : USERNAME_RULE),
    password.element,
    step.element,
    choice,
  );
}
