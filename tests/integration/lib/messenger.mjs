// A stock gRPC client (grpc-js) for the services in proto/.
import assert from 'node:assert/strict';
import grpc from '@grpc/grpc-js';
import { join } from 'node:path';
import protobuf from 'protobufjs';
import './ip_servername.mjs';
import { ROOT } from './paths.mjs';

const protoDir = join(ROOT, 'proto');
const root = new protobuf.Root();
root.resolvePath = (origin, target) => (target.startsWith('google/protobuf') ? join('/usr/include', target) : join(protoDir, target));
root.loadSync([...['messaging', 'cluster', 'accounts', 'hooks', 'push', 'import', 'apps', 'calls'].map((name) => `raftogram/v1/${name}.proto`),
  'phalanx/kv.proto', 'grpc/health/v1/health.proto', 'google/rpc/status.proto', 'google/rpc/error_details.proto']).resolveAll();

// As in JSON, the empty `metadata` of a message, a channel or a user is absent.
for (const type of ['StoredMessage', 'SendMessageRequest', 'Channel', 'User'].map((name) => root.lookupType(`raftogram.v1.${name}`))) {
  const { toObject } = type.setup();
  type.toObject = (...args) => {
    const object = toObject.apply(type, args);
    if (Object.keys(object.metadata ?? {}).length === 0) delete object.metadata;
    return object;
  };
}

// As @grpc/proto-loader does, but without the descriptors, which no caller reads and each test file would pay for.
function stubOf(name) {
  const methods = root.lookupService(name).methodsArray.map((method) => {
    const { resolvedRequestType: Request, resolvedResponseType: Response } = method;
    return [method.name, {
      path: `/${name}/${method.name}`,
      requestStream: Boolean(method.requestStream),
      responseStream: Boolean(method.responseStream),
      requestSerialize: (request) => Request.encode(Request.fromObject(request)).finish(),
      responseDeserialize: (bytes) => Response.toObject(Response.decode(bytes), { longs: String, enums: String, defaults: true, arrays: true }),
    }];
  });
  return grpc.makeGenericClientConstructor(Object.fromEntries(methods), name);
}
const STUBS = ['raftogram.v1.Messenger', 'raftogram.v1.Cluster', 'phalanx.KV', 'grpc.health.v1.Health', 'raftogram.v1.Accounts',
  'raftogram.v1.Hooks', 'raftogram.v1.Push', 'raftogram.v1.Import', 'raftogram.v1.Apps', 'raftogram.v1.Calls'].map(stubOf);
export { grpc };

// The retention of a channel that keeps all.
export const KEEPS_ALL = { maxMessages: '0', maxBytes: '0', maxAgeMs: '0', dedupeWindowMs: '0', expireNewest: false };
// The other fields of a public channel without a topic.
export const PUBLIC = { topic: '', isPrivate: false, isDirect: false, memberCount: 0, memberIds: [],
  isDefault: false, isArchived: false, creatorId: '', joinedCount: 0 };

const channelOptions = {
  'grpc.initial_reconnect_backoff_ms': 50,
  'grpc.max_reconnect_backoff_ms': 200,
  'grpc.use_local_subchannel_pool': 1,
};

// True if a second time does nothing, so that a call whose outcome is unknown may be tried again.
export const isRepeatable = (method, { clientMessageId, channelId }) =>
  Boolean(clientMessageId) || method === 'Propose' || (Boolean(channelId) && /Channel$|^MarkRead$/.test(method));

// Promise-returning stubs for one node.
export class Client {
  // options: metadata of every call
  constructor(address, credentials = grpc.credentials.createInsecure(), { metadata = {} } = {}) {
    this.address = address;
    this.metadata = metadata;
    this.stubs = STUBS.map((Service) => new Service(address, credentials, channelOptions));
    [this.messenger, this.cluster, this.kv, this.health, this.accounts, this.hooks, this.push] = this.stubs;
  }

  call(stub, method, request, { deadline = 20000, metadata = {} } = {}) {
    const meta = new grpc.Metadata();
    for (const [key, value] of Object.entries({ ...this.metadata, ...metadata })) meta.set(key, value);
    return new Promise((done, fail) => {
      stub[method](request, meta, { deadline: Date.now() + deadline }, (error, answer) => (error ? fail(error) : done(answer)));
    });
  }

  createChannel(request, options) { return this.call(this.messenger, 'CreateChannel', request, options); }
  send(request, options) { return this.call(this.messenger, 'SendMessage', request, options); }
  sendAll(messages, options) { return this.call(this.messenger, 'SendMessages', { messages }, options); }
  history(request, options) { return this.call(this.messenger, 'ReadHistory', request, options); }
  channels(request = {}, options) { return this.call(this.messenger, 'ListChannels', request, options); }
  status(options) { return this.call(this.cluster, 'Status', {}, options); }
  transfer(target = '', options) { return this.call(this.cluster, 'TransferLeadership', { targetNodeId: target }, options); }
  keys(request = {}, options) { return this.call(this.cluster, 'ListKeys', request, options); }
  proposeData(text, options) { return this.call(this.kv, 'Propose', { data: Buffer.from(text) }, options); }

  propose(command, options) { return this.proposeData(JSON.stringify(command), options); }
  read(key, options) { return this.call(this.kv, 'Read', { key }, options); }
  check(service = '', options) { return this.call(this.health, 'Check', { service }, options); }

  // The whole channel, page by page.
  async all(channelId, options) {
    const messages = [];
    for (;;) {
      const after = messages.length === 0 ? '0' : messages.at(-1).sequence;
      const page = await this.history({ channelId, afterSequence: after, limit: 1000 }, options);
      messages.push(...page.messages);
      if (!page.hasMore) return messages;
    }
  }

  openStream(request, { metadata = {} } = {}) {
    const meta = new grpc.Metadata();
    for (const [key, value] of Object.entries({ ...this.metadata, ...metadata })) meta.set(key, value);
    return this.messenger.Subscribe(request, meta);
  }

  subscribe(request, options) { return new Subscription(() => this.openStream(request, options)); }

  close() { this.stubs.forEach((stub) => stub.close()); }
}

// The error of a call that must fail.
export async function refused(promise) {
  const outcome = await promise.then((value) => ({ value }), (error) => ({ error }));
  if (outcome.error === undefined) throw new Error(`the call succeeded: ${JSON.stringify(outcome.value)}`);
  if (!(outcome.error instanceof Error) || outcome.error.code === undefined) throw outcome.error;
  return outcome.error;
}

// The status code, reason and text of a refusal, for deepEqual.
export async function refusal(promise) {
  const error = await refused(promise);
  const { info, code } = errorDetails(error);
  if (info) {
    assert.equal(info.domain, 'raftogram');
    assert.equal(code, error.code, 'the status in the details is the status of the call');
  }
  return { code: grpc.status[error.code], reason: info?.reason };
}

// Collects what a subscription delivers. One that was refused is opened again if `isRepeated` says so.
export class Subscription {
  constructor(open, isRepeated = () => false) {
    this.open = open;
    this.isRepeated = isRepeated;
    this.messages = [];
    this.chunkSizes = [];
    this.error = null;
    this.isOpen = false;
    this.isEnded = false;
    this.begin();
  }

  begin() {
    const stream = this.open();
    this.stream = stream;
    stream.on('metadata', () => { this.isOpen = true; });
    stream.on('data', (chunk) => {
      this.chunkSizes.push(chunk.messages.reduce((sum, message) => sum + message.payload.length, 0));
      this.messages.push(...chunk.messages);
    });
    stream.on('error', (error) => {
      if (!this.isOpen && !this.isCancelled && this.isRepeated(error)) {
        this.stream = null;
        setTimeout(() => { if (!this.isCancelled) this.begin(); }, 50);
      } else {
        this.error = error;
        this.isEnded = true;
      }
    });
    stream.on('end', () => { if (this.stream === stream) this.isEnded = true; });
  }

  cancel() {
    this.isCancelled = true;
    this.stream?.cancel();
  }
}

// The reasons and details of an error, from grpc-status-details-bin.
const types = {
  'type.googleapis.com/google.rpc.ErrorInfo': root.lookupType('google.rpc.ErrorInfo'),
  'type.googleapis.com/raftogram.v1.NotLeader': root.lookupType('raftogram.v1.NotLeader'),
};
const Status = root.lookupType('google.rpc.Status');

export function errorDetails(error) {
  const [raw] = error.metadata?.get('grpc-status-details-bin') ?? [];
  if (!raw) return { list: [] };
  const status = Status.decode(raw);
  const list = status.details.map((item) => {
    const type = types[item.typeUrl] ?? types[item.type_url];
    return { type: item.typeUrl ?? item.type_url, value: type.toObject(type.decode(item.value), { defaults: true }) };
  });
  const find = (suffix) => list.find((item) => item.type.endsWith(suffix))?.value;
  return { code: status.code, message: status.message, list, info: find('ErrorInfo'), notLeader: find('NotLeader') };
}
