// Says in a sentence what an admin event was.
import { byteCount } from '../lib/format.js';
import { commaList, locale, t, tParts, tn } from '../languages/translate.js';

/**
 * A `guest` has the channel in the detail. With `self`, the sentence names only the actor.
 * @typedef {'person' | 'guest' | 'group' | 'channel' | 'hold' | 'self' | 'none'} TargetKind
 * @typedef {(names: import('../languages/translate.js').PartValues) => (string | Node)[]} Sentence
 */

/** @type {Record<string, [TargetKind, Sentence]>} */
const SENTENCES = {
  SetRoles: ['person', (names) => tParts('{actor} changed the roles of {name}', names)],
  SetGuest: ['person', (names) => tParts('{actor} changed the guest access of {name}', names)],
  SetDisabled: ['person', (names) => tParts('{actor} disabled or enabled {name}', names)],
  EraseUser: ['person', (names) => tParts('{actor} erased {name}', names)],
  CreateInvite: ['person', (names) => tParts('{actor} created a claim or reset link for {name}', names)],
  ConfirmEmail: ['person', (names) => tParts('{actor} confirmed a new address for {name}', names)],
  LinkIdentity: ['person', (names) => tParts('{actor} linked {name} to single sign-on', names)],
  ConfirmTotp: ['person', (names) => tParts('{actor} set up a second factor for {name}', names)],
  RemoveTotp: ['person', (names) => tParts('{actor} removed the second factor of {name}', names)],
  SetCommands: ['person', (names) => tParts('{actor} set the commands of {name}', names)],
  SetAppFeatures: ['person', (names) => tParts('{actor} set the features of {name}', names)],
  SetGroup: ['group', (names) => tParts('{actor} created or changed the group {group}', names)],
  DeleteGroup: ['group', (names) => tParts('{actor} deleted the group {group}', names)],
  SetGroupChannels: ['group', (names) => tParts('{actor} changed the channels of the group {group}', names)],
  ProvisionGroup: ['group', (names) => tParts('{actor} changed the group {group} for the identity provider', names)],
  ProvisionUser: [
    'person',
    (names) => tParts('{actor} created the account of {name} for the identity provider', names),
  ],
  DeprovisionUser: [
    'person',
    (names) => tParts('{actor} disabled {name}, whom the identity provider has deleted', names),
  ],
  SetChannelPolicy: ['channel', (names) => tParts('{actor} changed who may post in {channel}', names)],
  ArchiveChannel: ['channel', (names) => tParts('{actor} archived or unarchived {channel}', names)],
  TrashChannel: ['channel', (names) => tParts('{actor} moved {channel} to the trash', names)],
  RestoreChannel: ['channel', (names) => tParts('{actor} restored {channel} from the trash', names)],
  PurgeChannel: ['channel', (names) => tParts('{actor} removed old messages from {channel}', names)],
  DeleteChannel: ['channel', (names) => tParts('{actor} deleted {channel} for good', names)],
  MakeChannelPrivate: ['channel', (names) => tParts('{actor} made {channel} private', names)],
  UpdateChannel: ['channel', (names) => tParts('{actor} shortened the retention of {channel}', names)],
  CreateUser: ['person', (names) => tParts('{actor} created the account of {name}', names)],
  CreateBot: ['person', (names) => tParts('{actor} created the bot {name}', names)],
  ImportUser: ['person', (names) => tParts('{actor} imported the account of {name}', names)],
  Register: ['self', (names) => tParts('{actor} created their account', names)],
  CreateToken: ['person', (names) => tParts('{actor} created an API token for {name}', names)],
  RevokeToken: ['person', (names) => tParts('{actor} revoked an API token of {name}', names)],
  AdoptToken: ['person', (names) => tParts('{actor} adopted an API token of {name}', names)],
  Logout: ['person', (names) => tParts('{actor} revoked an API token of {name}', names)],
  DeleteUserFiles: ['person', (names) => tParts('{actor} deleted files of {name}', names)],
  SetLinks: ['self', (names) => tParts('{actor} changed the links for calls and tickets', names)],
  SetLinkPreviews: ['self', (names) => tParts('{actor} turned link previews on or off', names)],
  SetRetentionPolicy: ['self', (names) => tParts('{actor} set the retention policy', names)],
  SetHold: ['hold', (names) => tParts('{actor} created or changed the hold {hold}', names)],
  ReleaseHold: ['hold', (names) => tParts('{actor} released the hold {hold}', names)],
  CreateOutgoingHook: ['self', (names) => tParts('{actor} created a webhook for all conversations', names)],
  AdoptHook: ['self', (names) => tParts('{actor} adopted a webhook for all conversations', names)],
  DeleteHook: ['self', (names) => tParts('{actor} removed a webhook for all conversations', names)],
  Backup: ['self', (names) => tParts('{actor} downloaded a backup', names)],
  Export: ['self', (names) => tParts('{actor} started an export', names)],
  AddChannelMembers: ['guest', (names) => tParts('{actor} added {name} to {channel}', names)],
  CreatePrivateChannel: ['guest', (names) => tParts('{actor} added the guest {name} to {channel}', names)],
  ImportChannel: ['guest', (names) => tParts('{actor} imported the guest {name} into {channel}', names)],
  RemoveChannelMember: ['guest', (names) => tParts('{actor} removed the guest {name} from {channel}', names)],
  LeaveChannel: ['guest', (names) => tParts('{actor} removed the guest {name} from {channel}', names)],
};

/** @type {typeof SENTENCES} by the method and the first word of the detail */
const OF_DETAIL = {
  'SetDisabled disabled': ['person', (names) => tParts('{actor} disabled {name}', names)],
  'SetDisabled enabled': ['person', (names) => tParts('{actor} enabled {name}', names)],
  'SetGuest guest': ['person', (names) => tParts('{actor} set guest access for {name}', names)],
  'SetGuest member': ['person', (names) => tParts('{actor} made {name} a full member', names)],
  'CreateInvite claim': ['person', (names) => tParts('{actor} created a claim link for {name}', names)],
  'CreateInvite reset': ['person', (names) => tParts('{actor} created a password reset link for {name}', names)],
  'CreateInvite roles': ['self', (names) => tParts('{actor} created an invite', names)],
  'CreateInvite guest': ['self', (names) => tParts('{actor} created an invite for a guest', names)],
  'Register guest': ['self', (names) => tParts('{actor} created their account as a guest', names)],
  'RevokeToken invite': ['person', (names) => tParts('{actor} revoked an invite created by {name}', names)],
  'SignOn created': [
    'person',
    (names) => tParts('{actor} created the account of {name} at their first single sign-on', names),
  ],
  'SetGroup created': ['group', (names) => tParts('{actor} created the group {group}', names)],
  'SetGroup changed': ['group', (names) => tParts('{actor} changed the group {group}', names)],
  'ProvisionGroup created': [
    'group',
    (names) => tParts('{actor} created the group {group} for the identity provider', names),
  ],
  'ProvisionUser disabled': ['person', (names) => tParts('{actor} disabled {name} for the identity provider', names)],
  'ProvisionUser enabled': ['person', (names) => tParts('{actor} enabled {name} for the identity provider', names)],
  'ArchiveChannel archived': ['channel', (names) => tParts('{actor} archived {channel}', names)],
  'ArchiveChannel unarchived': ['channel', (names) => tParts('{actor} unarchived {channel}', names)],
};

/** @type {typeof SENTENCES} where the server itself has acted */
const OF_SERVER = {
  SetDisabled: ['person', (names) => tParts('The server disabled {name} after their last day as a guest', names)],
  DeleteChannel: ['channel', (names) => tParts('The server deleted {channel} after its time in the trash', names)],
  SignOn: ['person', (names) => tParts('The server gave {name} other roles, as single sign-on said', names)],
};

/** @param {number} ms */
function ageText(ms) {
  if (ms === 0) return t('for ever');
  if (ms % 86400000 === 0) return tn('at most {count} day', 'at most {count} days', ms / 86400000);
  if (ms % 3600000 === 0) return tn('at most {count} hour', 'at most {count} hours', ms / 3600000);
  if (ms % 60000 === 0) return tn('at most {count} minute', 'at most {count} minutes', ms / 60000);
  if (ms % 1000 === 0) return tn('at most {count} second', 'at most {count} seconds', ms / 1000);
  return tn('at most {count} millisecond', 'at most {count} milliseconds', ms);
}

/** @type {Record<string, (value: string) => string>} */
const VALUES = {
  roles: (roles) => (roles ? t('roles: {roles}', { roles: commaList(roles.split(',')) }) : t('no roles')),
  maxMessages: (count) => tn('at most {count} message', 'at most {count} messages', Number(count)),
  maxBytes: (bytes) => t('at most {size}', { size: byteCount(Number(bytes)) }),
  maxAgeMs: (ms) => ageText(Number(ms)),
  publicMaxAgeMs: (ms) => t('public channels: {age}', { age: ageText(Number(ms)) }),
  privateMaxAgeMs: (ms) => t('private channels: {age}', { age: ageText(Number(ms)) }),
  directMaxAgeMs: (ms) => t('direct messages: {age}', { age: ageText(Number(ms)) }),
  endedInvite: () => t('the shared invite link by which they came has ended'),
  expireNewest: () => t('the newest message expires too'),
};

/**
 * Splits off what the server appends to the detail of merged events.
 * @param {string} detail
 * @returns {{own: string, repeats: string}}
 */
export function splitDetail(detail = '') {
  const match = /(?:^| )times=(\d+) lastUnixMs=(\d+)$/.exec(detail);
  if (!match) return { own: detail, repeats: '' };
  const time = new Date(Number(match[2])).toLocaleString(locale);
  return {
    own: detail.slice(0, match.index),
    repeats: ` ${tn('({count} time, until {time})', '({count} times, until {time})', Number(match[1]), { time })}`,
  };
}

/**
 * A later release may record methods that this one does not know, and older events have no detail.
 * @param {{actorId: string, method: string, target: string, detail?: string}} event
 * @returns {{kind: TargetKind, sentence: Sentence}}
 */
export function wordsOf({ actorId, method, target, detail = '' }) {
  const parts = splitDetail(detail)
    .own.split(' ')
    .map((part) => part.split('='));
  const known =
    OF_DETAIL[`${method} ${parts[0][0]}`] ??
    [actorId ? {} : OF_SERVER, SENTENCES].find((table) => Object.hasOwn(table, method))?.[method];
  /** @type {Sentence} */
  const unknown = ({ actor }) =>
    target
      ? tParts('{actor} called {method} for {target}', { actor, method, target })
      : tParts('{actor} called {method}', { actor, method });
  const [kind, sentence] = known ?? ['none', unknown];
  const values = parts
    .filter(([name]) => kind !== 'guest' && Object.hasOwn(VALUES, name))
    .map(([name, value]) => VALUES[name](value));
  return {
    kind,
    sentence: (names) => [
      ...sentence(names),
      values.length > 0 ? ` (${values.join(t('; |between the items of a list'))})` : '',
    ],
  };
}
