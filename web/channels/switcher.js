// The search box (Ctrl+K): one field that leads to a conversation, a person or the search of messages.
import { showTitle, signOf } from '../people/channel_names.js';
import { ChannelSearch } from './channel_search.js';
import { isOfInputMethod } from '../lib/composition.js';
import { directory, isEndUser } from '../people/directory.js';
import { icon, make, setText } from '../lib/dom.js';
import { plainText } from '../markup/excerpt.js';
import { avatar, nameElement, nameText } from '../people/names.js';
import { references } from '../references.js';
import { ranked } from './switcher_rank.js';
import { WAITING, whenConnected } from '../lib/connection.js';
import { tab } from '../store/state.js';
import { knownAccounts } from '../people/candidates.js';
import { numberText, t, tn } from '../languages/translate.js';

/** @typedef {import('./switcher_rank.js').Candidate & {key: string, content: () => (Node | null)[], choose: () => void}} Choice */
/**
 * @typedef {object} Parts
 * @property {import('../raftogram.js').Client} client
 * @property {import('../accounts/login.js').Login} login
 * @property {import('./channels.js').Channels} channels
 * @property {import('./conversations.js').Conversations} conversations
 * @property {import('../messages/timeline.js').Timeline} timeline
 * @property {import('../people/person.js').Person} person
 * @property {import('../people/people.js').People} people
 * @property {import('../search/search_controls.js').SearchControls} search
 * @property {import('../apps/apps.js').Apps} apps
 * @property {(channelId: string) => void} goTo
 */

/** @typedef {{text: string, isEntered: boolean, words?: string}} Start what was typed before this module had loaded. With `words`, Enter searches messages. */

const ROWS_MAX = 30;
const NAME_MAX = 128; // characters, beyond which only messages are searched
const MESSAGE_HINT = t('Type the words to look for. You can add from:ann, in:general or has:file.');
const PEOPLE_MAX = 20; // asked of the cluster
const TYPING_PAUSE_MS = 120;

/** @param {string} text */
const hint = (text) => make('span', { class: 'switcher-hint', dir: 'auto' }, text);

/** @type {(unread: number, mentions: number) => string} */
const badgeText = (unread, mentions) =>
  mentions > 0
    ? tn('{count} mention', '{count} mentions', mentions)
    : tn(
        '{count} new|messages',
        '{count} new|messages',
        Math.min(unread, 99),
        unread > 99 ? { count: `${numberText(99)}+` } : {},
      );

/**
 * @param {any} channel
 * @param {Parts} parts
 * @returns {Choice}
 */
function channelChoice(channel, { channels, timeline, person, goTo }) {
  const { channelId, name, isPrivate, isArchived, memberIds, mentions, topic } = channel;
  const unread = channels.wantsJoined() && !channels.isListed(channelId) ? 0 : channel.unread; // only what is joined counts
  return {
    key: `#${channelId}`,
    names: [name || channelId, ...(isPrivate ? memberIds : [channelId])],
    weight: channelId === timeline.channelId ? -1 : Math.sign(unread) + Math.sign(mentions),
    content: () => [
      signOf(channel, person.name),
      showTitle(make('span', { class: 'row-name', dir: 'auto' }), channel, name || channelId, person.name),
      hint(isArchived ? t('Archived|channel') : plainText(topic)),
      unread > 0
        ? make(
            'span',
            { class: mentions > 0 ? 'count is-urgent' : 'count' },
            badgeText(unread, channel.isDirect ? 0 : mentions),
          )
        : null,
    ],
    choose: () => goTo(channelId),
  };
}

/**
 * Leads to a direct message, or to the person's card for a user who may not start one.
 * @param {string} userId
 * @param {Parts} parts
 * @returns {Choice}
 */
function personChoice(userId, { login, channels, conversations, people }) {
  const mayStart = channels.isLoaded && login.allowsOnConversations('create');
  return {
    key: `@${userId}`,
    names: [directory.account(userId)?.displayName || nameText(userId), userId],
    weight: -2,
    content: () => [avatar(userId), nameElement(userId), hint(mayStart ? t('Direct message') : t('Person'))],
    choose: () => (mayStart ? conversations.startDirect([userId]) : people.open(userId)),
  };
}

/**
 * @param {string} words
 * @param {Parts} parts
 * @returns {Choice}
 */
const searchChoice = (words, { search }) => ({
  key: 'search',
  names: [],
  weight: 0,
  content: () => [
    make('span', { class: 'channel-sign' }, icon('search')),
    make(
      'span',
      { class: 'row-name' },
      words
        ? t('Search messages for “{words}”', { words })
        : t('Back to the results for “{words}”', { words: search.words }),
    ),
  ],
  choose: () => search.open(words),
});

/** @type {(shortcut: Parts['apps']['commands']['shortcuts'][number], index: number) => Choice} */
const shortcutChoice = ({ botId, name, choose }, index) => ({
  key: `/${index}`,
  names: [name],
  weight: -3,
  content: () => [
    make('span', { class: 'channel-sign' }, icon('shortcut')),
    make('span', { class: 'row-name', dir: 'auto' }, name),
    hint(t('Shortcut of {name}', { name: nameText(botId) })),
  ],
  choose,
});

class Switcher {
  #parts;
  #field = make('input', {
    id: 'switcher-text',
    role: 'combobox',
    dir: 'auto',
    autocomplete: 'off',
    autocapitalize: 'none',
    spellcheck: 'false',
    placeholder: t('Channels, people and messages'),
    'aria-label': t('Find channels, people and messages'),
    'aria-controls': 'switcher-list',
    'aria-expanded': 'true',
    'aria-autocomplete': 'list',
    enterkeyhint: 'go',
  });

  #list = make('ul', { id: 'switcher-list', role: 'listbox', 'aria-label': t('Matches|noun') });
  #status = make('p', { class: 'switcher-status', role: 'status' });
  #close = make('button', { type: 'button', class: 'icon-button', 'aria-label': t('Close') }, icon('close'));
  dialog = make(
    'dialog',
    { id: 'switcher-dialog', class: 'switcher', 'aria-label': t('Search|noun') },
    make('div', { class: 'switcher-head' }, icon('search'), this.#field, this.#close),
    this.#list,
    this.#status,
  );

  #channelSearch;
  /** @type {string[]} accounts that the cluster has found */
  #userIds = [];
  #isAskingPeople = false;
  #timer = 0;
  /** @type {Choice[]} */
  #choices = [];
  #isForMessages;
  #chosenKey = ''; // where the arrow keys have led; '': the first row
  #isEnterDue = false; // Enter was pressed before the cluster responded

  /**
   * @param {Parts} parts
   * @param {Start} start
   */
  constructor(parts, { text, isEntered, words }) {
    this.#parts = parts;
    this.#isForMessages = words !== undefined;
    this.#channelSearch = new ChannelSearch({ channels: parts.channels, onAnswer: () => this.render() });
    this.#field.addEventListener('input', () => this.#seek());
    this.#field.addEventListener('keydown', (/** @type {KeyboardEvent} */ event) => this.#pressed(event));
    this.#close.addEventListener('click', () => this.dialog.close());
    this.dialog.addEventListener('click', (/** @type {Event} */ { target }) => {
      if (target === this.dialog) this.dialog.close();
    });
    this.dialog.addEventListener('close', () => {
      clearTimeout(this.#timer);
      this.#channelSearch.seek('');
      this.dialog.remove();
    });
    document.body.append(this.dialog);
    this.dialog.showModal();
    this.#field.value = text || (words ?? '');
    if (!text) this.#field.select();
    this.#seek();
    if (isEntered) this.#enter();
  }

  // A leading # asks for channels only, and @ for people only.
  get #query() {
    const text = this.#field.value.trim();
    const sign = !this.#isForMessages && /^[#@]/.test(text) ? text[0] : '';
    return { sign, words: text.slice(sign.length) };
  }

  #seek() {
    const { sign, words } = this.#query;
    const mayBeName = words.length <= NAME_MAX;
    this.#chosenKey = this.#isForMessages ? 'search' : '';
    this.#isEnterDue = false;
    const { hasOthers } = this.#parts.channels;
    this.#channelSearch.seek(hasOthers && sign !== '@' && mayBeName ? words : '');
    clearTimeout(this.#timer);
    this.#isAskingPeople = sign !== '#' && mayBeName && this.#parts.client.hello?.hasAccounts === true;
    if (this.#isAskingPeople)
      this.#timer = window.setTimeout(() => this.#askPeople(words), words ? TYPING_PAUSE_MS : 0);
    this.render();
  }

  /** @param {string} prefix */
  async #askPeople(prefix) {
    // Without the permission to list accounts, the people whom this tab has shown remain.
    const { users } = await whenConnected(null, () => directory.search({ prefix, limit: PEOPLE_MAX })).catch(() => ({
      users: [],
    }));
    if (prefix !== this.#query.words) return;
    this.#userIds = users.map(({ userId }) => userId);
    this.#isAskingPeople = false;
    this.render();
  }

  #matches() {
    const { sign, words } = this.#query;
    const { channels, person, search } = this.#parts;
    const beyond = this.#channelSearch.found.filter(({ channelId }) => !channels.isListed(channelId));
    const listed = [...channels.sorted.map(({ channelId }) => channels.get(channelId)), ...beyond].filter(
      ({ isDirect }) => sign !== (isDirect ? '#' : '@'),
    );
    const met = new Set([
      person.name,
      ...listed.flatMap(({ isDirect, memberIds }) => (isDirect && memberIds.length === 2 ? memberIds : [])),
    ]);
    const known = tab.isConnected
      ? []
      : knownAccounts(words)
          .slice(0, PEOPLE_MAX)
          .map(({ userId }) => userId);
    const userIds =
      sign === '#'
        ? []
        : [...new Set([...this.#userIds, ...known, ...references.names])].filter(
            (userId) => !met.has(userId) && !directory.account(userId)?.isDisabled && !isEndUser(userId),
          );
    const choices = [
      ...listed.map((channel) => channelChoice(channel, this.#parts)),
      ...userIds.map((userId) => personChoice(userId, this.#parts)),
    ];
    // They come last, so that Enter after a channel's name never runs one.
    const shortcuts = words && !sign && !this.#isAsking ? this.#parts.apps.commands.shortcuts.map(shortcutChoice) : [];
    const matches =
      this.#isForMessages && !words ? [] : [...ranked(choices, words), ...ranked(shortcuts, words)].slice(0, ROWS_MAX);
    return { matches, search: sign || !(words || search.words) ? [] : [searchChoice(words, this.#parts)] };
  }

  get #isAsking() {
    return tab.isConnected && (this.#isAskingPeople || this.#channelSearch.isAsking);
  }

  render() {
    if (!this.dialog.open) return;
    const { matches, search } = this.#matches();
    this.#choices = matches.length === 0 && this.#isAsking && !this.#isForMessages ? [] : [...matches, ...search];
    this.#list.replaceChildren(
      ...this.#choices.map((choice, i) => {
        const row = make(
          'li',
          { id: `switcher-row-${i}`, role: 'option', class: choice.key === 'search' ? 'is-search' : null },
          ...choice.content(),
        );
        row.addEventListener('click', () => this.#choose(choice));
        return row;
      }),
    );
    this.#list.hidden = this.#choices.length === 0;
    this.#field.setAttribute('aria-expanded', String(!this.#list.hidden));
    const none = this.#isForMessages
      ? MESSAGE_HINT
      : !tab.isConnected
        ? WAITING
        : this.#isAsking
          ? t('Searching…')
          : t('No channel or person of that name.');
    setText(this.#status, this.#channelSearch.note || (matches.length > 0 ? '' : none));
    this.#highlight();
    if (this.#isEnterDue) this.#enter();
  }

  get #index() {
    return Math.max(
      0,
      this.#choices.findIndex(({ key }) => key === this.#chosenKey),
    );
  }

  #highlight() {
    const row = this.#list.children[this.#index];
    for (const other of this.#list.children) other.setAttribute('aria-selected', String(other === row));
    if (row) this.#field.setAttribute('aria-activedescendant', row.id);
    else this.#field.removeAttribute('aria-activedescendant');
    row?.scrollIntoView({ block: 'nearest' });
  }

  /** @param {KeyboardEvent} event */
  #pressed(event) {
    if (isOfInputMethod(event)) return;
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!step && event.key !== 'Enter') return;
    event.preventDefault();
    if (!step) {
      this.#enter();
      return;
    }
    this.#chosenKey = this.#choices.at((this.#index + step) % this.#choices.length)?.key ?? '';
    this.#highlight();
  }

  #enter() {
    this.#isEnterDue = this.#choices.length === 0 && this.#isAsking;
    if (this.#choices.length > 0) this.#choose(this.#choices[this.#index]);
  }

  /** @param {Choice} choice */
  #choose({ choose }) {
    this.dialog.close();
    choose();
  }
}

/** @type {Switcher | null} */
let current = null;

// For when a channel that it may show is gone.
export function refreshSwitcher() {
  queueMicrotask(() => current?.render());
}

/**
 * @param {Parts} parts
 * @param {Start} start
 */
export function toggleSwitcher(parts, start) {
  if (current?.dialog.open) current.dialog.close();
  else current = new Switcher(parts, start);
}
