// The actions of a message in words: a menu for a mouse or a keyboard, and a sheet at the bottom of a touch screen.
import { canSharePhoto } from '../files/attachments.js';
import { icon, make, part } from '../lib/dom.js';
import { makeMenu, showMenu } from '../lib/menu.js';
import { isSingleKey } from '../lib/shortcuts.js';
import { excerptNodes } from '../markup/excerpt.js';
import { QUICK_REACTIONS, actionsOn } from './action_list.js';
import { messageExcerpt } from './excerpts.js';
import { nameElement } from '../people/names.js';
import { authorOf } from '../lib/story.js';
import { t } from '../languages/translate.js';

/** @typedef {{action?: string, reaction?: string, verb?: 'Save' | 'Share'}} Choice `verb` is about the photo */

const TOAST_MS = 1500;
/** @type {Record<string, string>} */
const ICONS = { remind: 'clock', 'copy-text': 'file', reactors: 'people', jump: 'calendar' };
/** @type {Record<string, string>} In the sheet, which has no room for more rows, an action may share one with another. */
const PARTNERS = { copy: 'forward', save: 'remind', pin: 'shortcut', 'copy-text': 'reactors' };
const GROUP_STARTS = ['forward', 'remind', 'delete']; // in the menu

/** @typedef {{action: string, label?: string, key?: string, isInBar?: boolean}} Offer */

/** @type {Record<string, {label?: string, key?: string}>} Of the actions that are not in the bar. */
const WORDS = {
  quote: { label: t('Quote in the channel'), key: 'Q' },
  edit: { label: t('Edit'), key: 'E' },
  versions: { label: t('Earlier versions') },
  forward: { label: t('Forward|verb'), key: 'F' },
  copy: { label: t('Copy link'), key: 'C' },
  remind: { label: t('Remind me') },
  save: { key: 'S' },
  pin: { key: 'P' },
  shortcut: { label: t('App shortcuts') },
  unread: { label: t('Mark as unread'), key: 'U' },
  delete: { label: t('Delete'), key: t('Del|key') },
};

/** @type {(element: Element, view: import('./transcript.js').View, ...others: Offer[]) => Offer[]} Deleting comes last. */
function offersOf(element, { message, reactions }, ...others) {
  const actions = actionsOn(element).map((own) => ({ ...own, isInBar: Boolean(own.key), ...WORDS[own.action] }));
  return [
    ...actions.filter(({ action }) => action !== 'delete'),
    ...(message.text ? [{ action: 'copy-text', label: t('Copy text') }] : []),
    ...(reactions.length > 0 ? [{ action: 'reactors', label: t('Who reacted') }] : []),
    ...others,
    ...actions.filter(({ action }) => action === 'delete'),
  ];
}

/** @type {(look: string) => HTMLDialogElement} */
const makeDialog = (look) =>
  make('dialog', { id: 'action-sheet', class: look, 'aria-label': t('Message actions'), tabindex: '-1' });

/**
 * Offers what the row's bar does not.
 * @param {import('./message_rows.js').Row} row
 * @param {import('./transcript.js').View} view
 * @param {HTMLElement} opener
 * @returns {Promise<Choice | null>} as soon as an item is chosen, so that the next key goes to what it opens
 */
export function chooseInMenu({ element }, view, opener) {
  const dialog = makeDialog('menu action-menu');
  return new Promise((done) => {
    for (const { action, label, key } of offersOf(element, view).filter(({ isInBar }) => !isInBar)) {
      const item = make(
        'button',
        { type: 'button', class: `side-button is-${action}` },
        icon(ICONS[action] ?? action),
        make('span', {}, label),
        key ? make('kbd', { 'aria-hidden': 'true' }, key) : null,
      );
      item.addEventListener('click', () => done({ action }));
      const code = action === 'delete' ? 'Delete' : key; // not translated: the code of a key
      dialog.addEventListener('keydown', (event) => {
        if (!code || !isSingleKey(event, code)) return;
        event.preventDefault();
        item.click();
      });
      if (GROUP_STARTS.includes(action) && dialog.firstChild) dialog.append(make('hr'));
      dialog.append(item);
    }
    dialog.addEventListener('close', () => {
      element.classList.remove('has-menu');
      dialog.remove();
      done(null);
    });
    element.classList.add('has-menu');
    document.body.append(dialog);
    makeMenu(dialog);
    showMenu(dialog, opener, true);
  });
}

/**
 * @param {import('./message_rows.js').Row} row
 * @param {import('./transcript.js').View} view
 * @param {import('../raftogram.js').StoredFile} [photo] the one that was pressed
 * @returns {Promise<Choice | null>}
 */
export function chooseInSheet({ element, thread }, view, photo) {
  const { message } = view;
  const dialog = makeDialog('action-sheet');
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
  const jump = thread > 0 || photo ? [] : [{ action: 'jump', label: t('Jump to a date') }];
  const items = new Map(
    offersOf(element, view, ...jump).map(({ action, label = '' }) => [
      action,
      button({ action }, { class: `sheet-item is-${action}` }, icon(ICONS[action] ?? action), label),
    ]),
  );
  const mayReact = items.delete('react');
  for (const [action, partner] of Object.entries(PARTNERS)) {
    if (!items.has(action) || !items.has(partner)) continue;
    items.set(action, make('div', { class: 'sheet-pair' }, items.get(partner), items.get(action)));
    items.delete(partner);
  }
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
      ...items.values(),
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
