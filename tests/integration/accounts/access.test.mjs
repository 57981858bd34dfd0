// Who may do what: every method against every right, on the leader and a follower, over gRPC, HTTP and
// the WebSocket, from one table.
// Long: it waits for tokens to expire.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Cluster, delay, until } from '../lib/cluster.mjs';
import { Client, errorDetails, grpc, refusal } from '../lib/messenger.mjs';
import { fieldBytes, frame, http2Call } from '../lib/raw.mjs';
import { authSection, inSeconds, Issuer, OPS, RIGHTS as COMMON_RIGHTS, writeUsers } from '../lib/tokens.mjs';
import { WsClient } from '../lib/websocket.mjs';

const bytes = (text) => Buffer.from(text).toString('base64');
const RIGHTS = [...COMMON_RIGHTS, 'users', 'converse', 'access'];
const CALLERS = [...RIGHTS, 'nobody', 'guest', 'endUser'];
// An end user who is in no channel is treated as a caller without any right in these. All others are forbidden.
const FOR_END_USERS = `Discover WhoAmI GetUsers GetAvatar ListChannels ListConversations WatchChannels ListChannelMembers
  RemoveChannelMember SetChannelSettings SendMessage SendMessages Publish Subscribe ReadHistory ReadRelated ReadReplies
  ReadThread GetThreads FollowThread ListThreads ListInbox ListPins ReadStreams SearchMessages MarkRead ListUnread
  GetPresence SendSignal UploadFile DiscardUpload DownloadFile PressButton UseElement GetInteraction
  GetPushKey RegisterPush UnregisterPush TestPush`.split(/\s+/);
// These need no credential, so an end user's makes no difference.
const OPEN = `Register Login SuggestUserId GetLoginOptions GetOrganization GetLogo RequestPasswordReset ConfirmEmail
  StopMail PostToHook`.split(/\s+/);
const onChannel = ['read', 'send', 'create', 'send_as', 'moderate', 'manage'];

// The right that a method needs; null: whoever is known may call it and sees what it may see. A good
// request, on channel `a` or a key, in the JSON mapping. `on`: where it is served besides gRPC. A guest who has every
// role and no channel is treated as one without any right, unless the row `isForGuests`.
const unary = ['http', 'ws'];
const TABLE = {
  'raftogram.v1.Messenger': {
    CreateChannel: { right: 'create', request: { channelId: 'a' }, on: unary },
    SendMessage: { right: 'send', request: { channelId: 'a' }, on: unary },
    SendMessages: { right: 'send', request: { messages: [{ channelId: 'a' }] }, on: unary },
    Publish: { right: 'send', request: { frame: 1, messages: [{ channelId: 'a' }] }, on: [] },
    ReadHistory: { right: 'read', request: { channelId: 'a' }, on: unary },
    ListChannels: { right: null, request: {}, on: unary },
    Subscribe: { right: 'read', request: { channelId: 'a' }, on: ['ws'] },
    GetPresence: { right: 'read', request: { channelId: 'a' }, on: unary },
    SendSignal: { right: 'send', request: { channelId: 'a', kind: 'typing' }, on: unary },
    MarkRead: { right: 'read', request: { channelId: 'a', sequence: 1 }, on: unary },
    JoinChannel: { right: 'read', request: { channelId: 'a' }, on: unary },
    LeaveChannel: { right: 'read', request: { channelId: 'a' }, on: unary },
    SetChannelSettings: { right: 'read', request: { channelId: 'a' }, on: unary },
    SetChannelDefault: { right: 'manage', request: { channelId: 'a' }, on: unary },
    ArchiveChannel: { right: 'manage', request: { channelId: 'a' }, on: unary },
    ReadThread: { right: 'read', request: { channelId: 'a', rootSequence: 1 }, on: unary },
    GetThreads: { right: 'read', request: { channelId: 'a', rootSequences: [1] }, on: unary },
    FollowThread: { right: 'read', request: { channelId: 'a', rootSequence: 1 }, on: unary },
    ListThreads: { right: null, request: {}, on: unary },
    ListInbox: { right: null, request: {}, on: unary },
    SetPinned: { right: 'send', request: { channelId: 'a', sequence: 1 }, on: unary },
    ListPins: { right: 'read', request: { channelId: 'a' }, on: unary },
    ListUnread: { right: null, request: {}, on: unary },
    ReadRelated: { right: 'read', request: { channelId: 'a', targetSequences: [1] }, on: unary },
    ReadReplies: { right: 'read', request: { channelId: 'a', targetSequences: [1] }, on: unary },
    SearchMessages: { right: 'read', request: { channelId: 'a', query: 'x' }, on: unary },
    SetCommands: { right: 'users', request: { botId: 'nobody' }, on: unary },
    SetEmoji: { right: 'users', request: { name: 'ours', aliasOf: 'tada' }, on: unary }, // or an account
    DeleteEmoji: { right: 'users', request: { name: 'none' }, on: unary, isForGuests: true },
    ListEmoji: { right: null, request: {}, on: unary },
    GetEmoji: { right: null, request: { name: 'ours' }, on: unary },
    ListCommands: { right: null, request: {}, on: unary },
    RunCommand: { right: 'send', request: { channelId: 'a', name: 'x' }, on: unary },
    PressButton: { right: 'read', request: { channelId: 'a', sequence: 1, actionId: 'x' }, on: unary },
    ScheduleMessage: { right: 'send', request: { message: { channelId: 'a' } }, on: unary },
    ListScheduled: { right: null, request: {}, on: unary },
    PreviewLink: { right: null, request: {}, on: unary, isForGuests: false },
    CancelScheduled: { right: null, request: { scheduledId: '1' }, on: unary },
    GetInteraction: { right: 'read', request: { channelId: 'a', sequence: 1 }, on: unary },
    UploadFile: { right: 'send', request: { channelId: 'a', name: 'x' }, on: [] },
    DiscardUpload: { right: 'send', request: { channelId: 'a', fileId: '0'.repeat(32) }, on: unary },
    // Of a file that does not exist. files.test.mjs has who may download one.
    DownloadFile: { right: null, request: { fileId: '0'.repeat(32) }, on: [] },
    ListFileUsage: { right: 'users', request: {}, on: unary },
    DeleteUserFiles: { right: 'users', request: { userId: 'nobody' }, on: unary },
    SetPreference: { right: null, request: { key: 'theme' }, on: unary },
    ListPreferences: { right: null, request: {}, on: unary },
    UpdateChannel: { right: 'manage', request: { channelId: 'a' }, on: unary },
    PurgeChannel: { right: 'moderate', request: { channelId: 'a', upToSequence: 1 }, on: unary },
    // Only refusals: the other rows need the channel.
    DeleteChannel: { right: 'manage', request: { channelId: 'a' }, on: unary, isOnlyRefused: true },
    // On a public channel. private_access.test.mjs has private ones.
    CreatePrivateChannel: { right: 'converse', request: {}, on: unary },
    OpenDirect: { right: 'converse', request: {}, on: unary, isForGuests: true },
    AddChannelMembers: { right: 'send', request: { channelId: 'a', userIds: ['robot'] }, on: unary },
    RemoveChannelMember: { right: 'manage', request: { channelId: 'a', userId: 'robot' }, on: unary },
    ListChannelMembers: { right: 'read', request: { channelId: 'a' }, on: unary },
    SetChannelOwner: { right: 'read', request: { channelId: 'a', userId: 'robot' }, on: unary },
    SetChannelMetadata: { right: 'read', request: { channelId: 'a' }, on: unary },
    ListConversations: { right: null, request: {}, on: unary },
    SetTopic: { right: 'send', request: { channelId: 'a' }, on: unary },
    WatchChannels: { right: null, request: {}, on: ['ws'] },
    // `create` would do for its creator.
    SetChannelPolicy: { right: 'manage', request: { channelId: 'a' }, on: unary },
    MakeChannelPrivate: { right: 'manage', andRight: 'read', request: { channelId: 'a' }, on: unary },
    TrashChannel: { right: 'manage', request: { channelId: 'a' }, on: unary, isOnlyRefused: true },
    RestoreChannel: { right: 'manage', request: { channelId: 'a' }, on: unary },
    ListTrash: { right: null, request: {}, on: unary },
  },
  'raftogram.v1.Cluster': {
    Status: { right: 'status', request: {}, on: unary },
    Backup: { right: 'backup', request: {}, on: [] },
    BackupFiles: { right: 'backup', request: {}, on: [] },
    Export: { right: 'backup', request: { format: 'html' }, on: unary },
    Verify: { right: 'status', request: {}, on: unary },
    // To the leader itself: nothing moves.
    TransferLeadership: { right: 'operate', request: () => ({ targetNodeId: leader.id }), on: unary },
    Discover: { right: null, request: {}, on: unary },
    ListKeys: { right: null, request: {}, on: unary },
    FinalizeUpgrade: { right: 'operate', request: {}, on: unary },
    Compact: { right: 'operate', request: {}, on: unary },
    // No node has a destination here. backups/schedule_dir.test.mjs has its results.
    TakeBackup: { right: 'backup', request: {}, on: unary },
    // No node has a bucket here. files/s3_objects.test.mjs has their results.
    MoveFiles: { right: 'operate', request: { to: 's3' }, on: unary },
    VerifyFiles: { right: 'operate', request: {}, on: unary },
    OwnFiles: { right: 'operate', request: {}, on: unary },
    // Who may is told that the member exists, or that it is unknown.
    AddMember: { right: 'operate', request: { nodeId: 'node1', raftAddr: 'h:1', grpcAddr: 'h:2' }, on: unary },
    RemoveMember: { right: 'operate', request: { nodeId: 'nobody' }, on: unary },
    ReplaceMember: { right: 'operate', request: { oldNodeId: 'nobody', new: { nodeId: 'new', raftAddr: 'h:1', grpcAddr: 'h:2' } }, on: unary },
    AddReplica: { right: 'operate', request: { nodeId: 'node1', raftAddr: 'h:1', grpcAddr: 'h:2' }, on: unary },
    PromoteMember: { right: 'operate', request: { nodeId: 'nobody' }, on: unary },
    DemoteMember: { right: 'operate', request: { nodeId: 'nobody' }, on: unary },
    UpdateMember: { right: 'operate', request: { nodeId: 'nobody', raftAddr: 'h:1', grpcAddr: 'h:2' }, on: unary },
  },
  // Most of these fail for another reason once they are allowed. accounts.test.mjs has their results.
  'raftogram.v1.Accounts': {
    Register: { right: null, request: { code: 'unknown' }, on: unary },
    Login: { right: null, request: { userId: 'nobody', password: 'wrong' }, on: unary },
    RenewSession: { right: null, request: {}, on: unary },
    ConfirmLogin: { right: null, request: {}, on: unary },
    Logout: { right: null, request: {}, on: unary },
    WhoAmI: { right: null, request: {}, on: unary },
    SetProfile: { right: null, request: {}, on: unary },
    ChangePassword: { right: null, request: { newPassword: 'long enough' }, on: unary },
    GetUsers: { right: null, request: { userIds: ['robot'] }, on: unary },
    ListUsers: { right: 'users', orRight: 'converse', request: {}, on: unary, isForGuests: true },
    CreateInvite: { right: 'users', request: {}, on: unary },
    CreateBot: { right: 'users', request: { userId: 'robot' }, on: unary },
    SetEndUser: { right: 'access', request: { subject: 'customer' }, on: unary },
    GetEndUser: { right: 'access', orRight: 'users', request: { subject: 'customer' }, on: unary },
    SetRoles: { right: 'users', request: { userId: 'robot' }, on: unary },
    SetDisabled: { right: 'users', request: { userId: 'robot' }, on: unary },
    SuggestUserId: { right: null, request: { name: 'Ann' }, on: unary },
    GetLoginOptions: { right: null, request: {}, on: unary },
    CreateUser: { right: 'users', request: { userId: 'newcomer' }, on: unary },
    LinkIdentity: { right: 'users', request: { userId: 'newcomer', subject: 'x' }, on: unary },
    ConnectIdentity: { right: null, request: {}, on: unary },
    BeginTotp: { right: null, request: {}, on: unary, isForSessions: true },
    ConfirmTotp: { right: null, request: {}, on: unary, isForSessions: true },
    RemoveTotp: { right: 'users', request: { userId: 'robot' }, on: unary },
    SetStatus: { right: null, request: {}, on: unary },
    SetAvatar: { right: 'users', request: { userId: 'robot' }, on: unary },
    GetAvatar: { right: null, request: { userId: 'robot' }, on: unary },
    GetOnline: { right: null, request: { userIds: ['robot'] }, on: unary },
    ListHandovers: { right: 'users', request: { userId: 'robot' }, on: unary },
    EraseUser: { right: 'users', request: { userId: 'nobody' }, on: unary },
    CreateToken: { right: 'users', request: { userId: 'robot' }, on: unary },
    ListTokens: { right: 'users', request: { userId: 'robot' }, on: unary },
    AdoptToken: { right: 'users', request: { userId: 'robot', tokenId: '0'.repeat(24) }, on: unary },
    RevokeToken: { right: null, request: { tokenId: '0'.repeat(24) }, on: unary },
    SetGuest: { right: 'users', request: { userId: 'nobody' }, on: unary },
    SetGroup: { right: 'users', request: { groupId: 'team' }, on: unary },
    DeleteGroup: { right: 'users', request: { groupId: 'team' }, on: unary },
    ListGroups: { right: null, request: {}, on: unary, isForGuests: false },
    SetGroupChannels: { right: 'users', request: { groupId: 'none' }, on: unary },
    ProvisionUser: { right: 'users', request: { user: { userId: 'nobody' } }, on: unary },
    DeprovisionUser: { right: 'users', request: { userId: 'nobody' }, on: unary },
    ListProvisionedUsers: { right: 'users', request: {}, on: unary },
    ProvisionGroup: { right: 'users', request: { group: { groupId: 'none' } }, on: unary },
    ListProvisionedGroups: { right: 'users', request: {}, on: unary },
    GetProvisioningStatus: { right: 'users', request: {}, on: unary },
    GetActivity: { right: 'users', request: {}, on: unary },
    SetLinkPreviews: { right: 'users', request: {}, on: unary },
    SetLinks: { right: 'users', request: {}, on: unary },
    SetRetentionPolicy: { right: 'users', request: {}, on: unary },
    GetRetentionPolicy: { right: null, request: {}, on: unary },
    PreviewRetentionPolicy: { right: 'users', request: {}, on: unary },
    SetHold: { right: 'users', request: { holdId: 'case', userIds: ['nobody'] }, on: unary },
    ReleaseHold: { right: 'users', request: { holdId: 'case' }, on: unary },
    ListHolds: { right: 'users', request: {}, on: unary },
    GetHold: { right: 'users', request: { holdId: 'case' }, on: unary },
    SetOrganization: { right: 'users', request: {}, on: unary },
    GetOrganization: { right: null, request: {}, on: unary },
    GetLogo: { right: null, request: {}, on: unary },
    RequestPasswordReset: { right: null, request: {}, on: unary },
    SetEmail: { right: null, request: {}, on: unary },
    ConfirmEmail: { right: null, request: {}, on: unary },
    TestMail: { right: 'users', request: { email: 'a@example.com' }, on: unary },
    GetMailStatus: { right: 'users', request: {}, on: unary },
    SetNotifications: { right: null, request: {}, on: unary },
    GetNotifications: { right: null, request: {}, on: unary },
    StopMail: { right: null, request: {}, on: unary },
    ListAdminEvents: { right: 'users', request: {}, on: unary },
  },
  // Creating a hook takes a second right, which nobody here has. hooks_incoming.test.mjs has the pairs.
  'raftogram.v1.Hooks': {
    CreateIncomingHook: { right: 'manage', andRight: 'send', request: { channelId: 'a', name: 'x' }, on: unary },
    CreateOutgoingHook: { right: 'manage', andRight: 'read', request: { channelId: 'a', name: 'x', url: 'http://127.0.0.1/' }, on: unary },
    ListHooks: { right: 'manage', request: { channelId: 'a' }, on: unary },
    DeleteHook: { right: null, request: { hookId: '0'.repeat(32) }, on: unary },
    AdoptHook: { right: null, request: { hookId: '0'.repeat(32) }, on: unary },
    PostToHook: { right: null, request: { secret: 'unknown', content: 'x' }, on: unary },
  },
  // Push is off here. push/subscriptions.test.mjs has who may call them when it is on.
  'raftogram.v1.Apps': {
    FindChannelName: { right: null, request: { name: 'a' }, on: unary },
    BindChannelName: { right: 'users', request: { name: 'a', botId: 'nobody' }, on: unary },
    UseElement: { right: 'read', request: { channelId: 'a', sequence: 1, blockId: 'b', actionId: 'x' }, on: unary },
    SetAppFeatures: { right: 'users', request: { botId: 'nobody' }, on: unary },
    ListApps: { right: null, request: {}, on: unary },
    RunShortcut: { right: 'read', request: { botId: 'nobody', callbackId: 'x', channelId: 'a', sequence: 1 }, on: unary },
    OpenHome: { right: null, request: { botId: 'nobody' }, on: unary },
    SetView: { right: null, request: { operation: 'UPDATE', viewId: 'V' }, on: unary },
    GetViews: { right: null, request: { botId: 'nobody' }, on: unary },
    UseView: { right: null, request: { viewId: 'V' }, on: unary },
    ReadInteraction: { right: 'read', request: { channelId: 'a', sequence: 1 }, on: unary },
    AppendStream: { right: 'send', request: { channelId: 'a' }, on: unary },
    StopStream: { right: 'send', request: { channelId: 'a' }, on: unary },
    ReadStreams: { right: 'read', request: { channelId: 'a', cursors: [{}] }, on: unary },
    StartAssistantThread: { right: 'send', request: { channelId: 'a' }, on: unary },
    SetAssistantThread: { right: 'send', request: { channelId: 'a' }, on: unary },
    GetAssistantThreads: { right: 'read', request: { channelId: 'a' }, on: unary },
  },
  'raftogram.v1.Calls': {
    GetCall: { right: 'read', request: { channelId: 'a' }, on: unary },
    ReadCalls: { right: 'read', request: { channelId: 'a', sequences: [1] }, on: unary },
    JoinCall: { right: 'send', request: { channelId: 'a', callId: '1'.repeat(32) }, on: unary },
    // These need a part in the call instead: see calls/calls.test.mjs.
    LeaveCall: { right: null, request: {}, on: unary },
    DeclineCall: { right: null, request: {}, on: unary },
    SetCallMedia: { right: null, request: {}, on: unary },
    SendCallSignal: { right: null, request: {}, on: unary },
    WaitForCall: { right: null, request: {}, on: unary },
    TestCalls: { right: 'users', request: {}, on: unary },
  },
  'raftogram.v1.Push': {
    GetPushKey: { right: null, request: {}, on: unary },
    RegisterPush: { right: null, request: {}, on: unary },
    UnregisterPush: { right: null, request: {}, on: unary },
    TestPush: { right: null, request: {}, on: unary },
  },
  // Nothing here changes `a`. import/methods.test.mjs has their results.
  'raftogram.v1.Import': {
    ImportUser: { right: 'users', request: { sourceKey: 'u', userId: 'imported' }, on: unary },
    ImportChannel: { right: 'users', request: { sourceKey: 'c', channelId: 'b' }, on: unary },
    ImportMessages: { right: 'users', request: { channelId: 'b', messages: [{}] }, on: unary },
    FindImported: { right: 'users', request: { channelId: 'b', sourceKeys: ['m'] }, on: unary },
  },
  'phalanx.KV': {
    Propose: { right: 'kv_write', request: { data: bytes('{"op":"SET","key":"k1","value":"v"}') }, on: unary },
    Read: { right: 'kv_read', request: { key: 'k1' }, on: unary },
  },
};

let cluster;
let issuer;
let leader;
let follower;
const tokens = {};
const clients = new Map();

const bearer = (token) => ({ authorization: `Bearer ${token}` });

// What a refusal says: its reason, and whether the caller is told so or that there is no such channel.
function verdict(code, reason) {
  if (reason === 'FORBIDDEN') {
    assert.equal(code, grpc.status.PERMISSION_DENIED);
    return 'forbidden';
  }
  return reason === 'CHANNEL_NOT_FOUND' ? 'hidden' : 'allowed';
}

const overGrpc = (node, right, service, method, request) => new Promise((done) => {
  const client = clients.get(`${node.id} ${right}`);
  const stub = client.stubs.find((item) => item[method] && item[method].path === `/${service}/${method}`);
  const { requestStream, responseStream } = stub[method];
  const finish = (error) => done(error ? verdict(error.code, errorDetails(error).info?.reason) : 'allowed');
  const metadata = new grpc.Metadata();
  metadata.set('authorization', client.metadata.authorization);
  if (node === follower) metadata.set('raftogram-forward', '1'); // the leader decides again
  const data = request.data ? { data: Buffer.from(request.data, 'base64') } : request;
  if (!requestStream && !responseStream) {
    stub[method](data, metadata, { deadline: Date.now() + 10000 }, finish);
    return;
  }
  if (!responseStream) {
    stub[method](metadata, finish).end(data);
    return;
  }
  const stream = requestStream ? stub[method](metadata) : stub[method](data, metadata);
  stream.on('error', finish);
  stream.on('end', () => finish());
  stream.on('data', () => {});
  if (requestStream) {
    stream.write(data);
    stream.end();
  } else {
    stream.on('metadata', () => { finish(); stream.cancel(); });
  }
});

async function overHttp(node, right, service, method, request) {
  const response = await fetch(`http://${node.http}/${service}/${method}`, {
    method: 'POST', body: JSON.stringify(request), headers: { 'content-type': 'application/json', ...bearer(tokens[right]) },
  });
  const body = await response.json();
  if (response.ok) return 'allowed';
  const reason = body.details.find((item) => item.debug?.reason)?.debug.reason;
  assert.equal(response.status === 403, ['FORBIDDEN', 'INVITE_INVALID'].includes(reason));
  return verdict(response.status === 403 ? grpc.status.PERMISSION_DENIED : 0, reason);
}

async function overWs(node, right, service, method, request) {
  try {
    await clients.get(`${node.id} ${right} ws`).call(method, request);
    return 'allowed';
  } catch (error) {
    return verdict(error.code, error.data?.reason);
  }
}

const PROTOCOLS = { grpc: overGrpc, http: overHttp, ws: overWs };

describe('access', () => {
  before(async () => {
    const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
    issuer = new Issuer(dir);
    for (const right of [...RIGHTS, 'admin', 'nobody']) tokens[right] = issuer.token(`${right}-holder`, [right]);
    const extra = `${authSection(issuer, `  users_file: ${writeUsers(dir)}\n  accounts: {enabled: true}\n`)}    users: {cluster: [users]}\n    converse: {conversations: [create]}\n    access: {conversations: [access]}\n`;
    cluster = await Cluster.start({ dir, extra: `search: {enabled: true}\nfiles: {quota: 1MiB}\n${extra}`, metadata: bearer(tokens.admin) });
    leader = await cluster.leader();
    [follower] = cluster.followersOf(leader);
    await cluster.client(leader).createChannel({ channelId: 'a' });
    await cluster.client(leader).createChannel({ channelId: 'b' });
    await cluster.client(leader).propose({ op: 'SET', key: 'k1', value: 'v' });
    await cluster.client(leader).propose({ op: 'SET', key: 'other', value: 'v' });
    await until('the follower to know the channel', () => cluster.client(follower).history({ channelId: 'b' }));
    const accounts = async (method, request, headers) => (await fetch(`http://${leader.http}/raftogram.v1.Accounts/${method}`,
      { method: 'POST', body: JSON.stringify(request), headers: { 'content-type': 'application/json', ...headers } })).json();
    const keeper = bearer(issuer.token('keeper', ['admin', 'users', 'converse']));
    const { code } = await accounts('CreateInvite', { isGuest: true }, keeper);
    tokens.guest = (await accounts('Register', { code, userId: 'gus', password: 'long enough' })).token;
    assert.equal((await accounts('SetRoles', { userId: 'gus', roles: ['admin', 'users', 'converse'] }, keeper)).user.isGuest, true);
    tokens.endUser = issuer.token('customer', ['admin', 'users', 'converse', 'access']);
    assert.equal((await accounts('SetEndUser', { subject: 'customer' }, bearer(tokens.access))).user.isEndUser, true);
    for (const node of [leader, follower]) {
      for (const right of CALLERS) {
        clients.set(`${node.id} ${right}`, new Client(node.grpc, undefined, { metadata: bearer(tokens[right]) }));
        clients.set(`${node.id} ${right} ws`, await WsClient.open(node.http, { headers: bearer(tokens[right]) }));
      }
    }
    // Nodes look every 30 s; the last test sees what came of it.
    writeFileSync(leader.configPath, `${cluster.config(leader)}    guest: {channels: {a: [read]}}\n`);
    writeFileSync(follower.configPath, cluster.config(follower).replace(/^auth:[^]*/m, ''));
  });
  after(async () => {
    await Promise.all([...clients.values()].map((client) => client.close()));
    await cluster?.destroy();
  });

  test('every method of every service is in the table', () => {
    const served = {};
    for (const stub of cluster.client(leader).stubs) {
      for (const { path } of Object.values(stub.constructor.service)) {
        const [, service, method] = path.split('/');
        if (service !== 'grpc.health.v1.Health') (served[service] ??= []).push(method);
      }
    }
    for (const [service, methods] of Object.entries(served)) {
      assert.deepEqual(Object.keys(TABLE[service]).sort(), methods.sort(), service);
    }
  });

  function expected({ right, orRight, andRight, isForGuests, isForSessions }, held, method) {
    if (held === 'endUser' && !FOR_END_USERS.includes(method) && !OPEN.includes(method)) return 'forbidden';
    if (isForSessions) return held === 'guest' ? 'allowed' : 'forbidden'; // the others have JWTs
    if (held === 'guest' && isForGuests !== undefined) return isForGuests ? 'allowed' : 'forbidden';
    if (right === null || (right === held && !andRight) || orRight === held) return 'allowed';
    return onChannel.includes(right) && right !== 'create' && !onChannel.includes(held) ? 'hidden' : 'forbidden';
  }

  for (const protocol of Object.keys(PROTOCOLS)) {
    test(`over ${protocol} a method needs its right and no other`, async () => {
      const wrong = [];
      for (const [service, methods] of Object.entries(TABLE)) {
        for (const [method, row] of Object.entries(methods)) {
          if (protocol !== 'grpc' && !row.on.includes(protocol)) continue;
          const request = typeof row.request === 'function' ? row.request() : row.request;
          for (const node of [leader, follower]) {
            await Promise.all(CALLERS.map(async (held) => {
              if ((row.isOnlyRefused && held === row.right) || (held === 'guest' && method === 'Logout')) return;
              const actual = await PROTOCOLS[protocol](node, held, service, method, request);
              if (actual !== expected(row, held, method)) {
                wrong.push(`${method} on the ${node === leader ? 'leader' : 'follower'} with ${held}: ${actual}`);
              }
            }));
          }
        }
      }
      assert.deepEqual(wrong, []);
    });
  }

  // ---- who is it ----

  const page = (node, path, authorization) =>
    fetch(`http://${node.http}${path}`, { headers: authorization ? { authorization } : {} });

  async function grpcReason(authorization) {
    const client = new Client(follower.grpc, undefined, { metadata: authorization ? { authorization } : {} });
    const { code, reason } = await refusal(client.channels());
    client.close();
    assert.equal(code, 'UNAUTHENTICATED');
    return reason;
  }

  async function httpReason(authorization) {
    const response = await fetch(`http://${follower.http}/raftogram.v1.Messenger/ListChannels`, {
      method: 'POST', body: '{}', headers: { 'content-type': 'application/json', ...(authorization && { authorization }) },
    });
    assert.equal(response.status, 401);
    assert.match(response.headers.get('www-authenticate'), /^Bearer /);
    const body = await response.json();
    assert.equal(body.code, 'unauthenticated');
    return body.details[0].debug.reason;
  }

  test('a credential that is missing or forged is refused on every protocol', async () => {
    assert.equal(await grpcReason(), 'TOKEN_MISSING');
    assert.equal(await httpReason(), 'TOKEN_MISSING');
    const ws = await WsClient.open(follower.http);
    for (const [name, token, reason] of issuer.forgeries()) {
      assert.equal(await grpcReason(`Bearer ${token}`), reason, name);
      assert.equal(await httpReason(`Bearer ${token}`), reason, name);
      const error = await ws.refused('Authenticate', { token });
      assert.deepEqual([error.code, error.data.reason], [grpc.status.UNAUTHENTICATED, reason], name);
      const upgrade = new WsClient(follower.http, { headers: { authorization: `Bearer ${token}` } });
      await assert.rejects(upgrade.opened, { status: 401 }, name);
    }
    const wrong = `Basic ${Buffer.from('ops:open').toString('base64')}`;
    assert.equal(await grpcReason(wrong), 'TOKEN_INVALID');
    assert.equal(await httpReason(wrong), 'TOKEN_INVALID');
    assert.deepEqual(await ws.call('Authenticate', { token: tokens.read }).then(({ subject }) => subject), 'read-holder');
    for (let i = 0; i < 40; i += 1) ws.send({ jsonrpc: '2.0', method: 'Authenticate', params: { token: 'x' } });
    assert.equal((await ws.closed).code, 1008, 'nobody may guess for long');
  });

  test('a name and a password do on every protocol', async () => {
    const client = new Client(leader.grpc, undefined, { metadata: { authorization: OPS } });
    const calls = await Promise.all(Array.from({ length: 20 }, () => client.channels()));
    assert.equal(calls[19].channels.length, 2);
    client.close();
    assert.equal((await page(follower, '/status', OPS)).status, 200);
    const ws = await WsClient.open(follower.http, { headers: { authorization: OPS } });
    assert.equal((await ws.call('ListChannels')).channels.length, 2);
    await ws.close();
  });

  test('health and the page are for everybody, status and metrics are not', async () => {
    for (const path of ['/', '/health', '/livez', '/readyz']) assert.equal((await page(leader, path)).status, 200, path);
    for (const path of ['/status', '/debug/status', '/metrics']) {
      const refused = await page(leader, path);
      assert.equal(refused.status, 401, path);
      assert.match(refused.headers.get('www-authenticate'), /^Bearer /);
      assert.equal((await page(leader, path, `Bearer ${tokens.read}`)).status, 403, path);
      assert.equal((await page(leader, path, `Bearer ${tokens.endUser}`)).status, 403, path);
      assert.equal((await page(leader, path, `Bearer ${tokens.status}`)).status, 200, path);
    }
    const client = new Client(leader.grpc);
    assert.equal((await client.check()).status, 'SERVING');
    const watch = client.health.Watch({});
    const [first] = await once(watch, 'data');
    assert.equal(first.status, 'SERVING');
    watch.on('error', () => {});
    watch.cancel();
    client.close();
  });

  test('what describes the services is for whoever is known', async () => {
    assert.equal((await page(follower, '/openapi.json')).status, 401);
    assert.equal((await page(follower, '/openapi.json', `Bearer ${issuer.forgeries()[0][1]}`)).status, 401);
    assert.equal((await page(follower, '/openapi.json', `Bearer ${tokens.nobody}`)).status, 200);
    for (const version of ['v1', 'v1alpha']) {
      const ask = (headers) => http2Call(follower.grpc, `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`,
        frame(fieldBytes(7, '')), { headers });
      assert.equal((await ask({})).trailers['grpc-status'], String(grpc.status.UNAUTHENTICATED));
      const known = await ask(bearer(tokens.nobody));
      assert.equal(known.trailers['grpc-status'], '0');
      assert.match(known.bodies[0].toString('latin1'), /raftogram\.v1\.Messenger/);
    }
  });

  test('a stream of Connect needs the right to read', async () => {
    const subscribe = async (authorization) => {
      const response = await fetch(`http://${follower.http}/raftogram.v1.Messenger/Subscribe`, {
        method: 'POST', body: frame('{"channelId":"a","liveOnly":true}'), signal: AbortSignal.timeout(20000),
        headers: { 'content-type': 'application/connect+json', ...(authorization && { authorization }) },
      });
      const { value } = await response.body.getReader().read();
      return [response.status, Buffer.from(value ?? '').toString('latin1')];
    };
    assert.match((await subscribe()).join(' '), /TOKEN_MISSING/);
    assert.match((await subscribe(`Bearer ${tokens.status}`)).join(' '), /CHANNEL_NOT_FOUND/);
    const open = subscribe(`Bearer ${tokens.read}`);
    await until('a message for the stream', async () => {
      await cluster.client(leader).send({ channelId: 'a', payload: Buffer.from('for Connect') });
      return Promise.race([open, delay(100)]);
    });
    assert.match((await open).join(' '), /^200 .*"authorId":"admin-holder"/);
  });

  test('a token is nowhere but in the header', async () => {
    for (const name of ['access_token', 'token', 'authorization']) {
      assert.equal((await page(leader, `/status?${name}=${tokens.admin}`)).status, 401);
      const response = await fetch(`http://${leader.http}/status`, { headers: { cookie: `${name}=${tokens.admin}` } });
      assert.equal(response.status, 401);
    }
    const ws = await WsClient.open(leader.http, { path: `/ws?token=${tokens.admin}` });
    assert.equal((await ws.refused('ListChannels')).data.reason, 'TOKEN_MISSING');
  });

  test('an event stream needs the right to read', async () => {
    const events = (authorization) => page(follower, '/v1/events?channel=a', authorization);
    assert.equal((await events()).status, 401);
    const open = await events(`Bearer ${tokens.read}`);
    assert.equal(open.status, 200);
    await open.body.cancel();
    const hidden = await (await events(`Bearer ${tokens.status}`)).text();
    assert.match(hidden, /event: ended[^]*CHANNEL_NOT_FOUND/);
  });

  test('lists show what may be read', async () => {
    const reader = clients.get(`${follower.id} read`);
    assert.deepEqual((await reader.channels()).channels.map(({ channelId }) => channelId), ['a']);
    assert.deepEqual((await clients.get(`${follower.id} send`).channels()).channels, []);
    const keys = clients.get(`${follower.id} kv_read`);
    assert.deepEqual((await keys.keys()).keys, ['k1']);
    assert.deepEqual((await reader.keys()).keys, []);
  });

  test('messages are by who sent them, and ids count per author', async () => {
    const sender = new Client(leader.grpc, undefined, { metadata: bearer(issuer.token('ann', ['send', 'read'])) });
    const other = new Client(leader.grpc, undefined, { metadata: bearer(issuer.token('bob', ['send', 'send_as'])) });
    const first = await sender.send({ channelId: 'a', clientMessageId: 'one' });
    assert.deepEqual(await refusal(sender.send({ channelId: 'a', authorId: 'bob' })),
      { code: 'PERMISSION_DENIED', reason: 'AUTHOR_MISMATCH' });
    const same = await other.send({ channelId: 'a', clientMessageId: 'one' });
    assert.equal(same.deduplicated, false);
    assert.equal((await sender.send({ channelId: 'a', clientMessageId: 'one' })).sequence, first.sequence);
    await other.send({ channelId: 'a', authorId: 'carol' });
    const messages = await sender.all('a');
    assert.equal(messages.find(({ sequence }) => sequence === first.sequence).authorId, 'ann');
    assert.equal(messages.at(-1).authorId, 'carol');
    sender.close();
    other.close();
  });

  // ---- the WebSocket ----

  test('a WebSocket without a credential may only log in, and soon', async () => {
    const hasty = await WsClient.open(follower.http);
    const error = await hasty.refused('ListChannels');
    assert.deepEqual([error.code, error.data.reason], [grpc.status.UNAUTHENTICATED, 'TOKEN_MISSING']);
    assert.equal((await hasty.closed).code, 1008);
    const silent = await WsClient.open(follower.http);
    const begin = Date.now();
    assert.equal((await silent.closed).code, 1008);
    assert.ok(Date.now() - begin > 4000);
  });

  test('a WebSocket is told before its token ends, and goes on with a new one', async () => {
    const skew = 30;
    const ws = await WsClient.open(follower.http);
    const short = issuer.token('ann', ['read'], { exp: inSeconds(4 - skew) });
    const unrenewed = await WsClient.open(follower.http, { headers: bearer(short) });
    const identity = await ws.call('Authenticate', { token: short });
    assert.deepEqual([identity.subject, identity.roles], ['ann', ['read']]);
    assert.ok(Number(identity.expiresUnixMs) > Date.now());
    assert.ok((await ws.notification('tokenExpiring')).inMs <= 4000);
    const kept = await ws.call('Subscribe', { channelId: 'a', liveOnly: true });
    await ws.call('Authenticate', { token: issuer.token('ann', ['read']) });
    // A connection and a subscription that keep the first token show when the node has acted on its expiry.
    const client = new Client(follower.grpc, undefined, { metadata: bearer(short) });
    const stream = client.subscribe({ channelId: 'a', liveOnly: true });
    await until('the stream to end', () => stream.isEnded);
    client.close();
    assert.equal((await unrenewed.closed).code, 4401);
    await cluster.client(leader).send({ channelId: 'a', payload: Buffer.from('later') });
    await until('the message', () => ws.messages(kept.subscription).length > 0);
    assert.equal(ws.of('ended').length, 0);
    await ws.close();
  });

  test('who logs in as somebody else is not shown under the first name', async () => {
    const ws = await WsClient.open(follower.http, { headers: bearer(issuer.token('ann', ['read'])) });
    const shown = await ws.call('Subscribe', { channelId: 'a', presence: true });
    const silent = await ws.call('Subscribe', { channelId: 'a' });
    await until('ann to be there', async () => (await cluster.client(leader).call(cluster.client(leader).messenger, 'GetPresence', { channelId: 'a' })).userIds.includes('ann'));
    await ws.call('Authenticate', { token: issuer.token('bob', ['read']) });
    const ended = await ws.notification('ended');
    assert.deepEqual([ended.subscription, ended.data.reason], [shown.subscription, 'AUTHOR_MISMATCH']);
    await cluster.client(leader).send({ channelId: 'a', payload: Buffer.from('for bob') });
    await until('the message', () => ws.messages(silent.subscription).length > 0);
    await until('ann to be gone', async () => !(await cluster.client(leader).call(cluster.client(leader).messenger, 'GetPresence', { channelId: 'a' })).userIds.includes('ann'));
    await ws.close();
  });

  test('who logs in again without the right loses what is open', async () => {
    const ws = await WsClient.open(follower.http, { headers: bearer(issuer.token('ann', ['read'])) });
    const { subscription } = await ws.call('Subscribe', { channelId: 'a', liveOnly: true });
    // The node checks a new subscription once before it serves it. That check must not be the one that ends it.
    await cluster.client(leader).send({ channelId: 'a', payload: Buffer.from('checked') });
    await until('the message', () => ws.messages(subscription).length > 0);
    await ws.call('Authenticate', { token: issuer.token('ann', []) });
    assert.equal((await ws.notification('ended')).data.reason, 'FORBIDDEN');
    await ws.close();
  });

  test('a method that the WebSocket does not serve is unknown there', async () => {
    const rows = Object.values(TABLE).flatMap(Object.entries).filter(([, { on }]) => !on.includes('ws'));
    const ws = await WsClient.open(follower.http, { headers: bearer(tokens.nobody) });
    for (const [method, { request }] of rows) assert.equal((await ws.refused(method, request)).code, -32601, method);
    await ws.close();
  });

  test('what is open ends with its token', async () => {
    const skew = 30;
    const token = issuer.token('ann', ['read'], { exp: inSeconds(3 - skew) });
    const ws = await WsClient.open(follower.http, { headers: bearer(token) });
    await ws.call('Subscribe', { channelId: 'a', liveOnly: true });
    const client = new Client(follower.grpc, undefined, { metadata: bearer(token) });
    const stream = client.subscribe({ channelId: 'a', liveOnly: true });
    await until('the stream to end', () => stream.isEnded);
    assert.equal(errorDetails(stream.error).info.reason, 'TOKEN_EXPIRED');
    assert.equal((await ws.closed).code, 4401);
    client.close();
  });

  test('a file that changed is read by itself, and nobody is let in by what is left of one', async () => {
    await leader.process.event('reloaded', { cause: /file/ }, { timeout: 60000 });
    const guest = new Client(leader.grpc, undefined, { metadata: bearer(issuer.token('guest', ['guest'])) });
    await guest.history({ channelId: 'a' });
    guest.close();
    await follower.process.event('reload_refused', { reason: /auth\.mode is off/ }, { timeout: 60000 });
    assert.equal(await grpcReason(), 'TOKEN_MISSING');
    writeFileSync(follower.configPath, cluster.config(follower).replace(/^auth:[^]*/m, 'auth: {mode: off}\n'));
    follower.process.signal('SIGHUP'); // somebody means it
    const anybody = new Client(follower.grpc);
    await until('the open door', () => anybody.channels());
    anybody.close();
  });
});
