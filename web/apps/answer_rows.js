// The rows that only this user sees in the open channel: private answers, and commands that wait for a response.
import { progressOf } from './buttons.js';
import { t } from '../languages/translate.js';
import { icon, make, setText } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { memory } from '../lib/memory.js';
import { excerptText } from '../markup/excerpt.js';
import { messageExcerpt } from '../messages/excerpts.js';
import { dayAndTime, fillMessage, messageElement } from '../messages/message_view.js';
import { nameText } from '../people/names.js';
import { cut } from '../lib/text.js';

/** @typedef {import('./answers.js').Answer} Answer */
/** @typedef {import('./interactions.js').Interaction} Interaction */
/** @typedef {import('../messages/asides.js').Aside} Aside */

const COMMAND_MAX = 200; // characters that are shown

/** @param {Answer} answer */
const keyOf = ({ channelId, message }) => `${channelId}/${message.sequence}`;

/** @param {() => void} dismiss */
const noteOf = (dismiss) =>
  make(
    'div',
    { class: 'private-note' },
    icon('lock'),
    make('span', {}, t('Only visible to you')),
    button(t('Dismiss'), dismiss, 'text-button'),
  );

export class AnswerRows {
  #timeline;
  #answers;
  #interactions;
  /** @type {WeakMap<Answer | Interaction, HTMLElement>} */
  #elements = new WeakMap();

  /**
   * @param {import('../messages/timeline.js').Timeline} timeline
   * @param {import('./answers.js').Answers} answers
   * @param {import('./interactions.js').Interactions} interactions
   */
  constructor(timeline, answers, interactions) {
    this.#timeline = timeline;
    this.#answers = answers;
    this.#interactions = interactions;
  }

  /** @returns {Aside[]} */
  list() {
    const channelId = this.#timeline.channelId ?? '';
    const dismissed = new Set(memory.dismissedIn(channelId));
    const answers = this.#answers.shownIn(channelId).filter((answer) => !dismissed.has(keyOf(answer)));
    const waiting = this.#interactions.all.filter(
      (other) => other.channelId === channelId && other.command && ['waiting', 'silent'].includes(other.state),
    );
    return [
      ...answers.map((answer) => this.#ofAnswer(answer)),
      ...waiting.map((interaction) => this.#ofCommand(interaction)),
    ];
  }

  /** @param {Answer} answer */
  #ofAnswer(answer) {
    const { channelId, shownIn, cause, message, story } = answer;
    const unixMs = Number(message.timestampUnixMs);
    const element = this.#elements.get(answer) ?? this.#createAnswer(answer);
    const view = story.of(message);
    fillMessage(element, { view, place: { channelId, shownIn }, me: memory.subject });
    setText(element.querySelector('time'), dayAndTime(unixMs)); // no line for a day precedes it
    const interaction = this.#interactions.all.find(
      ({ stored }) => stored?.channelId === channelId && stored.sequence === cause,
    );
    return {
      element,
      unixMs,
      thread: Number(message.aboutThreadSequence ?? interaction?.thread ?? 0),
      words: t('{name}, only visible to you: {text}', {
        name: nameText(message.authorId),
        text: excerptText(messageExcerpt(view, Infinity)),
      }),
    };
  }

  /** @param {Answer} answer */
  #createAnswer(answer) {
    const element = messageElement({ ...answer.message, sequence: undefined }); // that is one of another channel
    element.classList.add('is-private');
    element.append(
      noteOf(() => {
        memory.dismissIn(answer.shownIn, keyOf(answer));
        this.#timeline.scheduleSettle();
      }),
    );
    this.#elements.set(answer, element);
    return element;
  }

  /** @param {Interaction} interaction */
  #ofCommand(interaction) {
    const { command, thread, state } = interaction;
    const element =
      this.#elements.get(interaction) ??
      make(
        'li',
        { class: 'message is-private is-command' },
        make(
          'div',
          { class: 'message-body' },
          make('code', { dir: 'auto' }, cut(command, { charactersMax: COMMAND_MAX })),
          make('p', { class: 'bot-progress', role: 'status' }),
        ),
        noteOf(() => this.#interactions.dismiss(interaction)),
      );
    this.#elements.set(interaction, element);
    const progress = /** @type {HTMLElement} */ (element.querySelector('.bot-progress'));
    progress.dataset.state = state;
    setText(progress, progressOf(interaction));
    return { element, unixMs: Number.MAX_SAFE_INTEGER, thread, words: '' }; // it stays at the end
  }
}
