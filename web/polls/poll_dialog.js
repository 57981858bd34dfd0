// Completes a poll whose question or options are missing from what was typed.
import { make } from '../lib/dom.js';
import { button, field } from '../lib/forms.js';
import { pollText } from './polls.js';
import { isComplete, typedPoll } from './typed_poll.js';
import { sentences, t } from '../languages/translate.js';

/** @typedef {import('./polls.js').Poll} Poll */

/** @type {{key: string, poll: Poll} | null} what was in the dialog when it was cancelled, and what had opened it */
let cancelled = null;

/**
 * Resolves to the text of the message, or to '' if the user cancels.
 * @param {Poll} typed
 * @returns {Promise<string>}
 */
export async function askForPoll(typed) {
  const key = pollText(typed);
  const begun = cancelled?.key === key ? cancelled.poll : typed;
  const question = make('input', {
    id: 'poll-question',
    required: '',
    dir: 'auto',
    autocomplete: 'off',
    value: begun.question,
  });
  const options = make(
    'textarea',
    { id: 'poll-options', required: '', dir: 'auto', rows: '5' },
    begun.options.join('\n'),
  );
  const problem = make(
    'p',
    { class: 'form-error', role: 'alert', hidden: '' },
    t('A poll needs a question and 2 to 10 options, without blocks of code.'),
  );
  const read = () => ({ question: question.value.trim(), options: typedPoll(`?\n${options.value}`).options });
  const form = make(
    'form',
    { method: 'dialog' },
    make('h2', { id: 'poll-dialog-title' }, t('New poll')),
    field(t('Question'), question),
    field(
      t('Options|of a poll'),
      options,
      sentences(t('One on each line. Everybody sees who has voted for what.'), t('Several choices are allowed.')),
    ),
    problem,
    make(
      'menu',
      {},
      make(
        'li',
        {},
        button(t('Cancel'), () => dialog.close()),
      ),
      make('li', {}, make('button', { type: 'submit', class: 'button primary', value: 'post' }, t('Post the poll'))),
    ),
  );
  form.addEventListener('submit', (/** @type {Event} */ event) => {
    problem.hidden = isComplete(read());
    if (!problem.hidden) event.preventDefault();
  });
  const dialog = make('dialog', { id: 'poll-dialog', 'aria-labelledby': 'poll-dialog-title' }, form);
  document.body.append(dialog);
  dialog.showModal();
  if (begun.question) options.focus();
  await new Promise((done) => {
    dialog.addEventListener('close', done);
  });
  dialog.remove();
  cancelled = dialog.returnValue === 'post' ? null : { key, poll: read() };
  return cancelled ? '' : pollText(read());
}
