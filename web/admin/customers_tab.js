// The admin's section Customers: the applications' end users, whom an admin can disable and erase.
import { sentences, t, tn } from '../languages/translate.js';
import { withVisibleControls } from '../lib/bidi.js';
import { confirmed } from '../lib/confirm.js';
import { make, setText } from '../lib/dom.js';
import { explainWrite } from '../lib/errors.js';
import { CALL_OPTIONS, button, describe } from '../lib/forms.js';
import { entriesOf, metadataList } from '../lib/metadata_list.js';
import { PagedList, ROWS_PER_STEP } from '../lib/paged_list.js';
import { askAndDo } from '../lib/question.js';
import { section } from '../lib/tabbed_dialog.js';
import { directory } from '../people/directory.js';
import { avatar, nameElement, nameText } from '../people/names.js';

/** @typedef {import('../raftogram.js').User} User */

class CustomerList {
  #client;
  #news = make('p', { class: 'part-note', id: 'customer-news', role: 'status' });
  #problem = make('p', { class: 'form-error', role: 'alert', hidden: '' });
  /** @type {PagedList<User>} */
  #list = new PagedList({
    id: 'customer-accounts',
    async load(afterUserId, prefix) {
      const { users, hasMore } = await directory.search({
        prefix,
        afterUserId,
        limit: ROWS_PER_STEP,
        filter: 'END_USERS',
      });
      return { items: users, next: hasMore ? (users.at(-1)?.userId ?? '') : '' };
    },
    rowOf: (user) => this.#rowOf(user),
    countText: (count, isPartial) =>
      isPartial
        ? tn('The first {count} account', 'The first {count} accounts', count)
        : tn('{count} account', '{count} accounts', count),
    emptyText: (text) => (text ? t('Nobody matches.') : t('No application has created a customer yet.')),
    search: { label: t('Search customers'), placeholder: t('Search customers') },
  });

  elements = [this.#news, this.#problem, this.#list.element];

  /** @param {import('../raftogram.js').Client} client */
  constructor(client) {
    this.#client = client;
  }

  /** @param {User} user */
  #rowOf(user) {
    const { userId, subject, metadata, isDisabled, isErased } = user;
    /** @type {(label: string, change: () => Promise<void>, look?: string) => HTMLElement} */
    const action = (label, change, look) => {
      const element = button(label, () => this.#attempt(change), look);
      element.setAttribute('aria-label', t('{action}: {name}', { action: label, name: nameText(userId) }));
      return element;
    };
    const actions = isDisabled
      ? [
          action(t('Enable account'), () => this.#setDisabled(userId, false)),
          action(t('Erase account…'), () => this.#erase(user), 'button is-warning'),
        ]
      : [action(t('Disable…'), () => this.#setDisabled(userId, true))];
    return make(
      'li',
      { 'data-key': userId },
      avatar(userId),
      make(
        'div',
        { class: 'row-text' },
        nameElement(userId),
        subject ? make('small', {}, make('bdi', {}, withVisibleControls(subject))) : null,
        metadataList(entriesOf(metadata)),
      ),
      isErased ? null : make('div', { class: 'customer-actions' }, ...actions),
    );
  }

  /** @param {() => Promise<void>} change */
  async #attempt(change) {
    this.#problem.hidden = true;
    setText(this.#news, '');
    try {
      await change();
    } catch (/** @type {any} */ error) {
      setText(this.#problem, explainWrite(t('That did not work.'), error, describe(error)));
      this.#problem.hidden = false;
      this.#problem.scrollIntoView({ block: 'nearest' });
    }
  }

  /**
   * @param {string} userId
   * @param {boolean} isDisabled
   */
  async #setDisabled(userId, isDisabled) {
    const question = {
      title: t('Disable this customer?'),
      quote: nameElement(userId),
      text: t('They can no longer read or write. Their messages stay, and you can enable them again.'),
      action: t('Disable'),
    };
    if (isDisabled && !(await confirmed(question))) return;
    await this.#client.call('SetDisabled', { userId, isDisabled }, CALL_OPTIONS);
    await directory.load(userId, 0);
    this.#list.focus(userId, directory.account(userId) ?? undefined);
  }

  /** @param {User} user */
  async #erase({ userId, subject = '' }) {
    const messages = make('input', { type: 'checkbox', id: 'erase-messages' });
    let isDone = false;
    const action = async () => {
      const params = { userId, eraseMessages: messages.checked };
      const { isErasing, isWaitingForHold } = await this.#client.call('EraseUser', params, CALL_OPTIONS);
      isDone = true;
      await directory.load(userId, 0);
      setText(
        this.#news,
        sentences(
          isErasing
            ? t('Erasing… It goes on if you leave this page.')
            : t(
                'This account is erased. The servers now remove its data from their disks. It stays in earlier backups.',
              ),
          isWaitingForHold &&
            t('A legal hold covers some of their conversations. What is there is erased when the hold ends.'),
        ),
      );
    };
    const text = t(
      'This cannot be undone. It removes their name, picture, metadata and memberships, and the conversations with no other member. It also ends their ban: if the application lets them in again, they get a new, empty account.',
    );
    await askAndDo(
      { id: 'erase', title: t('Erase this customer?'), text, submit: t('Erase'), look: 'danger', action },
      make(
        'blockquote',
        { class: 'confirm-quote' },
        nameElement(userId),
        ' ',
        make('bdi', {}, withVisibleControls(subject)),
      ),
      make('label', { class: 'check' }, messages, t('Also delete all their messages, reactions and files')),
    );
    if (!isDone) return;
    this.#list.remove(userId);
    this.#list.focus('');
  }
}

/** @param {{client: import('../raftogram.js').Client}} admin */
export const customersTab = ({ client }) => [
  section(
    t('Accounts'),
    t('A customer logs in to one of your applications, and chats from there. To erase one, disable them first.'),
    ...new CustomerList(client).elements,
  ),
];
