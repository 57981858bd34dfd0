// Previews of links to messages of this chat. The page reads the message as the user, so nothing is stored with the link.
// A message that the user may not read has no preview, like one that is deleted or never existed.
import { attachmentsElement, forgetHiddenFiles } from '../files/attachments.js';
import { documentKind } from '../files/documents.js';
import { isImage, isRecording } from '../files/media_types.js';
import { promptly } from '../lib/connection.js';
import { make } from '../lib/dom.js';
import { excerptNodes } from '../markup/excerpt.js';
import { fullTime } from '../lib/format.js';
import { Story, authorOf, isPlain } from '../lib/story.js';
import { outage } from '../lib/outage.js';
import { asStored } from '../link_previews/carried.js';
import { previewCards } from '../link_previews/preview_card.js';
import { movedTo } from '../make_private/moves.js';
import { entriesOf } from '../offline/tail.js';
import { isTransient } from '../store/actions.js';
import { afterChange } from '../store/effects.js';
import { tab } from '../store/state.js';
import { labelOf } from '../people/channel_names.js';
import { directory } from '../people/directory.js';
import { avatar, nameElement, nameText } from '../people/names.js';
import { aliasElement, mayHaveAlias } from './alias.js';
import { contentIn } from './content.js';
import { History } from './history.js';
import { PREVIEWS_MAX, forwardQuery, keyOf, linkedPlaces, placeOfLink } from './message_links.js';
import { placeOf } from './message_rows.js';
import { messageExcerpt } from './excerpts.js';
import { dayAndTime, textNodes } from './message_view.js';
import { t } from '../languages/translate.js';

/** @typedef {{href: string, authorId: string, unixMs: number, label: string, layout?: string, words: import('../markup/excerpt.js').Run[], isReply: boolean, photos: StoredFile[], files: StoredFile[], pages: import('../raftogram.js').LinkPreview[], source: import('../link_previews/preview_card.js').Source}} Card */
/** @typedef {import('../raftogram.js').StoredFile} StoredFile */
/** @typedef {import('./message_links.js').LinkedPlace} LinkedPlace */
/**
 * @typedef {object} Linked
 * @property {string} channelId
 * @property {number} sequence
 * @property {Card | keyof typeof NOTES | null} card or why there is none
 * @property {boolean} isDue it is to be read as soon as a link to it is near the screen
 * @property {string} state of its channel when it was read
 * @property {number} readMs
 */

const FILES_MAX = 3; // photos, and as many that open in place
const WORDS_MAX = 200; // characters
// As in node/services/notices/reminded.c.
const ONLY_LINK = /^\[[^\]\n]+\]\((http[^?# \n]+(\?forward=[\da-f]+)#[^/ \n]+\/\d+(?:\/thread\/\d+)?)\)$/;
const TICK_MS = 1000; // one preview at most is read again in this time
const CHANGED_PAUSE_MS = 3000; // before it is read again because its channel has changed
const UNCHANGED_PAUSE_MS = 30000; // the list of channels does not report every edit

// A forward would be empty without its preview.
const NOTES = {
  unavailable: t('This message is not available to you. It may be private or deleted.'),
  waiting: t('This message is shown once you are connected.'),
};

/** @param {StoredFile} file */
const opensInPlace = (file) => !isImage(file) && (isRecording(file) || documentKind(file));

/** @param {ReturnType<Story['of']>} view */
const wordsOf = (view) => messageExcerpt(view, WORDS_MAX, { hasExtras: true });

/**
 * A message as it reads now, or null.
 * @param {import('../raftogram.js').Client} client
 * @param {LinkedPlace} place
 */
export async function readLinked(client, { channelId, sequence }) {
  const history = new History(client, channelId);
  const message = await history.message(sequence);
  if (!message || !isPlain(message) || message.isDeleted) return null;
  const story = new Story();
  for await (const related of history.related([message.sequence]))
    for (const change of related) story.take(change, new Set());
  return story.of(message);
}

/**
 * The author and the words of a linked message; nothing if they cannot be read now.
 * @type {(client: import('../raftogram.js').Client, place: LinkedPlace) => Promise<Card['words'] | undefined>}
 */
async function linkedExcerpt(client, place) {
  try {
    const view = await promptly(() => readLinked(client, place));
    if (view === undefined) return undefined;
    if (view !== null) {
      const { authorId = '', isFromHook } = view.message;
      if (!isFromHook && !directory.account(authorId)) await directory.load(authorId);
      return [{ text: `${nameText(authorOf(view.message))}: ` }, ...wordsOf(view)];
    }
  } catch (error) {
    if (isTransient(error)) return undefined;
  }
  return [{ text: NOTES.unavailable }];
}

/**
 * A reminder without a note is only a link, so that it keeps nothing of a message that is deleted. Resolves to the excerpt
 * of that message, and to nothing for any other text.
 * @type {(client: import('../raftogram.js').Client, text: string) => Promise<Card['words'] | undefined>}
 */
export async function remindedExcerpt(client, text) {
  const [, address, query] = ONLY_LINK.exec(text) ?? [];
  const [place] = query === forwardQuery() ? placeOfLink(make('a', { href: address })) : [];
  return place && linkedExcerpt(client, place);
}

/**
 * A forward is only a link too. Resolves to the excerpts of what a text forwards, for a place without previews.
 * @type {(client: import('../raftogram.js').Client, text?: string) => Promise<Card['words'][]>}
 */
export async function forwardedExcerpts(client, text = '') {
  if (!text.includes('?forward=')) return [];
  const places = linkedPlaces(make('div', { class: 'text' }, ...textNodes(text, ''))).slice(0, PREVIEWS_MAX);
  const excerpts = places.filter(({ isForward }) => isForward).map((place) => linkedExcerpt(client, place));
  return (await Promise.all(excerpts)).filter((runs) => runs !== undefined);
}

/**
 * As readLinked(), from the offline copy.
 * @param {import('../offline/tail.js').Tail | undefined} tail
 * @param {number} sequence
 */
function readKept(tail, sequence) {
  const [message, ...later] = (tail ? entriesOf(tail) : []).filter((entry) => Number(entry.sequence) >= sequence);
  if (Number(message?.sequence) !== sequence || !isPlain(message) || message.isDeleted) return null;
  const story = new Story();
  for (const change of later) story.take(change, new Set());
  return story.of(message).isDeleted ? null : story.of(message);
}

/**
 * @param {Element} box
 * @param {number} margin in heights of the screen
 */
function isNearScreen(box, margin) {
  const { top, bottom } = (box.parentElement ?? box).getBoundingClientRect(); // an empty box has no place
  return bottom > -margin * window.innerHeight && top < (1 + margin) * window.innerHeight;
}

export class LinkPreviews {
  #client;
  #channels;
  #timeline;
  #tails;
  /** @type {Map<string, Linked>} */
  #linked = new Map();
  /** @type {Map<HTMLElement, {keys: string[], forwards: string[], shown: string}>} */
  #boxes = new Map();
  #isReading = false;

  /**
   * @param {object} options
   * @param {import('../raftogram.js').Client} options.client
   * @param {import('../channels/channels.js').Channels} options.channels
   * @param {import('./timeline.js').Timeline} options.timeline
   * @param {import('../offline/tails.js').Tails} options.tails
   */
  constructor({ client, channels, timeline, tails }) {
    this.#tails = tails;
    this.#client = client;
    this.#channels = channels;
    this.#timeline = timeline;
    timeline.addEventListener('messages', (event) => this.#receive(/** @type {CustomEvent} */ (event).detail));
    timeline.addEventListener('change', () => this.#readDue()); // also after scrolling
    afterChange(
      () => tab.isConnected,
      () => {
        for (const linked of this.#linked.values()) linked.isDue = true;
        this.#readDue();
      },
    );
    setInterval(() => this.#tick(), TICK_MS);
  }

  /**
   * Fills a box for as long as it is in the document.
   * @param {HTMLElement} box follows a message's text
   */
  show(box) {
    const places = linkedPlaces(box.parentElement).slice(0, PREVIEWS_MAX);
    if (places.length === 0) return;
    for (const place of places) {
      if (!this.#linked.has(keyOf(place)))
        this.#linked.set(keyOf(place), { ...place, card: null, isDue: true, state: '', readMs: 0 });
    }
    this.#boxes.set(box, {
      keys: places.map(keyOf),
      forwards: places.filter(({ isForward }) => isForward).map(keyOf),
      shown: '[]',
    });
    this.#draw([box]);
    this.#timeline.scheduleSettle();
  }

  /**
   * The channels may only have been left, so their messages are read again.
   * @param {(channelId: string) => boolean} isGone
   */
  forget(isGone) {
    this.#sweep();
    for (const [key, linked] of this.#linked) {
      if (isGone(linked.channelId)) this.#linked.set(key, { ...linked, card: null, isDue: true }); // a response on its way is for the old object
    }
    this.#draw(this.#boxes.keys());
  }

  /** @param {import('../raftogram.js').StoredMessage[]} messages live ones of the open channel */
  #receive(messages) {
    for (const { kind, targetSequence } of messages) {
      if (kind !== 'EDIT' && kind !== 'DELETE') continue;
      for (const linked of this.#linked.values())
        linked.isDue ||= linked.channelId === this.#timeline.channelId && linked.sequence === Number(targetSequence);
    }
  }

  /** Drops what no message in the document links to. */
  #sweep() {
    for (const box of this.#boxes.keys()) if (!box.isConnected) this.#boxes.delete(box);
    const needed = new Set([...this.#boxes.values()].flatMap(({ keys }) => keys));
    for (const key of this.#linked.keys()) if (!needed.has(key)) this.#linked.delete(key);
  }

  /**
   * What the links near the screen lead to, from the top down.
   * @param {number} margin
   * @param {(linked: Linked) => boolean} matches
   */
  #near(margin, matches) {
    return [...this.#boxes].flatMap(([box, { keys }]) => {
      const found = keys.flatMap((key) => this.#linked.get(key) ?? []).filter(matches);
      return found.length > 0 && box.isConnected && isNearScreen(box, margin) ? found : [];
    });
  }

  /** Reads the stalest preview on the screen again. */
  #tick() {
    this.#sweep();
    if (document.hidden || this.#isReading) return;
    const isStale = (/** @type {Linked} */ { channelId, state, readMs }) =>
      performance.now() - readMs >
      (state === this.#channels.stateOf([channelId]) ? UNCHANGED_PAUSE_MS : CHANGED_PAUSE_MS);
    const [stalest] = this.#near(0, isStale).sort((a, b) => a.readMs - b.readMs);
    if (stalest) stalest.isDue = true;
    this.#readDue();
  }

  /** One message at a time, those on the screen first. */
  async #readDue() {
    if (this.#isReading) return;
    this.#isReading = true;
    const isDue = (/** @type {Linked} */ linked) => linked.isDue;
    const next = () => (document.hidden ? undefined : (this.#near(0, isDue).at(-1) ?? this.#near(1, isDue).at(-1)));
    for (let linked = next(); linked; linked = next()) {
      const [key] = [...this.#linked].find(([, other]) => other === linked) ?? [''];
      Object.assign(linked, {
        isDue: false,
        state: this.#channels.stateOf([linked.channelId]),
        readMs: performance.now(),
      });
      linked.card = await this.#read(linked);
      this.#draw([...this.#boxes].filter(([, { keys }]) => keys.includes(key)).map(([box]) => box));
    }
    this.#isReading = false;
  }

  /**
   * @param {Linked} linked
   * @returns {Promise<Linked['card']>}
   */
  async #read(linked) {
    try {
      if (tab.isConnected && !outage.isOn) {
        const view = await readLinked(this.#client, linked);
        if (!view) return 'unavailable';
        await this.#channels.learn([linked.channelId]);
        return this.#cardOf(linked.channelId, view, await forwardedExcerpts(this.#client, view.message.text));
      }
    } catch (/** @type {any} */ error) {
      if (movedTo(error)) return this.#read(Object.assign(linked, { channelId: movedTo(error) }));
      if (!isTransient(error)) return 'unavailable';
    }
    linked.state = 'unconfirmed';
    if (linked.card) return linked.card;
    const kept = readKept(await this.#tails.load(linked.channelId).catch(() => undefined), linked.sequence);
    return kept ? this.#cardOf(linked.channelId, kept) : 'waiting';
  }

  /** @type {(channelId: string, view: ReturnType<Story['of']>, forwarded?: Card['words'][]) => Card} */
  #cardOf(channelId, view, forwarded = []) {
    const { message } = view;
    return {
      href: placeOf(channelId, message),
      authorId: authorOf(message),
      unixMs: Number(message.timestampUnixMs),
      label: labelOf({ name: this.#channels.nameOf(channelId), isPrivate: this.#channels.isPrivate(channelId) }),
      layout: mayHaveAlias(message) ? message.layout : undefined,
      words: [...wordsOf(view), ...forwarded.flatMap((runs) => [{ text: ' · ' }, ...runs])],
      isReply: Boolean(message.isThreadOnly),
      photos: (message.files ?? []).filter(isImage).slice(0, FILES_MAX),
      files: (message.files ?? []).filter(opensInPlace).slice(0, FILES_MAX),
      pages: asStored(contentIn(message).linkPreviews),
      source: { channelId, sequence: view.version },
    };
  }

  /**
   * A box that reads the same stays, with its focus.
   * @param {Iterable<HTMLElement>} boxes
   */
  #draw(boxes) {
    for (const box of boxes) {
      const known = this.#boxes.get(box);
      const cards = (known?.keys ?? []).flatMap((key) => {
        const card = this.#linked.get(key)?.card;
        return card && (typeof card === 'object' || known?.forwards.includes(key)) ? [card] : [];
      });
      if (!known || known.shown === JSON.stringify(cards)) continue;
      known.shown = JSON.stringify(cards);
      const hadFiles = box.querySelector('.attachments') !== null;
      const elements = cards.flatMap((card) =>
        typeof card === 'object'
          ? [cardElement(card), ...filesBelow(card)]
          : make('p', { class: 'link-preview' }, NOTES[card]),
      );
      this.#timeline.keepingPlace(() => box.replaceChildren(...elements));
      if (hadFiles) forgetHiddenFiles();
      this.#timeline.scheduleSettle();
    }
  }
}

/** @param {Card} card They have buttons, so they cannot be inside its link. */
const filesBelow = ({ files }) =>
  files.length > 0 ? [make('div', { class: 'link-preview-files' }, attachmentsElement(files))] : [];

/** @param {Card} card */
function cardElement({ href, authorId, unixMs, label, layout, words, isReply, photos, pages, source }) {
  return make(
    'a',
    { class: 'link-preview', href },
    make(
      'span',
      { class: 'link-preview-head' },
      avatar(authorId),
      nameElement(authorId, { className: 'quote-author' }),
      ' ',
      make(
        'span',
        { class: 'link-preview-place line', title: fullTime(new Date(unixMs)) },
        make('bdi', {}, label),
        ` · ${dayAndTime(unixMs)}`,
        isReply ? ` · ${t('In a thread')}` : null,
      ),
    ),
    ' ',
    aliasElement({ layout }),
    make('span', { class: 'link-preview-words', dir: 'auto' }, ...excerptNodes(words)),
    photos.length > 0 ? make('div', { inert: '' }, attachmentsElement(photos)) : null,
    previewCards(pages, source),
  ); // a click leads to the message
}
