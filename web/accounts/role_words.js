// Says in a sentence what a role may do, from its permissions in auth.roles. There are too many combinations for
// whole sentences, so each part's context tells a translator where it stands.
import { listText, t } from '../languages/translate.js';

/** @typedef {{channels?: Record<string, string[]>, kv?: Record<string, string[]>, cluster?: string[], conversations?: string[]}} Grants */

const IN_CHANNELS = {
  read: t('read|what a role can do with channels'),
  send: t('write in|what a role can do with channels'),
  create: t('create|what a role can do with channels'),
  moderate: t('remove anybody’s messages from|what a role can do with channels'),
  manage: t('change or delete|what a role can do with channels'),
  send_as: t('write under any name in|what a role can do with channels'),
};
const OF_CONVERSATIONS = {
  create: t('start direct messages and private channels|what a role can do'),
  manage: t('delete any private channel or change its members|what a role can do'),
  access: t('read and write in everybody’s private conversations|what a role can do'),
};
const OF_CLUSTER = {
  status: t('see whether the servers are running|what a role can do'),
  operate: t('add and remove servers|what a role can do'),
  backup: t('download a backup of everything, including private conversations|what a role can do'),
};
const OF_KV = {
  read: t('read data that programs store here|what a role can do'),
  write: t('change data that programs store here|what a role can do'),
};

/** @type {(words: Record<string, string>, granted?: string[]) => string[]} */
const wordsFor = (words, granted = []) => Object.keys(words).filter((permission) => granted.includes(permission)).map((permission) => words[permission]);

/**
 * Only the longest pattern applies to a channel, so a shorter one is for the others.
 * @param {string} pattern
 * @param {string[]} all
 */
function placeOf(pattern, all) {
  if (!pattern.endsWith('*')) return `#${pattern}`;
  const prefix = pattern.slice(0, -1);
  const isRest = all.some((longer) => longer !== pattern && longer.startsWith(prefix));
  if (prefix === '') return isRest ? t('other public channels|where a role applies') : t('public channels|where a role applies');
  return isRest ? t('other channels that begin with #{prefix}|where a role applies', { prefix }) : t('channels that begin with #{prefix}|where a role applies', { prefix });
}

/** @param {Record<string, string[]>} channels */
function channelClauses(channels) {
  const patterns = Object.keys(channels).sort((a, b) => b.replace(/\*$/, '').length - a.replace(/\*$/, '').length);
  /** @type {Map<string, string[]>} */
  const placesByVerbs = new Map();
  for (const pattern of patterns) {
    const verbs = listText(wordsFor(IN_CHANNELS, channels[pattern]));
    placesByVerbs.set(verbs, [...placesByVerbs.get(verbs) ?? [], placeOf(pattern, patterns)]);
  }
  const clauses = [...placesByVerbs].filter(([verbs]) => verbs)
    .map(([actions, places]) => t('{actions} {channels}|what a role can do, and where; may be reordered as “channels: actions”', { actions, channels: listText(places) }));
  const barred = placesByVerbs.get('');
  if (barred && clauses.length > 0) clauses.push(t('{permission}, but not {channels}|what a role can do', { permission: clauses.pop(), channels: listText(barred) }));
  return clauses;
}

/** @param {Grants} grants */
export function roleSentence({ channels = {}, kv = {}, cluster = [], conversations = [] }) {
  if (cluster.includes('users')) {
    return t('Has full control: can invite and remove people, and give anybody any role. Give it only to those whom you trust with everything.');
  }
  const kvClauses = wordsFor(OF_KV, Object.values(kv).flat());
  const clauses = [
    ...channelClauses(channels),
    ...wordsFor(OF_CONVERSATIONS, conversations),
    ...wordsFor(OF_CLUSTER, cluster),
    ...kvClauses.length > 1 ? [t('read and change data that programs store here|what a role can do')] : kvClauses,
  ];
  return clauses.length === 0 ? t('Allows nothing by itself.') : t('Can {permissions}.|what a role can do', { permissions: clauses.join(t('; |between the permissions of a role')) });
}
