// SetGroup and SetGroupChannels replace whole lists, and the provider or another admin may have changed them since a form
// was drawn. So a form applies only its own changes, to the group as it is now.
import { CALL_OPTIONS, describe } from '../lib/forms.js';
import { held } from '../lib/held_calls.js';
import { groups } from './known_groups.js';
import { isLarge } from './large_groups.js';
import { isEqual } from '../store/effects.js';
import { sentences, t } from '../languages/translate.js';

/** @typedef {import('./known_groups.js').Group} Group */

/** @type {(current: string[], shown: string[], chosen: string[]) => string[]} */
function withEdits(current, shown, chosen) {
  const kept = current.filter((id) => chosen.includes(id) || !shown.includes(id));
  const added = chosen.filter((id) => !shown.includes(id));
  return [...new Set([...kept, ...added])];
}

/**
 * Members leave before the channels change, and join afterwards. So nobody gets a channel for a moment and keeps it.
 * @param {import('../raftogram.js').Client} client
 * @param {Group} shown
 * @param {Pick<Group, 'name' | 'memberIds' | 'channelIds'>} edited
 */
export async function saveGroup(client, shown, edited) {
  const { groupId } = shown;
  const current = await held('SetGroup', () => groups.load(groupId, 0));
  if (!current) throw new Error(t('This group no longer exists.'));
  const name = edited.name === shown.name.trim() ? current.name : edited.name;
  const memberIds = withEdits(current.memberIds, shown.memberIds, edited.memberIds);
  const channelIds = withEdits(current.channelIds, shown.channelIds, edited.channelIds);
  const hasOtherChannels = !isEqual(channelIds, current.channelIds);
  const staying = hasOtherChannels ? memberIds.filter((id) => current.memberIds.includes(id)) : current.memberIds;
  const hasMore = name !== current.name || !isEqual(memberIds, staying);
  if (isLarge(current) && hasMore)
    throw new Error(t('It is too large to be listed, and a mention of it notifies nobody.'));
  /** @param {string[]} ids */
  const setMembers = (ids) => client.call('SetGroup', { groupId, name, memberIds: ids }, CALL_OPTIONS);
  const steps = [
    staying.length < current.memberIds.length && (() => setMembers(staying)),
    hasOtherChannels && (() => client.call('SetGroupChannels', { groupId, channelIds }, CALL_OPTIONS)),
    hasMore && (() => setMembers(memberIds)),
  ].filter((step) => step !== false);
  for (const [i, step] of steps.entries())
    await step().catch((error) => {
      throw i === 0 ? error : new Error(sentences(t('Only some of the changes are saved.'), describe(error)));
    });
}
