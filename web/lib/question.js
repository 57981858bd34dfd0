// Asks for what an action needs, in a dialog that closes once the action has succeeded.
import { openDialog } from './dialog.js';
import { make } from './dom.js';
import { form } from './forms.js';

/**
 * @param {{id: string, title: string, text: string, submit: string, look?: string, action: () => Promise<unknown>}} question
 * @param {...(Node | null)} fields
 * @returns {Promise<void>} resolves when the dialog has closed, in whichever way
 */
export function askAndDo({ id, title, text, submit, look, action }, ...fields) {
  const run = async () => {
    await action();
    dialog.close();
  };
  const dialog = openDialog(
    `${id}-dialog`,
    title,
    make('p', { class: 'part-note' }, text),
    form({ id: `${id}-form`, submit, look, action: run }, ...fields),
  );
  /** @type {HTMLElement | null} */ (dialog.querySelector('input, select'))?.focus();
  return new Promise((done) => {
    dialog.addEventListener('close', () => done());
  });
}
