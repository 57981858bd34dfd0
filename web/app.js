// The web UI: creates its parts and connects them. A part gets what it needs as arguments, and follows the
// store. docs/design/web.md describes the folders. The exports are for the browser's console and the tests.
import { watchVersion } from './lib/version_watch.js'; // listens while the catalog loads
import './languages/document.js';
import { Status, connect } from './raftogram.js';
import { AccountControls } from './accounts/account_controls.js';
import { AdminControls } from './admin/admin_controls.js';
import { Apps } from './apps/apps.js';
import { takeHits } from './keywords/keywords.js';
import { Attention } from './attention/attention.js';
import { forgetHiddenFiles, startAttachments } from './files/attachments.js';
import { enterCall, startCalls } from './calls/entry.js';
import { Channels } from './channels/channels.js';
import { ClusterHealth } from './cluster/cluster_health.js';
import { ClusterPanel } from './cluster/cluster_panel.js';
import { ClusterState } from './cluster/cluster_state.js';
import { CommandRunner } from './compose/command_runner.js';
import { Composer } from './compose/composer.js';
import { Conversations } from './channels/conversations.js';
import { Departures } from './channels/departures.js';
import { Details } from './channels/details.js';
import { directory } from './people/directory.js';
import { startCustomers } from './end_users/customers_start.js';
import { startDrafts } from './drafts/drafts_start.js';
import { byId, closeOnBackdrop, setText } from './lib/dom.js';
import { explain, explainRefusal } from './lib/errors.js';
import { groups } from './groups/known_groups.js';
import { Login } from './accounts/login.js';
import { memory } from './lib/memory.js';
import { makeMenu, showMenu } from './lib/menu.js';
import { MessageActions } from './messages/message_actions.js';
import { withPreviews } from './messages/message_links.js';
import { NoticeSettings } from './channels/notice_settings.js';
import { OfflineCopy } from './offline/offline_copy.js';
import { loadSession } from './accounts/session.js';
import { dropSecondClicks } from './lib/second_click.js';
import { onDemand } from './lib/on_demand.js';
import { onRestDue } from './lib/rest.js';
import { organization } from './organization/organization.js';
import { customEmoji } from './markup/emoji_element.js';
import { Outbox } from './compose/outbox.js';
import { OutboxView } from './compose/outbox_view.js';
import { People } from './people/people.js';
import { Person } from './people/person.js';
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
import { outgoing, startMarks } from './writing/marks.js';
import { followViewport } from './lib/viewport.js';
import { Welcome } from './channels/welcome.js';
import { showBanner, showClusterNews, startClusterBanner } from './shell/cluster_banner.js';
import { startFileCache } from './shell/file_cache.js';
import { startKeys } from './shell/keys.js';
import { goTo, isNarrow, placeInAddress, showChannel, showList, startNavigation } from './shell/navigation.js';
import { notices, startNotifying } from './shell/notifying.js';
import { startNoticeRows } from './shell/notice_rows.js';
import { startObstacleNotice } from './shell/obstacle_notice.js';
import { startOpenChannel } from './shell/open_channel.js';
import { showStorageWarning } from './shell/storage_warning.js';
import { setTheme, startThemeSwitch } from './shell/theme_switch.js';
import { startTitle } from './shell/title.js';
import { afterChange, flush } from './store/effects.js';
import { restore, session, store, tab } from './store/state.js';
import { startActions } from './shell/action_kinds.js';
import { startAlerts } from './shell/alerts.js';
import { startInvitation } from './shell/notice_invitation.js';
import { startHeldCalls } from './shell/held_notices.js';
import { listProvisional, openProvisional, startProvisional } from './shell/provisional_directs.js';
import { actions } from './store/actions.js';
import { forgetUnread, startUnread } from './unread/unread.js';
import { scheduledChanged, startScheduled, withScheduler } from './scheduled/scheduled.js';
import { startViews, withViews } from './views/views_start.js';
import { showUnsentLink } from './shell/unsent_link.js';
import { commaList, t } from './languages/translate.js';

export { memory, restore, store };

const login = new Login({ onLock: () => lock(), onResume: () => resume(), unsentCount: () => outbox.unsentCount + actions.deferredCount });
// Under a path prefix the page is behind a proxy, which is then its only way to the cluster. The client
// recognises http.public_url by itself.
const ownSocket = new URL('ws', window.location.href.replace(/^http/, 'ws'));
const followPeers = ownSocket.pathname === '/ws';
export const client = connect([ownSocket, ...(followPeers ? memory.nodes : [])], {
  followPeers, clusterId: memory.clusterId, getToken: login.getToken, compress: true, readsEarly: true, adaptsTimeouts: true, finishMs: 70000,
});
client.on('identity', identified);
client.on('hello', ({ wantsToken }) => { if (!wantsToken) identified({ subject: '' }); });
onRestDue(() => groups.refresh());
const clusterState = new ClusterState({ client });
const health = new ClusterHealth({ client, mayAsk: () => tab.isIdentified && login.allowsOnCluster('status') });

directory.start(client);
organization.start(client);
customEmoji.use = onDemand(() => import('./emoji/custom_emoji.js'), { isOptional: true });
startAttachments(client);
const accounts = new AccountControls({ client, login, onProfileChange: () => people.renamed() });
const admin = new AdminControls({
  client, login, health, goTo, showList, showCluster: () => panel.open(), isMemberOf: (channelId) => channels.isListed(channelId),
});
const person = new Person({ memory, showLogin: () => accounts.showOwn() });
afterChange(() => person.name, personChanged);
const people = new People({
  client, person, onMention: mention, onDirect: (name) => conversations.startDirect([name]),
  mayDirect: () => login.allowsOnConversations('create'), openChannel: () => channels.open,
});
const marks = new ReadMarks({ client, person });
const noticeSettings = new NoticeSettings();
export const copy = new OfflineCopy({ client, login, storedSession: loadSession });
copy.restored.then(() => channels.unread.forEach(({ channelId }) => channels.recount(channelId))); // some were read offline

export const timeline = new Timeline({
  copy,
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
  onRead: (channelId, sequence) => channels.readTo(channelId, sequence),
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
  },
});
const outbox = new Outbox({
  client,
  memory,
  isShown: (channelId, sequence) => timeline.channelId === channelId && sequence <= timeline.latest,
  onChange: () => outboxChanged(),
  address: addressMessage,
  open: (channelId) => openProvisional(parts, channelId),
  onStored: (channelId) => channels.recount(channelId),
  onScheduled: scheduledChanged,
  onMoved: moved,
  onRefused: (entry, error) => {
    const { kind, channelId } = entry;
    if (error.code === Status.PERMISSION_DENIED) client.refreshIdentity(); // a reloaded configuration is not announced
    if (kind) changeFailed(entry, error, outbox.isInDoubt(entry));
    else if (channelId !== timeline.channelId) alertAbout(placeOfEntry(entry), explainRefusal(entry.sendUnixMs ? t('Your message was not scheduled.') : t('Your message was not sent.'), explain(error), outbox.isInDoubt(entry)));
  },
});
const channels = new Channels({
  client,
  memory,
  marks,
  person,
  wantsJoined: () => attention.isOn,
  hasUnsentIn: (channelId) => outbox.entriesIn(channelId).length > 0 || outbox.channelIds.includes(channelId),
  onUpdate: (channelId) => conversations.updated(channelId),
  onLost: forget,
  onGone: withdraw,
  onMoved: moved,
  onWatched: (changes) => {
    apps.watched(changes);
    takeHits(client, changes);
  },
});
const apps = new Apps({ client, channels, timeline });
const conversations = new Conversations({ client, login, channels, goTo });
const attention = new Attention({
  client, login, channels, conversations, timeline, goTo, onTheme: setTheme, openTrash: () => trash.open(), editInBox: () => composer.drafts?.edit,
});
threads.areApart = () => attention.isOn;
references.channelIdOf = (word) => channels.idOf(word);
references.isInGroup = (groupId, userId) => groups.includes(groupId, userId);
const sidebar = new Sidebar({ client, channels, attention, conversations });
const trash = new TrashControls({ client, channels, conversations, goTo, tell: (text, undo) => sidebar.tell(text, undo) });
new Welcome({ client, login, channels }); // eslint-disable-line no-new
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
  client, login, channels, conversations, attention, noticeSettings, people, timeline, sidebar, trash, goTo, onMoved: moved,
});
const search = new SearchControls({ client, channels, timeline, person, ask: openSearchBox });
/** @type {CommandRunner} */
const commands = new CommandRunner({ client, login, channels, details, search, bots: apps.commands, withScheduler, send: sendTyped, goTo, onProfileChange: () => people.renamed(),
  enterCall: (channelId) => enterCall(parts, channelId) },
  (channelId) => openProvisional(parts, channelId));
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
  onDraft: () => showStorageWarning(parts),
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
let previews = null;
timeline.rows.preview = (box) => withPreviews(({ LinkPreviews }) => {
  previews ??= new LinkPreviews({ client, channels, timeline, tails: copy.tails });
  previews.show(box);
});
const forwardSheets = ['./lib/dialogs.css', './attention/attention.css', './forward/forward.css'].map((path) => new URL(path, import.meta.url));
const withForward = onDemand(() => import('./forward/forward_dialog.js'), { sheet: forwardSheets });
const onRemind = (address) => withScheduler((scheduler) => scheduler.remindOf(address));
new MessageActions({ timeline, composer, change, onRemind, withViews, onForward: forward, onFlag: (flag, sequence) => attention.toggle(flag, sequence) }); // eslint-disable-line no-new
// Not on demand: people open it when the node that serves these files has failed.
const panel = new ClusterPanel({ client, getToken: login.getPeerToken });

const withSwitcher = onDemand(() => import('./channels/switcher.js'), { sheet: new URL('./channels/switcher.css', import.meta.url) });
let switcher = null;

function openSearchBox(words) {
  whileLoading(withSwitcher, t('Find channels, people and messages'), (module, typed) => {
    switcher = module;
    switcher.toggleSwitcher({ client, login, channels, conversations, timeline, person, people, search, apps, goTo }, { ...typed, words });
  });
}

// Takes a node's word on who the user is. For another subject the channel is opened again, with that
// subject's draft and position.
function identified(identity) {
  const isOther = identity.subject !== memory.subject;
  if (session.identity && session.identity.subject !== identity.subject) restore({}); // another user's copy
  if (isOther && login.subject !== '') { // the page is full of what the previous user could see
    lock();
    client.close();
    memory.subject = identity.subject;
    window.location.reload();
    return;
  }
  const wasLocked = tab.isLocked;
  tab.isLocked = false;
  byId('app').hidden = false;
  if (isOther) {
    timeline.close();
    marks.forget();
    memory.subject = identity.subject;
  }
  session.hello = { ...client.hello, unixMs: 0 }; // or each connection would redraw its readers
  login.learn(identity);
  person.refresh();
  accounts.loginChanged();
  outbox.identified();
  outbox.loaded.then(() => showClusterNews(parts));
  if (!tab.health || !login.allowsOnCluster('status')) queueMicrotask(() => health.poll());
  if (isOther || wasLocked || placeInAddress().fileId !== undefined) queueMicrotask(showChannel); // after personChanged()
}

// Shows the chat of the same user again, before a node has confirmed the login.
function resume() {
  tab.isLocked = false;
  byId('app').hidden = false;
  showChannel();
}

// Takes the chat off the screen until a node has accepted a login.
export function lock() {
  for (const dialog of document.querySelectorAll('dialog:modal')) dialog.close();
  tab.isLocked = true;
  byId('app').hidden = true;
  timeline.close();
  outboxView.show(null);
  composer.show(null);
  for (const id of ['announcer', 'versions-list', 'news-text']) byId(id).replaceChildren();
  for (const id of ['news', 'change-error']) byId(id).hidden = true;
  sidebar.tell('');
  notices?.forget(() => true);
  composer.forgetFiles(() => true);
  clearAlerts();
  search.panel?.clear();
  attention.clear();
  apps.forget(() => true);
  queueMicrotask(forgetHiddenFiles);
  flush();
}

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
  copy.tails.drop(isGone);
  notices?.forget(isGone);
  composer.forgetFiles(isGone);
  search.panel?.forget(isGone);
  previews?.forget(isGone);
  sidebar.forget(isGone);
  queueMicrotask(forgetHiddenFiles); // after the caller has taken the messages away
  attention.forget(isGone);
  forgetUnread(isGone);
  apps.forget(isGone);
  switcher?.refreshSwitcher();
}

function moved(oldId, newId) {
  copy.tails.drop((channelId) => channelId === oldId);
  departures.moved(oldId, newId);
}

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
    attention.attempt(t('You have not joined.'), () => attention.join(message.channelId));
  }
  return true;
}

function forward(subject) {
  if (person.name) whileLoading(withForward, t('Forward to'), ({ openForward }, typed) => openForward(parts, subject, sendTyped, typed));
  else person.ask(() => forward(subject));
}

function sendTyped(message) { return send({ ...message, text: outgoing(message.text) }); }

// Resolves the names in an entry of the outbox, and reports those that notify nobody.
async function addressMessage(entry, text) {
  if (!attention.isOn) return {};
  const { content, doubts } = await addressed(text);
  const place = entry.channelId === timeline.channelId ? composer.place : placeOfEntry(entry);
  const names = commaList(doubts.slice(0, 8));
  if (doubts.length > 8) composer.tell(place, t('In your message, {names} and others notified nobody. To mention somebody, type @ and choose from the list.', { names }));
  else if (doubts.length > 0) composer.tell(place, t('In your message, {names} notified nobody. To mention somebody, type @ and choose from the list.', { names }));
  return content;
}

function placeOfEntry({ channelId, inThread, targetSequence }) { return { channelId, thread: inThread ? targetSequence : 0 }; }

// Returns whether the edit was accepted.
function edit({ original, ...edited }) {
  const { text } = edited;
  if (attention.holdsBack(text, () => composer.submit(), original)) return false;
  change({ ...edited, kind: 'EDIT' });
  attention.warn(text, true);
  return true;
}

// Sends an edit, a deletion or a reaction.
function change(message) {
  if (!person.name) {
    person.ask(() => change(message));
    return;
  }
  byId('change-error').hidden = true;
  outbox.add({ ...message, channelId: timeline.channelId, authorId: person.name });
}

// Reports it above the messages, because the user may be far from the outbox.
function changeFailed({ kind }, error, isInDoubt) {
  const failure = { EDIT: t('The edit was not stored.'), DELETE: t('The deletion was not stored.'), REACTION: t('The reaction was not stored.') }[kind];
  setText(byId('change-error-text'), explainRefusal(failure, explain(error), isInDoubt));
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

function outboxChanged() {
  listProvisional(parts);
  outboxView.render();
  showBanner(parts);
  composer.isFull = outbox.isFull;
  showStorageWarning(parts);
  showUnsentLink(parts);
}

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

for (const button of document.querySelectorAll('[data-closes]')) {
  button.addEventListener('click', () => byId(button.dataset.closes).close());
}
document.querySelectorAll('dialog:not(.menu)').forEach(closeOnBackdrop);

for (const id of ['switcher-button', 'search-button']) byId(id).addEventListener('click', () => openSearchBox());
makeMenu(byId('account-menu'));
byId('account-button').addEventListener('click', () => showMenu(byId('account-menu'), byId('account-button')));
byId('trash-button').addEventListener('click', () => trash.open());
document.addEventListener('click', (event) => {
  const groupId = event.target.closest('a[data-group]')?.dataset.group;
  if (!groupId) return;
  event.preventDefault();
  event.stopPropagation(); // a message would follow the link, to a person's card
  withGroupCard(({ openGroupCard }) => openGroupCard(groupId, (userId) => people.open(userId)));
}, { capture: true });

/** @typedef {typeof parts} Parts */
const parts = {
  client, login, health, panel, person, people, channels, conversations, attention, sidebar, timeline, composer, outbox, outboxView, search, goTo, openSearchBox,
  noticeSettings, details, departures, apps,
};
for (const start of [startActions, startHeldCalls, startProvisional, startAlerts, startInvitation, startObstacleNotice, startUnread]) start(parts);
for (const start of [startNavigation, startOpenChannel, startTitle, startClusterBanner, startNotifying, startKeys, startThemeSwitch, startFileCache]) start(parts);
afterChange(() => tab.connection.shown, () => outboxView.render());
timeline.addEventListener('messages', ({ detail }) => { if (detail.some(({ isImported }) => isImported)) channels.suspectImport(); });
timeline.addEventListener('change', () => outbox.dropShown());
startCalls(parts);
startCustomers(parts);
startDrafts(parts);
startMarks(parts);
startScheduled(parts);
startViews(parts);
watchVersion(client);
watchShares(composer);
followViewport();
dropSecondClicks();
startNoticeRows();
login.start(client);
showChannel();
