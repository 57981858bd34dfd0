// The organization's retention policy, as this tab has last read it. The cluster does not announce a change.
import { signal } from '../store/effects.js';
import { session, tab } from '../store/state.js';

/** @typedef {import('./ages.js').Policies} Policies */

/** Undefined until a node has told it. */
export const policies = signal(/** @type {Policies | undefined} */ (undefined));

/**
 * A failure leaves what is known.
 * @param {import('../raftogram.js').Client} client
 */
export async function refreshPolicies(client) {
  if (!session.hello?.hasAccounts || tab.isLocked) return;
  const known = policies.value;
  const fresh = await client.call('GetRetentionPolicy', {}).catch(() => known);
  if (policies.value === known) policies.value = fresh;
}
