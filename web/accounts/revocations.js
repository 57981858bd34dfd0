// Revokes the sessions that were logged out of. A token stays stored until a node has confirmed that.
import { connect } from '../raftogram.js';
import { isSharedComputer } from '../offline/lease.js';
import { SESSION_KEY } from './session.js';

/** @typedef {import('../raftogram.js').Client} Client */

const KEY = `${SESSION_KEY}/ended`;
const TOKENS_MAX = 20;
const REVOKE_MS = 4000;
const RETRY_MS = 5000;
const STORAGES = /** @type {const} */ (['localStorage', 'sessionStorage']);

/**
 * Returns the tokens in a storage, after `change`.
 * @param {(typeof STORAGES)[number]} name
 * @param {(tokens: string[]) => string[]} [change]
 * @returns {string[]}
 */
function stored(name, change) {
  try {
    const before = window[name].getItem(KEY)?.split(' ') ?? [];
    const tokens = change?.(before).slice(-TOKENS_MAX) ?? before;
    if (tokens.length === 0) window[name].removeItem(KEY);
    else if (change) window[name].setItem(KEY, tokens.join(' '));
    return tokens;
  } catch {
    return []; // full or forbidden
  }
}

/**
 * Revokes a token over a connection of its own.
 * @param {Client} client
 * @param {string} token
 * @returns {Promise<boolean>} whether a node confirmed it in time
 */
function send(client, token) {
  const patienceMs = REVOKE_MS + 3 * client.slackMs; // it takes up to six round trips
  return new Promise((done) => {
    /** @param {boolean} isRevoked */
    const finish = (isRevoked) => {
      revoker.close();
      if (isRevoked) for (const name of STORAGES) stored(name, (tokens) => tokens.filter((other) => other !== token));
      done(isRevoked);
    };
    const revoker = connect([client.url, ...client.nodes.map(({ url }) => url)], {
      followPeers: false,
      connectTimeoutMs: patienceMs,
      getToken: (_, rejectedToken) => {
        if (rejectedToken) finish(true);
        return token;
      },
    });
    const deadline = performance.now() + patienceMs;
    // The client does not repeat Logout, which could then end a newer session. This one has only the one token.
    const attempt = () => {
      revoker.call('Logout', {}, { retry: true, timeoutMs: deadline - performance.now() }).then(
        () => finish(true),
        (error) => {
          if (error.status === 'ABORTED' && performance.now() < deadline) attempt();
          else finish(false);
        },
      );
    };
    attempt();
  });
}

/**
 * Resolves to whether a node has confirmed it in time. On a shared computer the token must not outlive the tab.
 * @param {Client} client
 * @param {string} token
 */
export function revoke(client, token) {
  stored(isSharedComputer() ? 'sessionStorage' : 'localStorage', (tokens) => [...tokens, token]);
  return send(client, token);
}

/** @param {Client} client Revokes the stored tokens whenever a node has greeted it. */
export function resumeRevocations(client) {
  let isRunning = false;
  const resume = async () => {
    if (isRunning || !client.hello?.hasAccounts || !['login', 'open'].includes(client.state)) return;
    isRunning = true;
    const results = await Promise.all(STORAGES.flatMap((name) => stored(name)).map((token) => send(client, token)));
    isRunning = false;
    if (results.includes(false)) setTimeout(resume, RETRY_MS);
  };
  client.on('state', resume);
}
