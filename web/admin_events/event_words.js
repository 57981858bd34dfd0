// Says in a sentence what an admin event was. An event has a method and a target, but not the new value.

/** @typedef {'person' | 'group' | 'channel' | 'none'} TargetKind */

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
  SetGroup: ['group', 'created or changed the group'],
  DeleteGroup: ['group', 'deleted the group'],
  SetChannelPolicy: ['channel', 'changed who may post in'],
  ArchiveChannel: ['channel', 'archived or unarchived'],
  TrashChannel: ['channel', 'moved', 'to the trash'],
  RestoreChannel: ['channel', 'restored', 'from the trash'],
  PurgeChannel: ['channel', 'removed old messages from'],
  DeleteChannel: ['channel', 'deleted', 'for good'],
  MakeChannelPrivate: ['channel', 'made', 'private'],
};

/** @type {typeof SENTENCES} where the server itself has acted */
const OF_SERVER = {
  SetDisabled: ['person', 'disabled', 'after their last day as a guest'],
  DeleteChannel: ['channel', 'deleted', 'after its time in the trash'],
  SignOn: ['person', 'gave', 'other roles, as single sign-on said'],
};

/**
 * A later release may record methods that this one does not know.
 * @param {{actorId: string, method: string, target: string}} event
 * @returns {{kind: TargetKind, before: string, after: string}}
 */
export function wordsOf({ actorId, method, target }) {
  const known = [actorId ? {} : OF_SERVER, SENTENCES].find((table) => Object.hasOwn(table, method))?.[method];
  const [kind, before, after = ''] = known ?? ['none', `called ${method}${target && ` for ${target}`}`];
  return { kind, before, after };
}
