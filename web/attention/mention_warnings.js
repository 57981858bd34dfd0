// Warns the writer of a mention or a message link that will not reach somebody, and of a mention of very many people.
import { commandIn } from '../compose/commands.js';
import { alertAbout } from '../compose/send_alerts.js';
import { excerptNodes } from '../markup/excerpt.js';
import { excerptOf } from '../messages/excerpts.js';
import { t, tParts, tn } from '../languages/translate.js';
import { confirmed } from '../lib/confirm.js';
import { make, part } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { addMembers } from '../guests/guests.js';
import { markedNodes } from '../markup/markdown.js';
import { nameText } from '../people/names.js';
import { replaceIn } from '../lib/replacement.js';
import { Unreached } from './unreached.js';
import { NAMED_MAX, sentenceOf } from './warning_words.js';

/** @typedef {import('./attention.js').Channel} Channel */
/** @typedef {import('./unreached.js').Finding} Finding */
/** @typedef {import('./unreached.js').Writing} Writing */

const OFFERING = 'aria-activedescendant'; // the field has it while suggestions are shown
const CHECK_EVERY_MS = 400;
const NAME_PAUSE_MS = 1500; // after it, a name at the caret is no longer being typed
const READ_MS = 2000; // a warning that was shown for less may have been missed
const MISSED_MAX = 5; // the newest messages
const EXCERPT_MAX = 40;
const FRESH_MS = 10000; // of the cluster's responses

/** @param {string} text */
function mentionsEveryone(text) {
  let isEveryone = false;
  /** @param {any} found */
  const refer = (found) => {
    isEveryone ||= found.isEveryone === true;
    return found.text;
  };
  markedNodes(text, { mentioned: { userIds: [], isEveryone: true }, refer });
  return isEveryone;
}

/**
 * @param {string} text
 * @param {number} count of those who have joined
 * @param {string} original the text before an edit
 */
export const isEveryoneAgreed = async (text, count, original) =>
  !mentionsEveryone(text) ||
  mentionsEveryone(original) ||
  confirmed({
    title: tn('Notify {count} person?', 'Notify {count} people?', count),
    text: t('This message mentions everybody who has joined the channel.'),
    action: t('Send to everybody'),
  });

/** The warnings above one text field. */
export class MentionWarnings {
  #attention;
  #field;
  /** @type {HTMLElement} */
  #people;
  /** @type {HTMLElement} */
  #doubts;
  /** @type {(Writing & {isSent?: boolean}) | undefined} */
  #writing;
  /** @type {{unreached: Unreached, sinceMs: number} | undefined} */
  #cache;
  #timer = 0;
  #pauseTimer = 0;
  #isTyping = false;
  #drawnAtMs = 0;
  #running = Promise.resolve();
  /** @type {Promise<void> | undefined} the one check that waits for the running one */
  #next;

  /**
   * @param {import('./attention.js').Attention} attention
   * @param {HTMLTextAreaElement} field
   * @param {string} name its elements have the ids NAME-warning and NAME-doubts
   */
  constructor(attention, field, name) {
    this.#attention = attention;
    this.#field = field;
    [this.#people, this.#doubts] = ['warning', 'doubts'].map((kind) =>
      make('div', { class: 'mention-warning', id: `${name}-${kind}`, role: 'status' }),
    );
    new MutationObserver(([{ oldValue }]) => {
      if (this.#writing && field.hasAttribute(OFFERING) === (oldValue === null)) this.#run();
    }).observe(field, { attributeFilter: [OFFERING], attributeOldValue: true });
  }

  get elements() {
    return [this.#people, this.#doubts];
  }

  /** @returns {string} all that is shown */
  get text() {
    return `${this.#people.textContent}${this.#doubts.textContent}`;
  }

  /** The warnings about people, if there was time to read them. */
  get readText() {
    return performance.now() - this.#drawnAtMs < READ_MS ? '' : (this.#people.textContent ?? '');
  }

  clear() {
    this.#writing = undefined;
    this.#cache = undefined;
    this.#draw([]);
    this.#people.removeAttribute('aria-busy');
  }

  /** For a field that the page has emptied. A warning stays after its message was sent, until the user writes again. */
  emptied() {
    if (this.#writing?.isSent) this.#doubts.replaceChildren();
    else this.clear();
  }

  /** @param {Omit<Writing, 'channel'> & {channel?: Channel, isSent?: boolean}} writing */
  check({ text, channel, ...rest }) {
    const isChecked = channel && /[@＠#]/.test(text);
    if (!isChecked || channel.channelId !== this.#writing?.channel.channelId) this.clear();
    if (!isChecked) return;
    this.#writing = { text, channel, ...rest };
    this.#isTyping = true;
    this.#people.setAttribute('aria-busy', 'true');
    // Further keys do not put it off, or whoever types without a pause would never be warned.
    this.#timer ||= window.setTimeout(() => this.#run(), CHECK_EVERY_MS);
    clearTimeout(this.#pauseTimer);
    this.#pauseTimer = window.setTimeout(() => this.finish(), NAME_PAUSE_MS);
  }

  /** Resolves once the warnings are those of the whole text. */
  finish() {
    this.#isTyping = false;
    return this.#run();
  }

  /** @param {Channel} [channel] as it is now, after a change of its members or of the connection */
  refresh(channel) {
    this.#cache = undefined;
    if (this.#writing && this.#writing.channel.channelId === channel?.channelId)
      this.#writing = { ...this.#writing, channel };
    return this.#run();
  }

  #run() {
    clearTimeout(this.#timer);
    this.#timer = 0;
    this.#next ??= this.#running.then(() => {
      this.#next = undefined;
      this.#running = this.#read();
      return this.#running;
    });
    return this.#next;
  }

  async #read() {
    const writing = this.#writing;
    if (!writing) return;
    if (!this.#cache || performance.now() - this.#cache.sinceMs > FRESH_MS)
      this.#cache = { unreached: new Unreached(this.#attention.parts), sinceMs: performance.now() };
    const cache = this.#cache;
    const found = await cache.unreached.find(writing).catch(() => /** @type {Finding[]} */ ([{ cause: 'unchecked' }]));
    if (cache !== this.#cache) return;
    const { value, selectionEnd } = this.#field;
    const offeredAt = this.#field.hasAttribute(OFFERING) ? value.slice(0, selectionEnd).search(/[@＠][^@＠#:]*$/) : -1;
    /** @param {Finding} finding */
    const isBeingTyped = ({ doubt }) =>
      doubt &&
      (doubt.at === offeredAt ||
        (this.#isTyping && [writing.text.length, selectionEnd].includes(doubt.at + doubt.typed.length)));
    // The outbox reports the doubts of a text that has been sent.
    this.#draw(
      found
        .filter((finding) => !isBeingTyped(finding) && !(finding.doubt && this.#writing?.isSent))
        .map((finding) => ({ finding, line: this.lineOf(finding, writing.channel) })),
    );
    if (writing === this.#writing && !found.some(isBeingTyped)) this.#people.removeAttribute('aria-busy');
  }

  /** @param {{finding: Finding, line: HTMLElement}[]} rows */
  #draw(rows) {
    for (const element of this.elements) {
      const own = rows.filter(
        ({ finding }) => Boolean(finding.doubt || finding.cause === 'restricted') === (element === this.#doubts),
      );
      const lines = new Map(own.map(({ line }) => [line.textContent, line]));
      // A screen reader repeats what is written again.
      if ([...lines.keys()].join('') === element.textContent) continue;
      element.replaceChildren(...lines.values());
      this.#drawnAtMs = performance.now();
    }
  }

  /** @type {(finding: Finding, channel: Channel) => HTMLElement} */
  lineOf(finding, channel) {
    const { cause, doubt, userIds = [] } = finding;
    const { conversations } = this.#attention.parts;
    const buttons =
      doubt?.candidates?.map((userId) => button(nameText(userId), () => this.#choose(doubt, userId), 'text-button')) ??
      [];
    // Only a guest cannot read a public channel, and adding one there takes `manage`.
    const mayAdd =
      conversations.allows('add_members', channel.channelId) &&
      (channel.isPrivate || conversations.allows('manage', channel.channelId));
    if (cause === 'outsider' && mayAdd && userIds.length <= NAMED_MAX)
      buttons.push(button(t('Add to the channel'), () => this.#add(userIds, channel), 'text-button'));
    return make('p', { 'data-cause': cause }, sentenceOf(finding, channel), ...buttons.flatMap((one) => [' ', one]));
  }

  /**
   * The text may have changed since the line was drawn.
   * @param {import('../compose/typed_mentions.js').Mention} doubt
   * @param {string} userId
   */
  #choose({ at, typed }, userId) {
    const field = this.#field;
    const starts = [...field.value.matchAll(/[@＠]/g)]
      .map(({ index }) => index)
      .filter(
        (start) =>
          field.value.startsWith(typed, start) && !/[\p{L}\p{N}]/u.test(field.value.charAt(start + typed.length)),
      );
    const [start] = starts.sort((a, b) => Math.abs(a - at) - Math.abs(b - at));
    if (start !== undefined) replaceIn(field, { start, end: start + typed.length, text: `@${userId}` });
    field.setSelectionRange(field.value.length, field.value.length);
  }

  /**
   * @param {string[]} userIds
   * @param {Channel} channel
   */
  #add(userIds, channel) {
    this.#field.focus(); // the button goes
    this.#attention.attempt(
      userIds.length === 1 ? t('{name} was not added.', { name: nameText(userIds[0]) }) : t('Nobody was added.'),
      async () => {
        if (await addMembers(this.#attention.parts.client, channel, userIds)) await this.refresh();
      },
    );
  }
}

/** Those of the message box. If the writer moves on before they can read a sent message's warning, it stays until dismissed. */
export class BoxWarnings extends MentionWarnings {
  #parts;
  #element = make('div', { class: 'mention-warning-sent', id: 'mention-sent', role: 'status' });
  /** @type {Writing | undefined} the last message, while the box's own warnings are about it */
  #sent;
  /** @type {{writing: Writing, readText: string, isKnown: boolean, view?: HTMLElement}[]} */
  #missed = [];

  /** @param {import('./attention.js').Attention} attention */
  constructor(attention) {
    super(attention, /** @type {HTMLTextAreaElement} */ (part('composer-text')), 'mention');
    this.#parts = attention.parts;
    part('compose').prepend(...this.elements, this.#element);
  }

  /** @param {Parameters<MentionWarnings['check']>[0]} [sent] without it, the text in the box is checked */
  update(sent) {
    const { value } = /** @type {HTMLTextAreaElement} */ (part('composer-text'));
    const {
      channels: { open: channel },
      editInBox,
    } = this.#parts;
    this.#moveOn();
    this.check(sent ?? { text: commandIn(value)?.command?.run ? '' : value, channel, edit: editInBox() });
    if (sent?.channel && /[@＠#]/.test(sent.text)) this.#sent = { ...sent, channel: sent.channel };
    if (sent && sent.channel?.channelId !== channel?.channelId) this.clear(); // this part has taken a while
  }

  clear() {
    this.#moveOn();
    super.clear();
    this.#show();
  }

  /** @param {Channel} [channel] */
  refresh(channel) {
    this.#review(
      this.#missed.filter(
        ({ view, writing }) => !view || writing.channel.channelId === this.#parts.channels.open?.channelId,
      ),
    );
    return super.refresh(channel);
  }

  #moveOn() {
    if (!this.#sent) return;
    this.#missed = [...this.#missed, { writing: this.#sent, readText: this.readText, isKnown: this.text !== '' }].slice(
      -MISSED_MAX,
    );
    this.#sent = undefined;
    this.#review(this.#missed.slice(-1));
  }

  /** What cannot be checked now waits for the next refresh(). The outbox reports doubtful names. */
  async #review(entries = this.#missed) {
    const unreached = new Unreached(this.#parts);
    for (const entry of entries) {
      const { channel, text } = entry.writing;
      const found = await unreached
        .find(entry.writing)
        .catch(() => /** @type {Finding[]} */ ([{ cause: 'unchecked' }]));
      const lines = found
        .filter(({ doubt, cause }) => !doubt && cause !== 'unchecked')
        .map((finding) => this.lineOf(finding, channel))
        .filter(({ textContent }) => !entry.readText.includes(textContent ?? ''));
      if (lines.length === 0) {
        if (!found.some(({ cause }) => cause === 'unchecked')) this.#drop(entry);
        continue;
      }
      const isElsewhere = channel.channelId !== this.#parts.channels.open?.channelId;
      if (isElsewhere && !entry.isKnown)
        alertAbout(
          { channelId: channel.channelId, thread: 0 },
          t('Your message does not reach everybody that it is meant for.'),
        );
      entry.isKnown = true;
      const dismiss = button(
        t('Dismiss'),
        () => {
          this.#drop(entry);
          part('composer-text').focus();
        },
        'text-button',
      );
      const mentioned = { userIds: found.flatMap(({ userIds = [] }) => userIds), isEveryone: false };
      const excerpt = make('bdi', {}, ...excerptNodes(excerptOf(text, { length: EXCERPT_MAX, mentioned })));
      entry.view = make(
        'div',
        {},
        make('header', {}, make('span', {}, ...tParts('You wrote “{excerpt}”', { excerpt })), dismiss),
        ...lines,
      );
      this.#show();
    }
  }

  /** @param {object} entry */
  #drop(entry) {
    this.#missed = this.#missed.filter((other) => other !== entry);
    this.#show();
  }

  #show() {
    const views = this.#missed
      .filter(({ writing }) => writing.channel.channelId === this.#parts.channels.open?.channelId)
      .flatMap(({ view }) => view ?? [])
      .reverse();
    if (views.map(({ textContent }) => textContent).join('') !== this.#element.textContent)
      this.#element.replaceChildren(...views);
  }
}
