// Deleting with an undo, and restoring, with what the chat shows of either. Only parts that load on demand import this.
import { explainWrite } from '../lib/errors.js';
import { labelOf } from '../people/channel_names.js';
import { deleteForGood, restoreChannel, trashChannel } from './trash.js';
import { t } from '../languages/translate.js';

/** @typedef {import('./trash_controls.js').TrashControls} TrashControls */

/**
 * @param {TrashControls} trash
 * @param {string} channelId
 */
export async function restoreAndShow(trash, channelId) {
  trash.showRestored(await restoreChannel(trash.parts.client, channelId));
}

/**
 * Resolves to false if the user declines. Only a direct channel, which has no trash, is deleted at once.
 * @param {TrashControls} trash
 * @param {string} channelId
 */
export async function removeWithUndo(trash, channelId) {
  const { client, channels, tell } = trash.parts;
  const isPrivate = channels.isPrivate(channelId);
  const channel = { channelId, label: labelOf({ name: channels.nameOf(channelId), isPrivate }) };
  if (channels.about(channelId)?.isDirect) return (await deleteForGood(client, channel)) !== '';
  if (!(await trashChannel(client, channel))) return false;
  const undo = () =>
    restoreAndShow(trash, channelId).catch((error) =>
      tell(explainWrite(t('The channel was not restored.'), error), undo),
    );
  tell(
    isPrivate ? t('The channel is in the trash.') : t('{channel} is in the trash.', { channel: channel.label }),
    undo,
  );
  return true;
}
