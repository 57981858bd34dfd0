// The web UI: creates its parts and connects them. A part gets what it needs as arguments, and reports through
// callbacks. docs/design/web.md describes the folders. The exports are for the browser's console and the tests.
import { Status, connect } from './raftogram.js';
import { AccountControls } from './accounts/account_controls.js';
import { AdminControls } from './admin/admin_controls.js';
import { Apps } from './apps/apps.js';
import { Attention } from './attention/attention.js';
import { forgetHiddenFiles, openFile, startAttachments } from './files/attachments.js';
import { labelOf } from './people/channel_names.js';
import { Channels } from './channels/channels.js';
import { ClusterHealth } from './cluster/cluster_health.js';
import { ClusterPanel } from './cluster/cluster_panel.js';
import { ClusterState } from './cluster/cluster_state.js';
import { CommandRunner } from './compose/command_runner.js';
import { Composer } from './compose/composer.js';
import { isOfInputMethod } from './lib/composition.js';
import { Conversations } from './channels/conversations.js';
import { Departures } from './channels/departures.js';
import { Details } from './channels/details.js';
import { directory } from './people/directory.js';
import { byId, closeOnBackdrop, make, perFrame, setText } from './lib/dom.js';
import { explain, plural } from './lib/format.js';
import { groups } from './groups/known_groups.js';
import { isGuest } from './guests/guests.js';
import { Login } from './accounts/login.js';
import { finishLogout } from './accounts/logout.js';
import { memory } from './lib/memory.js';
import { makeMenu, showMenu } from './lib/menu.js';
import { MessageActions } from './messages/message_actions.js';
import { threadInAddress } from './messages/message_rows.js';
import { linkChannels } from './messages/message_view.js';
import { NoticeSettings, areNoticesOn } from './channels/notice_settings.js';
import { loadAll, loadAllWhenActive, onDemand } from './lib/on_demand.js';
import { organization } from './organization/organization.js';
import { Outbox } from './compose/outbox.js';
import { OutboxView } from './compose/outbox_view.js';
import { Panel } from './lib/panel.js';
import { People } from './people/people.js';
import { Person } from './people/person.js';
import { Push } from './push/push.js';
import { ReadMarks } from './channels/read_marks.js';
import { references } from './references.js';
import { SearchControls } from './search/search_controls.js';
import { alertAbout, clearAlerts } from './compose/send_alerts.js';
import { watchShares } from './share/shares.js';
import { Sidebar } from './channels/sidebar.js';
import { isMemberChange, threads } from './lib/story.js';
import { whileLoading } from './lib/stand_in.js';
import { Timeline } from './messages/timeline.js';
import { TrashControls } from './trash/trash_controls.js';
import { addressed } from './compose/typed_mentions.js';
import { watchVersion } from './lib/version_watch.js';
import { followViewport } from './lib/viewport.js';
import { Welcome } from './channels/welcome.js';

export { memory };

const login = new Login({ onChange: () => loginChanged(), onLock: () => lock() });
// Under a path prefix the page is behind a proxy, which is then its only way to the cluster. The client
// recognises http.public_url by itself.
const ownSocket = new URL('ws', window.location.href.replace(/^http/, 'ws'));
const followPeers = ownSocket.pathname === '/ws';
export const client = connect([ownSocket, ...(followPeers ? memory.nodes : [])], {
  followPeers, clusterId: memory.clusterId, getToken: login.getToken, compress: true, readsEarly: true, adaptsTimeouts: true,
});
client.on('identity', identified);
client.on('hello', ({ wantsToken }) => { if (!wantsToken) identified({ subject: '' }); });
const isNarrow = window.matchMedia('(max-width: 760px)');
const clusterState = new ClusterState({ client, onChange: () => clusterChanged() });
const health = new ClusterHealth({ client, mayAsk: () => isIdentified && login.allowsOnCluster('status') });
health.addEventListener('change', showClusterSign);

directory.start(client);
organization.start(client);
organization.addEventListener('change', () => (byId('app').hidden ? showLockedTitle() : channelsChanged()));
startAttachments(client);
const accounts = new AccountControls({ client, login, unsentCount: () => outbox.unsentCount, onProfileChange: () => people.renamed() });
const admin = new AdminControls({
  client, login, health, goTo, showCluster: () => panel.open(), isMemberOf: (channelId) => channels.isListed(channelId),
});
const person = new Person({ memory, onChange: () => personChanged(), showLogin: () => accounts.showOwn() });
const people = new People({
  client, person, onMention: mention, onDirect: (name) => conversations.startDirect([name]),
  mayDirect: () => login.allowsOnConversations('create'), onPresence: () => details.follow(),
});
const marks = new ReadMarks({ client, person });
const withNotices = onDemand(() => import('./channels/notices.js'), { isOptional: true });
let notices = null; // until they are turned on
const push = new Push(client);
const noticeSettings = new NoticeSettings({ onChange: () => channelsChanged() });

export const timeline = new Timeline({
  firstChannelId: placeInAddress().channelId,
  client,
  memory,
  person,
  people,
  marks,
  // Where nobody asks who calls, nobody moderates.
  allows: (right) => (right !== 'moderate' || login.subject !== '') && conversations.allows(right, timeline.channelId),
  visibleFrom: () => conversations.visibleFrom,
  channelOf: (channelId) => channels.get(channelId),
  inboxChanges: () => channels.inbox.changes,
  onRead: (channelId, sequence) => {
    memory.setRead(channelId, sequence);
    marks.read(channelId, sequence);
    channels.saw(channelId, sequence);
  },
  onMarked: (channelId) => channels.recount(channelId),
  onMoved: moved,
  onDelivered: (messages) => {
    const own = messages.filter((message) => memory.isOwn(message));
    const neverUnread = [...own, ...messages.filter(isMemberChange)];
    if (neverUnread.length > 0) memory.addOwn(timeline.channelId, neverUnread.map(({ sequence }) => Number(sequence)));
    outbox.delivered(messages.filter((message) => memory.isOfBrowser(message)));
    if (messages.length > 0) channels.saw(timeline.channelId, Number(messages.at(-1).sequence));
  },
  onEnded: (isUnreadable) => {
    const { channelId, isMissing } = timeline;
    if (isMissing && !channels.get(channelId) && channels.isPrivate(channelId)) forget((other) => other === channelId);
    if (isUnreadable) withdraw((other) => other === channelId);
    if (isMissing) channels.remove(channelId);
    client.refreshIdentity(); // the permissions may have changed
    channelsChanged();
  },
});
const outbox = new Outbox({
  client,
  memory,
  isShown: (channelId, sequence) => timeline.channelId === channelId && sequence <= timeline.latest,
  onChange: () => outboxChanged(),
  address: addressMessage,
  onStored: (channelId) => channels.recount(channelId),
  onMoved: moved,
  onRefused: (entry, error) => {
    const { kind, channelId } = entry;
    if (error.code === Status.PERMISSION_DENIED) client.refreshIdentity(); // a reloaded configuration is not announced
    if (kind) changeFailed(kind, error);
    else if (channelId !== timeline.channelId) alertAbout(placeOfEntry(entry), `Your message was not sent: ${explain(error)}.`);
  },
});
const channels = new Channels({
  client,
  memory,
  marks,
  person,
  wantsJoined: () => attention.isOn,
  hasUnsentIn: (channelId) => outbox.entriesIn(channelId).length > 0,
  isSendingIn: (channelId) => outbox.isSendingIn(channelId),
  onChange: () => channelsChanged(),
  onUpdate: (channelId) => conversations.updated(channelId),
  onLost: forget,
  onGone: withdraw,
  onMoved: moved,
  onWatched: (changes) => apps.watched(changes),
});
const apps = new Apps({ client, channels, timeline });
const conversations = new Conversations({
  client,
  login,
  channels,
  goTo,
  onMembers: () => details.follow(),
  onVisibleFrom: () => {
    timeline.redraw();
    timeline.scheduleSettle();
    channelsChanged();
  },
});
const attention = new Attention({
  client, login, channels, conversations, timeline, goTo, onChange: () => channelsChanged(), onTheme: setTheme, openTrash: () => trash.open(),
});
threads.areApart = () => attention.isOn;
references.channelIdOf = (word) => channels.idOf(word);
references.isInGroup = (groupId, userId) => groups.includes(groupId, userId);
groups.onChange(perFrame(() => timeline.redraw()));
const sidebar = new Sidebar({ client, channels, attention, onChange: () => channelsChanged() });
const trash = new TrashControls({ client, channels, conversations, goTo, tell: (text, undo) => sidebar.tell(text, undo) });
const welcome = new Welcome({ client, login, channels });
const withChannelDialog = onDemand(() => import('./channels/channel_dialog.js'), { sheet: new URL('./lib/dialogs.css', import.meta.url) });
let channelDialog = null;
const channelDialogOptions = {
  client,
  login,
  trash,
  onCreated: (channel, isNew) => {
    channels.add(channel, isNew);
    goTo(channel.channelId);
  },
};
const details = new Details({
  client, login, channels, conversations, attention, noticeSettings, people, timeline, sidebar, trash, goTo, onMoved: moved, onChange: () => channelsChanged(),
});
const search = new SearchControls({ client, channels, timeline, person, ask: openSearchBox });
const commands = new CommandRunner({ client, login, channels, details, search, bots: apps.commands, send, goTo, onProfileChange: () => people.renamed() });
const composer = new Composer({
  client,
  memory,
  timeline,
  person,
  files: outbox.files,
  commands,
  maySend,
  onSend: send,
  onEdit: edit,
  onType: () => people.type(),
  onDraft: () => keepingChanged(),
});
const withSuggestions = onDemand(() => import('./compose/suggestions.js'), { isOptional: true });
let suggestions = null;
const commandsOf = (begun, onMore) => commands.choices(begun, composer.place.thread !== 0, onMore);
byId('composer-text').addEventListener('input', () => withSuggestions(({ Suggestions }) => {
  suggestions ??= new Suggestions({ client, channels, conversations, timeline, person, commandsOf });
}));
const outboxView = new OutboxView({ outbox, clusterState, timeline, composer });
const departures = new Departures({ client, channels, timeline, outbox, composer, sidebar, attention, showChannel });
const withGroupCard = onDemand(() => import('./groups/group_card.js'), { sheet: new URL('./lib/dialogs.css', import.meta.url) });
const withThreadPanel = onDemand(() => import('./messages/thread_panel.js'), { sheet: new URL('./messages/thread_panel.css', import.meta.url) });
let threadPanel = null;
const withPreviews = onDemand(() => import('./messages/link_previews.js'), { sheet: new URL('./messages/link_previews.css', import.meta.url), isOptional: true });
let previews = null;
timeline.rows.preview = (box) => withPreviews(({ LinkPreviews }) => {
  previews ??= new LinkPreviews({ client, channels, timeline });
  previews.show(box);
});
new MessageActions({ timeline, composer, change, onFlag: (flag, sequence) => attention.toggle(flag, sequence) }); // eslint-disable-line no-new
// Not on demand: people open it when the node that serves these files has failed.
const panel = new ClusterPanel({ client, getToken: login.getPeerToken });

const withSwitcher = onDemand(() => import('./channels/switcher.js'), { sheet: new URL('./channels/switcher.css', import.meta.url) });
let switcher = null;

function openSearchBox(words) {
  whileLoading(withSwitcher, 'Find channels, people and messages', (module, typed) => {
    switcher = module;
    switcher.toggleSwitcher({ client, login, channels, conversations, timeline, person, people, search, goTo }, { ...typed, words });
  });
}

let isIdentified = false;

// Takes a node's word on who the user is. For another subject the channel is opened again, with that
// subject's draft and position.
function identified(identity) {
  const isOther = identity.subject !== memory.subject;
  if (isOther && login.subject !== '') { // the page is full of what the previous user could see
    lock();
    client.close();
    memory.subject = identity.subject;
    window.location.reload();
    return;
  }
  const wasLocked = byId('app').hidden;
  byId('app').hidden = false;
  if (isOther) {
    timeline.close();
    marks.forget();
    memory.subject = identity.subject;
  }
  login.learn(identity);
  outbox.identified();
  outbox.loaded.then(showClusterNews);
  isIdentified = true;
  if (!health.current || !login.allowsOnCluster('status')) queueMicrotask(() => health.poll());
  if (isOther || wasLocked || placeInAddress().fileId !== undefined) queueMicrotask(showChannel); // after personChanged()
}

// Takes the chat off the screen until a node has accepted a login.
export function lock() {
  for (const dialog of document.querySelectorAll('dialog:modal')) dialog.close();
  byId('app').hidden = true;
  timeline.close();
  outboxView.show(null);
  composer.show(null);
  for (const id of ['announcer', 'versions-list', 'news-text']) byId(id).replaceChildren();
  for (const id of ['banner', 'news', 'change-error']) byId(id).hidden = true;
  composer.allow({ isAllowed: true, label: '' });
  sidebar.clear();
  conversations.show(null, false);
  details.show(undefined);
  people.clear();
  notices?.forget(() => true);
  composer.forgetFiles(() => true);
  clearAlerts();
  search.panel?.clear();
  attention.clear();
  apps.forget(() => true);
  queueMicrotask(forgetHiddenFiles);
  showLockedTitle();
}

function showLockedTitle() { document.title = organization.name; }

// Erases what the page shows and stores of private channels that the user can no longer read. The open one
// stays open, empty: otherwise the rest of a sentence would be typed into another channel.
function forget(isLost) {
  departures.losing(isLost);
  timeline.lose(isLost);
  memory.forgetChannels(isLost);
  outbox.discardIn(isLost);
  withdraw(isLost);
  if (timeline.channelId === null || !isLost(timeline.channelId)) return;
  composer.show(timeline.channelId);
  details.close();
  byId('confirm-dialog')?.close();
}

// Takes what is shown of channels outside the timeline off the screen. This is also for public ones that were deleted
// or may no longer be read, whose drafts stay.
function withdraw(isGone) {
  departures.withdrawn(isGone);
  notices?.forget(isGone);
  composer.forgetFiles(isGone);
  search.panel?.forget(isGone);
  previews?.forget(isGone);
  sidebar.forget(isGone);
  queueMicrotask(forgetHiddenFiles); // after the caller has taken the messages away
  attention.forget(isGone);
  apps.forget(isGone);
  switcher?.refreshSwitcher();
}

function moved(oldId, newId) { departures.moved(oldId, newId); }

function rightsInOpenChannel() {
  const { channelId } = timeline;
  return { channelId, granted: ['read', 'send', 'moderate', 'post', 'curate'].filter((right) => channelId !== null && conversations.allows(right, channelId)) };
}

let rights = rightsInOpenChannel(); // as last shown

function followRights() {
  const before = rights;
  rights = rightsInOpenChannel();
  if (before.channelId !== rights.channelId || before.granted.join() === rights.granted.join()) return;
  if (rights.granted.includes('read') && !before.granted.includes('read')) timeline.retry();
  timeline.redraw();
}

// A reloaded configuration is not announced. Somebody who may not write here would never find out by trying.
const RIGHTS_POLL_MS = 5000;
const RIGHTS_POLLS_IF_ALLOWED = 12; // only every twelfth is made then
let rightsPolls = 0;

function refreshRights() { if (!document.hidden && !byId('app').hidden) client.refreshIdentity(); }

setInterval(() => {
  rightsPolls += 1;
  const isDenied = rights.channelId === null || !['read', 'send'].every((right) => rights.granted.includes(right));
  if (isDenied || rightsPolls % RIGHTS_POLLS_IF_ALLOWED === 0) refreshRights();
}, RIGHTS_POLL_MS);
document.addEventListener('visibilitychange', refreshRights);

// What no role allows is not offered.
function loginChanged() {
  person.loginChanged();
  admin.loginChanged();
  accounts.loginChanged();
  for (const id of ['cluster-button', 'cluster-chip']) byId(id).disabled = !login.allowsOnCluster('status');
  followRights();
  channelsChanged();
}

// ---- which channel ------------------------------------------------------------------------------

// #channel, or #channel/123 for one of its messages, or #/@name for a person, or #file=ID.
function placeInAddress() {
  if (window.location.hash.startsWith('#file=')) return { channelId: '', sequence: 0, name: '', fileId: window.location.hash.slice(6) };
  const [channelId, rest = ''] = window.location.hash.slice(1).split('/');
  try {
    const name = rest.startsWith('@') ? decodeURIComponent(rest.slice(1)) : '';
    return { channelId: decodeURIComponent(channelId), sequence: Number(rest) || 0, name };
  } catch {
    return { channelId: '', sequence: 0, name: '' };
  }
}

// The address names the channel, so that the back button and links of the browser work.
function showChannel() {
  if (byId('app').hidden) return;
  const { channelId, sequence, name, fileId } = placeInAddress();
  if (fileId !== undefined) {
    if (!isIdentified) return; // the address must outlast the login
    goTo(timeline.channelId ?? '', { replace: true });
    openFile({ fileId });
    return;
  }
  if (name !== '') {
    goTo(timeline.channelId ?? memory.channel, { replace: true });
    people.open(name);
    return;
  }
  byId('app').classList.toggle('has-channel', channelId !== '');
  Panel.followAddress();
  if (channelId === (timeline.channelId ?? '')) {
    if (sequence > 0) timeline.goTo(sequence);
    channelsChanged();
    return;
  }
  if (channelId === '') {
    timeline.close();
  } else {
    memory.channel = channelId;
    timeline.open(channelId);
    if (sequence > 0) timeline.goTo(sequence);
  }
  channels.select(channelId);
  sidebar.select(channelId);
  outboxView.show(channelId || null);
  outbox.show(channelId || null);
  channelsChanged();
  composer.show(timeline.channelId); // without one in the address, channelsChanged() may have chosen one
  search.panel?.offerScopes();
}

function goTo(channelId, { replace = false } = {}) {
  const address = `#${encodeURIComponent(channelId)}`;
  if (replace) window.history.replaceState(null, '', address);
  else window.history.pushState(null, '', address);
  showChannel();
}

// Without a channel in the address, the last open channel is opened, or a default one, or the first
// of the list. A phone shows the list instead.
function chooseChannel() {
  const { channelId, fileId } = placeInAddress();
  if (channelId !== '' || fileId !== undefined || isNarrow.matches || !channels.isLoaded) return;
  const last = memory.channel;
  const { sorted } = channels;
  const fallback = sorted.find(({ isDefault }) => isDefault) ?? sorted.find(({ isDirect }) => !isDirect) ?? sorted[0];
  const first = channels.isListed(last) ? last : fallback?.channelId;
  if (first !== undefined) goTo(first, { replace: true });
}

function channelsChanged() {
  if (byId('app').hidden) return;
  conversations.offer();
  byId('new-channel-button').hidden = !login.mayAllow('create') && !conversations.mayCreatePrivate;
  byId('trash-button').hidden = !conversations.mayGovernSome;
  departures.search();
  sidebar.render();
  chooseChannel();
  // Another user has created it meanwhile.
  if (timeline.isMissing && channels.get(timeline.channelId)) timeline.retry();
  const { channelId } = timeline;
  const isOpen = channelId !== null;
  const label = isOpen ? labelOf({ name: channels.nameOf(channelId), isPrivate: channels.isPrivate(channelId) }) : '';
  const isThere = isOpen && !timeline.isMissing;
  conversations.show(channelId, isThere);
  people.showOthers(channels.get(channelId));
  followRights();
  attention.show(isThere ? channels.get(channelId) : undefined);
  const reason = timeline.isMissing ? '' : channels.get(channelId)?.isArchived ? 'This channel is archived.' : 'You do not have permission to write in this channel.';
  composer.allow({ isAllowed: !timeline.isMissing && (!isOpen || rights.granted.includes('send')), label, reason, ...conversations.termsOf(channelId, attention.isOn) });
  byId('composer').hidden = !isOpen;
  byId('timeline').hidden = !isOpen;
  byId('conversation-head').hidden = !isOpen;
  setText(byId('skip-link'), isOpen ? 'Skip to the message box' : 'Skip to the channels');
  welcome.show(isOpen);
  noticeSettings.show();
  details.show(isThere ? channels.get(channelId) : undefined);
  if (channels.isLoaded) push.follow(areNoticesOn(), login.session);
  if (channels.isSwept) push.review(channels);
  if (notices || areNoticesOn()) {
    withNotices(({ Notices }) => {
      notices ??= new Notices({ client, memory, person });
      notices.look(channels.sorted, timeline.channelId);
      if (channels.isSwept) notices.lookInbox(channels);
    });
  }
  linkChannels();
  apps.channelsChanged();
  byId('read-all-button').hidden = !channels.hasUnread && channels.inbox.unread === 0;
  showTitle(isOpen ? `${label} · ` : '');
  if (threadPanel) threadPanel.follow();
  else if (threadInAddress()) withThreadPanel(({ ThreadPanel }) => { threadPanel ??= new ThreadPanel({ client, channels, timeline, composer, attention, person }); });
  timeline.scheduleSettle();
  composer.refresh();
  search.panel?.channelsChanged();
}

// "(12) @2 #general · raftogram": 12 unread messages, 2 of which mention the user.
function showTitle(place) {
  const { unread, mentions } = channels.totals;
  const counts = `${unread > 0 ? `(${unread > 99 ? '99+' : unread}) ` : ''}${mentions > 0 ? `@${mentions} ` : ''}`;
  document.title = `${counts}${place}${organization.name}`;
}

// ---- the state of the cluster -------------------------------------------------------------------

const BANNERS = {
  quorum: 'Too few servers are running. What you write is kept, and sent when enough of them are back.',
  lost: 'The connection is lost. What you write is kept and sent when it is back.',
};

function showClusterSign() {
  const known = clusterState.shown === 'good' ? health.current : null;
  const { level, sign, line, detail } = { ...clusterState.description, ...(known && health.sign && { level: 'warn', sign: health.sign }) };
  for (const id of ['cluster-health', 'cluster-meaning']) setText(byId(id), known?.text ?? '');
  for (const id of ['cluster-dot', 'cluster-chip-dot']) byId(id).dataset.level = level;
  for (const id of ['cluster-sign', 'cluster-chip-line']) setText(byId(id), sign);
  setText(byId('cluster-line'), line);
  setText(byId('cluster-detail'), detail);
}

function clusterChanged() {
  showClusterSign();
  bannerChanged();
  outboxView.render();
}

function bannerChanged() {
  const text = BANNERS[clusterState.shown];
  const count = outbox.waitingCount;
  const waiting = count === 0 ? '' : ` ${plural(count, 'message waits', 'messages wait')}.`;
  byId('banner').hidden = !clusterState.isOutage || byId('app').hidden;
  setText(byId('banner-text'), byId('banner').hidden ? '' : text + waiting);
  byId('banner-button').hidden = clusterState.shown !== 'lost';
}

client.on('hello', (hello) => {
  if (hello.clusterId) memory.clusterId = hello.clusterId;
  memory.nodes = client.isProxied ? [] : client.nodes.map(({ url }) => url);
});

let isReloading = false;
client.on('clusterChanged', async ({ current }) => {
  isReloading = true;
  if (current) memory.clusterId = current; // `hello` comes only after a login
  memory.forgetPlaces();
  memory.hasClusterChanged = true;
  await outbox.failOthers(current);
  window.location.reload();
});

// Shows where the messages are that the other cluster never received: the list may lack those
// channels.
function showClusterNews() {
  if (!memory.hasClusterChanged || isReloading) return;
  memory.hasClusterChanged = false;
  const links = [...outbox.failed].flatMap(([channelId, count], i) => [
    i === 0 ? '' : ', ', `${plural(count, 'message')} in `,
    make('a', { href: `#${encodeURIComponent(channelId)}` }, '#', make('bdi', {}, channelId)),
  ]);
  if (links.length === 0) return;
  byId('news-text').replaceChildren(
    'The chat was restored from a backup, or set up anew. These were not sent: ', ...links, '.');
  byId('news').hidden = false;
}

byId('news-button').addEventListener('click', () => { byId('news').hidden = true; });
window.addEventListener('online', () => client.wake());
document.addEventListener('visibilitychange', () => { if (!document.hidden) client.wake(); });
byId('banner-button').addEventListener('click', () => client.wake());
for (const id of ['cluster-button', 'cluster-chip']) byId(id).addEventListener('click', () => panel.open());

// ---- writing ------------------------------------------------------------------------------------

function mention(name) {
  if (isNarrow.matches) details.close(); // they cover the message box
  composer.mention(name);
}

// Returns whether a text can be sent without a question. Otherwise `again` is called once that is answered.
function maySend(text, again) {
  if (!person.name) person.ask(again);
  return Boolean(person.name) && !attention.holdsBack(text, again);
}

// Returns whether the message was accepted. It is sent under the name that is shown, and its channel need not be open.
function send(message) {
  if (!outbox.add({ ...message, authorId: person.name })) return false;
  if (message.channelId === timeline.channelId) {
    attention.sent(message);
    people.sent();
    timeline.toEnd();
  } else if (attention.isOn && channels.get(message.channelId)?.isJoined === false && !channels.isPrivate(message.channelId) && !message.inThread) {
    attention.attempt('You have not joined', () => attention.join(message.channelId));
  }
  return true;
}

// Resolves the names in an entry of the outbox, and reports those that notify nobody.
async function addressMessage(entry, text) {
  if (!attention.isOn) return {};
  const { content, doubts } = await addressed(text);
  const place = entry.channelId === timeline.channelId ? composer.place : placeOfEntry(entry);
  if (doubts.length > 0) composer.tell(place, `In your message, ${doubts.slice(0, 8).join(', ')}${doubts.length > 8 ? ' and others' : ''} notified nobody. To mention somebody, type @ and choose from the list.`);
  return content;
}

function placeOfEntry({ channelId, inThread, targetSequence }) { return { channelId, thread: inThread ? targetSequence : 0 }; }

// Returns whether the edit was accepted.
function edit({ text, targetSequence, original }) {
  if (attention.holdsBack(text, () => composer.submit(), original)) return false;
  change({ kind: 'EDIT', text, targetSequence });
  return true;
}

// Sends an edit, a deletion or a reaction.
function change({ kind, text, targetSequence }) {
  if (!person.name) {
    person.ask(() => change({ kind, text, targetSequence }));
    return;
  }
  byId('change-error').hidden = true;
  outbox.add({ channelId: timeline.channelId, authorId: person.name, kind, text, targetSequence });
}

// Reports it above the messages, because the user may be far from the outbox.
function changeFailed(kind, error) {
  const what = { EDIT: 'The edit', DELETE: 'The deletion', REACTION: 'The reaction' }[kind];
  setText(byId('change-error-text'), `${what} was not stored: ${explain(error)}.`);
  byId('change-error').hidden = false;
}

// Another name reads and writes from now on.
function personChanged() {
  const { channelId } = timeline;
  timeline.personChanged(() => {
    if (memory.subject) return; // see identified()
    marks.finish();
    if (!memory.followName()) return;
    notices?.forget(() => true);
    composer.show(channelId);
  });
  channels.readerChanged();
}

// Messages may be drawn before the cluster has said whether the user has an account, which decides what mentions them.
let lacksAccount = false;
let wasGuest = false;
directory.onChange(() => {
  if (wasGuest !== isGuest()) {
    wasGuest = !wasGuest;
    channelsChanged();
  }
  if (lacksAccount === directory.lacksAccount(person.name)) return;
  lacksAccount = !lacksAccount;
  timeline.redraw();
});

function outboxChanged() {
  outboxView.render();
  bannerChanged();
  composer.isFull = outbox.isFull;
  keepingChanged();
}

// Reports messages that exist only in this page, because the storage of the browser is full or
// forbidden. The browser then asks before it closes the page.
function keepingChanged() {
  const count = outbox.unstoredCount;
  const what = count > 0 ? plural(count, 'message waits', 'messages wait')
    : memory.hasUnstoredDrafts ? 'what you are writing is' : '';
  const notes = [];
  if (what) notes.push(`This browser's storage is full: ${what} in this tab only and would be lost with it. Keep it open.`);
  if (outbox.isFull) notes.push('More messages wait to be sent than can be kept: no other is taken until some are sent or discarded.');
  byId('keeping').hidden = notes.length === 0;
  setText(byId('keeping'), notes.join(' '));
  if (what) window.addEventListener('beforeunload', askBeforeLeaving);
  else window.removeEventListener('beforeunload', askBeforeLeaving);
}

function askBeforeLeaving(event) { event.preventDefault(); }

byId('read-all-button').addEventListener('click', () => {
  channels.readAll();
  attention.readInbox();
});
byId('change-error-button').addEventListener('click', () => { byId('change-error').hidden = true; });

// ---- the rest -----------------------------------------------------------------------------------

for (const id of ['new-channel-button', 'welcome-button']) {
  byId(id).addEventListener('click', () => withChannelDialog(({ ChannelDialog }) => {
    channelDialog ??= new ChannelDialog(channelDialogOptions);
    channelDialog.open({
      mayPublic: login.mayAllow('create'),
      mayPrivate: conversations.mayCreatePrivate,
      mayDefault: attention.isOn && login.mayAllow('manage'),
      isFirst: channels.sorted.every(({ isPrivate }) => isPrivate),
    });
  }));
}

const systemIsDark = window.matchMedia('(prefers-color-scheme: dark)');

function themeChanged() {
  const isDark = (document.documentElement.dataset.theme ?? (systemIsDark.matches ? 'dark' : 'light')) === 'dark';
  setText(byId('theme-button-text'), isDark ? 'Change to the light theme' : 'Change to the dark theme');
  return isDark;
}

function setTheme(theme) {
  document.documentElement.dataset.theme = theme;
  memory.theme = theme;
  themeChanged();
}

byId('theme-button').addEventListener('click', () => {
  const theme = themeChanged() ? 'light' : 'dark';
  setTheme(theme);
  attention.keepTheme(theme);
});
systemIsDark.addEventListener('change', themeChanged);

for (const button of document.querySelectorAll('[data-closes]')) {
  button.addEventListener('click', () => byId(button.dataset.closes).close());
}
document.querySelectorAll('dialog:not(.menu)').forEach(closeOnBackdrop);

const withKeys = onDemand(() => import('./lib/keys_dialog.js'), { sheet: new URL('./lib/dialogs.css', import.meta.url) });
const showKeys = () => withKeys(({ openKeys }) => openKeys());

// On a layout without Latin letters, the key's position counts.
const isKeyK = ({ key, code }) => (/^[a-z]$/i.test(key) ? key.toLowerCase() === 'k' : code === 'KeyK');

document.addEventListener('keydown', (event) => {
  if (isOfInputMethod(event) || byId('app').hidden) return;
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (event.altKey && step && !document.querySelector('dialog[open]')) {
    const channelId = sidebar.neighbour(step);
    if (channelId !== null) goTo(channelId);
    event.preventDefault();
  } else if ((event.ctrlKey || event.metaKey) && !event.shiftKey && !event.altKey && isKeyK(event)) {
    openSearchBox();
    event.preventDefault();
  } else if ((event.ctrlKey || event.metaKey) && event.key === '/' && !document.querySelector('dialog[open]')) {
    showKeys();
    event.preventDefault();
  }
});
for (const id of ['switcher-button', 'search-button']) byId(id).addEventListener('click', () => openSearchBox());
makeMenu(byId('account-menu'));
byId('account-button').addEventListener('click', () => showMenu(byId('account-menu'), byId('account-button')));
byId('keys-button').addEventListener('click', showKeys);
byId('trash-button').addEventListener('click', () => trash.open());
document.addEventListener('click', (event) => {
  const groupId = event.target.closest('a[data-group]')?.dataset.group;
  if (!groupId) return;
  event.preventDefault();
  event.stopPropagation(); // a message would follow the link, to a person's card
  withGroupCard(({ openGroupCard }) => openGroupCard(groupId, (userId) => people.open(userId)));
}, { capture: true });

// The address names the channel, so that a plain link to a part of the page would open another one.
byId('skip-link').addEventListener('click', (event) => {
  event.preventDefault();
  if (timeline.channelId === null) byId('channels').focus();
  else composer.focus();
});

byId('back-button').addEventListener('click', (event) => {
  event.preventDefault();
  goTo('');
});
window.addEventListener('popstate', showChannel);
window.addEventListener('hashchange', showChannel);
isNarrow.addEventListener('change', channelsChanged);

const COMPLETE_AFTER_MS = 5000; // files that are loaded on demand must not compete with the first messages
const firstHello = new Promise((done) => { client.on('hello', done); });

function nameFiles(worker) {
  const files = performance.getEntriesByType('resource').map(({ name }) => name)
    .filter((name) => name.startsWith(window.location.origin));
  worker.postMessage(['./', ...files]);
  setTimeout(() => worker.postMessage({ namedBy: files }), COMPLETE_AFTER_MS);
}

// Has the browser keep the page's files, for when its node is down.
async function keepFiles() {
  await finishLogout();
  await firstHello; // not for a visitor who never logs in
  try {
    const { serviceWorker } = navigator;
    // After an upgrade the previous release's worker is still active, and may not keep this release's files.
    if (serviceWorker.controller) serviceWorker.addEventListener('controllerchange', () => nameFiles(serviceWorker.controller));
    await serviceWorker.register('service_worker.js');
    nameFiles((await serviceWorker.ready).active);
  } catch {
    setTimeout(loadAll, COMPLETE_AFTER_MS); // there is no service worker over plain http, or it is forbidden
  }
}

window.addEventListener('load', keepFiles);
firstHello.then(loadAllWhenActive);
watchVersion(client);
watchShares(composer);
followViewport();
login.start(client);
themeChanged();
clusterChanged();
showChannel();
channelsChanged();
