// The message box of the embedded chat: a text and files. The draft stays in the tab, under its account and channel.
import { UploadTray } from '../files/upload_tray.js';
import { isOfInputMethod } from '../lib/composition.js';
import { make, part, setText } from '../lib/dom.js';
import { byteCount } from '../lib/format.js';
import { byteLength } from '../lib/text.js';
import { STORAGE_NAME, memory } from './stand_ins.js';
import { sentences, t } from '../languages/translate.js';

/** @typedef {{text: string, uploads?: {id: string}[], isInDoubt?: boolean}} Entry of the outbox */

const isTouch = matchMedia('(pointer: coarse)');

export class MessageBox {
  place;
  #client;
  #outbox;
  #uploads;
  #onSent;
  #draftKey;
  #field = /** @type {HTMLTextAreaElement} */ (part('composer-text'));
  #button = /** @type {HTMLButtonElement} */ (part('send-button'));

  /**
   * @param {object} options
   * @param {import('../raftogram.js').Client} options.client
   * @param {import('../compose/outbox.js').Outbox} options.outbox
   * @param {string} options.channelId
   * @param {() => void} options.onType
   * @param {() => void} options.onSent
   */
  constructor({ client, outbox, channelId, onType, onSent }) {
    const field = this.#field;
    this.place = { channelId, thread: 0 };
    this.#client = client;
    this.#outbox = outbox;
    this.#onSent = onSent;
    this.#draftKey = `${STORAGE_NAME} ${channelId}`;
    this.#uploads = new UploadTray({ client, files: outbox.files, field });
    this.#uploads.show(this.place);
    field.before(this.#uploads.element);
    field.after(make('div', { class: 'compose-tools' }, this.#uploads.button));
    try {
      field.value = sessionStorage.getItem(this.#draftKey) ?? '';
    } catch {
      // forbidden: there is no draft
    }
    outbox.files.addEventListener('change', () => this.#render());
    field.addEventListener('input', () => {
      this.#setText(field.value);
      onType();
    });
    field.addEventListener('keydown', (event) => {
      if (event.key !== 'Enter' || event.shiftKey || isTouch.matches || isOfInputMethod(event)) return;
      event.preventDefault();
      this.#submit();
    });
    part('composer').addEventListener('submit', (event) => {
      event.preventDefault();
      this.#submit();
    });
  }

  /** @param {boolean} isAllowed Otherwise the text can still be read and copied. */
  allow(isAllowed) {
    this.#field.disabled = false;
    this.#field.readOnly = !isAllowed;
    this.#field.placeholder = t('Write a message');
    part('composer').classList.toggle('is-closed', !isAllowed);
    this.#render();
  }

  focus() {
    this.#field.focus();
  }

  /** @param {string} text */
  tell(text) {
    setText(part('compose-notice'), text);
  }

  /** @param {Entry} entry goes back into the box. Its files are those of the draft again. */
  rewrite({ text }) {
    this.#setText([this.#field.value, text].filter(Boolean).join('\n'));
  }

  /** @param {Entry} entry */
  discarded({ isInDoubt }) {
    this.tell(isInDoubt ? t('It will not be sent again, but it may have arrived already.') : '');
  }

  /** @param {string} text */
  #setText(text) {
    if (this.#field.value !== text) this.#field.value = text;
    try {
      if (text) sessionStorage.setItem(this.#draftKey, text);
      else sessionStorage.removeItem(this.#draftKey);
    } catch {
      // full or forbidden: the draft lasts as long as the chat
    }
    this.tell('');
    this.#render();
  }

  #submit() {
    if (this.#button.disabled || !this.#uploads.check()) return;
    const text = this.#field.value.trimEnd();
    const [bytes, bytesMax] = [byteLength(text), Number(this.#client.hello?.maxPayloadBytes)];
    const message = { ...this.place, authorId: memory.subject, text, files: this.#outbox.files.at(this.place) };
    if (bytes > bytesMax) {
      const size = t('{size} of {total}', { size: byteCount(bytes), total: byteCount(bytesMax) });
      this.tell(sentences(t('It is too long.'), size));
    } else if (this.#outbox.add(/** @type {any} */ (message))) {
      this.#setText('');
      this.focus();
      this.#onSent();
    } else {
      this.tell(t('Your message was not sent: too many others are waiting.'));
    }
  }

  #render() {
    const { style, value, readOnly } = this.#field;
    style.height = 'auto';
    if (value && this.#field.scrollHeight > 0) style.height = `${this.#field.scrollHeight}px`;
    this.#button.disabled = readOnly || (value.trim() === '' && this.#outbox.files.at(this.place).length === 0);
    this.#uploads.render({ isAllowed: !readOnly, isEditing: false });
  }
}
