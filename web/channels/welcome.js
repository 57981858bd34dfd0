// What stands in place of a channel while none is open, and the hints that tell a new admin how to import and to invite people.
import { directory } from '../people/directory.js';
import { make, part, setText } from '../lib/dom.js';
import { organization } from '../organization/organization.js';
import { isGuest } from '../guests/guests.js';
import { tabNotes } from '../accounts/session.js';
import { afterChange, follow, signal, watch } from '../store/effects.js';
import { place, session, tab } from '../store/state.js';

const ACCOUNTS_ASKED = 20; // the first accounts may be bots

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
    client.on('hello', () => this.#countPeople());
    afterChange(() => [directory.version, tab.polls], () => { if (this.#isAlone.value) this.#countPeople(); });
    part('invite-hint-close').addEventListener('click', () => {
      tabNotes.set('inviteHint', 'closed');
      this.#show();
    });
    follow(() => { if (!tab.isLocked) this.#show(); });
    watch(() => (channels.isLoaded ? this.#howToInvite() : []), (how) => {
      part('welcome-invite').hidden = how.length === 0;
      part('welcome-invite-text').replaceChildren(...how.map((text, i) => (i === 1 ? make('code', {}, text) : text)));
    });
  }

  get #mayInvite() { return session.hello?.hasAccounts === true && this.#login.subject !== '' && this.#login.allowsOnCluster('users'); }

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
    const mayBrowse = isLoaded && !isGuest() && this.#channels.wantsJoined() && this.#login.mayAllow('read') && !(isEmpty && this.#isAlone.value);
    part('welcome-browse').hidden = !mayBrowse;
    part('invite-hint').hidden = !isOpen || !this.#isAlone.value || !this.#mayInvite || tabNotes.get('inviteHint') !== '';
    part('app').classList.toggle('is-empty', isEmpty);
    part('welcome').hidden = isOpen;
    part('welcome-import').hidden = !isEmpty || !this.#isAlone.value || !this.#mayInvite;
    part('welcome-create').hidden = !isLoaded || !mayCreate;
    part('welcome-button').hidden = !isLoaded || !mayCreate;
    setText(part('welcome-title'), !isLoaded ? 'Connecting…' : !isEmpty ? 'Choose a channel' : mayCreate || mayBrowse ? `Welcome to ${organization.name}` : 'No channel yet');
    setText(part('welcome-text'), isEmpty && mayBrowse ? 'You have not joined a channel yet.' : this.#lead(isEmpty, mayCreate));
  }

  /**
   * @param {boolean} isEmpty
   * @param {boolean} mayCreate
   */
  #lead(isEmpty, mayCreate) {
    if (!this.#channels.isLoaded) return 'Your channels appear in a moment.';
    if (!isEmpty) return 'Your conversations are in the sidebar.';
    if (mayCreate) return 'No channel yet. Here is how to get your team talking.';
    if (isGuest()) return 'You are a guest here. A channel appears as soon as somebody adds you to it.';
    if (this.#login.roles.length === 0) return 'You have no role yet. An admin has to give you one.';
    return 'There is no channel that you may read yet, and you may not create one. Ask an admin.';
  }

  /** @returns {string[]} a sentence, and perhaps something to copy */
  #howToInvite() {
    const { hello } = session;
    if (this.#mayInvite) return ['Create an invite link and send it to your team. Everybody chooses their own username and password.'];
    if (!hello?.wantsToken) return ['No login is needed. Whoever can reach this address can join: ', String(hello?.publicUrl || new URL('.', window.location.href))];
    if (hello.hasAccounts || hello.tokenUrl || !this.#login.allowsOnCluster('operate')) return [];
    return ['Send everybody this page’s address and a token of their own, made with ', 'raftogramctl token new'];
  }
}
