// Draws the layouts of messages.
import { messageKey } from '../apps/interactions.js';
import { drawnLayout } from '../blocks/blocks.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { LiveBlocks } from './live_blocks.js';

/** @param {Element} box A message also has the files of its image blocks attached, so that its readers may load them. */
function hideDrawnFiles(box) {
  const drawn = new Set([...box.querySelectorAll('.block-file')].map((image) => image.getAttribute('data-file-id')));
  const attached = box.parentElement?.querySelector(':scope > .attachments');
  const files = [...(attached?.querySelectorAll('[data-file-id]') ?? [])];
  attached?.classList.toggle(
    'is-drawn-above',
    files.every((file) => drawn.has(file.getAttribute('data-file-id'))),
  );
}

export class Layouts {
  #parts;
  /** @type {WeakMap<Element, LiveBlocks>} */
  #shown = new WeakMap();
  /** @type {(() => void)[]} */
  #late = [];

  /** @param {import('../app.js').Parts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  /** @type {import('../messages/message_view.js').ShowBlocks} */
  show(box, place, { sequence, authorId, layout }, plain) {
    const { apps, client } = this.#parts;
    const { channelId } = place;
    const drawn = drawnLayout(layout);
    if (!drawn) {
      box.replaceChildren(plain() ?? '');
      return;
    }
    const live =
      this.#shown.get(box) ??
      new LiveBlocks(apps, { key: messageKey(channelId, sequence), botId: authorId, place }, (request) =>
        client.call('UseElement', { channelId, sequence, ...request }, CALL_OPTIONS),
      );
    this.#shown.set(box, live);
    live.surface.show(drawn);
    if (!box.contains(live.status)) box.replaceChildren(live.surface.element, live.status);
    live.refresh();
    hideDrawnFiles(box);
  }

  /** @param {() => void} show for a row that was drawn before this part had loaded. All of them share one reflow. */
  showLate(show) {
    if (this.#late.push(show) > 1) return;
    const { timeline } = this.#parts;
    queueMicrotask(() => {
      timeline.keepingPlace(() => this.#late.splice(0).forEach((late) => late()));
      timeline.scheduleSettle();
    });
  }

  refresh() {
    for (const box of document.querySelectorAll('.bot-layout')) this.#shown.get(box)?.refresh();
  }
}
