// What the formatting buttons do to the text of the message box. Each one also removes its own marks.
import { t } from '../languages/translate.js';

/** @typedef {{value: string, selectionStart: number, selectionEnd: number}} Field */
/** @typedef {import('../lib/replacement.js').Replacement} Replacement */

/**
 * A mark must touch its word, so the white space at the ends of a selection is left out.
 * @param {Field} field
 */
function selectionOf({ value, selectionStart, selectionEnd }) {
  const selected = value.slice(selectionStart, selectionEnd);
  const start = selectionEnd - selected.trimStart().length;
  const inner = selected.trim();
  return { start, end: start + inner.length, inner };
}

/**
 * @param {Field} field
 * @param {string} mark
 * @returns {Replacement}
 */
export function wrap(field, mark) {
  const { start, end, inner } = selectionOf(field);
  const { length } = mark;
  const hasBefore = field.value.slice(0, start).endsWith(mark);
  const hasAfter = field.value.startsWith(mark, end);
  if (hasBefore && hasAfter) return { start: start - length, end: end + length, text: inner, from: 0 };
  if (hasAfter && inner === '') return { start, end: end + length, text: mark }; // the marked words end here
  if (inner === '') return { start, end, text: mark + mark, from: length, to: length };
  // Marks end with their line.
  const lines = inner.split('\n');
  const isMarked = lines.every(
    (line) => line.trim() === '' || (line.trim().startsWith(mark) && line.trim().endsWith(mark)),
  );
  const text = lines
    .map((line) =>
      line.replace(/\S(?:.*\S)?/, (words) => (isMarked ? words.slice(length, -length) : mark + words + mark)),
    )
    .join('\n');
  return lines.length > 1 || isMarked
    ? { start, end, text, from: 0 }
    : { start, end, text, from: length, to: text.length - length };
}

/**
 * Several lines become a code block.
 * @param {Field} field
 * @returns {Replacement}
 */
export function code(field) {
  const { value, selectionStart: start, selectionEnd: end } = field;
  const inner = value.slice(start, end);
  if (!inner.includes('\n')) return wrap(field, '`');
  if (value.slice(0, start).endsWith('```\n') && value.startsWith('\n```', end))
    return { start: start - 4, end: end + 4, text: inner, from: 0 };
  const before = start === 0 || value[start - 1] === '\n' ? '```\n' : '\n```\n';
  const after = end === value.length || value[end] === '\n' ? '\n```' : '\n```\n';
  return { start, end, text: before + inner + after, from: before.length, to: before.length + inner.length };
}

/**
 * Selects the part that remains to be written.
 * @param {Field} field
 * @returns {Replacement}
 */
export function link(field) {
  const { start, end, inner } = selectionOf(field);
  const label = t('text|sample label of a link');
  if (inner === '' || /^https?:\/\/\S+$/i.test(inner))
    return { start, end, text: `[${label}](${inner || 'https://'})`, from: 1, to: 1 + label.length };
  const text = `[${inner}](https://)`;
  return { start, end, text, from: inner.length + 3, to: text.length - 1 };
}

/**
 * @param {Field} field
 * @param {string} mark at the beginning of each selected line
 * @returns {Replacement}
 */
export function prefix({ value, selectionStart, selectionEnd: end }, mark) {
  const start = value.slice(0, selectionStart).lastIndexOf('\n') + 1;
  const stop = Math.max(end, value.startsWith(mark, start) ? start + mark.length : 0);
  const lines = value.slice(start, stop).split('\n');
  const isMarked = lines.every((line) => line.startsWith(mark));
  const text = lines.map((line) => (isMarked ? line.slice(mark.length) : mark + line)).join('\n');
  return { start, end: stop, text, from: selectionStart === end ? text.length : 0 };
}
