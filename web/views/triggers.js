// Waits for the modals with which apps respond to this tab's interactions. No other tab knows their triggers.
import { tab } from '../store/state.js';
import { Modal } from './modal.js';
import { viewFeed } from './view_feed.js';

const TRIGGER_MS = 30000;
const EXPECTED_MAX = 8; // the newest

export class Triggers {
  #client;
  #interactions;
  /** @type {Set<AbortController>} */
  #expected = new Set();
  /** @type {Set<string>} the lowest view of each open stack */
  #rootIds = new Set();

  /** @param {import('../app.js').Parts} parts */
  constructor({ client, apps }) {
    this.#client = client;
    this.#interactions = apps.interactions;
  }

  /** @type {(trigger: import('../apps/interactions.js').Trigger, channelId: string) => Promise<void>} */
  async expect(trigger, channelId) {
    const [client, controller, endMs] = [this.#client, new AbortController(), performance.now() + TRIGGER_MS];
    for (const oldest of [...this.#expected.add(controller)].slice(0, -EXPECTED_MAX)) oldest.abort();
    /** @type {Modal | undefined} */
    let modal;
    let isByApp = false;
    try {
      for await (const { views, version } of viewFeed(client, { trigger }, controller.signal)) {
        const [root] = views;
        isByApp = version > 0; // an expired stack has no version
        if (!modal && root && !this.#rootIds.has(root.viewId) && !tab.isLocked) {
          this.#expected.delete(controller);
          this.#interactions.answer(
            ({ stored }) => stored?.channelId === trigger.channelId && stored.sequence === Number(trigger.sequence),
          );
          this.#rootIds.add(root.viewId);
          controller.signal.addEventListener('abort', () => this.#rootIds.delete(root.viewId));
          modal = new Modal({
            client,
            trigger,
            botId: root.botId,
            channelId,
            controller,
            onStored: (next) => this.expect(next, channelId),
          });
        }
        if (modal && root) modal.show(views, version);
        else if (modal || version > 0 || performance.now() > endMs) break;
      }
      modal?.end(isByApp);
    } catch {
      modal?.end(false);
    }
    this.#expected.delete(controller);
  }
}
