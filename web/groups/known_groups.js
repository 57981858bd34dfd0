// The groups that this tab knows. None is loaded until a message mentions it, or the user begins a mention.
import { isPassing } from '../raftogram.js';
import { directory } from '../people/directory.js';

/** @typedef {import('../raftogram.js').Methods['ListGroups'][1]['groups'][number]} Group */

// Those that were asked for first are dropped. It must exceed the 1000 groups of a cluster: each redraw would otherwise load
// the dropped ones, and so cause another.
const KNOWN_MAX = 2000;
const PAGE = 100; // what completion offers without a further call
const MATCHES_MAX = 8;
const FRESH_MS = 60000;
const CALL_MS = 5000;
const ID_MAX = 32;
const GROUP_ID = /^[a-z][a-z0-9_-]{0,31}$/;

/**
 * ListGroups begins after a text. No id lies between this one and `id`.
 * @param {string} id
 */
const textBefore = (id) => (id.slice(0, -1) + String.fromCharCode(id.charCodeAt(id.length - 1) - 1)).padEnd(ID_MAX, 'z');

class KnownGroups {
  /** @type {Map<string, Group>} */
  #groups = new Map();
  /** @type {Map<string, {atMs: number, hasMore: Promise<boolean>}>} the recent calls, by their parameters */
  #calls = new Map();
  /** @type {Set<() => void>} */
  #listeners = new Set();

  /** @param {() => void} listener called when a group has been loaded, has changed or is gone */
  onChange(listener) { this.#listeners.add(listener); }

  /** @param {string} groupId */
  get(groupId) { return this.#groups.get(groupId); }

  get all() { return [...this.#groups.values()]; }

  /**
   * As far as it is known now. The listeners are called if it turns out otherwise.
   * @param {string} groupId
   * @param {string} userId
   */
  includes(groupId, userId) {
    this.load(groupId).catch(() => {});
    return this.get(groupId)?.memberIds.includes(userId) ?? false;
  }

  /**
   * Resolves to undefined if there is no such group for the user. Rejects if the cluster cannot be asked now.
   * @param {string} groupId
   */
  async load(groupId, freshMs = FRESH_MS) {
    if (GROUP_ID.test(groupId)) await this.#list(textBefore(groupId), 1, freshMs);
    return this.get(groupId);
  }

  /**
   * Resolves once includes() is current for the groups that these messages mention, or they cannot be loaded.
   * @param {{mentioned?: {groupIds?: string[]}}[]} messages
   */
  loadMentioned(messages) {
    return Promise.allSettled(messages.flatMap(({ mentioned }) => mentioned?.groupIds ?? []).map((groupId) => this.load(groupId, CALL_MS)));
  }

  /**
   * Loads the first groups, and if there are more, those whose ids begin so.
   * @param {string} prefix
   */
  async search(prefix) {
    if (await this.#list('', PAGE, FRESH_MS) && GROUP_ID.test(prefix)) await this.#list(textBefore(prefix), MATCHES_MAX, FRESH_MS);
  }

  /**
   * @param {string} afterGroupId
   * @param {number} limit
   * @param {number} freshMs
   */
  #list(afterGroupId, limit, freshMs) {
    const key = `${limit} ${afterGroupId}`;
    let call = this.#calls.get(key);
    if (!call || performance.now() - call.atMs >= freshMs) {
      call = { atMs: performance.now(), hasMore: this.#fetch(afterGroupId, limit) };
      call.hasMore.catch(() => this.#calls.delete(key));
      this.#calls.set(key, call);
      if (this.#calls.size > KNOWN_MAX) this.#calls.delete([...this.#calls.keys()][0]);
    }
    return call.hasMore;
  }

  /**
   * A guest, and anybody on an earlier release, has no groups.
   * @param {string} afterGroupId
   * @param {number} limit
   */
  async #fetch(afterGroupId, limit) {
    const { client } = directory;
    if (!client?.hello?.hasAccounts || directory.account(directory.ownUserId)?.isGuest) return false;
    const { groups, hasMore } = await client.call('ListGroups', { afterGroupId, limit }, { timeoutMs: CALL_MS }).catch((error) => {
      if (isPassing(error) && error.reason !== 'MEMBER_TOO_OLD') throw error;
      return { groups: /** @type {Group[]} */ ([]), hasMore: false };
    });
    const last = groups.at(-1)?.groupId ?? '';
    const before = this.all.filter(({ groupId }) => groupId > afterGroupId && (!hasMore || groupId <= last));
    if (JSON.stringify(before) === JSON.stringify(groups)) return hasMore;
    for (const { groupId } of before) this.#groups.delete(groupId);
    for (const group of groups) this.#groups.set(group.groupId, group);
    for (const groupId of [...this.#groups.keys()].slice(0, -KNOWN_MAX)) this.#groups.delete(groupId);
    for (const listener of this.#listeners) listener();
    return hasMore;
  }
}

export const groups = new KnownGroups();
