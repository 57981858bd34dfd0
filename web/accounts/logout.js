// Ends the session in this browser. The document is reloaded, so nothing of the user stays in memory.
import { t, tn } from '../languages/translate.js';
import { confirmed } from '../lib/confirm.js';
import { explainRefusal } from '../lib/errors.js';
import { memory } from '../lib/memory.js';
import { ownRegistration } from '../lib/worker_registration.js';
import { isSharedComputer } from '../offline/lease.js';
import { eraseCopy } from '../offline/vault.js';
import { OutboxStore } from '../compose/outbox_store.js';
import { forgetRegistration, showBadge, unsubscribe } from '../push/push.js';
import { revoke } from './revocations.js';
import { loadSession, removeSession, saveSession, tabNotes, takeClosedLogin } from './session.js';
import { eraseShares } from '../share/shares.js';
import { hasDoubt } from '../store/attempts.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('./session.js').Session} Session */

/**
 * @param {string} [subject] whose data to erase; everybody's if absent
 * @param {(owner: string) => boolean} isKept whose drafts and unsent messages stay, unless the computer is shared
 */
async function erase(subject, isKept = (owner) => memory.isHeld(owner)) {
  const isSpared = (owner = '') => owner !== '' && !isSharedComputer() && isKept(owner);
  memory.erase(subject, isSpared);
  showBadge(0);
  tabNotes.set('erased', 'yes');
  window.history.replaceState(null, '', window.location.pathname); // the fragment names a channel
  await Promise.all([OutboxStore.erase(subject, isSpared), forgetRegistration(), eraseShares(subject !== undefined)]); // the tab may be closed before it reloads
}

/** @param {number} count of the things that a logout would erase before they are sent */
export async function mayDiscard(count) {
  const text = tn(
    '{count} message or change has not been sent, and will be discarded.',
    '{count} messages or changes have not been sent, and will be discarded.',
    count,
  );
  return count === 0 || confirmed({ title: t('Log out?'), text, action: t('Discard and log out') });
}

/**
 * The user logs out: revokes the session and erases all stored data, except what other people have left unsent.
 * @param {Client} client
 * @param {Session} session
 * @param {Session} [next] the session of the account that takes over
 */
export async function logOut(client, session, next) {
  window.dispatchEvent(new Event('logout')); // a call is left while the client can still say so
  client.close();
  eraseCopy();
  memory.release(session.userId);
  const revoked = revoke(client, session.token);
  const erased = erase(undefined, (owner) => owner !== session.userId);
  removeSession(session, 'LOGGED_OUT');
  if (next) saveSession(next);
  await erased;
  const reason = await revoked;
  if (!next) tabNotes.set('ended', reason);
  window.location.reload();
}

/**
 * Keeps a user's drafts and unsent messages for their next login, which sends nothing unasked.
 * @param {string} subject
 */
function hold(subject) {
  memory.hold(subject);
  return OutboxStore.hold(subject, (/** @type {string} */ id) =>
    explainRefusal(t('Not sent.'), t('You were logged out in the meantime.'), hasDoubt(memory, id)),
  );
}

/**
 * A node or another tab has ended the session. After an expiry, or if the user has a new session already,
 * all is kept for that user. After a logout from elsewhere, or somebody else's login, only drafts and unsent messages are.
 * @param {Client} client
 * @param {Session} session
 * @param {string} reason
 */
export async function leaveSession(client, session, reason) {
  client.close();
  eraseCopy();
  if (reason === 'USER_DISABLED') memory.release(session.userId);
  // First, so that a page that is closed meanwhile meets the same refusal again.
  const isReplaced = loadSession()?.userId === session.userId && loadSession()?.token !== session.token;
  if (reason === 'TOKEN_INVALID' && !isReplaced && !isSharedComputer()) await hold(session.userId);
  removeSession(session, reason);
  const next = loadSession();
  if (!next) tabNotes.set('ended', reason);
  if (reason !== 'TOKEN_EXPIRED' && next?.userId !== session.userId) await erase(session.userId);
  window.location.reload();
}

const REGISTRATION_WAIT_MS = 2000; // another tab may be registering the worker

// The service worker's files are erased only after the reload, which needs them if the node is down.
export async function finishLogout() {
  if (takeClosedLogin() && !loadSession()) await erase();
  if (!tabNotes.take('erased') || loadSession()) return;
  showBadge(0);
  await unsubscribe().catch(() => {}); // also if no node has confirmed the logout
  try {
    const registration = await ownRegistration(REGISTRATION_WAIT_MS);
    /** @type {any} */ (globalThis).closeNotices(registration, () => true).catch(() => {}); // from push/shown.js
    await registration?.unregister();
    await caches.delete('raftogram');
  } catch {
    // Without a service worker there is nothing to erase.
  }
}
