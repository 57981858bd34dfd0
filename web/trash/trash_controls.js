// The trash as the chat offers it: deleting with an undo, and the list. Its dialogs load on demand.
import { explainWrite } from '../lib/errors.js';
import { onDemand } from '../lib/on_demand.js';
import { labelOf } from '../people/channel_names.js';
import { deleteForGood, restoreChannel, trashChannel } from './trash.js';
import { t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Channel} Channel */
/**
 * @typedef {object} Parts
 * @property {import('../raftogram.js').Client} client
 * @property {import('../channels/channels.js').Channels} channels
 * @property {import('../channels/conversations.js').Conversations} conversations
 * @property {(text: string, undo?: () => void) => void} tell
 * @property {(channelId: string) => void} goTo
 */

const withList = onDemand(() => import('./trash_list.js'), { sheet: new URL('../lib/dialogs.css', import.meta.url) });

export class TrashControls {
  #parts;

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  open() {
    const { client, conversations } = this.#parts;
    withList(({ openTrash }) =>
      openTrash({
        client,
        mayDelete: ({ channelId }) => conversations.allows('delete', channelId),
        onRestored: (channel) => this.#restored(channel),
      }),
    );
  }

  /**
   * Resolves to false if the user declines. Only a direct channel, which has no trash, is deleted at once.
   * @param {string} channelId
   */
  async remove(channelId) {
    const { client, channels, tell } = this.#parts;
    const isPrivate = channels.isPrivate(channelId);
    const channel = { channelId, label: labelOf({ name: channels.nameOf(channelId), isPrivate }) };
    if (channels.about(channelId)?.isDirect) return (await deleteForGood(client, channel)) !== '';
    if (!(await trashChannel(client, channel))) return false;
    const undo = () =>
      this.restore(channelId).catch((error) => tell(explainWrite(t('The channel was not restored.'), error), undo));
    tell(
      isPrivate ? t('The channel is in the trash.') : t('{channel} is in the trash.', { channel: channel.label }),
      undo,
    );
    return true;
  }

  /** @param {string} channelId */
  async restore(channelId) {
    this.#restored(await restoreChannel(this.#parts.client, channelId));
  }

  /** @param {Channel} channel */
  #restored(channel) {
    const { channels, tell, goTo } = this.#parts;
    tell('');
    channels.add(channel);
    goTo(channel.channelId);
  }
}
