// Keeps the arrangement of the sidebar in the account's preferences. A change shows at once. Changes are stored one
// after the other, each on top of what the cluster has at that moment.
import { PREFIX, applied, arrangementOf } from './arrangement.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { derive, signal } from '../store/effects.js';

/** @typedef {import('./arrangement.js').Change} Change */

const PENDING_MAX = 100;

export class Arranger {
  #client;
  #attention;
  /** @type {{value: Change[]}} */
  #pending = signal([]);
  /** @type {Promise<unknown>} */
  #queue = Promise.resolve();
  #arrangement = derive(() => this.#arrange());

  /**
   * @param {import('../raftogram.js').Client} client
   * @param {Pick<import('../attention/attention.js').Attention, 'isOn' | 'preferences' | 'prefer'>} attention
   */
  constructor(client, attention) {
    this.#client = client;
    this.#attention = attention;
  }

  /** The same object for as long as nothing changes. */
  get arrangement() { return this.#arrangement.value; }

  #arrange() {
    let preferences = new Map(this.#attention.isOn ? [...this.#attention.preferences].filter(([key]) => key.startsWith(PREFIX)) : []);
    for (const change of this.#pending.value) {
      try {
        preferences = applied(preferences, change);
      } catch {
        // change() rejects when it is this one's turn.
      }
    }
    return arrangementOf(preferences);
  }

  /** @param {Change[]} changes are stored in order, up to the first that fails */
  async change(...changes) {
    if (this.#pending.value.length >= PENDING_MAX) throw new Error('too many changes are waiting for the server');
    this.#pending.value = [...this.#pending.value, ...changes];
    const storing = this.#queue.then(() => this.#store(changes));
    this.#queue = storing.catch(() => {});
    try {
      await storing;
    } finally {
      this.#pending.value = this.#pending.value.filter((change) => !changes.includes(change));
    }
  }

  /** @param {Change[]} changes */
  async #store(changes) {
    const { preferences } = await this.#client.call('ListPreferences', {}, CALL_OPTIONS);
    const newest = new Map(preferences.filter(({ key }) => key.startsWith(PREFIX)).map(({ key, value }) => [key, value]));
    this.#attention.preferences.replace(newest, (key) => key.startsWith(PREFIX));
    for (const change of changes) {
      for (const [key, value] of change(newest)) {
        if (value !== (newest.get(key) ?? '')) await this.#attention.prefer(key, value);
        newest.set(key, value);
      }
    }
  }
}
