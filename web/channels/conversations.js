// Private channels, direct messages and topics: what the user may do in a channel, the header of the open
// one, and the button that starts a direct message.
import { showTitle } from '../people/channel_names.js';
import { icon, part } from '../lib/dom.js';
import { CALL_OPTIONS } from '../lib/forms.js';
import { isGuest } from '../guests/guests.js';
import { lineNodes, plainText } from '../markup/markdown.js';
import { onDemand } from '../lib/on_demand.js';
import { policyText, refusalOf } from '../policy/rules.js';
import { textBefore } from './read_marks.js';
import { references } from '../references.js';

/** @typedef {import('../raftogram.js').Channel} Channel */

const withDialogs = onDemand(() => import('./conversation_dialogs.js'), { sheet: new URL('../lib/dialogs.css', import.meta.url) });

/** @type {Record<string, string>} */
const GRANTED_AS = { delete: 'manage', retract: 'send' };
/** @type {Record<string, import('../policy/rules.js').Rule>} the permissions to send that a channel's policy can take away */
const RULED_BY = { post: 'posting', curate: 'curating', mentionEveryone: 'mentioningEveryone' };
const CHECK_PAUSE_MS = 1000; // between two look-ups of the owner, however busy the channel is
const SMALL_CHANNEL_MAX = 100; // members; up to here that look-up returns all of them

export class Conversations {
  /** Grows whenever the members of the open channel may have changed. */
  memberChecks = 0;
  #client;
  #login;
  #channels;
  #goTo;
  #onRights;
  #onMembers;
  #topic = ''; // as drawn
  /** @type {string | null} the open channel, while it can be read */
  #channelId = null;
  /** @type {import('../raftogram.js').ChannelMember | undefined} the user's membership in it */
  #membership;
  /** @type {string[]} its members, if it is private and small */
  #memberIds = [];
  #isChecking = false;
  #isCheckDue = false;

  /**
   * @param {object} options
   * @param {import('../raftogram.js').Client} options.client
   * @param {import('../accounts/login.js').Login} options.login
   * @param {import('./channels.js').Channels} options.channels
   * @param {(channelId: string, options?: {replace?: boolean}) => void} options.goTo
   * @param {() => void} options.onRights called when the user becomes the owner of the open channel or ceases to be,
   *   and when `visibleFrom` changes
   * @param {() => void} options.onMembers called when `memberChecks` has grown
   */
  constructor({ client, login, channels, goTo, onRights, onMembers }) {
    this.#client = client;
    this.#login = login;
    this.#channels = channels;
    this.#goTo = goTo;
    this.#onRights = onRights;
    this.#onMembers = onMembers;
    part('new-direct-button').addEventListener('click', () => withDialogs(({ openNewDirect }) => openNewDirect(this.#context(), [])));
  }

  /**
   * Roles decide about a public channel, and membership about a private one. Ownership is known for the open one.
   * @param {'read' | 'send' | 'moderate' | 'manage' | 'delete' | 'members' | 'rename' | 'archive' | 'retract' | 'add' | 'govern' |
   *   'post' | 'curate' | 'mentionEveryone'} right `retract` is for deleting one's own messages, also in an archived channel, and `govern` is
   *   that of the channel's managers
   * @param {string} channelId
   * @returns {boolean}
   */
  allows(right, channelId) {
    const channel = this.#channels.get(channelId);
    if (right === 'send' && channel?.isArchived) return false;
    if (right in RULED_BY) return this.allows('send', channelId) && !refusalOf(channel, RULED_BY[right], this.#login.subject);
    if (right === 'add') return this.allows('send', channelId) && !isGuest();
    if (right === 'govern') {
      if (!this.#channels.isPrivate(channelId)) return this.allows(channel?.isDefault ? 'manage' : 'rename', channelId);
      return !channel?.isDirect && (Boolean(channelId === this.#channelId && this.#membership?.isOwner) || this.#managesPrivate);
    }
    if (right === 'rename' || right === 'archive') {
      const isCreator = !channel?.isPrivate && channel?.creatorId && channel.creatorId === this.#login.subject;
      return this.allows(right === 'rename' ? 'manage' : 'delete', channelId) || Boolean(isCreator && this.#login.allows('create', channelId));
    }
    if (!this.#channels.isPrivate(channelId)) {
      // The cluster shows a guest only the channels that they may use.
      return isGuest() ? ['read', 'send', 'retract'].includes(right) : this.#login.allows(GRANTED_AS[right] ?? right, channelId);
    }
    if (['read', 'send', 'retract'].includes(right) || this.#login.allowsOnConversations('access')) return true;
    if (channelId === this.#channelId && this.#membership?.isOwner) return true;
    return ['delete', 'members'].includes(right) && this.#login.allowsOnConversations('manage');
  }

  /**
   * What the message box says of a channel's policy and its guests.
   * @param {string | null} channelId
   * @param {boolean} hasThreads whether a reply can stay in its thread
   */
  termsOf(channelId, hasThreads) {
    const channel = this.#channels.get(channelId);
    const [posting, replying] = /** @type {const} */ (['posting', 'replying']).map((rule) => refusalOf(channel, rule, this.#login.subject));
    const mayReply = hasThreads && !replying;
    const refusals = posting ? {
      channel: `${posting} You can ${mayReply ? 'reply in threads and ' : ''}react.`,
      thread: mayReply ? '' : policyText(channel, replying ? ['posting', 'replying'] : ['posting']),
    } : {};
    const audience = !channel?.hasGuests || isGuest() ? '' : channel.isDirect ? 'This conversation includes a guest.' : 'Guests can read this channel.';
    return { refusals, audience };
  }

  get memberIds() { return this.#memberIds; }

  // Of the open private channel, which the permission `access` opens to others too.
  get isMember() { return this.#membership !== undefined || !this.#login.allowsOnConversations('access'); }

  // The first sequence of the open channel that the user's membership lets them read.
  get visibleFrom() { return Number(this.#membership?.firstSequence ?? 1); }

  // Whether the user may start direct messages.
  get mayCreate() { return this.#channels.isWatched && this.#login.allowsOnConversations('create'); }

  get mayCreatePrivate() { return this.mayCreate && !isGuest(); }

  // Whether the user may be a manager of any channel.
  get mayGovernSome() { return this.mayCreatePrivate || this.#login.mayAllow('create') || this.#login.mayAllow('manage') || this.#managesPrivate; }

  get #managesPrivate() { return ['manage', 'access'].some((permission) => this.#login.allowsOnConversations(permission)); }

  offer() { part('new-direct-button').hidden = !this.mayCreate; }

  /**
   * Fills the header.
   * @param {string | null} channelId the open channel
   * @param {boolean} isThere false if it does not exist for the user
   */
  show(channelId, isThere) {
    /** @type {Channel | undefined} */
    const channel = isThere ? this.#channels.get(channelId) : undefined;
    this.#select(channel);
    const name = channelId === null ? '' : this.#channels.nameOf(channelId);
    const isPrivate = channelId !== null && this.#channels.isPrivate(channelId);
    const sign = part('channel-sign');
    if (!isPrivate || channel?.isDirect) sign.replaceChildren(isPrivate || channelId === null ? '' : '# ');
    else if (!sign.firstElementChild) sign.replaceChildren(icon('lock', 'Private'));
    showTitle(part('channel-title-name'), channel, name, this.#login.subject);
    const topic = channel?.topic ?? '';
    if (topic === this.#topic) return;
    this.#topic = topic;
    part('channel-subtitle').replaceChildren(...lineNodes(topic));
    part('channel-subtitle').title = plainText(topic);
  }

  /** @param {string} channelId of a channel that has changed */
  updated(channelId) { if (channelId === this.#channelId) this.#check(); }

  /** @param {string[]} userIds */
  async startDirect(userIds) {
    const context = this.#context();
    try {
      context.onDone((await this.#client.call('OpenDirect', { userIds }, CALL_OPTIONS)).channel);
    } catch {
      // The dialog shows the error.
      withDialogs(({ openNewDirect }) => openNewDirect(context, userIds).querySelector('form')?.requestSubmit());
    }
  }

  /** @returns {import('./conversation_dialogs.js').Context} opens the channel that a dialog ends with */
  #context() {
    /** @param {Channel} channel */
    const onDone = (channel) => {
      this.#channels.add(channel, true);
      this.#goTo(channel.channelId);
    };
    return { client: this.#client, me: this.#login.subject, onDone };
  }

  /** @param {Channel | undefined} channel */
  #select(channel) {
    const channelId = channel?.channelId ?? null;
    if (channelId === this.#channelId) return;
    this.#channelId = channelId;
    this.#membership = undefined;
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
      const channel = this.#channels.get(this.#channelId);
      if (!channel?.isPrivate || channel.isDirect) break;
      await this.#loadMembership(channel);
      this.memberChecks += 1;
      this.#onMembers();
      await new Promise((done) => { setTimeout(done, CHECK_PAUSE_MS); });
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
      const wasOwner = this.#membership?.isOwner ?? false;
      const wasVisibleFrom = this.visibleFrom;
      this.#memberIds = isSmall ? members.map(({ userId }) => userId) : [];
      this.#membership = members.find(({ userId }) => userId === me);
      if (wasOwner !== (this.#membership?.isOwner ?? false) || wasVisibleFrom !== this.visibleFrom) this.#onRights();
    } catch {
      // The next change or connection asks again.
    }
  }
}
