// The number of followed threads with unread replies. The cluster does not announce it, so it is counted again when the
// inbox has changed, and when the user has read or followed a thread.
import { session } from '../store/state.js';
import { overrides } from '../store/overrides.js';

const COUNTED_MAX = 100;
const PAUSE_MS = 1000; // between two counts

export class ThreadCount {
  #client;
  #wanted = '';
  #counted = '';
  #isBusy = false;

  /** @param {import('../raftogram.js').Client} client */
  constructor(client) {
    this.#client = client;
  }

  /** @param {string} state changes when the number may have; empty: it cannot be counted now */
  async follow(state) {
    this.#wanted = state;
    if (this.#isBusy || state === '' || state === this.#counted) return;
    this.#isBusy = true;
    this.#counted = state;
    const page = await this.#client.call('ListThreads', { unreadOnly: true, limit: COUNTED_MAX }).catch(() => null); // the list shows the error
    const marked = overrides.entries
      .filter(([, field]) => /^u[^0]/.test(field))
      .map(([channelId, field]) => `${field}/${channelId}`);
    if (page)
      session.threadsUnread = new Set([
        ...marked,
        ...page.threads.map(({ channelId, thread }) => `u${thread.rootSequence}/${channelId}`),
      ]).size;
    setTimeout(() => {
      this.#isBusy = false;
      this.follow(this.#wanted);
    }, PAUSE_MS);
  }
}
