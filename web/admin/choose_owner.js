// Shows an admin the owner of a private channel, also of one that they are not in, and lets them name another.
import { openAddMembers } from '../channels/conversation_dialogs.js';
import { confirmed } from '../lib/confirm.js';
import { directory } from '../people/directory.js';
import { make } from '../lib/dom.js';
import { CALL_OPTIONS, field } from '../lib/forms.js';
import { nameText } from '../people/names.js';
import { askAndDo } from '../lib/question.js';
import { held } from '../lib/held_calls.js';
import { t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */

const MEMBERS_MAX = 1000; // offered as a new owner

/** @type {(client: Client, channelId: string) => Promise<string | undefined>} */
async function findOwner(client, channelId) {
  for (let afterUserId = ''; ;) {
    const request = { channelId, afterUserId, limit: MEMBERS_MAX };
    const { members, hasMore } = await client.call('ListChannelMembers', request, CALL_OPTIONS);
    const owner = members.find(({ isOwner }) => isOwner);
    if (owner || !hasMore) return owner?.userId;
    afterUserId = members[members.length - 1].userId;
  }
}

/** @type {(client: Client, channelId: string) => Promise<string>} */
export async function ownerText(client, channelId) {
  const userId = await findOwner(client, channelId);
  if (!userId) return t('A channel in which only guests were left has no owner until you choose one.');
  await directory.load(userId, 0);
  return t('Its owner is {name}.', { name: nameText(userId) });
}

/**
 * @param {Client} client
 * @param {{channelId: string, successorId?: string}} channel
 * @param {string} name
 */
export async function chooseOwner(client, { channelId, successorId }, name) {
  const { members } = await held('SetChannelOwner', () =>
    client.call('ListChannelMembers', { channelId, limit: MEMBERS_MAX }, CALL_OPTIONS),
  );
  const others = members.filter(({ isOwner }) => !isOwner).map(({ userId }) => userId);
  const userIds = [...new Set(successorId ? [successorId, ...others] : others)].slice(0, MEMBERS_MAX);
  if (userIds.length > 0) directory.learn((await client.call('GetUsers', { userIds }, CALL_OPTIONS)).users);
  const options = userIds
    .filter((userId) => !directory.account(userId)?.isDisabled && !directory.account(userId)?.isGuest)
    .map((userId) => make('option', { value: userId }, nameText(userId)));
  if (options.length === 0) {
    const question = {
      title: t('No member who can own it'),
      text: t('First add somebody who is not a guest. Then choose them as the owner.'),
      action: t('Add people'),
    };
    const memberIds = members.map(({ userId }) => userId);
    if (await confirmed(question)) openAddMembers(client, { channelId, isPrivate: true }, memberIds);
    return;
  }
  const owner = make('select', { id: 'handover-owner' }, ...options);
  await askAndDo(
    {
      id: 'handover',
      title: t('Hand over {channel}', { channel: name }),
      text: successorId
        ? t(
            'The owner can remove members and messages, and delete the channel. The former owner’s webhooks pause until the new one adopts them. The member who has been there longest is listed first.',
          )
        : t(
            'A channel has one owner, who can remove members and messages, and delete the channel. The former owner’s webhooks pause until the new one adopts them.',
          ),
      submit: t('Make owner'),
      action: () => client.call('SetChannelOwner', { channelId, userId: owner.value }, CALL_OPTIONS),
    },
    field(t('New owner'), owner),
  );
}
