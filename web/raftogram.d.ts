// Types of raftogram.js. Sequences and other 64-bit integers are strings, as in protobuf's JSON.

export const Status: Readonly<Record<
  'CANCELLED' | 'UNKNOWN' | 'INVALID_ARGUMENT' | 'DEADLINE_EXCEEDED' | 'NOT_FOUND' | 'ALREADY_EXISTS' |
  'PERMISSION_DENIED' | 'RESOURCE_EXHAUSTED' | 'FAILED_PRECONDITION' | 'ABORTED' | 'OUT_OF_RANGE' |
  'UNIMPLEMENTED' | 'INTERNAL' | 'UNAVAILABLE' | 'DATA_LOSS' | 'UNAUTHENTICATED', number>>;

/** The error of every rejected promise. `reason` distinguishes cases, such as CHANNEL_NOT_FOUND. */
export class RaftogramError extends Error {
  code: number;
  status: string;
  reason: string;
  data: Record<string, unknown>;
  /** An attempt of the write may have been stored. */
  outcomeUnknown: boolean;
  /** Of a send that was queued. Pass it to try again without storing the message twice. */
  clientMessageId?: string;
  constructor(message: string, details?: { code?: number; data?: Record<string, unknown> });
}
/** A node answered with an error. */
export class RpcError extends RaftogramError {}
/** There was no answer. */
export class ConnectionError extends RaftogramError {
  constructor(message: string, code: number, reason: string);
}

/** Only the server writes JOINED and LEFT: the author made the change, and the payload is the member's id. */
export type MessageKind = 'MESSAGE' | 'EDIT' | 'DELETE' | 'REACTION' | 'JOINED' | 'LEFT';

export interface StoredMessage {
  sequence: string;
  authorId: string;
  /** With encoding "text", if the payload is UTF-8; else `payload`, in base64. */
  text?: string;
  payload?: string;
  clientMessageId: string;
  timestampUnixMs: string;
  kind: MessageKind;
  /** The message that this one is about; "0": none. */
  targetSequence: string;
  isDeleted: boolean;
  /** An edit has replaced its text, and erased the earlier ones. */
  isRewritten?: boolean;
  files?: StoredFile[];
  /** Present only if an incoming webhook has posted it. No sender can set it. */
  isFromHook?: boolean;
  /** Who has written it in the name of the account `authorId`. Present only if that was someone else. */
  senderId?: string;
  /** Decided when it was sent. Absent if nothing was decided: then the text counts. `isHere`: no push or mail. */
  mentioned?: { userIds: string[]; isEveryone: boolean; isHere?: boolean; groupIds?: string[] };
  /** The root of its thread. Absent outside threads, and in the root itself. */
  threadSequence?: string;
  /** Present for a reply that is not also in the channel, and for its edits, reactions and deletion. */
  isThreadOnly?: boolean;
  /** Present if an import has brought it, with its original time. It is never unread. */
  isImported?: boolean;
  /** Of a bot's message or edit. Absent if there are none. */
  buttons?: Button[];
  /** Set if RunCommand or PressButton has sent it. */
  interaction?: Interaction;
  /** Of a bot's private answer: the channel in which to show it. */
  aboutChannelId?: string;
  /** Of a private answer about a thread: its root. */
  aboutThreadSequence?: string;
  /** Of a bot's MESSAGE or EDIT: JSON with Slack's `blocks`, `attachments`, `text` and `metadata`. */
  layout?: string;
  /** Of a MESSAGE whose text grows until its first EDIT. */
  isStreaming?: boolean;
  /** Of the EDIT that ends a streamed answer. */
  isStreamEnd?: boolean;
  /** The application's own data. That of the latest edit that has any counts. */
  metadata?: Record<string, string>;
  /** Those of the latest edit count. Absent if there are none. */
  linkPreviews?: LinkPreview[];
}

/** The card of a URL in a message's text. Its sender provides it, so show the URL's host with it. */
export interface LinkPreview {
  url: string;
  title: string;
  description: string;
  siteName: string;
  /** A PNG, JPEG or WebP file in Base64, or empty. */
  image: string;
  /** The image has been left out. In an EDIT, it keeps the message's current card of this `url`. */
  hasImage?: boolean;
}

export interface Button {
  /** Unique in its message. */
  actionId: string;
  label: string;
  value: string;
  style: 'PLAIN' | 'PRIMARY' | 'DANGER';
}

/** A command has `command` and `text`. A press has `actionId`, `value` and `sequence`. */
export interface Interaction {
  command: string;
  text: string;
  actionId: string;
  value: string;
  channelId: string;
  sequence: string;
  /** The root of the thread in which a command was typed. */
  threadSequence?: string;
  /** Absent for a command and for a press of a plain button. */
  type?: string;
  /** With `type`: a JSON object. */
  details?: string;
}

export interface StoredFile {
  fileId: string;
  /** The uploader's text, like `contentType`. */
  name: string;
  contentType: string;
  size: string;
  /** In hex. */
  sha256: string;
  /** Of a recording, as its uploader gave it. */
  durationMs?: number;
}

export interface NewFile {
  /** Random, and the same for each attempt at one file: a node then removes what the last attempt has left. */
  retryKey?: string;
  channelId: string;
  data: Blob | ArrayBuffer | ArrayBufferView | string;
  /** Default: the name of a File. */
  name?: string;
  /** Default: the type of a Blob, or application/octet-stream. */
  contentType?: string;
  /** Of a recording, such as a voice message. */
  durationMs?: number;
}

export interface TransferOptions {
  /** No further attempt starts after this long without getting further. Default: `sendTimeoutMs`. */
  timeoutMs?: number;
  signal?: AbortSignal;
  /** In bytes. An upload that starts again on another node counts from 0. */
  onProgress?(progress: { loaded: number; total: number }): void;
}

export interface DownloadOptions extends TransferOptions {
  /**
   * Downloads an image scaled down to this longer side, or fails with NO_PREVIEW. `onFile` then describes the preview,
   * which has no name.
   */
  preview?: 400 | 800 | 1600;
  /** Downloads at most this many bytes, of a file that is not empty. */
  firstBytes?: number;
  /** Called before the first byte, and again after each change of node. */
  onFile?: (file: Pick<StoredFile, 'name' | 'contentType' | 'size'>) => void;
}

export interface SearchParams {
  /** Whole words, "a phrase" and prefix*, all of which must occur; `a OR b` is either. With a filter it may be empty. */
  query: string;
  /** Words, "phrases" and prefix* of which none may occur. */
  excluded?: string;
  hasFile?: boolean;
  hasLink?: boolean;
  /** An extension such as `pdf`, or `image`, `video` or `audio`. */
  fileType?: string;
  inThread?: boolean;
  /** Only the caller's direct channels, and the threads, in which this person takes part. */
  withUserId?: string;
  withCount?: boolean;
  /** A single word without quotes also matches its inflections. */
  matchForms?: boolean;
  channelId?: string;
  authorId?: string;
  /** Both are exclusive. */
  beforeUnixMs?: string | number;
  afterUnixMs?: string | number;
  limit?: number;
  pageToken?: string;
}

export interface SearchHit {
  channelId: string;
  /** The original, without its payload once it was edited. */
  message: StoredMessage;
  /** The current text. */
  text: string;
  /** Who has written `text`. Present only if that was not the author. */
  editorId?: string;
}

export interface SearchPage {
  /** Newest first. */
  hits: SearchHit[];
  /** Empty on the last page. */
  nextPageToken: string;
  /** With `withCount`: the hits from this page on, counted up to 501. */
  count?: number;
  /** Hits may be missing: the index is behind, or the search ran out of time. */
  isPartial: boolean;
  /** The inflections that `matchForms` has found in these hits, with spaces between them. */
  matchedForms?: string;
}

/** The reads that return a page at a time, as [params, result]. */
export type PagedMethods = Pick<Methods, 'SearchMessages' | 'ReadRelated' | 'ReadReplies'>;

export interface NewMessage {
  channelId: string;
  authorId?: string;
  text?: string;
  payload?: Uint8Array | string;
  clientMessageId?: string;
  kind?: MessageKind;
  targetSequence?: string | number;
  /** Up to 10 results of upload() to the same channel. */
  fileIds?: string[];
  /** Of a MESSAGE or EDIT. If it is given, even empty, the text is not read for mentions. */
  mentioned?: { userIds?: string[]; isEveryone?: boolean; isHere?: boolean; groupIds?: string[] };
  /** A reply in the thread of `targetSequence`. */
  inThread?: boolean;
  /** With `inThread`. */
  alsoInChannel?: boolean;
  /** Of a bot's MESSAGE or EDIT. An edit without any removes them. */
  buttons?: ReadonlyArray<Pick<Button, 'actionId' | 'label'> & Partial<Button>>;
  /** Of a bot's MESSAGE in a direct channel: it is shown in that channel, to the person alone. */
  aboutChannelId?: string;
  /** With `aboutChannelId`: the root of the thread in which it is shown. */
  aboutThreadSequence?: string | number;
  /** Of a bot's MESSAGE or EDIT: JSON with Slack's `blocks`, `attachments`, `text` and `metadata`. */
  layout?: string;
  /** Of a bot's MESSAGE: it begins a streamed answer. */
  isStreaming?: boolean;
  /** Of an EDIT of one's own message: it destroys the earlier texts. */
  erasesEarlier?: boolean;
  /** Of a MESSAGE or EDIT: at most 3, each for a URL in the text. An edit replaces them all. */
  linkPreviews?: ReadonlyArray<Pick<LinkPreview, 'url'> & Partial<LinkPreview>>;
}

export interface Sent {
  sequence: string;
  deduplicated: boolean;
  clientMessageId: string;
}

export interface SubscribeOptions {
  /** 0: all messages. */
  afterSequence?: string | number | bigint;
  liveOnly?: boolean;
  encoding?: '' | 'text' | 'base64';
  /** Adds onPresence, onSignal and onReads. */
  presence?: boolean;
  /** Who is in the channel as long as the subscription is open. */
  userId?: string;
}

export interface Presence {
  joined: string[];
  left: string[];
  /** Of distinct users on all nodes. */
  count: number;
  /** `joined` names all who are there, or some if `count` is above 1000. */
  isFirst: boolean;
}

export interface Signal {
  userId: string;
  kind: string;
  /** Base64. */
  data: string;
}

export interface SubscriptionHandlers {
  /** In order, each sequence once. */
  onMessages?(messages: StoredMessage[], subscription: Subscription): void;
  onState?(state: 'waiting' | 'live' | 'ended', subscription: Subscription): void;
  /** It has ended permanently: for example, there is no such channel. */
  onEnd?(error: RaftogramError, subscription: Subscription): void;
  onPresence?(presence: Presence, subscription: Subscription): void;
  /** What SendSignal has sent. */
  onSignal?(signal: Signal, subscription: Subscription): void;
  /** In a channel with `sharesReads`: all read marks at first, and then those that move. */
  onReads?(reads: { userId: string; sequence: string }[], subscription: Subscription): void;
}

export interface Subscription {
  readonly channelId: string;
  readonly state: 'waiting' | 'live' | 'ended';
  /** The last sequence received; null until a live-only subscription knows where it begins. */
  readonly lastSequence: string | null;
  /** The last sequence of the channel when the subscription last became live. */
  readonly endSequence?: string;
  close(): void;
}

/** "0": no limit. */
export interface Retention {
  maxMessages?: string | number;
  maxBytes?: string | number;
  maxAgeMs?: string | number;
  dedupeWindowMs?: string | number;
  expireNewest?: boolean;
}

export interface Channel {
  channelId: string;
  name: string;
  topic: string;
  firstSequence: string;
  lastSequence: string;
  storedBytes: string;
  retention?: Retention;
  /** Also set for a direct channel. */
  isPrivate: boolean;
  isDirect: boolean;
  memberCount: number;
  /** Of a direct channel, sorted. */
  memberIds: string[];
  isDefault?: boolean;
  isArchived?: boolean;
  creatorId?: string;
  joinedCount?: number;
  /** Of a direct channel in ListChannels and WatchChannels: the time of `lastSequence`. */
  lastUnixMs?: string;
  /** Absent or null until one is set. */
  policy?: ChannelPolicy | null;
  /** With a policy: present if the caller is one of the channel's managers. */
  isManager?: boolean;
  /** Present if a member is a guest. */
  hasGuests?: boolean;
  /** Present if it was made private: its id before that. */
  formerId?: string;
  /** With `withPermissions`: what the caller may do here, such as "post". */
  permissions?: string[];
  metadata?: Record<string, string>;
  sharesReads?: boolean;
  hasEndUsers?: boolean;
  /** While it has a call. */
  callVersion?: string;
}

/** RESTRICTED leaves it to the channel's managers, `posterIds` and its incoming hooks. */
export type ChannelRule = 'ANYONE' | 'RESTRICTED';

export interface ChannelPolicy {
  /** What shows in the channel, also a reply with `alsoInChannel`. */
  posting: ChannelRule;
  /** Thread-only replies. */
  replying: ChannelRule;
  mentioningEveryone: ChannelRule;
  /** The topic and pins. */
  curating: ChannelRule;
  posterIds: string[];
}

export interface ChannelMember {
  userId: string;
  isOwner: boolean;
  /** From where the member may read. */
  firstSequence: string;
  /** In a channel with `sharesReads`. */
  readSequence?: string;
}

export interface UnreadRow {
  channelId: string;
  readSequence: string;
  lastSequence: string;
  unread: string;
  mentions?: string;
  isJoined?: boolean;
  notify?: 'MENTIONS' | 'ALL' | 'NONE';
}

/** `unread` is absent if there is no reader. `movedTo` is the new id of a channel that was made private, for its members. */
export type ChannelChange =
  { channel: Channel; unread?: UnreadRow; isGone: false; isHidden?: boolean; keywordSequence?: string } |
  { channel: { channelId: string }; unread?: undefined; isGone: true; movedTo?: string };

export interface ChannelWatchHandlers {
  /** `watch.channels` already has these changes. They are empty if only `watch.isComplete`, the inbox or the retention policy has changed. */
  onChanges?(changes: ChannelChange[], watch: ChannelWatch): void;
  onState?(state: 'waiting' | 'live' | 'ended', watch: ChannelWatch): void;
  onEnd?(error: RaftogramError, watch: ChannelWatch): void;
}

export interface ChannelWatch {
  /** By channel id. */
  readonly channels: ReadonlyMap<string, { channel: Channel; unread?: UnreadRow }>;
  /** The reader's unread inbox items, counted up to 100. */
  readonly inboxUnread: number;
  /** In `onChanges`: the organization's retention policy has changed since the last call. */
  readonly hasRetentionChanged: boolean;
  /** With `defersEndUsers`: the list has left out a channel. */
  readonly hasDeferred: boolean;
  /** With `withCursor`: it has offered the node a cursor, and is not complete yet. */
  readonly mayResume: boolean;
  /** Set if the node has sent only what had changed since the interruption. */
  readonly resumed: { hasInboxChanged: boolean; hasRestChanged: boolean } | undefined;
  /** False while the list is being read, at first and after a reconnect. */
  readonly isComplete: boolean;
  readonly state: 'waiting' | 'live' | 'ended';
  close(): void;
}

/** The methods for private channels, direct channels and topics, as [params, result]. */
export type ConversationMethods = Pick<Methods, 'CreatePrivateChannel' | 'OpenDirect' | 'AddChannelMembers' |
  'RemoveChannelMember' | 'ListChannelMembers' | 'SetChannelOwner' | 'SetTopic'>;

export interface Hook {
  hookId: string;
  name: string;
  isIncoming: boolean;
  /** Of an outgoing hook, only the origin. */
  url: string;
  format: 'JSON' | 'SLACK';
  deliveredSequence: string;
  lastError: string;
  creatorId: string;
  isPaused: boolean;
  /** Empty for a private channel whose hooks the caller may not manage. */
  channelId?: string;
  allConversations?: boolean;
}

/** The methods of raftogram.v1.Hooks, as [params, result]. `path`, `url` and `secret` are returned only once. */
export type HookMethods = Pick<Methods, 'CreateIncomingHook' | 'CreateOutgoingHook' | 'ListHooks' | 'DeleteHook' |
  'PostToHook'>;

export interface User {
  userId: string;
  displayName: string;
  isBot: boolean;
  isDisabled: boolean;
  /** Filled for oneself and for admins, like `isExternal`. */
  roles: string[];
  /** The account belongs to the OpenID provider, which sets its roles. */
  isExternal: boolean;
  /** Filled like `roles`. */
  email?: string;
  /** Null if there is none. */
  status?: { text: string; untilUnixMs: string; isQuiet: boolean } | null;
  /** A path on any node, which needs the token as a file does. Empty without a picture. */
  avatarUrl?: string;
  isErased?: boolean;
  /** Only for admins: EraseUser is still removing hooks, memberships or messages. */
  isErasing?: boolean;
  /** Only for admins: present for a person who has had no password or identity yet. */
  isUnclaimed?: boolean;
  /** Another account's name or id looks the same as this one's. */
  isNameShared?: boolean;
  hasSecondFactor?: boolean;
  needsSecondFactor?: boolean;
  isEmailConfirmed?: boolean;
  /** Only from `GetUsers` with `withTimeZones`. */
  timeZone?: string;
  language?: string;
  /** A guest uses only the channels that they are a member of. */
  isGuest?: boolean;
  /** Filled like `roles`: when the guest's account is disabled; "0": never. */
  guestUntilUnixMs?: string;
  /** Filled like `roles`: the identity provider manages the account. */
  isProvisioned?: boolean;
  /** Each is absent if it is empty. Guests get only the title. */
  title?: string;
  pronouns?: string;
  phone?: string;
  /** For admins: the start of the day, in UTC, of the last activity. */
  lastActiveUnixMs?: string;
  /** Filled like `roles`: the password serves only for ConnectIdentity. */
  needsSignOn?: boolean;
  isEndUser?: boolean;
  /** The `sub` of an end user's JWTs. Only for admins and the application's back end. */
  subject?: string;
  metadata?: Record<string, string>;
}

export interface LoginResult {
  token: string;
  expiresUnixMs: string;
  user: User;
  grpcAddrs: string[];
}

export interface Token {
  tokenId: string;
  name: string;
  kind: 'SESSION' | 'API' | 'INVITE';
  createdUnixMs: string;
  /** "0": never. */
  expiresUnixMs: string;
  /** The token of the call. */
  isCurrent: boolean;
  /** Of an invite. */
  usesLeft?: number;
  /** Of a session, such as "Firefox on Linux". */
  device?: string;
  /** The start of that day in UTC. "0": no use is known. */
  lastUsedUnixMs?: string;
}

/** The methods of raftogram.v1.Accounts, as [params, result]. Login and Register need no token. */
export type AccountMethods = Pick<Methods, 'Register' | 'Login' | 'Logout' | 'WhoAmI' | 'SetProfile' | 'ChangePassword'
  | 'GetUsers' | 'ListUsers' | 'CreateInvite' | 'CreateBot' | 'SetRoles' | 'SetDisabled' | 'CreateToken' | 'ListTokens'
  | 'RevokeToken'>;

/** A string, a URL, or the location of a page. */
export type Address = string | { href: string };

export interface Options {
  WebSocket?: unknown;
  /** For files, in place of the global one. */
  fetch?: typeof fetch;
  clusterId?: string;
  followPeers?: boolean;
  /** For nodes that want to know who calls. `rejectedToken` is the one that Authenticate has just rejected. */
  getToken?(wanted: { reason: string; tokenUrl: string }, rejectedToken?: string): string | Promise<string>;
  /** Of the first attempt. It grows to four times as much after timeouts, and on a slow link. */
  connectTimeoutMs?: number;
  /** Asks for large responses to be compressed, if the node and the platform can. */
  compress?: boolean;
  /**
   * Saves round trips: waiting reads and subscriptions go out with Authenticate, before the event `identity`. Calls that
   * need no token share a connection with the login.
   */
  readsEarly?: boolean;
  /** Adds `slackMs` to every timeout, also to a given `timeoutMs`. */
  adaptsTimeouts?: boolean;
  callTimeoutMs?: number;
  sendTimeoutMs?: number;
  /** An upload or download that makes no progress for this long is tried again. */
  stallMs?: number;
  /** An upload has this much longer after its last byte, for a proxy that scans or buffers it. */
  finishMs?: number;
  [name: string]: unknown;
}

export interface CallOptions {
  timeoutMs?: number;
  /** Repeat after errors where that is safe. */
  retry?: boolean;
  signal?: AbortSignal;
}

export interface Events {
  /** login: a token is awaited. waiting: `error` says why a node could not accept the token for now. */
  state: { state: 'connecting' | 'login' | 'open' | 'waiting' | 'closed'; url: string; nodeId: string; retryInMs?: number; reason?: string; error?: RpcError };
  /** The node's greeting, on every new connection. */
  hello: Record<string, unknown>;
  /** At hello, and whenever it changes. */
  leader: { role: string; leaderId: string; hasQuorum: boolean };
  /**
   * Who the node says that this client is. It comes before waiting calls are sent, so a handler can abort those of
   * another user, and again when the roles of the account change.
   */
  identity: { subject: string; roles: string[]; expiresUnixMs: string; grants: object[]; allRoles?: string[]; roleGrants?: Record<string, object>;
    isGuest?: boolean };
  /** Saved sequences are no longer valid. */
  clusterChanged: { previous: string; current: string };
  /** A subscription is refused, and will be tried again: the account must set up a second factor first. */
  secondFactorRequired: RaftogramError;
  /** The session is from a password, which may now only connect single sign-on. */
  signOnRequired: RaftogramError;
  /** Each result of a call, and each page of a subscription, with the channel that its request names. */
  received: { channelId?: string; result: unknown };
  /** An attempt of a call has failed for a reason that may pass. */
  interrupted: { method: string; error: RaftogramError };
  /** One that this client does not know. */
  notification: { method: string; params: Record<string, unknown> };
}

export class Client {
  constructor(addresses: Address | Address[], options?: Options);
  readonly state: Events['state']['state'];
  readonly hello: Record<string, unknown> | null;
  readonly leader: Events['leader'] | null;
  readonly clusterId: string;
  readonly url: string;
  readonly nodes: Array<{ url: string; nodeId: string }>;
  /** The connection uses `http.public_url`, a path prefix, or TLS that the node does not serve itself. */
  readonly isProxied: boolean;
  /** How much longer than usual things may take on this link: 0 on a fast one, and at most 30 s. */
  readonly slackMs: number;
  /** Returns what takes the handler off again. */
  on<Name extends keyof Events>(name: Name, handler: (event: Events[Name]) => void): () => void;
  /**
   * Waits for a connection if there is none. If the connection is lost during the call, it is repeated if that is safe,
   * and otherwise rejects with CONNECTION_LOST. With `retry`, a read that finds damage on the disk of one node is
   * repeated once on each other node. A call that was not sent when its `signal` aborts is never sent.
   */
  call<Method extends keyof Methods>(
    method: Method, params?: Methods[Method][0] & { traceparent?: string }, options?: CallOptions): Promise<Methods[Method][1]>;
  /** Nothing is checked if the method is known only at run time. */
  call<Method extends string>(
    method: Method & (string extends Method ? unknown : never), params?: object, options?: CallOptions): Promise<Record<string, any>>;
  /** With an explicit type for the result, likewise. This is for the methods of a later release. */
  call<Result = never>(
    method: [Result] extends [never] ? never : string, params?: object, options?: CallOptions,
  ): Promise<[Result][Result extends unknown ? 0 : never]>;
  /**
   * Calls a method that only reads, and gets no result if it is still the one that came with `tag`. Pass '' if you have
   * none.
   */
  readIfChanged<Method extends keyof Methods>(method: Method, params: Methods[Method][0], tag: string, options?: CallOptions):
    Promise<{ isChanged: true; tag: string; result: Methods[Method][1] } | { isChanged: false; tag: string; result?: undefined }>;
  /** Calls Login, and uses the session from now on. */
  login(params: AccountMethods['Login'][0], options?: CallOptions): Promise<LoginResult>;
  /** Calls Register, and uses the session from now on. */
  register(params: AccountMethods['Register'][0], options?: CallOptions): Promise<LoginResult>;
  /** Asks the node again who this client is; the `identity` event has the result. */
  refreshIdentity(): void;
  /** Asks `getToken` now, with TOKEN_EXPIRING, and goes on with its token on the same connection, as after RenewSession. */
  refreshToken(): void;
  /**
   * Resolves when a majority has the message on disk, and keeps trying until `timeoutMs` or `signal`. Messages are
   * stored in the order of the calls; those that wait go to the node together.
   */
  send(message: NewMessage, options?: Omit<CallOptions, 'retry'>): Promise<Sent>;
  /** Resolves when a majority has the file on disk. Attach it with `fileIds`. */
  upload(file: NewFile, options?: TransferOptions): Promise<StoredFile>;
  /** The Blob has the type application/octet-stream, whatever the uploader has claimed. */
  download(fileId: string, options?: DownloadOptions): Promise<Blob>;
  /** Reads each page when it is asked for. */
  search(params: SearchParams, options?: CallOptions): AsyncGenerator<SearchPage, void>;
  subscribe(channelId: string, options?: SubscribeOptions, handlers?: SubscriptionHandlers): Subscription;
  /**
   * Follows the channels that `readerId` (default: the caller) may read. After a reconnect the list is read again, and
   * what is missing from it is reported as gone.
   * With `joinedOnly`, a channel that is left, archived or hidden is gone.
   * With `badgesOnly`, reactions, thread-only replies and the joins of others are not reported.
   * With `withHidden`, the changes of hidden direct channels come with `isHidden`. `channels` still leaves them out.
   * With `withPermissions`, each channel has `permissions`, and is reported again when they change.
   * With `defersEndUsers`, a channel with `hasEndUsers` is reported only once it changes.
   * With `joinedOnly` and `withCursor`, a reconnect reports only what has changed, if the node still knows that.
   */
  watchChannels(options?: { readerId?: string; prefix?: string; joinedOnly?: boolean; badgesOnly?: boolean; withHidden?: boolean;
    withPermissions?: boolean; defersEndUsers?: boolean; withCursor?: boolean }, handlers?: ChannelWatchHandlers): ChannelWatch;
  unsubscribe(subscription: Subscription | ChannelWatch): void;
  wake(): void;
  close(): void;
}

export function connect(addresses?: Address | Address[], options?: Options): Client;
export function isPassing(error: RaftogramError): boolean;
export function socketUrl(address: Address): string;
export function newClientMessageId(): string;
export function base64FromBytes(bytes: Uint8Array): string;
export function payloadBytes(message: { text?: string; payload?: string }): Uint8Array;

type Empty = Record<never, never>;

// Generated from proto/ by ./do generate. DO NOT EDIT.
/** Every method of `call()`, as [params, result]. */
export interface Methods {
  CreateIncomingHook: [{ channelId?: string; name?: string }, { hookId: string; path: string; url: string }];
  CreateOutgoingHook: [{ channelId?: string; name?: string; url?: string; format?: 'JSON' | 'SLACK';
    allConversations?: boolean }, { hookId: string; secret: string }];
  ListHooks: [{ channelId?: string; afterHookId?: string; limit?: number; creatorId?: string;
    allConversations?: boolean }, { hooks: Array<Hook>; hasMore: boolean }];
  DeleteHook: [{ hookId?: string }, Empty];
  AdoptHook: [{ hookId?: string; url?: string }, Empty];
  PostToHook: [{ secret?: string; content?: string; idempotencyKey?: string; clusterId?: string;
    mayMention?: 'ANYBODY' | 'ONLY_PEOPLE' | 'NOBODY' }, { sequence: string; deduplicated: boolean }];
  Register: [{ code?: string; userId?: string; password?: string; displayName?: string; secondFactor?: string },
    LoginResult];
  Login: [{ userId?: string; password?: string; secondFactor?: string }, LoginResult];
  Logout: [Empty, Empty];
  WhoAmI: [Empty, { user: User }];
  SetProfile: [{ displayName?: string; title?: string; pronouns?: string; phone?: string }, { user: User }];
  ChangePassword: [{ oldPassword?: string; newPassword?: string; secondFactor?: string }, Empty];
  GetUsers: [{ userIds?: ReadonlyArray<string>; channelId?: string; sequences?: ReadonlyArray<string | number>;
    withTimeZones?: boolean }, { users: Array<User> }];
  ListUsers: [{ prefix?: string; afterUserId?: string; limit?: number; query?: string;
    filter?: 'EVERYBODY' | 'GUESTS' | 'UNCLAIMED' | 'DISABLED' | 'END_USERS' }, { users: Array<User>;
    hasMore: boolean }];
  CreateInvite: [{ roles?: ReadonlyArray<string>; maxUses?: number; ttlMs?: string | number; userId?: string;
    isGuest?: boolean; channelIds?: ReadonlyArray<string>; guestUntilUnixMs?: string | number; email?: string;
    isMailed?: boolean; language?: string }, { code: string; url: string; tokenId: string; expiresUnixMs: string }];
  CreateBot: [{ userId?: string; displayName?: string; roles?: ReadonlyArray<string> }, { user: User }];
  SetEndUser: [{ subject?: string; displayName?: string; metadata?: Record<string, string> }, { user: User }];
  GetEndUser: [{ subject?: string }, { user: User }];
  SetRoles: [{ userId?: string; roles?: ReadonlyArray<string> }, { user: User }];
  SetDisabled: [{ userId?: string; isDisabled?: boolean }, { pausedHooks: Array<Hook>; hasMore: boolean;
    hasEndedInvite: boolean }];
  CreateToken: [{ name?: string; ttlMs?: string | number; userId?: string }, { token: string; tokenId: string;
    expiresUnixMs: string; slackApiUrl?: string }];
  ListTokens: [{ userId?: string }, { tokens: Array<Token> }];
  RevokeToken: [{ tokenId?: string }, Empty];
  AdoptToken: [{ userId?: string; tokenId?: string }, Empty];
  SuggestUserId: [{ name?: string }, { userId: string }];
  GetLoginOptions: [Empty, { signOnUrl: string; tokenLifetimeMs: string; hasMail: boolean; limitsPasswords?: boolean }];
  CreateUser: [{ userId?: string; displayName?: string; roles?: ReadonlyArray<string>; email?: string },
    { user: User }];
  LinkIdentity: [{ userId?: string; subject?: string }, { user: User }];
  ConnectIdentity: [{ password?: string; secondFactor?: string }, { ticket: string }];
  SetStatus: [{ text?: string; untilUnixMs?: string | number; isQuiet?: boolean }, { user: User }];
  SetAvatar: [{ image?: string; userId?: string }, { user: User }];
  GetAvatar: [{ userId?: string }, { image: string; contentType: string; avatarUrl: string }];
  GetOnline: [{ userIds?: ReadonlyArray<string> }, { userIds: Array<string> }];
  EraseUser: [{ userId?: string; eraseMessages?: boolean }, { isErasing: boolean; isWaitingForHold: boolean }];
  ListHandovers: [{ userId?: string }, { channels: Array<{ channelId: string; name: string; memberCount: number;
    successorId: string }>; hiddenChannelCount: number; botTokens: Array<{ botId: string; token: Token;
    isCreatorKnown: boolean; isPaused: boolean }>; hasMore: boolean }];
  SetGuest: [{ userId?: string; isGuest?: boolean; untilUnixMs?: string | number }, { user: User }];
  SetGroup: [{ groupId?: string; name?: string; memberIds?: ReadonlyArray<string> }, { group: { groupId: string;
    name: string; memberIds: Array<string>; memberCount: number; channelIds: Array<string>; isProvisioned: boolean } }];
  DeleteGroup: [{ groupId?: string }, { group: { groupId: string; name: string; memberIds: Array<string>;
    memberCount: number; channelIds: Array<string>; isProvisioned: boolean } }];
  ListGroups: [{ afterGroupId?: string; limit?: number }, { groups: Array<{ groupId: string; name: string;
    memberIds: Array<string>; memberCount: number; channelIds: Array<string>; isProvisioned: boolean }>;
    hasMore: boolean }];
  SetGroupChannels: [{ groupId?: string; channelIds?: ReadonlyArray<string> }, { group: { groupId: string; name: string;
    memberIds: Array<string>; memberCount: number; channelIds: Array<string>; isProvisioned: boolean } }];
  ProvisionUser: [{ user?: { userId?: string; userName?: string; displayName?: string; formattedName?: string;
    givenName?: string; familyName?: string; middleName?: string; honorificPrefix?: string; honorificSuffix?: string;
    title?: string; externalId?: string; email?: string; emailType?: string; isActive?: boolean;
    createdUnixMs?: string | number; modifiedUnixMs?: string | number }; fields?: ReadonlyArray<string> },
    { user: { userId: string; userName: string; displayName: string; formattedName: string; givenName: string;
    familyName: string; middleName: string; honorificPrefix: string; honorificSuffix: string; title: string;
    externalId: string; email: string; emailType: string; isActive: boolean; createdUnixMs: string;
    modifiedUnixMs: string } }];
  DeprovisionUser: [{ userId?: string }, Empty];
  ListProvisionedUsers: [{ filter?: { userId?: string; userName?: string; displayName?: string; formattedName?: string;
    givenName?: string; familyName?: string; middleName?: string; honorificPrefix?: string; honorificSuffix?: string;
    title?: string; externalId?: string; email?: string; emailType?: string; isActive?: boolean;
    createdUnixMs?: string | number; modifiedUnixMs?: string | number }; fields?: ReadonlyArray<string>;
    offset?: number; limit?: number }, { users: Array<{ userId: string; userName: string; displayName: string;
    formattedName: string; givenName: string; familyName: string; middleName: string; honorificPrefix: string;
    honorificSuffix: string; title: string; externalId: string; email: string; emailType: string; isActive: boolean;
    createdUnixMs: string; modifiedUnixMs: string }>; totalCount: number }];
  ProvisionGroup: [{ group?: { groupId?: string; displayName?: string; externalId?: string;
    memberIds?: ReadonlyArray<string>; createdUnixMs?: string | number; modifiedUnixMs?: string | number };
    fields?: ReadonlyArray<string>; addedMemberIds?: ReadonlyArray<string>; removedMemberIds?: ReadonlyArray<string> },
    { group: { groupId: string; displayName: string; externalId: string; memberIds: Array<string>;
    createdUnixMs: string; modifiedUnixMs: string }; skippedMemberIds: Array<string>; skippedMemberCount: number }];
  ListProvisionedGroups: [{ filter?: { groupId?: string; displayName?: string; externalId?: string;
    memberIds?: ReadonlyArray<string>; createdUnixMs?: string | number; modifiedUnixMs?: string | number };
    fields?: ReadonlyArray<string>; offset?: number; limit?: number; withMembers?: boolean },
    { groups: Array<{ groupId: string; displayName: string; externalId: string; memberIds: Array<string>;
    createdUnixMs: string; modifiedUnixMs: string }>; totalCount: number }];
  GetProvisioningStatus: [Empty, { isEnabled: boolean; lastSuccessUnixMs: string; errors: Array<{ unixMs: string;
    count: number; nodeId: string; request: string; status: number; detail: string }>; missingNodeIds: Array<string> }];
  GetActivity: [Empty, { weeks: Array<{ startUnixMs: string; messageCount: string }> }];
  SetOrganization: [{ name?: string; logo?: string }, { name: string; logoUrl: string; callUrl: string;
    patterns: Array<{ prefix: string; url: string }>; hasCalls?: boolean; hasLinkPreviews?: boolean }];
  SetLinks: [{ callUrl?: string; patterns?: ReadonlyArray<{ prefix?: string; url?: string }> }, { callUrl: string;
    patterns: Array<{ prefix: string; url: string }> }];
  SetLinkPreviews: [{ isEnabled?: boolean }, Empty];
  SetRetentionPolicy: [{ publicMaxAgeMs?: string | number; privateMaxAgeMs?: string | number;
    directMaxAgeMs?: string | number; delayMs?: string | number }, { policy: { publicMaxAgeMs: string;
    privateMaxAgeMs: string; directMaxAgeMs: string }; pending: { publicMaxAgeMs: string; privateMaxAgeMs: string;
    directMaxAgeMs: string }; effectiveUnixMs: string; eraseWithinMs: string; backupsKeptMs: string;
    pausedUntilUnixMs: string }];
  GetRetentionPolicy: [Empty, { policy: { publicMaxAgeMs: string; privateMaxAgeMs: string; directMaxAgeMs: string };
    pending: { publicMaxAgeMs: string; privateMaxAgeMs: string; directMaxAgeMs: string }; effectiveUnixMs: string;
    eraseWithinMs: string; backupsKeptMs: string; pausedUntilUnixMs: string }];
  PreviewRetentionPolicy: [{ publicMaxAgeMs?: string | number; privateMaxAgeMs?: string | number;
    directMaxAgeMs?: string | number; delayMs?: string | number }, { effectiveUnixMs: string; conversationCount: string;
    messageCount: string; heldConversationCount: string; pinCount: string }];
  SetHold: [{ holdId?: string; name?: string; userIds?: ReadonlyArray<string>; channelIds?: ReadonlyArray<string> },
    Empty];
  ReleaseHold: [{ holdId?: string }, Empty];
  ListHolds: [{ afterHoldId?: string }, { holds: Array<{ holdId: string; name: string; userIds: Array<string>;
    channelIds: Array<string> }>; hasMore: boolean; waitingErasureUserIds: Array<string> }];
  GetHold: [{ holdId?: string }, { hold: { holdId: string; name: string; userIds: Array<string>;
    channelIds: Array<string> }; isComplete: boolean; conversationCount: string; keptMessageCount: string;
    keptFileCount: string }];
  GetOrganization: [Empty, { name: string; logoUrl: string; callUrl: string; patterns: Array<{ prefix: string;
    url: string }>; hasCalls?: boolean; hasLinkPreviews?: boolean }];
  GetLogo: [Empty, { image: string; contentType: string; logoUrl: string }];
  ListAdminEvents: [{ limit?: number; pageToken?: string; actorId?: string; target?: string },
    { events: Array<{ unixMs: string; actorId: string; method: string; target: string; detail?: string }>;
    nextPageToken: string }];
  RenewSession: [{ ttlMs?: string | number }, LoginResult];
  RequestPasswordReset: [{ login?: string }, Empty];
  SetEmail: [{ email?: string; password?: string; secondFactor?: string }, Empty];
  ConfirmEmail: [{ code?: string }, { user: User }];
  TestMail: [{ email?: string }, Empty];
  GetMailStatus: [{ withInvites?: boolean; pageToken?: string }, { isEnabled: boolean; failures: Array<{ unixMs: string;
    purpose: string; userId: string; error: string }>; lastSentUnixMs: string; disabledNodeIds: Array<string>;
    invites: Array<{ tokenId: string; userId: string; email: string; isSent: boolean; isPending: boolean;
    isGuest: boolean }>; nextPageToken: string }];
  SetNotifications: [{ settings?: { isMailOff?: boolean; timeZone?: string; hours?: ReadonlyArray<{ weekday?: number;
    fromMinute?: number; toMinute?: number }>; language?: string; keywords?: { words?: ReadonlyArray<string> } };
    isLanguageSuggestion?: boolean }, { settings: { isMailOff: boolean; timeZone: string;
    hours: Array<{ weekday: number; fromMinute: number; toMinute: number }>; language: string;
    keywords?: { words: Array<string> } } }];
  GetNotifications: [Empty, { settings: { isMailOff: boolean; timeZone: string; hours: Array<{ weekday: number;
    fromMinute: number; toMinute: number }>; language: string; keywords?: { words: Array<string> } } }];
  StopMail: [{ code?: string }, Empty];
  BeginTotp: [{ password?: string }, { secret: string; uri: string }];
  ConfirmTotp: [{ code?: string }, { recoveryCodes: Array<string> }];
  RemoveTotp: [{ password?: string; code?: string; userId?: string }, Empty];
  ConfirmLogin: [{ password?: string; secondFactor?: string }, Empty];
  CreateChannel: [{ channelId?: string; name?: string; retention?: { maxMessages?: string | number;
    maxBytes?: string | number; maxAgeMs?: string | number; dedupeWindowMs?: string | number;
    expireNewest?: boolean } }, { channelId: string; name: string; created: boolean }];
  SendMessage: [{ channelId?: string; authorId?: string; payload?: string; clientMessageId?: string;
    kind?: 'MESSAGE' | 'EDIT' | 'DELETE' | 'REACTION' | 'JOINED' | 'LEFT'; targetSequence?: string | number;
    fileIds?: ReadonlyArray<string>; mentioned?: { userIds?: ReadonlyArray<string>; isEveryone?: boolean;
    isHere?: boolean; groupIds?: ReadonlyArray<string> }; inThread?: boolean; alsoInChannel?: boolean;
    buttons?: ReadonlyArray<{ actionId?: string; label?: string; value?: string;
    style?: 'PLAIN' | 'PRIMARY' | 'DANGER' }>; aboutChannelId?: string; layout?: string; isStreaming?: boolean;
    aboutThreadSequence?: string | number; replacedSequence?: string | number; erasesEarlier?: boolean;
    metadata?: Record<string, string>; linkPreviews?: ReadonlyArray<{ url?: string; title?: string;
    description?: string; siteName?: string; image?: string; hasImage?: boolean }>; text?: string }, { sequence: string;
    deduplicated: boolean }];
  SendMessages: [{ messages?: ReadonlyArray<{ channelId?: string; authorId?: string; payload?: string;
    clientMessageId?: string; kind?: 'MESSAGE' | 'EDIT' | 'DELETE' | 'REACTION' | 'JOINED' | 'LEFT';
    targetSequence?: string | number; fileIds?: ReadonlyArray<string>; mentioned?: { userIds?: ReadonlyArray<string>;
    isEveryone?: boolean; isHere?: boolean; groupIds?: ReadonlyArray<string> }; inThread?: boolean;
    alsoInChannel?: boolean; buttons?: ReadonlyArray<{ actionId?: string; label?: string; value?: string;
    style?: 'PLAIN' | 'PRIMARY' | 'DANGER' }>; aboutChannelId?: string; layout?: string; isStreaming?: boolean;
    aboutThreadSequence?: string | number; replacedSequence?: string | number; erasesEarlier?: boolean;
    metadata?: Record<string, string>; linkPreviews?: ReadonlyArray<{ url?: string; title?: string;
    description?: string; siteName?: string; image?: string; hasImage?: boolean }>; text?: string }> },
    { results: Array<{ sequence: string; deduplicated: boolean }> }];
  ReadHistory: [{ channelId?: string; afterSequence?: string | number; limit?: number; beforeSequence?: string | number;
    fromTimeUnixMs?: string | number; skipThreads?: boolean; withoutPreviewImages?: boolean; encoding?: string },
    { messages: Array<StoredMessage>; hasMore: boolean; scannedSequence?: string }];
  ListChannels: [{ afterChannelId?: string; limit?: number; prefix?: string; joinedOnly?: boolean; query?: string;
    readerId?: string; withPermissions?: boolean; kinds?: ReadonlyArray<'PUBLIC' | 'PRIVATE' | 'DIRECT'>;
    defaultOnly?: boolean; memberId?: string }, { channels: Array<Channel>; hasMore: boolean }];
  ReadRelated: [{ channelId?: string; targetSequences?: ReadonlyArray<string | number>; pageToken?: string;
    /** @deprecated */ encoding?: string }, { messages: Array<StoredMessage>; hasMore: boolean;
    nextPageToken: string }];
  ReadReplies: [{ channelId?: string; targetSequences?: ReadonlyArray<string | number>; afterSequence?: string | number;
    limit?: number; /** @deprecated */ encoding?: string }, { messages: Array<StoredMessage>; hasMore: boolean;
    scannedSequence: string }];
  MarkRead: [{ channelId?: string; readerId?: string; sequence?: string | number; rootSequence?: string | number },
    { sequence: string }];
  ListUnread: [{ readerId?: string; afterChannelId?: string; limit?: number; joinedOnly?: boolean },
    { rows: Array<UnreadRow>; hasMore: boolean }];
  GetPresence: [{ channelId?: string }, { userIds: Array<string>; count: number }];
  SendSignal: [{ channelId?: string; userId?: string; kind?: string; data?: string }, Empty];
  UpdateChannel: [{ channelId?: string; name?: string; retention?: { maxMessages?: string | number;
    maxBytes?: string | number; maxAgeMs?: string | number; dedupeWindowMs?: string | number;
    expireNewest?: boolean } }, { channel: Channel }];
  PurgeChannel: [{ channelId?: string; upToSequence?: string | number }, { firstSequence: string }];
  DeleteChannel: [{ channelId?: string; onlyFromTrash?: boolean }, Empty];
  CreatePrivateChannel: [{ name?: string; topic?: string; memberIds?: ReadonlyArray<string>;
    history?: 'ALL' | 'SINCE_JOIN'; retention?: { maxMessages?: string | number; maxBytes?: string | number;
    maxAgeMs?: string | number; dedupeWindowMs?: string | number; expireNewest?: boolean }; requestId?: string;
    metadata?: Record<string, string>; sharesReads?: boolean }, { channel: Channel }];
  OpenDirect: [{ userIds?: ReadonlyArray<string> }, { channel: Channel; created: boolean }];
  AddChannelMembers: [{ channelId?: string; userIds?: ReadonlyArray<string> }, { channel: Channel }];
  RemoveChannelMember: [{ channelId?: string; userId?: string }, Empty];
  ListChannelMembers: [{ channelId?: string; afterUserId?: string; limit?: number }, { members: Array<ChannelMember>;
    hasMore: boolean }];
  SetChannelOwner: [{ channelId?: string; userId?: string }, { channel: Channel }];
  SetTopic: [{ channelId?: string; topic?: string }, { channel: Channel }];
  SetChannelMetadata: [{ channelId?: string; metadata?: Record<string, string> }, { channel: Channel }];
  ListConversations: [{ limit?: number; pageToken?: string; unreadOnly?: boolean; metadata?: Record<string, string>;
    readerId?: string; endUsersOnly?: boolean }, { conversations: Array<{ channel: Channel;
    lastMessage: { message: StoredMessage; text: string; editorId?: string }; unread: UnreadRow }>;
    nextPageToken: string }];
  JoinChannel: [{ channelId?: string; readerId?: string }, { channel: Channel }];
  LeaveChannel: [{ channelId?: string; readerId?: string }, { channel: Channel }];
  SetChannelSettings: [{ channelId?: string; readerId?: string; notify?: 'MENTIONS' | 'ALL' | 'NONE';
    isHidden?: boolean }, Empty];
  SetChannelDefault: [{ channelId?: string; isDefault?: boolean }, { channel: Channel }];
  ArchiveChannel: [{ channelId?: string; isArchived?: boolean }, { channel: Channel }];
  SetChannelPolicy: [{ channelId?: string; policy?: { posting?: 'ANYONE' | 'RESTRICTED';
    replying?: 'ANYONE' | 'RESTRICTED'; mentioningEveryone?: 'ANYONE' | 'RESTRICTED';
    curating?: 'ANYONE' | 'RESTRICTED'; posterIds?: ReadonlyArray<string> } }, { channel: Channel }];
  MakeChannelPrivate: [{ channelId?: string; memberIds?: ReadonlyArray<string> }, { channel: Channel }];
  TrashChannel: [{ channelId?: string }, Empty];
  RestoreChannel: [{ channelId?: string }, { channel: Channel }];
  ListTrash: [{ afterChannelId?: string; limit?: number }, { channels: Array<{ channel: Channel; trashedBy: string;
    deleteUnixMs: string }>; hasMore: boolean }];
  ReadThread: [{ channelId?: string; rootSequence?: string | number; afterSequence?: string | number; limit?: number },
    { messages: Array<StoredMessage>; hasMore: boolean }];
  GetThreads: [{ channelId?: string; rootSequences?: ReadonlyArray<string | number>; readerId?: string },
    { threads: Array<{ rootSequence: string; replyCount: string; lastSequence: string; lastUnixMs: string;
    authorIds: Array<string>; isFollowed: boolean; unread: string }> }];
  ListThreads: [{ readerId?: string; unreadOnly?: boolean; limit?: number; pageToken?: string },
    { threads: Array<{ channelId: string; root: StoredMessage; text: string; thread: { rootSequence: string;
    replyCount: string; lastSequence: string; lastUnixMs: string; authorIds: Array<string>; isFollowed: boolean;
    unread: string }; editorId?: string }>; nextPageToken: string; isPartial: boolean }];
  FollowThread: [{ channelId?: string; rootSequence?: string | number; readerId?: string; isFollowed?: boolean },
    Empty];
  ListInbox: [{ readerId?: string; unreadOnly?: boolean; limit?: number; pageToken?: string },
    { items: Array<{ channelId: string; message: StoredMessage; text: string;
    reason: 'REASON_UNSPECIFIED' | 'MENTION' | 'EVERYONE' | 'REPLY'; isRead: boolean; editorId?: string }>;
    nextPageToken: string }];
  SetPinned: [{ channelId?: string; sequence?: string | number; isPinned?: boolean }, Empty];
  ListPins: [{ channelId?: string }, { pins: Array<{ message: StoredMessage; text: string; pinnedBy: string;
    editorId?: string }> }];
  SetPreference: [{ key?: string; value?: string }, Empty];
  ListPreferences: [Empty, { preferences: Array<{ key: string; value: string }> }];
  DiscardUpload: [{ channelId?: string; fileId?: string }, Empty];
  ListFileUsage: [{ limit?: number }, { users: Array<{ userId: string; fileCount: string; bytes: string }>;
    hasMore: boolean }];
  DeleteUserFiles: [{ userId?: string; afterUnixMs?: string | number }, { fileCount: string; bytes: string;
    heldFileCount: string }];
  SearchMessages: [{ query?: string; channelId?: string; authorId?: string; beforeUnixMs?: string | number;
    afterUnixMs?: string | number; limit?: number; pageToken?: string; matchForms?: boolean; excluded?: string;
    hasFile?: boolean; hasLink?: boolean; fileType?: string; inThread?: boolean; withUserId?: string;
    withCount?: boolean; /** @deprecated */ encoding?: string }, { hits: Array<SearchHit>; nextPageToken: string;
    isPartial: boolean; matchedForms?: string; isFiltered?: boolean; count?: number }];
  SetCommands: [{ botId?: string; commands?: ReadonlyArray<{ name?: string; hint?: string; description?: string;
    botId?: string }>; validateOnly?: boolean }, Empty];
  ListCommands: [{ withApps?: boolean }, { commands: Array<{ name: string; hint: string; description: string;
    botId: string }>; apps?: { botIds: Array<string> } }];
  RunCommand: [{ channelId?: string; name?: string; text?: string; clientMessageId?: string;
    threadSequence?: string | number }, { channelId: string; sequence: string }];
  PressButton: [{ channelId?: string; sequence?: string | number; actionId?: string; clientMessageId?: string },
    { channelId: string; sequence: string }];
  GetInteraction: [{ channelId?: string; sequence?: string | number }, { isAcknowledged: boolean }];
  ScheduleMessage: [{ message?: { channelId?: string; authorId?: string; payload?: string; clientMessageId?: string;
    kind?: 'MESSAGE' | 'EDIT' | 'DELETE' | 'REACTION' | 'JOINED' | 'LEFT'; targetSequence?: string | number;
    fileIds?: ReadonlyArray<string>; mentioned?: { userIds?: ReadonlyArray<string>; isEveryone?: boolean;
    isHere?: boolean; groupIds?: ReadonlyArray<string> }; inThread?: boolean; alsoInChannel?: boolean;
    buttons?: ReadonlyArray<{ actionId?: string; label?: string; value?: string;
    style?: 'PLAIN' | 'PRIMARY' | 'DANGER' }>; aboutChannelId?: string; layout?: string; isStreaming?: boolean;
    aboutThreadSequence?: string | number; replacedSequence?: string | number; erasesEarlier?: boolean;
    metadata?: Record<string, string>; linkPreviews?: ReadonlyArray<{ url?: string; title?: string;
    description?: string; siteName?: string; image?: string; hasImage?: boolean }>; text?: string };
    sendUnixMs?: string | number; isReminder?: boolean; replacesScheduledId?: string;
    repeat?: { weekdays?: ReadonlyArray<number>; dayOfMonth?: number; timeZone?: string } },
    { scheduled: { scheduledId: string; message: { channelId: string; authorId: string; payload: string;
    clientMessageId: string; kind: 'MESSAGE' | 'EDIT' | 'DELETE' | 'REACTION' | 'JOINED' | 'LEFT';
    targetSequence: string; fileIds: Array<string>; mentioned: { userIds: Array<string>; isEveryone: boolean;
    isHere: boolean; groupIds: Array<string> }; inThread: boolean; alsoInChannel: boolean;
    buttons: Array<{ actionId: string; label: string; value: string; style: 'PLAIN' | 'PRIMARY' | 'DANGER' }>;
    aboutChannelId: string; layout: string; isStreaming: boolean; aboutThreadSequence: string; replacedSequence: string;
    erasesEarlier: boolean; metadata: Record<string, string>; linkPreviews: Array<{ url: string; title: string;
    description: string; siteName: string; image: string; hasImage?: boolean }>; text?: string }; sendUnixMs: string;
    isReminder: boolean; failure: string; repeat?: { weekdays: Array<number>; dayOfMonth: number;
    timeZone: string } } }];
  ListScheduled: [{ afterScheduledId?: string; limit?: number; withFiles?: boolean },
    { scheduled: Array<{ scheduledId: string; message: { channelId: string; authorId: string; payload: string;
    clientMessageId: string; kind: 'MESSAGE' | 'EDIT' | 'DELETE' | 'REACTION' | 'JOINED' | 'LEFT';
    targetSequence: string; fileIds: Array<string>; mentioned: { userIds: Array<string>; isEveryone: boolean;
    isHere: boolean; groupIds: Array<string> }; inThread: boolean; alsoInChannel: boolean;
    buttons: Array<{ actionId: string; label: string; value: string; style: 'PLAIN' | 'PRIMARY' | 'DANGER' }>;
    aboutChannelId: string; layout: string; isStreaming: boolean; aboutThreadSequence: string; replacedSequence: string;
    erasesEarlier: boolean; metadata: Record<string, string>; linkPreviews: Array<{ url: string; title: string;
    description: string; siteName: string; image: string; hasImage?: boolean }>; text?: string }; sendUnixMs: string;
    isReminder: boolean; failure: string; repeat?: { weekdays: Array<number>; dayOfMonth: number; timeZone: string } }>;
    hasMore: boolean; files: Array<StoredFile> }];
  CancelScheduled: [{ scheduledId?: string }, Empty];
  PreviewLink: [{ url?: string }, { preview: { url: string; title: string; description: string; siteName: string;
    image: string; hasImage?: boolean } }];
  SetEmoji: [{ name?: string; image?: string; aliasOf?: string }, { emoji: { name: string; url: string; aliasOf: string;
    creatorId: string } }];
  DeleteEmoji: [{ name?: string }, Empty];
  ListEmoji: [{ afterName?: string; limit?: number; names?: ReadonlyArray<string>; query?: string },
    { emoji: Array<{ name: string; url: string; aliasOf: string; creatorId: string }>; hasMore: boolean }];
  GetEmoji: [{ name?: string }, { image: string; contentType: string; url: string }];
  SetAppFeatures: [{ botId?: string; features?: { shortcuts?: ReadonlyArray<{ callbackId?: string; name?: string;
    description?: string; isForMessage?: boolean }>; hasHome?: boolean; isAssistant?: boolean; description?: string;
    prompts?: ReadonlyArray<{ title?: string; message?: string }>; events?: ReadonlyArray<string>;
    mutedEvents?: ReadonlyArray<string> } }, { hasMutedEvents: boolean }];
  ListApps: [Empty, { apps: Array<{ botId: string; features: { shortcuts: Array<{ callbackId: string; name: string;
    description: string; isForMessage: boolean }>; hasHome: boolean; isAssistant: boolean; description: string;
    prompts: Array<{ title: string; message: string }>; events: Array<string>; mutedEvents: Array<string> } }> }];
  UseElement: [{ channelId?: string; sequence?: string | number; blockId?: string; actionId?: string; values?: string;
    clientMessageId?: string }, { channelId: string; sequence: string }];
  RunShortcut: [{ botId?: string; callbackId?: string; channelId?: string; sequence?: string | number;
    clientMessageId?: string }, { channelId: string; sequence: string }];
  OpenHome: [{ botId?: string; isMessages?: boolean; clientMessageId?: string }, { channelId: string;
    sequence: string }];
  SetView: [{ operation?: 'OPEN' | 'PUSH' | 'UPDATE' | 'PUBLISH' | 'CLOSE' | 'CLEAR' | 'REJECT';
    trigger?: { channelId?: string; sequence?: string | number }; viewId?: string; userId?: string; content?: string;
    hash?: string; errors?: string; keepsSubmission?: boolean; requestId?: string }, { view: { viewId: string;
    botId: string; content: string; hash: string; errors: string; isSubmitted: boolean; privateMetadata: string;
    callbackId: string; externalId: string; rootViewId: string; previousViewId: string } }];
  GetViews: [{ trigger?: { channelId?: string; sequence?: string | number }; botId?: string;
    afterVersion?: string | number; waitMs?: number; viewId?: string; externalId?: string },
    { views: Array<{ viewId: string; botId: string; content: string; hash: string; errors: string; isSubmitted: boolean;
    privateMetadata: string; callbackId: string; externalId: string; rootViewId: string; previousViewId: string }>;
    version: string }];
  UseView: [{ viewId?: string; operation?: 'ELEMENT' | 'SUBMIT' | 'CLOSE' | 'CLEAR' | 'KEEP'; blockId?: string;
    actionId?: string; values?: string; clientMessageId?: string }, { channelId: string; sequence: string }];
  ReadInteraction: [{ channelId?: string; sequence?: string | number }, { view: { viewId: string; botId: string;
    content: string; hash: string; errors: string; isSubmitted: boolean; privateMetadata: string; callbackId: string;
    externalId: string; rootViewId: string; previousViewId: string }; values: string; message: StoredMessage;
    threadUnixMs: string }];
  AppendStream: [{ channelId?: string; sequence?: string | number; text?: string; chunks?: string;
    clientMessageId?: string; replacesText?: boolean; isMarkdown?: boolean }, Empty];
  StopStream: [{ channelId?: string; sequence?: string | number; text?: string; layout?: string; chunks?: string;
    clientMessageId?: string; mentioned?: { userIds?: ReadonlyArray<string>; isEveryone?: boolean; isHere?: boolean;
    groupIds?: ReadonlyArray<string> } }, { sequence: string }];
  ReadStreams: [{ channelId?: string; cursors?: ReadonlyArray<{ sequence?: string | number; offset?: string | number }>;
    waitMs?: number }, { updates: Array<{ sequence: string; offset: string; text: string; replacesText: boolean;
    isMarkdown: boolean; plan: string; hasEnded: boolean }> }];
  StartAssistantThread: [{ channelId?: string; clientMessageId?: string; contextChannelId?: string },
    { rootSequence: string }];
  SetAssistantThread: [{ channelId?: string; rootSequence?: string | number; status?: { text?: string;
    loadingMessages?: ReadonlyArray<string> }; title?: string; suggested?: { title?: string;
    prompts?: ReadonlyArray<{ title?: string; message?: string }> } }, Empty];
  GetAssistantThreads: [{ channelId?: string; rootSequences?: ReadonlyArray<string | number>;
    afterVersion?: string | number; waitMs?: number }, { threads: Array<{ rootSequence: string; botId: string;
    status: { text: string; loadingMessages: Array<string> }; title: string; suggested: { title: string;
    prompts: Array<{ title: string; message: string }> } }>; version: string; assistantId: string;
    suggested: { title: string; prompts: Array<{ title: string; message: string }> } }];
  FindChannelName: [{ name?: string; channelId?: string; sequence?: string | number; listedIds?: ReadonlyArray<string>;
    fileId?: string }, { channel: Channel; sendTo: string; needsBinding: boolean; tsOffset: number; unixMs: string;
    names: Array<string>; sequence: string }];
  BindChannelName: [{ name?: string; channelId?: string; botId?: string }, Empty];
  GetCall: [{ channelId?: string }, { call: { callId: string; startedUnixMs: string;
    participants: Array<{ userId: string; participantId: string; isGuest: boolean; hasCamera: boolean;
    hasScreen: boolean }>; version: string; sequence: string; starterId: string; ringingIds: Array<string>;
    ringingMs: number; attendeeIds: Array<string>; endedUnixMs: string; isMissed: boolean } }];
  ReadCalls: [{ channelId?: string; sequences?: ReadonlyArray<string | number> }, { calls: Array<{ callId: string;
    startedUnixMs: string; participants: Array<{ userId: string; participantId: string; isGuest: boolean;
    hasCamera: boolean; hasScreen: boolean }>; version: string; sequence: string; starterId: string;
    ringingIds: Array<string>; ringingMs: number; attendeeIds: Array<string>; endedUnixMs: string;
    isMissed: boolean }> }];
  JoinCall: [{ channelId?: string; userId?: string; requestId?: string; callId?: string }, { call: { callId: string;
    startedUnixMs: string; participants: Array<{ userId: string; participantId: string; isGuest: boolean;
    hasCamera: boolean; hasScreen: boolean }>; version: string; sequence: string; starterId: string;
    ringingIds: Array<string>; ringingMs: number; attendeeIds: Array<string>; endedUnixMs: string; isMissed: boolean };
    participantId: string; relays: Array<{ urls: Array<string>; username: string; credential: string; nodeId: string;
    isOnHttpPort: boolean }>; unrungIds: Array<string> }];
  LeaveCall: [{ channelId?: string; participantId?: string; userId?: string }, Empty];
  DeclineCall: [{ channelId?: string; callId?: string; userId?: string }, Empty];
  SetCallMedia: [{ channelId?: string; participantId?: string; userId?: string; hasCamera?: boolean;
    hasScreen?: boolean }, { call: { callId: string; startedUnixMs: string; participants: Array<{ userId: string;
    participantId: string; isGuest: boolean; hasCamera: boolean; hasScreen: boolean }>; version: string;
    sequence: string; starterId: string; ringingIds: Array<string>; ringingMs: number; attendeeIds: Array<string>;
    endedUnixMs: string; isMissed: boolean } }];
  SendCallSignal: [{ channelId?: string; participantId?: string; userId?: string; signal?: { participantId?: string;
    version?: number; data?: string } }, Empty];
  WaitForCall: [{ channelId?: string; participantId?: string; userId?: string; callVersion?: string | number;
    seen?: ReadonlyArray<{ participantId?: string; version?: number; data?: string }> }, { call: { callId: string;
    startedUnixMs: string; participants: Array<{ userId: string; participantId: string; isGuest: boolean;
    hasCamera: boolean; hasScreen: boolean }>; version: string; sequence: string; starterId: string;
    ringingIds: Array<string>; ringingMs: number; attendeeIds: Array<string>; endedUnixMs: string; isMissed: boolean };
    signals: Array<{ participantId: string; version: number; data: string }> }];
  TestCalls: [Empty, { relays: Array<{ urls: Array<string>; username: string; credential: string; nodeId: string;
    isOnHttpPort: boolean }>; peerRelays: Array<{ urls: Array<string>; username: string; credential: string;
    nodeId: string; isOnHttpPort: boolean }>; warnings: Array<string> }];
  Status: [Empty, { nodeId: string; role: string; leaderId: string; term: string; commitIndex: string;
    appliedIndex: string; firstIndex: string; lastIndex: string; snapshotIndex: string; clusterId: string;
    version: string; uptimeSeconds: string; hasQuorum: boolean; members: Array<{ nodeId: string; raftAddr: string;
    grpcAddr: string; httpAddr: string; state: string; matchIndex: string; lastContactMs: string; role: string;
    progress: number; isReplica: boolean }>; acme: { names: Array<string>; expiresUnixMs: string;
    nextOrderUnixMs: string; failures: number; error: string }; isReplica: boolean; isBucketUnowned: boolean;
    missingObjectCount?: string; commit: string; upgrade: { supportedFormat: number; usedFormat: number;
    requiredFormat: number; rollbackRelease: string; members: Array<{ nodeId: string; supportedFormat: number;
    release: string }>; isLimited: boolean; isUnfinished: boolean }; backups: { destination: string;
    lastSuccessUnixMs: string; lastBackupId: string; everyMs: string; isRunning: boolean; error: string;
    isOnDataDisk: boolean; isUnowned: boolean; series: string; isEncrypted: boolean; verifyEveryMs: string;
    lastVerifiedUnixMs: string; damagedCount: number; histories: Array<{ backupId: string; unixMs: string;
    host: string }> }; configDifferences: Array<{ key: string; groups: Array<{ nodeIds: Array<string> }> }>;
    warnings: Array<string>; peerReports: Array<{ nodeId: string; version: string; hasQuorum: boolean;
    acme: { names: Array<string>; expiresUnixMs: string; nextOrderUnixMs: string; failures: number; error: string };
    backups: { destination: string; lastSuccessUnixMs: string; lastBackupId: string; everyMs: string;
    isRunning: boolean; error: string; isOnDataDisk: boolean; isUnowned: boolean; series: string; isEncrypted: boolean;
    verifyEveryMs: string; lastVerifiedUnixMs: string; damagedCount: number; histories: Array<{ backupId: string;
    unixMs: string; host: string }> }; isBucketUnowned: boolean; missingObjectCount: string;
    warnings: Array<string> }> }];
  TransferLeadership: [{ targetNodeId?: string }, { leaderId: string; term: string }];
  Compact: [Empty, { damagedFolders: Array<string>; deletedObjectCount?: string }];
  ListKeys: [{ afterKey?: string; limit?: number; prefix?: string }, { keys: Array<string>; hasMore: boolean }];
  Export: [{ format?: string; userIds?: ReadonlyArray<string>; channelIds?: ReadonlyArray<string>; holdId?: string;
    sinceUnixMs?: string | number; beforeUnixMs?: string | number; hasPrivate?: boolean; hasDeleted?: boolean }, Empty];
  TakeBackup: [{ takeOwnership?: boolean }, { backupId: string; unixMs: string; isUnchanged: boolean;
    storedBytes: string }];
  Verify: [Empty, { index: string; isConsistent: boolean; members: Array<{ nodeId: string; index: string;
    stateHash: string; lastScrubUnixMs: string; error: string }> }];
  MoveFiles: [{ to?: string; pageToken?: string }, { fileCount: string; bytes: string; damagedFileIds: Array<string>;
    nextPageToken: string }];
  OwnFiles: [Empty, { bucket: string; check: { fileCount: string; bytes: string; damagedFiles: Array<{ fileId: string;
    path: string; isMissing: boolean }>; nextPageToken: string } }];
  VerifyFiles: [{ pageToken?: string; isQuick?: boolean }, { fileCount: string; bytes: string;
    damagedFiles: Array<{ fileId: string; path: string; isMissing: boolean }>; nextPageToken: string }];
  FinalizeUpgrade: [Empty, { usedFormat: number }];
  AddMember: [{ nodeId?: string; raftAddr?: string; grpcAddr?: string; httpAddr?: string },
    { members: Array<{ nodeId: string; raftAddr: string; grpcAddr: string; httpAddr: string; state: string;
    matchIndex: string; lastContactMs: string; role: string; progress: number; isReplica: boolean }> }];
  RemoveMember: [{ nodeId?: string }, { members: Array<{ nodeId: string; raftAddr: string; grpcAddr: string;
    httpAddr: string; state: string; matchIndex: string; lastContactMs: string; role: string; progress: number;
    isReplica: boolean }> }];
  ReplaceMember: [{ oldNodeId?: string; new?: { nodeId?: string; raftAddr?: string; grpcAddr?: string;
    httpAddr?: string } }, { members: Array<{ nodeId: string; raftAddr: string; grpcAddr: string; httpAddr: string;
    state: string; matchIndex: string; lastContactMs: string; role: string; progress: number; isReplica: boolean }> }];
  UpdateMember: [{ nodeId?: string; raftAddr?: string; grpcAddr?: string; httpAddr?: string },
    { members: Array<{ nodeId: string; raftAddr: string; grpcAddr: string; httpAddr: string; state: string;
    matchIndex: string; lastContactMs: string; role: string; progress: number; isReplica: boolean }> }];
  AddReplica: [{ nodeId?: string; raftAddr?: string; grpcAddr?: string; httpAddr?: string },
    { members: Array<{ nodeId: string; raftAddr: string; grpcAddr: string; httpAddr: string; state: string;
    matchIndex: string; lastContactMs: string; role: string; progress: number; isReplica: boolean }> }];
  PromoteMember: [{ nodeId?: string }, { members: Array<{ nodeId: string; raftAddr: string; grpcAddr: string;
    httpAddr: string; state: string; matchIndex: string; lastContactMs: string; role: string; progress: number;
    isReplica: boolean }> }];
  DemoteMember: [{ nodeId?: string }, { members: Array<{ nodeId: string; raftAddr: string; grpcAddr: string;
    httpAddr: string; state: string; matchIndex: string; lastContactMs: string; role: string; progress: number;
    isReplica: boolean }> }];
  Discover: [Empty, { nodeId: string; leaderId: string; clusterId: string; hasQuorum: boolean;
    nodes: Array<{ nodeId: string; grpcAddr: string; httpAddr: string; isReplica: boolean }>; subject: string }];
  ImportUser: [{ sourceKey?: string; userId?: string; displayName?: string; email?: string;
    roles?: ReadonlyArray<string>; isBot?: boolean; isDisabled?: boolean; useExisting?: boolean; dryRun?: boolean;
    isGuest?: boolean }, { userId: string; created: boolean; isErased: boolean }];
  ImportChannel: [{ sourceKey?: string; kind?: 'PUBLIC' | 'PRIVATE' | 'DIRECT'; channelId?: string; name?: string;
    topic?: string; memberIds?: ReadonlyArray<string>; isArchived?: boolean; oldestUnixMs?: string | number;
    messageCount?: string | number; messageBytes?: string | number; dryRun?: boolean; createdIndex?: string | number;
    removesMembers?: boolean; reportsSpace?: boolean; metadata?: Record<string, string>; sharesReads?: boolean },
    { channelId: string; kind: 'PUBLIC' | 'PRIVATE' | 'DIRECT'; created: boolean; isDeleted: boolean;
    refusedMemberCount: number; maxPayloadBytes: number; maxFileBytes: string; isComplete: boolean; webUrl: string;
    fileQuotaBytes: string; storedFileBytes: string; isTrashed: boolean; isMadePrivate: boolean;
    privateChannelId: string; hidesPrivateChannels: boolean; space: { nodeId: string; freeBytes: string;
    storeFreeBytes: string; hasSearch: boolean; hasFilesInS3: boolean; hasBackups: boolean;
    hasBackupsOnDataDisk: boolean; unusedBytes: string } }];
  ImportMessages: [{ channelId?: string; messages?: ReadonlyArray<{ sourceKey?: string; authorId?: string;
    timestampUnixMs?: string | number; payload?: string; parentKey?: string; alsoInChannel?: boolean;
    mentioned?: { userIds?: ReadonlyArray<string>; isEveryone?: boolean; isHere?: boolean;
    groupIds?: ReadonlyArray<string> }; fileIds?: ReadonlyArray<string>; reactions?: ReadonlyArray<{ authorId?: string;
    emoji?: string }>; isPinned?: boolean; metadata?: Record<string, string>;
    linkPreviews?: ReadonlyArray<{ url?: string; title?: string; description?: string; siteName?: string;
    image?: string; hasImage?: boolean }> }> },
    { results: Array<{ outcome: 'OUTCOME_UNSPECIFIED' | 'STORED' | 'EXISTS' | 'INVALID' | 'TOO_LARGE' | 'AUTHOR_ERASED' | 'FILE_NOT_FOUND';
    isOrphan: boolean; isLate: boolean; refusedReactionCount: number; isPinRefused: boolean }> }];
  FindImported: [{ channelId?: string; sourceKeys?: ReadonlyArray<string>; fileNames?: ReadonlyArray<string>;
    memberIds?: ReadonlyArray<string>; messages?: ReadonlyArray<{ sourceKey?: string; authorId?: string;
    timestampUnixMs?: string | number; payload?: string; parentKey?: string; alsoInChannel?: boolean;
    mentioned?: { userIds?: ReadonlyArray<string>; isEveryone?: boolean; isHere?: boolean;
    groupIds?: ReadonlyArray<string> }; fileIds?: ReadonlyArray<string>; reactions?: ReadonlyArray<{ authorId?: string;
    emoji?: string }>; isPinned?: boolean; metadata?: Record<string, string>;
    linkPreviews?: ReadonlyArray<{ url?: string; title?: string; description?: string; siteName?: string;
    image?: string; hasImage?: boolean }> }>; listsMembers?: boolean }, { exists: Array<boolean>;
    isFileMissing: Array<boolean>; isMemberListed: Array<boolean>; listedMemberCount: number;
    hasImportedMessages: boolean; isComplete: Array<boolean>; earliestUnixMs: string; sequences: Array<string>;
    importedMemberIds: Array<string>; hasOtherMembers: boolean; canRemoveMembers: boolean;
    newestImportedUnixMs: string }];
  GetPushKey: [Empty, { publicKey: string }];
  RegisterPush: [{ endpoint?: string; p256dh?: string; auth?: string }, Empty];
  UnregisterPush: [{ endpoint?: string }, Empty];
  TestPush: [{ endpoint?: string }, Empty];
  Propose: [{ data?: string; op?: 'SET' | 'DELETE'; key?: string; value?: string }, { success: boolean;
    leaderAddr: string; error: string }];
  Read: [{ key?: string }, { value: string; found: boolean; leaderAddr: string; error: string }];
}
// End of the generated part.
