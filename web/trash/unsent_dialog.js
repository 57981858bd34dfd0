// Shows what the user had not sent when a conversation went away, so that they can copy or save it.
import { openDialog } from '../lib/dialog.js';
import { make } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { plainName } from '../files/file_words.js';
import { saveCopy } from '../files/upload_row.js';
import { t } from '../languages/translate.js';

/** @typedef {{name: string, copy: Promise<File | undefined>}} UnsentFile */

/** @param {UnsentFile} file */
function fileLine({ name, copy }) {
  const line = make('p', {});
  copy.then((file) =>
    line.append(
      file
        ? button(t('Save {file}', { file: plainName(name) }), () => saveCopy(file, name), 'text-button')
        : t('{file} was not kept.', { file: plainName(name) }),
    ),
  );
  return line;
}

/**
 * @param {{texts: string[], files: UnsentFile[], isStored: boolean, discard: () => void}} unsent `isStored`: the browser keeps it over a reload
 */
export function openUnsent({ texts, files, isStored, discard }) {
  const field = make(
    'textarea',
    { id: 'unsent-text', readonly: '', dir: 'auto', rows: '8', 'aria-label': t('Unsent text') },
    texts.join('\n\n'),
  );
  field.hidden = texts.length === 0;
  const note = isStored
    ? t('This browser keeps it until you discard it, in case the channel comes back.')
    : t('Copy or save what you need. It is gone once you reload or close this tab.');
  const dialog = openDialog(
    'unsent-dialog',
    t('What you had not sent'),
    make('p', { class: 'part-note' }, note),
    field,
    ...files.map(fileLine),
    make(
      'menu',
      {},
      make(
        'li',
        {},
        button(t('Discard it'), () => {
          dialog.close();
          discard();
        }),
      ),
    ),
  );
  field.focus();
  field.select();
}
