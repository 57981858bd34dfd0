// Warns the writer of a mention that reaches nobody, or very many people. The cluster decides what a text mentions;
// this follows its rule.
import { textBefore } from '../channels/read_marks.js';
import { commandIn } from '../compose/commands.js';
import { typedMentions } from '../compose/typed_mentions.js';
import { confirmed } from '../lib/confirm.js';
import { make, part } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { addMembers, isGuest } from '../guests/guests.js';
import { markedNodes } from '../markup/markdown.js';
import { directory } from '../people/directory.js';
import { nameText } from '../people/names.js';
import { refusalOf } from '../policy/rules.js';
import { replaceIn } from '../lib/replacement.js';

/** @typedef {import('./attention.js').Channel} Channel */

const TYPING_PAUSE_MS = 400;
const CHECKED_MAX = 20; // people in one text

/** @param {string} text */
function mentionsEveryone(text) {
  let isEveryone = false;
  /** @param {any} found */
  const refer = (found) => {
    isEveryone ||= found.isEveryone === true;
    return found.text;
  };
  markedNodes(text, { mentioned: { userIds: [], isEveryone: true }, refer });
  return isEveryone;
}

const field = () => /** @type {HTMLTextAreaElement} */ (part('composer-text'));

/**
 * Offers the people whom a mention may mean.
 * @param {import('../compose/typed_mentions.js').Mention} mention
 */
function doubtLine({ at, typed, candidates = [] }) {
  const choices = candidates.map((userId) => button(nameText(userId), () => {
    if (field().value.startsWith(typed, at)) replaceIn(field(), { start: at, end: at + typed.length, text: `@${userId}` });
    field().setSelectionRange(field().value.length, field().value.length);
  }, 'text-button'));
  return make('p', {}, make('bdi', {}, typed), ` will notify nobody. ${choices.length > 0 ? 'Did you mean:' : 'No one with that name was found.'}`, ...choices.flatMap((choice) => [' ', choice]));
}

/**
 * @param {string} text
 * @param {number} count of those who have joined
 * @param {string} original the text before an edit
 */
export const isEveryoneAgreed = async (text, count, original) => !mentionsEveryone(text) || mentionsEveryone(original) || confirmed({
  title: `Notify ${count.toLocaleString()} people?`,
  text: 'This message mentions everybody who has joined the channel.',
  action: 'Send to everybody',
});

export class MentionWarnings {
  #attention;
  #element = make('div', { class: 'mention-warning', id: 'mention-warning', role: 'status' });
  #timer = 0;
  #doubts = make('div', { class: 'mention-warning', id: 'mention-doubts', role: 'status' });
  #round = 0; // the result for an earlier text is dropped
  #checked = ''; // the people whom the element is about

  /** @param {import('./attention.js').Attention} attention */
  constructor(attention) {
    this.#attention = attention;
    part('compose').prepend(this.#element, this.#doubts);
    field().addEventListener('replace', () => this.#doubts.replaceChildren());
  }

  clear() {
    clearTimeout(this.#timer);
    this.#round += 1;
    this.#doubts.replaceChildren();
    this.#checked = '';
    this.#element.replaceChildren();
  }

  /**
   * A warning stays after the message was sent, until the user writes again.
   * @param {string} text
   * @param {Channel | undefined} channel
   */
  check(text, channel) {
    clearTimeout(this.#timer);
    this.#round += 1;
    if (!channel || !/[@＠]/.test(text) || commandIn(text)?.command?.run) this.clear();
    else this.#timer = window.setTimeout(() => this.#read(text, channel).catch(() => this.clear()), TYPING_PAUSE_MS);
  }

  /**
   * @param {string} text
   * @param {Channel} channel
   */
  async #read(text, channel) {
    const round = this.#round;
    const mentions = (await typedMentions(text)).slice(0, CHECKED_MAX);
    if (round !== this.#round) return;
    // A name at the end of the text is still being typed. The outbox reports on a text that has been sent.
    const doubts = mentions.filter(({ at, typed, candidates }) => candidates && field().value === text && at + typed.length < text.length);
    const everyone = mentions.find((mention) => mention.everyone);
    const refusal = everyone && refusalOf(channel, 'mentioningEveryone');
    this.#doubts.replaceChildren(...doubts.map(doubtLine), ...refusal ? [make('p', {}, `${everyone.typed} notifies nobody here. ${refusal}`)] : []);
    await this.#ask([...new Set(mentions.flatMap(({ userId }) => userId ?? []))], channel);
  }

  /**
   * @param {string[]} userIds
   * @param {Channel} channel
   */
  async #ask(userIds, channel) {
    if (userIds.join() === this.#checked) return;
    this.#checked = userIds.join();
    const { users } = userIds.length > 0 ? await this.#attention.parts.client.call('GetUsers', { userIds }) : { users: [] };
    directory.learn(users);
    const lines = await Promise.all(users.map(async ({ userId, isDisabled }) => {
      if (isDisabled) return [make('p', {}, `${nameText(userId)} cannot read this: the account is disabled.`)];
      if (await this.#isMember(userId, channel)) return [];
      const { conversations } = this.#attention.parts;
      // Only a guest cannot read a public channel, and adding one there takes `manage`.
      const mayAdd = conversations.allows('add_members', channel.channelId) && (channel.isPrivate || conversations.allows('manage', channel.channelId));
      const add = !mayAdd ? null : button('Add to the channel', () => this.#add(userId, channel), 'text-button');
      return [make('p', {}, `${nameText(userId)} is not in this conversation, and cannot read this. `, add)];
    }));
    if (userIds.join() === this.#checked) this.#element.replaceChildren(...lines.flat());
  }

  /**
   * Another person's roles are not known, so everybody but a guest counts as a reader of a public channel.
   * @param {string} userId
   * @param {Channel} channel
   */
  async #isMember(userId, { channelId, isPrivate, isDirect, memberIds }) {
    if (isDirect) return memberIds.includes(userId);
    if (!isPrivate && !isGuest(userId)) return true;
    const { members } = await this.#attention.parts.client.call('ListChannelMembers', { channelId, afterUserId: textBefore(userId), limit: 1 });
    return members[0]?.userId === userId;
  }

  /**
   * @param {string} userId
   * @param {Channel} channel
   */
  #add(userId, channel) {
    part('composer-text').focus(); // the button goes
    this.#attention.attempt(`${nameText(userId)} was not added`, async () => {
      if (!await addMembers(this.#attention.parts.client, channel, [userId])) return;
      const others = this.#checked.split(',').filter((other) => other && other !== userId);
      await this.#ask(others, channel).catch(() => this.clear());
    });
  }
}
