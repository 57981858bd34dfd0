// What a formatting button does without a selection. The person types on at once, so this cannot load on demand.
import { JOINER } from '../markup/chat_inline.js';
import { isInCode, isInFence } from '../writing/lines.js';

/** @typedef {import('./formatting.js').Field} Field */
/** @typedef {import('./formatting.js').Format} Format */
/** @typedef {import('./formatting.js').Replacement} Replacement */

/** @type {(field: Field, mark: string, first: number) => Replacement} Steps over the closing mark. What lies behind `first` was typed. */
function closed({ value, selectionEnd: at }, mark, first) {
  const closing = value.startsWith(mark + JOINER, at) ? mark + JOINER : mark;
  const words = value.slice(0, at).trimEnd();
  const opening = (words.length <= first && [JOINER + mark, mark].find((text) => words.endsWith(text))?.length) || 0;
  return {
    start: words.length - opening,
    end: at + closing.length,
    text: (opening ? '' : closing) + value.slice(words.length, at),
  };
}

/** @type {(field: Field, mark: string) => Replacement | null} Begins or ends emphasis or code at the cursor. */
export function markAtCursor(field, mark) {
  const { value, selectionEnd: at } = field;
  const [before, after] = [value.slice(0, at), value.slice(at)];
  const line = before.slice(before.lastIndexOf('\n') + 1);
  if (mark === '`' ? isInFence(field) : isInCode(field)) return null;
  // Other words have such signs too, as in my_var, so their number decides only between a space and a word.
  const mayOpen = /\s$/.test(line) && /\S/.test(after[mark.length] ?? '') && line.split(mark).length % 2;
  if (after.startsWith(mark) && line.includes(mark) && !mayOpen) return closed(field, mark, at);
  if (isInCode(field)) return null;
  const [head, tail] = [/[\p{L}\p{N}]$/u.test(line), /^[\p{L}\p{N}]/u.test(after)].map((touches) =>
    touches && mark === '_' ? JOINER : '',
  );
  const [from, rest] = [head.length + mark.length, mark + tail + after];
  /** @type {Format} */
  const finish = (now) => (now.value.slice(now.selectionStart) === rest ? closed(now, mark, at + from) : null);
  return { start: at, end: at, text: head + mark + mark + tail, from, to: from, finish };
}
