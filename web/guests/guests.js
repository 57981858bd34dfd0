// Who is a guest, and what to ask before one is added to a channel.
import { confirmed } from '../lib/confirm.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { directory } from '../people/directory.js';
import { nameText } from '../people/names.js';
import { promptly } from '../lib/connection.js';
import { actions } from '../store/actions.js';
import { slices } from '../store/state.js';
import { language, t, tn } from '../languages/translate.js';

const NAMED_MAX = 5;

/** @param {string} [userId] the user, unless another is named */
export const isGuest = (userId = directory.ownUserId) => directory.account(userId)?.isGuest === true;

/**
 * Adds people to a channel. If there are guests among them, it first says what they will see.
 * @param {import('../raftogram.js').Client} client
 * @param {{channelId: string, isPrivate: boolean}} channel
 * @param {string[]} userIds
 * @param {() => Promise<boolean> | boolean} [isAgreed] asks instead, if there are none
 * @returns {Promise<'stored' | 'queued' | false>} false if the user declines
 */
export async function addMembers(client, { channelId, isPrivate }, userIds, isAgreed = () => true) {
  if (client.hello?.hasAccounts)
    directory.learn((await promptly(() => client.call('GetUsers', { userIds }, CALL_OPTIONS)))?.users ?? []);
  const guests = userIds.filter((userId) => isGuest(userId));
  const names = new Intl.ListFormat(language).format([
    ...guests.slice(0, NAMED_MAX).map(nameText),
    ...(guests.length > NAMED_MAX ? [t('others|ends a list of people')] : []),
  ]);
  const isConfirmed =
    guests.length === 0
      ? await isAgreed()
      : await confirmed({
          title:
            guests.length === 1
              ? t('Add a guest?')
              : tn('Add {count} guest?', 'Add {count} guests?', guests.length, { count: guests.length }),
          text: isPrivate
            ? t(
                '{names} will see this channel’s messages and files, also the earlier ones unless it hides them from new members. They will also see its members, and can write to them directly.|one guest or several',
                { names },
              )
            : t(
                '{names} will see this channel’s messages and files, back to the first one. They will also see its members, and can write to them directly.|one guest or several',
                { names },
              ),
          action: t('Add'),
        });
  return (
    isConfirmed && ((await queueMembers(channelId, { userIds, isAdded: true, guestIds: guests })) ? 'stored' : 'queued')
  );
}

/** @type {(channelId: string, change: {userIds: string[], isAdded: boolean, guestIds?: string[]}) => Promise<boolean>} */
export const queueMembers = (channelId, change) =>
  actions.append('members', { channelId, ...change, lastSequence: slices.counts.get(channelId)?.lastSequence ?? 0 });
