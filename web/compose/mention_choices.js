// Which names are offered for a mention that is being written.
import { withoutEnd, wordsOf } from './typed_words.js';
import { directory } from '../people/directory.js';
import { ALL, EVERYONE } from '../references.js';
import { t } from '../languages/translate.js';

const GROUPS_MAX = 3; // among the choices

export const EVERYONE_NOTES = {
  here: t('Notifies members who have the chat open'),
  channel: t('Notifies all members of this channel'),
};

/**
 * A whole name gets no offers, nor does a sentence that goes on after it, so that Enter sends it. If it is an account and
 * others match too, it comes first instead.
 * @param {string} begun what follows the sign
 * @param {{people: string[], ownName: string, everyone: string[]}} known `everyone` has the names that mention all readers
 * @returns {string[]}
 */
export function mentionChoices(begun, { people, ownName, everyone }) {
  const [first, ...rest] = begun.trimEnd().split(' ');
  if (rest.length > 0 && mentionChoices(first, { people, ownName, everyone }).length === 0) return [];
  const wholes = [begun.trimEnd(), withoutEnd(begun)].map((text) => text.toLocaleLowerCase());
  const whole = [...everyone, ...people].find((name) => wholes.includes(name.toLocaleLowerCase()));
  const words = wordsOf(begun);
  const choices = [...new Set([...people, ...EVERYONE])].filter((name) => {
    const account = directory.account(name);
    const shown = account?.displayName ?? '';
    const joined = shown.replace(/(?<=\p{sc=Han})\s/gu, ''); // "田中 太郎" is typed without its space
    return (
      name !== ownName && !account?.isErased && [name, shown, joined].some((text) => wordsOf(text).includes(words))
    );
  });
  if (whole === undefined) return choices;
  const others = choices.filter((name) => name !== whole);
  const account = directory.account(whole);
  const isOpen = others.length > 0 && whole !== ownName && account !== null && !account.isErased;
  return isOpen && !begun.trimEnd().endsWith('.') ? [whole, ...others] : [];
}

/**
 * Adds the matching groups to the result of mentionChoices(), by the same rules for a whole name.
 * @param {string} begun
 * @param {string[]} people
 * @param {{groupId: string, name: string}[]} groups
 * @param {number} max
 */
export function withGroupChoices(begun, people, groups, max) {
  const typed = withoutEnd(begun.split(' ')[0]).toLowerCase();
  const matches = groups
    .filter(({ groupId, name }) => [groupId, name].some((text) => wordsOf(text).includes(wordsOf(begun))))
    .map(({ groupId }) => groupId);
  const others = matches
    .filter((groupId) => groupId !== typed)
    .sort()
    .slice(0, GROUPS_MAX);
  const choices = [...people.slice(0, max - others.length), ...others];
  if (groups.some(({ groupId }) => groupId === typed))
    return choices.length > 0 && begun.toLowerCase() === typed ? [typed, ...choices] : [];
  return people.length === 0 && (directory.account(typed) || ALL.includes(typed)) ? [] : choices;
}
