// The form for the channels that a group's members are added to.
import { isPrivateId } from '../people/channel_names.js';
import { findChannel, nameOfChannel } from '../people/channel_pages.js';
import { ChannelPicker } from '../people/channel_picker.js';
import { confirmed } from '../lib/confirm.js';
import { whenConnected } from '../lib/connection.js';
import { make, setText } from '../lib/dom.js';
import { CALL_OPTIONS, describe, form } from '../lib/forms.js';
import { currentGroup, withEdits } from './group_edits.js';
import { section } from '../lib/tabbed_dialog.js';
import { commaList, isolate, sentences, t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Channel} Channel */
/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('./known_groups.js').Group} Group */

const CHANNELS_MAX = 50; // the limit of SetGroupChannels

/**
 * A channel that this admin cannot see must stay in the list, or saving would take it from the group.
 * @type {(client: Client, channelId: string) => Promise<Channel>}
 */
const channelOf = async (client, channelId) =>
  (await findChannel(client, channelId)) ??
  /** @type {Channel} */ ({ channelId, name: '', isPrivate: isPrivateId(channelId) });

/**
 * @param {Client} client
 * @param {Group} group
 * @param {Channel[]} chosen
 * @param {(groupId: string) => Promise<void>} onSaved
 */
function channelsForm(client, { groupId, channelIds: shownIds = [] }, chosen, onSaved) {
  const picker = new ChannelPicker({
    client,
    max: CHANNELS_MAX,
    chosen,
    isOffered: ({ isPrivate, permissions }) => !isPrivate || Boolean(permissions?.includes('add_members')),
  });
  const action = async () => {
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
    if (exposed.length > 0 && !(await confirmed(question))) return;
    const channelIds = withEdits((await currentGroup(groupId)).channelIds ?? [], shownIds, picker.channelIds);
    await client.call('SetGroupChannels', { groupId, channelIds }, CALL_OPTIONS);
    await onSaved(groupId);
  };
  return form({ id: 'group-channels-form', submit: t('Save channels'), action }, picker.element);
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

/**
 * @param {Client} client
 * @param {Group} group
 * @param {(groupId: string) => Promise<void>} onSaved
 */
export function channelsSection(client, group, onSaved) {
  const status = make('p', { class: 'part-note', role: 'status' }, t('Loading…'));
  whenConnected(status, () => Promise.all((group.channelIds ?? []).map((id) => channelOf(client, id)))).then(
    (chosen) => status.replaceWith(channelsForm(client, group, chosen, onSaved)),
    (error) => setText(status, sentences(t('The list could not be loaded.'), describe(error))),
  );
  return section(
    t('Channels'),
    t(
      'Members are added to these, except for guests and you. Whoever leaves the group is removed from the private ones that it gave them, unless they own one. Taking a channel off this list removes nobody.',
    ),
    status,
  );
}
