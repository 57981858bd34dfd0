// A direct conversation that is started without a connection has a provisional id, which names its people. So a draft, a
// message of the outbox or the address is all that has to be stored of it.
import { promptly } from '../lib/connection.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { tab } from '../store/state.js';
import { titleOf } from './channel_names.js';

const SEPARATOR = '\x1f';
const PREFIX = `${SEPARATOR}to${SEPARATOR}`;

/** @param {unknown} channelId */
export const isProvisional = (channelId) => typeof channelId === 'string' && channelId.startsWith(PREFIX);

/** @param {string} channelId The user who has started it comes first. */
const idsOf = (channelId) => channelId.slice(PREFIX.length).split(SEPARATOR).filter(Boolean);

/** @param {string} channelId */
const peopleOf = (channelId) => idsOf(channelId).slice(1);

/** @type {(channelId: string, userId: string) => boolean} An address outlasts a login. */
export const isOfOtherUser = (channelId, userId) => isProvisional(channelId) && idsOf(channelId)[0] !== userId;

/** @param {string} channelId */
export function provisionalChannel(channelId) {
  const memberIds = [tab.name, ...peopleOf(channelId)].sort();
  const channel = {
    channelId,
    name: '',
    topic: '',
    isPrivate: true,
    isDirect: true,
    memberIds,
    memberCount: memberIds.length,
  };
  return { ...channel, name: titleOf(channel, tab.name), firstSequence: 1, lastSequence: 0, unread: 0, mentions: 0 };
}

/** @type {(client: import('../raftogram.js').Client, channelId: string) => Promise<import('../raftogram.js').Channel>} */
export const realChannel = async (client, channelId) =>
  (await client.call('OpenDirect', { userIds: peopleOf(channelId) }, CALL_OPTIONS)).channel;

/** @type {(channels: import('../channels/channels.js').Channels, userIds: string[]) => string} The listed id, or a provisional one. */
export const directIdOf = (channels, userIds) =>
  channels.directWith(userIds)?.channelId ??
  PREFIX + [tab.name, ...userIds.filter((userId) => userId !== tab.name).sort()].join(SEPARATOR);

/**
 * Resolves to the id under which to write to these people.
 * @param {{client: import('../raftogram.js').Client, channels: import('../channels/channels.js').Channels}} parts
 * @param {string[]} userIds
 * @returns {Promise<string>}
 */
export async function openDirect({ client, channels }, userIds) {
  const opened = await promptly(() => client.call('OpenDirect', { userIds }, CALL_OPTIONS));
  if (opened) channels.add(opened.channel, true);
  return opened?.channel.channelId ?? directIdOf(channels, userIds);
}
