// The forms that ask for a password reset, and that set and confirm one's address.
import { make } from '../lib/dom.js';
import { CALL_OPTIONS, field, form, input, passwordField, usernameHint } from '../lib/forms.js';
import { MAIL_OPTIONS } from './mailing.js';
import { section } from '../lib/tabbed_dialog.js';
import { sentences, t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {{token: string, userId: string} | null} Session that of this browser */

const ADDRESS_BYTES_MAX = 254;

/**
 * Not of the type `email`, which refuses addresses that are not ASCII.
 * @param {string} id
 */
export const emailInput = (id) =>
  input(
    id,
    {
      name: 'email',
      inputmode: 'email',
      autocomplete: 'email',
      autocapitalize: 'none',
      dir: 'ltr',
      required: '',
      pattern: String.raw`\s*[^\s@]+@[^\s@]+\s*`,
      title: t('One address, such as ann@example.com'),
    },
    { bytesMax: ADDRESS_BYTES_MAX },
  );

/**
 * @param {Client} client
 * @param {string} typed into the login form
 * @param {() => void} onDone
 */
export function resetRequestForm(client, typed, onDone) {
  const login = input(
    'forgot-login',
    { name: 'username', autocomplete: 'username', required: '', autocapitalize: 'none', dir: 'ltr' },
    { bytesMax: ADDRESS_BYTES_MAX },
  );
  login.value = typed;
  const action = async () => {
    const name = login.value.trim();
    await client.call('RequestPasswordReset', { login: name.includes('@') ? name : name.toLowerCase() }, CALL_OPTIONS);
    onDone();
  };
  return form(
    { id: 'forgot-form', submit: t('Mail me a link'), action },
    field(t('Username'), login, t('or your email address')),
  );
}

/**
 * Over HTTP, because the client does not log in while a link is open.
 * @param {Client} client
 * @param {string} code which ends with its account's id
 * @param {Session} session
 * @returns {Promise<import('../raftogram.js').User | undefined>} that account, if it is logged in here
 */
async function readOwner(client, code, session) {
  if (session?.userId !== code.slice(code.indexOf('.') + 1)) return undefined;
  const headers = { 'content-type': 'application/json', authorization: `Bearer ${session.token}` };
  return fetch('raftogram.v1.Accounts/WhoAmI', {
    method: 'POST',
    headers,
    body: '{}',
    signal: AbortSignal.timeout(CALL_OPTIONS.timeoutMs + client.slackMs),
  })
    .then(async (response) => (await response.json()).user)
    .catch(() => undefined);
}

/**
 * A code works once, so after a lost response only the account shows that it has worked.
 * @param {Client} client
 * @param {string} code
 * @param {Session} session
 * @param {(user: import('../raftogram.js').User) => void} onDone
 */
export function confirmationForm(client, code, session, onDone) {
  /** @type {import('../raftogram.js').User | undefined} */
  let before;
  const action = async () => {
    before ??= await readOwner(client, code, session);
    const { user } = await client.call('ConfirmEmail', { code }, CALL_OPTIONS).catch(async (error) => {
      if (error.reason === 'EMAIL_TAKEN')
        throw new Error(t('This address belongs to another account, or is reserved. Ask an admin.'));
      const now = await readOwner(client, code, session);
      if (before && now?.isEmailConfirmed && (!before.isEmailConfirmed || before.email !== now.email))
        return { user: now };
      if (error.code !== 7 && error.code !== 5) throw error;
      const spent = t('This link has expired or was already used.');
      if (now?.isEmailConfirmed)
        throw new Error(sentences(spent, t('Your confirmed address is {email}.', { email: now.email })));
      throw new Error(
        sentences(
          spent,
          now
            ? t('Ask for a new one in your account, under “Login”.')
            : t(
                'If the connection dropped, it may have worked. Check that, or ask for a new one in your account, under “Login”.',
              ),
        ),
      );
    });
    onDone(user);
  };
  return form({ id: 'confirm-email-form', submit: t('Confirm address'), action });
}

/** @param {string} email */
const sentText = (email) => t('Open the link that was mailed to {email}. Nothing changes until then.', { email });

/**
 * With single sign-on, a recent login stands for the password.
 * @param {Client} client
 * @param {string} email
 * @param {(email: string) => void} beforeLogin
 */
async function setWithoutPassword(client, email, beforeLogin) {
  try {
    await client.call('SetEmail', { email }, MAIL_OPTIONS);
    return sentText(email);
  } catch (/** @type {any} */ error) {
    if (error.reason !== 'FORBIDDEN') throw error;
    const link = make('a', { href: 'login/oidc?ask' }, t('Log in again'));
    link.addEventListener('click', () => beforeLogin(email));
    return make(
      'span',
      {},
      t('Nothing was mailed, because this needs a recent login. You return to this form afterwards.'),
      ' ',
      link,
    );
  }
}

/**
 * @param {Client} client
 * @param {import('../raftogram.js').User} user the caller
 * @param {import('../second_factor/code_step.js').CodeStep} code
 * @param {object} signOn
 * @param {string} [signOn.offered] what the provider suggests
 * @param {string} [signOn.typed] before a new login
 * @param {(email: string) => void} signOn.beforeLogin keeps what was typed
 */
export function emailSection(
  client,
  { userId, email = '', isEmailConfirmed, isExternal },
  code,
  { offered = '', typed = '', beforeLogin },
) {
  const address = emailInput('email-address');
  const password = passwordField('email-password', t('Your password'), 'current-password');
  address.value = typed || (isEmailConfirmed ? '' : offered || email);
  const action = async () => {
    const params = { email: address.value.trim(), password: password.control.value };
    if (isExternal) return setWithoutPassword(client, params.email, beforeLogin);
    if (!(await code.call(client, 'SetEmail', params, { wrong: t('The password is wrong.'), options: MAIL_OPTIONS })))
      return '';
    password.control.value = '';
    return sentText(params.email);
  };
  const addressField = field(isEmailConfirmed ? t('New address') : t('Address'), address);
  const fields = isExternal
    ? [addressField]
    : [usernameHint(userId), make('div', { class: 'field-pair' }, addressField, password.element), code.element];
  const note = isExternal
    ? t('For mail about missed messages. Only you and admins see it.')
    : t('For a forgotten password, and for mail about missed messages. Only you and admins see it.');
  const element = section(
    t('Email address'),
    note,
    email
      ? make(
          'p',
          { class: 'part-state' },
          make('bdi', {}, email),
          make(
            'span',
            { class: `tag ${isEmailConfirmed ? 'is-good' : 'is-bad'}` },
            isEmailConfirmed ? t('confirmed|email address') : t('not confirmed|email address'),
          ),
        )
      : null,
    form({ id: 'email-form', submit: t('Mail a confirmation link'), action, look: '' }, ...fields),
  );
  element.id = 'email-section';
  return element;
}
