// Stores the session of an account. It is in localStorage, so all tabs share it and it survives reloads. On a shared
// computer, it is in each tab's sessionStorage instead, and the open tabs pass it on.
// `tabNotes` carries small values from one document of a tab to the next.
import { storeTag } from '../languages/choice.js';
import { isSharedComputer } from '../offline/lease.js';

/**
 * @typedef {object} Session
 * @property {string} token
 * @property {string} userId
 * @property {string | number} expiresUnixMs
 * @property {number} [replacedByUnixMs]
 * @property {number} [renewAtUnixMs]
 * @property {boolean} [isRenewed] it continues the session that was stored before
 * @property {{token: string, untilUnixMs: number}} [previous] the token before the last renewal, while it still works
 * @property {string} [dismissedAddress] that the dismissed prompt named; empty if it asked for one
 * @property {string} [offeredEmail] set if single sign-on has confirmed no address: its suggestion, or ''
 */

// Clusters under different path prefixes of one origin must not receive each other's tokens.
const BASE = new URL('../', import.meta.url).pathname;
const KEY = `raftogram.session${BASE === '/' ? '' : BASE}`;
export { KEY as SESSION_KEY };
const NOTE_PREFIX = 'raftogram.note.';
// A browser restores sessionStorage with a closed tab, but drops this cookie when it closes.
const OPEN_COOKIE = 'raftogram.open=1';
const LEFT_KEY = `${KEY}/shared`; // a shared login may have left drafts

/** @type {BroadcastChannel | undefined} */
let channel;
const tabs = () => (channel ??= new BroadcastChannel(KEY));
const hasStayedOpen = () => document.cookie.split('; ').includes(OPEN_COOKIE);

export function sharedText() {
  const text = globalThis.sessionStorage?.getItem(KEY);
  return text && hasStayedOpen() ? text : null;
}

/** @param {string | null} text */
function parse(text) {
  try {
    return JSON.parse(text ?? 'null');
  } catch {
    return null;
  }
}

/** @returns {Session | null} */
export function loadSession() {
  try {
    const stored = parse(sharedText() ?? localStorage.getItem(KEY));
    return typeof stored?.token === 'string' && typeof stored.userId === 'string' ? stored : null;
  } catch {
    return null;
  }
}

/**
 * @param {Session} session
 * @returns {boolean} false if storage is full or forbidden
 */
export function saveSession({
  token,
  userId,
  expiresUnixMs,
  replacedByUnixMs,
  renewAtUnixMs,
  isRenewed,
  previous,
  dismissedAddress,
  offeredEmail,
}) {
  const before = loadSession();
  if (before?.userId !== userId) storeTag('');
  const text = JSON.stringify({
    token,
    userId,
    expiresUnixMs,
    replacedByUnixMs,
    renewAtUnixMs,
    isRenewed,
    previous,
    dismissedAddress,
    offeredEmail,
  });
  try {
    const wasShared = sharedText() !== null;
    const isSameLogin = before !== null && (before.token === token || isRenewed);
    if (isSameLogin ? wasShared : isSharedComputer()) {
      document.cookie = `${OPEN_COOKIE}; path=${BASE}; samesite=strict`;
      sessionStorage.setItem(KEY, text);
      localStorage.setItem(LEFT_KEY, 'true');
      localStorage.removeItem(KEY);
      tabs().postMessage({ text });
    } else {
      localStorage.setItem(KEY, text);
      if (wasShared && before) removeShared(before.token, 'LOGGED_OUT');
    }
    return true;
  } catch {
    return false;
  }
}

/** @type {(token: string, reason: string) => void} */
function removeShared(token, reason) {
  sessionStorage.removeItem(KEY);
  tabs().postMessage({ ended: token, reason });
}

/**
 * Removes the session, unless another tab has replaced it meanwhile.
 * @param {Session} session
 * @param {string} reason passed to the other tabs
 */
export function removeSession({ token }, reason) {
  if (loadSession()?.token !== token) return;
  storeTag(''); // the login screen follows the browser
  if (sharedText()) removeShared(token, reason);
  try {
    localStorage.setItem(KEY, JSON.stringify({ reason }));
  } finally {
    localStorage.removeItem(KEY);
  }
}

/** @returns {boolean} true once, after the closing of the browser has ended a login on a shared computer */
export function takeClosedLogin() {
  try {
    if (localStorage.getItem(LEFT_KEY) === null || hasStayedOpen()) return false;
    localStorage.removeItem(LEFT_KEY);
    sessionStorage.removeItem(KEY);
    return true;
  } catch {
    return false;
  }
}

/** @param {(reason: string) => void} handler called when another tab may have changed the session */
export function watchSession(handler) {
  // A session that another has replaced without a logout, as by single sign-on, has ended like a revoked one.
  const unstated = () => (loadSession() ? 'TOKEN_INVALID' : 'LOGGED_OUT');
  window.addEventListener('storage', ({ key, newValue }) => {
    if (key === KEY || key === null) handler(parse(newValue)?.reason ?? unstated());
  });
  window.addEventListener('pageshow', ({ persisted }) => {
    if (persisted) handler(unstated());
  });
  tabs().onmessage = ({ data: { isWanted, text, ended, reason = 'LOGGED_OUT' } }) => {
    const own = sharedText();
    if (isWanted) {
      if (own) tabs().postMessage({ text: own });
      return;
    }
    if (text) sessionStorage.setItem(KEY, text);
    else if (parse(own)?.token === ended) sessionStorage.removeItem(KEY);
    handler(reason);
  };
  if (!loadSession()) tabs().postMessage({ isWanted: true });
}

export const tabNotes = {
  /** @param {string} name */
  get(name) {
    try {
      return sessionStorage.getItem(NOTE_PREFIX + name) ?? '';
    } catch {
      return '';
    }
  },

  /**
   * @param {string} name
   * @param {string} value '' removes the note
   */
  set(name, value) {
    try {
      if (value) sessionStorage.setItem(NOTE_PREFIX + name, value);
      else sessionStorage.removeItem(NOTE_PREFIX + name);
    } catch {
      // The next document works without it.
    }
  },

  /** @param {string} name */
  take(name) {
    const value = this.get(name);
    this.set(name, '');
    return value;
  },
};
