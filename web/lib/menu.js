// Menus: small modal dialogs beside the button that opens them. The arrow keys move between their buttons, and a button
// closes its menu before it acts, unless it has the attribute `data-stays`.
import { closeOnBackdrop } from './dom.js';
import { isRightToLeft } from '../languages/translate.js';

const EDGE_PX = 8;

/** @param {HTMLDialogElement} dialog */
export function makeMenu(dialog) {
  closeOnBackdrop(dialog);
  dialog.addEventListener(
    'click',
    ({ target }) => {
      if (target instanceof Element && target.closest('button:not([data-stays])')) dialog.close();
    },
    { capture: true },
  );
  dialog.addEventListener('keydown', (event) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!step) return;
    event.preventDefault();
    const buttons = [...dialog.querySelectorAll('button')].filter(({ offsetHeight }) => offsetHeight > 0);
    buttons.at((buttons.findIndex((button) => button === document.activeElement) + step) % buttons.length)?.focus();
  });
}

/**
 * Opens a menu below its button, or above it where there is no room.
 * @param {HTMLDialogElement} dialog
 * @param {HTMLElement} opener
 * @param {boolean} endsThere the menu ends where the button does, instead of starting with it
 */
export function showMenu(dialog, opener, endsThere = false) {
  const { left, right, top, bottom } = opener.getBoundingClientRect();
  dialog.showModal();
  const { offsetWidth: width, offsetHeight: height, style } = dialog;
  const isAbove = bottom + height + EDGE_PX > window.innerHeight;
  const start = (isRightToLeft ? window.innerWidth - right : left) - (endsThere ? width - (right - left) : 0);
  style[isRightToLeft ? 'right' : 'left'] =
    `${Math.max(EDGE_PX, Math.min(start, window.innerWidth - width - EDGE_PX))}px`;
  // The button may be out of sight, as that of a long message is.
  style.top = isAbove ? 'auto' : `${Math.max(EDGE_PX, bottom)}px`;
  style.bottom = isAbove ? `${Math.max(EDGE_PX, window.innerHeight - Math.max(top, height + EDGE_PX))}px` : 'auto';
}
