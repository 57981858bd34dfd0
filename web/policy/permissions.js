// What to offer in a channel. The node decides, and says so in Channel.permissions (docs/design/web.md).
/**
 * @typedef {'read' | 'post' | 'reply' | 'mention_everyone' | 'curate' | 'moderate' | 'add_members' | 'remove_members' | 'rename' |
 *   'archive' | 'set_policy' | 'make_private' | 'trash'} Permission
 */
/** @typedef {Partial<import('../raftogram.js').Channel>} Channel */

const NOT_IN_DIRECT = ['add_members', 'remove_members', 'archive', 'set_policy', 'trash'];

/**
 * An older node sends no list. Then every action that this kind of channel has is offered, and the node may refuse it.
 * @param {Channel} channel from a list or a watch with `withPermissions`
 * @param {Permission} name
 */
export function permits({ permissions, isPrivate, isDirect }, name) {
  if (permissions) return permissions.includes(name);
  return name === 'make_private' ? !isPrivate : !(isDirect && NOT_IN_DIRECT.includes(name));
}
