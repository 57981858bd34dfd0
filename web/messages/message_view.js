// One message as an element of the list: author, time, text, and the state of those that are on their way.
import { attachmentsElement } from '../files/attachments.js';
import { hasDirectionControls } from '../lib/bidi.js';
import { directory } from '../people/directory.js';
import { icon, make, perFrame, setText } from '../lib/dom.js';
import { excerptNodes, excerptText, setExcerpt } from '../markup/excerpt.js';
import { clockTime, dayName, dayNumber, fullTime } from '../lib/format.js';
import { groupMention } from '../groups/group_mentions.js';
import { isGuest } from '../guests/guests.js';
import { previewCards } from '../link_previews/preview_card.js';
import { markedNodes } from '../markup/markdown.js';
import { withFewMarks } from '../markup/parser.js';
import { withTickets } from '../markup/tickets.js';
import { pollElement, showVotes } from '../polls/poll_view.js';
import { avatar, mentionText, nameElement, senderNote } from '../people/names.js';
import { actionBar } from './action_list.js';
import { aliasElement, mayHaveAlias } from './alias.js';
import { TEXT_MAX, contentIn, hasBlocks } from './content.js';
import { quoteExcerpt } from './excerpts.js';
import { showReactions } from './reactions_view.js';
import { threadLinkOf } from './thread_link.js';
import { EVERYONE, isAddressed, isMentioned, references } from '../references.js';
import { authorOf, isMemberChange } from '../lib/story.js';
import { cut } from '../lib/text.js';
import { imported } from '../lib/download.js';
import { placeFocus } from '../lib/typing_focus.js';
import { afterChange } from '../store/effects.js';
import { tab } from '../store/state.js';
import { isRightToLeft, locale, t, tParts } from '../languages/translate.js';

const GROUP_MS = 5 * 60 * 1000; // consecutive messages of one author within this time are grouped
const NOTE_DIR = isRightToLeft ? 'rtl' : null; // keeps a note in a text from deciding its direction
const LINK_WITH_PLACE = /#[^\s/#]+\/\d/; // a first sieve for links to messages
const SIGN_PART = String.raw`[\p{Emoji_Modifier}\u200d\ufe0f\p{Extended_Pictographic}]`;
// The lookahead keeps a run of signs whole. Without it, a text that does not match is tried in every division.
const ONLY_SIGNS = new RegExp(String.raw`^(?:(?:\p{Extended_Pictographic}${SIGN_PART}*(?!${SIGN_PART})|\p{Regional_Indicator}{2})\s?){1,6}$`, 'u');

/** @typedef {(box: HTMLElement, place: any, message: any, plain: () => HTMLElement | null) => void} ShowBlocks `plain` draws its text */

// apps/apps.js, views/views_start.js and calls/entry.js draw them.
export const botButtons = {
  elementOf: /** @type {(place: any, message: any) => HTMLElement | null} */ (() => null),
  cardOf: /** @type {(place: any, view: any) => HTMLElement | null} */ (() => null),
  showBlocks: /** @type {ShowBlocks} */ (() => {}),
  showStream: /** @type {(box: HTMLElement, channelId: string, sequence: string) => unknown} */ (() => {}),
};

// A #channel that the page does not know yet has no address: see linkChannels().
/** @type {(found: any, me: string) => HTMLElement} */
export function reference({ text, name, channelId, userId, groupId, isEveryone }, me) {
  if (groupId) return isGuest() ? make('span', {}, text) : groupMention(groupId);
  if (userId) {
    const attributes = { href: `#/@${encodeURIComponent(userId)}`, title: `@${userId}`, dir: 'auto', 'data-mention': userId };
    return make('a', { class: userId === me ? 'reference is-me' : 'reference', ...attributes }, mentionText(userId));
  }
  if (channelId === undefined) {
    if (isEveryone || EVERYONE.includes(name.toLowerCase())) return make('span', { class: 'reference is-everyone' }, text);
    const isMe = isMentioned(text, me);
    return make('a', { class: isMe ? 'reference is-me' : 'reference', href: `#/@${encodeURIComponent(name)}` }, text);
  }
  return make('a', { class: 'reference', 'data-channel': channelId, href: addressOf(channelId) }, text);
}

function addressOf(word) {
  const channelId = references.channelIdOf(word);
  return channelId ? `#${encodeURIComponent(channelId)}` : null;
}

// Makes links of the channels in texts that the page has learnt of since it showed them.
export function linkChannels() {
  for (const link of document.querySelectorAll('a[data-channel]:not([href])')) {
    const address = addressOf(link.dataset.channel);
    if (address) link.setAttribute('href', address);
  }
}

// The nodes of a text as the person `me` sees it.
export function textNodes(text, me, options = {}) {
  return markedNodes(withFewMarks(text), { ...options, refer: (found) => reference(found, me) });
}

function contentOf(message, me) {
  const { text, note: absence, poll } = contentIn(message);
  const { mentioned } = directory.asReadBy(message, me);
  const content = make('div', { class: 'text', dir: 'auto' });
  if (poll && message.sequence) return pollElement(poll, (line) => contentOf({ ...message, text: line }, me));
  if (absence) {
    content.classList.add('is-note');
    content.textContent = absence;
  } else if (text.length <= TEXT_MAX) {
    content.append(...textNodes(text, me, { mentioned }));
    if (message.isFromHook) imported(() => import('../markup/color_bars.js')).then((bars) => bars.drawColorBars(content), () => {});
    content.classList.toggle('is-large', text.length < 60 && ONLY_SIGNS.test(text));
  } else {
    content.append(...textNodes(cut(text, { unitsMax: TEXT_MAX }), me, { whole: text, mentioned }), '…');
    const more = make('button', { type: 'button', class: 'text-button', dir: NOTE_DIR }, t('Show all of it'));
    more.addEventListener('click', () => {
      placeFocus(content.closest('.message')); // the button goes
      const note = content.querySelector(':scope > .edited');
      content.replaceChildren(...textNodes(text, me, { mentioned }), ...(note ? [' ', note] : []));
      withTickets(content);
    });
    content.append(make('br'), more);
  }
  return withTickets(content);
}

// Where a deleted message was. Its author, in this page, can have the text back.
function tombstone(isErased) {
  const content = make('div', { class: 'text is-note' }, t('This message was deleted.'));
  if (isErased) content.append(' ', make('button', { type: 'button', class: 'text-button', 'data-action': 'restore' }, t('Write it again')));
  return content;
}

const quotes = new WeakMap(); // the element with a quote's words -> the quote

// The names in an excerpt may load after it is drawn.
afterChange(() => directory.version, perFrame(() => {
  for (const element of document.querySelectorAll('.quote > bdi:last-child')) {
    if (quotes.has(element)) setExcerpt(element, quoteExcerpt(quotes.get(element)));
  }
}));

// What a reply is about: a link to it, with its beginning.
function quoteOf(quote, runs) {
  const { link, view, isThread } = quote;
  const excerpt = make('bdi', {}, ...excerptNodes(runs));
  if (excerptText(runs).includes('@') || view?.editorId || view?.message.senderId) quotes.set(excerpt, quote);
  const author = view && !view.isDeleted && !isThread ? nameElement(authorOf(view.message), { className: 'quote-author' }) : null;
  return make('a', { class: 'quote', href: link }, isThread ? t('In a thread:') : author, ' ', excerpt);
}

export const editorNote = (editorId) => tParts('edited by {name}', { name: nameElement(editorId) });

// The current text. An edit by somebody else is not presented as the author's words.
function editedContent({ message, versions, isEdited, editedUnixMs, editorId }, me) {
  const content = contentOf(message, me);
  // Bolt's assistants keep their context in the metadata of their greeting, by an edit that changes no text.
  const isUnchanged = Boolean(message.layout) && !message.isRewritten && versions.every((version) => (version.text ?? '') === (message.text ?? ''));
  if (!isEdited || isUnchanged) return content.hasChildNodes() ? content : null;
  const note = make('span', { class: 'edited', dir: NOTE_DIR, title: editedUnixMs ? fullTime(new Date(editedUnixMs)) : null },
    ...editorId ? editorNote(editorId) : [t('edited|message')]);
  // A line of its own is beyond the reach of the text's direction controls.
  note.classList.toggle('is-apart', editorId !== '' || hasDirectionControls(message.text ?? ''));
  content.append(' ', note);
  return content;
}

const shortTime = new Intl.DateTimeFormat(locale, { month: 'short', day: 'numeric', hour: 'numeric', minute: '2-digit' });
const datedTime = new Intl.DateTimeFormat(locale, { dateStyle: 'medium', timeStyle: 'short' });

export function dayAndTime(unixMs) {
  const [date, now] = [new Date(unixMs), new Date()];
  if (dayNumber(date) === dayNumber(now)) return clockTime(date);
  return (date.getFullYear() === now.getFullYear() ? shortTime : datedTime).format(date);
}

// The margin of a continued message has no room for a date.
function showTime(time) { setText(time, (time.matches('.is-continued .message-head > *') ? clockTime : dayAndTime)(new Date(time.dateTime))); }

let today = dayNumber(new Date());
afterChange(() => tab.polls, () => {
  if (today === dayNumber(new Date())) return;
  today = dayNumber(new Date());
  for (const time of document.querySelectorAll('.message time')) showTime(time);
  for (const day of document.querySelectorAll('.divider.day > span:first-child')) setText(day, dayName(new Date(day.closest('.message').querySelector('time').dateTime)));
  document.dispatchEvent(new Event('newday'));
});

export function messageElement(message) {
  const authorId = authorOf(message);
  const date = new Date(Number(message.timestampUnixMs));
  const time = make('time', { datetime: date.toISOString(), title: fullTime(date) }, dayAndTime(date));
  const element = make('li', { class: 'message' },
    avatar(authorId),
    make('div', { class: 'message-body' },
      make('div', { class: 'message-head' }, nameElement(authorId, { className: 'author' }), senderNote(message), time)));
  if (message.sequence) {
    element.dataset.sequence = message.sequence;
    element.tabIndex = -1;
  }
  return element;
}

// A JOINED or LEFT message, as one quiet line.
export function memberChangeElement({ sequence, kind, authorId, text: memberId = '', timestampUnixMs }) {
  const date = new Date(Number(timestampUnixMs));
  const name = nameElement(authorId);
  const member = authorId !== memberId && nameElement(memberId);
  const words = !member ? (kind === 'JOINED' ? tParts('{name} joined', { name }) : tParts('{name} left', { name }))
    : kind === 'JOINED' ? tParts('{name} added {member}', { name, member }) : tParts('{name} removed {member}', { name, member });
  return make('li', { class: 'message member-change', 'data-sequence': sequence, tabindex: '-1' },
    icon(kind === 'JOINED' ? 'invite' : 'leave'),
    make('p', {}, ...words, ' ', make('time', { datetime: date.toISOString(), title: fullTime(date) }, dayAndTime(date))));
}

function streamBox({ channelId }, message, me) {
  const box = make('div', { class: 'stream', 'aria-busy': 'true' }, contentOf(message, me));
  botButtons.showStream(box, channelId, message.sequence);
  return box;
}

const removalButton = (url) =>
  make('button', { type: 'button', class: 'icon-button', 'data-action': 'remove-preview', value: url }, icon('close', t('Remove the preview')));

function pendingNote({ note, discard }) {
  const button = discard && make('button', { type: 'button', class: 'text-button' }, t('Discard'));
  button?.addEventListener('click', discard);
  return make('div', { class: 'message-status', role: 'status' }, icon('clock'), make('span', {}, note), button);
}

const parts = new WeakMap(); // an element -> Map of name -> {key, node}

// Puts parts after `first`: [[name, key, build]]. A part is built again only when its key has changed, so a reaction
// leaves a selection, an expanded text and the focus alone. A part whose key is false is left out.
function setParts(first, wanted) {
  if (!parts.has(first)) parts.set(first, new Map());
  const known = parts.get(first);
  let previous = first;
  for (const [name, key, build] of wanted) {
    if (known.get(name)?.key !== key) {
      known.get(name)?.node?.remove();
      const node = key === false ? null : build();
      if (node) previous.after(node);
      known.set(name, { key, node });
    }
    previous = known.get(name).node ?? previous;
  }
  return known;
}

// Shows how a stored message reads now. `view` and `quote` are described in transcript.js; `quote` also has a `link` and
// `isThread`. `place` is described in apps/buttons.js. Without `may` it has no actions. Returns the box for previews of
// links, if it is a new one.
export function fillMessage(element, { view, place, me, isOwn = false, may = /** @type {any} */ (null), quote = /** @type {any} */ (null), threadLink = '', isErased = false, flags = '' }) {
  const { message, isDeleted, versions, reactions, replies, pending } = view;
  const body = element.querySelector('.message-body');
  const hadFocus = element.contains(document.activeElement);
  element.classList.toggle('is-own', isOwn);
  element.classList.toggle('is-deleted', isDeleted);
  element.classList.toggle('is-pending', Boolean(pending));
  element.classList.toggle('is-deleting', Boolean(pending?.isDeletion));
  const asRead = directory.asReadBy(message, me);
  element.classList.toggle('is-mention', !isDeleted && !isOwn && isAddressed(asRead, me));
  const quoted = quote !== null && quoteExcerpt(quote);
  const version = `${view.version} ${pending?.editId} ${!asRead.mentioned}`;
  let previews = null;
  const isRich = hasBlocks(message);
  const { buttons, linkPreviews } = contentIn(message);
  const source = { channelId: place.channelId, sequence: view.version };
  const shown = setParts(body.firstChild, [
    ['alias', mayHaveAlias(message) && version, () => aliasElement(message)],
    ['quote', quoted && excerptText(quoted), () => quoteOf(quote, quoted)],
    ['card', !isDeleted && version, () => botButtons.cardOf(place, view)],
    ['text', isDeleted ? `deleted-${isErased}` : !isRich && !message.isStreaming && version, () => (isDeleted ? tombstone(isErased) : editedContent(view, me))],
    ['stream', Boolean(message.isStreaming), () => streamBox(place, message, me)],
    ['blocks', isRich, () => make('div', { class: 'bot-layout' })], // it outlasts edits, with what was typed into it
    ['files', message.files?.length > 0, () => attachmentsElement(message.files.map((file) => ({ ...file, authorId: message.authorId })))],
    ['pages', linkPreviews.length > 0 && `${version} ${may?.edit}`, () => previewCards(linkPreviews, source, (url) => (may?.edit ? removalButton(url) : null))],
    ['previews', LINK_WITH_PLACE.test(message.text ?? '') && version, () => { previews = make('div'); return previews; }],
    ['buttons', buttons.length > 0 && version + JSON.stringify(message.buttons), () => botButtons.elementOf(place, message)],
    ['flags', !isDeleted && flags !== '' && flags, () => make('div', { class: 'edited is-apart flags' }, flags)],
    ['reactions', reactions.length > 0, () => make('div', { class: 'reactions' })],
    ['pending', Boolean(pending) && `${pending.note} ${pending.editId}`, () => pendingNote(pending)],
    ['thread', threadLink !== '' && replies.count > 0 && JSON.stringify(replies), () => threadLinkOf(replies, threadLink, dayAndTime(replies.lastUnixMs))],
  ]);
  const blocks = shown.get('blocks');
  if (isRich && blocks.version !== version) botButtons.showBlocks(blocks.node, place, message, () => editedContent(view, me));
  blocks.version = version;
  const user = { me, mayReact: Boolean(may?.answer) };
  const poll = body.querySelector(':scope > .poll');
  const others = poll ? showVotes(poll, view, user) : reactions;
  if (reactions.length > 0) showReactions(shown.get('reactions').node, others, user);
  const actionsKey = may !== null && `${Object.values(may)} ${versions.length > 0}`;
  setParts(body, [['actions', !isDeleted && actionsKey, () => actionBar(actionsKey, may, versions.length > 0)]]);
  if (hadFocus && !element.contains(document.activeElement)) placeFocus(element);
  return previews;
}

const dayButton = (date) => make('button',
  { type: 'button', tabindex: '-1', 'data-action': 'jump', title: t('Jump to a date (J)'), 'aria-haspopup': 'dialog' }, dayName(date), icon('calendar'));

// Groups a message with the previous one, and gives it a line for a day or for "New". An action (/me) needs its
// author's name, and without that line a message's actions would cover the first of its blocks' buttons.
export function arrange(element, message, previous, { isUnreadStart = false, isInThread = false }) {
  const date = new Date(Number(message.timestampUnixMs));
  const previousDate = previous ? new Date(Number(previous.timestampUnixMs)) : null;
  const isNewDay = !previousDate || dayNumber(date) !== dayNumber(previousDate);
  const isContinued = !isNewDay && !isUnreadStart && authorOf(previous) === authorOf(message) && !previous.senderId && !message.senderId &&
    date - previousDate < GROUP_MS && isMemberChange(previous) === isMemberChange(message) && !message.text?.startsWith('/me ') && !hasBlocks(message);
  if (element.classList.contains('is-continued') !== isContinued) {
    element.classList.toggle('is-continued', isContinued);
    showTime(element.querySelector('time'));
  }
  element.querySelector(':scope > .divider')?.remove();
  if (!isNewDay && !isUnreadStart) return;
  const divider = make('div', { class: 'divider' },
    !isNewDay ? null : isInThread ? make('span', {}, dayName(date)) : dayButton(date), isUnreadStart ? make('span', { class: 'divider-new' }, t('New|messages below this line')) : null);
  divider.classList.toggle('day', isNewDay);
  divider.classList.toggle('unread', isUnreadStart);
  element.prepend(divider);
}

/** @type {Record<string, (text: Node, isQuoted: boolean) => (string | Node)[]>} */
const CHANGES = {
  EDIT: (text, isQuoted) => (isQuoted ? tParts('Edit of “{text}”', { text }) : tParts('Edit: {text}|noun, and a label such as “a deleted message”', { text })),
  DELETE: (text, isQuoted) => (isQuoted ? tParts('Deletion of “{text}”', { text }) : tParts('Deletion: {text}|and a label such as “a deleted message”', { text })),
  REACTION: (text, isQuoted) => (isQuoted ? tParts('Reaction to “{text}”', { text }) : tParts('Reaction: {text}|and a label such as “a deleted message”', { text })),
};

// Says in the element of a failed change which message it is about. `quote`: a Quote of transcript.js.
export function showTarget(element, { kind }, quote) {
  const link = element.querySelector('.quote');
  const line = make('span', {}, ...CHANGES[kind](make('bdi', {}, ...excerptNodes(quoteExcerpt(quote))), quote.view && !quote.view.isDeleted));
  if (link.textContent !== line.textContent) link.replaceChildren(...line.childNodes);
}

// An entry of the outbox: {authorId, kind, text, createdMs, clientMessageId}. How far it got follows by
// showStatus().
export function outboxElement(entry) {
  const element = messageElement({ authorId: entry.authorId, timestampUnixMs: entry.createdMs });
  element.classList.add('is-own');
  element.dataset.clientMessageId = entry.clientMessageId;
  const href = `#${encodeURIComponent(entry.channelId)}/${entry.targetSequence}`;
  element.querySelector('.message-body').append(
    entry.kind ? make('a', { class: 'quote', href }) : '',
    entry.kind === 'DELETE' || entry.text === '' ? '' : contentOf({ text: entry.text }, entry.authorId),
    previewCards(contentIn(entry).linkPreviews) ?? '',
    make('div', { class: 'message-status' }));
  return element;
}

const ICONS = { sent: 'check', failed: 'alert', sending: 'clock' };

// `actions`: [[label, action]], the buttons.
export function showStatus(element, { state, note, actions }) {
  for (const other of Object.keys(ICONS)) element.classList.toggle(`is-${other}`, other === state);
  const status = element.querySelector('.message-status');
  if (state === 'failed') status.setAttribute('role', 'alert');
  else status.removeAttribute('role');
  const buttons = actions.map(([label, action]) => {
    const button = make('button', { type: 'button', class: 'text-button' }, label);
    button.addEventListener('click', action);
    return button;
  });
  status.replaceChildren(icon(ICONS[state]), make('span', {}, note), ...buttons);
}
