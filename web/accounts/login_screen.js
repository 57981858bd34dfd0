// The screen that replaces the chat until the user has logged in: with a password, an invite, single sign-on
// or a pasted token.
import { CodeStep } from '../second_factor/code_step.js';
import { make, setText } from '../lib/dom.js';
import { button, field, form, input, passwordField } from '../lib/forms.js';
import { forgetInvite, pendingConfirmation } from './invite_link.js';
import { mail } from '../mail/mail.js';
import { loadSheet, withNote } from '../lib/on_demand.js';
import { isSharedComputer, setSharedComputer, wasSharedComputer } from '../offline/lease.js';
import { organization } from '../organization/organization.js';
import { loadSession, tabNotes } from './session.js';
import { imported } from '../lib/download.js';
import { sentences, t, tParts } from '../languages/translate.js';
import { asSentence } from '../lib/errors.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('./invite_link.js').Invite} Invite */
/** @typedef {{token: string, session?: import('./session.js').Session, user?: import('../raftogram.js').User}} Answer */
/**
 * @typedef {object} Question
 * @property {Client} client
 * @property {string} reason why a pasted token is needed
 * @property {string} tokenProblem why http.token_url gave none
 * @property {Invite | null} invite
 * @property {string} currentUserId who is logged in while an invite is opened
 * @property {(userId: string) => Promise<boolean>} mayLogIn asks, if that would erase what somebody has not sent
 */

/** @type {Record<string, string>} */
const TOKEN_REASONS = {
  TOKEN_INVALID: t('The token is not valid here.'),
  TOKEN_EXPIRED: t('The token has expired.'),
  USER_DISABLED: t('This account is disabled.'),
};

/** @type {Record<string, string>} */
const SESSION_ENDS = {
  LOGGED_OUT: t('You have logged out.'),
  REVOKING: t('You are logged out in this browser.'),
  NOT_REVOKED: t(
    'You are logged out in this browser, but the server could not confirm it. To be safe, log in later and revoke the old session in your account, under “Sessions”.',
  ),
  TOKEN_EXPIRED: t('Your login has expired. Log in again to continue.'),
  TOKEN_INVALID: t('You were logged out from somewhere else. Log in again to continue.'),
  USER_DISABLED: t('Your account was disabled. Ask an admin to enable it.'),
};

/** @param {string} text */
const alert = (text) => (text ? make('p', { class: 'form-error', role: 'alert' }, text) : null);

const NOT_LOADED = t('The form could not be loaded. Reload the page.');
const loadSteps = () => withNote(imported(() => import('./login_steps.js'))).catch(() => null);

const LOGIN_BYTES_MAX = 254; // of an address
const TOKEN_BYTES_MAX = 16384;
const PASSWORD_FIRST = t('Have a password? Log in with it first, and connect single sign-on in your account.');
const NEEDS_HTTPS = t(
  'Others could read your password on its way. Open this page with https://, or ask an admin to set that up.',
);

/** @param {string} text */
const lead = (text) => make('p', { id: 'login-why' }, text);

const signOnPath = () => (wasSharedComputer() ? 'login/oidc?ask' : 'login/oidc');

// The choice is stored at once, so it also holds for single sign-on, and for the next person.
function sharedChoice() {
  const box = make('input', {
    type: 'checkbox',
    id: 'login-shared',
    'aria-describedby': 'login-shared-note',
    checked: isSharedComputer() ? '' : null,
  });
  box.addEventListener('change', () => setSharedComputer(box.checked));
  return make(
    'div',
    { class: 'login-shared' },
    make('label', {}, box, t('This is a shared computer')),
    make('small', { id: 'login-shared-note' }, t('Logs you out when the browser closes, and keeps no offline copy.')),
  );
}

export class LoginScreen {
  #element = make('main', { class: 'login-screen' });
  /** @type {(answer: Answer | null) => void} */
  #resolve = () => {};

  // Shown while there is nothing to ask, such as before a node has said how to log in.
  wait(text = t('One moment…')) {
    this.#show(make('span', {}, organization.nameElement()), lead(text));
  }

  /** @param {string} text replaces the text of wait(); a form stays as it is */
  explainWait(text) {
    if (!this.#element.isConnected || this.#element.querySelector('form')) return;
    /** @type {Record<string, string>} */
    const afterLogout = {
      REVOKING: sentences(SESSION_ENDS.REVOKING, t('The server ends your session at the next connection.')),
      NOT_REVOKED: SESSION_ENDS.NOT_REVOKED,
    };
    setText(this.#element.querySelector('#login-why'), afterLogout[tabNotes.get('ended')] ?? text);
  }

  /**
   * @param {Question} question
   * @returns {Promise<Answer | null>} null if the invite was dismissed or close() was called
   */
  ask(question) {
    const { client, invite, reason } = question;
    const wantsPassword = client.hello?.hasAccounts && !TOKEN_REASONS[reason];
    organization.load(client);
    if ((invite || wantsPassword) && !window.isSecureContext)
      this.#show(t('This connection is not encrypted'), lead(NEEDS_HTTPS));
    else if (pendingConfirmation()) this.#showConfirmation(question);
    else if (invite) this.#showInvite(question, invite);
    else if (wantsPassword) this.#showPassword(question);
    else this.#showToken(question);
    return new Promise((done) => {
      this.#resolve = done;
    });
  }

  /**
   * Shows what a restricted session must do first.
   * @param {(steps: typeof import('./login_steps.js')) => import('./login_steps.js').Screen | Promise<import('./login_steps.js').Screen>} screenOf
   * @param {() => void} logOut
   */
  async demand(screenOf, logOut) {
    this.wait();
    const [steps] = await Promise.all([
      loadSteps(),
      loadSheet(new URL('../lib/dialogs.css', import.meta.url).href).catch(() => {}),
    ]);
    const [title, ...content] = steps ? await screenOf(steps) : [t('Log in'), alert(NOT_LOADED)];
    this.#show(title, ...content, make('footer', {}, button(t('Log out'), logOut, 'text-button')));
  }

  /** @param {Answer | null} answer */
  close(answer = null) {
    this.#element.remove(); // which tells a password manager that the login succeeded
    this.#element.replaceChildren();
    this.#resolve(answer);
  }

  /**
   * @param {Node | string} title
   * @param {...(Node | null)} content
   */
  #show(title, ...content) {
    this.#element.replaceChildren(
      make(
        'dialog',
        { id: 'login-dialog', open: '', 'aria-labelledby': 'login-title', 'aria-describedby': 'login-why' },
        organization.logoElement(48),
        make('h1', { id: 'login-title' }, title),
        ...content,
      ),
    );
    document.body.append(this.#element);
    this.#element.querySelector('#login-sign-on, input:not([readonly], #login-shared)')?.focus();
  }

  /** @param {import('../raftogram.js').LoginResult} result */
  #loggedIn({ token, expiresUnixMs, user }) {
    forgetInvite();
    this.close({ token, session: { token, expiresUnixMs, userId: user.userId }, user });
  }

  /** @param {Question} question */
  #showPassword(question) {
    const { client } = question;
    const username = input(
      'login-username',
      { name: 'username', autocomplete: 'username', required: '', autocapitalize: 'none', dir: 'ltr' },
      { bytesMax: LOGIN_BYTES_MAX },
    );
    const password = passwordField('login-password', t('Password'), 'current-password');
    const code = new CodeStep('login-code');
    const action = async () => {
      const name = username.value.trim();
      const result = await code.call(client, 'Login', {
        userId: name.includes('@') ? name : name.toLowerCase(),
        password: password.control.value,
      });
      if (result) this.#loggedIn(result);
    };
    const help = make('p', {}, t('New here, or forgot your password?'), make('br'), t('Ask an admin for a link.'));
    const offerReset = () => {
      if (!mail.isOn || help.querySelector('button')) return;
      help.replaceChildren(
        button(t('Forgot your password?'), () => this.#showForgotten(question, username.value), 'text-button'),
        make('br'),
        t('New here? Ask an admin for an invite.'),
      );
    };
    offerReset();
    mail.refresh(client).then(offerReset);
    const signOnError = tabNotes.take('signOnError');
    const signOn = this.#signOn(client);
    this.#show(
      make('span', {}, ...tParts('Log in to {organization}', { organization: organization.nameElement() })),
      lead(SESSION_ENDS[tabNotes.take('ended')] ?? window.location.host),
      alert(signOnError && sentences(t('Single sign-on failed.'), asSentence(signOnError))),
      signOn && sharedChoice(),
      signOn,
      signOn && make('p', { class: 'part-note', id: 'login-hint' }, PASSWORD_FIRST),
      signOn && make('p', { class: 'login-or' }, t('or')),
      form(
        { id: 'login-form', submit: t('Log in'), action, look: signOn ? '' : 'primary' },
        field(t('Username'), username, t('or your email address')),
        password.element,
        code.element,
        signOn ? null : sharedChoice(),
      ),
      make(
        'footer',
        {},
        help,
        button(t('Use a token instead'), () => this.#showToken({ ...question, reason: '' }), 'text-button'),
      ),
    );
  }

  /**
   * @param {string} title
   * @param {Node} text
   * @param {HTMLElement} next
   */
  #showOutcome(title, text, next) {
    this.#show(title, text, next);
    this.#element.querySelector('dialog')?.classList.add('is-card');
    next.setAttribute('aria-describedby', 'login-why');
    next.focus();
  }

  /**
   * @param {Question} question
   * @param {string} typed
   */
  async #showForgotten(question, typed) {
    const steps = await loadSteps();
    const back = (/** @type {string} */ look) =>
      button(t('Back to the login'), () => this.#showPassword(question), look);
    const onSent = () =>
      this.#showOutcome(
        t('Check your mail'),
        lead(
          t(
            'If this account has a confirmed address, a link is on its way, and works for an hour. If nothing arrives, look in the spam folder, or ask an admin.',
          ),
        ),
        back('button'),
      );
    this.#show(
      t('Forgot your password?'),
      lead(t('You get a link with which you choose a new one.')),
      steps?.resetRequestForm(question.client, typed, onSent) ?? alert(NOT_LOADED),
      make('footer', {}, back('text-button')),
    );
  }

  /**
   * Mail scanners open links, so only the button confirms.
   * @param {Question} question
   */
  async #showConfirmation({ client }) {
    const steps = await loadSteps();
    const leave = () => {
      forgetInvite();
      this.close();
    };
    /** @param {import('../raftogram.js').User} user */
    const onConfirmed = ({ userId, email }) => {
      forgetInvite();
      this.#showOutcome(
        t('Address confirmed'),
        lead(t('{email} is now the address of {username}.', { email, username: userId })),
        button(t('Continue'), leave, 'button primary'),
      );
    };
    this.#show(
      t('Confirm your address'),
      lead(
        t(
          'Go on only if you have asked for this link. That account’s mail, such as password resets, will then come to you.',
        ),
      ),
      steps?.confirmationForm(client, pendingConfirmation(), loadSession(), onConfirmed) ?? alert(NOT_LOADED),
      make('footer', {}, button(t('Cancel'), leave, 'text-button')),
    );
  }

  /** @param {Client} client */
  #signOn({ hello }) {
    if (!hello?.hasSignOn) return null;
    const link = make(
      'a',
      { id: 'login-sign-on', class: 'button primary', href: signOnPath() },
      hello.signOnLabel
        ? t('Continue with {provider}', { provider: String(hello.signOnLabel) })
        : t('Continue with single sign-on'),
    );
    link.addEventListener('click', () => {
      link.href = signOnPath();
      tabNotes.set('returnTo', window.location.hash);
    });
    return link;
  }

  /** @param {Question} question */
  #showToken(question) {
    const { client, reason, tokenProblem } = question;
    const token = make('input', {
      id: 'login-token',
      type: 'password',
      required: '',
      autocomplete: 'off',
      spellcheck: 'false',
      dir: 'ltr',
      'aria-describedby': 'login-why',
    });
    const action = async () => {
      // A node closes the connection at a frame this long, which would look like an outage.
      if (new Blob([token.value]).size > TOKEN_BYTES_MAX) throw new Error(t('This is too long to be a token.'));
      if (token.value.trim() === '') throw new Error(t('Paste a token first.'));
      this.close({ token: token.value.trim() });
    };
    this.#show(
      t('Log in'),
      lead(
        sentences(TOKEN_REASONS[reason] ?? t('This chat needs a login.'), t('Paste the token that you were given.')),
      ),
      alert(tokenProblem),
      form({ id: 'login-token-form', submit: t('Log in'), action }, field(t('Token'), token)),
      client.hello?.hasAccounts
        ? make(
            'footer',
            {},
            button(t('Use a password instead'), () => this.#showPassword(question), 'text-button'),
          )
        : null,
    );
  }

  /**
   * @param {Question} question
   * @param {Invite} invite
   */
  async #showInvite({ client, currentUserId, mayLogIn }, invite) {
    const { userId } = invite;
    const module = await withNote(imported(() => import('./sign_up.js'))).catch(() => null);
    const dismiss = () => {
      forgetInvite();
      this.close();
    };
    const purpose = userId
      ? t(
          'Then you can start chatting. If you had a password before, this replaces it and logs you out on other devices.',
        )
      : t('You are invited. Create your account to start chatting.');
    const isSwitch = currentUserId !== '' && currentUserId !== userId;
    this.#show(
      userId
        ? t('Choose your password')
        : make('span', {}, ...tParts('Join {organization}', { organization: organization.nameElement() })),
      lead(
        isSwitch
          ? sentences(purpose, t('Continuing logs {username} out of this browser.', { username: currentUserId }))
          : purpose,
      ),
      module?.inviteForm(client, invite, { mayLogIn, onDone: (result) => this.#loggedIn(result) }, sharedChoice()) ??
        alert(NOT_LOADED),
      make(
        'footer',
        {},
        button(
          currentUserId ? t('Stay logged in as {username}', { username: currentUserId }) : t('I already have a login'),
          dismiss,
          'text-button',
        ),
      ),
    );
  }
}
