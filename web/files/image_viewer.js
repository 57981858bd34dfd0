// The photos of a conversation, large, in a dialog.
import { Album } from './album.js';
import { canSharePhoto, exportPhoto, forgetFiles, saveButton } from './attachments.js';
import { closeOnBack } from '../lib/back_step.js';
import { icon, make, setText } from '../lib/dom.js';
import { explainFileError, fileNameElement, plainName } from './file_words.js';
import { byteCount, explain } from '../lib/format.js';
import { button as textButton } from '../lib/forms.js';
import { chooseGround, isTall, NotShowable, UNASKED_BYTES_MAX } from './image_cache.js';
import { images, isOriginal, LARGE_SIDE, OnlyOnRequest, retrying } from './previews.js';
import { onSwipe } from './swipe.js';
import { isRightToLeft, sentences, t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').StoredFile} StoredFile */
/** @typedef {import('../messages/timeline.js').Timeline} Timeline */
/** @typedef {import('./image_cache.js').Loaded} Loaded */

const SIZES = ['small', 'large', 'original'];
const PINCHED_SCALE_MIN = 1.05;
const TALL_WIDTH = 1080; // assumed until the original is there
const TALL_WIDTH_MIN = 320; // a narrower one is no screenshot, and is shown whole
const TINY_SIDE = 192; // an image of at most half that is enlarged
const DIRECTION = isRightToLeft ? -1 : 1;

const isPinched = () => (window.visualViewport?.scale ?? 1) > PINCHED_SCALE_MIN;

/** @type {(file: StoredFile, image: Loaded) => boolean} */
const hasLargerPreview = (file, { blob, width, height }) =>
  !isOriginal(file, blob) && [400, 800].includes(Math.max(width, height));

/** @type {Viewer | null} */
let current = null;

/**
 * @param {string} name of the icon
 * @param {string} label
 * @param {() => void} action
 */
export function iconButton(name, label, action, className = '') {
  const button = make(
    'button',
    { type: 'button', class: `icon-button ${className}`, 'aria-label': label, title: label },
    icon(name),
  );
  button.addEventListener('click', action);
  return button;
}

class Viewer {
  #album;
  #open = new AbortController();
  #shown = new AbortController(); // ends with the current photo
  #rank = -1; // of the size that is drawn
  #wantsOriginal = false;
  #title = make('h2', { id: 'image-title' });
  #facts = make('div', { class: 'viewer-facts' });
  #tools = make('span');
  #close = iconButton('close', t('Close'), () => this.close());
  #previous = iconButton('back', t('Previous image'), () => this.#step(-1));
  #next = iconButton('back', t('Next image'), () => this.#step(1), 'is-mirrored');
  #zoom = make('button', { type: 'button', class: 'viewer-zoom', title: t('Actual size') });
  #stage = make('div', { class: 'viewer-stage' });
  #status = make('p', { class: 'viewer-status', role: 'status' });
  #dialog = make(
    'dialog',
    { id: 'image-dialog', class: 'viewer', 'aria-labelledby': 'image-title' },
    make(
      'div',
      { class: 'viewer-head' },
      make('div', { class: 'file-text', 'aria-live': 'polite' }, this.#title, this.#facts),
      this.#tools,
      this.#close,
    ),
    this.#stage,
    make('div', { class: 'viewer-foot', 'data-repeats': '' }, this.#previous, this.#status, this.#next),
  );

  /**
   * @param {HTMLElement} box
   * @param {StoredFile} file
   * @param {Timeline} [timeline]
   */
  constructor(box, file, timeline) {
    const { signal } = this.#open;
    this.file = file;
    this.#album = new Album(box, timeline, signal);
    this.#close.autofocus = true;
    this.#facts.setAttribute('aria-live', 'off');
    this.#dialog.addEventListener('keydown', (/** @type {KeyboardEvent} */ { key, altKey, metaKey }) => {
      const step = { ArrowLeft: -1, ArrowRight: 1 }[key];
      if (step && !altKey && !metaKey && !this.#isZoomed) this.#step(step * DIRECTION);
    });
    this.#dialog.addEventListener('click', (/** @type {Event} */ { target }) => {
      if (target === this.#dialog || target === this.#stage) this.close();
    });
    this.#dialog.addEventListener('close', () => this.close());
    this.#zoom.addEventListener('click', () => this.#keepingCenter(() => this.#setZoom(!this.#isZoomed)));
    onSwipe(this.#stage, (step) => this.#step(step * DIRECTION));
    window.visualViewport?.addEventListener(
      'resize',
      () => {
        this.#setZoom(this.#isZoomed);
        if (isPinched()) this.#loadOriginal();
      },
      { signal },
    );
    timeline?.addEventListener(
      'change',
      () => {
        forgetFiles(this.#album.takeGone()); // the timeline reports only the files of the rows that it has drawn
        if (timeline.channelId === null) this.close(); // also if it opens again: the album would miss deletions
      },
      { signal },
    );
    this.closed = new Promise((done) => {
      signal.addEventListener('abort', done);
    });
    document.body.append(this.#dialog);
    this.#show(file, 0);
    this.#dialog.showModal();
    closeOnBack(this.#dialog);
  }

  close() {
    this.#dialog.close();
    this.#dialog.remove();
    this.#open.abort();
    this.#shown.abort();
    if (current === this) current = null;
  }

  /** @param {string} fileId */
  has(fileId) {
    return this.#album.has(fileId);
  }

  get #isZoomed() {
    return this.#zoom.getAttribute('aria-pressed') === 'true';
  }

  /** @param {boolean} isZoomed */
  #setZoom(isZoomed) {
    this.#zoom.setAttribute('aria-pressed', String(isZoomed));
    this.#stage.classList.toggle('is-swipeable', !isZoomed && !isPinched());
    if (isZoomed) this.#loadOriginal();
  }

  /** @param {() => void} resize */
  #keepingCenter(resize) {
    const stage = this.#stage;
    const x = (stage.scrollLeft + (DIRECTION * stage.clientWidth) / 2) / stage.scrollWidth;
    const above = stage.classList.contains('is-tall') ? 0 : stage.clientHeight / 2; // that is read from its top
    const y = (stage.scrollTop + above) / stage.scrollHeight;
    resize();
    stage.scrollTo(x * stage.scrollWidth - (DIRECTION * stage.clientWidth) / 2, y * stage.scrollHeight - above);
  }

  /** @param {number} step -1 or 1 */
  async #step(step) {
    const { signal } = this.#shown;
    let problem = '';
    if (!this.#album.beside(this.file, step)) {
      setText(this.#status, step < 0 ? t('Looking for earlier photos…') : t('Looking for later photos…'));
      await this.#album.extend(step).catch((error) => {
        const reason = explain(error);
        problem =
          step < 0
            ? sentences(t('The earlier messages could not be read.'), reason)
            : sentences(t('The later messages could not be read.'), reason);
      });
      if (signal.aborted) return;
    }
    const file = this.#album.beside(this.file, step);
    if (file) this.#show(file, step);
    else if (problem) setText(this.#status, problem);
    else if (this.#album.isComplete(step))
      setText(this.#status, step < 0 ? t('No earlier photos.') : t('No later photos.'));
    else
      setText(
        this.#status,
        step < 0 ? t('For earlier photos, scroll the conversation.') : t('For later photos, scroll the conversation.'),
      );
    this.#offerSteps();
  }

  #offerSteps() {
    for (const [button, step] of [
      [this.#previous, -1],
      [this.#next, 1],
    ]) {
      button.setAttribute(
        'aria-disabled',
        String(!this.#album.beside(this.file, step) && this.#album.isComplete(step)),
      );
    }
  }

  /**
   * @param {StoredFile} file
   * @param {number} step that has led to it; 0 if the user has opened this very one
   */
  async #show(file, step) {
    this.#shown.abort();
    this.#shown = new AbortController();
    const { signal } = this.#shown;
    this.file = file;
    this.#rank = -1;
    this.#wantsOriginal = false;
    const facts = make('span', { class: 'file-facts' });
    if (this.#tools.contains(document.activeElement) || this.#stage.contains(document.activeElement))
      this.#close.focus();
    this.#title.replaceChildren(fileNameElement(file.name));
    this.#facts.replaceChildren(facts);
    this.#tools.replaceChildren(
      canSharePhoto(file) ? iconButton('share', t('Share|verb'), () => exportPhoto(file, 'Share')) : '', // not translated: the verb is a code
      saveButton(
        iconButton('down', t('Download|verb'), () => {}),
        facts,
        file,
      ),
    );
    this.#stage.replaceChildren();
    this.#setZoom(false);
    this.#offerSteps();
    setText(this.#status, t('Loading…'));
    const small = await this.#load('small', () => (step === 0 ? this.#loadOriginal() : this.#offerOriginal()));
    if (!small || signal.aborted) return;
    const following = step !== 0 && this.#album.beside(file, step);
    if (following) images.small.hold(following, signal);
    if (hasLargerPreview(file, small)) this.#load('large');
    if (isTall(small) && (step === 0 || Number(file.size) <= UNASKED_BYTES_MAX)) this.#loadOriginal();
  }

  #offerOriginal() {
    setText(this.#status, '');
    this.#stage.replaceChildren(
      textButton(t('Load this image ({size})', { size: byteCount(Number(this.file.size)) }), () => {
        this.#close.focus();
        this.#stage.replaceChildren();
        this.#loadOriginal();
      }),
    );
  }

  #loadOriginal() {
    if (this.#wantsOriginal || SIZES[this.#rank] === 'original') return;
    this.#wantsOriginal = true;
    setText(this.#status, t('Loading the original…'));
    this.#load('original');
  }

  /**
   * @param {keyof typeof images} size
   * @param {() => void} [onTooLarge]
   */
  async #load(size, onTooLarge) {
    const { file } = this;
    const { signal } = this.#shown;
    const image = await retrying(
      () => images[size].hold(file, signal),
      signal,
      (error) => {
        if (size === 'large') return; // the small one stays
        if (error instanceof OnlyOnRequest) onTooLarge?.();
        else if (error instanceof NotShowable)
          setText(
            this.#status,
            t('This image is damaged, too large, or in a format that this browser cannot show. You can download it.'),
          );
        else setText(this.#status, sentences(t('The image could not be loaded.'), explainFileError(error)));
      },
    );
    if (!image) return undefined;
    const element = make('img', { src: image.url, alt: plainName(file.name), draggable: 'false' });
    if (this.#rank >= 0) await element.decode().catch(() => {}); // or the stage would be blank meanwhile
    const rank = SIZES.indexOf(isOriginal(file, image.blob) ? 'original' : size);
    if (signal.aborted || rank <= this.#rank) return undefined;
    if (this.#wantsOriginal ? SIZES[rank] === 'original' : size === 'small') setText(this.#status, '');
    chooseGround(element, images.small.loaded(file.fileId)?.blob ?? image.blob);
    this.#rank = rank;
    // A small preview takes the place that the large one will.
    const factor =
      size === 'small' && hasLargerPreview(file, image) ? LARGE_SIDE / Math.max(image.width, image.height) : 1;
    const width = isTall(image) && SIZES[rank] !== 'original' ? TALL_WIDTH : image.width * factor;
    const scale = Math.floor(TINY_SIDE / Math.max(image.width, image.height));
    element.style.setProperty('--width', `${width}px`);
    if (scale > 1) element.style.setProperty('--scale', String(scale));
    element.classList.toggle('is-tiny', scale > 1);
    this.#stage.classList.toggle('is-tall', isTall(image) && width >= TALL_WIDTH_MIN);
    element.style.setProperty('--ratio', String(image.width / image.height));
    this.#keepingCenter(() => this.#zoom.replaceChildren(element));
    if (!this.#zoom.isConnected) this.#stage.replaceChildren(this.#zoom);
    return image;
  }
}

/**
 * @param {HTMLElement} box that shows `file`
 * @param {StoredFile} file
 * @param {Timeline} [timeline]
 */
export function openViewer(box, file, timeline) {
  current?.close();
  current = new Viewer(box, file, timeline);
}

/** @param {string} fileId */
export const isInAlbum = (fileId) => current?.has(fileId);

export const closed = () => current?.closed;

/** @param {(fileId: string) => boolean} isMeant */
export function closeViewer(isMeant) {
  if (current && isMeant(current.file.fileId)) current.close();
}
