// A message in short, with the names of its people. markup/excerpt.js makes nodes or plain text of the result.
import { filesExcerpt } from '../files/file_words.js';
import { t, tParts } from '../languages/translate.js';
import { withoutControls } from '../lib/bidi.js';
import { isReminder } from '../lib/story.js';
import { shorten } from '../markup/excerpt.js';
import { directory } from '../people/directory.js';
import { mentionText, nameText } from '../people/names.js';

/** @typedef {import('../markup/excerpt.js').Run} Run */

const LOOK_UPS_MAX = 16; // for one text that is not sent yet

// As node/chat/scheduled/failures.c stores it. The node's texts put its words into the catalogs.
const FAILURE =
  /^(Your reminder|Your scheduled message)(?: to (#.+))? was not sent: (.+?)(?: \(`\w+`\))?\. (It is still among your scheduled messages\.)$/s;

/** @param {{authorId?: string, senderId?: string, text?: string}} message The notice of a failure is stored like a reminder. */
export const hasChosenTime = (message) => isReminder(message) && !FAILURE.test(message.text ?? '');

/**
 * Returns a message's text, or a node's notice in the reader's language.
 * @type {(message: {authorId?: string, senderId?: string}, text: string) => string}
 */
export function readableText(message, text) {
  const [, what, channel, reason, rest] = (isReminder(message) && FAILURE.exec(text)) || [];
  if (!what) return text;
  const key = `${what}${channel ? ' to {channel}' : ''} was not sent: {reason}. ${rest}`; // not translated: a key
  return t(key, { channel, reason: t(reason) }); // not translated: keys of the node's texts
}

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

/**
 * The beginning of a message's text, or else the names of its files. It also names anybody but the author who has sent
 * or edited it.
 * @type {(view: {message: any, editorId?: string}, length?: number) => Run[]}
 */
export function messageExcerpt({ message, editorId }, length) {
  const { text = message.payload ? t('data|a message that is not text') : '', files, mentioned, senderId } = message;
  /** @type {any} */
  let runs =
    text === '' && files?.length > 0
      ? [withoutControls(filesExcerpt(files))]
      : excerptOf(readableText(message, text), { length, mentioned });
  if (editorId) runs = tParts('(edited by {name}) {text}', { name: nameText(editorId), text: runs }).flat();
  if (senderId && !isReminder(message))
    runs = tParts('(sent by {name}) {text}', { name: nameText(senderId), text: runs });
  return runsIn(runs);
}

/** @type {(quote: {view?: any, isGone?: boolean}) => Run[]} The same of a Quote of transcript.js. */
export function quoteExcerpt({ view, isGone }) {
  if (!view) return [{ text: isGone ? t('a message that is no longer available') : t('an earlier message') }];
  return view.isDeleted ? [{ text: t('a deleted message') }] : messageExcerpt(view);
}
