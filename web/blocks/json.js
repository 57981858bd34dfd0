// Reads an app's JSON, in which any member may be missing or have another type.
//
// Read all of an app's content through these functions, and never use an app's id as a DOM id.

/** @typedef {Record<string, any>} Json */

const BASE32 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567';

/**
 * @param {unknown} value
 * @returns {value is Json}
 */
export const isObject = (value) => typeof value === 'object' && value !== null && !Array.isArray(value);

/** @type {(value: unknown) => any[]} */
export const listOf = (value) => (Array.isArray(value) ? value : []);

/** @type {(value: unknown) => Json[]} */
export const objectsOf = (value) => listOf(value).filter(isObject);

/** @type {(value: unknown) => string} */
export const stringOf = (value) => (typeof value === 'string' || typeof value === 'number' ? String(value) : '');

/** @type {(value: unknown) => string} Takes a text object or a string. */
export const textOf = (value) => stringOf(isObject(value) ? value.text : value);

/** @type {<Row>(table: Record<string, Row>, key: unknown) => Row | undefined} */
export const rowOf = (table, key) => (typeof key === 'string' && Object.hasOwn(table, key) ? table[key] : undefined);

/** @type {(text?: string) => Json} */
export function parseObject(text = '') {
  try {
    const value = JSON.parse(text);
    return isObject(value) ? value : {};
  } catch {
    return {};
  }
}

/** @type {(id: unknown) => string} Decodes one of Slack's ids, as frontends/slack/ids.c does. Any other is ours already. */
export function ownId(id) {
  const text = stringOf(id);
  if (!/^[UBSCDGF][A-Z2-7]{2,410}$/.test(text)) return text;
  const bytes =
    [...text.slice(1)]
      .map((digit) => BASE32.indexOf(digit).toString(2).padStart(5, '0'))
      .join('')
      .match(/.{1,8}/g) ?? [];
  if (bytes[bytes.length - 1].length < 8 && !/^0{1,4}$/.test(bytes.pop() ?? '')) return text;
  const decoded = new TextDecoder().decode(Uint8Array.from(bytes, (bits) => parseInt(bits, 2)));
  return /[\p{Cc}\ufffd]/u.test(decoded) ? text : decoded;
}
