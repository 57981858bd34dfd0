// Decides where a key goes while no field has the focus. A click leaves the focus on what was clicked, but what is
// typed next is meant for the message box. Single-key shortcuts are for those who have moved the focus themselves.
import { replaceIn } from './replacement.js';

const MOVING_KEYS = ['Tab', 'ArrowUp', 'ArrowDown'];
const FIELDS = 'input, textarea, select, dialog'; // not translated: a selector
const MIDDLE_BUTTON = 1;

let isNavigating = false; // by keyboard, since the last click
/** @type {Element | null} what a click, or the page itself, has put the focus on */
let placed = null;

/** @param {EventTarget | null} target */
export const isInField = (target) => target instanceof Element && target.closest(FIELDS) !== null;

/** @param {Element} element */
const unitOf = (element) => element.closest('.message') ?? element.closest('a, button');

/**
 * Whether the focus is on this element without the user's choosing. Assistive technology moves it without a key.
 * @param {Element} target
 */
const isIncidental = (target) => !isNavigating && [placed, null].includes(unitOf(target));

/** @param {Event} event of a key */
export function isShortcutAllowed({ target }) {
  if (!(target instanceof Element) || isIncidental(target) || isInField(target)) return false;
  isNavigating = true;
  return true;
}

/**
 * Moves the focus to a message on the page's own initiative, which does not turn its shortcuts on.
 * @param {HTMLElement | null | undefined} element
 */
export function placeFocus(element) {
  if (!element) return;
  placed = element;
  element.focus({ preventScroll: true });
}

/**
 * @param {HTMLTextAreaElement} field the message box
 * @param {() => boolean} isCovered
 */
export function directTypingTo(field, isCovered) {
  let isMiddleClick = false; // on Linux it pastes, even if it was meant to open a link
  /** @type {Element | null} where a dialog returns the focus */
  let opener = null;
  const takeFocus = () => {
    if (!isCovered()) field.focus();
    return document.activeElement === field;
  };
  document.addEventListener(
    'pointerdown',
    ({ target, button }) => {
      isNavigating = false;
      document.documentElement.classList.remove('has-keyboard');
      isMiddleClick = button === MIDDLE_BUTTON;
      if (target instanceof Element) placed = target.closest('dialog') ? opener : unitOf(target);
    },
    { capture: true },
  );
  document.addEventListener('focusin', ({ target }) => {
    if (target === field) placed = null;
    else if (target instanceof Element && !target.closest('dialog')) opener = unitOf(target);
  });
  document.addEventListener(
    'keydown',
    ({ key, target, altKey, metaKey }) => {
      isMiddleClick = false;
      if (/^(Tab|Escape|Arrow)/.test(key)) document.documentElement.classList.add('has-keyboard'); // an on-screen one has none of these
      if (!MOVING_KEYS.includes(key) || altKey || metaKey || document.querySelector('dialog:modal')) return;
      if (target !== field || key === 'Tab') isNavigating = true;
    },
    { capture: true },
  );
  // After the shortcuts. The browser then types the character where the focus is.
  window.addEventListener('keydown', (event) => {
    const { key, target } = event;
    const isCommand = event.metaKey || (event.ctrlKey && !event.getModifierState('AltGraph'));
    if (event.defaultPrevented || isCommand || !(target instanceof Element) || isInField(target)) return;
    const isText = /^(\S|Dead|Process)$/u.test(key);
    if (!isText && !([' ', 'Enter', 'Backspace', 'Delete'].includes(key) && isIncidental(target))) return; // not translated: codes of keys
    if (takeFocus() && key === 'Enter') event.preventDefault();
  });
  document.addEventListener('paste', (event) => {
    const { clipboardData } = event;
    if (isMiddleClick || isInField(document.activeElement) || !takeFocus()) return;
    event.preventDefault();
    const text = clipboardData?.getData('text/plain').replace(/\r\n?/g, '\n');
    const hasNoFiles = field.dispatchEvent(new ClipboardEvent('paste', { clipboardData, cancelable: true }));
    if (hasNoFiles && text) replaceIn(field, { start: field.selectionStart, end: field.selectionEnd, text });
  });
}
