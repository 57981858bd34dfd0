// The web UI's data, a row for each slice. Loaders write it, and views follow it (effects.js).
import { Store } from './store.js';
import { t } from '../languages/translate.js';

/** @template Value @typedef {import('./store.js').Slice<Value>} Slice */

export const store = new Store();

/** What the cluster has said about itself and the user. */
export const session = store.record(
  { name: 'session', isPersisted: true },
  {
    identity: /** @type {import('../raftogram.js').Events['identity'] | null} */ (null),
    hello: /** @type {Record<string, unknown> | null} */ (null),
    organization: /** @type {{name: string, logoUrl: string} | null} */ (null),
    links: { callUrl: '', patterns: /** @type {{prefix: string, url: string}[]} */ ([]) },
    appIds: /** @type {string[]} */ ([]), // for a guest, whom GetUsers does not tell who is a bot
    apps: /** @type {import('../apps/bot_commands.js').App[] | null} */ (null),
    notifications: /** @type {import('../notifications/hours.js').Settings | null} */ (null),
    hasCalls: false,
    hasMail: false,
    hasScheduled: false,
    scheduled: /** @type {{items: import('../scheduled/scheduled_list.js').Item[], tag: string} | null} */ (null),
    clockOffsetMs: 0, // by which a node's clock is ahead of this device's
    inboxUnread: 0,
    inboxBesideDirects: 0, // the unread items that no direct conversation counts
    threadsUnread: 0,
    overridden: /** @type {import('./overrides.js').Item[]} */ ([]), // the inbox items that overrides concern
    hasChannels: false, // the first page of the list has arrived
    isJoinedOnly: false, // of the list
  },
);

export const slices = {
  /** @type {Slice<any>} The sidebar's channels, without what a message changes. */
  channels: store.map({ name: 'channels', isPersisted: true }),
  /** @type {Slice<any>} Their sequences, read marks and unread counts. */
  counts: store.map({ name: 'counts', isPersisted: true }),
  /** @type {Slice<any>} Both parts of the channels that were only looked up or previewed. */
  otherChannels: store.map({ name: 'otherChannels', isPersisted: false }),
  /** @type {Slice<string>} The account's notification levels, by channel. */
  levels: store.map({ name: 'levels', isPersisted: true }),
  /** @type {Slice<string>} They include the sidebar's arrangement. */
  preferences: store.map({ name: 'preferences', isPersisted: true }),
  /** @type {Slice<import('../raftogram.js').User | null>} null: the id has no account */
  users: store.map({ name: 'users', isPersisted: true }),
  /** @type {Slice<import('../groups/known_groups.js').Group>} */
  groups: store.map({ name: 'groups', isPersisted: true }),
  /** @type {Slice<{url: string, aliasOf: string} | null>} Custom ones. null: there is none of this name */
  emoji: store.map({ name: 'emoji', isPersisted: true }),
  /** @type {Slice<{sequences: number[], tag: string}>} Of the sidebar's channels that were opened. */
  pins: store.map({ name: 'pins', isPersisted: true }),
  /** @type {Slice<number>} Of the values that lib/memory.js keeps in the browser. */
  revisions: store.map({ name: 'revisions', isPersisted: false }),
};

/** The open conversation. */
export const place = store.record(
  { name: 'place', isPersisted: false },
  {
    address: '',
    pageTitle: '', // of what is shown in place of a channel
    channelId: /** @type {string | null} */ (null),
    isMissing: false, // it does not exist for the user
    membership: /** @type {import('../raftogram.js').ChannelMember | null} */ (null),
    memberChecks: 0, // grows whenever its members may have changed
    pins: /** @type {Set<number>} */ (new Set()),
    present: { userIds: /** @type {Set<string>} */ (new Set()), count: 0 }, // a large channel names only some
  },
);

/** This tab and its connection. */
export const tab = store.record(
  { name: 'tab', isPersisted: false },
  {
    name: '', // under which messages are sent
    isLocked: false, // the chat is off the screen until a node accepts a login
    isIdentified: false, // a node has confirmed `session.identity`
    isConnected: true, // and logged in; unlike `connection`, it has no delay
    disconnectedAtMs: 0,
    confirmations: 0, // how often
    isSwept: false, // every page of the channel list has arrived
    isListed: false, // the same, since the watch last connected
    isResumed: false, // the watch has resumed, and nothing else had to be loaded again: see lib/rest.js
    listings: 0, // grows when the list is complete without that
    provisionalIds: /** @type {string[]} */ ([]), // see people/new_directs.js
    pushNote: '', // whether notifications arrive with the tab closed
    hasPreferences: false, // from a node
    hasLinkPreviews: false, // an admin has turned them on
    connection: {
      shown: 'starting',
      level: 'wait',
      sign: t('Connecting…'),
      line: t('Connecting…'),
      detail: '',
      refusal: '',
    },
    obstacle: /** @type {import('../lib/obstacle.js').Obstacle} */ (''),
    health: /** @type {import('../cluster/cluster_health.js').Health | null} */ (null),
    isUpgradeUnfinished: false,
    nodes: /** @type {import('../cluster/cluster_health.js').Nodes | null} */ (null),
    inboxChanges: 0, // grows when the inbox is worth reading again
    inboxExcess: Infinity, // unread items beyond those that the cluster counts, if a scan has told
    threadChanges: 0, // that the inbox may not know of
    repeatedRows: 0, // grows when the watch repeats a channel, as after a change of the overrides
    retentionChanges: 0, // of the organization's policy, as the watch reports them
    accountPolls: 0, // grows when another device may have changed what the cluster does not announce
    timeOriginMs: 0, // of performance.now(), by the node's clock
    polls: 0, // grows when channels outside the list may have changed
    imports: 0, // grows after signs of an import, which also changes what the cluster does not announce
  },
);

/** @param {import('./store.js').Snapshot} snapshot Returns false if it comes too late, because a node has responded. */
export function restore(snapshot) {
  if (!tab.isIdentified) store.restore(snapshot);
  return !tab.isIdentified;
}
