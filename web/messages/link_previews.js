// Previews of links to messages of this chat. The page reads the message as the user, so nothing is stored with the link.
// A message that the user may not read has no preview, like one that is deleted or never existed.
import { make } from '../lib/dom.js';
import { withCustomEmoji } from '../markup/emoji_element.js';
import { fullTime } from '../lib/format.js';
import { Story, authorOf, isPlain } from '../lib/story.js';
import { labelOf } from '../people/channel_names.js';
import { avatar, nameElement } from '../people/names.js';
import { History } from './history.js';
import { placeOf } from './message_rows.js';
import { attributedWords, dayAndTime } from './message_view.js';

/** @typedef {{href: string, authorId: string, unixMs: number, label: string, words: string}} Card */
/**
 * @typedef {object} Linked
 * @property {string} channelId
 * @property {number} sequence
 * @property {Card | null} card
 * @property {boolean} isDue it is to be read as soon as a link to it is near the screen
 * @property {string} state of its channel when it was read
 * @property {number} readMs
 */

const IN_MESSAGE_MAX = 3; // further links stay plain; the timeline and a thread limit their messages
const WORDS_MAX = 200; // characters
const TICK_MS = 1000; // one preview at most is read again in this time
const CHANGED_PAUSE_MS = 3000; // before it is read again because its channel has changed
const UNCHANGED_PAUSE_MS = 30000; // the list of channels does not report every edit
const PREVIEWED = '.text a[target]:not(blockquote strong a)'; // the heading of a quotation leads to what is quoted
const MESSAGE = /^#([^/]+)\/([1-9]\d{0,14})(?:\/thread(?:\/([1-9]\d{0,14}))?)?$/;

/**
 * The message that a link names, if it leads to this page.
 * @param {HTMLAnchorElement} link
 */
function placeOfLink({ origin, pathname, hash }) {
  const [, channel, root, reply] = MESSAGE.exec(hash) ?? [];
  if (!channel || origin !== window.location.origin || pathname !== window.location.pathname) return [];
  try {
    return [{ channelId: decodeURIComponent(channel), sequence: Number(reply ?? root) }];
  } catch {
    return [];
  }
}

/** @param {{channelId: string, sequence: number}} place */
const keyOf = ({ channelId, sequence }) => `${sequence}/${channelId}`;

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
  /** @type {Map<string, Linked>} */
  #linked = new Map();
  /** @type {Map<HTMLElement, {keys: string[], shown: string}>} */
  #boxes = new Map();
  #isReading = false;

  /**
   * @param {object} options
   * @param {import('../raftogram.js').Client} options.client
   * @param {import('../channels/channels.js').Channels} options.channels
   * @param {import('./timeline.js').Timeline} options.timeline
   */
  constructor({ client, channels, timeline }) {
    this.#client = client;
    this.#channels = channels;
    this.#timeline = timeline;
    timeline.addEventListener('messages', (event) => this.#receive(/** @type {CustomEvent} */ (event).detail));
    timeline.addEventListener('change', () => this.#readDue()); // also after scrolling
    setInterval(() => this.#tick(), TICK_MS);
  }

  /**
   * Fills a box for as long as it is in the document.
   * @param {HTMLElement} box follows a message's text
   */
  show(box) {
    const links = /** @type {HTMLAnchorElement[]} */ ([...box.parentElement?.querySelectorAll(PREVIEWED) ?? []]);
    const places = [...new Map(links.flatMap(placeOfLink).map((place) => [keyOf(place), place]))].slice(0, IN_MESSAGE_MAX);
    if (places.length === 0) return;
    for (const [key, place] of places) {
      if (!this.#linked.has(key)) this.#linked.set(key, { ...place, card: null, isDue: true, state: '', readMs: 0 });
    }
    this.#boxes.set(box, { keys: places.map(([key]) => key), shown: '[]' });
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
      const linked = this.#linked.get(keyOf({ channelId: this.#timeline.channelId ?? '', sequence: Number(targetSequence) }));
      if (linked && (kind === 'EDIT' || kind === 'DELETE')) linked.isDue = true;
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
      performance.now() - readMs > (state === this.#channels.stateOf([channelId]) ? UNCHANGED_PAUSE_MS : CHANGED_PAUSE_MS);
    const [stalest] = this.#near(0, isStale).sort((a, b) => a.readMs - b.readMs);
    if (stalest) stalest.isDue = true;
    this.#readDue();
  }

  /** One message at a time, those on the screen first. */
  async #readDue() {
    if (this.#isReading) return;
    this.#isReading = true;
    const isDue = (/** @type {Linked} */ linked) => linked.isDue;
    const next = () => (document.hidden ? undefined : this.#near(0, isDue).at(-1) ?? this.#near(1, isDue).at(-1));
    for (let linked = next(); linked; linked = next()) {
      const key = keyOf(linked);
      Object.assign(linked, { isDue: false, state: this.#channels.stateOf([linked.channelId]), readMs: performance.now() });
      linked.card = await this.#read(linked).catch(() => null);
      this.#draw([...this.#boxes].filter(([, { keys }]) => keys.includes(key)).map(([box]) => box));
    }
    this.#isReading = false;
  }

  /**
   * @param {Linked} linked
   * @returns {Promise<Card | null>}
   */
  async #read({ channelId, sequence }) {
    const history = new History(this.#client, channelId);
    const message = await history.message(sequence);
    if (!message || !isPlain(message) || message.isDeleted) return null;
    const story = new Story();
    for await (const related of history.related([message.sequence])) for (const change of related) story.take(change, new Set());
    await this.#channels.learn([channelId]);
    return {
      href: placeOf(channelId, message),
      authorId: authorOf(message),
      unixMs: Number(message.timestampUnixMs),
      label: labelOf({ name: this.#channels.nameOf(channelId), isPrivate: this.#channels.isPrivate(channelId) }),
      words: attributedWords(story.of(message), WORDS_MAX),
    };
  }

  /**
   * A box that reads the same stays, with its focus.
   * @param {Iterable<HTMLElement>} boxes
   */
  #draw(boxes) {
    for (const box of boxes) {
      const known = this.#boxes.get(box);
      const cards = (known?.keys ?? []).flatMap((key) => this.#linked.get(key)?.card ?? []);
      if (!known || known.shown === JSON.stringify(cards)) continue;
      known.shown = JSON.stringify(cards);
      this.#timeline.keepingPlace(() => box.replaceChildren(...cards.map(cardElement)));
      this.#timeline.scheduleSettle();
    }
  }
}

/** @param {Card} card */
function cardElement({ href, authorId, unixMs, label, words }) {
  return make('a', { class: 'link-preview', href },
    make('span', { class: 'link-preview-head' }, avatar(authorId), nameElement(authorId, { className: 'quote-author' }), ' ',
      make('span', { class: 'link-preview-place', title: fullTime(new Date(unixMs)) }, make('bdi', {}, label), ` · ${dayAndTime(unixMs)}`)), ' ',
    make('span', { class: 'link-preview-words', dir: 'auto' }, ...withCustomEmoji(words)));
}
