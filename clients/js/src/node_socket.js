// The WebSocket for Node.js. Unlike the built-in one, ws takes TLS options and shows the bytes of an unfinished frame.
import { Agent } from 'node:https';
// @ts-expect-error: ws has no types of its own.
import WebSocket from 'ws';

const CLOSE_WAIT_MS = 1000;

/** @type {[RegExp, string][]} */
const HINTS = [
  [/^ws:.*Unexpected server response: 400/, 'does this port need https?'],
  [/wrong version number|packet length too long/, 'does this port speak TLS?'],
  [/Parse Error|no application protocol/, "is this the node's HTTP port?"],
];

/** @param {string} url @param {Error} error */
function explain(url, error) {
  const text = `${url}: ${error.message.trim()}`;
  error.message = [text, ...HINTS.filter(([pattern]) => pattern.test(text)).map(([, hint]) => hint)].join('; ');
}

/**
 * @param {import('./index.js').TlsOptions} [tls]
 * @param {import('./client.js').Platform['remotes']} [remotes] is filled in
 */
export function socketClassWith(tls, remotes) {
  const agent = new Agent(); // keeps the TLS sessions for reconnects
  return class extends WebSocket {
    /** @type {(() => void) | null} */
    onprogress = null;

    /** @param {string} url @param {string[]} protocols */
    constructor(url, protocols) {
      super(url, protocols, { agent: url.startsWith('wss:') ? agent : undefined, ...tls, perMessageDeflate: false });
      super.on('error', (/** @type {Error} */ error) => explain(url, error));
      super.once('upgrade', (/** @type {import('node:http').IncomingMessage} */ { socket }) => {
        const { remoteFamily, remoteAddress, remotePort } = socket;
        remotes?.set(url, `${remoteFamily === 'IPv6' ? `[${remoteAddress}]` : remoteAddress}:${remotePort}`);
        // An earlier listener would take the first bytes away from ws.
        super.once('open', () => socket.on('data', () => this.onprogress?.()));
      });
    }

    /** @param {number} [code] */
    close(code) {
      super.close(code);
      // A frozen node never confirms, and ws would keep the process alive for 30 s.
      setTimeout(() => super.terminate(), CLOSE_WAIT_MS).unref();
    }
  };
}
