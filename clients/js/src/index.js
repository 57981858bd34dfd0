// The entry point for browsers and bundlers. Node.js gets node.js.
import { requireObject } from '../../../web/client/requests.js';
import { Client } from './client.js';

export {
  ConnectionError,
  RaftogramError,
  RpcError,
  Status,
  base64FromBytes,
  isPassing,
  newClientMessageId,
  payloadBytes,
  socketUrl,
} from '../../../web/raftogram.js';
export { AccessLostError, ClusterChangedError, CursorTrimmedError } from './errors.js';

/** @type {import('./client.js').Platform} */
const BROWSER = {
  seesProgress: false,
  probeAfterMs: 2000,
  async sha256(bytes) {
    const subtle = /** @type {any} */ (globalThis).crypto?.subtle;
    if (!subtle) throw new TypeError('reply() needs a page that is served over https or from localhost');
    return new Uint8Array(await subtle.digest('SHA-256', bytes));
  },
};

/** @type {typeof import('./index.js').connect} */
export function connect(addresses = /** @type {any} */ (globalThis).location, options = {}) {
  if (requireObject(options, 'connect(addresses, {token})').tls)
    throw new TypeError('the option tls needs Node.js: a browser uses its own certificates');
  // The pages of many users are better spread over all nodes.
  return new Client(addresses, { preferLeader: false, ...options }, BROWSER);
}
