// A cluster whose callers have JWTs and no accounts, and streams that look the same on every protocol.
import { mkdtempSync, readFileSync } from 'node:fs';
import { request as httpRequest } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Refusal, Team, bearer, callOn } from './accounts.mjs';
import { Cluster, Hopeless, until } from './cluster.mjs';
import { entries } from './log.mjs';
import { grpc } from './messenger.mjs';
import { frame } from './raw.mjs';
import { Issuer } from './tokens.mjs';
import { WsClient } from './websocket.mjs';

// Valid as `bytes` for both grpc-js and JSON.
export const base64 = (text) => Buffer.from(text).toString('base64');
export const textOf = ({ payload }) => Buffer.from(payload, 'base64').toString();
export const summaryOf = (message) => `${message.sequence} ${message.kind ?? 'MESSAGE'} ${textOf(message)}`.trim();

const ROLES = `  roles:
    none: {}
    starter: {conversations: [create]}
    reader: {channels: {"*": [read]}}
    almighty: {channels: {"*": [read, send, create, send_as, moderate, manage]}, kv: {"*": [read, write]},
               cluster: [status, operate, backup, users], conversations: [create]}
    manager: {conversations: [manage]}
    backend: {conversations: [access]}
`;

export class Conversations extends Team {
  // options: those of Cluster. The cluster is not started.
  static async create({ extra = '', ...options } = {}) {
    const team = new Conversations();
    const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
    team.issuer = new Issuer(dir);
    team.clients = new Map();
    team.callers = new Map();
    team.operator = team.as('operator', 'almighty');
    const extraOf = (node) =>
      `auth:\n  mode: required\n  jwt: {keys_dir: ${team.issuer.dir}}\n${ROLES}audit: {file: ${node.dataDir}.audit}\n${extra}`;
    team.cluster = await Cluster.create({ ...options, dir, metadata: team.operator, extra: extraOf });
    return team;
  }

  async start() {
    this.cluster.startAll();
    await this.cluster.leader();
    await Promise.all(this.cluster.nodes.map((node) => this.cluster.ready(node)));
    return this;
  }

  as(subject, role = 'starter') {
    const key = `${subject} ${role}`;
    if (!this.callers.has(key)) this.callers.set(key, bearer(this.issuer.token(subject, [role])));
    return this.callers.get(key);
  }

  // Calls the leader as a subject with the role `starter`.
  by(subject, method, request) {
    return this.call(this.as(subject), method, request);
  }

  async open(owner, memberIds = [], more = {}) {
    return (await this.by(owner, 'CreatePrivateChannel', { memberIds, ...more })).channel.channelId;
  }

  say(subject, channelId, text, more = {}) {
    return this.by(subject, 'SendMessage', { channelId, payload: base64(text), ...more });
  }

  audit() {
    return this.cluster.nodes.flatMap((node) => entries(readFileSync(`${node.dataDir}.audit`, 'utf8')));
  }
}

// Opens a server stream, or Publish with `request` as its first frame.
export async function openStream(team, protocol, node, headers, method, request = {}) {
  const stream = new Stream();
  await { grpc: openGrpc, connect: openConnect, ws: openWs }[protocol](
    stream,
    { client: team.client(node), node, headers },
    method,
    request,
  );
  return stream;
}

// `refusal` is set when the server has ended the stream, or has refused to open it.
class Stream {
  responses = [];

  get messages() {
    return this.responses.flatMap(({ messages }) => messages);
  }

  get changes() {
    return this.responses.flatMap(({ changes }) => changes);
  }

  // The channel list that a watcher's client has now, by id.
  get list() {
    const list = new Map();
    for (const change of this.changes) {
      if (change.isGone) list.delete(change.channel.channelId);
      else list.set(change.channel.channelId, change);
    }
    return list;
  }

  until(what, probe) {
    return until(
      what,
      () => {
        const value = probe();
        if (!value && this.refusal) throw new Hopeless(`the stream ended before ${what}: ${this.refusal.message}`);
        return value;
      },
      { every: 5 },
    );
  }

  complete() {
    return this.until('the whole list', () => this.responses.some(({ isComplete }) => isComplete));
  }

  async ended() {
    return (await this.until('the end', () => this.refusal)).outcome;
  }
}

function openGrpc(stream, { client, headers }, method, request) {
  const metadata = grpc.Metadata.fromHttp2Headers({ 'raftogram-forward': '1', ...headers });
  const isPublish = method === 'Publish';
  stream.call = isPublish ? client.messenger.Publish(metadata) : client.messenger[method](request, metadata);
  stream.call.on('data', (response) => stream.responses.push(response));
  stream.call.on('error', (error) => {
    stream.refusal = Refusal.ofGrpc(error);
  });
  stream.close = () => stream.call.cancel();
  if (isPublish) stream.call.write(request);
}

function openConnect(stream, { node, headers }, method, request) {
  const END_OF_STREAM = 2;
  let rest = Buffer.alloc(0);
  const take = (data) => {
    rest = Buffer.concat([rest, data]);
    while (rest.length >= 5 && rest.length >= 5 + rest.readUInt32BE(1)) {
      const end = 5 + rest.readUInt32BE(1);
      const body = JSON.parse(rest.subarray(5, end));
      if (rest[0] === END_OF_STREAM) stream.refusal = Refusal.ofConnect(body.error);
      else stream.responses.push(body);
      rest = rest.subarray(end);
    }
  };
  const sent = httpRequest(
    `http://${node.http}/raftogram.v1.Messenger/${method}`,
    { method: 'POST', headers: { 'content-type': 'application/connect+json', ...headers } },
    (response) => response.on('data', take).on('error', () => {}),
  );
  sent.on('error', (error) => {
    stream.refusal ??= error;
  });
  sent.end(frame(Buffer.from(JSON.stringify(request))));
  stream.close = () => sent.destroy();
}

async function openWs(stream, { node, headers }, method, request) {
  stream.ws = await WsClient.open(node.http, { headers });
  stream.close = () => stream.ws.socket.terminate();
  stream.ws.socket.on('message', (data) => {
    const { method: name, params } = JSON.parse(data);
    if (name === 'messages' || name === 'channels') stream.responses.push(params);
    if (name === 'ended') stream.refusal = Refusal.ofJsonRpc(params);
  });
  stream.result = await callOn(stream.ws, method, request).catch((refusal) => {
    stream.refusal = refusal;
  });
}
