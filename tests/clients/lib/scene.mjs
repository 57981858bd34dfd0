// What a file of scenarios runs on: one cluster with logins, a driver for each library, and a stock gRPC client that
// prepares channels and checks what was stored.
import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { bearer } from '../../integration/lib/accounts.mjs';
import { Authority } from '../../integration/lib/certificates.mjs';
import { Cluster, freePorts } from '../../integration/lib/cluster.mjs';
import { grpc } from '../../integration/lib/messenger.mjs';
import { Issuer } from '../../integration/lib/tokens.mjs';
import { forAll, startDrivers } from './drivers.mjs';
import { Relay } from './relay.mjs';

const ROLES = `  roles:
    operator: {channels: {"*": [read, send, create, send_as, moderate, manage]}, kv: {"*": [read, write]},
               cluster: [status, operate, backup, users], conversations: [create, manage, access]}
    member: {channels: {"*": [read, send]}}
    sender: {channels: {"*": [send]}}
    reader: {channels: {"*": [read]}}
    author: {channels: {"*": [read, send, create]}, kv: {"*": [read, write]}, conversations: [create]}
    backend: {channels: {"*": [read, send, send_as]}}
    news: {channels: {"news-*": [read, send]}}
    guest: {}
`;

export const numbered = (count, from = 1) => Array.from({ length: count }, (_, i) => `m${from + i}`);
export const sequences = (count, from = 1) => Array.from({ length: count }, (_, i) => from + i);

/** Addresses at which nothing listens. */
export async function deadNode() {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  return { grpc: address, http: address };
}

export class Scene {
  #lastNumber = 0;
  #clients = [];

  /** Call it in a `describe`. `extra` is appended to each node's configuration. */
  constructor({ size, hasTls = false, extra = '' }) {
    before(() => this.#start(size, hasTls, extra));
    after(async () => {
      await Promise.all(this.drivers?.map((driver) => driver.kill()) ?? []);
      await this.cluster?.destroy();
    });
  }

  async #start(size, hasTls, extra) {
    this.drivers = startDrivers();
    this.dir = mkdtempSync(join(tmpdir(), 'raftogram-clients-'));
    this.issuer = new Issuer(this.dir);
    let config = `auth:\n  mode: required\n  jwt: {keys_dir: ${this.issuer.dir}, clock_skew: 0s}\n${ROLES}${extra}\n`;
    if (hasTls) {
      const authority = new Authority(this.dir);
      const { cert, key } = authority.issue('server', 'DNS:localhost,IP:127.0.0.1');
      this.caFile = authority.cert;
      config += `tls: {cert_file: ${cert}, key_file: ${key}}\n`;
    }
    this.operatorToken = this.issuer.token('operator', ['operator']);
    this.cluster = await Cluster.start({
      size,
      dir: this.dir,
      extra: config,
      metadata: { ...bearer(this.operatorToken), 'raftogram-forward': '1' },
      credentials: hasTls ? grpc.credentials.createSsl(readFileSync(this.caFile)) : undefined,
    });
    await Promise.all(this.cluster.nodes.map((node) => this.cluster.ready(node)));
    // The drivers' start-up must not use up the lifetime of a test's token.
    await this.each(async (driver) => (await this.connect(driver)).call('channels'));
    await this.closeClients();
  }

  /** A test that runs `body(driver)` for all libraries at once. */
  test(name, body) {
    test(name, () => this.each(body));
  }

  each(body) {
    return forAll(this.drivers, body);
  }

  /** A name for a channel or a subject that nothing else has. */
  name(prefix) {
    return `${prefix}-${++this.#lastNumber}`;
  }

  /** By default: to all nodes, as a new subject who may only read and send. */
  async connect(
    driver,
    { nodes = this.cluster.running, subject = this.name(driver.name), role = 'member', ...options } = {},
  ) {
    const token = options.tokenFile ? undefined : this.issuer.token(subject, [role]);
    const client = await driver.connect(nodes, { caFile: this.caFile, token, ...options });
    this.#clients.push(client);
    return Object.assign(client, { subject });
  }

  closeClients() {
    return Promise.all(this.#clients.splice(0).map((client) => client.call('close')));
  }

  /** A client whose only address is `client.relay`. */
  async connectByRelay(driver, { bytesPerSecond, ...options } = {}) {
    const relay = await Relay.open(this.cluster.knownLeader[driver.port], { bytesPerSecond });
    return Object.assign(await this.connect(driver, { nodes: [relay], ...options }), { relay });
  }

  get stock() {
    return this.cluster.client(this.cluster.knownLeader);
  }

  /** Calls any method as the operator. */
  call(method, request = {}) {
    return this.stock.call(
      this.stock.stubs.find((stub) => stub[method]),
      method,
      request,
    );
  }

  /** Creates a channel with these messages. */
  async channel(texts = [], prefix = 'channel') {
    const channelId = this.name(prefix);
    await this.call('CreateChannel', { channelId });
    await this.say(channelId, ...texts);
    return channelId;
  }

  async privateChannel(...memberIds) {
    return (await this.call('CreatePrivateChannel', { memberIds })).channel.channelId;
  }

  async say(channelId, ...texts) {
    while (texts.length > 0) {
      await this.stock.sendAll(texts.splice(0, 1000).map((text) => ({ channelId, payload: Buffer.from(text) })));
    }
  }

  purge(channelId, upToSequence) {
    return this.call('PurgeChannel', { channelId, upToSequence });
  }

  async stored(channel) {
    return (await this.stock.all(channel)).map(({ payload }) => payload.toString());
  }

  /** The reader's row of `ListUnread`. */
  async unread(channel, readerId) {
    const { rows } = await this.call('ListUnread', { readerId, limit: 1000 });
    return rows.find(({ channelId }) => channelId === channel);
  }

  async mark(channel, readerId) {
    return Number((await this.unread(channel, readerId)).readSequence);
  }
}
