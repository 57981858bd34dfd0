// A form's field for choosing several people: from a search if the cluster has accounts, or else by typed ids.
import { isOfInputMethod } from '../lib/composition.js';
import { icon, make, setText } from '../lib/dom.js';
import { button, field, input } from '../lib/forms.js';
import { nameElement } from './names.js';
import { PeopleSearch } from './people_search.js';
import { session } from '../store/state.js';
import { t, tParts, tn } from '../languages/translate.js';
import { spokenAround } from '../lib/spoken.js';

export class PeoplePicker {
  /** @type {Set<string>} */
  #chosen;
  #max;
  #chips = make('ul', { class: 'chips', 'aria-label': t('Chosen people') });
  #note = make('p', { class: 'form-error', role: 'alert', hidden: '' });
  /** @type {HTMLInputElement | null} */
  #typed = null;
  /** @type {PeopleSearch | null} */
  #search = null;
  /** @type {HTMLElement} */
  element = make('div', { class: 'people-picker' }, this.#chips, this.#note);

  /**
   * @param {{max: number, chosen?: string[], present?: Map<string, string>}} options
   *   `present` has those who cannot be chosen, each with a label
   */
  constructor({ max, chosen = [], present = new Map() }) {
    this.#chosen = new Set(chosen);
    this.#max = max;
    if (session.hello?.hasAccounts) {
      this.#search = new PeopleSearch({
        onChoose: ({ userId }) => {
          if (!present.has(userId)) this.#toggle(userId);
        },
        tagsOf: ({ userId }) => {
          const label = present.get(userId);
          if (this.#chosen.has(userId)) return [icon('check', t('Chosen|person'))];
          return label ? [make('span', { class: 'tag' }, label)] : [];
        },
      });
      this.element.append(this.#search.element);
    } else {
      this.#typed = input(
        'picker-ids',
        { dir: 'auto', autocomplete: 'off', autocapitalize: 'none' },
        { bytesMax: 65536 },
      );
      this.element.append(field(t('User id'), this.#typed, t('exactly as the person logs in; Enter adds another')));
    }
    this.element.addEventListener('keydown', (event) => this.#pressed(event));
    this.#render();
  }

  get userIds() {
    const typed = this.#typed?.value.trim();
    return [...new Set([...this.#chosen, ...(typed ? [typed] : [])])];
  }

  focus() {
    this.element.querySelector('input')?.focus();
  }

  /**
   * Enter chooses what was typed. In an empty box it submits the form, once somebody is chosen.
   * @param {KeyboardEvent} event
   */
  async #pressed(event) {
    const box = event.target;
    if (event.key !== 'Enter' || isOfInputMethod(event) || !(box instanceof HTMLInputElement)) return;
    const text = box.value.trim();
    if (text !== '' || this.#chosen.size === 0) event.preventDefault();
    if (text === '') return;
    if (this.#search && !(await this.#search.chooseBest())) return;
    if (!this.#search && !this.#chosen.has(text)) this.#toggle(text);
    box.value = '';
    box.dispatchEvent(new Event('input'));
    box.focus();
  }

  /** @param {string} userId */
  #toggle(userId) {
    const isFull = !this.#chosen.has(userId) && this.#chosen.size >= this.#max;
    setText(
      this.#note,
      isFull ? tn('You can choose at most {count} people.', 'You can choose at most {count} people.', this.#max) : '',
    );
    this.#note.hidden = !isFull;
    if (!this.#chosen.delete(userId) && !isFull) this.#chosen.add(userId);
    this.#render();
    if (this.#search) this.#search.focus(userId);
    else this.focus();
  }

  #render() {
    this.#chips.hidden = this.#chosen.size === 0;
    this.#chips.replaceChildren(
      ...[...this.#chosen].map((userId) => {
        const chip = button('', () => this.#toggle(userId), 'chip');
        chip.append(...spokenAround((name) => tParts('Remove {name}', { name }), nameElement(userId)), icon('close'));
        return make('li', {}, chip);
      }),
    );
  }
}
