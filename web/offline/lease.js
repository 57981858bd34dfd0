// The permission to keep an offline copy, and the key that encrypts it. It is in localStorage among the account's other
// values, so a logout removes it at once and for all tabs.
import { newClientMessageId } from '../raftogram.js';
import { DAY_MS } from '../lib/times.js';

/**
 * @typedef {object} Lease
 * @property {number} version of the stored form; a copy of another version is erased
 * @property {string} key
 * @property {string} clusterId
 * @property {number} connectedMs when a node last accepted the session
 * @property {number} seenMs the latest time that the clock has shown since
 */

const VERSION = 1; // raise it when a tail or a persisted slice changes its shape: a copy is never converted
const AWAY_MAX_MS = 30 * DAY_MS;
const CLOCK_SLACK_MS = 3600_000;
const WRITE_PAUSE_MS = 600_000; // each write wakes the other tabs
const SHARED_KEY = 'raftogram.sharedComputer';

/** Each path prefix of an origin has its own copy. */
export const NAME = `copy${new URL('../', import.meta.url).pathname}`;

/** @param {string} userId */
const keyOf = (userId) => `raftogram.@${encodeURIComponent(userId)}/${NAME}`;

/**
 * @template Result
 * @param {() => Result} use
 */
function unlessDenied(use) {
  try {
    return use();
  } catch {
    return null;
  }
}

const sharing = () => unlessDenied(() => localStorage.getItem(SHARED_KEY));

export const isSharedComputer = () => sharing() === 'true';

/** Also true from the end of the sharing to the next single sign-on: the provider may still know the last person. */
export const wasSharedComputer = () => sharing() !== null;

/** @param {boolean} isShared */
export function setSharedComputer(isShared) {
  unlessDenied(() => localStorage.setItem(SHARED_KEY, isShared ? 'true' : 'formerly'));
}

export function noteSignOn() {
  if (!isSharedComputer()) unlessDenied(() => localStorage.removeItem(SHARED_KEY));
}

/**
 * @param {string} userId
 * @param {string} clusterId
 * @returns {Lease | null}
 */
export function loadLease(userId, clusterId) {
  const lease = unlessDenied(() => JSON.parse(localStorage.getItem(keyOf(userId)) ?? ''));
  return lease?.version === VERSION && lease.clusterId === clusterId && /^[0-9a-f]{32}$/.test(lease.key) ? lease : null;
}

/**
 * A clock that was set back could extend the copy's life without end.
 * @param {Lease} lease
 */
export const isCurrent = ({ connectedMs, seenMs }) =>
  Date.now() - connectedMs < AWAY_MAX_MS && Date.now() > seenMs - CLOCK_SLACK_MS;

/**
 * Records the time. Only a connection creates or extends a lease.
 * @param {string} userId
 * @param {string} clusterId
 * @param {boolean} isConnected
 */
export function touchLease(userId, clusterId, isConnected) {
  const [lease, now] = [loadLease(userId, clusterId), Date.now()];
  const age = isConnected ? Math.abs(now - (lease?.connectedMs || 0)) : now - (lease?.seenMs ?? now);
  if (age < WRITE_PAUSE_MS) return;
  const next = {
    version: VERSION,
    key: newClientMessageId(),
    clusterId,
    ...lease,
    seenMs: now,
    ...(isConnected && { connectedMs: now }),
  };
  unlessDenied(() => localStorage.setItem(keyOf(userId), JSON.stringify(next)));
}

/** Of every account. */
export function removeLeases() {
  for (const key of unlessDenied(() => Object.keys(localStorage)) ?? []) {
    if (key.replace(/^raftogram\.@[^/]*\//, '') === NAME) localStorage.removeItem(key);
  }
}
