// Where a client can connect: the addresses that it was given, and those that the nodes name.

const URLS_MAX = 64;

/**
 * @typedef {import('./connection.js').Hello} Hello
 *
 * @typedef {object} Node
 * @property {string} url
 * @property {string} nodeId
 * @property {boolean} isGiven
 * @property {boolean} [isReplica]
 * @property {boolean} [isSettling] the browser is choosing a client certificate for it
 */

/**
 * Returns the WebSocket address for user input: http://host:port, host:port, ws://host/ws, or the location of the page.
 * @param {import('../raftogram.js').Address} address
 */
export function socketUrl(address) {
  const text = typeof address === 'object' ? address.href : String(address);
  const url = new URL(/^[a-z]+:\/\//i.test(text) ? text : `ws://${text}`);
  const isSecure = url.protocol === 'https:' || url.protocol === 'wss:';
  const path = /^wss?:$/.test(url.protocol) && url.pathname !== '/' ? url.pathname : '/ws';
  return `${isSecure ? 'wss' : 'ws'}://${url.host}${path}`;
}

/**
 * Returns '' for an address that nobody could call.
 * @param {string} address
 * @param {string} [base]
 */
function validSocketUrl(address, base) {
  try {
    return socketUrl(new URL(address, base));
  } catch {
    return '';
  }
}

export class Nodes {
  /** @type {Node[]} */
  all;
  #position = 0;
  #options;

  /**
   * @param {import('../raftogram.js').Address[]} addresses
   * @param {import('./options.js').Options} options
   */
  constructor(addresses, options) {
    const urls = addresses.map(socketUrl).slice(0, URLS_MAX);
    if (urls.length === 0) throw new TypeError('connect() needs an address');
    this.all = [...new Set(urls)].map((url) => ({ url, nodeId: '', isGiven: true }));
    this.#options = options;
  }

  get current() {
    return this.all[this.#position];
  }

  // Whoever names a read replica wants to keep connections off the voters.
  get wantsReplica() {
    return this.all.some((node) => node.isGiven && node.isReplica);
  }

  /** @param {number} steps from the current node */
  after(steps) {
    return this.all[(this.#position + steps) % this.all.length];
  }

  advance() {
    this.#position = (this.#position + 1) % this.all.length;
  }

  /**
   * Returns whether the current node has changed.
   * @param {string} url
   */
  choose(url) {
    const position = this.all.findIndex((node) => node.url === url);
    if (position < 0 || position === this.#position) return false;
    this.#position = position;
    return true;
  }

  /**
   * True if the connection evidently passes a reverse proxy: it uses the cluster's public URL, a path prefix, or TLS
   * that the node does not serve itself.
   * @param {Hello} hello
   */
  isProxied(hello) {
    return this.#hidesPeers(hello) || new URL(this.current.url).pathname !== '/ws';
  }

  /**
   * The nodes' own addresses are of no use at the public URL. Nor behind a proxy with TLS: the nodes then serve plain
   * http, which a page loaded over https may not use.
   * @param {Hello} hello
   */
  #hidesPeers({ publicUrl, hasTls }) {
    const { url } = this.current;
    if (url.startsWith('wss:') && !hasTls) return true;
    return url === validSocketUrl('ws', publicUrl?.replace(/^http/, 'ws'));
  }

  /** @param {Hello} hello of the current node */
  learnPeers(hello) {
    const { peers = [], hasTls } = hello;
    const here = this.current;
    here.isReplica = peers.some(({ nodeId, isReplica }) => isReplica && nodeId === here.nodeId);
    if (!this.#options.followPeers || this.#hidesPeers(hello)) return;
    const kept = this.all.filter((node) => node.isGiven || node === here);
    const learnt = [];
    for (const { nodeId, httpAddr, isReplica } of peers) {
      const url = httpAddr && validSocketUrl(`${hasTls ? 'wss' : 'ws'}://${httpAddr}`);
      if (!url || kept.length + learnt.length >= URLS_MAX) continue;
      const isKnown = kept.some((node) => node.url === url || (nodeId && node.nodeId === nodeId));
      const isAccepted = this.#options.acceptsPeer({ url, httpAddr, peers, isKnown });
      if (isAccepted && url !== here.url) learnt.push({ url, nodeId, isGiven: false, isReplica });
    }
    this.all = [...kept, ...this.#shuffled(learnt)];
    this.#position = this.all.indexOf(here);
  }

  /**
   * Each client has an order of its own, so that the clients of a dead node spread over the others.
   * @param {Node[]} nodes
   */
  #shuffled(nodes) {
    const isLast = (/** @type {Node} */ node) => this.wantsReplica && !node.isReplica;
    return nodes
      .map((node) => ({ node, rank: this.#options.random() + (isLast(node) ? 1 : 0) }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ node }) => node);
  }
}
