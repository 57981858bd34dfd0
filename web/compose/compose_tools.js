// The buttons of the message box for files, emoji and formatting, and their keyboard shortcuts.
import { isOfInputMethod } from '../lib/composition.js';
import { icon, make } from '../lib/dom.js';
import { shortCodeAt } from '../markup/emoji.js';
import { pickEmoji } from '../markup/emoji_picker.js';
import { hasMeetings } from '../organization/calls.js';
import { watch } from '../store/effects.js';
import { markAtCursor } from './cursor_marks.js';
import { onDemand } from '../lib/on_demand.js';
import { replaceIn } from '../lib/replacement.js';
import { isShortcut } from '../lib/shortcuts.js';
import { isRightToLeft, t } from '../languages/translate.js';

/** @typedef {import('./formatting.js').Format} Format */

const withFormats = onDemand(() => import('./formatting.js'), { isOptional: true });
const isApple = /Mac|iPhone|iPad/.test(navigator.platform);

/** @type {[label: string, keys: string, path: string, format: 'wrap' | 'code' | 'link' | 'prefix', mark: string][]} */
const FORMATS = [
  [t('Bold'), 'B', 'M6 4h5a3 3 0 0 1 0 6H6zM6 10h5.8a3 3 0 0 1 0 6H6z', 'wrap', '**'],
  [t('Italic'), 'I', 'M8.5 4h7M4.5 16h7M12 4 8 16', 'wrap', '_'],
  [t('Strikethrough'), 'Shift+X', 'M3.5 10h13M13.5 6c-1-3-7.5-2.7-7 .8M6 13.7c1 3.5 8 3.3 7.6-.9', 'wrap', '~~'],
  [t('Code|text format'), 'E', 'm7 6-4 4 4 4M13 6l4 4-4 4', 'code', '`'],
  [t('Link|text format'), 'Shift+L', 'M8 6.5H6a3.5 3.5 0 0 0 0 7h2M12 6.5h2a3.5 3.5 0 0 1 0 7h-2M7 10h6', 'link', ''],
  [t('List|text format'), 'Shift+8', 'M8 5h9M8 10h9M8 15h9M3.5 5H4M3.5 10H4M3.5 15H4', 'prefix', '- '],
  [t('Quote|text format'), 'Shift+9', 'M4 4v12M8 6h8M8 10h8M8 14h5', 'prefix', '> '],
];

/** @param {string} path */
function drawing(path) {
  const svg = icon('format');
  const shape = document.createElementNS(svg.namespaceURI, 'path');
  shape.setAttribute('d', path);
  svg.replaceChildren(shape);
  return svg;
}

export class ComposeTools {
  /** @type {HTMLElement} */
  element = make('div', { class: 'compose-tools', role: 'toolbar', 'aria-label': t('Writing tools') });
  /** @type {Map<string, HTMLButtonElement>} */
  #shortcuts = new Map();
  /** @type {Format[]} */
  #unfinished = [];
  #field;

  /**
   * @param {HTMLTextAreaElement} field
   * @param {{button: HTMLButtonElement, recordButton: HTMLButtonElement}} uploads
   * @param {() => void} onMeeting
   */
  constructor(field, { button: attach, recordButton }, onMeeting) {
    this.#field = field;
    field.addEventListener('input', () => withFormats(() => {}), { once: true });
    field.addEventListener('replace', () => this.#unfinished.splice(0));
    const emoji = this.#button(t('Emoji'), '.', icon('emoji'), async () => {
      const { selectionStart: start, selectionEnd: end, value } = field;
      const text = await pickEmoji(emoji);
      const gap = shortCodeAt(value.slice(0, start) + text, start) ? '' : ' '; // within a word, a short code is only text
      if (text && field.value === value)
        replaceIn(field, { start, end, text: text[0] === ':' ? `${gap}${text} ` : text });
    });
    emoji.id = 'emoji-button';
    emoji.setAttribute('aria-haspopup', 'dialog');
    // A narrow box shows the formats on request.
    const toggle = this.#button(t('Formatting'), '', t('Aa|icon of the formatting button'), () =>
      toggle.setAttribute('aria-expanded', String(this.element.classList.toggle('is-open'))),
    );
    toggle.id = 'format-button';
    toggle.setAttribute('aria-expanded', 'false');
    const formats = FORMATS.map(([label, keys, path, format, mark]) =>
      this.#button(label, keys, drawing(path), () => {
        const { value, selectionStart, selectionEnd } = field;
        if (selectionStart === selectionEnd && ['wrap', 'code'].includes(format))
          this.#apply(markAtCursor(field, mark));
        else withFormats((module) => field.value === value && this.#apply(module[format](field, mark)));
      }),
    );
    const meeting = this.#button(
      t('Post a link to an outside meeting'),
      '',
      drawing('M2.5 5.5h10v9h-10zM12.5 9l5-3v8l-5-3'),
      onMeeting,
    );
    meeting.id = 'meeting-button';
    watch(hasMeetings, (isOn) => meeting.toggleAttribute('hidden', !isOn));
    this.#shortcuts.set('U', attach);
    this.element.append(
      attach,
      recordButton,
      emoji,
      meeting,
      toggle,
      make('div', { class: 'compose-formats' }, ...formats),
    );
    // The toolbar is one stop of the Tab key, at a button that is never hidden. The arrows move within it.
    for (const button of this.element.querySelectorAll('button')) button.tabIndex = button === emoji ? 0 : -1;
    this.element.addEventListener('mousedown', (event) => event.preventDefault()); // the box keeps its focus and keyboard
    this.element.addEventListener('keydown', (event) => this.#step(event));
    field.addEventListener('keydown', (event) => {
      if (event.key === 'Enter' && !isOfInputMethod(event)) this.finish();
      const [, button] = [...this.#shortcuts].find(([keys]) => isShortcut(event, keys)) ?? [];
      if (!button || button.hidden || !(isApple ? event.metaKey : event.ctrlKey)) return;
      event.preventDefault();
      button.click();
    });
  }

  /** Tidies the marks that a button has left to be filled in, before the line ends or the text is sent. */
  finish() {
    for (const format of this.#unfinished.splice(0)) this.#apply(format(this.#field));
  }

  /** @param {ReturnType<Format>} replacement */
  #apply(replacement) {
    if (replacement) replaceIn(this.#field, replacement);
    if (replacement?.finish) this.#unfinished.unshift(replacement.finish);
  }

  /**
   * @param {string} label
   * @param {string} keys with Ctrl, or with Command on Apple's systems
   * @param {Node | string} sign
   * @param {() => void} action
   * @returns {HTMLButtonElement}
   */
  #button(label, keys, sign, action) {
    const button = make(
      'button',
      {
        type: 'button',
        class: 'icon-button',
        'aria-label': label,
        title: keys ? `${label} (${isApple ? '⌘' : t('Ctrl|key')}+${keys.replace('Shift', t('Shift|key'))})` : label,
        'aria-keyshortcuts': keys ? `${isApple ? 'Meta' : 'Control'}+${keys}` : null,
      },
      sign,
    );
    button.addEventListener('click', action);
    if (keys) this.#shortcuts.set(keys, button);
    return button;
  }

  /** @param {KeyboardEvent} event */
  #step(event) {
    const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    if (!step || event.altKey) return;
    event.preventDefault();
    const buttons = [...this.element.querySelectorAll('button')].filter(
      (button) => button.offsetParent && !button.disabled,
    );
    buttons
      .at((buttons.findIndex((button) => button === event.target) + (isRightToLeft ? -step : step)) % buttons.length)
      ?.focus();
  }
}
