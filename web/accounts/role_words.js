// Says what a role may do, from its permissions in auth.roles.
import { commaList, sentences, t } from '../languages/translate.js';

/** @typedef {{channels?: Record<string, string[]>, kv?: Record<string, string[]>, cluster?: string[], conversations?: string[]}} Grants */

const IN_CHANNELS = {
  read: t('read|in a list of permissions'),
  send: t('write|in a list of permissions'),
  create: t('create|in a list of permissions'),
  moderate: t('remove anybody’s messages|in a list of permissions'),
  manage: t('change or delete|in a list of permissions'),
  send_as: t('write under any name|in a list of permissions'),
};
const OF_CONVERSATIONS = {
  create: t('Can start direct messages and private channels.'),
  manage: t('Can delete any private channel or change its members.'),
  access: t('Can read and write in everybody’s private conversations.'),
};
const OF_CLUSTER = {
  status: t('Can see whether the servers are running.'),
  operate: t('Can add and remove servers.'),
  backup: t('Can download a backup of everything, including private conversations.'),
};
const OF_KV = {
  read: t('Can read data that programs store here.'),
  write: t('Can change data that programs store here.'),
};

/** @type {(words: Record<string, string>, granted?: string[]) => string[]} */
const wordsFor = (words, granted = []) =>
  Object.keys(words)
    .filter((permission) => granted.includes(permission))
    .map((permission) => words[permission]);

/**
 * Only the longest pattern applies to a channel, so a shorter one is for the others.
 * @param {string} pattern
 * @param {string[]} all
 * @param {string} permissions
 */
function patternText(pattern, all, permissions) {
  if (!pattern.endsWith('*')) return t('{channel}: {permissions}.', { channel: `#${pattern}`, permissions });
  const start = pattern.slice(0, -1);
  const isRest = all.some((longer) => longer !== pattern && longer.startsWith(start));
  if (start === '')
    return isRest
      ? t('Other public channels: {permissions}.', { permissions })
      : t('Public channels: {permissions}.', { permissions });
  const prefix = `#${start}`;
  return isRest
    ? t('Other channels that begin with {prefix}: {permissions}.', { prefix, permissions })
    : t('Channels that begin with {prefix}: {permissions}.', { prefix, permissions });
}

/** @param {Record<string, string[]>} channels */
function channelTexts(channels) {
  const patterns = Object.keys(channels).sort((a, b) => b.replace(/\*$/, '').length - a.replace(/\*$/, '').length);
  const lists = patterns.map((pattern) => commaList(wordsFor(IN_CHANNELS, channels[pattern])));
  return lists.some(Boolean)
    ? patterns.map((pattern, i) =>
        patternText(pattern, patterns, lists[i] || t('no access|instead of a list of permissions')),
      )
    : [];
}

/** @param {Grants} grants */
export function roleText({ channels = {}, kv = {}, cluster = [], conversations = [] }) {
  if (cluster.includes('users')) {
    return t(
      'Has full control: can invite and remove people, and give anybody any role. Give it only to those whom you trust with everything.',
    );
  }
  const ofKv = wordsFor(OF_KV, Object.values(kv).flat());
  return (
    sentences(
      ...channelTexts(channels),
      ...wordsFor(OF_CONVERSATIONS, conversations),
      ...wordsFor(OF_CLUSTER, cluster),
      ...(ofKv.length > 1 ? [t('Can read and change data that programs store here.')] : ofKv),
    ) || t('Allows nothing by itself.')
  );
}
