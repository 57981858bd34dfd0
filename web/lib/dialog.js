// A modal dialog with a title and a button that closes it.
import { icon, make } from './dom.js';
import { button } from './forms.js';
import { t } from '../languages/translate.js';

/**
 * Opens a modal dialog, which is removed when it closes.
 * @param {string} id
 * @param {string} title
 * @param {...(Node | null)} content
 * @returns {HTMLDialogElement}
 */
export function openDialog(id, title, ...content) {
  const close = button('', () => dialog.close(), 'icon-button');
  close.setAttribute('aria-label', t('Close'));
  close.append(icon('close'));
  /** @type {HTMLDialogElement} */
  const dialog = make(
    'dialog',
    { id, class: 'conversation-dialog', 'aria-labelledby': `${id}-title` },
    make('div', { class: 'dialog-head' }, make('h2', { id: `${id}-title` }, title), close),
    ...content,
  );
  dialog.addEventListener('close', () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}
