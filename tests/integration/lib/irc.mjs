// An IRC client that sends lines as they are given, and parses what it receives.
import assert from 'node:assert/strict';
import { connect as connectTcp } from 'node:net';
import { connect as connectTls } from 'node:tls';

const PATIENCE_MS = Number(process.env.RAFTOGRAM_PATIENCE_MS ?? 40000);
const SASL_PIECE_BYTES = 400;
const SASL_RESULTS = ['902', '903', '904', '905', '906', '907'];
const END_OF_WELCOME = ['376', '422'];
const TAG_ESCAPES = { ':': ';', s: ' ', r: '\r', n: '\n' };

/** Every capability except `sasl`, which `register` requests when it logs in. */
export const ALL_CAPS = [
  'server-time',
  'message-tags',
  'echo-message',
  'batch',
  'labeled-response',
  'draft/chathistory',
  'draft/read-marker',
  'draft/message-redaction',
];

/** Returns `{raw, tags, source, nick, command, params, text}`, where `text` is the last parameter. */
export function parseLine(raw) {
  const [, tagText, source, command, rest] =
    /^(?:@(\S+) )?(?::(\S+) )?(\S+)(.*)$/s.exec(raw) ?? assert.fail(`malformed line: ${raw}`);
  const tags = Object.fromEntries(
    (tagText?.split(';') ?? []).map((tag) => {
      const [, key, value] = /^([^=]*)=?(.*)$/s.exec(tag);
      return [key, value.replace(/\\(.?)/gs, (_, escaped) => TAG_ESCAPES[escaped] ?? escaped)];
    }),
  );
  const trailingAt = rest.indexOf(' :');
  const params = (trailingAt < 0 ? rest : rest.slice(0, trailingAt)).split(' ').filter(Boolean);
  if (trailingAt >= 0) params.push(rest.slice(trailingAt + 2));
  return { raw, tags, source, nick: source?.split('!')[0], command, params, text: params.at(-1) };
}

// A pattern is a command, an array of commands, a regular expression for the whole line, or a function of the line.
function matches(line, pattern) {
  if (typeof pattern === 'function') return pattern(line);
  if (pattern instanceof RegExp) return pattern.test(line.raw);
  return [pattern].flat().includes(line.command);
}

export class IrcClient {
  /** Every line received so far. `next`, `readThrough`, `sync` and `ask` consume them in order; `of` and `seen` do not. */
  lines = [];

  isClosed = false;

  #consumed = 0;

  #pings = 0;

  #partial = Buffer.alloc(0);

  #waiters = new Set();

  // options: tls (the options of tls.connect, such as `{ca}`), localAddress, answersPings
  constructor(address, { tls, localAddress, answersPings = true } = {}) {
    const [, host, port] = /^(.*):(\d+)$/.exec(address);
    const options = { host, port: Number(port), localAddress };
    this.answersPings = answersPings;
    this.socket = (tls ? connectTls({ ...options, ...tls }) : connectTcp(options)).setNoDelay();
    this.socket.on('data', (data) => this.#receive(data));
    this.socket.on('error', (error) => {
      this.error = error;
    });
    this.socket.on('close', () => {
      this.isClosed = true;
      this.#wake();
    });
  }

  /** Connects and registers. Takes the options of the constructor and of `register`. */
  static async open(address, nick, options = {}) {
    const client = new IrcClient(address, options);
    await client.register(nick, options);
    return client;
  }

  /** Resolves to the lines of the welcome. options: caps, pass, sasl (a password or token for `nick`), realName */
  async register(nick, { caps = [], pass, sasl, realName = nick } = {}) {
    const wanted = sasl === undefined ? caps : [...caps, 'sasl'];
    if (wanted.length > 0) this.send('CAP LS 302');
    if (pass !== undefined) this.send(`PASS :${pass}`);
    this.send(`NICK ${nick}`, `USER user 0 * :${realName}`);
    if (wanted.length > 0) {
      await this.requestCaps(wanted);
      if (sasl !== undefined) {
        const result = await this.authenticate(nick, sasl);
        assert.equal(result.command, '903', result.raw);
      }
      this.send('CAP END');
    }
    const welcome = await this.readThrough(END_OF_WELCOME);
    this.nick = welcome.find(({ command }) => command === '001').params[0];
    return welcome;
  }

  async requestCaps(caps) {
    this.send(`CAP REQ :${caps.join(' ')}`);
    const response = await this.next(({ command, params }) => command === 'CAP' && ['ACK', 'NAK'].includes(params[1]));
    assert.equal(response.params[1], 'ACK', response.raw);
  }

  /** Runs SASL PLAIN. Resolves to the line with the result: 903 for success. */
  async authenticate(user, password, authorizationId = '') {
    this.send('AUTHENTICATE PLAIN');
    const challenge = await this.next(['AUTHENTICATE', ...SASL_RESULTS]);
    if (challenge.command !== 'AUTHENTICATE') return challenge;
    const encoded = Buffer.from(`${authorizationId}\0${user}\0${password}`).toString('base64');
    for (let at = 0; at <= encoded.length; at += SASL_PIECE_BYTES) {
      this.send(`AUTHENTICATE ${encoded.slice(at, at + SASL_PIECE_BYTES) || '+'}`);
    }
    return this.next(SASL_RESULTS);
  }

  /** Sends lines, which may be buffers, in one write. */
  send(...lines) {
    this.socket.write(Buffer.concat(lines.flatMap((line) => [Buffer.from(line), Buffer.from('\r\n')])));
  }

  /** Resolves to the first truthy result of `probe`, which runs whenever lines arrive. Fails if the connection closes first. */
  until(what, probe) {
    return new Promise((resolve, reject) => {
      const settle = (action, value) => {
        clearTimeout(timer);
        this.#waiters.delete(check);
        action(value);
      };
      const fail = (why) =>
        settle(
          reject,
          new Error(
            `${why} waiting for ${what}. The last lines:\n${this.lines
              .slice(-15)
              .map(({ raw }) => raw)
              .join('\n')}`,
          ),
        );
      const check = () => {
        try {
          const value = probe();
          if (value) settle(resolve, value);
          else if (this.isClosed) fail(`closed (${this.error?.code ?? 'no error'}) while`);
        } catch (error) {
          settle(reject, error);
        }
      };
      const timer = setTimeout(fail, PATIENCE_MS, 'timed out');
      this.#waiters.add(check);
      check();
    });
  }

  /** All matching lines so far. */
  of(pattern) {
    return this.lines.filter((line) => matches(line, pattern));
  }

  /** Waits until a matching line has arrived, however long ago. */
  seen(pattern) {
    return this.until(String(pattern), () => this.lines.find((line) => matches(line, pattern)));
  }

  /** Consumes and returns the lines up to and including the next match. */
  readThrough(pattern) {
    let at = this.#consumed;
    return this.until(String(pattern), () => {
      while (at < this.lines.length && !matches(this.lines[at], pattern)) at += 1;
      if (at === this.lines.length) return null;
      const lines = this.lines.slice(this.#consumed, at + 1);
      this.#consumed = at + 1;
      return lines;
    });
  }

  /** Returns the next match, and skips the lines before it. */
  async next(pattern) {
    return (await this.readThrough(pattern)).at(-1);
  }

  /** Sends a PING. Consumes and returns the lines before its PONG, which follows the responses to all earlier commands. */
  async sync() {
    this.#pings += 1;
    const token = `sync-${this.#pings}`;
    this.send(`PING ${token}`);
    return (await this.readThrough(({ command, text }) => command === 'PONG' && text === token)).slice(0, -1);
  }

  /** Skips what has arrived so far, sends commands, and returns what arrives until they are done. */
  async ask(...lines) {
    await this.sync();
    this.send(...lines);
    return this.sync();
  }

  /** Resolves to the lines up to the end of the names. */
  join(channel) {
    this.send(`JOIN ${channel}`);
    return this.readThrough('366');
  }

  /** Waits until the server has closed the connection. */
  closed() {
    return this.until('the connection to close', () => this.isClosed);
  }

  close() {
    this.socket.destroy();
  }

  #receive(data) {
    let rest = Buffer.concat([this.#partial, data]);
    for (let end = rest.indexOf('\r\n'); end >= 0; end = rest.indexOf('\r\n')) {
      const line = parseLine(rest.toString('utf8', 0, end));
      this.lines.push(line);
      if (line.command === 'PING' && this.answersPings) this.send(`PONG :${line.text}`);
      rest = rest.subarray(end + 2);
    }
    this.#partial = rest;
    this.#wake();
  }

  #wake() {
    for (const check of [...this.#waiters]) check();
  }
}
