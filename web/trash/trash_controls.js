// The trash as the chat offers it. Its list and its dialogs load on demand.
import { onDemand } from '../lib/on_demand.js';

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
  /** @param {Parts} parts */
  constructor(parts) {
    this.parts = parts;
  }

  open() {
    const { client, conversations } = this.parts;
    withList(({ openTrash }) =>
      openTrash({
        client,
        mayDelete: ({ channelId }) => conversations.allows('delete', channelId),
        onRestored: (channel) => this.showRestored(channel),
      }),
    );
  }

  /** @param {Channel} channel */
  showRestored(channel) {
    const { channels, tell, goTo } = this.parts;
    tell('');
    channels.add(channel);
    goTo(channel.channelId);
  }
}
