// Lets a view wait for the connection, and say so.
import { isTransient } from '../store/actions.js';
import { watch } from '../store/effects.js';
import { tab } from '../store/state.js';
import { setText } from './dom.js';

export const WAITING = 'Waiting for a connection…';
const WAITERS_MAX = 100; // beyond it the oldest fails

/** @type {((isConnected: boolean) => void)[]} */
const waiters = [];
const isUsable = () => tab.isConnected && tab.connection.shown !== 'quorum';

watch(isUsable, (isBack) => { if (isBack) for (const wake of waiters.splice(0)) wake(true); });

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
      const isBack = await new Promise((wake) => { if (waiters.push(wake) > WAITERS_MAX) waiters.shift()?.(false); });
      if (!isBack) throw Object.assign(new Error('too many views wait'), { reason: 'NOT_CONNECTED' });
      if (status?.textContent === WAITING) setText(status, before);
    }
    const { disconnectedAtMs } = tab;
    try {
      return await read();
    } catch (/** @type {any} */ error) {
      const isCutOff = !isUsable() || tab.disconnectedAtMs !== disconnectedAtMs;
      if (!isCutOff || !isTransient(error) || error.reason === 'CANCELLED' || status?.isConnected === false) throw error;
    }
  }
}
