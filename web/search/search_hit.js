// One hit of a search: where, who and when, and the text around its first match.
import { icon, make } from '../lib/dom.js';
import { plainName } from '../files/file_words.js';
import { fullTime } from '../lib/format.js';
import { placeOf } from '../messages/message_rows.js';
import { botButtons, dayAndTime, editorNote, hasBlocks } from '../messages/message_view.js';
import { nameElement, senderNote } from '../people/names.js';
import { excerptNodes } from '../markup/excerpt.js';
import { excerptOf, readableText } from '../messages/excerpts.js';
import { matchesIn } from './search_marks.js';
import { authorOf } from '../lib/story.js';
import { t } from '../languages/translate.js';

/** @typedef {import('./search_marks.js').Phrase} Phrase */

const SNIPPET_MAX = 260; // UTF-16 units

/** @param {import('../raftogram.js').StoredMessage} message Without their rows, a poll's buttons cannot be told apart. */
function hasButtons(message) {
  const labels = (message.buttons ?? []).map(({ label }) => label);
  return labels.length > 0 && (!hasBlocks(message) || new Set(labels).size === labels.length);
}

/**
 * @param {import('../raftogram.js').SearchHit} hit
 * @param {Phrase[]} phrases
 * @param {import('../channels/channels.js').Channels} channels
 * @returns {HTMLElement}
 */
export function hitElement({ channelId, message, text, editorId }, phrases, channels) {
  const date = new Date(Number(message.timestampUnixMs));
  const find = (/** @type {string} */ line) => matchesIn(line, phrases);
  const options = { length: SNIPPET_MAX, find: phrases.length > 0 ? find : undefined };
  const runs = excerptOf(readableText(message, text), { ...options, mentioned: message.mentioned });
  const sign = channels.get(channelId)?.isDirect
    ? icon('people', t('Direct messages'))
    : channels.isPrivate(channelId)
      ? icon('lock', t('Private|channel'))
      : '#';
  const names = (message.files ?? []).map(({ name }) => plainName(name));
  const files = names.map((name) =>
    make(
      'span',
      { class: 'hit-file' },
      icon('attach', t('File')),
      make('span', { dir: 'ltr' }, ...excerptNodes(excerptOf(name, { ...options, isLiteral: true }))),
    ),
  );
  return make(
    'li',
    {},
    make(
      'a',
      { class: 'hit', href: placeOf(channelId, message) },
      make(
        'span',
        { class: 'hit-place' },
        make('span', { class: 'hit-channel' }, sign, make('bdi', {}, channels.nameOf(channelId))),
        ' ',
        make('time', { datetime: date.toISOString(), title: fullTime(date) }, dayAndTime(date.getTime())),
      ),
      ' ',
      nameElement(authorOf(message), { className: 'hit-author' }),
      ' ',
      senderNote(message),
      ' ',
      editorId ? make('span', { class: 'edited' }, ...editorNote(editorId)) : null,
      runs.length > 0 ? make('span', { class: 'hit-text', dir: 'auto' }, ...excerptNodes(runs)) : null,
      ...files,
    ),
    hasButtons(message) ? botButtons.elementOf({ channelId, isCard: true }, message) : null,
  );
}
