// What texts refer to: people by @name, channels by #id.
//
// "@ann" mentions ann, in any case of ASCII letters, if no letter, digit or underscore is directly before
// the sign or directly after the name. Neither "@ann-marie" nor "/@ann" mentions ann. A name may have several
// words. The cluster counts mentions by the same rule (node/chat/messages/mentions.h).
// That rule is for messages without `mentioned`. In the others, only what is stored there is a mention.

const NAMES_MAX = 2000; // people that the page has seen
const TEXT_MAX = 100; // UTF-16 units of a name or an id after its sign

const names = new Map(); // folded name -> name, in the order in which they were last seen
const longNames = new Set(); // folded ones that are more than one word

// Signs and punctuation outside ASCII are those of mentions.c.
const PART = String.raw`(?:[A-Za-z0-9_]|[^\0-\u00bf\u00d7\u00f7\u2000-\u206f\u20a0-\u2bff\u3000-\u3004\u3008-\u3020\uff01-\uff0f\uff1a-\uff20\uff3b-\uff40\uff5b-\uff65\ufe10-\ufe6f\ufff0-\uffff\u{1f000}-\u{1faff}])`;
const MORE_OF_NAME = new RegExp(`-?${PART}`, 'uy');
const PART_BEFORE = new RegExp(`${PART}$`, 'u');
const NAME = new RegExp(`${PART}+(?:[-.+@]${PART}+)*`, 'uy');
const CHANNEL = new RegExp(`${PART}+(?:[-._:/]${PART}+)*`, 'uy');

const fold = (text) => text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());

function match(pattern, text, at) {
  pattern.lastIndex = at;
  return pattern.exec(text)?.[0] ?? '';
}

const isAfterPart = (text, at) => PART_BEFORE.test(text.slice(Math.max(0, at - 2), at));
const mayBegin = (text, at) => !isAfterPart(text, at) && !(text[at] === '@' && text[at - 1] === '/');
const mayEnd = (text, at) => match(MORE_OF_NAME, text, at) === '';

export const references = {
  // The id of the channel that #word means, if the page knows one; app.js says it.
  channelIdOf: () => undefined,

  // Whether a user is known to be in a group; app.js says it.
  isInGroup: () => false,

  learnName(name) {
    if (!name || name.length > TEXT_MAX) return;
    const folded = fold(name);
    names.delete(folded);
    names.set(folded, name);
    if (match(NAME, name, 0) !== name) longNames.add(folded);
    if (names.size <= NAMES_MAX) return;
    const [oldest] = names.keys();
    names.delete(oldest);
    longNames.delete(oldest);
  },

  // The last ones seen come first.
  get names() { return [...names.values()].reverse(); },
};

export function isMentioned(text, name) {
  if (!name || !text.includes('@')) return false;
  const folded = fold(text);
  const sought = `@${fold(name)}`;
  for (let at = folded.indexOf(sought); at >= 0; at = folded.indexOf(sought, at + 1)) {
    if (mayBegin(text, at) && mayEnd(text, at + sought.length)) return true;
  }
  return false;
}

// The names that mention every reader.
export const EVERYONE = ['here', 'channel'];

export function isAddressed({ text = '', mentioned }, name) {
  if (!mentioned) return [name, ...EVERYONE].some((other) => isMentioned(text, other));
  return mentioned.isEveryone || mentioned.userIds.includes(name) || (mentioned.groupIds ?? []).some((id) => references.isInGroup(id, name));
}

// As node/services/attention/mention_text.c: a mention may follow another one directly or after a slash, unless the two
// are an address.
const ACCOUNT = /(?:(?<![A-Za-z\d/])|(?<=[@＠][\w-]+\/)|(?<=[@＠][\w-]+)(?![@＠][\w-]+\.[A-Za-z\d]))[@＠][\w-]+/y;
export const ALL = [...EVERYONE, 'all', 'everyone'];

// The ids that a word after a sign may name, the longest first. Its end may be emphasis or a dash.
export const idsIn = (word) => [word, word.replace(/_+$/, ''), word.replace(/-?_*$/, ''), word.split('--')[0]].map(fold);

// The mention whose sign stands at `at`, if `mentioned` has it: {text, userId}, {text, groupId} or {text, isEveryone}; null: none.
export function storedMentionAt(text, at, { userIds, isEveryone, groupIds = /** @type {string[]} */ ([]) }) {
  const ids = idsIn(match(ACCOUNT, text, at).slice(1, 1 + TEXT_MAX));
  const written = (id) => text.slice(at, at + 1 + id.length);
  const all = isEveryone && ids.find((id) => ALL.includes(id) && text[at + 1 + id.length] !== '/');
  if (all) return { text: written(all), isEveryone };
  const userId = ids.find((id) => id && userIds.includes(id));
  if (userId) return { text: written(userId), userId };
  const groupId = ids.find((id) => groupIds.includes(id));
  return groupId ? { text: written(groupId), groupId } : null;
}

// The reference whose sign stands at `at`: {text, name} or {text, channelId}; null: none.
export function referenceAt(text, at) {
  if (!mayBegin(text, at)) return null;
  if (text[at] === '#') {
    const channelId = match(CHANNEL, text, at + 1);
    return channelId && channelId.length <= TEXT_MAX ? { text: `#${channelId}`, channelId } : null;
  }
  let name = match(NAME, text, at + 1);
  if (name.length > TEXT_MAX) return null;
  const rest = longNames.size > 0 ? fold(text.slice(at + 1, at + 1 + TEXT_MAX)) : '';
  for (const long of longNames) {
    const isLonger = long.length > name.length && rest.startsWith(long) && mayEnd(text, at + 1 + long.length);
    if (isLonger) name = text.slice(at + 1, at + 1 + long.length);
  }
  return name ? { text: `@${name}`, name: names.get(fold(name)) ?? name } : null;
}

// What is being written before the cursor: {sign, text, at}, where `at` is the place of the sign; null: no
// reference.
export function begunReference(text) {
  const at = Math.max(...['@', '＠', '#'].map((sign) => text.lastIndexOf(sign)));
  if (at < 0 || text.length - at > TEXT_MAX || !mayBegin(text, at)) return null;
  const begun = text.slice(at + 1);
  return /^\s|\n/u.test(begun) ? null : { sign: text[at].replace('＠', '@'), text: begun, at };
}
