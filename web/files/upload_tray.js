// The files of the draft that is in the message box. They come by button, paste or drop.
import { icon, make, setText } from '../lib/dom.js';
import { plainName } from './file_words.js';
import { UploadRow } from './upload_row.js';
import { recordButton } from '../voice/voice.js';
import { sentences, t, tn } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('./upload.js').Upload} Upload */
/** @typedef {{channelId: string, thread: number}} Place of a draft; `thread` is 0 in the channel itself */

const MESSAGE_FILES_MAX = 10;
const HAS_FAILED = t('A file was not uploaded. Retry or remove it, then send again.');

/** @param {DragEvent} event */
const hasFiles = ({ dataTransfer }) => dataTransfer?.types.includes('Files') ?? false;

/** @type {(a: Place, b: Place | null) => boolean} */
const isSamePlace = (a, b) => a.channelId === b?.channelId && a.thread === b.thread;

export class UploadTray {
  #client;
  #field;
  #files;
  /** @type {Map<Upload, UploadRow>} */
  #rows = new Map();
  /** @type {Place | null} */
  #place = null;
  #isEditing = false;
  #input = make('input', { type: 'file', id: 'attach-input', multiple: '', hidden: '' });
  #list = make('ul', { class: 'uploads', 'aria-label': t('Files of this message') });
  #note = make('p', { class: 'upload-note', id: 'upload-note' });
  #announcer = make('p', { class: 'visually-hidden', role: 'status' });
  #dropZone = make('div', { class: 'drop-zone', id: 'drop-zone', 'aria-hidden': 'true', hidden: '' });
  /** @type {HTMLButtonElement} */
  button = make(
    'button',
    {
      type: 'button',
      class: 'icon-button',
      id: 'attach-button',
      'aria-label': t('Attach files'),
      title: t('Attach files'),
    },
    icon('attach'),
  );

  /** @type {import('../voice/recorder.js').Recorder | null} */
  #recorder = null;
  /** @type {HTMLButtonElement} */
  recordButton = recordButton(({ recordInto }) => {
    const place = this.#place;
    this.#say(this.#obstacle);
    if (!place || this.#obstacle || this.#recorder?.isOpen) return;
    const isHere = () => isSamePlace(place, this.#place);
    this.#recorder = recordInto(this.#files, place, this.#field, { isHere, tell: (words) => this.#say(words) });
  });

  /** @type {HTMLElement} */
  element = make('div', { class: 'upload-tray', id: 'upload-tray', hidden: '' }, this.#list, this.#note);

  /** @param {{client: Client, files: import('../compose/unsent_files.js').UnsentFiles, field: HTMLElement}} options files are pasted into `field` */
  constructor({ client, files, field }) {
    this.#client = client;
    this.#field = field;
    this.#files = files;
    document.body.append(this.#input, this.#dropZone);
    field.after(this.#announcer);
    this.button.addEventListener('click', () => {
      if (this.#obstacle) this.#say(this.#obstacle);
      else this.#input.click();
    });
    this.#input.addEventListener('change', () => {
      this.take([...this.#input.files]);
      this.#input.value = '';
    });
    field.addEventListener('paste', (event) => this.#pasted(event));
    field.addEventListener('input', () => {
      if (this.#note.textContent) this.#say('');
    });
    this.#acceptDrops();
  }

  get #shown() {
    return this.#place && !this.#isEditing ? this.#files.at(this.#place) : [];
  }

  /** Why no file can be added now; empty if one can. */
  get #obstacle() {
    if (!this.#place || this.button.disabled) return t('Files cannot be attached here.');
    const { hello } = this.#client;
    return hello && !Number(hello.maxFileBytes)
      ? t('Files are switched off on this server. An admin can switch them on.')
      : '';
  }

  /** @param {{isAllowed: boolean, isEditing: boolean}} box where nothing may be written, files can still be saved or removed */
  render({ isAllowed, isEditing }) {
    this.#isEditing = isEditing;
    this.button.disabled = !isAllowed || isEditing;
    this.recordButton.disabled = this.button.disabled;
    if (this.button.disabled) this.#recorder?.end();
    this.element.classList.toggle('is-closed', !isAllowed);
    if (this.#note.textContent === HAS_FAILED && !this.#shown.some(({ hasFailed }) => hasFailed)) this.#say('');
    else this.#render();
  }

  /** @param {{channelId: string | null, thread: number}} place */
  show({ channelId, thread }) {
    const place = channelId === null ? null : { channelId, thread };
    if (place && isSamePlace(place, this.#place)) return;
    this.#recorder?.end();
    this.#place = place;
    this.#say('');
  }

  /** Returns whether the files can be sent, and otherwise says why not. */
  check() {
    const shown = this.#shown;
    if (shown.length > MESSAGE_FILES_MAX)
      this.#say(
        tn(
          'A message can have {count} file. Remove some, then send again.',
          'A message can have {count} files. Remove some, then send again.',
          MESSAGE_FILES_MAX,
        ),
      );
    else this.#say(shown.some(({ hasFailed }) => hasFailed) ? HAS_FAILED : '');
    return this.#note.textContent === '';
  }

  /**
   * Resolves to whether all were added, and the browser has stored them.
   * @param {Place} place
   * @param {File[]} files
   * @param {(problem: string) => void} tell
   */
  async add(place, files, tell = (problem) => this.#say(problem)) {
    const capacity = Math.max(0, Math.min(MESSAGE_FILES_MAX - this.#files.at(place).length, this.#files.capacity));
    const kept = files.slice(0, capacity).map((file) => this.#files.add(place, file));
    const left = files.slice(capacity);
    if (left.length > 0) {
      const reason =
        this.#files.capacity > 0
          ? tn('A message can have {count} file.', 'A message can have {count} files.', MESSAGE_FILES_MAX)
          : t('Too many files are unsent. Send or remove some first.');
      if (left.length === 1) tell(sentences(t('{file} was not added.', { file: plainName(left[0].name) }), reason));
      else tell(sentences(tn('{count} file was not added.', '{count} files were not added.', left.length), reason));
    }
    return (await Promise.all(kept)).every(Boolean) && left.length === 0;
  }

  /** @param {File[]} files for the draft in the box */
  take(files) {
    this.#say(this.#obstacle);
    if (!this.#place || this.#obstacle) return;
    this.add(this.#place, files);
    this.#field.focus();
  }

  /**
   * Spreadsheets and word processors copy text together with a picture of it. The text is what people mean then.
   * @param {ClipboardEvent} event
   */
  #pasted(event) {
    const data = event.clipboardData;
    if (!data || data.files.length === 0) return;
    if (data.types.includes('text/html') && data.getData('text/plain').trim() !== '') return;
    event.preventDefault();
    this.take([...data.files]);
  }

  // A file that no handler takes would replace the page.
  #acceptDrops() {
    let depth = 0; // of the elements that the pointer has entered
    const isOpen = () => this.#place !== null && !document.querySelector('dialog:modal');
    window.addEventListener('dragenter', (event) => {
      if (!hasFiles(event)) return;
      depth += 1;
      setText(this.#dropZone, this.#obstacle || t('Drop files to attach them'));
      this.#dropZone.hidden = !isOpen();
    });
    window.addEventListener('dragleave', () => {
      depth = Math.max(0, depth - 1);
      if (depth === 0) this.#dropZone.hidden = true;
    });
    window.addEventListener('dragover', (event) => {
      if (hasFiles(event)) event.preventDefault();
    });
    window.addEventListener('drop', (event) => {
      depth = 0;
      this.#dropZone.hidden = true;
      if (!hasFiles(event)) return;
      event.preventDefault();
      if (isOpen()) this.take([...(event.dataTransfer?.files ?? [])]);
    });
  }

  /** @param {string} note */
  #say(note) {
    setText(this.#note, note);
    setText(this.#announcer, note);
    this.#render();
  }

  /** @param {Upload} upload */
  #rowOf(upload) {
    const onRemove = () => {
      this.#files.remove([upload]);
      this.#say('');
    };
    const row =
      this.#rows.get(upload) ?? new UploadRow(upload, { onRemove, announce: (text) => setText(this.#announcer, text) });
    this.#rows.set(upload, row);
    return row;
  }

  #render() {
    const shown = this.#shown;
    for (const [upload, row] of this.#rows) {
      if (shown.includes(upload)) continue;
      if (row.element.contains(document.activeElement)) this.#field.focus();
      row.close();
      this.#rows.delete(upload);
    }
    const rows = shown.map((upload) => this.#rowOf(upload).element);
    const isSame = rows.length === this.#list.children.length && rows.every((row, i) => row === this.#list.children[i]);
    if (!isSame) this.#list.replaceChildren(...rows);
    this.#list.hidden = rows.length === 0;
    this.element.hidden = rows.length === 0 && this.#note.textContent === '';
  }
}
