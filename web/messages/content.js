// What a message consists of. Every place that shows one takes its parts from here, so that they all show the same.
import { payloadBytes } from '../raftogram.js';
import { t } from '../languages/translate.js';
import { byteCount } from '../lib/format.js';
import { isReminder } from '../lib/story.js';
import { previewsIn } from '../link_previews/carried.js';
import { pollIn } from '../polls/polls.js';

/** @typedef {import('../raftogram.js').StoredMessage} StoredMessage */
/**
 * @typedef {object} Content
 * @property {string} text in the chat's markup. That of blocks and attachments is the node's rendering of them.
 * @property {string} note says why there is nothing to read, in place of the text
 * @property {import('../polls/polls.js').Poll | null} poll
 * @property {NonNullable<StoredMessage['buttons']>} buttons without those that are drawn among the blocks
 * @property {import('../raftogram.js').LinkPreview[]} linkPreviews
 */

export const TEXT_MAX = 4000; // UTF-16 units shown of a long message until it is expanded

// As node/chat/scheduled/failures.c stores it. The node's texts put its words into the catalogs.
const FAILURE =
  /^(Your reminder|Your scheduled message)(?: to (#.+))? was not sent: (.+?)(?: \(`\w+`\))?\. (It is still among your scheduled messages\.)$/s;

const decoder = new TextDecoder('utf-8', { fatal: true });

/**
 * Only ReadHistory has the option `encoding`.
 * @param {StoredMessage} message
 * @returns {StoredMessage}
 */
export function withText(message) {
  try {
    return { ...message, text: decoder.decode(payloadBytes(message)), payload: undefined };
  } catch {
    return message;
  }
}

/** @param {Partial<StoredMessage>} message The notice of a failure is stored like a reminder. */
export const hasChosenTime = (message) => isReminder(message) && !FAILURE.test(message.text ?? '');

/** @param {{layout?: string}} message A first sieve: metadata may match too. */
export const hasBlocks = ({ layout = '' }) => /"(blocks|attachments)"\s*:\s*\[\s*\{/.test(layout);

/** @param {Partial<StoredMessage>} message Returns its text, or a node's notice in the reader's language. */
function readableText(message) {
  const { text = '', isStreaming } = message;
  const [, what, channel, reason, rest] = (isReminder(message) && FAILURE.exec(text)) || [];
  if (!what) return text || (isStreaming ? '…' : '');
  const key = `${what}${channel ? ' to {channel}' : ''} was not sent: {reason}. ${rest}`; // not translated: a key
  return t(key, { channel, reason: t(reason) }); // not translated: keys of the node's texts
}

/** @param {Partial<StoredMessage>} message without a text */
function noteOf(message) {
  if (message.payload)
    return t('Data for a program ({size}). It cannot be shown here.', {
      size: byteCount(payloadBytes(message).length),
    });
  return message.files?.length || message.buttons?.length || hasBlocks(message) ? '' : t('An empty message');
}

/**
 * @param {Partial<StoredMessage>} message as it reads now
 * @returns {Content}
 */
export function contentIn(message) {
  const text = readableText(message);
  const isRich = hasBlocks(message);
  return {
    text,
    note: text ? '' : noteOf(message),
    poll: !isRich && text.length <= TEXT_MAX ? pollIn(text) : null,
    buttons: isRich && message.layout?.includes('"type":"button"') ? [] : (message.buttons ?? []),
    linkPreviews: previewsIn(message),
  };
}

/** @type {(hit: {message: StoredMessage, text: string}) => StoredMessage} Lists have the current text beside the original. */
export const currentOf = ({ message, text }) => ({ ...message, text: text || undefined });
