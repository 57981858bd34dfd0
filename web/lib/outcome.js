// A line that says how the last action on a list has ended, and may offer to undo it.
import { make } from './dom.js';
import { button, describe } from './forms.js';
import { t } from '../languages/translate.js';

export class Outcome {
  #isBusy = false;
  /** @type {HTMLElement} */
  element = make('div', { class: 'outcome', role: 'status', tabindex: '-1' });

  /**
   * Takes the focus, because the control that was used is usually gone.
   * @param {string} text
   * @param {() => Promise<unknown>} [undo]
   */
  tell(text, undo) {
    const undoButton = undo && button(t('Undo'), () => this.attempt(undo), 'text-button');
    this.element.classList.remove('is-bad');
    this.element.replaceChildren(make('span', {}, text), undoButton ?? '');
    (undoButton ?? this.element).focus();
  }

  /**
   * Runs one action at a time, and shows its error. An undo that has failed can be tried again.
   * @param {() => Promise<unknown>} action
   */
  async attempt(action) {
    if (this.#isBusy) return;
    this.#isBusy = true;
    try {
      await action();
    } catch (error) {
      const undoButton = this.element.contains(document.activeElement) ? this.element.querySelector('button') : null;
      this.element.classList.add('is-bad');
      this.element.replaceChildren(make('span', {}, describe(error)), undoButton ?? '');
      undoButton?.focus();
      this.element.scrollIntoView({ block: 'nearest' });
    }
    this.#isBusy = false;
  }
}
