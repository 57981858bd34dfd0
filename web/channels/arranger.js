// Keeps the arrangement of the sidebar in the account's preferences. A change shows at once. Changes are stored one
// after the other, each on top of what the cluster has at that moment.
import {
  PREFIX,
  addSection,
  applied,
  arrangementOf,
  deleteSection,
  fold,
  move,
  renameSection,
  replaceChannel,
  star,
} from './arrangement.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { derive } from '../store/effects.js';

const CHANGES = { addSection, deleteSection, fold, move, renameSection, replaceChannel, star };

/** @typedef {[name: keyof typeof CHANGES, ...args: any[]]} Step a change in a form that can be stored, without `isListed` */
/**
 * @typedef {object} Parts
 * @property {import('../raftogram.js').Client} client
 * @property {Pick<import('../attention/attention.js').Attention, 'isOn' | 'preferences' | 'prefer'>} attention
 * @property {import('../store/actions.js').Actions} actions
 * @property {(channelId: string) => boolean} isListed
 */

export class Arranger {
  #parts;
  #arrangement = derive(() => this.#arrange());

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  /** The same object for as long as nothing changes. */
  get arrangement() {
    return this.#arrangement.value;
  }

  /** @type {(step: Step) => import('./arrangement.js').Change} */
  #changeOf([name, ...args]) {
    const isListed = (/** @type {string} */ id) => args.includes(id) || this.#parts.isListed(id);
    return /** @type {Function} */ (CHANGES[name])(...args, isListed);
  }

  #arrange() {
    const { attention, actions } = this.#parts;
    let preferences = new Map(
      attention.isOn ? [...attention.preferences].filter(([key]) => key.startsWith(PREFIX)) : [],
    );
    for (const step of actions.all('arrange').flatMap(({ args }) => args)) {
      try {
        preferences = applied(preferences, this.#changeOf(step));
      } catch {
        // store() rejects when it is this one's turn.
      }
    }
    return arrangementOf(preferences);
  }

  /** @param {Step[]} steps are stored in order, up to the first that fails */
  change(...steps) {
    return this.#parts.actions.submit('arrange', JSON.stringify(steps.map((step) => step.slice(0, 2))), steps);
  }

  /** @param {Step[]} steps */
  async store(steps) {
    const { client, attention } = this.#parts;
    const { preferences } = await client.call('ListPreferences', {}, CALL_OPTIONS);
    const newest = new Map(
      preferences.filter(({ key }) => key.startsWith(PREFIX)).map(({ key, value }) => [key, value]),
    );
    attention.preferences.replace(newest, (key) => key.startsWith(PREFIX));
    for (const step of steps) {
      for (const [key, value] of this.#changeOf(step)(newest)) {
        if (value !== (newest.get(key) ?? '')) await attention.prefer(key, value);
        newest.set(key, value);
      }
    }
  }
}
