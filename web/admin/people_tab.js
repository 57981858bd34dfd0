// The admin's section People: the table with its filters and actions, and one account at #/admin/people/ID.
import { NO_LINK_NEEDED, accountItems } from './admin_account.js';
import { allAccounts } from '../people/all_accounts.js';
import { openClaimLinks } from './claim_links.js';
import { openClaimMails } from '../mail/claim_mails.js';
import { whenConnected } from '../lib/connection.js';
import { directory } from '../people/directory.js';
import { icon, make, setText } from '../lib/dom.js';
import { saveBlob } from '../files/file_saves.js';
import { CALL_OPTIONS, button, describe, select } from '../lib/forms.js';
import { itemViews } from '../lib/item_views.js';
import { mail } from '../mail/mail.js';
import { filterChoice } from '../lib/paged_list.js';
import { ACTIONS, openAction } from './people_actions.js';
import { FILTERS } from './people_columns.js';
import { peopleCsv } from './people_csv.js';
import { PeopleTable } from './people_table.js';
import { sentences, t, tn } from '../languages/translate.js';

/** @typedef {import('./admin_account.js').Admin} Admin */

const ADDRESS = '#/admin/people';
const USERS_PER_CALL = 1000; // the limit of GetUsers

class PeopleList {
  #admin;
  #table = new PeopleTable(() => this.#showSelection());
  /** @type {HTMLInputElement} */
  #box = make('input', {
    type: 'search',
    dir: 'auto',
    autocomplete: 'off',
    autocapitalize: 'off',
    spellcheck: 'false',
    maxlength: '128',
    placeholder: t('Search by name or address'),
    'aria-label': t('Search people'),
  });
  #count = make('p', { role: 'status' });
  #actions = make('div', { id: 'people-actions', class: 'list-note', hidden: '' });
  #save = button(t('Save as CSV'), () =>
    saveBlob(new Blob([peopleCsv(this.#table.matches)], { type: 'application/octet-stream' }), 'people.csv'),
  );
  #loaded;
  #isRefreshing = false;
  /** @type {HTMLElement} */
  element;

  /** @param {Admin} admin */
  constructor(admin) {
    this.#admin = admin;
    const { client, allRoles } = admin;
    const choice = filterChoice(
      'people-filter',
      Object.fromEntries(Object.entries(FILTERS).map(([id, { label }]) => [id, label])),
    );
    const role = select('people-role', [
      [t('Any role'), ''],
      ...[...allRoles.keys()].map((name) => /** @type {[string, string]} */ ([name, name])),
    ]);
    role.setAttribute('aria-label', t('Role'));
    const listedIds = () => new Set(this.#table.matches.map(({ userId }) => userId));
    const claiming = make(
      'div',
      { class: 'list-note', hidden: '' },
      make(
        'p',
        {},
        sentences(
          t('These people have never logged in. Each needs a link of their own.'),
          client.hello?.hasSignOn && NO_LINK_NEEDED,
        ),
      ),
      mail.isOn
        ? button(t('Mail links to all…'), () => this.#loaded.then(() => openClaimMails(client, listedIds())))
        : null,
      button(t('Create links for all…'), () => this.#loaded.then(() => openClaimLinks(client, listedIds()))),
    );
    const filter = () => {
      const { holds } = FILTERS[choice.read()];
      const wanted = role.value;
      claiming.hidden = choice.read() !== 'unclaimed';
      this.#table.filter(this.#box.value, (user) => holds(user) && (!wanted || user.roles.includes(wanted)));
    };
    for (const control of [this.#box, role, choice.element]) control.addEventListener('input', filter);
    const clear = () => {
      this.#table.selectOnly([]);
      this.#box.focus();
    };
    this.#actions.append(
      this.#count,
      button(t('Clear the selection'), clear, 'text-button'),
      make('div', { class: 'bulk-buttons' }, ...ACTIONS.map((action) => button(action.label, () => this.#act(action)))),
    );
    this.element = make(
      'div',
      { class: 'people-table people-search' },
      make(
        'div',
        { class: 'people-tools' },
        make('div', { class: 'filter' }, icon('search'), this.#box),
        make('div', { class: 'field' }, role),
        this.#save,
      ),
      choice.element,
      claiming,
      this.#actions, // it is shown below the rows, but the keyboard need not pass them all
      ...this.#table.elements,
    );
    this.#loaded = this.#load();
  }

  async #load() {
    const { status } = this.#table;
    this.#save.disabled = true;
    try {
      this.#table.users = await whenConnected(status, () => allAccounts(this.#admin.client));
      this.#save.disabled = false;
    } catch (error) {
      setText(status, sentences(t('The list could not be loaded.'), describe(error)));
    }
  }

  #showSelection() {
    const count = this.#table.selected.length;
    this.#actions.hidden = count === 0;
    setText(this.#count, tn('{count} selected|accounts', '{count} selected|accounts', count));
  }

  /** An action leaves out whom it would not change, and the provider may have changed them since the table was loaded. */
  async #refreshSelected() {
    const ids = this.#table.selected.map(({ userId }) => userId);
    const current = [];
    for (let at = 0; at < ids.length; at += USERS_PER_CALL) {
      const userIds = ids.slice(at, at + USERS_PER_CALL);
      current.push(...(await this.#admin.client.call('GetUsers', { userIds }, CALL_OPTIONS)).users);
    }
    this.#table.update(current);
  }

  /** @param {import('./people_actions.js').Action} action */
  async #act(action) {
    if (this.#isRefreshing) return;
    this.#isRefreshing = true;
    try {
      await whenConnected(this.#count, () => this.#refreshSelected());
    } catch (error) {
      setText(this.#count, describe(error));
      return;
    } finally {
      this.#isRefreshing = false;
    }
    if (!this.element.isConnected || this.#actions.hidden) return;
    const dialog = openAction(this.#admin, action, this.#table.selected, (changed, failedIds) => {
      this.#table.update(changed);
      this.#table.selectOnly(failedIds); // for another try
    });
    dialog.addEventListener('close', () => {
      if (this.#actions.hidden) this.#box.focus();
    });
  }

  /** @param {string} userId whose account was open, and may have changed */
  returnFrom(userId) {
    const user = directory.account(userId);
    if (user) this.#table.update([user]);
    (this.#table.linkOf(userId) ?? this.#box).focus();
  }
}

/** @type {import('./sections.js').Section['render']} */
export function peopleTab(admin, show, onItem) {
  /** @type {PeopleList | undefined} it keeps its filters and its selection while an account is open */
  let list;
  /** @param {string} [previousId] */
  const showList = (previousId) => {
    list ??= new PeopleList(admin);
    show([list.element]);
    if (previousId) list.returnFrom(previousId);
  };
  onItem(itemViews({ address: ADDRESS, show, showList, ...accountItems(admin) }));
  return [];
}
