// A text file or a PDF, page by page, in a dialog.
import { saveButton } from './attachments.js';
import { closeOnBack } from '../lib/back_step.js';
import { documentKind } from './documents.js';
import { make, setText } from '../lib/dom.js';
import { explainFileError, fileNameElement, plainName } from './file_words.js';
import { byteCount } from '../lib/format.js';
import { button } from '../lib/forms.js';
import { iconButton } from './image_viewer.js';
import { openPdf } from './pdf_pages.js';
import { loadBeginning, retrying } from './previews.js';
import { NotReadable } from './text_lines.js';
import { openText, TEXT_BYTES_MAX } from './text_pages.js';
import { isRightToLeft, sentences, t, tParts } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').StoredFile} StoredFile */
/**
 * @typedef {object} Pages
 * @property {number} count
 * @property {boolean} [isScaled] a page is a picture of the given width
 * @property {(number: number, width: number, signal: AbortSignal) => Promise<{element: HTMLElement, note: string}>} draw
 */

const PDF_BYTES_MAX = 100 * 1024 * 1024;
const PAGE_WIDTH_MAX = 900; // before it is zoomed
const ZOOM = 2;
const DIRECTION = isRightToLeft ? -1 : 1;

class DocumentViewer {
  #open = new AbortController();
  #drawing = new AbortController();
  /** @type {Pages | undefined} */
  #pages;
  #number = 1;
  #isZoomed = false;
  #stage = make('div', { class: 'viewer-stage', tabindex: '0', role: 'group', 'aria-labelledby': 'document-title' });
  #note = make('p', { class: 'document-note', role: 'status' });
  #field = make('input', { type: 'number', min: '1', inputmode: 'numeric', 'aria-label': t('Page number') });
  #position = make('p', { class: 'viewer-status' });
  #previous = iconButton('back', t('Previous page'), () => this.#turnTo(this.#number - 1));
  #next = iconButton('back', t('Next page'), () => this.#turnTo(this.#number + 1), 'is-mirrored');
  #zoom = iconButton('search', t('Zoom|noun'), () => {
    this.#isZoomed = !this.#isZoomed;
    this.#draw();
  });
  #foot = make('div', { class: 'viewer-foot', 'data-repeats': '' }, this.#previous, this.#position, this.#next);
  #dialog = make('dialog', { id: 'document-dialog', class: 'viewer', 'aria-labelledby': 'document-title' });

  /**
   * @param {StoredFile} file
   * @param {Blob} [blob]
   */
  constructor(file, blob) {
    this.file = file;
    this.isOfLink = blob !== undefined;
    const facts = make('span', { class: 'file-facts' });
    const title = make('h2', { id: 'document-title' }, fileNameElement(file.name));
    const head = make(
      'div',
      { class: 'viewer-head' },
      make('div', { class: 'file-text' }, title, facts),
      this.#zoom,
      saveButton(
        iconButton('down', t('Download|verb'), () => {}),
        facts,
        file,
      ),
      iconButton('close', t('Close'), () => this.close()),
    );
    this.#zoom.hidden = true;
    this.#foot.hidden = true;
    this.#stage.autofocus = true;
    this.#dialog.append(head, this.#note, this.#stage, this.#foot);
    this.#dialog.addEventListener('close', () => this.close());
    this.#dialog.addEventListener('keydown', (/** @type {KeyboardEvent} */ event) => this.#pressed(event));
    this.#field.addEventListener('change', () => this.#turnTo(Math.round(Number(this.#field.value)) || this.#number));
    this.#field.addEventListener('focus', () => this.#field.select());
    document.body.append(this.#dialog);
    this.#dialog.showModal();
    closeOnBack(this.#dialog);
    this.#load(blob);
  }

  close() {
    this.#dialog.close();
    this.#dialog.remove();
    this.#drawing.abort();
    this.#open.abort();
    if (current === this) current = null;
  }

  /** @param {Blob} [blob] */
  async #load(blob) {
    const { signal } = this.#open;
    setText(this.#note, t('Loading…'));
    const pages = await retrying(
      () => this.#read(blob),
      signal,
      (error) => this.#fail(error),
    );
    if (!pages) return;
    this.#pages = pages;
    this.#zoom.hidden = !pages.isScaled;
    this.#foot.hidden = pages.count === 1;
    this.#field.max = pages.count;
    this.#position.append(...tParts('Page {number} of {count}', { number: this.#field, count: String(pages.count) }));
    this.#draw();
    let width = window.innerWidth;
    const refit = () => {
      if (pages.isScaled && width !== window.innerWidth) this.#draw();
      width = window.innerWidth;
    };
    window.addEventListener('resize', refit, { signal });
  }

  /** @param {Blob} [blob] */
  async #read(blob) {
    const { signal } = this.#open;
    const size = Number(this.file.size);
    /** @param {{loaded: number, total: number}} progress */
    const onProgress = ({ loaded, total }) =>
      setText(
        this.#note,
        loaded < total ? t('{size} of {total}', { size: byteCount(loaded), total: byteCount(total) }) : t('Loading…'),
      );
    const load = async (/** @type {number} */ bytesMax) =>
      blob ?? loadBeginning(this.file, bytesMax, { signal, onProgress });
    if (size === 0) throw new NotReadable(t('This file is empty.'));
    if (documentKind(this.file) === 'text') return openText(await load(TEXT_BYTES_MAX), size);
    if (size > PDF_BYTES_MAX)
      throw new NotReadable(
        t('A PDF of more than {size} is not shown. You can download it.', { size: byteCount(PDF_BYTES_MAX) }),
      );
    return openPdf(load(PDF_BYTES_MAX), signal);
  }

  /** @param {unknown} error */
  #fail(error) {
    const isOfContent = error instanceof NotReadable;
    const words = isOfContent ? error.message : sentences(t('The file was not loaded.'), explainFileError(error));
    const facts = make('span', { class: 'file-facts' });
    const save = saveButton(
      button(t('Download {file}', { file: plainName(this.file.name) }), () => {}),
      facts,
      this.file,
    );
    setText(this.#note, '');
    this.#stage.replaceChildren(
      make('div', { class: 'document-problem' }, make('p', { role: 'alert' }, words), isOfContent ? save : null),
    );
  }

  /** @param {KeyboardEvent} event */
  #pressed({ key, target, altKey, metaKey, shiftKey }) {
    if (target === this.#field || altKey || metaKey || shiftKey || this.#isZoomed) return;
    const step = { ArrowLeft: -DIRECTION, ArrowRight: DIRECTION }[key];
    if (step) this.#turnTo(this.#number + step);
  }

  /** @param {number} wanted */
  #turnTo(wanted) {
    const number = Math.max(1, Math.min(wanted, this.#pages?.count ?? 1));
    this.#field.value = number;
    if (number === this.#number) return;
    this.#number = number;
    this.#draw();
  }

  async #draw() {
    if (!this.#pages) return;
    this.#drawing.abort();
    this.#drawing = new AbortController();
    const { signal } = this.#drawing;
    const width = Math.min(this.#stage.clientWidth, PAGE_WIDTH_MAX) * (this.#isZoomed ? ZOOM : 1);
    this.#field.value = this.#number;
    this.#zoom.setAttribute('aria-pressed', String(this.#isZoomed));
    this.#previous.setAttribute('aria-disabled', String(this.#number === 1));
    this.#next.setAttribute('aria-disabled', String(this.#number === this.#pages.count));
    this.#stage.setAttribute('aria-busy', 'true');
    try {
      const { element, note } = await this.#pages.draw(this.#number, width, signal);
      if (signal.aborted) return;
      setText(this.#note, note);
      this.#stage.replaceChildren(element);
      this.#stage.scrollTo(0, 0);
    } catch (error) {
      if (signal.aborted) return;
      this.#fail(error);
    }
    this.#stage.removeAttribute('aria-busy');
  }
}

/** @type {DocumentViewer | null} */
let current = null;

/** @type {(file: StoredFile, blob?: Blob) => void} */
export function openDocumentViewer(file, blob) {
  current?.close();
  current = new DocumentViewer(file, blob);
}

/**
 * The file of a link stays open, because the page need not show its message.
 * @param {(fileId: string) => boolean} isMeant
 */
export function closeDocumentViewer(isMeant) {
  if (current && !current.isOfLink && isMeant(current.file.fileId)) current.close();
}
