// The account's scheduled messages and reminders, and the calls that change them.
//
// The cluster does not announce the list, so a tab reads it whenever it reads the preferences. An edit or a
// cancellation is a held call, because a queued one would seem done. "Send now" replaces the item with one that is due
// in a second, which is atomic and keeps the files.
import { CALL_OPTIONS } from '../lib/forms.js';
import { sendWithPreviews } from '../link_previews/carried.js';
import { payloadBytes } from '../raftogram.js';
import { actions } from '../store/actions.js';
import { afterChange, signal } from '../store/effects.js';
import { session, tab } from '../store/state.js';
import { nowMs } from './clock.js';
import { upcoming } from './repeats.js';
import { HOUR_MS, MINUTE_MS } from './zoned_time.js';

/**
 * @typedef {object} Item
 * @property {string} id
 * @property {any} message as for SendMessage
 * @property {string} text
 * @property {number} unixMs
 * @property {import('./repeats.js').Repeat} [repeat]
 * @property {boolean} isReminder
 * @property {string} failure
 * @property {import('../raftogram.js').StoredFile[]} files
 * @property {boolean} [isQueued] a reminder that only this browser has yet
 * @property {Blob[]} [copies] of its files, once it is cancelled
 * @property {boolean} [mayBeSent] the cancellation did not find it
 */
/** @typedef {{message: any, isReminder: boolean, replacesScheduledId?: string, repeat?: Item['repeat']}} Request */

const LEAD_MS = 1000;
const KEPT_UNITS_MAX = 128 * 1024; // of JSON in the offline copy
const PAGES_MAX = 100; // an account has no more items

export class ScheduledList {
  #parts;
  #stored = signal(session.scheduled);
  /** Why the last read has failed. */
  error = signal(/** @type {any} */ (null));
  #reads = 0;
  #timer = 0;

  /** @param {import('../app.js').Parts} parts */
  constructor(parts) {
    this.#parts = parts;
    afterChange(
      () => [tab.accountPolls, tab.isLocked, tab.isConnected],
      () => this.load(),
    );
    afterChange(
      () => parts.channels.sorted.filter(({ isPrivate }) => isPrivate).length,
      () => session.hasScheduled && this.load(),
    ); // one may have moved
    this.load();
  }

  get isLoaded() {
    return this.#stored.value !== null;
  }

  /** @returns {Item[]} */
  get items() {
    /** @type {Item[]} */
    const stored = this.#stored.value?.items ?? [];
    const queued = actions
      .all('remind')
      .filter(({ key, isDeferred }) => isDeferred && !stored.some(({ message }) => message.clientMessageId === key))
      .map(({ key, args: { text, unixMs, repeat } }) => ({
        repeat,
        id: key,
        message: {},
        text,
        unixMs,
        isReminder: true,
        failure: '',
        files: [],
        isQueued: true,
      }));
    return tab.isLocked ? [] : [...stored, ...queued].sort((a, b) => a.unixMs - b.unixMs);
  }

  /** Reads it again when the next one is due, and with growing pauses while that is late. */
  async load() {
    if (tab.isLocked || !tab.isConnected) return;
    this.#reads += 1;
    const number = this.#reads;
    const { stored, error } = await this.#read().then(
      (found) => ({ stored: found, error: null }),
      (problem) => ({ stored: null, error: problem }),
    );
    if (number !== this.#reads) return;
    this.error.value = error;
    if (!stored) return;
    const { items } = stored;
    this.#stored.value = stored;
    session.scheduled = JSON.stringify(items).length <= KEPT_UNITS_MAX ? stored : null;
    session.hasScheduled = items.length > 0;
    const waitMs = Math.min(...items.filter(({ failure }) => !failure).map(({ unixMs }) => Math.abs(unixMs - nowMs())));
    clearTimeout(this.#timer);
    if (waitMs < HOUR_MS) this.#timer = window.setTimeout(() => this.load(), waitMs + LEAD_MS);
  }

  changed() {
    this.#parts.attention.announce();
    return this.load();
  }

  /**
   * A time that has passed means "at once", or for a series its next time. The cluster takes only future times, so the lead doubles until it does.
   * @type {(request: Request, unixMs: number, options?: object) => Promise<void>}
   */
  async store(request, unixMs, options = CALL_OPTIONS) {
    for (let leadMs = LEAD_MS; ; leadMs *= 2) {
      try {
        const sendUnixMs = Math.max(upcoming(request.repeat, unixMs, nowMs() + leadMs), nowMs() + leadMs);
        await sendWithPreviews(request.message, (message) =>
          this.#parts.client.call('ScheduleMessage', { ...request, message, sendUnixMs }, options),
        );
        await this.changed();
        return;
      } catch (/** @type {any} */ error) {
        if (error.reason === 'SCHEDULED_NOT_FOUND') this.load();
        if (!error.message?.includes('send_unix_ms') || leadMs > MINUTE_MS) throw error;
      }
    }
  }

  /** @param {Item} item Resolves to whether it was still there. */
  cancel({ id }) {
    return this.#parts.client.call('CancelScheduled', { scheduledId: id }, CALL_OPTIONS).then(
      () => true,
      (error) => {
        if (error.reason !== 'SCHEDULED_NOT_FOUND') throw error;
        return false;
      },
    );
  }

  /** @returns {Promise<{items: Item[], tag: string}>} Only a list of one page has a tag. */
  async #read() {
    const known = this.#stored.value;
    /** @type {Item[]} */
    const items = [];
    for (let page = 0; page < PAGES_MAX; page += 1) {
      const params = { afterScheduledId: items.at(-1)?.id, withFiles: true };
      const { result, tag } = await this.#parts.client.readIfChanged(
        'ListScheduled',
        params,
        page === 0 ? (known?.tag ?? '') : '',
        CALL_OPTIONS,
      );
      if (!result) return { items: known?.items ?? [], tag };
      const { scheduled, files = [], hasMore } = result;
      items.push(
        ...scheduled.map(({ scheduledId, message, sendUnixMs, isReminder, failure, repeat }) => ({
          repeat,
          id: scheduledId,
          message,
          text: new TextDecoder().decode(payloadBytes(message)),
          unixMs: Number(sendUnixMs),
          isReminder,
          failure,
          files: files.filter(({ fileId }) => message.fileIds?.includes(fileId)),
        })),
      );
      if (!hasMore) return { items, tag: page === 0 ? tag : '' };
    }
    return { items, tag: '' };
  }
}
