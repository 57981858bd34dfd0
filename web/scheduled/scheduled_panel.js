// The panel that lists scheduled messages and reminders. A cancelled one stays in it, to be brought back.
//
// The cluster deletes a cancelled message's files, so the tab downloads them first.
import { fileLabel } from '../files/file_words.js';
import { commaList, t } from '../languages/translate.js';
import { confirmed } from '../lib/confirm.js';
import { WAITING } from '../lib/connection.js';
import { icon, make, setText } from '../lib/dom.js';
import { button, describe } from '../lib/forms.js';
import { held } from '../lib/held_calls.js';
import { Panel } from '../lib/panel.js';
import { excerptNodes, excerptText } from '../markup/excerpt.js';
import { toTyped } from '../markup/typed.js';
import { remindedExcerpt } from '../messages/link_previews.js';
import { copyBy } from '../messages/message_actions.js';
import { threadHash } from '../messages/message_rows.js';
import { excerptOf } from '../messages/excerpts.js';
import { afterChange, flush, follow, signal } from '../store/effects.js';
import { tab } from '../store/state.js';
import { nowMs } from './clock.js';
import { repeatText } from './repeats.js';
import { edit, partsOf, reschedule } from './rescheduling.js';
import { fullText, shortText } from './zoned_time.js';

/** @typedef {import('./scheduled_list.js').Item} Item */

const CANCELLED_MAX = 10;
const EXCERPT = { length: 300, isUnsent: true };
const SETTLE_MS = 1000; // a tap that was aimed before a row moved has ended by then
const COPY_MS = 10000; // for which its files may delay a cancellation

/** @type {Record<string, string>} */
const FAILURES = {
  FORBIDDEN: t('It was not sent, because you may no longer write there.'),
  CHANNEL_NOT_FOUND: t('It was not sent, because the conversation is gone or you are no longer in it.'),
  CHANNEL_ARCHIVED: t('It was not sent, because the channel was archived.'),
  CHANNEL_RESTRICTED: t('It was not sent, because only some people may post there.'),
  TARGET_NOT_FOUND: t('It was not sent, because the message that it replies to is gone.'),
  FILE_NOT_FOUND: t('It was not sent, because one of its files was deleted.'),
  BATCH_TOO_LARGE: t('It was not sent, because it mentions too many people.'),
  USER_DISABLED: t('It was not sent, because your account was disabled in the meantime.'),
  REVOKED: t('It was not sent, because the login that scheduled it was revoked, or your way to log in changed.'),
  TOO_LATE: t('It was not sent, because the server was unavailable for over an hour.'),
  TIME_ZONE_UNKNOWN: t('It was not sent, because the server does not know its time zone.'),
  RESTORED: t('It is on hold, because the chat was restored from a backup. It may have been sent before that.'),
};

/** @param {Item} item */
function noteOf({ failure, isQueued, copies, mayBeSent }) {
  if (copies)
    return mayBeSent
      ? t('It is no longer scheduled, but may have been sent. Check the conversation.')
      : t('It is cancelled.');
  if (isQueued) return t('It is set once you are connected.');
  return failure ? (FAILURES[failure] ?? t('It was not sent.')) : '';
}

/** @param {Element} row */
const edgeOf = (row) => Math.round(row.getBoundingClientRect().bottom);

export class ScheduledPanel {
  #scheduler;
  isOpen = signal(false);
  cancelled = signal(/** @type {Item[]} */ ([]));
  /** @type {Set<string>} */
  #busyIds = new Set();
  /** @type {Map<string, HTMLElement>} by all that a row shows, so that an unchanged one keeps its focus */
  #rows = new Map();
  #settleTimer = 0;
  #list = make('ul', { id: 'scheduled-list' });
  #state = make('p', { class: 'panel-status', role: 'status' });
  #outcome = make('span', { role: 'status', id: 'scheduled-outcome' });
  #panel = new Panel({
    name: 'schedule',
    id: 'scheduled-panel',
    kind: 'list',
    title: [t('Scheduled|list of messages')],
    content: [
      make('div', { class: 'panel-body', tabindex: '-1' }, this.#state, this.#list),
      make('p', { class: 'drafts-note' }, this.#outcome),
    ],
    onDismiss: () => this.#close(),
  });

  /** @param {import('./scheduler.js').Scheduler} scheduler */
  constructor(scheduler) {
    this.#scheduler = scheduler;
    follow(() => this.#draw());
    afterChange(
      () => tab.isLocked,
      () => {
        this.cancelled.value = [];
        this.#close();
      },
    );
  }

  toggle() {
    if (this.#panel.isOpen && !this.#panel.isAside) this.#close();
    else this.open();
  }

  async open() {
    const { list, parts } = this.#scheduler;
    this.isOpen.value = true;
    this.#panel.open();
    this.#panel.focus();
    await list.load();
    parts.channels.learn(list.items.flatMap(({ message }) => message.channelId || []));
  }

  #close() {
    this.isOpen.value = false;
    setText(this.#outcome, '');
    this.#panel.close();
  }

  #draw() {
    const {
      list,
      parts: { channels },
    } = this.#scheduler;
    /** @type {Item[]} */
    const all = this.isOpen.value ? [...list.items, ...this.cancelled.value] : [];
    const items = [...new Map(all.map((item) => [item.id, item])).values()].sort(
      (a, b) => a.unixMs - b.unixMs || a.id.localeCompare(b.id),
    );
    const edges = new Map([...this.#rows.values()].map((row) => [row, edgeOf(row)]));
    this.#rows = new Map(
      items.map((item) => {
        const name = item.isReminder ? t('Reminder') : channels.nameOf(item.message.channelId);
        const look = JSON.stringify([
          item.id,
          item.unixMs, // a series keeps its id
          item.message.channelId,
          name,
          item.isReminder && tab.isConnected, // its message can then be read
          noteOf(item),
          excerptText(excerptOf(item.text, EXCERPT)),
        ]);
        return [look, this.#rows.get(look) ?? this.#rowOf(item, name)];
      }),
    );
    const [rows, hadFocus] = [[...this.#rows.values()], this.#list.contains(document.activeElement)];
    for (const row of [...this.#list.children]) if (!rows.includes(row)) row.remove();
    rows.forEach((row, i) => {
      if (this.#list.children[i] !== row) this.#list.insertBefore(row, this.#list.children[i] ?? null);
    });
    if (hadFocus && !this.#list.contains(document.activeElement)) this.#panel.focus();
    const empty =
      list.isLoaded && rows.length === 0
        ? t('Nothing is scheduled. Choose “Schedule for later” beside Send, or type /remind.')
        : '';
    const problem = tab.isConnected ? list.error.value && describe(list.error.value) : WAITING;
    setText(this.#state, this.isOpen.value ? problem || empty : '');
    if (edges.size > 0) this.#settle(rows.filter((row) => edges.get(row) !== edgeOf(row)));
  }

  /** @param {HTMLElement[]} moved Their buttons take no tap for a moment, because “Send now” cannot be undone. */
  #settle(moved) {
    if (moved.length === 0) return;
    for (const row of moved) row.classList.add('has-moved');
    clearTimeout(this.#settleTimer);
    this.#settleTimer = window.setTimeout(() => {
      for (const row of this.#rows.values()) row.classList.remove('has-moved');
    }, SETTLE_MS);
  }

  /** @type {(item: Item, name: string) => HTMLElement} */
  #rowOf(item, name) {
    const { client, channels } = this.#scheduler.parts;
    const {
      isReminder,
      failure,
      copies,
      text,
      message: { channelId, inThread, targetSequence },
    } = item;
    const signOf = () =>
      channels.about(channelId)?.isDirect
        ? icon('people', t('Direct messages'))
        : channels.isPrivate(channelId)
          ? icon('lock', t('Private|channel'))
          : '#';
    const hasPlace = !isReminder && failure !== 'CHANNEL_NOT_FOUND';
    const href = inThread ? threadHash(channelId, Number(targetSequence)) : `#${encodeURIComponent(channelId)}`;
    const words = make(
      'span',
      { class: 'hit-text', dir: 'auto' },
      ...excerptNodes(excerptOf(partsOf(item).stored || text, EXCERPT)),
    );
    if (isReminder) remindedExcerpt(client, text).then((runs) => runs && words.replaceChildren(...excerptNodes(runs)));
    const card = make(
      hasPlace ? 'a' : 'div',
      { class: 'hit', href: hasPlace ? href : null, draggable: 'false' },
      make(
        'span',
        { class: 'hit-place' },
        make('span', { class: 'hit-channel' }, isReminder ? icon('clock') : signOf(), make('bdi', {}, name)),
        ' ',
        inThread ? t('In a thread') : '',
        ' ',
        make(
          'time',
          { datetime: new Date(item.unixMs).toISOString(), title: fullText(item.unixMs) },
          shortText(item.unixMs),
        ),
      ),
      ' ',
      words,
      ...item.files.map((file) =>
        make('span', { class: 'hit-file' }, icon('attach', t('File')), make('bdi', {}, fileLabel(file))),
      ),
      ' ',
      item.repeat &&
        make(
          'span',
          { class: 'hit-file' },
          icon('calendar'),
          failure ? t('It has stopped repeating.') : repeatText(item.repeat),
        ),
      ' ',
      noteOf(item) && make('span', { class: 'draft-context' }, noteOf(item)),
    );
    const copy = button(t('Copy text'), () => copyBy(copy, toTyped(text)), 'text-button');
    return make(
      'li',
      { class: copies ? 'is-cancelled' : failure ? 'is-failed' : null, 'data-id': item.id },
      card,
      make(
        'div',
        { class: 'draft-actions', role: 'group', 'aria-label': commaList([name, fullText(item.unixMs)]) },
        text && noteOf(item) ? copy : null,
        ...this.#actionsOf(item).map(([label, action]) =>
          button(label, () => this.#attempt(item, action), 'text-button'),
        ),
      ),
    );
  }

  /** @type {(item: Item) => [label: string, action: () => Promise<string | false>][]} Each resolves to what to tell. */
  #actionsOf(item) {
    if (item.isQueued) return [];
    if (item.copies) return [[item.mayBeSent ? t('Schedule again') : t('Undo'), () => this.#restore(item)]];
    /** @type {[string, () => Promise<string>][]} For a series it would change the time of all later days. */
    const sendNow = [
      [t('Send now'), async () => (await reschedule(this.#scheduler, item, { unixMs: 0 })) && t('It is on its way.')],
    ];
    return [
      [t('Edit or reschedule'), async () => (await edit(this.#scheduler, item)) && t('The change is saved.')],
      ...(item.repeat ? [] : sendNow),
      [t('Cancel|a scheduled message'), () => this.#cancel(item)],
    ];
  }

  /** @type {(item: Item, action: () => Promise<string | false>) => Promise<void>} */
  async #attempt({ id }, action) {
    if (this.#busyIds.has(id)) return;
    this.#busyIds.add(id);
    setText(this.#outcome, '');
    setText(
      this.#outcome,
      (await action().catch((error) => (error.reason === 'CANCELLED' ? t('Nothing was changed.') : describe(error)))) ||
        '',
    );
    this.#busyIds.delete(id);
    if (document.activeElement === document.body) this.#panel.focus();
  }

  /** @type {(item: Item) => Promise<Blob[] | null>} The cluster deletes them with the message. */
  async #copyFiles({ files, failure, unixMs }) {
    if (files.length === 0) return [];
    return held('CancelScheduled', () => {
      const options = {
        signal: AbortSignal.timeout(failure ? COPY_MS : Math.max(0, Math.min(COPY_MS, unixMs - nowMs() - COPY_MS))),
      };
      return Promise.all(files.map(({ fileId }) => this.#scheduler.parts.client.download(fileId, options))).catch(
        () => null,
      );
    });
  }

  /** @param {Item} item */
  async #cancel(item) {
    const { list } = this.#scheduler;
    const copies = await this.#copyFiles(item);
    const question = {
      title: t('Delete the message and its files?'),
      text: t('The files could not be copied in time, so Undo will bring back only the text.'),
      action: t('Delete'),
    };
    if (!copies && !(await confirmed(question))) return false;
    const cancelled = {
      ...item,
      files: copies ? item.files : [],
      copies: copies ?? [],
      mayBeSent: !(await list.cancel(item)),
    };
    this.cancelled.value = [...this.cancelled.value, cancelled].slice(-CANCELLED_MAX);
    list.changed();
    flush();
    this.#list.querySelector(`[data-id="${item.id}"] button:last-child`)?.focus();
    return noteOf(cancelled);
  }

  /** @param {Item} item */
  async #restore(item) {
    const mustAsk = item.mayBeSent || item.failure || item.unixMs <= nowMs();
    if (!(await (mustAsk ? edit(this.#scheduler, item) : reschedule(this.#scheduler, item, item)))) return false;
    this.cancelled.value = this.cancelled.value.filter((/** @type {Item} */ other) => other !== item);
    return t('It is scheduled again.');
  }
}
