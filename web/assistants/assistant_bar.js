// What stands above a message box for a bot: its status, and prompts that one press sends.
import { lineOf } from '../blocks/inline.js';
import { t } from '../languages/translate.js';
import { make, setText } from '../lib/dom.js';
import { nameElement } from '../people/names.js';
import { isEqual } from '../store/effects.js';

/** @typedef {Partial<import('../raftogram.js').Methods['GetAssistantThreads'][1]['threads'][number]>} Shown */

const TURN_MS = 3000; // of a loading message

export class AssistantBar {
  #status = make('p', { class: 'assistant-status', role: 'status' });
  #prompts = make('div', {
    class: 'assistant-prompts',
    role: 'group',
    'aria-label': t('Suggested prompts'),
    hidden: '',
  });
  element = make('div', { class: 'assistant-bar' }, this.#status, this.#prompts);
  /** @type {Shown} */
  #shown = {};
  #timer = 0;
  #send;

  /** @param {(text: string) => void} send */
  constructor(send) {
    this.#send = send;
  }

  /** @param {Shown} shown */
  show(shown) {
    if (!isEqual([shown.botId, shown.status], [this.#shown.botId, this.#shown.status])) this.#showStatus(shown);
    if (!isEqual(shown.suggested, this.#shown.suggested)) this.#showPrompts(shown);
    this.#shown = shown;
  }

  /** @param {Shown} shown */
  #showStatus({ botId = '', status }) {
    clearInterval(this.#timer);
    const loading = make('bdi', { 'aria-hidden': 'true' }); // a screen reader would never come to rest
    this.#status.replaceChildren(
      ...(status ? [nameElement(botId), ' ', make('bdi', {}, lineOf(status.text)), ' ', loading] : []),
    );
    if (!status?.loadingMessages.length) return;
    let turns = 0;
    const turn = () => {
      setText(loading, lineOf(status.loadingMessages[turns % status.loadingMessages.length]));
      turns += 1;
    };
    turn();
    this.#timer = setInterval(turn, TURN_MS);
  }

  /** @param {Shown} shown */
  #showPrompts({ suggested }) {
    const buttons = (suggested?.prompts ?? [])
      .filter(({ message }) => message.trim())
      .map(({ title, message }) => {
        const button = make(
          'button',
          { type: 'button', class: 'assistant-button', title: message, dir: 'auto' },
          lineOf(title || message),
        );
        button.addEventListener('click', (/** @type {MouseEvent} */ { detail }) => {
          if (detail < 2) this.#send(message);
        });
        return button;
      });
    this.#prompts.hidden = buttons.length === 0;
    this.#prompts.replaceChildren(
      suggested?.title ? make('p', { dir: 'auto' }, lineOf(suggested.title)) : '',
      ...buttons,
    );
  }
}
