// The panel that lists the drafts. One whose conversation is gone shows its whole text, to be read and copied.
import { copiesOf } from '../compose/unsent_files.js';
import { plainName } from '../files/file_words.js';
import { saveCopy } from '../files/upload_row.js';
import { icon, make, setText } from '../lib/dom.js';
import { excerptNodes, excerptText } from '../markup/excerpt.js';
import { button, moreButton } from '../lib/forms.js';
import { Panel } from '../lib/panel.js';
import { holdShifts, watchPointer } from '../lib/pointer_watch.js';
import { readLinked } from '../messages/link_previews.js';
import { copyBy } from '../messages/message_actions.js';
import { threadHash } from '../messages/message_rows.js';
import { outgoing } from '../writing/marks.js';
import { excerptOf, messageExcerpt } from '../messages/excerpts.js';
import { directory } from '../people/directory.js';
import { isProvisional } from '../people/new_directs.js';
import { isTransient } from '../store/actions.js';
import { afterChange } from '../store/effects.js';
import { tab } from '../store/state.js';
import { t } from '../languages/translate.js';

/** @typedef {import('./draft_list.js').Draft} Draft */
/** @typedef {{note: string | import('../markup/excerpt.js').Run[], isGone?: boolean}} Context what the cluster says of a draft's place */

const STEP = 50; // rows
const UNDO_MAX = 20;

/** @param {Draft} draft */
const keyOf = ({ channelId, thread, edit }) => `${channelId} ${thread} ${edit?.sequence ?? 0}`;

/** @type {(label: string, action: () => unknown) => HTMLElement} */
const textButton = (label, action) => button(label, action, 'text-button');

/** @param {string} text */
const draftExcerpt = (text) => excerptOf(outgoing(text), { length: Infinity, hasLines: true, isUnsent: true });

export class DraftsPanel {
  #drafts;
  #parts;
  #limit = STEP;
  /** @type {Map<string, HTMLElement>} by all that a row shows, so that an unchanged one keeps its focus and selection */
  #rows = new Map();
  /** @type {Map<string, Context & {state: string}>} */
  #contexts = new Map();
  #isReading = false;
  /** @type {string | undefined} the places of the rows, unless the user has just changed them */
  #order;
  #mustWait = holdShifts(
    watchPointer('#drafts-list', () => this.draw()),
    () => this.draw(),
  );

  /** @type {{draft: Draft, files: File[]}[]} */
  #discarded = [];
  #list = make('ul', { id: 'drafts-list' });
  #empty = make(
    'p',
    { class: 'panel-status' },
    t('You have no drafts. What you write and do not send is kept here, in this browser.'),
  );
  #status = make('span', { role: 'status' });
  #undo = textButton(t('Undo'), () => this.#restore());
  #more = moreButton(
    t('Show more'),
    () => {
      this.#limit += STEP;
      this.#order = undefined;
      this.draw();
      this.#panel.focus();
    },
    'text-button',
  );

  #panel = new Panel({
    name: 'drafts',
    kind: 'list',
    title: [t('Drafts')],
    content: [
      make('div', { class: 'panel-body', tabindex: '-1' }, this.#empty, this.#list, this.#more),
      make('p', { class: 'drafts-note' }, this.#status, this.#undo),
    ],
    onDismiss: () => this.#close(),
  });

  /** @param {import('./draft_list.js').DraftList} drafts */
  constructor(drafts) {
    this.#drafts = drafts;
    this.#parts = drafts.parts;
    afterChange(
      () => [this.#parts.channels.namesVersion, directory.version, tab.isConnected],
      () => this.draw(),
    );
    afterChange(
      () => [tab.isLocked, tab.name],
      () => {
        this.#discarded = [];
        this.#tell('');
        this.#close();
      },
    );
  }

  get isOpen() {
    return this.#panel.isOpen;
  }

  toggle() {
    if (this.isOpen && !this.#panel.isAside) {
      this.#close();
      return;
    }
    this.#panel.open();
    this.#drafts.button.setAttribute('aria-expanded', 'true');
    this.#tell(this.#discarded.length > 0 ? t('A draft was discarded.') : '');
    this.#panel.focus();
  }

  draw() {
    if (!this.isOpen) return;
    const { channels } = this.#parts;
    const all = this.#drafts.all
      .map((draft) => ({ ...draft, name: channels.nameOf(draft.channelId) }))
      .sort((a, b) => a.name.localeCompare(b.name) || a.thread - b.thread);
    const shown = all.slice(0, this.#limit);
    const order = shown.map(keyOf).join();
    if (this.#mustWait(order !== (this.#order ?? order))) return;
    this.#order = order;
    this.#rows = new Map(
      shown.map((draft) => {
        const context = this.#contexts.get(keyOf(draft));
        const look = JSON.stringify([
          keyOf(draft),
          draft.name,
          draft.text,
          excerptText(draftExcerpt(draft.text)),
          draft.uploads.map(({ record }) => record.id),
          context?.note,
        ]);
        return [look, this.#rows.get(look) ?? this.#rowOf(draft, context)];
      }),
    );
    const [rows, hadFocus] = [[...this.#rows.values()], this.#list.contains(document.activeElement)];
    for (const row of [...this.#list.children]) if (!rows.includes(row)) row.remove();
    rows.forEach((row, i) => {
      if (this.#list.children[i] !== row) this.#list.insertBefore(row, this.#list.children[i] ?? null);
    });
    if (hadFocus && !this.#list.contains(document.activeElement)) this.#panel.focus();
    this.#empty.hidden = all.length > 0;
    this.#more.hidden = all.length === shown.length;
    this.#readNext(shown);
  }

  #close() {
    this.#drafts.button.setAttribute('aria-expanded', 'false');
    this.#drafts.button.hidden ||= this.#drafts.all.length === 0; // first, or it would get the focus
    this.#panel.close();
    this.#limit = STEP;
    for (const map of [this.#rows, this.#contexts]) map.clear();
    this.#list.replaceChildren();
  }

  /** @param {Draft[]} shown Asks about one place at a time, and again when its channel comes or goes. */
  async #readNext(shown) {
    const stateOf = (/** @type {Draft} */ { channelId }) =>
      `${this.#parts.channels.isListed(channelId)} ${tab.disconnectedAtMs}`;
    const draft = shown.find((one) => this.#contexts.get(keyOf(one))?.state !== stateOf(one));
    if (!draft || this.#isReading || !tab.isConnected) return;
    this.#isReading = true;
    const state = stateOf(draft);
    const context = await this.#contextOf(draft).catch((error) =>
      isTransient(error) ? { note: '' } : { note: t('This conversation is no longer available.'), isGone: true },
    );
    if (this.isOpen) this.#contexts.set(keyOf(draft), { ...context, state });
    this.#isReading = false;
    this.draw();
  }

  /** @type {(draft: Draft) => Promise<Context>} */
  async #contextOf({ channelId, thread, edit }) {
    const { client, channels } = this.#parts;
    if (!channels.isListed(channelId) && !isProvisional(channelId)) {
      await client.call('ReadHistory', { channelId, limit: 1 });
      await channels.learn([channelId]);
    }
    if (channels.about(channelId)?.isArchived) return { note: t('This channel is archived.'), isGone: true };
    if (!thread && !edit) return { note: '' };
    const view = await readLinked(client, { channelId, sequence: edit?.sequence ?? thread });
    if (!view)
      return {
        note: edit
          ? t('The message is no longer available.')
          : t('The message that began this thread is no longer available.'),
      };
    return { note: messageExcerpt(view) };
  }

  /** @type {(draft: Draft & {name: string}, context?: Context) => HTMLElement} */
  #rowOf(draft, { note, isGone } = { note: '' }) {
    const { channelId, thread, edit, text, uploads, name } = draft;
    const { channels } = this.#parts;
    const sign = channels.about(channelId)?.isDirect
      ? icon('people', t('Direct messages'))
      : channels.isPrivate(channelId)
        ? icon('lock', t('Private|channel'))
        : '#';
    const href = thread ? threadHash(channelId, thread) : `#${encodeURIComponent(channelId)}`;
    const card = make(
      isGone ? 'div' : 'a',
      { class: 'hit', href: isGone ? null : href, draggable: 'false' },
      make(
        'span',
        { class: 'hit-place' },
        make('span', { class: 'hit-channel' }, sign, make('bdi', {}, name)),
        ' ',
        edit ? t('Unfinished edit') : thread ? t('In a thread') : '',
      ),
      ' ',
      note
        ? make(
            'span',
            { class: 'draft-context', dir: 'auto' },
            ...(typeof note === 'string' ? [note] : excerptNodes(note)),
          )
        : null,
      ' ',
      make('span', { class: 'hit-text', dir: 'auto' }, ...excerptNodes(draftExcerpt(text))),
      ...uploads.map(({ record }) =>
        make('span', { class: 'hit-file' }, icon('attach', t('File')), make('bdi', {}, plainName(record.name))),
      ),
    );
    if (!isGone) card.addEventListener('click', (/** @type {MouseEvent} */ event) => this.#follow(draft, event));
    const copy = textButton(t('Copy text'), () => copyBy(copy, text));
    const saves = (isGone ? uploads : []).map((upload) =>
      textButton(t('Save {file}', { file: plainName(upload.record.name) }), async () => {
        const [file] = await copiesOf([upload]);
        if (file) saveCopy(file, file.name);
        else this.#tell(t('The browser has not kept that file.'));
      }),
    );
    return make(
      'li',
      {},
      card,
      make(
        'div',
        { class: 'draft-actions', role: 'group', 'aria-label': name },
        ...saves,
        text ? copy : null,
        textButton(t('Discard'), () => this.#discard(draft)),
      ),
    );
  }

  /** @type {(draft: Draft, event: MouseEvent) => void} Puts the draft into the box, once the link has led there. */
  #follow({ channelId, thread, edit }, { ctrlKey, metaKey, shiftKey }) {
    if (ctrlKey || metaKey || shiftKey) return;
    const { composer } = this.#parts;
    window.addEventListener(
      'hashchange',
      () => {
        if (composer.place.channelId !== channelId) return;
        composer.reload(); // another tab may have written it
        if (edit) composer.edit(edit);
        else if (composer.place.thread === thread) composer.insert('');
      },
      { once: true },
    );
  }

  /** @param {Draft} draft */
  async #discard(draft) {
    const files = await copiesOf(draft.uploads);
    const now = this.#drafts.all.find((other) => keyOf(other) === keyOf(draft));
    if (!now) return;
    if (!now.edit) now.sendUnixMs ??= this.#parts.outbox.files.sendTimeAt(now);
    this.#parts.outbox.files.remove(draft.uploads.filter((upload) => now.uploads.includes(upload)));
    this.#drafts.change(now, 'discard');
    this.#discarded = [...this.#discarded, { draft: now, files }].slice(-UNDO_MAX);
    this.#tell(t('The draft was discarded.'));
    this.#undo.focus();
  }

  #restore() {
    const { draft, files = [] } = this.#discarded.pop() ?? {};
    if (!draft) return;
    this.#drafts.change(draft, 'restore');
    this.#parts.composer.attach(draft, files);
    this.#tell(
      this.#discarded.length > 0 ? t('The draft is back. Another was discarded before it.') : t('The draft is back.'),
    );
    if (this.#undo.hidden) this.#panel.focus();
  }

  /** @param {string} text */
  #tell(text) {
    setText(this.#status, text);
    this.#undo.hidden = this.#discarded.length === 0;
    this.#order = undefined;
    this.#drafts.draw();
  }
}
