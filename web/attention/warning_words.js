// The sentence for each cause that unreached.js finds.
import { nameText } from '../people/names.js';
import { refusalOf } from '../policy/rules.js';

export const NAMED_MAX = 4;
const NOT_LEFT_TO_RIGHT = /[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc]/u;

/** @typedef {{names: string, typed: string, isOne: boolean, channel: import('../raftogram.js').Channel}} Facts */

export const SENTENCES = /** @satisfies {Record<string, (facts: Facts) => string>} */ ({
  ambiguous: ({ typed }) => `${typed} will notify nobody. Did you mean:`,
  unknown: ({ typed }) => `${typed} will notify nobody. No one with that name was found.`,
  hidden: ({ typed }) => `${typed} will notify nobody. As a guest, you can mention only the people in your conversations.`,
  disabled: ({ names, isOne }) => (isOne ? `${names} cannot read this: the account is disabled.` : `${names} cannot read this: the accounts are disabled.`),
  outsider: ({ names, isOne }) => (isOne ? `${names} is not in this conversation, and cannot read this.` : `${names} are not in this conversation, and cannot read this.`),
  notJoined: ({ names }) => `This may not reach ${names}, because they have not joined this channel.`,
  joinedLater: ({ names }) => `${names} joined after this message, and cannot read it.`,
  group: ({ typed, names }) => `${typed} will not reach ${names}, who cannot read this.`,
  emptyGroup: ({ typed }) => `${typed} will notify nobody. The group has no members.`,
  groupLimit: ({ typed }) => `${typed} will notify nobody. Together, the groups of this message are too large.`,
  restricted: ({ typed, channel }) => `${typed} notifies nobody here. ${refusalOf(channel, 'mentioningEveryone')}`,
  limit: ({ typed }) => `${typed} will notify nobody. A message can have 64 mentions.`,
  quoted: ({ typed }) => `${typed} will notify nobody from within code, a quotation or a link.`,
  edit: ({ typed }) => `An edit may not notify ${typed}. To be sure, send a new message.`,
  linkGone: () => 'You cannot read the linked message. It may be private or deleted.',
  linkOutsider: ({ names }) => `${names} will not see the linked message, because they are not in its conversation.`,
  linkNotJoined: ({ names }) => `${names} may not see the linked message, because they have not joined its channel.`,
  linkEarlier: ({ names }) => `${names} will not see the linked message, because they joined after it.`,
  linkPrivate: () => 'The linked message is private. Only the members of its conversation will see it.',
  linkGuests: () => 'Guests will see the linked message only if they are in its channel.',
  unchecked: () => 'It could not be checked whether this reaches everybody.',
});

/**
 * @param {string[]} items
 * @param {(item: string) => string} textOf
 */
function listOf(items, textOf) {
  const shown = items.slice(0, items.length > NAMED_MAX ? NAMED_MAX - 1 : NAMED_MAX).map((item) => textOf(item))
    .map((text) => (NOT_LEFT_TO_RIGHT.test(text) ? `\u2068${text}\u2069` : text));
  if (shown.length < items.length) shown.push(`${(items.length - shown.length).toLocaleString()} others`);
  return new Intl.ListFormat('en').format(shown);
}

/** @type {(finding: import('./unreached.js').Finding, channel: Facts['channel']) => string} */
export const sentenceOf = ({ cause, userIds = [], typed = [] }, channel) =>
  SENTENCES[cause]({ names: listOf(userIds, nameText), typed: listOf(typed, String), isOne: userIds.length === 1, channel });
