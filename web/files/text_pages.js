// A text file as pages of the document viewer.
import { make } from '../lib/dom.js';
import { byteCount } from '../lib/format.js';
import { decodeText, NotReadable, pageStarts, rowsOf } from './text_lines.js';
import { sentences, t } from '../languages/translate.js';

export const TEXT_BYTES_MAX = 16 * 1024 * 1024;

/**
 * @param {Blob} blob the file, or its first TEXT_BYTES_MAX
 * @param {number} size of the whole file
 * @returns {Promise<import('./document_viewer.js').Pages>}
 */
export async function openText(blob, size) {
  const isCut = size > TEXT_BYTES_MAX;
  const { text, note } = await decodeText(blob.slice(0, TEXT_BYTES_MAX), isCut);
  if (text === '') throw new NotReadable(t('This file is empty.'));
  const starts = pageStarts(text);
  const limit = t('Only the first {size} are shown. Download the file for the rest.', {
    size: byteCount(TEXT_BYTES_MAX),
  });
  return {
    count: starts.length,
    async draw(number) {
      const rows = rowsOf(text, starts[number - 1], starts[number]?.offset);
      const element = make(
        'div',
        { class: 'text-page', dir: 'ltr' },
        ...rows.map((row) => make('div', { 'data-line': row.number }, `${row.text}\n`)),
      );
      element.style.setProperty('--digits', String(String(starts[number - 1].number + rows.length).length));
      return { element, note: sentences(isCut ? limit : '', note) };
    },
  };
}
