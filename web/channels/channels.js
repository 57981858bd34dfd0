// Loads the channels into the store. WatchChannels keeps the list current.
// Public channels beyond CHANNELS_MAX are loaded when they are searched for or opened.
// With an account the list has only the joined channels. Others are known by name, and the open one is watched too.
// Of the conversations with end users it has those that were opened, have changed, or came from end_users/customers.js.
import { isPassing } from '../raftogram.js';
import { isPrivateId, titleOf } from '../people/channel_names.js';
import { directory } from '../people/directory.js';
import { perFrame } from '../lib/dom.js';
import { slug } from '../lib/format.js';
import { CountOverlaps } from './count_overlaps.js';
import { InboxCount } from './inbox_count.js';
import { movedTo } from '../make_private/moves.js';
import { onDemand } from '../lib/on_demand.js';
import { permits } from '../policy/permissions.js';
import { Resumption } from './resumption.js';
import { textBefore } from './read_marks.js';
import { isAddressed } from '../references.js';
import { isKnownTo, threads } from '../lib/story.js';
import { afterChange, batch, computed, derive, follow, isEqual, signal } from '../store/effects.js';
import { place, session, slices, tab } from '../store/state.js';
import { actions } from '../store/actions.js';
import { isProvisional, provisionalChannel } from '../people/new_directs.js';
import { overrides } from '../store/overrides.js';
import { t } from '../languages/translate.js';

const withCounts = onDemand(() => import('./message_counts.js'), { isOptional: true });

const POLL_MS = 15000; // for the views of channels that are not watched
const PERIOD_MS = 5 * 60000;
const CHANNELS_MAX = 20000;
const OTHERS_MAX = 1000;
const MENTIONED_MAX = 100; // look-ups of #names in texts, in PERIOD_MS
const MISSES_MAX = 1000; // the oldest are forgotten
const MISS_MS = 15 * 60_000;
const IMPORT_MIN = 20; // entries that arrive at once, and are not unread
const IMPORT_PAUSE_MS = 1500; // after the last sign of an import
const IMPORT_READS_MAX = 5; // in PERIOD_MS, since any member can cause the signs
const IMPORT_LONG_PAUSE_MS = 60_000; // after those

const { channels: listed, counts, otherChannels: others, levels } = slices;

const collator = new Intl.Collator(undefined, { numeric: true, sensitivity: 'base' });

// ListChannels shows a holder of `manage` private channels that it cannot read.
const isPublic = ({ isPrivate }) => !isPrivate;

// A command's result has no permissions. The known ones stay, with the state that they belong to, until the watch brings
// both. Only archiving shows at once, since it takes a new watch to report that.
function detailsOf(row, known) {
  const { creatorId = '', joinedCount = 0, hasGuests = false, hasEndUsers, sharesReads, metadata, permissions = known?.permissions } = row;
  const { isDefault = false, isArchived = false, policy = null, callVersion } = permissions && !row.permissions ? known : row;
  return { isDefault, isArchived: row.isArchived || isArchived, creatorId, joinedCount, policy, permissions, hasGuests, hasEndUsers, sharesReads, metadata, callVersion, retention: row.retention };
}

const uncounted = (marks) => (marks ? marks.last - marks.read - marks.unread : NaN);

// Stores a channel of the list. What a message changes is apart, so that it does not sort the list again.
function put({ firstSequence, lastSequence, lastUnixMs, marks, unread, mentions, unreadInThreads, seenReplies, ...about }) {
  const { channelId, isDirect } = about;
  batch(() => {
    counts.set(channelId, { channelId, isDirect, firstSequence, lastSequence, lastUnixMs, marks, unread, mentions, unreadInThreads, seenReplies });
    listed.set(channelId, about);
    others.delete(channelId);
  });
}

// Sorts by name, then by id. Direct channels come first.
export function compareChannels(a, b) {
  if (a.isDirect !== b.isDirect) return a.isDirect ? -1 : 1;
  return collator.compare(a.name || a.channelId, b.name || b.channelId) || (a.channelId < b.channelId ? -1 : 1);
}

export class Channels {
  #client;
  #memory;
  #confirmed = new Map(); // channelId -> {isNew, resentMark}, for the listed channels that are not just restored
  #order = [];
  #deferred = derive(() => new Map([
    ...tab.provisionalIds.map((channelId) => [channelId, true]),
    ...actions.all('listed').filter(({ isDeferred }) => isDeferred).map(({ key, args }) => [key, args.isListed]),
  ]));

  #sorted = computed(() => {
    const byId = new Map(listed);
    for (const [channelId, isListed] of this.deferred) byId.set(channelId, isListed && this.about(channelId));
    const ids = new Set([...this.#order.map(({ channelId }) => channelId), ...byId.keys()]); // nearly sorted already
    this.#order = [...ids].map((channelId) => byId.get(channelId)).filter(Boolean).sort(compareChannels);
    return this.#order;
  });

  #unread = computed(() => counts.values().filter(({ channelId, unread, marks }) => (unread > 0 || marks?.unread > 0) && this.deferred.get(channelId) !== false));
  #totals = computed(() => this.#sum());
  #slugs = computed(() => new Map([...others.values(), ...this.sorted].filter(isPublic).map(({ name, channelId }) => [slug(name), channelId])));
  #importTimer = null;
  #importReads = 0; // in this PERIOD_MS
  #current = '';

  #marks; // what the cluster knows of reading

  #person;
  #counts; // where the cluster has none
  #overlaps;
  #resumption;
  #watch = null; // null: not started yet, or refused
  #readerId = ''; // of the watch
  #preview = null; // {channelId, watch}: the open channel, if it is not listed
  #misses = new Map(); // when each #name was looked up that no channel had, or is being looked up
  #oldIds = new Set(); // #names that turned out to be of the user's private channels, from when they were public
  #seeks = 0; // in this PERIOD_MS
  #hasDeferred = signal(false); // the watch has left out conversations with end users
  #customerChanges = signal(0);
  staleCustomerIds = new Set(); // listed conversations with end users that this connection has not confirmed
  inbox = new InboxCount();

  // onUpdate(channelId): the cluster reported a change of it. onLost(isLost): the private channels for whose id
  // isLost() is true can no longer be read. onGone(isGone): the same for public ones. onMoved(oldId, newId): one was
  // made private. onWatched(changes): as the watch reports them, also those of hidden channels.
  // wantsJoined(): whether to list only the joined ones. hasUnsentIn(channelId): whether the outbox has something for it.
  constructor({ client, memory, marks, person, wantsJoined, hasUnsentIn, onUpdate, onLost, onGone, onMoved, onWatched }) {
    this.onWatched = onWatched;
    this.onMoved = onMoved;
    this.wantsJoined = wantsJoined;
    this.hasUnsentIn = hasUnsentIn;
    setInterval(() => {
      this.#seeks = 0;
      this.#importReads = 0;
    }, PERIOD_MS);
    setInterval(() => { if (!document.hidden) tab.polls += 1; }, POLL_MS);
    this.#person = person;
    this.onUpdate = onUpdate;
    this.onLost = onLost;
    this.onGone = onGone;
    this.#marks = marks;
    this.#client = client;
    this.#memory = memory;
    follow(() => { if (this.hasListedJoined) this.#overlaps.follow(this.#unread.value.filter(({ marks }) => marks?.unread > 0), this.inbox); });
    this.#overlaps = new CountOverlaps({
      client,
      memory,
      recount: (channelId) => this.recount(channelId),
      onRead: (channelId, sequence) => { if (!memory.unreadMarkIn(channelId)) marks.read(channelId, sequence); },
    });
    // Follows what was read and sent in another tab.
    window.addEventListener('storage', perFrame(() => this.#recountAll()));
    this.#resumption = new Resumption(client);
    client.on('hello', () => {
      if (!this.#watch) this.#startWatch();
      this.#resumption.connected(this.#watch);
    });
    client.on('identity', () => { if (!this.#watch && client.state === 'open') this.#startWatch(); }); // new roles may allow it
    afterChange(() => directory.version, () => this.#renameDirects());
    client.on('leader', ({ hasQuorum }) => { if (hasQuorum) this.refresh(); });
  }

  get isLoaded() { return session.hasChannels; }

  get isSwept() { return tab.isSwept; }

  // Whether the list has exactly the joined channels. `isSwept` may be of an earlier watch.
  get hasListedJoined() { return session.isJoinedOnly && tab.isListed; }

  // Returns whether a channel that is not listed may exist.
  get isPartial() { return !tab.isSwept || listed.size >= CHANNELS_MAX; }

  // Returns whether channels may exist that only the cluster can find.
  get hasOthers() { return this.isPartial || session.isJoinedOnly; }

  // Whether the user has a conversation with an end user. Without an account those are in the sidebar.
  get hasCustomers() { return session.isJoinedOnly && (this.#hasDeferred.value || this.sorted.some(({ hasEndUsers }) => hasEndUsers)); }

  // Grows when one of those may have changed.
  get customerChanges() { return this.#customerChanges.value; }

  get size() { return listed.size; }

  // Sorted by name, without counts. Must not be changed.
  get sorted() { return /** @type {any[]} */ (this.#sorted.value); }

  // The counts of the channels with unread messages.
  get unread() { return /** @type {any[]} */ (this.#unread.value).filter(({ unread }) => unread > 0); }

  // Grows when idOf() may have another result.
  get namesVersion() { return listed.version + others.version + tab.polls; }

  // Grows when stateOf() may have another result.
  get statesVersion() { return counts.version + others.version + tab.polls; }

  // Of all channels: {unread, mentions, inbox}. Muted ones count by their mentions only.
  get totals() { return this.#totals.value; }

  #sum() {
    const totals = { unread: 0, mentions: 0, inbox: 0 };
    let [directs, besideDirects] = [0, this.inbox.unread];
    for (const { channelId, unread, mentions, isDirect, marks } of this.unread) {
      const isMuted = this.#memory.isMuted(channelId);
      totals.unread += isMuted ? mentions : unread;
      totals.mentions += mentions;
      if (!isDirect) continue;
      directs += mentions;
      if (!isMuted) totals.inbox += mentions;
      if (marks?.unread > 0) besideDirects = Math.min(besideDirects, session.inboxBesideDirects);
    }
    // The inbox also has threads, and channels that are not listed.
    let correction = session.overridden.reduce((sum, item) => {
      const { isDirect, marks } = counts.get(item.channelId) ?? {};
      return sum + (isDirect && !item.root ? 0 : overrides.correction(item, marks?.read));
    }, 0);
    if (this.inbox.isFull) correction = Math.min(0, correction + tab.inboxExcess);
    const inboxWith = (messages) => Math.max(messages, Math.max(this.inbox.unread, besideDirects + messages) + correction);
    totals.mentions = Math.max(totals.mentions, inboxWith(directs));
    totals.inbox = session.isJoinedOnly ? inboxWith(totals.inbox) : 0;
    return totals;
  }

  // A channel without its counts, for views that a new message does not concern.
  about(channelId) { return isProvisional(channelId) ? provisionalChannel(channelId) : listed.get(channelId) ?? others.get(channelId); }

  // With the user's deferred change.
  topicOf(channelId) {
    return actions.all('topic').findLast(({ args, isDeferred }) => isDeferred && args.channelId === channelId)?.args.topic ?? this.about(channelId)?.topic ?? '';
  }

  // A copy of a channel, with its counts.
  get(channelId) { return this.about(channelId) && Object.assign({}, this.about(channelId), counts.get(channelId)); }

  // The open channel without its counts, while it exists for the user.
  get open() { return place.isMissing ? undefined : this.about(place.channelId); }

  // Whether it was added to the complete list.
  isNew(channelId) { return this.#confirmed.get(channelId)?.isNew; }

  // The channels that the user has joined (true) or left (false), while that waits for the cluster.
  get deferred() { return this.#deferred.value; }

  isListed(channelId) { return this.deferred.get(channelId) ?? listed.has(channelId); }

  // The listed direct conversation with exactly these people.
  directWith(userIds) {
    const all = new Set([this.#person.name, ...userIds]);
    return this.sorted.find(({ isDirect, memberIds }) => isDirect && memberIds.length === all.size && memberIds.every((id) => all.has(id)));
  }

  // The channel that #word means in a text: the one of that id, or else a public one of that name.
  idOf(word) {
    if (this.get(word) || this.#oldIds.has(word)) return word;
    const name = slug(word);
    const channelId = name ? this.#slugs.value.get(name) : undefined;
    if (!channelId && session.isJoinedOnly && tab.isListed && /\D/.test(word)) this.#seek(word);
    return channelId;
  }

  async #seek(word) {
    if (this.#misses.get(word) > Date.now() - MISS_MS || this.#seeks >= MENTIONED_MAX) return;
    this.#seeks += 1;
    this.#misses.set(word, Date.now());
    if (this.#misses.size > MISSES_MAX) this.#misses.delete(this.#misses.keys().next().value);
    await this.#lookUp([word]);
    const found = this.get(word) ? null : await this.#list({ query: word.split(/[-._:/]/)[0], kinds: ['PUBLIC'] })
      .catch((error) => (isPassing(error) ? null : { channels: [] }));
    const named = found?.channels.filter((channel) => isPublic(channel) && slug(channel.name) === slug(word));
    for (const channel of named ?? []) this.add(channel);
    if (found && !this.idOf(word)) await this.#seekMoved(word);
    if (!found || this.idOf(word)) this.#misses.delete(word);
  }

  async #seekMoved(channelId) {
    if (!this.sorted.some(({ isPrivate, isDirect }) => isPrivate && !isDirect)) return;
    if (!await this.#client.call('ReadHistory', { channelId, limit: 1 }).then(() => '', movedTo)) return;
    this.#oldIds.add(channelId);
    tab.polls += 1;
  }

  // Once an import pauses, what the cluster does not announce is read again.
  suspectImport() {
    clearTimeout(this.#importTimer);
    this.#importTimer = setTimeout(() => {
      this.#misses.clear();
      tab.polls += 1;
      tab.imports += 1;
      this.#importReads += 1;
    }, this.#importReads < IMPORT_READS_MAX ? IMPORT_PAUSE_MS : IMPORT_LONG_PAUSE_MS);
  }

  // A text that changes when messages of these channels may have. Those that are not listed are not watched.
  stateOf(channelIds) {
    return [...channelIds].map((id) => counts.get(id))
      .map((channel) => (channel ? `${channel.firstSequence}-${channel.lastSequence}` : tab.polls)).join();
  }

  // Loads the names of channels that the user may read, such as those of search hits.
  learn(channelIds) { return this.#lookUp(channelIds, session.isJoinedOnly); }

  nameOf(channelId) { return this.about(channelId)?.name || (this.isPrivate(channelId) ? t('Private conversation') : channelId); }

  // A channel that is not listed is classified by the form of its id.
  isPrivate(channelId) { return this.about(channelId)?.isPrivate ?? isPrivateId(channelId); }

  // `isJoined`: the user has just created, joined or opened it, which the watch reports later.
  add(channel, isJoined = false) {
    const row = { lastSequence: '0', ...channel };
    if (isJoined || !session.isJoinedOnly || listed.has(row.channelId)) this.#merge([row]);
    else this.#keepOther({ ...this.#record(row), marks: this.get(row.channelId)?.marks, isJoined: this.get(row.channelId)?.isJoined });
  }

  // Lists the user's conversations with end users, from rows {channel, unread}. What the watch has sent is newer.
  listCustomers(rows) {
    const news = rows.filter(({ channel, unread }) => channel.hasEndUsers && !channel.isArchived && unread?.isJoined && !this.#watch?.channels.has(channel.channelId));
    this.#merge(news.map(({ channel }) => channel), (channel, i) => this.#takeRow(channel, news[i].unread));
  }

  // Reads how many have joined a listed public channel. After a failure the count stays as it is.
  async countJoined(channelId) {
    if (!listed.has(channelId) || this.#client.state !== 'open') return;
    const { channels: [row] } = await this.#client.call('ListChannels', { prefix: channelId, limit: 1 }).catch(() => ({ channels: [] }));
    if (listed.has(channelId) && row?.channelId === channelId) put({ ...this.get(channelId), joinedCount: row.joinedCount });
  }

  #keepOther(channel) {
    this.#erase([channel]);
    others.set(channel.channelId, { ...channel, unread: 0, mentions: 0 });
    if (others.size > OTHERS_MAX) others.delete(others.keys().find((id) => id !== this.#current));
  }

  // Takes channels off the list that were left, closed, archived or lost. The watch does not say which.
  unlist(channelIds) {
    for (const channelId of channelIds) this.staleCustomerIds.delete(channelId);
    const gone = channelIds.filter((channelId) => listed.has(channelId)).map((channelId) => this.get(channelId));
    const kept = gone.filter(({ channelId }) => this.#isSpared(channelId));
    for (const channel of kept) this.#keepOther({ ...channel, isJoined: undefined });
    this.#drop(gone.filter((channel) => !kept.includes(channel)));
    this.#watchPreview();
  }

  // What is open, or has unsent text, is erased only once the cluster has said that the user cannot read it.
  #isSpared(channelId) {
    if (!session.isJoinedOnly) return false;
    if (channelId === this.#current) return true; // see #watchPreview()
    if (!this.#memory.draftIn(channelId) && !this.#memory.workIn(channelId) && !this.hasUnsentIn(channelId)) return false;
    this.#client.call('ListUnread', { afterChannelId: textBefore(channelId), limit: 1 }).then(({ rows }) => {
      if (rows[0]?.channelId !== channelId) this.#lose(channelId);
    }, () => {}); // the next connection asks again
    return true;
  }

  #lose(channelId) {
    if (listed.has(channelId)) return; // it has come back
    this.#drop([{ channelId, isPrivate: this.isPrivate(channelId) }]);
  }

  #watchPreview() {
    const channelId = session.isJoinedOnly && tab.isListed && !this.#watch?.channels.has(this.#current) ? this.#current : '';
    if (channelId === (this.#preview?.channelId ?? '')) return;
    this.#preview?.watch.close();
    this.#preview = null;
    if (!channelId || this.#client.state === 'closed') return;
    let isLost = false;
    const onChanges = (changes, watch) => {
      if (this.#takeMoves(changes)) return;
      const { channel, unread } = watch.channels.get(channelId) ?? {};
      if (channel) {
        this.add(channel);
        this.#takeRow(this.get(channelId), unread);
        this.listCustomers([{ channel, unread }]);
      } else if (watch.isComplete && !isLost) {
        if (this.about(channelId)?.hasEndUsers) this.unlist([channelId]);
        this.#lose(channelId);
      }
      isLost = !channel && watch.isComplete;
    };
    this.#preview = { channelId, watch: this.#client.watchChannels({ prefix: channelId, withPermissions: true }, { onChanges }) };
  }

  // Returns whether there were any.
  #takeMoves(changes) {
    const moves = changes.filter((change) => change.movedTo);
    for (const change of moves) this.onMoved(change.channel.channelId, change.movedTo);
    return moves.length > 0;
  }

  #takeRow(channel, unread) {
    Object.assign(channel, { marks: unread ? this.#marks.rowOf(unread) : null, isJoined: unread?.isJoined });
    if (unread?.notify) this.#memory.accountLevels?.set(channel.channelId, unread.notify.toLowerCase());
    const wasKnown = this.about(channel.channelId) !== undefined;
    this.#count(channel);
    if (wasKnown) this.onUpdate(channel.channelId);
  }

  // Takes a channel away that was deleted or left here; the list tells of others.
  remove(channelId) {
    const channel = this.get(channelId);
    if (!channel) return;
    this.#memory.setRead(channelId, channel.lastSequence);
    this.#drop([channel]);
  }

  #erase(channels) {
    batch(() => { for (const { channelId } of channels) for (const map of [listed, counts, others, this.#confirmed]) map.delete(channelId); });
  }

  #drop(gone) {
    this.#erase(gone);
    const lost = new Set(gone.filter(({ isPrivate }) => isPrivate).map(({ channelId }) => channelId));
    for (const channelId of lost) levels.delete(channelId);
    if (lost.size > 0) this.onLost((channelId) => lost.has(channelId));
    const left = new Set(gone.filter(isPublic).map(({ channelId }) => channelId));
    if (left.size > 0) this.onGone((channelId) => left.has(channelId));
  }

  select(channelId) {
    this.#current = isProvisional(channelId) ? '' : channelId;
    this.#lookUp([channelId]);
    this.#watchPreview();
  }

  // The subscription of the open channel reports its messages earlier than the list.
  saw(channelId, sequence) {
    const channel = this.get(channelId);
    if (listed.has(channelId)) this.#count({ ...channel, lastSequence: Math.max(channel.lastSequence, sequence) });
  }

  // Updates the unread counts after a change of what was read or sent.
  recount(channelId) { this.saw(channelId, 0); }

  // Resolves to the first channels whose ids begin so, in the order of ids: {channels, hasMore}. With an account, any
  // word of the id, name or topic may begin so. Of the private ones it finds the user's that need not be listed: archived
  // ones, and those with end users.
  async find(prefix, limit) {
    const { channels: found, hasMore } = await this.#list({ [session.isJoinedOnly ? 'query' : 'prefix']: prefix, limit,
      kinds: ['PUBLIC', 'PRIVATE'] });
    const channels = found.filter((channel) => isPublic(channel) || ((channel.isArchived || channel.hasEndUsers) && permits(channel, 'read')));
    this.#addBaselines(channels);
    return { channels: channels.map((channel) => this.#record(channel)), hasMore };
  }

  // The counts were those of another reader.
  readerChanged() {
    for (const notes of this.#confirmed.values()) notes.resentMark = undefined;
    this.#counts = undefined;
    this.#recountAll({ marks: null });
    this.refresh();
  }

  #startWatch() {
    this.#watch?.close();
    this.#readerId = this.#person.name;
    session.isJoinedOnly = this.wantsJoined();
    tab.isListed = false;
    others.replace([]);
    this.#watchPreview();
    const hasAccount = session.isJoinedOnly || undefined; // without one, replies in threads count in the channel's badge
    this.#watch = this.#client.watchChannels({ readerId: this.#readerId, joinedOnly: hasAccount, badgesOnly: hasAccount, withHidden: hasAccount, defersEndUsers: hasAccount, withCursor: hasAccount, withPermissions: true }, {
      onState: () => { tab.isListed = false; },
      onChanges: (changes, watch) => this.#takeChanges(changes, watch),
      onEnd: () => {
        this.#watch = null;
        this.#resumption.listed();
      },
    });
  }

  #takeChanges(changes, watch) {
    this.onWatched(changes);
    const ids = [...new Set(changes.map(({ channel }) => channel.channelId))];
    let room = CHANNELS_MAX - listed.size;
    const kept = ids.map((channelId) => watch.channels.get(channelId)).filter((row) => row &&
      (listed.has(row.channel.channelId) || row.channel.isPrivate || (room -= 1) >= 0));
    const before = ids.map((channelId) => counts.get(channelId)?.marks);
    const hasNew = kept.some(({ channel }) => !channel.isDirect && !channel.hasEndUsers && !listed.has(channel.channelId));
    this.#merge(kept.map(({ channel }) => channel), (channel, i) => {
      this.#confirmed.get(channel.channelId).isNew ??= tab.isSwept;
      this.#takeRow(channel, kept[i].unread);
    });
    const moves = ids.map((channelId, i) => [before[i], watch.channels.has(channelId) ? counts.get(channelId)?.marks : null]);
    if (this.hasListedJoined && moves.some(([from, to], i) => from && (isEqual(from, to) || (overrides.all.has(ids[i]) && from.read !== to?.read)))) tab.repeatedRows += 1;
    const hasJustListed = watch.isComplete && !tab.isListed;
    this.inbox.take(session.isJoinedOnly ? watch.inboxUnread : 0, moves, hasJustListed ? watch.resumed?.hasInboxChanged : undefined);
    if (tab.isSwept && (hasNew || moves.some(([from, to]) => uncounted(to) - uncounted(from) >= IMPORT_MIN))) this.suspectImport();
    if (watch.hasRetentionChanged) tab.retentionChanges += 1;
    this.#takeMoves(changes);
    if (hasJustListed) this.#resumption.listed(watch);
    const missing = (hasJustListed ? listed.keys() : ids).filter((channelId) => !watch.channels.has(channelId));
    const isDeferred = (channelId) => hasJustListed && watch.hasDeferred && this.about(channelId)?.hasEndUsers;
    if (hasJustListed) {
      this.#hasDeferred.value = watch.hasDeferred;
      this.staleCustomerIds = new Set(missing.filter((channelId) => isDeferred(channelId) && channelId !== this.#current)); // see #watchPreview()
    }
    if (changes.some(({ channel, isGone }) => isGone || channel.hasEndUsers)) this.#customerChanges.value += 1;
    tab.isListed = watch.isComplete;
    const known = missing.filter((channelId) => !listed.has(channelId) && this.about(channelId)?.hasEndUsers); // such as by a search
    this.#drop(known.filter((channelId) => !this.#isSpared(channelId)).map((channelId) => this.get(channelId)));
    this.unlist(missing.filter((channelId) => !isDeferred(channelId)));
    // Access may have ended while no tab was open.
    if (hasJustListed) this.onLost((channelId) => isPrivateId(channelId) && !watch.channels.has(channelId) && !isDeferred(channelId) && !this.#isSpared(channelId));
    tab.isSwept ||= watch.isComplete;
    session.hasChannels ||= watch.isComplete || !this.#memory.channel || listed.has(this.#memory.channel);
    if (!hasJustListed) return;
    levels.replace([], (channelId) => !this.about(channelId));
    this.#lookUp([this.#current]);
  }

  #renameDirects() {
    batch(() => { for (const about of listed.values()) if (about.isDirect) listed.set(about.channelId, { ...about, name: titleOf(about, this.#person.name) }); });
  }

  // Watches anew if the reader, or the kind of list, has changed.
  refresh() {
    if (this.#watch?.state === 'ended') return; // the client is closed
    if (!this.#watch && this.#client.state !== 'open') return;
    if (!this.#watch || this.#readerId !== this.#person.name || session.isJoinedOnly !== this.wantsJoined()) this.#startWatch();
  }

  #list(params) { return this.#client.call('ListChannels', { ...params, withPermissions: true }); }

  // Asks for single channels that are needed before their page arrives, or that are in no page.
  async #lookUp(channelIds, isReadable = false) {
    for (const channelId of new Set(channelIds)) {
      if (!channelId || this.get(channelId) || this.#client.state !== 'open') continue;
      try {
        const { channels } = await this.#list({ prefix: channelId, limit: 1 });
        if (channels[0]?.channelId === channelId && (isReadable || isPublic(channels[0]))) this.add(channels[0]);
      } catch {
        // the next look-up asks again
      }
    }
  }

  // The contents of a channel in the first complete list are not unread. A channel that appears
  // later is new, and its contents are unread.
  #addBaselines(channels) {
    const news = channels.filter(({ channelId }) => !this.#confirmed.has(channelId));
    this.#memory.addBaselines(news.map(({ channelId, lastSequence }) =>
      ({ channelId, sequence: this.isPartial ? Number(lastSequence) : 0 })));
  }

  #record(row) {
    const { channelId, topic = '', isPrivate = false, isDirect = false, memberCount = 0, memberIds = [] } = row;
    const [firstSequence, lastSequence, lastUnixMs] = [row.firstSequence ?? 1, row.lastSequence, row.lastUnixMs ?? 0].map(Number);
    return {
      channelId, topic, isPrivate, isDirect, memberCount, memberIds, name: titleOf(row, this.#person.name), ...detailsOf(row, this.about(channelId)),
      firstSequence, lastSequence, lastUnixMs, unread: this.#memory.unreadIn(channelId, lastSequence), mentions: 0,
    };
  }

  // Lists the rows. take(channel, index) counts and stores each. A restored entry is replaced whole.
  #merge(rows, take = (channel) => this.#count(channel)) {
    this.#addBaselines(rows);
    batch(() => rows.forEach((row, i) => {
      const known = this.#confirmed.has(row.channelId) ? this.get(row.channelId) : undefined;
      const channel = Object.assign({}, known, this.#record(row));
      if (known) for (const key of ['firstSequence', 'lastSequence', 'lastUnixMs']) channel[key] = Math.max(known[key], channel[key]);
      else this.#confirmed.set(row.channelId, {});
      this.staleCustomerIds.delete(row.channelId);
      take(channel, i);
    }));
  }

  readTo(channelId, sequence) {
    this.#memory.setRead(channelId, sequence);
    this.#marks.read(channelId, sequence);
    this.saw(channelId, sequence);
  }

  // Marks as read what `unread` had. The caller removes the overrides.
  readAll(unread) {
    this.#memory.setAllRead(unread.map(({ channelId, lastSequence }) => ({ channelId, sequence: lastSequence })));
    this.#memory.keepUnreadMarks(unread.map(({ channelId }) => [channelId]));
    batch(() => unread.forEach(({ channelId, lastSequence }) => {
      const channel = this.get(channelId);
      if (!channel) return;
      this.#marks.read(channelId, lastSequence);
      if (channel.marks?.last <= lastSequence) channel.marks = { read: lastSequence, last: lastSequence, unread: 0, mentions: 0 };
      this.#count(channel);
    }));
  }

  // The cluster's count leaves out what is deleted, edits and reactions. It is the newest one unless
  // more was read here meanwhile.
  #unreadIn({ channelId, lastSequence, marks }) {
    if (!marks) {
      const entries = this.#memory.unreadIn(channelId, lastSequence);
      if (entries === 0 || !this.isLoaded) return entries;
      if (!this.#counts) this.#startCounts();
      return Math.min(entries, this.#counts?.count(channelId, this.#memory.readIn(channelId), lastSequence) ?? 0);
    }
    const mark = this.#memory.markIn(channelId);
    if (mark >= Math.max(lastSequence, marks.last)) return 0;
    return mark <= marks.read ? marks.unread : Math.min(marks.unread, this.#memory.unreadIn(channelId, lastSequence));
  }

  // The cluster counts no thread-only messages. They can only be among the entries that it has left out.
  #countInThreads({ channelId, marks }) {
    if (!marks || !this.#watch || threads.areApart() || marks.last - marks.read <= marks.unread) return null;
    const after = Math.max(marks.read, this.#memory.readIn(channelId) ?? 0);
    if (after >= marks.last) return null;
    if (!this.#counts) this.#startCounts();
    return this.#counts?.inThreads(channelId, after, marks.last);
  }

  #startCounts() {
    withCounts(({ MessageCounts }) => {
      if (this.#counts) return;
      const onChange = (channelId) => this.recount(channelId);
      const { name } = this.#person;
      const isOwn = (message) => this.#memory.isOwn(message) || (name !== '' && isKnownTo(message, name));
      const isMention = (message) => isAddressed(directory.asReadBy(message, name), name);
      this.#counts = new MessageCounts({ client: this.#client, isOwn, isMention, onChange });
      queueMicrotask(() => this.#recountAll());
    });
  }

  // Counts a copy of a channel, and stores it.
  #count(channel) {
    channel.seenReplies = this.#seenRepliesIn(channel);
    const seen = [...channel.seenReplies?.values() ?? []];
    channel.unread = Math.max(0, this.#unreadIn(channel) - seen.length);
    const isNewest = channel.marks && this.#memory.markIn(channel.channelId) <= channel.marks.read;
    channel.mentions = isNewest ? Math.min(Math.max(0, channel.marks.mentions - seen.filter(Boolean).length), channel.unread) : 0;
    if (channel.marks && !isNewest) this.#catchUp(channel);
    const inThreads = this.#countInThreads(channel);
    channel.unreadInThreads = inThreads?.unread ?? 0;
    channel.mentions += inThreads?.mentions ?? 0;
    channel.unread += channel.unreadInThreads + (this.#memory.unreadMarkIn(channel.channelId)?.count ?? 0);
    const isForUser = channel.isDirect || (channel.hasEndUsers && !this.#memory.isMuted(channel.channelId));
    channel.mentions = isForUser ? channel.unread : Math.max(0, channel.mentions + this.#overriddenMentions(channel));
    if (this.#confirmed.has(channel.channelId) || listed.has(channel.channelId)) put(channel);
    else others.set(channel.channelId, channel);
  }

  #overriddenMentions({ channelId, marks }) {
    const items = overrides.all.has(channelId) ? session.overridden.filter((item) => item.channelId === channelId && item.isMention && !item.root) : [];
    if (items.length === 0 && !(tab.isConnected && overrides.markIn(channelId))) return this.#memory.unreadMarkIn(channelId)?.mentions ?? 0;
    return items.reduce((sum, item) => sum + overrides.correction(item, Math.max(marks?.read ?? 0, this.#memory.markIn(channelId))), 0);
  }

  // What the user has marked as unread counts again.
  #seenRepliesIn({ channelId, marks }) {
    if (!marks?.unread) return null;
    const last = Math.min(marks.last, (this.#memory.unreadMarkIn(channelId)?.sequence ?? Infinity) - 1);
    return this.#overlaps.seenIn(channelId, Math.max(marks.read, this.#memory.markIn(channelId)), last);
  }

  // The user has read these replies in their thread. They are in the channel too.
  sawReplies(channelId, sequences) { this.#memory.addSeenReplies(channelId, sequences); }

  // The cluster counts mentions from its own mark. That stays behind if a tab closed before it had sent one, or if
  // only an own message moved the mark here.
  #catchUp({ channelId, marks }) {
    const notes = this.#confirmed.get(channelId);
    const mark = this.#memory.markIn(channelId);
    if (!notes || channelId === this.#current || mark >= marks.last || mark === notes.resentMark) return;
    notes.resentMark = mark;
    this.#marks.read(channelId, mark);
  }

  #recountAll(change) { batch(() => listed.keys().forEach((channelId) => this.#count(Object.assign(this.get(channelId), change)))); }
}
