// Forwards a message: a comment and a link go into the outbox, and nothing of the message itself.
import { MentionWarnings, isEveryoneAgreed } from '../attention/mention_warnings.js';
import { linksIn } from '../attention/unreached.js';
import { alertWith } from '../compose/send_alerts.js';
import { mentionFinder } from '../compose/typed_mentions.js';
import { isOfInputMethod } from '../lib/composition.js';
import { openDialog } from '../lib/dialog.js';
import { make, setText } from '../lib/dom.js';
import { excerptNodes } from '../markup/excerpt.js';
import { field, form } from '../lib/forms.js';
import { authorOf } from '../lib/story.js';
import { withEmoji } from '../markup/typed.js';
import { PREVIEWS_MAX, forwardQuery, markdownUrl } from '../messages/message_links.js';
import { placeOf } from '../messages/message_rows.js';
import { messageExcerpt } from '../messages/excerpts.js';
import { nameElement } from '../people/names.js';
import { afterChange, scope } from '../store/effects.js';
import { tab } from '../store/state.js';
import { isInFence } from '../writing/lines.js';
import { outgoing } from '../writing/marks.js';
import { assistWriting } from '../writing/writing.js';
import { RecipientPicker } from './recipient_picker.js';
import { t } from '../languages/translate.js';

/** @typedef {import('../app.js').Parts} Parts */
/** @typedef {{channelId: string, view: import('../messages/transcript.js').View, isCurrent: () => boolean}} Subject */

const LEADING_COMMENT_MAX = 3000; // UTF-16 units; the end of a long message is folded away
const NOTE_MS = 8000;
const BARE_FORWARD = /^\[Forwarded message\]\([^\s#]+(#[^\s()]+)\)$/;
const isTouch = window.matchMedia('(pointer: coarse)');

let unsent = { link: '', comment: '' }; // of the dialog that was closed last

/** @param {Subject} subject A forward without a comment stands for its original. */
function linkTo({ channelId, view: { message } }) {
  const { text = '' } = message;
  const hash = (linksIn(text).length > 0 && BARE_FORWARD.exec(text)?.[1]) || placeOf(channelId, message);
  return `[Forwarded message](${markdownUrl(forwardQuery() + hash)})`; // not translated: BARE_FORWARD parses it
}

/**
 * The link goes first if it would have no preview at the end, as after an open code fence.
 * @param {string} comment
 * @param {string} link
 */
function textOf(comment, link) {
  if (comment.trim() === '') return link;
  const text = `${comment.trimEnd()}\n\n${link}`;
  const isPreviewed =
    comment.length <= LEADING_COMMENT_MAX &&
    linksIn(text)
      .slice(0, PREVIEWS_MAX)
      .some(({ isForward }) => isForward);
  return isPreviewed ? text : `${link}\n\n${comment.trimEnd()}`;
}

/**
 * @param {Parts} parts
 * @param {string} channelId
 */
function tellSent({ goTo, timeline }, channelId) {
  if (channelId === timeline.channelId) return;
  const note = alertWith(
    tab.isConnected ? t('Your forward is on its way.') : t('Your forward is sent once you are connected.'),
    t('Show'),
    () => {
      note.remove();
      goTo(channelId);
    },
  );
  note.classList.add('is-forwarded');
  setTimeout(() => {
    if (!note.matches(':hover, :focus-within')) note.remove();
  }, NOTE_MS);
}

/**
 * @param {Parts} parts
 * @param {Subject} subject
 * @param {(message: {channelId: string, text: string}) => boolean} send returns whether the outbox has taken it
 * @param {{text: string}} typed while this part was loading
 */
export function openForward(parts, subject, send, typed) {
  if (document.getElementById('forward-dialog') || !subject.isCurrent()) return;
  const { client, attention, conversations, timeline } = parts;
  const link = linkTo(subject);
  /** @type {HTMLTextAreaElement} */
  const comment = make(
    'textarea',
    { id: 'forward-comment', rows: '2', dir: 'auto' },
    unsent.link === link ? unsent.comment : '',
  );
  const quote = make(
    'blockquote',
    { class: 'forward-quote' },
    nameElement(authorOf(subject.view.message)),
    ' ',
    make('bdi', {}, ...excerptNodes(messageExcerpt(subject.view))),
  );
  const audience = make('p', { class: 'part-note', role: 'status' });
  const [host, closed] = [make('div', { class: 'forward-aids' }), new AbortController()];
  const message = () => ({ typed: comment.value, text: outgoing(withEmoji(comment.value)) });
  assistWriting({ field: comment, host, message, mentionFinder, previewId: 'forward-preview', signal: closed.signal });
  comment.dispatchEvent(new Event('replace'));
  const warnings = new MentionWarnings(attention, comment, 'forward');
  const check = () => warnings.check({ text: textOf(comment.value, link), channel: picker.channel });
  const picker = new RecipientPicker(parts, () => {
    setText(audience, picker.channel ? conversations.termsOf(picker.channel.channelId, false).audience : '');
    check();
    warnings.finish();
    (picker.channel ? comment : picker).focus();
  });
  const action = async () => {
    const [{ channel }, seen, written] = [picker, warnings.text, comment.value];
    const text = textOf(withEmoji(written), link);
    if (!channel) throw new Error(t('Choose where to forward the message.'));
    if (new Blob([text]).size > Number(client.hello?.maxPayloadBytes ?? Infinity))
      throw new Error(t('The comment is too long.'));
    await warnings.finish();
    if (![seen, ''].includes(warnings.text))
      return t('Nothing was sent yet. Read the warning, then choose Forward again.');
    if (attention.asksAboutEveryone(channel) && !(await isEveryoneAgreed(text, channel.joinedCount ?? 0, '')))
      return '';
    if (!dialog.open || comment.value !== written || picker.channel?.channelId !== channel.channelId) return '';
    if (!send({ channelId: channel.channelId, text })) throw new Error(t('Too many other messages are waiting.'));
    comment.value = '';
    dialog.close();
    return tellSent(parts, channel.channelId);
  };
  const fields = form(
    { id: 'forward-form', submit: t('Forward|verb'), action },
    quote,
    picker.element,
    field(t('Comment|noun'), comment, t('optional')),
    host,
    audience,
    ...warnings.elements,
  );
  const dialog = openDialog('forward-dialog', t('Forward the message'), fields);
  const withdraw = () => {
    if (subject.isCurrent() || !quote.firstElementChild) return;
    setText(quote, t('This message is no longer shown.'));
    warnings.refresh();
  };
  const views = scope(() => ({
    connection: afterChange(
      () => tab.isConnected,
      () => warnings.refresh(),
    ),
  }));
  timeline.addEventListener('change', withdraw);
  dialog.addEventListener('close', () => {
    unsent = { link, comment: comment.value };
    timeline.removeEventListener('change', withdraw);
    views.stop();
    closed.abort();
    warnings.clear();
  });
  comment.addEventListener('input', check);
  comment.addEventListener('keydown', (event) => {
    if (event.key !== 'Enter' || event.shiftKey || isTouch.matches || isOfInputMethod(event)) return;
    if (isInFence(comment) && !event.ctrlKey && !event.metaKey) return;
    event.preventDefault();
    if (!event.repeat) fields.requestSubmit();
  });
  if (!isTouch.matches) picker.focus(); // a phone's keyboard would cover the list
  if (typed.text) picker.search(typed.text);
}
