// Shows the messages of the open channel that are being sent, below the stored ones. An edit, a deletion or a
// reaction is shown there only if it has failed. While it waits, it is shown on its message.
import { attachmentsElement } from '../files/attachments.js';
import { byId, make, perFrame } from '../lib/dom.js';
import { explainFileError } from '../files/file_words.js';
import { outboxElement, showStatus, showTarget } from '../messages/message_view.js';
import { UNSENDABLE } from './outbox.js';
import { pending } from '../messages/pending_changes.js';
import { copiesOf } from './unsent_files.js';
import { UploadRow } from '../files/upload_row.js';
import { timeText } from '../lib/times.js';
import { sentences, t } from '../languages/translate.js';

const PENDING_MS = 1000; // a change that is stored sooner is never shown as pending

const LABELS = { retry: t('Retry'), tryNow: t('Try now'), uploadAnyway: t('Upload anyway'), edit: t('Edit'), discard: t('Discard'), cancel: t('Cancel') };
const OUTAGES = { lost: t('Waiting for a connection…'), quorum: t('Waiting for the servers… Too few are running right now.') };

// Sending the same again cannot succeed after these, so the text goes back into the message box.
const FINAL = ['FILE_NOT_FOUND', 'TARGET_NOT_FOUND', 'MESSAGE_CHANGED'];

const hasText = ({ kind, text }) => text !== '' && kind !== 'REACTION';

function elementOf(entry, uploadRows) {
  const element = outboxElement(entry);
  const status = element.querySelector('.message-status');
  if (entry.sendUnixMs) status.before(make('div', { class: 'edited is-apart' }, t('It is not yet scheduled for {time}.', { time: timeText(entry.sendUnixMs) })));
  if (entry.files) status.before(attachmentsElement(entry.files));
  if (entry.uploads) status.before(make('ul', { class: 'uploads', 'aria-label': t('Files') }, ...uploadRows.map((row) => row.element)));
  return element;
}

export class OutboxView {
  #outbox;
  #clusterState;
  #timeline;
  #composer;
  #list = byId('outbox'); // it moves with the message box
  #others = this.#list.cloneNode(); // stays in the channel, with what is not of the open thread
  #rows = new Map(); // clientMessageId -> {element, entry, status, uploadRows}
  #shown = []; // those rows, in their order
  #channelId = null;
  #pendingKey = '';
  #pendingTimer = 0;
  #redraw = perFrame(() => this.#timeline.redraw());

  constructor({ outbox, clusterState, timeline, composer }) {
    this.#outbox = outbox;
    this.#clusterState = clusterState;
    this.#timeline = timeline;
    this.#composer = composer;
    this.#others.id = 'outbox-others';
    this.#list.after(this.#others);
    timeline.addEventListener('change', () => this.#showTargets());
    byId('composer-text').addEventListener('replace', () => this.#place());
  }

  show(channelId) {
    this.#channelId = channelId;
    this.render();
  }

  // Changes only what differs, so that a button keeps the focus.
  render() {
    const all = this.#channelId === null ? [] : this.#outbox.entriesIn(this.#channelId);
    const entries = all.filter(({ kind, state }) => !kind || state === 'failed');
    this.#showPending(all.filter(({ kind, state }) => kind && state === 'sending'));
    const ids = new Set(entries.map(({ clientMessageId }) => clientMessageId));
    for (const [id, { element, uploadRows }] of this.#rows) {
      if (ids.has(id)) continue;
      for (const row of uploadRows) row.close();
      element.remove();
      this.#rows.delete(id);
    }
    this.#shown = entries.map((entry) => this.#rowOf(entry));
    this.#place();
    this.#showTargets();
  }

  #place() {
    const { thread } = this.#composer.place;
    const counts = new Map();
    for (const { element, entry } of this.#shown) {
      const isOfThread = thread > 0 && (entry.kind || Number(entry.targetSequence) === thread);
      const list = isOfThread || !thread ? this.#list : this.#others;
      const i = counts.get(list) ?? 0;
      counts.set(list, i + 1);
      if (list.children[i] !== element) list.insertBefore(element, list.children[i] ?? null);
      element.querySelector('.message-status').dataset.place = !isOfThread && entry.inThread && !entry.alsoInChannel ? t('In a thread') : '';
    }
  }

  #showPending(entries) {
    pending.changes = entries.map((entry) => {
      const { note, verbs } = this.#statusOf(entry);
      const isNew = verbs.length === 0 && Math.abs(Date.now() - entry.createdMs) < PENDING_MS;
      return { ...entry, note: isNew ? '' : note, discard: () => this.#act('discard', entry) };
    });
    clearTimeout(this.#pendingTimer);
    if (pending.changes.some(({ note }) => !note)) this.#pendingTimer = setTimeout(() => this.render(), PENDING_MS / 4);
    const key = pending.changes.filter(({ note }) => note).map(({ clientMessageId, kind, note }) => clientMessageId + kind + note).join();
    if (key !== this.#pendingKey) this.#redraw();
    this.#pendingKey = key;
  }

  // In another cluster, the same sequence is another message.
  #showTargets() {
    for (const { element, entry } of this.#rows.values()) {
      if (!entry.kind) continue;
      const isHere = entry.reason !== 'CLUSTER_CHANGED' && entry.channelId === this.#timeline.channelId;
      showTarget(element, entry, isHere ? this.#timeline.quoteOf(Number(entry.targetSequence)) : { isGone: true });
    }
  }

  #rowOf(entry) {
    const id = entry.clientMessageId;
    if (!this.#rows.has(id)) {
      const uploadRows = this.#outbox.files.of(entry).map((upload) => new UploadRow(upload));
      this.#rows.set(id, { element: elementOf(entry, uploadRows), status: '', uploadRows });
    }
    const row = this.#rows.get(id);
    row.entry = entry;
    const { note, verbs } = this.#statusOf(entry);
    const status = [entry.state, note, ...verbs].join('\n');
    if (row.status !== status) {
      row.status = status;
      showStatus(row.element, { state: entry.state, note, actions: verbs.map((verb) => [LABELS[verb], () => this.#act(verb, entry)]) });
    }
    return row;
  }

  #statusOf(entry) {
    const { state, note, reason, isHeld, canRetry, problem } = entry;
    if (state === 'sent') return { note: t('Sent|message'), verbs: [] };
    if (state === 'failed' && entry.uploads) {
      const retry = { LOCATION_KEPT: ['uploadAnyway'], TARGET_NOT_FOUND: [], FILE_UNREADABLE: [] }[reason] ?? ['retry'];
      return { note, verbs: [...retry, 'edit', 'discard'] };
    }
    if (state === 'failed') {
      const canEdit = hasText(entry) && (entry.sendUnixMs || UNSENDABLE.includes(reason));
      return { note, verbs: [canRetry && !FINAL.includes(reason) && 'retry', canEdit && 'edit', 'discard'].filter(Boolean) };
    }
    const outage = OUTAGES[this.#clusterState.shown];
    const busy = entry.sendUnixMs ? t('Scheduling…') : t('Sending…');
    let waiting = '';
    if (isHeld) waiting = t('Waiting for the message before it');
    else if (outage) waiting = outage;
    else if (problem) waiting = sentences(problem, t('Trying again…'));
    if (entry.uploads) {
      const setback = !waiting && this.#outbox.files.of(entry).find((upload) => upload.problem)?.problem;
      if (setback) return { note: sentences(explainFileError(setback), t('Trying again…')), verbs: ['tryNow', 'cancel'] };
      return { note: waiting || busy, verbs: ['cancel'] };
    }
    return waiting ? { note: waiting, verbs: ['discard'] } : { note: busy, verbs: [] };
  }

  #act(verb, entry) {
    this.#composer.focus(); // the button disappears
    if (['retry', 'tryNow', 'uploadAnyway'].includes(verb)) {
      this.#outbox.retry(entry.clientMessageId);
      return;
    }
    const taken = { ...entry, isInDoubt: this.#outbox.isInDoubt(entry) };
    const copies = verb === 'edit' ? null : copiesOf(this.#outbox.files.of(entry));
    this.#outbox.discard(entry.clientMessageId, { keepsFiles: verb === 'edit' });
    if (verb === 'edit') this.#composer.rewrite(taken);
    else this.#composer.discarded(taken, hasText(entry) || entry.uploads ? copies : null);
  }
}
