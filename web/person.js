// The name of the user, and the dialog that asks for it. Messages are sent under the name that is
// shown. A change in another tab is shown at once.
import { byId, setText } from './dom.js';
import { acquit, isFilled } from './fields.js';
import { initials, tintOf } from './format.js';

export class Person {
  #memory;
  #name = '';
  #isShown = false;
  #then = null; // called once there is a name
  #login = null; // who the cluster says that the user is, if it asks

  #onChange;

  constructor({ memory, onChange }) {
    this.#onChange = onChange;
    this.#memory = memory;
    byId('name-button').addEventListener('click', () => this.ask());
    byId('name-form').addEventListener('submit', (event) => this.#submitted(event));
    byId('name-dialog').addEventListener('close', () => {
      const then = this.#then;
      this.#then = null;
      if (this.#name) then?.();
    });
    for (const event of ['storage', 'pageshow', 'focus']) window.addEventListener(event, () => this.#show());
    this.#show();
  }

  // The one that is shown.
  get name() { return this.#name; }

  // Where the cluster knows the user, messages are under that name and no other.
  become(login) {
    this.#login = login.subject ? login : null;
    this.#show();
  }

  ask(then = null) {
    if (this.#login) {
      this.#login.show();
      return;
    }
    this.#then = then;
    acquit(byId('name-form'));
    byId('name-text').value = this.#name;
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
    this.#show();
  }

  #show() {
    const name = this.#memory.subject || this.#memory.name;
    if (name !== this.#name && this.#isShown) queueMicrotask(this.#onChange);
    this.#isShown = true;
    this.#name = name;
    setText(byId('my-name'), name || 'Choose a name');
    setText(byId('my-avatar'), name ? initials(name) : '?');
    byId('my-avatar').className = `avatar tint-${tintOf(name)}`;
    setText(byId('my-name-before'), name ? 'Your name: ' : '');
    setText(byId('my-name-after'), name ? (this.#login ? ' (show more)' : ' (change it)') : '');
  }
}
