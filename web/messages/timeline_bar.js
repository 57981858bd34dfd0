// A line above the messages, with a text and buttons. It takes its own space, so it covers no message.
import { make, setText } from '../lib/dom.js';

export class TimelineBar {
  #region;
  #text = make('span', { role: 'status' });
  #element;

  /**
   * @param {string} id
   * @param {HTMLElement} region the scrolled messages
   * @param {...[label: string, action: () => void]} actions
   */
  constructor(id, region, ...actions) {
    const buttons = actions.map(([label, action]) => {
      const button = make('button', { type: 'button', class: 'text-button' }, label);
      button.addEventListener('click', action);
      return button;
    });
    this.#region = region;
    this.#element = make('div', { class: 'timeline-bar', id, hidden: '' }, this.#text, ...buttons);
    region.before(this.#element);
  }

  /**
   * The messages keep their place on the screen.
   * @param {string} text empty hides the bar
   */
  show(text) {
    if (text === this.#text.textContent) return;
    if (text === '' && this.#element.contains(document.activeElement)) this.#region.focus({ preventScroll: true });
    const { scrollTop, offsetTop } = this.#region;
    this.#element.hidden = text === '';
    setText(this.#text, text);
    const shift = this.#region.offsetTop - offsetTop;
    if (shift !== 0) this.#region.scrollTop = scrollTop + shift;
  }
}
