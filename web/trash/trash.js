// Moves a channel to the trash, and brings it back.
import { confirmed } from '../lib/confirm.js';
import { throwForManager } from '../lib/manager_errors.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {{channelId: string, label: string}} Labelled `label` is the name as it stands in a sentence */

/**
 * Returns false if the channel is gone already, as was wanted.
 * @param {Client} client
 * @param {'TrashChannel' | 'DeleteChannel'} method
 * @param {{channelId: string, onlyFromTrash?: boolean}} request
 */
const remove = (client, method, request) =>
  client.call(method, request, CALL_OPTIONS).then(
    () => true,
    (error) => {
      if (error.reason !== 'CHANNEL_NOT_FOUND') throw error;
      return false;
    },
  );

/**
 * Asks, and deletes at once, also from the trash.
 * @param {Client} client
 * @param {Labelled} channel
 * @param {{onlyFromTrash?: boolean}} [options]
 * @returns {Promise<'deleted' | 'missing' | ''>} empty if the user declines
 */
export async function deleteForGood(client, { channelId, label }, { onlyFromTrash } = {}) {
  const text = t('It goes with all its messages, files and webhooks, for everybody. Nothing of it comes back.');
  if (
    !(await confirmed({
      title: t('Delete {channel} permanently?', { channel: label }),
      text,
      action: t('Delete permanently'),
    }))
  )
    return '';
  return (await remove(client, 'DeleteChannel', { channelId, onlyFromTrash })) ? 'deleted' : 'missing';
}

/**
 * Asks, and moves a channel to the trash.
 * @param {Client} client
 * @param {Labelled} channel
 * @returns {Promise<boolean>} false if the user declines
 */
export async function trashChannel(client, channel) {
  const text = t(
    'It moves to the trash: it disappears for everybody, and its webhooks pause. You can restore it until its time there runs out.',
  );
  if (!(await confirmed({ title: t('Delete {channel}?', { channel: channel.label }), text, action: t('Delete') })))
    return false;
  await remove(client, 'TrashChannel', { channelId: channel.channelId }).catch(throwForManager);
  return true;
}

/**
 * @param {Client} client
 * @param {string} channelId
 */
export const restoreChannel = async (client, channelId) =>
  (await client.call('RestoreChannel', { channelId }, CALL_OPTIONS)).channel;
