// Draws the buttons of a bot's message, with the state of the user's presses.
import { allowPaging } from '../blocks/paging.js';
import { t } from '../languages/translate.js';
import { withVisibleControls } from '../lib/bidi.js';
import { confirmed } from '../lib/confirm.js';
import { make, setText } from '../lib/dom.js';
import { messageKey } from './interactions.js';
import { nameText } from '../people/names.js';
import { tab } from '../store/state.js';
import { WAITING } from '../lib/connection.js';
import { explainWrite } from '../lib/errors.js';

/** @typedef {import('../raftogram.js').StoredMessage} StoredMessage */
/** @typedef {import('./interactions.js').Interaction} Interaction */
/** @typedef {{channelId: string, shownIn?: string, isCard?: boolean}} Place a private answer is shown in another channel than its own */

/** @type {Record<string, string>} */
const LOOKS = { PRIMARY: 'button primary', DANGER: 'button danger' };

/** @param {Interaction} [interaction] */
export const isPending = (interaction) => interaction?.state === 'sending' || interaction?.state === 'waiting';

/**
 * What to say about a command or a press; empty once the bot has responded.
 * @param {Pick<Interaction, 'state' | 'botId' | 'error'>} interaction
 */
export function progressOf({ state, botId, error }) {
  if (state === 'failed') return explainWrite(t('That did not work.'), error);
  if (state === 'sending' && !tab.isConnected) return WAITING;
  if (state === 'silent') return t('{app} has not responded yet. It may not be running.', { app: nameText(botId) });
  return state === 'answered' ? '' : t('Waiting for {app}…', { app: nameText(botId) });
}

export class Buttons {
  #channels;
  #interactions;
  #answers;
  /** @type {WeakMap<Element, () => void>} */
  #refreshes = new WeakMap();

  /**
   * @param {import('./apps.js').Parts} parts
   * @param {import('./interactions.js').Interactions} interactions
   * @param {import('./answers.js').Answers} answers
   */
  constructor({ channels }, interactions, answers) {
    this.#answers = answers;
    this.#channels = channels;
    this.#interactions = interactions;
  }

  refresh() {
    for (const element of document.getElementsByClassName('bot-buttons')) this.#refreshes.get(element)?.();
  }

  /** @param {Place} place */
  isArchived(place) {
    return Boolean(this.#channels.get(place.shownIn ?? place.channelId)?.isArchived);
  }

  /** @type {(status: HTMLElement, key: string, place: Place) => void} Of the last interaction whose key begins so. */
  showProgress(status, key, place) {
    const last = this.#interactions.lastOf(key);
    status.dataset.state = last?.state ?? '';
    // A card, such as a search result, has no place for the answer.
    const isElsewhere = last?.stored && place.isCard && this.#answers.follows(last.stored);
    setText(
      status,
      !last
        ? ''
        : isElsewhere
          ? t('{app} has answered you privately. Open the message to read the answer in its channel.', {
              app: nameText(last.botId),
            })
          : progressOf(last),
    );
  }

  /**
   * @param {Place} place
   * @param {StoredMessage} message with the buttons of its latest edit
   * @returns {HTMLElement}
   */
  elementOf(place, message) {
    const key = messageKey(place.channelId, message.sequence);
    const pressOf = (/** @type {string} */ actionId) =>
      this.#interactions.all.findLast((other) => other.key === key + actionId);
    const status = make('p', { class: 'bot-progress', role: 'status' });
    const buttons = (message.buttons ?? []).map(({ actionId, label, style }) => {
      const text = withVisibleControls(label);
      /** @type {HTMLButtonElement} */
      const button = make('button', { type: 'button', class: LOOKS[style ?? ''] ?? 'button' }, make('bdi', {}, text));
      button.addEventListener('click', async () => {
        if (isPending(pressOf(actionId))) return;
        // Where blocks were stored as text, the id has the text of `confirm`.
        const asked = /^button-\d+\?([^]*)/.exec(actionId);
        if (
          asked &&
          !(await confirmed({
            title: t('Are you sure?'),
            quote: withVisibleControls(asked[1]),
            text: t('The app {app} asks you to confirm this.', { app: nameText(message.authorId) }),
            action: text,
          }))
        )
          return;
        this.#interactions.press(place, message, actionId);
      });
      return { actionId, button };
    });
    allowPaging(
      key,
      buttons.map(({ button }) => button),
    );
    const element = make(
      'div',
      { class: 'bot-buttons' },
      make('div', { role: 'group', 'aria-label': t('Buttons') }, ...buttons.map(({ button }) => button)),
      status,
    );
    const refresh = () => {
      const isArchived = this.isArchived(place);
      for (const { actionId, button } of buttons) {
        button.disabled = isArchived;
        button.title = isArchived ? t('This channel is archived.') : '';
        button.ariaDisabled = isPending(pressOf(actionId)) ? 'true' : null; // `disabled` would drop the focus
      }
      this.showProgress(status, key, place);
    };
    this.#refreshes.set(element, refresh);
    refresh();
    return element;
  }
}
