// Asks before an action that cannot be undone.
import { make } from './dom.js';
import { t } from '../languages/translate.js';

/**
 * @param {{title: string, text: string, quote?: string | Node, action: string}} question `quote` shows what it is about, and
 *   `action` labels the button that confirms
 * @param {AbortSignal} [signal] withdraws it
 * @returns {Promise<boolean>}
 */
export function confirmed({ title, text, quote, action }, signal) {
  const dialog = make(
    'dialog',
    { id: 'confirm-dialog', 'aria-labelledby': 'confirm-title', 'aria-describedby': 'confirm-text' },
    make(
      'form',
      { method: 'dialog' },
      make('h2', { id: 'confirm-title', dir: 'auto' }, title),
      quote ? make('blockquote', { class: 'confirm-quote', dir: 'auto' }, quote) : null,
      make('p', { id: 'confirm-text' }, text),
      make(
        'menu',
        {},
        make('li', {}, make('button', { type: 'submit', class: 'button', value: '', autofocus: '' }, t('Cancel'))),
        make('li', {}, make('button', { type: 'submit', class: 'button danger', value: 'yes' }, action)),
      ),
    ),
  );
  document.body.append(dialog);
  dialog.showModal();
  signal?.addEventListener('abort', () => dialog.close());
  return new Promise((done) => {
    dialog.addEventListener('close', () => {
      dialog.remove();
      done(dialog.returnValue === 'yes');
    });
  });
}
