// Shows what the user had not sent when a conversation went away, so that they can copy it.
import { openDialog } from '../lib/dialog.js';
import { make } from '../lib/dom.js';
import { button } from '../lib/forms.js';

/**
 * @param {{texts: string[], isStored: boolean, discard: () => void}} unsent `isStored`: the browser keeps it over a reload
 */
export function openUnsent({ texts, isStored, discard }) {
  const field = make('textarea', { id: 'unsent-text', readonly: '', dir: 'auto', rows: '8', 'aria-label': 'Unsent text' }, texts.join('\n\n'));
  const note = isStored ? 'This browser keeps it until you discard it, in case the channel comes back.' : 'Copy what you need. It is gone once you reload or close this tab.';
  const dialog = openDialog('unsent-dialog', 'What you had not sent', make('p', { class: 'part-note' }, note), field,
    make('menu', {}, make('li', {}, button('Discard it', () => {
      dialog.close();
      discard();
    }))));
  field.focus();
  field.select();
}
