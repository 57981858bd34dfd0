// The buttons in the header of the open conversation, and what they and the commands of the message box do with it.
// The panel itself, details_panel.js, loads on demand.
import { confirmed } from '../lib/confirm.js';
import { part, setText } from '../lib/dom.js';
import { addMembers, isGuest } from '../guests/guests.js';
import { memory } from '../lib/memory.js';
import { onDemand } from '../lib/on_demand.js';
import { afterChange, follow, watch } from '../store/effects.js';
import { tab } from '../store/state.js';
import { actions } from '../store/actions.js';
import { locale, sentences, t, tn } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Channel} Channel */
/** @typedef {'About' | 'Members' | 'Pins' | 'Notifications' | 'Settings'} TabName */
/**
 * @typedef {object} Parts
 * @property {import('../raftogram.js').Client} client
 * @property {import('../accounts/login.js').Login} login
 * @property {import('./channels.js').Channels} channels
 * @property {import('./conversations.js').Conversations} conversations
 * @property {import('../attention/attention.js').Attention} attention
 * @property {import('./notice_settings.js').NoticeSettings} noticeSettings
 * @property {import('../people/people.js').People} people
 * @property {import('../messages/timeline.js').Timeline} timeline
 * @property {{canArrange: boolean, isStarred: (channelId: string) => boolean, setStarred: (channelId: string, isStarred: boolean) => unknown}} sidebar
 * @property {(channelId: string, options?: {replace?: boolean}) => void} goTo
 * @property {import('../trash/trash_controls.js').TrashControls} trash
 * @property {(oldId: string, newId: string) => void} onMoved
 */

const sheet = ['../lib/dialogs.css', '../search/search_panel.css', './details.css'].map(
  (path) => new URL(path, import.meta.url),
);
const withPanel = onDemand(() => import('./details_panel.js'), { sheet });

// The channel list is not told when others join a public channel, so the open one's count is read.
const COUNT_MS = 60000;
const COUNT_IN_PANEL_MS = 2000;
const COUNT_DELAY_MS = 500; // none for a channel that is only passed through

export class Details {
  parts;
  /** @type {ReturnType<typeof import('./details_panel.js').openPanel> | undefined} */
  #panel;
  #countTimer = 0;

  /** @param {Parts} parts */
  constructor(parts) {
    this.parts = parts;
    part('details-button').addEventListener('click', () => this.open());
    part('people-button').addEventListener('click', () => this.open('Members')); // not translated: an id
    watch(
      () => this.channel?.channelId,
      () => {
        this.close();
        this.#countIn(COUNT_DELAY_MS);
      },
    );
    afterChange(
      () => tab.imports,
      () => this.#countIn(0),
    );
    follow(() => this.#show());
  }

  /** @returns {Channel | undefined} the open one */
  get channel() {
    return this.parts.channels.open;
  }

  /** Undefined for a public channel where there are no accounts, which has no members. */
  get memberCount() {
    if (this.channel?.isPrivate) return this.channel.memberCount;
    return this.parts.attention.isOn ? this.channel?.joinedCount : undefined;
  }

  #show() {
    const { channel, memberCount: count } = this;
    const people = part('people-button');
    people.hidden = !channel || (channel.isDirect && channel.memberIds.length <= 2);
    people.title = count === undefined ? t('Who is here') : tn('{count} member', '{count} members', count);
    people.setAttribute('aria-label', people.title);
    setText(part('people-count'), count?.toLocaleString(locale) ?? '');
    part('details-button').hidden = !channel;
    part('channel-muted').hidden = !channel || !memory.isMuted(channel.channelId);
  }

  /** @param {number} delayMs */
  #countIn(delayMs) {
    clearTimeout(this.#countTimer);
    this.#countTimer = window.setTimeout(async () => {
      const {
        channel,
        parts: { attention, channels },
      } = this;
      if (channel && !channel.isPrivate && attention.isOn && !document.hidden)
        await channels.countJoined(channel.channelId);
      if (channel?.channelId === this.channel?.channelId) this.#countIn(this.#panel ? COUNT_IN_PANEL_MS : COUNT_MS);
    }, delayMs);
  }

  /** @param {TabName} first */
  open(first = 'About' /* not translated: an id */) {
    return withPanel(({ openPanel }) => {
      this.close();
      if (this.channel) this.#panel = openPanel(this, this.channel, first);
      this.#countIn(0);
    });
  }

  /** Takes the panel, and the dialogs that it has opened, out of the document. */
  close() {
    if (!this.#panel) return;
    for (const id of ['confirm-dialog', 'add-members-dialog', 'policy-dialog', 'make-private-dialog'])
      /** @type {HTMLDialogElement | null} */ (document.getElementById(id))?.close();
    this.#panel.stop();
    this.#panel.frame.close();
    this.#panel.frame.element.remove();
    this.#panel = undefined;
  }

  /** @param {Channel} channel as a call has returned it */
  changed(channel) {
    if (this.parts.channels.get(channel.channelId)) this.parts.channels.add(channel);
    this.parts.conversations.updated(channel.channelId);
  }

  /**
   * @param {string} channelId
   * @param {string} topic empty removes it
   */
  setTopic(channelId, topic) {
    return actions.append('topic', { channelId, topic: topic.trim(), before: this.parts.channels.topicOf(channelId) });
  }

  /**
   * Resolves to false if the user has thought better of it.
   * @param {string} channelId
   * @param {string[]} userIds
   * @param {() => Promise<boolean> | boolean} [isAgreed] see addMembers()
   */
  async invite(channelId, userIds, isAgreed) {
    const { client, channels } = this.parts;
    if (channels.get(channelId)?.isDirect)
      throw new Error(t('Nobody can be added to a direct message. Start a new one with everybody.'));
    return addMembers(client, { channelId, isPrivate: channels.isPrivate(channelId) }, userIds, isAgreed);
  }

  /**
   * Returns whether the channel is now muted.
   * @param {string} channelId
   */
  toggleMute(channelId) {
    this.parts.attention.setLevel(channelId, memory.isMuted(channelId) ? undefined : 'none');
    return memory.isMuted(channelId);
  }

  /**
   * Leaves a channel, or closes a direct message. Resolves to false if the user has thought better of it.
   * @param {string} channelId
   */
  async leave(channelId) {
    const { channels, attention, timeline, goTo } = this.parts;
    const { isPrivate, isDirect, memberCount, lastSequence } = channels.get(channelId) ?? {};
    if (!isDirect && (isPrivate || isGuest())) {
      const hooks =
        this.parts.conversations.allows('manage', channelId) &&
        t('Any webhooks of yours in it pause until its owner adopts them.');
      const text =
        isPrivate && memberCount === 1
          ? t(
              'You are the last member, so the channel moves to the trash. Unless it is restored in time, it is deleted with all its messages.',
            )
          : isPrivate
            ? sentences(t('You can no longer read its messages, until a member adds you again.'), hooks)
            : t(
                'You can no longer read its messages. As a guest you cannot return by yourself: an admin has to add you again.',
              );
      if (
        !(await confirmed({
          title: t('Leave {channel}?', { channel: channels.nameOf(channelId) }),
          text,
          action: t('Leave'),
        }))
      )
        return false;
      await actions.submit('listed', channelId, { channelId, isListed: false, isForGood: true, memberCount });
    } else {
      if (!attention.isOn)
        throw new Error(t('Without an account, every conversation stays in your list. You can mute it instead.'));
      if (!channels.isListed(channelId)) throw new Error(t('This conversation is not in your list.'));
      await actions.submit('listed', channelId, { channelId, isListed: false, isDirect, lastSequence });
    }
    if (timeline.channelId === channelId) goTo('', { replace: true });
    return true;
  }
}
