// Whom the mentions of a text mean. The cluster knows only `@id`, but people also type `@first.last` and `@First Last`.
// A whole name that one account has becomes its id. Whatever is in doubt notifies nobody.
import { isPassing } from '../raftogram.js';
import { groups } from '../groups/known_groups.js';
import { directory } from '../people/directory.js';
import { markedNodes } from '../markup/markdown.js';
import { withoutCode } from '../markup/typed.js';
import { withoutEnd, wordsOf } from './typed_words.js';
import { ALL, idsIn, references } from '../references.js';
import { promptly } from '../lib/connection.js';
import { held } from '../lib/held_calls.js';

/** @typedef {import('../raftogram.js').User} User */
/**
 * @typedef {object} Mention
 * @property {number} at the place of the sign
 * @property {string} typed with the sign
 * @property {string} [userId] the account, if that is certain
 * @property {string} [groupId]
 * @property {boolean} [isName] `typed` is not the id
 * @property {boolean} [isOverLimit]
 * @property {string} [everyone] "here", "channel" or one of its synonyms
 * @property {string[]} [candidates] the accounts that it may mean, if it is in doubt
 */

const MENTIONS_MAX = 64; // different ones in a message, as in SendMessage
const FOUND_MAX = 200;
const CANDIDATES_MAX = 4;
const NAME_UNITS_MAX = 128;
const ID_MAX = 32;
const GROUP_FRESH_MS = 3000;

const SIGNED = /[@＠][\p{L}\p{N}](?:[\p{L}\p{M}\p{N}_-]*[\p{L}\p{M}\p{N}])?/gu;
const WORDS = /^[\p{L}\p{M}\p{N}]+(?:(?:\. |[ \u00a0._'’-])[\p{L}\p{M}\p{N}]+)*/u;
const SURNAME = /^[ \u00a0]\p{Lu}[\p{L}\p{M}'’]*\p{L}\p{M}*/u;
const MORE_OF_NAME = /^(\.[\p{L}]|\p{Script=Latin})/u; // the "bob" of "@bob.smith" and the "j" of "@Jürgen" are no ids
const CONTRACTION = /^.I['’]/;
const WORD_END = /[\p{L}\p{M}\p{N}](?![\p{L}\p{M}\p{N}]|[._-][\p{L}\p{N}])/gu;

/** @param {string} name */
const keyOf = (name) => withoutEnd(wordsOf(name.replaceAll('’', "'")));

/**
 * The places of the signs that can mention somebody: not those in code, quotations or addresses.
 * @param {string} text
 */
function signsIn(text) {
  /** @type {string[]} */
  const userIds = [];
  const marked = text.replace(SIGNED, (found, at) => {
    userIds.push(`at${at}`);
    return `${found[0]}at${at}`;
  });
  /** @type {number[]} */
  const places = [];
  /** @param {any} found */
  const refer = (found) => {
    if (found.userId) places.push(Number(found.userId.slice(2)));
    return found.text;
  };
  markedNodes(marked, { mentioned: { userIds, isEveryone: false }, refer });
  return places;
}

/**
 * Not everybody may look up accounts. Only an error that may pass is thrown.
 * @param {Promise<{users: User[], hasMore?: boolean}> | undefined} call
 */
async function usersOf(call) {
  try {
    const { users = [], hasMore = false } = (await call) ?? {};
    return { users: users.filter(({ isErased }) => !isErased), hasMore, isRefused: false };
  } catch (/** @type {any} */ error) {
    if (isPassing(error)) throw error;
    return { users: [], hasMore: false, isRefused: true };
  }
}

/** The calls for one text. Each is made once, however often a name is repeated. */
class LookUps {
  isOffline = false;
  /** @type {Map<string, ReturnType<typeof usersOf>>} */
  #searches = new Map();
  /** @type {Map<string, ReturnType<typeof accountOf>>} */
  #accounts = new Map();

  /**
   * @param {string} prefix
   * @param {number} limit
   */
  search(prefix, limit) {
    const key = `${limit} ${prefix}`;
    if (!this.#searches.has(key)) this.#searches.set(key, usersOf(directory.search({ prefix, limit })));
    return /** @type {ReturnType<typeof usersOf>} */ (this.#searches.get(key));
  }

  /** @param {string} word */
  account(word) {
    if (!this.#accounts.has(word)) this.#accounts.set(word, accountOf(word));
    return this.#accounts.get(word);
  }
}

/** For a command, which cannot leave its names to the outbox. Without a connection, the loaded accounts decide. */
export class CommandLookUps extends LookUps {
  /** @type {LookUps['search']} */
  async search(prefix, limit) {
    const found = await promptly(() => super.search(prefix, limit));
    this.isOffline ||= !found;
    return found ?? { users: [], hasMore: false, isRefused: true };
  }

  /** @param {string} word */
  account(word) {
    return directory.account(idsIn(word)[0]) ? accountOf(word) : held('RunCommand', () => accountOf(word));
  }
}

/**
 * The longest beginning of `words` that is a whole name of several words, and the accounts that have it.
 * @param {string} words
 * @param {LookUps} lookUps
 */
async function wholeNameIn(words, lookUps) {
  const parts = words.split(/[^\p{L}\p{M}\p{N}]+/u);
  if (parts.length < 2) return { isRefused: false };
  const found = await lookUps.search(`${parts[0]} ${parts[1]}`, FOUND_MAX);
  const { isRefused } = found;
  // Without the list, the name may still be that of somebody whom this tab has shown, or spell an id.
  if (isRefused && !lookUps.isOffline)
    await Promise.all(['-', '_'].map((joint) => lookUps.account(`${parts[0]}${joint}${parts[1]}`)));
  const users = isRefused ? directory.accounts.filter(({ isErased }) => !isErased) : found.users;
  for (const { index, 0: last } of [...words.matchAll(WORD_END)].reverse()) {
    const name = words.slice(0, index + last.length);
    const owners = users.filter(({ userId, displayName }) =>
      [userId, displayName].some((other) => keyOf(other) === keyOf(name)),
    );
    const hasMore = isRefused ? owners.some(({ isNameShared }) => isNameShared) : found.hasMore;
    if (owners.length > 0 && name.length > parts[0].length) return { whole: { name, owners, hasMore }, isRefused };
  }
  return { isRefused };
}

/**
 * The account that the cluster would notify for `@word`.
 * @param {string} word
 */
async function accountOf(word) {
  const userIds = [...new Set(idsIn(word))].filter((id) => id && id.length <= ID_MAX);
  const known = directory.account(userIds[0]);
  if (known || userIds.length === 0) return known ?? undefined;
  const { users } = await usersOf(directory.client?.call('GetUsers', { userIds }));
  directory.learn(users);
  return userIds.map((id) => users.find(({ userId }) => userId === id)).find(Boolean);
}

/** @param {string} word */
async function groupIdOf(word) {
  for (const id of new Set(idsIn(word))) if (await groups.load(id, GROUP_FRESH_MS)) return id;
  return '';
}

/**
 * @param {string} text
 * @param {number} at the place of a sign
 * @param {LookUps} [lookUps]
 * @returns {Promise<Mention>}
 */
export async function mentionAt(text, at, lookUps = new LookUps()) {
  const rest = text.slice(at + 1, at + 1 + NAME_UNITS_MAX);
  const word = /^[\w-]*/.exec(rest)?.[0] ?? '';
  const words = WORDS.exec(rest)?.[0] ?? '';
  /** @param {string} name */
  const place = (name) => ({ at, typed: text[at] + name });
  const everyone = idsIn(word).find((id) => ALL.includes(id));
  if (everyone) return rest[everyone.length] === '/' ? place(word) : { ...place(word), everyone };
  const account = await lookUps.account(word); // first, since a refused search falls back on the loaded accounts
  const groupId = account ? '' : await groupIdOf(word);
  if (groupId && !MORE_OF_NAME.test(rest.slice(groupId.length)))
    return { ...place(rest.slice(0, groupId.length)), groupId };
  const { whole, isRefused } = await wholeNameIn(words, lookUps);
  const id = rest.slice(0, account?.userId.length ?? 0);
  const byId = MORE_OF_NAME.test(rest.slice(id.length)) ? undefined : account?.userId;
  // Nor can the list say that "@Bob Smith" is nobody's name. An id in its own spelling, as the suggestions write it, is meant.
  const known = whole && whole.name.length > id.length ? whole.name : id;
  const after = rest.slice(known.length);
  const surname = isRefused && known && known !== byId && !CONTRACTION.test(after) && SURNAME.exec(after)?.[0];
  const owner = whole?.owners[0].userId ?? byId;
  if (surname && owner) return { ...place(known + surname), candidates: [owner] };
  if (whole && !(byId && whole.name.length <= id.length)) {
    const { name, owners, hasMore } = whole;
    const userIds = owners.map(({ userId }) => userId);
    // "@mark long time no see" may be for mark, and not for Mark Long.
    const isId = byId && (id === byId || !owners.some(({ displayName }) => displayName === name));
    const candidates = [...new Set([...userIds, ...(isId ? [byId] : [])])];
    if (candidates.length > 1 || hasMore) return { ...place(name), candidates: candidates.slice(0, CANDIDATES_MAX) };
    return id === byId ? { ...place(id), userId: byId } : { ...place(name), userId: userIds[0], isName: true };
  }
  if (byId) return { ...place(id), userId: byId };
  const [first] = words.split(/\s/u);
  const name = withoutEnd(first);
  // "@5pm" is no name, and a reader without an account is mentioned by the text.
  if (/^\d/.test(name) || (references.names.includes(name) && directory.lacksAccount(name))) return place(name);
  const { users } = await lookUps.search(name.split(/[._-]/)[0], CANDIDATES_MAX);
  return { ...place(name), candidates: users.filter(({ isDisabled }) => !isDisabled).map(({ userId }) => userId) };
}

/**
 * Rejects if the cluster cannot be asked now.
 * @param {string} text
 * @returns {Promise<Mention[]>}
 */
export async function typedMentions(text, lookUps = new LookUps()) {
  const mentions = [];
  const seen = new Set();
  for (const at of /[@＠]/.test(text) ? signsIn(text) : []) {
    const word = /^[\w-]*/.exec(text.slice(at + 1, at + 1 + NAME_UNITS_MAX))?.[0] ?? '';
    if (seen.size >= MENTIONS_MAX && !idsIn(word).some((id) => ALL.includes(id))) {
      if (!seen.has(word)) mentions.push({ at, typed: text[at] + word, candidates: [], isOverLimit: true }); // one too many notifies nobody
      continue;
    }
    const mention = await mentionAt(text, at, lookUps); // one at a time, so that a list of names is no burst of calls
    const { typed, userId = '', isName } = mention;
    // Behind a fence that is not closed, a name stays as it was typed.
    mentions.push(isName && withoutCode(text)[at] !== text[at] ? { at, typed, candidates: [userId] } : mention);
    seen.add(mention.userId ?? mention.typed);
  }
  return mentions;
}

/** Returns typedMentions() for the versions of one draft, which share their look-ups. */
export function mentionFinder() {
  const lookUps = new LookUps();
  return (/** @type {string} */ text) => typedMentions(text, lookUps);
}

/**
 * What SendMessage gets for a text, and the mentions in it that notify nobody. Without `mentioned`, the node reads the text.
 * @param {string} written
 */
export async function addressed(written) {
  const mentions = await typedMentions(written);
  const text = mentions
    .filter(({ isName }) => isName)
    .reduceRight(
      (done, { at, typed, userId }) => `${done.slice(0, at)}@${userId}${done.slice(at + typed.length)}`,
      written,
    );
  const doubts = [...new Set(mentions.filter(({ candidates }) => candidates).map(({ typed }) => typed))];
  const everyone = mentions.flatMap((mention) => mention.everyone ?? []);
  const isHere = everyone.length > 0 && everyone.every((name) => name === 'here');
  const groupIds = [...new Set(mentions.flatMap(({ groupId }) => groupId ?? []))];
  if (!isHere && doubts.length + groupIds.length === 0) return { content: { text }, doubts };
  const userIds = [...new Set(mentions.flatMap(({ userId }) => userId ?? []))];
  return {
    content: {
      text,
      mentioned: {
        userIds,
        isEveryone: everyone.length > 0,
        ...(isHere && { isHere }),
        ...(groupIds.length > 0 && { groupIds }),
      },
    },
    doubts,
  };
}
