// The length of a recording, as people read it.

/** @param {number} ms Returns such as 0:07. */
export function clock(ms) {
  const seconds = Math.round(ms / 1000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
}

/** @param {{durationMs?: number}} recording It never seems to be empty. */
export const lengthOf = ({ durationMs = 0 }) => clock(Math.max(durationMs, 1000));
