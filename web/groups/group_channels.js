// The field for the channels that a group's members are added to.
import { isPrivateId } from '../people/channel_names.js';
import { findChannel, nameOfChannel } from '../people/channel_pages.js';
import { ChannelPicker } from '../people/channel_picker.js';
import { confirmed } from '../lib/confirm.js';
import { make } from '../lib/dom.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { commaList, isolate, t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Channel} Channel */
/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('./known_groups.js').Group} Group */

const CHANNELS_MAX = 50; // the limit of SetGroupChannels

/**
 * A channel that this admin cannot see must stay in the list, or saving would take it from the group.
 * @type {(client: Client, group: Group) => Promise<Channel[]>}
 */
export const channelsOf = (client, { channelIds = [] }) =>
  Promise.all(
    channelIds.map(
      async (channelId) =>
        (await findChannel(client, channelId)) ??
        /** @type {Channel} */ ({ channelId, name: '', isPrivate: isPrivateId(channelId) }),
    ),
  );

/**
 * @param {Client} client
 * @param {string} groupId
 * @param {Channel[]} chosen
 */
export function channelsField(client, groupId, chosen) {
  const picker = new ChannelPicker({
    client,
    max: CHANNELS_MAX,
    chosen,
    isOffered: ({ isPrivate, permissions }) => !isPrivate || Boolean(permissions?.includes('add_members')),
  });
  const isAgreed = async () => {
    const exposed = picker.channels.filter(
      ({ channelId, isPrivate }) => isPrivate && !chosen.some((before) => before.channelId === channelId),
    );
    const question = {
      title: t('Open private channels to {group}?', { group: `@${groupId}` }),
      quote: commaList(exposed.map((channel) => isolate(nameOfChannel(channel)))),
      text: t(
        'Everybody who is in the group, now or later, joins these channels, and can read all that is written from then on.',
      ),
      action: t('Add channels'),
    };
    return exposed.length === 0 || confirmed(question);
  };
  const note = t(
    'Members are added to these, except for guests and you. Whoever leaves the group is removed from the private ones that it gave them, unless they own one. Taking a channel off this list removes nobody.',
  );
  const element = make(
    'fieldset',
    { id: 'group-channels' },
    make('legend', {}, t('Channels')),
    make('p', { class: 'part-note' }, note),
    picker.element,
  );
  return { element, isAgreed, read: () => picker.channelIds };
}

/**
 * Gives a new group as many of the channels as this admin may. One that is refused must not cost it the others.
 * @param {Client} client
 * @param {string} groupId
 * @param {string[]} wanted
 * @returns {Promise<unknown>} the last refusal, or null
 */
export async function restoreChannels(client, groupId, wanted) {
  /** @type {string[]} */
  const channelIds = [];
  let refusal = null;
  for (const channelId of wanted) {
    try {
      await client.call('SetGroupChannels', { groupId, channelIds: [...channelIds, channelId] }, CALL_OPTIONS);
      channelIds.push(channelId);
    } catch (error) {
      refusal = error;
    }
  }
  return refusal;
}
