// Writes messages as Markdown. Whatever a user has chosen is escaped, and the body of a message is a quotation, so nothing
// of it can pass for the heading of another message, also for somebody who reads the file's source.
import { withVisibleControls } from '../lib/bidi.js';
import { escaped, quoted } from './commonmark.js';
import { fileLabel } from '../files/file_words.js';
import { authorOf, isReminder } from '../lib/story.js';
import { commaList, t } from '../languages/translate.js';

/** @typedef {import('./collector.js').Entry & {body: string}} Entry `body` is Markdown */
/**
 * @typedef {object} Context
 * @property {(userId: string) => string} nameOf
 * @property {(fragment: string) => string} urlOf of a place in the web UI, for a link in Markdown
 */

const NAME_LENGTH_MAX = 40; // code points, so that the whole name stays below 255 bytes

/** @param {string} text */
const inline = (text) => escaped(withVisibleControls(text.replace(/[\n\v\f\r\u0085\u2028\u2029]+/g, ' ')));

/** @param {Date} date */
const localIso = (date) => new Date(date.getTime() - date.getTimezoneOffset() * 60000).toISOString();

/** @param {Date} date in the device's zone, as the value of a date field */
export const dayOf = (date) => localIso(date).slice(0, 10);

/** @param {number} unixMs as 2031-03-04 09:30 UTC+01:00 */
function stampOf(unixMs) {
  const date = new Date(unixMs);
  const minutes = -date.getTimezoneOffset();
  const offset = new Date(Math.abs(minutes) * 60000).toISOString().slice(11, 16);
  return `${dayOf(date)} ${localIso(date).slice(11, 16)} UTC${minutes < 0 ? '-' : '+'}${offset}`; // not translated: a zone
}

/** @type {(entry: Entry, heading: string, note: string, context: Context) => string[]} */
function blocksOf({ message, body, reactions, editorId, isEdited, isDeleted }, heading, note, { nameOf, urlOf }) {
  const { senderId, files = [] } = message;
  const name = (/** @type {string} */ userId) => inline(nameOf(userId));
  const notes = [
    note,
    isDeleted && t('This message was deleted.'),
    senderId && !isReminder(message) && t('Sent by {name}.', { name: name(senderId) }),
    isEdited && (editorId ? t('Edited by {name}.', { name: name(editorId) }) : t('Edited.')),
  ];
  const reacted = reactions.map(
    (reaction) => `${inline(reaction.text)} ${commaList(reaction.people.map(({ authorId }) => name(authorId)))}`,
  );
  return [
    `${heading} ${stampOf(Number(message.timestampUnixMs))} · ${name(authorOf(message))}`,
    notes.filter(Boolean).join(' '),
    body && quoted(body),
    files
      .map(
        (file) =>
          `- [${inline(file.durationMs ? fileLabel(file) : file.name)}](${urlOf(`#file=${encodeURIComponent(file.fileId)}`)})`,
      )
      .join('\n'),
    reacted.length > 0 ? t('Reactions: {reactions}', { reactions: reacted.join(' · ') }) : '',
  ];
}

/**
 * Replies follow their thread's first message, under smaller headings. A deleted message is left out, unless it has some.
 * @param {{title: string, scope: string, channelId: string, entries: Entry[], root?: number}} content `root`: it is one thread
 * @param {Context} context
 */
export function markdownOf({ title, scope, channelId, entries, root }, context) {
  /** @type {Map<string, Entry[]>} by the sequence of the first message, which may be missing */
  const threads = new Map();
  for (const entry of entries) {
    const key = String(root ?? entry.message.threadSequence ?? entry.message.sequence);
    if (entry.isDeleted && entry.message.sequence !== key) continue;
    if (!threads.has(key)) threads.set(key, []);
    threads.get(key)?.push(entry);
  }
  /** @type {(text: string, sequence: string) => string} */
  const link = (text, sequence) => `[${text}](${context.urlOf(`#${encodeURIComponent(channelId)}/${sequence}`)})`;
  const blocks = [...threads].flatMap(([key, thread]) => {
    if (thread.every(({ isDeleted }) => isDeleted)) return [];
    const isHeadless = thread[0].message.sequence !== key;
    const head = isHeadless ? [`## ${link(t('Replies in an earlier thread'), key)}`] : [];
    return head.concat(
      thread.flatMap((entry) => {
        const { sequence, targetSequence } = entry.message;
        const isQuoting = Number(targetSequence) > 0 && targetSequence !== key;
        const note = isQuoting ? link(t('In reply to an earlier message.'), targetSequence) : '';
        return blocksOf(entry, sequence === key ? '##' : '###', note, context);
      }),
    );
  });
  const saved = t('Saved on {time}.', { time: stampOf(Date.now()) });
  return `${[`# ${inline(title)}`, `${scope} ${saved}`, ...blocks].filter(Boolean).join('\n\n')}\n`;
}

/**
 * Has only letters, digits and hyphens, and never a name that Windows reserves.
 * @param {string} title
 * @param {string} suffix safe already
 */
export function fileNameOf(title, suffix) {
  const words = title.match(/[\p{L}\p{N}][\p{L}\p{M}\p{N}]*/gu) ?? ['chat'];
  return `${[...words.join('-')].slice(0, NAME_LENGTH_MAX).join('')}-${suffix}.md`;
}
