// The people that the web UI knows: their accounts by user id, loaded in batches on first use and kept fresh.
// Without accounts, or for an id that has none, a person's name is the id. names.js renders what is here.
import { withoutControls } from '../lib/bidi.js';
import { isMisleading, skeletons } from '../lib/lookalike.js';
import { onRestDue } from '../lib/rest.js';
import { afterChange, batch } from '../store/effects.js';
import { session, slices, tab } from '../store/state.js';
import { sleep } from '../client/timing.js';
import { t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('../raftogram.js').User} User */
/**
 * @typedef {object} Entry An index of the store's `users`, with the state of their loading.
 * @property {User | null} user null while it loads, or if the id has no account
 * @property {string} name
 * @property {string[]} skeletons of the name and the id; empty for an end user, and for an id that may be nobody's
 * @property {boolean} isDeceptive the name could be taken for something that is no name
 * @property {boolean} isShown false for an account that only a search has returned
 * @property {number} askedAtMs
 * @property {{channelId: string, sequence: string}} [wrote] for a guest, who knows a former member only as an author
 */
/** @typedef {{name: string, showsId: boolean, isBot: boolean, isGuest: boolean, isCustomer: boolean, state: '' | 'disabled' | 'erased', lacksAccount: boolean}} Appearance */

const ENTRIES_MAX = 20000; // the least recently used are dropped
const BATCH_MAX = 1000; // the limit of GetUsers
const POLL_MS = 30000; // one call, while the tab is visible
const FRESH_MS = 3000; // somebody who writes or joins is looked up again after this long
const LOAD_MS = 3000;
const BATCH_PAUSE_MS = 100; // between two calls, however busy a channel is
const ACCOUNT_ID = /^[a-z][a-z0-9_-]{0,31}$/;
// What the web UI itself writes where a name could stand.
const OWN_WORDS = new Set(
  [
    'channel',
    'here',
    'all',
    'everyone',
    ...['Somebody', 'You', 'Notes to self', 'Reminder'], // not translated: reserved in every language
    t('Somebody'),
    t('You'),
    t('Notes to self'),
    t('Reminder'),
  ].flatMap(skeletons),
);

/** @param {string} name */
const isDeceptive = (name) =>
  isMisleading(name) ||
  /["“”]/.test(name.normalize('NFKD')) ||
  skeletons(name).some((skeleton) => OWN_WORDS.has(skeleton));

// Controls and direction overrides could reorder the text around a name, stacked marks could cover it, and blanks could
// push it out of sight.
/** @param {string} name */
const printable = (name) =>
  withoutControls(name)
    .replace(/(\p{M}{4})\p{M}+/gu, '$1')
    .replace(/[\s\u115f\u1160\u2800\u3164\uffa0]+/gu, ' ')
    .trim();

/** @param {string} userId No other account has an id of this form, so it is known before the account has loaded. */
export const isEndUser = (userId) => /^eu--[0-9a-f]{24}$/.test(userId);

/**
 * The random id of an end user is never shown.
 * @type {(userId: string, user?: User | null) => string}
 */
function nameOf(userId, user) {
  const name = printable(user?.displayName ?? '') || printable(userId);
  return isEndUser(userId) && name === userId ? (user ? t('Unnamed|customer') : '') : name;
}

/** @param {Entry} entry */
const isRestored = ({ user, askedAtMs }) => user !== null && askedAtMs === -Infinity;

class Directory {
  /** @type {Client | null} */
  #client = null;
  /** @type {Map<string, Entry>} in the order of use */
  #entries = new Map();
  /** @type {Map<string, Set<string>>} the user ids that have a skeleton */
  #owners = new Map();
  /** @type {Set<string>} */
  #due = new Set();
  /** @type {Promise<void> | null} */
  #loading = null;

  constructor() {
    slices.users.observe((userId, user) => this.#stored(userId, user));
  }

  get ownUserId() {
    return session.identity?.subject ?? '';
  }

  get #isGuest() {
    return session.identity?.isGuest === true;
  }

  /** Changes with any account or appearance. */
  get version() {
    return `${slices.users.version} ${session.appIds}`;
  }

  get client() {
    return this.#client;
  }

  /** @param {Client} client */
  start(client) {
    this.#client = client;
    const poll = () => {
      if (!document.hidden) this.#pollRecent();
    };
    onRestDue(() => this.#pollRecent());
    client.on('hello', () => this.#due.forEach((userId) => this.#request(userId)));
    client.on('received', ({ channelId, result }) => {
      if (this.#isGuest) this.#noteAuthors(result, channelId);
    });
    client.on('identity', ({ subject, isGuest }) => {
      const isAsKnown = Boolean(isGuest) === Boolean(this.account(subject)?.isGuest);
      this.refresh(subject, isAsKnown ? Infinity : 0);
    });
    afterChange(() => tab.imports, poll);
    document.addEventListener('visibilitychange', poll);
    setInterval(poll, POLL_MS);
  }

  /**
   * How to show a person now. An unknown one is loaded.
   * @param {string} userId
   * @returns {Appearance}
   */
  appearance(userId) {
    const entry = this.#use(userId);
    const { user, name } = entry;
    slices.users.version.valueOf(); // any account may be a namesake
    const showsId = user === null ? withoutControls(userId) !== userId : this.#needsId(user, entry);
    const lacksAccount = this.lacksAccount(userId) && userId !== this.ownUserId;
    const state = user?.isErased ? 'erased' : user?.isDisabled ? 'disabled' : '';
    return {
      name,
      showsId,
      isBot: user?.isBot || session.appIds.includes(userId),
      isGuest: Boolean(user?.isGuest && !user.isEndUser),
      isCustomer: isEndUser(userId) && userId !== this.ownUserId,
      state,
      lacksAccount,
    };
  }

  /**
   * Anybody can choose any display name, and only the cluster knows all the others.
   * @param {User} user
   * @param {Entry} entry
   */
  #needsId({ userId, isNameShared }, entry) {
    if (isEndUser(userId)) return false; // the id is random, and the label tells them from the staff
    if (isNameShared || entry.isDeceptive) return true;
    // This tab may have loaded a namesake since it asked. One without an account has a label instead.
    for (const skeleton of entry.skeletons) {
      for (const other of this.#owners.get(skeleton) ?? []) if (other !== userId && this.account(other)) return true;
    }
    return false;
  }

  /**
   * The known people who could be taken for this one, and whose ids come first.
   * @param {string} userId
   */
  namesakesBefore(userId) {
    const ids = new Set(
      this.#entries.get(userId)?.skeletons.flatMap((skeleton) => [...(this.#owners.get(skeleton) ?? [])]),
    );
    return [...ids].filter((id) => id < userId).sort();
  }

  /** @param {string} userId */
  account(userId) {
    return slices.users.get(userId) ?? null;
  }

  /** The accounts that this tab has loaded. */
  get accounts() {
    return [...this.#entries.values()].flatMap(({ user }) => user ?? []);
  }

  /**
   * False until the cluster has said so, unless no account can have that id: such a name would pass for a display name.
   * @param {string} userId
   */
  lacksAccount(userId) {
    if (userId && (session.hello ?? this.#client?.hello)?.hasAccounts && !ACCOUNT_ID.test(userId)) return true;
    return slices.users.get(userId) === null;
  }

  /**
   * Stored mentions name only accounts. For any other reader the text decides, as it does in the cluster's counts.
   * @template {{mentioned?: unknown}} Message
   * @param {Message} message
   * @param {string} readerId
   * @returns {Message}
   */
  asReadBy(message, readerId) {
    return this.lacksAccount(readerId) ? { ...message, mentioned: undefined } : message;
  }

  /**
   * Looks somebody up again, for example when they write.
   * @param {string} userId
   */
  refresh(userId, freshMs = FRESH_MS) {
    if (performance.now() - this.#use(userId).askedAtMs >= freshMs) this.#request(userId);
  }

  /**
   * Resolves once the person's name is current, or cannot be loaded.
   * @param {string} userId
   */
  async load(userId, freshMs = FRESH_MS) {
    this.refresh(userId, freshMs);
    await Promise.race([this.#loading, sleep(LOAD_MS)]);
  }

  /**
   * One page of the accounts in whose id or name a word begins with `prefix`. Needs the permission for ListUsers.
   * @param {{prefix?: string, afterUserId?: string, limit?: number, filter?: import('./people_search.js').Filter}} query
   */
  async search({ prefix, ...range }) {
    if (!this.#client) return { users: [], hasMore: false };
    const page = await this.#client.call('ListUsers', { query: prefix, ...range }, { retry: true });
    this.learn(page.users);
    return page;
  }

  /** @param {User[]} users from any response */
  learn(users) {
    batch(() =>
      users.forEach((user) => {
        (this.#entries.get(user.userId) ?? this.#add(user.userId)).askedAtMs = performance.now();
        slices.users.set(user.userId, user);
      }),
    );
  }

  /** @type {(userId: string, user: User | null | undefined) => void} */
  #stored(userId, user) {
    const entry = this.#entries.get(userId) ?? this.#add(userId);
    entry.user = user ?? null;
    entry.name = nameOf(userId, user);
    entry.isDeceptive = Boolean(user) && isDeceptive(entry.name);
    this.#index(
      userId,
      entry,
      user === undefined || user?.isEndUser ? [] : [...skeletons(entry.name), ...skeletons(userId)],
    );
  }

  /**
   * For kept messages, which no response brings.
   * @param {string} channelId
   * @param {import('../raftogram.js').StoredMessage[]} messages
   */
  noteMessages(channelId, messages) {
    if (this.#isGuest)
      this.#noteAuthors(
        messages.filter(({ authorId }) => !this.#entries.get(authorId)?.wrote),
        channelId,
      );
  }

  /**
   * Remembers a message of each author, whatever kind of list has brought it.
   * @param {any} value a part of a response
   * @param {string} [channelId] of the part around it
   */
  #noteAuthors(value, channelId) {
    if (value === null || typeof value !== 'object') return;
    const { authorId, senderId, sequence, isFromHook } = value;
    if (!authorId || !sequence || !channelId) {
      for (const part of Object.values(value)) this.#noteAuthors(part, value.channelId || channelId);
      return;
    }
    for (const userId of isFromHook ? [] : [authorId, senderId].filter(Boolean)) {
      const entry = this.#entries.get(userId) ?? this.#add(userId);
      if (entry.isShown && (!entry.user || isRestored(entry)) && entry.wrote?.channelId !== channelId)
        this.#request(userId);
      entry.wrote = { channelId, sequence };
    }
  }

  /** @param {string} userId */
  #use(userId) {
    const entry = this.#entries.get(userId) ?? this.#add(userId);
    this.#entries.delete(userId);
    this.#entries.set(userId, entry);
    if (entry.isShown || !userId) return entry;
    entry.isShown = true;
    if (!entry.user) this.#request(userId);
    return entry;
  }

  /** @param {string} userId */
  #add(userId) {
    if (this.#entries.size >= ENTRIES_MAX) {
      const [[oldestId]] = this.#entries;
      slices.users.delete(oldestId);
      this.#entries.delete(oldestId);
      this.#due.delete(oldestId);
    }
    /** @type {Entry} */
    const entry = {
      user: null,
      name: nameOf(userId),
      skeletons: [],
      isDeceptive: false,
      isShown: false,
      askedAtMs: -Infinity,
    };
    this.#entries.set(userId, entry);
    return entry;
  }

  /**
   * @param {string} userId
   * @param {Entry} entry
   * @param {string[]} next
   */
  #index(userId, entry, next) {
    for (const skeleton of entry.skeletons) {
      this.#owners.get(skeleton)?.delete(userId);
      if (this.#owners.get(skeleton)?.size === 0) this.#owners.delete(skeleton);
    }
    entry.skeletons = next;
    for (const skeleton of next) this.#owners.set(skeleton, (this.#owners.get(skeleton) ?? new Set()).add(userId));
  }

  // The most recently shown people, as many others as fit, and all that no node has confirmed yet.
  #pollRecent() {
    const entries = [...this.#entries].sort(([, a], [, b]) => Number(a.isShown) - Number(b.isShown));
    for (const [userId] of entries.slice(-BATCH_MAX)) this.#request(userId);
    for (const [userId] of entries.filter(([, entry]) => isRestored(entry))) {
      if (session.hello?.hasAccounts) this.#request(userId);
      else slices.users.delete(userId);
    }
  }

  /** @param {string} userId */
  #request(userId) {
    if (!userId) return;
    this.#due.add(userId);
    if (this.#client?.state !== 'open' || !this.#client.hello?.hasAccounts) return;
    this.#loading ??= this.#loadDue(this.#client);
  }

  /** @param {Client} client */
  async #loadDue(client) {
    await null; // the rest of what is being rendered joins the batch
    while (this.#due.size > 0) {
      const userIds = [...this.#due].slice(0, BATCH_MAX);
      for (const userId of userIds) this.#due.delete(userId);
      const hasNew = userIds.some((userId) => !this.account(userId));
      try {
        await this.#loadUsers(client, userIds);
        const own = this.account(this.ownUserId);
        if (hasNew && own?.isGuest && !own.isEndUser) this.#loadApps(client);
      } catch {
        break; // the next poll or connection asks again
      }
      batch(() => this.#loaded(userIds));
      if (this.#due.size > 0) await sleep(BATCH_PAUSE_MS);
    }
    this.#loading = null;
  }

  /**
   * A guest's request names the messages of one channel, so another follows while authors from other channels are missing.
   * @param {Client} client
   * @param {string[]} userIds
   */
  async #loadUsers(client, userIds) {
    /** @param {string} userId */
    const wroteOf = (userId) => (this.#isGuest ? this.#entries.get(userId)?.wrote : undefined);
    for (let left = userIds; left.length > 0;) {
      const messages = left.flatMap((userId) => wroteOf(userId) ?? []);
      const channelId = messages[0]?.channelId;
      const sequences = messages.filter((message) => message.channelId === channelId).map(({ sequence }) => sequence);
      const { users } = await client.call(
        'GetUsers',
        { userIds: left, ...(channelId && { channelId, sequences }) },
        { timeoutMs: LOAD_MS },
      );
      this.learn(users);
      const found = new Set(users.map(({ userId }) => userId));
      left = left.filter((userId) => !found.has(userId) && (wroteOf(userId)?.channelId ?? channelId) !== channelId);
    }
  }

  /** @param {Client} client */
  async #loadApps(client) {
    const listed = await client.call('ListCommands', { withApps: true }, { retry: true }).catch(() => null);
    if (!listed) return; // the next new name asks again
    session.appIds = listed.apps?.botIds ?? [];
  }

  // An author without an account, such as the subject of a JWT, can be imitated too.
  /** @param {string[]} userIds */
  #loaded(userIds) {
    for (const userId of userIds) {
      const entry = this.#entries.get(userId);
      if (!entry) continue;
      if (isRestored(entry)) slices.users.delete(userId);
      entry.askedAtMs = performance.now();
      if (entry.user || !entry.isShown || entry.skeletons.length > 0) continue;
      if (this.#isGuest && (!entry.wrote || this.#due.has(userId))) continue; // the account may only be hidden
      slices.users.set(userId, null);
    }
  }
}

export const directory = new Directory();
