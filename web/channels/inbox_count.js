// The number of unread inbox items, and when the items may be others. WatchChannels says neither which they are nor, in a
// response that also has channels, whether they have changed.
import { actions } from '../store/actions.js';
import { session, tab } from '../store/state.js';

/** @typedef {{read: number, last: number, unread: number, mentions: number} | null | undefined} Marks */

export const UNREAD_MAX = 100; // the cluster counts no further
const LIKELY_PAUSE_MS = 2000;
const UNLIKELY_PAUSE_MS = 60000;

/**
 * Whether more has happened in a channel than the arrival of ordinary messages.
 * @param {[before: Marks, after: Marks]} change
 */
const mayConcernInbox = ([before, after]) =>
  !before ||
  !after ||
  before.read !== after.read ||
  before.mentions !== after.mentions ||
  after.last - before.last !== after.unread - before.unread;

export class InboxCount {
  #changedMs = 0;
  /** @type {{atMs: number, timer: ReturnType<typeof setTimeout>} | null} */
  #due = null;

  /** As the cluster counts, without the overrides. */
  get unread() {
    const { isDeferred, args } = actions.get('readInbox', '') ?? {};
    return isDeferred && args.newestMs !== 0 ? 0 : session.inboxUnread;
  }

  get isFull() {
    return this.unread >= UNREAD_MAX;
  }

  get changes() {
    return tab.inboxChanges;
  }

  /**
   * Takes a response of WatchChannels.
   * @param {number} unread
   * @param {[before: Marks, after: Marks][]} changes of its channels
   * @param {boolean} [hasChanged] only a watch that has just resumed knows
   */
  take(unread, changes, hasChanged) {
    const isFull = unread >= UNREAD_MAX;
    const isCertain = unread !== session.inboxUnread || (hasChanged ?? (changes.length === 0 && !isFull));
    session.inboxUnread = unread;
    if (!isCertain && (unread === 0 || (hasChanged === false && changes.length === 0))) return;
    const pauseMs = isFull || changes.some(mayConcernInbox) ? LIKELY_PAUSE_MS : UNLIKELY_PAUSE_MS;
    const waitMs = isCertain ? 0 : Math.min(pauseMs, this.#changedMs + pauseMs - Date.now());
    if (waitMs <= 0) this.#change();
    else this.#changeIn(waitMs);
  }

  /** @param {number} waitMs */
  #changeIn(waitMs) {
    const atMs = Date.now() + waitMs;
    if (this.#due && this.#due.atMs <= atMs) return;
    clearTimeout(this.#due?.timer);
    this.#due = { atMs, timer: setTimeout(() => this.#change(), waitMs) };
  }

  #change() {
    clearTimeout(this.#due?.timer);
    this.#due = null;
    this.#changedMs = Date.now();
    tab.inboxChanges += 1;
  }
}
