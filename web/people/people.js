// Who is in the open channel, and who is typing. The channel's subscription reports both. Also opens the card
// of one person, to which mentions, names and pictures lead.
import { directory } from './directory.js';
import { byId, setText } from '../lib/dom.js';
import { nameText } from './names.js';
import { onDemand } from '../lib/on_demand.js';
import { references } from '../references.js';
import { isShortcutAllowed } from '../lib/typing_focus.js';
import { isSingleKey } from '../lib/shortcuts.js';
import { afterChange, watch } from '../store/effects.js';
import { place } from '../store/state.js';
import { listText, t, tn } from '../languages/translate.js';

const withCards = onDemand(() => import('./person_card.js'), { sheet: new URL('./people.css', import.meta.url) });
const withNote = onDemand(() => import('./person_card.js'), { sheet: new URL('./people.css', import.meta.url), isOptional: true });

const TYPING_MS = 6000; // until somebody who was typing has stopped
const TELL_MS = 3000; // between two signals of one who goes on typing
const NAMED_MAX = 3;

export class People {
  #client;
  #person;
  #channelId = null;
  #typing = new Map(); // name -> timer
  #toldAt = -Infinity;
  #actions;
  #others = []; // in the open direct message

  // onMention(name), onDirect(name): the user wants to write to somebody, here or in private, if mayDirect().
  constructor({ client, person, openChannel, ...actions }) {
    this.#client = client;
    this.#person = person;
    this.#actions = { ...actions, openChannel };
    document.addEventListener('click', ({ target }) => {
      const named = target.closest(':is(.message, #channel-title, .members) :is([data-user], [data-avatar])');
      const name = named?.dataset.user ?? named?.dataset.avatar;
      if (name && !target.closest('a, button') && getSelection().toString() === '') this.open(name);
    });
    byId('app').addEventListener('keydown', (event) => {
      const { target } = event;
      const author = isSingleKey(event, 'w') && target.matches('.message') && target.querySelector(':scope > [data-avatar]');
      if (!author?.dataset?.avatar || !isShortcutAllowed(event)) return;
      event.preventDefault();
      this.open(author.dataset.avatar);
    });
    afterChange(() => directory.version, () => {
      this.#renderTyping();
      this.#renderNote();
    });
    watch(() => (openChannel()?.isDirect ? openChannel().memberIds.filter((name) => name !== person.name) : []), (others) => this.#showOthers(others));
  }

  show(channelId) {
    this.#channelId = channelId;
    place.present = { userIds: new Set(), count: 0 };
    this.#toldAt = -Infinity;
    for (const name of [...this.#typing.keys()]) this.#stopped(name);
  }

  // Says above the message box if somebody in this direct message is disabled, or has a status.
  #showOthers(others) {
    this.#others = others;
    for (const name of others) directory.refresh(name);
    byId('direct-note').replaceChildren();
    this.#renderNote();
  }

  #renderNote() { if (this.#others.length > 0) withNote(({ fillDirectNote }) => fillDirectNote(byId('direct-note'), this.#others)); }

  changed({ joined, left, count, isFirst }) {
    const userIds = new Set(isFirst ? [] : place.present.userIds);
    for (const name of left) userIds.delete(name);
    for (const name of joined) {
      userIds.add(name);
      references.learnName(name);
      directory.refresh(name);
    }
    place.present = { userIds, count };
  }

  signalled({ userId, kind }) {
    if (kind === 'renamed' && userId) directory.refresh(userId, 0);
    if (kind !== 'typing' || !userId || userId === this.#person.name) return;
    directory.refresh(userId);
    clearTimeout(this.#typing.get(userId));
    this.#typing.set(userId, setTimeout(() => this.#stopped(userId), TYPING_MS));
    this.#renderTyping();
  }

  // Shows the card of a person.
  open(name) {
    const { onMention, onDirect, mayDirect, openChannel } = this.#actions;
    const isMe = name === this.#person.name;
    withCards(({ openCard }) => openCard(name, {
      isMe,
      isWithCustomer: Boolean(openChannel()?.hasEndUsers),
      isHere: () => place.present.userIds.has(name) || (place.present.count > place.present.userIds.size ? null : false), // a large channel names only some
      onMention: !isMe && this.#channelId !== null && (() => onMention(name)),
      onDirect: mayDirect() && (() => onDirect(name)),
    }));
  }

  // A message ends the typing of its author.
  spoke(authorId) {
    directory.refresh(authorId);
    if (this.#typing.has(authorId)) this.#stopped(authorId);
  }

  // The user is typing here.
  type() {
    const now = performance.now();
    if (!this.#person.name || !this.#channelId || now - this.#toldAt < TELL_MS) return;
    this.#toldAt = now;
    this.#signal('typing');
  }

  // Those in the open channel load the user's new name, picture or status at once, and the others at their next poll.
  renamed() { if (this.#channelId) this.#signal('renamed'); }

  #signal(kind) {
    this.#client.call('SendSignal', { channelId: this.#channelId, userId: this.#person.name, kind }, { timeoutMs: TELL_MS })
      .catch(() => {}); // nobody misses it
  }

  // The next key is told at once.
  sent() {
    this.#toldAt = -Infinity;
    for (const name of this.#others) directory.refresh(name);
  }

  #stopped(name) {
    clearTimeout(this.#typing.get(name));
    this.#typing.delete(name);
    this.#renderTyping();
  }

  #renderTyping() {
    const names = [...this.#typing.keys()].map(nameText);
    const text = names.length > NAMED_MAX ? tn('{count} person is typing', '{count} people are typing', names.length)
      : names.length > 1 ? t('{names} are typing', { names: listText(names) }) : t('{name} is typing', { name: names[0] });
    setText(byId('typing'), names.length === 0 ? '' : text);
  }
}
