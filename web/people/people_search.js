// A search box over the accounts, with a paged list of the matches.
import { candidatesFor, knownAccounts } from './candidates.js';
import { directory } from './directory.js';
import { make } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { avatar, nameElement } from './names.js';
import { PagedList, ROWS_PER_STEP } from '../lib/paged_list.js';
import { t, tn } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').User} User */
/** @typedef {'EVERYBODY' | 'GUESTS' | 'UNCLAIMED' | 'DISABLED' | 'END_USERS'} Filter */

const FILTERED_PAGE = 200;

/** @param {string} text */
const withoutAt = (text) => text.replace(/^@/, '');

/**
 * @param {string} afterUserId
 * @param {string} text
 * @param {Filter} filter any but EVERYBODY is for admins
 * @returns {Promise<import('../lib/paged_list.js').Page<User>>}
 */
export async function peoplePage(afterUserId, text, filter) {
  const range = filter === 'EVERYBODY' ? { limit: ROWS_PER_STEP } : { limit: FILTERED_PAGE, filter };
  const { users, hasMore } = await directory.search({ prefix: withoutAt(text), afterUserId, ...range });
  return { items: users, next: hasMore ? (users.at(-1)?.userId ?? '') : '' };
}

export class PeopleSearch {
  #onChoose;
  #list;

  /**
   * @param {{onChoose: (user: User) => void, tagsOf?: (user: User) => Node[]}} options
   *   `tagsOf` fills the end of a row
   */
  constructor({ onChoose, tagsOf = () => [] }) {
    this.#onChoose = onChoose;
    this.#list = new PagedList({
      load: (cursor, text) => peoplePage(cursor, text, 'EVERYBODY'),
      known: (text) => knownAccounts(withoutAt(text)),
      rowOf: (user) => {
        const choice = button('', () => onChoose(user), 'row-button');
        choice.append(avatar(user.userId), nameElement(user.userId), make('span', { class: 'tags' }, ...tagsOf(user)));
        return make('li', { 'data-key': user.userId }, choice);
      },
      countText: (count, isPartial) =>
        isPartial
          ? tn('The first {count} account', 'The first {count} accounts', count)
          : tn('{count} account', '{count} accounts', count),
      emptyText: () => t('Nobody matches.'),
      search: { label: t('Search people'), placeholder: t('Search by name or username') },
    });
  }

  get element() {
    return this.#list.element;
  }

  get text() {
    return this.#list.text;
  }

  /**
   * Redraws a person's row and focuses it, or the search box if there is no such row.
   * @param {string} [userId]
   */
  focus(userId = '') {
    this.#list.focus(userId, directory.account(userId) ?? undefined);
  }

  /** Chooses the account whose id was typed, or the only match. Resolves to whether there was one. */
  async chooseBest() {
    const users = await candidatesFor(withoutAt(this.text), ROWS_PER_STEP);
    if (users.length === 1) this.#onChoose(users[0]);
    return users.length === 1;
  }
}
