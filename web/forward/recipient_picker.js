// A form's field for choosing one conversation, or the people of a direct one.
import { isOfInputMethod } from '../lib/composition.js';
import { promptly } from '../lib/connection.js';
import { icon, make } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { PagedList } from '../lib/paged_list.js';
import { knownAccounts } from '../people/candidates.js';
import { signOf } from '../people/channel_names.js';
import { channelPage, hasWords } from '../people/channel_pages.js';
import { channelRowContent } from '../people/channel_picker.js';
import { directory } from '../people/directory.js';
import { avatar, nameElement } from '../people/names.js';
import { directIdOf } from '../people/new_directs.js';
import { permits } from '../policy/permissions.js';
import { tab } from '../store/state.js';
import { t, tParts, tn } from '../languages/translate.js';
import { spokenAround } from '../lib/spoken.js';

/** @typedef {import('../raftogram.js').Channel} Channel */
/** @typedef {Channel | string} Recipient a conversation, or a person's id */

const PEOPLE_MAX = 8; // others in a direct conversation
const RECENT_MAX = 3; // direct conversations that are offered before the channels
const FOUND_PEOPLE_MAX = 20;

/** @param {Recipient} recipient */
function contentOf(recipient) {
  if (typeof recipient === 'string') return [avatar(recipient), nameElement(recipient)];
  return recipient.isDirect
    ? [signOf(recipient, tab.name), make('bdi', { class: 'name' }, recipient.name)]
    : channelRowContent(recipient, recipient.hasEndUsers ? t('A customer reads here') : '');
}

export class RecipientPicker {
  #parts;
  #onChange;
  /** @type {Recipient[]} */
  #chosen = [];
  #chips = make('ul', { class: 'chips', 'aria-label': t('Recipients'), hidden: '' });
  #list;
  /** @type {HTMLInputElement} */
  #box;
  /** @type {HTMLElement} */
  element;

  /**
   * @param {import('../app.js').Parts} parts
   * @param {() => void} onChange
   */
  constructor(parts, onChange) {
    this.#parts = parts;
    this.#onChange = onChange;
    this.#list = new PagedList({
      load: (_, text) => this.#search(text.replace(/^[@#]/, '')),
      known: (text) => this.#offers(text, [], knownAccounts(text.replace(/^@/, ''))),
      rowOf: (recipient) => {
        const choice = button(
          '',
          () => this.#set(typeof recipient === 'string' ? [...new Set([...this.#userIds, recipient])] : [recipient]),
          'row-button',
        );
        choice.append(...contentOf(recipient));
        return make('li', {}, choice);
      },
      countText: (count) => tn('{count} result', '{count} results', count),
      emptyText: () => t('Nothing matches that you can write to.'),
      search: { label: t('Forward to'), placeholder: this.#placeholder },
    });
    this.element = make('div', { class: 'people-picker recipient-picker' }, this.#chips, this.#list.element);
    this.#box = /** @type {HTMLInputElement} */ (this.element.querySelector('input'));
    this.#box.addEventListener('input', () =>
      this.element.classList.toggle('is-done', this.#chosen.length > 0 && this.#box.value === ''),
    );
    this.#list.element.addEventListener('keydown', (event) => this.#pressed(event));
  }

  /** @returns {Channel | undefined} A new direct conversation is started only when the message leaves the outbox. */
  get channel() {
    const { channels } = this.#parts;
    const [first] = this.#chosen;
    return first && channels.about(typeof first === 'string' ? directIdOf(channels, this.#userIds) : first.channelId);
  }

  focus() {
    this.#box.focus();
  }

  /** @param {string} text */
  search(text) {
    this.#box.value = text;
    this.#list.reload();
  }

  get #userIds() {
    return /** @type {string[]} */ (this.#chosen.filter((recipient) => typeof recipient === 'string'));
  }

  get #hasPeople() {
    return this.#parts.attention.isOn && this.#parts.login.allowsOnConversations('create');
  }

  get #placeholder() {
    return this.#chosen.length > 0
      ? t('Add another person')
      : this.#hasPeople
        ? t('Search channels and people')
        : t('Search channels');
  }

  /** @param {string} text */
  async #search(text) {
    const [page, people] = await Promise.all([
      text
        ? channelPage(this.#parts.client, '', text, (channel) => !channel.isArchived && permits(channel, 'post'))
        : undefined,
      text && this.#hasPeople
        ? directory.search({ prefix: text, limit: FOUND_PEOPLE_MAX }).catch(() => ({ users: knownAccounts(text) }))
        : undefined,
    ]);
    return { items: this.#offers(text, page?.items ?? [], people?.users ?? []), next: '' };
  }

  /**
   * The user's own conversations come first.
   * @param {string} text
   * @param {Channel[]} found
   * @param {import('../raftogram.js').User[]} users
   * @returns {Recipient[]}
   */
  #offers(text, found, users) {
    const { channels, conversations } = this.#parts;
    const directs = channels.sorted
      .filter(({ isDirect }) => isDirect)
      .map(({ channelId }) => channels.get(channelId))
      .sort((a, b) => b.lastUnixMs - a.lastUnixMs);
    /** @type {Recipient[]} */
    const own = [
      ...directs.slice(0, RECENT_MAX),
      ...channels.sorted.filter(({ isDirect }) => !isDirect),
      ...directs.slice(RECENT_MAX),
    ]
      .filter(
        ({ channelId, name, isPrivate, isArchived }) =>
          !isArchived &&
          hasWords(isPrivate ? name : `${name} ${channelId}`, text) &&
          conversations.allows('post', channelId),
      )
      .map(
        (/** @type {Channel} */ channel) =>
          (this.#hasPeople && channel.memberIds.length === 2 && channel.memberIds.find((id) => id !== tab.name)) ||
          channel,
      );
    const isShared = (/** @type {Recipient} */ one) => typeof one !== 'string' && one.isDirect; // a name means its owner first
    const all = new Set([
      ...own.filter((one) => !isShared(one)),
      ...(this.#hasPeople ? users.map(({ userId }) => userId) : []),
      ...own.filter(isShared),
      ...found.filter(({ channelId }) => !channels.isListed(channelId)),
    ]);
    return [...all].filter((one) =>
      typeof one === 'string'
        ? !this.#chosen.includes(one) && !directory.account(one)?.isDisabled
        : this.#chosen.length === 0,
    );
  }

  /** @param {Recipient[]} chosen */
  #set(chosen) {
    const { channels } = this.#parts;
    const [first] = chosen;
    if (typeof first === 'object' && !channels.about(first.channelId)) channels.add(first);
    this.#chosen = chosen;
    this.#chips.hidden = !first;
    this.#chips.replaceChildren(
      ...chosen.map((recipient) => {
        const chip = button('', () => this.#set(chosen.filter((other) => other !== recipient)), 'chip');
        chip.append(
          ...spokenAround((name) => tParts('Remove {name}', { name }), ...contentOf(recipient)),
          icon('close'),
        );
        return make('li', {}, chip);
      }),
    );
    this.element.classList.toggle('is-done', Boolean(first));
    this.#list.element.hidden = typeof first === 'object' || chosen.length >= PEOPLE_MAX;
    Object.assign(this.#box, { value: '', placeholder: this.#placeholder });
    this.#list.reload();
    this.#onChange();
  }

  /** @param {KeyboardEvent} event */
  async #pressed(event) {
    if (isOfInputMethod(event)) return;
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) {
      event.preventDefault();
      const stops = /** @type {HTMLElement[]} */ ([this.#box, ...this.element.querySelectorAll('.row-button')]);
      stops[stops.findIndex((stop) => stop === event.target) + step]?.focus();
    } else if (event.key === 'Enter' && event.target === this.#box) {
      event.preventDefault(); // it would submit the form
      const text = this.#list.text.replace(/^[@#]/, '');
      const found = await promptly(() => this.#search(text)).catch(() => undefined); // the rows may be those of an earlier text
      const [first] = found?.items ?? this.#offers(text, [], knownAccounts(text));
      if (text && first && this.#list.text.endsWith(text)) this.#set([...this.#userIds, first]);
    }
  }
}
