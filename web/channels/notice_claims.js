// Lets the tabs of one browser agree on who notifies. A tab claims a channel's messages up to a sequence when it
// has notified of them, or when the user has them in view. A claim is a Web Lock, so it needs no timer, which a
// hidden tab would run late, and it ends with its tab.
import { STORAGE_NAME } from '../lib/storage_name.js';

const PREFIX = `${STORAGE_NAME}.noticed `;
const CLAIMS_MAX = 200; // of one tab; the oldest end

/** @typedef {'all' | 'ordinary'} Scope `ordinary` leaves out mentions and direct messages */

export class NoticeClaims {
  /** @type {Map<string, () => void>} ends the claim; by reader, channel and scope */
  #held = new Map();

  /**
   * @param {string} readerId
   * @param {string} channelId
   * @param {Scope} scope
   * @param {number} sequence
   * @returns {Promise<void>} once other tabs can see the claim
   */
  claim(readerId, channelId, scope, sequence) {
    const key = JSON.stringify([readerId, channelId, scope]);
    return new Promise((granted) => {
      /** @type {() => Promise<void>} */
      const hold = () =>
        new Promise((end) => {
          this.#end(key);
          this.#held.set(key, end);
          if (this.#held.size > CLAIMS_MAX) this.#end([...this.#held.keys()][0]);
          granted();
        });
      if (navigator.locks)
        navigator.locks.request(`${PREFIX}${key} ${sequence}`, { mode: 'shared' }, hold).catch(() => granted());
      else granted();
    });
  }

  /**
   * Runs `decide` in one tab at a time, with the sequences up to which the channel is claimed.
   * @template Result
   * @param {string} readerId
   * @param {string} channelId
   * @param {(claimed: Record<Scope, number>) => Promise<Result>} decide
   * @returns {Promise<Result>}
   */
  async inTurn(readerId, channelId, decide) {
    if (!navigator.locks) return decide({ all: 0, ordinary: 0 });
    return navigator.locks.request(`${PREFIX}turn`, async () => {
      const { held = [] } = await navigator.locks.query();
      /** @param {Scope} scope */
      const claimed = (scope) => {
        const start = `${PREFIX}${JSON.stringify([readerId, channelId, scope])} `;
        return Math.max(
          0,
          ...held.map(({ name = '' }) => (name.startsWith(start) ? Number(name.slice(start.length)) : 0)),
        );
      };
      return decide({ all: claimed('all'), ordinary: claimed('ordinary') });
    });
  }

  /** @param {(channelId: string) => boolean} isLost */
  forget(isLost) {
    for (const key of [...this.#held.keys()]) if (isLost(JSON.parse(key)[1])) this.#end(key);
  }

  /** @param {string} key */
  #end(key) {
    this.#held.get(key)?.();
    this.#held.delete(key);
  }
}
