// Types of the package. Sequences and other 64-bit integers are strings, as in protobuf's JSON.
import * as core from '../../../web/raftogram.js';

export {
  ConnectionError, RaftogramError, RpcError, Status, base64FromBytes, isPassing, newClientMessageId, payloadBytes, socketUrl,
} from '../../../web/raftogram.js';
export type {
  AccountMethods, Address, Button, CallOptions, Channel, ChannelChange, ChannelMember, ChannelWatch,
  ChannelWatchHandlers, ConversationMethods, Events, Hook, HookMethods, Interaction, LinkPreview, LoginResult,
  MessageKind, Methods, NewFile, PagedMethods, Presence, Retention, SearchHit, SearchPage, SearchParams, Sent, Signal,
  StoredFile, StoredMessage, SubscribeOptions, Subscription, SubscriptionHandlers, Token, TransferOptions, UnreadRow,
  User,
} from '../../../web/raftogram.js';

/** Messages were removed before they were read. To continue, start after `firstSequence` minus 1. */
export class CursorTrimmedError extends core.RaftogramError {
  constructor(channelId: string, firstSequence: string, lastSequence: string);
  channelId: string;
  firstSequence: string;
  lastSequence: string;
}

/** The cluster was restored or replaced, so saved sequences are no longer valid. */
export class ClusterChangedError extends core.RaftogramError {
  constructor(message?: string);
}

/** The channel was deleted or has a new id, or the caller may no longer read it. */
export class AccessLostError extends core.RaftogramError {
  constructor(channelId: string, cause: { code: number; reason: string; data?: Record<string, unknown> });
  channelId: string;
  /** With the reason CHANNEL_MOVED, the id that the channel got when it was made private. Otherwise empty. */
  movedTo: string;
}

/** In PEM, as for tls.connect() of Node.js. */
export interface TlsOptions {
  ca?: string | Uint8Array | Array<string | Uint8Array>;
  cert?: string | Uint8Array;
  key?: string | Uint8Array;
  servername?: string;
}

export interface Options extends core.Options {
  /** A function is called when a node needs a token, before the token expires, and after a rejection. */
  token?: string | core.Options['getToken'];
  /** Node.js only. */
  tls?: TlsOptions;
  /** Allows credentials without TLS to other addresses than loopback ones. */
  allowPlaintextToken?: boolean;
  /** Whether to use the members' own addresses. Default: only if a given address is one of them. */
  followPeers?: boolean;
  /** Whether a client that sends moves to the leader. Default: in Node.js. */
  preferLeader?: boolean;
  /** Limit of the sends that wait, and of the other calls. */
  callsMax?: number;
  queueBytesMax?: number;
}

export interface StreamOptions {
  /** Default: 0, all messages that the channel still has. */
  afterSequence?: string | number | bigint;
  /** New messages only. */
  liveOnly?: boolean;
  /** The cluster that `afterSequence` came from. */
  clusterId?: string;
  /** Shows the subscriber as present, by default as the caller. `onReads` gets all marks after each connect, then those that move. */
  presence?: boolean | ({ userId?: string } & Pick<core.SubscriptionHandlers, 'onPresence' | 'onSignal' | 'onReads'>);
  /** Default: "text". */
  encoding?: '' | 'text' | 'base64';
  /** Limits only the opening. Default: `callTimeoutMs`. */
  timeoutMs?: number;
  signal?: AbortSignal;
}

export interface MessageStream extends AsyncIterable<core.StoredMessage> {
  readonly channelId: string;
  /** The cursor: the last sequence that was yielded. With `liveOnly`, null until the stream has opened. */
  readonly lastSequence: string | null;
  /** Empty until the stream has opened, unless it was given. */
  readonly clusterId: string;
  /** Resolves when a node has first accepted the subscription. */
  readonly opened: Promise<void>;
  close(): void;
}

export interface ConsumeOptions {
  /** The reader id. Default: the caller's subject. */
  name?: string;
  /** Default: all channels that the reader may read, new ones included. */
  channelId?: string;
  /** Only the reader's unread mentions and the replies to it, oldest first. It needs an account, and no `channelId`. */
  inbox?: boolean;
  /** Adds to the inbox all that others write in the reader's direct channels. */
  direct?: boolean;
  /** First marks all that there is as read. For a first start, or if what was missed does not matter. */
  fromNow?: boolean;
  /**
   * Is told of trimmed messages, and when one of all channels is lost. Without it, trimmed messages end a consumer of
   * one channel; one of all channels calls console.warn() and continues.
   */
  onGap?(error: CursorTrimmedError | AccessLostError): unknown;
  /** Default: "text". */
  encoding?: '' | 'text' | 'base64';
  /** Limits only the opening. Default: `callTimeoutMs`. */
  timeoutMs?: number;
  signal?: AbortSignal;
}

/** An object, or its JSON text. */
export type Json = string | object;
export type Pieces = AsyncIterable<string> | Iterable<string>;
export type View = core.Methods['SetView'][1]['view'];

export type Conversation = core.Methods['ListConversations'][1]['conversations'][number];

export interface NewMessage extends Omit<core.NewMessage, 'layout'> {
  /** Of a bot's MESSAGE or EDIT: Slack's `blocks`, `attachments`, `text` and `metadata`. An edit without it removes it. */
  layout?: Json;
}

/** The blocks of `layout` follow the text. `timeoutMs` is for each call. */
export type AnswerOptions = Pick<NewMessage, 'layout' | 'mentioned'> & Omit<core.CallOptions, 'retry'>;

export interface CurrentMessage extends core.StoredMessage {
  /** Present if the message has its current text, and the author has not written that. */
  editorId?: string;
}

/** In the inbox, a message has its current text. */
export interface Delivery extends CurrentMessage {
  channelId: string;
  /** It is in a direct channel. Present only for a consumer with `direct`. */
  isDirect?: boolean;
  /** This is someone else's MESSAGE, mentions the consumer's name, and was not imported. */
  mentions: boolean;
  /** Why it is in the inbox. Absent for other consumers, and if only `direct` has brought it. */
  reason?: 'MENTION' | 'EVERYONE' | 'REPLY';
  /** Stores the nth reply to a message only once, even if the message is delivered again. */
  reply(content: string | Uint8Array | Omit<NewMessage, 'channelId' | 'clientMessageId'>, options?: Omit<core.CallOptions, 'retry'>): Promise<core.Sent>;
  /** Needed only before leaving the loop: asking for the next message finishes this one. */
  ack(): void;
}

export interface Consumer extends AsyncIterable<Delivery> {
  /** Ends the loop. Resolves when the marks of the finished messages are stored. */
  close(): Promise<void>;
}

export type Content = string | Uint8Array | Omit<NewMessage, 'channelId' | 'clientMessageId' | 'aboutChannelId'>;

/** A command, a press or another interaction. If it is handled again, the nth call of each of its methods stores nothing new. */
export interface Invocation {
  /** Unique, and the same if it is handled again. */
  id: string;
  userId: string;
  /** Where the person was. The app may have no access there. For a view or a global shortcut, the direct channel. */
  channelId: string;
  /** The root of the thread in which a command was typed. `answer` and `say` go there. */
  threadSequence?: string;
  /** Such as "element" or "view_submission". Empty for a command or a press. */
  type: string;
  details: Record<string, any>;
  /** The inputs of a view or a layout, by block id and action id. */
  values: Record<string, Record<string, string | string[] | null>>;
  view?: View;
  /** Of a message shortcut. */
  message?: core.StoredMessage;
  /** Without a slash. This and `text` are empty for a press. */
  command: string;
  text: string;
  /** This and `value` are empty for a command. */
  actionId: string;
  value: string;
  /** Of a press: where its message is stored. It differs from `channelId` for a private answer. */
  pressedChannelId: string;
  sequence: string;
  /** Only the person sees it. */
  answer(content: Content, options?: Omit<core.CallOptions, 'retry'>): Promise<core.Sent>;
  /** Sends to the channel, if the app may. */
  say(content: Content, options?: Omit<core.CallOptions, 'retry'>): Promise<core.Sent>;
  /** Replaces the text, the buttons and the layout of the pressed message. */
  update(content: Content, options?: Omit<core.CallOptions, 'retry'>): Promise<core.Sent>;
  /** Works once, within 30 s of the interaction. */
  openModal(view: Json, options?: core.CallOptions): Promise<View>;
  /** Changes the view that was used. A submitted modal stays open until then. REJECT takes errors by block id, UPDATE and PUSH a view. */
  respond(operation: 'CLOSE' | 'CLEAR' | 'REJECT' | 'UPDATE' | 'PUSH', content?: Json, options?: core.CallOptions): Promise<View | undefined>;
}

export interface App {
  /** By name, without a slash. If it is given, it replaces the bot's registered commands. */
  commands?: Record<string, { hint?: string; description?: string; run(command: Invocation): unknown }>;
  onPress?(press: Invocation): unknown;
  /** The handlers of all other interactions, by type. */
  on?: Record<string, (interaction: Invocation) => unknown>;
  /** Gets what a consumer with `inbox` and `direct` would. Such a consumer fails with SERVED_BY_APP. */
  onMessage?(message: Delivery): unknown;
  /** Is told when a handler has thrown. If it throws too, the app ends. Default: console.error(). */
  onError?(error: unknown, about: Invocation | Delivery): unknown;
  /** Limits only the opening. Default: `callTimeoutMs`. */
  timeoutMs?: number;
  signal?: AbortSignal;
}

export interface InteractionOptions extends core.CallOptions {
  /** A repeat with the same id is stored once. Default: a random one. */
  clientMessageId?: string;
}

export interface KeyValue {
  get(key: string, options?: core.CallOptions): Promise<string | undefined>;
  set(key: string, value: string, options?: core.CallOptions): Promise<void>;
  delete(key: string, options?: core.CallOptions): Promise<void>;
  keys(options?: { prefix?: string } & core.CallOptions): AsyncGenerator<string, void>;
}

export interface HistoryOptions extends core.CallOptions {
  afterSequence?: string | number | bigint;
  fromTimeUnixMs?: string | number;
  /** Only messages of the kind MESSAGE that are not deleted, each with its current text. Otherwise all, as they were sent. */
  current?: boolean;
  /** Default: "text". */
  encoding?: '' | 'text' | 'base64';
}

/** In this client, `retry` is on by default. */
export interface Client extends core.Client {
  subscribe(channelId: string, options?: StreamOptions): MessageStream;
  subscribe(channelId: string, options?: core.SubscribeOptions, handlers?: core.SubscriptionHandlers): core.Subscription;
  send(message: NewMessage, options?: Omit<core.CallOptions, 'retry'>): Promise<core.Sent>;
  /**
   * Replaces the text of a message that was sent with `isStreaming` with the pieces as they come, each once, and then ends it.
   * After an error it ends with the text so far. Resolves to false if it had ended already, or was deleted.
   */
  streamAnswer(channelId: string, sequence: string | number | bigint, pieces: Pieces, options?: AnswerOptions): Promise<boolean>;
  /** Replaces a person's Home of this app. */
  publishHome(userId: string, view: Json, options?: core.CallOptions): Promise<View>;
  consume(options?: ConsumeOptions): Consumer;
  /** Handles the bot's commands and presses, at least once each, until the client is closed or `signal` aborts. */
  serve(app: App): Promise<void>;
  /** These two resolve to where the interaction is stored: in the caller's direct channel with the bot. */
  runCommand(channelId: string, name: string, text?: string, options?: InteractionOptions): Promise<{ channelId: string; sequence: string }>;
  pressButton(channelId: string, sequence: string | number | bigint, actionId: string, options?: InteractionOptions):
    Promise<{ channelId: string; sequence: string }>;
  /** Oldest first, up to the end of the channel. */
  history(channelId: string, options?: HistoryOptions): AsyncGenerator<CurrentMessage, void>;
  /** Newest first, by default from the end of the channel. */
  historyBefore(channelId: string, options?: { beforeSequence?: string | number | bigint } & Omit<HistoryOptions, 'afterSequence' | 'fromTimeUnixMs'>):
    AsyncGenerator<CurrentMessage, void>;
  /** The replies in the thread of a root message, oldest first, with their current text. Deleted ones have `isDeleted`. */
  thread(channelId: string, rootSequence: string | number | bigint, options?: Omit<HistoryOptions, 'current' | 'afterSequence' | 'fromTimeUnixMs'>):
    AsyncGenerator<CurrentMessage, void>;
  /** A word of the id, name or topic begins with `query`. */
  channels(options?: { prefix?: string; query?: string; joinedOnly?: boolean; withPermissions?: boolean } & core.CallOptions):
    AsyncGenerator<core.Channel, void>;
  members(channelId: string, options?: core.CallOptions): AsyncGenerator<core.ChannelMember, void>;
  /** `created` is false if the channel existed. */
  createChannel(channelId: string, options?: { name?: string; retention?: core.Retention } & core.CallOptions):
    Promise<{ channelId: string; name: string; created: boolean }>;
  deleteChannel(channelId: string, options?: core.CallOptions): Promise<void>;
  /** An archived channel can only be read. Default: true. */
  setArchived(channelId: string, isArchived?: boolean, options?: core.CallOptions): Promise<void>;
  /** Makes the caller follow a public channel. Reading and sending do not need that. */
  joinChannel(channelId: string, options?: core.CallOptions): Promise<void>;
  /** To leave a private channel, use removeMember(). */
  leaveChannel(channelId: string, options?: core.CallOptions): Promise<void>;
  createPrivateChannel(params: core.ConversationMethods['CreatePrivateChannel'][0], options?: core.CallOptions): Promise<core.Channel>;
  /** Finds or creates the direct channel of the caller and these users. */
  openDirect(userIds: string | string[], options?: core.CallOptions): Promise<core.Channel>;
  addMembers(channelId: string, userIds: string | string[], options?: core.CallOptions): Promise<void>;
  removeMember(channelId: string, userId: string, options?: core.CallOptions): Promise<void>;
  /** Creates or updates the end user of a JWT subject. Every other method knows them by the result's `userId`. */
  setEndUser(params: core.Methods['SetEndUser'][0], options?: core.CallOptions): Promise<core.User>;
  getEndUser(subject: string, options?: core.CallOptions): Promise<core.User>;
  /** Merges entries into a private channel's metadata. An empty value removes its key. */
  setChannelMetadata(channelId: string, metadata: Record<string, string>, options?: core.CallOptions): Promise<core.Channel>;
  /** The reader's private and direct channels, starting with the one that has the newest message. */
  conversations(options?: Omit<core.Methods['ListConversations'][0], 'limit' | 'pageToken'> & core.CallOptions):
    AsyncGenerator<Conversation, void>;
  /** Creates an outgoing webhook for every channel that the caller owns or that has an end user. */
  createConversationsHook(name: string, url: string, options?: core.CallOptions): Promise<{ hookId: string; secret: string }>;
  readonly kv: KeyValue;
  /** Stores the marks of the consumers first. Sends and calls that still wait fail with CLOSED. */
  close(): Promise<void>;
}

/** Returns at once; calls wait for the connection. In a page, the default address is the page's host. */
export function connect(addresses?: core.Address | core.Address[], options?: Options): Client;
