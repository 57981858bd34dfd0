// Reads and writes legal holds. SetHold replaces whatever has the id, so each write looks at the list first.
import { CALL_OPTIONS } from '../lib/forms.js';
import { IRREVERSIBLE_WARNING, held } from '../lib/held_calls.js';
import { isEqual } from '../store/effects.js';
import { t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('../raftogram.js').Methods['ListHolds'][1]['holds'][number]} Hold */

const ID_LENGTH_MAX = 32;
const SUFFIX_LENGTH = 4;
const COUNT_OPTIONS = { ...CALL_OPTIONS, timeoutMs: 60000 }; // it looks at every kept message

/** @param {Client} client */
export async function listHolds(client) {
  /** @type {Hold[]} */
  const holds = [];
  for (;;) {
    const page = await client.call('ListHolds', { afterHoldId: holds.at(-1)?.holdId ?? '' }, CALL_OPTIONS);
    holds.push(...page.holds);
    if (!page.hasMore) return { holds, waitingIds: page.waitingErasureUserIds };
  }
}

/** @type {(client: Client, holdId: string) => Promise<import('../raftogram.js').Methods['GetHold'][1]>} */
export const countHold = (client, holdId) => client.call('GetHold', { holdId }, COUNT_OPTIONS);

/** @type {(client: Client, userId: string) => Promise<boolean>} */
export async function isErasureWaiting(client, userId) {
  const afterHoldId = 'z'.repeat(ID_LENGTH_MAX); // the last possible id, so that no hold is sent
  return (await client.call('ListHolds', { afterHoldId }, CALL_OPTIONS)).waitingErasureUserIds.includes(userId);
}

/** @param {string} name The random end keeps two admins apart who choose the same name at the same time. */
function newId(name) {
  const words = name
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .toLowerCase()
    .match(/[a-z0-9]+/g);
  const stem = (words ?? []).join('-').replace(/^(?![a-z])/, 'hold-');
  const suffix = crypto.getRandomValues(new Uint16Array(1))[0].toString(16).padStart(SUFFIX_LENGTH, '0');
  return `${stem.slice(0, ID_LENGTH_MAX - SUFFIX_LENGTH - 1).replace(/-$/, '')}-${suffix}`;
}

/** @type {(client: Client, hold: Omit<Hold, 'holdId'>) => Promise<void>} */
export async function createHold(client, hold) {
  const { holds } = await held('SetHold', () => listHolds(client));
  const taken = new Set(holds.map(({ holdId }) => holdId));
  let holdId = newId(hold.name);
  while (taken.has(holdId)) holdId = newId(hold.name);
  await client.call('SetHold', { ...hold, holdId }, CALL_OPTIONS);
}

/**
 * Changes or releases a hold, unless another admin has changed it: the user has not agreed to losing their additions.
 * @param {Client} client
 * @param {Hold} shown
 * @param {Omit<Hold, 'holdId'> | null} changed null releases it
 */
export async function replaceHold(client, shown, changed) {
  const { holdId } = shown;
  const { holds } = await held('SetHold', () => listHolds(client), IRREVERSIBLE_WARNING);
  if (!holds.some((hold) => isEqual(hold, shown)))
    throw new Error(t('This hold was changed or released in the meantime. Go back, and open it again.'));
  if (changed) await client.call('SetHold', { ...changed, holdId }, CALL_OPTIONS);
  else await client.call('ReleaseHold', { holdId }, CALL_OPTIONS);
}
