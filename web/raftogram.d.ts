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
}
/** A node answered with an error. */
export class RpcError extends RaftogramError {}
/** There was no answer. */
export class ConnectionError extends RaftogramError {}

export type MessageKind = 'MESSAGE' | 'EDIT' | 'DELETE' | 'REACTION';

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
}

export interface NewMessage {
  channelId: string;
  authorId?: string;
  text?: string;
  payload?: Uint8Array | string;
  clientMessageId?: string;
  kind?: MessageKind;
  targetSequence?: string | number;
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
  onMessages?(messages: StoredMessage[], subscription: Subscription): void;
  onState?(state: 'waiting' | 'live' | 'ended', subscription: Subscription): void;
  onEnd?(error: RaftogramError, subscription: Subscription): void;
  onPresence?(presence: Presence, subscription: Subscription): void;
  onSignal?(signal: Signal, subscription: Subscription): void;
}

export interface Subscription {
  readonly channelId: string;
  readonly state: 'waiting' | 'live' | 'ended';
  /** The last sequence received; null until a live-only subscription knows where it begins. */
  readonly lastSequence: string | null;
  close(): void;
}

export interface Options {
  WebSocket?: unknown;
  clusterId?: string;
  followPeers?: boolean;
  /** For nodes that want to know who calls. */
  getToken?(wanted: { reason: string; tokenUrl: string }): string | Promise<string>;
  connectTimeoutMs?: number;
  callTimeoutMs?: number;
  sendTimeoutMs?: number;
  [name: string]: unknown;
}

export interface CallOptions {
  timeoutMs?: number;
  /** Repeat after errors where that is safe. */
  retry?: boolean;
  signal?: AbortSignal;
}

export interface Events {
  state: { state: 'connecting' | 'login' | 'open' | 'waiting' | 'closed'; url: string; nodeId: string; retryInMs?: number };
  hello: Record<string, unknown>;
  leader: { role: string; leaderId: string; hasQuorum: boolean };
  identity: { subject: string; roles: string[]; expiresUnixMs: string; grants: object[] };
  clusterChanged: { previous: string; current: string };
  notification: { method: string; params: Record<string, unknown> };
}

export class Client {
  constructor(addresses: string | URL | Location | Array<string | URL>, options?: Options);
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
  call<Result = Record<string, any>>(method: string, params?: object, options?: CallOptions): Promise<Result>;
  send(message: NewMessage, options?: Omit<CallOptions, 'retry'>): Promise<Sent>;
  subscribe(channelId: string, options?: SubscribeOptions, handlers?: SubscriptionHandlers): Subscription;
  unsubscribe(subscription: Subscription): void;
  wake(): void;
  close(): void;
}

export function connect(addresses?: string | URL | Location | Array<string | URL>, options?: Options): Client;
export function isPassing(error: RaftogramError): boolean;
export function socketUrl(address: string | URL | Location): string;
export function newClientMessageId(): string;
export function base64FromBytes(bytes: Uint8Array): string;
export function payloadBytes(message: { text?: string; payload?: string }): Uint8Array;
