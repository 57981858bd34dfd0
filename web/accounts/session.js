// Stores the session of an account. It is in localStorage, so all tabs share it and it survives reloads.
// `tabNotes` carries small values from one document of a tab to the next.
import { storeTag } from '../languages/choice.js';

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
const NOTE_PREFIX = 'raftogram.note.';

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
    const stored = parse(localStorage.getItem(KEY));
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
  if (loadSession()?.userId !== userId) storeTag('');
  try {
    localStorage.setItem(
      KEY,
      JSON.stringify({
        token,
        userId,
        expiresUnixMs,
        replacedByUnixMs,
        renewAtUnixMs,
        isRenewed,
        previous,
        dismissedAddress,
        offeredEmail,
      }),
    );
    return true;
  } catch {
    return false;
  }
}

/**
 * Removes the session, unless another tab has replaced it meanwhile.
 * @param {Session} session
 * @param {string} reason passed to the other tabs
 */
export function removeSession({ token }, reason) {
  if (loadSession()?.token !== token) return;
  storeTag(''); // the login screen follows the browser
  try {
    localStorage.setItem(KEY, JSON.stringify({ reason }));
  } finally {
    localStorage.removeItem(KEY);
  }
}

/** @param {(reason: string) => void} handler called when another tab may have changed the session */
export function watchSession(handler) {
  window.addEventListener('storage', ({ key, newValue }) => {
    if (key === KEY || key === null) handler(parse(newValue)?.reason ?? 'LOGGED_OUT');
  });
  window.addEventListener('pageshow', ({ persisted }) => {
    if (persisted) handler('LOGGED_OUT');
  });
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
