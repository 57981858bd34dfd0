// The edit history of a message. It follows further edits, and closes when the message or its history goes.
import { byId, make } from '../lib/dom.js';
import { fullTime } from '../lib/format.js';
import { withTickets } from '../markup/tickets.js';
import { editorNote, textNodes } from './message_view.js';
import { senderNote } from '../people/names.js';
import { editorOf } from '../lib/story.js';

/** @typedef {import('../raftogram.js').StoredMessage} Message */

/**
 * @param {Message} version
 * @param {Message} original
 */
function versionElement(version, original) {
  const editorId = editorOf(version, original);
  return make(
    'li',
    {},
    make('time', {}, fullTime(new Date(Number(version.timestampUnixMs)))),
    ' ',
    version === original ? senderNote(original) : null,
    editorId ? make('span', { class: 'edited' }, ' · ', ...editorNote(editorId)) : null,
    withTickets(
      make(
        'div',
        { class: 'text', dir: 'auto' },
        ...textNodes(version.text ?? '', '', { mentioned: version.mentioned }),
      ),
    ),
  );
}

export class VersionsDialog {
  #timeline;
  #dialog = /** @type {HTMLDialogElement} */ (byId('versions-dialog'));
  #list = /** @type {HTMLElement} */ (byId('versions-list'));
  #sequence = 0;
  #listed = ''; // the sequences of the versions in the list

  /** @param {import('./timeline.js').Timeline} timeline */
  constructor(timeline) {
    this.#timeline = timeline;
    timeline.addEventListener('change', () => {
      if (this.#dialog.open) this.#draw();
    });
    this.#dialog.addEventListener('close', () => {
      if (!this.#dialog.open) this.#list.replaceChildren();
    });
  }

  /** @param {number} sequence */
  show(sequence) {
    this.#sequence = sequence;
    this.#listed = '';
    this.#dialog.showModal();
    this.#draw();
  }

  #draw() {
    /** @type {import('./transcript.js').Quote} */
    const { view, isGone } = this.#timeline.quoteOf(this.#sequence);
    if (!this.#timeline.isLive || isGone || view?.versions.length === 0) {
      this.#list.replaceChildren();
      this.#dialog.close();
      return;
    }
    const listed = view?.versions.map(({ sequence }) => sequence).join() ?? '';
    if (!view || listed === this.#listed) return;
    this.#listed = listed;
    this.#list.replaceChildren(
      ...view.versions.map((version) => versionElement(version, version.kind === 'EDIT' ? view.message : version)),
    );
  }
}
