// Opens the panel with the results of a search, which loads on demand.
import { onDemand } from '../lib/on_demand.js';
import { whileLoading } from '../lib/stand_in.js';
import { isShortcut } from '../lib/shortcuts.js';
import { t } from '../languages/translate.js';

/**
 * @typedef {object} Parts
 * @property {import('../raftogram.js').Client} client
 * @property {import('../channels/channels.js').Channels} channels
 * @property {import('../messages/timeline.js').Timeline} timeline
 * @property {import('../people/person.js').Person} person
 * @property {(words: string) => unknown} ask opens the search box for messages, with these words in it
 */

const withPanel = onDemand(() => import('./search_panel.js'), {
  sheet: new URL('./search_panel.css', import.meta.url),
});

export class SearchControls {
  #parts;
  /** @type {import('./search_panel.js').SearchPanel | undefined} once it has been opened */
  panel;

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts;
    document.addEventListener('keydown', (event) => {
      if (!isShortcut(event, 'Shift+F') || document.querySelector('dialog:modal')) return;
      event.preventDefault();
      this.ask();
    });
  }

  /** Those of the last search. */
  get words() {
    return this.panel?.words ?? '';
  }

  ask() {
    this.#parts.ask(this.words);
  }

  /** @param {string} words empty: shows the last results again */
  open(words) {
    return whileLoading(withPanel, t('Search'), ({ SearchPanel }) => {
      this.panel ??= new SearchPanel(this.#parts);
      this.panel.open(words);
    });
  }
}
