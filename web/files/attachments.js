// The files of a message. Each has its final size from the start, so the timeline does not move when an image loads.
import { icon, make, setText } from '../lib/dom.js';
import { fileNameElement, plainName } from './file_words.js';
import { byteCount } from '../lib/format.js';
import { ImageCache, isImage, isPreviewed, NotShowable } from './image_cache.js';
import { playerOf } from './media_types.js';
import { onDemand } from '../lib/on_demand.js';

/** @typedef {import('../raftogram.js').StoredFile} StoredFile */

/** @type {import('../raftogram.js').Client} */
let client;
const images = new ImageCache((fileId, signal) => client.download(fileId, { signal }));

/** @type {ImageCache['put']} */
export const keepOwnImage = (fileId, blob) => images.put(fileId, blob);

const withViewer = onDemand(() => import('./image_viewer.js'), { sheet: new URL('./image_viewer.css', import.meta.url) });
/** @type {typeof import('./image_viewer.js') | null} once it has been used */
let viewer = null;
const withSaves = onDemand(() => import('./file_saves.js'));
/** @type {typeof import('./file_saves.js') | null} once it has been used */
let saves = null;
const withDialog = onDemand(() => import('./file_dialog.js'), { sheet: new URL('../lib/dialogs.css', import.meta.url) });
/** @type {typeof import('./file_dialog.js') | null} once it has been used */
let dialog = null;

const inView = new IntersectionObserver((changes) => {
  for (const { target, isIntersecting } of changes) {
    if (target instanceof ImageBox) target.isInView = isIntersecting;
  }
}, /** @type {IntersectionObserverInit} */ ({ scrollMargin: '400px' }));

// Holds its image only while it is near the screen. It is a custom element to learn when it leaves the document.
class ImageBox extends HTMLElement {
  #file;
  #frame = make('span', { class: 'image-frame' });
  /** @type {ReturnType<ImageCache['use']> | null} */
  #use = null;

  /** @param {StoredFile} file */
  constructor(file) {
    super();
    this.#file = file;
    this.dataset.fileId = file.fileId;
    const button = make('button', { type: 'button', class: 'image-button', 'aria-haspopup': 'dialog' }, this.#frame,
      make('span', { class: 'image-caption' }, fileNameElement(file.name), ' ', make('span', { class: 'file-facts' }, byteCount(Number(file.size)))));
    button.addEventListener('click', () => {
      this.retry();
      const siblings = [...this.parentElement?.children ?? []].flatMap((box) => (box instanceof ImageBox ? box.#file : []));
      withViewer((module) => {
        viewer = module;
        if (this.isConnected) viewer.openViewer(images, siblings, siblings.indexOf(file));
      });
    });
    this.append(button);
    if (!isPreviewed(file)) setText(this.#frame, 'Large image: open it to load it');
    else if (images.urlOf(file.fileId)) this.#show(images.urlOf(file.fileId));
  }

  connectedCallback() { if (isPreviewed(this.#file)) inView.observe(this); }

  disconnectedCallback() {
    inView.unobserve(this);
    this.#release();
  }

  /** @param {boolean} isInView */
  set isInView(isInView) {
    if (isInView && this.isConnected) {
      if (!this.#use) this.#load();
      return;
    }
    this.#release();
    this.#frame.replaceChildren();
  }

  retry() {
    if (this.dataset.state !== 'failed') return;
    this.#release();
    this.#load();
  }

  #release() {
    this.#use?.release();
    this.#use = null;
    delete this.dataset.state;
  }

  async #load() {
    const use = images.use(this.#file);
    this.#use = use;
    try {
      const url = await use.loaded;
      if (this.#use === use) this.#show(url);
    } catch (error) {
      if (this.#use !== use) return;
      this.dataset.state = error instanceof NotShowable ? 'invalid' : 'failed';
      setText(this.#frame, error instanceof NotShowable ? 'No preview' : 'The image could not be loaded');
    }
  }

  /** @param {string} url */
  #show(url) {
    if (this.#frame.firstChild?.src === url) return;
    const image = make('img', { src: url, alt: '', decoding: 'async', draggable: 'false' });
    // The box keeps its height, so no message moves. The button in it takes the shape of the image.
    image.addEventListener('load', () => {
      this.style.setProperty('--ratio', String(image.naturalWidth / image.naturalHeight));
      this.style.setProperty('--width', `${image.naturalWidth}px`);
      this.classList.add('is-measured');
    });
    this.#frame.replaceChildren(image);
  }
}
customElements.define('image-box', ImageBox);

/**
 * Makes a button start the download, or cancel it. `facts` shows the size, the progress or the error.
 * @param {HTMLElement} button
 * @param {HTMLElement} facts has the class file-facts
 * @param {StoredFile} file
 */
export function saveButton(button, facts, file) {
  facts.dataset.fileId = file.fileId;
  setText(facts, byteCount(Number(file.size)));
  button.addEventListener('click', () => withSaves((module) => {
    saves = module;
    saves.toggleSave(client, file);
  }));
  return button;
}

/**
 * Shows or plays a file in a dialog.
 * @param {Partial<StoredFile> & {fileId: string}} file of a link, only the id is known
 */
export function openFile(file) {
  withDialog((module) => {
    dialog = module;
    dialog.openFileDialog(client, file);
  });
}

/** @param {StoredFile} file */
function mediaCard(file) {
  const facts = make('span', { class: 'file-facts', 'data-file-id': file.fileId }, byteCount(Number(file.size)));
  const button = make('button', { type: 'button', class: 'file-card', title: `Play ${plainName(file.name)}`, 'aria-haspopup': 'dialog' },
    make('span', { class: 'file-icon' }, icon('play', 'Play')), make('span', { class: 'file-text' }, fileNameElement(file.name), ' ', facts));
  button.addEventListener('click', () => openFile(file));
  return button;
}

/** @param {StoredFile} file */
function fileCard(file) {
  if (playerOf(file)) return mediaCard(file);
  const facts = make('span', { class: 'file-facts' });
  const button = make('button', { type: 'button', class: 'file-card', title: `Download ${plainName(file.name)}` },
    make('span', { class: 'file-icon' }, icon('file', 'Download')), make('span', { class: 'file-text' }, fileNameElement(file.name), ' ', facts));
  return saveButton(button, facts, file);
}

/**
 * @param {StoredFile[]} files
 * @returns {HTMLElement}
 */
export function attachmentsElement(files) {
  const boxes = files.filter(isImage).map((file) => new ImageBox(file));
  return make('div', { class: 'attachments' },
    boxes.length > 0 ? make('div', { class: 'images' }, ...boxes) : null, ...files.filter((file) => !isImage(file)).map(fileCard));
}

/**
 * Sets the client that downloads the files. Images that have failed are loaded again whenever it has connected.
 * @param {import('../raftogram.js').Client} downloader
 */
export function startAttachments(downloader) {
  client = downloader;
  client.on('hello', () => {
    for (const box of document.querySelectorAll('image-box[data-state="failed"]')) if (box instanceof ImageBox) box.retry();
  });
}

/** @param {(fileId: string) => boolean} isMeant */
function forget(isMeant) {
  dialog?.closeFileDialog(isMeant);
  viewer?.closeViewer(isMeant);
  saves?.cancelSaves(isMeant);
  images.drop(isMeant);
}

/**
 * Erases what the page holds of files whose message is gone.
 * @param {StoredFile[]} [files]
 */
export function forgetFiles(files = []) {
  if (files.length > 0) forget((fileId) => files.some((file) => file.fileId === fileId));
}

/** Erases what the page holds of all files that no message on it shows. */
export function forgetHiddenFiles() {
  forget((fileId) => !document.querySelector(`#app:not([hidden]) .attachments [data-file-id="${CSS.escape(fileId)}"]`));
}
