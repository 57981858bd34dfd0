// What is being written before the cursor that can be completed: a command, an emoji, a person or a channel.
import { shortCodeAt } from '../markup/emoji.js';
import { begunReference, storedMentionAt } from '../references.js';
import { isInCode } from '../writing/lines.js';
import { begunCommand } from './typed_words.js';

/**
 * @typedef {object} Begun
 * @property {string} sign in ASCII
 * @property {string} text what follows it
 * @property {number} at the place of the sign
 * @property {boolean} isAsked whether it can mean nothing but a wish to complete, so that Enter may do that
 */

const UNSPACED = String.raw`[\p{scx=Han}\p{scx=Hiragana}\p{scx=Katakana}\p{sc=Hangul}\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Myanmar}]`;
const ENDS_UNSPACED = new RegExp(`${UNSPACED}$`, 'u');
const STEM = new RegExp(String.raw`^(?:\p{sc=Han}{1,2}|${UNSPACED}{2})`, 'u');
const NAME_MAX = 16; // characters that are tried as a name
const SHORT_CODE = /:([a-z0-9+][a-z0-9_+-]{1,61})$/i;
const ENDS_IN_SYNTAX = /[$#@&%=+|^<{/\\:.\w-]$/; // as in $@, ${#list}, a@b, 12:30 and ::1
const ENDS_IN_PROSE = /[\w./:-]$/; // may be syntax, or as in hi.@ann, @bob/@ann and :tada::tada:
const ENDS_IN_MARK = /(?:^|[\s\u2060])[*_~]+$/;
const ENDS_IN_ADDRESS = /(?::\/\/|www\.)[!-~]*$/;

/** @param {string} text Input methods type ASCII in full width. */
const narrowed = (text) => text.replace(/[！-～]/g, (wide) => String.fromCharCode(wide.charCodeAt(0) - 0xfee0));

/** @param {string} text */
function begunShortCode(text) {
  const [whole, name] = SHORT_CODE.exec(text.slice(-64)) ?? [];
  return whole ? { sign: ':', text: name, at: text.length - whole.length } : null;
}

/** @type {(before: string, sign: string) => boolean} Whether a name with this sign would be a mention or an emoji there. */
const isRead = (before, sign) =>
  Boolean(
    sign === ':'
      ? shortCodeAt(`${before}:a:`, before.length)
      : sign === '@' && storedMentionAt(`${before}@a`, before.length, { userIds: ['a'], isEveryone: false }),
  );

/**
 * @param {import('./formatting.js').Field} field
 * @returns {Begun | null}
 */
export function begunAt(field) {
  const { value, selectionStart, selectionEnd } = field;
  const typed = selectionStart === selectionEnd ? narrowed(value.slice(0, selectionStart)) : '';
  // What may stand before a sign is decided below.
  const begun =
    begunCommand(typed) ?? begunShortCode(typed) ?? begunReference(typed.replace(/[^](?=[@#][^@#]*$)/, ' '));
  if (!begun) return null;
  const { sign, text, at } = begun;
  const before = value.slice(Math.max(0, at - 200), at);
  const isAfterUnspaced = ENDS_UNSPACED.test(before) && /[\p{L}\p{M}]$/u.test(before);
  const isInWord = sign !== '@' && /[\p{L}\p{M}\p{N}]$/u.test(before) && !isAfterUnspaced;
  const isAfterLabel = sign !== ':' && /\p{L}:$/u.test(before); // as in cc:@ann
  const mayBeSyntax = ENDS_IN_SYNTAX.test(before) && !ENDS_IN_MARK.test(before) && !isAfterLabel;
  const isSyntax = mayBeSyntax && !(ENDS_IN_PROSE.test(before) && isRead(before, sign));
  if (isInWord || isSyntax || ENDS_IN_ADDRESS.test(before) || isInCode(field)) return null;
  // "結果:ok" and "port :80" are more often meant as they are.
  const isInDoubt = mayBeSyntax || (sign !== '@' && (isAfterUnspaced || isAfterLabel));
  return { ...begun, isAsked: /\p{L}|^\+1$/u.test(text) && !isInDoubt };
}

/**
 * The parts of `text` that may be a name, the longest first. Without spaces, nothing shows where the name in "田中さん" ends.
 * @param {string} text
 */
export function namesIn(text) {
  const stem = STEM.exec(text)?.[0];
  const characters = [...text].slice(0, NAME_MAX);
  const parts = stem ? characters.map((_, i) => characters.slice(0, characters.length - i).join('')) : [];
  return [...new Set([text, ...parts.filter((part) => stem && part.startsWith(stem))])];
}
