// What the user has begun to write in one channel: the draft and the message that it replies to, edits, and a draft
// for each thread. Every change is stored at once, so it survives another channel and a reload.

/** @typedef {import('../raftogram.js').LinkPreview} LinkPreview */
/** @typedef {{sequence: number, authorId: string}} Target */
/** @typedef {{sequence: number, text: string, original: string, hasFiles: boolean, stored?: string, seen?: string, version?: number, asText?: string, linkPreviews?: LinkPreview[]}} Edit `stored` if that is not `original`; `seen`: a newer text that it may replace; `version`: the one that it was made for; `asText`: the text that may end a poll */
/**
 * @typedef {object} Work
 * @property {string} clusterId in which the sequences are valid
 * @property {Target | null} replyTo
 * @property {Edit[]} edits
 * @property {number} editing the sequence of the edit that is in the box, or 0
 * @property {[sequence: number, text: string][]} threads
 * @property {Record<number, number>} [sendTimes] by thread, of the drafts that came back from a failed scheduling
 */
/** @typedef {{thread: number, text: string, edit?: Edit, replyTo?: Target | null, sendUnixMs?: number}} Entry one draft; `thread` is 0 outside threads */
/** @typedef {Pick<typeof import('../lib/memory.js').memory, 'clusterId' | 'draftIn' | 'setDraftIn' | 'workIn' | 'setWorkIn'>} Memory */

export const EDITS_MAX = 10;
const PREVIEW_MAX = 300; // UTF-16 units
const THREADS_MAX = 100; // the drafts that were changed last

export class Drafts {
  #memory;
  #channelId;
  #draft;
  /** @type {Work} */
  #work;
  #kept; // #work as it was last read or stored
  #thread = 0;

  /**
   * @param {Memory} memory
   * @param {string} channelId
   */
  constructor(memory, channelId) {
    this.#memory = memory;
    this.#channelId = channelId;
    this.#draft = memory.draftIn(channelId);
    const empty = { clusterId: '', replyTo: null, edits: [], editing: 0, threads: [] };
    this.#work = structuredClone({ ...empty, ...memory.workIn(channelId) });
    this.#kept = structuredClone(this.#work);
    const { clusterId, edits, threads } = this.#work;
    if (!clusterId || clusterId === memory.clusterId) return;
    // In another cluster the sequences are those of other messages, so only the text is kept.
    this.#work = empty;
    this.text = [this.#draft, ...edits.map(({ text }) => text), ...threads.map(([, text]) => text)]
      .filter(Boolean)
      .join('\n');
  }

  /**
   * The channel's own draft, even if it is empty, and all others. It stores nothing.
   * @param {Memory} memory
   * @param {string} channelId
   * @returns {Entry[]}
   */
  static entriesIn({ clusterId, draftIn, workIn }, channelId) {
    const drafts = new Drafts({ clusterId, draftIn, workIn, setDraftIn() {}, setWorkIn() {} }, channelId);
    const { replyTo, edits, threads, sendTimes } = drafts.#work;
    const timeOf = (/** @type {number} */ thread) => (sendTimes?.[thread] ? { sendUnixMs: sendTimes[thread] } : {});
    return [
      { thread: 0, text: drafts.#draft, replyTo, ...timeOf(0) },
      ...threads.map(([thread, text]) => ({ thread, text, ...timeOf(thread) })),
      ...edits.filter(({ text, original }) => text !== original).map((edit) => ({ thread: 0, text: edit.text, edit })),
    ];
  }

  /** The stored state, with the box where it is. */
  reloaded() {
    const drafts = new Drafts(this.#memory, this.#channelId);
    drafts.#thread = this.#thread;
    return drafts;
  }

  /** Takes the stored drafts of the threads in which the box is not. */
  adoptThreads() {
    const stored = Drafts.entriesIn(this.#memory, this.#channelId).filter(
      ({ thread }) => thread && thread !== this.#thread,
    );
    this.#work.threads = this.#work.threads.filter(([thread]) => thread === this.#thread);
    for (const { thread, text, sendUnixMs } of stored) this.#write(thread, text, sendUnixMs);
    this.#kept.threads = this.#work.threads;
  }

  /** @param {number} thread 0 for the channel's draft */
  textIn(thread) {
    return thread ? (new Map(this.#work.threads).get(thread) ?? '') : this.#draft;
  }

  /** @param {number} thread The beginning of its draft, for when the box is elsewhere. */
  previewOf(thread) {
    return this.textIn(thread).trim().slice(0, PREVIEW_MAX);
  }

  /** @param {Entry} entry stays if it has changed since */
  discard({ thread, text, edit }) {
    if (!edit) this.clear(thread, text, { withTarget: true });
    else if (this.#work.edits.some((own) => own.sequence === edit.sequence && own.text === text))
      this.dropEdit(edit.sequence);
  }

  /** @param {Entry} entry is put before what was written there since. An edit that has no room becomes the channel's draft. */
  restore({ thread, text, edit, sendUnixMs, replyTo = null }) {
    const { edits } = this.#work;
    const present = this.textIn(thread);
    this.#work.replyTo ??= replyTo;
    if (edit && !this.has(edit.sequence) && edits.length < EDITS_MAX) edits.push(edit);
    else if (!(edit && edits.some((own) => own.text === text)) && !present.startsWith(text))
      this.#write(thread, [text, present].filter(Boolean).join('\n'), sendUnixMs);
    this.#keep();
  }

  /** The edit that is in the box. */
  get edit() {
    return this.#work.edits.find(({ sequence }) => sequence === this.#work.editing);
  }

  /** The edits that something else has interrupted. */
  get pausedEdits() {
    return this.#work.edits.filter((edit) => edit !== this.edit);
  }

  /** @param {number} sequence of a message that may have an unfinished edit */
  has(sequence) {
    return this.#work.edits.some((edit) => edit.sequence === sequence);
  }

  get replyTo() {
    return this.#thread ? null : this.#work.replyTo;
  }

  set replyTo(target) {
    this.#work.replyTo = target;
    this.#keep();
  }

  /** The first message of the thread in which the box is, or 0. */
  get thread() {
    return this.#thread;
  }

  set thread(sequence) {
    this.pauseEdit();
    this.#thread = sequence;
  }

  /** When the draft in the box was meant to be sent, or 0. */
  get sendUnixMs() {
    return this.#work.sendTimes?.[this.#thread] ?? 0;
  }

  set sendUnixMs(unixMs) {
    this.#work.sendTimes = { ...this.#work.sendTimes, [this.#thread]: unixMs };
    this.#keep();
  }

  /** @returns {string} what is in the box */
  get text() {
    return this.edit?.text ?? this.textIn(this.#thread);
  }

  set text(text) {
    const { edit } = this;
    if (edit) edit.text = text;
    else this.#write(this.#thread, text);
    this.#keep();
  }

  /** @type {(thread: number, text: string, sendUnixMs?: number) => void} */
  #write(thread, text, sendUnixMs) {
    if (sendUnixMs) this.#work.sendTimes = { ...this.#work.sendTimes, [thread]: sendUnixMs };
    if (text === '') delete this.#work.sendTimes?.[thread];
    if (thread) {
      const threads = this.#work.threads.filter(([sequence]) => sequence !== thread);
      if (text !== '') threads.push([thread, text]);
      this.#work.threads = threads.slice(-THREADS_MAX);
    } else {
      this.#memory.setDraftIn(this.#channelId, text, this.#draft);
      this.#draft = text;
    }
  }

  /**
   * Removes a draft that was sent, wherever the box is now, unless it has changed since.
   * @param {number} thread 0 for the channel's draft
   * @param {string} text
   * @param {{withTarget?: boolean}} [options] whether the message that it replies to goes too
   */
  clear(thread, text, { withTarget = false } = {}) {
    if (this.textIn(thread) === text) {
      this.#write(thread, '');
      if (withTarget && !thread) this.#work.replyTo = null;
    }
    this.#keep();
  }

  /**
   * Begins an edit, or resumes the unfinished one of that message. Returns false if too many are unfinished.
   * @param {{sequence: number, text: string, hasFiles?: boolean, stored?: string, version?: number, linkPreviews?: LinkPreview[]}} message
   */
  beginEdit({ sequence, text, hasFiles = false, stored = text, version, linkPreviews = [] }) {
    this.pauseEdit();
    const { edits } = this.#work;
    if (!this.has(sequence)) {
      if (edits.length >= EDITS_MAX) return false;
      edits.push({
        sequence,
        text,
        original: text,
        hasFiles,
        ...(stored !== text && { stored }),
        ...(version && { version }),
        ...(linkPreviews.length > 0 && { linkPreviews }),
      });
    }
    this.#work.editing = sequence;
    this.#keep();
    return true;
  }

  /** Takes the edit out of the box, and keeps it if it has changed anything. */
  pauseEdit() {
    const { edit } = this;
    if (!edit) return;
    this.#work.editing = 0;
    if (edit.text === edit.original) this.dropEdit(edit.sequence);
    else this.#keep();
  }

  /**
   * Forgets the texts that edits were begun from, once the cluster has destroyed them. What the user has typed stays,
   * and an edit without any of that is dropped.
   * @param {(sequence: number, text: string) => boolean} isDestroyed
   */
  forgetOriginals(isDestroyed) {
    for (const edit of this.#work.edits) {
      const { sequence, text, original, stored = original } = edit;
      if (original === '' || !isDestroyed(sequence, edit.seen ?? stored)) continue;
      Object.assign(edit, { original: '', stored: undefined, seen: undefined });
      if (text === original) this.dropEdit(sequence);
      else this.#keep();
    }
  }

  /** @param {number} sequence */
  dropEdit(sequence) {
    this.#work.edits = this.#work.edits.filter((edit) => edit.sequence !== sequence);
    if (this.#work.editing === sequence) this.#work.editing = 0;
    this.#keep();
  }

  // A plain draft has a record too. Otherwise a reload would give it the reply target that another tab has stored.
  #keep() {
    const { replyTo, edits, threads } = this.#work;
    const isEmpty = this.#draft === '' && !replyTo && edits.length + threads.length === 0;
    this.#work.clusterId ||= this.#memory.clusterId;
    this.#memory.setWorkIn(this.#channelId, isEmpty ? undefined : structuredClone(this.#work), this.#kept);
    this.#kept = structuredClone(this.#work);
  }
}
