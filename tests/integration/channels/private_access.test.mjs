// Who can tell what about a private channel, one that is not a guest's, and one in the trash: every method, tool, IRC
// command, Slack method, socket event and HTTP route, on every protocol, from one table.
// Long: each caller makes every call twice.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { createFileRegistry, fromBinary } from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { Refusal, Team, bearer, callOn, outcomeOf } from '../lib/accounts.mjs';
import { BUILD, ROOT, until } from '../lib/cluster.mjs';
import { Conversations, base64, openStream, summaryOf } from '../lib/conversations.mjs';
import { EventReader } from '../lib/events.mjs';
import { download, grpcDownload, grpcUpload, upload } from '../lib/files.mjs';
import { exchange } from '../lib/http.mjs';
import { ALL_CAPS, IrcClient } from '../lib/irc.mjs';
import { callSlack, slackId } from '../lib/slack.mjs';
import { SlackSocket, kindOf } from '../lib/slack_socket.mjs';
import { WsClient } from '../lib/websocket.mjs';
import { callTool, request as requestMcp } from '../lib/mcp.mjs';
import { postUpload } from '../lib/tus.mjs';

const NEVER = `pv${'0123456789abcdef'.repeat(2)}`;
const NAME = 'Unlisted name';
const SECRET = 'said before the late member joined';
const OK = 'OK';
const FORBIDDEN = 'PERMISSION_DENIED FORBIDDEN';
const MISMATCH = 'PERMISSION_DENIED AUTHOR_MISMATCH';
const NO_TARGET = 'NOT_FOUND TARGET_NOT_FOUND';
const NO_COMMAND = 'NOT_FOUND COMMAND_NOT_FOUND';
const NO_BUTTON = 'NOT_FOUND BUTTON_NOT_FOUND';
const NO_SHORTCUT = 'NOT_FOUND SHORTCUT_NOT_FOUND';
const NO_TRIGGER = 'NOT_FOUND TRIGGER_INVALID';
const NO_STREAM = 'FAILED_PRECONDITION NOT_STREAMING';
const NO_ASSISTANT = 'FAILED_PRECONDITION NOT_AN_ASSISTANT';
const NO_CALL = '1'.repeat(32);
const NOT_PUBLIC = 'FAILED_PRECONDITION NOT_PUBLIC';
const NO_ACCOUNTS = 'FAILED_PRECONDITION ACCOUNTS_DISABLED';
const TRIMMED = 'OUT_OF_RANGE CURSOR_TRIMMED';

const on = (more) => (channelId) => ({ channelId, ...more });
const batch = (more) => (channelId) => ({ frame: 1, messages: [{ channelId, ...more }] });

// Rows as in ON_CHANNEL, whose outcomes hold on the second cluster: the first has no accounts.
const WITH_ACCOUNTS = {
  ReadInteraction: [[on({ sequence: 5 }), NO_TARGET, FORBIDDEN, NO_TARGET]],
  SetView: [[(channelId) => ({ trigger: { channelId, sequence: 5 } }), NO_TRIGGER, NO_TRIGGER, NO_TRIGGER]],
  GetViews: [[(channelId) => ({ trigger: { channelId, sequence: 5 } }), NO_TRIGGER, NO_TRIGGER, NO_TRIGGER]],
};

// Methods that name a channel. A row is a request, and its outcome for a member who joined at message 3, a holder of
// `manage` and a holder of `access`. For everyone else, the response must equal that for an id that never existed.
const ON_CHANNEL = {
  SendMessage: [
    [on(), OK, FORBIDDEN, OK],
    [on({ clientMessageId: 'first', authorId: 'ann' }), MISMATCH, FORBIDDEN, OK],
    [on({ targetSequence: 1 }), NO_TARGET, FORBIDDEN, OK],
    [on({ kind: 'REACTION', targetSequence: 1, payload: base64('+') }), NO_TARGET, FORBIDDEN, OK],
    [on({ kind: 'EDIT', targetSequence: 1 }), NO_TARGET, FORBIDDEN, OK],
    [on({ kind: 'DELETE', targetSequence: 5 }), 'PERMISSION_DENIED NOT_AUTHOR', FORBIDDEN, OK],
  ],
  FindChannelName: [
    [on(), OK, OK, OK],
    [on({ sequence: 1 }), OK, OK, OK],
    [(id) => ({ listedIds: [id] }), OK, OK, OK],
  ],
  BindChannelName: [[on({ name: 'x' }), NO_ACCOUNTS, NO_ACCOUNTS, NO_ACCOUNTS]],
  ...Object.fromEntries(
    Object.entries(WITH_ACCOUNTS).map(([method, rows]) => [
      method,
      rows.map(([request]) => [request, NO_ACCOUNTS, NO_ACCOUNTS, NO_ACCOUNTS]),
    ]),
  ),
  SendMessages: [
    [batch(), OK, FORBIDDEN, OK],
    [batch({ authorId: 'ann' }), MISMATCH, FORBIDDEN, OK],
  ],
  Publish: [
    [batch(), OK, FORBIDDEN, OK],
    [batch({ authorId: 'ann' }), MISMATCH, FORBIDDEN, OK],
  ],
  ReadHistory: [
    [on(), OK, FORBIDDEN, OK],
    [on({ afterSequence: 1 }), TRIMMED, FORBIDDEN, OK],
    [on({ beforeSequence: 2 }), OK, FORBIDDEN, OK],
    [on({ beforeSequence: 6 }), OK, FORBIDDEN, OK],
    [on({ fromTimeUnixMs: 1 }), OK, FORBIDDEN, OK],
    [on({ skipThreads: true }), OK, FORBIDDEN, OK],
  ],
  Subscribe: [
    [on(), OK, FORBIDDEN, OK],
    [on({ afterSequence: 1 }), TRIMMED, FORBIDDEN, OK],
    [on({ afterSequence: 99 }), 'OUT_OF_RANGE CURSOR_AHEAD', FORBIDDEN, 'OUT_OF_RANGE CURSOR_AHEAD'],
    [on({ presence: true }), OK, FORBIDDEN, OK],
  ],
  ReadRelated: [[on({ targetSequences: [1] }), OK, FORBIDDEN, OK]],
  ReadReplies: [[on({ targetSequences: [1] }), OK, FORBIDDEN, OK]],
  SearchMessages: [
    [on({ query: 'said' }), OK, FORBIDDEN, OK],
    [on({ query: 'all', authorId: 'ann' }), OK, FORBIDDEN, OK],
  ],
  UploadFile: [[on({ name: 'x' }), OK, FORBIDDEN, OK]],
  DiscardUpload: [[on({ fileId: '0'.repeat(32) }), OK, FORBIDDEN, OK]],
  MarkRead: [
    [on({ sequence: 5 }), OK, FORBIDDEN, OK],
    [on({ sequence: 5, readerId: 'ann' }), MISMATCH, FORBIDDEN, OK],
    [on({ sequence: 5, rootSequence: 1 }), NO_TARGET, FORBIDDEN, OK],
  ],
  JoinChannel: [[on(), NOT_PUBLIC, FORBIDDEN, NOT_PUBLIC]],
  LeaveChannel: [[on(), NOT_PUBLIC, FORBIDDEN, NOT_PUBLIC]],
  SetChannelDefault: [[on({ isDefault: true }), NOT_PUBLIC, FORBIDDEN, NOT_PUBLIC]],
  SetChannelSettings: [
    [on({ notify: 'ALL' }), OK, FORBIDDEN, OK],
    [on({ readerId: 'ann' }), MISMATCH, FORBIDDEN, OK],
  ],
  ArchiveChannel: [[on({ isArchived: false }), FORBIDDEN, OK, OK]],
  ReadThread: [[on({ rootSequence: 1 }), OK, FORBIDDEN, OK]],
  GetThreads: [
    [on({ rootSequences: [1] }), OK, FORBIDDEN, OK],
    [on({ rootSequences: [1], readerId: 'ann' }), MISMATCH, FORBIDDEN, OK],
  ],
  FollowThread: [
    [on({ rootSequence: 1, isFollowed: true }), NO_TARGET, FORBIDDEN, OK],
    [on({ rootSequence: 5, readerId: 'ann' }), MISMATCH, FORBIDDEN, OK],
  ],
  SetPinned: [
    [on({ sequence: 1, isPinned: true }), NO_TARGET, FORBIDDEN, OK],
    [on({ sequence: 5, isPinned: true }), OK, FORBIDDEN, OK],
  ],
  ListPins: [[on(), OK, FORBIDDEN, OK]],
  RunCommand: [[on({ name: 'x' }), NO_COMMAND, FORBIDDEN, NO_COMMAND]],
  UseElement: [
    [on({ sequence: 1, blockId: 'b', actionId: 'x', clientMessageId: 'i' }), NO_TARGET, FORBIDDEN, NO_BUTTON],
    [on({ sequence: 5, blockId: 'b', actionId: 'x' }), NO_BUTTON, FORBIDDEN, NO_BUTTON],
  ],
  PressButton: [
    [on({ sequence: 1, actionId: 'x' }), NO_TARGET, FORBIDDEN, NO_BUTTON],
    [on({ sequence: 5, actionId: 'x' }), NO_BUTTON, FORBIDDEN, NO_BUTTON],
  ],
  GetInteraction: [
    [on({ sequence: 1 }), NO_TARGET, FORBIDDEN, NO_TARGET],
    [on({ sequence: 5 }), NO_TARGET, FORBIDDEN, NO_TARGET],
  ],
  RunShortcut: [[on({ botId: 'none', callbackId: 'x', sequence: 1 }), NO_TARGET, FORBIDDEN, NO_SHORTCUT]],
  StopStream: [[on({ sequence: 1 }), NO_STREAM, FORBIDDEN, NO_STREAM]],
  ReadStreams: [[on({ cursors: [{ sequence: 1 }] }), OK, FORBIDDEN, OK]],
  // These three refuse a caller without an account before apply looks at the channel.
  AppendStream: [[on({ sequence: 1 }), NO_STREAM, NO_STREAM, NO_STREAM]],
  StartAssistantThread: [[on(), NO_ASSISTANT, NO_ASSISTANT, NO_ASSISTANT]],
  SetAssistantThread: [[on({ rootSequence: 1 }), NO_ASSISTANT, NO_ASSISTANT, NO_ASSISTANT]],
  GetAssistantThreads: [[on({ rootSequences: [1] }), OK, FORBIDDEN, OK]],
  GetCall: [[on(), OK, FORBIDDEN, OK]],
  ReadCalls: [[on({ sequences: [1] }), OK, FORBIDDEN, OK]],
  JoinCall: [[on({ callId: NO_CALL }), 'FAILED_PRECONDITION CALL_ENDED', FORBIDDEN, FORBIDDEN]],
  GetPresence: [[on(), OK, FORBIDDEN, OK]],
  SendSignal: [
    [on({ kind: 'typing' }), OK, FORBIDDEN, OK],
    [on({ kind: 'typing', userId: 'ann' }), MISMATCH, FORBIDDEN, OK],
  ],
  UpdateChannel: [[on({ name: 'New' }), FORBIDDEN, FORBIDDEN, OK]],
  PurgeChannel: [[on({ upToSequence: 1 }), FORBIDDEN, FORBIDDEN, OK]],
  DeleteChannel: [[on(), FORBIDDEN, OK, OK]],
  AddChannelMembers: [
    [on({ userIds: ['new'] }), FORBIDDEN, OK, OK],
    [on({ userIds: ['manager'] }), FORBIDDEN, FORBIDDEN, OK],
  ],
  RemoveChannelMember: [
    [on({ userId: 'bob' }), FORBIDDEN, OK, OK],
    [on(), OK, OK, OK],
  ],
  ListChannelMembers: [[on(), OK, OK, OK]],
  SetChannelOwner: [[on({ userId: 'bob' }), FORBIDDEN, OK, OK]],
  SetChannelMetadata: [[on({ metadata: { order: '1' } }), FORBIDDEN, FORBIDDEN, OK]],
  SetTopic: [[on({ topic: 'New' }), OK, FORBIDDEN, OK]],
  CreateIncomingHook: [[on({ name: 'x' }), FORBIDDEN, FORBIDDEN, OK]],
  CreateOutgoingHook: [
    [on({ name: 'x', url: 'http://127.0.0.1/' }), FORBIDDEN, FORBIDDEN, 'PERMISSION_DENIED HOST_NOT_ALLOWED'],
  ],
  ListHooks: [[on(), FORBIDDEN, FORBIDDEN, OK]],
  SetChannelPolicy: [[on({ policy: { posting: 'RESTRICTED' } }), FORBIDDEN, OK, OK]],
  MakeChannelPrivate: [[on(), FORBIDDEN, FORBIDDEN, FORBIDDEN]],
  TrashChannel: [[on(), FORBIDDEN, OK, OK]],
  RestoreChannel: [[on(), FORBIDDEN, OK, OK]],
  GetUsers: [[on({ userIds: ['ann'], sequences: [1] }), NO_ACCOUNTS, NO_ACCOUNTS, NO_ACCOUNTS]],
  ScheduleMessage: [[(channelId) => ({ message: { channelId } }), NO_ACCOUNTS, NO_ACCOUNTS, NO_ACCOUNTS]],
  CreateInvite: [[(channelId) => ({ isGuest: true, channelIds: [channelId] }), NO_ACCOUNTS, NO_ACCOUNTS, NO_ACCOUNTS]],
};

// The same for the tools of MCP.
const TOOLS_ON_CHANNEL = {
  read_messages: [
    [on(), OK, FORBIDDEN, OK],
    [on({ afterSequence: 1 }), OK, FORBIDDEN, OK],
  ],
  read_thread: [[on({ rootSequence: 1 }), NO_TARGET, FORBIDDEN, OK]],
  read_versions: [[on({ targetSequence: 1 }), NO_TARGET, FORBIDDEN, OK]],
  search_messages: [[on({ query: 'said' }), OK, FORBIDDEN, OK]],
  list_pins: [[on(), OK, FORBIDDEN, OK]],
  list_members: [[on(), OK, OK, OK]],
  wait_for_messages: [[on({ afterSequence: 0 }), OK, FORBIDDEN, OK]],
  send_message: [[on({ text: 'x' }), OK, FORBIDDEN, OK]],
  react: [[on({ targetSequence: 1, text: '+' }), NO_TARGET, FORBIDDEN, OK]],
  remove_reaction: [[on({ targetSequence: 1, text: '+' }), OK, FORBIDDEN, OK]],
  mark_read: [[on({ sequence: 5 }), OK, FORBIDDEN, OK]],
};
const TOOL_LISTS = {
  list_channels: [{}, { limit: 1 }, { query: 'unlisted' }],
  list_inbox: [{}, { readerId: 'bob' }],
  search_messages: [{ query: 'said' }, { hasFile: true }],
  list_unread: [{}, { readerId: 'bob' }],
  list_threads: [{}, { readerId: 'bob' }],
  read_file: [{ fileId: '0'.repeat(32) }],
  wait_for_messages: [{ timeoutMs: 0 }, { timeoutMs: 0, readerId: 'bob' }],
  find_people: [{ query: 'bob' }],
};

// The same for Slack's methods. `at` names a message by the ts that needs no time.
const slack = (more) => (channelId) => ({ channel: slackId('G', channelId), ...more });
const at = (sequence, more) => {
  const ts = `0000000000.00000${sequence}`;
  return slack({ ts, timestamp: ts, message_ts: ts, ...more });
};
const [NO_SCOPE, NO_MESSAGE, NO_THREAD, WRONG_TYPE] = [
  'missing_scope',
  'message_not_found',
  'thread_not_found',
  'method_not_supported_for_channel_type',
].map((name) => `SLACK ${name}`);
const NO_BOT = 'SLACK not_allowed_token_type';
const inAssistantThread = (...place) => {
  const { channel, ts } = at(1)(...place);
  return { channel_id: channel, thread_ts: ts, status: 'active', title: 'x', prompts: '[]' };
};
const SLACK_ON_CHANNEL = {
  'chat.postMessage': [
    [slack({ text: 'x' }), OK, NO_SCOPE, OK],
    [(channel) => ({ channel, text: 'x' }), OK, NO_SCOPE, OK],
    [slack({ text: 'x', thread_ts: '0000000000.000001' }), NO_THREAD, NO_SCOPE, OK],
  ],
  'chat.update': [
    [at(1, { text: 'x' }), NO_MESSAGE, NO_SCOPE, OK],
    [at(5, { text: 'x' }), 'SLACK cant_update_message', NO_SCOPE, OK],
  ],
  'chat.delete': [
    [at(1), NO_MESSAGE, NO_SCOPE, OK],
    [at(5), 'SLACK cant_delete_message', NO_SCOPE, OK],
  ],
  'chat.getPermalink': [[at(1), NO_MESSAGE, NO_SCOPE, OK]],
  'chat.startStream': [[slack(), NO_SCOPE, NO_SCOPE, NO_SCOPE]],
  'chat.appendStream': [[at(1, { markdown_text: 'x' }), NO_MESSAGE, NO_SCOPE, 'SLACK message_not_in_streaming_state']],
  'chat.stopStream': [[at(1), NO_MESSAGE, NO_SCOPE, 'SLACK message_not_in_streaming_state']],
  ...Object.fromEntries(
    [
      'assistant.threads.setStatus',
      'assistant.threads.setTitle',
      'assistant.threads.setSuggestedPrompts',
      'agents.sessions.setStatus',
      'agents.sessions.rename',
    ].map((method) => [method, [[inAssistantThread, 'SLACK invalid_thread_ts', NO_SCOPE, NO_BOT]]]),
  ),
  'conversations.info': [
    [slack(), OK, OK, OK],
    [(channel) => ({ channel: `#${channel}` }), OK, OK, OK],
  ],
  'conversations.history': [
    [slack(), OK, NO_SCOPE, OK],
    [slack({ oldest: '1', latest: '9999999999' }), OK, NO_SCOPE, OK],
  ],
  'conversations.replies': [
    [at(1), NO_THREAD, NO_SCOPE, OK],
    [at(5), OK, NO_SCOPE, OK],
  ],
  'conversations.members': [[slack(), OK, OK, OK]],
  'conversations.open': [[slack(), WRONG_TYPE, WRONG_TYPE, WRONG_TYPE]],
  'conversations.join': [[slack(), WRONG_TYPE, NO_SCOPE, WRONG_TYPE]],
  'conversations.leave': [[slack(), OK, OK, OK]],
  'conversations.invite': [[slack({ users: 'new' }), NO_SCOPE, OK, OK]],
  'conversations.setTopic': [[slack({ topic: 'New' }), OK, NO_SCOPE, OK]],
  'conversations.archive': [[slack(), NO_SCOPE, OK, OK]],
  'conversations.unarchive': [[slack(), ...Array(3).fill('SLACK not_archived')]],
  'conversations.rename': [[slack({ name: 'renamed' }), 'SLACK not_authorized', 'SLACK not_authorized', OK]],
  'reactions.add': [[at(1, { name: 'tada' }), NO_MESSAGE, NO_SCOPE, OK]],
  'reactions.remove': [[at(1, { name: 'tada' }), NO_MESSAGE, NO_SCOPE, 'SLACK no_reaction']],
  'reactions.get': [[at(1), NO_MESSAGE, NO_SCOPE, OK]],
  'chat.scheduleMessage': [
    [slack({ text: 'x', post_at: Math.floor(Date.now() / 1000) + 86400 }), ...Array(3).fill('SLACK restricted_action')],
  ],
  'chat.scheduledMessages.list': [[slack(), ...Array(3).fill('SLACK restricted_action')]],
  'bookmarks.add': [
    [
      (...place) => ({ channel_id: slack()(...place).channel, title: 'x', link: 'https://example.org' }),
      OK,
      NO_SCOPE,
      OK,
    ],
  ],
  'pins.list': [[slack(), OK, NO_SCOPE, OK]],
  'pins.add': [[at(1), NO_MESSAGE, NO_SCOPE, OK]],
  'pins.remove': [[at(1), NO_MESSAGE, NO_SCOPE, 'SLACK no_pin']],
};
const TYPES = 'public_channel,private_channel,mpim,im';
const SLACK_LISTS = {
  'conversations.list': [{ types: TYPES }, { types: TYPES, limit: 1 }, { types: 'private_channel' }],
  'users.conversations': [{ types: TYPES }, { types: TYPES, user: 'ann' }],
  'conversations.info': [{ channel: `#${NAME}` }],
};
// These end with a look at the list of channels, so the audit log has no line that names one.
const SLACK_FROM_LIST = [
  'conversations.info',
  'conversations.open',
  'conversations.leave',
  'FindChannelName',
  'chat.scheduleMessage',
  'chat.scheduledMessages.list',
];
// The test of an app covers these, and the events of its socket, which events.h lists.
const SLACK_OF_APP = [
  'chat.postEphemeral',
  'files.completeUploadExternal',
  'conversations.create',
  'apps.connections.open',
];
const SOCKET_EVENTS = {
  MESSAGE: 'message',
  CHANGE: 'message_changed',
  DELETION: 'message_deleted',
  REACTION: 'reaction_added',
  REMOVED_REACTION: 'reaction_removed',
  MENTION: 'app_mention',
  JOINED: 'member_joined_channel',
  LEFT: 'member_left_channel',
  CHANNEL: 'channel_created',
  NEW_PERSON: 'team_join',
  ACCOUNT: 'user_change',
  THREAD_START: null, // comes with a message, and only in the app's own direct channels
  COMMAND: 'slash_commands',
  PRESS: 'interactive',
  TYPED: 'interactive',
};
const SLACK_UNRELATED =
  'api.test auth.test emoji.list team.info bots.info users.list users.info users.lookupByEmail views.open views.publish views.push views.update files.getUploadURLExternal'.split(
    ' ',
  );
SLACK_UNRELATED.push(
  'apps.manifest.validate',
  'chat.deleteScheduledMessage',
  'usergroups.list',
  'usergroups.users.list',
  'users.profile.get',
  'users.getPresence',
);

// The same for IRC. `$` is the channel, and MSGID is one of its messages.
const EVER = 'timestamp=2000-01-01T00:00:00.000Z timestamp=2999-01-01T00:00:00.000Z 50';
const IRC_ON_CHANNEL = {
  PRIVMSG: ['PRIVMSG $ :x', '@+draft/reply=MSGID PRIVMSG $ :x'],
  NOTICE: ['NOTICE $ :x'],
  TAGMSG: ['@+typing=active TAGMSG $', '@+draft/reply=MSGID;+draft/react=x TAGMSG $'],
  BATCH: ['BATCH +b draft/multiline $\r\n@batch=b PRIVMSG $ :x\r\nBATCH -b'],
  JOIN: ['JOIN $'],
  PART: ['PART $'],
  CHATHISTORY: ['CHATHISTORY LATEST $ * 5', 'CHATHISTORY AROUND $ msgid=MSGID 5', `CHATHISTORY BETWEEN $ ${EVER}`],
  INVITE: ['INVITE bob $'],
  KICK: ['KICK $ ann'],
  LIST: ['LIST $'],
  MARKREAD: ['MARKREAD $', 'MARKREAD $ timestamp=2999-01-01T00:00:00.000Z'],
  MODE: ['MODE $', 'MODE $ b', 'MODE $ +i'],
  NAMES: ['NAMES $'],
  REDACT: ['REDACT $ MSGID'],
  TOPIC: ['TOPIC $', 'TOPIC $ :x'],
  WHO: ['WHO $'],
};
const IRC_LISTS = {
  LIST: ['LIST'],
  NAMES: ['NAMES'],
  WHO: ['WHO *', 'WHO ann'],
  WHOIS: ['WHOIS ann'],
  CHATHISTORY: [`CHATHISTORY TARGETS ${EVER}`],
};
const IRC_UNRELATED =
  'PING PONG CAP AUTHENTICATE PASS NICK USER QUIT MOTD AWAY ISON LUSERS TIME USERHOST VERSION INFO WHOWAS'.split(' ');

// These name a file or a hook. For a hidden channel's, the response must equal that for one that never existed.
const ON_FILE = {
  DownloadFile: [({ fileId }) => ({ fileId })],
  read_file: [({ fileId }) => ({ fileId })],
  'files.info': [({ fileId }) => ({ file: slackId('F', fileId) })],
  FindChannelName: [({ fileId }) => ({ fileId })],
};
const ON_PART = {
  ...ON_FILE,
  DeleteHook: [({ hookId }) => ({ hookId })],
  AdoptHook: [({ hookId }) => ({ hookId })],
};

// The table's callers get no further than to a permission of the cluster, so the audit log names no channel.
const REFUSED_AT_ONCE = [
  'BindChannelName',
  'ScheduleMessage',
  'MakeChannelPrivate',
  'CreateInvite',
  'GetUsers',
  ...Object.keys(WITH_ACCOUNTS),
];

// After one of these, the channel is of no use for another call.
const FINAL = ['DeleteChannel', 'RemoveChannelMember', 'TrashChannel', 'conversations.leave', 'conversations.archive'];

// For an outsider, these must respond as they did before there was a private channel. The only public one is `a`.
const LISTS = {
  ListChannels: [
    {},
    { limit: 1 },
    { prefix: 'pv' },
    { afterChannelId: 'a', limit: 1 },
    { joinedOnly: true, readerId: 'ann' },
    { kinds: ['PRIVATE'] },
    { kinds: ['PUBLIC', 'PRIVATE'], limit: 1 },
    { kinds: ['DIRECT'] },
    { defaultOnly: true },
    { memberId: 'ann' },
    { memberId: 'ann', kinds: ['PRIVATE', 'DIRECT'], limit: 1 },
  ],
  ListUnread: [
    {},
    { limit: 1 },
    { afterChannelId: 'a' },
    { readerId: 'ann' },
    { readerId: 'ann', limit: 1 },
    { joinedOnly: true, readerId: 'ann' },
  ],
  ListConversations: [{}, { limit: 1 }, { readerId: 'ann' }, { readerId: 'bob', unreadOnly: true }],
  ListInbox: [{}, { readerId: 'bob' }, { readerId: 'bob', unreadOnly: true }],
  ListThreads: [{}, { readerId: 'bob' }, { readerId: 'bob', unreadOnly: true }],
  SearchMessages: [{ query: 'said' }, { query: 'all', limit: 1 }],
  ListTrash: [{}, { limit: 1 }],
  ListScheduled: [{}],
  WatchChannels: [{}, { prefix: 'pv' }, { readerId: 'ann' }, { joinedOnly: true, readerId: 'ann' }],
};

// These have tests of their own: CreateChannel, PostToHook, ListAdminEvents, OpenHome, UseView and those of groups
// below, ListHandovers and SetDisabled in leavers.test.mjs, those of Import in import/, those of holds in holds/,
// Export in export/, the others in private_channels.test.mjs.
const ELSEWHERE = [
  'SetHold',
  'ListHolds',
  'GetHold',
  'Export',
  'SetGroup',
  'DeleteGroup',
  'ListGroups',
  'SetGroupChannels',
  'CreateChannel',
  'PostToHook',
  'ListAdminEvents',
  'OpenHome',
  'UseView',
  'ListHandovers',
  'SetDisabled',
  'CreatePrivateChannel',
  'OpenDirect',
  'ImportChannel',
  'ImportMessages',
  'FindImported',
  'LeaveCall',
  'DeclineCall',
  'SetCallMedia',
  'SendCallSignal',
  'WaitForCall',
];

// Neither their requests nor their responses name a channel. Backup holds everything, as the manual says. What a
// guest may call is in accounts/access.test.mjs.
const UNRELATED =
  `Status TransferLeadership Compact ListKeys Backup Verify AddMember RemoveMember ReplaceMember UpdateMember
  AddReplica PromoteMember DemoteMember FinalizeUpgrade TakeBackup BackupFiles
  Register Login ConfirmLogin RenewSession Logout WhoAmI SetProfile ChangePassword ListUsers CreateBot SetRoles
  SuggestUserId GetLoginOptions CreateUser LinkIdentity ConnectIdentity SetStatus SetAvatar GetAvatar GetOnline EraseUser
  CreateToken ListTokens RevokeToken AdoptToken
  Propose Read Discover ListFileUsage DeleteUserFiles MoveFiles OwnFiles VerifyFiles
  SetPreference ListPreferences GetPushKey RegisterPush UnregisterPush TestPush ImportUser SetNotifications GetNotifications StopMail
  RequestPasswordReset SetEmail ConfirmEmail TestMail GetMailStatus
  SetEmoji DeleteEmoji ListEmoji GetEmoji CancelScheduled
  BeginTotp ConfirmTotp RemoveTotp SetCommands ListCommands SetAppFeatures ListApps
  SetRetentionPolicy GetRetentionPolicy PreviewRetentionPolicy ReleaseHold
  ProvisionUser DeprovisionUser ListProvisionedUsers ProvisionGroup ListProvisionedGroups GetProvisioningStatus
  GetActivity SetGuest SetEndUser GetEndUser SetOrganization SetLinks GetOrganization GetLogo TestCalls
  SetLinkPreviews PreviewLink`.split(/\s+/);

// `page`: must not mention the channel. `protocol`: serves the methods above.
const ROUTES = {
  '/debug/status': 'page',
  '/health': 'page',
  '/hooks/': 'protocol',
  '/livez': 'page',
  '/login/callback': 'page',
  '/login/connect': 'page',
  '/login/oidc': 'page',
  '/mcp': 'protocol',
  '/metrics': 'page',
  '/openapi.json': 'page',
  '/readyz': 'page',
  '/share-target': 'page',
  '/status': 'page',
  '/unsubscribe': 'page',
  '/v1/avatars/': 'protocol',
  '/v1/emoji/': 'protocol',
  '/v1/events': 'protocol',
  '/v1/files': 'protocol',
  '/v1/logo/': 'protocol',
  '/v1/uploads': 'protocol',
  '/ws': 'protocol',
};

const registry = createFileRegistry(
  fromBinary(FileDescriptorSetSchema, readFileSync(join(BUILD, 'proto/gen/descriptors.bin'))),
);
const METHODS = new Map(
  [...registry]
    .filter(({ kind, typeName }) => kind === 'service' && !/^grpc\.|^phalanx\.Consensus$/.test(typeName))
    .flatMap(({ methods }) => methods.map((method) => [method.name, method])),
);

function protocolsOf(method) {
  if (!METHODS.has(method)) return [method.includes('.') ? 'slack' : 'mcp'];
  const { methodKind, idempotency } = METHODS.get(method);
  if (methodKind === 'bidi_streaming') return ['grpc'];
  if (method === 'UploadFile') return ['grpc', 'http', 'tus'];
  if (method === 'DownloadFile') return ['grpc', 'http'];
  return [
    'grpc',
    'connect',
    'ws',
    ...(idempotency === 1 ? ['get'] : []),
    ...(method === 'Subscribe' ? ['events'] : []),
  ];
}

let team;
let leader;
let follower;
let outsiders;
let insiders;
let hidden;
let listsBefore;
const sockets = new Map();

async function createChannel() {
  const channelId = await team.open('ann', ['bob', 'removed'], { name: NAME, topic: NAME, history: 'SINCE_JOIN' });
  await team.say('ann', channelId, SECRET, { clientMessageId: 'first' });
  await team.by('ann', 'RemoveChannelMember', { channelId, userId: 'removed' });
  await team.by('ann', 'AddChannelMembers', { channelId, userIds: ['late'] });
  await team.say('ann', channelId, SECRET, { kind: 'EDIT', targetSequence: 1 });
  await team.say('ann', channelId, 'for all');
  return channelId;
}

// Ann may add a person to only 50 channels that they have not opened.
async function createOpenedChannel() {
  const channelId = await createChannel();
  const { sequence } = await team.say('ann', channelId, 'welcome');
  for (const readerId of ['bob', 'late']) await team.by(readerId, 'MarkRead', { channelId, sequence });
  return channelId;
}

async function overEvents(node, headers, { channelId, afterSequence = 0 }) {
  const reader = new EventReader(node, { channel: channelId, after: afterSequence }, { headers });
  await until('events or the end', () => reader.events.length > 0 || reader.isEnded, { every: 5 });
  reader.close();
  if (reader.response.statusCode !== 200) throw Refusal.ofConnect(JSON.parse(reader.rest));
  if (reader.events[0].event === 'ended') throw Refusal.ofConnect(reader.events[0].data);
  return { messages: reader.events.map(({ data }) => data) };
}

async function overGet(node, headers, method, request) {
  const query = new URLSearchParams({ encoding: 'json', message: JSON.stringify(request) });
  const { status, json } = await exchange(node, `/${METHODS.get(method).parent.typeName}/${method}?${query}`, {
    headers,
  });
  if (status !== 200) throw Refusal.ofConnect(json);
  return json;
}

async function overWs(node, headers, method, request) {
  const key = `${node.id} ${headers.authorization}`;
  if (!sockets.has(key)) sockets.set(key, WsClient.open(node.http, { headers }));
  return callOn(await sockets.get(key), method, request);
}

async function overDownload(protocol, node, headers, request) {
  if (protocol === 'grpc') return String((await grpcDownload(team.client(node), request, headers)).bytes);
  const response = await download(node, request.fileId, headers);
  if (response.status !== 200) throw Refusal.ofConnect(response.json);
  return response.text;
}

async function overTus(node, headers, { channelId }) {
  const response = await postUpload(node, channelId, 0, headers);
  if (response.status !== 201) throw Refusal.ofConnect(response.json);
  return { location: response.headers.location };
}

async function overSlack(node, { authorization = '' }, method, request) {
  const response = await callSlack(node, authorization.replace('Bearer ', ''), method, request);
  if (!response.ok) throw new Refusal('slack', response.error, JSON.stringify(response));
  return response;
}

// Resolves to the response, or the first one of a stream.
async function call(protocol, node, headers, method, request) {
  if (protocol === 'mcp') return callTool(node, headers, method, request);
  if (protocol === 'slack') return overSlack(node, headers, method, request);
  if (protocol === 'events') return overEvents(node, headers, request);
  if (protocol === 'tus') return overTus(node, headers, request);
  if (method === 'DownloadFile') return overDownload(protocol, node, headers, request);
  if (protocol === 'http') return upload(node, request.channelId, 'x', { name: request.name, headers });
  if (method === 'UploadFile')
    return grpcUpload(team.client(node), request, Buffer.from('x'), { 'raftogram-forward': '1', ...headers });
  if (protocol === 'get') return overGet(node, headers, method, request);
  if (METHODS.get(method).methodKind === 'unary') {
    return protocol === 'ws' ? overWs(node, headers, method, request) : team[protocol](node, headers, method, request);
  }
  const stream = await openStream(team, protocol, node, headers, method, request);
  const first = await stream.until('a response', () => stream.responses[0] ?? stream.refusal);
  stream.close();
  if (first instanceof Error) throw first;
  return first;
}

// All that the caller learns. `text` has its payloads decoded.
async function observe(...args) {
  const decode = (key, value) => (key === 'payload' ? Buffer.from(value.data ?? value, 'base64').toString() : value);
  try {
    return { outcome: OK, text: JSON.stringify(await call(...args), decode) };
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    return { outcome: error.outcome, text: error.message };
  }
}

const casesOf = (table) =>
  Object.entries(table).flatMap(([method, rows]) =>
    rows.flatMap((row) => protocolsOf(method).map((protocol) => ({ method, row, protocol }))),
  );

// `real` and `never` have the ids of something hidden, and of nothing. Resolves to the calls that tell them apart.
async function differences(node, headers, table, real, never) {
  const idsOf = (ids) => (typeof ids === 'string' ? [ids] : Object.values(ids));
  const blank = (text, ids) => idsOf(ids).reduce((rest, id) => rest.replaceAll(id, 'ID'), text);
  return (
    await Promise.all(
      casesOf(table).map(async ({ method, row, protocol }) => {
        const [request] = [row].flat();
        const seen = [];
        for (const ids of [real, never])
          seen.push(blank(JSON.stringify(await observe(protocol, node, headers, method, request(ids))), ids));
        // GetUsers ignores messages that cannot be read, and FindChannelName leaves out a channel as a list does.
        const isSame =
          seen[0] === seen[1] &&
          (['GetUsers', 'FindChannelName'].includes(method) || JSON.parse(seen[1]).outcome !== OK);
        return isSame ? [] : [`${method} ${JSON.stringify(request(never))} over ${protocol}: ${seen.join(', not ')}`];
      }),
    )
  ).flat();
}

async function assertAbsent(node, headers, channelId, exceptions = []) {
  const table = Object.fromEntries(
    Object.entries({ ...ON_CHANNEL, ...TOOLS_ON_CHANNEL, ...SLACK_ON_CHANNEL }).filter(
      ([method]) => !exceptions.includes(method),
    ),
  );
  assert.deepEqual(
    await differences(node, headers, table, channelId, channelId.startsWith('pv') ? NEVER : 'never-made'),
    [],
  );
}

const listsOf = (headers) =>
  Promise.all(
    casesOf({ ...LISTS, ...TOOL_LISTS, ...SLACK_LISTS }).map(async ({ method, row, protocol }) => ({
      method,
      row,
      protocol,
      ...(await observe(protocol, follower, headers, method, row)),
    })),
  );

const stateOf = (channelId) =>
  Promise.all([
    team.by('ann', 'ReadHistory', { channelId }),
    team.by('ann', 'ListChannelMembers', { channelId }),
    team.by('ann', 'ListChannels', { prefix: channelId }),
    team.by('ann', 'ListUnread', {}),
  ]);

async function closeSockets() {
  for (const socket of sockets.values()) (await socket).socket.terminate();
  sockets.clear();
}

describe('a private channel', () => {
  before(async () => {
    const extra =
      'limits: {per_client: {connections: 1000, calls: 1000}}\nsearch: {enabled: true}\nfiles: {quota: 1MiB}\nmcp: {enabled: true}\nslack: {enabled: true}';
    team = await (await Conversations.create({ extra })).start();
    leader = team.cluster.knownLeader;
    [follower] = team.cluster.followersOf(leader);
    await team.call(team.operator, 'CreateChannel', { channelId: 'a' });
    outsiders = {
      'an outsider without permissions': team.as('nobody', 'none'),
      'an outsider who may read "*"': team.as('reader', 'reader'),
      'an outsider who may do everything on "*"': team.as('root', 'almighty'),
      'a removed member': team.as('removed', 'reader'),
    };
    insiders = [team.as('late', 'none'), team.as('manager', 'manager'), team.as('backend', 'backend')];
    listsBefore = await until('complete indexes', async () => {
      const lists = await Promise.all(Object.values(outsiders).map(listsOf));
      return lists.flat().every(({ text }) => !text.includes('"isPartial":true')) && lists;
    });
    hidden = await createChannel();
    await team.by('ann', 'OpenDirect', { userIds: ['bob'] });
  });
  after(async () => {
    await closeSockets();
    await team?.destroy();
  });

  test('every method, tool, IRC command and route has a row', async () => {
    const { tools } = (await requestMcp(follower, team.operator, 'tools/list')).json.result;
    assert.deepEqual(
      tools.filter(({ name }) => !TOOLS_ON_CHANNEL[name] && !TOOL_LISTS[name]),
      [],
    );
    assert.deepEqual(
      tools.filter(({ inputSchema }) => inputSchema.properties.channelId).map(({ name }) => name),
      Object.keys(TOOLS_ON_CHANNEL),
    );
    const rows = [
      ...Object.keys({ ...ON_CHANNEL, ...LISTS, ...ON_PART }).filter(
        (name) => !TOOL_LISTS[name] && !name.includes('.'),
      ),
      ...ELSEWHERE,
      ...UNRELATED,
    ];
    assert.deepEqual(rows.sort(), [...METHODS.keys()].sort());
    const commands = [
      ...readFileSync(join(ROOT, 'frontends/irc/commands.c'), 'utf8').matchAll(/^ +\{"([A-Z]+)",/gm),
    ].map(([, name]) => name);
    assert.deepEqual([...Object.keys({ ...IRC_ON_CHANNEL, ...IRC_LISTS }), ...IRC_UNRELATED].sort(), commands.sort());
    const namesChannel = ({ fields }) =>
      fields.some(({ name, message }) => /channel_id/.test(name) || (message && namesChannel(message)));
    assert.deepEqual(
      UNRELATED.filter((name) => namesChannel(METHODS.get(name).input) || namesChannel(METHODS.get(name).output)),
      [],
    );
    const source = [
      'routes.c',
      'events/events.h',
      'files.h',
      'hooks/hooks.h',
      '../../node/services/accounts/accounts.h',
      '../../node/services/organization/organization.h',
      '../../node/services/emoji/emoji.h',
    ]
      .map((file) => readFileSync(join(ROOT, 'frontends/http', file), 'utf8'))
      .join('')
      .replace('"/" NOTIFICATIONS_STOP_PATH', '"/unsubscribe"');
    assert.deepEqual([...source.matchAll(/"(\/[^"]*)"/g)].map(([, path]) => path).sort(), Object.keys(ROUTES));
  });

  test('every Slack method and socket event has a row', () => {
    const read = (...path) => readFileSync(join(ROOT, ...path), 'utf8');
    const tables = readdirSync(join(ROOT, 'frontends/slack/methods')).map((file) =>
      read('frontends/slack/methods', file).split('const struct slack_method ').at(-1),
    );
    const rows = [
      ...Object.keys({ ...SLACK_ON_CHANNEL, ...SLACK_LISTS, ...ON_PART }).filter((name) => name.includes('.')),
      ...SLACK_OF_APP,
      ...SLACK_UNRELATED,
    ];
    assert.deepEqual(rows.sort(), [...tables.join('').matchAll(/"(\w+\.[\w.]+)"/g)].map(([, name]) => name).sort());
    assert.deepEqual(
      Object.keys(SOCKET_EVENTS),
      [...read('node/services/slack/streams.h').matchAll(/^ +SLACK_EVENT_(\w+),/gm)].map(([, name]) => name),
    );
  });

  test('is absent for outsiders and removed members, who change nothing and are not noticed', async (t) => {
    const state = await stateOf(hidden);
    const member = await openStream(team, 'ws', follower, team.as('bob'), 'Subscribe', {
      channelId: hidden,
      presence: true,
      userId: 'bob',
    });
    t.after(() => member.close());
    for (const [name, headers] of Object.entries(outsiders)) {
      await t.test(name, async () => {
        for (const node of [leader, follower]) await assertAbsent(node, headers, hidden);
      });
    }
    await team.grpc(follower, team.as('ann'), 'SendSignal', { channelId: hidden, kind: 'last' });
    await member.ws.notification('signal');
    assert.deepEqual(
      member.ws.of('signal').map(({ userId, kind }) => `${userId} ${kind}`),
      ['ann last'],
    );
    assert.deepEqual(
      member.ws.of('presence').flatMap(({ joined }) => joined),
      ['bob'],
    );
    assert.deepEqual(await stateOf(hidden), state);
  });

  test('is absent from their lists and from hasMore', async () => {
    assert.deepEqual(await Promise.all(Object.values(outsiders).map(listsOf)), listsBefore);
    assert.ok(listsBefore.flat().every(({ text }) => !text.includes('"hasMore":true')));
    for (const method of ['ListChannels', 'ListUnread'])
      assert.equal((await team.by('ann', method, { limit: 1 })).hasMore, true);
  });

  test('is absent from a batch that also names a public channel, and nothing of the batch is stored', async () => {
    const send = (channelId) =>
      team.ws(follower, team.operator, 'SendMessages', { messages: [{ channelId: 'a' }, { channelId }] });
    for (const id of [hidden, NEVER]) assert.equal(await outcomeOf(send(id)), 'NOT_FOUND CHANNEL_NOT_FOUND');
    assert.deepEqual((await team.call(team.operator, 'ReadHistory', { channelId: 'a' })).messages, []);
  });

  test('is not named on any page of the HTTP port, nor in Status', async () => {
    const pages = Object.keys(ROUTES).filter((path) => ROUTES[path] === 'page');
    const texts = await Promise.all(
      pages.map(async (path) => (await exchange(follower, path, { headers: team.operator })).text),
    );
    assert.match(texts[pages.indexOf('/status')], /"channel_count":\s*3/);
    texts.push(
      JSON.stringify(await team.cluster.status(follower)),
      JSON.stringify(await team.call(team.operator, 'ListKeys')),
    );
    for (const text of texts) assert.doesNotMatch(text, new RegExp(`${hidden}|${NAME}|${SECRET}|\\bbob\\b`));
  });

  test('keeps its id from CreateChannel, also once it is deleted', async () => {
    const deleted = await createChannel();
    await team.by('ann', 'DeleteChannel', { channelId: deleted });
    for (const channelId of [hidden, deleted]) {
      const { outcome, text } = await observe('connect', follower, team.operator, 'CreateChannel', { channelId });
      assert.equal(outcome, FORBIDDEN);
      assert.doesNotMatch(text, new RegExp(`${NAME}|private|member|owner`));
    }
    await assertAbsent(follower, team.as('ann'), deleted);
  });

  test('says who may do what it forbids', async () => {
    const [late, manager] = insiders;
    for (const [headers, method, request, rule] of [
      [late, 'PurgeChannel', { upToSequence: 1 }, /only the owner.*purge/],
      [late, 'DeleteChannel', {}, /only the owner.*manage.*delete/],
      [late, 'RemoveChannelMember', { userId: 'bob' }, /only the owner.*remove/],
      [late, 'SetChannelOwner', { userId: 'bob' }, /only the owner.*change/],
      [manager, 'AddChannelMembers', { userIds: ['manager'] }, /manage.*joining/],
      [manager, 'ReadHistory', {}, /only members.*manage/],
      [manager, 'SendMessage', {}, /only members.*manage/],
    ])
      assert.match((await observe('connect', follower, headers, method, { channelId: hidden, ...request })).text, rule);
  });

  for (const [column, name] of ['a late member', 'a holder of manage', 'a holder of access'].entries()) {
    test(`allows ${name} what the table says`, async () => {
      const [subject, hasAccess] = [['late', 'manager', 'backend'][column], column === 2];
      const wrong = [];
      const calls = [];
      const channels = new Map();
      let created = Promise.resolve();
      // The outsiders have used up the other follower's audit lines for refusals.
      const [node] = team.cluster.followersOf(leader).filter((other) => other !== follower);
      await Promise.all(
        casesOf({ ...ON_CHANNEL, ...TOOLS_ON_CHANNEL, ...SLACK_ON_CHANNEL }).map(async ({ method, row, protocol }) => {
          const [request, ...outcomes] = row;
          const key = outcomes[column] === OK && FINAL.includes(method) ? Symbol('its own') : row;
          if (!channels.has(key)) channels.set(key, (created = created.then(createOpenedChannel)));
          const channelId = await channels.get(key);
          const { outcome, text } = await observe(protocol, node, insiders[column], method, request(channelId));
          const where = `${method} ${JSON.stringify(request('ID'))} over ${protocol}`;
          if (outcome !== outcomes[column] || (!hasAccess && text.includes(SECRET))) wrong.push(`${where}: ${text}`);
          if (![...REFUSED_AT_ONCE, ...SLACK_FROM_LIST].includes(method)) calls.push({ channelId, where });
        }),
      );
      assert.deepEqual(wrong, []);
      if (subject === 'late') return;
      await until('an audit line for every call', () => {
        const targets = team
          .audit()
          .filter((line) => line.subject === subject)
          .map(({ target }) => target);
        const countOf = (list, id) => list.filter((item) => item === id).length;
        const called = calls.map(({ channelId }) => channelId);
        assert.deepEqual(
          calls.filter(({ channelId }) => countOf(targets, channelId) < countOf(called, channelId)),
          [],
        );
        return true;
      });
    });
  }

  test('looks trimmed to a late member, and whole to a holder of access', async () => {
    const [late, , backend] = insiders;
    for (const [method, protocol] of ['ReadHistory', 'Subscribe'].flatMap((name) =>
      protocolsOf(name).map((item) => [name, item]),
    )) {
      const read = async (headers) =>
        (await call(protocol, follower, headers, method, { channelId: hidden })).messages.map(summaryOf);
      assert.deepEqual(
        await read(late),
        ['3 JOINED late', '4 EDIT', '5 MESSAGE for all'],
        `${method} over ${protocol}`,
      );
      assert.equal((await read(backend))[0], `1 MESSAGE ${SECRET}`);
    }
    const [{ firstSequence, lastSequence }] = (await team.call(late, 'ListChannels', { prefix: hidden })).channels;
    assert.deepEqual([firstSequence, lastSequence], ['3', '5']);
    const { rows } = await team.call(late, 'ListUnread', { limit: 1000 });
    assert.equal(rows.find(({ channelId }) => channelId === hidden).unread, '1');
  });

  test('is listed for holders of manage and access, which is audited; only access sees what is unread', async () => {
    const [, manager, backend] = insiders;
    for (const [subject, headers] of Object.entries({ manager, backend })) {
      assert.equal((await team.call(headers, 'ListChannels', { prefix: hidden })).channels[0].name, NAME);
      await until('the audit line', () =>
        team.audit().some((line) => line.subject === subject && /ListChannels$/.test(line.method)),
      );
    }
    const hasRow = async (headers, request) =>
      (await team.call(headers, 'ListUnread', { limit: 1000, ...request })).rows.some(
        ({ channelId }) => channelId === hidden,
      );
    assert.equal(await hasRow(manager), false);
    assert.equal(await hasRow(backend, { readerId: 'bob' }), true);
    assert.equal(await hasRow(backend, { readerId: 'removed' }), false);
    assert.ok(!JSON.stringify(team.audit()).includes(SECRET));
  });

  test('is absent with auth.mode off, and none can be created', async () => {
    const { cluster } = team;
    await closeSockets();
    await Promise.all(cluster.nodes.map((node) => cluster.stopNode(node.index)));
    for (const node of cluster.nodes)
      writeFileSync(
        node.configPath,
        cluster
          .config(node)
          .replace(/^auth:[^]*/m, 'auth: {mode: off}\nmcp: {enabled: true}\nslack: {enabled: true}\n'),
      );
    await team.start();
    [follower] = cluster.followersOf(cluster.knownLeader);
    await until('a connection', () => team.grpc(follower, {}, 'ListChannels'));
    await assertAbsent(follower, {}, hidden);
    for (const { text } of await listsOf({})) assert.doesNotMatch(text, /"pv|"hasMore":true/);
    for (const method of ['CreatePrivateChannel', 'OpenDirect']) {
      assert.equal(await outcomeOf(team.call({}, method)), 'FAILED_PRECONDITION AUTH_REQUIRED');
    }
  });
});

// Each test gives a person all that can tie them to a channel, sees that it shows, and then hides the channel.
describe('a channel that somebody has used', () => {
  // Those of the first two have no `create`, so that JOIN makes no channel.
  const ROLES = `    plain: {channels: {"*": [read, send]}, conversations: [create]}
    mighty: {channels: {"*": [read, send, send_as, moderate, manage]}, cluster: [users], conversations: [create]}
    founder: {channels: {"*": [read, send, create, manage]}, cluster: [users], conversations: [create]}
    starter: {channels: {"*": [read, send, create]}, conversations: [create]}
    keeper: {cluster: [users], conversations: [manage]}
    backend: {conversations: [access]}
`;
  const NO_PARTS = { fileId: '0'.repeat(32), hookId: '0'.repeat(32) };
  const SHOWING = [
    'ListChannels',
    'ListUnread',
    'ListInbox',
    'ListThreads',
    'SearchMessages',
    'WatchChannels',
    'list_channels',
    'list_inbox',
    'search_messages',
    'list_unread',
    'list_threads',
    'conversations.list',
    'users.conversations',
  ];
  let ann;
  let annOnIrc;
  const deleted = {}; // a public and a private id
  const msgids = new Map(); // each is valid in only one channel

  const byAnn = (method, request) => team.call(ann, method, request);
  const openIrc = (name, { authorization }) =>
    IrcClient.open(follower.irc, name, { caps: ALL_CAPS, sasl: authorization.replace('Bearer ', '') });
  const answerOf = async (irc, line) =>
    (await irc.ask(line)).map(({ command, params }) => [command, ...params].join(' ')).join('\n');
  const findMsgid = async (id) =>
    msgids.set(
      id,
      (await annOnIrc.ask(`CHATHISTORY LATEST #${id} * 50`)).find(({ text }) => text === SECRET).tags.msgid,
    );
  const remove = (channelId) => byAnn('DeleteChannel', { channelId });
  // The indexes of search and of threads follow the log with a delay.
  const untilLists = (headers, check) => until('the lists', async () => check(await listsOf(headers)) ?? true);

  before(async () => {
    const extra =
      'limits: {per_client: {connections: 1000, calls: 1000}}\nsearch: {enabled: true}\nfiles: {quota: 1MiB}\nmcp: {enabled: true}\nslack: {enabled: true}';
    team = await (await Team.create({ irc: true, auth: ROLES, extra })).start();
    leader = team.cluster.knownLeader;
    [follower] = team.cluster.followersOf(leader);
    ann = await team.join('ann', ['founder']);
    await team.join('bob', ['plain']);
    annOnIrc = await openIrc('ann', ann);
    for (const kind of ['public', 'private']) {
      deleted[kind] = await create(kind === 'public' && 'long-gone');
      await byAnn('SendMessage', { channelId: deleted[kind], payload: base64(SECRET) });
      await findMsgid(deleted[kind]);
      await remove(deleted[kind]);
    }
  });
  after(async () => {
    annOnIrc?.close();
    await closeSockets();
    await team?.destroy();
  });

  async function create(publicId) {
    if (publicId) await byAnn('CreateChannel', { channelId: publicId, name: NAME });
    return publicId || (await byAnn('CreatePrivateChannel', { name: NAME })).channel.channelId;
  }

  async function fill(channelId, userId, headers) {
    await byAnn('SetTopic', { channelId, topic: NAME });
    await byAnn('AddChannelMembers', { channelId, userIds: ['bob', userId].filter((id) => id !== 'ann') });
    const { sequence } = await team.call(headers, 'SendMessage', { channelId, payload: base64(SECRET) });
    const { fileId } = await upload(leader, channelId, SECRET, { name: 'said.txt', headers: ann });
    await byAnn('SendMessage', {
      channelId,
      payload: base64(`@${userId} ${SECRET}`),
      fileIds: [fileId],
      targetSequence: sequence,
      inThread: true,
      alsoInChannel: true,
    });
    await byAnn('SetPinned', { channelId, sequence, isPinned: true });
    const { hookId, path } = await byAnn('CreateIncomingHook', { channelId, name: NAME });
    return { parts: { fileId, hookId }, secret: path.replace('/hooks/', '') };
  }

  // `hide` resolves to the channel's new id, if it gets one. The person's lists must then be as they were
  // between `prepare` and `expose`.
  async function check(t, { userId, roles, channelId: publicId, prepare, expose, hide }) {
    const headers = await team.join(userId, roles);
    await prepare?.();
    const lists = await untilLists(
      headers,
      (shown) => shown.every(({ text }) => !text.includes('"isPartial":true')) && shown,
    );
    await expose?.();
    const channelId = await create(publicId);
    const { parts, secret } = await fill(channelId, userId, headers);
    await untilLists(headers, (shown) =>
      assert.deepEqual(
        SHOWING.filter(
          (name) =>
            !shown.some(
              ({ method, text }) =>
                method === name && [channelId, slackId('', channelId)].some((id) => text.includes(id)),
            ),
        ),
        [],
      ),
    );
    assert.equal(await call('http', follower, headers, 'DownloadFile', parts), SECRET);
    assert.equal((await team.call(headers, 'FindChannelName', { fileId: parts.fileId })).channel.channelId, channelId);

    const open = (method, request) =>
      Promise.all(
        ['grpc', 'connect', 'ws'].map((protocol) => openStream(team, protocol, follower, headers, method, request)),
      );
    const [readers, watchers, irc] = await Promise.all([
      open('Subscribe', { channelId }),
      open('WatchChannels', {}),
      openIrc(userId, headers),
    ]);
    t.after(() => [...readers, ...watchers, irc].forEach((each) => each.close()));
    for (const reader of readers) await reader.until('messages', () => reader.messages.length > 0);
    for (const watcher of watchers) await watcher.until('the channel', () => watcher.list.has(channelId));
    for (const client of [irc, annOnIrc]) await client.ask(`JOIN #${channelId}`);
    await findMsgid(channelId);

    const newId = await hide(channelId, headers);
    if (newId) await findMsgid(newId);
    const ids = [channelId, newId].filter(Boolean);
    const traces = new RegExp([...ids, NAME, SECRET].join('|'));
    const sayMore = () =>
      outcomeOf(byAnn('SendMessage', { channelId: ids.at(-1), payload: base64(`@${userId} @channel afterwards`) }));
    // A guest's streams have a second to end, as after a lost role.
    const { isGuest } = (await byAnn('GetUsers', { userIds: [userId] })).users[0];
    if (!isGuest) await sayMore();
    for (const reader of readers) assert.match(await reader.ended(), /CHANNEL_NOT_FOUND|CHANNEL_DELETED|FORBIDDEN/);
    for (const watcher of watchers) await watcher.until('the channel to go', () => !watcher.list.has(channelId));
    await irc.seen(({ command, params }) => ['KICK', 'PART'].includes(command) && params[0] === `#${channelId}`);
    await sayMore();

    for (const id of ids) {
      await assertAbsent(follower, headers, id);
      for (const line of Object.values(IRC_ON_CHANNEL).flat()) {
        const answer = async (name) =>
          (await answerOf(irc, line.replaceAll('$', `#${name}`).replace('MSGID', msgids.get(name))))
            .replaceAll(name, '$')
            .replaceAll(msgids.get(name), 'MSGID');
        assert.equal(await answer(id), await answer(deleted[id.startsWith('pv') ? 'private' : 'public']), line);
      }
    }
    // An admin may delete any hook.
    const table = { ...ON_PART, ...(roles.includes('mighty') && !isGuest && { DeleteHook: [] }) };
    assert.deepEqual(await differences(follower, headers, table, parts, NO_PARTS), []);
    await untilLists(headers, (shown) => assert.deepEqual(shown, lists));
    const later = await openIrc(userId, headers);
    t.after(() => later.close());
    for (const line of Object.values(IRC_LISTS).flat()) assert.doesNotMatch(await answerOf(irc, line), traces, line);
    await later.sync();
    assert.doesNotMatch(JSON.stringify(later.lines), traces);
    const streamed = JSON.stringify([
      irc.lines,
      readers.map(({ messages }) => messages.map(summaryOf)),
      watchers.map(({ responses }) => responses),
    ]);
    assert.doesNotMatch(streamed, /afterwards/);
    assert.ok(!newId || !JSON.stringify(watchers.map(({ responses }) => responses)).includes(newId));
    return { channelId, newId, headers, secret };
  }

  const setGuest = (userId, isGuest) => () => byAnn('SetGuest', { userId, isGuest });
  const trash = async (channelId) => {
    await byAnn('TrashChannel', { channelId });
  };

  test('is absent for a guest who was removed, whatever their roles', async (t) => {
    const { channelId } = await check(t, {
      userId: 'gus',
      roles: ['mighty'],
      channelId: 'not-for-gus',
      prepare: setGuest('gus', true),
      hide: async (id) => {
        await byAnn('RemoveChannelMember', { channelId: id, userId: 'gus' });
      },
    });
    await remove(channelId);
  });

  test('is absent for somebody who has left it, and then become a guest', async (t) => {
    const { channelId } = await check(t, {
      userId: 'gil',
      roles: ['mighty'],
      channelId: 'not-for-gil',
      prepare: setGuest('gil', true),
      expose: setGuest('gil', false),
      async hide(id, headers) {
        await team.call(headers, 'LeaveChannel', { channelId: id });
        await setGuest('gil', true)();
      },
    });
    await remove(channelId);
  });

  test('is absent for somebody who was left out when it became private, under both ids', async (t) => {
    const { channelId, newId, headers } = await check(t, {
      userId: 'leo',
      roles: ['mighty'],
      channelId: 'not-for-leo',
      hide: async (id) => (await byAnn('MakeChannelPrivate', { channelId: id, memberIds: ['bob'] })).channel.channelId,
    });
    const founder = await team.join('fay', ['founder']);
    const { outcome, text } = await observe('connect', follower, founder, 'CreateChannel', { channelId });
    assert.notEqual(outcome, OK);
    assert.doesNotMatch(text, new RegExp(`${newId}|${NAME}|MOVED`));
    assert.equal(await outcomeOf(byAnn('ReadHistory', { channelId })), 'NOT_FOUND CHANNEL_MOVED');
    await byAnn('SetChannelPolicy', { channelId: newId, policy: { posting: 'RESTRICTED' } });
    const targets = async (caller) =>
      (await team.call(caller, 'ListAdminEvents', {})).events.map(({ target }) => target);
    assert.deepEqual(
      [(await targets(headers)).includes(newId), (await targets(await team.join('kim', ['keeper']))).includes(newId)],
      [false, true],
    );
    await remove(newId);
  });

  test("is absent for an admin who sets a group's channels, and a group lists it only to admins", async () => {
    const channelId = await create();
    const [admin, keeper] = [await team.join('ada', ['admin']), await team.join('kay', ['admin', 'keeper'])];
    const request = (id) => ({ groupId: 'crew', channelIds: [id] });
    await team.call(admin, 'SetGroup', { groupId: 'crew' });
    assert.deepEqual(await differences(follower, admin, { SetGroupChannels: [request] }, channelId, NEVER), []);
    await team.call(keeper, 'SetGroupChannels', request(channelId));
    const listed = async (headers) => (await team.call(headers, 'ListGroups', {})).groups[0].channelIds;
    assert.deepEqual([await listed(admin), await listed(await team.join('lou', ['plain']))], [[channelId], []]);
    assert.equal(await outcomeOf(team.call(admin, 'SetGroupChannels', { groupId: 'crew' })), FORBIDDEN);
    await remove(channelId);
    assert.deepEqual((await team.call(admin, 'DeleteGroup', { groupId: 'crew' })).group.channelIds, []);
  });

  test("is absent for an app that was removed: from Slack's methods, files and every event of its socket", async (t) => {
    await team.call(team.root, 'CreateBot', { userId: 'app', roles: ['plain'] });
    await team.call(team.root, 'SetCommands', { botId: 'app', commands: [{ name: 'go' }] });
    const { token } = await team.call(team.root, 'CreateToken', { userId: 'app', name: 'test' });
    const headers = bearer(token);
    const channelId = await create();
    const { parts } = await fill(channelId, 'app', headers);
    const buttons = [{ actionId: 'go', label: 'Go' }];
    const asked = await team.call(headers, 'SendMessage', { channelId, payload: base64(SECRET), buttons });
    const { shares } = (await overSlack(follower, headers, 'files.info', { file: slackId('F', parts.fileId) })).file;
    assert.deepEqual([Object.keys(shares), Object.keys(shares.private)], [['private'], [slackId('G', channelId)]]);
    await team.call(headers, 'SetAppFeatures', {
      features: { events: ['channel_created', 'team_join', 'user_change'] },
    });
    const socket = await SlackSocket.open(follower, token);
    t.after(() => socket.ws.terminate());

    // These events arrive in order, so one about the private channel would precede that about the public one.
    const unseen = await create();
    const newcomer = await team.join('nia', ['plain']);
    await byAnn('AddChannelMembers', { channelId: unseen, userIds: ['nia'] });
    await team.call(newcomer, 'SetProfile', { displayName: 'Nia' });
    const announced = await create('announced');
    assert.equal((await socket.next('channel_created')).payload.event.channel.id, slackId('C', announced));
    assert.doesNotMatch(JSON.stringify(socket.envelopes), new RegExp(`${unseen}|${slackId('', unseen)}`));
    for (const id of [unseen, announced]) await remove(id);

    async function causeEvents(text) {
      const send = async (kind, targetSequence, payload = '') =>
        (await byAnn('SendMessage', { channelId, kind, targetSequence, payload: base64(payload) })).sequence;
      const sequence = await send('MESSAGE', 0, `@app ${text}`);
      await send('EDIT', sequence, `@app ${text}!`);
      const reaction = await send('REACTION', asked.sequence, '👍');
      await byAnn('AddChannelMembers', { channelId, userIds: ['root'] });
      await byAnn('RemoveChannelMember', { channelId, userId: 'root' });
      await byAnn('RunCommand', { channelId, name: 'go' });
      await byAnn('PressButton', { channelId, sequence: asked.sequence, actionId: 'go' });
      return () => Promise.all([send('DELETE', reaction), send('DELETE', sequence)]);
    }
    const kinds = Object.values(SOCKET_EVENTS).filter(Boolean);
    const isUndoing = (kind) => /deleted|removed/.test(kind);
    const undo = await causeEvents(SECRET);
    for (const kind of kinds.filter((each) => !isUndoing(each))) await socket.next(kind);
    await undo();
    for (const kind of kinds.filter(isUndoing)) await socket.next(kind);

    await byAnn('RemoveChannelMember', { channelId, userId: 'app' });
    await socket.next('member_left_channel', ({ payload }) => payload.event.user === slackId('U', 'app'));
    const seen = new Set(socket.envelopes.map(({ payload }) => payload.event_id ?? payload.trigger_id));
    const later = () => socket.envelopes.filter(({ payload }) => !seen.has(payload.event_id ?? payload.trigger_id));
    await (
      await causeEvents('afterwards')
    )();
    await byAnn('SendMessage', { channelId: 'a', payload: base64('@app last') });
    await until('the command, the press and the last mention', () => later().length >= 3);
    await assertAbsent(follower, headers, channelId);
    // A person's command or press is a message to the app. It tells where it happened, and nothing about that place.
    assert.deepEqual(
      later()
        .map(kindOf)
        .filter((kind) => kind !== 'channel_leave')
        .sort(),
      ['app_mention', 'interactive', 'slash_commands'],
    );
    assert.doesNotMatch(JSON.stringify(later()), new RegExp(`${NAME}|${SECRET}|afterwards`));

    assert.deepEqual(await differences(follower, headers, ON_FILE, parts, NO_PARTS), []);
    const fetchFile = async ({ fileId }) =>
      (await exchange(follower, `/slack/files/${slackId('F', fileId)}/said.txt`, { headers })).status;
    assert.deepEqual([await fetchFile(parts), await fetchFile(NO_PARTS)], [404, 404]);
    const { upload_url: url, file_id: id } = await overSlack(follower, headers, 'files.getUploadURLExternal', {
      filename: 'x',
      length: 1,
    });
    assert.equal((await exchange(follower, new URL(url).pathname, { method: 'POST', body: 'x' })).status, 200);
    const share = (into) => ({ files: [{ id }], channel_id: slackId('G', into) });
    const table = {
      'files.completeUploadExternal': [share],
      'chat.postEphemeral': [slack({ text: 'x', user: 'bob' })],
    };
    assert.deepEqual(await differences(follower, headers, table, channelId, NEVER), []);
    await byAnn('UpdateChannel', { channelId, name: 'unlisted' });
    assert.equal(
      (await overSlack(follower, headers, 'conversations.create', { name: 'unlisted', is_private: true })).ok,
      true,
    );
    await remove(channelId);
  });

  for (const [kind, publicId] of [['public', 'not-for-tia'], ['private']]) {
    test(`is absent for a member while it is in the trash, if it is ${kind}`, async (t) => {
      const { channelId, headers, secret } = await check(t, {
        userId: `tia-${kind}`,
        roles: ['plain'],
        channelId: publicId,
        hide: trash,
      });
      assert.notEqual(await outcomeOf(team.call({}, 'PostToHook', { secret, content: 'x' })), OK);
      await assertAbsent(leader, ann, channelId, ['RestoreChannel', 'DeleteChannel']);
      await assertAbsent(leader, await team.join(`sam-${kind}`, ['starter']), channelId);
      if (publicId)
        assert.equal(await outcomeOf(byAnn('CreateChannel', { channelId })), 'ALREADY_EXISTS CHANNEL_IN_TRASH');
      await byAnn('RestoreChannel', { channelId });
      assert.ok(
        (await team.call(headers, 'ReadHistory', { channelId })).messages.map(summaryOf).join().includes(SECRET),
      );
      await remove(channelId);
    });
  }

  /** Resolves to the new bot's headers. @param {string} userId @param {string} role */
  async function createBot(userId, role) {
    await team.call(team.root, 'CreateBot', { userId, roles: [role] });
    return bearer((await team.call(team.root, 'CreateToken', { userId, name: 'test' })).token);
  }

  test('allows insiders with accounts what the table says, and only access finds an earlier file', async () => {
    const callers = [
      await createBot('late', 'plain'),
      await createBot('manager', 'keeper'),
      await createBot('backend', 'backend'),
    ];
    const { channelId } = (await byAnn('CreatePrivateChannel', { name: NAME, history: 'SINCE_JOIN' })).channel;
    const { fileId } = await upload(leader, channelId, SECRET, { name: 'said.txt', headers: ann });
    const say = (more) => byAnn('SendMessage', { channelId, payload: base64(SECRET), ...more });
    await say({ fileIds: [fileId] });
    await byAnn('AddChannelMembers', { channelId, userIds: ['late'] });
    await Promise.all([say(), say(), say()]);
    await team.grpc(follower, ann, 'ListChannels'); // the follower catches up
    for (const {
      method,
      row: [request, ...outcomes],
      protocol,
    } of casesOf(WITH_ACCOUNTS)) {
      const seen = await Promise.all(
        callers.map((headers) => outcomeOf(call(protocol, follower, headers, method, request(channelId)))),
      );
      assert.deepEqual(seen, outcomes, `${method} over ${protocol}`);
    }
    const [late, manager, backend] = callers;
    const { AppendStream, StartAssistantThread, SetAssistantThread } = ON_CHANNEL;
    for (const {
      method,
      row: [request],
      protocol,
    } of casesOf({ AppendStream, StartAssistantThread, SetAssistantThread })) {
      assert.equal(
        await outcomeOf(call(protocol, follower, manager, method, request(channelId))),
        FORBIDDEN,
        `${method} over ${protocol}`,
      );
    }
    for (const headers of [late, manager])
      assert.deepEqual(await differences(follower, headers, ON_FILE, { fileId }, NO_PARTS), []);
    assert.equal((await team.call(backend, 'FindChannelName', { fileId })).channel.channelId, channelId);
    await remove(channelId);
  });

  test("is absent with its trigger and its modal, if it is somebody else's direct channel with an app", async () => {
    const [app, rival, eve] = [
      await createBot('forms', 'plain'),
      await createBot('rival', 'mighty'),
      await team.join('eve', ['mighty']),
    ];
    for (const botId of ['forms', 'rival'])
      await team.call(team.root, 'SetAppFeatures', {
        botId,
        features: { hasHome: true, shortcuts: [{ callbackId: 'new', name: 'New' }] },
      });
    const { channelId, sequence } = await byAnn('RunShortcut', { botId: 'forms', callbackId: 'new' });
    const content = JSON.stringify({
      type: 'modal',
      title: { type: 'plain_text', text: NAME },
      blocks: [],
      notify_on_close: true,
    });
    const byTrigger = (more) => (id) => ({ trigger: { channelId: id, sequence }, ...more });
    const { viewId } = (await team.call(app, 'SetView', byTrigger({ content })(channelId))).view;
    assert.equal((await team.grpc(follower, ann, 'GetViews', byTrigger()(channelId))).views[0].viewId, viewId);
    await team.call(app, 'ReadInteraction', { channelId, sequence });

    const unknownId = viewId.slice(0, -1) + (viewId.endsWith('0') ? '1' : '0');
    const byView = (more) => (id) => ({ viewId: id, ...more });
    const onTrigger = {
      SetView: [byTrigger({ content })],
      GetViews: [byTrigger()],
      ReadInteraction: [on({ sequence })],
    };
    const onView = {
      SetView: [byView({ operation: 'UPDATE', content })],
      GetViews: [byView()],
      UseView: ['SUBMIT', 'CLOSE'].map((operation) => byView({ operation })),
    };
    for (const headers of [rival, eve]) {
      assert.deepEqual(await differences(follower, headers, onTrigger, channelId, NEVER), []);
      // Reading or closing an unknown view succeeds, which differences() would report.
      for (const { method, row, protocol } of casesOf(onView)) {
        const [real, never] = await Promise.all(
          [viewId, unknownId].map((id) => observe(protocol, follower, headers, method, row(id))),
        );
        assert.deepEqual(real, never, `${method} over ${protocol}`);
      }
    }
    assert.equal((await byAnn('GetViews', byTrigger()(channelId))).views[0].viewId, viewId);
    // These two respond with the caller's own direct channel.
    const home = await team.call(eve, 'OpenHome', { botId: 'forms' });
    assert.equal(home.channelId, (await team.call(eve, 'OpenDirect', { userIds: ['forms'] })).channel.channelId);
    assert.equal((await byAnn('UseView', { viewId, operation: 'CLOSE' })).channelId, channelId);
  });
});
