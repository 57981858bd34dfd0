// What a formatting button does without a selection. The person types on at once, so this cannot load on demand.
import { JOINER } from '../markup/chat_inline.js';
import { isInCode, isInFence } from '../writing/lines.js';

/** @typedef {import('./formatting.js').Field} Field */
/** @typedef {import('./formatting.js').Format} Format */
/** @typedef {import('./formatting.js').Replacement} Replacement */

/** @type {(field: Field, mark: string) => Replacement | null} Begins or ends emphasis or code at the cursor. */
export function markAtCursor(field, mark) {
  const { value, selectionEnd: at } = field;
  const [before, after] = [value.slice(0, at), value.slice(at)];
  const line = before.slice(before.lastIndexOf('\n') + 1);
  if (mark === '`' ? isInFence(field) : isInCode(field)) return null;
  const closing = after.startsWith(mark + JOINER) ? mark + JOINER : mark;
  if (after.startsWith(mark) && line.split(mark).length % 2 === 0) {
    const words = before.trimEnd();
    const opening = [JOINER + mark, mark].find((text) => words.endsWith(text))?.length ?? 0; // if nothing was typed
    return {
      start: words.length - opening,
      end: at + closing.length,
      text: (opening ? '' : closing) + before.slice(words.length),
    };
  }
  if (isInCode(field)) return null;
  const [head, tail] = [/[\p{L}\p{N}]$/u.test(line), /^[\p{L}\p{N}]/u.test(after)].map((touches) =>
    touches && mark === '_' ? JOINER : '',
  );
  const [from, rest] = [head.length + mark.length, mark + tail + after];
  /** @type {Format} */
  const finish = (now) => (now.value.slice(now.selectionStart) === rest ? markAtCursor(now, mark) : null);
  return { start: at, end: at, text: head + mark + mark + tail, from, to: from, finish };
}
