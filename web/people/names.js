// Renders people: name, avatar, the id beside a name that others share, and the labels of bots, webhooks, guests,
// customers and leavers. The elements follow the directory for as long as they are in the document.
import { withVisibleControls } from '../lib/bidi.js';
import { directory, isEndUser } from './directory.js';
import { icon, make, perFrame, setText } from '../lib/dom.js';
import { TINTS, initials, tintOf } from '../lib/format.js';
import { isMisleading, skeletons } from '../lib/lookalike.js';
import { onDemand } from '../lib/on_demand.js';
import { HOOK_MARK, authorOf, isReminder } from '../lib/story.js';
import { afterChange } from '../store/effects.js';
import { t, tParts } from '../languages/translate.js';

const withAvatars = onDemand(() => import('./avatars.js'), {
  sheet: new URL('./people.css', import.meta.url),
  isOptional: true,
});
let isDecorating = false; // from the first avatar that may need more than initials

const NOBODY = t('Somebody'); // the author of a message without one
const HOOK_SKELETONS = ['webhook', t('Webhook')].flatMap(skeletons);
const STATE_TAGS = { disabled: t('Disabled|account'), erased: t('Erased|account') };
// The quotes and parentheses around names and labels prevent imitation, so they are not in the catalog.
const LABELS = {
  bot: t('bot|beside a name'),
  noAccount: t('no account|beside a name'),
  guest: t('guest|beside a name'),
  customer: t('customer|beside a name'),
  disabled: t('disabled|beside a name'),
  erased: t('erased|beside a name'),
};
const ORDINARY_NAME = /^[\p{L}\p{M}\p{N} .'’_-]{1,32}$/u;
const UNPUNCTUATED = /^[\p{L}\p{M}\p{N}\p{Extended_Pictographic} .'’_-]+$/u;

/**
 * In plain text, a name with punctuation could be read as a label, a list of people or the start of a message.
 * @param {string} name of an account
 */
const delimited = (name) => (UNPUNCTUATED.test(name) ? name : `“${name}”`);

/** @param {string} userId */
const hookNameOf = (userId = '') => (userId.startsWith(HOOK_MARK) ? withVisibleControls(userId.slice(1)) : '');

/**
 * Plain text and speech have only words for a label, so a person whose name has that word gets a label too.
 * @param {string} name
 */
const resemblesHook = (name = '') =>
  skeletons(name).some((skeleton) => HOOK_SKELETONS.some((label) => skeleton.includes(label)));

/**
 * Whether a name could be read as a name with its id. An id without an account can be any text, but an email address
 * is a common one.
 * @param {string} userId
 * @param {string} name
 */
const isImitation = (userId, name) =>
  name !== '' && isMisleading(name) && (name !== userId || !/^[\w.+-]+@[\w.-]+$/.test(name));

/**
 * A person as plain text, for tooltips, notifications and screen readers. If the id is needed, it goes before a name
 * that could imitate what follows it, or is so long that the id could be cut off.
 * @param {string} userId
 */
export function nameText(userId) {
  if (hookNameOf(userId)) return `${t('Webhook')} “${hookNameOf(userId)}”`;
  const { name, showsId, isBot, isGuest, isCustomer, state, lacksAccount } = directory.appearance(userId);
  if (lacksAccount && !ORDINARY_NAME.test(name)) return `(${LABELS.noAccount}) “${name}”`;
  const id = `@${withVisibleControls(userId)}`;
  const labels = [
    isBot ? LABELS.bot : lacksAccount && LABELS.noAccount,
    isGuest && LABELS.guest,
    isCustomer && LABELS.customer,
    state && LABELS[state],
  ]
    .filter(Boolean)
    .map((label) => ` (${label})`)
    .join('');
  if ((showsId || isCustomer) && !ORDINARY_NAME.test(name)) return `${showsId ? id : ''}${labels} “${name}”`.trim();
  const plain = directory.account(userId) ? delimited(name) : name || NOBODY;
  return `${resemblesHook(name) || isImitation(userId, name) ? `${t('User')} “${name}”` : plain}${showsId ? ` (${id})` : ''}${labels}`;
}

/**
 * The author of a message as plain text, with whoever wrote it under that id.
 * @param {{authorId?: string, isFromHook?: boolean, senderId?: string}} message
 */
export const speakerText = (message) =>
  isReminder(message)
    ? t('Reminder')
    : `${nameText(authorOf(message))}${message.senderId ? ` (${t('sent by {name}', { name: nameText(message.senderId) })})` : ''}`;

/**
 * A mention as plain text. It has the id too if the name is another's, or a word such as "channel".
 * @param {string} userId of an account
 */
export function mentionText(userId) {
  const { name, showsId, isCustomer } = directory.appearance(userId);
  if (isCustomer) return `@${nameText(userId)}`;
  if (!showsId || name.toLowerCase() === userId) return `@${delimited(name)}`;
  return ORDINARY_NAME.test(name) ? `@${name} (@${userId})` : `@${userId} “${name}”`;
}

/** @param {HTMLElement} element */
function fillName(element) {
  const { user: userId = '', withId } = element.dataset;
  const { name, showsId, isBot, isGuest, isCustomer, state, lacksAccount } = directory.appearance(userId);
  const hasId = showsId || (withId !== undefined && directory.account(userId) !== null && !isEndUser(userId));
  const [label, ...tags] = element.children;
  setText(label, isImitation(userId, name) ? `“${name}”` : name || NOBODY);
  if (name !== userId && !isEndUser(userId) && element.title === '') element.title = `@${withVisibleControls(userId)}`;
  const kind = isBot ? t('Bot') : lacksAccount ? t('No account') : resemblesHook(name) ? t('User') : '';
  const wanted = [
    ['name-id', hasId ? `@${withVisibleControls(userId)}` : ''],
    ['name-bot', kind],
    ['name-bot name-guest', isCustomer ? t('Customer') : isGuest ? t('Guest') : ''],
    ['name-bot', state && STATE_TAGS[state]],
  ].filter(([, text]) => text);
  if (wanted.join() === tags.map((tag) => [tag.className, tag.textContent]).join()) return;
  element.replaceChildren(label, ...wanted.flatMap(([tag, text]) => [' ', make('bdi', { class: tag }, text)]));
}

/**
 * @param {string} userId
 * @param {{className?: string, withId?: boolean}} [options] `withId` is for a card: it shows the id of any account
 * @returns {HTMLElement}
 */
export function nameElement(userId, { className, withId = false } = {}) {
  if (hookNameOf(userId)) {
    return make(
      'span',
      { class: 'name' },
      make('bdi', { class: className }, hookNameOf(userId)),
      ' ',
      make('bdi', { class: 'name-bot name-hook' }, t('Webhook')),
    );
  }
  const element = make(
    'span',
    { class: 'name', 'data-user': userId, 'data-with-id': withId ? '' : null },
    make('bdi', { class: className, dir: 'auto' }),
  );
  fillName(element);
  return element;
}

/**
 * Names whoever wrote a message under another's id, or marks a reminder.
 * @param {{authorId?: string, senderId?: string}} message
 * @returns {HTMLElement | null}
 */
export const senderNote = (message) =>
  message.senderId
    ? make(
        'span',
        { class: 'sent-by' },
        ...(isReminder(message)
          ? [make('b', {}, t('Reminder'))]
          : tParts('sent by {name}', { name: nameElement(message.senderId) })),
      )
    : null;

/**
 * The colour of the id, or the next one that no namesake has, while there is one.
 * @param {string} userId
 */
export function ownTint(userId) {
  /** @type {number[]} */
  const taken = [];
  for (const id of [...directory.namesakesBefore(userId).slice(0, TINTS - 1), userId]) {
    let tint = tintOf(id || 'Somebody'); // not translated: the same colour in every language
    while (taken.includes(tint)) tint = (tint + 1) % TINTS;
    taken.push(tint);
  }
  return taken.at(-1);
}

/** @param {HTMLElement} element */
function fillAvatar(element) {
  const userId = element.dataset.avatar ?? '';
  const look = element.className.replace(/tint-\d/, `tint-${ownTint(userId)}`);
  if (look !== element.className) element.className = look;
  setText(element, initials(directory.appearance(userId).name || NOBODY));
  const user = directory.account(userId);
  isDecorating ||= user !== null && Boolean(userId !== directory.ownUserId || user.avatarUrl || user.status);
  if (isDecorating) withAvatars(({ decorate }) => decorate(element));
}

/**
 * Turns an element into a person's avatar.
 * @param {string} userId
 * @param {HTMLElement} [element]
 */
export function avatar(userId, element = make('span', { 'aria-hidden': 'true' }), look = '') {
  element.className = `avatar tint-0 ${look}`.trim();
  if (hookNameOf(userId)) {
    element.className = 'avatar is-hook';
    element.append(icon('send'));
  } else {
    element.dataset.avatar = userId;
    fillAvatar(element);
  }
  return element;
}

afterChange(
  () => directory.version,
  perFrame(() => {
    for (const element of document.querySelectorAll('[data-user], [data-avatar]')) {
      if (element instanceof HTMLElement) ('user' in element.dataset ? fillName : fillAvatar)(element);
    }
    for (const element of document.querySelectorAll('[data-mention]'))
      setText(element, mentionText(element.getAttribute('data-mention') ?? ''));
  }),
);
