// The ids of the writes of which an attempt may have been stored. A refusal says nothing about an earlier attempt that
// got no response. An id is noted before its attempt leaves, so another tab or the next page knows of it too.

/** @typedef {{attempts: string[]}} Attempts the account's storage, which its tabs share */

export const ATTEMPTS_MAX = 200; // the oldest are forgotten

/** @type {(storage: Attempts, id: string, isInDoubt: boolean) => void} */
export function setDoubt(storage, id, isInDoubt) {
  const { attempts } = storage;
  if (attempts.includes(id) === isInDoubt) return;
  storage.attempts = isInDoubt ? [...attempts, id].slice(-ATTEMPTS_MAX) : attempts.filter((other) => other !== id);
}

/**
 * Returns a function for the attempt's error, which returns whether the write is in doubt. An earlier attempt that
 * another tab has seen end in the meantime does not count.
 * @type {(storage: Attempts, id: string) => (error: {outcomeUnknown?: boolean}) => boolean}
 */
export function beginAttempt(storage, id) {
  const isRepeat = storage.attempts.includes(id);
  setDoubt(storage, id, true);
  return ({ outcomeUnknown = false }) => {
    const isInDoubt = outcomeUnknown || (isRepeat && storage.attempts.includes(id));
    setDoubt(storage, id, isInDoubt);
    return isInDoubt;
  };
}
