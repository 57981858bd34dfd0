// A dialog that plays video and audio, and opens the file of a #file= link. A player cannot send the user's token, so
// the whole file is fetched first.
import { openDialog } from '../lib/dialog.js';
import { make, part, setText } from '../lib/dom.js';
import { byteCount } from '../lib/format.js';
import { button } from '../lib/forms.js';
import { documentKind, openAction } from './documents.js';
import { saveBlob } from './file_saves.js';
import { explainFileError, fileNameElement, plainName } from './file_words.js';
import { chooseGround, isTall, openImage } from './image_cache.js';
import { essenceOf, isImage, isUnknown, playable, playerOf, recognize } from './media_types.js';
import { hasVideoTrack } from './video_tracks.js';
import { sentences, t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {{fileId: string, name: string, contentType: string}} Described */

const FILE_ID = /^[\da-f]+$/i;
// A node does not tell these apart, so that an id reveals nothing.
const NOT_FOUND = t('This file was deleted, or it is in a conversation that you cannot read.');

class FileDialog {
  #facts = make('p', { class: 'file-facts' }, t('Loading…'));
  #stage = make('div');
  #actions = make('menu');
  #closing = new AbortController();
  #url = '';
  #dialog;

  /** @param {string} name */
  constructor(name) {
    this.#dialog = openDialog('file-dialog', plainName(name), this.#stage, this.#facts, this.#actions);
    this.#dialog.addEventListener('close', () => this.close());
  }

  close() {
    this.#closing.abort();
    this.#dialog.close();
    this.#dialog.remove(); // which also stops the player
    URL.revokeObjectURL(this.#url);
  }

  /**
   * @param {Client} client
   * @param {string} fileId
   */
  async load(client, fileId) {
    if (!FILE_ID.test(fileId)) {
      this.#warn(t('This link is incomplete or damaged.'));
      return;
    }
    const { signal } = this.#closing;
    let file = { name: '', contentType: '' };
    try {
      const blob = await client.download(fileId, {
        signal,
        onFile: (described) => {
          file = described;
          part('file-dialog-title').replaceChildren(fileNameElement(file.name));
        },
        onProgress: ({ loaded, total }) =>
          setText(this.#facts, t('{size} of {total}', { size: byteCount(loaded), total: byteCount(total) })),
      });
      setText(this.#facts, byteCount(blob.size));
      this.#actions.append(
        make(
          'li',
          {},
          button(t('Download|verb'), () => saveBlob(blob, file.name)),
        ),
      );
      await this.#show(blob, { ...file, fileId });
    } catch (error) {
      const { reason } = /** @type {any} */ (error);
      this.#warn(
        ['FILE_NOT_FOUND', 'INVALID_FIELD'].includes(reason)
          ? NOT_FOUND
          : sentences(t('The file was not loaded.'), explainFileError(error)),
      );
    }
    if (signal.aborted) this.close();
  }

  /**
   * @param {Blob} blob
   * @param {Described} file
   */
  async #show(blob, file) {
    if (isUnknown(file)) await recognize(file.fileId, blob);
    const kind = playerOf(file);
    if (documentKind(file)) {
      this.#actions.prepend(openAction(/** @type {any} */ (file), blob, () => this.close()));
    } else if (kind) {
      this.#url = URL.createObjectURL(playable(file, blob));
      this.#play(kind, blob, plainName(file.name));
    } else if (isImage(file)) {
      await this.#showImage(blob, file);
    }
  }

  /**
   * @param {string} kind
   * @param {Blob} blob
   * @param {string} name
   */
  #play(kind, blob, name) {
    const player = make(kind, { src: this.#url, controls: '', autoplay: '', playsinline: '', 'aria-label': name });
    const giveUp = () => {
      player.remove();
      this.#warn(t('This browser cannot play the file. Download it instead.'));
      this.#actions.querySelector('button')?.focus();
    };
    player.addEventListener('error', giveUp);
    // A browser that lacks the codec of the frames, such as HEVC, plays the sound and reports no error.
    player.addEventListener('loadeddata', async () => {
      if (player.videoWidth !== 0) return;
      if (await hasVideoTrack(blob)) giveUp();
      else if (player.isConnected) this.#play('audio', blob, name);
    });
    this.#stage.replaceChildren(player);
    player.focus();
  }

  /**
   * @param {Blob} blob
   * @param {Described} file
   */
  async #showImage(blob, file) {
    const image = await openImage(blob, essenceOf(file)).catch(() => null);
    if (!image) {
      this.#warn(
        t('This image is damaged, too large, or in a format that this browser cannot show. You can download it.'),
      );
      return;
    }
    this.#url = image.url;
    chooseGround(this.#stage, blob);
    if (isTall(image)) Object.assign(this.#stage, { className: 'is-tall', tabIndex: 0 });
    this.#stage.append(make('img', { src: image.url, alt: plainName(file.name) }));
  }

  /** @param {string} words */
  #warn(words) {
    this.#facts.setAttribute('role', 'alert');
    setText(this.#facts, words);
  }
}

/** @type {{dialog: FileDialog, fileId: string, isOfMessage: boolean} | null} */
let shown = null;

/**
 * @param {Client} client
 * @param {{fileId: string, name?: string}} file
 */
export function openFileDialog(client, { fileId, name }) {
  shown?.dialog.close();
  shown = { dialog: new FileDialog(name ?? t('File')), fileId, isOfMessage: name !== undefined };
  shown.dialog.load(client, fileId);
}

/**
 * The file of a link stays open, because the page need not show its message.
 * @param {(fileId: string) => boolean} isMeant
 */
export function closeFileDialog(isMeant) {
  if (!shown?.isOfMessage || !isMeant(shown.fileId)) return;
  shown.dialog.close();
  shown = null;
}
