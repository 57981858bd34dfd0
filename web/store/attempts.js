// The ids of the writes of which an attempt may have been stored. A refusal says nothing about an earlier attempt that
// got no response. An id is noted before its attempt leaves, so another tab or the next page knows of it too.

/** @typedef {{attempts: string[]}} Attempts the account's storage, which its tabs share */

const ATTEMPTS_MAX = 400; // the oldest are forgotten
const UNANSWERED = '?'; // follows the id of a write that no later refusal clears

/** @type {(storage: Attempts, id: string) => boolean} */
export const hasDoubt = (storage, id) => storage.attempts.some((other) => other.startsWith(id));

/** @type {(storage: Attempts, id: string) => void} */
export function clearDoubt(storage, id) {
  if (hasDoubt(storage, id)) storage.attempts = storage.attempts.filter((other) => !other.startsWith(id));
}

/** @type {(storage: Attempts, note: string) => void} */
function add(storage, note) {
  if (!storage.attempts.includes(note)) storage.attempts = [...storage.attempts, note].slice(-ATTEMPTS_MAX);
}

/**
 * Returns a function for the attempt's error, which returns whether the write is in doubt. An earlier attempt that
 * another tab has seen refused in the meantime does not count.
 * @type {(storage: Attempts, id: string) => (error: {outcomeUnknown?: boolean}) => boolean}
 */
export function beginAttempt(storage, id) {
  const isRepeat = hasDoubt(storage, id);
  add(storage, id);
  return ({ outcomeUnknown }) => {
    if (outcomeUnknown) add(storage, id + UNANSWERED);
    if (!isRepeat && !storage.attempts.includes(id + UNANSWERED)) clearDoubt(storage, id);
    return hasDoubt(storage, id);
  };
}
