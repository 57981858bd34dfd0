// Shows a file that is not sent yet, in the message box or in a message of the outbox.
import { icon, make, setText } from '../lib/dom.js';
import { explainFileError, fileNameElement, plainName } from './file_words.js';
import { byteCount } from '../lib/format.js';
import { imageUrl, isPreviewed } from './image_cache.js';
import { playerOf } from './media_types.js';
import { onDemand } from '../lib/on_demand.js';

/** @typedef {import('./upload.js').Upload} Upload */

const FINAL = ['FILE_TOO_LARGE', 'FILE_UNREADABLE'];

const withSaves = onDemand(() => import('./file_saves.js'));

/**
 * @param {Blob} blob
 * @param {string} name
 */
export const saveCopy = (blob, name) => withSaves(({ saveBlob }) => saveBlob(blob.slice(0, blob.size, 'application/octet-stream'), name));

/** @param {Upload} upload */
function factsOf({ record, sentBytes, isUploading, isOnlyHere, isCopying }) {
  const size = byteCount(record.size);
  const warning = isOnlyHere && !isCopying ? '. This browser cannot store it: keep this tab open' : '';
  if (isUploading && sentBytes === null) return `${size}, waiting${warning}`;
  if (sentBytes !== null) return (sentBytes < record.size ? `${byteCount(sentBytes)} of ${size}` : `${size}, finishing`) + warning;
  if (record.location === 'removed') return `${size}, location and camera details removed${warning}`;
  return size + (playerOf(record) === 'video' ? ', may show where it was filmed' : '') + warning;
}

export class UploadRow {
  #upload;
  #draft;
  #closing = new AbortController();
  /** @type {string | null} null until it is asked for */
  #previewUrl = null;
  #picture = make('span', { class: 'file-icon' }, icon('file'));
  #facts = make('span', { class: 'file-facts' });
  #progress = make('progress', { max: '1', value: '0' });
  #save = make('button', { type: 'button', class: 'text-button upload-save' }, 'Save');
  #retry = make('button', { type: 'button', class: 'text-button' });
  #remove = make('button', { type: 'button', class: 'icon-button' }, icon('close'));

  /**
   * @param {Upload} upload
   * @param {{onRemove: () => void, announce: (text: string) => void}} [draft] a message has its own buttons and error
   */
  constructor(upload, draft) {
    const { name } = upload.record;
    this.#upload = upload;
    this.#draft = draft;
    /** @type {HTMLElement} */
    this.element = make('li', { class: 'upload' }, this.#picture,
      make('span', { class: 'file-text' }, fileNameElement(name), this.#facts, this.#progress), this.#save, ...draft ? [this.#retry, this.#remove] : []);
    this.#progress.setAttribute('aria-label', `Upload of ${plainName(name)}`);
    this.#save.setAttribute('aria-label', `Save ${plainName(name)}`);
    this.#save.addEventListener('click', () => upload.data()
      .then((data) => saveCopy(data, name), (error) => setText(this.#facts, `Not saved: ${explainFileError(error)}.`)));
    this.#remove.addEventListener('click', () => draft?.onRemove());
    this.#retry.addEventListener('click', () => {
      this.#remove.focus();
      upload.allowLocation();
      upload.start();
    });
    upload.addEventListener('change', () => this.#render(), { signal: this.#closing.signal });
    this.#render();
  }

  close() {
    this.#closing.abort();
    URL.revokeObjectURL(this.#previewUrl ?? '');
  }

  async #preview() {
    this.#previewUrl = '';
    this.#previewUrl = await this.#upload.data().then((data) => imageUrl(data, this.#upload.record.contentType)).catch(() => '');
    if (this.#closing.signal.aborted) this.close();
    else if (this.#previewUrl) this.#picture.replaceChildren(make('img', { src: this.#previewUrl, alt: '', decoding: 'async' }));
  }

  #render() {
    const { record, hasFailed, isUploading, isMissing, sentBytes } = this.#upload;
    const name = plainName(record.name);
    const error = record.location === 'kept' && !isMissing ? { reason: 'LOCATION_KEPT' } : this.#upload.error ?? { reason: 'FILE_LOST' };
    const before = this.element.dataset.state;
    let state = record.stored ? 'stored' : 'ready';
    if (isUploading) state = 'uploading';
    if (hasFailed) state = 'failed';
    this.element.dataset.state = state;
    setText(this.#facts, hasFailed && this.#draft ? `Not uploaded: ${explainFileError(error)}.` : factsOf(this.#upload));
    this.#progress.hidden = state !== 'uploading';
    this.#progress.value = (sentBytes ?? 0) / (record.size || 1);
    this.#save.hidden = isMissing || error.reason === 'FILE_UNREADABLE';
    this.#retry.hidden = !hasFailed || isMissing || FINAL.includes(error.reason);
    setText(this.#retry, record.location === 'kept' ? 'Upload anyway' : 'Retry');
    this.#retry.setAttribute('aria-label', `${this.#retry.textContent} ${name}`);
    this.#remove.title = state === 'uploading' ? 'Cancel' : 'Remove';
    this.#remove.setAttribute('aria-label', `${this.#remove.title} ${name}`);
    if (this.#previewUrl === null && !isMissing && isPreviewed(record)) this.#preview();
    if (!before || before === state) return;
    if (hasFailed) this.#draft?.announce(`${name}. ${this.#facts.textContent}`);
    else if (state === 'stored') this.#draft?.announce(`${name} is uploaded.`);
  }
}
