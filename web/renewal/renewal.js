// Renews the session while the page is in view, each time a tenth of what was left of it has passed. The tabs take
// turns, and the others get the new token from storage. On a shared computer, hidden tabs renew too, and only for
// an hour: a browser that closes cannot log out.
import { CALL_OPTIONS } from '../lib/forms.js';
import { sleep } from '../client/timing.js';

/** @typedef {import('../accounts/session.js').Session} Session */
/** @typedef {{ load: () => Session | null, save: (session: Session) => boolean, isShared: () => boolean }} SessionStorage */

const PARTS = 10;
const RETRY_MS = 3000;
const PAUSE_MS_MAX = 3600000;
const SHARED_TTL_MS = 3600000;
const OVERLAP_MS = 60000;
const STORAGE_LAG_MS = 1000; // another tab could get the lock before it sees the new token, and would replace that

/**
 * @param {Session} session
 * @param {number} ttlMs 0: as long as the node allows
 * @returns {Session}
 */
function planned(session, ttlMs) {
  const leftMs = Number(session.expiresUnixMs) - Date.now();
  // With a clock that is far ahead, every session seems to be over, and would be renewed without a pause.
  const pauseMs = leftMs > 0 ? Math.max(1000, leftMs / PARTS) : PAUSE_MS_MAX;
  return {
    ...session,
    renewAtUnixMs: Date.now() + (ttlMs ? Math.min(pauseMs, ttlMs / PARTS) : pauseMs),
  };
}

export class Renewal {
  #client;
  #storage;
  #onRenewed;
  #timer = 0;
  #inDoubtSince = 0; // a call may have been carried out

  /**
   * @param {import('../raftogram.js').Client} client
   * @param {SessionStorage} storage
   * @param {() => void} onRenewed storage has the new session
   */
  constructor(client, storage, onRenewed) {
    this.#client = client;
    this.#storage = storage;
    this.#onRenewed = onRenewed;
  }

  /** @param {string} userId whose session this tab uses */
  async check(userId) {
    const pauseMs = (await navigator.locks?.request('raftogram.renewal', () => this.#renewIfDue(userId))) ?? Infinity;
    clearTimeout(this.#timer);
    this.#timer = window.setTimeout(() => this.check(userId), Math.min(pauseMs, PAUSE_MS_MAX));
  }

  /**
   * A call that arrives after its repeat replaces the token that the repeat has got. The previous one can renew again.
   * @param {string} [rejectedToken]
   */
  fallBack(rejectedToken) {
    const session = this.#storage.load();
    if (!session?.previous || session.token !== rejectedToken || session.previous.untilUnixMs < Date.now()) return;
    if (this.#storage.save({ ...session, token: session.previous.token, previous: undefined, renewAtUnixMs: 0 }))
      this.#inDoubtSince = Date.now();
  }

  /**
   * @param {string} userId
   * @returns {Promise<number>} how long to wait before the next check
   */
  async #renewIfDue(userId) {
    const session = this.#storage.load();
    if (session?.userId !== userId || this.#client.state === 'closed') return Infinity;
    const ttlMs = this.#storage.isShared() ? SHARED_TTL_MS : 0;
    if (session.renewAtUnixMs === undefined && !ttlMs) return this.#storage.save(planned(session, 0)) ? 0 : Infinity;
    const waitMs = (session.renewAtUnixMs ?? 0) - Date.now();
    if (waitMs > 0) return waitMs;
    const isInDoubt = Date.now() - this.#inDoubtSince < OVERLAP_MS;
    if (document.hidden && !isInDoubt && !ttlMs) return Infinity; // a tab that comes into view checks
    // Setting up a second factor and connecting single sign-on are tied to the token that began them.
    if (!isInDoubt && document.querySelector('#factor-dialog, #connect-confirm-form')) return RETRY_MS;
    let next = session;
    try {
      const { token, expiresUnixMs } = await this.#client.call('RenewSession', { ttlMs }, CALL_OPTIONS);
      next = {
        ...session,
        token,
        expiresUnixMs,
        isRenewed: true,
        previous: { token: session.token, untilUnixMs: Date.now() + OVERLAP_MS },
      };
    } catch (/** @type {any} */ error) {
      if (error.reason !== 'NOT_RENEWABLE') {
        if (!isInDoubt && !document.hidden) this.#inDoubtSince = Date.now();
        return RETRY_MS;
      }
    }
    this.#inDoubtSince = 0;
    if (this.#storage.load()?.token !== session.token) return 0; // logged out meanwhile
    // At auth.accounts.session_max there is nothing more to gain.
    const isAtLimit = !ttlMs && next !== session && Number(next.expiresUnixMs) <= Number(session.expiresUnixMs);
    if (!this.#storage.save(isAtLimit ? { ...next, renewAtUnixMs: Number.MAX_SAFE_INTEGER } : planned(next, ttlMs)))
      return Infinity;
    if (next !== session) this.#onRenewed();
    await sleep(STORAGE_LAG_MS);
    return 0;
  }
}
