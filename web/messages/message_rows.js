// Creates the rows of stored messages and keeps them current, for the timeline and for a thread.
import { isPrivateId, labelOf } from '../people/channel_names.js';
import { forgetFiles } from '../files/attachments.js';
import { flagActions, flagWords } from './flags.js';
import { fillMessage, memberChangeElement, messageElement } from './message_view.js';
import { references } from '../references.js';
import { authorOf, isMemberChange, threads } from '../lib/story.js';
import { placeFocus } from '../lib/typing_focus.js';
import { t } from '../languages/translate.js';

/**
 * @typedef {object} Row
 * @property {number} sequence
 * @property {import('../raftogram.js').StoredMessage} message as it was stored
 * @property {HTMLElement} element
 * @property {import('./transcript.js').Transcript} transcript
 * @property {number} thread the first message of the thread that shows the row; 0 in the timeline
 */

/**
 * The address of a message within the web UI.
 * @param {string} channelId
 * @param {number} sequence
 */
export const messageHash = (channelId, sequence) => `#${encodeURIComponent(channelId)}/${sequence}`;

/**
 * @param {string} channelId
 * @param {number} sequence
 */
export const threadHash = (channelId, sequence) => `${messageHash(channelId, sequence)}/thread`;

/**
 * The address at which a message is shown.
 * @param {string} channelId
 * @param {Row['message']} message
 */
export const placeOf = (channelId, { sequence, threadSequence, isThreadOnly }) =>
  isThreadOnly
    ? `${threadHash(channelId, Number(threadSequence))}/${sequence}`
    : messageHash(channelId, Number(sequence));

const THREAD = /^#[^/]+\/([1-9]\d{0,14})\/thread(?:\/(\d{1,15}))?$/;

/** The message whose thread the address names; 0: none. */
export const threadInAddress = () => Number(THREAD.exec(window.location.hash)?.[1] ?? 0);

/** The message box can be in the channel while a thread is open. */
export const messageBox = {
  isBesideThread: false,
  /** The thread in which it writes; 0: none. */
  get thread() {
    return this.isBesideThread ? 0 : threadInAddress();
  },
};

/** The reply in that thread; 0: none. */
export const replyInAddress = () => Number(THREAD.exec(window.location.hash)?.[2] ?? 0);

/**
 * How far to scroll up so that an earlier row is in view too; 0 if that would cut the linked one off.
 * @param {HTMLElement} earlier
 * @param {HTMLElement} linked
 * @param {HTMLElement} region
 */
export function scrollUpFor(earlier, linked, region) {
  const { top, bottom } = region.getBoundingClientRect();
  const distance = top - earlier.getBoundingClientRect().top;
  return distance > 0 && linked.getBoundingClientRect().bottom + distance <= bottom ? distance : 0;
}

/** @param {Pick<Row, 'transcript' | 'sequence'>} row */
const hashOf = ({ transcript, sequence }) => messageHash(transcript.channelId, sequence);

export class MessageRows {
  #memory;
  #person;
  #allows;
  #channelOf;
  /** @type {(sequence: number) => {isPinned: boolean, isSaved: boolean} | null} null: neither is offered */
  flagsOf = () => null;
  /** @type {(sequence: number) => string} what an assistant calls its thread */
  titleOf = () => '';
  hasShortcuts = false; // some app has one for messages
  /** @type {WeakMap<Element, Row>} */
  #byElement = new WeakMap();
  /** @type {(box: HTMLElement) => void} fills the box below a text that may link to messages */
  preview = () => {};
  /** @type {{hash: string, channelId: string, text: string} | null} what the user has deleted last in this tab */
  #erased = null;

  /**
   * @param {object} options
   * @param {{isOwn(message: any): boolean}} options.memory
   * @param {{name: string}} options.person
   * @param {(permission: string) => boolean} options.allows in the open channel
   * @param {(channelId: string) => {name: string, isPrivate: boolean} | undefined} options.channelOf
   */
  constructor({ memory, person, allows, channelOf }) {
    this.#channelOf = channelOf;
    this.#memory = memory;
    this.#person = person;
    this.#allows = allows;
  }

  /**
   * The row is empty until fill(), which may quote other new rows.
   * @param {Row['message']} message
   * @param {Row['transcript']} transcript
   * @returns {Row}
   */
  create(message, transcript, thread = 0) {
    if (!message.isFromHook) references.learnName(message.authorId);
    const element = isMemberChange(message) ? memberChangeElement(message) : messageElement(message);
    const row = { sequence: Number(message.sequence), message, element, transcript, thread };
    this.#byElement.set(element, row);
    return row;
  }

  /** @param {Element | null} element a row's, or one inside it */
  rowOf(element) {
    return this.#byElement.get(element?.closest('.message') ?? document.body);
  }

  /** @param {Row} row */
  isByUser({ message }) {
    return this.#person.name !== '' && authorOf(message) === this.#person.name;
  }

  /**
   * A deleted message has no row, unless replies hang on it or its author can still have the text back.
   * @param {Row['message']} message
   * @param {Row['transcript']} transcript
   */
  isShown(message, transcript) {
    if (!transcript.isDeleted(message)) return true;
    return (
      this.erasedText({ transcript, sequence: Number(message.sequence) }) !== '' ||
      transcript.viewOf(message).replies.count > 0
    );
  }

  /** @param {Row} row */
  fill(row) {
    const { sequence, message, element, transcript, thread } = row;
    if (isMemberChange(message)) return;
    const view = transcript.viewOf(message);
    const target = Number(message.targetSequence ?? 0);
    const canSend = this.#allows('send');
    const canEdit = canSend && this.isByUser(row) && !message.interaction;
    const canDelete = (this.#allows('retract') && this.isByUser(row)) || this.#allows('moderate');
    const isQuoting = target > 0 && target !== thread && !view.isDeleted;
    const flags = this.flagsOf(sequence);
    const root = thread ? 0 : Number(message.threadSequence ?? 0);
    if (view.isDeleted) this.discard(row);
    const previews = fillMessage(element, {
      view,
      place: { channelId: transcript.channelId },
      isOwn: this.#memory.isOwn(message),
      may: {
        answer: canSend,
        post: this.#allows('post'),
        edit: canEdit,
        delete: canDelete,
        isInThread: thread > 0,
        hasThreads: threads.areApart(),
        shortcut: this.hasShortcuts,
        ...flagActions(flags, this.#allows('curate')),
      },
      flags: [
        this.titleOf(sequence) !== message.text && this.titleOf(sequence),
        this.#originOf(row),
        ...flagWords(flags),
      ]
        .filter(Boolean)
        .join(' · '),
      me: this.#person.name,
      quote: isQuoting
        ? {
            ...transcript.quoteOf(target),
            link: (root ? threadHash : messageHash)(transcript.channelId, root || target),
            isThread: root > 0,
          }
        : null,
      threadLink: sequence === thread || message.threadSequence ? '' : threadHash(transcript.channelId, sequence),
      isErased: this.erasedText(row) !== '',
    });
    if (previews) queueMicrotask(() => this.preview(previews)); // a new row is in the document by then
  }

  /**
   * In a direct conversation with a bot: where a command, a press or a private answer belongs.
   * @param {Row} row
   */
  #originOf({ message: { interaction, aboutChannelId }, transcript }) {
    const channelId = interaction?.channelId ?? aboutChannelId;
    if (!channelId || channelId === transcript.channelId) return '';
    const { name, isPrivate = isPrivateId(channelId) } = this.#channelOf(channelId) ?? {};
    const channel = (name || !isPrivate) && labelOf({ name: name || channelId, isPrivate });
    if (!interaction)
      return channel ? t('Private answer in {channel}', { channel }) : t('Private answer in a private conversation');
    if (interaction.command)
      return channel ? t('Command in {channel}', { channel }) : t('Command in a private conversation');
    return channel ? t('Button in {channel}', { channel }) : t('Button in a private conversation');
  }

  /**
   * Redraws the rows that show or quote one of these messages.
   * @param {Row[]} rows
   * @param {Set<number>} changed
   */
  update(rows, changed) {
    for (const row of rows)
      if (changed.has(row.sequence) || changed.has(Number(row.message.targetSequence))) this.fill(row);
  }

  /**
   * Takes deleted messages out of a list. The focus goes to a neighbour.
   * @param {Row[]} rows
   * @param {(index: number) => void} remove takes one out of `rows` and the document
   */
  dropDeleted(rows, remove) {
    for (let i = rows.length - 1; i >= 0; i -= 1) {
      const { message, transcript, element, sequence, thread } = rows[i];
      if (sequence === thread || this.isShown(message, transcript)) continue;
      if (element.contains(document.activeElement)) placeFocus((rows[i + 1] ?? rows[i - 1])?.element);
      remove(i);
    }
  }

  /**
   * Drops the cached files of a message that no longer exists.
   * @param {Row} row
   */
  discard({ message: { files } }) {
    if (files?.length) forgetFiles(files);
  }

  /**
   * Keeps the text of a message that its author is deleting, so that they can have it back.
   * @param {Row} row
   * @param {string} text
   */
  keepErased(row, text) {
    this.#erased = { hash: hashOf(row), channelId: row.transcript.channelId, text };
  }

  /** @param {Pick<Row, 'transcript' | 'sequence'>} row */
  erasedText(row) {
    return this.#erased?.hash === hashOf(row) ? this.#erased.text : '';
  }

  /** @param {(channelId: string) => boolean} isLost */
  forgetErased(isLost) {
    if (this.#erased && isLost(this.#erased.channelId)) this.#erased = null;
  }
}
