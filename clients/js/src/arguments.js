// Checks for arguments that JavaScript would otherwise take for the defaults.

/**
 * Destructuring finds no options in a string or a number, so the call would go ahead without them. `false`, as
 * from `isUrgent && {timeoutMs}`, means none.
 * @template T
 * @param {T} options
 * @param {string} usage
 */
export function checked(options, usage) {
  if (
    options === undefined ||
    options === null ||
    options === false ||
    (typeof options === 'object' && !Array.isArray(options))
  )
    return options;
  throw new TypeError(`expected an object, as in ${usage}`);
}

/** @param {string | string[]} ids */
export const listOf = (ids) => (typeof ids === 'string' ? [ids] : ids);

/** @param {import('./index.js').Json | undefined} value */
export const jsonOf = (value) => (value && typeof value === 'object' ? JSON.stringify(value) : value);
