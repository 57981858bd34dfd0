// The organization's retention policy, as this tab has last read it. WatchChannels announces a change.
import { signal } from '../store/effects.js';
import { session, tab } from '../store/state.js';

/** @typedef {import('./ages.js').Policies} Policies */

/** Undefined until a node has told it. */
export const policies = signal(/** @type {Policies | undefined} */ (undefined));

let reads = 0; // only the latest one counts

/**
 * A failure leaves what is known.
 * @param {import('../raftogram.js').Client} client
 */
export async function refreshPolicies(client) {
  if (!session.hello?.hasAccounts || tab.isLocked) return;
  reads += 1;
  const read = reads;
  const fresh = await client.call('GetRetentionPolicy', {}, { retry: true }).catch(() => policies.value);
  if (read === reads) policies.value = fresh;
}
