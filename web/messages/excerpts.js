// A message in short, with the names of its people. markup/excerpt.js makes nodes or plain text of the result.
import { filesExcerpt } from '../files/file_words.js';
import { t, tParts } from '../languages/translate.js';
import { withoutControls } from '../lib/bidi.js';
import { isReminder } from '../lib/story.js';
import { shorten } from '../markup/excerpt.js';
import { directory } from '../people/directory.js';
import { mentionText, nameText } from '../people/names.js';
import { contentIn } from './content.js';

/** @typedef {import('../markup/excerpt.js').Run} Run */

const LOOK_UPS_MAX = 16; // for one text that is not sent yet

/**
 * The one way to shorten a text. `isUnsent`: the cluster has not yet decided whom it mentions.
 * @type {(text: string, options?: import('../markup/excerpt.js').Options & {isUnsent?: boolean}) => Run[]}
 */
export function excerptOf(text, { isUnsent, ...options } = {}) {
  let left = isUnsent ? LOOK_UPS_MAX : 0;
  /** @param {{userId?: string, name?: string}} found */
  const personOf = ({ userId, name = '' }) => {
    const id = userId ?? (/^[a-z][\w-]*$/.test(name) && (left -= 1) >= 0 ? name : '');
    const shown = id && mentionText(id); // loads the account
    return userId || (id && directory.account(id)) ? { text: shown, userId: id } : null;
  };
  return shorten(text, { personOf, ...options });
}

/** @type {(parts: any[]) => Run[]} */
const runsIn = (parts) => parts.flat().map((part) => (typeof part === 'string' ? { text: part } : part));

/** @type {(message: any, options?: import('../markup/excerpt.js').Options) => Run[]} Without its files and buttons. */
export function wordsExcerpt(message, options) {
  const { text, note } = contentIn(message);
  return note ? [{ text: note }] : excerptOf(text, { ...options, mentioned: message.mentioned });
}

/** @param {Pick<import('../raftogram.js').StoredMessage, 'files' | 'buttons'>} message */
const extrasOf = ({ files = [], buttons = [] }) =>
  withoutControls([filesExcerpt(files), ...new Set(buttons.map(({ label }) => `[${label}]`))].join(' ').trim());

/**
 * The beginning of a message's text. The names of its files and buttons follow if it has no text, or with `hasExtras`. It
 * also names anybody but the author who has sent or edited it.
 * @type {(view: {message: any, editorId?: string, isDeleted?: boolean}, length?: number, options?: {hasExtras?: boolean}) => Run[]}
 */
export function messageExcerpt({ message, editorId, isDeleted }, length, { hasExtras = false } = {}) {
  if (isDeleted) return [{ text: t('a deleted message') }];
  const { senderId } = message;
  /** @type {any} */
  let runs = wordsExcerpt(message, { length });
  const extras = runs.length === 0 || hasExtras ? extrasOf(message) : '';
  if (extras) runs.push({ text: runs.length > 0 ? ` · ${extras}` : extras });
  if (editorId) runs = tParts('(edited by {name}) {text}', { name: nameText(editorId), text: runs }).flat();
  if (senderId && !isReminder(message))
    runs = tParts('(sent by {name}) {text}', { name: nameText(senderId), text: runs });
  return runsIn(runs);
}

/** @type {(quote: {view?: any, isGone?: boolean}) => Run[]} The same of a Quote of transcript.js. */
export function quoteExcerpt({ view, isGone }) {
  if (!view) return [{ text: isGone ? t('a message that is no longer available') : t('an earlier message') }];
  return messageExcerpt(view);
}
