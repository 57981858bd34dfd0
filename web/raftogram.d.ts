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
  /** Absent on a node of a release without files. */
  files?: StoredFile[];
  /** Present only if an incoming webhook has posted it. No sender can set it. */
  isFromHook?: boolean;
}

export interface StoredFile {
  fileId: string;
  /** The uploader's text, like `contentType`. */
  name: string;
  contentType: string;
  size: string;
  /** In hex. */
  sha256: string;
}

export interface NewFile {
  channelId: string;
  data: Blob | ArrayBuffer | ArrayBufferView | string;
  /** Default: the name of a File. */
  name?: string;
  /** Default: the type of a Blob, or application/octet-stream. */
  contentType?: string;
}

export interface TransferOptions {
  /** No further attempt starts after this long without getting further. Default: `sendTimeoutMs`. */
  timeoutMs?: number;
  signal?: AbortSignal;
  /** In bytes. An upload that starts again on another node counts from 0. */
  onProgress?(progress: { loaded: number; total: number }): void;
}

export interface SearchParams {
  /** Whole words, "a phrase" and prefix*, all of which must occur. */
  query: string;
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
}

export interface SearchPage {
  /** Newest first. */
  hits: SearchHit[];
  /** Empty on the last page. */
  nextPageToken: string;
  /** Hits may be missing: the index is behind, or the search ran out of time. */
  isPartial: boolean;
}

/** The reads that return a page at a time, as [params, result]. */
export interface PagedMethods {
  SearchMessages: [SearchParams, SearchPage];
  ReadRelated: [
    { channelId: string; targetSequences: Array<string | number>; pageToken?: string; encoding?: string },
    { messages: StoredMessage[]; hasMore: boolean; nextPageToken: string },
  ];
  ReadReplies: [
    { channelId: string; targetSequences: Array<string | number>; afterSequence?: string | number; limit?: number; encoding?: string },
    { messages: StoredMessage[]; hasMore: boolean; scannedSequence: string },
  ];
}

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
  /** Adds onPresence and onSignal. */
  presence?: boolean;
  /** Who is in the channel as long as the subscription is open. */
  userId?: string;
}

export interface Presence {
  joined: string[];
  left: string[];
  /** Of distinct users on all nodes. */
  count: number;
  /** `joined` names all who are there. */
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
}

export interface ChannelMember {
  userId: string;
  isOwner: boolean;
  /** From where the member may read. */
  firstSequence: string;
}

export interface UnreadRow {
  channelId: string;
  readSequence: string;
  lastSequence: string;
  unread: string;
  mentions?: string;
}

/** `unread` is absent if there is no reader. */
export type ChannelChange =
  { channel: Channel; unread?: UnreadRow; isGone: false } |
  { channel: { channelId: string }; unread?: undefined; isGone: true };

export interface ChannelWatchHandlers {
  /** `watch.channels` already has these changes. They are empty if only `watch.isComplete` has changed. */
  onChanges?(changes: ChannelChange[], watch: ChannelWatch): void;
  onState?(state: 'waiting' | 'live' | 'ended', watch: ChannelWatch): void;
  onEnd?(error: RaftogramError, watch: ChannelWatch): void;
}

export interface ChannelWatch {
  /** By channel id. */
  readonly channels: ReadonlyMap<string, { channel: Channel; unread?: UnreadRow }>;
  /** False while the list is being read, at first and after a reconnect. */
  readonly isComplete: boolean;
  readonly state: 'waiting' | 'live' | 'ended';
  close(): void;
}

/** The methods for private channels, direct channels and topics, as [params, result]. */
export interface ConversationMethods {
  CreatePrivateChannel: [
    { name: string; topic?: string; memberIds?: string[]; history?: 'ALL' | 'SINCE_JOIN'; retention?: Retention },
    { channel: Channel },
  ];
  OpenDirect: [{ userIds?: string[] }, { channel: Channel; created: boolean }];
  AddChannelMembers: [{ channelId: string; userIds: string[] }, { channel: Channel }];
  RemoveChannelMember: [{ channelId: string; userId?: string }, object];
  ListChannelMembers: [
    { channelId: string; afterUserId?: string; limit?: number },
    { members: ChannelMember[]; hasMore: boolean },
  ];
  SetChannelOwner: [{ channelId: string; userId: string }, { channel: Channel }];
  SetTopic: [{ channelId: string; topic: string }, { channel: Channel }];
}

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
}

/** The methods of raftogram.v1.Hooks, as [params, result]. `path`, `url` and `secret` are returned only once. */
export interface HookMethods {
  CreateIncomingHook: [{ channelId: string; name: string }, { hookId: string; path: string; url: string }];
  CreateOutgoingHook: [{ channelId: string; name: string; url: string; format?: Hook['format'] }, { hookId: string; secret: string }];
  ListHooks: [{ channelId: string; afterHookId?: string; limit?: number }, { hooks: Hook[]; hasMore: boolean }];
  DeleteHook: [{ hookId: string }, object];
  PostToHook: [
    { secret: string; content: string; idempotencyKey?: string; clusterId?: string },
    { sequence: string; deduplicated: boolean },
  ];
}

export interface User {
  userId: string;
  displayName: string;
  isBot: boolean;
  isDisabled: boolean;
  /** Filled for oneself and for admins, like `isExternal`. */
  roles: string[];
  /** The account belongs to the OpenID provider, which sets its roles. */
  isExternal: boolean;
}

export interface LoginResult {
  token: string;
  expiresUnixMs: string;
  user: User;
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
}

/** The methods of raftogram.v1.Accounts, as [params, result]. Login and Register need no token. */
export interface AccountMethods {
  Register: [{ code: string; userId?: string; password: string; displayName?: string }, LoginResult];
  Login: [{ userId: string; password: string }, LoginResult];
  Logout: [object, object];
  WhoAmI: [object, { user: User }];
  SetProfile: [{ displayName: string }, { user: User }];
  ChangePassword: [{ oldPassword: string; newPassword: string }, object];
  GetUsers: [{ userIds: string[] }, { users: User[] }];
  ListUsers: [{ prefix?: string; afterUserId?: string; limit?: number }, { users: User[]; hasMore: boolean }];
  CreateInvite: [
    { roles?: string[]; maxUses?: number; ttlMs?: string | number; userId?: string },
    { code: string; url: string; tokenId: string; expiresUnixMs: string },
  ];
  CreateBot: [{ userId: string; displayName?: string; roles?: string[] }, { user: User }];
  SetRoles: [{ userId: string; roles: string[] }, { user: User }];
  SetDisabled: [{ userId: string; isDisabled: boolean }, object];
  CreateToken: [{ name?: string; ttlMs?: string | number; userId?: string }, { token: string; tokenId: string }];
  ListTokens: [{ userId?: string }, { tokens: Token[] }];
  RevokeToken: [{ tokenId: string }, object];
}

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
  connectTimeoutMs?: number;
  callTimeoutMs?: number;
  sendTimeoutMs?: number;
  /** An upload or download that makes no progress for this long is tried again. */
  stallMs?: number;
  [name: string]: unknown;
}

export interface CallOptions {
  timeoutMs?: number;
  /** Repeat after errors where that is safe. */
  retry?: boolean;
  signal?: AbortSignal;
}

export interface Events {
  /** login: a token is awaited. */
  state: { state: 'connecting' | 'login' | 'open' | 'waiting' | 'closed'; url: string; nodeId: string; retryInMs?: number; reason?: string };
  /** The node's greeting, on every new connection. */
  hello: Record<string, unknown>;
  /** At hello, and whenever it changes. */
  leader: { role: string; leaderId: string; hasQuorum: boolean };
  /**
   * Who the node says that this client is. It comes before waiting calls are sent, so a handler can abort those of
   * another user, and again when the roles of the account change.
   */
  identity: { subject: string; roles: string[]; expiresUnixMs: string; grants: object[]; allRoles?: string[] };
  /** Saved sequences are no longer valid. */
  clusterChanged: { previous: string; current: string };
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
  /** Returns what takes the handler off again. */
  on<Name extends keyof Events>(name: Name, handler: (event: Events[Name]) => void): () => void;
  /**
   * Waits for a connection if there is none. If the connection is lost during the call, it is repeated if that is safe,
   * and otherwise rejects with CONNECTION_LOST. With `retry`, a read that finds damage on the disk of one node is
   * repeated once on each other node. A call that was not sent when its `signal` aborts is never sent.
   */
  call<Method extends keyof AccountMethods>(
    method: Method, params?: AccountMethods[Method][0], options?: CallOptions): Promise<AccountMethods[Method][1]>;
  call<Method extends keyof ConversationMethods>(
    method: Method, params?: ConversationMethods[Method][0], options?: CallOptions): Promise<ConversationMethods[Method][1]>;
  call<Method extends keyof HookMethods>(
    method: Method, params: HookMethods[Method][0], options?: CallOptions): Promise<HookMethods[Method][1]>;
  call<Method extends keyof PagedMethods>(
    method: Method, params: PagedMethods[Method][0], options?: CallOptions): Promise<PagedMethods[Method][1]>;
  call<Result = Record<string, any>>(method: string, params?: object, options?: CallOptions): Promise<Result>;
  /** Calls Login, and uses the session from now on. */
  login(params: AccountMethods['Login'][0], options?: CallOptions): Promise<LoginResult>;
  /** Calls Register, and uses the session from now on. */
  register(params: AccountMethods['Register'][0], options?: CallOptions): Promise<LoginResult>;
  /** Asks the node again who this client is; the `identity` event has the result. */
  refreshIdentity(): void;
  /**
   * Resolves when a majority has the message on disk, and keeps trying until `timeoutMs` or `signal`. Messages are
   * stored in the order of the calls; those that wait go to the node together.
   */
  send(message: NewMessage, options?: Omit<CallOptions, 'retry'>): Promise<Sent>;
  /** Resolves when a majority has the file on disk. Attach it with `fileIds`. */
  upload(file: NewFile, options?: TransferOptions): Promise<StoredFile>;
  /** The Blob has the type application/octet-stream, whatever the uploader has claimed. */
  download(fileId: string, options?: TransferOptions): Promise<Blob>;
  /** Reads each page when it is asked for. */
  search(params: SearchParams, options?: CallOptions): AsyncGenerator<SearchPage, void>;
  subscribe(channelId: string, options?: SubscribeOptions, handlers?: SubscriptionHandlers): Subscription;
  /**
   * Follows the channels that `readerId` (default: the caller) may read. After a reconnect the list is read again, and
   * what is missing from it is reported as gone. A node of a release without WatchChannels ends it with the code -32601.
   */
  watchChannels(options?: { readerId?: string; prefix?: string }, handlers?: ChannelWatchHandlers): ChannelWatch;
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
