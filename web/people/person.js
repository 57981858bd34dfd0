// The name of the user, and the dialog that asks for it. Messages are sent under the name that is
// shown. A change in another tab is shown at once.
import { directory } from './directory.js';
import { byId, setText } from '../lib/dom.js';
import { acquit, isFilled } from '../lib/fields.js';
import { avatar } from './names.js';
import { follow } from '../store/effects.js';
import { tab } from '../store/state.js';
import { t } from '../languages/translate.js';

export class Person {
  #memory;
  #then = null; // called once there is a name
  #showLogin;

  // showLogin() shows who the cluster says that the user is, and returns false if it does not ask.
  constructor({ memory, showLogin }) {
    this.#showLogin = showLogin;
    this.#memory = memory;
    byId('name-button').addEventListener('click', () => this.ask());
    byId('name-form').addEventListener('submit', (event) => this.#submitted(event));
    byId('name-dialog').addEventListener('close', () => {
      const then = this.#then;
      this.#then = null;
      if (tab.name) then?.();
    });
    for (const event of ['storage', 'pageshow', 'focus']) window.addEventListener(event, () => this.refresh());
    this.refresh();
    follow(() => this.#draw());
  }

  // The one that messages are sent under. An account has a display name besides.
  get name() { return tab.name; }

  // Where the cluster knows the user, messages are under that name and no other.
  refresh() { tab.name = this.#memory.subject || this.#memory.name; }

  ask(then = null) {
    if (this.#showLogin()) return;
    this.#then = then;
    acquit(byId('name-form'));
    byId('name-text').value = tab.name;
    byId('name-dialog').showModal();
    byId('name-text').select();
  }

  #submitted(event) {
    // With the field's maxlength it is also short enough for an author id.
    if (!isFilled(byId('name-text'))) {
      event.preventDefault();
      return;
    }
    this.#memory.name = byId('name-text').value.trim();
    this.refresh();
  }

  #draw() {
    const { name } = tab;
    setText(byId('my-name'), directory.appearance(name).name || t('Choose a name'));
    avatar(name || '?', byId('my-avatar'));
    setText(byId('name-button-text'), this.#memory.subject ? t('Profile and account') : name ? t('Change your name') : t('Choose a name'));
  }
}
