// Finds out what stands between the page and its node, when one kind of request fails. A browser does not say why a
// WebSocket or an import has failed, so this asks for the document, whose right response is known.
import { tab } from '../store/state.js';
import { sentences, t } from '../languages/translate.js';

/** @typedef {'' | 'login' | 'address' | 'cookies' | 'socket' | 'request'} Obstacle '': none is known */

const PROBE_MS = 20000;
const OWN_DOCUMENT = 'id="load-error"';
const ELSEWHERE = t('Try another network, or tell an admin.');

/** @type {Record<string, string>} */
export const OBSTACLES = {
  login: t('A proxy or this network asks you to log in.'),
  address: t('The server rejects this page’s address. Ask an admin to check http.public_url.'),
  cookies: t('This site’s cookies are too large. Delete them, or tell an admin.'),
  socket: sentences(t('The server responds, but a proxy or firewall blocks WebSockets.'), ELSEWHERE),
  request: sentences(t('A proxy or firewall blocks some requests.'), ELSEWHERE),
};

/** @type {Record<number, Obstacle>} by the status of a response that is not the document; 0 is a redirect */
const BY_STATUS = {
  0: 'login',
  200: 'login',
  401: 'login',
  403: 'login',
  421: 'address',
  431: 'cookies',
  511: 'login',
};

/** @type {(path: string, request: RequestInit) => Promise<{status: number, text: string}>} The status is -1 without a response. */
const probe = (path, request) =>
  fetch(path, { ...request, redirect: 'manual', signal: AbortSignal.timeout(PROBE_MS) })
    .then(async (response) => ({ status: response.status, text: await response.text() }))
    .catch(() => ({ status: -1, text: '' }));

/**
 * @param {Obstacle} ifServed the result if the document arrives
 * @returns {Promise<Obstacle>}
 */
async function probeDocument(ifServed) {
  if (!navigator.onLine) return '';
  // The service worker does not keep this name, and learns from the response that it must not hide a login.
  const { status, text } = await probe('index.html', { cache: 'no-cache', headers: { accept: 'text/html' } });
  return text.includes(OWN_DOCUMENT) ? ifServed : (BY_STATUS[status] ?? '');
}

/**
 * For a WebSocket that has failed. A node checks the origin of a POST by the same rule.
 * @returns {Promise<Obstacle>}
 */
export async function probeSocket() {
  const found = await probeDocument('socket');
  if (found !== 'socket') return found;
  const { status, text } = await probe('raftogram.v1.Accounts/GetLoginOptions', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '{}',
    referrerPolicy: 'same-origin', // with none, a browser may send the origin "null"
  });
  if (text.includes('allowed_origins')) return 'address';
  return status < 0 || status >= 500 ? '' : found;
}

/** @type {Promise<Obstacle> | undefined} shared by the requests that fail together */
let running;

/**
 * Has the page say what is in the way, and resolves to those words, or to ''.
 * @param {boolean} [isRefused] a request got a response that was not the node's
 */
export async function reportObstacle(isRefused = false) {
  running ??= probeDocument('request').finally(() => {
    running = undefined;
  });
  const found = await running;
  if (!found || (found === 'request' && !isRefused)) return '';
  if (found !== 'request' || !tab.obstacle) tab.obstacle = found;
  return OBSTACLES[found];
}
