// Whom a mention can reach. In a private channel these are its members. In a public one they are the people
// whom this tab has shown, and the accounts that a search finds.
import { directory, isEndUser } from './directory.js';
import { references } from '../references.js';

const PAGE = 1000; // the limit of ListChannelMembers
const MEMBERS_MAX = 5000;
const NAMED_MAX = 1000; // members whose display names are loaded; a search finds the others
const FOUND_MAX = 50;
const TYPING_PAUSE_MS = 150;

export class Mentionable {
  #client;
  #channel;
  #knownMemberIds;
  #onChange;
  /** @type {object | null} identifies the load that fills `#memberIds` */
  #loaded = null;
  /** @type {string[]} */
  #memberIds = [];
  /** @type {string[]} */
  #found = [];
  /** @type {string | null} */
  #prefix = null;
  #timer = 0;

  /**
   * @param {object} options
   * @param {import('../raftogram.js').Client} options.client
   * @param {() => import('../raftogram.js').Channel | undefined} options.channel the open one
   * @param {() => string[]} options.knownMemberIds its members, as far as they are loaded already
   * @param {() => void} options.onChange called when more people are known
   */
  constructor({ client, channel, knownMemberIds, onChange }) {
    this.#client = client;
    this.#channel = channel;
    this.#knownMemberIds = knownMemberIds;
    this.#onChange = onChange;
  }

  /** Makes the next mention load the members again. */
  reset() {
    this.#loaded = null;
    this.#prefix = null;
    this.#memberIds = [];
    this.#found = [];
  }

  /**
   * The user ids that are known now, the most recently seen first.
   * @param {string} prefix what has been typed
   * @returns {string[]}
   */
  list(prefix) {
    const channel = this.#channel();
    if (!channel?.isDirect) this.#search(prefix);
    if (!channel?.isPrivate) return [...new Set([...references.names, ...this.#found])].filter((id) => !isEndUser(id));
    if (!channel.isDirect) this.#loadMembers(channel.channelId);
    const members = new Set(channel.isDirect ? channel.memberIds : [...this.#knownMemberIds(), ...this.#memberIds]);
    return [...new Set([...references.names.filter((name) => members.has(name)), ...members])];
  }

  /** @param {string} prefix */
  #search(prefix) {
    if (prefix === this.#prefix || !this.#client.hello?.hasAccounts) return;
    this.#prefix = prefix;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(async () => {
      // Not everybody may search the accounts.
      const { users } = await directory.search({ prefix, limit: FOUND_MAX }).catch(() => ({ users: [] }));
      if (prefix !== this.#prefix) return;
      this.#found = users.filter(({ isDisabled }) => !isDisabled).map(({ userId }) => userId);
      this.#onChange();
    }, TYPING_PAUSE_MS);
  }

  /** @param {string} channelId */
  async #loadMembers(channelId) {
    if (this.#loaded) return;
    const round = {};
    this.#loaded = round;
    for (let hasMore = true; hasMore && this.#memberIds.length < MEMBERS_MAX;) {
      const query = { channelId, afterUserId: this.#memberIds.at(-1) ?? '', limit: PAGE };
      /** @type {{members: {userId: string}[]}} */
      const { members } = await this.#client.call('ListChannelMembers', query).catch(() => ({ members: [] }));
      if (this.#loaded !== round) return;
      this.#memberIds.push(...members.map(({ userId }) => userId));
      if (this.#memberIds.length <= NAMED_MAX) for (const userId of this.#memberIds) directory.appearance(userId);
      hasMore = members.length === PAGE;
      this.#onChange();
    }
  }
}
