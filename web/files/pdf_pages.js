// A PDF as pages of the document viewer, drawn by pdf.js. Nothing in the file runs: the scripting sandbox, forms and
// links of pdf.js are not shipped or not used.
import { make } from '../lib/dom.js';
import { download } from '../lib/download.js';
import { NotReadable } from './text_lines.js';
import { t } from '../languages/translate.js';

// bundle.cmake replaces this path. No file is named by a literal one, so the service worker does not fetch them ahead.
const FOLDER = new URL('../vendor/pdfjs/', import.meta.url).href;
const CANVAS_PIXELS_MAX = 12_000_000; // iOS refuses a canvas of more than 16 million
const SHARPNESS_MIN = 2; // pixels for each CSS pixel

/** Waits for a connection, because a browser may never repeat an import that has failed. */
async function loadLibrary() {
  const texts = await Promise.all([download(`${FOLDER}pdf.js`), download(`${FOLDER}pdf_worker.js`)]);
  if (texts.includes('')) throw new NotReadable(t('The PDF viewer could not be loaded. Reload the page.'));
  // eslint-disable-next-line no-restricted-syntax -- it does not depend on the top-level await for the catalog
  const library = await import(`${FOLDER}pdf.js`);
  library.GlobalWorkerOptions.workerSrc = `${FOLDER}pdf_worker.js`;
  return library;
}

/** @param {{name: string}} error */
function refuse({ name }) {
  throw new NotReadable(
    name === 'PasswordException'
      ? t('This PDF is protected by a password. Download it to open it.')
      : t('This PDF is damaged, or is not a PDF. You can download it.'),
  );
}

/**
 * The text lies invisibly over the picture, for selecting, finding and screen readers.
 * @param {any} library
 * @param {any} page
 * @param {number} width in CSS pixels
 * @param {AbortSignal} signal
 */
async function drawPage(library, page, width, signal) {
  const viewport = page.getViewport({ scale: width / page.getViewport({ scale: 1 }).width });
  const sharpness = Math.min(
    Math.max(window.devicePixelRatio, SHARPNESS_MIN),
    Math.sqrt(CANVAS_PIXELS_MAX / (viewport.width * viewport.height)),
  );
  const sharp = page.getViewport({ scale: viewport.scale * sharpness });
  const canvas = make('canvas', { width: Math.ceil(sharp.width), height: Math.ceil(sharp.height) });
  const container = make('div', { class: 'pdf-text' });
  const element = make('div', { class: 'pdf-page', dir: 'ltr' }, canvas, container);
  element.style.setProperty('--total-scale-factor', String(viewport.scale * viewport.userUnit));
  Object.assign(element.style, { width: `${viewport.width}px`, height: `${viewport.height}px` });
  signal.throwIfAborted();
  const picture = page.render({ canvas, viewport: sharp });
  const text = new library.TextLayer({ textContentSource: page.streamTextContent(), container, viewport });
  signal.addEventListener('abort', () => {
    picture.cancel();
    text.cancel();
  });
  await Promise.all([picture.promise, text.render().catch(() => {})]).finally(() => page.cleanup());
  const sides = [`${viewport.width}px`, `${viewport.height}px`];
  [container.style.width, container.style.height] = viewport.rotation % 180 === 0 ? sides : sides.reverse();
  return element;
}

/**
 * @param {Promise<Blob>} loading pdf.js loads meanwhile
 * @param {AbortSignal} signal ends its worker
 * @returns {Promise<import('./document_viewer.js').Pages>}
 */
export async function openPdf(loading, signal) {
  const [library, data] = await Promise.all([loadLibrary(), loading.then((blob) => blob.arrayBuffer())]);
  signal.throwIfAborted();
  let note = '';
  // The character maps for East Asian fonts are not shipped: they are larger than pdf.js, and few PDFs need them.
  class BinaryDataFactory {
    /** @param {{kind: string}} wanted */
    async fetch({ kind }) {
      if (kind === 'cMapUrl')
        note = t('Some text is missing, because its font is not in the PDF. Download it instead.');
      throw new Error(kind);
    }
  }
  // WebAssembly would need a weaker Content-Security-Policy, so scans are decoded by the scripts in `wasmUrl`.
  const task = library.getDocument({ data, BinaryDataFactory, useWasm: false, wasmUrl: FOLDER, verbosity: 0 });
  signal.addEventListener('abort', () => task.destroy());
  const pdf = await task.promise.catch(refuse);
  return {
    count: pdf.numPages,
    isScaled: true,
    async draw(number, width, drawing) {
      const element = await pdf
        .getPage(number)
        .then((/** @type {unknown} */ page) => drawPage(library, page, width, drawing))
        .catch(refuse);
      return { element, note };
    },
  };
}
