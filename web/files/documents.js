// Text files and PDFs in a message. Their first lines and their viewer load on demand.
import { icon, make } from '../lib/dom.js';
import { plainName } from './file_words.js';
import { essenceOf } from './media_types.js';
import { onDemand } from '../lib/on_demand.js';
import { t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').StoredFile} StoredFile */

// Browsers know no type for most source code, or a wrong one: video for .ts, and Excel's for .csv.
const TEXT_NAME =
  /(?:\.(?:txt|log(?:\.[\d-]+)?|out|md|[ct]sv|jsonl?|ya?ml|toml|ini|cfg|conf|env|properties|xml|svg|html?|s?css|[cm]?[jt]sx?|[ch](?:pp)?|cc|cs|go|rs|py|rb|php|java|kt|swift|sh|ps1|bat|sql|tf|proto|diff|patch)|^(?:docker|make)file)$/i;
const TEXT_TYPE = /^text\/(?!rtf)|[/+](?:json|xml|yaml)$/;
const SHORT_BYTES_MAX = 64; // such a file gets the height of two lines

const withExcerpts = onDemand(() => import('./text_excerpt.js'), { isOptional: true });
const withViewer = onDemand(() => import('./document_viewer.js'), {
  sheet: [new URL('./image_viewer.css', import.meta.url), new URL('./document_viewer.css', import.meta.url)],
});
/** @type {typeof import('./document_viewer.js') | null} once it has been used */
let viewer = null;

/** @param {import('./media_types.js').Typed} file */
export function documentKind(file) {
  const { name = '' } = file;
  if (essenceOf(file) === 'application/pdf' || /\.pdf$/i.test(name)) return 'pdf';
  return TEXT_NAME.test(name) || TEXT_TYPE.test(essenceOf(file)) ? 'text' : undefined;
}

/**
 * @param {StoredFile} file
 * @param {Blob} [blob] its bytes, if a link has loaded them
 */
export const openDocument = (file, blob) =>
  withViewer((module) => {
    viewer = module;
    viewer.openDocumentViewer(file, blob);
  });

/** @type {(file: StoredFile, blob: Blob, closeDialog: () => void) => HTMLElement} For the dialog of a link. */
export function openAction(file, blob, closeDialog) {
  const button = make('button', { type: 'button', class: 'button' }, t('Open|verb'));
  button.addEventListener('click', () => {
    closeDialog();
    openDocument(file, blob);
  });
  return make('li', {}, button);
}

/** @param {(fileId: string) => boolean} isMeant */
export const closeDocument = (isMeant) => viewer?.closeDocumentViewer(isMeant);

/**
 * @param {StoredFile} file
 * @param {HTMLElement} text its name and size
 * @param {HTMLElement} save the button that downloads it
 */
export function documentCard(file, text, save) {
  const title = t('Open {file}', { file: plainName(file.name) });
  const open = make(
    'button',
    { type: 'button', class: 'file-card', title, 'aria-haspopup': 'dialog' },
    make('span', { class: 'file-icon' }, icon('file', t('Open|verb'))),
    text,
  );
  const card = make('div', { class: 'file-box' }, open, save);
  open.addEventListener('click', () => openDocument(file));
  if (documentKind(file) === 'text' && Number(file.size) > 0) {
    const excerpt = make('text-excerpt', { class: 'text-excerpt' });
    excerpt.classList.toggle('is-short', Number(file.size) <= SHORT_BYTES_MAX);
    card.append(Object.assign(excerpt, { file }));
    withExcerpts(() => {});
  }
  return card;
}
