// What a line break does in a list and in code.
import { codeIn, withoutCode } from '../markup/typed.js';

/** @typedef {import('../compose/formatting.js').Field} Field */

const ITEM = /^([ >]*)(?:[-*+•]|(\d{1,2})[.)]) /;
const OPEN_CODE = /(?!(?<=[\p{LC}\d])`\p{LC})`.*$/u;

/** @type {(text: string, at: number) => ReturnType<typeof codeIn>['spans'][0] | undefined} */
export const codeAt = (text, at) => codeIn(text).spans.find(({ start, end }) => start < at && at < end);

/** @param {Field} field Whether the cursor is in a block of code, or behind a new fence above one. */
export const isInFence = ({ value, selectionStart: at }) =>
  [value, value.slice(0, at)].some((text) => codeAt(text, at)?.isBlock);

/** @param {Field} field Whether the cursor is in any code, also behind a backtick that is not closed yet, unless that is an apostrophe. */
export const isInCode = (field) =>
  isInFence(field) ||
  Boolean(codeAt(field.value, field.selectionStart)) ||
  OPEN_CODE.test(withoutCode(field.value.slice(0, field.selectionStart)));

/**
 * @param {Field} field
 * @param {string} key a line break or a space, before it is inserted
 * @returns {import('../lib/replacement.js').Replacement | null} what happens instead
 */
export function listStep(field, key) {
  const { value, selectionStart, selectionEnd: end } = field;
  const start = value.slice(0, selectionStart).lastIndexOf('\n') + 1;
  const line = value.slice(start, selectionStart);
  const [marker, lead, digits] = ITEM.exec(line) ?? [];
  if (!marker || isInFence(field)) return null;
  const rest = line.slice(marker.length);
  if (key === ' ') {
    // People type the next marker by habit, and it replaces ours. "- 18. May" stays.
    const isRetyped = start > 0 && (digits ? /^ *(?:[-*+]|\d\d?[.)])$/ : /^ *[-*+•]$/).test(rest);
    return isRetyped ? { start, end, text: `${rest[0] === ' ' ? '' : lead}${rest} ` } : null;
  }
  if (!rest.trim() && (value[end] ?? '\n') === '\n') return { start, end, text: '' };
  return { start: selectionStart, end, text: `\n${marker.replace(/\d+/, String(Number(digits) + 1))}` };
}
