// The blocks of a message or a Home. Their uses are interactions of this tab, whose progress shows below them.
import { isPending } from '../apps/buttons.js';
import { Surface } from '../blocks/surface.js';
import { make } from '../lib/dom.js';

/** @typedef {import('../blocks/surface.js').Use & {clientMessageId: string}} Request */

export class LiveBlocks {
  status = make('p', { class: 'bot-progress', role: 'status' });

  /**
   * @param {import('../apps/apps.js').Apps} apps
   * @param {{key: string, botId: string, place: import('../apps/buttons.js').Place}} subject
   * @param {(request: Request) => Promise<import('../apps/interactions.js').Trigger>} call
   */
  constructor({ interactions, buttons }, { key, botId, place }, call) {
    const channelId = place.shownIn ?? place.channelId;
    this.surface = new Surface({
      botId,
      channelId,
      // With other values it is no repeat of a failed call.
      send: (use, entry) =>
        interactions.act({ key: key + entry.key + use.values, botId, channelId }, (clientMessageId) =>
          call({ ...use, clientMessageId }),
        ),
      isPending: (entry) => isPending(interactions.lastOf(key + entry.key)),
    });
    this.refresh = () => {
      this.surface.refresh();
      this.surface.element.disabled = buttons.isArchived(place);
      buttons.showProgress(this.status, key, place);
    };
  }
}
