// What stands in place of a channel while none is open, and the hints that tell a new admin how to import and to invite people.
import { directory } from '../people/directory.js';
import { make, part, setText } from '../lib/dom.js';
import { onRestDue } from '../lib/rest.js';
import { organization } from '../organization/organization.js';
import { isGuest } from '../guests/guests.js';
import { tabNotes } from '../accounts/session.js';
import { afterChange, follow, signal, watch } from '../store/effects.js';
import { place, session, tab } from '../store/state.js';
import { t, tParts } from '../languages/translate.js';

const ACCOUNTS_ASKED = 20; // the first accounts may be bots

/** @type {Record<string, (code: Node) => (string | Node)[]>} */
const INVITATIONS = {
  link: () =>
    tParts('Create an invite link and send it to your team. Everybody chooses their own username and password.'),
  address: (address) => tParts('No login is needed. Whoever can reach this address can join: {address}', { address }),
  token: (command) =>
    tParts('Send everybody this page’s address and a token of their own, made with {command}', { command }),
};

export class Welcome {
  #client;
  #login;
  #channels;
  #isAlone = signal(false); // the admin's is the only account of a person

  /**
   * @param {object} options
   * @param {import('../raftogram.js').Client} options.client
   * @param {import('../accounts/login.js').Login} options.login
   * @param {import('./channels.js').Channels} options.channels
   */
  constructor({ client, login, channels }) {
    this.#client = client;
    this.#login = login;
    this.#channels = channels;
    onRestDue(() => this.#countPeople());
    afterChange(
      () => [directory.version, tab.polls],
      () => {
        if (this.#isAlone.value) this.#countPeople();
      },
    );
    part('invite-hint-close').addEventListener('click', () => {
      tabNotes.set('inviteHint', 'closed');
      this.#show();
    });
    follow(() => {
      if (!tab.isLocked) this.#show();
    });
    watch(
      () => (channels.isLoaded ? this.#howToInvite() : []),
      ([how, copied]) => {
        part('welcome-invite').hidden = !how;
        part('welcome-invite-text').replaceChildren(
          ...(INVITATIONS[how]?.(make('code', { dir: 'ltr' }, copied)) ?? []),
        );
      },
    );
  }

  get #mayInvite() {
    return session.hello?.hasAccounts === true && this.#login.subject !== '' && this.#login.allowsOnCluster('users');
  }

  async #countPeople() {
    if (!this.#mayInvite) return;
    const page = await this.#client.call('ListUsers', { limit: ACCOUNTS_ASKED }).catch(() => null);
    this.#isAlone.value = page !== null && !page.hasMore && page.users.filter(({ isBot }) => !isBot).length === 1;
  }

  #show() {
    const isOpen = place.channelId !== null;
    const { isLoaded, size } = this.#channels;
    const isEmpty = isLoaded && size === 0;
    const mayCreate = this.#login.mayAllow('create');
    // The first admin has nothing to browse.
    const mayBrowse =
      isLoaded &&
      !isGuest() &&
      this.#channels.wantsJoined() &&
      this.#login.mayAllow('read') &&
      !(isEmpty && this.#isAlone.value);
    part('welcome-browse').hidden = !mayBrowse;
    part('invite-hint').hidden =
      !isOpen || !this.#isAlone.value || !this.#mayInvite || tabNotes.get('inviteHint') !== '';
    part('app').classList.toggle('is-empty', isEmpty);
    part('welcome').hidden = isOpen;
    part('welcome-import').hidden = !isEmpty || !this.#isAlone.value || !this.#mayInvite;
    part('welcome-create').hidden = !isLoaded || !mayCreate;
    part('welcome-button').hidden = !isLoaded || !mayCreate;
    setText(
      part('welcome-title'),
      !isLoaded
        ? t('Connecting…')
        : !isEmpty
          ? t('Choose a channel')
          : mayCreate || mayBrowse
            ? t('Welcome to {organization}', { organization: organization.name })
            : t('No channel yet'),
    );
    setText(
      part('welcome-text'),
      isEmpty && mayBrowse ? t('You have not joined a channel yet.') : this.#lead(isEmpty, mayCreate),
    );
  }

  /**
   * @param {boolean} isEmpty
   * @param {boolean} mayCreate
   */
  #lead(isEmpty, mayCreate) {
    if (!this.#channels.isLoaded) return t('Your channels appear in a moment.');
    if (!isEmpty) return t('Your conversations are in the sidebar.');
    if (mayCreate) return t('No channel yet. Here is how to get your team talking.');
    if (isGuest()) return t('You are a guest here. A channel appears as soon as somebody adds you to it.');
    if (this.#login.roles.length === 0) return t('You have no role yet. An admin has to give you one.');
    return t('There is no channel that you may read yet, and you may not create one. Ask an admin.');
  }

  /** @returns {string[]} a key of INVITATIONS, and perhaps something to copy */
  #howToInvite() {
    const { hello } = session;
    if (this.#mayInvite) return ['link'];
    if (!hello?.wantsToken) return ['address', String(hello?.publicUrl || new URL('.', window.location.href))];
    if (hello.hasAccounts || hello.tokenUrl || !this.#login.allowsOnCluster('operate')) return [];
    return ['token', 'raftogramctl token new']; // not translated: a command
  }
}
