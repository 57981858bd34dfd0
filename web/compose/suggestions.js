// Proposes people after @, channels after #, emoji after : and commands after /. The arrows choose, Enter and Tab
// take the chosen one, Escape closes the list. What is already a whole name is left alone, so that Enter
// sends it, unless other people match too. Enter takes nothing that the person has not asked for; see begun.js.
import { isOfInputMethod } from '../lib/composition.js';
import { directory } from '../people/directory.js';
import { byId, icon, make } from '../lib/dom.js';
import { catalog, shortCodeAt } from '../markup/emoji.js';
import { customEmoji, withCustomEmoji } from '../markup/emoji_element.js';
import { groupSummary } from '../groups/group_mentions.js';
import { groups } from '../groups/known_groups.js';
import { replaceIn } from '../lib/replacement.js';
import { begunAt, namesIn } from './begun.js';
import { EVERYONE_NOTES, mentionChoices, withGroupChoices } from './mention_choices.js';
import { withoutEnd, wordsOf } from './typed_words.js';
import { Mentionable } from '../people/mentionable.js';
import { avatar, nameElement } from '../people/names.js';
import { ALL, EVERYONE, referenceAt } from '../references.js';
import { afterChange } from '../store/effects.js';
import { t } from '../languages/translate.js';

const SHOWN_MAX = 8;
const TYPING_PAUSE_MS = 150;

const fold = (text) => text.toLocaleLowerCase();

// Whether `begun` has the whole name already, and the sentence goes on after it.
const goesPast = (begun, name) => fold(begun).startsWith(`${fold(name)} `);

export class Suggestions {
  #field = byId('composer-text');
  #list = byId('suggestions');
  #channels;
  #commandsOf;
  #mayMentionEveryone;
  #mentionable;
  #person;
  #begun = null; // see begun.js
  #items = []; // {text, note, emoji, rest}; `rest` was typed after the name
  #chosen = 0;
  #emojiFinder;
  #found = { word: null, channels: [], timer: 0 }; // by the cluster, among the channels that are not listed

  constructor({ client, channels, conversations, timeline, person, commandsOf }) {
    this.#commandsOf = commandsOf;
    this.#mayMentionEveryone = () => conversations.allows('mention_everyone', timeline.channelId);
    this.#mentionable = new Mentionable({
      client,
      channel: () => channels.get(timeline.channelId),
      knownMemberIds: () => conversations.memberIds,
      onChange: () => this.#refresh(),
    });
    this.#channels = channels;
    this.#person = person;
    this.#field.addEventListener('input', (event) => {
      if (event.isComposing) return;
      this.#update(event.inputType);
      if (event.data === ':') queueMicrotask(() => this.#completeCode());
    });
    this.#field.addEventListener('compositionend', () => this.#update());
    for (const type of ['blur', 'replace']) this.#field.addEventListener(type, () => this.#close());
    for (const type of ['keyup', 'click']) this.#field.addEventListener(type, () => this.#closeIfMoved());
    afterChange(() => [directory.version, groups.version], () => this.#refresh());
    this.#field.addEventListener('keydown', (event) => this.#pressed(event), { capture: true });
    this.#list.addEventListener('pointerdown', (event) => event.preventDefault()); // the field keeps the focus
    this.#list.addEventListener('click', (event) => {
      const row = event.target.closest('li');
      if (row) this.#take([...this.#list.children].indexOf(row));
    });
    if (document.activeElement === this.#field) this.#update(); // it is created after the first input
  }

  #update(inputType = '') {
    this.#begun = begunAt(this.#field);
    if (this.#begun && /^(insertFrom|history)/.test(inputType)) this.#begun.isAsked = false; // pasted or undone
    if (this.#begun?.sign !== '@') this.#mentionable.reset();
    if (this.#begun?.sign === ':' && catalog.groups.size === 0) catalog.load().then(() => this.#refresh());
    if (this.#begun?.sign === ':' && !this.#emojiFinder) {
      customEmoji.use?.(({ Finder }) => {
        this.#emojiFinder ??= new Finder(() => this.#refresh());
        this.#refresh();
      });
    }
    this.#items = this.#begun ? this.#find(this.#begun) : [];
    this.#chosen = 0;
    this.#render();
  }

  // More has become known. The chosen one stays, since Enter may be on its way.
  #refresh() {
    if (!this.#begun) return;
    const chosen = this.#items[this.#chosen]?.text;
    this.#items = this.#find(this.#begun);
    const isKept = !EVERYONE.includes(chosen) || this.#chosen > 0;
    this.#chosen = isKept ? Math.max(0, this.#items.findIndex(({ text }) => text === chosen)) : 0;
    this.#render();
  }

  // A choice replaces the text up to the cursor, so it is valid only where it was offered.
  #closeIfMoved() {
    const { selectionStart, selectionEnd } = this.#field;
    const end = this.#begun ? this.#begun.at + 1 + this.#begun.text.length : selectionEnd;
    if (selectionStart !== end || selectionEnd !== end) this.#close();
  }

  // The closing colon turns a short code into its emoji.
  #completeCode() {
    const { value, selectionStart: end } = this.#field;
    const begun = begunAt({ value, selectionStart: end - 1, selectionEnd: end - 1 });
    const emoji = begun?.isAsked && catalog.get(shortCodeAt(value, begun.at) ?? '');
    if (emoji) replaceIn(this.#field, { start: begun.at, end, text: emoji.text });
  }

  #find({ sign, text }) {
    if (sign === '/') return this.#commandsOf(text, () => this.#refresh()).map(({ name, takes, about, botId, choose }) => ({ text: name, takes, note: about, botId, choose }));
    if (sign === ':') return this.#emoji(text);
    return (sign === '@' ? this.#people(text) : this.#channelsOf(text)).slice(0, SHOWN_MAX);
  }

  // A whole name comes first, and then those that begin alike. Neither kind takes all rows from the other.
  #emoji(begun) {
    const standard = catalog.search(begun).slice(0, SHOWN_MAX)
      .map(({ text: emoji, codes }) => ({ text: `:${codes.find((code) => code.startsWith(begun)) ?? codes[0]}:`, note: '', emoji }));
    const custom = (this.#emojiFinder?.find(begun, SHOWN_MAX) ?? []).slice(0, Math.max(SHOWN_MAX / 2, SHOWN_MAX - standard.length))
      .map((text) => ({ text, note: '', emoji: text }));
    const rank = ({ text, emoji }) => (text === `:${begun}:` || emoji === catalog.get(begun.toLowerCase())?.text ? 0 : text.startsWith(`:${begun}`) ? 1 : 2);
    return [...standard.slice(0, SHOWN_MAX - custom.length), ...custom].sort((a, b) => rank(a) - rank(b));
  }

  #people(begun) {
    const everyone = this.#channels.wantsJoined() ? ALL : EVERYONE;
    const names = namesIn(begun);
    const known = { people: this.#mentionable.list(names.at(-1).trimEnd()), ownName: this.#person.name, everyone };
    if (this.#channels.wantsJoined()) groups.search(fold(names.at(-1).split(' ')[0])).catch(() => {}); // the next key asks again
    for (const name of names) {
      const rest = begun.slice(name.length);
      const isWhole = known.people.includes(name);
      const choices = isWhole && rest ? [name] : withGroupChoices(name, mentionChoices(name, known), groups.all, SHOWN_MAX);
      if (rest[0] === ' ') break;
      if (choices.length > 0 || isWhole) return choices.map((text) => ({ text, note: this.#noteOn(text), rest }));
    }
    return [];
  }

  #noteOn(name) {
    if (groups.get(name)) return groupSummary(groups.get(name));
    if (!EVERYONE.includes(name)) return '';
    return this.#mayMentionEveryone() ? EVERYONE_NOTES[this.#channels.wantsJoined() ? name : 'channel'] : t('Restricted here: notifies nobody');
  }

  // Numbers are more often something else.
  #channelsOf(begun) {
    if (/^\d+$/.test(begun)) return [];
    this.#seekChannels(begun.split(/[\s._-]/)[0]);
    const all = [...this.#channels.sorted, ...this.#found.channels.filter(({ channelId }) => !this.#channels.isListed(channelId))];
    if (all.some(({ channelId }) => channelId === begun.trimEnd() || channelId === withoutEnd(begun))) return [];
    const words = wordsOf(begun);
    return all.filter(({ channelId, isPrivate }) => !isPrivate && !goesPast(begun, channelId))
      .filter(({ channelId, name }) => wordsOf(channelId).includes(words) || wordsOf(name).includes(words))
      .map(({ channelId, name }) => ({ text: channelId, note: name === channelId ? '' : name }));
  }

  #seekChannels(word) {
    const found = this.#found;
    if (!this.#channels.hasOthers || word === found.word) return;
    found.word = word;
    clearTimeout(found.timer);
    found.timer = setTimeout(async () => {
      const { channels } = await this.#channels.find(word, 50).catch(() => ({ channels: [] }));
      if (found.word !== word) return;
      found.channels = channels.filter(({ isArchived }) => !isArchived);
      this.#refresh();
    }, TYPING_PAUSE_MS);
  }

  #render() {
    const sign = this.#begun?.sign;
    const isPerson = (text) => sign === '@' && !EVERYONE.includes(text) && !groups.get(text);
    this.#list.hidden = this.#items.length === 0;
    this.#list.classList.toggle('is-unasked', !this.#begun?.isAsked);
    this.#list.style.setProperty('--key', JSON.stringify(t('Tab|key')));
    this.#list.replaceChildren(...this.#items.map(({ text, takes, note, emoji, botId, choose }, i) =>
      make('li', { id: `suggestion-${i}`, role: 'option', class: note && !botId ? 'has-note' : null, 'aria-selected': String(i === this.#chosen) },
        isPerson(text) ? avatar(text) : make('span', { class: 'suggestion-sign', 'aria-hidden': 'true' }, ...choose ? [icon('shortcut')] : withCustomEmoji(emoji ?? sign)),
        isPerson(text) ? nameElement(text) : make('bdi', {}, text, takes ? make('i', {}, ' ', make('bdi', {}, takes)) : null),
        note ? make('bdi', { class: 'suggestion-note' }, note) : null,
        botId ? make('span', { class: 'suggestion-bot' }, nameElement(botId)) : null)));
    if (this.#list.hidden) this.#field.removeAttribute('aria-activedescendant');
    else this.#field.setAttribute('aria-activedescendant', `suggestion-${this.#chosen}`);
    this.#list.children[this.#chosen]?.scrollIntoView({ block: 'nearest' });
  }

  #close() {
    this.#begun = null;
    this.#mentionable.reset();
    this.#items = [];
    this.#render();
  }

  #pressed(event) {
    if (!isOfInputMethod(event)) this.#closeIfMoved();
    if (this.#items.length === 0 || isOfInputMethod(event) || event.altKey || event.ctrlKey || event.metaKey) return;
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) {
      this.#chosen = (this.#chosen + step + this.#items.length) % this.#items.length;
      this.#begun.isAsked = true;
      this.#render();
    } else if (!event.shiftKey && (event.key === 'Tab' || (event.key === 'Enter' && this.#begun.isAsked))) {
      this.#take(this.#chosen);
    } else if (event.key === 'Escape') {
      this.#close();
    } else {
      return;
    }
    event.preventDefault();
    event.stopImmediatePropagation();
  }

  #take(index) {
    const { sign, at } = this.#begun;
    const { text, emoji, choose, rest = '' } = this.#items[index];
    const { value, selectionStart: end } = this.#field;
    const word = emoji ?? sign + text;
    // Some references are only text if they touch the word before them.
    const isRead = word[0] === ':' ? shortCodeAt : sign === '#' || (sign === '@' && !this.#channels.wantsJoined()) ? referenceAt : () => true;
    const gap = at === 0 || isRead(value.slice(0, at) + word, at) ? '' : ' ';
    replaceIn(this.#field, { start: at, end, text: choose ? '' : `${gap}${word} ${value.slice(end - rest.length, end)}` });
    this.#close();
    choose?.();
  }
}
