// The options of connect(), and their defaults.

/**
 * @typedef {{nodeId: string, httpAddr: string, isReplica?: boolean}} Peer
 * @typedef {(peer: {url: string, httpAddr: string, peers: Peer[], isKnown: boolean}) => boolean} PeerFilter
 *
 * @typedef {object} Hooks
 * @property {typeof WebSocket} WebSocket the constructor; by default the global one
 * @property {typeof fetch} [fetch] for files; by default the global one, or XMLHttpRequest for a browser's uploads
 * @property {import('../raftogram.js').Options['getToken']} [getToken] for nodes that want to know who calls. The reason
 *   is TOKEN_MISSING, TOKEN_INVALID, TOKEN_EXPIRED, USER_DISABLED, or TOKEN_EXPIRING a minute before the end.
 *
 * @typedef {typeof DEFAULTS & Hooks} Options
 */

const DEFAULTS = {
  clusterId: '', // refuse any other cluster; if empty, taken from the first hello
  followPeers: true, // also use the nodes that hello names
  /** @type {PeerFilter} */
  acceptsPeer: ({ isKnown }) => !isKnown, // whether to use this one of them
  rejectionsMax: Infinity, // after this many rejected tokens in a row, all that waits fails
  failsWithoutToken: false, // it also does if getToken throws before it has returned any token
  connectTimeoutMs: 5000, // from the attempt to hello; it grows after a timeout, and on a slow link
  compress: false, // ask for large responses to be compressed
  readsEarly: false, // send waiting reads and subscriptions with Authenticate, before the event `identity`
  adaptsTimeouts: false, // add `slackMs` to every timeout
  callTimeoutMs: 15000, // how long a call may wait for a connection and its answer
  sendTimeoutMs: 30000, // how long send() keeps trying
  stallMs: 20000, // an upload or download that makes no progress for this long is tried again
  finishMs: 0, // an upload has this much longer after its last byte, for a proxy that scans or buffers it
  attemptTimeoutMs: 12000, // one attempt of a repeated call; a node answers within 10 s
  answerPatienceMs: 11000, // a node that leaves a call unanswered for this long is replaced by another
  backoffMinMs: 100,
  backoffMaxMs: 5000,
  repeatMaxMs: 1000, // longest pause between two attempts of one call
  stableMs: 5000, // a connection or subscription that lived as long resets its backoff
  quorumPatienceMs: 4000, // after this long without a quorum another node is used
  quorumPatienceMaxMs: 30000,
  callsMax: 1000, // calls that wait or are in flight, and as many sends
  queueBytesMax: 16 * 1024 * 1024, // total size of each kind, in UTF-16 units
  random: Math.random,
};

/** @param {import('../raftogram.js').Options} given */
export function withDefaults(given) {
  const options = /** @type {Options} */ ({ ...DEFAULTS, ...given });
  options.WebSocket ??= globalThis.WebSocket;
  if (!options.WebSocket) throw new TypeError('no WebSocket here: pass one as an option, such as that of package ws');
  return options;
}
