// Decides what a new connection loads again beside the list of channels.
import { loadRest } from '../lib/rest.js';
import { tab } from '../store/state.js';

/** @typedef {import('../raftogram.js').ChannelWatch} Watch */

export class Resumption {
  /** @type {'waiting' | 'loading' | ''} until this connection's list is complete: what happens to the rest */
  #state = '';
  #hasMissed = false; // the next connection loads the rest, whatever the watch says

  /** @param {import('../raftogram.js').Client} client */
  constructor(client) {
    // Whoever made that call may count on the next connection.
    client.on('interrupted', () => {
      this.#hasMissed = true;
    });
  }

  /** @param {Watch | null} watch of the new connection */
  connected(watch) {
    if (watch?.mayResume && !this.#hasMissed) this.#state = 'waiting';
    else this.#load();
  }

  /** @param {Watch} [watch] that has become complete; none: it has ended */
  listed(watch) {
    const isSame = watch?.resumed?.hasRestChanged === false;
    tab.isResumed = this.#state === 'waiting' && isSame && !this.#hasMissed;
    if (this.#state === 'waiting' && !tab.isResumed) this.#load();
    this.#hasMissed ||= this.#state === '' && !isSame; // the new cursor knows of no earlier change
    this.#state = '';
    if (watch && !tab.isResumed) tab.listings += 1;
  }

  #load() {
    this.#state = 'loading';
    this.#hasMissed = false;
    loadRest();
  }
}
