// What stands above the message box while a person writes: the preview, and the way back from a converted paste.
import { make, setText } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { replaceIn } from '../lib/replacement.js';
import { catalog } from '../markup/emoji.js';
import { textNodes } from '../messages/message_view.js';
import { directory } from '../people/directory.js';
import { cut } from '../lib/text.js';
import { afterChange, scope } from '../store/effects.js';
import { slices, tab } from '../store/state.js';
import { isInFence } from './lines.js';
import { hasSlackMarks } from './marks.js';
import { convertedPaste } from './paste.js';
import { picturesIn, withoutPlaceholders } from './pictures.js';
import { t } from '../languages/translate.js';

/**
 * @typedef {object} Box
 * @property {HTMLTextAreaElement} field
 * @property {HTMLElement} host
 * @property {string} [previewId]
 * @property {(files: File[]) => void} [attach]
 * @property {AbortSignal} [signal] tells that the field is gone
 * @property {() => {typed: string, text: string}} message as it is in the box, and as it would be sent
 * @property {() => (text: string) => Promise<Mention[]>} mentionFinder each one looks a name up once
 */
/** @typedef {import('../compose/typed_mentions.js').Mention} Mention */

const DRAW_EVERY_MS = 100;
const LOOK_UP_AFTER_MS = 300;
const TYPED_LINES_MAX = 20;
const SHOWN_MAX = 16000; // UTF-16 units

/** @type {typeof replaceIn} Chromium lays the box out for each line of insertText, but only once for escaped HTML. */
function replaceAtOnce(field, replacement) {
  const { start, end, text, from = text.length, to = text.length } = replacement;
  if (text.split('\n').length <= TYPED_LINES_MAX) {
    replaceIn(field, replacement);
    return;
  }
  const wanted = field.value.slice(0, start) + text + field.value.slice(end);
  field.focus();
  field.setSelectionRange(start, end);
  document.execCommand('insertHTML', false, text.replaceAll('&', '&amp;').replaceAll('<', '&lt;'));
  if (field.value !== wanted) replaceIn(field, { start: 0, end: field.value.length, text: wanted }); // other browsers
  field.setSelectionRange(start + from, start + to);
}

export class WritingAids {
  #box;
  #text = make('div', {
    class: 'text',
    dir: 'auto',
    role: 'region',
    'aria-label': t('Preview|noun'),
    tabindex: '0',
    hidden: '',
  });
  #title = make('span', { role: 'status' });
  #plainButton = button(t('Paste as plain text'), () => this.#pastePlain(), 'text-button');
  #element = make(
    'div',
    { class: 'compose-preview', hidden: '' },
    make('p', {}, this.#title, this.#plainButton),
    this.#text,
  );
  /** @type {{value: string, undo: import('../lib/replacement.js').Replacement} | null} */
  #pasted = null;
  /** @type {Mention[]} those that were last looked up */
  #mentions = [];
  #findMentions;
  #drawn = '';
  #drawTimer = 0;
  #lookUpTimer = 0;

  /** @param {Box} box */
  constructor(box) {
    this.#box = box;
    this.#findMentions = box.mentionFinder();
    this.#text.id = box.previewId ?? 'composer-preview';
    box.host.prepend(this.#element);
    this.#element.addEventListener('mousedown', (/** @type {Event} */ event) => event.preventDefault()); // the keyboard stays
    const { stop } = scope(() => ({
      preview: afterChange(
        () => [hasSlackMarks(), directory.version, [...slices.emoji].filter(([, emoji]) => emoji).length],
        () => this.#drawSoon(),
      ),
    }));
    box.signal?.addEventListener('abort', stop);
  }

  /** @param {string} type "input", or "replace" if the box has another draft */
  changed(type) {
    clearTimeout(this.#lookUpTimer);
    this.#lookUpTimer = window.setTimeout(() => this.#lookUp(), LOOK_UP_AFTER_MS);
    if (type === 'input') {
      this.#drawSoon();
      return;
    }
    this.#pasted = null;
    this.#mentions = [];
    this.#findMentions = this.#box.mentionFinder();
    this.#draw();
  }

  /**
   * The plain text goes in first, so that Undo leads to it. If this part was not loaded yet, the browser has done that.
   * @param {Event} event
   * @param {import('../compose/formatting.js').Field} before the box at the event
   * @param {import('./paste.js').Clipboard} clipboard
   */
  paste(event, before, clipboard) {
    const { field } = this.#box;
    const { value, selectionStart: start, selectionEnd } = before;
    const { plain } = clipboard;
    const { pictures, isAll } = picturesIn(this.#box.attach ? clipboard : { ...clipboard, html: '' });
    // After the text, which would clear their note.
    withoutPlaceholders(pictures).then((files) => files.length > 0 && this.#box.attach?.(files));
    if (isAll) {
      event.preventDefault();
      return;
    }
    const text = convertedPaste(before, clipboard);
    if (text === null) return;
    if (event.eventPhase !== Event.NONE || (!event.isTrusted && field.value === value)) {
      event.preventDefault();
      replaceAtOnce(field, { start, end: selectionEnd, text: plain });
    }
    const end = start + plain.length;
    if (
      document.activeElement !== field ||
      field.selectionStart < end ||
      !field.value.startsWith(value.slice(0, start) + plain)
    )
      return;
    const [from, to] = [field.selectionStart, field.selectionEnd].map((at) => at - end + text.length);
    replaceAtOnce(field, { start, end, text, from, to });
    this.#pasted = plain ? { value: field.value, undo: { start, end: start + text.length, text: plain } } : null;
    this.#draw();
  }

  #pastePlain() {
    const { field } = this.#box;
    if (this.#pasted?.value === field.value) replaceAtOnce(field, this.#pasted.undo);
  }

  async #lookUp() {
    const { text } = this.#box.message();
    if (!tab.isConnected || !directory.client?.hello?.hasAccounts || !/[@＠]/.test(text)) return;
    try {
      const mentions = await this.#findMentions(text);
      if (text !== this.#box.message().text) return;
      this.#mentions = mentions;
      this.#draw();
    } catch {
      this.#findMentions = this.#box.mentionFinder();
    }
  }

  /** @param {string} typed Where no look-up applies, as without a connection, the loaded accounts decide. */
  #addressed(typed) {
    const mentions = this.#mentions.filter((mention) => typed.startsWith(mention.typed, mention.at));
    const known = [...typed.matchAll(/[@＠]([\w-]*[a-z\d])/gi)]
      .filter(({ index }) => !mentions.some(({ at }) => at === index))
      .map(([, id]) => id.toLowerCase())
      .filter((id) => directory.account(id));
    const text = mentions
      .filter(({ isName }) => isName)
      .reduceRight(
        (done, { at, typed: name, userId }) => `${done.slice(0, at)}@${userId}${done.slice(at + name.length)}`,
        typed,
      );
    const userIds = [...known, ...mentions.flatMap(({ userId }) => userId ?? [])];
    return {
      text,
      mentioned: { userIds, groupIds: mentions.flatMap(({ groupId }) => groupId ?? []), isEveryone: true },
    };
  }

  #drawSoon() {
    this.#drawTimer ||= window.setTimeout(() => this.#draw(), DRAW_EVERY_MS);
  }

  #draw() {
    clearTimeout(this.#drawTimer);
    this.#drawTimer = 0;
    const { field } = this.#box;
    const message = this.#box.message();
    const { text, mentioned } = this.#addressed(message.text);
    const isCut = text.length > SHOWN_MAX;
    const drawn = make(
      'div',
      {},
      ...textNodes(isCut ? cut(text, { unitsMax: SHOWN_MAX }) : text, tab.name, {
        mentioned,
        whole: isCut ? text : undefined,
      }),
    );
    const codes = [...drawn.querySelectorAll('short-code')];
    if (catalog.groups.size === 0 && codes.length > 0) catalog.load().then((isLoaded) => isLoaded && this.#drawSoon());
    const [shown, typed] = [drawn.textContent, message.typed].map((words) => words.replace(/[\s\p{Cf}]/gu, ''));
    const differs =
      (isCut ? !typed.startsWith(shown) : shown !== typed) ||
      codes.some(({ dataset }) => slices.emoji.get(dataset.emoji));
    for (const copy of drawn.querySelectorAll('button')) copy.remove();
    for (const link of drawn.querySelectorAll('a')) link.tabIndex = -1;
    this.#text.replaceChildren(...(differs ? [...drawn.childNodes, isCut ? '…' : ''] : codes)); // they look their names up
    this.#text.hidden = !differs;
    this.#plainButton.hidden = this.#pasted?.value !== field.value;
    const isOpen = isInFence({ value: field.value, selectionStart: field.value.length, selectionEnd: 0 });
    this.#element.hidden = !differs && !isOpen && this.#plainButton.hidden;
    setText(
      this.#title,
      isOpen ? t('Enter starts a new line until you close the code block.') : differs ? t('Preview|noun') : '',
    );
    if (field.selectionEnd < field.value.length || text === this.#drawn) return;
    this.#drawn = text;
    field.scrollTop = field.scrollHeight; // the preview has taken some of its height
    // A paste shows its beginning, and typing its end.
    this.#text.scrollTop = this.#plainButton.hidden ? this.#text.scrollHeight : 0;
  }
}
