// Connects the account dialog to the login.
import { confirmed } from '../lib/confirm.js';
import { plural } from '../lib/format.js';
import { onDemand } from '../lib/on_demand.js';
import { tabNotes } from './session.js';

const withAccountDialog = onDemand(() => import('./account_dialog.js'), { sheet: new URL('../lib/dialogs.css', import.meta.url) });

export class AccountControls {
  #client;
  #login;
  #unsentCount;
  #onProfileChange;

  /**
   * @param {object} options
   * @param {import('../raftogram.js').Client} options.client
   * @param {import('./login.js').Login} options.login
   * @param {() => number} options.unsentCount
   * @param {() => void} options.onProfileChange
   */
  constructor({ client, login, unsentCount, onProfileChange }) {
    this.#client = client;
    this.#login = login;
    this.#unsentCount = unsentCount;
    this.#onProfileChange = onProfileChange;
  }

  loginChanged() {
    if (!this.#login.subject) return;
    const problem = tabNotes.take('signOnError');
    const connected = tabNotes.take('connected');
    const offer = tabNotes.take('offer');
    if (connected || problem || offer) this.showOwn({ problem, connected, offer: offer ? JSON.parse(offer) : null });
  }

  /**
   * @param {import('./account_dialog.js').Options['signOn']} [signOn] how "Connect single sign-on" has ended
   * @returns {boolean} false if the user has no login, and chooses a name instead
   */
  showOwn(signOn) {
    const { sessionUserId, subject, roles } = this.#login;
    if (sessionUserId) {
      withAccountDialog(({ openAccountDialog }) =>
        openAccountDialog({ client: this.#client, userId: sessionUserId, roles, signOn, onProfileChange: this.#onProfileChange, onLogout: () => this.#logOut() }));
    } else if (subject) {
      this.#login.show();
    }
    return Boolean(sessionUserId || subject);
  }

  async #logOut() {
    const count = this.#unsentCount();
    const text = `${plural(count, 'message or change has', 'messages or changes have')} not been sent, and will be discarded.`;
    if (count === 0 || await confirmed({ title: 'Log out?', text, action: 'Discard and log out' })) this.#login.logOut();
  }
}
