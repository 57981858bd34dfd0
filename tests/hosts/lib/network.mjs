// The network of one test file: its hosts, and real servers for DNS, ACME, S3 and mail under the manual's example names.
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { createServer as createTlsServer, connect as connectTls } from 'node:tls';
import { Dns, Pebble } from '../../integration/acme/pebble.mjs';
import { Authority } from '../../integration/lib/certificates.mjs';
import { Relay } from '../../integration/lib/relay.mjs';
import { S3Server } from '../../integration/lib/s3.mjs';
import { Host, SCRATCH, tool } from './host.mjs';

export const PASSWORD = 'a long password\n';
export const MAIL_LOGIN = 'chat:relay-secret';

function splice(one, other) {
  for (const [from, to] of [
    [one, other],
    [other, one],
  ])
    from.on('error', () => to.destroy()).pipe(to);
}

export class Network {
  address = '10.0.0.254';
  hosts = [];
  #https = {}; // by name: connects to the server behind it
  #stops = [];
  #skip; // why the remaining steps are skipped

  // `name` has at most 11 letters, since it names network devices.
  constructor(name) {
    this.name = name;
    this.dir = join(SCRATCH, name);
    mkdirSync(this.dir);
    tool('mount', '-t', 'tmpfs', 'run', '/run'); // for the files of ip netns and systemd-nspawn
    tool('ip', 'link', 'set', 'lo', 'up');
    tool('ip', 'link', 'add', 'bridge0', 'up', 'address', '02:00:00:00:00:fe', 'type', 'bridge');
    tool('ip', 'address', 'add', `${this.address}/24`, 'dev', 'bridge0');
    this.sshKey = join(this.dir, 'ssh');
    tool('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', this.sshKey);
    this.authority = new Authority(this.dir);
    this.identity = this.authority.issue('servers', 'DNS:acme.example.com,DNS:s3.example.com,DNS:smtp.example.com');
    this.trusted = `${this.authority.pem}`;
    after(async () => {
      await Promise.all(this.hosts.map((host) => host.lose()));
      await Promise.all(this.#stops.map((stop) => stop()));
    });
  }

  static async start(name, { skip } = {}) {
    const network = new Network(name);
    network.#skip = skip;
    network.dns = await Dns.start(`${network.address}:53`);
    network.#stops.push(() => network.dns.process.stop('SIGKILL'));
    for (const server of ['acme', 's3', 'smtp']) await network.dns.point(`${server}.example.com`, network.address);
    const { keyPem: key, certPem: cert } = network.identity;
    await network.#listen(
      443,
      createTlsServer({ key, cert }, (socket) => splice(socket, network.#https[socket.servername]())),
    );
    return network;
  }

  // A test that builds on those before it. If it fails, it shows the nodes' logs, and the later ones are skipped.
  step(name, run) {
    test(name, async (t) => {
      if (this.#skip) return t.skip(this.#skip);
      try {
        return await run(t);
      } catch (error) {
        this.#skip = 'an earlier step has failed';
        for (const host of this.hosts.filter(({ nspawn }) => nspawn?.isRunning)) {
          t.diagnostic(`${host.name}:\n${(await host.journal().catch(String)).split('\n').slice(-20).join('\n')}`);
        }
        throw error;
      }
    });
  }

  #listen(port, server) {
    return once(server.listen(port, this.address).unref(), 'listening');
  }

  // Only the hosts that come later trust its certificates. Resolves to the flag for `init`.
  async startAcme() {
    const pebble = await Pebble.start({
      authority: this.authority,
      dns: this.dns,
      httpPort: 80,
      lifetimeS: 90 * 86400,
    });
    this.#stops.push(() => pebble.process.stop('SIGKILL'));
    this.#https['acme.example.com'] = () => connectTls({ host: '127.0.0.1', port: pebble.port, ca: pebble.ca });
    this.trusted += pebble.root;
    return '-acme-directory https://acme.example.com/dir';
  }

  async startS3() {
    const store = await S3Server.start();
    this.#stops.push(() => store.destroy());
    store.bucket = 'chat-backups';
    await store.call('PUT', '');
    this.#https['s3.example.com'] = () => connect(new URL(store.endpoint).port, '127.0.0.1');
    return store;
  }

  async startMail() {
    const relay = await Relay.start({
      tls: 'starttls',
      cert: this.identity.cert,
      key: this.identity.key,
      login: MAIL_LOGIN,
    });
    this.#stops.push(() => relay.stop());
    this.mailers = [];
    await this.#listen(
      587,
      createServer((socket) => {
        this.mailers.push(socket.remoteAddress);
        splice(socket, connect(relay.port, '127.0.0.1'));
      }),
    );
    return relay;
  }

  // Boots a host at 10.0.0.NUMBER, and points the name at it. /srv/archive is the unpacked archive.
  async addHost(name, number) {
    const host = new Host(this, name, `10.0.0.${number}`);
    this.hosts.push(host);
    await fetch(`http://${this.dns.management}/clear-a`, { method: 'POST', body: JSON.stringify({ host: name }) });
    await this.dns.point(name, host.address);
    return host.boot();
  }

  // The operator's own machine, which has only raftogramctl.
  async addLaptop() {
    const laptop = await this.addHost('laptop.example.com', 100);
    await laptop.asRoot('ln -s /srv/archive/bin/raftogramctl /usr/local/bin/');
    return laptop;
  }
}
