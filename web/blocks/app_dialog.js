// The frame of whatever dialog an app fills. Its band names the app, so that it cannot pass for one of the chat's own.
import { t } from '../languages/translate.js';
import { make } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { avatar, nameElement } from '../people/names.js';
import { lineOf } from './inline.js';
import { objectNodes, paragraph } from './texts.js';

const CONFIRM_ELEMENTS_MAX = 300;

let lastId = 0;

/** An app's own ids never become those of the document. */
export const newId = () => `block-${(lastId += 1)}`;

/**
 * Opens a modal dialog, which is removed when it closes.
 * @type {(botId: string, title: HTMLElement, content: HTMLElement, corner?: HTMLElement) => HTMLDialogElement}
 */
export function openAppDialog(botId, title, content, corner) {
  title.id = newId();
  const source = make(
    'p',
    { id: newId() },
    nameElement(botId, { withId: true }),
    ' ',
    make('small', {}, t('This app gets your answers.')),
  );
  const dialog = make(
    'dialog',
    { class: 'app-dialog', 'aria-labelledby': title.id, 'aria-describedby': source.id },
    make('div', { class: 'app-band' }, avatar(botId), source, corner),
    content,
  );
  dialog.addEventListener('close', () => dialog.remove());
  document.body.appendChild(dialog).showModal();
  return dialog;
}

/** @type {(botId: string, confirm: import('./json.js').Json) => Promise<boolean>} */
export function confirmedForApp(botId, confirm) {
  const title = make('h2', { dir: 'auto' }, lineOf(confirm.title) || t('Are you sure?'));
  const text = Object.assign(paragraph(objectNodes(confirm.text, { left: CONFIRM_ELEMENTS_MAX })), { id: newId() });
  const deny = button(lineOf(confirm.deny) || t('Cancel'), () => dialog.close());
  const agree = button(
    lineOf(confirm.confirm) || t('OK'),
    () => dialog.close('yes'),
    confirm.style === 'danger' ? 'button danger' : 'button primary',
  );
  const dialog = openAppDialog(
    botId,
    title,
    make(
      'div',
      { class: 'app-form' },
      make('div', { class: 'app-body' }, title, text),
      make('div', { class: 'app-foot' }, deny, agree),
    ),
  );
  dialog.setAttribute('aria-describedby', `${dialog.getAttribute('aria-describedby')} ${text.id}`);
  deny.focus();
  return new Promise((done) => {
    dialog.addEventListener('close', () => done(dialog.returnValue === 'yes'));
  });
}
