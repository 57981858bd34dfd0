// The groups that this tab knows. None is loaded until a message mentions it, or the user begins a mention.
import { isPassing } from '../raftogram.js';
import { directory } from '../people/directory.js';
import { session, slices } from '../store/state.js';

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
const textBefore = (id) =>
  (id.slice(0, -1) + String.fromCharCode(id.charCodeAt(id.length - 1) - 1)).padEnd(ID_MAX, 'z');

class KnownGroups {
  /** @type {Map<string, {atMs: number, next: Promise<string>}>} the recent calls, by their parameters */
  #calls = new Map();

  get version() {
    return slices.groups.version;
  }

  /** @param {string} groupId */
  get(groupId) {
    return slices.groups.get(groupId);
  }

  get all() {
    return slices.groups.values().sort((a, b) => (a.groupId < b.groupId ? -1 : 1));
  }

  /** For a new connection: replaces what was restored or asked for before it. */
  async refresh() {
    if (slices.groups.size + this.#calls.size === 0) return;
    for (let after = '', count = 0; count < KNOWN_MAX; count += PAGE) {
      after = await this.#fetch(after, PAGE).catch(() => ''); // each is asked for again when it is drawn
      if (!after) return;
    }
  }

  /**
   * As far as it is known now.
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
    return Promise.allSettled(
      messages.flatMap(({ mentioned }) => mentioned?.groupIds ?? []).map((groupId) => this.load(groupId, CALL_MS)),
    );
  }

  /**
   * Loads the first groups, and if there are more, those whose ids begin so.
   * @param {string} prefix
   */
  async search(prefix) {
    if ((await this.#list('', PAGE, FRESH_MS)) && GROUP_ID.test(prefix))
      await this.#list(textBefore(prefix), MATCHES_MAX, FRESH_MS);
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
      call = { atMs: performance.now(), next: this.#fetch(afterGroupId, limit) };
      call.next.catch(() => this.#calls.delete(key));
      this.#calls.set(key, call);
      if (this.#calls.size > KNOWN_MAX) this.#calls.delete([...this.#calls.keys()][0]);
    }
    return call.next;
  }

  /**
   * A guest has no groups. Resolves to the last id if more follow.
   * @param {string} afterGroupId
   * @param {number} limit
   */
  async #fetch(afterGroupId, limit) {
    const { client } = directory;
    if (!client?.hello) return '';
    if (!client.hello.hasAccounts || session.identity?.isGuest) {
      slices.groups.replace([]);
      return '';
    }
    const { groups, hasMore } = await client
      .call('ListGroups', { afterGroupId, limit }, { timeoutMs: CALL_MS })
      .catch((error) => {
        if (isPassing(error)) throw error;
        return { groups: /** @type {Group[]} */ ([]), hasMore: false };
      });
    const last = groups.at(-1)?.groupId ?? '';
    slices.groups.replace(
      groups.map((group) => [group.groupId, group]),
      (groupId) => groupId > afterGroupId && (!hasMore || groupId <= last),
    );
    for (const groupId of slices.groups.keys().slice(0, -KNOWN_MAX)) slices.groups.delete(groupId);
    return hasMore ? last : '';
  }
}

export const groups = new KnownGroups();
