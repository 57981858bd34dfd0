// The accounts that a typed name or id may mean.
import { directory } from './directory.js';
import { promptly } from '../lib/connection.js';
import { foldCharacter } from '../lib/fold.js';

/** @param {string} text */
const fold = (text) => [...text].map(foldCharacter).join('');

/** @param {string} typed The loaded accounts that match, except for end users, for when the cluster cannot be asked. */
export const knownAccounts = (typed) =>
  directory.accounts
    .filter(
      ({ userId, displayName, isErased, isEndUser }) =>
        !isErased && !isEndUser && fold(` ${userId} ${displayName}`).includes(fold(` ${typed}`)),
    )
    .sort((a, b) => (a.userId < b.userId ? -1 : 1));

/**
 * Returns only the account with that id, if there is one. Many names with the same word can push it off the first page.
 * @param {string} typed
 * @param {number} limit
 * @returns {Promise<import('../raftogram.js').User[]>} empty without accounts, or without the permission to list them
 */
export async function candidatesFor(typed, limit) {
  const page = await promptly(() => directory.search({ prefix: typed, limit })).catch(() => ({
    users: [],
    hasMore: false,
  }));
  const { users, hasMore } = page ?? { users: knownAccounts(typed), hasMore: false };
  const beyond = hasMore
    ? await directory.client?.call('GetUsers', { userIds: [typed] }).catch(() => undefined)
    : undefined;
  const exact = [...users, ...(beyond?.users ?? [])].find(({ userId }) => userId === typed);
  return exact ? [exact] : users;
}
