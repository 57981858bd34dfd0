// Finds names that a reader could take for each other: they differ only in case, accents, spacing, punctuation,
// invisible characters or confusable letters.
import { CONFUSABLES } from './confusables.js';

const PROTOTYPES = new Map(
  Object.entries(CONFUSABLES).flatMap(([prototype, characters]) =>
    [...characters].map((character) => [character, prototype]),
  ),
);

/** @param {string} text */
const visible = (text) => text.normalize('NFKD').replace(/[\p{M}\p{C}\p{Default_Ignorable_Code_Point}\u2800]/gu, '');

/** @param {string} text */
const prototypes = (text) => text.replace(/./gsu, (character) => PROTOTYPES.get(character) ?? character);

/**
 * Two names look alike if they share a skeleton. There are two because a letter and its capital resemble
 * different letters: "I" is both a capital "i" and an "l".
 * @param {string} name
 */
export function skeletons(name) {
  const text = visible(name);
  return [
    ...new Set(
      [text, prototypes(text)].map((form) =>
        prototypes(form.toLowerCase())
          .toLowerCase()
          .replace(/[\p{Z}\p{P}]/gu, ''),
      ),
    ),
  ];
}

/**
 * Whether a name is misleading on its own: it is blank, or imitates the id that is shown beside a name.
 * @param {string} name
 */
export const isMisleading = (name) => skeletons(name)[0] === '' || visible(name).includes('@');
