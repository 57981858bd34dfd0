// Saves the original of a photo, or passes it to another app. A dialog shows the download.
import { openDialog } from '../lib/dialog.js';
import { make, setText } from '../lib/dom.js';
import { saveBlob } from './file_saves.js';
import { explainFileError, fileNameElement, plainName } from './file_words.js';
import { byteCount } from '../lib/format.js';
import { button } from '../lib/forms.js';
import { essenceOf } from './media_types.js';
import { loadOriginal, retrying } from './previews.js';
import { sentences, t } from '../languages/translate.js';

/** @type {{fileId: string, dialog: HTMLDialogElement} | null} */
let current = null;

/**
 * @param {import('../raftogram.js').StoredFile} file
 * @param {'Save' | 'Share'} verb
 */
export async function openExport(file, verb) {
  const controller = new AbortController();
  const { signal } = controller;
  const status = make('p', { class: 'file-facts' }, t('Downloading…'));
  const dialog = openDialog(
    'export-dialog',
    verb === 'Save' ? t('Save photo') : t('Share photo'),
    fileNameElement(file.name),
    status,
  );
  current?.dialog.close();
  current = { fileId: file.fileId, dialog };
  dialog.addEventListener('close', () => {
    controller.abort();
    if (current?.dialog === dialog) current = null;
  });
  const tell = (/** @type {string} */ words, hasFailed = false) => {
    status.setAttribute('role', hasFailed ? 'alert' : 'paragraph');
    setText(status, words);
  };
  /** @param {{loaded: number}} progress */
  const onProgress = ({ loaded }) =>
    tell(t('{size} of {total}', { size: byteCount(loaded), total: byteCount(Number(file.size)) }));
  const blob = await retrying(
    () => loadOriginal(file, { signal, onProgress }),
    signal,
    (error) => tell(sentences(t('Not downloaded.'), explainFileError(error)), true),
  );
  if (!blob) return;
  const save = () => {
    saveBlob(blob, file.name);
    dialog.close();
  };
  const share = () =>
    navigator
      .share({ files: [new File([blob], plainName(file.name), { type: essenceOf(file) })] })
      .catch((error) => {
        if (error.name !== 'AbortError') throw error;
      })
      .then(() => dialog.close());
  // A browser shares only within seconds of a tap, which the download may have outlasted.
  const askAgain = () => {
    const again = button(
      t('Share|verb'),
      () => share().catch(() => tell(t('The browser cannot share this photo. Save it instead.'), true)),
      'button primary',
    );
    tell(t('The photo is ready.'));
    dialog.append(make('menu', {}, button(t('Save'), save), again));
    again.focus();
  };
  if (verb === 'Save') save();
  else share().catch(askAgain);
}

/** @param {(fileId: string) => boolean} isMeant */
export function closeExport(isMeant) {
  if (current && isMeant(current.fileId)) current.dialog.close();
}
