// Repeats a call that needs a recent login, once the user has confirmed theirs.
import { onDemand } from '../lib/on_demand.js';

const withDialog = onDemand(() => import('./confirm_login.js'), {
  sheet: new URL('../lib/dialogs.css', import.meta.url),
});

/** @param {import('../raftogram.js').Client} client whose `call` then asks in place */
export function askForRecentLogin(client) {
  const call = /** @type {(method: string, params?: object, options?: any) => Promise<any>} */ (
    client.call.bind(client)
  );
  /** @type {Promise<boolean> | null} calls that fail together share one dialog */
  let asked = null;
  const ask = async () => {
    let isConfirmed = Promise.resolve(false);
    await withDialog(({ confirmLogin }) => {
      isConfirmed = confirmLogin(client);
    });
    return isConfirmed;
  };
  client.call = /** @type {typeof call} */ (method, params, options) =>
    call(method, params, options).catch(async (error) => {
      if (error.reason !== 'LOGIN_NOT_RECENT') throw error;
      asked ??= ask().finally(() => {
        asked = null;
      });
      if (!(await asked)) throw error;
      return call(method, params, options);
    });
}
