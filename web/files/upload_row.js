// Shows a file that is not sent yet, in the message box or in a message of the outbox.
import { icon, make, setText } from '../lib/dom.js';
import { explainFileError, fileNameElement, plainName } from './file_words.js';
import { byteCount } from '../lib/format.js';
import { chooseGround, isPreviewed, openImage } from './image_cache.js';
import { isRecording, playable, playerOf } from './media_types.js';
import { onDemand } from '../lib/on_demand.js';
import { voicePlayer } from '../voice/voice.js';
import { sentences, t } from '../languages/translate.js';

/** @typedef {import('./upload.js').Upload} Upload */

const FINAL = ['FILE_TOO_LARGE', 'FILE_UNREADABLE'];

const withSaves = onDemand(() => import('./file_saves.js'));

/**
 * @param {Blob} blob
 * @param {string} name
 */
export const saveCopy = (blob, name) =>
  withSaves(({ saveBlob }) => saveBlob(blob.slice(0, blob.size, 'application/octet-stream'), name));

/** @param {Upload} upload */
function factsOf({ record, sentBytes, isUploading }) {
  const size = byteCount(record.size);
  if (isUploading && sentBytes === null) return t('{size}, waiting', { size });
  if (sentBytes !== null)
    return sentBytes < record.size
      ? t('{size} of {total}', { size: byteCount(sentBytes), total: size })
      : t('{size}, finishing', { size });
  if (record.location === 'removed') return t('{size}, location and camera details removed', { size });
  return playerOf(record) === 'video' ? t('{size}, may show where it was filmed', { size }) : size;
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
  #save = make('button', { type: 'button', class: 'text-button upload-save' }, t('Save'));
  #retry = make('button', { type: 'button', class: 'text-button' });
  #remove = make('button', { type: 'button', class: 'icon-button' }, icon('close'));

  /**
   * @param {Upload} upload
   * @param {{onRemove: () => void, announce: (text: string) => void}} [draft] a message has its own buttons and error
   */
  constructor(upload, draft) {
    const { id, name, durationMs = 0 } = upload.record;
    const load = async () => playable(upload.record, await upload.data());
    const player = isRecording(upload.record) && voicePlayer?.({ id, durationMs, load, explain: explainFileError });
    this.#upload = upload;
    this.#draft = draft;
    /** @type {HTMLElement} */
    this.element = make(
      'li',
      { class: player ? 'upload has-player' : 'upload' },
      player || this.#picture,
      make('span', { class: 'file-text' }, fileNameElement(name), this.#facts, this.#progress),
      this.#save,
      ...(draft ? [this.#retry, this.#remove] : []),
    );
    this.#progress.setAttribute('aria-label', t('Upload of {file}', { file: plainName(name) }));
    this.#save.setAttribute('aria-label', t('Save {file}', { file: plainName(name) }));
    this.#save.addEventListener('click', () =>
      upload.data().then(
        (data) => saveCopy(data, name),
        (error) => setText(this.#facts, sentences(t('Not saved.'), explainFileError(error))),
      ),
    );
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
    this.#previewUrl = await this.#upload
      .data()
      .then((data) => openImage(data, this.#upload.record.contentType))
      .then(({ url, blob }) => {
        chooseGround(this.#picture, blob);
        return url;
      })
      .catch(() => '');
    if (this.#closing.signal.aborted) this.close();
    else if (this.#previewUrl)
      this.#picture.replaceChildren(make('img', { src: this.#previewUrl, alt: '', decoding: 'async' }));
  }

  #render() {
    const { record, hasFailed, isUploading, isMissing, isOnlyHere, isCopying, sentBytes } = this.#upload;
    const name = plainName(record.name);
    const error =
      record.location === 'kept' && !isMissing
        ? { reason: 'LOCATION_KEPT' }
        : (this.#upload.error ?? { reason: 'FILE_LOST' });
    const before = this.element.dataset.state;
    let state = record.stored ? 'stored' : 'ready';
    if (isUploading) state = 'uploading';
    if (hasFailed) state = 'failed';
    this.element.dataset.state = state;
    const status = factsOf(this.#upload);
    const facts =
      isOnlyHere && !isCopying ? `${status} · ${t('This browser cannot store it: keep this tab open.')}` : status;
    setText(this.#facts, hasFailed && this.#draft ? sentences(t('Not uploaded.'), explainFileError(error)) : facts);
    this.#progress.hidden = state !== 'uploading';
    this.#progress.value = (sentBytes ?? 0) / (record.size || 1);
    this.#save.hidden = isMissing || error.reason === 'FILE_UNREADABLE';
    this.#retry.hidden = !hasFailed || isMissing || FINAL.includes(error.reason);
    setText(this.#retry, record.location === 'kept' ? t('Upload anyway') : t('Retry'));
    this.#retry.setAttribute(
      'aria-label',
      record.location === 'kept' ? t('Upload anyway {file}', { file: name }) : t('Retry {file}', { file: name }),
    );
    this.#remove.title = state === 'uploading' ? t('Cancel') : t('Remove');
    this.#remove.setAttribute(
      'aria-label',
      state === 'uploading' ? t('Cancel {file}', { file: name }) : t('Remove {file}', { file: name }),
    );
    if (this.#previewUrl === null && !isMissing && isPreviewed(record)) this.#preview();
    if (!before || before === state) return;
    if (hasFailed) this.#draft?.announce(`${name}. ${this.#facts.textContent}`);
    else if (state === 'stored') this.#draft?.announce(t('{file} is uploaded.', { file: name }));
  }
}
