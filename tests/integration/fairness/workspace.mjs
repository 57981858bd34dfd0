// One node with the shipped roles, every feature and small limits; its people; and what it uses.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, readdirSync } from 'node:fs';
import { createServer } from 'node:http';
import { Cluster, Hopeless, ROOT, until } from '../lib/cluster.mjs';
import { exchange } from '../lib/http.mjs';
import { PASSWORD, SETUP_CODE, saveSecret } from '../lib/logins.mjs';
import { MockProvider } from '../lib/mock_provider.mjs';
import { Relay } from '../lib/relay.mjs';
import { callOnce, listMethods, openSession } from './calls.mjs';

export const MIB = 1 << 20;
export const MEMORY_BYTES = 64 * MIB;
export const BYTES_PER_DAY = 8 * MIB;
const FRESH_BYTES_MAX = 72 * MIB; // with two buffers for password hashes
const PATIENCE_MS = 90_000;

export class Person {
  /**
   * @param {Workspace} workspace
   * @param {string} userId
   * @param {string} token
   */
  constructor(workspace, userId, token) {
    Object.assign(this, { workspace, userId, token });
  }

  /** @type {(name: string, request?: object, token?: string) => Promise<any>} */
  callOnce(name, request = {}, token = this.token) {
    return callOnce(this.workspace.session, this.workspace.methods.get(name), { token, request });
  }

  /** @type {(name: string, request?: object) => Promise<any>} For building state: it waits while the node is busy. */
  call(name, request) {
    return until(name, () =>
      this.callOnce(name, request).catch((error) => {
        throw error.code === 'RESOURCE_EXHAUSTED' ? error : new Hopeless(error.message);
      }),
    );
  }

  /** @type {(name: string, requests: object[]) => Promise<any[]>} In no particular order. */
  async callAll(name, requests) {
    const responses = [];
    for (let at = 0; at < requests.length; at += 100) {
      responses.push(...(await Promise.all(requests.slice(at, at + 100).map((request) => this.call(name, request)))));
    }
    return responses;
  }
}

export class Workspace {
  joined = 0;

  /** @type {(() => void)[]} They close the connections of the current test. */
  closers = [];

  async start() {
    this.provider = await MockProvider.start();
    // It takes pushes and the posts of outgoing hooks.
    this.receiver = createServer((request, response) =>
      request.resume().on('end', () => response.writeHead(201).end()),
    );
    await once(this.receiver.listen(0, '127.0.0.1'), 'listening');
    this.receiverHost = `127.0.0.1:${this.receiver.address().port}`;
    this.relay = await Relay.start();
    this.cluster = await Cluster.create({ size: 1 });
    [this.node] = this.cluster.nodes;
    this.cluster.extra = `limits: {memory: ${MEMORY_BYTES}, per_client: {channels_per_day: 200, bytes_per_day: ${BYTES_PER_DAY}}}
files: {quota: 1GiB, quota_per_user: ${BYTES_PER_DAY}}
webhooks: {max_incoming_per_user: 500, max_outgoing_per_user: 100, allowed_hosts: ["${this.receiverHost}"]}
push: {contact: "mailto:admin@example.com", allowed_hosts: ["${this.receiverHost}"], delay: 100ms}
${this.relay.section()}search: {enabled: true}
slack: {enabled: true}
http: {public_url: "http://${this.node.http}/"}
auth:
  mode: required
  accounts: {enabled: true, session_max: 365d, setup_code_file: ${saveSecret(this.cluster.dir, 'setup-code', SETUP_CODE)}}
  oidc: {issuer: "${this.provider.url}", client_id: chat}
  roles:
${readFileSync(`${ROOT}/conf/roles.yaml`, 'utf8').replace(/^/gm, '    ')}`;
    this.cluster.writeConfigs();
    await this.startNode();
    const client = this.cluster.client(this.node);
    const { token } = await client.call(client.accounts, 'Register', {
      code: SETUP_CODE,
      userId: 'admin',
      password: PASSWORD,
    });
    this.methods = await listMethods(this.node, token);
    // A slow machine takes longer than a session's login stays recent.
    const lasting = await new Person(this, 'admin', token).call('CreateToken', { name: 'tests' });
    this.admin = new Person(this, 'admin', lasting.token);
  }

  /** The allocator keeps what a flood has freed, and would hide the next one's memory in it. */
  async restartIfGrown() {
    if (this.memoryBytes() < FRESH_BYTES_MAX) return;
    this.session.destroy();
    assert.equal((await this.cluster.stopNode(0)).code, 0);
    this.cluster.closeClients();
    await this.startNode();
  }

  async startNode() {
    this.cluster.startAll();
    await this.node.process.event('became_leader');
    await this.cluster.ready(this.node);
    this.session = openSession(this.node);
  }

  async destroy() {
    this.session?.destroy();
    this.receiver?.close().closeAllConnections();
    await Promise.all([this.cluster?.destroy(), this.provider?.down(), this.relay?.stop()]);
  }

  /** @param {string} role */
  async join(role) {
    const userId = `person${this.joined++}`;
    const { code } = await this.admin.call('CreateInvite', { roles: [role] });
    return new Person(this, userId, (await this.admin.call('Register', { code, userId, password: PASSWORD })).token);
  }

  /** @returns {Promise<Record<string, number>>} By name, with labels and without "raftogram_". */
  async metrics() {
    const { text } = await exchange(this.node, '/metrics', {
      headers: { authorization: `Bearer ${this.admin.token}` },
    });
    return Object.fromEntries(
      [...text.matchAll(/^raftogram_(?!call_duration)(\S+) (\S+)$/gm)].map(([, name, value]) => [name, Number(value)]),
    );
  }

  /** Without the pages of the store, which the kernel can drop. */
  memoryBytes() {
    return (
      1024 * Number(/RssAnon:\s+(\d+)/.exec(readFileSync(`/proc/${this.node.process.child.pid}/status`, 'utf8'))[1])
    );
  }

  /** Whether a thread runs, or waits for a core or the disk. */
  isWorking() {
    const tasks = `/proc/${this.node.process.child.pid}/task`;
    return readdirSync(tasks).some((task) => /\) [RD] /.test(readFileSync(`${tasks}/${task}/stat`, 'utf8')));
  }

  /**
   * Waits until the node has done all that it will do: a client that reads nothing cannot tell from the responses.
   * @param {() => Promise<void>} [meanwhile] runs again and again
   */
  async idle(meanwhile) {
    let streak = 0;
    await until(
      'the node to be idle',
      async () => {
        streak = this.isWorking() ? 0 : streak + 1;
        await meanwhile?.();
        return streak >= 3 && !(await this.metrics()).requests_pending;
      },
      { timeout: PATIENCE_MS, every: meanwhile ? 20 : 5 },
    );
  }

  /** Resolves to the bytes in use, once next to nothing waits for a flush. */
  storeBytes() {
    return until(
      'a flush',
      async () => {
        const now = await this.metrics();
        return (
          (now.overlay_bytes < MIB || now.durable_applied_index === now.applied_index) &&
          now.store_bytes - now.store_free_bytes
        );
      },
      { timeout: PATIENCE_MS, every: 50 },
    );
  }
}
