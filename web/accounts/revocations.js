// Revokes the sessions that were logged out of. A token stays stored until a node has confirmed that.
import { connect } from '../raftogram.js';
import { isSharedComputer } from '../offline/lease.js';
import { SESSION_KEY } from './session.js';

/** @typedef {import('../raftogram.js').Client} Client */

const KEY = `${SESSION_KEY}/ended`;
const TOKENS_MAX = 20;
const REVOKE_MS = 4000;
const RETRY_MS = 5000;

/**
 * Returns the stored tokens, after `change`.
 * @param {(tokens: string[]) => string[]} [change]
 * @returns {string[]}
 */
function stored(change) {
  try {
    const before = localStorage.getItem(KEY)?.split(' ') ?? [];
    const tokens = change?.(before).slice(-TOKENS_MAX) ?? before;
    if (tokens.length === 0) localStorage.removeItem(KEY);
    else if (change) localStorage.setItem(KEY, tokens.join(' '));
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
      if (isRevoked) stored((tokens) => tokens.filter((other) => other !== token));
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
 * Resolves to the reason for the login screen. A shared computer keeps no token, which the next person could read.
 * @param {Client} client
 * @param {string} token
 */
export async function revoke(client, token) {
  const isKept = !isSharedComputer() && stored((tokens) => [...tokens, token]).length > 0;
  if (await send(client, token)) return 'LOGGED_OUT';
  return isKept ? 'REVOKING' : 'NOT_REVOKED';
}

/** @param {Client} client Revokes the stored tokens whenever a node has greeted it. */
export function resumeRevocations(client) {
  let isRunning = false;
  const resume = async () => {
    if (isRunning || !client.hello?.hasAccounts || !['login', 'open'].includes(client.state)) return;
    isRunning = true;
    const results = await Promise.all(stored().map((token) => send(client, token)));
    isRunning = false;
    if (results.includes(false)) setTimeout(resume, RETRY_MS);
  };
  client.on('state', resume);
}
