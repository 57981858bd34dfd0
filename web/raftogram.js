// A client of raftogram: JSON-RPC 2.0 over the WebSocket that every node serves on /ws.
// Its API is described in raftogram.d.ts and in the README of clients/js, the package that builds on this file.
//
// The client keeps one connection and makes a new one when it is lost, with jittered backoff and on
// whichever node of the cluster answers. Subscriptions go on after their last message, without a
// gap or a duplicate; a send has a client message id, so that repeating it never stores it twice.
// It runs in browsers, in Node.js from version 22, and in older ones with
// `connect(url, { WebSocket })`, such as that of the package ws. It depends on nothing.

export const Status = Object.freeze({
  CANCELLED: 1,
  UNKNOWN: 2,
  INVALID_ARGUMENT: 3,
  DEADLINE_EXCEEDED: 4,
  NOT_FOUND: 5,
  ALREADY_EXISTS: 6,
  PERMISSION_DENIED: 7,
  RESOURCE_EXHAUSTED: 8,
  FAILED_PRECONDITION: 9,
  ABORTED: 10,
  OUT_OF_RANGE: 11,
  UNIMPLEMENTED: 12,
  INTERNAL: 13,
  UNAVAILABLE: 14,
  DATA_LOSS: 15,
  UNAUTHENTICATED: 16,
});

const statusName = (code) =>
  Object.keys(Status).find((name) => Status[name] === code) ?? 'UNKNOWN';

// The error of every rejected promise of this module. `code` is a gRPC status number or one of the
// negative codes of JSON-RPC, `status` its name, `reason` distinguishes cases (CHANNEL_NOT_FOUND),
// `data` has what else the node reported. `outcomeUnknown` is true if an attempt of a write may have been stored.
export class RaftogramError extends Error {
  constructor(message, { code, data = {} } = {}) {
    super(message);
    this.name = new.target.name;
    this.code = code;
    this.data = data ?? {};
    this.status = this.data.status ?? statusName(code);
    this.reason = this.data.reason ?? '';
    this.outcomeUnknown = false;
  }
}

// The node answered with an error.
export class RpcError extends RaftogramError {}

// There was no answer. The reason is TIMEOUT or CONNECTION_LOST (the outcome is unknown),
// NOT_CONNECTED, QUEUE_FULL, FRAME_TOO_LARGE or INVALID_FIELD (it was never sent), CANCELLED,
// CLUSTER_CHANGED or CLOSED.
export class ConnectionError extends RaftogramError {
  constructor(message, code, reason) {
    super(message, { code, data: { status: statusName(code), reason } });
  }
}

const DEFAULTS = Object.freeze({
  WebSocket: undefined, // the constructor; globalThis.WebSocket when absent
  fetch: undefined, // for files; globalThis.fetch when absent, or XMLHttpRequest for a browser's uploads
  clusterId: '', // refuse any other cluster; if empty, taken from the first hello
  followPeers: true, // also use the nodes that hello names
  acceptsPeer: ({ isKnown }) => !isKnown, // whether to use this one of them
  // ({reason, tokenUrl}) => a token, or a promise of one, for nodes that want to know who calls.
  // `reason` is TOKEN_MISSING, TOKEN_INVALID, TOKEN_EXPIRED, USER_DISABLED, or TOKEN_EXPIRING a minute
  // before the end. If Authenticate has just rejected a token, that token is the second argument.
  getToken: undefined,
  rejectionsMax: Infinity, // after this many rejected tokens in a row, all that waits fails
  failsWithoutToken: false, // it also does if getToken throws before it has returned any token
  connectTimeoutMs: 5000, // from the attempt to hello; it grows after a timeout, and on a slow link
  compress: false, // ask for large responses to be compressed
  readsEarly: false, // send waiting reads and subscriptions with Authenticate, before the event `identity`
  adaptsTimeouts: false, // add `slackMs` to every timeout
  callTimeoutMs: 15000, // how long a call may wait for a connection and its answer
  sendTimeoutMs: 30000, // how long send() keeps trying
  stallMs: 20000, // an upload or download that makes no progress for this long is tried again
  attemptTimeoutMs: 12000, // one attempt of a repeated call; a node answers within 10 s
  answerPatienceMs: 11000, // a node that leaves a call unanswered for this long is replaced by another
  backoffMinMs: 100,
  backoffMaxMs: 5000,
  repeatMaxMs: 1000, // longest pause between two attempts of one call
  stableMs: 5000, // a connection or subscription that lived as long resets its backoff
  quorumPatienceMs: 4000, // after this long without a quorum another node is used
  quorumPatienceMaxMs: 30000,
  callsMax: 1000, // calls that wait or are in flight, and as many sends
  queueBytesMax: 16 * 1024 * 1024, // total size of each kind, in UTF-16 units
  random: Math.random,
});

const URLS_MAX = 64;
const BATCH_MESSAGES = 1000;
const CEILING_DIVISOR = 16;
const CEILING_GROWTH = 1.01; // with each stored batch
const BATCH_UNITS = 256 * 1024; // UTF-16 units of JSON
const BATCHED_VALUES_MAX = 100; // in the JSON of one message; one that has more goes alone
const VALUES_MAX = 2 ** 17 - 100; // of a request: what a node parses, less the frame's own
const DEPTH_MAX = 2000; // likewise
const UPLOAD_PIECE_BYTES = 64 * 1024;
const BLOB_PIECE_BYTES = 4 * 1024 * 1024; // a download becomes Blobs as it arrives, which a browser can move to disk
const OCTETS = 'application/octet-stream';
const HEARTBEATS_MISSED = 2.5;
const LATE_MS = 1000; // for frames that waited while the page was suspended
const CERTIFICATE_CHOICE_MS = 60000; // the browser may ask the user
const CONNECT_GROWTH_MAX = 4; // times connectTimeoutMs
const TOKEN_WAIT_MS = 4000; // a node waits 5 s for Authenticate
const SLOW_MS = 500; // a link with a lower latency gets no slack
const LATENCY_FADING = 0.9; // with each response
const SLACK_MAX_MS = 30000;
const STRIKE_SLACK_MS = 10000;
const PROVEN_MS = 60000; // a connection that has lived as long was not too slow
const INFLATED_BYTES_MAX = 512 * 1024; // a node compresses nothing larger
const SOCKET_ENDED = [2, 3]; // CLOSING and CLOSED
const CLOSE_NORMAL = 1000;
const CLOSE_GOING_AWAY = 1001;
const CLOSE_OVERLOADED = 1013;
const CLOSE_LOGGED_OUT = 4401;
const METHOD_NOT_FOUND = -32601;
const LOGIN_ID = 'login'; // of the calls of Authenticate; the others have numbers

const ANONYMOUS = Symbol('an option: the client makes its calls without Authenticate');
const BEFORE_LOGIN = Symbol('an option of a call: it uses the connection that waits for a token');
const HELD_TAG = Symbol('an option of a call: it is conditional');

// Durations are measured by a monotonic clock.
const now = () => performance.now();
// Runs after the code that is ready to run, without the delay of a timer.
const soon = globalThis.setImmediate ?? globalThis.queueMicrotask;
// Unlike a timer, this is not throttled in a hidden page.
const nextTask = () => new Promise((done) => {
  const { port1, port2 } = new MessageChannel();
  port1.onmessage = () => done(port1.close());
  port2.postMessage(null);
});

// setTimeout() takes a longer delay, such as Infinity, for none.
const deadlineTimer = (expire, ms) => setTimeout(expire, Math.min(Math.max(0, ms), 2 ** 31 - 1));

// Generated from proto/ by ./do generate. DO NOT EDIT.
const READS = new Set([
  'Discover', 'FindChannelName', 'FindImported', 'GetAssistantThreads', 'GetAvatar', 'GetEmoji', 'GetInteraction',
  'GetLoginOptions', 'GetLogo', 'GetMailStatus', 'GetNotifications', 'GetOnline', 'GetOrganization', 'GetPresence',
  'GetThreads', 'GetUsers', 'GetViews', 'ListAdminEvents', 'ListApps', 'ListChannelMembers', 'ListChannels',
  'ListCommands', 'ListEmoji', 'ListFileUsage', 'ListGroups', 'ListHandovers', 'ListHooks', 'ListInbox', 'ListKeys',
  'ListPins', 'ListPreferences', 'ListScheduled', 'ListThreads', 'ListTokens', 'ListTrash', 'ListUnread', 'ListUsers',
  'Read', 'ReadHistory', 'ReadInteraction', 'ReadRelated', 'ReadReplies', 'ReadStreams', 'ReadThread', 'SearchMessages',
  'Status', 'SuggestUserId', 'WhoAmI',
]);
const IDEMPOTENT = new Set([
  'DiscardUpload', 'FinalizeUpgrade', 'FollowThread', 'GetPushKey', 'ImportChannel', 'ImportMessages', 'ImportUser',
  'JoinChannel', 'LeaveChannel', 'Login', 'MarkRead', 'OpenDirect', 'RegisterPush', 'SetChannelSettings',
  'SetPreference', 'UnregisterPush',
]);
// End of the generated part.
// A late repeat of these can undo a later change, but programs rely on their being repeated.
const ALSO_REPEATED = new Set(['PurgeChannel', 'UpdateChannel']);
const REPEATED_BY_ID = new Set([
  'AppendStream', 'OpenHome', 'PressButton', 'RunCommand', 'RunShortcut', 'SendMessage', 'StartAssistantThread',
  'StopStream', 'UseElement', 'UseView',
]);
const WITHOUT_TOKEN = new Set(['Login', 'Register', 'SuggestUserId']);
// These need no login either, but use the client's connection if it is open.
const ALSO_WITHOUT_TOKEN = new Set(['ConfirmEmail', 'GetLoginOptions', 'GetLogo', 'GetOrganization', 'RequestPasswordReset', 'StopMail']);

// A read that waits for a change says nothing about the link.
const waitOf = (params) => Number(params?.waitMs) || 0;
const isTimed = (call) => call.isSent && isReading(call) && !call.params?.waitMs;

// Returns whether this call may be repeated without a visible effect.
function isRepeatable(method, params) {
  if (method === 'Login') return !(params?.secondFactor || params?.second_factor); // a code works only once
  if (READS.has(method) || IDEMPOTENT.has(method) || ALSO_REPEATED.has(method)) return true;
  if (REPEATED_BY_ID.has(method)) return Boolean(params?.clientMessageId);
  if (method === 'ScheduleMessage') return Boolean(params?.message?.clientMessageId);
  if (method === 'SendMessages') return Boolean(params?.messages?.every?.((message) => message?.clientMessageId));
  if (method === 'SetView') return Boolean(params?.requestId);
  if (method === 'PostToHook') return Boolean(params?.idempotencyKey);
  if (method === 'CreateChannel') return Boolean(params?.channelId);
  return false;
}

const invalidError = (message) => new ConnectionError(message, Status.INVALID_ARGUMENT, 'INVALID_FIELD');

// Destructuring finds no options in a string or a number, so the call would go ahead without them. `false`, as
// from `isUrgent && {timeoutMs}`, means none.
function requireObject(value, usage) {
  if (value == null || value === false || (typeof value === 'object' && !Array.isArray(value))) return;
  throw new TypeError(`expected an object, as in ${usage}`);
}

function countValues(value, depth) {
  if (typeof value !== 'object' || value === null) return 1;
  if (depth > DEPTH_MAX) throw invalidError(`the request is nested deeper than ${DEPTH_MAX} levels`);
  let count = 2;
  for (const key of Object.keys(value)) {
    if (key.includes('\0')) throw invalidError('the name of a field has a NUL character');
    count += countValues(value[key], depth + 1);
  }
  return count;
}

// Returns {json, values}. It throws for what a node cannot parse: the error that comes back has no id, so the request,
// and the sends behind it, would wait until their deadlines.
function encode(params) {
  let json;
  try {
    json = JSON.stringify(params);
  } catch (error) {
    throw invalidError(`the request has no JSON form: ${error?.message}`);
  }
  if (json === undefined) throw invalidError('the request has no JSON form');
  // JSON.stringify escapes a surrogate only if it is unpaired.
  if (json.includes('\\ud') && /\\ud[89a-f]/.test(json.replaceAll('\\\\', ''))) {
    throw invalidError('a string has half of a character (a lone surrogate), as after slice() in an emoji');
  }
  // Only a long text can have many values or levels.
  const values = json.length > 2 * BATCHED_VALUES_MAX || json.includes('\\u0000') ? countValues(params, 0) : 0;
  if (values > VALUES_MAX) throw invalidError(`the request has more than ${VALUES_MAX} values`);
  return { json, values };
}

// JSON drops undefined and functions, and turns NaN into null, so a node would store an empty message.
function checkContent(message) {
  const { text, payload, kind, fileIds } = message;
  if (text != null && typeof (text.toJSON?.() ?? text) !== 'string') throw invalidError(`text must be a string, not of type ${typeof text}`);
  if (payload != null && typeof payload !== 'string') throw invalidError('payload must be a string in base64, or for send() a Uint8Array');
  const isMissing = text == null && payload == null && ('text' in message || 'payload' in message);
  if (isMissing && kind !== 'DELETE' && !fileIds?.length) throw invalidError("the message's text or payload is undefined or null");
}

// Here, unlike in gRPC libraries, UNAVAILABLE means that nothing was proposed: it comes from a node,
// or the call was never sent. A lost connection is ABORTED. Calls with other errors may have run.
function isWorthRepeating(error, repeatable) {
  if (error.reason === 'MEMBER_TOO_OLD') return false; // for as long as an upgrade takes
  if (error.reason === 'MAIL_FAILED') return false; // a repeat could send the mail twice
  if (error.reason === 'ACCOUNT_CHANGED') return true; // nothing was written
  if (error.reason === 'TOKEN_EXPIRED') return error instanceof RpcError;
  if (error.code === Status.UNAVAILABLE) return error.reason !== 'CLOSED';
  if (!repeatable || error.reason === 'CLUSTER_CHANGED') return false;
  if (error.code === Status.RESOURCE_EXHAUSTED) return error.reason === 'OVERLOADED';
  return error.code === Status.ABORTED || error.code === Status.DEADLINE_EXCEEDED;
}

// Returns whether the same call may succeed later, because the request itself was valid.
export function isPassing(error) {
  return error.reason !== 'CLOSED' && [
    Status.CANCELLED, Status.DEADLINE_EXCEEDED, Status.RESOURCE_EXHAUSTED, Status.ABORTED,
    Status.UNAVAILABLE,
  ].includes(error.code);
}

// A subscription ends permanently only for errors that a new attempt cannot change.
function isFinal(error) {
  return [
    Status.INVALID_ARGUMENT, Status.NOT_FOUND, Status.FAILED_PRECONDITION, Status.OUT_OF_RANGE,
    Status.UNIMPLEMENTED, Status.PERMISSION_DENIED,
  ].includes(error.code) || error.code < 0;
}

// Returns whether a call that has failed may have been stored all the same.
const mayHaveRun = (call, error) => Boolean(call.wasLost ||
  (error instanceof RpcError ? error.reason === 'COMMIT_UNKNOWN' || (!error.reason && error.code > 0) : call.wasSent));

// One error may end many calls, so what concerns only one of them goes into a copy.
const copyError = (error, fields) =>
  Object.assign(Object.setPrototypeOf(new Error(error.message), Object.getPrototypeOf(error)), error, fields);

function jitteredBackoff(attempt, minMs, maxMs, random) {
  const ceiling = Math.min(maxMs, minMs * 2 ** Math.min(attempt, 30));
  return ceiling * (0.5 + random() / 2);
}

// An exception of a handler of the application must neither break the client nor be lost.
function guarded(handler, ...values) {
  if (!handler) return;
  try {
    handler(...values);
  } catch (error) {
    if (typeof globalThis.reportError === 'function') globalThis.reportError(error);
    else setTimeout(() => { throw error; });
  }
}

// Returns the WebSocket address for user input: http://host:port, host:port, ws://host/ws, or the
// location of the page.
export function socketUrl(address) {
  const text = typeof address === 'object' ? address.href : String(address);
  const url = new URL(/^[a-z]+:\/\//i.test(text) ? text : `ws://${text}`);
  const isSecure = url.protocol === 'https:' || url.protocol === 'wss:';
  const path = /^wss?:$/.test(url.protocol) && url.pathname !== '/' ? url.pathname : '/ws';
  return `${isSecure ? 'wss' : 'ws'}://${url.host}${path}`;
}

// Returns the WebSocket address under http.public_url; '' if there is none.
function publicSocketUrl(publicUrl) {
  try {
    return socketUrl(new URL('ws', publicUrl.replace(/^http/, 'ws')));
  } catch {
    return '';
  }
}

// Node.js 18 has no global crypto. The name is computed, so that bundlers do not look for the module.
const crypto = globalThis.crypto ?? (await import(/* @vite-ignore */ /* webpackIgnore: true */ ['node', 'crypto'].join(':'))).webcrypto;
const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));
const randomBytes = new Uint8Array(4096); // drawn for many ids at once
let randomUsed = 0;

// Returns 128 random bits. crypto.randomUUID() is missing on plain http pages.
export function newClientMessageId() {
  if (randomUsed === 0) crypto.getRandomValues(randomBytes);
  let id = '';
  for (let i = 0; i < 16; i += 1) id += HEX[randomBytes[randomUsed + i]];
  randomUsed = (randomUsed + 16) % randomBytes.length;
  return id;
}

export function base64FromBytes(bytes) {
  if (globalThis.Buffer) return Buffer.from(bytes).toString('base64');
  let binary = '';
  for (let i = 0; i < bytes.length; i += 0x8000) {
    binary += String.fromCharCode(...bytes.subarray(i, i + 0x8000));
  }
  return btoa(binary);
}

// Returns the payload of a message in either encoding, as bytes.
export function payloadBytes(message) {
  if (typeof message.text === 'string') return new TextEncoder().encode(message.text);
  return Uint8Array.from(atob(message.payload ?? ''), (char) => char.charCodeAt(0));
}

// Returns the error of an HTTP response. A body that is not a node's comes from a proxy.
function httpError(httpStatus, body) {
  try {
    const { code, message, details = [] } = JSON.parse(body);
    const status = code === 'canceled' ? 'CANCELLED' : code.toUpperCase();
    const { reason = '', metadata } = details.find(({ type }) => type === 'google.rpc.ErrorInfo')?.debug ?? {};
    return new RpcError(message ?? status, { code: Status[status] ?? Status.UNKNOWN, data: { ...metadata, status, reason } });
  } catch {
    const message = `the response has the HTTP status ${httpStatus}`;
    if (httpStatus === 413) return new RpcError(message, { code: Status.INVALID_ARGUMENT, data: { reason: 'FILE_TOO_LARGE' } });
    return new RpcError(message, { code: [502, 503, 504].includes(httpStatus) ? Status.UNAVAILABLE : Status.UNKNOWN });
  }
}

// Both resolve to {status, body}. In a browser only XMLHttpRequest reports the progress of an upload over HTTP/1.1.
function postWithXhr({ url, headers, signal, progress }, blob) {
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    request.open('POST', url);
    for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
    request.upload.onprogress = ({ loaded }) => progress(loaded, blob.size);
    request.onload = () => resolve({ status: request.status, body: request.responseText });
    request.onloadend = () => reject(new Error('no response'));
    signal.addEventListener('abort', () => request.abort());
    request.send(blob);
  });
}

async function postWithFetch({ url, headers, signal, progress, fetch }, blob) {
  let loaded = 0;
  const body = new ReadableStream({
    async pull(stream) {
      const piece = await blob.slice(loaded, loaded + UPLOAD_PIECE_BYTES).arrayBuffer();
      loaded += piece.byteLength;
      if (piece.byteLength > 0) stream.enqueue(new Uint8Array(piece));
      if (loaded === blob.size) stream.close();
      progress(loaded, blob.size);
    },
  });
  // Unless redirects are errors, fetch keeps a copy of the whole body.
  const response = await fetch(url, {
    method: 'POST', headers: { ...headers, 'content-length': String(blob.size) }, body, duplex: 'half', redirect: 'error', window: null, signal,
  });
  return { status: response.status, body: await response.text() };
}

function describeFile(headers, size) {
  const [, name = ''] = /; filename\*=UTF-8''([^";]*)$/i.exec(headers.get('content-disposition')) ?? [];
  return { name: decodeURIComponent(name), contentType: headers.get('content-type') ?? OCTETS, size: String(size) };
}

// Appends the rest of a file to `received`, {blobs, size}, which keeps what has arrived if the attempt fails.
async function receiveFile({ url, headers, signal, progress, fetch }, received, { onFile, preview, firstBytes }) {
  if (preview || firstBytes) Object.assign(received, { blobs: [], size: 0 }); // another node's preview may have other bytes
  const range = received.size > 0 || firstBytes ? { range: `bytes=${received.size}-${firstBytes ? firstBytes - 1 : ''}` } : {};
  // The browser's cache would outlive the login.
  const response = await fetch(url, { headers: { ...headers, ...range }, cache: 'no-store', signal });
  if (!response.ok) throw httpError(response.status, await response.text());
  if (response.status !== 206) Object.assign(received, { blobs: [], size: 0 });
  const total = received.size + Number(response.headers.get('content-length'));
  if (onFile) guarded(onFile, describeFile(response.headers, total));
  const reader = response.body.getReader();
  let pieces = [];
  let loaded = received.size;
  const keep = () => {
    received.blobs.push(new Blob(pieces));
    received.size = loaded;
    pieces = [];
  };
  try {
    for (let next = await reader.read(); !next.done; next = await reader.read()) {
      pieces.push(next.value);
      loaded += next.value.length;
      if (loaded - received.size >= BLOB_PIECE_BYTES) keep();
      progress(loaded, Math.max(total, loaded));
      if (firstBytes && loaded > firstBytes) await reader.cancel(); // a proxy has dropped the range
    }
  } finally {
    keep();
  }
}

// Resolves to the text of a binary frame.
async function inflate(data) {
  const { readable, writable } = new DecompressionStream('deflate');
  const writer = writable.getWriter();
  writer.write(new Uint8Array(data)).then(() => writer.close()).catch(() => {}); // the reader gets the error too
  const reader = readable.getReader();
  const decoder = new TextDecoder();
  let text = '';
  for (let size = 0, next = await reader.read(); !next.done; next = await reader.read()) {
    size += next.value.length;
    if (size > INFLATED_BYTES_MAX) {
      await reader.cancel();
      throw new RangeError('a compressed frame is too large');
    }
    text += decoder.decode(next.value, { stream: true });
  }
  return text;
}

const isReading = ({ method }) => READS.has(method) || method === 'Subscribe' || method === 'WatchChannels';

// What a subscription and a watch share.
class Feed {
  constructor(client, handlers) {
    this.client = client;
    this.handlers = handlers;
    this.id = null; // its id at the node, on the current connection
    this.state = 'waiting'; // live, ended
    this.attempt = 0;
    this.liveSince = 0;
    this.timer = null;
    this.isAsking = false;
  }

  close() { this.client.unsubscribe(this); }
}

// A subscription to one channel, created by Client.subscribe(). Read its fields; call its close().
class Subscription extends Feed {
  constructor(client, channelId, options, handlers) {
    super(client, handlers);
    this.channelId = channelId;
    this.encoding = options.encoding;
    this.userId = options.presence ? options.userId ?? '' : null; // null: without presence
    // The last sequence received; null until a live-only subscription knows where it begins.
    this.cursor = options.liveOnly ? null : BigInt(options.afterSequence ?? 0);
  }

  // The last sequence received, as the messages have it.
  get lastSequence() { return this.cursor === null ? null : String(this.cursor); }
}

// The channels that a reader may read, created by Client.watchChannels(). Read its fields; call its close().
class ChannelWatch extends Feed {
  constructor(client, params, handlers) {
    super(client, handlers);
    this.params = params;
    this.channels = new Map(); // channelId -> {channel, unread}
    this.inboxUnread = 0;
    this.isComplete = false; // the current subscription has listed every channel
    this.unconfirmed = new Set(); // ids from an earlier subscription that the current one has not listed yet
  }
}

export class Client {
  #options;
  #nodes = []; // {url, nodeId, isGiven, isReplica}: where to connect
  #position = 0;
  #attempt = 0;
  #socket = null;
  #openedAt = 0;
  #lastHeard = 0;
  #dialedAt = 0;
  #dialMs = 0; // from the last successful attempt to its hello
  #dialTimeouts = 0; // since then
  #latencyMs = 0; // of the slowest recent read or handshake
  #overdue = null; // {id, sentAt} of a read that has timed out: its response still shows the latency
  #strikes = 0; // young connections in a row that were left for their silence
  #inflating = null; // the promise of the last event that waits for a compressed frame
  #canInflate = Boolean(globalThis.DecompressionStream); // until it fails, which it might on each connection
  #retryTimer = null;
  #watchTimer = null;
  #quorumTimer = null;
  #quorumRounds = 0;
  #clusterId;
  #learningFor = null; // the socket whose hello had no cluster id
  #learnTimer = null;
  #calls = new Map(); // id -> call, in the order made
  #queueBytes = 0;
  #nextId = 1;
  #sends = new Set(); // those that have not ended, in the order made
  #sendUnits = 0;
  #sendsBySignal = new WeakMap();
  #sendState = 'idle'; // due, sent (a batch is in flight), paused
  #sendTimer = null;
  #sendAttempt = 0;
  #batchMax = BATCH_MESSAGES;
  #batchCeiling = BATCH_MESSAGES; // of #batchMax; lowered by BATCH_TOO_LARGE
  #canBatch = true;
  #subscriptions = new Set();
  #subscriptionsById = new Map();
  #listeners = new Map();
  #state = 'connecting';
  #hello = null;
  #leader = null;
  #token = '';
  #tokensTried = 0; // since the last stable connection
  #hasHadToken = false;
  #rejections = 0; // of tokens, in a row
  #loginError = null; // why nothing waits for the token that is being asked for
  #tokenRound = 0; // counts the changes of the token: a late result of getToken() is dropped
  #anonymousClients = new Set();
  #renewedAt = -Infinity;
  #renewTimer = null;
  #failure = ''; // why the last attempt to connect has failed, if that is known
  #refusal = ''; // why a node has last put off the login, which a node that is down must not hide
  #wantedUrl = ''; // where to move between two batches

  constructor(addresses, options = {}) {
    requireObject(options, 'connect(address, {getToken})');
    this.#options = { ...DEFAULTS, ...options };
    this.#options.WebSocket ??= globalThis.WebSocket;
    if (!this.#options.WebSocket) {
      throw new TypeError('no WebSocket here: pass one as an option, such as that of package ws');
    }
    this.#clusterId = this.#options.clusterId;
    const urls = [addresses].flat().map(socketUrl).slice(0, URLS_MAX);
    if (urls.length === 0) throw new TypeError('connect() needs an address');
    this.#nodes = [...new Set(urls)].map((url) => ({ url, nodeId: '', isGiven: true }));
    this.#retryTimer = setTimeout(() => this.#open(), 0);
  }

  get state() { return this.#state; }

  get hello() { return this.#hello; }

  get leader() { return this.#leader; }

  get clusterId() { return this.#clusterId; }

  get url() { return this.#nodes[this.#position].url; }

  // How much longer than usual things may take on this link; 0 on a fast one. One silent connection is taken for a
  // dead node, and several in a row for frames that take long.
  get slackMs() {
    const measuredMs = this.#latencyMs < SLOW_MS ? 0 : Math.round(2 * this.#latencyMs);
    return Math.min(SLACK_MAX_MS, measuredMs + Math.max(0, this.#strikes - 1) * STRIKE_SLACK_MS);
  }

  get #extraMs() { return this.#options.adaptsTimeouts ? this.slackMs : 0; }

  // TCP, TLS and the upgrade take three round trips, of a length that is unknown at first.
  get #usualDialMs() {
    const { connectTimeoutMs, adaptsTimeouts } = this.#options;
    return Math.max(connectTimeoutMs * (adaptsTimeouts && !this.#hello ? 2 : 1), 2 * this.#dialMs);
  }

  get #dialLimitMs() {
    const { connectTimeoutMs } = this.#options;
    return Math.min(connectTimeoutMs * CONNECT_GROWTH_MAX, Math.max(connectTimeoutMs * 2 ** this.#dialTimeouts, this.#usualDialMs));
  }

  // Where the cluster's nodes are, as far as known: [{url, nodeId}].
  get nodes() { return this.#nodes.map(({ url, nodeId }) => ({ url, nodeId })); }

  // True if the connection evidently passes a reverse proxy: it uses the cluster's public URL, a
  // path prefix, or TLS that the node does not serve itself.
  get isProxied() { return this.#hello !== null && (this.#hidesPeers || new URL(this.url).pathname !== '/ws'); }

  // The nodes' own addresses are of no use at the public URL. Nor behind a proxy with TLS: the nodes
  // then serve plain http, which a page loaded over https may not use.
  get #hidesPeers() {
    const { publicUrl, hasTls } = this.#hello;
    return (this.url.startsWith('wss:') && !hasTls) || this.url === publicSocketUrl(publicUrl);
  }

  // A load balancer may give a new connection to another node.
  get #hasOtherNodes() { return this.#nodes.length > 1 || (this.isProxied && this.#hello.peers?.length > 1); }

  // Whoever names a read replica wants to keep connections off the voters.
  get #wantsReplica() { return this.#nodes.some((node) => node.isGiven && node.isReplica); }

  // A call is in flight that cannot be repeated on another connection.
  get #isCommitted() { return [...this.#calls.values()].some((call) => call.isSent && !call.repeatable); }

  // For the modules in clients/js. It is not part of the API.
  [Symbol.for('raftogram.link')]() {
    return {
      lastHeard: () => this.#lastHeard,
      isBusy: () => this.#calls.size + this.#subscriptions.size > 0,
      pendingUnits: () => this.#queueBytes,
      learn: (peers, clusterId) => { this.#learnPeers(Object.assign(this.#hello, { peers })); this.#checkCluster(clusterId); },
      afterTimeout: (ms, fail) => deadlineTimer(() => fail(this.#notConnectedError()), ms),
      leave: () => this.#lost({ avoid: true }),
      wantsReplica: () => this.#wantsReplica,
      moveTo: (url) => { this.#wantedUrl = url; },
    };
  }

  on(name, handler) {
    if (!this.#listeners.has(name)) this.#listeners.set(name, new Set());
    this.#listeners.get(name).add(handler);
    return () => this.#listeners.get(name).delete(handler);
  }

  async call(method, params = {}, options = {}) {
    if (typeof method !== 'string') throw new TypeError('call() needs the name of a method');
    requireObject(options, 'call(method, params, {timeoutMs})');
    const { timeoutMs = this.#options.callTimeoutMs, retry = false, signal } = options;
    const messages = method === 'SendMessages' ? params?.messages : method === 'SendMessage' && [params];
    if (Array.isArray(messages)) messages.forEach((message) => checkContent(Object(message)));
    if (method === 'Subscribe' || method === 'Unsubscribe') {
      throw new TypeError(`use client.subscribe() in place of ${method}`);
    }
    if (method === 'WatchChannels') throw new TypeError('use client.watchChannels() in place of WatchChannels');
    const isWithoutToken = WITHOUT_TOKEN.has(method) || (ALSO_WITHOUT_TOKEN.has(method) && this.#state !== 'open');
    if (isWithoutToken && !this.#options[ANONYMOUS] && !options[BEFORE_LOGIN] && this.#state !== 'closed') {
      return this.#callAnonymously(method, params, { ...options, timeoutMs, retry });
    }
    const tried = { id: 0, isInDoubt: false }; // the call now in the queue or in flight
    const cancel = () => this.#take(tried.id)?.reject(this.#cancelledError());
    signal?.addEventListener('abort', cancel);
    try {
      return await this.#repeat({ method, params, timeoutMs, retry, signal, tried, tag: options[HELD_TAG], isBeforeLogin: options[BEFORE_LOGIN] });
    } catch (error) {
      throw tried.isInDoubt && !READS.has(method) ? copyError(error, { outcomeUnknown: true }) : error;
    } finally {
      signal?.removeEventListener('abort', cancel);
    }
  }

  async readIfChanged(method, params, tag, options = {}) {
    if (!READS.has(method) || WITHOUT_TOKEN.has(method)) throw new TypeError('readIfChanged() needs a method that only reads');
    requireObject(options, 'readIfChanged(method, params, tag, {timeoutMs})');
    return this.call(method, params, { ...options, [HELD_TAG]: String(tag ?? '') });
  }

  // A connection that waits for a token may end at any moment, so only reads try it. Other calls get a new one.
  async #callAnonymously(method, params, options) {
    const deadline = now() + options.timeoutMs;
    if (this.#options.readsEarly && this.#state === 'login' && this.#socket && READS.has(method)) {
      try {
        return await this.call(method, params, { ...options, retry: false, [BEFORE_LOGIN]: true });
      } catch (error) {
        if (this.#state === 'closed' || now() >= deadline || !isWorthRepeating(error, true)) throw error;
      }
    }
    const client = new Client([this.url, ...this.#nodes.map(({ url }) => url)],
      { ...this.#options, clusterId: this.#clusterId, [ANONYMOUS]: true });
    client.#dialMs = this.#dialMs;
    this.#anonymousClients.add(client);
    try {
      const result = await client.call(method, params, { ...options, timeoutMs: deadline - now() });
      if (this.#options.readsEarly) this.#takeOver(client);
      return result;
    } finally {
      this.#anonymousClients.delete(client);
      client.close();
    }
  }

  // The token that Login has returned can then be presented without another handshake.
  #takeOver(other) {
    const leftMs = other.#openedAt + TOKEN_WAIT_MS - now();
    const isWanted = this.#state === 'login' && this.#tokensTried === 0;
    const isSame = other.url === this.url && other.#clusterId === this.#clusterId;
    if (!isWanted || !isSame || other.#state !== 'open' || leftMs <= 0) return;
    this.#hangUp();
    this.#hello = other.#hello;
    this.#attach(other.#socket);
    other.#socket = null;
    this.#lastHeard = now();
    this.#watchTimer = setTimeout(() => this.#hangUp(), leftMs);
  }

  // Ends the connection that waits for a token.
  #hangUp() {
    this.#detach(CLOSE_NORMAL);
    this.#requeue();
  }

  async login(params, options) { return this.#useSession(await this.call('Login', params, { retry: true, ...options })); }

  async register(params, options) { return this.#useSession(await this.call('Register', params, { retry: true, ...options })); }

  refreshIdentity() { if (this.#state === 'open' && this.#token) this.#authenticate(); }

  refreshToken() { if (this.#state === 'open') this.#renewToken(); }

  async #repeat({ method, params, timeoutMs, retry, signal, tried, tag, isBeforeLogin }) {
    const repeatable = isRepeatable(method, params);
    const deadline = now() + timeoutMs;
    let clusterId = '';
    for (let attempt = 0, losses = 0; ; attempt += 1) {
      if (signal?.aborted) throw this.#cancelledError();
      const isMovable = retry && READS.has(method) && losses < this.#nodes.length - 1;
      const remainingMs = deadline - now();
      const tryMs = retry && repeatable
        ? Math.min(remainingMs, this.#options.attemptTimeoutMs + waitOf(params)) : remainingMs;
      const call = { method, params, tag, repeatable, isMovable, isBound: isBeforeLogin, timeoutMs: tryMs };
      try {
        return await new Promise((resolve, reject) => {
          this.#enqueue(Object.assign(call, { resolve, reject }));
          tried.id = call.id;
          if (isBeforeLogin) this.#transmit(call);
        });
      } catch (error) {
        tried.isInDoubt ||= mayHaveRun(call, error);
        const { backoffMinMs, repeatMaxMs, random } = this.#options;
        const pauseMs = jitteredBackoff(attempt, backoffMinMs, repeatMaxMs, random);
        // An attempt that the deadline cuts off would turn a node's refusal into an unknown outcome.
        const neededMs = error instanceof RpcError ? Math.min(repeatMaxMs, 2 * (now() - call.sentAt)) : 0;
        const isLate = now() + pauseMs + neededMs >= deadline;
        const isLeft = isMovable && error.code === Status.DATA_LOSS; // see #answered
        const isRepeated = isLeft || (retry && isWorthRepeating(error, repeatable));
        if (isLate || !isRepeated) throw error;
        if (isLeft) losses += 1;
        clusterId ||= this.#clusterId;
        await new Promise((done) => { setTimeout(done, pauseMs); });
        if (clusterId && this.#clusterId !== clusterId) {
          throw this.#clusterChangedError(clusterId, this.#clusterId);
        }
      }
    }
  }

  // As the callback of map(), it gets an index and the array.
  send(message, options = {}, mapped = undefined) {
    return new Promise((resolve, reject) => {
      requireObject(message, 'send({channelId, text})');
      if (!Array.isArray(mapped)) requireObject(options, 'send(message, {timeoutMs})');
      const { timeoutMs = this.#options.sendTimeoutMs, signal } = options;
      const params = { ...message, clientMessageId: message.clientMessageId || newClientMessageId() };
      if (params.payload instanceof Uint8Array) params.payload = base64FromBytes(params.payload);
      const { clientMessageId, channelId = params.channel_id } = params;
      checkContent(params);
      const { json, values } = encode(params);
      const send = { json, isAlone: values > BATCHED_VALUES_MAX, clientMessageId, channelId, signal, resolve, reject };
      const { callsMax, queueBytesMax } = this.#options;
      if (signal?.aborted) throw this.#cancelledError();
      if (this.#state === 'closed') throw this.#closedError();
      if (this.#sends.size >= callsMax || this.#sendUnits + send.json.length > queueBytesMax) throw this.#queueFullError();
      if (signal) this.#sendsOf(signal).add(send);
      send.timer = deadlineTimer(() => this.#endSend(send,
        (!send.call && send.refusal) || (send.call || send.isInDoubt ? this.#timeoutError('SendMessage') : this.#notConnectedError())), timeoutMs + this.#extraMs);
      this.#sends.add(send);
      this.#sendUnits += send.json.length;
      if (this.#sendState === 'idle') this.#planBatch();
    });
  }

  // Stores {channelId, data (a Blob, bytes or a string), name, contentType} and resolves to {fileId, name,
  // contentType, size, sha256} once a majority has it on disk. A File brings its own name and type. Attach it
  // with `fileIds` in a send. If the node fails, it starts again on another. The options are those of download().
  async upload({ channelId, data, name = data?.name, contentType = data?.type, retryKey }, options = {}) {
    if (!channelId || !name || data === undefined) throw new TypeError('upload() needs channelId, name and data');
    const blob = data instanceof Blob ? data : new Blob([data]);
    const type = new Headers({ type: contentType || OCTETS }).get('type'); // throws if no header can hold it
    const query = String(new URLSearchParams({ channel: channelId, name, ...(retryKey && { retryKey }) })).replaceAll('+', '%20');
    const post = globalThis.XMLHttpRequest && !this.#options.fetch ? postWithXhr : postWithFetch;
    return this.#transfer(`v1/files?${query}`, options, async (request) => {
      this.#checkFileSize(blob.size);
      const { status, body } = await post({ ...request, headers: { ...request.headers, 'content-type': type } }, blob)
        .catch(async (error) => {
          // A folder, or a file that has changed since it was chosen, fails like a lost connection.
          await blob.slice(0, 1).arrayBuffer().catch(() => {
            throw new ConnectionError('the file cannot be read', Status.INVALID_ARGUMENT, 'FILE_UNREADABLE');
          });
          throw error;
        });
      if (status >= 300) throw httpError(status, body);
      return JSON.parse(body);
    });
  }

  // Resolves to the bytes of a file, as a Blob of type application/octet-stream: with the uploader's type, its URL
  // could run HTML in the page's origin. If the node fails, it continues on another. It gives up after `timeoutMs`
  // without getting further, or at `signal`. `onProgress` gets {loaded, total}, in bytes. `onFile` gets {name,
  // contentType, size} before the first byte, and again after each change of node. raftogram.d.ts describes `preview`
  // and `firstBytes`.
  async download(fileId, options = {}) {
    const query = options.preview === undefined ? '' : `?preview=${encodeURIComponent(options.preview)}`;
    const received = { blobs: [], size: 0 };
    await this.#transfer(`v1/files/${encodeURIComponent(fileId)}${query}`, options, (request) => receiveFile(request, received, options));
    const blob = new Blob(received.blobs, { type: OCTETS });
    return options.firstBytes ? blob.slice(0, options.firstBytes, OCTETS) : blob;
  }

  async* search(params, options) {
    requireObject(params, 'search({query})');
    let { pageToken } = params;
    do {
      const page = await this.call('SearchMessages', { ...params, pageToken }, { retry: true, ...options });
      pageToken = page.nextPageToken;
      yield page;
    } while (pageToken);
  }

  subscribe(channelId, given = {}, handlers = {}) {
    for (const each of [given, handlers]) requireObject(each, 'subscribe(channelId, {afterSequence}, {onMessages})');
    const { afterSequence, liveOnly = false, encoding = '', presence = false, userId } = given;
    if (this.#state === 'closed') throw this.#closedError();
    const options = { afterSequence, liveOnly, encoding, presence, userId };
    return this.#start(new Subscription(this, channelId, options, handlers));
  }

  watchChannels(options = {}, handlers = {}) {
    for (const each of [options, handlers]) requireObject(each, 'watchChannels({prefix}, {onChanges})');
    const { readerId = '', prefix = '', joinedOnly, badgesOnly, withHidden, withPermissions } = options;
    if (this.#state === 'closed') throw this.#closedError();
    return this.#start(new ChannelWatch(this, { readerId, prefix, joinedOnly, badgesOnly, withHidden, withPermissions }, handlers));
  }

  #start(subscription) {
    this.#subscriptions.add(subscription);
    if (this.#state === 'open') this.#ask(subscription);
    return subscription;
  }

  unsubscribe(subscription) {
    if (subscription.state === 'ended') return;
    if (subscription.id !== null) this.#sendUnsubscribe(subscription.id);
    this.#forget(subscription);
  }

  // Connects at once instead of after the pause, because the network is available again.
  wake() {
    const isStuck = this.#state === 'connecting' && this.#socket && this.#openedAt === 0 &&
      now() - this.#dialedAt > this.#usualDialMs;
    if (isStuck) this.#lost({ avoid: true });
    if (this.#state !== 'waiting') return;
    clearTimeout(this.#retryTimer);
    this.#open();
  }

  close() {
    if (this.#sendState === 'due') this.#sendBatch(); // for callers that do not wait for their sends
    if (this.#state === 'closed') return;
    clearTimeout(this.#retryTimer);
    clearTimeout(this.#sendTimer);
    this.#state = 'closed';
    this.#detach(CLOSE_NORMAL);
    for (const client of this.#anonymousClients) client.close();
    for (const subscription of [...this.#subscriptions]) this.#forget(subscription);
    this.#rejectAll(this.#closedError());
    this.#setState('closed');
  }

  #emit(name, value) {
    for (const handler of [...this.#listeners.get(name) ?? []]) guarded(handler, value);
  }

  #setState(state, details = {}) {
    this.#state = state;
    this.#emit('state', { state, url: this.url, nodeId: this.#hello?.nodeId ?? '', ...details });
  }

  #closedError() {
    return new ConnectionError('the client is closed', Status.UNAVAILABLE, 'CLOSED');
  }

  #queueFullError() {
    return new ConnectionError(
      'too many calls wait for their answers', Status.RESOURCE_EXHAUSTED, 'QUEUE_FULL');
  }

  #cancelledError() {
    return new ConnectionError('the call was given up', Status.CANCELLED, 'CANCELLED');
  }

  #timeoutError(method) {
    return new ConnectionError(`no answer to ${method} in time`, Status.DEADLINE_EXCEEDED, 'TIMEOUT');
  }

  #notConnectedError() {
    const message = this.#state === 'open' ? 'it could not be sent in time' : `no node can be reached${this.#refusal}${this.#failure}`;
    return new ConnectionError(message, Status.UNAVAILABLE, 'NOT_CONNECTED');
  }

  #clusterChangedError(previous, current) {
    return new ConnectionError(
      `this is cluster ${current}, no longer ${previous}`,
      Status.FAILED_PRECONDITION, 'CLUSTER_CHANGED');
  }

  // ---- the connection ---------------------------------------------------------------------------

  #open() {
    this.#setState('connecting');
    if (this.#state === 'closed') return; // by a handler
    let socket;
    try {
      socket = new this.#options.WebSocket(this.url, ['raftogram.v1.json']);
    } catch {
      // The policy of a browser may forbid an address, which is then like a dead node.
      this.#lost({ avoid: true });
      return;
    }
    this.#attach(socket);
    this.#openedAt = 0;
    this.#dialedAt = now();
    this.#watchTimer = deadlineTimer(() => {
      this.#dialTimeouts += 1;
      this.#lost({ avoid: true });
    }, this.#dialLimitMs);
  }

  #attach(socket) {
    this.#socket = socket;
    if (this.#options.compress) socket.binaryType = 'arraybuffer';
    socket.onmessage = ({ data }) => {
      this.#lastHeard = now();
      if (this.#options.compress && typeof data !== 'string') this.#inOrder((text) => this.#receive(text), data);
      else this.#inOrder(() => this.#receive(data));
    };
    socket.onclose = (event) => this.#inOrder(() => {
      if (this.#state === 'login') {
        this.#hangUp();
        return;
      }
      if (event.code === CLOSE_LOGGED_OUT && this.#token) {
        this.#token = '';
        this.#askForToken('TOKEN_EXPIRED');
        return;
      }
      if (this.#openedAt === 0) this.#settleCertificate(this.#nodes[this.#position]);
      this.#lost({ avoid: [CLOSE_GOING_AWAY, CLOSE_OVERLOADED].includes(event.code) });
    });
    socket.onerror = (event) => { this.#failure = event?.message ? `: ${event.message}` : ''; }; // a close follows
    socket.onprogress = () => { this.#lastHeard = now(); }; // part of a frame; see clients/js/src/node_socket.js
  }

  // Inflating is asynchronous, and later events of the socket must not overtake it. A damaged frame has no text, which
  // ends the connection.
  #inOrder(handle, compressed) {
    if (!compressed && !this.#inflating) {
      handle();
      return;
    }
    const socket = this.#socket;
    const handled = Promise.resolve(this.#inflating).then(async () => {
      const text = compressed && this.#socket === socket ? await inflate(compressed).catch(() => '') : '';
      if (compressed && !text && this.#socket === socket) this.#canInflate = false;
      await nextTask(); // as with real events, whoever has awaited the previous frame goes first
      if (this.#inflating === handled) this.#inflating = null;
      if (this.#socket === socket) guarded(handle, text);
    });
    this.#inflating = handled;
  }

  #leaveSilent() {
    this.#strikes = now() - this.#openedAt < PROVEN_MS ? this.#strikes + 1 : 0;
    this.#lost({ avoid: true });
  }

  // A node with tls.client_ca_file asks for a client certificate. Chromium cancels a WebSocket rather than
  // choose one, but reuses the choice (also "none") that it made for a request with credentials.
  #settleCertificate(node) {
    if (!globalThis.location || !node.url.startsWith('wss:') || node.isSettling) return;
    node.isSettling = true;
    const signal = AbortSignal.timeout(CERTIFICATE_CHOICE_MS);
    fetch(new URL('health', node.url.replace('wss:', 'https:')), { mode: 'no-cors', credentials: 'include', cache: 'no-store', signal })
      .catch(() => {}) // only the handshake matters
      .finally(() => { node.isSettling = false; });
  }

  // The close event of a dead peer may take minutes, so the socket is abandoned.
  #detach(code) {
    clearTimeout(this.#renewTimer);
    clearTimeout(this.#watchTimer);
    clearTimeout(this.#quorumTimer);
    clearTimeout(this.#learnTimer);
    const socket = this.#socket;
    this.#socket = null;
    this.#inflating = null;
    this.#overdue = null;
    this.#subscriptionsById.clear();
    if (!socket) return;
    socket.onmessage = null;
    socket.onclose = null;
    socket.onprogress = null;
    socket.onerror = () => {};
    socket.close(code);
  }

  #resetBackoffIfStable() {
    if (this.#openedAt === 0 || now() - this.#openedAt < this.#options.stableMs) return;
    this.#attempt = 0;
    this.#tokensTried = 0;
  }

  #lost({ avoid, error }) {
    if (this.#state === 'closed') return;
    this.#resetBackoffIfStable();
    const wasOpen = this.#openedAt > 0;
    this.#openedAt = 0;
    this.#state = 'waiting'; // handlers called below may make calls
    this.#detach();
    // A lost connection may be an accident: the same node is tried first, then the others.
    if (!wasOpen || avoid) this.#position = (this.#position + 1) % this.#nodes.length;
    this.#requeue();
    for (const subscription of this.#subscriptions) this.#pause(subscription);
    if (this.#state !== 'waiting') return; // a handler closed the client, or woke it
    const { backoffMinMs, backoffMaxMs, random } = this.#options;
    const round = Math.floor(this.#attempt / this.#nodes.length);
    const retryInMs = this.#attempt === 0
      ? backoffMinMs * random() : jitteredBackoff(round, backoffMinMs, backoffMaxMs, random);
    this.#attempt += 1;
    this.#retryTimer = setTimeout(() => this.#open(), retryInMs);
    this.#setState('waiting', { retryInMs, ...(error && { error }), ...(error?.reason && { reason: error.reason }) });
  }

  // After a page was suspended, this timer is due before the frames that arrived meanwhile. A late
  // check is repeated once, after those frames.
  #watch() {
    const heartbeatMs = Math.max(1, Number(this.#hello.heartbeatMs) || 10000);
    const limitMs = heartbeatMs * HEARTBEATS_MISSED;
    let dueAt = 0;
    let isSecond = false;
    const plan = (pauseMs) => {
      dueAt = now() + pauseMs;
      this.#watchTimer = setTimeout(check, pauseMs);
    };
    const check = () => {
      const silentMs = now() - this.#lastHeard - this.#extraMs;
      const isLate = now() - dueAt >= heartbeatMs;
      if (silentMs >= limitMs && (isSecond || !isLate)) {
        this.#leaveSilent();
        return;
      }
      isSecond = silentMs >= limitMs;
      plan(isSecond ? Math.min(heartbeatMs, LATE_MS) : limitMs - silentMs);
    };
    clearTimeout(this.#watchTimer);
    plan(limitMs);
  }

  // A node that is cut off from the others cannot serve; one of the others may.
  #watchQuorum() {
    clearTimeout(this.#quorumTimer);
    if (this.#leader.hasQuorum) {
      this.#quorumRounds = 0;
      return;
    }
    const { quorumPatienceMs, quorumPatienceMaxMs } = this.#options;
    const patienceMs = Math.min(quorumPatienceMaxMs, quorumPatienceMs * 2 ** this.#quorumRounds);
    this.#quorumTimer = setTimeout(() => {
      if (!this.#hasOtherNodes || this.#isCommitted) {
        this.#watchQuorum();
        return;
      }
      this.#quorumRounds = Math.min(this.#quorumRounds + 1, 10);
      this.#lost({ avoid: true });
    }, patienceMs);
  }

  #receive(data) {
    const socket = this.#socket;
    let frame;
    try {
      frame = JSON.parse(data);
    } catch {
      this.#lost({ avoid: true });
      return;
    }
    for (const message of [frame].flat()) {
      if (this.#socket !== socket) return; // an earlier event ended the connection
      if (message === null || typeof message !== 'object') continue;
      if (typeof message.method === 'string') this.#notified(message.method, message.params ?? {});
      else this.#answered(message);
    }
  }

  #notified(method, params) {
    if (method === 'hello') this.#greeted(params);
    else if (method === 'leader') this.#led(params);
    else if (method === 'messages') this.#delivered(params);
    else if (method === 'channels') this.#channelsChanged(params);
    else if (method === 'ended') this.#ended(params);
    else if (method === 'tokenExpiring') this.#planRenewal(Number(params.inMs) || 0);
    else if (method === 'rolesChanged') this.#emit('identity', params);
    else if (method === 'presence') this.#noticed(params, 'onPresence');
    else if (method === 'signal') this.#noticed(params, 'onSignal');
    else if (method !== 'heartbeat') this.#emit('notification', { method, params });
  }

  #greeted(hello) {
    // A restored or wiped node has no id before its first election. It may become another cluster.
    if (this.#clusterId && hello.clusterId === '') {
      this.#lost({ avoid: true });
      return;
    }
    this.#hello = hello;
    this.#openedAt = now();
    this.#dialMs = this.#openedAt - this.#dialedAt;
    this.#latencyMs = this.#dialMs;
    this.#dialTimeouts = 0;
    const isExpected = !this.#clusterId || this.#clusterId === hello.clusterId;
    this.#nodes[this.#position].nodeId = hello.nodeId ?? '';
    this.#learnPeers(hello);
    this.#checkCluster(hello.clusterId ?? '');
    if (this.#state === 'closed') return; // by a handler, here and below
    this.#watch();
    if (!hello.wantsToken || this.#options[ANONYMOUS]) this.#enter();
    else if (this.#token) this.#logIn();
    else this.#askForToken('TOKEN_MISSING', { keepsSocket: isExpected });
  }

  // A node serves nothing behind Authenticate before it has responded to that, nor after it has refused the token.
  // No read overtakes a write that was called before it.
  #logIn() {
    this.#authenticate();
    if (!this.#options.readsEarly) return;
    for (const subscription of [...this.#subscriptions]) this.#ask(subscription);
    for (const call of [...this.#calls.values()]) {
      if (!isReading(call)) break;
      if (!call.isSent) this.#transmit(call);
    }
  }

  #enter() {
    const hello = this.#hello;
    this.#state = 'open';
    this.#failure = '';
    this.#refusal = '';
    for (const call of [...this.#calls.values()]) if (!call.isSent) this.#transmit(call);
    for (const subscription of [...this.#subscriptions]) this.#ask(subscription);
    if (this.#state === 'open') this.#setState('open');
    if (this.#state === 'open') this.#emit('hello', hello);
    if (this.#state === 'open') this.#led(hello);
  }

  // ---- who this client is ------------------------------------------------------------------------

  #authenticate() {
    this.#write(JSON.stringify(
      { jsonrpc: '2.0', id: LOGIN_ID, method: 'Authenticate', params: { token: this.#token } }));
  }

  #authenticated({ result, error }) {
    if (result) {
      this.#rejections = 0;
      this.#emit('identity', result);
      if (this.#state === 'connecting') this.#enter();
    } else if (error.code === Status.UNAUTHENTICATED) {
      const rejectedToken = this.#token;
      this.#token = '';
      this.#rejections += 1;
      this.#askForToken(error.data?.reason ?? 'TOKEN_INVALID', { rejectedToken, why: error.message });
    } else {
      this.#refusal = ` (earlier, one refused the login: ${error.message})`;
      this.#failure = '';
      this.#lost({ avoid: true, error: new RpcError(error.message ?? 'error', error) });
    }
  }

  #useSession(session) {
    if (this.#state === 'closed') return session;
    this.#token = session.token;
    this.#tokenRound += 1;
    this.#attempt = 0;
    clearTimeout(this.#retryTimer);
    this.#lost({ avoid: false });
    this.wake();
    return session;
  }

  // Who has to look for a token may take longer than a node waits: a new connection is kept only that long.
  // Each further token is tried after a longer pause, of which the time in getToken() is a part.
  async #askForToken(reason, { rejectedToken, keepsSocket, why = 'the node wants a token, and connect() was given none' } = {}) {
    const { getToken, rejectionsMax, failsWithoutToken, backoffMinMs, backoffMaxMs, random } = this.#options;
    this.#resetBackoffIfStable();
    const dueAt = this.#tokensTried === 0
      ? 0 : now() + jitteredBackoff(this.#tokensTried, backoffMinMs, backoffMaxMs, random);
    const tokenUrl = this.#hello?.tokenUrl ?? '';
    this.#state = 'login';
    this.#openedAt = 0;
    clearTimeout(this.#watchTimer);
    if (keepsSocket && dueAt === 0) this.#watchTimer = setTimeout(() => this.#hangUp(), TOKEN_WAIT_MS);
    else this.#detach(CLOSE_NORMAL);
    this.#requeue();
    for (const subscription of this.#subscriptions) this.#pause(subscription);
    const isHopeless = !getToken || (rejectedToken && this.#rejections >= rejectionsMax);
    this.#loginError = isHopeless ? new ConnectionError(why, Status.UNAUTHENTICATED, reason) : null;
    if (isHopeless) this.#rejectAll(this.#loginError, rejectionsMax < Infinity);
    if (this.#state === 'closed') return; // by a handler
    this.#setState('login', { reason });
    const round = this.#tokenRound;
    let token = '';
    let failure = '';
    try {
      token = await getToken?.({ reason, tokenUrl }, rejectedToken) ?? '';
    } catch (error) {
      failure = `the token function failed: ${error?.message}`; // it is asked for again after a pause
      this.#failure = `: ${failure}`;
    }
    if (this.#state !== 'login' || round !== this.#tokenRound) return;
    if (failure && failsWithoutToken && !this.#hasHadToken) {
      this.#loginError = new ConnectionError(failure, Status.UNAUTHENTICATED, 'TOKEN_UNAVAILABLE');
      this.#rejectAll(this.#loginError, true);
      if (this.#state === 'login') this.#setState('login', { reason }); // ends the transfers that wait
    }
    this.#token = token;
    this.#hasHadToken ||= Boolean(token);
    if (!this.#token) {
      this.#lost({ avoid: false });
      return;
    }
    this.#tokensTried += 1;
    if (!this.#socket) {
      this.#retryTimer = setTimeout(() => this.#open(), Math.max(0, dueAt - now()));
      return;
    }
    this.#openedAt = now();
    this.#watch();
    this.#setState('connecting');
    if (this.#state === 'connecting') this.#logIn();
  }

  // If the new token also ends within a minute, the node reports that again at once.
  #planRenewal(leftMs) {
    const pauseMs = Math.max(0, this.#renewedAt + Math.max(this.#options.backoffMaxMs, leftMs / 2) - now());
    clearTimeout(this.#renewTimer);
    this.#renewTimer = setTimeout(() => this.#renewToken(), pauseMs);
  }

  async #renewToken() {
    this.#renewedAt = now();
    const socket = this.#socket;
    let token = '';
    try {
      token = await this.#options.getToken?.({ reason: 'TOKEN_EXPIRING', tokenUrl: this.#hello?.tokenUrl ?? '' });
    } catch {
      // The old one is used to its end.
    }
    if (!token || this.#socket !== socket || this.#state !== 'open') return;
    this.#token = token;
    this.#authenticate();
  }

  #led({ role = '', leaderId = '', hasQuorum = false }) {
    const hadQuorum = this.#leader?.hasQuorum;
    this.#leader = { role, leaderId, hasQuorum };
    this.#watchQuorum();
    if (this.#sendState !== 'sent' && (hasQuorum || this.#sendState === 'idle')) this.#planBatch();
    this.#emit('leader', this.#leader);
    if (hasQuorum && hadQuorum === false) {
      for (const subscription of [...this.#subscriptions]) this.#ask(subscription);
    }
  }

  #learnPeers({ peers = [], hasTls = false }) {
    const here = this.#nodes[this.#position];
    here.isReplica = peers.some(({ nodeId, isReplica }) => isReplica && nodeId === here.nodeId);
    if (!this.#options.followPeers || this.#hidesPeers) return;
    const kept = this.#nodes.filter((node) => node.isGiven || node === here);
    const learnt = [];
    for (const { nodeId, httpAddr, isReplica } of peers) {
      if (!httpAddr || kept.length + learnt.length >= URLS_MAX) continue;
      let url;
      try {
        url = socketUrl(`${hasTls ? 'wss' : 'ws'}://${httpAddr}`);
      } catch {
        continue; // an address that no one could call
      }
      const isKnown = kept.some((node) => node.url === url || (nodeId && node.nodeId === nodeId));
      if (this.#options.acceptsPeer({ url, httpAddr, peers, isKnown }) && url !== here.url) learnt.push({ url, nodeId, isGiven: false, isReplica });
    }
    // Each client has an order of its own, so that the clients of a dead node spread over the
    // others.
    const isLast = (node) => this.#wantsReplica && !node.isReplica;
    const order = new Map(learnt.map((node) => [node, this.#options.random() + (isLast(node) ? 1 : 0)]));
    learnt.sort((a, b) => order.get(a) - order.get(b));
    this.#nodes = [...kept, ...learnt];
    this.#position = this.#nodes.indexOf(here);
  }

  #checkCluster(clusterId) {
    if (!clusterId) return; // the cluster is not founded yet
    const previous = this.#clusterId;
    this.#clusterId = clusterId;
    if (previous && previous !== clusterId) this.#changeCluster(previous, clusterId);
  }

  // A connection from before the first election has results now, which a restore would outdate. Only hello has the id.
  #learnCluster() {
    if (this.#options[ANONYMOUS] || this.#clusterId) return;
    const socket = this.#socket;
    this.#learningFor = socket;
    const client = new Client([this.url], { ...this.#options, [ANONYMOUS]: true });
    this.#anonymousClients.add(client);
    client.on('state', ({ state }) => {
      if (state === 'connecting' || !this.#anonymousClients.delete(client)) return;
      client.close();
      if (this.#socket !== socket) return;
      this.#checkCluster(client.#clusterId);
      if (!this.#clusterId) this.#learnTimer = setTimeout(() => this.#learnCluster(), this.#options.backoffMaxMs);
    });
  }

  #changeCluster(previous, current) {
    this.#rejectAll(this.#clusterChangedError(previous, current), true);
    this.#emit('clusterChanged', { previous, current });
  }

  // ---- sends ------------------------------------------------------------------------------------

  // A signal gets one listener, however many sends share it. That goes with the last of them, because a signal may
  // outlive many clients.
  #sendsOf(signal) {
    if (!this.#sendsBySignal.has(signal)) {
      const sends = new Set();
      const cancel = () => sends.forEach((send) => this.#endSend(send, this.#cancelledError()));
      signal.addEventListener('abort', cancel);
      this.#sendsBySignal.set(signal, { sends, cancel });
    }
    return this.#sendsBySignal.get(signal).sends;
  }

  // A send ends by its own time and signal, whatever becomes of its batch.
  #endSend(send, error, result) {
    if (!this.#sends.delete(send)) return;
    const { clientMessageId } = send;
    this.#sendUnits -= send.json.length;
    const shared = this.#sendsBySignal.get(send.signal);
    if (shared?.sends.delete(send) && shared.sends.size === 0) {
      send.signal.removeEventListener('abort', shared.cancel);
      this.#sendsBySignal.delete(send.signal);
    }
    clearTimeout(send.timer);
    if (error) send.reject(copyError(error, { clientMessageId, outcomeUnknown: Boolean(send.isInDoubt || send.call) }));
    else send.resolve({ ...result, clientMessageId });
  }

  #planBatch() {
    clearTimeout(this.#sendTimer);
    this.#sendState = 'due';
    soon(() => { if (this.#sendState === 'due') this.#sendBatch(); });
  }

  // Only one batch is in flight: a second one could be stored although the first has failed.
  #sendBatch() {
    this.#sendState = 'idle';
    if (this.#wantedUrl && this.#state === 'open' && !this.#isCommitted) this.#move();
    if (this.#state !== 'open' || this.#sends.size === 0) return;
    const unitsMax = Math.min(BATCH_UNITS, (Number(this.#hello.maxFrameBytes) || Infinity) / 4);
    const call = { repeatable: true, isBound: true, timeoutMs: this.#options.attemptTimeoutMs };
    const batch = [];
    let units = 0;
    for (const send of this.#sends) {
      units += send.isAlone ? Infinity : send.json.length + 1;
      if (batch.length > 0 && (!this.#canBatch || batch.length === this.#batchMax || units > unitsMax)) break;
      send.call = call;
      batch.push(send);
    }
    const isSingle = batch.length === 1;
    call.method = isSingle ? 'SendMessage' : 'SendMessages';
    call.json = isSingle ? batch[0].json : `{"messages":[${batch.map((send) => send.json)}]}`;
    call.reject = (error) => this.#batchFailed(batch, call, error);
    call.resolve = (result) => {
      batch.forEach((send, i) => this.#endSend(send, null, isSingle ? result : result.results[i]));
      this.#sendAttempt = 0;
      this.#batchCeiling = Math.min(BATCH_MESSAGES, this.#batchCeiling * CEILING_GROWTH);
      this.#batchMax = Math.min(Math.floor(this.#batchCeiling), this.#batchMax * 2);
      this.#planBatch();
    };
    this.#sendState = 'sent';
    this.#enqueue(call);
  }

  #batchFailed(batch, call, error) {
    const isInDoubt = mayHaveRun(call, error);
    const mustSplit = error.reason === 'BATCH_TOO_LARGE' && batch.length > 1;
    const refusal = error instanceof RpcError && !mustSplit && error;
    for (const send of batch) Object.assign(send, { call: null, refusal, isInDoubt: send.isInDoubt || isInDoubt });
    if (isWorthRepeating(error, true)) {
      const { backoffMinMs, repeatMaxMs, random } = this.#options;
      this.#sendState = 'paused'; // until then, or until a node reports a leader
      this.#sendTimer = setTimeout(() => this.#sendBatch(), jitteredBackoff(this.#sendAttempt, backoffMinMs, repeatMaxMs, random));
      this.#sendAttempt += 1;
      return;
    }
    if (mustSplit) {
      // A node pauses the sender of a batch that only just fits, so stay far below the item that did not.
      this.#batchCeiling = Math.max(1, Math.floor(error.data.item / CEILING_DIVISOR || batch.length / 2));
      this.#batchMax = this.#batchCeiling;
      this.#planBatch();
      return;
    }
    // Nothing was stored. Smaller batches isolate the cause, and keep many rejections cheap.
    const culprit = batch[batch.length === 1 ? 0 : error.data.item];
    // One by one, each message to a missing channel would hold up the queue for a commit.
    const isAlike = (send) => ['CHANNEL_NOT_FOUND', 'CHANNEL_MOVED'].includes(error.reason) && send.channelId === culprit.channelId;
    const failed = culprit ? batch.filter((send) => send === culprit || isAlike(send)) : [];
    failed.forEach((send) => this.#endSend(send, error));
    if (!culprit && (error.code === Status.UNIMPLEMENTED || error.code === METHOD_NOT_FOUND)) this.#canBatch = false;
    if (2 * failed.length < batch.length) this.#batchMax = Math.ceil(batch.length / 2);
    else if (failed.length === batch.length) this.#batchMax = Math.min(Math.floor(this.#batchCeiling), this.#batchMax * 2);
    this.#planBatch();
  }

  #move() {
    const position = this.#nodes.findIndex(({ url }) => url === this.#wantedUrl);
    this.#wantedUrl = '';
    if (position < 0 || position === this.#position) return;
    this.#position = position;
    this.#lost({ avoid: false });
    this.wake();
  }

  // ---- files ------------------------------------------------------------------------------------

  // Saves sending a file that the node would reject.
  #checkFileSize(size) {
    const { maxFileBytes } = this.#hello;
    if (Number(maxFileBytes) > 0 && size > Number(maxFileBytes)) {
      throw new RpcError(`a file may have at most ${maxFileBytes} bytes`,
        { code: Status.INVALID_ARGUMENT, data: { reason: 'FILE_TOO_LARGE', maxBytes: String(maxFileBytes) } });
    }
  }

  // Repeats `run`, an HTTP request to the node of the WebSocket, which finds out which nodes work.
  async #transfer(path, { timeoutMs = this.#options.sendTimeoutMs, signal, onProgress }, run) {
    const { backoffMinMs, repeatMaxMs, random } = this.#options;
    let deadline = now() + timeoutMs + this.#extraMs;
    let furthest = 0;
    const progress = (loaded, total) => {
      if (loaded > furthest) deadline = now() + timeoutMs + this.#extraMs;
      furthest = Math.max(furthest, loaded);
      guarded(onProgress, { loaded, total });
    };
    let clusterId = this.#clusterId;
    for (let attempt = 0, losses = 0; ; attempt += 1) {
      await this.#untilOpen(deadline, signal);
      clusterId ||= this.#clusterId;
      if (this.#clusterId !== clusterId) throw this.#clusterChangedError(clusterId, this.#clusterId);
      const token = this.#token;
      const node = this.#nodes[(this.#position + losses) % this.#nodes.length];
      try {
        return await this.#request(new URL(path, node.url.replace(/^ws/, 'http')).href, { signal, progress }, run);
      } catch (error) {
        const isDamaged = error.code === Status.DATA_LOSS && losses < this.#nodes.length - 1;
        const isRenewed = error.code === Status.UNAUTHENTICATED && this.#token !== token;
        const pauseMs = jitteredBackoff(attempt, backoffMinMs, repeatMaxMs, random);
        if (now() + pauseMs >= deadline || !(isDamaged || isRenewed || isWorthRepeating(error, true))) throw error;
        losses = isDamaged ? losses + 1 : 0;
        await new Promise((done) => { setTimeout(done, pauseMs); });
      }
    }
  }

  #untilOpen(deadline, signal) {
    return new Promise((resolve, reject) => {
      const end = (error) => {
        clearTimeout(timer);
        stopListening();
        signal?.removeEventListener('abort', check);
        if (error) reject(error);
        else resolve();
      };
      const check = () => {
        if (signal?.aborted) end(this.#cancelledError());
        else if (this.#state === 'closed') end(this.#closedError());
        else if (this.#state === 'open') end();
        else if (this.#state === 'login' && this.#loginError) end(this.#loginError);
      };
      const timer = deadlineTimer(() => end(this.#notConnectedError()), deadline - now());
      const stopListening = this.on('state', check);
      signal?.addEventListener('abort', check);
      check();
    });
  }

  // One attempt. It ends when it stalls, and when the WebSocket has moved to another node.
  async #request(url, { signal, progress }, run) {
    const controller = new AbortController();
    const lost = new ConnectionError('the connection was lost', Status.ABORTED, 'CONNECTION_LOST');
    const stalled = new ConnectionError('the transfer has stalled', Status.DEADLINE_EXCEEDED, 'TIMEOUT');
    let timer;
    const expectProgress = () => {
      clearTimeout(timer);
      timer = setTimeout(() => controller.abort(stalled), this.#options.stallMs + this.#extraMs);
    };
    const cancel = () => controller.abort(this.#cancelledError());
    const socketUrlAtStart = this.url;
    const stopListening = this.on('state', ({ state }) => {
      if (state === 'closed') controller.abort(this.#closedError());
      else if (state === 'open' && this.url !== socketUrlAtStart) controller.abort(lost);
    });
    signal?.addEventListener('abort', cancel);
    expectProgress();
    try {
      if (signal?.aborted) throw this.#cancelledError();
      return await run({
        url,
        headers: this.#token ? { authorization: `Bearer ${this.#token}` } : {},
        signal: controller.signal,
        fetch: this.#options.fetch ?? globalThis.fetch,
        progress: (loaded, total) => {
          if (controller.signal.aborted) return;
          expectProgress();
          progress(loaded, total);
        },
      });
    } catch (error) {
      if (controller.signal.aborted) throw controller.signal.reason;
      throw error instanceof RaftogramError ? error : Object.assign(lost, { cause: error });
    } finally {
      clearTimeout(timer);
      stopListening();
      signal?.removeEventListener('abort', cancel);
      controller.abort(); // a rejected upload may still be sending
    }
  }

  // ---- calls ------------------------------------------------------------------------------------

  // call: {method, params, repeatable, resolve, reject, timeoutMs, isBound?, isMovable?}; a bound
  // one ends with the connection, unanswered; a movable one leaves a node whose disk is damaged.
  // A batch of sends has `json` in place of params, and has passed the limits of its own queue.
  #enqueue(call) {
    if (this.#state === 'closed') {
      call.reject(this.#closedError());
      return;
    }
    call.id = this.#nextId;
    this.#nextId += 1;
    const { id, method, params, json } = call;
    try {
      call.frame = `{"jsonrpc":"2.0","id":${id},"method":${encode(method).json},"params":${json ?? encode(params).json}}`;
    } catch (error) {
      call.reject(error);
      return;
    }
    const { callsMax, queueBytesMax } = this.#options;
    if (!json && (this.#calls.size >= callsMax || this.#queueBytes + call.frame.length > queueBytesMax)) {
      call.reject(this.#queueFullError());
      return;
    }
    this.#calls.set(id, call);
    this.#queueBytes += call.frame.length;
    call.timer = deadlineTimer(() => this.#expire(call, 0), call.timeoutMs);
    if (this.#state === 'open') this.#transmit(call);
  }

  // The link may have turned out to be slow since the call was made. Before the first hello nothing is known of it.
  #expire(call, addedMs) {
    const isUnmeasured = this.#options.adaptsTimeouts && !this.#hello && (this.#state === 'connecting' || this.#dialTimeouts > 0);
    if (addedMs < (isUnmeasured ? this.#dialLimitMs : this.#extraMs)) {
      call.timer = setTimeout(() => this.#expire(call, addedMs + SLOW_MS), SLOW_MS);
      return;
    }
    if (isTimed(call)) this.#overdue ??= { id: call.id, sentAt: call.sentAt };
    this.#take(call.id)?.reject(call.wasSent ? this.#timeoutError(call.method) : this.#notConnectedError());
    this.#leaveIfMute(call);
  }

  #measure({ sentAt }) {
    this.#latencyMs = Math.min(SLACK_MAX_MS, Math.max(now() - sentAt, this.#latencyMs * LATENCY_FADING));
    if (now() - this.#openedAt >= PROVEN_MS) this.#strikes = 0;
  }

  // A node answers every call within 10 s, if need be with an error. A node that does not hangs,
  // whatever else it sends.
  #leaveIfMute(call) {
    const { answerPatienceMs, attemptTimeoutMs } = this.#options;
    const patienceMs = Math.min(answerPatienceMs, attemptTimeoutMs * 0.9);
    const isMute = call.isSent && now() - call.sentAt >= patienceMs + waitOf(call.params);
    if (isMute && this.#state === 'open' && this.#hasOtherNodes) this.#leaveSilent();
  }

  #take(id) {
    const call = this.#calls.get(id);
    if (!call) return undefined;
    this.#calls.delete(id);
    this.#queueBytes -= call.frame.length;
    clearTimeout(call.timer);
    return call;
  }

  // A frame over the limit of the node would end the connection, and again after each reconnect.
  #transmit(call) {
    if (!this.#calls.has(call.id)) return; // the one before it ended them all
    const bytesMax = Number(this.#hello?.maxFrameBytes) || Infinity;
    const frame = this.#frameOf(call);
    const isLarge = frame.length * 3 > bytesMax &&
      new TextEncoder().encode(frame).length > bytesMax;
    if (isLarge) {
      this.#take(call.id).reject(new ConnectionError(
        `the node takes frames of at most ${bytesMax} bytes`,
        Status.INVALID_ARGUMENT, 'FRAME_TOO_LARGE'));
      return;
    }
    call.isSent = true;
    call.wasSent = true;
    call.sentAt = now();
    this.#write(frame);
  }

  // The `close` event comes later, and handles what was not sent. Browsers log an error for each frame until then.
  #write(frame) {
    if (!SOCKET_ENDED.includes(this.#socket.readyState)) this.#socket.send(frame);
  }

  // Adds the members that this node understands.
  #frameOf(call) {
    const { hasCompression, hasTags } = this.#hello;
    let members = '';
    if (this.#options.compress && hasCompression && this.#canInflate && isReading(call)) members += ',"compress":true';
    if (call.tag !== undefined && hasTags) members += `,"ifNoneMatch":${JSON.stringify(call.tag)}`;
    return members ? `${call.frame.slice(0, -1)}${members}}` : call.frame;
  }

  #answered({ id, result, error, tag = '', unchanged }) {
    if (id === LOGIN_ID) {
      this.#authenticated({ result, error });
      return;
    }
    if (this.#overdue && this.#overdue.id === id) {
      if (!error) this.#measure(this.#overdue);
      this.#overdue = null;
    }
    const call = this.#take(id);
    if (!call) return;
    if (!error) {
      if (isTimed(call)) this.#measure(call);
      if (this.#leader?.hasQuorum && this.#learningFor !== this.#socket) this.#learnCluster();
      if (unchanged) {
        call.resolve({ isChanged: false, tag: call.tag });
        return;
      }
      this.#emit('received', { channelId: call.params?.channelId, result });
      call.resolve(call.tag === undefined ? result : { isChanged: true, tag, result });
      return;
    }
    call.reject(new RpcError(error.message ?? 'error', error));
    if (error.code === Status.DATA_LOSS && call.isMovable) this.#lost({ avoid: true });
  }

  #rejectCalls(isMeant, error) {
    for (const call of [...this.#calls.values()]) {
      if (isMeant(call)) this.#take(call.id).reject(error);
    }
  }

  #rejectAll(error, withSubscriptions = false) {
    this.#rejectCalls(() => true, error);
    for (const send of this.#sends) this.#endSend(send, error);
    for (const subscription of withSubscriptions ? [...this.#subscriptions] : []) this.#forget(subscription, error);
  }

  #requeue() {
    this.#rejectCalls((call) => call.isBound || (call.isSent && !call.repeatable),
      new ConnectionError(
        'the connection was lost: the outcome is unknown', Status.ABORTED, 'CONNECTION_LOST'));
    for (const call of this.#calls.values()) Object.assign(call, { isSent: false, wasLost: call.wasSent });
  }

  // ---- subscriptions ----------------------------------------------------------------------------

  #setSubscriptionState(subscription, state) {
    if (subscription.state === state) return;
    subscription.state = state;
    guarded(subscription.handlers.onState, state, subscription);
  }

  #ask(subscription) {
    if (subscription.state !== 'waiting' || subscription.isAsking) return;
    clearTimeout(subscription.timer);
    subscription.isAsking = true;
    const isWatch = subscription instanceof ChannelWatch;
    // Plain callbacks, not a promise: messages may follow in the very frame of the answer.
    this.#enqueue({
      method: isWatch ? 'WatchChannels' : 'Subscribe',
      params: isWatch ? subscription.params : this.#subscribeParams(subscription),
      repeatable: true,
      isBound: true,
      timeoutMs: this.#options.attemptTimeoutMs,
      resolve: (result) => this.#granted(subscription, result),
      reject: (error) => this.#refused(subscription, error),
    });
  }

  #subscribeParams(subscription) {
    const { channelId, encoding, cursor } = subscription;
    const params = { channelId };
    if (cursor === null) params.liveOnly = true;
    else params.afterSequence = String(cursor);
    if (encoding) params.encoding = encoding;
    if (this.#clusterId) params.clusterId = this.#clusterId;
    if (subscription.userId !== null) {
      params.presence = true;
      if (subscription.userId) params.userId = subscription.userId;
    }
    return params;
  }

  #granted(subscription, result) {
    subscription.isAsking = false;
    if (subscription.state === 'ended') {
      this.#sendUnsubscribe(result.subscription);
      return;
    }
    this.#clusterId ||= result.clusterId ?? ''; // hello has none before the first election
    subscription.id = result.subscription;
    subscription.liveSince = now();
    if (subscription instanceof ChannelWatch) {
      subscription.isComplete = false;
      subscription.unconfirmed = new Set(subscription.channels.keys());
    } else {
      subscription.isGreeted = false; // no presence has come on this connection
      subscription.endSequence = String(result.lastSequence ?? 0);
      subscription.cursor ??= BigInt(subscription.endSequence);
    }
    this.#subscriptionsById.set(subscription.id, subscription);
    this.#setSubscriptionState(subscription, 'live');
  }

  #refused(subscription, error) {
    subscription.isAsking = false;
    if (subscription.state === 'ended') return;
    if (error.reason === 'CONNECTION_LOST' || error.reason === 'CLOSED') return;
    this.#interrupted(subscription, error);
  }

  #interrupted(subscription, error) {
    this.#pause(subscription);
    if (error.reason === 'SECOND_FACTOR_REQUIRED') this.#emit('secondFactorRequired', error);
    if (subscription.state === 'ended') return; // by a handler
    if (isFinal(error)) {
      this.#forget(subscription, error);
      if (error.reason === 'CLUSTER_CHANGED') {
        this.#emit('clusterChanged', { previous: this.#clusterId, current: '' });
      }
      return;
    }
    if (error.code === Status.DATA_LOSS && this.#hasOtherNodes) {
      this.#lost({ avoid: true }); // the disk of this node is damaged; another node has the messages
      return;
    }
    const { backoffMinMs, backoffMaxMs, random } = this.#options;
    const pauseMs = jitteredBackoff(subscription.attempt, backoffMinMs, backoffMaxMs, random);
    subscription.attempt += 1;
    subscription.timer = setTimeout(() => {
      if (this.#state === 'open') this.#ask(subscription);
    }, pauseMs);
  }

  #pause(subscription) {
    clearTimeout(subscription.timer);
    const livedMs = now() - subscription.liveSince;
    if (subscription.state === 'live' && livedMs >= this.#options.stableMs) subscription.attempt = 0;
    this.#subscriptionsById.delete(subscription.id);
    subscription.id = null;
    this.#setSubscriptionState(subscription, 'waiting');
  }

  #delivered({ subscription: id, messages = [] }) {
    const subscription = this.#subscriptionsById.get(id);
    if (!subscription) {
      this.#sendUnsubscribe(id); // a subscription whose answer came too late
      return;
    }
    const fresh = [];
    let { cursor } = subscription;
    for (const message of messages) {
      const sequence = BigInt(message.sequence);
      if (sequence <= cursor) continue;
      // From the beginning means from the oldest message that the cluster still has.
      if (sequence !== cursor + 1n && cursor !== 0n) break;
      fresh.push(message);
      cursor = sequence;
    }
    const last = messages.at(-1);
    const hasGap = last !== undefined && BigInt(last.sequence) > cursor;
    subscription.cursor = cursor;
    this.#emit('received', { channelId: subscription.channelId, result: { messages: fresh } });
    if (fresh.length > 0) guarded(subscription.handlers.onMessages, fresh, subscription);
    if (hasGap && subscription.id === id) {
      this.#sendUnsubscribe(id);
      this.#interrupted(subscription, new ConnectionError(
        `message ${cursor + 1n} is missing`, Status.INTERNAL, 'GAP'));
    }
  }

  #channelsChanged({ subscription: id, changes = [], isComplete = false, inboxUnread = 0 }) {
    const watch = this.#subscriptionsById.get(id);
    if (!watch) {
      this.#sendUnsubscribe(id);
      return;
    }
    for (const { channel } of changes) watch.unconfirmed.delete(channel.channelId);
    const missing = isComplete ? [...watch.unconfirmed] : [];
    const all = [...changes, ...missing.map((channelId) => ({ channel: { channelId }, isGone: true }))];
    for (const { channel, unread, isGone, isHidden } of all) {
      if (isGone || isHidden) watch.channels.delete(channel.channelId);
      else watch.channels.set(channel.channelId, { channel, unread });
    }
    if (isComplete) watch.unconfirmed.clear();
    watch.isComplete ||= isComplete;
    watch.inboxUnread = inboxUnread;
    guarded(watch.handlers.onChanges, all, watch);
  }

  #noticed({ subscription: id, channelId, ...notice }, handler) {
    const subscription = this.#subscriptionsById.get(id);
    if (!subscription) return;
    if (handler === 'onPresence') {
      notice.isFirst = !subscription.isGreeted;
      subscription.isGreeted = true;
    }
    guarded(subscription.handlers[handler], notice, subscription);
  }

  #ended({ subscription: id, code, data }) {
    const subscription = this.#subscriptionsById.get(id);
    if (!subscription) return;
    const status = data?.status ?? statusName(code);
    this.#interrupted(subscription, new RpcError(`the subscription ended: ${status}`, { code, data }));
  }

  #forget(subscription, error) {
    clearTimeout(subscription.timer);
    this.#subscriptionsById.delete(subscription.id);
    subscription.id = null;
    this.#subscriptions.delete(subscription);
    this.#setSubscriptionState(subscription, 'ended');
    if (error) guarded(subscription.handlers.onEnd, error, subscription);
  }

  #sendUnsubscribe(id) {
    if (this.#state !== 'open') return;
    this.#write(JSON.stringify(
      { jsonrpc: '2.0', method: 'Unsubscribe', params: { subscription: id } }));
  }
}

// Connects to a node, or to the first one that answers: 'http://127.0.0.1:8080', a list of
// addresses, or nothing in a page that a node served. Returns a Client at once; calls wait for the
// connection.
export function connect(addresses = globalThis.location, options = {}) {
  return new Client(addresses, options);
}
