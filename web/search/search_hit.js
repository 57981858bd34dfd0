// One hit of a search: where, who and when, and the text around its first match.
import { icon, make, setText } from '../lib/dom.js';
import { attachmentsElement } from '../files/attachments.js';
import { fileLabel, plainName } from '../files/file_words.js';
import { isImage, playerOf } from '../files/media_types.js';
import { byteCount, clockTime, dayNumber, fullTime } from '../lib/format.js';
import { aliasElement } from '../messages/alias.js';
import { previewCards } from '../link_previews/preview_card.js';
import { contentIn, currentOf, hasBlocks } from '../messages/content.js';
import { forwardedExcerpts, remindedExcerpt } from '../messages/link_previews.js';
import { placeOf } from '../messages/message_rows.js';
import { botButtons, editorNote } from '../messages/message_view.js';
import { directory } from '../people/directory.js';
import { avatar, nameElement, senderNote } from '../people/names.js';
import { excerptNodes } from '../markup/excerpt.js';
import { excerptOf, wordsExcerpt } from '../messages/excerpts.js';
import { matchesIn } from './search_marks.js';
import { authorOf, isReminder } from '../lib/story.js';
import { locale, t } from '../languages/translate.js';

/** @typedef {import('./search_marks.js').Phrase} Phrase */

const SNIPPET_MAX = 260; // UTF-16 units
const PICTURES_MAX = 3;

/** @param {Date} date Only as much as tells it from today. */
function shortDate(date) {
  const now = new Date();
  if (dayNumber(date) === dayNumber(now)) return clockTime(date);
  const year = date.getFullYear() === now.getFullYear() ? undefined : 'numeric';
  return date.toLocaleDateString(locale, { year, month: 'short', day: 'numeric' });
}

/** @param {import('../raftogram.js').StoredMessage} message */
export function shortTime({ timestampUnixMs }) {
  const date = new Date(Number(timestampUnixMs));
  return make('time', { class: 'short-time', datetime: date.toISOString(), title: fullTime(date) }, shortDate(date));
}

document.addEventListener('newday', () => {
  for (const time of document.querySelectorAll('.short-time'))
    setText(time, shortDate(new Date(time.getAttribute('datetime') ?? '')));
});

/** @param {import('../raftogram.js').StoredMessage} message Without their rows, a poll's buttons cannot be told apart. */
function hasButtons(message) {
  const labels = (message.buttons ?? []).map(({ label }) => label);
  return labels.length > 0 && (!hasBlocks(message) || new Set(labels).size === labels.length);
}

/**
 * Adds what a message only links to. A bare reminder's link makes way for it, unless a search has marked the link.
 * @param {HTMLElement} words
 * @param {Pick<import('../raftogram.js').SearchHit, 'message' | 'text'>} hit
 * @param {boolean} hasMarks
 */
async function showLinked(words, { message, text }, hasMarks) {
  const { client } = directory;
  if (!client) return;
  const reminded = isReminder(message) && !hasMarks && (await remindedExcerpt(client, text));
  if (reminded) {
    words.replaceChildren(...excerptNodes(reminded));
    return;
  }
  for (const runs of await forwardedExcerpts(client, text))
    words.append(make('span', { class: 'hit-forward', dir: 'auto' }, ...excerptNodes(runs)));
}

/**
 * @param {import('../raftogram.js').SearchHit} hit
 * @param {Phrase[]} phrases
 * @param {import('../channels/channels.js').Channels} channels
 * @param {{showsPictures?: boolean}} [options] whoever shows them calls forgetHiddenFiles() once they go
 * @returns {HTMLElement}
 */
export function hitElement({ channelId, message, text, editorId }, phrases, channels, { showsPictures = false } = {}) {
  const find = (/** @type {string} */ line) => matchesIn(line, phrases);
  const options = { length: SNIPPET_MAX, find: phrases.length > 0 ? find : undefined };
  const runs = wordsExcerpt(currentOf({ message, text }), options);
  const sign = channels.get(channelId)?.isDirect
    ? icon('people', t('Direct messages'))
    : channels.isPrivate(channelId)
      ? icon('lock', t('Private|channel'))
      : '#';
  const files = message.files ?? [];
  const pictures = showsPictures ? files.filter(isImage).slice(0, PICTURES_MAX) : [];
  /** @param {import('../raftogram.js').StoredFile} file */
  const fileElement = (file) => {
    const name = excerptNodes(excerptOf(fileLabel(file), { ...options, isLiteral: true }));
    if (pictures.includes(file)) {
      const isMatch = find(plainName(file.name)).length > 0;
      return make('span', { class: isMatch ? 'hit-file' : 'visually-hidden' }, make('span', { dir: 'ltr' }, ...name));
    }
    return make(
      'span',
      { class: 'file-card' },
      make('span', { class: 'file-icon' }, icon(playerOf(file) ? 'play' : 'file', t('File'))),
      make(
        'span',
        { class: 'file-text' },
        make('b', { dir: 'ltr' }, ...name),
        ' ',
        make('span', { class: 'file-facts' }, byteCount(Number(file.size))),
      ),
    );
  };
  const words = make('span', { class: 'hit-text', dir: 'auto' }, ...excerptNodes(runs));
  showLinked(words, { message, text }, phrases.length > 0);
  return make(
    'li',
    {},
    make(
      'a',
      { class: 'hit has-face', href: placeOf(channelId, message) },
      message.authorId ? avatar(authorOf(message)) : null,
      make(
        'span',
        { class: 'hit-place' },
        make(
          'span',
          { class: 'hit-who' },
          nameElement(authorOf(message), { className: 'hit-author' }),
          ' ',
          senderNote(message),
          ' ',
          make('span', { class: 'hit-channel' }, sign, make('bdi', {}, channels.nameOf(channelId))),
        ),
        ' ',
        shortTime(message),
      ),
      ' ',
      editorId ? make('span', { class: 'edited' }, ...editorNote(editorId)) : null,
      aliasElement(message),
      runs.length > 0 ? words : null,
      pictures.length > 0 ? make('div', { inert: '' }, attachmentsElement(pictures)) : null, // a click opens the message
      ...files.map(fileElement),
      previewCards(contentIn(currentOf({ message, text })).linkPreviews, { channelId, sequence: message.sequence }),
    ),
    hasButtons(message) ? botButtons.elementOf({ channelId, isCard: true }, message) : null,
  );
}
