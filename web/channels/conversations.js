// Private channels, direct messages and topics: what the user may do in a channel, the header of the open
// one, and the button that starts a direct message.
import { labelOf, showTitle } from '../people/channel_names.js';
import { icon, part } from '../lib/dom.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { isGuest } from '../guests/guests.js';
import { plainText } from '../markup/excerpt.js';
import { lineNodes } from '../markup/markdown.js';
import { onDemand } from '../lib/on_demand.js';
import { permits } from '../policy/permissions.js';
import { policyText, refusalOf } from '../policy/rules.js';
import { textBefore } from './read_marks.js';
import { references } from '../references.js';
import { follow, watch } from '../store/effects.js';
import { place } from '../store/state.js';
import { openDirect } from '../people/new_directs.js';
import { sleep } from '../client/timing.js';
import { sentences, t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Channel} Channel */

const withDialogs = onDemand(() => import('./conversation_dialogs.js'), {
  sheet: new URL('../lib/dialogs.css', import.meta.url),
});

const CHECK_PAUSE_MS = 1000; // between two look-ups of the members, however busy the channel is
const SMALL_CHANNEL_MAX = 100; // members; up to here that look-up returns all of them

export class Conversations {
  #client;
  #login;
  #channels;
  #goTo;
  /** @type {string[]} the members of the open channel, if it is private and small */
  #memberIds = [];
  #isChecking = false;
  #isCheckDue = false;

  /**
   * @param {object} options
   * @param {import('../raftogram.js').Client} options.client
   * @param {import('../accounts/login.js').Login} options.login
   * @param {import('./channels.js').Channels} options.channels
   * @param {(channelId: string, options?: {replace?: boolean}) => void} options.goTo
   */
  constructor({ client, login, channels, goTo }) {
    this.#client = client;
    this.#login = login;
    this.#channels = channels;
    this.#goTo = goTo;
    part('new-direct-button').addEventListener('click', () => this.#askDirect([]));
    watch(
      () => this.#channelId,
      () => this.#select(channels.open),
    );
    follow(() => this.#showName());
    watch(
      () => channels.topicOf(this.#channelId),
      (topic) => {
        part('channel-subtitle').replaceChildren(...lineNodes(topic));
        part('channel-subtitle').title = plainText(topic);
      },
    );
    follow(() => {
      part('new-direct-button').hidden = !this.mayCreate;
      part('new-channel-button').hidden = !login.mayAllow('create') && !this.mayCreatePrivate;
      part('trash-button').hidden = !this.mayGovernSome;
    });
  }

  /**
   * Whether to offer an action. Those that Channel.permissions has no name for follow from a listed one, or from a role.
   * @param {import('../policy/permissions.js').Permission | 'send' | 'retract' | 'purge' | 'manage' | 'delete'} action `send` is
   *   for reactions and edits, `retract` for deleting one's own messages, and `manage` for retention, defaults and others' hooks
   * @param {string} channelId
   * @returns {boolean}
   */
  allows(action, channelId) {
    const channel = this.#channels.about(channelId);
    const isPrivate = this.#channels.isPrivate(channelId);
    /** @param {typeof action} other */
    const may = (other) => this.allows(other, channelId);
    /** @param {'read' | 'send'} permission members of a private channel and guests need no role for these */
    const holds = (permission) => isPrivate || isGuest() || this.#login.allows(permission, channelId);
    switch (action) {
      case 'send':
        return !channel?.isArchived && may('retract');
      case 'retract':
        return (
          may('post') ||
          may('reply') ||
          (Boolean(channel?.isArchived || refusalOf(channel, 'posting')) && holds('send'))
        );
      case 'purge':
        return isPrivate ? may('moderate') : this.#login.allows('moderate', channelId);
      case 'manage':
        return isPrivate ? may('rename') : this.#login.manages({ channelId });
      case 'delete':
        return this.#login.manages({ channelId, isPrivate });
      default:
        if (channel?.permissions) return permits(channel, action);
        // The list has not come yet. Only reading and writing do not wait for it: the outbox also works offline.
        return action === 'read'
          ? holds('read')
          : ['post', 'reply', 'mention_everyone'].includes(action) && holds('send');
    }
  }

  /**
   * What the message box says of a channel's policy, and of the guests and customers who read it.
   * @param {string | null} channelId
   * @param {boolean} hasThreads whether a reply can stay in its thread
   */
  termsOf(channelId, hasThreads) {
    const channel = this.#channels.about(channelId);
    const [posting, replying] = /** @type {const} */ (['posting', 'replying']).map((rule) => refusalOf(channel, rule));
    const mayReply = hasThreads && !replying;
    const refusals = posting
      ? {
          channel: sentences(posting, mayReply ? t('You can reply in threads and react.') : t('You can react.')),
          thread: mayReply ? '' : policyText(channel, replying ? ['posting', 'replying'] : ['posting']),
        }
      : {};
    const audience = channel?.hasEndUsers
      ? t('A customer can read this conversation.')
      : !channel?.hasGuests || isGuest()
        ? ''
        : channel.isDirect
          ? t('This conversation includes a guest.')
          : t('Guests can read this channel.');
    return { refusals, audience };
  }

  // The open channel as it stands in a sentence.
  get label() {
    const { channelId } = place;
    return channelId === null
      ? ''
      : labelOf({ name: this.#channels.nameOf(channelId), isPrivate: this.#channels.isPrivate(channelId) });
  }

  get memberIds() {
    return this.#memberIds;
  }

  // Of the open private channel, which the permission `access` opens to others too.
  get isMember() {
    return place.membership !== null || !this.#login.allowsOnConversations('access');
  }

  // The first sequence of the open channel that the user's membership lets them read.
  get visibleFrom() {
    return Number(place.membership?.firstSequence ?? 1);
  }

  // Whether the user may start direct messages.
  get mayCreate() {
    return this.#channels.isLoaded && this.#login.allowsOnConversations('create');
  }

  get mayCreatePrivate() {
    return this.mayCreate && !isGuest();
  }

  // Whether the user may be a manager of any channel.
  get mayGovernSome() {
    return (
      this.mayCreatePrivate ||
      this.#login.mayAllow('create') ||
      this.#login.mayAllow('manage') ||
      this.#login.manages({ isPrivate: true })
    );
  }

  get #channelId() {
    return this.#channels.open?.channelId;
  }

  #showName() {
    const [{ channelId }, channel] = [place, this.#channels.open];
    const name = channelId === null ? '' : this.#channels.nameOf(channelId);
    const isPrivate = channelId !== null && this.#channels.isPrivate(channelId);
    const sign = part('channel-sign');
    if (!isPrivate || channel?.isDirect) sign.replaceChildren(isPrivate || channelId === null ? '' : '# ');
    else if (!sign.firstElementChild) sign.replaceChildren(icon('lock', t('Private|channel')));
    part('channel-customer').hidden = !channel?.hasEndUsers;
    showTitle(part('channel-title-name'), channel, name, this.#login.subject);
  }

  /** @param {string} channelId of a channel that has changed */
  updated(channelId) {
    if (channelId === this.#channelId) this.#check();
  }

  /** @param {string[]} userIds */
  startDirect(userIds) {
    return this.#openDirect(userIds).then(this.#goTo, () => this.#askDirect(userIds));
  }

  /** @param {string[]} userIds */
  #openDirect(userIds) {
    return openDirect({ client: this.#client, channels: this.#channels }, userIds);
  }

  /** @param {string[]} chosen are tried at once, which shows why they were refused */
  #askDirect(chosen) {
    return withDialogs(({ openNewDirect }) => {
      const dialog = openNewDirect(chosen, (userIds) => this.#openDirect(userIds), this.#goTo);
      if (chosen.length > 0) dialog.querySelector('form')?.requestSubmit();
    });
  }

  /** @param {Channel | undefined} channel */
  #select(channel) {
    place.membership = null;
    this.#memberIds = [];
    channel?.memberIds.forEach(references.learnName);
    if (channel?.isPrivate && !channel.isDirect) this.#loadMembership(channel);
  }

  // WatchChannels reports that a channel has changed, but not its members or its owner.
  async #check() {
    this.#isCheckDue = true;
    if (this.#isChecking) return;
    this.#isChecking = true;
    while (this.#isCheckDue) {
      this.#isCheckDue = false;
      const channel = this.#channels.open;
      if (!channel?.isPrivate || channel.isDirect) break;
      await this.#loadMembership(channel);
      place.memberChecks += 1;
      await sleep(CHECK_PAUSE_MS);
    }
    this.#isChecking = false;
  }

  /** @param {Channel} channel */
  async #loadMembership({ channelId, memberCount }) {
    const me = this.#login.subject;
    const isSmall = memberCount <= SMALL_CHANNEL_MAX;
    const page = isSmall ? { limit: SMALL_CHANNEL_MAX } : { afterUserId: textBefore(me), limit: 1 };
    try {
      const { members } = await this.#client.call('ListChannelMembers', { channelId, ...page }, CALL_OPTIONS);
      if (channelId !== this.#channelId) return;
      this.#memberIds = isSmall ? members.map(({ userId }) => userId) : [];
      place.membership = members.find(({ userId }) => userId === me) ?? null;
    } catch {
      // The next change or connection asks again.
    }
  }
}
