// Recognizes the key of a shortcut in every keyboard layout. A Latin layout has its own places for the letters, and in
// any other they are where the keycaps show them, as in QWERTY.

/** @type {Record<string, string>} */
const PLACES = { '.': 'Period', '/': 'Slash', 8: 'Digit8', 9: 'Digit9' }; // not translated: codes of keys
const FOREIGN = /[^\0-\x7f\p{sc=Latin}]|^Process$/u; // the second is of an input method
const SIGN_FOR_LETTER = /^(?:KeyQ[/;]|KeyW')$/; // in Hebrew and Greek

/** @type {(event: KeyboardEvent, name: string) => boolean} `name` is a letter, a digit or a sign, or the name of a key. */
export function isKey(event, name) {
  const { key = '', code, shiftKey } = event;
  if (key.toUpperCase() === name.toUpperCase()) return true;
  const isShiftedSign = shiftKey && /^\w$/.test(name) && /^\W$/.test(key); // Arabic has signs on its letters
  const isByPlace = /\d/.test(name) || FOREIGN.test(key) || isShiftedSign || SIGN_FOR_LETTER.test(code + key);
  return isByPlace && code === (PLACES[name] ?? `Key${name.toUpperCase()}`) && !event.getModifierState('AltGraph');
}

/**
 * Whether it is Ctrl or Command with these keys, such as "K" or "Shift+F". Windows reports AltGr as Ctrl with Alt, and an
 * input method has its own shortcuts while it composes. Some layouts need Shift for a sign.
 * @type {(event: KeyboardEvent, keys: string) => boolean}
 */
export function isShortcut(event, keys) {
  const name = keys.replace('Shift+', '');
  const hasShift = /\w/.test(name) ? name !== keys : event.shiftKey;
  const isCommand = (event.ctrlKey || event.metaKey) && !event.altKey && !event.getModifierState('AltGraph');
  return isCommand && !event.isComposing && event.shiftKey === hasShift && isKey(event, name);
}

/** @type {(event: KeyboardEvent, name: string) => boolean} Whether it is this key alone. A sign may need Shift. */
export const isSingleKey = (event, name) =>
  !(event.ctrlKey || event.metaKey || event.altKey || event.isComposing || (event.shiftKey && /^\w$/.test(name))) &&
  isKey(event, name);
