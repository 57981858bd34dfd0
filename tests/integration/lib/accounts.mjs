// A cluster with accounts, and its methods over every protocol.
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster } from './cluster.mjs';
import { exchange } from './http.mjs';
import { PASSWORD, SETUP_CODE, saveSecret } from './logins.mjs';
import { Client, errorDetails, grpc } from './messenger.mjs';
import { Issuer, writeUsers } from './tokens.mjs';
import { WsClient } from './websocket.mjs';

export const bearer = (token) => ({ authorization: `Bearer ${token}` });
export const basic = (name, password) => ({
  authorization: `Basic ${Buffer.from(`${name}:${password}`).toString('base64')}`,
});

// The same for every protocol. `outcome` is the status and the reason: "NOT_FOUND USER_NOT_FOUND".
export class Refusal extends Error {
  constructor(status, reason, message, metadata = {}) {
    super(`${status} ${reason}: ${message}`);
    this.outcome = `${status.toUpperCase()} ${reason}`;
    this.metadata = metadata;
  }

  static ofGrpc(error) {
    return new Refusal(grpc.status[error.code], errorDetails(error).info?.reason, error.details);
  }

  static ofConnect({ code, details, message }) {
    return new Refusal(code, details?.[0]?.debug.reason, message, details?.[0]?.debug.metadata);
  }

  static ofJsonRpc({ data, message }) {
    return new Refusal(data.status, data.reason, message);
  }
}

/** Resolves to "OK", or to the outcome of the refusal. */
export const outcomeOf = (call) =>
  call.then(
    () => 'OK',
    (error) => error.outcome ?? Promise.reject(error),
  );

/** Calls a method on an open WebSocket. */
export const callOn = (ws, method, request) =>
  ws.call(method, request, { patience: 0 }).catch((error) => Promise.reject(Refusal.ofJsonRpc(error)));

export class Team {
  // The header of `root`, and of everybody who came through join() or addBot(), by user id.
  users = {};
  clients = new Map();

  static create(options) {
    return new Team().configure(options);
  }

  // options: those of Cluster, `auth`, more lines for that section, and `accounts`, more keys of auth.accounts, each
  // after a comma. The cluster is not started.
  async configure({ extra = '', auth = '', accounts = '', ...options } = {}) {
    const dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
    this.issuer = new Issuer(dir);
    this.operator = bearer(this.issuer.token('operator', ['admin']));
    this.setupFile = saveSecret(dir, 'setup-code', `${SETUP_CODE}\n`);
    const section = `auth:
  mode: required
  accounts: {enabled: true, setup_code_file: ${this.setupFile}${accounts}}
  jwt: {keys_dir: ${this.issuer.dir}}
  users_file: ${writeUsers(dir)}
  roles:
    member: {channels: {"*": [read, send]}}
    reader: {channels: {"*": [read]}}
    admin: {channels: {"*": [read, send, create, moderate]}, cluster: [status, operate, backup, users]}
${auth}`;
    const extraOf = (node) => `${section}\n${typeof extra === 'function' ? extra(node, dir) : extra}`;
    this.cluster = await Cluster.create({ ...options, dir, metadata: this.operator, extra: extraOf });
    return this;
  }

  // Starts the nodes, and creates the channel `a` and the admin `root`.
  async start() {
    this.cluster.startAll();
    const leader = await this.cluster.leader();
    await Promise.all(this.cluster.nodes.map((node) => this.cluster.ready(node)));
    await this.cluster.client(leader).createChannel({ channelId: 'a' });
    this.root = bearer(
      (await this.call({}, 'Register', { code: SETUP_CODE, userId: 'root', password: PASSWORD })).token,
    );
    this.users.root = this.root;
    return this;
  }

  async destroy() {
    for (const client of this.clients.values()) client.close();
    await this.cluster?.destroy();
  }

  // A gRPC client without a credential, which does not retry.
  client(node) {
    if (!this.clients.has(node)) this.clients.set(node, new Client(node.grpc));
    return this.clients.get(node);
  }

  // Calls the leader, and again while there is none. If that node has been stopped, another one forwards the call.
  call(headers, method, request = {}) {
    const { knownLeader, running } = this.cluster;
    const node = knownLeader.process.isRunning ? knownLeader : (running[0] ?? knownLeader);
    return this.grpc(node, headers, method, request, { isSteady: true });
  }

  grpc(node, headers, method, request = {}, { isSteady = false } = {}) {
    const client = isSteady ? this.cluster.client(node) : this.client(node);
    const metadata = { 'raftogram-forward': '1', authorization: '', ...headers };
    return client
      .call(
        client.stubs.find((stub) => stub[method]),
        method,
        request,
        { metadata },
      )
      .catch((error) => Promise.reject(Refusal.ofGrpc(error)));
  }

  async connect(node, headers, method, request = {}) {
    const { path } = this.client(node).stubs.find((stub) => stub[method])[method];
    const response = await exchange(node, path, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...headers },
      body: JSON.stringify(request),
    });
    if (response.status !== 200) throw Refusal.ofConnect(response.json);
    return response.json;
  }

  // As a browser does it: on a new connection, after Authenticate.
  async ws(node, { authorization }, method, request = {}) {
    const ws = await WsClient.open(node.http);
    try {
      if (authorization) await callOn(ws, 'Authenticate', { token: authorization.replace('Bearer ', '') });
      const closed = ws.closed.then(({ code }) =>
        Promise.reject(new Error(`closed with ${code} before the response to ${method}`)),
      );
      return await Promise.race([callOn(ws, method, request), closed]);
    } finally {
      ws.socket.terminate();
    }
  }

  async invite(request = {}, maker = this.root) {
    return (await this.call(maker, 'CreateInvite', request)).code;
  }

  // Registers a user. Resolves to the header of the session.
  async join(userId, roles = ['member']) {
    const { token } = await this.call({}, 'Register', {
      code: await this.invite({ roles }),
      userId,
      password: PASSWORD,
    });
    assert.match(token, /^rgt_[\w-]{43}$/);
    return (this.users[userId] = bearer(token));
  }

  // Creates a bot. Resolves to the header of its API token.
  async addBot(userId, roles = ['member']) {
    await this.call(this.root, 'CreateBot', { userId, roles });
    const { token } = await this.call(this.root, 'CreateToken', { userId, name: 'test' });
    return (this.users[userId] = bearer(token));
  }

  async login(userId, password = PASSWORD) {
    return bearer((await this.call({}, 'Login', { userId, password })).token);
  }
}
