// Who is online. Nothing announces a change, so the caller polls for the people whom it shows.
import { directory } from './directory.js';

const ASKED_MAX = 1000; // the limit of GetOnline
const KNOWN_MAX = 5000;

/** @type {Map<string, {isOnline: boolean | undefined, askedAtMs: number}>} the least recently asked first */
const known = new Map();

/**
 * Returns undefined while it is not known.
 * @param {string} userId
 */
export const isOnline = (userId) => known.get(userId)?.isOnline;

/**
 * Asks about those who were not asked about within `freshMs`, in one call.
 * @param {string[]} wanted
 * @param {number} freshMs
 * @returns {Promise<boolean>} whether there were any
 */
export async function askOnline(wanted, freshMs) {
  const askedAtMs = performance.now();
  const userIds = [...new Set(wanted)]
    .filter((userId) => askedAtMs - (known.get(userId)?.askedAtMs ?? -Infinity) >= freshMs)
    .slice(0, ASKED_MAX);
  if (userIds.length === 0) return false;
  for (const userId of userIds) {
    const entry = { isOnline: isOnline(userId), askedAtMs };
    known.delete(userId);
    known.set(userId, entry);
  }
  for (const userId of known.keys()) {
    if (known.size <= KNOWN_MAX) break;
    known.delete(userId);
  }
  const response = await directory.client?.call('GetOnline', { userIds }).catch(() => undefined);
  const online = response && new Set(response.userIds);
  for (const userId of userIds) {
    const entry = known.get(userId);
    if (entry?.askedAtMs === askedAtMs) entry.isOnline = online?.has(userId);
  }
  return true;
}
