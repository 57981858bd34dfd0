// Names of files and errors about them, as people read them.
import { make } from '../lib/dom.js';
import { byteCount, explain } from '../lib/format.js';
import { lengthOf } from '../voice/clock.js';
import { t, tn } from '../languages/translate.js';

// Invisible characters, among them those that reverse the text. Joiners belong to ordinary spelling and to emoji.
const INVISIBLE = /(?![\u200c\u200d])[\p{Cc}\p{Cf}]/gu;
const BLANKS = /[\s\u115f\u1160\u2800\u3164\uffa0]+/gu;
const EXTENSION = /\.[^.\s]{1,16}[.\s]*$/u;

/**
 * The name with nothing in it that could hide or fake its extension.
 * @param {string} name
 */
export const plainName = (name) => name.replace(INVISIBLE, '\ufffd').replace(BLANKS, ' ').trim() || 'file';

/**
 * A long name is shortened in the middle, and the extension is always at the right.
 * @param {string} name
 * @returns {HTMLElement}
 */
export function fileNameElement(name) {
  const plain = plainName(name);
  const extension = EXTENSION.exec(plain)?.[0] ?? '';
  return make(
    'span',
    { class: 'file-name', dir: 'ltr', title: plain },
    make('bdi', {}, plain.slice(0, plain.length - extension.length)),
    make('bdi', { dir: 'ltr' }, extension),
  );
}

/**
 * What a file is called where it is only named.
 * @param {{name: string, durationMs?: number}} file
 */
export const fileLabel = ({ name, durationMs }) =>
  durationMs ? t('Voice message ({duration})', { duration: lengthOf({ durationMs }) }) : plainName(name);

/**
 * Stands for a message that has no text.
 * @param {{name: string, durationMs?: number}[]} files
 */
export function filesExcerpt(files) {
  if (files.length === 0) return '';
  const file = fileLabel(files[0]);
  return files.length > 1 ? tn('{file} and {count} more', '{file} and {count} more', files.length - 1, { file }) : file;
}

/**
 * Describes an error as explain() does.
 * @param {any} error of an upload, a download, or a message with files
 * @returns {string}
 */
export function explainFileError(error) {
  if (error.obstacle) return error.obstacle; // shell/obstacle_notice.js has found the cause
  switch (error.reason) {
    case 'FILES_DISABLED':
      return t('Files are switched off on this server.');
    case 'FILE_TOO_LARGE':
      return error.data?.maxBytes
        ? t('It is larger than the limit of {size}.', { size: byteCount(Number(error.data.maxBytes)) })
        : t('It is too large for this server.');
    case 'FILE_QUOTA':
      return t('There is no space for more of your files right now. Try again in an hour, or ask an admin.');
    case 'DISK_FULL':
      return t('The server has run out of space for files. Tell an admin.');
    case 'FILE_STORE_UNAVAILABLE':
      return t('Files cannot be reached right now. Try again in a moment.');
    case 'CORRUPT':
      return t('The stored file is damaged or missing, and an admin has to restore it.');
    case 'FILE_NOT_FOUND':
      return t('The file was deleted or has expired.');
    case 'FILE_UNREADABLE':
      return t('It is a folder, or has changed since you chose it.');
    case 'FILE_LOST':
      return t('This browser could not keep the file. Attach it again.');
    case 'LOCATION_KEPT':
      return t('This photo or video may tell where it was taken, and that could not be removed.');
    case 'TIMEOUT':
    case 'CONNECTION_LOST':
    case 'UPLOAD_STALLED':
      return t('The connection was lost.');
    case 'UPLOAD_BLOCKED':
      return t('Messages reach the server, but uploads do not. Try another network, or tell an admin.');
    default:
      return error.data?.httpStatus
        ? t('A proxy in front of the server has responded with the error {status}. If that continues, tell an admin.', {
            status: String(error.data.httpStatus),
          })
        : explain(error);
  }
}
