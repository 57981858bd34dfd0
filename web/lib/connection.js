// Lets a view wait for the connection, and say so.
import { DEFER_MS, actions, isTransient, isUnreachable } from '../store/actions.js';
import { watch } from '../store/effects.js';
import { tab } from '../store/state.js';
import { make, setText } from './dom.js';
import { t } from '../languages/translate.js';

export const WAITING = t('Waiting for a connection…');
export const QUEUED = t('This is saved once you are connected.');
const WAITERS_MAX = 100; // beyond it the oldest fails

/** @type {((isConnected: boolean) => void)[]} */
const waiters = [];
const isUsable = () => tab.isConnected && tab.connection.shown !== 'quorum';

watch(isUsable, (isBack) => {
  if (isBack) for (const wake of waiters.splice(0)) wake(true);
});

/** @param {HTMLElement} note says QUEUED, and is removed once no change waits. The queue reports a refusal. */
export function queuedNote(note = make('span', {}, QUEUED)) {
  const stop = watch(
    () => actions.deferredCount === 0,
    () => {
      note.remove();
      stop();
    },
    false,
  );
  return note;
}

/**
 * Resolves to undefined without a connection, or if the response is late. The caller then uses what the tab knows.
 * @template Result
 * @param {() => Promise<Result>} read
 * @returns {Promise<Result | undefined>}
 */
export const promptly = (read) =>
  new Promise((resolve, reject) => {
    if (!isUsable()) {
      resolve(undefined);
      return;
    }
    const timer = setTimeout(() => resolve(undefined), DEFER_MS);
    read()
      .then(resolve, (error) => (isUnreachable(error) ? resolve(undefined) : reject(error)))
      .finally(() => clearTimeout(timer));
  });

/**
 * Runs `read` once there is a connection, and again if it fails for the lack of one.
 * @template Result
 * @param {HTMLElement | null} status says so meanwhile
 * @param {() => Promise<Result>} read
 * @returns {Promise<Result>}
 */
export async function whenConnected(status, read) {
  for (let mustWait = !tab.isConnected; ; mustWait = !isUsable()) {
    if (mustWait) {
      const before = status?.textContent === WAITING ? '' : status?.textContent;
      if (status) setText(status, WAITING);
      const isBack = await new Promise((wake) => {
        if (waiters.push(wake) > WAITERS_MAX) waiters.shift()?.(false);
      });
      if (!isBack) throw Object.assign(new Error('too many views wait'), { reason: 'NOT_CONNECTED' }); // not translated: shown by its reason
      if (status?.textContent === WAITING) setText(status, before);
    }
    const { disconnectedAtMs } = tab;
    try {
      return await read();
    } catch (/** @type {any} */ error) {
      const isCutOff = !isUsable() || tab.disconnectedAtMs !== disconnectedAtMs;
      if (!isCutOff || !isTransient(error) || error.reason === 'CANCELLED' || status?.isConnected === false)
        throw error;
    }
  }
}
