// The user's own account: picture, name, status, how they log in, sessions, API tokens, notifications, and logging out.
import { CodeStep } from '../second_factor/code_step.js';
import { confirmSection, connectSection } from './connect_sign_on.js';
import { directory } from '../people/directory.js';
import { make, setText } from '../lib/dom.js';
import { loadSession, tabNotes } from './session.js';
import { emailSection } from '../mail/email_forms.js';
import { ownFactorSection } from '../second_factor/factor_sections.js';
import { CALL_OPTIONS, button, field, form, input, passwordField, usernameHint } from '../lib/forms.js';
import { mail } from '../mail/mail.js';
import { avatar, nameElement } from '../people/names.js';
import { pictureEditor } from './picture_editor.js';
import { notificationsTab } from '../notifications/settings_tab.js';
import { detailsSection } from '../profiles/profile_form.js';
import { statusSection } from './status_form.js';
import { openTabbedDialog, section } from '../lib/tabbed_dialog.js';
import { TokenList, apiTokenSections } from './token_list.js';
import { actions } from '../store/actions.js';
import { queuedNote } from '../lib/connection.js';
import { commaList, sentences, t, tParts, tn } from '../languages/translate.js';
import { asSentence } from '../lib/errors.js';

/** @typedef {import('../raftogram.js').Client} Client */
/**
 * @typedef {object} Options
 * @property {Client} client
 * @property {string} userId
 * @property {string[]} roles
 * @property {() => void} onProfileChange
 * @property {() => void} onLogout
 * @property {() => Promise<void>} reloadAccount into the directory
 * @property {boolean} [isForAddress] opens the form for the address
 * @property {string} [typedAddress] what that form had before a new login
 * @property {{problem: string, connected: string, offer: import('./connect_sign_on.js').Offer | null}} [signOn] how the single sign-on that has led here ended
 */

/** @param {Options} options */
function profileSection(options) {
  const { userId } = options;
  const name = input('profile-name', { name: 'name', autocomplete: 'name', dir: 'auto', placeholder: userId });
  name.value = actions.get('name', '')?.args.displayName ?? directory.account(userId)?.displayName ?? '';
  const action = async () =>
    (await actions.submit('name', '', { displayName: name.value.trim() })) ? t('Saved.') : queuedNote();
  return make(
    'section',
    { class: 'part' },
    pictureEditor(options),
    form(
      { id: 'profile-form', submit: t('Save name'), action, look: '' },
      directory.account(userId)?.isProvisioned
        ? make(
            'p',
            { class: 'part-news', id: 'profile-provided' },
            t('Your company’s identity provider manages your name and address. It may replace what you enter here.'),
          )
        : null,
      field(t('Display name'), name, t('others mention you as {username}', { username: `@${userId}` })),
    ),
  );
}

/** @param {Client} client */
function inviteWarning(client) {
  const warning = make('p', { id: 'password-invites', class: 'part-news', hidden: '' });
  client.call('ListTokens', {}, CALL_OPTIONS).then(
    ({ tokens }) => {
      const count = tokens.filter(({ kind }) => kind === 'INVITE').length;
      setText(warning, tn('It also ends your {count} open invite.', 'It also ends your {count} open invites.', count));
      warning.hidden = count === 0;
    },
    () => {}, // without a connection, the password cannot be changed either
  );
  return warning;
}

/** @param {Options} options */
function passwordSection({ client, userId }) {
  const current = passwordField('password-current', t('Current password'), 'current-password');
  const next = passwordField('password-new', t('New password'), 'new-password');
  const code = new CodeStep('password-code');
  const invites = inviteWarning(client);
  let wrong = t('The current password is wrong.');
  const action = async () => {
    const params = { oldPassword: current.control.value, newPassword: next.control.value };
    const isChanged = await code.call(client, 'ChangePassword', params, { wrong }).catch((error) => {
      if (error.outcomeUnknown)
        wrong = t(
          'The current password is wrong. Your earlier try may have worked: then the new password is the current one.',
        );
      throw error;
    });
    if (!isChanged) return '';
    element.reset();
    invites.hidden = true;
    return t('Password changed.');
  };
  const element = form(
    { id: 'password-form', submit: t('Change password'), action, look: '' },
    usernameHint(userId),
    make('div', { class: 'field-pair' }, current.element, next.element),
    code.element,
  );
  return section(
    t('Password'),
    t('Changing it logs you out on your other devices, and programs that use your API tokens stop working.'),
    invites,
    element,
  );
}

/**
 * Follows a confirmation that is made in another tab, or on another device.
 * @param {Options} options
 * @param {import('../raftogram.js').User} user
 * @returns {HTMLElement}
 */
function addressSection(options, user) {
  const element = emailSection(options.client, user, new CodeStep('email-code'), {
    offered: loadSession()?.offeredEmail,
    typed: options.typedAddress === user.email && user.isEmailConfirmed ? '' : options.typedAddress,
    beforeLogin(email) {
      tabNotes.set('returnTo', window.location.hash);
      tabNotes.set('address', email);
    },
  });
  const follow = async () => {
    await options.reloadAccount();
    if (!element.isConnected) return;
    const now = directory.account(user.userId) ?? user;
    if (now.email !== user.email || now.isEmailConfirmed !== user.isEmailConfirmed)
      element.replaceWith(addressSection(options, now));
    else window.addEventListener('focus', follow, { once: true });
  };
  follow();
  return element;
}

/**
 * @param {Options} options
 * @param {(content: import('../lib/tabbed_dialog.js').Content) => void} show
 * @returns {import('../lib/tabbed_dialog.js').Content}
 */
function loginSections(options, show) {
  const { client, userId, roles, signOn } = options;
  const user = directory.account(userId);
  const { isExternal, email } = user ?? {};
  const factorChanged = async () => {
    await options.reloadAccount();
    show(loginSections(options, show));
    document.getElementById('factor-button')?.focus();
  };
  const isProvided = isExternal && user?.isEmailConfirmed && loadSession()?.offeredEmail === undefined;
  const shownAddress = email ? section(t('Email address'), t('{email}. Only you and admins see it.', { email })) : null;
  const news = signOn?.problem
    ? [sentences(t('Single sign-on failed, and nothing has changed.'), asSentence(signOn.problem))]
    : tParts('Single sign-on is connected. From now on, log in as {name}.', {
        name: make('bdi', {}, signOn?.connected ?? ''),
      });
  return [
    signOn?.offer ? confirmSection(options.client, signOn.offer, userId) : null,
    signOn && !signOn.offer
      ? make('section', { class: 'part' }, make('p', { class: 'part-news', role: 'alert' }, ...news))
      : null,
    isExternal
      ? section(
          t('Single sign-on'),
          t('You log in through your company’s login, which also manages your password and your roles.'),
        )
      : passwordSection(options),
    user && !isExternal ? ownFactorSection(client, user, factorChanged) : null,
    !isExternal && client.hello?.hasSignOn ? connectSection(options) : null,
    user && mail.isOn && !isProvided ? addressSection(options, user) : shownAddress,
    section(
      t('Roles'),
      roles.length > 0 ? commaList(roles) : t('You have no role, so nothing is allowed. Ask an admin for one.'),
    ),
  ];
}

/** @param {Options} options */
export async function openAccountDialog(options) {
  const { client, userId, onLogout, signOn, isForAddress } = options;
  if (!directory.account(userId)) await directory.load(userId);
  if (document.getElementById('account-dialog') || client.state === 'closed') return;
  const user = directory.account(userId);
  const isExternal = user?.isExternal;
  openTabbedDialog({
    id: 'account-dialog',
    lead: avatar(userId),
    title: nameElement(userId, { withId: true }),
    action: button(t('Log out'), onLogout),
    first: signOn || isForAddress ? 1 : 0,
    tabs: [
      {
        label: t('Profile'),
        render: () => [
          profileSection(options),
          statusSection(options),
          detailsSection(() => directory.account(options.userId)),
        ],
      },
      { label: t('Login|noun'), render: (show) => loginSections(options, show) },
      {
        label: t('Sessions'),
        render: () => [
          section(
            t('Where you are logged in'),
            t('If you do not recognize one, revoke it. That logs it out.'),
            new TokenList(client, 'SESSION').element,
          ),
        ],
      },
      {
        label: t('API tokens'),
        render: () =>
          apiTokenSections(
            client,
            t(
              'A token is a password for a program, such as a script or an IRC app. Whoever has it can do all that you can.',
            ),
            { isExternal },
          ),
      },
      {
        label: t('Notifications'),
        isOffered: () => Boolean(user),
        render: (show) => (user ? notificationsTab({ client, user, hasMail: mail.isOn }, show) : []),
      },
    ],
  });
  if (isForAddress) {
    document.getElementById('email-section')?.scrollIntoView();
    document.getElementById(user?.email && !isExternal ? 'email-password' : 'email-address')?.focus();
  }
}
