// The cards in the message box, which are sent with its text. A page is fetched by itself only in a public channel, and
// only once its link is pasted or the cursor has left it. Any other link gets a button, as does one whose card was
// removed, and one that a stored draft brings.
import { icon, make } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { targetOf } from '../markup/links.js';
import { Parser } from '../markup/parser.js';
import { directory } from '../people/directory.js';
import { afterChange } from '../store/effects.js';
import { slices, tab } from '../store/state.js';
import { previewCard } from './preview_card.js';
import { t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').LinkPreview} LinkPreview */
/** @typedef {LinkPreview | 'offered' | 'loading' | 'none'} State a link without one is still being typed */
/**
 * @typedef {object} Draft
 * @property {string | null} channelId
 * @property {number} thread
 * @property {string} text as it would be sent
 * @property {import('../compose/drafts.js').Edit} [edit]
 */

const PREVIEWS_MAX = 3; // the limit of SendMessage
const URL_MAX = 2048; // the limit of PreviewLink
const DRAFTS_MAX = 20; // whose cards are kept while the box is elsewhere
const LINKS_MAX = 30; // that one draft remembers
const TEXT_MAX = 8000; // UTF-16 units in which links are sought at each key
const FETCH_MS = 15000;

/** @param {string} text Returns its links as they are written, without those in code. */
function urlsIn(text) {
  const parser = new Parser(text.slice(0, TEXT_MAX), { isCut: text.length > TEXT_MAX });
  const tokens = [...parser.lines()].flatMap(({ cells, isCode }) =>
    isCode ? [] : cells.flatMap((cell) => parser.inline(cell)),
  );
  return tokens.flatMap(({ type, content, meta }) => {
    if (type !== 'address' && type !== 'labelled') return [];
    const forms = type === 'address' ? [content] : [meta.href, meta.href.replace(/\/$/, '')];
    return forms.find((url) => /^https?:/.test(url) && url.length <= URL_MAX && text.includes(url)) ?? [];
  });
}

/** @param {HTMLTextAreaElement} field */
const wordAtCursor = ({ value, selectionStart }) =>
  `${value.slice(0, selectionStart).split(/\s/).at(-1)}${value.slice(selectionStart).split(/\s/, 1)[0]}`;

/** @param {string} channelId */
function isPublic(channelId) {
  const channel = slices.channels.get(channelId) ?? slices.otherChannels.get(channelId);
  return Boolean(channel) && !channel.isPrivate;
}

/** @type {<Key>(map: Map<Key, unknown>, sizeMax: number) => void} */
function dropOldest(map, sizeMax) {
  for (const key of [...map.keys()].slice(0, -sizeMax)) map.delete(key);
}

export class PreviewTray {
  #client;
  #field;
  #draft;
  #isOwn;
  #element = make('div', { class: 'preview-tray', role: 'group', 'aria-label': t('Link previews'), hidden: '' });
  /** @type {Map<unknown, Map<string, State>>} by edit or place, and then by URL */
  #drafts = new Map();
  /** @type {Map<string, State>} of the draft in the box */
  #states = new Map();
  /** @type {string[]} */
  #urls = [];
  /** @type {unknown[]} */
  #drawn = [];

  /**
   * @param {object} box
   * @param {import('../raftogram.js').Client} box.client
   * @param {HTMLTextAreaElement} box.field
   * @param {() => Draft} box.draft
   * @param {(link: URL) => boolean} box.isOwn whether a link leads into this chat
   */
  constructor({ client, field, draft, isOwn }) {
    this.#client = client;
    this.#field = field;
    this.#draft = draft;
    this.#isOwn = isOwn;
    field.before(this.#element);
    afterChange(
      () => this.#mayFetch,
      () => this.#draw(),
    );
  }

  /** Those that have arrived. Sending waits for no other. */
  get previews() {
    return this.#urls.map((url) => this.#states.get(url)).filter((state) => typeof state === 'object');
  }

  get #mayFetch() {
    return tab.hasLinkPreviews && !directory.account(directory.ownUserId)?.isGuest;
  }

  /** @param {'typed' | 'pasted' | 'replaced'} change how the text in the box has changed */
  update(change) {
    const { channelId, thread, text, edit } = this.#draft();
    const key = edit ?? `${thread} ${channelId}`;
    this.#states = this.#drafts.get(key) ?? new Map(edit?.linkPreviews?.map((preview) => [preview.url, preview]));
    this.#drafts.delete(key);
    if (channelId === null) this.#drafts.clear();
    if (this.#field.value !== '') this.#drafts.set(key, this.#states);
    dropOldest(this.#drafts, DRAFTS_MAX);

    // The cards that the draft has keep their places, whatever is written before them.
    const all = [...new Set(urlsIn(text))].filter((url) => !this.#isOwn(new URL(url)));
    const hasCard = (/** @type {string} */ url) => typeof this.#states.get(url) === 'object';
    const chosen = [...all.filter(hasCard), ...all.filter((url) => !hasCard(url))].slice(0, PREVIEWS_MAX);
    this.#urls = all.filter((url) => chosen.includes(url));

    const isAutomatic = change !== 'replaced' && this.#mayFetch && isPublic(channelId ?? '');
    const unfinished = change === 'typed' ? wordAtCursor(this.#field) : '';
    for (const url of this.#urls) {
      if (this.#states.has(url) || unfinished.includes(url)) continue;
      if (isAutomatic) this.#fetch(url);
      else this.#states.set(url, 'offered');
    }
    for (const url of this.#states.keys())
      if (this.#states.size > LINKS_MAX && !this.#urls.includes(url)) this.#states.delete(url);
    this.#draw();
  }

  /** @param {string} url */
  async #fetch(url) {
    const states = this.#states; // the box may be elsewhere when the response arrives
    states.set(url, 'loading');
    try {
      const { preview } = await this.#client.call('PreviewLink', { url }, { timeoutMs: FETCH_MS });
      states.set(url, { ...preview, url });
    } catch (/** @type {any} */ error) {
      if (error.reason === 'LINK_PREVIEWS_DISABLED') tab.hasLinkPreviews = false;
      states.set(url, ['NO_LINK_PREVIEW', 'HOST_NOT_ALLOWED'].includes(error.reason) ? 'none' : 'offered');
    }
    this.#draw();
  }

  #draw() {
    const urls = this.#urls.filter((url) => this.#mayFetch || typeof this.#states.get(url) === 'object');
    const wanted = urls.flatMap((url) => [url, this.#states.get(url)]);
    if (wanted.length === this.#drawn.length && wanted.every((part, i) => part === this.#drawn[i])) return;
    this.#drawn = wanted;
    this.#element.replaceChildren(...urls.map((url) => this.#rowOf(url) ?? ''));
    this.#element.hidden = urls.length === 0;
  }

  /** @param {string} url */
  #rowOf(url) {
    const state = this.#states.get(url);
    const host = targetOf(url)?.host ?? '';
    /** @type {(label: string, look: string, action: () => unknown) => HTMLElement} */
    const control = (label, look, action) =>
      button(
        label,
        () => {
          action();
          this.#field.focus(); // the button goes
          this.#draw();
        },
        look,
      );
    if (state === 'loading') return make('p', {}, t('Loading a preview of {host}…', { host }));
    if (state === 'none') return make('p', {}, t('There is no preview of this page on {host}.', { host }));
    if (typeof state !== 'object')
      return control(t('Add a preview of {host}', { host }), 'text-button', () => this.#fetch(url));
    const remove = control('', 'icon-button', () => this.#states.set(url, 'offered'));
    remove.append(icon('close', t('Remove the preview')));
    const { channelId, edit } = this.#draft();
    return previewCard(state, channelId && edit?.version ? { channelId, sequence: edit.version } : null, remove);
  }
}
