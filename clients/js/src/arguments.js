// Arguments that may be given in two forms.

/** @param {string | string[]} ids */
export const listOf = (ids) => (typeof ids === 'string' ? [ids] : ids);

/** @param {import('./index.js').Json | undefined} value */
export const jsonOf = (value) => (value && typeof value === 'object' ? JSON.stringify(value) : value);
