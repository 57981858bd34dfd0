// A real SMTP relay on loopback: Debian's aiosmtpd. Python's email package reads its mails.
import { spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { needs, runs } from './needs.mjs';

const PYTHON = '/usr/bin/python3'; // the one that has Debian's packages
const PATIENCE_MS = 30_000;

/** The options of a test that needs a relay. */
export const needsRelay = () => needs(runs(PYTHON, '-c', 'import aiosmtpd'), 'python3-aiosmtpd is not installed');

/** The code in a mail's link: `name` is "invite" or "confirm". */
export const codeIn = (mail, name) => mail.text.match(new RegExp(`#${name}=([^&\\s]+)`))[1];

// A mail: {sender, recipients, connection, isTls, isAuthenticated, headers (by lower-case names), headerNames, subject,
// from: {name, address}, types, text, html, defects, longestLine, greeting, parameters (of MAIL FROM), isAscii}.
export class Relay extends EventEmitter {
  mails = []; // all that it has accepted
  ruled = []; // {at, to} of each command that a rule has refused or stalled; at DATA also the mail's contents
  #taken = new Set();

  // options: tls ("starttls" or "implicit") with the files cert and key; login ("USER:PASSWORD"); port;
  // isRaw (mails are not parsed, which is cheaper); those of behave().
  static async start(options = {}) {
    const relay = new Relay();
    relay.setMaxListeners(0);
    relay.process = spawn(
      PYTHON,
      ['-B', '-W', 'ignore', fileURLToPath(new URL('relay.py', import.meta.url)), JSON.stringify(options)],
      { stdio: ['pipe', 'pipe', 'inherit'] },
    );
    relay.exited = once(relay.process, 'exit');
    createInterface({ input: relay.process.stdout }).on('line', (line) => {
      const { event, ...fields } = JSON.parse(line);
      if (event === 'mail') relay.mails.push(fields);
      if (event === 'ruled') relay.ruled.push(fields);
      relay.emit(event, fields);
    });
    [{ port: relay.port }] = await once(relay, 'listening', { signal: AbortSignal.timeout(PATIENCE_MS) });
    relay.url = `${options.tls === 'implicit' ? 'smtps' : 'smtp'}://127.0.0.1:${relay.port}`;
    return relay;
  }

  /** The section `mail`, with more keys. A node also needs http.public_url. */
  section(keys = {}) {
    return `mail: ${JSON.stringify({ url: this.url, from: 'Chat <chat@example.com>', ...keys })}\n`;
  }

  // Replaces the rules: {at: "EHLO", "STARTTLS", "MAIL", "RCPT", "DATA" or "QUIT", to (a part of the address), reply, times}. One without
  // a reply stalls until it is replaced.
  async rule(...rules) {
    this.process.stdin.write(`${JSON.stringify(rules)}\n`);
    await once(this, 'rules');
  }

  /**
   * Replaces the relay's habits, and resets its counts. The limits replace those of the profile.
   * @param {{extensions?: string[], profile?: 'microsoft' | 'google' | 'ses', connections?: number, rate?: number,
   *   window?: number, quota?: number, logins?: number, sender?: string}} habits `rate` mails in `window` seconds
   */
  async behave(habits = {}) {
    this.process.stdin.write(`${JSON.stringify(habits)}\n`);
    await once(this, 'rules');
  }

  to(address) {
    return this.mails.filter((mail) => mail.recipients.includes(address));
  }

  /** Waits for the oldest mail to the address that next() has not returned yet. */
  async next(address) {
    const mail = await this.#until(
      'mail',
      () => this.to(address).find((each) => !this.#taken.has(each)),
      `mail to ${address}`,
    );
    this.#taken.add(mail);
    return mail;
  }

  /** Waits until a rule has refused or stalled a mail to the address. */
  untilRuled(address) {
    return this.#until('ruled', () => this.ruled.find(({ to }) => to === address), `attempt for ${address}`);
  }

  async #until(event, find, what) {
    const signal = AbortSignal.timeout(PATIENCE_MS);
    while (!find())
      await once(this, event, { signal }).catch(() => Promise.reject(new Error(`the relay got no ${what}`)));
    return find();
  }

  async stop() {
    this.process.kill('SIGKILL');
    await this.exited;
  }
}
