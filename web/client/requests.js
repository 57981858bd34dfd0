// Checks the arguments of a call and encodes them, before anything is sent.
import { ConnectionError, Status } from './errors.js';

export const BATCHED_VALUES_MAX = 100; // in the JSON of one message; one that has more goes alone
const VALUES_MAX = 2 ** 17 - 100; // of a request: what a node parses, less the frame's own
const DEPTH_MAX = 2000; // likewise

/** @param {string} message */
const invalidError = (message) => new ConnectionError(message, Status.INVALID_ARGUMENT, 'INVALID_FIELD');

/**
 * Destructuring finds no options in a string or a number, so the call would go ahead without them. `false`, as from
 * `isUrgent && {timeoutMs}`, means none.
 * @template T
 * @param {T} value
 * @param {string} usage
 */
export function requireObject(value, usage) {
  const isAbsent = value == null || value === false;
  if (isAbsent || (typeof value === 'object' && !Array.isArray(value))) return value;
  throw new TypeError(`expected an object, as in ${usage}`);
}

/** @param {any} value @param {number} depth */
function countValues(value, depth) {
  if (typeof value !== 'object' || value === null) return 1;
  if (depth > DEPTH_MAX) throw invalidError(`the request is nested deeper than ${DEPTH_MAX} levels`);
  let count = 2;
  for (const key of Object.keys(value)) {
    if (key.includes('\0')) throw invalidError('the name of a field has a NUL character');
    count += countValues(value[key], depth + 1);
  }
  return count;
}

/**
 * JSON.stringify escapes a surrogate only if it is unpaired.
 * @param {string} json
 */
const hasLoneSurrogate = (json) => json.includes('\\ud') && /\\ud[89a-f]/.test(json.replaceAll('\\\\', ''));

/**
 * Throws for what a node cannot parse: the error that comes back has no id, so the request, and the sends behind it,
 * would wait until their deadlines.
 * @param {unknown} params
 */
export function encode(params) {
  let json;
  try {
    json = JSON.stringify(params);
  } catch (/** @type {any} */ error) {
    throw invalidError(`the request has no JSON form: ${error?.message}`);
  }
  if (json === undefined) throw invalidError('the request has no JSON form');
  if (hasLoneSurrogate(json)) {
    throw invalidError('a string has half of a character (a lone surrogate), as after slice() in an emoji');
  }
  // Only a long text can have many values or levels.
  const needsCount = json.length > 2 * BATCHED_VALUES_MAX || json.includes('\\u0000');
  const values = needsCount ? countValues(params, 0) : 0;
  if (values > VALUES_MAX) throw invalidError(`the request has more than ${VALUES_MAX} values`);
  return { json, values };
}

/**
 * JSON drops undefined and functions, and turns NaN into null, so a node would store an empty message.
 * @param {any} message
 */
export function checkContent(message) {
  const { text, payload, kind, fileIds } = message;
  if (text != null && typeof (text.toJSON?.() ?? text) !== 'string') {
    throw invalidError(`text must be a string, not of type ${typeof text}`);
  }
  if (payload != null && typeof payload !== 'string') {
    throw invalidError('payload must be a string in base64, or for send() a Uint8Array');
  }
  const isMissing = text == null && payload == null && ('text' in message || 'payload' in message);
  const needsContent = kind !== 'DELETE' && !fileIds?.length;
  if (isMissing && needsContent) throw invalidError("the message's text or payload is undefined or null");
}

/**
 * Checks the messages of a call, if its method sends any.
 * @param {string} method
 * @param {any} params
 */
export function checkMessages(method, params) {
  if (method === 'SendMessage') checkContent(Object(params));
  if (method === 'SendMessages' && Array.isArray(params?.messages)) {
    params.messages.forEach((/** @type {unknown} */ message) => checkContent(Object(message)));
  }
}
