// The actions of a message on a touch screen: a long press opens them as a sheet at the bottom of the screen.
import { canSharePhoto } from '../files/attachments.js';
import { icon, make, part } from '../lib/dom.js';
import { excerptNodes } from '../markup/excerpt.js';
import { messageExcerpt } from './excerpts.js';
import { nameElement } from '../people/names.js';
import { authorOf } from '../lib/story.js';
import { t } from '../languages/translate.js';

/** @typedef {{action?: string, reaction?: string, verb?: 'Save' | 'Share'}} Choice `verb` is about the photo */

const TOAST_MS = 1500;
const QUICK_REACTIONS = ['👍', '❤️', '😂', '🎉', '👀'];

/**
 * Offers what the row's own buttons do, with their names.
 * @param {import('./message_rows.js').Row} row
 * @param {import('./transcript.js').View} view
 * @param {import('../raftogram.js').StoredFile} [photo] the one that was pressed
 * @returns {Promise<Choice | null>}
 */
export function chooseAction({ element, thread }, view, photo) {
  const { message } = view;
  const dialog = make('dialog', {
    id: 'action-sheet',
    class: 'action-sheet',
    'aria-label': t('Message actions'),
    tabindex: '-1',
  });
  /** @type {Choice | null} */
  let chosen = null;
  /** @type {(choice: Choice, attributes: object, ...children: Array<Node | string>) => HTMLElement} */
  const button = (choice, attributes, ...children) => {
    const made = make('button', { type: 'button', ...attributes }, ...children);
    made.addEventListener('click', () => {
      chosen = choice;
    });
    return made;
  };
  const item = (/** @type {string} */ action, /** @type {string} */ label, iconName = action) =>
    button({ action }, { class: `sheet-item is-${action}` }, icon(iconName), label);
  const offered = new Map(
    [...element.querySelectorAll(':scope > .actions > button')].map((own) => [
      own.getAttribute('data-action') ?? '',
      own.getAttribute('aria-label') ?? '',
    ]),
  );
  const mayReact = offered.delete('react');
  const partners = new Map(); // the sheet has no room for more rows
  if (offered.delete('forward')) partners.set('copy', item('forward', t('Forward|verb')));
  if (offered.delete('remind')) partners.set('save', item('remind', t('Remind me'), 'clock'));
  if (offered.has('pin') && offered.delete('shortcut')) partners.set('pin', item('shortcut', t('App shortcuts')));
  const mayDelete = offered.delete('delete');
  dialog.append(
    make(
      'div',
      { class: 'sheet-body' },
      make(
        'p',
        { class: 'sheet-subject line' },
        nameElement(authorOf(message)),
        ' ',
        make('bdi', {}, ...excerptNodes(messageExcerpt(view))),
      ),
      mayReact
        ? make(
            'div',
            { class: 'sheet-reactions' },
            ...QUICK_REACTIONS.map((reaction) => button({ reaction }, {}, reaction)),
            button({ action: 'react' }, { 'aria-label': t('React with another emoji') }, icon('react')),
          )
        : null,
      photo
        ? make(
            'div',
            { class: 'sheet-pair' },
            button({ verb: 'Save' }, { class: 'sheet-item' }, icon('down'), t('Save photo')), // not translated: `verb` is a code
            canSharePhoto(photo)
              ? button({ verb: 'Share' }, { class: 'sheet-item' }, icon('share'), t('Share photo')) // not translated: `verb` is a code
              : null,
          )
        : null,
      ...[...offered].map(([action, label]) =>
        partners.has(action)
          ? make('div', { class: 'sheet-pair' }, partners.get(action), item(action, label))
          : item(action, label),
      ),
      message.text ? item('copy-text', t('Copy text'), 'file') : null,
      thread > 0 || photo ? null : item('jump', t('Jump to a date'), 'calendar'),
      mayDelete ? item('delete', t('Delete')) : null,
      button({}, { class: 'sheet-item' }, icon('close'), t('Cancel')),
    ),
  );
  // Lifting the finger that opened the sheet may click on it. A click by keyboard has no `detail`.
  let isTouched = false;
  dialog.addEventListener('pointerdown', () => {
    isTouched = true;
  });
  dialog.addEventListener('click', (/** @type {MouseEvent} */ event) => {
    if (!isTouched && event.detail > 0) chosen = null;
    else if (chosen || event.target === dialog) dialog.close();
  });
  dialog.addEventListener('contextmenu', (/** @type {Event} */ event) => event.preventDefault());
  document.body.append(dialog);
  dialog.showModal();
  dialog.focus();
  return new Promise((done) => {
    dialog.addEventListener('close', () => {
      dialog.remove();
      done(chosen);
    });
  });
}

/**
 * Reports the result of an action whose button has gone with the sheet.
 * @param {string} text
 */
export function toast(text) {
  const element = make('p', { class: 'toast', role: 'alert' }, text);
  part('notice-rows').append(element);
  setTimeout(() => element.remove(), TOAST_MS);
}
