// Says in a sentence what an admin event was.
import { byteCount, plural } from '../lib/format.js';

/**
 * A `guest` is followed by the channel in the detail. With `self`, the sentence names only the actor.
 * @typedef {'person' | 'guest' | 'group' | 'channel' | 'self' | 'none'} TargetKind
 */

/** @type {Record<string, [TargetKind, string, string?]>} what stands between actor and target, and after the target */
const SENTENCES = {
  SetRoles: ['person', 'changed the roles of'],
  SetGuest: ['person', 'changed the guest access of'],
  SetDisabled: ['person', 'disabled or enabled'],
  EraseUser: ['person', 'erased'],
  CreateInvite: ['person', 'created a claim or reset link for'],
  ConfirmEmail: ['person', 'confirmed a new address for'],
  LinkIdentity: ['person', 'linked', 'to single sign-on'],
  ConfirmTotp: ['person', 'set up a second factor for'],
  RemoveTotp: ['person', 'removed the second factor of'],
  SetCommands: ['person', 'set the commands of'],
  SetAppFeatures: ['person', 'set the features of'],
  SetGroup: ['group', 'created or changed the group'],
  DeleteGroup: ['group', 'deleted the group'],
  SetChannelPolicy: ['channel', 'changed who may post in'],
  ArchiveChannel: ['channel', 'archived or unarchived'],
  TrashChannel: ['channel', 'moved', 'to the trash'],
  RestoreChannel: ['channel', 'restored', 'from the trash'],
  PurgeChannel: ['channel', 'removed old messages from'],
  DeleteChannel: ['channel', 'deleted', 'for good'],
  MakeChannelPrivate: ['channel', 'made', 'private'],
  UpdateChannel: ['channel', 'shortened the retention of'],
  CreateUser: ['person', 'created the account of'],
  CreateBot: ['person', 'created the bot'],
  ImportUser: ['person', 'imported the account of'],
  Register: ['self', 'created their account'],
  CreateToken: ['person', 'created an API token for'],
  RevokeToken: ['person', 'revoked an API token of'],
  Logout: ['person', 'revoked an API token of'],
  DeleteUserFiles: ['person', 'deleted files of'],
  AddChannelMembers: ['guest', 'added the guest', 'to'],
  CreatePrivateChannel: ['guest', 'added the guest', 'to'],
  ImportChannel: ['guest', 'imported the guest', 'into'],
  RemoveChannelMember: ['guest', 'removed the guest', 'from'],
  LeaveChannel: ['guest', 'removed the guest', 'from'],
};

/** @type {typeof SENTENCES} by the method and the first word of the detail */
const OF_DETAIL = {
  'SetDisabled disabled': ['person', 'disabled'],
  'SetDisabled enabled': ['person', 'enabled'],
  'SetGuest guest': ['person', 'set guest access for'],
  'SetGuest member': ['person', 'made', 'a full member'],
  'CreateInvite claim': ['person', 'created a claim link for'],
  'CreateInvite reset': ['person', 'created a password reset link for'],
  'CreateInvite roles': ['self', 'created an invite'],
  'CreateInvite guest': ['self', 'created an invite for a guest'],
  'Register guest': ['self', 'created their account as a guest'],
  'RevokeToken invite': ['person', 'revoked an invite created by'],
  'SignOn created': ['person', 'created the account of', 'at their first single sign-on'],
  'SetGroup created': ['group', 'created the group'],
  'SetGroup changed': ['group', 'changed the group'],
  'ArchiveChannel archived': ['channel', 'archived'],
  'ArchiveChannel unarchived': ['channel', 'unarchived'],
};

/** @type {typeof SENTENCES} where the server itself has acted */
const OF_SERVER = {
  SetDisabled: ['person', 'disabled', 'after their last day as a guest'],
  DeleteChannel: ['channel', 'deleted', 'after its time in the trash'],
  SignOn: ['person', 'gave', 'other roles, as single sign-on said'],
};

/** @type {[string, number][]} */
const UNITS_MS = [['day', 86400000], ['hour', 3600000], ['minute', 60000], ['second', 1000]];

/** @type {Record<string, (value: string) => string>} */
const VALUES = {
  roles: (roles) => (roles ? `roles: ${roles.replaceAll(',', ', ')}` : 'no roles'),
  maxMessages: (count) => `at most ${plural(Number(count), 'message')}`,
  maxBytes: (bytes) => `at most ${byteCount(Number(bytes))}`,
  maxAgeMs: (ms) => {
    const [unit, size] = UNITS_MS.find(([, each]) => Number(ms) % each === 0) ?? ['millisecond', 1];
    return `at most ${plural(Number(ms) / size, unit)}`;
  },
  expireNewest: () => 'the newest message expires too',
};

/**
 * Splits off what the server appends to the detail of merged events.
 * @param {string} detail
 * @returns {{own: string, repeats: string}}
 */
export function splitDetail(detail = '') {
  const match = /(?:^| )times=(\d+) lastUnixMs=(\d+)$/.exec(detail);
  if (!match) return { own: detail, repeats: '' };
  return { own: detail.slice(0, match.index), repeats: ` (${plural(Number(match[1]), 'time')}, until ${new Date(Number(match[2])).toLocaleString()})` };
}

/**
 * A later release may record methods that this one does not know, and older events have no detail.
 * @param {{actorId: string, method: string, target: string, detail?: string}} event
 * @returns {{kind: TargetKind, before: string, after: string}}
 */
export function wordsOf({ actorId, method, target, detail = '' }) {
  const parts = splitDetail(detail).own.split(' ').map((part) => part.split('='));
  const known = OF_DETAIL[`${method} ${parts[0][0]}`]
    ?? [actorId ? {} : OF_SERVER, SENTENCES].find((table) => Object.hasOwn(table, method))?.[method];
  const [kind, before, after = ''] = known ?? ['none', `called ${method}${target && ` for ${target}`}`];
  const values = parts.filter(([name]) => kind !== 'guest' && Object.hasOwn(VALUES, name)).map(([name, value]) => VALUES[name](value));
  return { kind, before, after: values.length > 0 ? `${after} (${values.join('; ')})`.trim() : after };
}
