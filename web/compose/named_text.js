// Shows the mentions of a text by name, before the cluster has decided whom it mentions.
import { withoutCode } from '../markup/typed.js';
import { directory } from '../people/directory.js';
import { mentionText } from '../people/names.js';

const NAMES_MAX = 16; // of one text

/** @param {string} text */
export function withNames(text) {
  const mentions = [
    ...withoutCode(text).matchAll(/(?<![\p{L}\p{N}\\/])[@＠]([a-z](?:[\w-]*[a-z\d])?)(?![\p{L}\p{N}/]|\.\p{L}|…$)/gu),
  ];
  return mentions.slice(0, NAMES_MAX).reduceRight((done, { index, 0: typed, 1: userId }) => {
    const name = mentionText(userId); // loads the account
    return directory.account(userId) ? done.slice(0, index) + name + done.slice(index + typed.length) : done;
  }, text);
}
