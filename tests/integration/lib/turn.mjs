// A small TURN client (RFC 8656) over UDP, TCP or TLS.
import { createHash, createHmac, randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, isIPv6 } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { until } from './cluster.mjs';

/**
 * @typedef {{host: string, port: number}} Address
 * @typedef {{username: string, credential: string}} Credentials
 * @typedef {[type: number, value: Buffer]} Attribute
 * @typedef {{code: number, attributes: Map<number, Buffer>, packet: Buffer}} Response `code` is 0 for success.
 * @typedef {{data: Buffer, from?: Address, channel?: number}} Received
 */

export const METHOD = { binding: 1, allocate: 3, refresh: 4, permission: 8, channelBind: 9, send: 0x16, data: 0x17 };
export const ATTRIBUTE = {
  username: 0x06,
  integrity: 0x08,
  error: 0x09,
  channel: 0x0c,
  lifetime: 0x0d,
  peer: 0x12,
  data: 0x13,
  realm: 0x14,
  nonce: 0x15,
  relayed: 0x16,
  transport: 0x19,
  mapped: 0x20,
};
/** @type {Attribute} */
export const WANTS_UDP = [ATTRIBUTE.transport, Buffer.of(17, 0, 0, 0)];

const COOKIE = Buffer.of(0x21, 0x12, 0xa4, 0x42);
const HEADER_BYTES = 20;
const INTEGRITY_BYTES = 24; // with its header
const CHANNEL_MIN = 0x4000;
const RETRANSMIT_MS = 250;

const padded = (/** @type {number} */ size) => (size + 3) & ~3;
const pair = (/** @type {number} */ a, /** @type {number} */ b) => Buffer.of(a >> 8, a, b >> 8, b);

/**
 * An attribute, or ChannelData.
 * @param {number} type
 * @param {Buffer} value
 */
export const tagged = (type, value) => Buffer.concat([pair(type, value.length), value], 4 + padded(value.length));

/** @param {Buffer} key @param {Buffer} text */
const signatureOf = (key, text) => createHmac('sha1', key).update(text).digest();

/**
 * @param {number} type
 * @param {Attribute[]} attributes
 * @param {Buffer} [key]
 */
export function encode(type, attributes, key) {
  const body = Buffer.concat(attributes.map(([name, value]) => tagged(name, value)));
  const length = body.length + (key ? INTEGRITY_BYTES : 0);
  const message = Buffer.concat([pair(type, length), COOKIE, randomBytes(12), body]);
  return key ? Buffer.concat([message, tagged(ATTRIBUTE.integrity, signatureOf(key, message))]) : message;
}

/** @param {Buffer} packet @returns {Response} */
function decode(packet) {
  const attributes = new Map();
  for (let at = HEADER_BYTES; at < packet.length;) {
    const size = packet.readUInt16BE(at + 2);
    attributes.set(packet.readUInt16BE(at), packet.subarray(at + 4, at + 4 + size));
    at += 4 + padded(size);
  }
  const error = attributes.get(ATTRIBUTE.error);
  return { code: error ? error[2] * 100 + error[3] : 0, attributes, packet };
}

/** @param {Address} peer With an IPv4 address. @returns {Attribute} */
function peerAttribute({ host, port }) {
  const ip = host.split('.').map((part, i) => Number(part) ^ COOKIE[i]);
  return [ATTRIBUTE.peer, Buffer.concat([pair(1, port ^ COOKIE.readUInt16BE()), Buffer.from(ip)])];
}

/** @param {Response} message @param {number} type @returns {Address} An IPv6 address has 16 decimal parts. */
export function addressOf({ attributes, packet }, type) {
  const value = attributes.get(type);
  if (!value) throw new Error(`the message has no attribute ${type}`);
  const ip = value.subarray(4).map((byte, i) => byte ^ packet[4 + i]);
  return { host: ip.join('.'), port: value.readUInt16BE(2) ^ COOKIE.readUInt16BE() };
}

export class TurnClient {
  /** @type {Received[]} What peers have sent. */
  received = [];
  /** @type {Map<string, Response>} By transaction. */
  responses = new Map();
  /** @type {Address} */
  relayed = { host: '', port: 0 };
  isClosed = false;
  /** @type {Buffer} */
  nonce = Buffer.alloc(0);
  /** @type {Buffer} */
  #realm = Buffer.alloc(0);
  /** @type {Buffer} */
  #unread = Buffer.alloc(0);

  /**
   * @param {string} transport udp, tcp or tls
   * @param {Address} server
   * @param {Credentials} credentials
   * @param {{from?: string} & import('node:tls').ConnectionOptions} [options] `from` is a local address, for UDP.
   */
  static async open(transport, server, credentials, { from, ...tls } = {}) {
    if (transport === 'udp') {
      const socket = createSocket(isIPv6(server.host) ? 'udp6' : 'udp4');
      await once(socket.bind(0, from ?? (isIPv6(server.host) ? '::1' : '127.0.0.1')), 'listening');
      socket.connect(server.port, server.host);
      await once(socket, 'connect');
      return new TurnClient(socket, credentials);
    }
    const socket = transport === 'tls' ? connectTls({ ...server, ...tls }) : connect(server);
    await once(socket, transport === 'tls' ? 'secureConnect' : 'connect');
    return new TurnClient(socket.setNoDelay(), credentials);
  }

  /**
   * @param {import('node:dgram').Socket | import('node:net').Socket} socket
   * @param {Credentials} credentials
   */
  constructor(socket, credentials) {
    this.socket = socket;
    this.credentials = credentials;
    /** @type {import('node:events').EventEmitter} */
    const events = socket;
    events.on('message', (packet) => this.#receive(packet));
    events.on('data', (bytes) => this.#read(bytes));
    events.on('error', () => {});
    events.on('close', () => (this.isClosed = true));
  }

  /** @param {Buffer} bytes */
  #read(bytes) {
    this.#unread = Buffer.concat([this.#unread, bytes]);
    while (this.#unread.length >= 4) {
      const headerBytes = this.#unread.readUInt16BE() >= CHANNEL_MIN ? 4 : HEADER_BYTES;
      const size = headerBytes + padded(this.#unread.readUInt16BE(2));
      if (this.#unread.length < size) return;
      this.#receive(this.#unread.subarray(0, size));
      this.#unread = this.#unread.subarray(size);
    }
  }

  /** @param {Buffer} packet */
  #receive(packet) {
    const type = packet.readUInt16BE();
    if (type >= CHANNEL_MIN) {
      this.received.push({ channel: type, data: packet.subarray(4, 4 + packet.readUInt16BE(2)) });
      return;
    }
    const message = decode(packet);
    const data = message.attributes.get(ATTRIBUTE.data);
    if (data) this.received.push({ from: addressOf(message, ATTRIBUTE.peer), data });
    else this.responses.set(packet.toString('hex', 8, HEADER_BYTES), message);
  }

  /** @param {Buffer} bytes */
  write(bytes) {
    if ('send' in this.socket) this.socket.send(bytes);
    else this.socket.write(bytes);
  }

  /** Sends a request, over UDP repeatedly, until it has a response. @param {Buffer} packet @returns {Promise<Response>} */
  async exchange(packet) {
    const id = packet.toString('hex', 8, HEADER_BYTES);
    this.responses.delete(id);
    this.write(packet);
    const timer = 'send' in this.socket ? setInterval(() => this.write(packet), RETRANSMIT_MS) : undefined;
    try {
      return await until('a response of the relay', () => this.responses.get(id), { every: 1 });
    } finally {
      clearInterval(timer);
    }
  }

  get #key() {
    const { username, credential } = this.credentials;
    return createHash('md5').update(`${username}:${this.#realm}:${credential}`).digest();
  }

  /** @param {number} method @param {Attribute[]} attributes */
  sign(method, attributes) {
    /** @type {Attribute[]} */
    const identity = [
      [ATTRIBUTE.username, Buffer.from(this.credentials.username)],
      [ATTRIBUTE.realm, this.#realm],
      [ATTRIBUTE.nonce, this.nonce],
    ];
    return encode(method, [...attributes, ...identity], this.#key);
  }

  /** Gets the realm and a nonce. */
  async greet() {
    const { attributes } = await this.exchange(encode(METHOD.allocate, [WANTS_UDP]));
    this.#realm = attributes.get(ATTRIBUTE.realm) ?? this.#realm;
    this.nonce = attributes.get(ATTRIBUTE.nonce) ?? this.nonce;
  }

  /** Sends a signed request, and checks the signature of a success. @param {number} method @param {Attribute[]} attributes */
  async request(method, attributes = []) {
    if (this.nonce.length === 0) await this.greet();
    const response = await this.exchange(this.sign(method, attributes));
    const signature = signatureOf(this.#key, response.packet.subarray(0, -INTEGRITY_BYTES));
    const isSigned = response.attributes.get(ATTRIBUTE.integrity)?.equals(signature);
    if (response.code === 0 && !isSigned) throw new Error('the response is not signed');
    return response;
  }

  /** Returns the error code, or 0. So do the next three. */
  async allocate() {
    const response = await this.request(METHOD.allocate, [WANTS_UDP]);
    if (response.code === 0) this.relayed = addressOf(response, ATTRIBUTE.relayed);
    return response.code;
  }

  /** @param {number} seconds Below 65536. */
  async refresh(seconds = 600) {
    return (await this.request(METHOD.refresh, [[ATTRIBUTE.lifetime, pair(0, seconds)]])).code;
  }

  /** @param {Address[]} peers */
  async permit(...peers) {
    return (await this.request(METHOD.permission, peers.map(peerAttribute))).code;
  }

  /** @param {number} channel @param {Address} peer */
  async bind(channel, peer) {
    return (await this.request(METHOD.channelBind, [[ATTRIBUTE.channel, pair(channel, 0)], peerAttribute(peer)])).code;
  }

  /** @param {Address | number} to A peer, or a channel. @param {string | Buffer} data */
  send(to, data) {
    const bytes = Buffer.from(data);
    if (typeof to === 'number') this.write(tagged(to, bytes));
    else this.write(encode(METHOD.send, [peerAttribute(to), [ATTRIBUTE.data, bytes]]));
  }

  /** Waits for the next packet from a peer. @returns {Promise<Received>} */
  next() {
    return until('a relayed packet', () => this.received.shift(), { every: 1 });
  }

  close() {
    if (this.isClosed) return;
    this.isClosed = true;
    if ('send' in this.socket) this.socket.close();
    else this.socket.destroy();
  }
}
