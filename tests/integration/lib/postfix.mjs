// Debian's Postfix as its package configures it, in a sandbox without a network (postfix.sh). A port on loopback leads
// to its port 25. It delivers to USER@mail.example.com and USER+ANYTHING@mail.example.com, and ends with this process.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { pipeline } from 'node:stream';
import { Hopeless, ROOT, until } from './cluster.mjs';
import { ROOT_RUNS, needs, runs } from './needs.mjs';

/**
 * @typedef {{headers: Record<string, string>, subject: string, from: {name: string, address: string}, text: string,
 *   defects: string[]}} Mail
 */

const PACKAGES = join(ROOT, 'build-tools/postfix');
const SANDBOX = [
  ...ROOT_RUNS,
  'env',
  '-i',
  'PATH=/usr/sbin:/usr/bin',
  'unshare',
  '--mount',
  '--net',
  '--uts',
  '--ipc',
  '--pid',
  '--kill-child',
];

export const DOMAIN = 'mail.example.com';

/** The usual restrictions, without the usual exceptions for clients on loopback. */
export const STRICT = {
  mynetworks: '',
  smtpd_helo_required: 'yes',
  smtpd_helo_restrictions: 'reject_invalid_helo_hostname, reject_non_fqdn_helo_hostname',
  smtpd_sender_restrictions: 'reject_non_fqdn_sender',
  smtpd_recipient_restrictions: 'reject_non_fqdn_recipient',
  smtpd_relay_restrictions: 'reject_unauth_destination',
  smtpd_data_restrictions: 'reject_unauth_pipelining',
  smtpd_forbid_unauth_pipelining: 'yes',
  smtpd_forbid_bare_newline: 'reject',
  strict_rfc821_envelopes: 'yes',
};

/** The options of a test that needs Postfix. */
export const needsPostfix = () =>
  needs(
    existsSync(join(PACKAGES, 'release')) && runs(...SANDBOX, 'true'),
    'Postfix needs ./do setup, and root or sudo',
  );

export class Postfix {
  #folder = mkdtempSync(join(tmpdir(), 'raftogram-postfix-'));
  #server = createServer((client) => pipeline(client, connect(join(this.#folder, 'shared/smtp')), client, () => {}));
  #taken = new Map();
  #stderr = '';
  #child;
  #exited;
  #responses;

  /** @param {string[]} users those who have a mailbox */
  static async start(users) {
    const postfix = new Postfix();
    await postfix.#start(users).catch(async (error) => {
      await postfix.stop();
      throw error;
    });
    return postfix;
  }

  /** @param {string[]} users */
  async #start(users) {
    for (const name of ['root', 'shared']) mkdirSync(join(this.#folder, name));
    const [program, ...args] = [
      ...SANDBOX,
      'bash',
      join(ROOT, 'tests/integration/lib/postfix.sh'),
      this.#folder,
      PACKAGES,
    ];
    this.#child = spawn(program, args);
    this.#exited = once(this.#child, 'close');
    this.#child.stdin.on('error', () => {}); // #call() reports its end
    this.#child.stderr.on('data', (data) => {
      this.#stderr += data;
    });
    this.#responses = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
    await this.#call('add_users', users);
    await this.configure({});
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    this.port = this.#server.address().port;
    this.url = `smtp://localhost:${this.port}`;
  }

  /**
   * @param {string} method of postfix.py
   * @param {unknown} argument
   */
  async #call(method, argument = null) {
    this.#child.stdin.write(`${JSON.stringify([method, argument])}\n`);
    const { done, value } = await this.#responses.next();
    if (!done) return JSON.parse(value);
    await this.#exited;
    throw new Hopeless(`Postfix has ended: ${this.#stderr.slice(-2000)}`);
  }

  /** @param {object} keys more keys for this section `mail`; a node also needs http.public_url */
  section(keys = {}) {
    return `mail: ${JSON.stringify({ url: this.url, from: 'Chat <chat@example.com>', ...keys })}\n`;
  }

  /**
   * Restarts it, which also ends its connections and resets its rate limits.
   * @param {Record<string, string | number>} settings what differs from the package's main.cf
   */
  configure(settings) {
    return this.#call('configure', settings);
  }

  /** @returns {Promise<string>} */
  log() {
    return this.#call('log');
  }

  /**
   * What has been delivered.
   * @param {string} address
   * @returns {Promise<Mail[]>}
   */
  async to(address) {
    return (await this.#call('mailbox', address.split(/[+@]/)[0])).filter(
      ({ headers }) => headers['x-original-to'] === address,
    );
  }

  /**
   * Waits for the oldest mail to the address that next() has not returned yet.
   * @param {string} address
   * @returns {Promise<Mail>}
   */
  next(address) {
    const index = this.#taken.get(address) ?? 0;
    this.#taken.set(address, index + 1);
    return until(`a mail to ${address}`, async () => (await this.to(address))[index], { every: 100 }).catch(
      async (error) => Promise.reject(new Error(`${error.message}\n${await this.log()}`)),
    );
  }

  async stop() {
    this.#server.close();
    this.#child.stdin.end();
    await this.#exited;
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
