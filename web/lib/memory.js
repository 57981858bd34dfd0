// What this browser remembers between visits: name, theme, which messages have been read, where in
// a channel one was, what was begun to be written. The last two belong to the tab first
// (sessionStorage), so that two tabs can be in two places, and to the next new tab second.
// Everything is bounded. What a full or forbidden storage does not take is remembered as long as
// the page is open. What waits to be sent has a store of its own, outbox_store.js.
// Each subject, and without logins each name, has its own drafts, positions and muted channels.
import { mergedText, mergedWork } from './draft_merge.js';
import { wellFormed } from './text.js';
import { session, slices } from '../store/state.js';
import { actions } from '../store/actions.js';
import { markEntry, overrides } from '../store/overrides.js';
import { STORAGE_NAME } from './storage_name.js';

const PREFIX = `${STORAGE_NAME}.`;
const POSITIONS_MAX = 2000; // channels that were read last; the others have a baseline
const BASELINES_UNITS_MAX = 1000000; // UTF-16 units of JSON: over 20,000 ids as long as a UUID
const OWN_MAX = 100; // messages of a channel
const DISMISSED_MAX = 500; // private answers of a channel: as many as can be shown
const NODES_MAX = 16;
const STORAGES = ['localStorage', 'sessionStorage'];
const OF_CLUSTER = ['read', 'baselines', 'own', 'places', 'unreadMarks', 'seenReplies', 'dismissed', 'overrideWrites', 'channel']; // keys that are meaningless in another one
const BY_CHANNEL = ['read', 'baselines', 'own', 'places', 'unreadMarks', 'seenReplies', 'dismissed', 'muted']; // keys of maps

// Keys that say nothing about a user, and those of session.js.
const IMPERSONAL = /^(theme|nodes|clusterId|clusterChanged|marks|hasAccounts|sharedComputer|organization|session(\/.*)?|note\..*)$/;

const SHOWN = /^(draft\..*|work\..*|muted|noticeLevel|notices|seenReplies|hasAccounts|subject)$/s; // views follow these

let revision = 0;
const unstored = new Map(); // storage/key -> value
let isErased = false; // nothing is stored again until the page has reloaded

let subject = readKey('sessionStorage', 'subject', '');

let userName = ''; // whose values are used without a login
let namePrefix = '';

// The key of a subject's value is "@subject/name". Without a login it is "~user/name", and just "name" for the first
// user of this browser, who keeps what they did before they chose a name.
const ofSubject = (name) => (subject ? `@${encodeURIComponent(subject)}/${name}` : name);
const scoped = (name) => (subject ? ofSubject(name) : namePrefix + name);
const nameOf = (key) => key.replace(/^[@~][^/]*\//, '');
const isDraft = (name) => name.startsWith('draft.');
const isWork = (name) => name.startsWith('work.');
const isUnfinished = (name) => isDraft(name) || isWork(name);
const isPersonal = (name) => isUnfinished(name) || name === 'muted' || name === 'marks' || name === 'noticeLevel' || OF_CLUSTER.includes(name);

// Makes the running view depend on a value, and on whose it is.
function tracked(name) {
  if (SHOWN.test(name)) for (const key of [name, 'subject']) slices.revisions.get(key);
  return name;
}

function revise(name) { if (SHOWN.test(name)) slices.revisions.set(name, revision += 1); }

const read = (storage, name, fallback) => readKey(storage, isPersonal(tracked(name)) ? scoped(name) : name, fallback);
const write = (storage, name, value) => writeKey(storage, isPersonal(name) ? scoped(name) : name, value);

function readKey(storage, key, fallback) {
  const place = `${storage}/${key}`;
  if (unstored.has(place)) return unstored.get(place) ?? fallback;
  try {
    const text = globalThis[storage].getItem(PREFIX + key);
    return text === null ? fallback : JSON.parse(text);
  } catch {
    return fallback;
  }
}

// Returns whether it is kept after the page is closed.
function writeKey(storage, key, value) {
  if (isErased && value !== undefined) return true;
  const place = `${storage}/${key}`;
  try {
    if (value === undefined) globalThis[storage].removeItem(PREFIX + key);
    else globalThis[storage].setItem(PREFIX + key, JSON.stringify(value));
    unstored.delete(place);
    return true;
  } catch {
    unstored.set(place, value);
    return value === undefined;
  } finally {
    if (parsed.get(nameOf(key)) !== value) parsed.delete(nameOf(key));
    revise(nameOf(key));
  }
}

const below = (prefix, keys) => [...keys].filter((key) => key.startsWith(prefix)).map((key) => key.slice(prefix.length));

function keysIn(storage) {
  const keys = below(`${storage}/`, unstored.keys());
  try {
    return [...keys, ...below(PREFIX, Object.keys(globalThis[storage]))];
  } catch {
    return keys;
  }
}

// Moves what was kept without a login to the subject. The subject's own values stay; two drafts are joined.
function adopt(storage) {
  for (const name of below(namePrefix, keysIn(storage)).filter(isPersonal)) {
    const found = readKey(storage, namePrefix + name);
    if (found === undefined) continue;
    let value = read(storage, name) ?? (isDraft(name) ? read('localStorage', name, found) : found);
    if (isDraft(name) && !value.includes(found)) value += `\n${found}`;
    if (write(storage, name, value)) writeKey(storage, namePrefix + name, undefined);
  }
}

const joinedDrafts = (older, newer) => (newer.includes(older) ? newer : `${older}\n${newer}`);

// See Work in drafts.js.
function joinedWork(older, newer) {
  const threads = new Map(older.threads);
  for (const [sequence, text] of newer.threads) threads.set(sequence, joinedDrafts(threads.get(sequence) ?? '', text));
  const edits = older.edits.filter(({ sequence }) => !newer.edits.some((edit) => edit.sequence === sequence));
  return { ...newer, ...older.sendTimes && { sendTimes: { ...older.sendTimes, ...newer.sendTimes } }, threads: [...threads], edits: [...edits, ...newer.edits] };
}

// Maps by channel. The sign before the id keeps an id such as 7 or __proto__ an ordinary key, and
// the keys in the order in which they came, so that the oldest can be forgotten.
const keyOf = (channelId) => `#${channelId}`;

function put(map, channelId, value) {
  const key = keyOf(channelId);
  const next = { ...map };
  delete next[key];
  if (value !== undefined) next[key] = value;
  return bounded(next);
}

// Forgets the oldest.
function bounded(map) {
  const keys = Object.keys(map);
  for (const old of keys.slice(0, Math.max(0, keys.length - POSITIONS_MAX))) delete map[old];
  return map;
}

// Asked for every channel at every message, so not parsed each time; another tab's writing is news.
const parsed = new Map(); // key -> map by channel
const loosely = new Map(); // key of a channel -> baseline, of those beyond BASELINES_UNITS_MAX

function mapOf(key) {
  if (!parsed.has(tracked(key))) parsed.set(key, read('localStorage', key, {}));
  return parsed.get(key);
}

function writeMap(key, map) {
  parsed.set(key, map);
  write('localStorage', key, map);
}

// Another tab may have written meanwhile, before its event comes.
function freshMap(key) {
  parsed.delete(key);
  return mapOf(key);
}

// Removes the baselines of the keys `gone`, then adds `entries`: [[key, sequence]].
function changeBaselines(gone, entries) {
  for (const key of gone) loosely.delete(key);
  if (entries.length === 0 && !gone.some((key) => key in mapOf('baselines'))) return;
  const baselines = freshMap('baselines');
  for (const key of gone) delete baselines[key];
  let room = BASELINES_UNITS_MAX - JSON.stringify(baselines).length;
  for (const [key, sequence] of entries) {
    room -= `${JSON.stringify(key)}:${sequence},`.length;
    if (room >= 0) baselines[key] = sequence;
    else loosely.set(key, sequence);
  }
  writeMap('baselines', baselines);
}

globalThis.addEventListener('storage', ({ key }) => {
  if (key === null) parsed.clear();
  else parsed.delete(nameOf(key.slice(PREFIX.length)));
  if (key?.startsWith(PREFIX)) unstored.delete(`localStorage/${key.slice(PREFIX.length)}`);
  revise(key === null ? 'subject' : nameOf(key.slice(PREFIX.length)));
});

// The draft of a tab that ends is left to the next one, unless another tab has left one there.
function leaveDrafts() {
  for (const key of keysIn('sessionStorage')) {
    if (isUnfinished(nameOf(key)) && !readKey('localStorage', key)) writeKey('localStorage', key, readKey('sessionStorage', key));
  }
}
globalThis.addEventListener('pagehide', leaveDrafts);

const HELD = 'held'; // the subject was logged out from elsewhere, and has not logged in here since
const prefixOf = (owner) => `@${encodeURIComponent(owner)}/`;
const ownerOf = (key) => (key[0] === '@' ? decodeURIComponent(key.slice(1, key.indexOf('/'))) : '');
const isUnsent = (name) => isUnfinished(name) || [HELD, 'attempts'].includes(name);

export const memory = {
  // Who last logged in in this tab; '': no login. It is known before a node answers.
  get subject() {
    tracked('subject');
    return subject;
  },

  set subject(next) {
    subject = next;
    parsed.clear();
    loosely.clear();
    write('sessionStorage', 'subject', next || undefined);
    if (next) STORAGES.forEach(adopt);
  },

  // Takes effect with the next page: what this one still writes belongs to the subject.
  forgetSubject() { write('sessionStorage', 'subject', undefined); },

  // Clears what this tab has of a user whose session has ended.
  forgetTab() {
    subject = '';
    for (const key of keysIn('sessionStorage')) if (!IMPERSONAL.test(key)) writeKey('sessionStorage', key, undefined);
  },

  // Whether a subject's drafts and unsent messages wait for their next login.
  isHeld(owner) { return readKey('localStorage', prefixOf(owner) + HELD, false); },

  hold(owner) {
    leaveDrafts();
    writeKey('localStorage', prefixOf(owner) + HELD, true);
  },

  release(owner) { writeKey('localStorage', prefixOf(owner) + HELD, undefined); },

  // Erases the values of one subject, or everybody's, but not the drafts of those for whom `isSpared` is true.
  erase(owner, isSpared) {
    isErased = true;
    this.forgetTab();
    for (const key of keysIn('localStorage')) {
      const isMeant = owner ? key.startsWith(prefixOf(owner)) : !IMPERSONAL.test(key);
      if (isMeant && !(isUnsent(nameOf(key)) && isSpared(ownerOf(key)))) writeKey('localStorage', key, undefined);
    }
  },

  // Whether the cluster had accounts when a node last answered.
  get hasAccounts() { return read('localStorage', 'hasAccounts', false); },

  set hasAccounts(has) { write('localStorage', 'hasAccounts', has || undefined); },

  get marks() { return read('localStorage', 'marks', ''); },

  set marks(marks) { write('localStorage', 'marks', marks); },

  get organization() { return read('localStorage', 'organization', {}); },

  set organization(identity) { write('localStorage', 'organization', identity); },

  ofSubject,

  get name() { return wellFormed(read('localStorage', 'name', '')); },

  set name(name) { write('localStorage', 'name', name); },

  // Changes to the values of the name that is chosen now, perhaps in another tab. Returns whether they are others.
  followName() {
    const before = namePrefix;
    userName = this.name;
    if (userName && !read('localStorage', 'firstName', '')) write('localStorage', 'firstName', userName);
    namePrefix = !userName || userName === read('localStorage', 'firstName', userName) ? '' : `~${encodeURIComponent(userName)}/`;
    parsed.clear();
    loosely.clear();
    revise('subject');
    return namePrefix !== before;
  },

  // Stored bare, for theme.js.
  set theme(theme) {
    try {
      localStorage.setItem('raftogram.theme', theme);
    } catch {
      // it will not be remembered
    }
  },

  // Distinguishes own messages from others: the ids of messages of this browser begin with it.
  get browserId() {
    let id = read('localStorage', 'browserId', '');
    if (!/^[0-9a-f]{12}$/.test(id)) {
      const bytes = crypto.getRandomValues(new Uint8Array(6));
      id = Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
      write('localStorage', 'browserId', id);
    }
    return id;
  },

  isOfBrowser({ clientMessageId = '', authorId, senderId }) {
    return clientMessageId.startsWith(`${this.browserId}-`) && (!subject || (authorId === subject && !senderId));
  },

  isOwn(message) { return this.isOfBrowser(message) && message.authorId === (subject || userName); },

  // The tab's own first: where it was is of that one, whatever another tab has found since.
  get clusterId() { return read('sessionStorage', 'clusterId', null) ?? read('localStorage', 'clusterId', ''); },

  // Sequences are meaningless in another cluster.
  set clusterId(clusterId) {
    const previous = this.clusterId;
    write('sessionStorage', 'clusterId', clusterId);
    write('localStorage', 'clusterId', clusterId);
    if (previous && previous !== clusterId) this.forgetPlaces();
  },

  // Clears what depends on the cluster; the page then reloads for another cluster.
  get hasClusterChanged() { return read('sessionStorage', 'clusterChanged', false); },

  set hasClusterChanged(hasChanged) { write('sessionStorage', 'clusterChanged', hasChanged || undefined); },

  forgetPlaces() {
    parsed.clear();
    loosely.clear();
    for (const storage of STORAGES) {
      for (const key of keysIn(storage)) if (OF_CLUSTER.includes(nameOf(key))) writeKey(storage, key, undefined);
    }
  },

  // The last sequence read; in a channel that was never opened the last one that was there when it
  // was first listed; undefined in one that is not known at all.
  readIn(channelId) {
    const key = keyOf(channelId);
    return mapOf('read')[key] ?? mapOf('baselines')[key] ?? loosely.get(key);
  },

  setRead(channelId, sequence) { this.setAllRead([{ channelId, sequence }]); },

  // Another tab may have read further. The oldest positions become baselines, which are written less
  // often. rows: [{channelId, sequence}]
  setAllRead(rows) {
    const positions = freshMap('read');
    const news = rows.filter(({ channelId, sequence }) => (positions[keyOf(channelId)] ?? -1) < sequence);
    if (news.length === 0) return;
    const next = { ...positions };
    for (const { channelId, sequence } of news) {
      delete next[keyOf(channelId)]; // so that it is the newest
      next[keyOf(channelId)] = sequence;
    }
    const oldest = Object.entries(next).slice(0, -POSITIONS_MAX);
    writeMap('read', bounded(next));
    changeBaselines(news.map(({ channelId }) => keyOf(channelId)), oldest);
  },

  // What is there already when a channel is first listed does not count as unread, and is no reason
  // to forget what was read elsewhere. rows: [{channelId, sequence}]
  addBaselines(rows) {
    const news = rows.filter(({ channelId }) => this.readIn(channelId) === undefined);
    changeBaselines([], news.map(({ channelId, sequence }) => [keyOf(channelId), sequence]));
  },

  // Own messages are never unread. They move the mark only if all before them was read, which a baseline does not say.
  addOwn(channelId, sequences) {
    const own = freshMap('own');
    const known = own[keyOf(channelId)] ?? [];
    const before = this.readIn(channelId) ?? -1;
    const all = [...new Set([...known, ...sequences])].sort((a, b) => a - b);
    let readUpTo = before;
    while (before === this.markIn(channelId) && all.includes(readUpTo + 1)) readUpTo += 1;
    const left = all.filter((sequence) => sequence > readUpTo).slice(-OWN_MAX);
    if (readUpTo > before) this.setRead(channelId, readUpTo);
    if (left.length === known.length && left.every((sequence, i) => sequence === known[i])) return;
    writeMap('own', put(own, channelId, left.length > 0 ? left : undefined));
  },

  unreadIn(channelId, lastSequence) {
    const readUpTo = this.readIn(channelId);
    if (readUpTo === undefined || readUpTo >= lastSequence) return 0;
    const own = (mapOf('own')[keyOf(channelId)] ?? [])
      .filter((sequence) => sequence > readUpTo && sequence <= lastSequence);
    return lastSequence - readUpTo - own.length;
  },

  // As readIn(), but only what was read here or on another device of the same name.
  markIn(channelId) { return mapOf('read')[keyOf(channelId)] ?? 0; },

  // A Mark of store/overrides.js. This browser keeps those that no account does.
  unreadMarkIn(channelId) { return mapOf('unreadMarks')[keyOf(channelId)] ?? overrides.markIn(channelId); },

  setUnreadMarkIn(channelId, mark) {
    this.keepUnreadMarks([[channelId, session.isJoinedOnly ? undefined : mark]]);
    if (session.isJoinedOnly) overrides.change([markEntry(channelId, 0, mark)]);
  },

  // marks: [[channelId, mark]]
  keepUnreadMarks(marks) {
    const all = freshMap('unreadMarks');
    for (const [channelId, mark] of marks) {
      delete all[keyOf(channelId)];
      if (mark) all[keyOf(channelId)] = mark;
    }
    writeMap('unreadMarks', bounded(all));
  },

  // The replies after the channel's mark that were also sent to the channel, and read in their threads.
  seenRepliesIn(channelId) { return /** @type {number[]} */ (mapOf('seenReplies')[keyOf(channelId)] ?? []); },

  addSeenReplies(channelId, sequences) {
    const seen = freshMap('seenReplies');
    const all = [...new Set([...seen[keyOf(channelId)] ?? [], ...sequences])].filter((sequence) => sequence > this.markIn(channelId));
    writeMap('seenReplies', put(seen, channelId, all.length > 0 ? all.slice(-OWN_MAX) : undefined));
  },

  // The private answers that the user has dismissed in a channel.
  dismissedIn(channelId) { return /** @type {string[]} */ (mapOf('dismissed')[keyOf(channelId)] ?? []); },

  dismissIn(channelId, key) {
    const dismissed = freshMap('dismissed');
    writeMap('dismissed', put(dismissed, channelId, [...dismissed[keyOf(channelId)] ?? [], key].slice(-DISMISSED_MAX)));
  },

  // The levels that the cluster keeps for an account, by channel id. They replace those of this browser. null: none.
  get accountLevels() { return session.isJoinedOnly ? slices.levels : null; },

  isMuted(channelId) { return this.noticeLevelIn(channelId) === 'none'; },

  // What notifies: 'all', 'mentions' or 'none'. The last one mutes the channel, and is stored as true.
  noticeLevelIn(channelId) {
    const level = this.accountLevels ? actions.get('level', channelId)?.args.level ?? this.accountLevels.get(channelId) ?? 'mentions'
      : mapOf('muted')[keyOf(channelId)];
    return level === true ? 'none' : level ?? this.noticeLevel;
  },

  // Those of this browser, as [channelId, level].
  get storedLevels() { return Object.entries(mapOf('muted')).map(([key, level]) => [key.slice(1), level === true ? 'none' : level]); },

  setNoticeLevelIn(channelId, level) { writeMap('muted', put(freshMap('muted'), channelId, level === 'none' || level)); },

  // For channels without a level of their own.
  get noticeLevel() { return read('localStorage', 'noticeLevel', 'all'); },

  set noticeLevel(level) { write('localStorage', 'noticeLevel', level); },

  get wantsNotices() { return read('localStorage', 'notices', false); },

  set wantsNotices(wants) { write('localStorage', 'notices', wants || undefined); },

  // To turn notifications on.
  get wasInvited() { return read('localStorage', 'invited', false); },

  set wasInvited(was) { write('localStorage', 'invited', was); },

  // See store/actions.js.
  get actions() { return read('localStorage', ofSubject('actions'), []); },

  set actions(all) { write('localStorage', ofSubject('actions'), all.length > 0 ? all : undefined); },

  // See store/attempts.js.
  get attempts() { return read('localStorage', ofSubject('attempts'), []); },

  set attempts(ids) { write('localStorage', ofSubject('attempts'), ids.length > 0 ? ids : undefined); },

  // See unread/override_writes.js.
  get overrideWrites() { return read('localStorage', 'overrideWrites', []); },

  set overrideWrites(all) { write('localStorage', 'overrideWrites', all.length > 0 ? all : undefined); },

  // See shell/held_notices.js.
  get heldCalls() { return read('localStorage', ofSubject('heldCalls'), []); },

  set heldCalls(all) { write('localStorage', ofSubject('heldCalls'), all.length > 0 ? all : undefined); },

  // Whose notifications this browser's push subscription brings; '': it has none.
  get pushUserId() { return read('localStorage', 'pushUser', ''); },

  set pushUserId(userId) { write('localStorage', 'pushUser', userId || undefined); },

  // Where the other nodes were: the page's own may be down when it opens.
  get nodes() { return read('localStorage', 'nodes', []); },

  set nodes(urls) { write('localStorage', 'nodes', urls.slice(0, NODES_MAX)); },

  get channel() { return read('sessionStorage', 'channel', null) ?? read('localStorage', 'channel', ''); },

  set channel(channelId) {
    write('sessionStorage', 'channel', channelId);
    write('localStorage', 'channel', channelId);
  },

  // {sequence, offset}: the first message shown and where; undefined at the end of the channel.
  placeIn(channelId) {
    const places = read('sessionStorage', 'places', null) ?? read('localStorage', 'places', {});
    return places[keyOf(channelId)];
  },

  setPlaceIn(channelId, place) {
    for (const storage of STORAGES) {
      write(storage, 'places', put(read(storage, 'places', {}), channelId, place));
    }
  },

  // The list of an interrupted run of invites: {addresses, isForGuests}.
  get inviteList() { return read('sessionStorage', ofSubject('inviteList'), null); },

  set inviteList(list) { write('sessionStorage', ofSubject('inviteList'), list ?? undefined); },

  draftIn(channelId) {
    const key = `draft.${channelId}`;
    return read('sessionStorage', key, null) ?? read('localStorage', key, '');
  },

  // A key for each, as they may be long and change with every stroke. `before` is what this tab had.
  setDraftIn(channelId, text, before) {
    const key = `draft.${channelId}`;
    write('localStorage', key, mergedText(read('localStorage', key, ''), before, text) || undefined);
    write('sessionStorage', key, text || undefined);
  },

  // What the message box keeps beside the draft, such as the target of a reply. It is stored like a draft.
  workIn(channelId) {
    const key = `work.${channelId}`;
    return read('sessionStorage', key, null) ?? read('localStorage', key, null);
  },

  setWorkIn(channelId, work, before) {
    const key = `work.${channelId}`;
    write('localStorage', key, mergedWork(read('localStorage', key), before, work));
    write('sessionStorage', key, work);
  },

  // Tells the other tabs of a draft that was sent. A BroadcastChannel could overtake the removal of the stored draft.
  announceSent(draft) { for (const value of [draft, undefined]) write('localStorage', 'sent', value); },

  // The channels with a draft or an unfinished edit.
  get unfinishedChannelIds() {
    return [...new Set(STORAGES.flatMap((storage) => ['draft.', 'work.'].flatMap((prefix) => below(scoped(prefix), keysIn(storage)))))];
  },

  // Gives a channel's drafts, positions and settings to its new id. Two drafts are joined. Returns whether there were any.
  moveChannel(oldId, newId) {
    const hasDrafts = this.unfinishedChannelIds.includes(oldId);
    for (const storage of STORAGES) {
      for (const [prefix, join] of [['draft.', joinedDrafts], ['work.', joinedWork]]) {
        const [found, present] = [oldId, newId].map((channelId) => read(storage, prefix + channelId));
        if (found === undefined) continue;
        write(storage, prefix + newId, present ? join(found, present) : found);
        write(storage, prefix + oldId, undefined);
      }
      if (read(storage, 'channel', '') === oldId) write(storage, 'channel', newId);
      for (const name of BY_CHANNEL) {
        const map = read(storage, name, {});
        if (keyOf(oldId) in map) write(storage, name, put(put(map, oldId, undefined), newId, map[keyOf(newId)] ?? map[keyOf(oldId)]));
      }
    }
    parsed.clear();
    return hasDrafts;
  },

  // Erases the drafts, positions and settings of the channels for whose id `isLost` is true.
  forgetChannels(isLost) {
    for (const storage of STORAGES) {
      for (const prefix of ['draft.', 'work.'].map(scoped)) {
        for (const channelId of below(prefix, keysIn(storage)).filter(isLost)) writeKey(storage, prefix + channelId, undefined);
      }
      if (isLost(read(storage, 'channel', ''))) write(storage, 'channel', undefined);
      for (const name of BY_CHANNEL) {
        const entries = Object.entries(read(storage, name, {}));
        const kept = entries.filter(([key]) => !isLost(key.slice(1)));
        if (kept.length < entries.length) write(storage, name, Object.fromEntries(kept));
      }
    }
    parsed.clear();
  },

  // Returns whether there are drafts that are lost with the page.
  get hasUnstoredDrafts() {
    return below('localStorage/', unstored.keys()).some((key) => isUnfinished(nameOf(key)) && readKey('localStorage', key));
  },
};

memory.followName();
