// The first lines of a text file in its message. They are fetched once the message is near the screen.
import { make } from '../lib/dom.js';
import { openDocument } from './documents.js';
import { explainFileError } from './file_words.js';
import { loadBeginning, retrying } from './previews.js';
import { TaskQueue } from '../lib/task_queue.js';
import { decodeText, NotReadable, rowsOf } from './text_lines.js';
import { sentences, t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').StoredFile} StoredFile */

const BEGINNING_BYTES = 4096;
const LINES_MAX = 5; // as in files.css
const LINE_CHARACTERS_MAX = 200;

const queue = new TaskQueue(3);
/** @type {Map<string, string[]>} The lines of the files in the document, so that a redrawn message fetches nothing. */
const known = new Map();

const nearScreen = new IntersectionObserver((changes) => {
  for (const { target, isIntersecting } of changes) {
    if (target instanceof TextExcerpt) target.isNear = isIntersecting;
  }
}, /** @type {IntersectionObserverInit} */ ({ scrollMargin: '400px' }));

/** @type {(file: StoredFile, signal: AbortSignal) => Promise<string[]>} */
async function firstLines(file, signal) {
  const blob = await queue.run(signal, () => loadBeginning(file, BEGINNING_BYTES, { signal }));
  const { text } = await decodeText(blob, blob.size < Number(file.size));
  return rowsOf(text.replace(/^\s*\n/, ''), { offset: 0, number: 1 })
    .filter(({ number }) => number !== null)
    .slice(0, LINES_MAX)
    .map((row) => [...row.text].slice(0, LINE_CHARACTERS_MAX).join(''));
}

// documents.js creates these elements, each with its `file`, also before this class is loaded.
class TextExcerpt extends HTMLElement {
  /** @type {AbortController | null} */
  #loading = null;

  get #file() {
    return /** @type {StoredFile} */ (Reflect.get(this, 'file'));
  }

  connectedCallback() {
    this.dataset.fileId = this.#file.fileId;
    // The card above is the button for the keyboard. A click that ends a selection opens nothing.
    this.onclick = () => getSelection()?.containsNode(this, true) || openDocument(this.#file);
    const lines = known.get(this.#file.fileId);
    if (lines) this.#show(lines);
    else nearScreen.observe(this);
  }

  disconnectedCallback() {
    const { fileId } = this.#file;
    nearScreen.unobserve(this);
    this.isNear = false;
    queueMicrotask(() => {
      if (!document.querySelector(`text-excerpt[data-file-id="${CSS.escape(fileId)}"]`)) known.delete(fileId);
    });
  }

  /** @param {boolean} isNear */
  set isNear(isNear) {
    this.#loading?.abort();
    this.#loading = isNear && this.isConnected ? new AbortController() : null;
    if (this.#loading) this.#load(this.#loading.signal);
  }

  /** @param {AbortSignal} signal */
  async #load(signal) {
    const lines = await retrying(
      () => firstLines(this.#file, signal),
      signal,
      (error) => {
        if (error instanceof NotReadable) nearScreen.unobserve(this);
        const words =
          error instanceof NotReadable
            ? error.message
            : sentences(t('The file was not loaded.'), explainFileError(error));
        this.replaceChildren(make('p', {}, words));
      },
    );
    if (!lines) return;
    nearScreen.unobserve(this);
    known.set(this.#file.fileId, lines);
    this.#show(lines);
  }

  /** @param {string[]} lines */
  #show(lines) {
    this.replaceChildren(make('pre', { dir: 'ltr' }, lines.join('\n')));
  }
}
customElements.define('text-excerpt', TextExcerpt);
