// Connects the account dialog to the login, and asks for what the account lacks.
import { AddressPrompt } from './address_prompt.js';
import { directory } from '../people/directory.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { mail } from '../mail/mail.js';
import { onDemand } from '../lib/on_demand.js';
import { onRestDue } from '../lib/rest.js';
import { tabNotes } from './session.js';
import { part } from '../lib/dom.js';
import { followLanguage, refreshSettings } from '../notifications/language.js';

const withLanguageDialog = onDemand(() => import('../notifications/language_dialog.js'), {
  sheet: new URL('../lib/dialogs.css', import.meta.url),
});
const withAccountDialog = onDemand(() => import('./account_dialog.js'), {
  sheet: new URL('../lib/dialogs.css', import.meta.url),
});

const RELOAD_MS = 50000; // a node confirms the identity about once a minute

export class AccountControls {
  #client;
  #login;
  #onProfileChange;
  #prompt = new AddressPrompt(() => this.showOwn(undefined, true));
  #loaded = { atMs: 0, roles: '', hello: /** @type {unknown} */ (null) };
  /** @type {import('./account_dialog.js').Options['signOn']} */
  #signOn;
  #typedAddress = tabNotes.take('address'); // its form has asked for this login

  /**
   * @param {object} options
   * @param {import('../raftogram.js').Client} options.client
   * @param {import('./login.js').Login} options.login
   * @param {() => void} options.onProfileChange
   */
  constructor({ client, login, onProfileChange }) {
    this.#client = client;
    this.#login = login;
    this.#onProfileChange = onProfileChange;
    onRestDue(() => {
      refreshSettings(client);
      if (this.#loaded.hello === client.hello) return;
      this.#loaded.atMs = 0;
      this.loginChanged();
    });
    part('language-button').addEventListener('click', () =>
      withLanguageDialog(({ openLanguageDialog }) => openLanguageDialog(client, Boolean(login.sessionUserId))),
    );
    client.on('secondFactorRequired', () => login.demandSecondFactor());
    client.on('signOnRequired', () => login.demandSignOn(this.#signOn));
    // The link that confirms an address opens in another tab, or on another device.
    window.addEventListener('focus', () => {
      if (this.#prompt.isShown) this.#reloadAccount();
    });
  }

  // A change of roles or of the configuration may demand a second factor at any time.
  async #reloadAccount() {
    this.#loaded = { atMs: Date.now(), roles: this.#login.roles.join(), hello: this.#client.hello };
    const response = await this.#client.call('WhoAmI', {}, CALL_OPTIONS).catch(() => null);
    if (!response) return;
    await mail.refresh(this.#client); // only now is the connection open: earlier, this would dial another
    if (!this.#login.session) return;
    if (response.user.needsSecondFactor) {
      this.#login.demandSecondFactor();
    } else if (response.user.needsSignOn) {
      this.#login.demandSignOn(this.#signOn);
    } else {
      directory.learn([response.user]);
      followLanguage(this.#client).catch(() => {}); // also keeps the settings for their form, without a connection
      this.#prompt.show(response.user);
      if (this.#typedAddress) this.showOwn(undefined, true, this.#typedAddress);
      this.#typedAddress = '';
    }
  }

  loginChanged() {
    if (!this.#login.subject) return;
    const isStale = Date.now() - this.#loaded.atMs > RELOAD_MS || this.#loaded.roles !== this.#login.roles.join();
    if (isStale && this.#client.hello?.hasAccounts) this.#reloadAccount();
    const problem = tabNotes.take('signOnError');
    const connected = tabNotes.take('connected');
    const offer = tabNotes.take('offer');
    if (!connected && !problem && !offer) return;
    this.#signOn = { problem, connected, offer: offer ? JSON.parse(offer) : null };
    this.showOwn(this.#signOn);
  }

  /**
   * @param {import('./account_dialog.js').Options['signOn']} [signOn] how "Connect single sign-on" has ended
   * @returns {boolean} false if the user has no login, and chooses a name instead
   */
  showOwn(signOn, isForAddress = false, typedAddress = '') {
    const { sessionUserId, subject, roles } = this.#login;
    if (sessionUserId) {
      withAccountDialog(({ openAccountDialog }) =>
        openAccountDialog({
          client: this.#client,
          userId: sessionUserId,
          roles,
          signOn,
          isForAddress,
          typedAddress,
          onProfileChange: this.#onProfileChange,
          onLogout: () => this.#login.logOut(),
          reloadAccount: () => this.#reloadAccount(),
        }),
      );
    } else if (subject) {
      this.#login.show();
    }
    return Boolean(sessionUserId || subject);
  }
}
