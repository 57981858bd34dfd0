// Saves files to the user's disk. A plain link cannot send the user's token, so they are fetched first.
import { make, setText } from '../lib/dom.js';
import { explainFileError, plainName } from './file_words.js';
import { byteCount } from '../lib/format.js';
import { loadOriginal } from './previews.js';
import { TaskQueue } from '../lib/task_queue.js';
import { sentences, t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').StoredFile} StoredFile */

const URL_KEPT_MS = 30000; // the browser does not tell when it has read the blob

const queue = new TaskQueue(2);
/** @type {Map<string, AbortController>} by file id */
const running = new Map();

/**
 * Reaches every place that shows the file: its message may have been drawn again meanwhile.
 * @param {StoredFile} file
 * @param {string} words
 */
function report({ fileId }, words, hasFailed = false) {
  for (const facts of document.querySelectorAll(`.file-facts[data-file-id="${CSS.escape(fileId)}"]`)) {
    if (hasFailed) facts.setAttribute('role', 'alert');
    else facts.removeAttribute('role');
    facts.setAttribute('title', words);
    setText(facts, words);
  }
}

/**
 * @param {Blob} blob of the type application/octet-stream, so that its URL cannot be opened as a page
 * @param {string} name
 */
export function saveBlob(blob, name) {
  const href = URL.createObjectURL(blob);
  make('a', { href, download: plainName(name) }).click();
  setTimeout(() => URL.revokeObjectURL(href), URL_KEPT_MS);
}

/** @param {StoredFile} file */
async function save(file) {
  const controller = new AbortController();
  const { signal } = controller;
  const size = byteCount(Number(file.size));
  /** @param {{loaded: number}} progress */
  const onProgress = ({ loaded }) =>
    report(file, t('{size} of {total}. Press to cancel', { size: byteCount(loaded), total: size }));
  running.set(file.fileId, controller);
  onProgress({ loaded: 0 });
  try {
    saveBlob(await queue.run(signal, () => loadOriginal(file, { signal, onProgress })), file.name);
    report(file, size);
  } catch (error) {
    report(file, signal.aborted ? size : sentences(t('Not downloaded.'), explainFileError(error)), !signal.aborted);
  } finally {
    running.delete(file.fileId);
  }
}

/**
 * Starts the download, or cancels it.
 * @param {StoredFile} file
 */
export function toggleSave(file) {
  if (running.has(file.fileId)) running.get(file.fileId)?.abort();
  else save(file);
}

/** @param {(fileId: string) => boolean} isMeant */
export function cancelSaves(isMeant) {
  for (const [fileId, controller] of running) if (isMeant(fileId)) controller.abort();
}
