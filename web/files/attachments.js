// The files of a message. Each has its final size from the start, so the timeline does not move when an image loads.
import { icon, make, setText } from '../lib/dom.js';
import { closeDocument, documentCard, documentKind } from './documents.js';
import { explainFileError, fileNameElement, plainName } from './file_words.js';
import { byteCount } from '../lib/format.js';
import { chooseGround, isTall, NotShowable } from './image_cache.js';
import { essenceOf, isImage, isRecording, isUnknown, playable, playerOf } from './media_types.js';
import { onDemand } from '../lib/on_demand.js';
import {
  forgetImages,
  holdSharper,
  images,
  isOriginal,
  OnlyOnRequest,
  probe,
  retrying,
  startPreviews,
} from './previews.js';
import { lengthOf } from '../voice/clock.js';
import { voicePlayer } from '../voice/voice.js';
import { t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').StoredFile} StoredFile */

/** @type {import('../raftogram.js').Client} */
let client;
/** @type {import('../messages/timeline.js').Timeline | undefined} */
let timeline;

const withViewer = onDemand(() => import('./image_viewer.js'), {
  sheet: new URL('./image_viewer.css', import.meta.url),
});
/** @type {typeof import('./image_viewer.js') | null} once it has been used */
let viewer = null;
const withSaves = onDemand(() => import('./file_saves.js'));
/** @type {typeof import('./file_saves.js') | null} once it has been used */
let saves = null;
const withDialog = onDemand(() => import('./file_dialog.js'), {
  sheet: new URL('../lib/dialogs.css', import.meta.url),
});
/** @type {typeof import('./file_dialog.js') | null} once it has been used */
let dialog = null;
const withExport = onDemand(() => import('./photo_export.js'), {
  sheet: new URL('../lib/dialogs.css', import.meta.url),
});
/** @type {typeof import('./photo_export.js') | null} once it has been used */
let exporter = null;

const inView = new IntersectionObserver((changes) => {
  for (const { target, isIntersecting } of changes) {
    if (target instanceof ImageBox) target.isInView = isIntersecting;
  }
}, /** @type {IntersectionObserverInit} */ ({ scrollMargin: '400px' }));

// Holds its image only while it is near the screen. It is a custom element to learn when it leaves the document.
class ImageBox extends HTMLElement {
  #frame = make('span', { class: 'image-frame' });
  /** @type {AbortController | null} */
  #use = null;

  /** @param {StoredFile} file */
  constructor(file) {
    super();
    this.file = file;
    this.dataset.fileId = file.fileId;
    const button = make(
      'button',
      { type: 'button', class: 'image-button', 'aria-haspopup': 'dialog' },
      this.#frame,
      make(
        'span',
        { class: 'image-caption' },
        fileNameElement(file.name),
        ' ',
        make('span', { class: 'file-facts' }, byteCount(Number(file.size))),
      ),
    );
    button.addEventListener('click', () => {
      if (this.dataset.state === 'failed') this.#load();
      withViewer((module) => {
        viewer = module;
        if (this.isConnected) viewer.openViewer(this, file, timeline);
      });
    });
    this.append(button);
    this.#show(images.small.loaded(file.fileId));
  }

  connectedCallback() {
    inView.observe(this);
  }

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

  #release() {
    this.#use?.abort();
    this.#use = null;
    delete this.dataset.state;
  }

  async #load() {
    this.#release();
    this.#use = new AbortController();
    const { signal } = this.#use;
    const image = await retrying(
      () => images.small.hold(this.file, signal),
      signal,
      (error) => {
        const state = error instanceof NotShowable ? 'invalid' : error instanceof OnlyOnRequest ? 'large' : 'failed';
        this.dataset.state = state;
        setText(
          this.#frame,
          {
            invalid: t('No preview'),
            large: t('Large image: open it to load it'),
            failed: t('The image could not be loaded'),
          }[state],
        );
      },
    );
    if (!image) return;
    delete this.dataset.state;
    this.#show(image);
    if (!isTall(image) || isOriginal(this.file, image.blob)) return;
    const keepBlurred = () => {};
    this.#show(await retrying(() => holdSharper(this.file, signal), signal, keepBlurred));
  }

  /** @param {import('./image_cache.js').Loaded} [image] */
  #show(image) {
    if (!image || this.#frame.firstChild?.src === image.url) return;
    const { url, blob, width, height } = image;
    // The box keeps its height, so no message moves. The button in it takes the shape of the image, except on a phone.
    if (!isTall(image)) this.style.setProperty('--ratio', String(width / height));
    if (!isTall(image) || isOriginal(this.file, blob)) this.style.setProperty('--width', `${width}px`);
    this.classList.add(isTall(image) ? 'is-tall' : 'is-measured');
    chooseGround(this, images.small.loaded(this.file.fileId)?.blob ?? blob);
    this.#frame.style.setProperty('--image', `url("${url}")`);
    this.#frame.replaceChildren(make('img', { src: url, alt: '', decoding: 'async', draggable: 'false' }));
  }
}
customElements.define('image-box', ImageBox);

/** @param {Element} element */
export const photoAt = (element) => /** @type {ImageBox | null} */ (element.closest('image-box'))?.file;

/**
 * Lets the viewer step from one message's photos to the next's.
 * @param {import('../messages/timeline.js').Timeline} given
 */
export function browsePhotosOf(given) {
  timeline = given;
}

/** @param {StoredFile} file */
export const canSharePhoto = (file) =>
  navigator.canShare?.({ files: [new File(['x'], plainName(file.name), { type: essenceOf(file) })] }) ?? false;

/**
 * @param {StoredFile} file
 * @param {'Save' | 'Share'} verb
 */
export function exportPhoto(file, verb) {
  withExport((module) => {
    exporter = module;
    exporter.openExport(file, verb);
  });
}

/**
 * Makes a button start the download, or cancel it. `facts` shows the size, the progress or the error.
 * @param {HTMLElement} button
 * @param {HTMLElement} facts has the class file-facts
 * @param {StoredFile} file
 */
export function saveButton(button, facts, file) {
  facts.dataset.fileId = file.fileId;
  setText(facts, byteCount(Number(file.size)));
  button.addEventListener('click', () =>
    withSaves((module) => {
      saves = module;
      saves.toggleSave(file);
    }),
  );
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

/**
 * @param {StoredFile} file
 * @param {HTMLElement} text its name and size
 */
function mediaCard(file, text) {
  const button = make(
    'button',
    {
      type: 'button',
      class: 'file-card',
      title: t('Play {file}', { file: plainName(file.name) }),
      'aria-haspopup': 'dialog',
    },
    make('span', { class: 'file-icon' }, icon('play', t('Play|verb'))),
    text,
  );
  button.addEventListener('click', () => openFile(file));
  return button;
}

/** @param {StoredFile} file The embedded chat has no such player, and uses its dialog. */
const playerInPlace = (file) =>
  voicePlayer?.({
    id: file.fileId,
    durationMs: Number(file.durationMs),
    load: async (signal) => playable(file, await client.download(file.fileId, { signal })),
    explain: explainFileError,
  });

/** @param {StoredFile} file */
function fileCard(file) {
  const facts = make('span', { class: 'file-facts', 'data-file-id': file.fileId });
  const text = make('span', { class: 'file-text' }, fileNameElement(file.name), ' ', facts);
  const title = t('Download {file}', { file: plainName(file.name) });
  const save = saveButton(make('button', { type: 'button', class: 'icon-button', title }, icon('down')), facts, file);
  if (documentKind(file)) return documentCard(file, text, save);
  if (isRecording(file)) {
    const player = playerInPlace(file);
    if (player) return make('div', { class: 'file-box' }, player, save, facts);
    setText(facts, lengthOf(file));
  }
  if (playerOf(file)) return mediaCard(file, text);
  save.className = 'file-card';
  save.replaceChildren(make('span', { class: 'file-icon' }, icon('file', t('Download|verb'))), text);
  return save;
}

/**
 * @param {StoredFile[]} files
 * @returns {HTMLElement}
 */
export function attachmentsElement(files) {
  const boxes = files.filter(isImage).map((file) => new ImageBox(file));
  const element = make(
    'div',
    { class: 'attachments' },
    boxes.length > 0 ? make('div', { class: 'images' }, ...boxes) : null,
    ...files.filter((file) => !isImage(file)).map(fileCard),
  );
  const unknown = files.filter((file) => isUnknown(file) && !documentKind(file) && Number(file.size) > 0);
  Promise.all(unknown.map(probe)).then(() => {
    if (!unknown.some(isImage)) return;
    const redraw = () => element.replaceChildren(...attachmentsElement(files).children);
    if (timeline) timeline.keepingPlace(redraw);
    else redraw();
  });
  return element;
}

/**
 * Sets the client that downloads the files.
 * @param {import('../raftogram.js').Client} downloader
 */
export function startAttachments(downloader) {
  client = downloader;
  startPreviews(client);
}

/** @param {(fileId: string) => boolean} isMeant */
function forget(isMeant) {
  dialog?.closeFileDialog(isMeant);
  viewer?.closeViewer(isMeant);
  closeDocument(isMeant);
  saves?.cancelSaves(isMeant);
  exporter?.closeExport(isMeant);
  forgetImages(isMeant);
}

/**
 * Erases what the page holds of files whose message is gone.
 * @param {StoredFile[]} [files]
 */
export function forgetFiles(files = []) {
  if (files.length > 0) forget((fileId) => files.some((file) => file.fileId === fileId));
}

export const viewerClosed = () => viewer?.closed();

/** Erases what the page holds of all files that neither a message nor the viewer shows. */
export function forgetHiddenFiles() {
  forget(
    (fileId) =>
      !viewer?.isInAlbum(fileId) &&
      !document.querySelector(`#app:not([hidden]) .attachments [data-file-id="${CSS.escape(fileId)}"]`),
  );
}
