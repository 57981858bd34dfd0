// Which addresses a client uses, and which of them may get its token.
import { socketUrl } from '../../../web/raftogram.js';

const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/;

/**
 * Returns the WebSocket URL. The path of an http or https address is a proxy's prefix, unless the address is a page's.
 * @param {import('./index.js').Address} address
 * @param {boolean} hasTls the scheme of a bare host:port
 */
export function urlOf(address, hasTls) {
  if (typeof address !== 'string' && !(address instanceof URL)) return socketUrl(address);
  const text = String(address);
  const url = new URL(text.includes('://') ? text : `${hasTls ? 'https' : 'http'}://${text}`);
  if (!/^(http|ws)s?:$/.test(url.protocol)) throw new TypeError(`${text}: use http, https, ws or wss`);
  if (hasTls && !isEncrypted(url)) throw new TypeError(`${text}: the option tls needs https or wss`);
  if (url.protocol.startsWith('ws')) return socketUrl(url);
  return `${url.protocol.replace('http', 'ws')}//${url.host}${url.pathname.replace(/\/*$/, '/ws')}`;
}

/** @param {URL} url */
const isEncrypted = (url) => url.protocol === 'https:' || url.protocol === 'wss:';

/** @param {string} url */
const keepsSecrets = (url) => isEncrypted(new URL(url)) || LOOPBACK.test(new URL(url).hostname);

/**
 * Returns whether a WebSocket URL leads directly to the member with this address.
 * @param {string} url
 * @param {string} [httpAddr]
 */
export function isAddressOf(url, httpAddr) {
  const given = new URL(url);
  try {
    const own = new URL(`${given.protocol}//${httpAddr}/ws`);
    const isLocal =
      [given, own].some(({ hostname }) => hostname === 'localhost') &&
      [given, own].every(({ hostname }) => LOOPBACK.test(hostname));
    return given.port === own.port && given.pathname === own.pathname && (isLocal || given.hostname === own.hostname);
  } catch {
    return false;
  }
}

// Decides which of the members' addresses a client uses beside the given ones.
export class AddressPolicy {
  #given;
  #remotes;
  #allowsPlaintext;
  #followsPeers;
  #hasSecret = false;

  /**
   * @param {string[]} given
   * @param {import('./index.js').Options} options
   * @param {import('./client.js').Platform['remotes']} [remotes]
   */
  constructor(given, { followPeers, allowPlaintextToken }, remotes) {
    this.#given = given;
    this.#remotes = remotes;
    this.#allowsPlaintext = allowPlaintextToken;
    this.#followsPeers = followPeers === true;
  }

  /** Call it before a token or password is used. @param {string[]} urls all that the client knows */
  requireSecrecy(urls) {
    if (this.#allowsPlaintext) return;
    this.#hasSecret = true;
    const exposed = urls.find((url) => !keepsSecrets(url));
    if (exposed)
      throw new TypeError(`${exposed} would get credentials without TLS: use https, or set allowPlaintextToken`);
  }

  /** @param {{url: string, httpAddr: string, peers: import('./client.js').Peer[]}} member */
  accepts({ url, httpAddr, peers }) {
    const isGiven = (/** @type {string} */ address) =>
      this.#given.some((given) => isAddressOf(given, address) || this.#remotes?.get(given) === address);
    // It stays true when the given members are replaced.
    this.#followsPeers ||= peers.some((peer) => isGiven(peer.httpAddr));
    return this.#followsPeers && !isGiven(httpAddr) && (!this.#hasSecret || keepsSecrets(url));
  }
}
