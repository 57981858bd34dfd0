// Repeats a call that needs a recent login, once the user has confirmed theirs.
import { onDemand } from '../lib/on_demand.js';

const withDialog = onDemand(() => import('./confirm_login.js'), {
  sheet: new URL('../lib/dialogs.css', import.meta.url),
});

/** @param {import('../raftogram.js').Client} client whose `call` then asks in place */
export function askForRecentLogin(client) {
  const call = /** @type {(...args: any[]) => Promise<any>} */ (client.call.bind(client));
  client.call = /** @type {typeof call} */ (...args) =>
    call(...args).catch(async (error) => {
      /** @type {Promise<boolean> | undefined} */
      let isConfirmed;
      if (error.reason === 'LOGIN_NOT_RECENT')
        await withDialog(({ confirmLogin }) => {
          isConfirmed = confirmLogin(client);
        });
      if (!(await isConfirmed)) throw error;
      return call(...args);
    });
}
