// All drafts of the user, and the ways to them: "Drafts" in the sidebar, a conversation's pencil, and a line above the
// message box. They are read from the browser's storage, so there is no second copy to keep in step.
import { Drafts } from '../compose/drafts.js';
import { icon, make, part, setText } from '../lib/dom.js';
import { hasLines } from '../lib/draft_merge.js';
import { memory } from '../lib/memory.js';
import { threadHash, threadInAddress } from '../messages/message_rows.js';
import { watch } from '../store/effects.js';
import { place, slices, tab } from '../store/state.js';
import { DraftsPanel } from './drafts_panel.js';
import { t } from '../languages/translate.js';
import { STORAGE_NAME } from '../lib/storage_name.js';

/** @typedef {import('../compose/drafts.js').Entry & {channelId: string}} Text */
/** @typedef {Text & {uploads: import('../files/upload.js').Upload[]}} Draft */

const REDRAW_MS = 150; // not at every keystroke

export class DraftList {
  parts;
  #count = make('span', { class: 'drafts-count', id: 'drafts-count' });
  button = make(
    'button',
    { type: 'button', class: 'place-row', id: 'drafts-button', hidden: '' },
    icon('edit'),
    t('Drafts'),
    this.#count,
  );
  #hint = make(
    'a',
    { class: 'draft-hint', id: 'draft-hint', hidden: '' },
    icon('edit'),
    t('Continue your draft in a thread'),
  );
  #tabs = new BroadcastChannel(`${STORAGE_NAME}.drafts`);
  /** @type {DraftsPanel | undefined} */
  #panel;
  #timer = 0;

  /** @param {import('../app.js').Parts} parts */
  constructor(parts) {
    this.parts = parts;
    const soon = () => {
      this.#timer ||= window.setTimeout(() => this.draw(), REDRAW_MS);
    };
    watch(() => [slices.revisions.version, place.address, tab.isLocked, parts.channels.open?.isArchived], soon);
    parts.outbox.files.addEventListener('change', soon);
    part('composer-text').addEventListener('replace', soon);
    part('saved-button').before(this.button);
    part('composer').before(this.#hint);
    this.button.addEventListener('click', () => {
      this.#panel ??= new DraftsPanel(this);
      this.#panel.toggle();
    });
    part('sidebar').addEventListener('click', (event) => {
      const channelId = /** @type {Element} */ (event.target).closest('.draft')?.closest('li')?.dataset.channelId;
      const drafts = channelId && !event.ctrlKey && !event.metaKey ? this.#in(channelId) : [];
      const last = drafts.at(-1);
      if (!last || drafts.some(({ thread }) => !thread)) return;
      event.preventDefault();
      window.location.hash = threadHash(last.channelId, last.thread);
    });
    // A tab has its own copy of what was typed in it, and would store that again when it closes.
    this.#tabs.onmessage = ({ data }) => {
      if (data.owner === tab.name) this.#change(data.draft, 'discard');
    };
    window.addEventListener('storage', ({ key, newValue }) => {
      if (key === `${STORAGE_NAME}.sent` && newValue) this.#dropSent(JSON.parse(newValue));
    });
    // So that a thread's draft of another tab can be continued in this one.
    window.addEventListener('storage', ({ key }) => {
      const { channelId } = parts.composer.place;
      if (key?.endsWith(`work.${channelId}`)) parts.composer.drafts?.adoptThreads();
    });
    parts.composer.drafts?.adoptThreads();
  }

  /** @returns {Draft[]} */
  get all() {
    const channelIds = new Set([
      ...memory.unfinishedChannelIds,
      ...this.parts.outbox.files.drafts.map(({ record }) => record.channelId),
    ]);
    return tab.isLocked ? [] : [...channelIds].flatMap((channelId) => this.#in(channelId));
  }

  /** @type {(draft: Text, verb: 'discard' | 'restore') => void} A discarded text goes in every tab. */
  change({ channelId, thread, text, edit, replyTo, sendUnixMs }, verb) {
    const draft = { channelId, thread, text, edit, replyTo, sendUnixMs };
    this.#change(draft, verb);
    if (verb === 'discard') this.#tabs.postMessage({ owner: tab.name, draft });
  }

  draw() {
    clearTimeout(this.#timer);
    this.#timer = 0;
    const { all } = this;
    const { channelId, thread } = this.parts.composer.place;
    const here = all.filter((draft) => draft.channelId === channelId);
    const inBox = this.parts.composer.isAllowed ? here.filter((draft) => draft.edit || draft.thread === thread) : [];
    // The sidebar would otherwise shift with each message that is typed.
    this.button.hidden = !this.#panel?.isOpen && all.length === (this.button.hidden ? inBox.length : 0);
    setText(this.#count, String(all.length || ''));
    const waiting = threadInAddress() ? undefined : here.findLast((draft) => draft.thread);
    this.#hint.hidden = !waiting;
    this.#hint.href = waiting ? threadHash(waiting.channelId, waiting.thread) : '';
    this.#panel?.draw();
  }

  /** @type {(draft: Text, verb: 'discard' | 'restore') => void} */
  #change(draft, verb) {
    const { composer } = this.parts;
    new Drafts(memory, draft.channelId)[verb](draft);
    if (composer.place.channelId === draft.channelId) composer.reload();
  }

  /** @param {Text & {owner: string, origin?: string}} sent by another tab, which had found the text as `origin` */
  #dropSent({ owner, channelId, thread, text, edit, origin = '' }) {
    if (owner !== tab.name) return;
    const { place: box, drafts: open } = this.parts.composer;
    const drafts = open && box.channelId === channelId ? open : new Drafts(memory, channelId);
    const own = edit ? text : drafts.textIn(thread);
    const isContinued = hasLines(origin, own) && text.includes(own.trim());
    const isHere = edit ? drafts.has(edit.sequence) : own && (isContinued || hasLines(text, own));
    if (isHere) this.#change({ channelId, thread, text: own, edit }, 'discard');
  }

  /** @type {(channelId: string) => Draft[]} */
  #in(channelId) {
    const { files } = this.parts.outbox;
    const entries = Drafts.entriesIn(memory, channelId);
    for (const { record } of files.drafts) {
      if (record.channelId === channelId && !entries.some(({ thread }) => thread === record.thread))
        entries.push({ thread: record.thread, text: '' });
    }
    return entries
      .map((entry) => ({
        ...entry,
        channelId,
        uploads: entry.edit ? [] : files.at({ channelId, thread: entry.thread }),
      }))
      .filter(({ text, uploads }) => text.trim() !== '' || uploads.length > 0);
  }
}
