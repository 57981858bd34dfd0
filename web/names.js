// Renders people: name, avatar, the id where a name is ambiguous, and the label of bots. The elements follow
// the directory for as long as they are in the document.
import { withVisibleControls } from './bidi.js';
import { directory } from './directory.js';
import { make, perFrame, setText } from './dom.js';
import { initials, tintOf } from './format.js';

const NOBODY = 'Somebody'; // the author of a message without one

/**
 * A person as plain text, for tooltips, notifications and screen readers.
 * @param {string} userId
 */
export function nameText(userId) {
  const { name, showsId, isBot } = directory.appearance(userId);
  return `${name || NOBODY}${showsId ? ` (@${withVisibleControls(userId)})` : ''}${isBot ? ' (bot)' : ''}`;
}

/** @param {HTMLElement} element */
function fillName(element) {
  const { user: userId = '', withId } = element.dataset;
  const { name, showsId, isBot } = directory.appearance(userId);
  const hasId = showsId || (withId !== undefined && directory.account(userId) !== null);
  const [label, ...tags] = element.children;
  setText(label, name || NOBODY);
  if (name !== userId && element.title === '') element.title = `@${withVisibleControls(userId)}`;
  const classes = [...(hasId ? ['name-id'] : []), ...(isBot ? ['name-bot'] : [])];
  if (classes.join() === tags.map((tag) => tag.className).join()) return;
  element.replaceChildren(label, ...classes.flatMap((tag) => [' ', make('bdi', { class: tag }, tag === 'name-id' ? `@${withVisibleControls(userId)}` : 'Bot')]));
}

/**
 * @param {string} userId
 * @param {{className?: string, withId?: boolean}} [options] `withId` shows the id of an account even if the name is unique
 * @returns {HTMLElement}
 */
export function nameElement(userId, { className, withId = false } = {}) {
  const element = make('span', { class: 'name', 'data-user': userId, 'data-with-id': withId ? '' : null },
    make('bdi', { class: className, dir: 'auto' }));
  fillName(element);
  return element;
}

/** @param {HTMLElement} element */
const fillAvatar = (element) => setText(element, initials(directory.appearance(element.dataset.avatar ?? '').name || NOBODY));

/**
 * Turns an element into a person's avatar. The colour depends on the id, so it differs between namesakes.
 * @param {string} userId
 * @param {HTMLElement} [element]
 */
export function avatar(userId, element = make('span', { 'aria-hidden': 'true' }), look = '') {
  element.className = `avatar tint-${tintOf(userId || NOBODY)} ${look}`.trim();
  element.dataset.avatar = userId;
  fillAvatar(element);
  return element;
}

directory.onChange(perFrame(() => {
  for (const element of document.querySelectorAll('[data-user], [data-avatar]')) {
    if (element instanceof HTMLElement) ('user' in element.dataset ? fillName : fillAvatar)(element);
  }
}));
