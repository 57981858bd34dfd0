// Renders people: name, avatar, the id where a name is ambiguous, and the labels of bots and webhooks. The elements
// follow the directory for as long as they are in the document.
import { withVisibleControls } from './bidi.js';
import { directory } from './directory.js';
import { icon, make, perFrame, setText } from './dom.js';
import { initials, tintOf } from './format.js';
import { skeletons } from './lookalike.js';
import { HOOK_MARK } from './story.js';

const NOBODY = 'Somebody'; // the author of a message without one

/** @param {string} userId */
const hookNameOf = (userId = '') => (userId.startsWith(HOOK_MARK) ? withVisibleControls(userId.slice(1)) : '');

/**
 * Plain text and speech have only words for a label, so a person whose name has that word gets a label too.
 * @param {string} name
 */
const resemblesHook = (name = '') => skeletons(name).some((skeleton) => skeleton.includes('webhook'));

/**
 * A person as plain text, for tooltips, notifications and screen readers.
 * @param {string} userId
 */
export function nameText(userId) {
  if (hookNameOf(userId)) return `Webhook “${hookNameOf(userId)}”`;
  const { name, showsId, isBot } = directory.appearance(userId);
  return `${resemblesHook(name) ? `User “${name}”` : name || NOBODY}${showsId ? ` (@${withVisibleControls(userId)})` : ''}${isBot ? ' (bot)' : ''}`;
}

/** @param {HTMLElement} element */
function fillName(element) {
  const { user: userId = '', withId } = element.dataset;
  const { name, showsId, isBot } = directory.appearance(userId);
  const hasId = showsId || (withId !== undefined && directory.account(userId) !== null);
  const [label, ...tags] = element.children;
  setText(label, name || NOBODY);
  if (name !== userId && element.title === '') element.title = `@${withVisibleControls(userId)}`;
  const wanted = [['name-id', hasId ? `@${withVisibleControls(userId)}` : ''], ['name-bot', isBot ? 'Bot' : resemblesHook(name) ? 'User' : '']]
    .filter(([, text]) => text);
  if (wanted.join() === tags.map((tag) => [tag.className, tag.textContent]).join()) return;
  element.replaceChildren(label, ...wanted.flatMap(([tag, text]) => [' ', make('bdi', { class: tag }, text)]));
}

/**
 * @param {string} userId
 * @param {{className?: string, withId?: boolean}} [options] `withId` shows the id of an account even if the name is unique
 * @returns {HTMLElement}
 */
export function nameElement(userId, { className, withId = false } = {}) {
  if (hookNameOf(userId)) {
    return make('span', { class: 'name' },
      make('bdi', { class: className }, hookNameOf(userId)), ' ', make('bdi', { class: 'name-bot name-hook' }, 'Webhook'));
  }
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
  if (hookNameOf(userId)) {
    element.className = 'avatar is-hook';
    element.append(icon('send'));
  } else {
    element.dataset.avatar = userId;
    fillAvatar(element);
  }
  return element;
}

directory.onChange(perFrame(() => {
  for (const element of document.querySelectorAll('[data-user], [data-avatar]')) {
    if (element instanceof HTMLElement) ('user' in element.dataset ? fillName : fillAvatar)(element);
  }
}));
